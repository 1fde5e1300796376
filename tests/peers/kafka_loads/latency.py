"""How long a small publish takes while bulk work goes on. latency.go sends it at a fixed rate.

A bare loop gets the same requests beside the same work. It shows what the disk and the processors allow.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from broker import first_line
from common import install
from kafka_loads import Rows
from kafka_loads.batches import generator
from kafka_loads.orders import json_orders
from kafka_servers import CERTIFICATE, CLIENT_SECONDS, Server

WORKS = ["kcat", "zstd", "connects", "backup", "scrub", "compaction", "deletion", "unread"]
RATE = 1000
PERCENTILES = {"p50": 0.5, "p90": 0.9, "p99": 0.99, "p99.9": 0.999}
CONSUMERS, TLS_CLIENTS, SILENT_CLIENTS = 6, 500, 600
READS_OF_A_SILENT_CLIENT = 100
# Five batches of 1 MB.
FLOOD_RECORDS = 20_000
# The deleted topic has so many times the orders.
DELETED_COPIES = 8
UPKEEP_SECONDS_MAX = 60


class BulkWork(NamedTuple):
    name: str
    run: Callable[[], object]
    # Before each run, and not measured.
    prepare: Callable[[], object] = lambda: None


def beside_clients(server: Server, arguments: argparse.Namespace) -> Rows:
    bench = Bench(server, arguments)
    bench.generate("create", "flooded", "retention.bytes=500000000", "segment.bytes=67108864")
    (server.directory / "flood").write_bytes(json_orders(FLOOD_RECORDS))
    works = [
        BulkWork("kcat", bench.consume),
        BulkWork("zstd", lambda: bench.generate("flood", "flooded", "flood", "zstd", 1)),
    ]
    if server.uses_tls:
        works.append(BulkWork("connects", lambda: bench.generate("connect", TLS_CLIENTS)))
    yield from bench.measure(works)


def beside_upkeep(server: Server, arguments: argparse.Namespace) -> Rows:
    bench = Bench(server, arguments)
    yield from bench.measure([
        BulkWork("backup", bench.back_up, bench.remove_backup),
        BulkWork("scrub", bench.scrub),
        BulkWork("compaction", bench.compact, bench.prepare_compaction),
        BulkWork("deletion", bench.delete, lambda: bench.fill("deleted", DELETED_COPIES)),
        BulkWork("unread", bench.leave_replies_unread, bench.await_closes),
    ])
    if bench.connecting_seconds:
        yield "unread: a new connection, longest ms", max(bench.connecting_seconds) * 1000


class Bench:
    """A server with the topic `small`, and `orders` with half of --records."""

    def __init__(self, server: Server, arguments: argparse.Namespace) -> None:
        install("kcat", ["kcat"])
        self.server, self.arguments, self.records = server, arguments, arguments.records // 2
        self.address = f"tls:{server.address}" if server.uses_tls else server.address
        self.connecting_seconds: list[float] = []
        # One of ten orders has a key that comes again.
        lines = enumerate(json_orders(self.records).splitlines(keepends=True))
        keyed = b"".join(b"%d\t%s" % (number if number % 10 else 0, line) for number, line in lines)
        (server.directory / "keyed").write_bytes(keyed)
        self.generate("create", "small")
        self.fill("orders", 1)

    def measure(self, works: list[BulkWork]) -> Rows:
        """The ratios to the idle broker are from the same server."""
        works = [work for work in works if not self.arguments.beside or work.name in self.arguments.beside]
        if not self.arguments.quick:
            # The JVM compiles what was called thousands of times.
            self.sample(["steady", self.address, "small", 5 * RATE], BulkWork("warm-up", self.consume))
        idle_p99: dict[str, float] = {}
        for work in [BulkWork("idle", lambda: time.sleep(1)), *works]:
            for who, action in ("", ["steady", self.address, "small", RATE]), ("bare loop's ", ["steady-bare", RATE]):
                times = sorted(self.sample(action, work))
                found = {name: times[int(len(times) * share)] / 1000 for name, share in PERCENTILES.items()}
                for name in ["p99"] if who else PERCENTILES:
                    yield f"{work.name}: {who}{name}, ms", found[name]
                if work.name == "idle":
                    idle_p99[who] = found["p99"]
                else:
                    yield f"{work.name}: {who}p99 ÷ idle", found["p99"] / idle_p99[who]

    def sample(self, action: list[object], work: BulkWork) -> list[int]:
        """Repeats the work until it has run for --seconds. Returns the microseconds of each publish meanwhile."""
        times: list[int] = []
        while len(times) < RATE * self.arguments.seconds:
            work.prepare()
            os.sync()
            command = [str(generator()), *map(str, action)]
            pipe = subprocess.PIPE
            with subprocess.Popen(command, cwd=self.server.directory, stdin=pipe, stdout=pipe) as publisher:
                assert publisher.stdout
                publisher.stdout.readline()
                work.run()
                output, _ = publisher.communicate(timeout=CLIENT_SECONDS)
            if publisher.returncode != 0:
                sys.exit(f"the small publish beside {work.name} failed:\n{self.server.log_tail()}")
            times += json.loads(output)
        return times

    def generate(self, action: str, *arguments: object) -> None:
        self.server.run_client([str(generator()), action, self.address, *map(str, arguments)])

    def kcat(self, topic: str) -> list[str]:
        tls = ["-X", "security.protocol=SSL", "-X", f"ssl.ca.location={CERTIFICATE}"] if self.server.uses_tls else []
        return ["kcat", "-q", "-b", self.server.address, "-t", topic, *tls]

    def fill(self, topic: str, copies: int) -> None:
        self.generate("create", topic)
        for _ in range(copies):
            self.server.run_client([*self.kcat(topic), "-P", "-K", "\t", "-l", "keyed"])

    def consume(self) -> None:
        command = [*self.kcat("orders"), "-C", "-o", "beginning", "-c", str(self.records)]
        # By default it pauses for a second when it is ahead of its application, and the broker would be idle.
        command += ["-X", "queued.min.messages=10000000", "-X", "queued.max.messages.kbytes=1000000"]
        consumers = [
            subprocess.Popen(command, cwd=self.server.directory, stdout=subprocess.DEVNULL) for _ in range(CONSUMERS)
        ]
        if any([consumer.wait(CLIENT_SECONDS) for consumer in consumers]):
            sys.exit(f"kcat failed:\n{self.server.log_tail()}")

    # The rest is only for Plimsoll.

    def ask(self, request: str) -> dict[str, str]:
        reply = first_line(self.server.port, request)
        if reply.startswith("ERR"):
            sys.exit(f"{request} was answered with {reply}")
        return dict(word.split("=", 1) for word in reply.split() if "=" in word)

    def await_that(self, what: str, is_done: Callable[[], bool]) -> None:
        deadline = time.monotonic() + UPKEEP_SECONDS_MAX
        while not is_done():
            if time.monotonic() > deadline:
                sys.exit(f"{what} did not end:\n{self.server.log_tail()}")
            time.sleep(0.02)

    def stored_bytes(self, topic: str) -> int:
        return int(self.ask(f"STATUS @{topic}")["bytes"])

    def back_up(self) -> None:
        self.server.run_client([self.server.command[0], "backup", "backup", "--address", self.server.address])

    def remove_backup(self) -> None:
        shutil.rmtree(self.server.directory / "backup", ignore_errors=True)

    def scrub(self) -> None:
        self.ask("SCRUB NOW")
        self.await_that("the scrub", lambda: self.ask("SCRUB")["running"] == "no")

    def prepare_compaction(self) -> None:
        first_line(self.server.port, "DELETE @compacted")
        self.fill("compacted", 1)

    def compact(self) -> None:
        before = self.stored_bytes("compacted")
        self.ask("ALTER @compacted compact=yes compact-max-lag-ms=1000")
        self.await_that("the compaction", lambda: self.stored_bytes("compacted") < 0.92 * before)

    def delete(self) -> None:
        left = self.server.disk_bytes() - 0.9 * self.stored_bytes("deleted")
        self.generate("delete", "deleted")
        self.await_that("the deletion", lambda: self.server.disk_bytes() <= left)

    def await_closes(self) -> None:
        self.await_that("the closing of the silent clients", lambda: self.server.descriptors() < SILENT_CLIENTS / 2)

    def leave_replies_unread(self) -> None:
        with self.silent_clients():
            for _ in range(10):
                begin = time.monotonic()
                self.ask("PING")
                self.connecting_seconds.append(time.monotonic() - begin)
                time.sleep(0.2)

    @contextlib.contextmanager
    def silent_clients(self) -> Iterator[None]:
        with contextlib.ExitStack() as stack:
            address = ("127.0.0.1", self.server.port)
            for client in [stack.enter_context(socket.create_connection(address)) for _ in range(SILENT_CLIENTS)]:
                client.sendall(b"READ @orders 0 100000\n" * READS_OF_A_SILENT_CLIENT)
            yield
