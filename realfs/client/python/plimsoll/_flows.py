"""Flows: a follow-up job that the broker publishes when a set of jobs is done (P32)."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Literal
from urllib.parse import unquote_to_bytes

from . import _arguments as check
from ._engine import Engine
from ._position import Position
from ._protocol import Headers, Request, Text, ask_list, fields, stored_job_words
from ._steps import Steps

OnFailure = Literal["wait", "continue"]
FlowState = Literal["open", "running", "failed", "done", "cancelled"]
JobSelection = Literal["all", "unfinished", "done", "failed"]


@dataclass(frozen=True)
class FlowJob:
    """A job of a flow."""

    topic: str
    position: Position
    queue: str
    state: str
    """`unfinished`, `done`, or how it has failed: `dead-letter`, `cancelled`, `replaced`, `removed`, `skipped` or `queue-deleted`."""
    result: bytes | None = None
    """From `flow_results`, if its queue has kept one."""
    id_text: str | None = None
    """The text of its id. It comes with the result."""


@dataclass(frozen=True)
class Flow:
    """A flow, as the broker has it."""

    name: str
    topic: str
    """That of its follow-up."""
    state: str
    """`open`, `running`, `failed`, `done` or `cancelled`."""
    closed: bool
    on_failure: str
    unfinished: int
    done: int
    failed: int
    """How many of its jobs have ended without a confirmation, and were not retried."""
    failed_job: FlowJob | None
    """One of those."""
    opened: datetime
    ended: datetime | None
    follow_up: Position | None
    problem: str | None
    """What holds it up apart from its jobs, for people."""
    changed: bool
    """Whether the call that returned this has changed it."""


def define(
    name: str, value: Text, *, topic: str, on_failure: OnFailure, queues: Sequence[str], priority: int, key: Text | None, headers: Headers
) -> Request[list[Flow]]:
    if on_failure not in ("wait", "continue"):
        raise ValueError(check.wrong("on_failure", '"wait" or "continue"', on_failure))
    named = [f"queue={_escaped('queues', queue)}" for queue in check.items("queues", "a list of names", queues)]
    job = stored_job_words(value, priority=priority, key=key, headers=headers)
    return _repeatable("FLOW", name, "open", f"@{_escaped('topic', topic)}", f"on-failure={on_failure}", *named, *job)


def close(name: str, *, anyway: bool) -> Request[list[Flow]]:
    return _repeatable("FLOW", name, "close", *(["anyway"] if anyway else []))


def cancel(name: str) -> Request[list[Flow]]:
    return _repeatable("FLOWCANCEL", name)


def show(name: str) -> Request[list[Flow]]:
    return _repeatable("FLOW", name, "show")


def delete(name: str) -> Request[list[Flow]]:
    return ask_list("FLOW", None, [_escaped("name", name), "delete"], "FLOW ", _flow)


def listed(engine: Engine, state: FlowState | None) -> Steps[list[Flow]]:
    found: list[Flow] = []
    only, after = [] if state is None else [f"state={check.word('state', state)}"], list[str]()
    while page := (yield from engine.ask(ask_list("FLOWS", None, [*only, *after], "FLOW ", _flow))):
        found += page
        after = [f"after={check.escaped(page[-1].name)}"]
    return found


def jobs(engine: Engine, name: str, which: JobSelection | Literal["results"]) -> Steps[list[FlowJob]]:
    found: list[FlowJob] = []
    words, after = [_escaped("name", name), check.word("state", which)], list[str]()
    while page := (yield from engine.ask(ask_list("FLOWJOBS", None, [*words, *after], "FLOWJOB ", _job_and_cursor))):
        found += [job for job, _ in page]
        after = [f"after={page[-1][1]}"]
    return found


def _repeatable(verb: str, name: str, *words: str) -> Request[list[Flow]]:
    """Done twice it has the same effect, so after a lost connection it is sent again, as a publish with an id is."""
    return replace(ask_list(verb, None, [_escaped("name", name), *words], "FLOW ", _flow), has_id=True)


def _escaped(argument: str, name: object) -> str:
    return check.escaped(check.name(argument, name))


def _time(ms: str) -> datetime:
    return datetime.fromtimestamp(int(ms) / 1000, UTC)


def _flow(text: str) -> Flow:
    row = fields(text)
    failed_job = None
    if "failedJob" in row:
        failed_job = FlowJob(row["failedTopic"], Position.parse(row["failedJob"]), row["failedQueue"], row["failedState"])
    return Flow(
        name=row["name"],
        topic=row["topic"],
        state=row["state"],
        closed=row["closed"] == "yes",
        on_failure=row["on-failure"],
        unfinished=int(row["unfinished"]),
        done=int(row["done"]),
        failed=int(row["failed"]),
        failed_job=failed_job,
        opened=_time(row["opened"]),
        ended=_time(row["ended"]) if "ended" in row else None,
        follow_up=Position.parse(row["job"]) if "job" in row else None,
        problem=row.get("problem"),
        changed=row.get("changed") == "yes",
    )


def _job_and_cursor(text: str) -> tuple[FlowJob, str]:
    before, has_result, after = text.partition(" result=")
    row, result = fields(before), unquote_to_bytes(after.partition(" ")[0]) if has_result else None
    return FlowJob(row["topic"], Position.parse(row["job"]), row["queue"], row["state"], result, row.get("idText")), row["cursor"]
