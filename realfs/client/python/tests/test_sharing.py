"""One client, used by many threads, tasks and processes."""

import asyncio
import multiprocessing
import os
import pickle
import re
import signal
import socket
import threading
import unittest
import warnings
from concurrent.futures import ThreadPoolExecutor

from plimsoll import AsyncClient, ConnectionLost, Level, Refused, Unpublished

from .support import ENABLED, PATIENCE, Case, values, wait_until

LONG_MS = 600_000


def is_waiting(client):
    return any(queue["waiting"] != "0" for queue in client.queues())


class Threads(Case):
    def setUp(self):
        self.start()
        self.pool = ThreadPoolExecutor(16)
        self.addCleanup(self.pool.shutdown)
        self.client = self.connect()

    def test_each_gets_its_own_reply_though_the_broker_is_killed(self):
        def publish(number):
            if number == 100:
                self.restart()
            return self.client.publish(str(number), id=(7, number)).offset

        offsets = list(self.pool.map(publish, range(400)))
        self.assertEqual(dict(enumerate(values(self.client))), {offset: str(number) for number, offset in enumerate(offsets)})

    def test_publishes_do_not_wait_for_each_other(self):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.address = f"127.0.0.1:{listener.getsockname()[1]}"
            results = self.pool.map(self.connect().publish, "01234567")
            with listener.accept()[0] as server, server.makefile("rb") as lines:
                lines.readline()
                server.sendall(ENABLED)
                payloads = [lines.readline() for _ in range(16)][1::2]
                server.sendall(b"".join(b"OK %d DURABLE\n" % int(payload) for payload in payloads))
                self.assertEqual([result.offset for result in results], list(range(8)))

    def test_waiting_consumers_hold_up_no_other_call(self):
        self.client.publish("first")
        self.client.reserve("q", lease_ms=LONG_MS)
        waiting = [self.pool.submit(self.client.reserve, "q", wait_ms=LONG_MS), self.pool.submit(self.client.read, 1, wait_ms=LONG_MS)]
        for group in "abcdefgh":
            self.client.seek(group, "end")
            waiting.append(self.pool.submit(self.client.fetch, group, wait_ms=LONG_MS))
        wait_until(lambda: is_waiting(self.client))
        self.client.confirm("q", 0)
        self.client.publish("second")
        self.assertEqual([future.result(PATIENCE)[0].value for future in waiting], [b"second"] * 10)

    def test_close_ends_calls_in_progress(self):
        waiting = self.pool.submit(self.client.reserve, "q", wait_ms=LONG_MS)
        wait_until(lambda: is_waiting(self.client))
        self.client.close()
        self.assertRaises(ConnectionLost, waiting.result, PATIENCE)

    def test_every_thread_learns_of_unforced_publishes(self):
        with ThreadPoolExecutor(1) as other:
            other.submit(self.client.publish, "a", level=Level.ACCEPTED).result()
            self.restart()
            self.assertRaises(ConnectionLost, self.client.force)
            self.assertRaises(ConnectionLost, other.submit(self.client.force).result)

    def test_the_reply_to_an_interrupted_call_reaches_no_other(self):
        self.client.ping()
        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, signal.default_int_handler))
        self.broker.process.send_signal(signal.SIGSTOP)
        os.waitpid(self.broker.process.pid, os.WUNTRACED)
        with self.assertRaises(KeyboardInterrupt):
            threading.Timer(0.2, signal.pthread_kill, [threading.get_ident(), signal.SIGUSR1]).start()
            self.client.publish("interrupted")
        self.broker.process.send_signal(signal.SIGCONT)
        offset = self.client.publish("next").offset
        self.assertEqual(values(self.client)[offset], "next")

    def test_other_processes_get_connections_of_their_own(self):
        def publish():
            for number in range(20):
                value = f"{os.getpid()} {number}".encode()
                self.assertEqual(self.client.read(self.client.publish(value).offset)[0].value, value)
            self.client.close()

        self.client.publish("job")
        self.client.reserve("q")
        children = [multiprocessing.get_context("fork").Process(target=publish) for _ in range(3)]
        for child in children:
            child.start()
        for child in children:
            child.join()
        self.assertEqual([child.exitcode for child in children], [0] * 3)
        self.client.confirm("q", 0)
        with pickle.loads(pickle.dumps(self.client)) as copy:
            self.assertEqual(len(values(copy)), 61)

    def test_an_async_client_outlives_its_loop(self):
        client = AsyncClient(self.address)
        self.addCleanup(client.close)
        warnings.filterwarnings("ignore", "unclosed", ResourceWarning)
        self.assertEqual([asyncio.run(client.publish("a")).offset for _ in range(2)], [0, 1])


class Tasks(Case, unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        self.start("--empty-values", "off")
        self.client, self.other = AsyncClient(self.address), self.connect()

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)

    async def asyncTearDown(self):
        self.client.close()

    async def test_gathered_publishes_keep_their_order_and_share_forces(self):
        results = await asyncio.gather(*(self.client.publish(str(number)) for number in range(1000)))
        self.assertEqual([result.offset for result in results], list(range(1000)))
        self.assertEqual(values(self.other), [str(number) for number in range(1000)])
        with socket.create_connection(("127.0.0.1", self.broker.port)) as raw, raw.makefile() as lines:
            raw.sendall(b"STATUS\n")
            self.assertLess(int(re.search(r"forces=(\d+)", lines.readline())[1]), 1000)

    async def test_cancelled_publishes_disturb_no_other(self):
        # In the first round, the task that connects is cancelled too.
        for _ in range(2):
            tasks = [asyncio.create_task(self.client.publish(str(number))) for number in range(600)]
            await asyncio.sleep(0)
            for task in tasks[::2]:
                task.cancel()
            results = await asyncio.gather(*tasks[1::2])
            stored = values(self.other)
            self.assertEqual([int(stored[result.offset]) for result in results], list(range(1, 600, 2)))

    async def cancel_once_sent(self, coroutine):
        task = asyncio.create_task(coroutine)
        await asyncio.sleep(0)
        task.cancel()
        with self.assertRaises(asyncio.CancelledError):
            await task

    async def test_a_cancelled_fetch_skips_no_message(self):
        await self.client.fetch("g")
        await self.client.publish("a")
        await self.cancel_once_sent(self.client.fetch("g"))
        self.assertEqual([message.value for message in await self.client.fetch("g")], [b"a"])

    async def test_a_cancelled_reserve_returns_its_job_and_keeps_other_leases(self):
        await self.client.publish_all(["a", "b"])
        await self.client.reserve("q", lease_ms=LONG_MS)
        await self.cancel_once_sent(self.client.reserve("q", lease_ms=LONG_MS))
        await self.client.confirm("q", 0)
        self.assertEqual([job.value for job in await self.client.reserve("q", wait_ms=PATIENCE * 1000)], [b"b"])

    async def test_publish_all_must_be_awaited(self):
        with self.assertWarnsRegex(RuntimeWarning, "nothing was published"):
            self.client.publish_all(["forgotten"])
        with self.assertRaisesRegex(Unpublished, "nothing was published"):
            await self.client.force()
        with self.assertRaisesRegex(Refused, "EMPTY"):
            await self.client.publish_all(["a", "", "b"])
        self.assertEqual(values(self.other), ["a", "b"])
