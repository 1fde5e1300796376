"""Requests as bytes, and replies from bytes, without a socket. docs/protocol.md describes both."""

from __future__ import annotations

from collections.abc import Generator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from enum import IntEnum
from typing import Any, Callable, ClassVar, Generic, NamedTuple, TypeVar, Union
from urllib.parse import quote_from_bytes, unquote, unquote_to_bytes

from . import _arguments as check
from ._arguments import Null
from ._errors import PlimsollError, Refused
from ._position import Located, Log, Position, Target

T = TypeVar("T")
Text = Union[str, bytes]
Value = Union[Text, Null]
Headers = Union[Mapping[str, Value], Sequence[tuple[Text, Value]]]
Id = Union[tuple[int, int], str]
Delay = Union[float, timedelta]
TEMPORARY = frozenset({"QUEUE_FULL", "OVER_MEMORY", "STARTING"})
"""After these refusals, the same request can succeed later."""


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


_LEVELS = dict(Level.__members__)


@dataclass(frozen=True)
class Published(Located):
    """A message was stored. Of a batch, `offset` is that of the first message."""

    offset: int
    level: Level
    duplicate: bool = field(default=False, compare=False)
    """The topic already had this id: nothing new was stored, and `offset` is the earlier one."""
    partition: int = field(default=0, kw_only=True)
    degraded: ClassVar[bool] = False
    """Always false, because the broker refuses a level that it can't reach."""

    def _locate(self) -> tuple[Log, int]:
        return Log(self.partition), self.offset


@dataclass(frozen=True)
class Publication:
    """A message to publish. Text is sent as UTF-8."""

    value: Value
    key: Text | None = None
    headers: Headers = ()
    sent_ms: int | None = None
    delay: Delay | None = None
    """A work queue delivers it so many seconds after the broker has accepted it."""
    at: datetime | None = None
    """A work queue delivers it at this time, which needs a time zone."""
    id: Id | None = None
    """For `publish_all`. A batch has one id for all of its messages."""
    priority: int = 0
    """In a topic with priorities, work queues deliver the highest first. The messages of a batch have the same."""
    flow: str | None = None
    """The flow whose follow-up waits for this job. The messages of a batch have the same."""


@dataclass(frozen=True)
class Message(Located):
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
    is_null: bool = field(default=False, repr=False)
    """The value is null, and not only empty."""
    null_headers: tuple[int, ...] = field(default=(), repr=False)
    """The indexes of the headers whose values are null."""
    partition: int = field(default=0, repr=False)
    _log: str | None = field(default=None, repr=False, compare=False)
    id_text: str | None = field(default=None, repr=False, compare=False)
    """The text that was its id, such as `order-77`, up to 255 bytes. A dead letter and a retry keep it."""

    def _locate(self) -> tuple[Log, int]:
        return Log(self.partition, self._log), self.offset

    @property
    def flow(self) -> str | None:
        """The name of the flow to which this job belongs, or whose follow-up it is."""
        name = dict(self.headers).get("plimsoll-flow")
        return None if name is None else name.decode("utf-8", "surrogateescape")

    @property
    def failed_job(self) -> Position | None:
        """If this is a dead letter: the position that its job has in the job's own topic."""
        offset = dict(self.headers).get("dead-offset", b"")
        return Position(self.partition, int(offset)) if offset.isdigit() else None


@dataclass(frozen=True)
class Gap(Located):
    """The messages from `first` up to, but not including, `next` were removed before they were read.

    Its `position` is that of the last of them, so `ack` takes a gap as it takes a message.
    """

    first: int
    next: int
    partition: int = field(default=0, repr=False)
    _log: str | None = field(default=None, repr=False, compare=False)

    def _locate(self) -> tuple[Log, int]:
        return Log(self.partition, self._log), self.next - 1


class Group(NamedTuple):
    """A group or a work queue."""

    topic: str
    name: str


class Buffer:
    """Received bytes. Its methods are generators, which yield when they need more bytes."""

    def __init__(self) -> None:
        self._data = bytearray()
        self._at = 0

    def unread(self) -> bytes:
        return bytes(self._data[self._at :])

    def feed(self, data: bytes) -> None:
        """Appends received bytes."""
        del self._data[: self._at]
        self._at = 0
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
    level: Level | None = None
    """The level that a FORCE names."""
    has_id: bool = False
    group: Group | None = None
    target: Target = Target(Log(), ())
    """The messages that it names."""
    parts: tuple[Request[Any], ...] | None = None
    """Those of a transaction. Its `group` is the first one that they name."""

    @property
    def verb(self) -> bytes:
        return self.data.partition(b" ")[0]

    def naming(self, target: Target) -> Request[T]:
        return replace(self, target=target)


def level_word(level: Level | None) -> str:
    """The word that asks for a level, or for the broker's default."""
    return "DEFAULT" if level is None else as_level(level).name


