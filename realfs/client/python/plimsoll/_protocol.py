"""Requests as bytes, and replies from bytes, without a socket. docs/protocol.md describes both."""

from __future__ import annotations

from collections import deque
from collections.abc import Generator, Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import Callable, Generic, TypeVar, Union
from urllib.parse import quote_from_bytes, unquote_to_bytes

from ._errors import ConnectionLost, PlimsollError, Refused

T = TypeVar("T")
Text = Union[str, bytes]


class Level(IntEnum):
    """How safe a message is. Each level includes those before it."""

    ACCEPTED = 1
    """The broker has it in memory."""
    WRITTEN = 2
    """The operating system has it. It survives a crash of the broker."""
    DURABLE = 3
    """It was forced to the device. It survives a power loss."""
    REPLICATED = 4
    """Enough copies on other disks have forced it. It survives the loss of a disk. Only a broker with copies can do this."""


@dataclass(frozen=True)
class Published:
    """A message was stored. Of a batch, `offset` is that of the first message."""

    offset: int
    level: Level


@dataclass(frozen=True)
class Publication:
    """A message to publish. Text is sent as UTF-8."""

    value: Text
    key: Text | None = None
    headers: Sequence[tuple[str, Text]] = ()
    sent_ms: int | None = None


@dataclass(frozen=True)
class Message:
    """A message that was delivered."""

    offset: int
    value: bytes
    time_ms: int
    """When the broker accepted it, milliseconds since 1970."""
    key: bytes | None = None
    headers: tuple[tuple[str, bytes], ...] = ()
    sent_ms: int | None = None
    id: tuple[int, int] | None = None
    deliveries: int | None = None
    """How often a work queue has delivered it, this time included."""


@dataclass(frozen=True)
class Gap:
    """The messages from `first` up to, but not including, `next` were removed before they were read."""

    first: int
    next: int


class Buffer:
    """Received bytes. Its methods are generators, which yield when they need more bytes."""

    def __init__(self) -> None:
        self._data = bytearray()
        self._at = 0

    def feed(self, data: bytes) -> None:
        """Appends received bytes."""
        if self._at == len(self._data):
            self._data, self._at = bytearray(), 0
        self._data += data

    def line(self) -> Generator[None, None, bytes]:
        """The next line, without its end."""
        searched = 0
        while True:
            end = self._data.find(b"\n", self._at + searched)
            if end >= 0:
                line = bytes(self._data[self._at : end])
                self._at = end + 1
                return line
            searched = len(self._data) - self._at
            yield

    def take(self, count: int) -> Generator[None, None, bytes]:
        """So many bytes, behind which a line ends."""
        while len(self._data) - self._at <= count:
            yield
        taken = bytes(self._data[self._at : self._at + count])
        self._at += count + 1
        return taken


@dataclass(frozen=True)
class Request(Generic[T]):
    """A request, and how its reply is read."""

    data: bytes
    read: Callable[[Buffer], Generator[None, None, T]]
    wait_ms: int = 0
    """How long the broker may wait before it replies."""


def as_bytes(text: Text) -> bytes:
    return text.encode() if isinstance(text, str) else text


def _line(verb: str, topic: str | None, words: Sequence[object]) -> bytes:
    parts = [verb, *([f"@{topic}"] if topic is not None else []), *map(str, words)]
    if any(not part or any(letter <= " " or letter == "\x7f" for letter in part) for part in parts):
        raise ValueError(f"a name is empty or has a space: {parts}")
    return " ".join(parts).encode() + b"\n"


def _reply(line: bytes, start: str) -> str:
    """What follows `start` in a reply."""
    text = line.decode("utf-8", "replace")
    if text.startswith(start):
        return text[len(start) :]
    if text.startswith("ERR "):
        code, _, sentence = text[4:].partition(" ")
        raise Refused(code, sentence)
    raise PlimsollError(f"not understood: expected {start.strip()}, got {text[:80]!r}; is this a Plimsoll broker?")


def ask(verb: str, topic: str | None, words: Sequence[object], start: str, read: Callable[[str], T]) -> Request[T]:
    """A request whose reply is one line."""

    def reply(buffer: Buffer) -> Generator[None, None, T]:
        line = yield from buffer.line()
        return read(_reply(line, start))

    return Request(_line(verb, topic, words), reply)


def fields(text: str) -> dict[str, str]:
    """The `name=value` words of a line."""
    return dict(word.split("=", 1) for word in text.split(" ") if "=" in word)


def ask_list(verb: str, topic: str | None, words: Sequence[object], start: str) -> Request[list[dict[str, str]]]:
    """A request whose reply is a list of lines with fields."""

    def reply(buffer: Buffer) -> Generator[None, None, list[dict[str, str]]]:
        found: list[dict[str, str]] = []
        while True:
            line = yield from buffer.line()
            if line.startswith(b"END "):
                return found
            found.append(fields(_reply(line, start)))

    return Request(_line(verb, topic, words), reply)


