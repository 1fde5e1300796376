"""Both workers against a real broker."""

import asyncio
import logging
import shutil
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from plimsoll import AsyncClient, AsyncWorker, Client, Publication, Refused, Worker

from .support import PATIENCE, Case, wait_until

PROGRAM = """
import asyncio, os, signal, sys
from plimsoll import AsyncWorker, Client, Worker
def handle(job):
    # A child process must not inherit the worker's way with signals.
    if (child := os.fork()) == 0:
        os._exit(signal.getsignal(signal.SIGTERM) != signal.SIG_DFL)
    print("started" if os.waitpid(child, 0)[1] == 0 else "the child ignores SIGTERM", flush=True)
    sys.stdin.readline()
client = Client(sys.argv[1])
"""


class WorkerCase(Case):
    worker_type = Worker

    def setUp(self):
        self.start()
        self.client = self.connect()
        self.started, self.gate, self.logged = [], threading.Event(), []
        handler = logging.Handler()
        handler.emit = lambda record: self.logged.append(record.getMessage())
        logging.getLogger("plimsoll").addHandler(handler)
        self.addCleanup(logging.getLogger("plimsoll").removeHandler, handler)

    def adapt(self, handler):
        return handler

    def run_worker(self, worker):
        worker.run()

    def work(self, handler, client=None, **options):
        """Runs a worker in the background. Returns the future of its `run`."""
        self.worker = self.worker_type(client or self.client, "q", self.adapt(handler), **options)
        thread = ThreadPoolExecutor(1)
        for cleanup in (thread.shutdown, self.gate.set, self.worker.stop):
            self.addCleanup(cleanup)
        return thread.submit(self.run_worker, self.worker)

    def hold(self, job):
        self.started.append((job.offset, job.deliveries))
        self.gate.wait(PATIENCE)

    def queue(self, field):
        return sum(int(queue[field]) for queue in self.client.queues())

    def wait_for_log(self, text):
        wait_until(lambda: any(text in line for line in self.logged))


class WithTasks:
    worker_type = AsyncWorker

    def adapt(self, handler):
        threads = ThreadPoolExecutor(8)
        self.addCleanup(threads.shutdown)

        async def handle(job):
            return await asyncio.wrap_future(threads.submit(handler, job))

        return handle

    def run_worker(self, worker):
        asyncio.run(worker.run())


