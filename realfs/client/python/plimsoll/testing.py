"""A broker and a worker for one test."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from typing import TYPE_CHECKING

from ._app.app import App
from ._errors import PlimsollError

if TYPE_CHECKING:
    from plimsoll_broker import Broker


@contextmanager
def running(app: App, *, concurrency: int = 4, work: bool = True) -> Iterator[Broker]:
    """Starts an empty broker, and lets the app use it. With `work`, a worker serves its queues in the background.

    It needs the package `plimsoll-broker`. The end of the block stops both, and removes the data.
    """
    try:
        from plimsoll_broker import Broker
    except ModuleNotFoundError:
        raise PlimsollError("a broker for tests needs the package plimsoll-broker; docs/install.md says how to get it") from None
    with ExitStack() as stack:
        broker = stack.enter_context(Broker())
        stack.callback(app._redirect, None)
        app._redirect(broker.address)
        app._set_up()
        if work:
            worker = app.worker(concurrency=concurrency)
            stack.callback(stack.enter_context(ThreadPoolExecutor(1)).submit(worker.run).result)
            stack.callback(worker.stop)
        yield broker
