"""The rounds of tests/long/pair, which has made the network and the store: rounds.py DIRECTORY ROUNDS SEED"""

from __future__ import annotations

import faulthandler
import logging
import os
import random
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from signal import SIGCONT, SIGKILL, SIGSTOP, SIGTERM, signal
from typing import Literal, NamedTuple

# It must come first, because it finds our library.
from machines import IS_DIRECT, PROGRAM, REPLICATE, Failure, Machine, Pair, now, plimsoll  # isort: skip

import ledger
from clients import Clients
from plimsoll import Client, Level
from writer import Writer

HOSTS = {"a": "10.0.1.2", "b": "10.0.2.2"}
CLIENTS, STORE = "10.0.0.2", "10.0.0.3"
# This finds a pair that is stuck, also on a busy machine. tests/long/pair_times measures the goals.
PATIENCE = 240 if IS_DIRECT else 120
# The waits double from the third takeover in a row, so a longer row would only make the test slow.
ROW_MAX = 4
# By then librdkafka has given up a broker, and has asked its bootstrap servers again.
REBOOTSTRAP_SECONDS = 40


@contextmanager
def cut(*ways: tuple[str, str]) -> Iterator[None]:
    def change(verb: str) -> None:
        rules = [f"rule {verb} from {x} to {y} blackhole\n" for way in ways for x, y in (way, way[::-1])]
        subprocess.run(["ip", "-n", "router", "-batch", "-"], input="".join(rules), text=True, check=True)

    change("add")
    yield
    change("del")


def cut_off(machine: Machine, *hosts: str) -> AbstractContextManager[None]:
    return cut(*((HOSTS[machine.name], host) for host in hosts))


@contextmanager
def returning_to_clients(primary: Machine, standby: Machine) -> Iterator[None]:
    """In the end, clients that have followed the takeover reach only the old primary, which does not know of it."""
    with cut_off(primary, HOSTS[standby.name], STORE):
        with cut_off(primary, CLIENTS):
            yield
        with cut_off(standby, CLIENTS):
            time.sleep(REBOOTSTRAP_SECONDS)


@contextmanager
def killed(*machines: Machine) -> Iterator[None]:
    for machine in machines:
        machine.end(SIGKILL)
    yield
    for machine in machines:
        machine.start()


@contextmanager
def stopped(machine: Machine) -> Iterator[None]:
    machine.end(SIGTERM)
    yield
    machine.start()


@contextmanager
def frozen(machine: Machine) -> Iterator[None]:
    machine.send(SIGSTOP)
    yield
    machine.send(SIGCONT)


@contextmanager
def switched(primary: Machine, standby: Machine) -> Iterator[None]:
    plimsoll("switch-over", "--address", ",".join(sorted([primary.address, standby.address])))
    yield


class Fault(NamedTuple):
    weight: int
    # "possible": the fault ends at about the time of a takeover, so either machine may serve afterwards.
    takeover: Literal["ordered", "unordered", "possible", "none"]
    # It gets the primary and the standby.
    inject: Callable[[Machine, Machine], AbstractContextManager[None]]
    # For how long it lasts, after the takeover if there must be one.
    seconds: tuple[float, float] = (0, 2)
    # Whether its takeovers count towards a row.
    is_hang: bool = False


