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


def create(
    engine: Engine, topic: str | None, queue: str, at: int | str | datetime, settings: Mapping[str, Setting]
) -> Steps[bool]:
    """Whether the queue is new. A return says that it has these settings."""
    opened = yield from engine.ask(requests.create_queue(topic, queue, at, settings))
    if not opened.is_new and settings:
        try:
            yield from engine.ask(requests.expect_settings(topic, queue, settings))
        except Refused as refused:
            if refused.cause != "other-settings":
                raise
            raise Refused(f"{refused.code};cause={refused.cause}", f"{refused.sentence}; configure changes that") from None
    return opened.is_new


def claim(
    engine: Engine, topic: str | None, queue: str, max: int, idle_ms: int | None, lease_ms: Lease, first: int
) -> Steps[list[Message | Gap]]:
    if lease_ms == "default":
        # Unlike RESERVE, CLAIM takes only a number.
        lease_ms = int((yield from engine.ask(requests.configure(topic, queue, {})))["lease-ms"])
    return (yield from engine.ask(requests.claim(topic, queue, max, idle_ms, lease_ms, first)))
