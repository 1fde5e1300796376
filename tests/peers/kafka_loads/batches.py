"""Runs batches.go."""

from __future__ import annotations

import json
from pathlib import Path
from typing import NamedTuple

import packages
from kafka_servers import Server


class Measured(NamedTuple):
    """What batches.go prints."""

    seconds: float
    p99_ms: float
    bytes: int
    broker_cpu_seconds: float
    generator_cpu_seconds: float


def generate(server: Server, *arguments: object) -> Measured:
    program = packages.franz("batches", Path(__file__).resolve().parent)
    return Measured(**json.loads(server.run_client([str(program), *map(str, arguments)]).stdout))
