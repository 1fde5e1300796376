"""Lets a peer and one or two builds of Plimsoll take turns under the same load generator, and prints the ratios."""

from __future__ import annotations

import argparse
import contextlib
import json
import math
import os
import shutil
import statistics
import sys
from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, replace
from typing import Any

import broker
from common import SERVER_PIDS, build_plimsoll, cpu_seconds, disturbance

# Above this share of a processor the generator is what is measured.
BUSY = 0.9


@dataclass(frozen=True)
class Row:
    name: str
    title: str
    topics: int = 1
    connections: int = 64
    in_flight: int = 1
    # 0 stands for --size.
    size: int = 0
    request: str = "publish"


@dataclass
class Figures:
    """One row on one side, in one round."""

    messages: float
    per_second: float
    p999_us: float
    # The share of a processor that the generator has used.
    busy: float
    forces: int = 0
    # What the server has used.
    cpu_seconds: float = 0

    def cpu_us_per_message(self) -> float:
        return self.cpu_seconds * 1e6 / self.messages


# Prepares a server for a row, by its port and by whether it is Plimsoll. Returns what measures it.
Prepare = Callable[[Row, int, bool], Callable[[], Figures]]
# Starts the peer for a row, and yields its port.
Start = Callable[[Row], AbstractContextManager[int]]


