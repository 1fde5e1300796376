"""Drives one consumer of a share group.

A program in share_clients/ takes an address, a group, a topic, and `implicit` or `explicit`. It closes its consumer at
the end of its input. It answers each line with `ok` or `error` and more fields, separated by tabs:

    poll                                           a field for each job: PARTITION OFFSET DELIVERY VALUE
    accept|release|reject|renew PARTITION OFFSET
    commit                                         a field for each partition whose acknowledgements were answered
"""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable
from typing import NamedTuple

import packages
from harness import Broker, equal, until

FOLDER = packages.HERE / "share_clients"
COMMANDS: dict[str, Callable[[], list[str]]] = {
    "confluent-kafka": lambda: [str(packages.confluent()), "-B", str(FOLDER / "confluent_share.py")],
    "franz-go": lambda: [str(packages.franz("share", FOLDER))],
    "java": lambda: packages.java("JavaShare", classes=packages.java_programs(FOLDER / "JavaShare.java")),
}


class Job(NamedTuple):
    partition: int
    offset: int
    delivery: int
    value: str


class ClientError(Exception):
    """The client has reported an error."""


class ShareConsumer:
    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process

    @classmethod
    def start(cls, broker: Broker, client: str, mode: str = "explicit") -> ShareConsumer:
        """A consumer of the topic `t` in the group `g`."""
        with open("consumer.log", "a") as log:
            return cls(subprocess.Popen([*COMMANDS[client](), broker.address, "g", "t", mode], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=log, text=True))

    def poll(self) -> list[Job]:
        fields = [field.split(" ", 3) for field in self.call("poll")]
        return [Job(int(partition), int(offset), int(count), value) for partition, offset, count, value in fields]

    def take(self) -> list[Job]:
        """Polls until there are jobs."""
        return until("there are jobs", self.poll, 60)

    def answer(self, verb: str, jobs: list[Job]) -> None:
        """Acknowledges the jobs, and waits until the broker has answered that."""
        for job in jobs:
            self.call(verb, job.partition, job.offset)
        if unanswered := {job.partition for job in jobs} - set(map(int, self.call("commit"))):
            raise ClientError(f"the commit has no result for the partitions {unanswered}")

    def work(self, count: int, verb: str = "accept") -> list[tuple[str, int]]:
        """Answers at least so many jobs. Returns the value and the delivery count of each."""
        done: list[Job] = []
        while len(done) < count:
            jobs = self.take()
            self.answer(verb, jobs)
            done += jobs
        return [(job.value, job.delivery) for job in done]

    def assert_idle(self) -> None:
        end = time.monotonic() + 1
        while time.monotonic() < end:
            equal(self.poll(), [])

    def close(self) -> None:
        self.process.communicate(timeout=60)
        equal(self.process.returncode, 0)

    def call(self, *words: object) -> list[str]:
        assert self.process.stdout
        print(*words, file=self.process.stdin, flush=True)
        status, *fields = self.process.stdout.readline().removesuffix("\n").split("\t")
        if status == "error":
            raise ClientError(*fields)
        assert status == "ok", f"the answer to {words} is {status!r}"
        return fields
