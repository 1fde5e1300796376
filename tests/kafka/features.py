"""What a user of Kafka expects beside groups, tried with confluent-kafka."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import Future
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, ConsumerGroupState, KafkaError, KafkaException, Message, Producer, TopicPartition
from confluent_kafka import ConsumerGroupTopicPartitions as GroupOffsets
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewPartitions, NewTopic, OffsetSpec
from harness import Broker, equal, plimsoll, until

Settings = dict[str, Any]
# A client that takes an error as passing tries again for longer than this.
WAIT = 30


def test_null_and_empty_stay_apart() -> None:
    broker = Broker()
    all_headers = [None, [("a", None)], [("a", b"")], [("b", b"1"), ("a", b"\0\xff\n"), ("b", b"2"), ("", b"x"), ("ä =%", b" ")]]
    sent = [(key, value, headers) for key in (None, b"", b"\0k") for value in (None, b"", b"\n\xff") for headers in all_headers]
    records = [{"key": key, "value": value, "headers": headers or []} for key, value, headers in sent]
    producer = Producer(at(broker))
    send(producer, "t", records)
    # A batch of one record may be stored in another form.
    for record in records:
        send(producer, "t", [record])
    for _ in range(2):
        equal([(record.key(), record.value(), record.headers()) for record in read(at(broker), "t")], sent * 2)
        broker.kill()
        broker.start()


def test_batch_of_10000_records() -> None:
    broker = Broker()
    statistics: list[str] = []
    values = [b"%d" % number for number in range(10_000)]
    settings = {"enable.idempotence": True, "linger.ms": 60_000, "statistics.interval.ms": 100, "stats_cb": statistics.append}
    producer = Producer(at(broker, settings))
    producer.list_topics("t", WAIT)
    equal(send(producer, "t", [{"value": value, "partition": 0} for value in values]), list(range(10_000)))

    def largest_batch() -> int:
        producer.poll(0.1)
        return max((topic["batchcnt"]["max"] for text in statistics for topic in json.loads(text)["topics"].values()), default=0)

    # The histogram of librdkafka rounds up.
    assert until("statistics name a batch", largest_batch) >= 10_000
    equal([record.value() for record in read(at(broker), "t")], values)
    equal([record.value() for record in read(at(broker), "t", 7777)], values[7777:])


def test_offsets_by_time() -> None:
    check_offsets_by_time("none", "64KiB")


def check_offsets_by_time(codec: str, segment_bytes: str) -> None:
    broker = Broker("--segment-bytes", segment_bytes)
    # The producer chooses the times, so they can go back. They fill several segments.
    times = [1_600_000_000_000 + 10 * number - (95 if number % 7 == 3 else 0) for number in range(600)]
    times[400] = times[-1] + 50
    producer = Producer(at(broker, {"batch.num.messages": 25, "compression.type": codec}))
    send(producer, "t", [{"value": b"x" * 500, "timestamp": it} for it in times])
    for _ in range(2):
        consumer, admin = Consumer(at(broker, {"group.id": "g"})), AdminClient(at(broker))
        for sought in [1, times[0], times[3], times[130] + 1, times[262], times[399] + 1, times[400], times[400] + 1]:
            expected = next((offset for offset, it in enumerate(times) if it >= sought), -1)
            equal((sought, consumer.offsets_for_times([TopicPartition("t", 0, sought)], WAIT)[0].offset), (sought, expected))
        latest = result(admin.list_offsets({TopicPartition("t", 0): OffsetSpec.max_timestamp()}))
        equal((latest.offset, latest.timestamp), (400, times[400]))
        equal([record.timestamp()[1] for record in read(at(broker), "t")], times)
        consumer.close()
        broker.kill()
        broker.start()


def test_line_protocol_shares_the_records() -> None:
    broker = Broker("--partitions", "4")
    send(Producer(at(broker)), "t", [{"key": b"k 1", "value": b"from Kafka", "headers": [("a", b"b")], "partition": 3}])
    head, value, *_ = broker.lines("READ @t#3 0 1 META")
    assert {"key=k%201", "h.a=b"} <= set(head.split()), head
    equal(value, "from Kafka")
    before_ms = time.time() * 1000
    equal(broker.lines("PUBN @t#3 DURABLE 9 key=k%202 h.c=d\nfrom line"), ["OK 1 DURABLE"])
    (record,) = read(at(broker), "t", 1, partition=3)
    equal((record.offset(), record.key(), record.value(), record.headers()), (1, b"k 2", b"from line", [("c", b"d")]))
    assert before_ms - 1000 < record.timestamp()[1] < time.time() * 1000 + 1000, record.timestamp()
    consumer = Consumer(at(broker, {"group.id": "g"}))
    consumer.commit(offsets=[TopicPartition("t", 3, 1)], asynchronous=False)
    groups = broker.lines("GROUPS @t#3")
    assert {"name=kafka%3Ag", "committed=1", "lag=1"} <= set(groups[0].replace("kafka:", "kafka%3A").split()), groups


def test_static_members() -> None:
    broker = Broker()
    broker.lines("CREATE @t partitions=4")
    rebalances: list[str] = []

    def member(name: str) -> Consumer:
        consumer = Consumer(at(broker, {"group.id": "g", "group.instance.id": name, "heartbeat.interval.ms": 100}))
        consumer.subscribe(["t"], on_revoke=lambda *_: rebalances.append(name))
        return consumer

    def shares(*members: Consumer) -> list[set[int]] | None:
        for consumer in members:
            consumer.poll(0.05)
        found = [{it.partition for it in consumer.assignment()} for consumer in members]
        return found if all(len(share) == 2 for share in found) else None

    a, b = member("a"), member("b")
    before = until("both have a share", lambda: shares(a, b))
    equal(before[0] | before[1], {0, 1, 2, 3})
    b.close()
    rebalances.clear()
    b = member("b")
    equal(until("the member is back", lambda: shares(a, b)), before)
    equal(rebalances, [])
    twin = member("b")
    equal(until("the twin has the share", lambda: shares(twin)), before[1:])
    fenced = error_of(lambda: poll_error(b))
    assert "fenced" in fenced.str().lower(), fenced


def test_admin_topics() -> None:
    broker = Broker()
    admin = AdminClient(at(broker))

    def topics() -> dict[str, int]:
        return {name: len(topic.partitions) for name, topic in admin.list_topics(timeout=WAIT).topics.items() if name[0] == "t"}

    longest = "t" * 249
    result(admin.create_topics([NewTopic("t", 3, 3), NewTopic(longest, 2), NewTopic("t1")]))
    result(admin.create_topics([NewTopic("tried", 1)], validate_only=True))
    equal(topics(), {"t": 3, longest: 2, "t1": 1})
    equal(code_of(admin.create_topics([NewTopic("t", 1)])), "TOPIC_ALREADY_EXISTS")
    equal(code_of(admin.create_topics([NewTopic("t#1", 1)])), "TOPIC_EXCEPTION")
    equal(code_of(admin.create_topics([NewTopic("t2", 1, config={"no.such": "1"})])), "INVALID_CONFIG")
    send(Producer(at(broker)), "t1", [{"value": b"stays"}])
    result(admin.create_partitions([NewPartitions("t", 5), NewPartitions("t1", 2)]))
    equal(code_of(admin.create_partitions([NewPartitions("t", 4)])), "INVALID_PARTITIONS")
    result(admin.delete_topics([longest]))
    equal(code_of(admin.delete_topics([longest])), "UNKNOWN_TOPIC_OR_PART")
    send(Producer(at(broker)), "t", [{"value": b"%d" % number, "partition": 4} for number in range(10)])
    # The first client still has the old number of partitions in its cache.
    admin = AdminClient(at(broker))
    equal(result(admin.delete_records([TopicPartition("t", 4, 6)])).low_watermark, 6)
    equal(code_of(admin.delete_records([TopicPartition("t", 4, 11)])), "OFFSET_OUT_OF_RANGE")
    broker.kill()
    broker.start()
    admin = AdminClient(at(broker))
    equal(topics(), {"t": 5, "t1": 2})
    equal([record.value() for record in read(at(broker), "t1")], [b"stays"])
    equal([record.offset() for record in read(at(broker), "t", partition=4)], [6, 7, 8, 9])
    result(admin.delete_topics(["t"]))
    result(admin.create_topics([NewTopic("t", 5)]))
    equal(read(at(broker), "t", partition=4), [])


def test_a_refused_change_of_topics_leaves_nothing() -> None:
    broker = Broker("--max-topics", "8")
    admin = AdminClient(at(broker))
    broker.lines("CREATE @room#1")
    result(admin.create_topics([NewTopic("t", 2)]))
    folders = sorted(Path("data/topics").iterdir())
    equal(code_of(admin.create_topics([NewTopic("big", 7)])), "POLICY_VIOLATION")
    equal(code_of(admin.create_topics([NewTopic("room", 2)])), "POLICY_VIOLATION")
    equal(code_of(admin.create_partitions([NewPartitions("t", 8)])), "POLICY_VIOLATION")
    equal(code_of(admin.delete_topics(["t#1"])), "TOPIC_EXCEPTION")
    equal(sorted(Path("data/topics").iterdir()), folders)
    result(admin.create_topics([NewTopic("room", 1)]))
    equal(code_of(admin.create_partitions([NewPartitions("room", 2)])), "POLICY_VIOLATION")
    result(admin.delete_topics(["room"]))
    counts = {name: len(topic.partitions) for name, topic in admin.list_topics(timeout=WAIT).topics.items()}
    equal(counts, {"default": 1, "room#1": 1, "t": 2})


def test_admin_configs() -> None:
    broker = Broker()
    admin = AdminClient(at(broker))

    def configs() -> dict[str, str]:
        described = result(admin.describe_configs([ConfigResource("topic", "t")]))
        return {name: entry.value for name, entry in described.items() if entry.source == 1}

    def alter(name: str, operation: str, value: str | None) -> dict[Any, Future[Any]]:
        entry = ConfigEntry(name, value, incremental_operation=AlterConfigOpType[operation])
        return admin.incremental_alter_configs([ConfigResource("topic", "t", incremental_configs=[entry])])

    result(admin.create_topics([NewTopic("t", 2, config={"retention.ms": "3600000", "max.message.bytes": "2000"})]))
    equal(configs(), {"retention.ms": "3600000", "max.message.bytes": "2000"})
    assert "SETTING retain-ms 3600000 topic" in broker.lines("SETTINGS @t#1")
    large = [{"value": b"x" * 3000, "partition": 1}]
    equal(error_of(lambda: send(Producer(at(broker)), "t", large)).name(), "MSG_SIZE_TOO_LARGE")
    result(alter("max.message.bytes", "DELETE", None))
    equal(send(Producer(at(broker)), "t", large), [0])
    result(alter("cleanup.policy", "APPEND", "compact"))
    equal(code_of(alter("retention.ms", "SET", "soon")), "INVALID_CONFIG")
    equal(configs(), {"retention.ms": "3600000", "cleanup.policy": "delete,compact"})
    result(admin.alter_configs([ConfigResource("topic", "t", {"retention.bytes": "100000000"})]))
    equal(configs(), {"retention.bytes": "100000000"})


def test_admin_groups() -> None:
    broker = Broker()
    broker.lines("CREATE @t partitions=2")
    admin, name = AdminClient(at(broker)), "a group/ä"

    def offsets() -> dict[int, tuple[int, str | None]]:
        found = result(admin.list_consumer_group_offsets([GroupOffsets(name)])).topic_partitions
        return {it.partition: (it.offset, it.metadata or None) for it in found}

    def groups() -> dict[str, ConsumerGroupState]:
        return {group.group_id: group.state for group in admin.list_consumer_groups().result(WAIT).valid}

    consumer = Consumer(at(broker, {"group.id": name, "client.id": "me", "enable.auto.commit": False}))
    consumer.subscribe(["t"])
    until("it has partitions", lambda: consumer.poll(0.05) or consumer.assignment())
    consumer.commit(offsets=[TopicPartition("t", 0, 5, "note")], asynchronous=False)
    equal(groups(), {name: ConsumerGroupState.STABLE})
    (member,) = result(admin.describe_consumer_groups([name])).members
    equal((member.client_id, sorted(it.partition for it in member.assignment.topic_partitions)), ("me", [0, 1]))
    equal(code_of(admin.delete_consumer_groups([name])), "NON_EMPTY_GROUP")
    consumer.close()
    result(admin.alter_consumer_group_offsets([GroupOffsets(name, [TopicPartition("t", 1, 9)])]))
    # Both commits lie behind the end of their logs, which Kafka allows.
    broker.kill()
    broker.start()
    admin = AdminClient(at(broker))
    equal(offsets(), {0: (5, "note"), 1: (9, None)})
    equal(groups(), {name: ConsumerGroupState.EMPTY})
    result(admin.delete_consumer_groups([name]))
    equal((groups(), offsets()), ({}, {}))
    equal(code_of(admin.delete_consumer_groups([name])), "GROUP_ID_NOT_FOUND")


def test_sasl_plain_over_tls() -> None:
    broker = secured()

    def user(name: str, password: str = "correct horse", mechanism: str = "PLAIN") -> Settings:
        return at(broker, {"security.protocol": "SASL_SSL", "ssl.ca.location": "broker.pem", "sasl.mechanism": mechanism,
                           "sasl.username": name, "sasl.password": password})

    check_rights(broker, user)
    equal(connection_error(user("shop", "wrong")).name(), "_AUTHENTICATION")
    oauth = connection_error({**user("shop", mechanism="OAUTHBEARER"), "oauth_cb": lambda _: ("token", time.time() + 3600)})
    assert oauth.name() == "_AUTHENTICATION" and "Unsupported SASL mechanism" in oauth.str() and "PLAIN" in oauth.str(), oauth
    nobody = Producer(at(broker, {"security.protocol": "SSL", "ssl.ca.location": "broker.pem", "message.timeout.ms": 1000}))
    error_of(lambda: send(nobody, "orders", [{"value": b"not signed in"}]))
    equal(broker.read("orders"), {0: "paid"})


def test_client_certificates() -> None:
    certificate("ca")
    for name in ("shop", "billing"):
        certificate(name, f"DNS:{name}", "-CA", "ca.pem", "-CAkey", "ca.key")
    broker = secured("--tls-client-ca", "ca.pem")
    tls = at(broker, {"security.protocol": "SSL", "ssl.ca.location": "broker.pem"})
    check_rights(broker, lambda name: {**tls, "ssl.certificate.location": f"{name}.pem", "ssl.key.location": f"{name}.key"})
    error_of(lambda: send(Producer({**tls, "message.timeout.ms": 1000}), "orders", [{"value": b"no certificate"}]))
    equal(broker.read("orders"), {0: "paid"})


def test_common_names() -> None:
    certificate("ca")
    for name in ("shop", "billing"):
        certificate(name, "DNS:host.example", "-CA", "ca.pem", "-CAkey", "ca.key")
    broker = secured("--tls-client-ca", "ca.pem", "--tls-common-name", "on")
    tls = at(broker, {"security.protocol": "SSL", "ssl.ca.location": "broker.pem"})

    def user(name: str) -> Settings:
        return {**tls, "ssl.certificate.location": f"{name}.pem", "ssl.key.location": f"{name}.key"}

    check_rights(broker, user)


def test_compaction() -> None:
    check_compaction("none", "64KiB")


def check_compaction(codec: str, segment_bytes: str) -> None:
    broker = Broker("--segment-bytes", segment_bytes)
    admin = AdminClient(at(broker))
    result(admin.create_topics([NewTopic("t", 1, config={"cleanup.policy": "compact", "delete.retention.ms": "1"})]))
    # Some keys come once, so single records of a batch stay. Those in the middle are all replaced, so whole segments go.
    keys = [b"once%d" % number if number % 97 == 0 and number < 600 else b"k%d" % (number % 20) for number in range(2000)]
    sent: list[tuple[bytes, bytes | None]] = [(key, b"%300d" % number) for number, key in enumerate(keys)]
    sent += [(b"k3", None), (b"once97", None)]
    old = len(sent)
    producer = Producer(at(broker, {"enable.idempotence": True, "batch.num.messages": 50, "compression.type": codec}))
    send(producer, "t", [{"key": key, "value": value} for key, value in sent])
    last = {key: offset for offset, (key, _) in enumerate(sent)}
    expected = sorted(offset for offset in last.values() if sent[offset][1] is not None)

    def is_compacted() -> bool:
        # Only closed segments are compacted, and only when enough is new.
        more = [(b"filler", b"x" * 1000)] * 70
        sent.extend(more)
        send(producer, "t", [{"key": key, "value": value} for key, value in more])
        records = read(at(broker), "t")
        equal([(it.key(), it.value()) for it in records], [sent[it.offset()] for it in records])
        offsets = [it.offset() for it in records if it.offset() < old]
        equal(set(expected) - set(offsets), set())
        return offsets == expected

    until("only the last value of each key is left", is_compacted)
    broker.kill()
    broker.start()
    for start in (0, 1, 583, 1000):
        equal([it.offset() for it in read(at(broker), "t", start) if it.offset() < old], [it for it in expected if it >= start])
    equal(send(producer, "t", [{"key": b"k", "value": b"the producer is still known"}]), [len(sent)])


def at(broker: Broker, settings: Settings | None = None) -> Settings:
    return {"bootstrap.servers": broker.address, **(settings or {})}


def send(producer: Producer, topic: str, records: list[dict[str, Any]]) -> list[int]:
    """Returns the offsets."""
    answers: list[tuple[KafkaError | None, Message]] = []
    for record in records:
        producer.produce(topic, **record, on_delivery=lambda *answer: answers.append(answer))
    equal(producer.flush(WAIT), 0)
    for error, _ in answers:
        if error:
            raise KafkaException(error)
    return [record.offset() for _, record in answers]


def read(settings: Settings, topic: str, offset: int = -2, partition: int = 0) -> list[Message]:
    """Reads to the end of a partition; by default from its start."""
    consumer = Consumer({"group.id": "reader", **settings, "enable.auto.commit": False, "enable.partition.eof": True, "check.crcs": True,
                         "auto.offset.reset": "error", "fetch.wait.max.ms": 10})
    consumer.assign([TopicPartition(topic, partition, offset)])
    records = []
    try:
        while (record := consumer.poll(WAIT)) is not None and not record.error():
            records.append(record)
    finally:
        consumer.close()
    assert record is not None, f"the consumer is stuck after {len(records)} records"
    if record.error().code() != KafkaError._PARTITION_EOF:
        raise KafkaException(record.error())
    return records


def result(futures: dict[Any, Future[Any]]) -> Any:
    """Waits for all, and returns the result of the first."""
    return [future.result(WAIT) for future in futures.values()][0]


def error_of(action: Callable[[], object]) -> KafkaError:
    try:
        outcome = action()
    except KafkaException as error:
        return error.args[0]
    raise AssertionError(f"there was no error, but {outcome!r}")


def code_of(futures: dict[Any, Future[Any]]) -> str:
    return str(error_of(lambda: result(futures)).name())


def poll_error(consumer: Consumer) -> None:
    record = consumer.poll(WAIT)
    if record is not None and record.error():
        raise KafkaException(record.error())


def connection_error(settings: Settings) -> KafkaError:
    errors: list[KafkaError] = []
    producer = Producer({**settings, "error_cb": errors.append})
    producer.produce("orders", b"refused")
    until("the client reports an error", lambda: producer.poll(0.05) and errors, WAIT)
    producer.purge()
    return errors[0]


def certificate(name: str, names: str | None = None, *signer: str) -> None:
    """Without names it is that of a CA."""
    extensions = ["-addext", "basicConstraints=critical,CA:FALSE", "-addext", f"subjectAltName={names}"] if names else []
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
                    "-keyout", f"{name}.key", "-out", f"{name}.pem", *extensions, *signer], check=True, capture_output=True)


def secured(*flags: str) -> Broker:
    certificate("broker", "DNS:localhost,IP:127.0.0.1")
    plimsoll("user", "add", "shop", "--users", "users", "--publish", "orders", stdin="correct horse\n")
    plimsoll("user", "add", "billing", "--users", "users", "--consume", "orders,kafka:billing", stdin="correct horse\n")
    broker = Broker("--users", "users", "--tls-cert", "broker.pem", "--tls-key", "broker.key", *flags)
    broker.lines("CREATE @orders")
    broker.lines("CREATE @secret")
    return broker


def check_rights(broker: Broker, user: Callable[[str], Settings]) -> None:
    """Each of the two users of `secured` can do its work, and nothing else."""
    denied, record = "TOPIC_AUTHORIZATION_FAILED", [{"value": b"paid"}]
    shop = Producer({**user("shop"), "enable.idempotence": True})
    equal(send(shop, "orders", record), [0])
    equal(set(shop.list_topics(timeout=WAIT).topics), {"orders"})
    for topic in ("secret", "missing"):
        equal(error_of(lambda topic=topic: send(shop, topic, record)).name(), denied)
    equal(error_of(lambda: send(Producer(user("billing")), "orders", record)).name(), denied)
    equal(error_of(lambda: read(user("shop"), "orders", 0)).name(), denied)
    admin = AdminClient(user("billing"))
    equal(code_of(admin.create_topics([NewTopic("new", 1)])), denied)
    equal(code_of(admin.delete_topics(["orders"])), denied)
    equal(code_of(admin.delete_records([TopicPartition("orders", 0, 1)])), denied)
    member, stranger = (Consumer({**user("billing"), "group.id": group, "auto.offset.reset": "earliest"}) for group in ("billing", "other"))
    member.subscribe(["orders"])
    stranger.subscribe(["orders"])
    equal(member.poll(WAIT).value(), b"paid")
    equal([(it.offset, it.error) for it in member.commit(asynchronous=False)], [(1, None)])
    equal(error_of(lambda: poll_error(stranger)).name(), "GROUP_AUTHORIZATION_FAILED")
    member.close()
    stranger.close()
    equal(broker.read("secret"), {})
