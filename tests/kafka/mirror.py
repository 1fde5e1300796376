"""MirrorMaker 2 between a real Kafka and the broker, as docs/kafka-migration.md describes it."""

from __future__ import annotations

import contextlib
import re
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import kafka_servers
import packages
from confluent_kafka import OFFSET_BEGINNING, Consumer, ConsumerGroupTopicPartitions, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic
from harness import Broker, equal, plimsoll

PARTITIONS = 3
RECORDS = 450
SETTLE_SECONDS = 20
DAY_MS = 24 * 60 * 60 * 1000
# The start of each partition of `orders` is deleted, so that the offsets of source and target differ.
DELETED = 7
TOPICS = {
    "orders": {"retention.ms": str(30 * DAY_MS), "max.message.bytes": "2000000", "compression.type": "zstd"},
    "prices": {"cleanup.policy": "compact", "max.compaction.lag.ms": str(7 * DAY_MS), "min.cleanable.dirty.ratio": "0.1"},
    "plain": {},
}


def test_defaults() -> None:
    """Both directions at once. Only what a Kafka of one node needs is set, and the copying of group offsets, which is off by default."""
    ours = Cluster(Broker().address)
    lines = example("move-out").splitlines()
    needed = [line for line in lines if re.fullmatch(r"clusters = .*|\S+\.servers = .*|\S+\.enabled = true|\S+\.factor = -1", line)]
    with real_kafka() as theirs:
        for cluster in (theirs, ours):
            cluster.fill()
            cluster.commit_end("billing", "orders")
        with mirror_maker("\n".join([*needed, "kafka->plimsoll.enabled = true"]), theirs, ours):
            await_topics(theirs, ours, "kafka.")
            await_topics(ours, theirs, "plimsoll.")
            await_group(ours, "kafka.orders")
            await_group(theirs, "plimsoll.orders")
        equal(ours.configs("kafka.plain")["retention.ms"], "-1")
        equal(theirs.configs("plimsoll.plain")["retention.ms"], str(7 * DAY_MS))


