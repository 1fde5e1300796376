"""Checks of arguments. A value of the wrong shape must fail here: on the wire it could form another, valid request."""

from __future__ import annotations

import math
import operator
import re
import reprlib
from collections.abc import Iterable, Mapping
from dataclasses import is_dataclass
from datetime import UTC, datetime, timedelta
from enum import Enum, auto
from typing import Any
from urllib.parse import quote

_INTEGER = re.compile(r"[-+]?[0-9]+")
_WORD = re.compile(r"[^\x00-\x20\x7f]+")
_MARKED = re.compile(r"@[A-Za-z0-9_-][A-Za-z0-9._-]{0,99}")
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MILLISECOND = timedelta(milliseconds=1)


class Null:
    """The type of `NULL`."""

    def __repr__(self) -> str:
        return "NULL"


NULL = Null()
"""A value that is null, and not only empty. `None` is refused, because it is more often a mistake."""


class Omitted(Enum):
    """The type of `OMITTED`."""

    OMITTED = auto()

    def __repr__(self) -> str:
        return "OMITTED"


OMITTED = Omitted.OMITTED
"""The default of an argument without which a call acts on everything."""


def narrowing[T](argument: str, value: T | Omitted, everything: str) -> T | None:
    """`None` if it was left out. A variable that is `None` by mistake must not widen a call to `everything`."""
    if value is None:
        raise TypeError(f"{argument} is None, so nothing was done; to act on {everything}, leave {argument} out")
    return None if isinstance(value, Omitted) else value


def wrong(argument: str, expected: str, value: object) -> str:
    return f"{argument} must be {expected}, not {reprlib.repr(value)}"


def integer(argument: str, value: Any, lowest: int = 0, highest: int = 2**64 - 1) -> int:
    """Also accepts digits as text, as they come from a command line."""
    if isinstance(value, str) and _INTEGER.fullmatch(value):
        value = int(value)
    if isinstance(value, bool) or not hasattr(value, "__index__"):
        raise TypeError(wrong(argument, "an integer", value))
    number = operator.index(value)
    if not lowest <= number <= highest:
        raise ValueError(wrong(argument, f"between {lowest} and {highest}", value))
    return number


def priority(value: object) -> int:
    return integer("priority", value, 0, 2**32 - 1)


def seconds(argument: str, value: object) -> float:
    if not isinstance(value, (int, float)):
        raise TypeError(wrong(argument, "a number of seconds", value))
    if not value >= 0:
        raise ValueError(wrong(argument, "0 seconds or more", value))
    return value


def delay_ms(argument: str, value: object) -> int:
    """Rounds up, so that nothing is due early."""
    length = value.total_seconds() if isinstance(value, timedelta) else value
    if isinstance(length, bool) or not isinstance(length, (int, float)):
        raise TypeError(wrong(argument, "a number of seconds or a timedelta", value))
    if not 0 <= length < math.inf:
        raise ValueError(wrong(argument, "0 seconds or more, and finite", length))
    return math.ceil(round(length * 1000, 3))


def time_ms(argument: str, value: object) -> int:
    """Milliseconds since 1970, rounded down."""
    if not isinstance(value, datetime):
        raise TypeError(wrong(argument, "a datetime with a time zone", value))
    if value.utcoffset() is None:
        raise ValueError(f"{argument} has no time zone: {value}; give it a tzinfo, or call .astimezone() if it is local time")
    return (value - _EPOCH) // _MILLISECOND


def due_ms(argument: str, value: Any) -> int:
    """As `time_ms`, but rounds up, so that nothing is due early."""
    return time_ms(argument, value) + bool((value - _EPOCH) % _MILLISECOND)


def _text(argument: str, value: object) -> str:
    """Also accepts values such as numbers and UUIDs, whose text is a usable name."""
    is_record = is_dataclass(value) and type(value).__str__ is object.__str__
    if value is None or is_record or (not isinstance(value, str) and isinstance(value, Iterable)):
        raise TypeError(wrong(argument, "a str", value))
    return str(value)


def word(argument: str, value: object) -> str:
    text = _text(argument, value)
    if not _WORD.fullmatch(text):
        raise ValueError(wrong(argument, "one word without spaces or control characters", value))
    return text


def name(argument: str, value: object) -> str:
    text = _text(argument, value)
    if not text:
        raise ValueError(wrong(argument, "a name that is not empty", value))
    if _MARKED.fullmatch(text):
        raise ValueError(wrong(argument, "a name without @", value))
    return text


def transactional_id(value: object) -> str:
    """Unlike a name, it may begin with @."""
    text = _text("id", value)
    if not text:
        raise ValueError(wrong("id", "a transactional id that is not empty", value))
    return text


def escaped(text: str) -> str:
    """A name as one word of a request."""
    return quote(text, safe="")


def consumer(value: object) -> str:
    return escaped(_text("consumer", value))


def field_name(argument: str, value: object) -> str:
    text = word(argument, formatted(value))
    if "=" in text:
        raise ValueError(wrong(argument, "a name without =", value))
    return text


def formatted(value: object) -> object:
    """A string or a number as an f-string would show it."""
    return format(value) if isinstance(value, (str, int)) else value


def data(argument: str, value: Any) -> bytes:
    if isinstance(value, str):
        return value.encode()
    if isinstance(value, bytes):
        return value
    try:
        view = memoryview(value)
        # A NumPy scalar has a buffer too, but nobody means its raw bytes.
        if view.ndim > 0:
            return view.tobytes()
    except TypeError:
        pass
    raise TypeError(wrong(argument, "str or bytes", value) + "; encode it first, for example with json.dumps")


def items(argument: str, expected: str, value: object) -> tuple[Any, ...]:
    """Refuses text and mappings, which iterate over characters and keys."""
    if isinstance(value, (str, bytes, bytearray, memoryview, Mapping)) or not isinstance(value, Iterable):
        raise TypeError(wrong(argument, expected, value))
    return tuple(value)


def pair(argument: str, expected: str, value: object) -> tuple[Any, Any]:
    parts = items(argument, expected, value)
    if len(parts) != 2 or isinstance(value, (set, frozenset)):
        raise TypeError(wrong(argument, expected, value))
    return parts[0], parts[1]


def _header_name(value: object) -> bytes:
    """Bytes that are no UTF-8 are read as surrogates, as in `os.fsdecode`."""
    return value if isinstance(value, bytes) else _text("a header name", formatted(value)).encode("utf-8", "surrogateescape")


def headers(value: Any) -> list[tuple[bytes, bytes | None]]:
    """`None` stands for `NULL`."""
    if value is None:
        return []
    given = value.items() if hasattr(value, "items") else items("headers", "a mapping or a list of pairs", value)
    pairs = (pair("each of the headers", "a pair (name, value)", header) for header in given)
    return [(_header_name(key), None if isinstance(text, Null) else data(f"header {key!r}", text)) for key, text in pairs]


def publish_id(value: object) -> tuple[int, int] | str:
    if isinstance(value, str):
        if not value:
            raise ValueError(wrong("id", "a text that is not empty", value))
        return value
    producer, sequence = pair("id", 'a str such as "order-17", or a pair of integers (producer, sequence) such as (7, 1001)', value)
    return integer("the producer of an id", producer), integer("the sequence of an id", sequence)
