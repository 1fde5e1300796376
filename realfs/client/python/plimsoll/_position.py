"""Where a message is in its topic, and how a request says so."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import NamedTuple

from . import _arguments as check


@dataclass(frozen=True, order=True)
class Position:
    """The name of a message or job in its topic. `str` gives `2:17`. A topic with one partition has partition 0."""

    partition: int
    offset: int

    def __post_init__(self) -> None:
        object.__setattr__(self, "partition", check.integer("partition", self.partition, 0, 2**32 - 1))
        object.__setattr__(self, "offset", check.integer("offset", self.offset))

    def __str__(self) -> str:
        return f"{self.partition}:{self.offset}"

    @classmethod
    def parse(cls, text: str) -> Position:
        """The reverse of `str`."""
        problem = check.wrong("a position", 'a text "<partition>:<offset>", such as "2:17"', text)
        if not isinstance(text, str):
            raise TypeError(problem)
        partition, _, offset = text.partition(":")
        if not (text.isascii() and partition.isdigit() and offset.isdigit()):
            raise ValueError(problem)
        return cls(int(partition), int(offset))


class Log(NamedTuple):
    """One log of a topic, as far as it is known.

    The partition alone is not always enough: after `shop` has grown, `shop.dead` has two logs for partition 0.
    """

    partition: int | None = None
    name: str | None = None

    def may_be(self, other: Log) -> bool:
        return all(mine is None or theirs is None or mine == theirs for mine, theirs in zip(self, other, strict=False))


class LogName(str):
    """A name that `partitions` has listed. It means one log, even if it is also the name of all dead letters."""

    __slots__ = ()


class Located:
    """A result that tells where a message is. Calls that take an offset take such a result too."""

    @property
    def position(self) -> Position:
        log, offset = self._locate()
        assert log.partition is not None, "only a bare offset has no partition"
        return Position(log.partition, offset)

    def _locate(self) -> tuple[Log, int]:
        raise NotImplementedError


Location = int | Position | Located


class Target(NamedTuple):
    """The offsets of one request. They are in one log."""

    log: Log
    offsets: tuple[int, ...]

    def words(self) -> list[str]:
        """Unlike a bare offset, a position stays valid if a topic with one partition has grown since."""
        uses_positions = self.log.name is None and self.log.partition is not None
        prefix = f"{self.log.partition}:" if uses_positions else ""
        return [f"{prefix}{offset}" for offset in self.offsets]


def locate(location: Location | str, argument: str = "offset") -> Target:
    """Also accepts an offset or a position as text, as they come from a command line."""
    if isinstance(location, str) and ":" in location:
        location = Position.parse(location)
    if isinstance(location, Position):
        return Target(Log(location.partition), (location.offset,))
    if isinstance(location, Located):
        log, offset = location._locate()
        return Target(log, (offset,))
    return Target(Log(), (check.integer(argument, location),))


def by_log(locations: Iterable[Location]) -> list[Target]:
    """A target for each log. Without locations there is one, which is empty."""
    offsets: dict[Log, list[int]] = {}
    for target in map(locate, locations):
        offsets.setdefault(target.log, []).extend(target.offsets)
    return [Target(log, tuple(found)) for log, found in offsets.items()] or [Target(Log(), ())]
