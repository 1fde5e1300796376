"""kafka-python 2 and 3 as a client of tour.py. Most of their admin calls differ."""

from __future__ import annotations

import logging
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from logging.handlers import BufferingHandler

import kafka
from harness import equal, until
from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition, errors
from kafka.admin import ConfigResource, NewPartitions, NewTopic
from tour import WRONG_PASSWORD

IS_VERSION_2 = kafka.__version__.startswith("2.")
SETTINGS = {"bootstrap_servers": sys.argv[1]}
if sys.argv[2:]:
    SETTINGS.update(security_protocol="SASL_PLAINTEXT", sasl_mechanism=sys.argv[2], sasl_plain_username=sys.argv[3],
                    sasl_plain_password=sys.argv[4])
FIRST, SECOND = TopicPartition("orders", 0), TopicPartition("orders", 1)


def main() -> None:
    admin = connect()
    calls = Version2(admin) if IS_VERSION_2 else Version3(admin)
    cluster = admin.describe_cluster()
    equal([f"{broker['host']}:{broker['port']}" for broker in cluster["brokers"]], [sys.argv[1]])
    equal(cluster["controller_id"], 1)
    calls.create_topics()
    equal({name for name in admin.list_topics() if not name.startswith("__")}, {"default", "orders", "spare"})
    (topic,) = admin.describe_topics(["orders"])
    equal(len(topic["partitions"]), 2)
    assert {"READ", "WRITE", "DESCRIBE"} <= set(topic["authorized_operations"]), topic
    equal(calls.retention(), "3600000")
    admin.alter_configs([ConfigResource("topic", "orders", {"retention.ms": "7200000"})])
    equal(calls.retention(), "7200000")

    stop = threading.Event()
    with ThreadPoolExecutor(2) as pool:
        members = [pool.submit(consume, stop) for _ in range(2)]
        try:
            until("each member has a partition", lambda: calls.assignments() == [[0], [1]])
            produce()
            until("all is committed", lambda: calls.commits("billing") == {FIRST: 10, SECOND: 10})
        finally:
            stop.set()
            consumed = sorted(member.result() for member in members)
    equal(consumed, [list(range(0, 20, 2)), list(range(1, 20, 2))])

    consumer = KafkaConsumer(**SETTINGS, group_id="spare", enable_auto_commit=False)
    consumer.assign([FIRST])
    consumer.commit({FIRST: OffsetAndMetadata(4, "", -1)})
    equal(calls.commits("spare"), {FIRST: 4})
    calls.delete_spare_group()
    equal(admin.delete_records({FIRST: 3})[FIRST]["low_watermark"], 3)
    equal(consumer.beginning_offsets([FIRST, SECOND]), {FIRST: 3, SECOND: 0})
    equal(consumer.end_offsets([FIRST]), {FIRST: 10})
    equal(consumer.offsets_for_times({FIRST: 1})[FIRST].offset, 3)
    consumer.close()
    # Version 2 knows only DescribeLogDirs 0, which Kafka 4 does not offer either.
    if not IS_VERSION_2:
        assert "orders" in str(admin.describe_log_dirs())
    admin.delete_topics(["spare"])
    assert "spare" not in admin.list_topics()
    admin.close()


def connect() -> KafkaAdminClient:
    """A refused password may show only in the client's log, and then as a failed bootstrap."""
    log = BufferingHandler(10_000)
    logging.basicConfig(handlers=[log, logging.StreamHandler()])
    try:
        return KafkaAdminClient(**SETTINGS)
    except errors.KafkaError as error:
        messages = [repr(error), *(record.getMessage() for record in log.buffer)]
        signs = [errors.SaslAuthenticationFailedError.__name__]
        if not IS_VERSION_2:
            # Version 3 drops a response if it reads the end of the connection along with it.
            signs.append("socket disconnected")
        if any(sign in message for sign in signs for message in messages):
            sys.exit(WRONG_PASSWORD)
        raise


def produce() -> None:
    producer = KafkaProducer(**SETTINGS, compression_type="gzip")
    answers = []
    for number in range(20):
        value = b"%d" % number
        # The client compresses only a batch that becomes smaller.
        answers.append(producer.send("orders", value, key=value, headers=[("h", value * 100)], partition=number % 2))
    equal([answer.get(60).offset for answer in answers], [number // 2 for number in range(20)])
    producer.close()


def consume(stop: threading.Event) -> list[int]:
    consumer = KafkaConsumer("orders", **SETTINGS, group_id="billing", auto_offset_reset="earliest",
                             enable_auto_commit=False)
    numbers = []
    while not stop.is_set():
        for records in consumer.poll(1000).values():
            for record in records:
                equal((record.key, record.headers), (record.value, [("h", record.value * 100)]))
                numbers.append(int(record.value))
            consumer.commit()
    consumer.close()
    return numbers


class Version2:
    def __init__(self, admin: KafkaAdminClient) -> None:
        self.admin = admin

    def create_topics(self) -> None:
        orders = NewTopic("orders", 1, 1, topic_configs={"retention.ms": "3600000"})
        self.admin.create_topics([orders, NewTopic("spare", 1, 1)])
        self.admin.create_partitions({"orders": NewPartitions(2)})

    def retention(self) -> str:
        (response,) = self.admin.describe_configs([ConfigResource("topic", "orders")])
        *_, entries = response.resources[0]
        return next(value for name, value, *_ in entries if name == "retention.ms")

    def assignments(self) -> list[list[int]]:
        (group,) = self.admin.describe_consumer_groups(["billing"])
        if group.state != "Stable":
            return []
        return sorted(partitions for member in group.members for _, partitions in member.member_assignment.assignment)

    def commits(self, group: str) -> dict[TopicPartition, int]:
        return {partition: commit.offset for partition, commit in self.admin.list_consumer_group_offsets(group).items()}

    def delete_spare_group(self) -> None:
        equal(self.admin.delete_consumer_groups(["spare"]), [("spare", errors.NoError)])
        equal(self.admin.list_consumer_groups(), [("billing", "consumer")])


class Version3:
    def __init__(self, admin: KafkaAdminClient) -> None:
        self.admin = admin

    def create_topics(self) -> None:
        self.admin.create_topics({"orders": {"configs": {"retention.ms": "3600000"}}, "spare": {}})
        self.admin.create_partitions({"orders": 2})

    def retention(self) -> str:
        configs = self.admin.describe_configs([ConfigResource("topic", "orders")])
        return configs["topic"]["orders"]["retention.ms"]["value"]

    def assignments(self) -> list[list[int]]:
        group = self.admin.describe_groups(["billing"])["billing"]
        if group["group_state"] != "Stable":
            return []
        assignments = [member["member_assignment"] for member in group["members"]]
        return sorted(topic["partitions"] for assignment in assignments for topic in assignment["assigned_partitions"])

    def commits(self, group: str) -> dict[TopicPartition, int]:
        return {partition: commit.offset for partition, commit in self.admin.list_group_offsets(group)[group].items()}

    def delete_spare_group(self) -> None:
        """Only this version can move and delete single commits, so it tries that first."""
        self.admin.reset_group_offsets("spare", {SECOND: kafka.admin.OffsetSpec.LATEST})
        equal(self.admin.delete_group_offsets("spare", [FIRST]), {FIRST: errors.NoError})
        equal(self.commits("spare"), {SECOND: 10})
        self.admin.delete_groups(["spare"])
        equal([group["group_id"] for group in self.admin.list_groups()], ["billing"])


if __name__ == "__main__":
    main()
