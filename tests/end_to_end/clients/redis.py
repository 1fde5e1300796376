"""Clients of Redis. They use Plimsoll's verbs for ids and groups, and the commands for streams otherwise."""

import json
import runpy
import shlex
import shutil
import subprocess
import sys

from ledger import Receipt
from rig import CallError

from .base import COUNT, LEASE_MS, ROOT, WAIT_MS, Bridge, Client, id_text

BRIDGES = ROOT / "tests/end_to_end/bridges/redis"


def flatten(reply):
    """Libraries nest the same reply in different ways."""
    if isinstance(reply, dict):
        reply = list(reply.items())
    return [leaf for part in reply for leaf in flatten(part)] if isinstance(reply, (list, tuple)) else [reply]


def offset_of(entry_id):
    return int(entry_id.removesuffix("-1"))


class Redis(Client):
    """A subclass has `call(*words)`, which sends one command."""

    tells_duplicates = False
    may_resend = True
    has_queue = False

    def publish(self, messages):
        return [self.publish_one(message) for message in messages]

    def publish_one(self, message):
        try:
            if not message.id:
                return Receipt(offset_of(self.call("XADD", self.topic, "*", "value", message.value, *flatten(message.headers))))
            headers = [f"h.{name}={value}" for name, value in message.headers]
            offset, level, *rest = self.call("PUB", self.topic, "DURABLE", message.value, f"id={id_text(message)}", *headers)
        except CallError as error:
            self.lane.account.errors.append(str(error))
            return None
        assert level == "DURABLE", level
        return Receipt(offset, "duplicate" in rest if self.tells_duplicates else None)

    def fetch(self, group):
        return [(offset, value) for _, offset, value in self.call("FETCH", f"@{self.topic}", group, COUNT, WAIT_MS)]

    def ack(self, group, offset):
        self.call("ACK", f"@{self.topic}", group, offset)

    def entries(self, *words):
        leaves = flatten(self.call(*words))
        return [(offset_of(leaves[index - 1]), leaves[index + 1]) for index, leaf in enumerate(leaves) if leaf == "value"]

    def reserve(self, queue):
        if not self.has_queue:
            self.call("OPEN", f"@{self.topic}", queue, "start")
            self.has_queue = True
        abandoned = self.entries("XAUTOCLAIM", self.topic, queue, self.name, LEASE_MS, 0, "COUNT", COUNT)
        limits = ("COUNT", COUNT, "BLOCK", WAIT_MS)
        return abandoned or self.entries("XREADGROUP", "GROUP", queue, self.name, *limits, "STREAMS", self.topic, ">")

    def confirm(self, queue, offset):
        if self.call("XACK", self.topic, queue, f"{offset}-1") != 1:
            raise CallError("XACK has confirmed nothing")


class RedisCli(Redis):
    def call(self, *words):
        # Each call is a new connection, so a group needs a name to stay with.
        lines = [f"CONSUMER {self.name}"] if words[0] in ("FETCH", "ACK") else []
        lines.append(" ".join(f'"{word}"' for word in words))
        result = self.lane.processes.run("redis-cli", "-2", "--json", "-p", self.lane.proxy.port, stdin="\n".join(lines) + "\n")
        replies = result.stdout.splitlines()
        if result.returncode != 0 or result.stderr or len(replies) != len(lines) or replies[-1].startswith("error:"):
            raise CallError(result.stderr + result.stdout)
        return json.loads(replies[-1])


class Library(Redis):
    """The newest version of a library, installed as tests/redis_clients/run does it."""

    is_downloaded = True

    @classmethod
    def prepare(cls, _options, directory):
        print(f"installing {cls.package}", end=" ", flush=True)
        recipes = runpy.run_path(str(ROOT / "tests/redis_clients/run"))
        recipe = next(recipe for recipe in recipes["CLIENTS"] if recipe[0] == cls.package)
        directory.mkdir()
        print(recipes["install"](recipe, BRIDGES, directory))
        cls.directory, cls.command = directory, shlex.split(recipe[-1])

    def open(self):
        bridge = Bridge(self.lane.processes.start(*self.command, self.lane.proxy.port, cwd=self.directory))
        self.call, self.close = bridge.call, bridge.close


def library(package):
    return type(package, (Library,), {"package": package})


class RedisPy(Library):
    """Without --all it is the version that this machine has."""

    package = "redis-py"
    is_downloaded = False
    tells_duplicates = True

    @classmethod
    def prepare(cls, options, directory):
        if options.all:
            return super().prepare(options, directory)
        for python in filter(shutil.which, (sys.executable, "/usr/bin/python3")):
            if subprocess.run([python, "-c", "import redis"], stderr=subprocess.DEVNULL).returncode == 0:
                cls.directory, cls.command = BRIDGES, [python, "client.py"]
                return None
        sys.exit("redis-py is missing: run `tests/setup --tests` or `pip install redis`")
