"""The Python library. All publishers share one client."""

import asyncio
import importlib

from ledger import Receipt
from processes import background
from rig import CallError

from .base import COUNT, LEASE_MS, WAIT_MS, Client, batch_receipts

LOOP = asyncio.new_event_loop()
background(LOOP.run_forever)


def library():
    """Imported late, because a flag says where it is."""
    return importlib.import_module("plimsoll")


def receipt(outcome):
    if not isinstance(outcome, library().Published):
        return None
    assert outcome.level.name == "DURABLE", outcome
    # To the caller of an older library every message looks new.
    return Receipt(outcome.offset, getattr(outcome, "duplicate", False))


class Threads(Client):
    def open(self):
        self.client = library().Client(self.lane.proxy.address, consumer=self.name)

    def close(self):
        self.client.close()

    def invoke(self, method, *arguments, **options):
        result = getattr(self.client, method)(*arguments, **options)
        return list(result) if method == "publish_all" else result

    def call(self, *arguments, **options):
        try:
            return self.invoke(*arguments, topic=self.topic, **options)
        except library().PlimsollError as error:
            raise CallError(repr(error)) from error

    def publish(self, messages):
        first = messages[0]
        if len(messages) == 1:
            return [receipt(self.call("publish", first.value, headers=first.headers, id=first.id))]
        publications = [library().Publication(message.value, headers=message.headers) for message in messages]
        if len(messages) == 3:
            return batch_receipts(messages, *receipt(self.call("publish_batch", publications, id=first.id)))
        ids = {"producer": first.id[0], "first": first.id[1]} if first.id else {}
        return [receipt(outcome) for outcome in self.call("publish_all", publications, window=4, **ids)]

    def take(self, *arguments, **options):
        return [(message.offset, message.value.decode()) for message in self.call(*arguments, max=COUNT, wait_ms=WAIT_MS, **options)]

    def fetch(self, group):
        return self.take("fetch", group)

    def ack(self, group, offset):
        self.call("ack", group, offset)

    def reserve(self, queue):
        return self.take("reserve", queue, lease_ms=LEASE_MS)

    def confirm(self, queue, offset):
        self.call("confirm", queue, offset)


class Tasks(Threads):
    """Each call is a task on one event loop. A timeout cancels some of them."""

    def open(self):
        self.client = library().AsyncClient(self.lane.proxy.address, consumer=self.name)

    def close(self):
        LOOP.call_soon_threadsafe(self.client.close)

    def invoke(self, method, *arguments, **options):
        async def call():
            result = getattr(self.client, method)(*arguments, **options)
            return [outcome async for outcome in result] if method == "publish_all" else await result

        async def call_with_timeout():
            try:
                return await asyncio.wait_for(call(), self.random.uniform(0.001, 0.01))
            except TimeoutError:
                raise CallError("cancelled") from None

        return asyncio.run_coroutine_threadsafe(call_with_timeout() if self.random.random() < 0.05 else call(), LOOP).result()
