"""P24: others' software delivers each result once, while the broker is killed in the middle of its transactions."""

from __future__ import annotations

import random
import re
import shutil
import signal
import sys
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path

import packages
from features import at, read
from harness import Broker, T, committed, equal, plimsoll, until
from jvm import connect, start
from managing import metric

KILLS = 5
# With this kill of the broker, the job is killed too.
JOB_KILL = 2
# The input comes in portions, so that a fast job can't finish before the last kill.
PORTION = 500
ORDERS = (packages.HERE.parent / "data/orders-events.jsonl").read_text().removesuffix("\n").split("\n")


def test_streams() -> None:
    """Without its cache Streams writes every count, so each word must get 1, 2, 3, … in that order."""
    broker = Broker("--partitions", "3", "--segment-bytes", "64KiB")
    words = [f"{'long' * 20}{random.randrange(100)}" for _ in range(3000)]
    source = Source(broker, "words", "count", words)
    broker.lines("CREATE @counts partitions=1")
    settings = ["processing.guarantee", "exactly_once_v2", "statestore.cache.max.bytes", "0"]
    job = Job(packages.java("Programs", "count", broker.address, *settings, classes=packages.java_programs()))
    kill_repeatedly(broker, job, source)
    # The job must get its counts back from the changelog.
    job.kill()
    shutil.rmtree("state")
    job.start()
    source.publish_portion()
    job.until("every word is counted", lambda: len(broker.read("counts")) >= len(words))
    finish(broker, job, source)
    counts: dict[str, list[int]] = {word: [] for word in words}
    for line in committed_values(broker, "counts"):
        word, count = line.split("=")
        counts[word].append(int(count))
    equal(counts, {word: list(range(1, count + 1)) for word, count in Counter(words).items()})


def test_spring() -> None:
    copy_orders(java_program("SpringListener", packages.spring()))


def test_librdkafka() -> None:
    copy_orders([sys.executable, str(packages.HERE / "pipeline_worker")])


def test_flink() -> None:
    """At last both are killed between a checkpoint and its commit. Flink won't write those records again."""
    broker, source = broker_for_orders()
    job = Job([*java_program("FlinkJob", packages.flink()), broker.address])
    kill_repeatedly(broker, job, source)
    Path("freeze").touch()
    source.publish_portion()
    checkpoint = job.until("the job is frozen", lambda: Path("frozen").exists() and Path("frozen").read_text())
    job.until("its checkpoint is complete", lambda: list(Path().glob(f"checkpoints/*/chk-{checkpoint}/_metadata")))
    in_checkpoint = open_transactions(broker)
    assert len(in_checkpoint) >= 2, "each sink must have a transaction open"
    job.kill()
    broker.kill()
    restart(broker)
    equal(open_transactions(broker), in_checkpoint)
    Path("freeze").unlink()
    job.start()
    finish(broker, job, source)
    check_orders(broker)


def test_connect() -> None:
    connect(exactly_once=True)


def test_franz_go() -> None:
    """Its own test moves records through three groups, whose members come, abort and go."""
    program = packages.franz_tests()
    broker = Broker()
    # Nothing is inherited, because a variable could send the test to another broker.
    settings = [f"KGO_SEEDS={broker.address}", "KGO_TEST_RF=1", "KGO_TEST_RECORDS=200000", "KGO_LOG_LEVEL=none"]
    job = Job(["env", "-i", *settings, str(program), "-test.v", "-test.run=^TestTxnEtl$/^range$"])
    # The test does not expect a kill while it creates its topics.
    job.until("its groups have begun", lambda: broker.lines("KAFKAGROUPS") != ["END 0"])

    def pause_in_transaction() -> bool:
        job.pause()
        if metric(broker, "kafka_transactions_committed_total") and open_transactions(broker):
            return True
        job.resume()
        return False

    for _ in range(KILLS):
        job.until("it has committed more, and has a transaction open", pause_in_transaction)
        # The test fails at any error of a group. A member gets one if its newest generation was not stored yet.
        time.sleep(0.1)
        broker.kill()
        restart(broker)
        job.resume()
    job.finish()
    for test in ("range", "range/848"):
        assert f"--- PASS: TestTxnEtl/{test} " in Path("client.log").read_text(), test


def java_program(name: str, libraries: Path) -> list[str]:
    classes = packages.java_programs(packages.HERE / f"{name}.java", libraries)
    return packages.java(name, classes=classes, libraries=libraries)