def as_level(level: object) -> Level:
    if isinstance(level, Level):
        return level
    if isinstance(level, str) and level.upper() in Level.__members__:
        return Level[level.upper()]
    raise (ValueError if isinstance(level, str) else TypeError)(check.wrong("level", "a Level, such as Level.DURABLE", level))


def topic_name(topic: str | None) -> str:
    return "default" if topic is None else check.name("topic", check.formatted(topic))


def request_line(verb: str, topic: str | None, words: Sequence[object]) -> bytes:
    """The caller has checked the words."""
    parts = [verb, *([f"@{check.escaped(topic_name(topic))}"] if topic is not None else []), *map(str, words)]
    return " ".join(parts).encode() + b"\n"


def reply_after(line: bytes, start: str) -> str:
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
        return read(reply_after(line, start))

    return Request(request_line(verb, topic, words), reply)


def fields(text: str) -> dict[str, str]:
    """The `name=value` words of a line, with the values decoded."""
    pairs = (word.split("=", 1) for word in text.split(" ") if "=" in word)
    return {name: unquote(value) for name, value in pairs}


def partition_in(text: str) -> int:
    """The line of a topic with one partition names none."""
    return int(fields(text).get("partition", 0))


def ask_list(verb: str, topic: str | None, words: Sequence[object], start: str, read: Callable[[str], T]) -> Request[list[T]]:
    """A request whose reply is a list of lines."""

    def reply(buffer: Buffer) -> Generator[None, None, list[T]]:
        found: list[T] = []
        while True:
            line = yield from buffer.line()
            if line.startswith(b"END "):
                return found
            found.append(read(reply_after(line, start)))

    return Request(request_line(verb, topic, words), reply)


def ask_messages(verb: str, topic: str | None, words: Sequence[object], wait_ms: int) -> Request[list[Message | Gap]]:
    """A request whose reply has messages."""

    def reply(buffer: Buffer) -> Generator[None, None, list[Message | Gap]]:
        _, found = yield from read_messages(buffer, topic_name(topic))
        return found

    return Request(request_line(verb, topic, words), reply, wait_ms)


def read_messages(buffer: Buffer, topic: str | None) -> Generator[None, None, tuple[dict[str, str], list[Message | Gap]]]:
    """Also returns the fields of the last FROM line. Without a `topic` it is the reply to TAKE, which always has one."""
    origin: dict[str, str] = {}
    found: list[Message | Gap] = []
    partition, log = 0, None if topic is None else _only_log(topic)
    while True:
        line = yield from buffer.line()
        if line.startswith(b"END "):
            return origin, found
        if line.startswith(b"FROM "):
            text = reply_after(line, "FROM ")
            origin, log = fields(text), unquote(text.partition(" ")[0])
            partition = int(origin.get("partition", 0))
            if topic is None and "#" not in log:
                log = _only_log(log)
        elif line.startswith(b"GAP "):
            first, end = line[4:].split(b" ")
            found.append(Gap(int(first), int(end), partition, log))
        else:
            words = reply_after(line, "MSGX ").split(" ")
            value = yield from buffer.take(int(words[1]))
            found.append(_message(partition, log, int(words[0]), value, words[2:]))


def pipelined(requests: Sequence[Request[T]]) -> Request[list[T | Refused]]:
    """Several requests in one write. Each has its own outcome."""

    def reply(buffer: Buffer) -> Generator[None, None, list[T | Refused]]:
        outcomes: list[T | Refused] = []
        for request in requests:
            try:
                outcomes.append((yield from request.read(buffer)))
            except Refused as refused:
                outcomes.append(refused)
        return outcomes

    return Request(b"".join([request.data for request in requests]), reply, has_id=all(request.has_id for request in requests))


def _only_log(topic: str) -> str | None:
    """Where a reply without FROM comes from. Dead letters keep the name of their log when their topic grows."""
    return topic if topic.endswith(".dead") else None


def _message(partition: int, log: str | None, offset: int, value: bytes, words: Sequence[str]) -> Message:
    pairs = [word.split("=", 1) for word in words]
    known = dict(pairs)
    producer, _, sequence = known.get("id", "").partition(":")
    nulls = known["null"].split(",") if "null" in known else []
    return Message(
        offset,
        value,
        int(known["time"]),
        unquote_to_bytes(known["key"]) if "key" in known else None,
        tuple((unquote(name[2:], errors="surrogateescape"), unquote_to_bytes(text)) for name, text in pairs if name.startswith("h.")),
        int(known["sent"]) if "sent" in known else None,
        (int(producer), int(sequence)) if producer else None,
        int(known["deliveries"]) if "deliveries" in known else None,
        "value" in nulls,
        tuple(int(index) for index in nulls if index.isdigit()),
        partition,
        log,
        unquote(known["idText"]) if "idText" in known else None,
    )