def parser(doc: str, rows: list[Row]) -> argparse.ArgumentParser:
    """A parser with what these comparisons have in common."""
    listed = "".join(f"\n  {row.name:12}{row.title}" for row in rows)
    parser = argparse.ArgumentParser(description=doc, epilog=f"rows:{listed}", formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--plimsoll", metavar="PROGRAM", help="the program [built from this repository]")
    parser.add_argument("--second", metavar="PROGRAM", help="another build of plimsoll, as a further column")
    parser.add_argument("--rows", metavar="LIST", help="only these rows, with commas between them [all]")
    parser.add_argument("--quick", action="store_true", help="a short run, to try it: one round of half a second")
    parser.add_argument("--rounds", type=int, help="how often the sides take turns [3]")
    parser.add_argument("--seconds", type=float, help="about how long a side is measured in a round [3]")
    parser.add_argument("--size", type=int, default=128, help="bytes of a message, unless the row has its own size [128]")
    parser.add_argument("--dir", help="where to make temporary directories: the disk [the usual]")
    parser.add_argument("--disturb", action="store_true", help="force another file on the disk all the time, and keep a core busy")
    parser.add_argument("--json", action="store_true", help="print an array of JSON objects")
    return parser


def parse(parser: argparse.ArgumentParser, rows: list[Row]) -> argparse.Namespace:
    """The arguments, checked and with their defaults. `rows` in them is a list of the chosen rows."""
    arguments = parser.parse_args()
    if arguments.rounds is None:
        arguments.rounds = 1 if arguments.quick else 3
    if arguments.seconds is None:
        arguments.seconds = 0.5 if arguments.quick else 3
    for flag in ("rounds", "seconds", "size"):
        if not 0 < getattr(arguments, flag) < math.inf:
            sys.exit(f"give --{flag} a number above 0")
    for program in (arguments.plimsoll, arguments.second):
        if program and not shutil.which(program):
            sys.exit(f"cannot run {program}; name a plimsoll program")
    if arguments.dir and not os.path.isdir(arguments.dir):
        sys.exit(f"{arguments.dir} is not a directory; name another with --dir")
    known = {row.name: replace(row, size=row.size or arguments.size) for row in rows}
    names = list(known) if arguments.rows is None else arguments.rows.split(",")
    for name in names:
        if name not in known:
            sys.exit(f"there is no row {name!r}; choose from {','.join(known)}")
    arguments.rows = [known[name] for name in dict.fromkeys(names)]
    return arguments


def compare(peer: str, start: Start, prepare: Prepare, arguments: argparse.Namespace) -> None:
    """Measures and prints. Each measurement has a new server, so that none pays for what another has left."""
    builds = {"plimsoll": arguments.plimsoll or str(build_plimsoll())}
    if arguments.second:
        builds["second"] = arguments.second

    def once(row: Row, side: str) -> Figures:
        is_ours = side in builds
        with broker.running(builds[side], row.size, arguments.dir) if is_ours else start(row) as port:
            measure = prepare(row, port, is_ours)
            # Else the disk would still write what the last server and the preparation have left.
            os.sync()
            before = broker.forces(port) if is_ours else 0
            with disturbance(arguments.dir) if arguments.disturb else contextlib.nullcontext():
                cpu_before = cpu_seconds(SERVER_PIDS[port])
                figures = measure()
                cpu_after = cpu_seconds(SERVER_PIDS[port])
            if cpu_before is None or cpu_after is None:
                sys.exit(f"{side} has ended in the row {row.name}")
            figures = replace(figures, cpu_seconds=cpu_after - cpu_before)
            return replace(figures, forces=broker.forces(port) - before) if is_ours else figures

    sides = [peer, *builds]
    results: dict[Row, dict[str, list[Figures]]] = {row: {side: [] for side in sides} for row in arguments.rows}
    for turn in range(arguments.rounds):
        # Who goes first changes from round to round.
        first = turn % len(sides)
        for row, result in results.items():
            print(f"round {turn + 1}/{arguments.rounds}: {row.title}", file=sys.stderr)
            for side in sides[first:] + sides[:first]:
                result[side].append(once(row, side))
    summaries = [
        {"row": row.name, "case": row.title, "size": row.size, **{side: summary(result[side], result[peer]) for side in sides}}
        for row, result in results.items()
    ]
    if arguments.json:
        print(json.dumps(summaries, indent=1))
    else:
        print_tables(peer, list(builds), summaries)
    for row in summaries:
        for side in (side for side in sides if row[side]["generator_busy"] > BUSY):
            print(f"{row['case']}: the generator was the limit, so {side} may be faster", file=sys.stderr)


def summary(own: list[Figures], peer: list[Figures]) -> dict[str, Any]:
    """Medians. A ratio is taken within a round, because the speed of a machine changes from minute to minute."""
    ratios = [ours.per_second / theirs.per_second for ours, theirs in zip(own, peer, strict=False)]
    cpu_ratios = [ours.cpu_us_per_message() / theirs.cpu_us_per_message() for ours, theirs in zip(own, peer, strict=False)]
    forces = sum(figures.forces for figures in own)
    return {
        "per_second": statistics.median(figures.per_second for figures in own),
        "p999_us": statistics.median(figures.p999_us for figures in own),
        "generator_busy": statistics.median(figures.busy for figures in own),
        "ratio": statistics.median(ratios),
        "ratios": [round(ratio, 3) for ratio in ratios],
        "range": f"{min(ratios):.2f}-{max(ratios):.2f}",
        "cpu_us_per_message": statistics.median(figures.cpu_us_per_message() for figures in own),
        "cpu_ratio": statistics.median(cpu_ratios),
        "cpu_range": f"{min(cpu_ratios):.2f}-{max(cpu_ratios):.2f}",
        # No force at all means that they are of a kind which is not counted.
        "forces_per_message": forces / sum(figures.messages for figures in own) if forces else None,
    }


def print_tables(peer: str, builds: list[str], rows: list[dict[str, Any]]) -> None:
    def table(title: str, columns: list[tuple[str, str, str, str]]) -> None:
        """A column is its head, a side, a field of its summary, and a format."""
        width = max(len(row["case"]) for row in rows)
        print(f"{title}\n{'':{width}}" + "".join(f"{head:>12}" for head, *_ in columns))
        for row in rows:
            cells = ["-" if row[side][field] is None else format(row[side][field], form) for _, side, field, form in columns]
            print(f"{row['case']:{width}}" + "".join(f"{cell:>12}" for cell in cells))

    speed = [(peer, peer, "per_second", ".0f")]
    for side in builds:
        speed += [(side, side, "per_second", ".0f"), ("ratio", side, "ratio", ".2f"), ("range", side, "range", "")]
        speed += [("forces/msg", side, "forces_per_message", ".4f")]
    table(f"Messages a second, and the ratio to {peer}. Medians, and the range over the rounds.", speed)
    cpu = [(peer, peer, "cpu_us_per_message", ".1f")]
    for side in builds:
        cpu += [(side, side, "cpu_us_per_message", ".1f"), ("ratio", side, "cpu_ratio", ".2f")]
        cpu += [("range", side, "cpu_range", "")]
    table("\nThe server's CPU time for each message, in µs.", cpu)
    beside = [column for side in (peer, *builds) for column in ((side, side, "p999_us", ".0f"), ("busy", side, "generator_busy", ".0%"))]
    table("\np99.9 in µs, and the share of a processor that the generator has used.", beside)
