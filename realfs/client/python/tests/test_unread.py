"""`force` and `close` report no success for a `publish_all` whose result nobody reads."""

import asyncio
import io
import itertools
import queue
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from plimsoll import AsyncClient, Client, ConnectionLost, Level, Refused, Unpublished

from .support import PATIENCE, Case, values


def endless():
    return map(str, itertools.count())


def handover(seconds):
    return mock.patch("plimsoll._unread.HANDOVER", seconds)


class Started(Case):
    def setUp(self):
        self.start("--empty-values", "off")
        self.client = self.connect()
        patch = handover(0)
        patch.start()
        self.addCleanup(patch.stop)


class Blocking(Started):
    def test_force_and_close_send_an_iterator(self):
        with Client(self.address) as client:
            forced = client.publish_all(iter("ab"), level=Level.ACCEPTED)
            self.assertEqual((client.force(), values(self.client)), (Level.DURABLE, ["a", "b"]))
            closed = client.publish_all(iter("c"))
        self.assertEqual(values(self.client), list("abc"))
        self.assertEqual([outcome.offset for outcome in (*forced, *closed)], [0, 1, 2])

    def test_a_file_that_was_closed_is_an_error(self):
        for finish in (self.client.force, self.client.close):
            with io.StringIO("a\nb\n") as file:
                kept = self.client.publish_all(file)
            self.assertRaisesRegex(Unpublished, "closed file", finish)
            self.assertRaises(ValueError, kept.wait)

    def test_an_unread_failure_is_raised_once(self):
        for messages in (["a", "b"], iter("ab")):
            kept = self.client.publish_all(messages, topic="typo")
            with self.assertRaisesRegex(Unpublished, "2 of its messages") as raised:
                self.client.force()
            self.assertEqual(raised.exception.__cause__.code, "NO_TOPIC")
            self.assertEqual((self.client.force(), len(list(kept))), (Level.DURABLE, 2))

    def test_a_failure_behind_the_last_outcome_that_was_read_is_raised(self):
        with self.assertLogs("plimsoll", "ERROR"):
            next(self.client.publish_all(["a", ""]))
        self.assertRaisesRegex(Unpublished, "EMPTY", self.client.force)

    def test_a_reader_can_force_and_stop(self):
        for source in (endless(), ["a", "", ""]):
            for outcome in itertools.islice(self.client.publish_all(source, window=2), 3):
                self.assertEqual(self.client.force(), Level.DURABLE)
                if isinstance(outcome, Refused):
                    break
        self.client.close()

    def test_an_endless_source_is_an_error(self):
        kept = self.client.publish_all(endless())
        with mock.patch("plimsoll._unread.OUTCOMES_MAX", 10):
            self.assertRaisesRegex(Unpublished, "first 10 messages", self.client.force)
        self.assertEqual([outcome.offset for outcome in itertools.islice(kept, 12)], list(range(12)))

    def test_the_source_can_force(self):
        kept = self.client.publish_all(self.client.force().name for _ in range(2))
        self.client.force()
        self.assertEqual(len(kept.wait()), 2)

    def test_an_exception_is_not_replaced_and_nothing_is_sent_after_it(self):
        with self.assertLogs("plimsoll", "ERROR"), self.assertRaises(KeyError), Client(self.address) as client:
            kept = client.publish_all(iter("ab"))
            raise KeyError
        del kept
        self.assertEqual(values(self.client), [])

    def test_a_source_that_blocks_is_left_to_the_thread_that_reads(self):
        lines = queue.Queue()
        kept = self.client.publish_all(iter(lambda: lines.get(timeout=PATIENCE), None))
        reader = threading.Timer(0.05, kept.wait)
        reader.start()
        with handover(PATIENCE):
            self.client.force()
        lines.put("a")
        lines.put(None)
        reader.join()
        self.assertEqual(values(self.client), ["a"])

    def test_the_publisher_is_told_though_another_thread_forced_first(self):
        kept = self.client.publish_all(["a"], topic="typo")
        with ThreadPoolExecutor(1) as pool:
            self.assertIsInstance(pool.submit(lambda: self.client.force(Level.DURABLE)).exception(), Unpublished)
        self.assertRaises(Unpublished, self.client.force)
        kept.close()

    def test_force_sends_for_a_pool(self):
        with ThreadPoolExecutor(1) as pool:
            kept = pool.submit(self.client.publish_all, iter("ab")).result()
            self.client.force()
        self.assertEqual(values(self.client), ["a", "b"])
        kept.close()


class Asynchronous(Started, unittest.IsolatedAsyncioTestCase):
    async def test_force_and_the_end_of_with_send(self):
        async with AsyncClient(self.address) as client:
            forced = client.publish_all(["a", "b"])
            self.assertEqual((await client.force(), values(self.client)), (Level.DURABLE, ["a", "b"]))
            closed = client.publish_all(iter("c"))
        self.assertEqual(values(self.client), list("abc"))
        self.assertEqual([outcome.offset for outcome in await forced + await closed], [0, 1, 2])

    async def test_what_is_not_stored_is_an_error(self):
        with self.assertRaisesRegex(Unpublished, "NO_TOPIC"):
            async with AsyncClient(self.address) as client:
                kept = client.publish_all(["a"], topic="typo")
        kept = client.publish_all(["a"])
        self.assertRaisesRegex(Unpublished, "nothing was published", client.close)
        await kept.aclose()

    async def test_a_task_that_begins_to_read_takes_over_in_order(self):
        offsets = []

        async def read(outcomes):
            async for outcome in outcomes:
                if not isinstance(outcome, ConnectionLost):
                    offsets.append(outcome.offset)

        async with AsyncClient(self.address) as client:
            reader = asyncio.create_task(read(client.publish_all(endless(), window=2)))
            await client.force()
            while len(offsets) < 5:
                await client.ping()
        with self.assertRaises(ConnectionLost):
            await reader
        self.assertEqual(offsets, list(range(len(offsets))))
