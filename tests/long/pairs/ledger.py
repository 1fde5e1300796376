"""Compares what the clients were told with what the pair has."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence

from clients import Clients, read_committed
from machines import Failure
from plimsoll import Level
from writer import Answer, Writer, read_log


def none(what: str, offenders: Iterable[object]) -> list[str]:
    found = list(offenders)
    return [f"{len(found)} {what}, such as {found[:5]}"] if found else []


def exactly_once(what: str, acknowledged: Iterable[bytes], stored: Iterable[bytes]) -> list[str]:
    counts = Counter(stored)
    return (none(f"{what} are missing", (value for value in acknowledged if value not in counts))
            + none(f"{what} are there twice", (value for value, count in counts.items() if count > 1)))


def order_of(bill: bytes) -> bytes:
    return bill.partition(b"/")[0]


def answers(writers: Sequence[Writer], topic: str) -> list[Answer]:
    return [answer for writer in writers if writer.topic == topic for answer in writer.answers]


def expect(problems: list[str]) -> None:
    if problems:
        raise Failure("the ledger:\n  " + "\n  ".join(problems))


def check_round(addresses: str, writers: Sequence[Writer], since: float) -> list[str]:
    """What was answered since that moment is in its place."""
    problems = []
    for topic in ("replicated", "durable"):
        promised = [it for it in answers(writers, topic) if it.answered > since]
        log = read_log(addresses, topic, min((it.offset for it in promised), default=0)) if promised else {}
        misplaced = (it for it in promised if log.get(it.offset) != it.value)
        problems += none(f"messages of {topic} are not at their offsets", misplaced)
    return problems


def check_one_primary(writers: Sequence[Writer]) -> list[str]:
    """All answers REPLICATED fit one log: a publish that begins after another was answered gets a higher offset."""
    replicated = [it for it in answers(writers, "replicated") if it.level == Level.REPLICATED]
    by_offset = sorted(replicated, key=lambda it: it.offset)
    return none("pairs of answers show two primaries",
                ((one, other) for one, other in zip(by_offset, by_offset[1:], strict=False)
                 if one.offset == other.offset or other.answered < one.asked))


def unfinished(clients: Clients) -> list[str]:
    """What the consumers have still to do."""
    billed = set(map(order_of, clients.read))
    return (none("orders were not read as bills", set(clients.orders) - billed)
            + none("orders were not done by the share group", set(clients.orders) - set(clients.shared))
            + none("jobs were not done by the worker", set(clients.jobs) - set(clients.done)))


def check_all(addresses: str, writers: Sequence[Writer], clients: Clients) -> list[str]:
    billed = read_committed(addresses, "billed")
    problems = [
        *check_round(addresses, writers, 0),
        *check_one_primary(writers),
        *exactly_once("orders", clients.orders, read_committed(addresses, "orders")),
        *exactly_once("committed bills", clients.committed, billed),
        *exactly_once("billed orders", clients.orders, map(order_of, billed)),
        *exactly_once("bills that were read meanwhile", billed, clients.read),
        *none("bills were read, and are gone", set(clients.read) - set(billed)),
        *none("aborted bills are visible", set(clients.aborted) & {*billed, *clients.read}),
        *exactly_once("jobs", clients.jobs, read_log(addresses, "jobs").values()),
    ]
    for topic in ("replicated", "durable"):
        promised = [it.value for it in answers(writers, topic)]
        problems += exactly_once(f"messages of {topic}", promised, read_log(addresses, topic).values())
    return problems
