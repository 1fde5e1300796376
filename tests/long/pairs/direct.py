"""The rows of `tests/long/pair_times --direct`, which has started the store: direct.py DIRECTORY PROXY_PID [ROW]..."""

from __future__ import annotations

import http.client
import itertools
import json
import os
import re
import socket
import statistics
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from signal import SIGCONT, SIGKILL, SIGSTOP
from typing import Any

# It must come first, because it finds our library.
from machines import PROGRAM, Failure, Machine, Pair, now, plimsoll  # isort: skip

import packages
from confluent_kafka import Consumer, Producer, TopicPartition
from plimsoll import Client, Level, PlimsollError
from times import free_address
from writer import Writer, read_log

PATIENCE = 300
TURNS = 5
TURN_SECONDS = 0.6
OUTAGE_SECONDS = 60
COST_SECONDS = 120
PARTITIONS = 500
REPEATS = 3
# Dollars for 1,000 requests to S3 Standard, as in docs/stores.md.
PRICES = {"PUT": 0.005, "LIST": 0.005}
OTHER_PRICE = 0.0004
MONTH_SECONDS = 30 * 86_400

Publisher = Callable[[bytes], object]


class Setups:
    """Starts brokers with default settings, each in a directory and a prefix of its own."""

    def __init__(self, scratch: Path, proxy: int) -> None:
        self._scratch = scratch
        self._proxy = proxy
        self._numbers = itertools.count()
        self.pages: dict[str, str] = {}

    def _machine(self, directory: Path, name: str, *flags: str) -> Machine:
        address = free_address()
        self.pages[address] = f"127.0.0.1:{int(address.rpartition(':')[2]) + 1}"
        command = [PROGRAM, "serve", "--listen", address, "--http", self.pages[address], *flags]
        machine = Machine(name, address, directory, command)
        machine.start()
        return machine

    def _directory(self) -> Path:
        directory = self._scratch / f"setup-{next(self._numbers)}"
        directory.mkdir()
        return directory

    @contextmanager
    def lone(self) -> Iterator[Machine]:
        machine = self._machine(self._directory(), "lone")
        try:
            await_role(Pair(machine, machine), machine, "READY")
            yield machine
        finally:
            machine.end(SIGKILL)

    @contextmanager
    def pair(self, replicate: str) -> Iterator[Pair]:
        directory = self._directory()
        flags = ("--pair", f"s3://plimsoll/{directory.name}", "--replicate", replicate)
        first = self._machine(directory, "a", *flags)
        await_role(Pair(first, first), first, "READY")
        pair = Pair(first, self._machine(directory, "b", *flags))
        try:
            settle(pair)
            yield pair
        except Failure as failure:
            sys.exit(f"{pair.last_lines()}\npair_times: FAILED: {failure}")
        finally:
            pair.kill()

    @contextmanager
    def all_three(self) -> Iterator[dict[str, str]]:
        with self.lone() as lone, self.pair("direct") as direct, self.pair("store") as store:
            yield {"lone": lone.address, "direct": settle(direct)[0].address, "store": settle(store)[0].address}

    @contextmanager
    def store_outage(self) -> Iterator[None]:
        os.kill(self._proxy, SIGSTOP)
        try:
            yield
        finally:
            os.kill(self._proxy, SIGCONT)


def await_role(pair: Pair, machine: Machine, role: str) -> None:
    pair.until(f"{machine.name} prints {role}", lambda: machine.role == role, PATIENCE)


def settle(pair: Pair) -> tuple[Machine, Machine]:
    primary, standby = pair.settle(PATIENCE)
    if "direct" in primary.command:
        pair.until("the relay log counts", lambda: primary.promise == "direct", PATIENCE)
    return primary, standby


def show(label: str, figures: dict[str, float]) -> None:
    print(f"{label:58}", "   ".join(f"{name} {figure:.2f}" for name, figure in figures.items()), flush=True)


# ---- one request at a time ----

def settings(addresses: str) -> dict[str, Any]:
    """The defaults, without the lines about each lost connection."""
    return {"bootstrap.servers": addresses, "log_level": 0}


def kafka_publisher(address: str) -> Publisher:
    # Without this the producer would wait 5 ms for a second record.
    producer = Producer({**settings(address), "linger.ms": 0})

    def publish(value: bytes) -> None:
        errors: list[object] = []
        producer.produce("one", value, on_delivery=lambda error, _: errors.append(error))
        while not errors:
            producer.poll(1)
        if errors[0]:
            raise Failure(f"a publish has failed: {errors[0]}")

    return publish


