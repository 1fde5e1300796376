"""A worker publishes the results of each job once, whatever happens to the commit."""

import asyncio
import contextlib
import socket
import socketserver
import threading
from unittest import mock

from plimsoll import Client, Message, Transaction

from .support import PATIENCE, wait_until
from .test_client import Broker
from .test_worker import WithTasks, WorkerCase


class CutsFirstCommit(socketserver.BaseRequestHandler):
    """A proxy that ends the connection in place of the first request or reply that begins with `server.cut`.

    With `server.instead` it sends those bytes, and goes on.
    """

    def handle(self):
        with socket.create_connection(("127.0.0.1", self.server.broker.port)) as broker:
            replies = threading.Thread(target=self.forward, args=[broker, self.request])
            replies.start()
            self.forward(self.request, broker)
            replies.join()

    def forward(self, source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if self.server.cut and data.startswith(self.server.cut):
                    self.server.cut = None
                    if not (data := self.server.instead):
                        break
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class Threads(WorkerCase):
    def setUp(self):
        super().setUp()
        self.client = self.connect()
        self.client.create("out")

    def run_worker(self, worker):
        worker.run_with_results()

    def echo(self, job):
        self.hold(job)
        return Transaction().publish(f"{job.value.decode()} {job.deliveries}", topic="out")

    def results(self):
        return [found.value.decode() for found in self.client.read(0, topic="out") if isinstance(found, Message)]

    def finish(self, running, confirmed):
        wait_until(lambda: self.queue("confirmed") == confirmed)
        self.worker.stop()
        running.result(PATIENCE)

    def start_proxy(self, instead=None):
        proxy = socketserver.ThreadingTCPServer(("127.0.0.1", 0), CutsFirstCommit)
        proxy.broker, proxy.instead, proxy.daemon_threads = self.broker, instead, True
        threading.Thread(target=proxy.serve_forever, args=[0.01]).start()
        self.addCleanup(proxy.server_close)
        self.addCleanup(proxy.shutdown)
        return proxy

    def test_a_commit_that_is_not_replicated_settles_its_job(self):
        proxy = self.start_proxy(instead=b"ERR NOT_REPLICATED a takeover can undo it\n")
        proxy.cut = b"COMMITTED "
        self.gate.set()
        self.client.publish("a")
        running = self.work(self.echo, Client(f"127.0.0.1:{proxy.server_address[1]}"))
        self.wait_for_log("is settled, but may run again")
        self.client.publish("b")
        self.finish(running, 2)
        self.assertEqual(self.results(), ["a 1", "b 1"])
        self.assertFalse([line for line in self.logged if "lease" in line])

    def test_a_lost_request_or_reply(self):
        proxy = self.start_proxy()
        self.gate.set()
        cases = [(None, b"TX "), (None, b"COMMITTED "), ("named", b"TX "), ("named", b"COMMITTED ")]
        for number, (name, cut) in enumerate(cases):
            proxy.cut = cut
            self.client.publish("abcd"[number])
            self.finish(self.work(self.echo, Client(f"127.0.0.1:{proxy.server_address[1]}", consumer=name)), number + 1)
            self.assertIsNone(proxy.cut)
        self.assertEqual(self.results(), ["a 2", "b 1", "c 1", "d 1"])

    def test_of_two_runs_only_the_one_with_the_lease_publishes(self):
        self.client.publish("a")
        self.work(self.echo, self.connect(consumer="first"), lease_ms=3_600_000)
        wait_until(lambda: self.started)
        running = self.work(self.echo, self.connect(consumer="second"), lease_ms=3_600_000)
        self.connect().claim("q", idle_ms=0, lease_ms=1)
        wait_until(lambda: len(self.started) == 2)
        self.gate.set()
        self.finish(running, 1)
        self.assertEqual(self.results(), ["a 3"])

    def test_after_a_failover_the_position_belongs_to_another_job(self):
        new = Broker()
        self.addCleanup(new.end)
        addresses = [self.address, f"127.0.0.1:{new.port}"]
        self.client.publish("lost")
        with mock.patch("plimsoll._connector.PROBE_TIMEOUTS", (PATIENCE,)):
            running = self.work(self.echo, Client(addresses, consumer="named"), concurrency=2, lease_ms=3_600_000)
            wait_until(lambda: self.started)
        self.address = addresses[1]
        self.client = self.connect()
        self.client.create("out")
        self.client.publish("other")
        self.broker.kill()
        wait_until(lambda: len(self.started) == 2)
        self.gate.set()
        self.finish(running, 1)
        self.assertEqual(self.results(), ["other 1"])

    def test_no_results_reused_results_and_a_known_id_confirm_the_job(self):
        reused, once = Transaction().publish("reused", topic="out"), Transaction(id="a").publish("once", topic="out")
        returned = [None, Transaction(), Transaction(id="b"), reused, reused, once, once]
        self.client.publish_batch(["x"] * len(returned))
        self.finish(self.work(lambda job: returned[job.offset]), len(returned))
        self.assertEqual((self.results(), self.logged), (["reused", "reused", "once"], []))

    def test_bad_results_fail_the_job(self):
        cases = [
            (b"NO_TOPIC", Transaction().publish("x", topic="out").publish("y", topic="missing")),
            (b"TOO_LARGE", Transaction().publish(bytes(3_000_000), topic="out")),
            (b"can only publish", Transaction().publish("x", topic="out").confirm("q", 2)),
            (b"a Transaction or None", "x"),
        ]
        self.client.create_queue("q", max_deliveries=1)
        self.client.publish_batch([reason for reason, _ in cases])
        self.finish(self.work(lambda job: dict(cases)[job.value]), len(cases))
        letters = self.client.failed("q")
        self.assertEqual((len(letters), self.results()), (len(cases), []))
        for letter in letters:
            self.assertIn(letter.value, dict(letter.headers)["dead-error"])

    def test_a_full_topic_costs_no_delivery(self):
        self.client.publish(bytes(200_000), topic="out")
        self.client.alter("out", capacity_bytes=100_000)
        self.client.publish("a")
        self.gate.set()
        with mock.patch("plimsoll._work.holdings.SILENT_WAIT", 0):
            running = self.work(self.echo)
            self.wait_for_log("job 0 waits for room: OVER_CAPACITY")
        self.client.alter("out", capacity_bytes="default")
        self.finish(running, 1)
        self.assertEqual(self.results()[1:], ["a 1"])


class Tasks(WithTasks, Threads):
    def run_worker(self, worker):
        asyncio.run(worker.run_with_results())
