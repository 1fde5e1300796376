"""Runs batches.go, latency.go and bare_loops.go."""

from __future__ import annotations

import functools
import json
from pathlib import Path
from typing import NamedTuple

import packages
from kafka_servers import Server

HERE = Path(__file__).resolve().parent


class Measured(NamedTuple):
    """What batches.go prints."""

    seconds: float
    p99_ms: float
    bytes: int
    broker_cpu_seconds: float
    generator_cpu_seconds: float


@functools.cache
def generator() -> Path:
    return packages.franz_program("batches", [HERE / "batches.go", HERE / "latency.go"])


def generate(server: Server, *arguments: object) -> Measured:
    return Measured(**json.loads(server.run_client([str(generator()), *map(str, arguments)]).stdout))


def bare_loop(server: Server, *arguments: object) -> dict[str, float]:
    """Runs on the server's disk."""
    commands = ["go build -o bare_loops bare_loops.go"]
    program = packages.installed("bare-loops", "1.0", HERE / "bare_loops.go", {}, commands) / "bare_loops"
    return dict(json.loads(server.run_client([str(program), *map(str, arguments)]).stdout))