def redis_publisher(address: str) -> Publisher:
    host, _, port = address.rpartition(":")
    connection = socket.create_connection((host, int(port)))

    def publish(value: bytes) -> None:
        connection.sendall(b"*5\r\n$4\r\nXADD\r\n$1\r\ns\r\n$1\r\n*\r\n$1\r\nf\r\n$%d\r\n%s\r\n" % (len(value), value))
        if not (reply := connection.recv(1000)).startswith(b"$"):
            raise Failure(f"an XADD has failed: {reply!r}")

    return publish


def kafka_transactor(address: str) -> Publisher:
    producer = Producer({**settings(address), "linger.ms": 0, "transactional.id": "billing"})
    consumer = Consumer({**settings(address), "group.id": "billing"})
    producer.init_transactions(PATIENCE)

    def transact(value: bytes) -> None:
        producer.begin_transaction()
        producer.produce("bills", value)
        producer.send_offsets_to_transaction([TopicPartition("one", 0, 1)], consumer.consumer_group_metadata())
        producer.commit_transaction()

    return transact


def latency(setups: Setups) -> None:
    loads = {"acks=all": kafka_publisher, "XADD": redis_publisher, "a transaction with offsets": kafka_transactor}
    with setups.all_three() as addresses:
        for address, topic in itertools.product(addresses.values(), ("one", "bills")):
            plimsoll("topic", "create", topic, "--address", address)
        for label, load in loads.items():
            requests = {name: load(address) for name, address in addresses.items()}
            times: dict[str, list[float]] = {name: [] for name in requests}
            for _, (name, request) in itertools.product(range(TURNS), requests.items()):
                request(b"order")
                end = now() + TURN_SECONDS
                while (begun := now()) < end:
                    request(b"order")
                    times[name].append((now() - begun) * 1000)
            medians = {name: statistics.median(values) for name, values in times.items()}
            show(f"{label}, one at a time: ms", {**medians, "direct/lone": medians["direct"] / medians["lone"]})


def java(setups: Setups) -> None:
    megabytes = {"lone": 300, "direct": 200, "store": 5}
    rates = {}
    with setups.all_three() as addresses:
        for name, address in addresses.items():
            plimsoll("topic", "create", "bulk", "--address", address)
            words = f"--topic bulk --num-records {megabytes[name] * 1000} --record-size 1000 --throughput -1"
            command = packages.java("org.apache.kafka.tools.ProducerPerformance", "--bootstrap-server", address,
                                    *words.split(), options=[])
            output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
            rates[name] = float(re.findall(r"records sent, ([\d.]+) records/sec", output)[-1]) / 1000
    show("Java's producer, one partition: MB/s", rates)


# ---- faults ----

class Repeater:
    """Calls a publisher with new values until it is stopped, and notes which of them were answered."""

    def __init__(self, publish: Publisher, name: str, pause: float) -> None:
        self.answered: list[tuple[bytes, float]] = []
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, args=(publish, name, pause), daemon=True)
        self._thread.start()

    def _run(self, publish: Publisher, name: str, pause: float) -> None:
        for number in itertools.count():
            if self._stopping.wait(pause):
                return
            value = f"{name}-{number}".encode()
            with suppress(Failure, OSError, PlimsollError, http.client.HTTPException):
                publish(value)
                self.answered.append((value, now()))

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join()


def outage(setups: Setups) -> None:
    with setups.pair("direct") as direct, setups.pair("store") as store:
        producers = {}
        for name, pair in {"direct": direct, "store": store}.items():
            plimsoll("topic", "create", "one", "--address", pair.addresses)
            publish = kafka_publisher(pair.addresses)
            producers[name] = Repeater(publish, name, 0.01)
        time.sleep(2)
        with setups.store_outage():
            time.sleep(OUTAGE_SECONDS)
        ended = now()
        direct.until("both go on", lambda: all(it.answered[-1][1] > ended + 10 for it in producers.values()), PATIENCE)
        settle(direct)
        pauses = {}
        for name, producer in producers.items():
            producer.stop()
            pauses[name] = max(later - earlier for (_, earlier), (_, later) in itertools.pairwise(producer.answered))
        show(f"the store fails for {OUTAGE_SECONDS} s: the longest pause, s", pauses)


