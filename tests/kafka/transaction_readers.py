"""What the command line and the Python library make of the transactions of confluent-kafka."""

from __future__ import annotations

import asyncio
import json
import os
import re
import subprocess
import sys
from pathlib import Path

from features import WAIT
from harness import Broker, equal
from managing import command, refused
from transactions import assert_fenced, begun

sys.path.append(str(Path(__file__).resolve().parents[2] / "realfs/client/python"))

from plimsoll import AsyncClient, Client, KafkaTransactionPartition  # noqa: E402


def test_commands_say_when_an_open_transaction_stops_them() -> None:
    broker = Broker()
    broker.lines("CREATE @t")
    broker.lines("PUB @t DURABLE before")
    producer = begun(broker, "shop", b"open")
    stop = "messages from offset 1 on wait for an open transaction"
    for end, is_stopped in [("end", True), ("2", True), ("time=2200-01-01T00:00:00Z", True), ("1", False)]:
        summary = summary_of(broker, "export", "@t", "--to", end, "--wait", "0s", code=int(is_stopped))
        assert "1 message of topic t" in summary and (stop in summary) == is_stopped, summary
    stops = json.loads(summary_of(broker, "export", "@t", "--json", "--wait", "0s", code=1))["openTransactionsAt"]
    equal(stops, [{"partition": 0, "offset": 1}])
    refused(broker, stop, "find", "@t", "--key", "k", "--wait", "0s")
    top = command(broker, "top", "--once")
    assert re.search(r"^transactions: 1 open   oldest \d+s", top, re.M), top

    producer.commit_transaction(WAIT)
    equal(summary_of(broker, "export", "@t"), "plimsoll export: 2 messages of topic t, offsets 0 to 1\n")


def test_an_import_is_repeated_in_a_topic_that_ends_in_a_marker() -> None:
    broker = Broker()
    broker.lines("CREATE @t")
    for value in "abc":
        broker.lines(f"PUB DURABLE {value}")
    summary_of(broker, "export", "--output", "lines")
    for _ in range(2):
        begun(broker, "shop", b"aborted").abort_transaction(WAIT)
        summary_of(broker, "import", "@t", "lines")
        equal(broker.read("t"), {2: "a", 3: "b", 4: "c"})


def test_the_python_library_lists_and_aborts_a_transaction() -> None:
    broker, name = Broker(), "@shop 1%"
    producer = begun(broker, name, b"open")
    with Client(broker.address) as client:
        (listed,) = client.kafka_transactions()
        equal((listed.id, listed.state, listed.timeout_ms), (name, "open", 60_000))
        equal(listed.partitions, [KafkaTransactionPartition("t", 0, 0)])
        equal(client.abort_kafka_transaction(name, serial=listed.serial + 1), False)

    async def abort() -> None:
        async with AsyncClient(broker.address) as client:
            equal(await client.abort_kafka_transaction(name), True)
            equal(await client.kafka_transactions(), [])

    asyncio.run(abort())
    assert_fenced(producer)


def summary_of(broker: Broker, *arguments: str, code: int = 0) -> str:
    """What a command with this exit code prints on its standard error."""
    words = [os.environ["PLIMSOLL_BIN"], *arguments, "--address", broker.address]
    ended = subprocess.run(words, capture_output=True, text=True, check=False)
    assert ended.returncode == code, ended
    return ended.stderr
