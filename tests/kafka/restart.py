"""The members of a group keep their ids and partitions through a kill of the broker, and commit to the log's end."""

from __future__ import annotations

import signal
import socket
import struct
import subprocess
import sys
import time
from urllib.parse import unquote

import packages
from harness import Broker, committed, equal, plimsoll, string, until

MEMBERS = 3
PARTITIONS = 6
# If the broker forgot the group, the first member to return would consume so few records alone. Then the others would
# commit old offsets from their backlogs, and the commits would stay behind.
RECORDS = 20
ILLEGAL_GENERATION = 22


def kafka_go() -> None:
    # kafka-go joins again whenever it loses its connection, and the leader's join begins a generation, as in Kafka.
    check([str(packages.kafka_go())], new_generations_max=1)


def confluent() -> None:
    check([sys.executable, "-B", str(packages.HERE / "group_client.py")], new_generations_max=0)


def check(command: list[str], new_generations_max: int) -> None:
    broker = Broker()
    broker.lines(f"CREATE @orders partitions={PARTITIONS}")

    def publish() -> None:
        for partition in range(PARTITIONS):
            plimsoll("pub", "--address", broker.address, "--topic", f"orders#{partition}", stdin="1\n" * RECORDS)

    def commits() -> dict[int, int]:
        assert client.poll() is None, "the client has ended"
        return committed(broker.port, "orders", "orders", PARTITIONS)

    def ends() -> dict[int, int]:
        return {partition: len(broker.read(f"orders#{partition}")) for partition in range(PARTITIONS)}

    with open("client.log", "w") as log:
        client = subprocess.Popen([*command, broker.address, "orders", "classic"], stdin=subprocess.PIPE,
                                  stdout=subprocess.DEVNULL, stderr=log, text=True)
    # This stops the producer of a client that has one.
    print(file=client.stdin, flush=True)
    before = until("all members have partitions", lambda: assignments(broker))
    generation_before = generation(broker, min(before))
    publish()
    until("every partition has a commit", lambda: min(commits().values()) > 0)
    publish()
    # kafka-go forgets its member id if it finds the port closed. That would test the speed of the start.
    client.send_signal(signal.SIGSTOP)
    broker.kill()
    broker.start()
    client.send_signal(signal.SIGCONT)
    publish()
    # The ends can still move: the client's producer may not have sent its last records yet.
    until("the commits reach the end", lambda: commits() == ends())
    until("all members are back", lambda: assignments(broker))
    # Within this time each member sends a heartbeat, and any commit that it still has.
    time.sleep(4)
    until("the commits stay at the end", lambda: commits() == ends(), 30)
    equal(assignments(broker), before)
    new_generations = generation(broker, min(before)) - generation_before
    assert 0 <= new_generations <= new_generations_max, f"{new_generations} new generations"
    print(f"note: (new generations: {new_generations})")


def assignments(broker: Broker) -> dict[str, str] | None:
    """The partitions of each member id, if the group is stable and complete."""
    head, *lines = broker.lines("KAFKAGROUPS")
    members = [dict(field.split("=", 1) for field in line.split()[1:]) for line in lines if line.startswith("MEMBER ")]
    if "state=Stable" not in head.split() or len(members) != MEMBERS:
        return None
    return {unquote(member["id"]): member["assigned"] for member in members}


def generation(broker: Broker, member: str) -> int:
    """No request tells the generation of a group, so this finds the one in which a Heartbeat 0 is accepted."""
    connection = socket.create_connection(("127.0.0.1", broker.port), timeout=60)
    with connection, connection.makefile("rb") as replies:
        for candidate in range(100):
            request = struct.pack(">hhi", 12, 0, 0) + string("test") + string("orders")
            request += struct.pack(">i", candidate) + string(member)
            connection.sendall(struct.pack(">i", len(request)) + request)
            _size, _correlation, error = struct.unpack(">iih", replies.read(10))
            if error != ILLEGAL_GENERATION:
                equal(error, 0)
                return candidate
    raise AssertionError("no generation below 100 is the group's")
