"""From the id of a job to its position, and back."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import TypeVar

from . import _arguments as check
from . import _jobs as jobs
from . import _partitions as partitions
from . import _requests as requests
from ._arguments import Omitted
from ._engine import Engine
from ._errors import Refused
from ._jobs import DoneJob, JobName, JobStep, Pending, Selection, Waiting
from ._position import Location
from ._protocol import Id
from ._steps import Steps

Entry = TypeVar("Entry", Waiting, Pending, DoneJob)
OFFSETS_AT_ONCE = 100
"""So many fit into the line of a request, however small the broker's limits are."""
JOBS_WITH_ONE_ID = 20
OPEN_STATES = frozenset({"scheduled", "blocked", "ready", "running", "retrying"})


# The clients name `Entry` in their own signatures.
def with_ids(engine: Engine, topic: str | None, listing: Steps[list[Entry]]) -> Steps[list[Entry]]:  # noqa: UP047
    """Adds the texts of their ids to a list, unless the user may not read the topic."""
    entries = yield from listing
    texts: dict[tuple[str | None, int], str] = {}
    for log in {entry._log for entry in entries}:
        offsets = [entry.offset for entry in entries if entry._log == log]
        for start in range(0, len(offsets), OFFSETS_AT_ONCE):
            try:
                found = yield from engine.ask(jobs.id_texts(log or topic, offsets[start : start + OFFSETS_AT_ONCE]))
            except Refused as refused:
                # The topic may also have grown since.
                if refused.code not in ("DENIED", "BAD_NAME"):
                    raise
                return entries
            texts.update(((log, offset), text) for offset, text in found)
    return [replace(entry, id_text=texts.get((entry._log, entry.offset))) for entry in entries]


def done(engine: Engine, topic: str | None, queue: str, max: int) -> Steps[list[DoneJob]]:
    return with_ids(engine, topic, _done(engine, topic, queue, max))


def _done(engine: Engine, topic: str | None, queue: str, max: int) -> Steps[list[DoneJob]]:
    found = yield from engine.ask(jobs.done(topic, queue, max))
    # Each partition has listed its own.
    found = sorted(found, key=lambda job: -job.at_ms)[:max]
    logs = yield from partitions.listed(engine, topic)
    if len(logs) == 1:
        return found
    names = {log.number: log.name for log in logs}
    return [replace(job, _log=names.get(job.partition)) for job in found]


def cancel(engine: Engine, topic: str | None, queue: str, named: Sequence[Location], id: Id | None) -> Steps[int]:
    if id is not None:
        named = yield from _positions(engine, topic, queue, id, bool(named))
    return sum((yield from engine.ask_each(jobs.cancel(topic, queue, named)))) if named or id is None else 0


def promote(engine: Engine, topic: str | None, queue: str, job: Location | None, id: Id | None) -> Steps[bool]:
    if id is not None:
        named = yield from _positions(engine, topic, queue, id, job is not None)
    elif job is not None:
        named = [job]
    else:
        raise TypeError("name the job by its position, or by id=")
    return any((yield from engine.ask_each([requests.promote(topic, queue, one) for one in named])))


def settle(
    engine: Engine, verb: str, topic: str | None, queue: str | None, selection: Selection, of_id: Id | Omitted
) -> Steps[int]:
    """Retries or discards dead letters."""
    if (id := check.narrowing("id", of_id, jobs.ALL_FAILED)) is None:
        return (yield from engine.ask(jobs.settle(verb, topic, queue, selection)))
    if any(part is not None for part in selection):
        raise ValueError("id= names the job alone; leave out jobs=, key= and text=")
    # Older jobs, and the later ones of a batch, are only found in the topic. This comes first, or it could find a retry
    # that has failed again meanwhile.
    steps = yield from _steps(engine, topic, id, search=False)
    count = 0
    # A letter has the text, also after its job was removed from the topic.
    if isinstance(check.publish_id(id), str):
        count = yield from engine.ask(jobs.settle_by_id_text(verb, topic, queue, str(id)))
    if count == 0 and not steps:
        steps = yield from _steps(engine, topic, id, search=True)
    failed = [it.position for it in steps if it.state == "failed" and not it.is_settled and queue in (None, it.queue)]
    if failed:
        count += yield from engine.ask(jobs.settle(verb, topic, queue, selection._replace(jobs=failed)))
    return count


def _steps(engine: Engine, topic: str | None, id: Id, search: bool) -> Steps[list[JobStep]]:
    return partitions.job(engine, topic, JobName(None, id, None, search, JOBS_WITH_ONE_ID))


def _positions(engine: Engine, topic: str | None, queue: str, id: Id, has_others: bool) -> Steps[list[Location]]:
    """Where the job with this id is in a queue now. A retry replaces the first message, and a batch has several."""
    if has_others:
        raise ValueError("both a position and id= are given; give only one of them")
    steps = yield from _steps(engine, topic, id, search=True)
    # A misspelt queue must not look like a job that is done.
    if not any(step.queue == queue for step in steps):
        yield from engine.ask(jobs.pending(topic, queue, 0, 1))
    return [step.position for step in steps if step.queue == queue and step.state in OPEN_STATES]
