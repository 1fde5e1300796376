"""On whose behalf a call runs.

`wait_for(client.force(), 5)` and `to_thread(client.force)` run the method in another task or thread. Only the lookup of the method happens
in the caller's own, so that is where the caller is recorded, in context variables that the other task or thread inherits.
"""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable
from contextvars import ContextVar, copy_context
from functools import wraps
from typing import Any
from weakref import ref

PUBLISHER: ContextVar[Callable[[], object]] = ContextVar("plimsoll_publisher", default=lambda: None)
FORCER: ContextVar[Callable[[], object]] = ContextVar("plimsoll_forcer", default=lambda: None)
TRACKED = {"publish": PUBLISHER, "publish_batch": PUBLISHER, "publish_all": PUBLISHER, "force": FORCER}


def current() -> object:
    """The running task, or else the thread."""
    try:
        return asyncio.current_task() or threading.current_thread()
    except RuntimeError:
        return threading.current_thread()


def record(method: str) -> object:
    caller = current()
    TRACKED[method].set(ref(caller))
    return caller


def bind_context(method: Callable[..., object]) -> Callable[..., object]:
    """Unlike `to_thread`, an executor or a new thread does not inherit the context."""
    context = copy_context()

    @wraps(method)
    def bound(*args: Any, **kwargs: Any) -> object:
        return context.copy().run(method, *args, **kwargs)

    return bound
