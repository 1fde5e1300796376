"""How a job is settled: the request for each end of a handler, and what to do if the broker refuses it."""

from __future__ import annotations

import traceback
from pathlib import Path
from typing import Any, NamedTuple

from .. import _requests as requests
from .._errors import Refused
from .._protocol import Message, Request
from .._transaction import Transaction, commit
from .sources import Source
from .taking import Terms

FIRST_RETRY_MS = 1000
LONGEST_RETRY_MS = 60_000
SUMMARY_BYTES = 400
PACKAGE = str(Path(__file__).parents[1])


class Confirm(NamedTuple):
    result: bytes | None
    publishes: Transaction | None
    """Safe to repeat without an id, because the broker publishes only while this worker holds the job (P21)."""


class Abort(NamedTuple):
    reason: str


class Rejection(NamedTuple):
    reason: str


class Release(NamedTuple):
    delay_ms: int
    pause_key: bool


type Outcome = Confirm | Abort | Rejection | Release


def request_for(source: Source, job: Message, terms: Terms, outcome: Outcome) -> Request[Any]:
    topic, queue = source.topic, source.queue
    match outcome:
        case Confirm(result, None):
            return requests.confirm_delivered(topic, queue, [job], result)
        case Confirm(result, Transaction() as publishes):
            return commit(publishes.copy().confirm(queue, job, topic=topic, result=result), None)
        case Abort(reason):
            return requests.abort(topic, queue, job, _retry_delay_ms(job, terms), reason)
        case Rejection(reason):
            return requests.reject(topic, queue, job, reason)
        case Release(delay_ms, pause_key):
            return requests.release(topic, queue, job, delay_ms, pause_key)
    raise AssertionError(outcome)


def fallback(outcome: Outcome, refused: Refused) -> Outcome | None:
    """What to try after a refusal that a repetition would meet again."""
    match outcome:
        case Confirm() if refused.cause == "result-too-large":
            # The broker has made the job a dead letter.
            return None
        case Confirm(bytes() as result, publishes) if refused.code == "LINE_TOO_LONG" and len(result) <= requests.RESULT_BYTES_MAX:
            # This broker takes only smaller messages, so the result counts as too large.
            return Confirm(bytes(requests.RESULT_BYTES_MAX + 1), publishes)
        case Confirm():
            return Abort(f"the broker has refused the results: {refused}")
        case Release(delay_ms, pause_key):
            # The queue does not go by keys, or the broker allows no such delay.
            return Release(delay_ms, pause_key=False) if pause_key else Abort(str(refused))
        case Rejection(reason):
            # The job is a dead letter already.
            return Abort(reason)
    return None


def describe(error: BaseException) -> str:
    """The exception first, because lists show one line. Then as much of the traceback's end as the broker keeps."""
    summary = _encoded(traceback.format_exception_only(type(error), error)).strip()[:SUMMARY_BYTES]
    own = [frame for frame in traceback.extract_tb(error.__traceback__) if not frame.filename.startswith(PACKAGE)]
    frames = _encoded(traceback.format_list(own)).rstrip()
    return (summary + b"\n" + frames[len(summary) + 1 - requests.REASON_BYTES :]).decode(errors="ignore").rstrip()


def _encoded(lines: list[str]) -> bytes:
    return "".join(lines).encode(errors="backslashreplace")


def _retry_delay_ms(job: Message, terms: Terms) -> int:
    """0 leaves it to the queue. But one without `retry-ms` would deliver a failing job again at once, in a hot loop."""
    if terms.retry_ms > 0:
        return 0
    doublings = min((job.deliveries or 1) - 1, 16)
    return min(FIRST_RETRY_MS << doublings, LONGEST_RETRY_MS)
