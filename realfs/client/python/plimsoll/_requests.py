"""What both clients can ask for."""

from __future__ import annotations

from collections.abc import Generator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Callable, Literal, NamedTuple, Optional, TypeVar, Union

from . import _arguments as check
from ._arguments import Omitted, escaped, field_name, formatted, integer, name, word
from ._errors import Refused
from ._position import Location, Target, by_log, locate
from ._protocol import (
    Buffer,
    Gap,
    Group,
    Level,
    Message,
    Request,
    as_level,
    ask,
    ask_list,
    ask_messages,
    fields,
    level_word,
    number_and_level,
    topic_name,
)

T = TypeVar("T")
Setting = Union[str, int]
Lease = Union[int, Literal["default"]]
Offsets = list[Optional[int]]
"""One for each partition. `None`: the request has left that partition out."""
REASON_BYTES = 1024
"""The broker keeps no more."""


class Partition(NamedTuple):
    name: str
    number: int


class Opened(NamedTuple):
    is_new: bool
    offsets: Offsets


def _group(topic: str | None, group: str) -> Group:
    return Group(topic_name(topic), name("a group or queue", group))


def _integers(**arguments: int) -> list[int]:
    return [integer(argument, value) for argument, value in arguments.items()]


def _ask_group(verb: str, group: Group, words: Sequence[object], start: str, read: Callable[[str], T]) -> Request[T]:
    return replace(ask(verb, group.topic, [escaped(group.name), *words], start, read), group=group)


def _ask_about(
    verb: str, group: Group, target: Target, words: Sequence[object], start: str, read: Callable[[str], T]
) -> Request[T]:
    """A request about messages. It may name their log, but must use the connection of the topic's group."""
    request = ask(verb, target.log.name or group.topic, [escaped(group.name), *target.words(), *words], start, read)
    return replace(request, group=group).naming(target)


def _number(text: str) -> int:
    return int(text.split(" ")[0])


def _offsets(text: str) -> Offsets:
    listed = fields(text).get("offsets", text.split(" ")[0])
    return [None if offset == "-" else int(offset) for offset in listed.split(",")]


def _deliver(verb: str, group: Group, words: Sequence[object], wait_ms: int) -> Request[list[Message | Gap]]:
    return replace(ask_messages(verb, group.topic, [escaped(group.name), *words, "META"], wait_ms), group=group)


def _place(argument: str, value: int | str | datetime) -> int | str:
    if isinstance(value, datetime):
        return f"time={check.time_ms(argument, value)}"
    return word(argument, value) if isinstance(value, str) else integer(argument, value)


def _lease(lease_ms: Lease) -> Lease:
    return lease_ms if lease_ms == "default" else integer("lease_ms", lease_ms)


def fetch(topic: str | None, group: str, max: int, wait_ms: int) -> Request[list[Message | Gap]]:
    return _deliver("FETCH", _group(topic, group), _integers(max=max, wait_ms=wait_ms), wait_ms)


def ack(topic: str | None, group: str, offset: Location) -> Request[int]:
    return _ask_about("ACK", _group(topic, group), locate(offset), [], "ACKED ", _number)


def ack_at(topic: str | None, group: str, offset: Location, level: Level) -> Request[tuple[int, Level]]:
    level = as_level(level)
    request = _ask_about("ACK", _group(topic, group), locate(offset), [level.name], "ACKED ", number_and_level)
    return replace(request, level=level)


def seek(topic: str | None, group: str, to: Location | str) -> Request[int]:
    if isinstance(to, str) and ":" not in to:
        return _ask_group("SEEK", _group(topic, group), [word("to", to)], "SOUGHT ", _number)
    return _ask_about("SEEK", _group(topic, group), locate(to, "to"), [], "SOUGHT ", _number)


def seek_all(topic: str | None, group: str, to: str | datetime) -> Request[Offsets]:
    if not (isinstance(to, datetime) or to in ("start", "end") or str(to).startswith("time=")):
        raise ValueError(check.wrong("to", '"start", "end", "time=<ms>" or a datetime', to))
    return _ask_group("SEEK", _group(topic, group), [_place("to", to)], "SOUGHT ", _offsets)


def pause(topic: str | None, group: str) -> Request[None]:
    return ask("PAUSE", topic, [escaped(name("a group or queue", group))], "PAUSED ", lambda _: None)


def resume(topic: str | None, group: str) -> Request[None]:
    return ask("RESUME", topic, [escaped(name("a group or queue", group))], "RESUMED ", lambda _: None)


def purge(topic: str, before: Location) -> Request[int]:
    # A topic of None must not purge the default topic.
    topic, target = name("topic", formatted(topic)), locate(before, "before")
    return ask("PURGE", target.log.name or topic, target.words(), "PURGED ", _number).naming(target)


def purge_all(topic: str) -> Request[Offsets]:
    return replace(ask("PURGE", name("topic", formatted(topic)), ["end"], "PURGED ", _offsets), needs_partitions=True)


