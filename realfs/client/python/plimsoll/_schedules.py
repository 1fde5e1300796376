"""Schedules: jobs that the broker publishes at the times of a cron pattern (P27)."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import UTC, datetime, tzinfo
from typing import Literal
from urllib.parse import quote_from_bytes, unquote_to_bytes

from . import _arguments as check
from ._engine import Engine
from ._position import Position
from ._protocol import Headers, Published, Request, Text, ask, ask_list, fields, published, stored_job_words
from ._steps import Steps

Overlap = Literal["allow", "skip"]


@dataclass(frozen=True)
class Schedule:
    """A schedule, as the broker has it."""

    topic: str
    name: str
    cron: str
    zone: str
    overlap: str
    priority: int
    value: bytes | None
    """`None`: the user may neither consume nor manage the topic. The key and the headers are then left out too."""
    key: bytes | None
    headers: tuple[tuple[str, bytes], ...]
    paused: bool
    next: tuple[datetime, ...]
    """Its next three runs, as the clocks of its zone show them."""
    last: datetime | None
    """The time of the latest run that was published, apart from those of `run_schedule`."""
    job: Position | None
    """Its latest job."""
    skipped: int
    """How many runs were left out since that job, because it was unfinished."""
    problem: str | None
    """Why it does not run as its pattern says, for people."""
    changed: bool
    """Whether the call that returned this has changed it."""


def define(
    topic: str | None,
    name: str,
    value: Text,
    *,
    cron: str,
    zone: str | tzinfo,
    overlap: Overlap,
    priority: int,
    key: Text | None,
    headers: Headers,
) -> Request[list[Schedule]]:
    if overlap not in ("allow", "skip"):
        raise ValueError(check.wrong("overlap", '"allow" or "skip"', overlap))
    if not isinstance(cron, str):
        raise TypeError(check.wrong("cron", 'a pattern such as "0 3 * * *"', cron))
    # The text of a ZoneInfo is its name.
    timing = [f"cron={quote_from_bytes(cron.encode(), safe='')}", f"zone={quote_from_bytes(check.name('zone', zone).encode(), safe='')}"]
    job = stored_job_words(value, priority=priority, key=key, headers=headers)
    return _repeatable(_change(topic, name, "set", f"overlap={overlap}", *timing, *job))


def pause(topic: str | None, name: str) -> Request[list[Schedule]]:
    return _repeatable(_change(topic, name, "pause"))


def resume(topic: str | None, name: str) -> Request[list[Schedule]]:
    return _repeatable(_change(topic, name, "resume"))


def delete(topic: str | None, name: str) -> Request[list[Schedule]]:
    return _change(topic, name, "delete")


def run(topic: str | None, name: str) -> Request[Published]:
    return ask("SCHEDULE", topic, [_name(name), "run"], "OK ", published)


def listed(engine: Engine, topic: str | None) -> Steps[list[Schedule]]:
    found: list[Schedule] = []
    after: list[str] = []
    while page := (yield from engine.ask(ask_list("SCHEDULES", topic, after, "SCHEDULE ", _schedule))):
        found += page
        after = [f"afterTopic={check.escaped(page[-1].topic)}", f"after={check.escaped(page[-1].name)}"]
    return found


def _change(topic: str | None, name: str, *words: str) -> Request[list[Schedule]]:
    return ask_list("SCHEDULE", topic, [_name(name), *words], "SCHEDULE ", _schedule)


def _repeatable(request: Request[list[Schedule]]) -> Request[list[Schedule]]:
    """Done twice it has the same effect, so after a lost connection it is sent again, as a publish with an id is."""
    return replace(request, has_id=True)


def _name(name: str) -> str:
    return check.escaped(check.name("name", name))


def _schedule(text: str) -> Schedule:
    row = fields(text)
    pairs = [word.partition("=")[::2] for word in text.split(" ")]
    raw = {name: unquote_to_bytes(value) for name, value in pairs}
    headers = [(unquote_to_bytes(name[2:]), unquote_to_bytes(value)) for name, value in pairs if name.startswith("h.")]
    return Schedule(
        topic=row["topic"],
        name=row["name"],
        cron=row["cron"],
        zone=row["zone"],
        overlap=row["overlap"],
        priority=int(row["priority"]),
        value=raw.get("value"),
        key=raw.get("key"),
        headers=tuple((name.decode("utf-8", "surrogateescape"), value) for name, value in headers),
        paused=row["paused"] == "yes",
        next=tuple(datetime.fromisoformat(local) for local in row.get("nextLocal", "").split(",") if local),
        last=datetime.fromtimestamp(int(row["last"]) / 1000, UTC) if "last" in row else None,
        job=Position.parse(row["job"]) if "job" in row else None,
        skipped=int(row["skipped"]),
        problem=row.get("problem"),
        changed=row.get("changed") == "yes",
    )
