"""Schedules and priorities."""

from datetime import timedelta

from plimsoll import Publication, Refused, Transaction

from .support import PATIENCE, Case, WithAsyncio

LARGE = bytes(range(256)) * 250


class Blocking(Case):
    def test_a_schedule_comes_back_as_it_was_set_and_survives_a_restart(self):
        self.start()
        client = self.connect()
        wanted = {"cron": "0 3 1 1 *", "zone": "Asia/Tokyo", "key": "k =", "headers": [("a b=", b"\xff\n")]}
        first = client.set_schedule("new year", LARGE, **wanted)
        self.assertEqual((first.name, first.value, first.key), ("new year", LARGE, b"k ="))
        self.assertEqual((first.headers, first.changed), ((("a b=", b"\xff\n"),), True))
        self.assertEqual([(run.hour, run.utcoffset()) for run in first.next], [(3, timedelta(hours=9))] * 3)
        self.assertTrue(client.pause_schedule("new year").paused)
        self.restart()
        again = client.set_schedule("new year", LARGE, **wanted)
        self.assertEqual((again.changed, again.paused), (False, True))
        self.assertEqual(client.resume_schedule("new year").next, first.next)
        self.assertEqual(client.run_schedule("new year").offset, 0)
        self.assertEqual(str(client.delete_schedule("new year").job), "0:0")
        with self.assertRaises(Refused) as refused:
            client.run_schedule("new year")
        self.assertEqual(refused.exception.cause, "no-schedule")

    def test_a_long_list_has_every_schedule(self):
        self.start()
        client = self.connect()
        names = [f"job {number:03}" for number in range(150)]
        for name in names:
            client.set_schedule(name, cron="@yearly")
        self.assertEqual([schedule.name for schedule in client.schedules()], names)

    def test_every_way_to_publish_takes_a_priority(self):
        self.start()
        client = self.connect()
        client.create("t", priorities=5)
        client.publish("a", topic="t")
        client.publish("b", topic="t", priority=1)
        client.publish_batch([Publication("c", priority=2)], topic="t")
        list(client.publish_all([Publication("d", priority=3)], topic="t"))
        client.commit(Transaction().publish("e", topic="t", priority=4))
        jobs = [client.reserve("q", topic="t", wait_ms=PATIENCE * 1000)[0].value for _ in range(5)]
        self.assertEqual(jobs, [b"e", b"d", b"c", b"b", b"a"])


class Asynchronous(WithAsyncio, Blocking):
    pass
