"""kcat produces JSON orders to one partition, in batches of up to 1 MB. kcat or a work queue consumes them."""

from __future__ import annotations

import argparse
import functools
import os
import random
import re
import socket
import sys
import time

from common import install
from kafka_loads import Rows
from kafka_loads.partitions import client_command
from kafka_servers import MIB, Server

ORDERS_FILE = "orders.jsonl"
QUEUE_SECONDS = 2


def throughput(server: Server, arguments: argparse.Namespace) -> Rows:
    prepare(server, arguments.records)
    # The first run lets the JVM compile Kafka's code for each codec.
    for run in range(arguments.repeats + 1):
        for codec in arguments.codecs:
            for row, figure in produce_and_consume(server, f"{codec}-{run}", codec, arguments.records):
                if run > 0:
                    yield f"{codec}, {row}", figure
    yield "resident MiB at most", server.peak_resident_mib()


def produce_and_consume(server: Server, topic: str, codec: str, records: int) -> Rows:
    server.run_client(client_command("create", server, [topic], 1))
    disk_before, written_before = server.disk_bytes(), server.written_bytes()
    cpu_before, begin = server.cpu_seconds(), time.monotonic()
    produce(server, topic, codec)
    yield "produce: messages/s", records / (time.monotonic() - begin)
    yield "produce: broker's CPU ms", (server.cpu_seconds() - cpu_before) * 1000
    # Otherwise the kernel would write Kafka's pages during a later measurement.
    os.sync()
    stored = server.disk_bytes() - disk_before
    yield "MiB on disk", stored / MIB
    yield "bytes written for each byte on disk", (server.written_bytes() - written_before) / stored

    cpu_before, begin = server.cpu_seconds(), time.monotonic()
    fetched = consume(server, topic, records)
    yield "consume: messages/s", records / (time.monotonic() - begin)
    yield "consume: broker's CPU ms", (server.cpu_seconds() - cpu_before) * 1000
    yield "MiB in fetches", fetched / MIB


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


def produce(server: Server, topic: str, codec: str) -> None:
    settings = ["-X", "enable.idempotence=true", "-X", "acks=all", "-X", f"compression.codec={codec}"]
    server.run_client(["kcat", "-P", "-b", server.address, "-t", topic, *settings, "-l", ORDERS_FILE])


def consume(server: Server, topic: str, records: int) -> int:
    """Returns the bytes of all fetch responses."""
    # Whenever its queue is full, librdkafka pauses for a second.
    settings = ["-X", "queued.min.messages=10000000", "-X", "queued.max.messages.kbytes=2097151"]
    # Before it ends, kcat waits for its last fetch.
    settings += ["-X", "fetch.wait.max.ms=10"]
    command = ["kcat", "-C", "-b", server.address, "-t", topic, "-o", "0", "-e", "-f", ".", "-d", "protocol"]
    ended = server.run_client(command + settings)
    if len(ended.stdout) != records:
        sys.exit(f"{len(ended.stdout)} of {records} records were consumed from {topic}")
    sizes = re.findall(r"Received FetchResponse \(v\d+, (\d+) bytes", ended.stderr)
    if not sizes:
        sys.exit("this kcat does not log the sizes of its responses; use one with librdkafka 2")
    return sum(map(int, sizes))


def prepare(server: Server, records: int) -> bytes:
    """Installs kcat, and writes and returns its input."""
    install("kcat", ["kcat"])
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
