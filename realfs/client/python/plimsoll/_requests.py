"""What both clients can ask for."""

from __future__ import annotations

from collections.abc import Generator, Mapping, Sequence
from typing import Union

from ._errors import Refused
from ._protocol import Buffer, Gap, Level, Message, Request, ask, ask_list, ask_messages, fields, number_and_level

Setting = Union[str, int]


def fetch(topic: str | None, group: str, max: int, wait_ms: int) -> Request[list[Message | Gap]]:
    return ask_messages("FETCH", topic, [group, max, wait_ms], wait_ms)


def ack(topic: str | None, group: str, offset: int) -> Request[int]:
    return ask("ACK", topic, [group, offset], "ACKED ", int)


def ack_at(topic: str | None, group: str, offset: int, level: Level) -> Request[tuple[int, Level]]:
    return ask("ACK", topic, [group, offset, level.name], "ACKED ", number_and_level)


def seek(topic: str | None, group: str, to: int | str) -> Request[int]:
    return ask("SEEK", topic, [group, to], "SOUGHT ", int)


def read(topic: str | None, offset: int, max: int, wait_ms: int) -> Request[list[Message | Gap]]:
    return ask_messages("READ", topic, [offset, max, wait_ms], wait_ms)


def find_time(topic: str | None, time_ms: int) -> Request[int]:
    return ask("FIND", topic, [f"time={time_ms}"], "FOUND ", int)


def reserve(topic: str | None, queue: str, max: int, wait_ms: int, lease_ms: int) -> Request[list[Message | Gap]]:
    return ask_messages("RESERVE", topic, [queue, max, wait_ms, lease_ms], wait_ms)


def open_queue(topic: str | None, queue: str, at: int | str) -> Request[int]:
    return ask("OPEN", topic, [queue, at], "OPENED ", lambda text: int(text.split(" ")[0]))


def claim(
    topic: str | None, queue: str, max: int, idle_ms: int | None, lease_ms: int, first: int
) -> Request[list[Message | Gap]]:
    return ask_messages("CLAIM", topic, [queue, max, "own" if idle_ms is None else idle_ms, lease_ms, first], 0)


def force(level: Level) -> Request[Level]:
    return ask("FORCE", None, [level.name], "FORCED ", lambda text: Level[text])


def confirm(topic: str | None, queue: str, offsets: Sequence[int]) -> Request[None]:
    return ask("CONFIRM", topic, [queue, *offsets], "CONFIRMED ", lambda _: None)


def confirm_at(topic: str | None, queue: str, offsets: Sequence[int], level: Level) -> Request[Level]:
    return ask("CONFIRM", topic, [queue, *offsets, level.name], "CONFIRMED ", lambda text: number_and_level(text)[1])


def abort(topic: str | None, queue: str, offset: int, delay_ms: int) -> Request[None]:
    return ask("ABORT", topic, [queue, offset, delay_ms], "ABORTED ", lambda _: None)


def extend(topic: str | None, queue: str, offset: int, lease_ms: int) -> Request[None]:
    return ask("EXTEND", topic, [queue, offset, lease_ms], "EXTENDED ", lambda _: None)


def _words(settings: Mapping[str, Setting]) -> list[str]:
    return [f"{name.replace('_', '-')}={value}" for name, value in settings.items()]


def create(topic: str, settings: Mapping[str, Setting]) -> Request[None]:
    return ask("CREATE", topic, _words(settings), "CREATED ", lambda _: None)


def alter(topic: str, settings: Mapping[str, Setting]) -> Request[None]:
    return ask("ALTER", topic, _words(settings), "ALTERED ", lambda _: None)


def delete(topic: str, group: str | None) -> Request[None]:
    return ask("DELETE", topic, [] if group is None else [group], "DELETED ", lambda _: None)


def topics() -> Request[list[dict[str, str]]]:
    return ask_list("TOPICS", None, [], "TOPIC ")


def groups(topic: str | None) -> Request[list[dict[str, str]]]:
    return ask_list("GROUPS", topic, [], "GROUP ")


def queues(topic: str | None) -> Request[list[dict[str, str]]]:
    return ask_list("QUEUES", topic, [], "QUEUE ")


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


def ping() -> Request[None]:
    return ask("PING", None, [], "PONG", lambda _: None)
