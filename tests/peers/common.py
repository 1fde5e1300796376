"""What the comparisons with other programs have in common: who takes turns with whom, and how it is told."""

import argparse
import contextlib
import ctypes
import json
import multiprocessing
import os
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
# The process ids of the servers that `serving` has started, by their ports.
SERVER_PIDS: dict[int, int] = {}


def compare(peer, doc, package, programs, cases, name, measure, bench_arguments):
    """Measures each case on the peer and on `plimsoll bench` in turn, and prints medians and ratios.

    `cases` are tuples whose last element is the number of messages; `measure(case, messages, size, dir)` answers messages a second of the
    peer and its p99.9 in microseconds or None, `bench_arguments(case)` what of `plimsoll bench` is the same.
    """
    parser = common_arguments(doc)
    parser.add_argument("--share", type=float, default=1.0, help="share of the usual number of messages [1.0]")
    parser.add_argument(
        "--disturb", action="store_true", help="force another file on the disk all the time, and keep a core busy"
    )
    parser.add_argument("--json", action="store_true", help="print an array of JSON objects")
    arguments = parser.parse_args()

    install(package, programs)
    plimsoll = arguments.plimsoll or build_plimsoll()

    def ours(case, messages, size, parent):
        return bench(plimsoll, bench_arguments(case), messages, size, parent)

    results = [{peer: [], "plimsoll": []} for _ in cases]
    for turn in range(arguments.rounds):
        for case, result in zip(cases, results):
            print(f"round {turn + 1}/{arguments.rounds}: {name(case)}", file=sys.stderr)
            messages = max(1, int(case[-1] * arguments.share))
            # Who goes first changes from round to round.
            sides = [(peer, measure), ("plimsoll", ours)]
            for side, run in sides if turn % 2 == 0 else reversed(sides):
                with disturbance(arguments.dir) if arguments.disturb else contextlib.nullcontext():
                    result[side].append(run(case, messages, arguments.size, arguments.dir))
    report(peer, cases, name, results, arguments)


def common_arguments(doc):
    """A parser with what all comparisons understand."""
    parser = argparse.ArgumentParser(description=doc, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5, help="how often the two take turns [5]")
    parser.add_argument("--size", type=int, default=128, help="bytes of a message [128]")
    parser.add_argument("--dir", default=None, help="where to make temporary directories: the disk [the usual]")
    parser.add_argument("--plimsoll", default=None, help="the program [built from this repository]")
    return parser


@contextlib.contextmanager
def serving(command, parent):
    """Runs a server on a free port with a temporary directory, and yields the port. `command(port, directory)` starts it."""
    with tempfile.TemporaryDirectory(prefix="plimsoll-peer-", dir=parent) as directory:
        port = free_port()
        server = subprocess.Popen(
            command(str(port), directory), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )
        try:
            if not await_port(port, server):
                sys.exit(f"{server.args[0]} did not start")
            SERVER_PIDS[port] = server.pid
            yield port
        finally:
            server.terminate()
            server.wait()


def cpu_seconds(pid: int) -> float | None:
    """User and system time of all threads, or None if the process has ended. /proc counts only in steps of 10 ms."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
        return None
    return time.clock_gettime(clock.value)


def redis_server(policy):
    """The command for a Redis whose log is forced by this policy."""
    return lambda port, directory: [
        "redis-server", "--port", port, "--bind", "127.0.0.1", "--dir", directory, "--appendonly", "yes",
        "--appendfsync", policy, "--save", "", "--auto-aof-rewrite-percentage", "0", "--daemonize", "no",
    ]


@contextlib.contextmanager
def disturbance(parent):
    """Does the same as `plimsoll bench --disturb`, for both programs."""

    def force(directory):
        with tempfile.TemporaryFile(dir=directory) as file:
            while True:
                if file.tell() >= 64 << 20:
                    file.seek(0)
                file.write(b"x" * (64 << 10))
                file.flush()
                os.fdatasync(file.fileno())

    def compute():
        while True:
            pass

    start = multiprocessing.get_context("fork").Process
    processes = [start(target=force, args=(parent,)), start(target=compute)]
    for process in processes:
        process.start()
    try:
        yield
    finally:
        for process in processes:
            process.kill()
            process.join()


def main(run):
    """Runs it; an interrupt is no error."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    try:
        run()
    except KeyboardInterrupt:
        sys.exit(130)