def ask_messages(verb: str, topic: str | None, words: Sequence[object], wait_ms: int) -> Request[list[Message | Gap]]:
    """A request whose reply has messages."""

    def reply(buffer: Buffer) -> Generator[None, None, list[Message | Gap]]:
        found: list[Message | Gap] = []
        while True:
            line = yield from buffer.line()
            if line.startswith(b"END "):
                return found
            if line.startswith(b"GAP "):
                first, end = line[4:].split(b" ")
                found.append(Gap(int(first), int(end)))
                continue
            words = _reply(line, "MSGX ").split(" ")
            value = yield from buffer.take(int(words[1]))
            found.append(_message(int(words[0]), value, words[2:]))

    return Request(_line(verb, topic, [*words, "META"]), reply, wait_ms)


def _message(offset: int, value: bytes, words: Sequence[str]) -> Message:
    pairs = [word.split("=", 1) for word in words]
    known = dict(pairs)
    producer, _, sequence = known.get("id", "").partition(":")
    return Message(
        offset,
        value,
        int(known["time"]),
        unquote_to_bytes(known["key"]) if "key" in known else None,
        tuple((name[2:], unquote_to_bytes(text)) for name, text in pairs if name.startswith("h.")),
        int(known["sent"]) if "sent" in known else None,
        (int(producer), int(sequence)) if producer else None,
        int(known["deliveries"]) if "deliveries" in known else None,
    )


def _attributes(message: Publication) -> list[str]:
    words = []
    if message.key is not None:
        words.append("key=" + quote_from_bytes(as_bytes(message.key), safe=""))
    if message.sent_ms is not None:
        words.append(f"sent={message.sent_ms}")
    words += [f"h.{name}=" + quote_from_bytes(as_bytes(value), safe="") for name, value in message.headers]
    return words


def publish(topic: str | None, level: Level, message: Publication, id: tuple[int, int] | None) -> Request[Published]:
    """Publishes one message."""
    value = as_bytes(message.value)
    words = [level.name, len(value), *_attributes(message), *_id(id)]
    return Request(_line("PUBN", topic, words) + value + b"\n", published)


def publish_batch(topic: str | None, level: Level, messages: Sequence[Publication], id: tuple[int, int] | None) -> Request[Published]:
    """Publishes messages of which all are stored or none."""
    body = bytearray()
    for message in messages:
        for part in (" ".join(_attributes(message)).encode(), as_bytes(message.value)):
            body += len(part).to_bytes(4, "big") + part
    words = [level.name, len(messages), len(body), *_id(id), "META"]
    return Request(_line("PUBB", topic, words) + bytes(body) + b"\n", published)


def _id(id: tuple[int, int] | None) -> list[str]:
    return [] if id is None else [f"id={id[0]}:{id[1]}"]


def published(buffer: Buffer) -> Generator[None, None, Published]:
    """The reply to a publish."""
    line = yield from buffer.line()
    return Published(*number_and_level(_reply(line, "OK ")))


def number_and_level(text: str) -> tuple[int, Level]:
    """What a reply tells that names a level."""
    number, level = text.split(" ")[:2]
    # A newer broker may have more levels. It succeeds only if at least the level was reached that was asked for.
    return int(number), Level[level] if level in Level.__members__ else Level.DURABLE


class Window:
    """Publishes whose replies have not come, oldest first."""

    TEMPORARY = frozenset({"QUEUE_FULL", "OVER_MEMORY", "STARTING"})

    def __init__(self, have_ids: bool) -> None:
        self._have_ids = have_ids
        self._pending: deque[bytes] = deque()
        self._unsent = bytearray()

    def __len__(self) -> int:
        return len(self._pending)

    def add(self, request: Request[Published]) -> None:
        self._pending.append(request.data)
        self._unsent += request.data

    def awaits_reply(self) -> bool:
        """Whether a publish was sent and not answered."""
        return sum(map(len, self._pending)) > len(self._unsent)

    def unsent(self) -> bytes:
        """What is to be sent now."""
        unsent, self._unsent = bytes(self._unsent), bytearray()
        return unsent

    def answered(self, outcome: Published | Refused) -> Published | Refused | None:
        """The oldest publish was answered. `None`: it must be sent again, after a pause."""
        data = self._pending.popleft()
        if isinstance(outcome, Refused) and outcome.code in self.TEMPORARY:
            self._pending.append(data)
            self._unsent += data
            return None
        return outcome

    def lost(self, error: ConnectionLost) -> list[ConnectionLost]:
        """The connection is lost. With ids everything is sent again, and the broker stores it once.

        Otherwise nobody knows what was stored.
        """
        if self._have_ids:
            self._unsent = bytearray(b"".join(self._pending))
            return []
        unknown = [error] * len(self._pending)
        self._pending.clear()
        self._unsent.clear()
        return unknown
