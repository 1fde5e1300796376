"""Small transactions from franz-go. Each producer begins the next one when its commit is answered."""

from __future__ import annotations

import argparse
from pathlib import Path

import packages
from kafka_loads import Rows
from kafka_servers import Server

PRODUCERS = (1, 16)


def commits(server: Server, arguments: argparse.Namespace) -> Rows:
    program = packages.franz("transactions", Path(__file__).resolve().parent)

    def run(topic: str, producers: int, seconds: int) -> list[float]:
        output = server.run_client([str(program), server.address, topic, str(producers), str(seconds)]).stdout
        return [float(word) for word in output.split()]

    if not arguments.quick:
        run("warm", max(PRODUCERS), 2 * arguments.seconds)
    for producers in PRODUCERS:
        count, seconds, p50_ms, p99_ms = run(f"t{producers}", producers, arguments.seconds)
        case = f"{producers} producer{'s' * (producers > 1)}"
        yield f"{case}: commits/s", count / seconds
        yield f"{case}: a transaction p50, ms", p50_ms
        yield f"{case}: a transaction p99, ms", p99_ms
