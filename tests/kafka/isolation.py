"""Each client commits and aborts transactions, and reads them with both isolation levels.

A client in transaction_clients/ is a program with two commands. Both use the topic `t`, which has one partition.

    transact ADDRESS OUTCOME...   makes a transaction for each `commit` or `abort`. It has one record, whose key and
                                  value are that word. It also has its number, from 0, as the offset of the group `g`.
    consume ADDRESS LEVEL         prints `offset value` for each record until it is killed. It fetches 4 KiB at a time.
"""

from __future__ import annotations

import subprocess
import sys
import time
from pathlib import Path

import packages
from confluent_kafka import Producer
from features import WAIT, at, send
from harness import Broker, committed, equal, until
from packages import TRANSACTION_CLIENTS
from transactions import values

Command = list[str | Path]
# The value of a control record.
MARKER = "\0" * 6


def test_confluent_kafka() -> None:
    check(confluent())


def test_kafka_python_2() -> None:
    check(kafka_python(packages.KAFKA_PYTHON_2))


def test_kafka_python_3() -> None:
    check(kafka_python(packages.KAFKA_PYTHON_3))


def test_aiokafka() -> None:
    check([packages.aiokafka(), TRANSACTION_CLIENTS / "aiokafka_transactions.py"])


def test_kafkajs() -> None:
    script = TRANSACTION_CLIENTS / "kafkajs_transactions.mjs"
    check(["node", packages.kafkajs(script) / script.name])


def test_java() -> None:
    classes = packages.java_programs(TRANSACTION_CLIENTS / "JavaTransactions.java")
    check([*packages.java("JavaTransactions", classes=classes)])


def test_franz_go() -> None:
    # It commits only offsets that it has consumed. exactly_once.py tries that.
    check(go("franz-go"), sends_offsets=False)


def test_sarama() -> None:
    check(go("sarama"))


def test_kafka_go() -> None:
    # Its Writer has no transactions, and its Reader takes control records for messages.
    check(go("kafka-go"), producer=confluent(), shows_markers=True)


def confluent() -> Command:
    return [sys.executable, TRANSACTION_CLIENTS / "confluent_transactions.py"]


def kafka_python(version: str) -> Command:
    return [packages.kafka_python(version), TRANSACTION_CLIENTS / "kafka_python_transactions.py"]


def go(library: str) -> Command:
    return [packages.go_libraries(TRANSACTION_CLIENTS / "go_transactions.go"), library]


def check(
    client: Command, producer: Command | None = None, sends_offsets: bool = True, shows_markers: bool = False
) -> None:
    broker = Broker()
    broker.lines("CREATE @t")
    other = Producer(at(broker, {"transactional.id": "other", "batch.num.messages": 2}))
    other.list_topics("t", WAIT)
    other.init_transactions(WAIT)

    print("the log ends in markers and aborted records that compaction has removed")
    kept = begin(other, ["a", "b", "c"])
    other.commit_transaction(WAIT)
    begin(other, ["a"])
    other.abort_transaction(WAIT)
    broker.lines("ALTER @t compact=yes compact-max-lag-ms=100")
    until("it is compacted", lambda: values(broker, "read_uncommitted") == [b"a", b"b", b"c"])
    broker.lines("ALTER @t compact=no")
    read_committed = Reader(broker, client, "read_committed", shows_markers)
    read_uncommitted = Reader(broker, client, "read_uncommitted", shows_markers)
    read_committed.expect(kept)
    read_uncommitted.expect(kept)

    print("the client's own transactions")
    outcomes = ["commit", "abort", "commit", "abort"]
    subprocess.run([*(producer or client), "transact", broker.address, *outcomes], check=True, timeout=4 * WAIT)
    read_committed.expect({6: "commit", 10: "commit"})
    read_uncommitted.expect({6: "commit", 8: "abort", 10: "commit", 12: "abort"})
    equal(committed(broker.port, "g", "t", 1), {0: 2 if sends_offsets else -1})

    for commits in (False, True):
        print(f"a transaction that takes many fetches holds back a plain message; {commits=}")
        large = begin(other, [f"{number:0500}" for number in range(40)])
        broker.lines("PUB @t DURABLE plain")
        plain = {max(large) + 1: "plain"}
        read_uncommitted.expect(large | plain)
        read_committed.expect({})
        if commits:
            other.commit_transaction(WAIT)
            read_committed.expect(large | plain)
        else:
            other.abort_transaction(WAIT)
            read_committed.expect(plain)
    read_committed.process.kill()
    read_uncommitted.process.kill()
    broker.kill()
    check_gaps(client)


def check_gaps(client: Command) -> None:
    print("compaction has removed the first, a middle and the last record of batches, and the end of the log")
    Path("gaps").mkdir()
    broker = Broker(directory=Path("gaps"))
    broker.lines("CREATE @t")
    kept: dict[int, str] = {}
    for codec in ("gzip", "none", "gzip"):
        producer = Producer(at(broker, {"compression.type": codec, "linger.ms": 100}))
        producer.list_topics("t", WAIT)
        keys = ["gone", f"a{len(kept)}", "gone", f"b{len(kept)}", "gone"]
        offsets = send(producer, "t", [{"key": key, "value": key * 100} for key in keys])
        kept |= {offset: key * 100 for offset, key in zip(offsets, keys, strict=False) if key != "gone"}
    [tombstone] = send(producer, "t", [{"key": "gone", "value": None}])
    broker.lines("ALTER @t compact=yes compact-max-lag-ms=100 tombstone-ms=100")
    until("it is compacted", lambda: len(values(broker, "read_uncommitted")) == len(kept))
    broker.lines("ALTER @t compact=no")
    reader = Reader(broker, client, "read_uncommitted", shows_markers=False)
    reader.expect(kept)
    broker.lines("PUB @t DURABLE later")
    reader.expect({tombstone + 1: "later"})


def begin(producer: Producer, texts: list[str]) -> dict[int, str]:
    """Begins a transaction with these records, and returns them by their offsets."""
    producer.begin_transaction()
    return dict(zip(send(producer, "t", [{"key": text, "value": text} for text in texts]), texts, strict=False))


class Reader:
    def __init__(self, broker: Broker, client: Command, level: str, shows_markers: bool) -> None:
        self.output, self.shows_markers = Path(level), shows_markers
        self.expected: list[str] = []
        with open(self.output, "w") as output:
            self.process = subprocess.Popen([*client, "consume", broker.address, level], stdout=output)

    def expect(self, records: dict[int, str]) -> None:
        """The client gets these records next, and nothing else."""
        self.expected += [f"{offset} {value}" for offset, value in records.items()]
        until(f"{self.output} has its records", lambda: len(self.lines()) >= len(self.expected), 2 * WAIT)
        time.sleep(0.3)
        equal(self.lines(), self.expected)

    def lines(self) -> list[str]:
        assert self.process.poll() is None, "the consumer has ended"
        *lines, _unfinished = self.output.read_text().split("\n")
        return [line for line in lines if not (self.shows_markers and line.endswith(MARKER))]
