"""What a worker's handler and its worker tell each other while a job runs."""

from __future__ import annotations

from contextvars import ContextVar
from dataclasses import dataclass

from . import _arguments as check
from ._protocol import Text


@dataclass
class RunState:
    is_lost: bool = False
    progress: str | None = None
    result: bytes | None = None


current_run: ContextVar[RunState] = ContextVar("plimsoll_run")


def should_stop() -> bool:
    """In a worker's handler: whether the worker no longer has the job, because of the queue's timeout or a lost lease.

    The handler's result is ignored then. A thread can't be stopped, so a handler that may take long should ask this now
    and then, and return.
    """
    run = current_run.get(None)
    return run is not None and run.is_lost


def set_progress(text: str) -> None:
    """In a worker's handler: tells how far the job is, such as "3 of 10". The worker sends the latest text within 0.1 s."""
    if not isinstance(text, str):
        raise TypeError(check.wrong("text", "a str, such as '3 of 10'", text))
    _run("set_progress").progress = text


def set_result(result: Text) -> None:
    """In a worker's handler: sets what the confirmation stores if the handler succeeds.

    A queue without `keep_results_ms` ignores it. A result of over 256 KiB makes the job a dead letter.
    """
    _run("set_result").result = check.data("result", result)


def _run(function: str) -> RunState:
    if (run := current_run.get(None)) is None:
        raise RuntimeError(f"{function} works only in a worker's handler; start a thread of your own with contextvars.copy_context().run")
    return run