class Threads(WorkerCase):
    program = PROGRAM + "Worker(client, 'q', handle).run()"

    def test_it_reserves_what_it_can_start_and_a_stop_confirms_that(self):
        self.client.publish_batch(["x"] * 10)
        running = self.work(self.hold, concurrency=3)
        wait_until(lambda: len(self.started) == 3)
        self.assertEqual((self.queue("reserved"), self.queue("ready")), (3, 7))
        self.worker.stop()
        self.assertFalse(running.done())
        self.gate.set()
        running.result(PATIENCE)
        self.assertEqual((self.queue("confirmed"), self.queue("next"), self.logged), (3, 3, []))

    def test_a_handler_can_take_longer_than_the_lease(self):
        self.client.create_queue("q", lease_ms=3000)
        self.client.publish("x")
        self.work(self.hold, concurrency=2)
        wait_until(lambda: self.started)
        self.assertLessEqual(self.client.pending("q")[0].left_ms, 3000)
        time.sleep(4)
        self.gate.set()
        wait_until(lambda: self.queue("confirmed") == 1)
        self.assertEqual((self.started, self.logged), ([(0, 1)], []))

    def test_a_lease_of_its_own(self):
        self.client.publish("x")
        self.work(self.hold, lease_ms=3_600_000)
        wait_until(lambda: self.started)
        self.assertGreater(self.client.pending("q")[0].left_ms, 30_000)

    def test_an_exception_is_retried_after_the_delay_of_the_queue(self):
        def fail(depth):
            if depth:
                return (lambda: fail(depth - 1))()
            raise ValueError("no such address " + "é" * 2000)

        self.client.create_queue("q", retry_ms=3_600_000)
        self.client.publish("x")
        self.work(lambda job: fail(30))
        wait_until(lambda: self.queue("delayed"))
        [pending] = self.client.pending("q")
        self.assertGreater(pending.due_ms, 60_000)
        self.assertRegex(pending.error, r'(?s)^ValueError: no such address é+\n.*in fail\n +raise ValueError\("no such')
        self.assertEqual(self.logged, ["queue q of topic default: job 0 has failed in delivery 1"])

    def test_a_queue_without_a_delay_makes_no_hot_loop(self):
        def fail(job):
            self.started.append(time.monotonic())
            sys.exit("it gives up")

        self.client.create_queue("q", max_deliveries=3)
        self.client.publish("x")
        self.work(fail)
        wait_until(lambda: self.client.failed("q"))
        first, second, third = self.started
        self.assertTrue(second - first > 0.9 and third - second > 1.9, self.started)
        self.assertIn(b"SystemExit: it gives up", dict(self.client.failed("q")[0].headers)["dead-error"])

    def test_keys_run_side_by_side_and_each_in_order(self):
        events, meeting, failed = {key: [] for key in (b"a", b"b", b"c", b"d")}, threading.Barrier(4), []

        def handle(job):
            number = int(job.value)
            if number == 0:
                meeting.wait(PATIENCE)
            if number == 7 and job.deliveries == 1:
                failed.append(job.key)
                raise OSError
            events[job.key].append(number)
            time.sleep(0.001)
            events[job.key].append(number)

        self.client.create_queue("q", order="key", retry_ms=20)
        self.client.publish_batch([Publication(str(number), key=key) for key in events for number in range(20)])
        self.work(handle, concurrency=8)
        wait_until(lambda: self.queue("confirmed") == 80)
        self.assertEqual((events, sorted(failed)), ({key: sorted([*range(20)] * 2) for key in events}, list(events)))

    def test_it_goes_on_when_the_broker_is_killed(self):
        for name in (None, "named"):
            with self.subTest(name):
                self.gate.clear()
                self.started.clear()
                self.logged.clear()
                first = self.client.publish_batch(["x"] * 20).offset
                running = self.work(self.hold, self.connect(consumer=name, retry_for=0), concurrency=3, lease_ms=1500)
                wait_until(lambda: len(self.started) >= 3)
                self.broker.kill()
                self.gate.set()
                self.wait_for_log("keeps trying")
                self.broker.start()
                wait_until(lambda end=first + 20: self.queue("confirmed") == end)
                self.assertEqual({offset for offset, _ in self.started}, set(range(first, first + 20)))
                self.worker.stop()
                running.result(PATIENCE)

    def test_it_waits_for_a_broker_and_can_be_stopped_meanwhile(self):
        self.broker.kill()
        running = self.work(self.hold, concurrency=4)
        self.wait_for_log("cannot connect")
        self.worker.stop()
        running.result(PATIENCE)
        self.assertEqual(len(self.logged), 1)

    def test_a_stop_does_not_wait_out_a_lease_for_a_broker_that_is_away(self):
        self.client.publish("x")
        running = self.work(self.hold, self.connect(consumer="named"), lease_ms=3_600_000)
        wait_until(lambda: self.started)
        self.broker.kill()
        with mock.patch("plimsoll._work.dispatcher.PATIENCE_AT_STOP", 0):
            self.worker.stop()
            self.gate.set()
            running.result(PATIENCE)
        self.assertIn("the lease of job 0 is lost", self.logged[-1])

    def test_a_lost_lease_is_logged(self):
        self.client.publish("x")
        self.work(self.hold, lease_ms=1500)
        wait_until(lambda: self.started)
        self.connect().claim("q", idle_ms=0, lease_ms=1)
        self.wait_for_log("the lease of job 0 is lost")
        self.gate.set()
        wait_until(lambda: self.queue("confirmed") == 1)
        self.assertGreater(len(self.started), 1)

    def test_a_gap_is_logged_and_a_refused_confirm_is_repeated(self):
        job = "FROM default partition=0 part=1 leaseMs=600000 timeoutMs=0 retryMs=0 more=no\nGAP 0 5\nMSGX 5 1 time=1 deliveries=1\nx\nEND 1"
        sent = self.script("OPENED 0 old", job, "ERR DISK_FULL full", "EXTENDED 5", "CONFIRMED 1")
        self.work(lambda job: self.worker.stop(), self.connect(), topic="default").result(PATIENCE)
        self.assertEqual(self.logged, ["queue q of topic default: jobs 0 to 4 were removed before they were done"])
        confirm = b"CONFIRM @default q 0:5\n"
        self.assertEqual(sent[2:], [confirm, b"EXTEND @default q 0:5 600000\n", confirm])

    def test_a_misspelt_queue_is_logged_or_refused(self):
        self.client.publish_batch(["x", "y"])
        self.client.create_queue("queue")
        self.assertRaisesRegex(Refused, "NO_GROUP", self.work(self.hold, create_queue=False).result, PATIENCE)
        self.assertEqual(len(self.client.queues()), 1)
        self.work(self.hold, concurrency=2)
        self.wait_for_log("queue q of topic default is new, beside ['queue']; jobs to deliver: 2;")

    def test_the_topic_grows_under_a_running_job(self):
        client = self.connect()
        client.create("t")
        client.publish("x", topic="t")
        self.work(self.hold, topic="t")
        wait_until(lambda: self.started)
        client.alter("t", partitions=3)
        for partition in client.partitions("t"):
            client.publish("y", topic=partition)
        self.gate.set()
        wait_until(lambda: [queue["confirmed"] for queue in client.queues("t")] == ["2", "1", "1"])
        self.assertEqual((sorted(self.started), self.logged), ([(0, 1)] * 3 + [(1, 1)], []))

    def test_the_log_names_a_job_by_its_position_and_tells_of_missing_partitions(self):
        self.client.create("t", partitions=3)
        self.client.create_queue("q", topic="t#2")
        self.client.publish("x", topic="t#2")
        self.work(lambda job: 1 / 0, topic="t", concurrency=2)
        self.wait_for_log("queue q of topic t: job 2:0 has failed")
        self.assertEqual(sum("extend_queue" in line for line in self.logged), 1)

    def test_a_worker_that_creates_no_queue_tells_of_missing_partitions_too(self):
        self.client.create("t", partitions=3)
        self.client.create_queue("q", topic="t#2")
        self.work(self.hold, topic="t", create_queue=False)
        self.wait_for_log("extend_queue")
        self.assertEqual(len(self.connect().queues("t")), 1)

    def test_a_missing_partition_does_not_stop_the_others(self):
        client = self.connect()
        client.create("t", partitions=3)
        client.create_queue("q", topic="t")
        self.broker.kill()
        [folder] = Path(self.broker.directory.name).glob("data/topics/t*1")
        shutil.rmtree(folder)
        self.broker.flags += ("--serve-healthy",)
        self.broker.start()
        running = self.work(self.started.append, topic="t")
        self.wait_for_log("keeps trying")
        client.publish("x", topic="t#2")
        wait_until(lambda: client.queues("t#2")[0]["confirmed"] == "1")
        self.assertFalse(running.done())

    def test_p7_jobs_that_wait_for_a_damaged_one_are_logged(self):
        self.start("--recent-bytes", "off")
        self.client = self.connect()
        for value in ("paid", "sent"):
            self.client.publish(value, key="anna")
        self.client.create_queue("q", order="key")
        wait_until(lambda: self.queue("blocked") == 1)
        with Path(self.broker.directory.name, "data/topics/default/log", f"{0:020}.log").open("r+b") as segment:
            segment.seek(segment.read().index(b"paid"))
            segment.write(b"P")
        self.work(self.started.append)
        self.wait_for_log("has damaged jobs that can't be read: 1, and 1 more")
        self.assertEqual(self.started, [])

    def test_a_handler_that_yields_is_refused(self):
        def plain(job):
            yield job

        async def awaited(job):
            yield job

        for handler in (plain, awaited):
            self.assertRaisesRegex(TypeError, "yield", self.worker_type, self.client, "q", handler)

    def test_a_mistake_ends_it(self):
        self.assertRaisesRegex(Refused, "NO_TOPIC", self.work(self.hold, topic="missing", concurrency=2).result, PATIENCE)
        self.assertRaisesRegex(Refused, "max-lease", self.work(self.hold, lease_ms=10**12).result, PATIENCE)

    def test_bad_arguments(self):
        good = {"client": self.client, "queue": "q", "handler": print}
        for argument, value in (("client", self.address), ("queue", ""), ("handler", "f"), ("concurrency", 0), ("lease_ms", 0.5), ("topic", "")):
            self.assertRaisesRegex((TypeError, ValueError), f"^{argument} must be", self.worker_type, **{**good, argument: value})

    def spawn(self):
        self.client.publish_batch(["x", "y"])
        # A shell makes its background jobs ignore SIGINT.
        program = "import signal; signal.signal(signal.SIGINT, signal.default_int_handler)\n" + self.program
        command = [sys.executable, "-W", "ignore:This process", "-c", program, self.address]
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        self.assertEqual(process.stdout.readline(), "started\n")
        return process

    def test_a_signal_lets_the_running_job_finish(self):
        for done, number in enumerate((signal.SIGTERM, signal.SIGINT), 1):
            process = self.spawn()
            process.send_signal(number)
            self.assertEqual((process.communicate("\n", PATIENCE)[0], process.returncode, self.queue("confirmed")), ("", 0, done))

    def test_a_second_signal_ends_it(self):
        process = self.spawn()
        wait_until(lambda: process.terminate() or process.poll() is not None)
        self.assertEqual((process.returncode, self.queue("confirmed")), (-signal.SIGTERM, 0))