def default_publishers(address: str, page: str) -> dict[str, Publisher]:
    client, web = Client(address, retry_for=0), http.client.HTTPConnection(page)

    def post(value: bytes) -> None:
        body = json.dumps({"value": value.decode()})
        web.request("POST", "/v1/topics/default/messages", body, {"Content-Type": "application/json"})
        if (response := web.getresponse()).read() and response.status >= 300:
            raise Failure(f"HTTP answers {response.status}")

    return {"Python": client.publish, "pub": lambda it: plimsoll("pub", "--address", address, it.decode()), "HTTP": post}


def kill(setups: Setups) -> None:
    missing = {}
    for replicate in ("direct", "store"):
        missing[replicate] = 0.0
        with setups.pair(replicate) as pair:
            for repeat in range(REPEATS):
                primary, standby = settle(pair)
                publishers = default_publishers(primary.address, setups.pages[primary.address])
                repeaters = [Repeater(publish, f"{name}-{repeat}", 0.005) for name, publish in publishers.items()]
                time.sleep(1.5)
                primary.end(SIGKILL)
                for repeater in repeaters:
                    repeater.stop()
                for name, repeater in zip(publishers, repeaters, strict=False):
                    if not repeater.answered:
                        raise Failure(f"{name} has got no answer")
                await_role(pair, standby, "READY")
                plimsoll("pub", "--address", standby.address, "--level", "replicated", "the end")
                kept = set(read_log(standby.address, "default").values())
                missing[replicate] += sum(value not in kept for it in repeaters for value, _ in it.answered)
                primary.start()
            settle(pair)
            has_alert = "set aside" in plimsoll("status", "--address", pair.addresses)
            if missing[replicate] or has_alert:
                raise Failure(f"{missing[replicate]:.0f} answered messages are missing, or something is set aside")
    show(f"{REPEATS} kills under Python, pub and HTTP: missing messages", missing)


def request_counts() -> Counter[str]:
    proxy = http.client.HTTPConnection(os.environ["AWS_ENDPOINT"].removeprefix("http://"))
    proxy.request("GET", "/counts")
    return Counter(json.load(proxy.getresponse()))


def cost(setups: Setups) -> None:
    with setups.pair("direct") as pair:
        writer = Writer(settle(pair)[0], "default", Level.DURABLE, 0.049)
        time.sleep(5)
        before, answered = request_counts(), len(writer.answers)
        time.sleep(COST_SECONDS)
        requests, answered = request_counts() - before, len(writer.answers) - answered
        writer.stop()
    dollars = sum(count * PRICES.get(kind, OTHER_PRICE) / 1000 for kind, count in requests.items())
    show("requests a second", {kind: count / COST_SECONDS for kind, count in sorted(requests.items())})
    show(f"{answered / COST_SECONDS:.0f} messages a second: $ a month", {"direct": dollars * MONTH_SECONDS / COST_SECONDS})


def partitions(setups: Setups) -> None:
    with setups.pair("direct") as pair:
        plimsoll("topic", "create", "wide", "--partitions", str(PARTITIONS), "--address", pair.addresses)
        producer, numbers = Producer(settings(pair.addresses)), itertools.count()

        def produce(value: bytes) -> None:
            for _ in range(PARTITIONS // 5):
                producer.produce("wide", value.ljust(100), partition=next(numbers) % PARTITIONS)
            producer.poll(0)

        load = Repeater(produce, "order", 0.1)
        seconds: dict[str, list[float]] = {"a kill": [], "a switch-over": []}
        for _, label in itertools.product(range(REPEATS), seconds):
            primary, standby = settle(pair)
            time.sleep(3)
            settle(pair)
            writer, begun = Writer(standby, "default", Level.DURABLE, 0.02), now()
            if label == "a kill":
                primary.end(SIGKILL)
            else:
                plimsoll("switch-over", "--address", primary.address)
            pair.until("the standby answers", partial(len, writer.answers), PATIENCE)
            seconds[label].append(writer.answers[0].answered - begun)
            writer.stop()
            if label == "a kill":
                primary.start()
            await_role(pair, primary, "STANDBY")
        load.stop()
        producer.purge()
    for label, values in seconds.items():
        show(f"{PARTITIONS} busy partitions, {label}: s", {"median": statistics.median(values), "most": max(values)})


ROWS = {row.__name__: row for row in (latency, java, outage, kill, cost, partitions)}


def main(scratch: Path, proxy: int, names: list[str]) -> None:
    if unknown := set(names) - set(ROWS):
        sys.exit(f"pair_times: {min(unknown)} is no row; the rows are {', '.join(ROWS)}")
    setups = Setups(scratch, proxy)
    for name in names or ROWS:
        ROWS[name](setups)


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]), sys.argv[3:])
