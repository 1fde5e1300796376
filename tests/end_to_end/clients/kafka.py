"""Kafka's clients: the programs of tests/kafka/group.py, each a producer and a group of three members, judged by their own ledger."""

import contextlib
import sys
import threading
from collections import Counter
from types import SimpleNamespace

from processes import PATIENCE, background
from rig import Lane

from .base import ROOT

sys.path += [str(ROOT / "tests/kafka"), str(ROOT / "tests/peers")]

import packages  # noqa: E402
from group_ledger import Ledger  # noqa: E402
from harness import committed, configure_group  # noqa: E402

PARTITIONS = 6


def program(install, protocol):
    """`install` returns the command."""

    def prepare(_options, _directory):
        client.command = install()

    def make_lane(rig, name):
        return Group(rig, name, client.command, protocol)

    client = SimpleNamespace(is_downloaded=True, prepare=prepare, make_lane=make_lane)
    return client


PROGRAMS = {
    "confluent-kafka": lambda: [packages.confluent(), "-B", packages.HERE / "group_client.py"],
    "franz-go": lambda: [packages.franz()],
    "kafka-java": lambda: packages.java("Programs", "group", classes=packages.java_programs()),
}
CLIENTS = {
    **{name: program(install, "classic") for name, install in PROGRAMS.items()},
    **{f"{name}-consumer": program(install, "consumer") for name, install in PROGRAMS.items()},
}


class Group(Lane):
    """A lane that is its own workload."""

    def __init__(self, rig, topic, command, protocol):
        super().__init__(rig, topic, rig.advertised, f"partitions={PARTITIONS}")
        self.command, self.protocol, self.lane = command, protocol, self
        if protocol == "consumer":
            configure_group(self.broker.ports["line"], topic, {"consumer.heartbeat.interval.ms": 300})
        self.ledger, self.lock, self.has_flushed = Ledger(), threading.Lock(), threading.Event()
        # The kinds of line that have come since the first restart.
        self.seen = Counter()

    def begin(self):
        self.process = self.processes.start(*self.command, self.proxy.address, self.topic, self.protocol)
        self.listener = background(self.listen)
        self.rig.after_restart.append(self.check_commits)
        return self

    def listen(self):
        for line in self.process.stdout:
            # franz-go gives up on records if a connection is cut before its first answer.
            if line.startswith("refused "):
                self.account.errors.append(line.strip())
                continue
            with self.lock:
                self.ledger.note(line)
                self.seen[line.split()[0]] += bool(self.rig.ledger.outages)
            if line == "flushed\n":
                self.has_flushed.set()

    def check_commits(self):
        stored = committed(self.broker.ports["line"], self.topic, self.topic, PARTITIONS)
        with self.lock:
            self.ledger.check_commits(stored)

    def idle(self):
        return [kind for kind in ("acknowledged", "consumed", "committed") if not self.seen[kind]]

    def stop_publishing(self):
        with contextlib.suppress(BrokenPipeError):
            print(file=self.process.stdin, flush=True)

    def publishing(self):
        return [] if self.has_flushed.is_set() else ["the producer"]

    def close_publisher(self):
        """The program has done that."""

    def behind(self):
        return [name for index, name in enumerate(self.partitions()) if self.ledger.commits.get(index, 0) < self.broker.length(name)]

    def stop_consuming(self):
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.close()

    def consuming(self):
        return ["the group"] if self.listener.is_alive() else []

    def partitions(self):
        return [f"{self.topic}#{index}" for index in range(PARTITIONS)]

    def violations(self):
        with self.lock:
            logs = [self.broker.messages(name) for name in self.partitions()]
            self.ledger.check_logs({index: {offset: int(it.value) for offset, it in enumerate(log)} for index, log in enumerate(logs)})
        if not self.consuming() and (code := self.process.wait(PATIENCE)):
            self.account.faults.append(f"exit code {code}")
        return [tuple(fault.split(": ", 1)) for fault in self.ledger.faults] + [("client", fault) for fault in self.account.faults]

    def figures(self):
        return sum(map(self.broker.length, self.partitions())), "-", len(self.ledger.consumed), len(self.account.errors), self.proxy.cuts