def read(topic: str | None, first: Target, max: int, wait_ms: int) -> Request[list[Message | Gap]]:
    words = [*first.words(), *_integers(max=max, wait_ms=wait_ms), "META"]
    return ask_messages("READ", first.log.name or topic, words, wait_ms).naming(first)


def find_time(topic: str | None, time_ms: int) -> Request[int]:
    def only(text: str) -> int:
        if len(_offsets(text)) > 1:
            raise Refused("BAD_NAME", f"topic {topic_name(topic)} has several partitions; use find_time_all")
        return _number(text)

    return _find(topic, time_ms, only)


def find_time_all(topic: str | None, time_ms: int) -> Request[Offsets]:
    return _find(topic, time_ms, _offsets)


def _find(topic: str | None, time_ms: int, read: Callable[[str], T]) -> Request[T]:
    return ask("FIND", topic, [f"time={integer('time_ms', time_ms, -(2**63))}"], "FOUND ", read)


def reserve(topic: str | None, queue: str, max: int, wait_ms: int, lease_ms: Lease) -> Request[list[Message | Gap]]:
    return _deliver("RESERVE", _group(topic, queue), [*_integers(max=max, wait_ms=wait_ms), _lease(lease_ms)], wait_ms)


def open_queue(topic: str | None, queue: str, at: int | str) -> Request[int]:
    return _ask_group("OPEN", _group(topic, queue), [_place("at", at)], "OPENED ", _number)


def create_queue(
    topic: str | None, queue: str, at: int | str | datetime, settings: Mapping[str, Setting]
) -> Request[Opened]:
    def opened(text: str) -> Opened:
        return Opened(text.split(" ")[1] == "new", _offsets(text))

    return _ask_group("OPEN", _group(topic, queue), [_place("at", at), *_words(settings)], "OPENED ", opened)


def extend_queue(topic: str | None, queue: str, at: str | datetime) -> Request[Offsets]:
    request = _ask_group("OPEN", _group(topic, queue), [_place("at", at), "extend"], "OPENED ", _offsets)
    return replace(request, needs_partitions=True)


def configure(topic: str | None, queue: str, settings: Mapping[str, Setting]) -> Request[dict[str, str]]:
    return _ask_group("CONFIGURE", _group(topic, queue), _words(settings), "CONFIGURED ", fields)


def claim(
    topic: str | None, queue: str, max: int, idle_ms: int | None, lease_ms: int, first: int
) -> Request[list[Message | Gap]]:
    idle = "own" if idle_ms is None else integer("idle_ms", idle_ms)
    return _deliver("CLAIM", _group(topic, queue), [integer("max", max), idle, *_integers(lease_ms=lease_ms, first=first)], 0)


def force(level: Level | None) -> Request[Level]:
    word, least = level_word(level)
    return replace(ask("FORCE", None, [word], "FORCED ", lambda text: Level[text]), level=None if level is None else least)


def confirm(topic: str | None, queue: str, offsets: Sequence[Location]) -> list[Request[None]]:
    """A request for each partition."""
    group = _group(topic, queue)
    return [_ask_about("CONFIRM", group, target, [], "CONFIRMED ", lambda _: None) for target in by_log(offsets)]


def confirm_at(topic: str | None, queue: str, offsets: Sequence[Location], level: Level) -> list[Request[Level]]:
    def reached(text: str) -> Level:
        return number_and_level(text)[1]

    group = _group(topic, queue)
    return [_ask_about("CONFIRM", group, target, [level.name], "CONFIRMED ", reached) for target in by_log(offsets)]


def abort(topic: str | None, queue: str, offset: Location, delay_ms: int, reason: str | None = None) -> Request[None]:
    words = [integer("delay_ms", delay_ms), *_reason(reason)]
    return _ask_about("ABORT", _group(topic, queue), locate(offset), words, "ABORTED ", lambda _: None)


def reject(topic: str | None, queue: str, offset: Location, reason: str | None) -> Request[None]:
    return _ask_about("REJECT", _group(topic, queue), locate(offset), _reason(reason), "REJECTED ", lambda _: None)


def promote(topic: str | None, queue: str, offset: Location) -> Request[bool]:
    return _ask_about("PROMOTE", _group(topic, queue), locate(offset), [], "PROMOTED ", lambda text: _number(text) > 0)


def _reason(reason: str | None) -> list[str]:
    if reason is None:
        return []
    if not isinstance(reason, str):
        raise TypeError(check.wrong("reason", "a str, such as repr(error)", reason))
    return ["reason=" + escaped(reason.encode(errors="backslashreplace")[:REASON_BYTES].decode(errors="ignore"))]


def extend(topic: str | None, queue: str, offset: Location, lease_ms: Lease) -> Request[None]:
    return _ask_about("EXTEND", _group(topic, queue), locate(offset), [_lease(lease_ms)], "EXTENDED ", lambda _: None)


