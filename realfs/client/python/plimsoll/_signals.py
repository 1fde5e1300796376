"""Turns SIGTERM and SIGINT into a clean stop of the workers that the main thread runs."""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

# A process has one handler for a signal, and an event loop can run several workers.
_stops: list[Callable[[], None]] = []
_previous: dict[int, Any] = {}


@contextmanager
def stop_on_signal(stop: Callable[[], None]) -> Iterator[None]:
    """Does nothing in another thread, where Python can't handle signals."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    try:
        _stops.append(stop)
        for number in (signal.SIGTERM, signal.SIGINT):
            # None is a handler that was not set from Python, and could not be put back.
            if signal.getsignal(number) not in (_handle, signal.SIG_IGN, None):
                _previous[number] = signal.signal(number, _handle)
        yield
    finally:
        _stops.remove(stop)
        if not _stops:
            _restore()


def _handle(_number: int, _frame: object) -> None:
    # The second signal has its usual effect, so that a handler that hangs can't keep the process alive.
    _restore()
    for stop in _stops:
        stop()


def _restore() -> None:
    while _previous:
        number, handler = _previous.popitem()
        if signal.getsignal(number) is _handle:
            signal.signal(number, handler)


if hasattr(os, "register_at_fork"):
    # A process that a handler forks has no worker to stop, and would ignore terminate().
    os.register_at_fork(after_in_child=_restore)
