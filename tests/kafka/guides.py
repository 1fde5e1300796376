"""The programs that the manual shows for Kafka's clients."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import packages
from harness import Broker, committed, equal, plimsoll, until


def python() -> None:
    check([sys.executable, str(packages.EXAMPLES / "orders.py")])


def java() -> None:
    check(packages.java("Orders", classes=packages.java_programs(packages.EXAMPLES / "Orders.java")))


def go() -> None:
    check([str(packages.franz("orders", packages.EXAMPLES))])


def node() -> None:
    check(["node", str(packages.kafkajs() / "orders.mjs")])


def share_groups() -> None:
    broker, output = Broker(), Path("program.log")

    def run(command: str) -> str:
        return plimsoll(*command.split(), "--address", broker.address)

    run("topic create mails")
    run("queue create send @mails --retry 10s --max-deliveries 5")
    run("pub @mails anna@example.com bert")
    classes = packages.java_programs(packages.EXAMPLES / "Mails.java")
    with output.open("w") as file:
        subprocess.Popen(packages.java("Mails", broker.address, classes=classes), stdout=file)
    until("both jobs are done", lambda: json.loads(run("queue list @mails --json"))[0]["confirmed"] == 2)
    equal(output.read_text(), "sent to anna@example.com\n")
    equal([it["value"] for it in json.loads(run("queue failed send @mails --json"))], ["bert"])


def check(command: list[str]) -> None:
    """The program must print its order, and commit it."""
    broker, output = Broker(), Path("program.log")
    with output.open("w") as file:
        program = subprocess.Popen([*command, broker.address], stdout=file)
    until("the order is printed", lambda: program.poll() is not None or "billing order 17\n" in output.read_text())
    equal(program.poll(), None)
    until("the order is committed", lambda: committed(broker.port, "billing", "orders", 1) == {0: 1})
    equal(broker.read("orders"), {0: "order 17"})
