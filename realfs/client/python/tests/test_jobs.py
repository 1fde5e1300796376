"""Messages for later, text ids, the settings of a work queue, and failed jobs."""

import time
from datetime import datetime, timedelta, timezone

from plimsoll import Publication, Refused, Transaction, Waiting

from .support import PATIENCE, Case, WithAsyncio, values, wait_until

LATER = datetime(2100, 1, 1, 1, tzinfo=timezone(timedelta(hours=1)))
LATER_MS = 4_102_444_800_000


def take(client, queue="q"):
    [job] = client.reserve(queue, wait_ms=PATIENCE * 1000, lease_ms="default")
    return job


class Blocking(Case):
    def test_every_way_to_publish_can_be_for_later(self):
        self.start()
        client = self.connect()
        client.create_queue("q")
        client.publish("a", at=LATER)
        client.publish_batch([Publication("b", delay=3600), "now"])
        list(client.publish_all([Publication("c", delay=timedelta(hours=1))]))
        client.commit(Transaction().publish("d", at=LATER).publish("e", delay=3600.0))
        self.assertEqual(take(client).value, b"now")
        self.assertEqual(client.reserve("q"), [])
        hour = {message.offset: message.time_ms + 3_600_001 for message in client.read(0)}
        due_at = {0: LATER_MS, 1: hour[1], 3: hour[3], 4: LATER_MS, 5: hour[5]}
        self.assertEqual(client.scheduled("q"), [Waiting(offset, at_ms, False) for offset, at_ms in due_at.items()])
        page = client.scheduled("q", max=2, after=client.scheduled("q", max=2)[-1])
        self.assertEqual([waiting.offset for waiting in page], [3, 4])
        self.assertEqual((client.cancel("q", 0, 1, 2), client.cancel("q")), (2, 0))
        self.assertEqual([(queue["scheduled"], queue["blocked"]) for queue in client.queues()], [("3", "0")])

    def test_a_delayed_message_is_not_early(self):
        self.start()
        client = self.connect()
        client.publish("soon", delay=0.3)
        job = take(client)
        self.assertGreaterEqual(time.time() * 1000, job.time_ms + 300)

    def test_times_are_attributes_and_are_rounded_up(self):
        sent = self.script(*["OK 0 DURABLE"] * 4, "ABORTED 0")
        client = self.connect()
        for when in ({"delay": 0.0001}, {"delay": 2.007}, {"delay": 0}, {"at": LATER + timedelta(microseconds=1)}):
            client.publish("x", **when)
        self.assertEqual([line.split()[3].decode() for line in sent], ["delay=1", "delay=2007", "delay=0", f"at={LATER_MS + 1}"])
        client.abort("q", 0)
        self.assertEqual(sent[-1], b"ABORT @default q 0 0\n")

    def test_a_text_id_is_stored_once(self):
        self.start()
        client = self.connect()
        for duplicate in (False, True):
            results = [client.publish(str(id), id=id) for id in ((7, 1), "7:1", "7%3A1", "é \n")]
            results.append(client.publish_batch(["a", "b"], id="batch"))
            results += client.publish_all([Publication("c", id="c"), Publication("d", id="d")])
            results.append(client.commit(Transaction(id="order:17").publish("e").publish("f")))
            self.assertEqual([result.duplicate for result in results], [duplicate] * 8)
            self.restart()
        self.assertEqual(values(client), ["(7, 1)", "7:1", "7%3A1", "é \n", *"abcdef"])

    def test_a_text_id_is_repeated_after_a_lost_reply(self):
        sent = self.script(*[None, "OK 0 DURABLE duplicate=yes"] * 2)
        client = self.connect()
        self.assertTrue(client.publish("x", id="a:1").duplicate)
        self.assertEqual([result.duplicate for result in client.publish_all([Publication("x", id="a:1")])], [True])
        self.assertEqual([line.split()[-2] for line in sent], [b"id=a%3A1"] * 4)

    def test_a_queue_has_settings_and_a_start(self):
        self.start()
        client = self.connect()
        client.publish_batch([Publication("a", key="k"), Publication("b", key="k")])
        self.assertTrue(client.create_queue("q", order="key", lease_ms=600_000))
        self.assertFalse(client.create_queue("q", "end", order="key"))
        self.assertLessEqual({"order": "key", "retry-ms": "5000"}.items(), client.configure("q", retry_ms=5000).items())
        self.assertEqual(client.configure("q", retry_ms="default")["retry-ms"], "0")
        client.extend("q", take(client).offset, "default")
        self.assertGreater(client.pending("q")[0].left_ms, 60_000)
        wait_until(lambda: client.due("q") == [Waiting(1, None, True)])
        for queue, at, first in (("offset", 1, [1]), ("end", "end", []), ("past", LATER.replace(year=2000), [0]), ("future", LATER, [])):
            client.create_queue(queue, at)
            self.assertEqual([job.offset for job in client.reserve(queue)], first)

    def test_a_reason_is_kept(self):
        self.start()
        client = self.connect()
        client.publish("a")
        client.abort("q", take(client).offset, delay_ms=3_600_000, reason="a b\n" + "€" * 1_000_000)
        [pending] = client.pending("q")
        self.assertEqual((pending.offset, pending.deliveries, pending.state, pending.error), (0, 1, "delayed", "a b\n" + "€" * 340))
        self.assertGreater(pending.due_ms, 0)

    def test_failed_jobs_are_retried_or_discarded_for_one_queue(self):
        self.start()
        client = self.connect()
        client.publish_batch([Publication(value, key=f"key {value}") for value in "abcd"])
        for queue in ("q", "*"):
            client.create_queue(queue, max_deliveries=1)
            for job in client.reserve(queue, max=4):
                client.abort(queue, job.offset, reason=f"error {job.offset}")
        wait_until(lambda: len(client.failed(None)) == 8)
        self.assertEqual(len(client.failed("*")), 4, "a name is no wildcard")
        [letter] = client.failed("q", text="error 1")
        self.assertEqual((letter.value, dict(letter.headers)["dead-error"]), (b"b", b"error 1"))
        self.assertEqual(client.failed("q", key="key b"), [letter])
        first, second = client.failed("q", max=2)
        self.assertEqual(client.failed("q", max=1, after=first), [second])
        self.assertEqual((client.retry("q", jobs=[]), client.discard("q", jobs=[])), (0, 0))
        self.assertEqual(client.retry("q", jobs=[letter]), 1)
        self.assertEqual((take(client).value, client.reserve("*")), (b"b", []))
        self.assertEqual((client.discard("q", key="key a"), client.retry("q"), client.discard(None)), (1, 2, 4))
        self.assertEqual(client.failed(None), [])

    def test_a_bad_argument_is_named_and_nothing_is_stored(self):
        self.start()
        client = self.connect()
        own = [Publication("x", id="a")]
        for kind, text, call in (
            (ValueError, "at has no time zone", lambda: client.publish("x", at=datetime(2100, 1, 1))),
            (ValueError, "at has no time zone", lambda: client.create_queue("q", datetime(2100, 1, 1))),
            (TypeError, "at must be a datetime", lambda: client.publish("x", at=LATER_MS)),
            (TypeError, "delay must be a number of seconds", lambda: client.publish("x", delay="10m")),
            (TypeError, "delay must be a number of seconds", lambda: client.publish("x", delay=True)),
            (ValueError, "delay must be 0 seconds or more", lambda: client.publish("x", delay=timedelta(seconds=-1))),
            (ValueError, "delay must be 0 seconds or more", lambda: client.publish("x", delay=float("nan"))),
            (ValueError, "both delay and at", lambda: Transaction().publish("x", delay=0, at=LATER)),
            (Refused, "delay=.* ten years", lambda: client.publish("x", delay=timedelta(days=5000))),
            (ValueError, "id must be a text that is not empty", lambda: client.publish("x", id="")),
            (TypeError, "id must be a str", lambda: client.publish("x", id=17)),
            (ValueError, "pass id= to publish_batch", lambda: client.publish_batch(own)),
            (ValueError, "has a producer", lambda: list(client.publish_all(own, producer=7))),
            (TypeError, "reason must be a str", lambda: client.abort("q", 0, reason=KeyError())),
            (TypeError, "jobs must be a list", lambda: client.discard("q", jobs="0:12")),
            (TypeError, "queue must be a str", lambda: client.cancel(None, 0)),
            (Refused, "'colour' is no setting", lambda: client.create_queue("q", colour="red")),
        ):
            with self.subTest(text):
                self.assertRaisesRegex(kind, text, call)
        self.assertEqual((values(client), client.queues()), ([], []))


class Asynchronous(WithAsyncio, Blocking):
    pass