FAULTS = {
    "kill": Fault(6, "unordered", lambda primary, _: killed(primary)),
    "sigterm": Fault(5, "ordered", lambda primary, _: stopped(primary)),
    "switch-over": Fault(5, "ordered", switched),
    "freeze": Fault(5, "unordered", lambda primary, _: frozen(primary), is_hang=True),
    "cut-primary": Fault(4, "unordered", lambda it, peer: cut_off(it, HOSTS[peer.name], STORE, CLIENTS), is_hang=True),
    "cut-but-clients": Fault(4, "unordered", lambda it, peer: cut_off(it, HOSTS[peer.name], STORE), is_hang=True),
    "stale-primary": Fault(1, "unordered", returning_to_clients, (2, 4), is_hang=True),
    "cut-primary-store": Fault(1, "unordered", lambda primary, _: cut_off(primary, STORE), is_hang=True),
    "cut-link": Fault(3, "none", lambda primary, standby: cut_off(primary, HOSTS[standby.name]), (7, 10)),
    "cut-store": Fault(3, "none", lambda *_: cut(*((host, STORE) for host in HOSTS.values())), (7, 12)),
    "kill-standby": Fault(1, "none", lambda _, standby: killed(standby)),
    "short-kill": Fault(3, "possible", lambda primary, _: killed(primary), (0, 5)),
    "short-freeze": Fault(3, "possible", lambda primary, _: frozen(primary), (3, 6), is_hang=True),
    "kill-both": Fault(1, "possible", killed),
}
# In "stale-primary" a consumer can lose both brokers at once, and librdkafka 2.16 may deadlock then (its issue 5476).
USUAL_FAULTS = [name for name in FAULTS if name != "stale-primary"]


def plan(rounds: int, chance: random.Random) -> Iterator[str]:
    """Draws without putting back, so that a run has every fault."""
    names = os.environ.get("PAIR_FAULTS", ",".join(USUAL_FAULTS)).split(",")
    deck: list[str] = []
    row = 0
    for _ in range(rounds):
        if not deck:
            deck = [name for name in names for _ in range(FAULTS[name].weight)]
            chance.shuffle(deck)
        name = "switch-over" if row == ROW_MAX else deck.pop()
        if FAULTS[name].is_hang:
            row += 1
        elif FAULTS[name].takeover in ("ordered", "unordered"):
            row = 0
        yield name


