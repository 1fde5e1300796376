"""The command line: pipes whose reader goes away, commands that fail, and consumers that are killed."""

import itertools
import json
import shlex
import signal
import subprocess
import tempfile
import threading
import time

from ledger import Receipt
from processes import PATIENCE, kill
from rig import CallError

from .base import COUNT, WAIT_MS, Client


def check(result):
    """Raises unless the command has succeeded. A usage error or a crash fails the run."""
    assert result.returncode in (0, 1, 6, 7, -signal.SIGKILL), f"exit code {result.returncode}: {result.stderr}"
    if result.returncode != 0:
        raise CallError(f"exit code {result.returncode}: {result.stderr}")


class Cli(Client):
    consumers = {"pipe": "group", "work": "queue"}

    def command(self, *words):
        return [self.lane.options.plimsoll, *words, "--topic", self.topic, "--address", self.lane.proxy.address]

    def pub(self, *flags, **options):
        result = self.lane.processes.run(*self.command("pub", "--json", *flags), **options)
        check(result)
        return json.loads(result.stdout)

    def publish(self, messages):
        first = messages[0]
        flags = [f"--header={name}={value}" for name, value in first.headers]
        if first.id:
            flags += ["--retry", "--producer", first.id[0], "--sequence", first.id[1]]
        summary = self.pub(*flags, stdin="".join(f"{message.value}\n" for message in messages))
        assert summary["level"] == "DURABLE", summary
        duplicate = {0: False, len(messages): True}.get(summary.get("duplicates", 0))
        return [Receipt(summary["first_offset"] if len(messages) == 1 else None, duplicate)] * len(messages)

    def limits(self):
        """Under faults only a short command has a fair chance to end with success."""
        count = self.random.choice([2, 5, 20]) if self.lane.rig.faulty.is_set() else 100
        return ["--count", count, "--wait", f"{WAIT_MS}ms"]

    def life(self):
        """More flags for `consume`, and the seconds after which a consumer is killed."""
        if self.lane.rig.faulty.is_set() and self.random.random() < 0.4:
            return ["--follow"], self.random.expovariate(1)
        return [], PATIENCE

    def pipe(self, group):
        self.read_pipe(group, self.random.choice([None, None, self.random.randrange(COUNT)]))

    def read_pipe(self, group, lines):
        """Reads so many lines, or all. Like `read` in a shell, it takes no byte more from the pipe than it processes."""
        asked, last = time.monotonic(), None
        flags, kill_after = self.life()
        command = self.command("consume", "--group", group.name, "--format", "json", "--ack-every", 5, *flags, *self.limits())
        with self.lane.processes.start(*command, text=False, bufsize=0) as process:
            killer = threading.Timer(kill_after, kill, [process])
            killer.start()
            for message in map(json.loads, itertools.islice(process.stdout, lines)):
                last = message["offset"]
                group.processed(last, message["value"], asked)
            if lines is not None:
                # Time for a wrong acknowledgement.
                time.sleep(0.3)
        killer.cancel()
        check(subprocess.CompletedProcess(command, process.returncode, stderr="consume into a pipe"))
        if lines is None and last is not None:
            group.done(last)

    def handle(self, consumer, kill_after, *words):
        """Runs a command with --exec. Returns its result, and the offsets that the handler has processed."""
        asked = time.monotonic()
        failing = self.random.randrange(50) if self.lane.rig.faulty.is_set() else -1
        with tempfile.NamedTemporaryFile("r", encoding="utf-8", dir=self.lane.processes.directory) as effects:
            handler = f'[ $((PLIMSOLL_OFFSET % 50)) != {failing} ] && v=$(cat) && echo "$PLIMSOLL_OFFSET $v" >>{shlex.quote(effects.name)}'
            result = self.lane.processes.run(*self.command(*words, "--exec", handler, *self.limits()), kill_after=kill_after)
            lines = [line.rstrip("\n").split(" ", 1) for line in effects]
        for offset, value in lines:
            consumer.processed(int(offset), value, asked)
        return result, [int(offset) for offset, _ in lines]

    def work(self, queue):
        _, kill_after = self.life()
        flags = ["--json", "--jobs", 2, "--delay", "100ms", "--delay-max", "1s"]
        result, _ = self.handle(queue, kill_after, "queue", "work", queue.name, *flags)
        for job in map(json.loads, result.stdout.splitlines()):
            if job["outcome"] == "confirmed":
                queue.done(job["offset"])
        check(result)


class Exec(Cli):
    consumers = {"execute": "group"}

    def execute(self, group):
        flags, kill_after = self.life()
        result, offsets = self.handle(group, kill_after, "consume", "--group", group.name, *flags)
        check(result)
        if offsets:
            group.done(offsets[-1])
