"""The timeout of a queue, jobs that fail for good or run early, and what has become of a job."""

import time
from datetime import timedelta

from plimsoll import AsyncWorker, Reject, should_stop

from .support import PATIENCE, wait_until
from .test_worker import WithTasks, WorkerCase


class Threads(WorkerCase):
    def states(self, job):
        return [step.state for step in self.client.job(job)]

    def test_a_rejected_job_is_not_retried_and_is_followed_through_its_retry(self):
        def handle(job):
            if job.offset == 0:
                raise Reject("no such address")

        self.client.create_queue("q")
        self.client.publish("x", id="mail-1")
        self.work(handle)
        wait_until(lambda: self.client.failed("q"))
        [step] = self.client.job(id="mail-1")
        self.assertEqual((step.state, step.deliveries, step.error), ("failed", 1, "no such address"))
        self.client.retry("q")
        wait_until(lambda: self.states(0) == ["failed", "done"])
        self.assertEqual(self.client.job(id=b"mail-1"), self.client.job(id="mail-1"))
        self.assertEqual(self.client.job(id="other"), [])

    def test_a_handler_is_told_of_its_timeout(self):
        def handle(job):
            until = time.monotonic() + PATIENCE
            while not should_stop() and time.monotonic() < until and not self.gate.is_set():
                time.sleep(0.01)
            self.started.append(should_stop())

        self.client.create_queue("q", timeout_ms=200, max_deliveries=1)
        self.client.publish("x")
        self.work(handle)
        self.wait_for_log("job 0 has timed out")
        wait_until(lambda: self.client.failed("q"))
        self.assertEqual(self.client.job(0)[0].error, "timed out after 200 ms")
        if self.worker_type is not AsyncWorker:
            wait_until(lambda: self.started == [True])

    def test_a_scheduled_job_runs_when_it_is_promoted(self):
        self.client.create_queue("q")
        job = self.client.publish("x", delay=timedelta(days=1))
        self.assertEqual(self.states(job), ["scheduled"])
        self.assertEqual([self.client.promote("q", job), self.client.promote("q", job)], [True, False])
        self.work(lambda _: None)
        wait_until(lambda: self.states(job) == ["done"])

    def test_a_job_is_found_by_its_key_or_an_old_id(self):
        self.client.create("old", dedup_texts=1)
        for id in ["first", "second", "third", (7, 1)]:
            self.client.publish("x", topic="old", key="anna", id=id)
        # An earlier queue would keep the ids of its jobs.
        self.client.create_queue("q", topic="old")

        def offsets(**name):
            return [step.position.offset for step in self.client.job(topic="old", **name)]

        self.assertEqual([offsets(id="first"), offsets(id="first", search=True), offsets(id=(7, 1))], [[], [0], [3]])
        self.assertEqual([offsets(key="anna", last=2), offsets(key="ben")], [[2, 3], []])


class Tasks(WithTasks, Threads):
    pass
