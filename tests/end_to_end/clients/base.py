"""What the workload needs of a client, and the bridge to libraries in other languages."""

import itertools
import json
import queue
import subprocess
import threading
import time
from pathlib import Path

from ledger import Receipt
from processes import PATIENCE, background, kill
from rig import CallError, Lane
from workload import Workload

ROOT = Path(__file__).resolve().parents[3]
COUNT, WAIT_MS, LEASE_MS = 10, 500, 2000


class Client:
    """An adapter passes on what its client says, and raises `CallError` for an error that the client documents. It has:

    - `publish(messages)`: a `Receipt` for each message, or None for one that failed. Several threads call it at once. The messages of
      a call have the same headers, and consecutive ids or none.
    - `fetch(group)` and `reserve(queue)`: pairs of offset and value; `ack(group, offset)` and `confirm(queue, offset)`.

    A client that consumes in another way names methods of its own in `consumers`.
    """

    listener = "line"
    # The methods that the workload calls again and again, and what each one is to the ledger.
    consumers = {"group": "group", "queue": "queue"}
    tells_duplicates = True
    # Whether it repeats a publish without an id by itself.
    may_resend = False
    # Whether its messages can have headers and ids.
    has_attributes = True
    # Whether its queues take only JSON.
    has_json_values = False
    is_downloaded = False

    @classmethod
    def prepare(cls, options, directory):
        """Builds or installs the client, once for a run."""

    @classmethod
    def make_lane(cls, rig, name):
        lane = Lane(rig, name, rig.proxy(name, cls.listener))
        lane.begin = lambda: Workload(lane, cls)
        return lane

    def __init__(self, lane, name):
        """`name` is that of the consumer, or None for the client that publishes."""
        self.lane, self.topic, self.name = lane, lane.topic, name
        self.random = lane.random(name)
        self.open()

    def open(self):
        """Makes the client. It must not need the broker yet."""

    def close(self):
        """Frees the client."""

    def group(self, group):
        asked = time.monotonic()
        messages = self.fetch(group.name)
        for offset, value in messages:
            group.processed(offset, value, asked)
        if messages:
            self.ack(group.name, messages[-1][0])
            group.done(messages[-1][0])

    def queue(self, work):
        asked = time.monotonic()
        jobs = self.reserve(work.name)
        for offset, value in jobs:
            # The broker reads its clock once for many requests, so a lease can begin a little before its request.
            work.processed(offset, value, asked, lease=LEASE_MS / 1000 / 2)
        for offset, _ in jobs:
            self.confirm(work.name, offset)
            work.done(offset)


def id_text(message):
    return "{}:{}".format(*message.id)


def batch_receipts(messages, first, duplicate):
    return [Receipt(first + index, duplicate) for index in range(len(messages))]


def cargo_build(name):
    # With an example, dependencies get the features that they have in the tests, so nothing is compiled twice.
    command = ["cargo", "build", "--locked", "--workspace", "--example", "publish", "--bin", name]
    command += ["--message-format", "json-render-diagnostics"]
    lines = subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE).stdout.splitlines()
    programs = [Path(path) for line in lines if (path := json.loads(line).get("executable"))]
    return next(program for program in programs if program.name == name)


class Bridge:
    """A program in bridges/. It reads lines of a number and words, separated by tabs, and makes the calls concurrently. For each one it
    prints a line of JSON: `[number, error or null, result]`."""

    def __init__(self, process):
        self.process = process
        self.numbers, self.waiting, self.lock = itertools.count(), {}, threading.Lock()
        background(self.receive)

    def receive(self):
        for line in self.process.stdout:
            number, *reply = json.loads(line)
            self.waiting.pop(int(number)).put(reply)

    def call(self, *words):
        reply = queue.SimpleQueue()
        with self.lock:
            number = next(self.numbers)
            self.waiting[number] = reply
            print(number, *words, sep="\t", file=self.process.stdin, flush=True)
        try:
            error, result = reply.get(timeout=PATIENCE)
        except queue.Empty:
            raise TimeoutError(f"no answer to {words}; exit code of the bridge: {self.process.poll()}") from None
        if error is not None:
            raise CallError(error)
        return result

    def close(self):
        kill(self.process)
