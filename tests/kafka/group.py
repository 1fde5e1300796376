"""A producer and a group of three members work while the broker is killed. The ledger then checks what they were told.

A client is a program that takes an address, a topic and a group protocol. It sends the numbers from 0 on, each as key
and value, and consumes them in a group of the topic's name. After a line on its standard input it sends no more, and at
the end of the input it ends. It prints:

    acknowledged PARTITION OFFSET VALUE
    refused VALUE REASON
    flushed                                   all that was sent has its answer
    consumed MEMBER PARTITION OFFSET VALUE
    committed MEMBER PARTITION OFFSET         the commit was answered without an error
"""

from __future__ import annotations

import contextlib
import socket
import subprocess
import sys
import threading
import time
from collections import Counter

import packages
from group_ledger import Ledger, Logs
from harness import Broker, committed, configure_group, equal, until

PARTITIONS = 6
KILLS = 3


def confluent(protocol: str = "classic") -> None:
    check([sys.executable, "-B", str(packages.HERE / "group_client.py")], protocol)


def franz(protocol: str = "classic") -> None:
    check([str(packages.franz())], protocol)


def java(protocol: str = "classic") -> None:
    check(packages.java("Programs", "group", classes=packages.java_programs()), protocol)


def check(command: list[str], protocol: str) -> None:
    gate = Gate()
    broker = Broker("--advertise", gate.address)
    broker.lines(f"CREATE @orders partitions={PARTITIONS}")
    if protocol == "consumer":
        configure_group(broker.port, "orders", {"consumer.heartbeat.interval.ms": 300})
    gate.target = broker.port
    with open("client.log", "w") as log:
        client = subprocess.Popen([*command, gate.address, "orders", protocol], stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE, stderr=log, text=True)
    assert client.stdin
    ledger, lock = Ledger(), threading.Lock()
    # How often each kind of line has come since the last start. A commit counts for its member.
    seen: Counter[str] = Counter()

    def listen() -> None:
        for line in client.stdout or []:
            with lock:
                ledger.note(line)
                words = line.split()
                seen[" ".join(words[:2]) if words[0] == "committed" else words[0]] += 1

    def all_work() -> bool:
        assert client.poll() is None and not ledger.faults, f"the client has failed: {ledger.faults[:10]}"
        return seen["acknowledged"] >= 200 and all(seen[f"committed {member}"] >= 3 for member in range(3))

    def logs() -> Logs:
        return {index: {offset: int(value) for offset, value in broker.read(f"orders#{index}").items()} for index in range(PARTITIONS)}

    listener = threading.Thread(target=listen, daemon=True)
    listener.start()
    unanswered = 0
    for kill in range(KILLS):
        until("the producer and all three members work", all_work)
        # Few kills fall between a write and its answer by chance, and only those make a producer repeat what is stored.
        if kill % 2 == 0:
            gate.drops_answers = True
            time.sleep(0.3)
        gate.target = None
        broker.kill()
        broker.start()
        commits, stored = committed(broker.port, "orders", "orders", PARTITIONS), sum(map(len, logs().values()))
        with lock:
            ledger.check_commits(commits)
            unanswered += stored - len(ledger.acknowledged)
            seen.clear()
        gate.drops_answers, gate.target = False, broker.port
    until("the producer and all three members work", all_work)
    equal("=uniform" in broker.lines("KAFKAGROUPS")[0], protocol == "consumer")
    print(file=client.stdin, flush=True)
    until("the producer has all its answers", lambda: seen["flushed"])
    final = logs()
    ends = {index: max(log) + 1 for index, log in final.items()}
    until("the group has committed everything", lambda: ledger.commits == ends)
    client.stdin.close()
    equal(client.wait(60), 0)
    listener.join()
    broker.kill()
    broker.start()
    ledger.check_commits(committed(broker.port, "orders", "orders", PARTITIONS))
    ledger.check_logs(logs())
    assert not ledger.faults, f"{len(ledger.faults)} faults: {ledger.faults[:20]}"
    equal(sorted(value for *_, value in ledger.acknowledged), list(range(sum(ends.values()))))
    assert unanswered > 0, "no kill made the producer repeat a stored record"
    print(f"note: ({len(ledger.acknowledged)} records, {KILLS} kills, {unanswered} stored without an answer)")


class Gate:
    """A proxy in front of the broker. It keeps the clients out while the ledger looks at what a restart has found."""

    def __init__(self) -> None:
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.target: int | None = None
        self.drops_answers = False
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def serve(self, client: socket.socket) -> None:
        with client, contextlib.suppress(OSError):
            if port := self.target:
                with socket.create_connection(("127.0.0.1", port)) as broker:
                    answers = threading.Thread(target=self.copy, args=(broker, client, True), daemon=True)
                    answers.start()
                    self.copy(client, broker, False)
                    answers.join()

    def copy(self, source: socket.socket, sink: socket.socket, are_answers: bool) -> None:
        has_dropped = False
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(1 << 16):
                has_dropped |= are_answers and self.drops_answers
                if not has_dropped:
                    sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)
