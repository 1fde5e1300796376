"""What both clients can ask for."""

from __future__ import annotations

from collections.abc import Generator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Callable, Literal, NamedTuple, Optional, TypeVar, Union
from urllib.parse import quote_from_bytes

from . import _arguments as check
from ._arguments import Omitted, escaped, field_name, formatted, integer, name, word
from ._errors import Refused
from ._position import Location, LogName, Target, by_log, locate
from ._protocol import (
    Buffer,
    Gap,
    Group,
    Level,
    Message,
    Request,
    Text,
    as_level,
    ask,
    ask_list,
    ask_messages,
    fields,
    level_word,
    topic_name,
)

T = TypeVar("T")
Setting = Union[str, int]

AMBIGUOUS_ZEROS = {
    "max-deliveries": 'must be 1 to deliver a job only once, or "off" to retry it for ever',
    "rate": 'must be at least 1, or "off" for no limit',
    "concurrency": 'must be at least 1, or "off" for no limit',
    "key-rate": 'must be at least 1, or "off" for no limit',
    "key-concurrency": 'must be at least 1, or "off" for no limit',
}
"""For these settings 0 looks like "none", and would mean "no limit"."""
Lease = Union[int, Literal["default"]]
Offsets = list[Optional[int]]
"""One for each partition. `None`: the request has left that partition out."""
REASON_BYTES = 1024
"""The broker keeps no more."""
RESULT_BYTES_MAX = 256 << 10
FEATURES = ("duplicates", "transactions", "causes", "partitions", "run-times", "job-details", "guarded-queues")
"""Every connection enables them. Brokers have all of them from version 0.8.0 on."""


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


def _level(level: Level | None) -> list[str]:
    return [] if level is None else [as_level(level).name]


def ack(topic: str | None, group: str, offset: Location, level: Level | None = None) -> Request[int]:
    return _ask_about("ACK", _group(topic, group), locate(offset), _level(level), "ACKED ", _number)


def seek(topic: str | None, group: str, to: Location | str | datetime) -> Request[Offsets]:
    if isinstance(to, datetime) or (isinstance(to, str) and ":" not in to):
        return _ask_group("SEEK", _group(topic, group), [_place("to", to)], "SOUGHT ", _offsets)
    return _ask_about("SEEK", _group(topic, group), locate(to, "to"), [], "SOUGHT ", _offsets)


def pause(topic: str | None, group: str) -> Request[None]:
    return ask("PAUSE", topic, [escaped(name("a group or queue", group))], "PAUSED ", lambda _: None)


def resume(topic: str | None, group: str) -> Request[None]:
    return ask("RESUME", topic, [escaped(name("a group or queue", group))], "RESUMED ", lambda _: None)


def purge(topic: str, before: Location | Literal["end"]) -> Request[Offsets]:
    # A topic of None must not purge the default topic.
    topic = name("topic", formatted(topic))
    if before == "end":
        return ask("PURGE", topic, ["end"], "PURGED ", _offsets)
    target = locate(before, "before")
    return ask("PURGE", target.log.name or topic, target.words(), "PURGED ", _offsets).naming(target)


def read(topic: str | None, first: Target, max: int, wait_ms: int) -> Request[list[Message | Gap]]:
    words = [*first.words(), *_integers(max=max, wait_ms=wait_ms), "META"]
    return ask_messages("READ", first.log.name or topic, words, wait_ms)


def find_time(topic: str | None, time_ms: int) -> Request[Offsets]:
    return ask("FIND", topic, [f"time={integer('time_ms', time_ms, -(2**63))}"], "FOUND ", _offsets)


def reserve(topic: str | None, queue: str, max: int, wait_ms: int, lease_ms: Lease) -> Request[list[Message | Gap]]:
    return _deliver("RESERVE", _group(topic, queue), [*_integers(max=max, wait_ms=wait_ms), _lease(lease_ms)], wait_ms)


