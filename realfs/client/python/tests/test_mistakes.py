"""A plausible mistake raises an exception, and never loses a setting, a job, a result or a password."""

import socket
from unittest import mock

from plimsoll import CannotConnect, Refused, Transaction

from .support import PATIENCE, Case, WithAsyncio, wait_until
from .test_worker import WithTasks, WorkerCase


class Blocking(Case):
    def test_create_queue_refuses_other_settings(self):
        self.start()
        client = self.connect()
        client.create_queue("q", retry_ms=5000)
        for settings in [{"retry_ms": 1}, {"max_deliveries": 8}, {"concurrency": 1}, {"redis_lease": "lease"}]:
            with self.assertRaisesRegex(Refused, "exists already.*configure") as raised:
                client.create_queue("q", **settings)
            self.assertEqual(raised.exception.cause, "other-settings")
        same = {"retry_ms": 5000, "lease_ms": 30_000, "timeout_ms": 0, "concurrency": "off", "rate": "off"}
        self.assertFalse(client.create_queue("q", rate_period_ms=1000, redis_lease="max-lease", **same))
        self.assertEqual(client.configure("q")["retry-ms"], "5000")

    def test_a_zero_that_would_mean_no_limit_is_refused(self):
        self.start()
        client = self.connect()
        for name in ["max_deliveries", "rate", "concurrency"]:
            with self.assertRaisesRegex(ValueError, '"off"'):
                client.create_queue("q", **{name: 0})
        self.assertEqual(client.queues(), [])

    def test_without_a_lease_that_of_the_queue_holds(self):
        self.start()
        client = self.connect()
        client.publish("job")
        for queue, lease_ms in [("short", 30_000), ("long", 600_000)]:
            client.create_queue(queue, lease_ms=lease_ms)
            for take in (client.reserve, client.claim):
                self.assertEqual(len(take(queue)), 1)
                self.assertIn(client.pending(queue)[0].left_ms, range(lease_ms // 2, lease_ms + 1))

    def test_none_does_not_stand_for_everything(self):
        self.start()
        client = self.connect()
        client.create("t")
        client.publish("job", topic="t")
        client.reject("q", client.reserve("q", topic="t")[0].offset, topic="t")
        for settle in (client.discard, client.retry):
            for argument in ("id", "key", "text", "jobs"):
                with self.assertRaisesRegex(TypeError, f"{argument} is None"):
                    settle("q", topic="t", **{argument: None})
        with self.assertRaisesRegex(Refused, "empty"):
            client.discard("q", topic="t", text="")
        with self.assertRaisesRegex(TypeError, "group is None"):
            client.delete("t", None)
        self.assertEqual(client.discard("q", topic="t"), 1)

    def test_a_password_leaves_the_machine_only_with_insecure(self):
        requests = self.script(*["AUTHENTICATED anna", "PONG"] * 2)
        login = {"user": "anna", "password": "secret"}
        # The connection stays on loopback, and only tells of another peer.
        with mock.patch.object(socket.socket, "getpeername", return_value=("192.0.2.1", 7717)):
            for options in [{}, {"failover": True}]:
                with self.assertRaisesRegex(CannotConnect, "192.0.2.1 unencrypted.*insecure=True"):
                    self.connect(**login, **options, retry_for=10 * PATIENCE).ping()
            self.assertEqual(requests, [])
            self.connect(**login, insecure=True).ping()
        self.connect(**login).ping()
        self.assertEqual(requests, [b"AUTH anna secret\n", b"PING\n"] * 2)


class Asyncio(WithAsyncio, Blocking):
    pass


class Threads(WorkerCase):
    def run_all(self, handlers):
        self.client.create("out")
        self.client.create_queue("q", max_deliveries=1)
        self.client.publish_batch(["job"] * len(handlers))
        running = self.work(lambda job: handlers[job.offset]())
        wait_until(lambda: self.queue("confirmed") == len(handlers))
        self.worker.stop()
        running.result(PATIENCE)
        return [message.value for message in self.client.read(0, topic="out")]

    def test_run_commits_a_returned_transaction_once(self):
        def commits_by_itself():
            transaction = Transaction().publish("own", topic="out")
            self.client.commit(transaction)
            return transaction

        results = self.run_all([lambda: Transaction().publish("returned", topic="out"), commits_by_itself, lambda: 7])
        self.assertEqual((results, self.client.failed("q")), ([b"returned", b"own"], []))

    def test_no_new_queue_runs_finished_jobs_again(self):
        def refuses(reason):
            with self.assertRaisesRegex(Refused, reason):
                self.work(self.hold, concurrency=2).result(PATIENCE)
            with self.assertRaisesRegex(Refused, reason):
                self.client.reserve("q")

        self.client.publish("job")
        self.client.confirm("other", self.client.reserve("other")[0].offset)
        refuses("that other has finished")
        self.assertTrue(self.client.create_queue("q"))
        self.client.delete("default", "q")
        refuses("it was deleted")
        self.assertEqual(self.started, [])

    def test_work_that_was_not_done_fails_the_job(self):
        results = self.run_all([lambda: [Transaction().publish("x", topic="out")], lambda: (n for n in range(3))])
        self.assertEqual((results, len(self.client.failed("q"))), ([], 2))


class Tasks(WithTasks, Threads):
    pass
