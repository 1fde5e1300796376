"""The flags and the report of `run`."""

import argparse
import contextlib
import itertools
import math
import os
import shutil
import signal
import sys
import tempfile
import unittest
from pathlib import Path

from clients import CLIENTS
from clients.base import ROOT, cargo_build
from rig import Rig
from rounds import play
from scenarios import SCENARIOS

# A long run is many rounds, each with the next seed and a new directory, so memory and disk stay bounded.
ROUND_SECONDS = 60


def main(doc):
    options = parse(doc)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    own = unittest.TextTestRunner(sys.stdout).run(unittest.defaultTestLoader.loadTestsFromName("test_ledger"))
    try:
        with tempfile.TemporaryDirectory(prefix="plimsoll-clients-") as directory:
            prepare(options, Path(directory))
            failed = run_rounds(options) + len(own.failures) + len(own.errors)
    except KeyboardInterrupt:
        return 130
    if left_out := [name for name in CLIENTS if name not in options.names]:
        print(f"not asked for: {', '.join(left_out)} (--all runs every client)")
    print(f"end to end: {own.testsRun + len(options.names) - failed} passed, {failed} failed")
    return 1 if failed else 0


def parse(doc):
    def path(text):
        if not Path(text).exists():
            raise argparse.ArgumentTypeError(f"{text} does not exist")
        return Path(text).resolve()

    known = [*SCENARIOS, *CLIENTS]
    parser = argparse.ArgumentParser(description=doc, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("names", nargs="*", metavar="NAME", help=f"run only these: {', '.join(known)}")
    add("--skip", action="append", default=[], choices=known, metavar="NAME", help="leave this one out; may be repeated")
    add("--seconds", type=int, default=40, help="for how long there are faults [40]")
    add("--seed", type=int, default=1, help="decides the messages and the faults, but not the timing of threads [1]")
    add("--all", action="store_true", help="also install and run the clients of Redis and Kafka; needs Node.js, Go, and Java with Maven")
    add("--plimsoll", type=path, default=os.environ.get("PLIMSOLL_BIN"), metavar="FILE", help="the program [PLIMSOLL_BIN, or built]")
    add("--python-library", type=path, default=ROOT / "realfs/client/python", metavar="DIR", help="[realfs/client/python]")
    add("--rust-bridge", type=path, metavar="FILE", help="the program end-to-end-bridge, which has the Rust library [built]")
    add("--keep", type=path, metavar="DIR", help="copy the data, the output and the ledger of each round into this directory")
    options = parser.parse_args()
    if unknown := [name for name in options.names if name not in known]:
        parser.error(f"no client or scenario is called {unknown[0]}; --help lists them")
    if options.seconds < 1:
        parser.error("--seconds must be at least 1")
    usual = [name for name in known if options.all or name in SCENARIOS or not CLIENTS[name].is_downloaded]
    options.names = [name for name in dict.fromkeys(options.names or usual) if name not in options.skip]
    return options


def prepare(options, directory):
    options.plimsoll = options.plimsoll or cargo_build("plimsoll")
    if not (options.python_library / "plimsoll/__init__.py").exists():
        sys.exit(f"--python-library: {options.python_library} has no package plimsoll")
    sys.path.insert(0, str(options.python_library))
    for name in options.names:
        if name in CLIENTS:
            CLIENTS[name].prepare(options, directory / name)


def run_rounds(options):
    """Stops at the first round that fails, and returns how many clients and scenarios failed in it."""
    rounds = math.ceil(options.seconds / ROUND_SECONDS)
    for number, seed in enumerate(range(options.seed, options.seed + rounds), 1):
        print(f"round {number} of {rounds}: --seed {seed}", flush=True)
        with tempfile.TemporaryDirectory(prefix="plimsoll-e2e-") as directory, contextlib.ExitStack() as cleanup:
            if options.keep:
                kept = tempfile.mkdtemp(prefix=f"seed-{seed}-", dir=options.keep)
                sockets = shutil.ignore_patterns("*chromium*", "socket")
                cleanup.callback(shutil.copytree, directory, kept, ignore=sockets, dirs_exist_ok=True)
            rig = Rig(options, seed, Path(directory), cleanup)
            results = play(rig, options.names, options.seconds / rounds)
            Path(directory, "ledger").write_text("\n".join(rig.ledger.lines()), encoding="utf-8")
            report(results)
        if failed := sum(bool(violations) for _, violations in results):
            return failed
    return 0


def report(results):
    print(f"{'':28}" + "".join(f"{head:>11}" for head in ("stored", "duplicates", "processed", "errors", "cuts")))
    for lane, violations in results:
        print(f"{lane.topic:28}" + "".join(f"{figure:>11}" for figure in lane.figures()), " FAILED" if violations else " ok")
        for rule, found in itertools.groupby(violations, key=lambda violation: violation[0]):
            (_, first), *others = found
            print(f"    {rule}: {' '.join(first.split())[:300]}" + (f" (and {len(others)} more)" if others else ""))
