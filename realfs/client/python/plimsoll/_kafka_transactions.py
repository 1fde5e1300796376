"""Lists and aborts the open transactions of Kafka's producers."""

from __future__ import annotations

from collections.abc import Generator
from dataclasses import dataclass, field

from . import _arguments as check
from ._protocol import Buffer, Request, ask, fields, reply_after


@dataclass(frozen=True)
class KafkaTransactionPartition:
    """A partition to which a `KafkaTransaction` writes."""

    topic: str
    partition: int
    first_offset: int | None
    """Readers wait at this offset until the transaction ends. `None`: it has no record here yet."""


@dataclass(frozen=True)
class KafkaTransaction:
    """A transaction that has not ended. Topics and groups that the user may not see are left out."""

    id: str
    """The producer's `transactional.id`."""
    serial: int
    """Tells it from the other transactions of this id."""
    state: str
    """`open`, or `committing` or `aborting` while the broker stores its end."""
    age_ms: int
    timeout_ms: int
    partitions: list[KafkaTransactionPartition] = field(default_factory=list)
    groups: list[str] = field(default_factory=list)
    """The groups whose offsets it commits, without the prefix `kafka:`."""


def list_open() -> Request[list[KafkaTransaction]]:
    def reply(buffer: Buffer) -> Generator[None, None, list[KafkaTransaction]]:
        found: list[KafkaTransaction] = []
        while not (line := (yield from buffer.line())).startswith(b"END "):
            _add_line(found, line)
        return found

    return Request(b"KAFKATXNS\n", reply)


def _add_line(found: list[KafkaTransaction], line: bytes) -> None:
    if found and line.startswith(b"RECORDS "):
        row = fields(reply_after(line, "RECORDS "))
        first_offset = None if row["first"] == "-" else int(row["first"])
        found[-1].partitions.append(KafkaTransactionPartition(row["topic"], int(row["partition"]), first_offset))
    elif found and line.startswith(b"OFFSETS "):
        found[-1].groups.append(fields(reply_after(line, "OFFSETS "))["group"])
    else:
        row = fields(reply_after(line, "KAFKATXN "))
        age_ms, timeout_ms = int(row["ageMs"]), int(row["timeoutMs"])
        found.append(KafkaTransaction(row["id"], int(row["serial"]), row["state"], age_ms, timeout_ms))


def abort(id: str, serial: int | None) -> Request[bool]:
    words: list[object] = [check.escaped(check.transactional_id(id))]
    if serial is not None:
        words.append(check.integer("serial", serial))
    return ask("KAFKAABORT", None, words, "KAFKAABORTED ", lambda text: text.startswith("1"))
