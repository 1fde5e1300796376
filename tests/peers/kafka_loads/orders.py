"""batches.go produces JSON orders to one partition, in batches of up to 1 MB. It or a work queue consumes them."""

from __future__ import annotations

import argparse
import functools
import os
import random
import socket
import statistics
import sys
import time

from kafka_loads import Rows
from kafka_loads.batches import Measured, generate
from kafka_loads.partitions import client_command
from kafka_servers import MIB, Server

ORDERS_FILE = "orders.jsonl"
QUEUE_SECONDS = 2
# A broker is warm when the median of its last runs is above this share of that of the runs before.
STEADY = 0.95
WARM_UP_WINDOW, WARM_UP_RUNS_MAX, WARM_UP_READINGS = 3, 30, 5


def throughput(server: Server, arguments: argparse.Namespace) -> Rows:
    prepare(server, arguments.records)
    for codec in arguments.codecs:
        if not arguments.quick:
            warm_up(server, codec, arguments.records)
        for run in range(arguments.repeats):
            for row, figure in produce_and_consume(server, f"{codec}-{run}", codec, arguments.records):
                yield f"{codec}, {row}", figure
    yield "resident MiB at most", server.peak_resident_mib()


def warm_up(server: Server, codec: str, records: int) -> None:
    """Runs the load until the broker's CPU time no longer falls. Before that, the JVM is compiling Kafka's code."""
    producing: list[float] = []
    consuming: list[float] = []

    def is_steady(times: list[float]) -> bool:
        recent, earlier = times[-WARM_UP_WINDOW:], times[-2 * WARM_UP_WINDOW:-WARM_UP_WINDOW]
        return len(earlier) == WARM_UP_WINDOW and statistics.median(recent) > STEADY * statistics.median(earlier)

    while not (is_steady(producing) and is_steady(consuming)):
        if len(producing) == WARM_UP_RUNS_MAX:
            sys.exit(f"the broker's CPU time still falls after {WARM_UP_RUNS_MAX} runs: {producing}, {consuming}")
        topic = f"warm-{codec}-{len(producing)}"
        server.run_client(client_command("create", server, [topic], 1))
        producing.append(produce(server, topic, codec).broker_cpu_seconds)
        # The JVM compiles what was called thousands of times, and a run has only some hundred fetches.
        consuming.append(sum(consume(server, topic, records).broker_cpu_seconds for _ in range(WARM_UP_READINGS)))
    print(f"{codec}: steady after {len(producing)} runs", file=sys.stderr)
    os.sync()


def produce_and_consume(server: Server, topic: str, codec: str, records: int) -> Rows:
    server.run_client(client_command("create", server, [topic], 1))
    disk_before, written_before = server.disk_bytes(), server.written_bytes()
    produced = produce(server, topic, codec)
    yield from rows_of("produce", produced, records)
    # Otherwise the kernel would write Kafka's pages during a later measurement.
    os.sync()
    stored = server.disk_bytes() - disk_before
    yield "MiB on disk", stored / MIB
    yield "bytes written for each byte on disk", (server.written_bytes() - written_before) / stored

    bare = generate(server, "force", ORDERS_FILE, codec)
    yield "produce: rate ÷ the bare loop's", bare.seconds / produced.seconds
    yield "produce: bare loop's messages/s", records / bare.seconds
    yield "produce: CPU time ÷ the bare loop's", produced.broker_cpu_seconds / bare.generator_cpu_seconds
    yield "produce: bare loop's CPU ms", bare.generator_cpu_seconds * 1000
    os.sync()

    consumed = consume(server, topic, records)
    yield from rows_of("consume", consumed, records)
    yield "MiB in fetches", consumed.bytes / MIB
    bare = generate(server, "verify", ORDERS_FILE, codec)
    yield "consume: bare loop's CPU ms", bare.generator_cpu_seconds * 1000


def rows_of(action: str, measured: Measured, records: int) -> Rows:
    yield f"{action}: messages/s", records / measured.seconds
    yield f"{action}: broker's CPU ms", measured.broker_cpu_seconds * 1000
    yield f"{action}: generator's CPU ms", measured.generator_cpu_seconds * 1000
    yield f"{action}: p99 of a request, ms", measured.p99_ms


def queue(server: Server, arguments: argparse.Namespace) -> Rows:
    """The worker is at the start of a long backlog, so its jobs are not in the broker's cache of recent messages."""
    orders = prepare(server, arguments.records).splitlines()
    for codec in arguments.codecs:
        server.run_client(client_command("create", server, [codec], 1))
        produce(server, codec, codec)
    for run in range(arguments.repeats):
        for codec in arguments.codecs:
            cpu_before, begin = server.cpu_seconds(), time.monotonic()
            jobs = work(server, f"@{codec} queue-{run}", orders)
            yield f"{codec}: jobs/s", jobs / (time.monotonic() - begin)
            yield f"{codec}: broker's CPU µs for each job", (server.cpu_seconds() - cpu_before) * 1e6 / jobs


def work(server: Server, topic_and_queue: str, orders: list[bytes]) -> int:
    """Checks each job, and confirms it together with the request for the next one. Returns the number of jobs."""
    deadline = time.monotonic() + QUEUE_SECONDS
    reserve = f"RESERVE {topic_and_queue} 1 0 60000\n"
    with socket.create_connection(("127.0.0.1", server.port), 60) as connection, connection.makefile("rb") as replies:

        def expect(expected: bytes) -> None:
            if (line := replies.readline()) != expected:
                sys.exit(f"{topic_and_queue} answered {line!r}, not {expected!r}")

        connection.sendall(reserve.encode())
        for offset, order in enumerate(orders):
            if time.monotonic() > deadline:
                return offset
            expect(b"MSG %d %s\n" % (offset, order))
            expect(b"END 1\n")
            connection.sendall(f"CONFIRM {topic_and_queue} {offset}\n{reserve}".encode())
            expect(b"CONFIRMED 1\n")
    return len(orders)


def produce(server: Server, topic: str, codec: str) -> Measured:
    return generate(server, "produce", server.address, topic, server.process.pid, ORDERS_FILE, codec)


def consume(server: Server, topic: str, records: int) -> Measured:
    return generate(server, "fetch", server.address, topic, server.process.pid, records)


def prepare(server: Server, records: int) -> bytes:
    """Writes and returns the generator's input."""
    orders = json_orders(records)
    (server.directory / ORDERS_FILE).write_bytes(orders)
    os.sync()
    return orders


@functools.cache
def json_orders(count: int) -> bytes:
    """Lines of about 250 bytes, the same in every run."""
    bits = random.Random(1).getrandbits
    states = ("created", "paid", "packed", "shipped")
    cities = ("Berlin", "Lisbon", "Vienna", "Dublin", "Madrid", "Helsinki", "Paris", "Rome")
    lines = []
    for number in range(count):
        customer = bits(16)
        lines.append(
            f'{{"order_id":{10_000_000 + number},"created_ms":{1_800_000_000_000 + 7 * number},'
            f'"customer":{{"id":{customer},"email":"user{customer}@example.com"}},"status":"{states[bits(2)]}",'
            f'"items":[{{"sku":"SKU-{bits(12):05}","quantity":{1 + bits(2)},"price_cents":{bits(14)}}}],'
            f'"currency":"EUR","shipping":{{"city":"{cities[bits(3)]}","zip":"{bits(16):05}"}}}}\n'
        )
    return "".join(lines).encode()
