"""The check at connect: a broker must have every feature before it gets a request of the caller."""

import socket
import time
from concurrent.futures import ThreadPoolExecutor

from plimsoll import CannotConnect, Transaction, Worker

from .support import ENABLED, PATIENCE, Case, WithAsyncio

VERSION_0_7_0 = ENABLED.replace(b" guarded-queues", b"")
WITHOUT_ENABLE = b"ERR BAD_REQUEST 'ENABLE' is not a verb\n"


def too_old(address: str) -> str:
    return f"^cannot connect to .*: the broker at {address} is older than this library; upgrade it to 0.8.0 or later$"


class Blocking(Case):
    def test_an_older_broker_gets_no_request_and_no_second_attempt(self) -> None:
        for enable in (VERSION_0_7_0, b"ENABLED\n", WITHOUT_ENABLE):
            requests, begun = self.script(enable=enable), time.monotonic()
            for failover in (False, True):
                client = self.connect(consumer="anna", failover=failover, retry_for=PATIENCE)
                with self.assertRaisesRegex(CannotConnect, too_old(self.address)):
                    client.commit(Transaction(id="a").publish("x"))
                with self.assertRaisesRegex(CannotConnect, too_old(self.address)):
                    client.fetch("g")
                with self.assertRaisesRegex(CannotConnect, too_old(self.address)):
                    list(client.publish_all(["x"], producer=1))
            self.assertEqual(requests, [])
            self.assertLess(time.monotonic() - begun, PATIENCE)

    def test_an_older_broker_ends_a_worker(self) -> None:
        self.script(enable=VERSION_0_7_0)
        worker = Worker(Case.connect(self), "q", print)
        self.assertRaisesRegex(CannotConnect, too_old(self.address), worker.run)

    def test_an_older_broker_is_passed_over_only_if_another_one_serves(self) -> None:
        self.script(enable=VERSION_0_7_0)
        old = self.address
        self.start()
        self.address = [old, self.address]
        self.assertEqual(self.connect().publish("x").offset, 0)
        self.broker.kill()
        self.assertRaisesRegex(CannotConnect, too_old(old), self.connect(retry_for=PATIENCE).ping)

    def test_a_standby_that_closes_is_asked_again_and_every_feature_follows_the_sign_in(self) -> None:
        enable = ENABLED.replace(b"ENABLED", b"ENABLE")
        with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(1) as pool:
            listener.settimeout(PATIENCE)
            self.address = f"127.0.0.1:{listener.getsockname()[1]}"
            result = pool.submit(self.connect(user="anna", password="secret").ping)
            for has_taken_over in (False, True):
                with listener.accept()[0] as server, server.makefile("rb") as lines:
                    self.assertEqual(lines.readline(), b"AUTH anna secret\n")
                    server.sendall(b"AUTHENTICATED anna\n")
                    self.assertEqual(lines.readline(), enable)
                    if has_taken_over:
                        server.sendall(ENABLED)
                        self.assertEqual(lines.readline(), b"PING\n")
                        server.sendall(b"PONG\n")
                        result.result(PATIENCE)


class Asynchronous(WithAsyncio, Blocking):
    pass
