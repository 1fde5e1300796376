"""The TypeScript library, through bridges/typescript.mts."""

import json
import threading
import time

from ledger import Receipt

from .base import ROOT, WAIT_MS, Bridge, Client, id_text

# The time for which a reply can be on its way, through a proxy that delays it.
ASKED_BEFORE = 5
# Two workers can have run the same job.
TELLING = threading.Lock()


class Typescript(Client):
    consumers = {"group": "group", "work": "queue"}
    # Its ids are texts, and the broker refuses another value under a text.
    tells_duplicates = False
    has_json_values = True

    def open(self):
        program = ROOT / "tests/end_to_end/bridges/typescript.mts"
        self.bridge = Bridge(self.lane.processes.start("node", program, self.lane.proxy.address, self.topic))
        self.called, self.unsettled, self.queue_history = time.monotonic(), set(), None

    def close(self):
        # The queue can be empty before the last jobs of the worker were collected.
        if self.queue_history is not None:
            self.work(self.queue_history)
        self.bridge.close()

    def publish(self, messages):
        given = [{"value": it.value, "headers": dict(it.headers), **({"id": id_text(it)} if it.id else {})} for it in messages]
        results = self.bridge.call("publish", json.dumps(given))
        # Without an id of the caller's, a duplicate is the library's own repetition.
        return [result and Receipt(result[0], result[1] and bool(it.id)) for it, result in zip(messages, results, strict=True)]

    def fetch(self, _group):
        return [(offset, as_stored(data)) for offset, data in self.bridge.call("fetch", WAIT_MS)]

    def ack(self, _group, offset):
        self.bridge.call("ack", offset)

    def work(self, queue):
        """The worker settles its jobs by itself, so a job counts as confirmed when a lookup says that it is done."""
        self.queue_history = queue
        asked, self.called = self.called - ASKED_BEFORE, time.monotonic()
        for offset, data in self.bridge.call("worked"):
            queue.processed(offset, as_stored(data), asked)
            self.unsettled.add(offset)
        for offset in sorted(self.unsettled):
            if self.bridge.call("isDone", offset):
                self.unsettled.remove(offset)
                with TELLING:
                    if all(done.offset != offset for done in queue.dones):
                        queue.done(offset)


def as_stored(data):
    return json.dumps(data, ensure_ascii=False)
