"""After a lost connection, each publisher learns of it from `force`, and the client does not flood a proxy."""

import asyncio
import socket
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from plimsoll import AsyncClient, ConnectionLost, Level

from .support import ENABLED, PATIENCE, Case, WithAsyncio


class Force(Case, unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        self.start()

    async def assert_each_is_told(self, publish, force):
        published, turn = asyncio.Queue(), asyncio.Semaphore(0)

        async def caller():
            published.put_nowait(await publish())
            async with turn:
                with self.assertRaises(ConnectionLost):
                    await force()
                await publish()
                self.assertEqual(await force(), Level.DURABLE)

        async def newcomer():
            await publish()
            return await force()

        await publish()
        tasks = [asyncio.create_task(caller()) for _ in range(3)]
        for _ in tasks:
            await asyncio.wait_for(published.get(), PATIENCE)
        self.restart()
        turn.release()
        await asyncio.gather(*tasks)
        self.assertEqual(await asyncio.create_task(newcomer()), Level.DURABLE)
        with self.assertRaises(ConnectionLost):
            await force()

    async def test_in_a_new_task(self):
        async with AsyncClient(self.address) as client:

            async def flush():
                return await client.force()

            for force in (lambda: asyncio.wait_for(client.force(), PATIENCE), lambda: asyncio.create_task(flush())):
                await self.assert_each_is_told(lambda: asyncio.wait_for(client.publish("a", level=Level.ACCEPTED), PATIENCE), force)

    async def test_in_a_thread_that_all_tasks_use(self):
        client, loop = self.connect(), asyncio.get_running_loop()
        loop.set_default_executor(ThreadPoolExecutor(1))
        for force in (
            lambda: asyncio.to_thread(client.force),
            lambda: asyncio.to_thread(lambda: client.force(Level.DURABLE)),
            lambda: loop.run_in_executor(None, client.force),
        ):
            await self.assert_each_is_told(lambda: asyncio.to_thread(client.publish, "a", level=Level.ACCEPTED), force)


class Backoff(Case):
    def test_pauses_grow_behind_a_proxy_that_accepts_and_closes(self):
        with socket.create_server(("127.0.0.1", 0)) as proxy, ThreadPoolExecutor(1) as pool:
            proxy.settimeout(PATIENCE)
            self.address, begun = f"127.0.0.1:{proxy.getsockname()[1]}", time.monotonic()
            result = pool.submit(self.connect().publish, "a")
            for _ in range(5):
                proxy.accept()[0].close()
            with proxy.accept()[0] as server, server.makefile("rb") as lines:
                for reply in (ENABLED, b"OK 7 DURABLE\n"):
                    lines.readline()
                    server.sendall(reply)
                self.assertEqual(result.result().offset, 7)
            self.assertGreater(time.monotonic() - begun, 0.6)


class AsyncBackoff(WithAsyncio, Backoff):
    pass