class Tasks(WithTasks, Threads):
    program = PROGRAM + (
        "workers = [AsyncWorker(client, 'q', lambda job: asyncio.to_thread(handle, job)), AsyncWorker(client, 'q', print, topic='idle')]\n"
        "async def main(): await asyncio.gather(*(worker.run() for worker in workers))\n"
        "asyncio.run(main())"
    )

    def spawn(self):
        if len(self.client.topics()) == 1:
            self.client.create("idle")
        return super().spawn()

    def test_cancelling_it_gives_the_jobs_back(self):
        async def main():
            async def handle(job):
                running.cancel()
                await asyncio.Event().wait()

            running = asyncio.create_task(AsyncWorker(AsyncClient(self.address), "q", handle, lease_ms=3_600_000).run())
            await asyncio.wait([running])
            self.assertEqual((running.cancelled(), len(asyncio.all_tasks())), (True, 1))

        self.client.publish("x")
        before = signal.getsignal(signal.SIGTERM)
        asyncio.run(main())
        wait_until(lambda: self.queue("ready") == 1)
        self.assertEqual(signal.getsignal(signal.SIGTERM), before)

    def test_the_worker_for_threads_refuses_asyncio(self):
        async def handle(job):
            worker.stop()

        async def main():
            worker.run()

        self.assertRaisesRegex(TypeError, "use AsyncWorker", Worker, self.client, "q", handle)
        worker = Worker(Client(self.address), "q", lambda job: worker.stop() or handle(job))
        self.assertRaisesRegex(RuntimeError, "use AsyncWorker", asyncio.run, main())
        self.client.publish("x")
        worker.run()
        self.assertIn("use AsyncWorker", self.client.pending("q")[0].error)
