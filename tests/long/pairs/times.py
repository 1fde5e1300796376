"""The measurements of tests/long/pair_times, which has started the store: times.py DIRECTORY SIZE..."""

from __future__ import annotations

import os
import random
import re
import shutil
import socket
import statistics
import subprocess
import sys
import threading
import time
from collections import defaultdict
from pathlib import Path
from signal import SIGKILL, SIGTERM, Signals

# It must come first, because it finds our library.
from machines import PROGRAM, Failure, Machine, Pair, now  # isort: skip

from plimsoll import Client, Level, Published
from writer import Writer, read_log

REPEATS = 3
MESSAGE_BYTES = 500_000
MB = 1_000_000
PATIENCE = 1800


def parse_size(size: str) -> int:
    if not (match := re.fullmatch(r"(\d+)([MG])B", size)):
        sys.exit(f"pair_times: {size} is no size; write it as 100MB or 5GB")
    return int(match[1]) * {"M": MB, "G": 1000 * MB}[match[2]]


def free_address(other: str = "") -> str:
    """The link needs the port that is two higher. Both are below those that the system gives to connections."""
    while True:
        port = random.randrange(2000, 10000, 4)
        if other.endswith(f":{port}"):
            continue
        try:
            with socket.create_server(("127.0.0.1", port)), socket.create_server(("127.0.0.1", port + 2)):
                return f"127.0.0.1:{port}"
        except OSError:
            pass


def written_bytes(machine: Machine) -> int:
    """What the process has written to files. An exec does not reset that."""
    fields = dict(line.split(": ") for line in Path(f"/proc/{machine.pid}/io").read_text().splitlines())
    return int(fields["write_bytes"])


class Downloads:
    """What a process gets from the store. The kernel counts that only for open connections, so they are sampled."""

    def __init__(self, machine: Machine) -> None:
        self._pid = machine.pid
        self._by_connection: dict[str, int] = {}
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        store = os.environ["AWS_ENDPOINT"].removeprefix("http://")
        is_last = False
        while not is_last:
            is_last = self._stopping.wait(0.25)
            for line in subprocess.check_output(["ss", "-HOtinp", "dst", store], text=True).splitlines():
                if f"pid={self._pid}," in line and (received := re.search(r"bytes_received:(\d+)", line)):
                    self._by_connection[line.split()[3]] = int(received[1])

    def finish(self) -> int:
        self._stopping.set()
        self._thread.join()
        return sum(self._by_connection.values())


class Benchmark:
    def __init__(self, pair: Pair) -> None:
        self.pair = pair
        self.results: dict[str, list[float]] = defaultdict(list)

    def run(self, size: int) -> None:
        first, second = self.pair.machines
        first.start()
        self.pair.until("the first one serves", lambda: first.role == "READY", PATIENCE)
        self.fill(first, size)
        # Before there is a standby, so that none can take over.
        for _ in range(REPEATS):
            self.restart(first)
        self.join(second, "an empty machine")
        for _ in range(REPEATS):
            self.take_over(SIGKILL, "kill -9")
            self.take_over(SIGTERM, "SIGTERM")

    def fill(self, machine: Machine, size: int) -> None:
        with Client(machine.address, timeout=PATIENCE) as client:
            for topic in ("stored", "replicated", "durable"):
                client.create(topic)
            # Random bytes, so that nothing on the way can compress them.
            values = (random.randbytes(MESSAGE_BYTES) for _ in range(size // MESSAGE_BYTES))
            for outcome in client.publish_all(values, topic="stored", level=Level.REPLICATED, window=32):
                if not isinstance(outcome, Published):
                    raise Failure(f"a publish has failed: {outcome}")
            self.pair.until("the store has everything",
                            lambda: client.force(Level.REPLICATED) == Level.REPLICATED, PATIENCE)

    def seconds_to_serve(self, writer: Writer, since: float, begun: float) -> float:
        self.pair.until(f"{writer.machine.name} answers", lambda: writer.first_after(since), PATIENCE)
        answer = writer.first_after(since)
        assert answer
        return answer.answered - begun

    def restart(self, machine: Machine) -> None:
        machine.end(SIGTERM)
        begun = now()
        machine.start()
        writer = Writer(machine, "replicated", Level.REPLICATED, 0.02)
        self.results["a plain restart: REPLICATED again, s"].append(self.seconds_to_serve(writer, begun, begun))
        writer.stop()

    def join(self, machine: Machine, label: str) -> None:
        begun = now()
        machine.start()
        downloads = Downloads(machine)
        self.pair.settle(PATIENCE)
        self.results[f"{label}: a ready standby, s"].append(now() - begun)
        self.results[f"{label}: fetched, MB"].append(downloads.finish() / MB)
        self.results[f"{label}: written, MB"].append(written_bytes(machine) / MB)

    def take_over(self, number: Signals, label: str) -> None:
        primary, standby = self.pair.settle(PATIENCE)
        old = Writer(primary, "replicated", Level.REPLICATED, 0.05)
        durable = Writer(primary, "durable", Level.DURABLE, 0.01)
        new = Writer(standby, "replicated", Level.REPLICATED, 0.02)
        # The signal must not always come at the same point between two heartbeats.
        time.sleep(random.uniform(2, 4))
        self.pair.settle(PATIENCE)
        begun = now()
        primary.end(number)
        self.results[f"{label}: REPLICATED again, s"].append(self.seconds_to_serve(new, 0, begun))
        for writer in (old, durable, new):
            writer.stop()
        for writer in (old, durable) if number == SIGTERM else (old,):
            promised = [it for it in writer.answers if it.level == writer.level]
            if not promised:
                raise Failure(f"before {label}, nothing was answered {writer.level.name}")
            log = read_log(standby.address, writer.topic, promised[0].offset)
            if missing := [it for it in promised if log.get(it.offset) != it.value]:
                raise Failure(f"after {label}, {len(missing)} messages are missing, such as {missing[0]}")
        self.join(primary, f"the return after {label}")


def measure(scratch: Path, size: int) -> dict[str, list[float]]:
    scratch.mkdir()
    serve = [PROGRAM, "serve", "--pair", f"s3://plimsoll/{scratch.name}", "--http", "off", "--listen"]
    first = free_address()
    addresses = {"a": first, "b": free_address(other=first)}
    pair = Pair(*(Machine(name, address, scratch, [*serve, address]) for name, address in addresses.items()))
    benchmark = Benchmark(pair)
    try:
        benchmark.run(size)
    except Failure as failure:
        sys.exit(f"{pair.last_lines()}\nso far: {dict(benchmark.results)}\npair_times: FAILED: {failure}")
    finally:
        pair.kill()
    shutil.rmtree(scratch)
    return benchmark.results


def main(scratch: Path, names: list[str]) -> None:
    for name, size in {name: parse_size(name) for name in names}.items():
        results = measure(scratch / name, size)
        print(f"{name + ' stored':48}{'median':>8}{'most':>8}")
        for label, values in results.items():
            print(f"  {label:46}{statistics.median(values):8.2f}{max(values):8.2f}")
        print("  After SIGTERM, no message that was answered DURABLE was missing.", flush=True)


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2:])