def busy(topic: str | None, queue: str, job: Location, for_ms: int, fills_worker: bool) -> Request[None]:
    """The worker runs this job without a lease, and must not get it for so long."""
    words = [for_ms, *(["ALL"] if fills_worker else [])]
    return _ask_about("BUSY", _group(topic, queue), locate(job), words, "OK", lambda _: None)


def _words(settings: Mapping[str, Setting]) -> list[str]:
    return [f"{key}={value}" for key, value in as_sent(settings).items()]


def as_sent(settings: Mapping[str, Setting]) -> dict[str, str]:
    """Settings in the form of requests and replies."""
    return {field_name("a setting", key).replace("_", "-"): _setting(key, value) for key, value in settings.items()}


def _setting(key: str, value: Setting) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    return word(key, formatted(value))


def create(topic: str, settings: Mapping[str, Setting]) -> Request[None]:
    return ask("CREATE", topic, _words(settings), "CREATED ", lambda _: None)


def alter(topic: str, settings: Mapping[str, Setting], force: bool) -> Request[None]:
    return ask("ALTER", topic, [*(["force"] if force else []), *_words(settings)], "ALTERED ", lambda _: None)


def delete(topic: str, of_group: str | Omitted) -> Request[None]:
    if (group := check.narrowing("group", of_group, "the whole topic")) is None:
        return ask("DELETE", topic, [], "DELETED ", lambda _: None)
    # A topic of None must not delete a group of the default topic.
    return _ask_group("DELETE", _group(name("topic", formatted(topic)), group), [], "DELETED ", lambda _: None)


def topics() -> Request[list[dict[str, str]]]:
    return ask_list("TOPICS", None, [], "TOPIC ", fields)


def partitions(topic: str) -> Request[list[Partition]]:
    def partition(text: str) -> Partition:
        found = fields(text)
        return Partition(found["name"], int(found["index"]))

    return ask_list("PARTITIONS", topic, [], "PARTITION ", partition)


def partitions_by_settings(topic: str) -> Request[list[Partition]]:
    """For a broker that is too old for PARTITIONS."""
    settings = ask_list("SETTINGS", topic, [], "SETTING ", str.split)

    def names(buffer: Buffer) -> Generator[None, None, list[Partition]]:
        rows = yield from settings.read(buffer)
        count = next((int(row[1]) for row in rows if row[0] == "partitions"), 1)
        if count == 1:
            return [Partition(topic, 0)]
        # A partition has the settings of its topic.
        _, mark, index = topic.rpartition("#")
        if mark and index.isdecimal() and int(index) < count:
            return [Partition(topic, int(index))]
        return [Partition(f"{topic}#{number}", number) for number in range(count)]

    return Request(settings.data, names)


def groups(topic: str | None) -> Request[list[dict[str, str]]]:
    return ask_list("GROUPS", topic, [], "GROUP ", fields)


def queues(topic: str | None) -> Request[list[dict[str, str]]]:
    # The broker leaves these two out if they are 0.
    return ask_list("QUEUES", topic, [], "QUEUE ", lambda text: {"scheduled": "0", "blocked": "0", **fields(text)})


def is_healthy() -> Request[bool]:
    """`False`: the broker is starting, or has lost its object store. Another one may have taken over then, and this one would not know."""
    hello = ask("HELLO", None, [], "HELLO ", lambda text: fields(text).get("store") != "detached")

    def reply(buffer: Buffer) -> Generator[None, None, bool]:
        try:
            return (yield from hello.read(buffer))
        except Refused as refused:
            if refused.code != "STARTING":
                raise
            return False

    return Request(hello.data, reply)


def enable_features(partitions: bool, worker: int | None) -> Request[None]:
    wanted = ["duplicates", "transactions", "causes", "job-details", "guarded-queues"]
    if partitions:
        wanted.append("partitions")
    if worker is not None:
        wanted.append(f"worker={worker}")
    enable = ask("ENABLE", None, wanted, "ENABLED", lambda text: text.split(" "))

    def reply(buffer: Buffer) -> Generator[None, None, None]:
        try:
            features = yield from enable.read(buffer)
            buffer.marks_duplicates, buffer.has_transactions = "duplicates" in features, "transactions" in features
            buffer.has_partitions = "partitions" in features
        except Refused as refused:
            # An older broker does not know the request. The other two answers come again for the caller's own request.
            if refused.code not in ("BAD_REQUEST", "DENIED", "HALTED"):
                raise

    return Request(enable.data, reply)


def introduce_worker(worker: str, token: int) -> Request[None]:
    """Its leases outlast a restart, and its reservations can't undo the deletion of a queue."""
    request = ask("WORKER", None, [f"name={escaped(worker)}", f"token={token}", "no-create"], "OK", lambda _: None)

    def reply(buffer: Buffer) -> Generator[None, None, None]:
        try:
            yield from request.read(buffer)
        except Refused as refused:
            # As in `enable_features`.
            if refused.code not in ("BAD_REQUEST", "DENIED", "HALTED"):
                raise

    return Request(request.data, reply)


def ping() -> Request[None]:
    return ask("PING", None, [], "PONG", lambda _: None)
