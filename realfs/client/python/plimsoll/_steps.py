"""The contract between the client's logic and its two drivers.

The logic is written once, as generators that yield steps. A driver carries a step out, and sends the result back or throws the error in.
Only one generator of a client runs at a time, so the code between two yields needs no lock, with threads as with asyncio.
"""

from __future__ import annotations

import math
import time
from collections import OrderedDict
from collections.abc import Callable, Generator
from dataclasses import dataclass
from typing import Any, TypeVar, cast

from ._connection import Address
from ._link import Call, Link, Signal

T = TypeVar("T")


@dataclass
class Open:
    """Connect. The result is a `Link`."""

    address: Address
    timeout: float


@dataclass
class Refresh:
    """Take in what has arrived on a link, to find out whether the broker has closed it."""

    link: Link


@dataclass
class Receive:
    """Wait until a call is complete, or the time is over."""

    call: Call[Any]
    timeout: float


@dataclass
class Wait:
    """Wait until another caller sets a signal, or the time is over."""

    signal: Signal
    timeout: float = math.inf


@dataclass
class Invoke:
    """Run code of the application, which may block or use this client. The result is what it returns."""

    function: Callable[[], object]


Step = Open | Refresh | Receive | Wait | Invoke
Steps = Generator[Step, Any, T]


def sleep(seconds: float) -> Wait:
    return Wait(Signal(), seconds)


def until[T](deadline: float, steps: Steps[T], error: Exception) -> Steps[T]:
    """Cancels the steps at the deadline, and raises the error."""
    result, failure = None, None
    try:
        while True:
            step = steps.send(result) if failure is None else steps.throw(failure)
            if (left := deadline - time.monotonic()) <= 0:
                raise error
            if isinstance(step, (Open, Receive, Wait)):
                step.timeout = min(step.timeout, left)
            try:
                result, failure = (yield step), None
            except Exception as raised:  # noqa: BLE001 (the steps handle it, or raise it again)
                failure = raised
    except StopIteration as done:
        return cast(T, done.value)
    finally:
        steps.close()


class Semaphore:
    """Lets a limited number of callers run, in the order of their arrival."""

    def __init__(self, capacity: int) -> None:
        self._capacity = capacity
        self._running: set[Signal] = set()
        self._waiting: OrderedDict[Signal, None] = OrderedDict()

    def run(self, steps: Steps[T], timeout: float = math.inf) -> Steps[T]:
        """After `timeout` seconds, the steps run without a permit."""
        permit = Signal()
        try:
            self._waiting[permit] = None
            self._admit()
            if not permit.is_set:
                yield Wait(permit, timeout)
            return (yield from steps)
        finally:
            self._running.discard(permit)
            self._waiting.pop(permit, None)
            self._admit()

    def _admit(self) -> None:
        while self._waiting and len(self._running) < self._capacity:
            permit, _ = self._waiting.popitem(last=False)
            self._running.add(permit)
            permit.set()