def create_queue(
    topic: str | None, queue: str, at: int | str | datetime, settings: Mapping[str, Setting]
) -> Request[Opened]:
    def opened(text: str) -> Opened:
        return Opened(text.split(" ")[1] == "new", _offsets(text))

    return _ask_group("OPEN", _group(topic, queue), [_place("at", at), *_words(settings)], "OPENED ", opened)


def extend_queue(topic: str | None, queue: str, at: str | datetime) -> Request[Offsets]:
    return _ask_group("OPEN", _group(topic, queue), [_place("at", at), "extend"], "OPENED ", _offsets)


def configure(topic: str | None, queue: str, settings: Mapping[str, Setting]) -> Request[dict[str, str]]:
    return _ask_group("CONFIGURE", _group(topic, queue), _words(settings), "CONFIGURED ", fields)


def expect_settings(topic: str | None, queue: str, settings: Mapping[str, Setting]) -> Request[dict[str, str]]:
    return _ask_group("CONFIGURE", _group(topic, queue), ["expect", *_words(settings)], "CONFIGURED ", fields)


def claim(
    topic: str | None, queue: str, max: int, idle_ms: int | None, lease_ms: int, first: int
) -> Request[list[Message | Gap]]:
    idle = "own" if idle_ms is None else integer("idle_ms", idle_ms)
    return _deliver("CLAIM", _group(topic, queue), [integer("max", max), idle, *_integers(lease_ms=lease_ms, first=first)], 0)


def force(level: Level | None) -> Request[Level]:
    request = ask("FORCE", None, [level_word(level)], "FORCED ", lambda text: Level[text])
    return replace(request, level=None if level is None else as_level(level))


def confirm(
    topic: str | None, queue: str, offsets: Sequence[Location], level: Level | None = None, result: Text | None = None
) -> list[Request[None]]:
    """A request for each partition."""
    if result is not None and len(offsets) != 1:
        raise ValueError("a result belongs to one job; confirm the others separately")
    group, words = _group(topic, queue), [*_result(result), *_level(level)]
    return [_ask_about("CONFIRM", group, target, words, "CONFIRMED ", lambda _: None) for target in by_log(offsets)]


def confirm_delivered(topic: str, queue: str, jobs: Sequence[Message], result: bytes | None) -> Request[None]:
    """For a worker, whose jobs are of one log and need no checks."""
    log, partition = jobs[0]._log, jobs[0].partition
    positions = [f"{partition}:{job.offset}" if log is None else job.offset for job in jobs]
    return ask("CONFIRM", log or topic, [escaped(queue), *positions, *_result(result)], "CONFIRMED ", lambda _: None)


def _result(result: Text | None) -> list[str]:
    """The broker decides about one that is too large, because the queue may ignore results."""
    if result is None:
        return []
    value = check.data("result", result)
    return ["result-too-large" if len(value) > RESULT_BYTES_MAX else "result=" + quote_from_bytes(value, safe="")]


def progress(topic: str | None, queue: str, offset: Location, text: str) -> Request[None]:
    words = ["text=" + _short_text("text", text, "a str, such as '3 of 10'")]
    return _ask_about("PROGRESS", _group(topic, queue), locate(offset), words, "OK", lambda _: None)


def abort(topic: str | None, queue: str, offset: Location, delay_ms: int, reason: str | None = None) -> Request[None]:
    words = [integer("delay_ms", delay_ms), *_reason(reason)]
    return _ask_about("ABORT", _group(topic, queue), locate(offset), words, "ABORTED ", lambda _: None)


def release(topic: str | None, queue: str, offset: Location, delay_ms: int, pause_key: bool) -> Request[None]:
    words = [integer("delay_ms", delay_ms), *(["pause-key"] if pause_key else [])]
    return _ask_about("RELEASE", _group(topic, queue), locate(offset), words, "ABORTED ", lambda _: None)


