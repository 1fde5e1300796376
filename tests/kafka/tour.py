"""Clients that produce, consume in a group and make their admin calls, without a sign-in and with SCRAM.

A client is a program that takes `ADDRESS [MECHANISM USER PASSWORD]`, and checks each answer that it gets. It

1. creates `orders` with one partition and a config, grows it to two, and sets `retention.ms` to two hours,
2. sends the numbers 0 to 19, each to the partition `number % 2`, compressed and with a key and a header,
3. consumes and commits them with two members of the group `billing`, and describes that group,
4. deletes another group, another topic, and the first three records of partition 0.

If its password is refused, it ends with the status `WRONG_PASSWORD`.
"""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import packages
from harness import Broker, equal, plimsoll

WRONG_PASSWORD = 3


class Client(NamedTuple):
    command: Callable[[], list[str | Path]]

    def without_users(self) -> None:
        self.check(Broker())

    def scram_sha_256(self) -> None:
        self.check_signed_in("SCRAM-SHA-256")

    def scram_sha_512(self) -> None:
        self.check_signed_in("SCRAM-SHA-512")

    def check_signed_in(self, mechanism: str) -> None:
        rights = ["--publish=*", "--consume=*", "--manage=*"]
        plimsoll("user", "add", "shop", "--users", "users", *rights, stdin="correct horse\n")
        broker = Broker("--users", "users")
        equal(subprocess.call([*self.command(), broker.address, mechanism, "shop", "wrong"]), WRONG_PASSWORD)
        self.check(broker, mechanism, "shop", "correct horse")

    def check(self, broker: Broker, *sign_in: str) -> None:
        """The line protocol must show the client's work after a kill."""
        equal(subprocess.call([*self.command(), broker.address, *sign_in]), 0)
        broker.kill()
        broker.start()
        assert "start=3" in broker.lines("STATUS @orders#0")[0].split()
        equal(broker.read("orders#1"), {offset: str(2 * offset + 1) for offset in range(10)})
        assert "SETTING retain-ms 7200000 topic" in broker.lines("SETTINGS @orders#1")
        for partition in range(2):
            group, _end = broker.lines(f"GROUPS @orders#{partition}")
            assert "billing" in group and "committed=10" in group.split(), group


def kafka_python(version: str) -> Client:
    return Client(lambda: [packages.kafka_python(version), "-B", packages.HERE / "kafka_python_client.py"])


CLIENTS = {
    "kafka-python-2": kafka_python(packages.KAFKA_PYTHON_2),
    "kafka-python-3": kafka_python(packages.KAFKA_PYTHON_3),
    "kafkajs": Client(lambda: ["node", packages.kafkajs(packages.HERE / "kafkajs_client.mjs") / "kafkajs_client.mjs"]),
    "sarama": Client(lambda: [packages.sarama()]),
}
