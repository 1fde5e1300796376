"""Drives members of the consumer group `g`, and checks that no partition has two owners (P25).

A program in member_clients/ takes an address, and runs each member in a thread. It reads:

    join NAME CONFIG=VALUE...    Java's configs, and `subscription`: a topic, or a pattern that begins with ^
    leave NAME

A member commits what it consumes. With a `transactional.id` it also sends each value to the topic `copies`. It takes
half a second to give up partitions, so a broker that does not wait for that is found out. The program prints:

    assigned|revoked|lost NAME PARTITION...
    consumed NAME PARTITION VALUE
    left NAME
    failed NAME ERROR
"""

from __future__ import annotations

import subprocess
import threading
from collections import Counter
from collections.abc import Callable

import packages
from harness import Broker, equal, until

FOLDER = packages.HERE / "member_clients"
COMMANDS: dict[str, Callable[[], list[str]]] = {
    "confluent-kafka": lambda: [str(packages.confluent()), "-B", str(FOLDER / "confluent_members.py")],
    # Before 1.22.4, a static member leaves without its instance id, which Kafka refuses too.
    "franz-go": lambda: [str(packages.franz("members", FOLDER, packages.FRANZ_TESTS))],
    "java": lambda: packages.java("JavaMembers", classes=packages.java_programs(FOLDER / "JavaMembers.java")),
}


class Members:
    def __init__(self, broker: Broker, client: str) -> None:
        with open("members.log", "a") as log:
            self.process = subprocess.Popen([*COMMANDS[client](), broker.address], stdin=subprocess.PIPE,
                                            stdout=subprocess.PIPE, stderr=log, text=True)
        self.events: list[list[str]] = []
        self.may_fail: set[str] = set()
        threading.Thread(target=self.listen, daemon=True).start()

    def join(self, name: str, *configs: str, subscription: str = "t", protocol: str = "consumer") -> None:
        print("join", name, f"subscription={subscription}", f"group.protocol={protocol}", *configs,
              file=self.process.stdin, flush=True)

    def leave(self, name: str) -> None:
        print("leave", name, file=self.process.stdin, flush=True)
        self.until(f"{name} has left", lambda: ["left", name] in self.events)

    def refusal(self, name: str, *configs: str, **options: str) -> str:
        """Joins, and returns the error that this must end in."""
        self.may_fail.add(name)
        self.join(name, *configs, **options)
        self.until(f"{name} is refused", lambda: self.told("failed", name))
        return " ".join(self.told("failed", name))

    def settled(self, **sizes: int) -> dict[str, list[str]]:
        """Waits until just these members have partitions, and so many. Returns the partitions of each."""
        self.until(f"the members have {sizes}", lambda: Counter(owners(self.events).values()) == sizes)
        return {name: sorted(it for it, owner in owners(self.events).items() if owner == name) for name in sizes}

    def told(self, event: str, name: str) -> list[str]:
        """The words of all such events of a member."""
        return [word for words in self.events if words[:2] == [event, name] for word in words[2:]]

    def values(self) -> list[str]:
        return sorted(words[3] for words in self.events if words[0] == "consumed")

    def until(self, what: str, condition: Callable[[], object]) -> None:
        def checked() -> object:
            result = condition()
            equal(self.process.poll(), None)
            equal([it for it in self.events if it[0] in ("failed", "lost") and it[1] not in self.may_fail], [])
            owners(self.events)
            return result

        until(what, checked, 60)

    def listen(self) -> None:
        for line in self.process.stdout or []:
            print(line, end="")
            self.events.append(line.split())


def owners(events: list[list[str]]) -> dict[str, str]:
    """The owner of each partition after these events."""
    found: dict[str, str] = {}
    for event, name, *rest in events:
        if event == "assigned":
            for partition in rest:
                assert found.setdefault(partition, name) == name, f"{found[partition]} and {name} own {partition}"
        elif event in ("revoked", "lost"):
            found = {partition: owner for partition, owner in found.items() if owner != name or partition not in rest}
    return found


def test_two_owners_are_found() -> None:
    first, revoked, second = ["assigned", "a", "t#0"], ["revoked", "a", "t#0"], ["assigned", "b", "t#0"]
    equal(owners([first, revoked, second]), {"t#0": "b"})
    try:
        owners([first, second, revoked])
    except AssertionError:
        return
    raise AssertionError("two owners have passed")