def _encode(message: Publication | Value) -> tuple[list[str], bytes]:
    """The attributes and the value."""
    if isinstance(message, Null):
        message = Publication(message)
    if not isinstance(message, Publication):
        return [], check.data("a message", message)
    words = []
    if message.key is not None:
        words.append("key=" + quote_from_bytes(check.data("key", message.key), safe=""))
    if message.sent_ms is not None:
        words.append(f"sent={check.integer('sent_ms', message.sent_ms, -(2**63), 2**63 - 1)}")
    if message.delay is not None and message.at is not None:
        raise ValueError("a message has both delay and at; give only one of them")
    if message.delay is not None:
        words.append(f"delay={check.delay_ms('delay', message.delay)}")
    if message.at is not None:
        words.append(f"at={check.due_ms('at', message.at)}")
    headers, is_null = check.headers(message.headers), isinstance(message.value, Null)
    words += [f"h.{quote_from_bytes(name, safe='')}={quote_from_bytes(value or b'', safe='')}" for name, value in headers]
    nulls = ["value"] * is_null + [str(index) for index, (_, value) in enumerate(headers) if value is None]
    if nulls:
        words.append("null=" + ",".join(nulls))
    return words, b"" if is_null else check.data("value", message.value)


def publish(topic: str | None, level: Level | None, message: Publication | Value, id: Id | None) -> Request[Published]:
    """Publishes one message."""
    attributes, value = _encode(message)
    if (own := _own_id(message)) is not None:
        if id is not None:
            raise ValueError("a message has an id of its own, and publish_all has a producer; give only one of them")
        id = own
    words = [len(value), *attributes, *id_words(id), *_priority_words([message]), *_flow_words([message])]
    return _publish("PUBN", topic, level, words, value, id is not None)


def publish_batch(topic: str | None, level: Level | None, messages: Sequence[Publication | Value], id: Id | None) -> Request[Published]:
    """Publishes messages of which all are stored or none."""
    messages = check.items("messages", "a list of messages", messages)
    if any(_own_id(message) is not None for message in messages):
        raise ValueError("a message of a batch can't have an id of its own; pass id= to publish_batch, or use publish_all")
    body = bytearray()
    for attributes, value in map(_encode, messages):
        for part in (" ".join(attributes).encode(), value):
            body += len(part).to_bytes(4, "big") + part
    words = [len(messages), len(body), *id_words(id), *_priority_words(messages), *_flow_words(messages), "META"]
    return _publish("PUBB", topic, level, words, bytes(body), id is not None)


def stored_job_words(value: Text, *, priority: int, key: Text | None, headers: Headers) -> list[str]:
    """The words for a job that the broker publishes later, for a schedule or a flow."""
    parts = [(b"value", check.data("value", value))]
    if key is not None:
        parts.append((b"key", check.data("key", key)))
    for header, text in check.headers(headers):
        if text is None:
            raise ValueError("the headers of a schedule or a follow-up can't be NULL")
        parts.append((b"h." + header, text))
    return [f"priority={check.priority(priority)}", *("=".join(quote_from_bytes(side, safe="") for side in part) for part in parts)]


def _flow_words(messages: Sequence[Publication | Value]) -> list[str]:
    flows = {it.flow if isinstance(it, Publication) else None for it in messages}
    if len(flows) > 1:
        raise ValueError("the messages of a batch have one flow; use a Transaction for several")
    return [f"flow={check.escaped(check.name('flow', flow))}" for flow in flows if flow is not None]


def _priority_words(messages: Sequence[Publication | Value]) -> list[str]:
    """The lowest priority needs no word."""
    priorities = {check.priority(it.priority) if isinstance(it, Publication) else 0 for it in messages}
    if len(priorities) > 1:
        raise ValueError("the messages of a batch have one priority; use a Transaction for several")
    return [f"priority={priority}" for priority in priorities if priority]


def _own_id(message: Publication | Value) -> Id | None:
    return message.id if isinstance(message, Publication) else None


def id_words(id: Id | None) -> list[str]:
    if id is None:
        return []
    id = check.publish_id(id)
    # The colon of a text is escaped, so that "7:1" is not the pair (7, 1).
    return ["id=" + check.escaped(id) if isinstance(id, str) else "id={}:{}".format(*id)]


def _publish(verb: str, topic: str | None, level: Level | None, words: Sequence[object], body: bytes, has_id: bool) -> Request[Published]:
    return Request(request_line(verb, topic, [level_word(level), *words]) + body + b"\n", read_published, has_id=has_id)


def read_published(buffer: Buffer) -> Generator[None, None, Published]:
    return published(reply_after((yield from buffer.line()), "OK "))


def published(text: str) -> Published:
    offset, level, *words = text.split(" ")
    return Published(int(offset), reached_level(level), "duplicate=yes" in words, partition=partition_in(text) if words else 0)


def reached_level(word: str) -> Level:
    """A newer broker may have more levels. They include DURABLE."""
    return _LEVELS.get(word, Level.DURABLE)
