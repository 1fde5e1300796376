"""Progress, results (P31) and paused keys (P29)."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

from plimsoll import Refused, RetryLater, Transaction, set_progress, set_result

from .support import PATIENCE, wait_until
from .test_worker import WithTasks, WorkerCase


class Threads(WorkerCase):
    def setUp(self):
        super().setUp()
        self.client.create_queue("q", keep_results_ms=60_000, fair=True)

    def ended(self, id):
        [step] = self.client.job(id=id, queue="q", wait_ms=PATIENCE * 1000)
        return step

    def test_several_callers_wait_for_progress_and_results(self):
        def handle(job):
            set_progress("half")
            self.hold(job)
            set_result(b"\xff " + job.value)
            return Transaction().publish("later", delay=3600) if job.value == b"b" else None

        for id in "ab":
            self.client.publish(id, id=id)
        self.assertFalse(self.client.job(id="a", wait_ms=10)[0].has_ended)
        self.work(handle, lease_ms=900)
        with ThreadPoolExecutor(2) as threads:
            steps = threads.map(self.ended, "ab")
            wait_until(lambda: self.client.job(id="a")[0].progress == "half")
            self.gate.set()
            self.assertEqual([step.result for step in steps], [b"\xff a", b"\xff b"])

    def test_a_wait_outlasts_a_restart(self):
        self.client.publish("a", id="a")
        with ThreadPoolExecutor(1) as threads:
            waiter = threads.submit(self.connect().job, id="a", wait_ms=PATIENCE * 1000)
            self.client.job(id="a", wait_ms=100)
            self.restart()
            self.work(lambda job: set_result("late"), self.connect())
            self.assertEqual(waiter.result()[-1].result, b"late")

    def test_a_queue_that_is_not_fair_only_delays_the_job(self):
        def handle(job):
            raise RetryLater(3_600_000, pause_key=True)

        self.client.configure("q", fair=False, max_deliveries=1)
        self.client.publish("a", id="a", key="limited")
        self.work(handle)
        self.wait_for_log("is not paused")
        wait_until(lambda: self.client.job(id="a")[0].state == "retrying")

    def test_a_result_that_is_too_large_is_not_retried(self):
        for id in "ab":
            self.client.publish(id, id=id)
        with self.assertRaises(Refused) as refused:
            self.client.confirm("q", *self.client.reserve("q"), result=bytes(300_000))
        self.assertEqual(refused.exception.cause, "result-too-large")
        self.work(lambda job: set_result(bytes(300_000)))
        self.assertEqual([(step.state, step.deliveries) for step in map(self.ended, "ab")], [("failed", 1)] * 2)
        self.assertRaises(RuntimeError, set_result, "outside a handler")

    def test_a_handler_pauses_its_key(self):
        def handle(job):
            if job.key == b"limited":
                raise RetryLater(3_600_000, pause_key=True)

        for id, key in (("a", "limited"), ("b", "limited"), ("c", "free")):
            self.client.publish(id, id=id, key=key)
        self.work(handle)
        self.assertEqual(self.ended("c").state, "done")
        self.assertEqual([(it.key, it.limited_by) for it in self.client.backlogs("q")], [(b"limited", "key-pause")])


class Tasks(WithTasks, Threads):
    def adapt(self, handler):
        return lambda job: asyncio.to_thread(handler, job)