def copy_orders(command: list[str]) -> None:
    """The command copies `orders` to `billed` and `ledger`, and aborts some transactions on the way."""
    broker, source = broker_for_orders()
    job = Job([*command, broker.address])
    kill_repeatedly(broker, job, source)
    source.publish_portion()
    finish(broker, job, source)
    check_orders(broker)


def broker_for_orders() -> tuple[Broker, Source]:
    broker = Broker("--segment-bytes", "64KiB")
    broker.lines("CREATE @billed")
    broker.lines("CREATE @ledger")
    return broker, Source(broker, "orders", "billing", ORDERS)


def check_orders(broker: Broker) -> None:
    for topic in ("billed", "ledger"):
        arrived = Counter(committed_values(broker, topic))
        missing, surplus = Counter(ORDERS) - arrived, arrived - Counter(ORDERS)
        assert not missing and not surplus, f"{topic} lacks {missing!r:.700}\nand has too many of {surplus!r:.700}"
    stored = read(at(broker, {"isolation.level": "read_uncommitted"}), "billed")
    assert len(stored) > len(ORDERS), "nothing was aborted"


def kill_repeatedly(broker: Broker, job: Job, source: Source) -> None:
    """Kills the broker once in each portion of the input, if possible while a transaction is open."""
    interrupted = 0
    for kill in range(KILLS):
        source.publish_portion()
        job.until("the job is at work", lambda: open_transactions(broker) or source.is_committed())
        time.sleep(random.uniform(0, 0.05))
        broker.kill()
        # The job pauses, so that we can see what the broker has recovered.
        job.pause()
        restart(broker)
        interrupted += bool(open_transactions(broker))
        if kill == JOB_KILL:
            job.kill()
            job.start()
        else:
            job.resume()
        job.until("the portion is committed", source.is_committed)
    assert interrupted, "no kill has interrupted a transaction"
    print(f"note: ({interrupted} of {KILLS} kills interrupted a transaction)")


def finish(broker: Broker, job: Job, source: Source) -> None:
    job.until("all input is committed", lambda: source.is_committed() and not open_transactions(broker))
    job.finish()


def restart(broker: Broker) -> None:
    """Also waits until the broker has read its groups and transactions."""
    broker.start()
    committed(broker.port, "nobody", "default", 1)


def open_transactions(broker: Broker) -> set[tuple[str, str]]:
    """Their ids and serials."""
    return set(re.findall(r"id=(\S+) serial=(\d+)", "\n".join(broker.lines("KAFKATXNS"))))


def committed_values(broker: Broker, topic: str) -> list[str]:
    """Kafka's protocol and the line protocol must agree on them."""
    records = read(at(broker, {"isolation.level": "read_committed"}), topic)
    equal([(it.offset(), it.value().decode()) for it in records], list(broker.read(topic).items()))
    return [it.value().decode() for it in records]


class Source:
    """The topic that a job reads, and the group that it commits to."""

    PARTITIONS = 3

    def __init__(self, broker: Broker, topic: str, group: str, values: list[str]) -> None:
        self.broker, self.topic, self.group, self.values = broker, topic, group, values
        self.published = 0
        broker.lines(f"CREATE @{topic} partitions={self.PARTITIONS}")

    def publish_portion(self) -> None:
        portion = self.values[self.published:self.published + PORTION]
        for index in range(self.PARTITIONS):
            lines = "\n".join(portion[index::self.PARTITIONS])
            plimsoll("pub", "--address", self.broker.address, "--topic", f"{self.topic}#{index}", stdin=lines)
        self.published += len(portion)

    def is_committed(self) -> bool:
        return sum(committed(self.broker.port, self.group, self.topic, self.PARTITIONS).values()) == self.published


class Job:
    """A client that runs until its standard input is closed."""

    def __init__(self, command: list[str]) -> None:
        self.command = command
        self.start()

    def start(self) -> None:
        self.process = start(self.command)

    def pause(self) -> None:
        self.process.send_signal(signal.SIGSTOP)

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def kill(self) -> None:
        assert self.process.poll() is None, "the job has ended by itself"
        self.process.kill()
        self.process.wait()

    def until(self, what: str, condition: Callable[[], T | None]) -> T:
        def checked() -> T | None:
            assert self.process.poll() is None, "the job has ended"
            return condition()

        return until(what, checked, 200)

    def finish(self) -> None:
        self.process.communicate(timeout=200)
        equal(self.process.returncode, 0)