class Test:
    def __init__(self, pair: Pair) -> None:
        self.pair = pair
        first, second = pair.machines
        first.start()
        pair.until("the first one serves", lambda: first.role == "READY", PATIENCE)
        second.start()
        pair.settle(PATIENCE)
        with Client(pair.addresses) as client:
            client.create("replicated")
            client.create("durable")
        self.replicating = {it: Writer(it, "replicated", Level.REPLICATED, 0.1) for it in pair.machines}
        self.durable = {it: Writer(it, "durable", Level.DURABLE, 0.05) for it in pair.machines}
        self.writers = [*self.replicating.values(), *self.durable.values()]
        self.clients = Clients(pair.addresses)
        self.takeover_seconds: dict[str, list[float]] = defaultdict(list)
        self.await_service()

    def await_service(self) -> None:
        """Every client gets something done from now on."""
        begun, before = now(), self.clients.progress()

        def waiting() -> list[str]:
            names = [name for name, count in self.clients.progress().items() if count == before[name]]
            return names if any(it.first_after(begun) for it in self.replicating.values()) else [*names, "REPLICATED"]

        try:
            self.pair.until("every client goes on", lambda: not waiting(), PATIENCE)
        except Failure as failure:
            raise Failure(f"{failure}; waiting for {waiting()}") from None

    def round(self, name: str, chance: random.Random) -> str:
        fault, pair = FAULTS[name], self.pair
        pause, seconds = chance.uniform(0.5, 2), chance.uniform(*fault.seconds)
        must_clients_follow = chance.random() < 0.5 or name == "stale-primary"
        since, before, told = now(), pair.takeovers(), ""
        time.sleep(pause)
        primary, standby = pair.settle(PATIENCE)
        if IS_DIRECT:
            pair.until("the relay log counts", lambda: primary.promise == "direct", PATIENCE)
        begun = now()
        logging.info("%s of %s at %.2f", name, primary.name, begun)
        with fault.inject(primary, standby):
            if fault.takeover in ("ordered", "unordered"):
                # A longer limit, because the 45 s of a primary without its store double in a row too.
                pair.until("the standby serves", lambda: self.replicating[standby].first_after(begun), 2 * PATIENCE)
                first = self.replicating[standby].first_after(begun)
                assert first
                self.takeover_seconds[name].append(first.answered - begun)
                told = f"REPLICATED after {first.answered - begun:.1f} s, "
                # A primary that clients can reach keeps them until it learns that it has lost its place.
                if must_clients_follow and name != "cut-but-clients":
                    self.await_service()
                    told += f"clients without the old primary after {now() - begun:.1f} s, "
            time.sleep(seconds)
            if fault.takeover == "none":
                must_go_on = IS_DIRECT or name != "cut-store"
                if bool(self.durable[primary].first_after(begun + seconds / 2 - 0.5)) != must_go_on:
                    raise Failure("the primary has not gone on" if must_go_on else "DURABLE without the store")
        healed = now()
        self.await_service()
        successor, _ = pair.settle(PATIENCE)
        takeovers = pair.takeovers()
        for line in before:
            takeovers.remove(line)
        unordered = [line for line in takeovers if "handed over" not in line]
        expected = {"none": primary, "possible": successor}.get(fault.takeover, standby)
        if successor is not expected or (unordered and fault.takeover in ("none", "ordered")):
            raise Failure(f"{successor.name} serves, and {expected.name} should; the takeovers were {takeovers}")
        ledger.expect(ledger.check_round(pair.addresses, self.writers, since))
        return f"{primary.name} -> {successor.name}, {told}all well {now() - healed:.1f} s after its end"

    def finish(self) -> None:
        pair, clients = self.pair, self.clients
        for writer in self.writers:
            writer.stop()
        clients.stop_publishing()
        pair.until("the publishers end", lambda: not any(it.is_alive() for it in clients.publishers), PATIENCE)
        deadline = now() + PATIENCE
        while (problems := ledger.unfinished(clients)) and now() < deadline:
            time.sleep(1)
        clients.stop_consuming()
        pair.until("the consumers end", lambda: not any(it.is_alive() for it in clients.consumers), PATIENCE)
        print("clients:", ", ".join(f"{name} {count}" for name, count in clients.progress().items()))
        print(f"{len(clients.aborted)} aborted bills, restarts of the transactional producer: {dict(clients.restarts)}")
        problems += ledger.check_all(pair.addresses, self.writers, clients)
        if "set aside" in (status := plimsoll("status", "--address", pair.addresses)):
            problems.append(f"nothing was to be set aside: {status}")
        for name, times in sorted(self.takeover_seconds.items()):
            print(f"{name:18} {len(times):2} times, median {statistics.median(times):4.1f} s, most {max(times):4.1f} s")
        ledger.expect(problems)


def main(scratch: Path, rounds: int, seed: int) -> int:
    logging.basicConfig(filename=scratch / "clients.log", level=logging.INFO, format="%(relativeCreated)8d %(message)s")
    serve = [PROGRAM, "serve", "--pair", "s3://plimsoll/pair", "--listen", "0.0.0.0:7717", "--insecure"]
    serve += ["--replicate", REPLICATE]
    pair = Pair(*(Machine(name, f"{host}:7717", scratch, ["ip", "netns", "exec", name, *serve])
                  for name, host in HOSTS.items()))
    chance = random.Random(seed)
    print(f"pair: {rounds} rounds with the seed {seed} and --replicate {REPLICATE}", flush=True)
    try:
        test = Test(pair)
        for number, name in enumerate(list(plan(rounds, chance)), 1):
            print(f"{now():6.1f} s, round {number:2}, {name}: ", end="", flush=True)
            print(test.round(name, chance), flush=True)
        test.finish()
    except Failure as failure:
        with (scratch / "threads.log").open("w") as threads:
            faulthandler.dump_traceback(threads)
        print(f"\n{pair.last_lines()}\nwith the seed {seed}: {failure}")
        return 1
    print("pair: OK")
    return 0


if __name__ == "__main__":
    # The first process of a namespace gets no signal for which it has no handler.
    signal(SIGTERM, lambda *_: os._exit(1))
    code = main(Path(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3]))
    sys.stdout.flush()
    # After a failure, clients may still wait for a broker.
    os._exit(code)
