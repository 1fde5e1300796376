"""Few messages on one partition or on thousands: what they cost the broker, and how soon they are delivered."""

from __future__ import annotations

import argparse
import contextlib
import math
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import packages
from kafka_loads import JAVA_CLIENT_OPTIONS, Rows
from kafka_loads.batches import bare_loop, generate
from kafka_servers import CLIENT_SECONDS, MIB, Server

HERE = Path(__file__).resolve().parent
# By then Plimsoll has brought its commit log into the partitions, and closed their files.
IDLE_SECONDS = 70


def delay(server: Server, arguments: argparse.Namespace) -> Rows:
    topics = Topics(server, 1, 1)
    topics.create()
    if not arguments.quick:
        # At the measured rate, the JVM would take minutes to compile Kafka's code.
        list(topics.trickle("librdkafka", 2000, arguments.seconds / 4))
    yield from topics.trickle("librdkafka", arguments.rate, arguments.seconds)
    yield "bare loop's CPU %", bare_loop(server, "trickle", arguments.rate, math.ceil(arguments.seconds))["cpu_percent"]


def quiet(server: Server, arguments: argparse.Namespace) -> Rows:
    topics = Topics(server, arguments.partitions, arguments.topic_partitions)
    yield from topics.create().items()
    for consumer in arguments.consumers:
        yield from topics.trickle(consumer, arguments.rate, arguments.seconds)
    yield from resources(server)
    time.sleep(0 if arguments.quick else IDLE_SECONDS)
    yield "file descriptors when idle", server.descriptors()


def scale(partitions: int, server: Server, arguments: argparse.Namespace) -> Rows:
    topics = Topics(server, partitions, arguments.topic_partitions)
    yield from topics.create().items()
    yield from resources(server)
    server.kill()
    yield "start after a kill: seconds", timed_start(server)
    server.process.terminate()
    server.process.wait()
    yield "start after a stop: seconds", timed_start(server)
    yield "resident MiB after that start", server.resident_mib()
    with topics.consuming("librdkafka") as consumer:
        topics.await_deliveries(consumer)
    bare = bare_loop(server, "partitions", partitions)
    yield "bare loop creates their files: seconds", bare["create_seconds"]
    yield "bare loop reads them: seconds", bare["read_seconds"]


def resources(server: Server) -> Rows:
    yield "MiB on disk", server.disk_bytes() / MIB
    yield "resident MiB", server.resident_mib()


def timed_start(server: Server) -> float:
    begin = time.monotonic()
    server.start()
    return time.monotonic() - begin


class Topics:
    def __init__(self, server: Server, partitions: int, partitions_each: int) -> None:
        self.server, self.partitions_each = server, partitions_each
        self.names = [f"quiet-{index}" for index in range(partitions // partitions_each)]
        self.messages = 0
        # The consumer writes a line for each message: when it was sent and received, in monotonic nanoseconds.
        self.deliveries = server.directory / "deliveries"

    def create(self) -> dict[str, float]:
        """Gives each partition a message too. librdkafka would take longer for thousands of them than the broker."""
        self.messages = len(self.names) * self.partitions_each
        cpu_before = self.server.cpu_seconds()
        seconds = float(self.server.run_client(self.command("create")).stdout)
        cpu_seconds = self.server.cpu_seconds() - cpu_before
        arguments = [self.server.address, self.server.process.pid, self.partitions_each, *self.names]
        first = generate(self.server, "first", *arguments)
        return {
            "create: seconds": seconds,
            "create: broker's CPU s": cpu_seconds,
            "first messages: seconds": first.seconds,
            "first messages: broker's CPU s": first.broker_cpu_seconds,
        }

    def trickle(self, client: str, rate: int, seconds: float) -> Rows:
        """Measures for `seconds`, after a warm-up of the same length."""
        measured = int(rate * seconds)
        command = [*self.command("produce"), f"--rate={rate}", f"--messages={measured}"]
        with self.consuming(client) as consumer:
            self.await_deliveries(consumer)
            with killed_afterwards(subprocess.Popen(command, stdout=subprocess.PIPE)) as producer:
                producer.stdout.readline()
                cpu_before, begin = self.server.cpu_seconds(), time.monotonic()
                producer.stdout.readline()
                busy = (self.server.cpu_seconds() - cpu_before) / (time.monotonic() - begin)
                if producer.wait() != 0:
                    sys.exit(f"the producer failed\n--- the server\n{self.server.log_tail()}")
            self.messages += 2 * measured
            self.await_deliveries(consumer)
        times = sorted(tuple(map(int, line.split())) for line in self.deliveries.read_text().splitlines())
        delays_ms = sorted((received - sent) / 1e6 for sent, received in times[-measured:])
        yield f"{client} consumer: broker's CPU %", busy * 100
        yield f"{client} consumer: delay p50, ms", delays_ms[measured // 2]
        yield f"{client} consumer: delay p99, ms", delays_ms[measured * 99 // 100]

    def consuming(self, client: str) -> contextlib.AbstractContextManager[subprocess.Popen[bytes]]:
        command = self.command("consume")
        if client == "java":
            classes = packages.java_programs(HERE / "TimingConsumer.java")
            words = [self.server.address, str(self.partitions_each), *self.names]
            command = packages.java("TimingConsumer", *words, classes=classes, options=JAVA_CLIENT_OPTIONS)
        with open(self.deliveries, "w") as output:
            return killed_afterwards(subprocess.Popen(command, cwd=self.server.directory, stdout=output))

    def await_deliveries(self, consumer: subprocess.Popen[bytes]) -> None:
        deadline = time.monotonic() + CLIENT_SECONDS
        while (delivered := self.deliveries.read_bytes().count(b"\n")) != self.messages:
            if delivered > self.messages or consumer.poll() is not None or time.monotonic() > deadline:
                sys.exit(f"{delivered} of {self.messages} messages arrived\n--- the server\n{self.server.log_tail()}")
            time.sleep(0.1)

    def command(self, action: str) -> list[str]:
        return client_command(action, self.server, self.names, self.partitions_each)


def client_command(action: str, server: Server, topics: list[str], partitions_each: int) -> list[str]:
    program = [str(packages.confluent()), str(HERE / "timing_client.py")]
    return [*program, action, server.address, str(partitions_each), *topics]


@contextlib.contextmanager
def killed_afterwards(process: subprocess.Popen[bytes]) -> Iterator[subprocess.Popen[bytes]]:
    with process:
        try:
            yield process
        finally:
            process.kill()