def reject(topic: str | None, queue: str, offset: Location, reason: str | None) -> Request[None]:
    return _ask_about("REJECT", _group(topic, queue), locate(offset), _reason(reason), "REJECTED ", lambda _: None)


def promote(topic: str | None, queue: str, offset: Location) -> Request[bool]:
    return _ask_about("PROMOTE", _group(topic, queue), locate(offset), [], "PROMOTED ", lambda text: _number(text) > 0)


def _reason(reason: str | None) -> list[str]:
    return [] if reason is None else ["reason=" + _short_text("reason", reason, "a str, such as repr(error)")]


def _short_text(argument: str, text: str, expected: str) -> str:
    """As much as the broker keeps, as one word."""
    if not isinstance(text, str):
        raise TypeError(check.wrong(argument, expected, text))
    return escaped(text.encode(errors="backslashreplace")[:REASON_BYTES].decode(errors="ignore"))


def extend(topic: str | None, queue: str, offset: Location, lease_ms: Lease) -> Request[None]:
    return _ask_about("EXTEND", _group(topic, queue), locate(offset), [_lease(lease_ms)], "EXTENDED ", lambda _: None)


def busy(topic: str | None, queue: str, job: Location, for_ms: int, fills_worker: bool) -> Request[None]:
    """The worker runs this job without a lease, and must not get it for so long."""
    words = [for_ms, *(["ALL"] if fills_worker else [])]
    return _ask_about("BUSY", _group(topic, queue), locate(job), words, "OK", lambda _: None)


def _words(settings: Mapping[str, Setting]) -> list[str]:
    return [f"{field_name('a setting', key).replace('_', '-')}={_setting(key, value)}" for key, value in settings.items()]


def _setting(key: str, value: Setting) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    text = word(key, formatted(value))
    if text == "0" and (advice := AMBIGUOUS_ZEROS.get(key.replace("_", "-"))):
        raise ValueError(f"{key} {advice}")
    return text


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
        return Partition(LogName(found["name"]), int(found["index"]))

    return ask_list("PARTITIONS", topic, [], "PARTITION ", partition)


def groups(topic: str | None) -> Request[list[dict[str, str]]]:
    return ask_list("GROUPS", topic, [], "GROUP ", fields)


def queues(topic: str | None) -> Request[list[dict[str, str]]]:
    # The broker leaves these two out if they are 0.
    return ask_list("QUEUES", topic, [], "QUEUE ", lambda text: {"scheduled": "0", "blocked": "0", **fields(text)})


def is_healthy() -> Request[bool]:
    """`False`: the broker is starting, or has lost its object store. Another one may have taken over then, and this one would not know."""
    hello = ask("HELLO", None, [], "HELLO ", lambda text: fields(text).get("store") != "detached")
    return _false_if_refused(hello, "STARTING")


def enable_features(worker: int | None) -> Request[bool]:
    """`False`: the broker lacks one of `FEATURES`."""
    words = [*FEATURES] if worker is None else [*FEATURES, f"worker={worker}"]
    enable = ask("ENABLE", None, words, "ENABLED", lambda text: set(FEATURES) <= set(text.split(" ")))
    return _false_if_refused(enable, "BAD_REQUEST")


def _false_if_refused(request: Request[bool], code: str) -> Request[bool]:
    def reply(buffer: Buffer) -> Generator[None, None, bool]:
        try:
            return (yield from request.read(buffer))
        except Refused as refused:
            if refused.code != code:
                raise
            return False

    return Request(request.data, reply)


def introduce_consumer(consumer: str) -> Request[None]:
    return ask("CONSUMER", None, [check.consumer(consumer)], "CONSUMING ", lambda _: None)


def introduce_worker(worker: str, token: int) -> Request[None]:
    """Its leases outlast a restart, and its reservations can't undo the deletion of a queue."""
    return ask("WORKER", None, [f"name={escaped(worker)}", f"token={token}", "no-create"], "OK", lambda _: None)


def ping() -> Request[None]:
    return ask("PING", None, [], "PONG", lambda _: None)
