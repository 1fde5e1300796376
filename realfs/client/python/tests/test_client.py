"""Both clients against a real broker, also when it is killed: `PLIMSOLL_BIN=… python3 -m unittest`."""

from __future__ import annotations

import asyncio
import os
import random
import signal
import socket
import subprocess
import tempfile
import unittest
from collections.abc import Iterator
from typing import Any

from plimsoll import (
    AsyncClient,
    CannotConnect,
    Client,
    ConnectionLost,
    Gap,
    Level,
    Message,
    Position,
    Publication,
    Published,
    Refused,
)


def free_port() -> int:
    """A port that no outgoing connection gets while the broker is down. Those begin at 32768."""
    while True:
        port = random.randrange(10_000, 30_000)
        with socket.socket() as listener:
            try:
                listener.bind(("127.0.0.1", port))
                return port
            except OSError:
                continue


class Broker:
    """A broker on a directory of its own. It can be killed and started again."""

    def __init__(self, *flags: str) -> None:
        self.flags = flags
        self.directory = tempfile.TemporaryDirectory(prefix="plimsoll-python-")
        self.port = free_port()
        self.start()

    def start(self) -> None:
        command = [os.environ["PLIMSOLL_BIN"], "serve", "--data", f"{self.directory.name}/data", "--http", "off", *self.flags]
        self.process = subprocess.Popen(
            [*command, "--listen", f"127.0.0.1:{self.port}"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        assert self.process.stdout is not None
        for line in self.process.stdout:
            if line.startswith("READY"):
                return
        raise AssertionError("the broker did not start")

    def kill(self) -> None:
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()
        assert self.process.stdout is not None
        self.process.stdout.close()

    def end(self) -> None:
        self.kill()
        self.directory.cleanup()


class Waiting:
    """An `AsyncClient` that is used like a `Client`, so that both have the same tests."""

    def __init__(self, loop: asyncio.AbstractEventLoop, client: AsyncClient) -> None:
        self.loop, self.client = loop, client

    def __getattr__(self, name: str) -> Any:
        method = getattr(self.client, name)
        if name in ("close", "current_address"):
            return method
        if name == "publish_all":
            return lambda *words, **options: self.each(method(*words, **options))
        return lambda *words, **options: self.loop.run_until_complete(method(*words, **options))

    def each(self, outcomes: Any) -> Iterator[Any]:
        while True:
            try:
                yield self.loop.run_until_complete(outcomes.__anext__())
            except StopAsyncIteration:
                return


class Blocking(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = Broker()
        self.addCleanup(self.broker.end)

    def connect(self, **options: Any) -> Any:
        client = Client(f"127.0.0.1:{self.broker.port}", **options)
        self.addCleanup(client.close)
        return client

    def test_messages_come_back_as_they_were_published(self) -> None:
        client = self.connect()
        client.create("orders", retain_ms=3_600_000)
        headers = [("a", "1"), ("a", b"\xff =%")]
        first = client.publish(b"two\nlines", topic="orders", key="caf\u00e9", headers=headers, sent_ms=-5, id=(2**64 - 1, 7))
        self.assertEqual(first, Published(0, Level.DURABLE))
        self.assertEqual(client.publish("again", topic="orders", id=(2**64 - 1, 7)), first)
        batch = [Publication("a"), Publication(b"b\r", key=b"\0", headers=[("x", "y z")])]
        self.assertEqual(client.publish_batch(batch, topic="orders"), Published(1, Level.DURABLE))
        found = client.read(0, topic="orders")
        self.assertEqual([message.value for message in found], [b"two\nlines", b"a", b"b\r"])
        self.assertEqual((found[0].key, found[0].headers), ("caf\u00e9".encode(), (("a", b"1"), ("a", b"\xff =%"))))
        self.assertEqual((found[0].sent_ms, found[0].id, found[2].headers), (-5, (2**64 - 1, 7), (("x", b"y z"),)))
        client.delete("orders")
        with self.assertRaises(Refused) as caught:
            client.read(0, topic="orders")
        self.assertEqual(caught.exception.code, "NO_TOPIC")
        with self.assertRaisesRegex(Refused, "no topic a%0AQUIT"):
            client.publish("x", topic="a\nQUIT")

    def test_a_group_goes_on_behind_the_last_acknowledged_message(self) -> None:
        client = self.connect()
        for value in "abc":
            client.publish(value)
        self.assertEqual([message.offset for message in client.fetch("g", max=2)], [0, 1])
        self.assertEqual(client.ack("g", 0), 1)
        self.broker.kill()
        self.broker.start()
        with self.assertRaises(ConnectionLost):
            client.fetch("g")
        self.assertEqual([message.offset for message in client.fetch("g")], [1, 2])
        self.assertEqual(client.seek("g", "end"), [Position(0, 3)])

    def test_a_named_worker_confirms_on_its_next_connection(self) -> None:
        worker, other = self.connect(consumer="w1:a@b#c+d"), self.connect()
        worker.publish("job")
        self.assertEqual([message.deliveries for message in worker.reserve("q", lease_ms=60_000)], [1])
        worker.close()
        with self.assertRaises(Refused) as caught:
            other.confirm("q", 0)
        self.assertEqual(caught.exception.code, "NOT_RESERVED")
        self.assertEqual([message.deliveries for message in worker.claim("q")], [2])
        worker.extend("q", 0, 1000)
        worker.confirm("q", 0)
        self.assertEqual(other.claim("q", idle_ms=0), [])
        self.assertEqual(other.reserve("q"), [])

    def test_a_work_queue_can_begin_at_the_end(self) -> None:
        client = self.connect()
        client.publish("old", level=Level.WRITTEN)
        self.assertEqual(client.force(), Level.DURABLE)
        self.assertTrue(client.create_queue("q", "end"))
        client.publish("new")
        self.assertEqual([message.value for message in client.reserve("q")], [b"new"])
        self.assertFalse(client.create_queue("q", "start"))
        self.assertEqual([queue["next"] for queue in client.queues()], ["2"])

    def test_with_ids_every_message_is_stored_once_though_the_broker_is_killed(self) -> None:
        client = self.connect()
        count, outcomes = 3000, 0
        for outcome in client.publish_all((str(number) for number in range(count)), producer=7, window=100):
            self.assertIsInstance(outcome, Published)
            outcomes += 1
            if outcomes in (500, 1500):
                self.broker.kill()
                self.broker.start()
        self.assertEqual(outcomes, count)
        values, offset = [], 0
        while found := client.read(offset, max=1000):
            values += [message.value for message in found if isinstance(message, Message)]
            offset = found[-1].next if isinstance(found[-1], Gap) else found[-1].offset + 1
        self.assertEqual(sorted(values, key=int), [str(number).encode() for number in range(count)])

    def test_without_ids_a_lost_outcome_is_unknown(self) -> None:
        client = self.connect()

        def messages() -> Iterator[str]:
            yield from ["x"] * 50
            self.broker.process.send_signal(signal.SIGSTOP)
            os.waitpid(self.broker.process.pid, os.WUNTRACED)
            yield "never answered"
            self.broker.kill()
            self.broker.start()
            yield from ["x"] * 249

        outcomes = list(client.publish_all(messages(), window=100))
        self.assertEqual(len(outcomes), 300)
        self.assertIsInstance(outcomes[50], ConnectionLost)
        # Who stops in the middle can still use the client.
        next(client.publish_all(iter(["x"] * 300), window=100))
        client.ping()

    def test_nobody_answers(self) -> None:
        client = self.connect(retry_for=0.1)
        self.broker.kill()
        self.addCleanup(setattr, self.broker, "kill", lambda: None)
        with self.assertRaises(CannotConnect):
            client.ping()


class Asynchronous(Blocking):
    def setUp(self) -> None:
        super().setUp()
        self.loop = asyncio.new_event_loop()
        self.addCleanup(self.loop.close)

    def connect(self, **options: Any) -> Any:
        client = AsyncClient(f"127.0.0.1:{self.broker.port}", **options)
        self.addCleanup(lambda: self.loop.run_until_complete(asyncio.sleep(0)))
        self.addCleanup(client.close)
        return Waiting(self.loop, client)

    def test_a_cancelled_request_does_not_disturb_the_next_one(self) -> None:
        client = self.connect()
        with self.assertRaises(asyncio.TimeoutError):
            self.loop.run_until_complete(asyncio.wait_for(client.client.fetch("g", wait_ms=10_000), 0.2))
        client.publish("x")
        self.assertEqual([message.offset for message in client.fetch("g")], [0])


if __name__ == "__main__":
    unittest.main()