def test_guide() -> None:
    """Moves in, through a kill of the broker, and then out to a new Kafka. The broker has users and TLS."""
    certificate = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=broker -keyout key.pem -out cert.pem"
    subprocess.run(["openssl", *certificate.split(), "-addext", "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True)
    rights = "--publish * --consume * --manage * --transact shop"
    plimsoll(*f"user add mirror --users users {rights}".split(), stdin="correct horse\n")
    broker = Broker("--users", "users", "--tls-cert", "cert.pem", "--tls-key", "key.pem", "--auto-create", "off")
    sign_in = {"sasl.mechanism": "PLAIN", "sasl.username": "mirror", "sasl.password": "correct horse"}
    ours = Cluster(broker.address, {"security.protocol": "SASL_SSL", "ssl.ca.location": "cert.pem", **sign_in})
    # What the guide says to add for users, and for records above 1 MiB.
    added = example("sign-in") + "".join(f"{name}.producer.max.request.size = 2000000\n" for name in ("kafka", "plimsoll"))

    with real_kafka() as old:
        old.fill()
        old.produce_large("orders")
        old.commit_end("billing", "orders")
        old.transact("orders", commit=False)
        with mirror_maker(example("move-in") + added, old, ours):
            await_topics(old, ours)
            broker.kill()
            broker.start()
            # MirrorMaker restarts its tasks a few seconds after it has lost its coordinator. If it has just copied the
            # last records then, their offsets can stay untranslated.
            time.sleep(SETTLE_SECONDS)
            cut_over(old, ours)
        equal(set(old.topics()) - {"__consumer_offsets", "__transaction_state"}, set(TOPICS))
    equal(ours.configs("plain")["retention.ms"], str(7 * DAY_MS))
    assert "record-batches" in Path("data/plimsoll.toml").read_text(), "MirrorMaker did not compress"
    leftovers = sorted(set(ours.topics()) - {*TOPICS, "default", "__kafka_commits", "__consumer_offsets"})
    assert all(name == "heartbeats" or name.endswith(".internal") for name in leftovers), leftovers
    for name in leftovers:
        broker.lines(f"DELETE @{name}")

    plimsoll("pub", "--address", "unix:data/socket", "--key", "17", "from another protocol")
    ours.transact("orders", commit=False)
    with real_kafka() as new, mirror_maker(example("move-out") + added, new, ours):
        await_topics(ours, new)
        cut_over(ours, new)
        eventually(lambda: new.records("default"), ours.records("default"))
        equal(new.configs("default")["retention.ms"], "-1")


def cut_over(source: Cluster, target: Cluster) -> None:
    """A group that has consumed everything continues exactly at the end of the target."""
    source.produce("orders")
    # The marker takes an offset, but is not copied.
    source.transact("orders", commit=True)
    source.commit_end("billing", "orders")
    await_topics(source, target)
    eventually(lambda: target.committed("billing", "orders"), target.ends("orders"))


def await_topics(source: Cluster, target: Cluster, prefix: str = "") -> None:
    for topic, configs in TOPICS.items():
        copy = prefix + topic
        eventually(lambda copy=copy: target.topics().get(copy), PARTITIONS)
        found = target.configs(copy)
        equal({name: found.get(name) for name in configs}, configs)
        records = source.records(topic)
        assert len(records) >= RECORDS - PARTITIONS * DELETED
        eventually(lambda copy=copy: target.records(copy), records)


def await_group(target: Cluster, topic: str) -> None:
    """By default MirrorMaker may set a group back by 100 records (offset.lag.max)."""

    def is_near_the_end() -> list[bool]:
        return [end - 101 <= offset <= end for offset, end in zip(target.committed("billing", topic), target.ends(topic), strict=False)]

    eventually(is_near_the_end, [True] * PARTITIONS)


def eventually(find: Callable[[], object], expected: object) -> None:
    deadline = time.monotonic() + 240
    while (found := find()) != expected and time.monotonic() < deadline:
        time.sleep(1)
    equal(found, expected)


def example(name: str) -> str:
    return (packages.EXAMPLES / f"{name}.properties").read_text()


@contextlib.contextmanager
def real_kafka() -> Iterator[Cluster]:
    with kafka_servers.kafka(Path.cwd(), packages.LIGHT, {}) as server:
        yield Cluster(server.address)


@contextlib.contextmanager
def mirror_maker(properties: str, kafka: Cluster, ours: Cluster) -> Iterator[None]:
    """Changes only the two addresses."""
    for name, cluster in (("kafka", kafka), ("plimsoll", ours)):
        properties, count = re.subn(rf"(?<={name}\.bootstrap\.servers = ).*", cluster.address, properties)
        equal(count, 1)
    Path("mirror.properties").write_text(properties)
    with open("mirror.log", "w") as log:
        command = packages.java("org.apache.kafka.connect.mirror.MirrorMaker", "mirror.properties", libraries=packages.mirror_maker())
        process = subprocess.Popen(command, stdout=log, stderr=log)
    try:
        yield
        equal(process.poll(), None)
    finally:
        process.kill()
        process.wait()
    # MirrorMaker only logs it when a topic or a config is refused.
    equal(re.findall(r"Could not (?:create|alter).*\n.*(?:Invalid|Unsupported|Authorization).*", Path("mirror.log").read_text()), [])


class Cluster:
    """A Kafka or a Plimsoll, as a client sees it."""

    def __init__(self, address: str, sign_in: dict[str, str] | None = None) -> None:
        self.address = address
        self.settings = {"bootstrap.servers": address, "log_level": 2, **(sign_in or {})}
        self.admin = AdminClient(self.settings)

    def fill(self) -> None:
        for topic, configs in TOPICS.items():
            self.admin.create_topics([NewTopic(topic, PARTITIONS, config=configs)])[topic].result()
            self.produce(topic)
        for deleted in self.admin.delete_records([TopicPartition("orders", index, DELETED) for index in range(PARTITIONS)]).values():
            deleted.result()

    def produce(self, topic: str) -> None:
        producer = Producer({**self.settings, "enable.idempotence": True})
        yesterday_ms = int(time.time() * 1000) - DAY_MS
        errors = []
        for number in range(RECORDS):
            key = None if topic == "plain" else f"key {number % 60}"
            value = [f"value {number}".encode(), bytes(range(256)), b"", None][number % 4]
            headers = [("trace", b"\xff"), ("trace", b""), ("null", None)][: number % 5]
            producer.produce(topic, value, key, number % PARTITIONS, timestamp=yesterday_ms + number, headers=headers,
                             on_delivery=lambda error, _: errors.append(error))
        producer.flush(120)
        equal(errors, [None] * RECORDS)

    def produce_large(self, topic: str) -> None:
        producer, errors = Producer({**self.settings, "message.max.bytes": 2_000_000}), []
        producer.produce(topic, bytes(1_500_000), partition=PARTITIONS - 1, on_delivery=lambda error, _: errors.append(error))
        producer.flush(120)
        equal(errors, [None])

    def transact(self, topic: str, commit: bool) -> None:
        producer = Producer({**self.settings, "transactional.id": "shop"})
        producer.init_transactions(120)
        producer.begin_transaction()
        producer.produce(topic, "committed" if commit else "aborted", partition=0)
        equal(producer.flush(120), 0)
        end = self.ends(topic)[0]
        (producer.commit_transaction if commit else producer.abort_transaction)(120)
        # Kafka writes the marker after its reply.
        eventually(lambda: self.ends(topic)[0], end + 1)

    def topics(self) -> dict[str, int]:
        return {name: len(topic.partitions) for name, topic in self.admin.list_topics(timeout=120).topics.items()}

    def configs(self, topic: str) -> dict[str, str]:
        (described,) = self.admin.describe_configs([ConfigResource("topic", topic)]).values()
        return {name: entry.value for name, entry in described.result().items()}

    def records(self, topic: str) -> list[tuple[object, ...]]:
        """Everything but the offsets, partition by partition."""
        unfinished, messages = set(range(self.topics().get(topic, 0))), []
        with self.consumer("read_committed") as consumer:
            consumer.assign([TopicPartition(topic, index, OFFSET_BEGINNING) for index in unfinished])
            while unfinished:
                message = consumer.poll(120)
                assert message is not None, f"{topic} has no end"
                if message.error():
                    equal(message.error().code(), KafkaError._PARTITION_EOF)
                    unfinished.discard(message.partition())
                else:
                    messages.append(message)
        messages.sort(key=lambda message: message.partition())
        return [(it.partition(), it.key(), it.value(), it.headers(), it.timestamp()) for it in messages]

    def ends(self, topic: str) -> list[int]:
        with self.consumer("read_uncommitted") as consumer:
            return [consumer.get_watermark_offsets(TopicPartition(topic, index), 120)[1] for index in range(PARTITIONS)]

    def commit_end(self, group: str, topic: str) -> None:
        offsets = [TopicPartition(topic, index, end) for index, end in enumerate(self.ends(topic))]
        with self.consumer("read_committed", group) as consumer:
            # This waits until a new Kafka has a coordinator.
            consumer.committed(offsets, 120)
            consumer.commit(offsets=offsets, asynchronous=False)

    def committed(self, group: str, topic: str) -> list[int]:
        wanted = ConsumerGroupTopicPartitions(group, [TopicPartition(topic, index) for index in range(PARTITIONS)])
        found = self.admin.list_consumer_group_offsets([wanted])[group].result().topic_partitions
        return [it.offset for it in sorted(found, key=lambda it: it.partition)]

    def consumer(self, isolation: str, group: str = "reader") -> contextlib.closing[Consumer]:
        reading = {"enable.auto.commit": False, "enable.partition.eof": True, "fetch.wait.max.ms": 50}
        return contextlib.closing(Consumer({**self.settings, **reading, "group.id": group, "isolation.level": isolation}))
