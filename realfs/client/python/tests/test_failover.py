"""Both clients with several addresses."""

from __future__ import annotations

import asyncio
import shutil
import signal
import socketserver
import threading
import unittest
from typing import Any
from unittest import mock

from plimsoll import AsyncClient, CannotConnect, Client, ConnectionLost, Diverged, Level, Position, Published, Refused

from .support import ENABLED
from .test_client import Broker, Waiting, free_port

FENCED = b"ERR HALTED;cause=fenced fenced: another broker has taken over\n"


def address(broker: Broker) -> str:
    return f"127.0.0.1:{broker.port}"


class Blocking(unittest.TestCase):
    def connect(self, addresses: Any, **options: Any) -> Any:
        client = Client(addresses, **options)
        self.addCleanup(client.close)
        return client

    def broker(self) -> Broker:
        broker = Broker()
        self.addCleanup(broker.end)
        return broker

    def standby(self, old: Broker) -> Broker:
        """A broker that is not started yet, and has what the old one has now."""
        new = self.broker()
        new.kill()
        old.kill()
        shutil.rmtree(f"{new.directory.name}/data/topics")
        shutil.copytree(f"{old.directory.name}/data/topics", f"{new.directory.name}/data/topics")
        old.start()
        return new

    def scripted(self, replies: dict[bytes, bytes]) -> str:
        """A server that answers by the verb. tests/tests/failover.rs shows that a broker sends such lines."""

        class Handler(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                for line in self.rfile:
                    self.wfile.write({b"ENABLE": ENABLED, **replies}.get(line.split()[0], b""))

        server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_address[1]}"

    def test_a_broker_that_hangs_is_left_and_ids_are_stored_once(self) -> None:
        old = self.broker()
        self.connect(address(old)).publish("0", id=(7, 0))
        new = self.standby(old)
        both = [address(old), address(new)]
        with_ids, without = self.connect(both, timeout=2), self.connect(both, timeout=1)
        with_ids.ping()
        without.ping()
        old.process.send_signal(signal.SIGSTOP)
        new.start()
        with self.assertRaises(ConnectionLost):
            without.publish("never repeated")
        outcomes = list(with_ids.publish_all(map(str, range(50)), producer=7, window=8))
        self.assertEqual(outcomes, [Published(offset, Level.DURABLE) for offset in range(50)])
        for client in (without, self.connect(", ".join(both))):
            self.assertEqual([int(message.value) for message in client.read(0)], list(range(50)))
            self.assertEqual(client.current_address, address(new))

    def test_a_reader_is_told_where_the_logs_part(self) -> None:
        for used_again in (0, 1, 3):
            old = self.broker()
            list(self.connect(address(old)).publish_all(["a", "b"]))
            new = self.standby(old)
            whole, at_the_end, behind = (self.connect([address(old), address(new)]) for _ in range(3))
            behind.read(0)
            list(whole.publish_all(["x", "x"]))
            self.assertEqual((len(whole.read(0)), at_the_end.read(4)), (4, []))
            old.kill()
            new.start()
            list(self.connect(address(new)).publish_all(["x"] * used_again))
            for client, offset in ((whole, 4), (at_the_end, 4), (behind, 2)):
                for _ in range(2 if offset > 2 else 0):
                    with self.assertRaises(Diverged) as raised:
                        client.read(offset)
                    self.assertEqual(raised.exception.resume, 2)
                self.assertEqual(len(client.read(2)), used_again)

    def test_a_reader_is_told_for_each_partition(self) -> None:
        old = self.broker()
        publisher = self.connect(address(old))
        publisher.create("t", partitions=2)
        publisher.publish("kept", topic="t#0")
        publisher.publish_batch(["a", "b"], topic="t#1")
        new = self.standby(old)
        reader = self.connect([address(old), address(new)])
        reader.publish_batch(["lost"] * 3, topic="t#1")
        for position in (Position(1, 4), Position(0, 0)):
            reader.read(position, topic="t")
        old.kill()
        new.start()
        self.assertEqual(reader.read(Position(0, 1), topic="t"), [])
        with self.assertRaises(Diverged) as raised:
            reader.read(Position(1, 5), topic="t")
        self.assertEqual(raised.exception.resume, 2)

    def test_a_fenced_broker_is_a_lost_connection(self) -> None:
        fenced, new = self.scripted({b"HELLO": b"HELLO version=1\n", b"PUBN": FENCED}), self.broker()
        with self.assertRaises(Refused) as raised:
            self.connect(fenced).publish("a")
        self.assertEqual(raised.exception.cause, "fenced")
        client = self.connect([fenced, address(new)])
        self.assertRaisesRegex(ConnectionLost, "fenced", client.publish, "a")
        self.assertEqual(client.publish("b").offset, 0)

    def test_a_broker_without_its_store_is_left_when_another_one_serves(self) -> None:
        detached, new = self.scripted({b"HELLO": b"HELLO version=1 store=detached\n", b"PUBN": b"OK 9 DURABLE\n"}), self.broker()
        new.kill()
        single, pipelined = (self.connect([detached, address(new)]) for _ in range(2))
        with mock.patch("plimsoll._session.CHECK_INTERVAL", 0):
            outcomes = pipelined.publish_all(iter("ab"), window=1, producer=7)
            self.assertEqual((single.publish("a").offset, next(outcomes).offset), (9, 9))
            new.start()
            self.assertRaisesRegex(ConnectionLost, "has taken over", single.publish, "b")
            self.assertEqual([single.publish("b").offset, *(outcome.offset for outcome in outcomes)], [0, 1])

    def test_each_address_has_its_reason(self) -> None:
        down, fenced = f"127.0.0.1:{free_port()}", self.scripted({b"HELLO": FENCED})
        self.assertRaisesRegex(CannotConnect, f"{down}: .*; {fenced}: HALTED fenced", self.connect([down, fenced], retry_for=0).ping)
        for wrong in ((), ",", ("127.0.0.1", 1)):
            self.assertRaises(ValueError, self.connect, wrong)


class Asynchronous(Blocking):
    def setUp(self) -> None:
        self.loop = asyncio.new_event_loop()
        self.addCleanup(self.loop.close)

    def connect(self, addresses: Any, **options: Any) -> Any:
        client = AsyncClient(addresses, **options)
        self.addCleanup(lambda: self.loop.run_until_complete(asyncio.sleep(0)))
        self.addCleanup(client.close)
        return Waiting(self.loop, client)
