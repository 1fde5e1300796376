"""A restart between the two requests of `send_offsets_to_transaction` makes librdkafka hang until it is woken."""

from __future__ import annotations

import contextlib
import socket
import struct
import threading
import time

from common import free_port
from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from features import WAIT, at, send
from harness import Broker, committed, equal, until

ADD_OFFSETS_TO_TXN = 25


class Proxy:
    """Once `cuts` is set, the next AddOffsetsToTxn closes all other sockets. So the second request can't follow."""

    def __init__(self, broker_port: int) -> None:
        self.port, self.broker_port = free_port(), broker_port
        self.address = f"127.0.0.1:{self.port}"
        self.sockets: list[socket.socket] = []
        self.cuts = False
        self.is_cut = threading.Event()

    def listen(self) -> None:
        listener = socket.create_server(("127.0.0.1", self.port))
        self.sockets = [listener]
        threading.Thread(target=self.accept, args=[listener], daemon=True).start()

    def accept(self, listener: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while True:
                client = listener.accept()[0]
                broker = socket.create_connection(("127.0.0.1", self.broker_port))
                self.sockets += [client, broker]
                for direction in ([client, broker, True], [broker, client, False]):
                    threading.Thread(target=self.pass_on, args=direction, daemon=True).start()

    def pass_on(self, source: socket.socket, target: socket.socket, is_request: bool) -> None:
        with contextlib.suppress(OSError), source.makefile("rb") as frames:
            while length := frames.read(4):
                frame = frames.read(int.from_bytes(length))
                if is_request and self.cuts and struct.unpack_from(">h", frame) == (ADD_OFFSETS_TO_TXN,):
                    self.cut(spared={source, target})
                target.sendall(length + frame)
            target.shutdown(socket.SHUT_RDWR)

    def cut(self, spared: set[socket.socket]) -> None:
        self.cuts = False
        for each in set(self.sockets) - spared:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
        self.sockets[0].close()
        self.is_cut.set()


def test_only_the_stuck_producer_is_woken() -> None:
    port = free_port()
    proxy = Proxy(port)
    broker = Broker("--advertise", proxy.address, port=port)
    proxy.listen()
    settings = {"bootstrap.servers": proxy.address}
    producer = Producer(settings | {"transactional.id": "shop"})
    group = Consumer(at(broker, {"group.id": "g"})).consumer_group_metadata()
    producer.list_topics("t", WAIT)
    producer.init_transactions(WAIT)
    offsets = ([TopicPartition("t", 0, 1)], group, WAIT)
    # With this transaction the producer learns the group's coordinator.
    producer.begin_transaction()
    producer.send_offsets_to_transaction(*offsets)
    producer.abort_transaction(WAIT)
    producer.begin_transaction()
    send(producer, "t", [{"value": b"order", "partition": 0}])

    proxy.cuts = True
    sending = threading.Thread(target=producer.send_offsets_to_transaction, args=offsets, daemon=True)
    sending.start()
    assert proxy.is_cut.wait(WAIT)
    # Time for the response. If it is late, the producer only repeats the request.
    time.sleep(0.3)
    broker.kill()
    time.sleep(0.5)
    broker.start()
    proxy.listen()

    errors: list[KafkaError] = []
    bystander = Producer(settings | {"error_cb": errors.append})
    until("the offsets are sent", lambda: not sending.is_alive(), 50)
    bystander.poll(3)
    equal(errors, [])
    producer.commit_transaction(WAIT)
    equal(committed(broker.port, "g", "t", 1), {0: 1})