def install(package, programs):
    if all(shutil.which(program) for program in programs):
        return
    print(f"installing {package}", file=sys.stderr)
    for command in (["apt-get", "update"], ["apt-get", "install", "-y", "--no-install-recommends", package]):
        subprocess.run(command, check=True, stdout=sys.stderr, env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})


def build_plimsoll():
    subprocess.run(["cargo", "build", "--release", "--package", "plimsoll"], cwd=REPOSITORY, check=True)
    metadata = subprocess.run(
        ["cargo", "metadata", "--format-version", "1", "--no-deps"],
        cwd=REPOSITORY, check=True, capture_output=True, text=True,
    )
    return Path(json.loads(metadata.stdout)["target_directory"]) / "release" / "plimsoll"


def free_port() -> int:
    """A port that no other test gets while this process runs, as from `lasting_port` of the Rust tests.

    It is below those that outgoing connections take, so it stays free until its server starts, and during a restart.
    """
    for step in range(20_000):
        port = 10_000 + (os.getpid() + step) % 20_000
        claim = socket.socket(socket.AF_UNIX)
        try:
            claim.bind(f"\0plimsoll-tests-port-{port}")
            with socket.socket() as listener:
                listener.bind(("127.0.0.1", port))
        except OSError:
            claim.close()
            continue
        # The claim ends with the process.
        claim.detach()
        return port
    raise AssertionError("no port from 10000 to 29999 is free")


def await_port(port, server, seconds=10):
    """Whether the server listens before it ends, and before the time is over."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline and server.poll() is None:
        try:
            socket.create_connection(("127.0.0.1", port), timeout=1).close()
            return True
        except OSError:
            time.sleep(0.02)
    return False


def bench(plimsoll, arguments, messages, size, parent):
    """Messages a second of `plimsoll bench`, and p99.9 in microseconds."""
    command = [plimsoll, "bench", "--json", "--rounds", "1", *arguments, "--size", str(size), "--messages", str(messages)]
    if parent:
        command += ["--data", parent]
    run = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    if run.returncode != 0:
        sys.exit(f"plimsoll bench ended with {run.returncode}")
    (result,) = json.loads(run.stdout)
    return result["messages_per_second"], result["p999_us"]


def report(peer, cases, name, results, arguments):
    rows = []
    for case, result in zip(cases, results):
        ratios = [ours / theirs for (ours, _), (theirs, _) in zip(result["plimsoll"], result[peer])]
        row = {"case": name(case), "size": arguments.size}
        for side in (peer, "plimsoll"):
            per_second, p999_us = zip(*result[side])
            row[f"{side}_per_second"] = statistics.median(per_second)
            row[f"{side}_p999_us"] = None if None in p999_us else statistics.median(p999_us)
        rows.append({**row, "ratio": statistics.median(ratios), "ratios": [round(ratio, 3) for ratio in ratios]})
    if arguments.json:
        print(json.dumps(rows, indent=1))
        return
    has_latency = all(row[f"{peer}_p999_us"] for row in rows)
    print(f"Messages of {arguments.size} bytes a second" + (", and p99.9 in µs" if has_latency else "") + ". Medians.")
    heads = [peer, "plimsoll", "ratio"] + ([f"p99.9 {peer}", "plimsoll"] if has_latency else [])
    print(f"{'':46}" + "".join(f"{head:>12}" for head in heads))
    for row in rows:
        figures = [row[f"{peer}_per_second"], row["plimsoll_per_second"]]
        latency = [row[f"{peer}_p999_us"], row["plimsoll_p999_us"]] if has_latency else []
        print(f"{row['case']:46}" + "".join(f"{figure:12.0f}" for figure in figures) + f"{row['ratio']:12.2f}"
              + "".join(f"{figure:12.0f}" for figure in latency))
