"""Topics with several partitions."""

import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime

from plimsoll import Client, ConnectionLost, Gap, Position, Publication, Refused, Transaction

from .support import PATIENCE, Case, WithAsyncio, wait_until

KEYS = [f"key {number}" for number in range(24)]


def fill(client, **options):
    return [client.publish(key, topic="t", key=key, **options) for key in KEYS]


def positions(found):
    return [each.position for each in found]


def drain(take, group, topic="t"):
    found = []
    while batch := take(group, topic=topic, max=3):
        found += batch
    return found


def pages(listing):
    found = []
    while page := listing("q", topic="t", max=5, after=found[-1] if found else None):
        assert len(page) <= 5 and len(found) < 1000
        found += page
    return found


class Blocking(Case):
    def test_a_topic_is_read_by_the_names_of_its_partitions(self):
        self.start()
        client = self.connect()
        client.create("one")
        client.create("t", partitions=2)
        self.assertEqual([client.partitions(name) for name in ("one", "t", "t#1")], [["one"], ["t#0", "t#1"], ["t#1"]])
        for key in "abcdefgh":
            client.publish(key, topic="t", key=key)
        parts = [[message.value for message in client.read(0, topic=name)] for name in client.partitions("t")]
        self.assertTrue(all(parts))
        self.assertEqual(b"".join(sorted(parts[0] + parts[1])), b"abcdefgh")
        with self.assertRaisesRegex(Refused, "name one of them"):
            client.read(0, topic="t")

    def topic(self, partitions=3, **options):
        self.start()
        client = self.connect(**options)
        client.create("t", partitions=partitions)
        return client

    def fail_all(self, client):
        published = fill(client)
        # In reverse, so that the offset of a letter is not that of its job.
        for job in reversed(drain(client.reserve, "q")):
            client.abort("q", job, topic="t")
        wait_until(lambda: not client.pending("q", topic="t"))
        return published

    def test_a_topic_that_grows_is_still_consumed_and_its_new_dead_letters_are_listed(self):
        client = self.topic(1)
        client.create_queue("q", topic="t", max_deliveries=1)
        published = []
        for count in (1, 3):
            client.alter("t", partitions=count)
            new = self.fail_all(client)
            published += new
            self.assertCountEqual(positions(drain(client.fetch, "g")), positions(new))
            self.assertCountEqual(positions(client.failed("q", topic="t")), positions(published))
            letters = drain(client.fetch, "audit", "t.dead")
            self.assertCountEqual([letter.failed_job for letter in letters], positions(new))
            for letter in letters:
                client.ack("audit", letter, topic="t.dead")
        self.assertRaisesRegex(ValueError, "pass the message", client.ack, "audit", 0, topic="t.dead")
        self.assertRaisesRegex(ValueError, "pass the message", client.read, 0, topic="t.dead")
        self.assertRaisesRegex(ValueError, "two logs", client.ack, "audit", Position(0, 0), topic="t.dead")
        self.assertEqual(sum(len(client.read(0, topic=log)) for log in client.partitions("t.dead")), len(published))
        self.assertEqual({each.partition for each in published}, {0, 1, 2})
        self.assertEqual([group["lag"] for group in client.groups("t.dead")], ["0"] * 4)
        self.assertEqual(client.retry("q", topic="t", jobs=client.failed("q", topic="t")), len(published))

    def test_a_bare_offset_needs_a_single_partition(self):
        client = self.topic()
        client.publish_batch(["a", "b", "c"], topic="t#2")
        self.assertRaisesRegex(Refused, "BAD_NAME", client.seek, "g", 1, topic="t")
        self.assertRaisesRegex(Refused, "BAD_NAME", client.purge, "t", 1)
        self.assertEqual(client.seek("g", 2, topic="t#2"), [Position(2, 2)])
        self.assertEqual(client.purge("t#2", 1), [Position(2, 1)])
        [job] = client.reserve("q", topic="t#2")[-1:]
        for listing in (client.pending, client.due):
            wait_until(lambda listing=listing: [each.partition for each in listing("q", topic="t#2")] == [2])
        client.confirm("q", job.offset, topic="t#2")
        self.assertEqual(positions(client.done("q", topic="t#2")), [Position(2, 1)])

    def test_results_and_ids_name_jobs_also_with_the_name_of_one_partition(self):
        client = self.topic()
        client.create_queue("q", topic="t")
        first, second, _ = (client.publish("x", topic="t#2", id=(7, number), delay=3600) for number in range(3))
        self.assertEqual(positions(client.job(first, topic="t#2")), [Position(2, 0)])
        self.assertEqual([client.cancel("q", first, topic="t#2"), client.cancel("q", topic="t#2", id=(7, 2))], [1, 1])
        self.assertTrue(client.promote("q", second, topic="t#2"))
        client.reject("q", client.reserve("q", topic="t#2", wait_ms=PATIENCE * 1000)[0], topic="t#2")
        wait_until(lambda: positions(client.failed("q", topic="t#2")) == [second.position])
        self.assertEqual(client.discard("q", topic="t#2", id=(7, 1)), 1)

    def test_a_removed_argument_is_refused(self):
        client = self.topic()
        self.assertRaisesRegex(TypeError, "partitions", Client, partitions=True)
        self.assertRaisesRegex(TypeError, "offsets", client.discard, "q", topic="t", offsets=[0])
        self.assertRaisesRegex(TypeError, "first", client.failed, "q", topic="t", first=1)

    def test_every_way_to_publish_goes_by_key_and_tells_its_position(self):
        client, transaction = self.topic(), Transaction()
        for key in KEYS:
            transaction.publish(key, topic="t", key=key)
        committed = client.commit(transaction)
        single = positions(fill(client))
        self.assertEqual({position.partition for position in single}, {0, 1, 2})
        for told in (
            single,
            positions(client.publish_all([Publication(key, key) for key in KEYS], topic="t")),
            positions(client.publish_batch([Publication(key, key)], topic="t") for key in KEYS),
            [committed.position(part) for part in range(len(KEYS))],
        ):
            found = [client.read(position, topic="t", max=1)[0] for position in told]
            self.assertEqual((positions(found), [message.value.decode() for message in found]), (told, KEYS))
            self.assertEqual([each.partition for each in told], [each.partition for each in single])
        self.assertEqual(client.read(0, topic="t#2")[0].position, Position(2, 0))
        client.create("room#1")
        self.assertEqual(client.publish("x", topic="room#1").position, Position(0, 0))

    def test_a_group_keeps_each_order_across_restarts_and_growth(self):
        for name in (None, "named"):
            client = self.topic(1, consumer=name)
            published, got = fill(client), []
            for count in (2, 4):
                got += client.fetch("g", topic="t", max=5)
                client.alter("t", partitions=count)
                client.ack("g", got[-1], topic="t")
                published += fill(client)
                self.restart()
            while batch := client.fetch("g", topic="t", max=5):
                got += batch
                client.ack("g", batch[-1].position, topic="t")
            self.assertEqual(sorted(positions(got), key=lambda each: each.partition), sorted(positions(published)))

    def test_a_waiting_fetch_sees_a_new_partition(self):
        client = self.topic(1)

        def grow():
            with Client(self.address) as other:
                wait_until(lambda: other.groups("t"))
                other.alter("t", partitions=2)
                other.publish("x", topic="t#1")

        with ThreadPoolExecutor(1) as pool:
            pool.submit(grow)
            self.assertEqual(positions(client.fetch("g", topic="t", wait_ms=PATIENCE * 1000)), [Position(1, 0)])

    def test_an_ack_does_not_hide_the_loss_of_another_partition(self):
        client = self.topic()
        client.publish("x", topic="t#1")
        client.publish_batch(["y", "z"], topic="t#2")
        client.ack("g", max(positions(drain(client.fetch, "g"))), topic="t")
        self.restart()
        self.assertRaises(ConnectionLost, client.fetch, "g", topic="t")
        self.assertEqual(positions(drain(client.fetch, "g")), [Position(1, 0)])

    def test_jobs_of_several_partitions_are_confirmed_in_one_call(self):
        client = self.topic()
        published = fill(client)
        jobs = drain(client.reserve, "q")
        self.assertEqual(positions(pages(client.pending)), sorted(positions(published)))
        self.assertRaisesRegex(Refused, "BAD_NAME", client.confirm, "q", jobs[0].offset, topic="t")
        client.confirm("q", *jobs[:8], topic="t")
        client.confirm("q", *positions(jobs[8:16]), level="durable", topic="t")
        self.assertEqual(sum(client.commit(Transaction().confirm("q", *jobs[16:], topic="t")).results), 8)
        self.assertEqual(client.pending("q", topic="t"), [])

    def test_a_delayed_job_is_cancelled_with_its_result_after_the_topic_has_grown(self):
        client = self.topic(1)
        client.create_queue("q", topic="t")
        jobs = fill(client, delay=3600)
        client.alter("t", partitions=3)
        jobs += fill(client, delay=3600)
        wait_until(lambda: positions(pages(client.scheduled)) == sorted(positions(jobs)))
        self.assertEqual(client.cancel("q", *jobs[::2], topic="t"), len(KEYS))
        self.assertEqual(positions(pages(client.scheduled)), sorted(positions(jobs[1::2])))

    def test_a_compacted_topic_with_messages_grows_only_by_force(self):
        client = self.topic(1)
        client.alter("t", compact="yes")
        fill(client)
        self.assertRaisesRegex(Refused, "force the growth", client.alter, "t", partitions=3)
        client.alter("t", force=True, partitions=3)
        self.assertEqual(len(client.partitions("t")), 3)

    def test_a_failed_job_keeps_its_name(self):
        client = self.topic(1)
        client.create_queue("q", topic="t", max_deliveries=1)
        self.assertEqual(client.failed("q", topic="t"), [])
        jobs = self.fail_all(client)
        client.alter("t", partitions=3)
        jobs += self.fail_all(client)
        self.assertCountEqual(positions(pages(client.failed)), positions(jobs))

        letters = drain(client.reserve, "audit", "t.dead")
        self.assertCountEqual([letter.failed_job for letter in letters], positions(jobs))
        client.confirm("audit", *letters, topic="t.dead")
        self.assertEqual(client.pending("audit", topic="t.dead"), [])

        self.assertRaisesRegex(TypeError, "Position", client.discard, "q", topic="t", jobs=[0])
        self.assertEqual(client.discard("q", topic="t", jobs=[]), 0)
        self.assertEqual(client.discard("q", topic="t", jobs=[jobs[0], jobs[-1].position]), 2)
        self.assertCountEqual(positions(pages(client.failed)), positions(jobs[1:-1]))
        self.assertEqual(client.retry("q", topic="t", jobs=client.failed("q", topic="t", key="key 7")), 2)
        self.assertEqual([job.value for job in drain(client.reserve, "q")], [b"key 7"] * 2)

    def test_a_queue_of_one_partition_is_extended(self):
        client = self.topic()
        published = sorted(positions(fill(client)))
        self.assertRaisesRegex(Refused, "NO_GROUP", client.due, "q", topic="t")
        client.create_queue("q", topic="t#1")
        wait_until(lambda: positions(pages(client.due)) == [each for each in published if each.partition == 1])
        self.assertEqual(client.extend_queue("q", topic="t"), [Position(index, 0) for index in range(3)])
        self.assertCountEqual(positions(drain(client.reserve, "q")), published)

    def test_seek_find_and_purge_tell_each_partition(self):
        client = self.topic()
        published = fill(client)
        ends = [Position(index, sum(each.partition == index for each in published)) for index in range(3)]
        self.assertEqual(client.find_time(int(time.time() + 3600) * 1000, topic="t"), ends)
        self.assertEqual(client.find_time(0, topic="t#2"), [Position(2, 0)])
        self.assertEqual(client.seek("g", datetime(2000, 1, 1, tzinfo=UTC), topic="t"), client.find_time(0, topic="t"))
        self.assertEqual(client.seek("g", "end", topic="t"), ends)
        self.assertEqual(client.seek("g", Position(2, 1), topic="t"), [Position(2, 1)])
        self.assertEqual(client.purge("t", Position(1, 2)), [Position(1, 2)])
        self.assertEqual(client.purge("t", "end"), ends)
        [gap] = drain(client.fetch, "g")
        self.assertEqual(gap, Gap(1, ends[2].offset, partition=2))
        self.assertEqual(client.ack("g", gap, topic="t"), ends[2].offset)
        for arguments in (["t"], ["t", None], ["t", "all"], [None, "end"]):
            self.assertRaises(TypeError, client.purge, *arguments)


class Positions(unittest.TestCase):
    def test_text(self):
        self.assertEqual((str(Position(2, 17)), Position.parse("2:17")), ("2:17", Position(2, 17)))
        for text in ("17", "2:", ":17", "2:17:1", "-1:0", "2:17 any", "²:1", f"0:{2**64}"):
            self.assertRaises(ValueError, Position.parse, text)
        self.assertRaises(TypeError, Position, 0, "1 any")


class Asynchronous(WithAsyncio, Blocking):
    pass
