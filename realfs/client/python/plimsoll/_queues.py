"""The calls about a work queue that take several requests."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime

from . import _requests as requests
from ._engine import Engine
from ._errors import Refused
from ._protocol import Gap, Message
from ._requests import Lease, Setting
from ._steps import Steps

UNLISTED = {"timeout-ms": "0", "concurrency": "0", "rate": "0", "rate-period-ms": "1000"}
"""The broker does not list these settings while they have these values."""


def create(
    engine: Engine, topic: str | None, queue: str, at: int | str | datetime, settings: Mapping[str, Setting]
) -> Steps[bool]:
    """Whether the queue is new. A return says that it has these settings."""
    opened = yield from engine.ask(requests.create_queue(topic, queue, at, settings))
    if not opened.is_new and settings:
        held = UNLISTED | (yield from engine.ask(requests.configure(topic, queue, {})))
        for name, value in requests.as_sent(settings).items():
            if ("0" if value == "off" else value) not in ("default", held.get(name)):
                sentence = f"work queue {queue} exists already, with {name}={held.get(name)}; configure changes that"
                raise Refused("BAD_REQUEST;cause=other-settings", sentence)
    return opened.is_new


def claim(
    engine: Engine, topic: str | None, queue: str, max: int, idle_ms: int | None, lease_ms: Lease, first: int
) -> Steps[list[Message | Gap]]:
    if lease_ms == "default":
        # Unlike RESERVE, CLAIM takes only a number.
        lease_ms = int((yield from engine.ask(requests.configure(topic, queue, {})))["lease-ms"])
    return (yield from engine.ask(requests.claim(topic, queue, max, idle_ms, lease_ms, first)))
