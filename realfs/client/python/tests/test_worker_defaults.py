"""What a worker does without being asked, and the ids of jobs."""

import asyncio
import os
import time

from plimsoll import AsyncWorker, Refused, Reject

from .support import PATIENCE, Case, WithAsyncio, wait_until
from .test_worker import WithTasks, WorkerCase


class Threads(WorkerCase):
    def count(self, field):
        return sum(int(queue.get(field, 0)) for queue in self.client.queues())

    def test_p15_a_job_runs_once_across_a_restart(self):
        self.client.publish("x")
        self.work(self.hold, concurrency=3)
        wait_until(lambda: self.started)
        self.restart()
        wait_until(lambda: self.count("waiting") == 1)
        self.gate.set()
        wait_until(lambda: self.count("confirmed") == 1)
        self.assertEqual(self.started, [(0, 1)])
        [done] = self.client.done("q")
        self.assertTrue(done.worker.endswith(f":{os.getpid()}"))

    def test_p15_a_worker_that_stops_together_with_the_broker_confirms_its_job(self):
        self.client.publish("x")
        running = self.work(self.hold)
        wait_until(lambda: self.started)
        self.worker.stop()
        self.broker.kill()
        self.gate.set()
        time.sleep(6)
        self.broker.start()
        running.result(PATIENCE)
        self.assertEqual(self.count("confirmed"), 1)

    def test_a_deleted_queue_stays_deleted(self):
        self.client.publish_batch(["x"] * 1000)
        self.work(lambda job: self.started.append(job.offset), concurrency=4)
        wait_until(lambda: self.started)
        self.client.delete("default", "q")
        self.wait_for_log("was deleted")
        self.assertEqual(self.client.queues(), [])
        self.client.create_queue("q", "end")
        self.client.publish("new")
        wait_until(lambda: 1000 in self.started)
        self.assertEqual(len(self.started), len(set(self.started)))

    def test_without_a_topic_it_tells_of_the_one_that_has_its_queue(self):
        for topic in ("letters", "orders"):
            self.client.create(topic)
        self.client.create_queue("q", topic="orders")
        self.work(self.hold, concurrency=2)
        self.wait_for_log("add topic='orders'")
        self.assertEqual(len(self.logged), 1)


class Tasks(WithTasks, Threads):
    def test_a_timeout_that_is_set_later_cancels_the_handler(self):
        async def hang(job):
            self.started.append(job.offset)
            try:
                await asyncio.sleep(PATIENCE)
            finally:
                self.gate.set()

        self.client.create_queue("q", max_deliveries=1)
        self.client.publish("x")
        self.adapt = lambda handler: handler
        self.work(hang)
        self.assertIsInstance(self.worker, AsyncWorker)
        wait_until(lambda: self.started)
        self.client.configure("q", timeout_ms=1)
        self.wait_for_log("its task is cancelled")
        self.assertTrue(self.gate.wait(PATIENCE / 2))


class HungThreads(WorkerCase):
    count = Threads.count

    def test_p15_a_job_that_hangs_holds_one_slot(self):
        self.client.create_queue("q", timeout_ms=100, max_deliveries=3)
        self.client.publish("hangs")
        self.work(lambda job: job.value == b"ok" or self.hold(job), concurrency=2)
        wait_until(lambda: self.count("hung") == 1)
        self.restart()
        self.client.publish("ok")
        wait_until(lambda: self.count("done") == 1)
        time.sleep(0.3)
        self.assertEqual(self.started, [(0, 1)])
        self.client.publish("hangs too")
        self.wait_for_log("hold every slot")
        wait_until(lambda: self.count("stuckWorkers") == 1)
        self.worker.stop()
        self.wait_for_log("the stop waits for the handler of job 0")

    def test_the_handler_gets_the_id(self):
        def handle(job):
            self.started.append(job.id_text)
            raise Reject("no")

        self.client.publish("x", id="order 77")
        self.client.create_queue("q")
        self.work(handle)
        wait_until(lambda: self.client.failed("q"))
        self.assertEqual(self.client.retry("q", id="order 77"), 1)
        wait_until(lambda: self.started == ["order 77"] * 2)


class Ids(Case):
    def test_an_id_names_a_job_and_lists_show_it(self):
        self.start()
        for topic, count in (("one", 1), ("three", 3)):
            client = self.connect()
            client.create(topic, partitions=count, dedup_texts=1)
            client.create_queue("q", topic=topic)
            # The broker keeps no text of the last two.
            ids = ["a", "b", "c", "long" * 100, (7, 1)]
            for id in ids:
                client.publish("x", topic=topic, key="k", id=id, delay=3600)
            self.assertEqual([job.id_text for job in client.scheduled("q", topic=topic)], ["a", "b", "c", None, None])
            self.assertEqual([client.cancel("q", topic=topic, id=id) for id in ("a", "a", "z")], [1, 0, 0])
            with self.assertRaises(Refused):
                client.cancel("misspelt", topic=topic, id="b")
            for id in ids[1:]:
                self.assertTrue(client.promote("q", topic=topic, id=id))
                [job] = client.reserve("q", topic=topic, wait_ms=5000)
                self.assertEqual(client.pending("q", topic=topic)[-1].id_text, job.id_text)
                (client.confirm if id == "b" else client.reject)("q", job, topic=topic)
            self.assertEqual([job.id_text for job in client.done("q", topic=topic)], ["b"])
            self.assertEqual([client.discard("q", topic=topic, id=id) for id in ids], [0, 0, 1, 1, 1])


class IdsWithAsyncio(WithAsyncio, Ids):
    pass
