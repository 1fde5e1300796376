"""The Rust library, through bridges/plimsoll.rs."""

import json

from ledger import Receipt

from .base import COUNT, LEASE_MS, WAIT_MS, Bridge, Client, cargo_build


class Threads(Client):
    """Threads with a pool of `Client`s."""

    mode = "threads"

    @classmethod
    def prepare(cls, options, _directory):
        options.rust_bridge = options.rust_bridge or cargo_build("end-to-end-bridge")

    def open(self):
        name = [self.name] if self.name else []
        self.bridge = Bridge(self.lane.processes.start(self.lane.options.rust_bridge, self.mode, self.lane.proxy.address, *name))

    def close(self):
        self.bridge.close()

    def call(self, verb, **fields):
        timeout_ms = self.random.randrange(10) if self.random.random() < 0.05 else 60_000
        limits = {"max": COUNT, "wait_ms": WAIT_MS, "lease_ms": LEASE_MS, "timeout_ms": timeout_ms}
        return self.bridge.call(json.dumps({"verb": verb, "topic": self.topic, **limits, **fields}))

    def verb(self, messages):
        # A repetition must take the same way, because a batch has one id for all its messages.
        return {1: "publish", 3: "batch"}.get(len(messages), "pipeline")

    def publish(self, messages):
        values = [message.value for message in messages]
        results = self.call(self.verb(messages), values=values, headers=messages[0].headers, id=messages[0].id)
        return [result and Receipt(*result) for result in results]

    def fetch(self, group):
        return self.call("fetch", group=group)

    def ack(self, group, offset):
        self.call("ack", group=group, offset=offset)

    def reserve(self, queue):
        return self.call("reserve", group=queue)

    def confirm(self, queue, offset):
        self.call("confirm", group=queue, offset=offset)


class Tasks(Threads):
    """Tasks with a pool of `AsyncClient`s. A timeout cancels some calls."""

    mode = "tasks"


class Publisher(Threads):
    """A `Publisher` for each call."""

    consumers = {}

    def verb(self, _messages):
        return "publisher"
