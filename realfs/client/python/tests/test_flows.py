"""Flows (P32)."""

from plimsoll import Publication, Refused, Transaction, set_result

from .support import wait_until
from .test_worker import WorkerCase


class Flows(WorkerCase):
    def setUp(self):
        super().setUp()
        self.client.create_queue("q", keep_results_ms=60_000)
        self.client.create("books")
        self.assertTrue(self.client.open_flow("book 7", "zip", topic="books").changed)

    def test_a_job_adds_more_and_the_follow_up_comes_after_all(self):
        def handle(job):
            set_result(b"\xff " + job.value)
            return Transaction().publish("chapter", flow=job.flow) if job.value == b"index" else None

        self.client.publish_batch([Publication(page, flow="book 7") for page in ("index", "cover")])
        self.assertEqual(self.client.close_flow("book 7").unfinished, 2)
        self.work(handle)
        wait_until(lambda: self.client.flow("book 7").state == "done")
        self.assertEqual([job.result for job in self.client.flow_results("book 7")], [b"\xff index", b"\xff cover", b"\xff chapter"])
        [follow_up] = self.client.read(0, topic="books")
        self.assertEqual((follow_up.value, follow_up.flow), (b"zip", "book 7"))

    def test_a_failed_flow_names_its_job_and_can_be_given_up(self):
        self.assertRaisesRegex(TypeError, "flow", self.client.publish, "page", flow=self.client.flow("book 7"))
        job = self.client.publish("page", flow="book 7")
        self.client.cancel("q", job)
        wait_until(lambda: self.client.flows("failed"))
        self.assertEqual([self.client.flow("book 7").failed_job], self.client.flow_jobs("book 7", "failed"))
        self.assertEqual(self.client.cancel_flow("book 7").state, "cancelled")
        with self.assertRaises(Refused) as refused:
            self.client.publish("late", flow="book 7")
        self.assertEqual(refused.exception.cause, "flow-ended")
        self.client.delete_flow("book 7")
        self.assertEqual(self.client.flows(), [])
