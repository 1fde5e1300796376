"""Durations, rates, JSON and trace contexts."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext
from datetime import timedelta
from importlib.util import find_spec
from typing import Any

from .. import _arguments as check

type Duration = float | timedelta | str
"""Seconds, a timedelta, or a text such as "500ms", "5s", "2m", "1h" or "7d"."""

_UNITS = {"ms": 0.001, "s": 1, "m": 60, "min": 60, "h": 3600, "d": 86_400}
_DURATION = re.compile(r"(\d+(?:\.\d+)?)(ms|s|min|m|h|d)")
_RATE = re.compile(r"([1-9]\d*)/([1-9]\d*)?(ms|s|min|m|h|d)")
_HAS_TRACING = find_spec("opentelemetry") is not None and find_spec("opentelemetry.propagate") is not None

if _HAS_TRACING:
    from opentelemetry import context, propagate


def milliseconds(argument: str, duration: object) -> int:
    if isinstance(duration, str):
        if (match := _DURATION.fullmatch(duration)) is None:
            raise ValueError(check.wrong(argument, 'seconds, a timedelta, or a text such as "5s"', duration))
        duration = float(match[1]) * _UNITS[match[2]]
    return check.delay_ms(argument, duration)


def rate(argument: str, text: object) -> tuple[int, int]:
    """The count, and the period in milliseconds."""
    if not isinstance(text, str) or (match := _RATE.fullmatch(text)) is None:
        raise ValueError(check.wrong(argument, 'a text such as "5/s" or "100/10m"', text))
    return int(match[1]), milliseconds(argument, (match[2] or "1") + match[3])


def _refuse_constant(name: str) -> None:
    raise ValueError(f"{name} is no number")


_ENCODER = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))
_DECODER = json.JSONDecoder(parse_constant=_refuse_constant)
NO_JSON = (TypeError, ValueError, RecursionError)


def to_json(value: object) -> bytes:
    return _ENCODER.encode(value).encode()


def from_json(data: bytes) -> Any:
    return _DECODER.decode(data.decode())


def with_trace_headers(headers: Mapping[str, str]) -> Mapping[str, str]:
    """Adds OpenTelemetry's trace context, if the application has that package."""
    if not _HAS_TRACING:
        return headers
    carrier: dict[str, str] = {}
    propagate.inject(carrier)
    return {**carrier, **headers}


def in_trace(headers: Mapping[str, str]) -> AbstractContextManager[None]:
    return _attached(headers) if _HAS_TRACING and headers else nullcontext()


@contextmanager
def _attached(headers: Mapping[str, str]) -> Iterator[None]:
    token = context.attach(propagate.extract(headers))
    try:
        yield
    finally:
        context.detach(token)
