"""Functions as jobs, against a real broker."""

import asyncio
import logging
import os
import signal
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from plimsoll import App, JobFailed, NoResult, PartlyStored, Refused, Reject, RetryLater, WaitTimedOut, current_job, set_progress

from .support import PATIENCE, Case, wait_until

MODULE = """
from plimsoll import App
app = App()
@app.queue
def double(number): return 2 * number
@app.queue
async def greet(name): return f"hello {name}"
"""


class Jobs(Case):
    def setUp(self):
        self.start("--max-payload", "500000")
        self.app = App(self.address)
        self.addCleanup(self.app.close)
        handler = logging.NullHandler()
        logging.getLogger("plimsoll").addHandler(handler)
        self.addCleanup(logging.getLogger("plimsoll").removeHandler, handler)

    def work(self, **options):
        worker, thread = self.app.worker(**options), self.enterContext(ThreadPoolExecutor(1))
        self.addCleanup(thread.submit(worker.run).result, PATIENCE)
        self.addCleanup(worker.stop)

    def test_a_job_has_progress_and_a_result_and_its_id_stores_it_once(self):
        gate = threading.Event()

        @self.app.queue("rechnungen für 100%")
        def render(number, *, copies=1, **more):
            set_progress("half")
            gate.wait(PATIENCE)
            job = current_job()
            return [job.id, job.key, job.headers["a b"], number, copies, more]

        named = render.options(id="7:1", key="é b", headers={"a b": "c=%d"})
        job = named.add(17, colour="red")
        self.assertEqual((job.duplicate, named.add(17, colour="red").duplicate, job.status().state), (False, True, "ready"))
        self.assertRaises(WaitTimedOut, job.result, 0.02)
        self.work()
        wait_until(lambda: job.status().progress == "half")
        gate.set()
        self.assertEqual(render.find("7:1").result(), ["7:1", "é b", "c=%d", 17, 1, {"colour": "red"}])
        self.assertIsNone(render.find("other").status())
        self.assertRaises(NoResult, render.find("other").result)
        self.app.client.delete(render.name)
        render.add(18)
        self.assertIsNone(job.status())

    def test_what_is_no_json_or_rejected_is_a_dead_letter_at_once(self):
        results = {"set": {1}, "nan": float("nan"), "large": "x" * 300_000}

        @self.app.queue
        def q(name):
            if name not in results:
                raise Reject("no such address")
            return results[name]

        for name in (*results, "reject"):
            q.options(id=name).add(name)
        for value in ("{oops", "[1]", b'"\xff"'):
            self.app.client.publish(value, topic="q")
        self.work()
        self.app.wait_until_idle()
        errors = [letter.error for letter in q.failed()]
        expected = ["result is no JSON"] * 2 + ["large", "no such address", "data is no JSON", "JSON object", "data is no JSON"]
        self.assertEqual([sum(part in error for error in errors) for part in expected], [2, 2, 1, 1, 2, 1, 2], errors)
        self.assertRaisesRegex(JobFailed, "no such address", q.find("reject").result)
        results["reject"] = None
        self.assertEqual((q.retry("reject"), q.discard("set"), q.find("reject").result()), (True, True, None))
        self.assertEqual(q.retry_all(), 5)

    def test_delays_priorities_debounce_and_retry_later_decide_when_a_job_runs(self):
        ran = []

        @self.app.queue(priorities=3)
        def urgent(name):
            ran.append(name)

        @self.app.queue(debounce="1s")
        async def reindex(version):
            ran.append(f"{version} {current_job().deliveries}")
            if len(ran) == 3:
                raise RetryLater(10, pause_key=True)

        later = [urgent.options(id=name, delay="1h").job(name) for name in ("later", "never")]
        self.app.add_all([urgent.job("low"), urgent.options(priority=2).job("high"), *later])
        first, _ = self.app.add_all(reindex.options(key="doc").job(version) for version in ("v1", "v2"))
        self.assertEqual(urgent.counts(), {"scheduled": 2, "blocked": 0, "ready": 2, "running": 0, "retrying": 0})
        self.work()
        self.app.wait_until_idle()
        self.assertEqual((urgent.cancel("never"), urgent.promote("later")), (True, True))
        self.app.wait_until_idle()
        self.assertEqual((ran, first.status().state), (["high", "low", "v2 1", "v2 1", "later"], "replaced"))

    def test_a_follow_up_gets_the_results_of_its_jobs_in_order(self):
        @self.app.queue(partitions=3)
        async def page(number):
            return 2 * number

        @self.app.queue
        def book():
            current_job().add(page.job(100))
            return current_job().id, current_job().results(page)

        def add(id):
            return book.options(id=id, after=map(page.job, range(30))).add()

        job = add("book")
        self.assertEqual((add("book").duplicate, job.status().state), (True, "blocked"))
        self.assertRaisesRegex(Refused, "another follow-up", book.options(id="book", after=[page.job(7)]).add)
        add("cancelled")
        self.assertTrue(book.cancel("cancelled"))
        self.work(concurrency=8)
        self.assertEqual(job.result(), ["book", list(range(0, 60, 2))])
        self.assertRaisesRegex(JobFailed, "cancelled", book.find("cancelled").result)
        self.app.wait_until_idle()
        self.assertEqual(len(self.app.client.done("page", topic="page")), 31)

    def test_a_follow_up_never_waits_in_vain(self):
        @self.app.queue(max_deliveries=1)
        def q(number):
            return current_job().results(q) if number is None else 1 / number

        old = q.options(id="old")
        old.add(1)
        self.assertRaisesRegex(JobFailed, "a job was refused", q.options(id="refused", after=[q.job(2), old.job(1)]).add, None)
        self.assertEqual(q.find("refused").status().state, "cancelled")
        job = q.options(id="all", after=[q.job(1), q.job(0)]).add(None)
        self.work()
        self.assertRaisesRegex(JobFailed, "skip_failed", job.result)
        q.skip_failed("all")
        self.assertEqual(job.result(), [1])
        self.assertEqual(q.options(id="old", after=[q.job(2)]).add(None).result(), [0.5])

    def test_a_wait_keeps_its_timeout_while_the_broker_is_away(self):
        job = self.app.queue("q")(lambda: None).add()
        self.broker.process.send_signal(signal.SIGSTOP)
        self.assertRaisesRegex(WaitTimedOut, "the broker has not said", job.result, 0.01)
        self.broker.kill()
        self.assertRaisesRegex(WaitTimedOut, "the broker has not said", asyncio.run, job.result_async(0.01))
        self.broker.start()
        self.assertEqual(job.status().state, "ready")

    def test_a_queue_that_is_created_again_gets_its_settings_and_a_stop_leaves_a_function_that_hangs(self):
        gate = threading.Event()
        self.addCleanup(gate.set)
        q = self.app.queue("q", timeout=0.1)(lambda: gate.wait())
        q.counts()
        self.work()
        wait_until(lambda: self.app.client.queues("q")[0]["waiting"] == "1")
        self.app.client.delete("q", "q")
        self.assertRaisesRegex(Refused, "NO_GROUP", q.counts)
        self.app.client.create_queue("q", topic="q")
        wait_until(lambda: self.app.client.configure("q", topic="q").get("timeout-ms") == "100")
        job = q.add()
        wait_until(lambda: job.status().error)

    def test_p33_a_declaration_leaves_an_operators_edit_and_a_worker_sets_the_schedules(self):
        def declared(**settings):
            self.app.close()
            self.app = App(self.address)
            queue = self.app.queue("q", **settings)(lambda: None)
            queue.counts()
            return queue

        declared(max_deliveries=5, rate="100/min")
        self.app.client.configure("q", topic="q", max_deliveries=7)
        declared(max_deliveries=5, rate="100/min", timeout="5m")
        job = declared().job()
        self.assertRaisesRegex(ValueError, "another app", App().schedule, "nightly", "0 3 * * *", job)
        self.app.schedule("nightly", "0 3 * * *", job, zone="Europe/Berlin")
        self.addCleanup(self.app.close)
        settings = self.app.client.configure("q", topic="q")
        self.assertEqual([settings[name] for name in ("max-deliveries", "timeout-ms", "rate-period-ms")], ["7", "300000", "60000"])
        self.work()
        wait_until(lambda: self.app.client.schedules())

    def test_adds_go_through_a_restart_once_and_a_bulk_that_fails_says_what_it_has_stored(self):
        q = self.app.queue("q")(lambda text: None)
        q.add("first")
        with ThreadPoolExecutor(1) as thread:
            adding = thread.submit(self.app.add_all, [q.job("x")] * 3000)
            self.restart()
            adding.result()
        wait_until(lambda: q.counts()["ready"] == 3001)
        with self.assertRaises(PartlyStored) as raised:
            self.app.add_all([q.job("x"), q.job("x" * 600_000)])
        self.assertEqual([job is not None for job in raised.exception.stored], [True, False])

    def test_tasks_add_and_wait_in_the_loop_of_their_worker(self):
        @self.app.queue
        async def double(number):
            return 2 * number

        async def main():
            worker = self.app.worker(concurrency=4)
            running = asyncio.create_task(worker.run_async())
            jobs = [await double.add_async(0), *await self.app.add_all_async(map(double.job, range(1, 50)))]
            self.assertEqual(await asyncio.gather(*(job.result_async() for job in jobs)), list(range(0, 100, 2)))
            worker.stop()
            await running
            self.app.close()

        asyncio.run(main())

    def test_a_mistake_names_its_remedy_and_nothing_is_stored(self):
        q = self.app.queue("q")(lambda text: None)
        mistakes = {
            "no setting max_retries; it has .*max_deliveries": lambda: self.app.queue("a", max_retries=3)(print),
            "timeout must be seconds": lambda: self.app.queue("b", timeout="5 minutes")(lambda: None),
            "only by position": lambda: self.app.queue("c")(lambda *numbers: None),
            "two queues named q": lambda: self.app.queue("q")(lambda: None),
            r"go to q\.options": lambda: q.add("x", id="a"),
            "no JSON": lambda: q.add({1}),
            "a list of jobs such as": lambda: self.app.add_all(["x"]),
            "no queue z; it has q": lambda: self.app.worker(queues=["z"]),
        }
        for message, call in mistakes.items():
            self.assertRaisesRegex((TypeError, ValueError), message, call)
        self.assertEqual(q.counts()["ready"], 0)

    def test_one_command_runs_the_jobs_of_a_module(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        Path(directory, "tasks.py").write_text(MODULE)
        environment = {**os.environ, "PLIMSOLL_ADDRESS": self.address, "PYTHONPATH": os.pathsep.join(sys.path)}
        options = {"cwd": directory, "env": environment, "stderr": subprocess.PIPE, "text": True}
        worker = self.enterContext(subprocess.Popen([sys.executable, "-m", "plimsoll", "tasks", "--concurrency", "2"], **options))
        self.addCleanup(worker.kill)
        self.assertEqual(self.app.queue("double")(lambda number: None).add(21).result(), 42)
        self.assertEqual(self.app.queue("greet")(lambda name: None).add("anna").result(), "hello anna")
        worker.send_signal(signal.SIGTERM)
        self.assertEqual(worker.wait(PATIENCE), 0)
        missing = subprocess.run([sys.executable, "-m", "plimsoll", "taks"], check=False, **options)
        self.assertEqual((missing.returncode, missing.stderr.count("\n")), (1, 1))
