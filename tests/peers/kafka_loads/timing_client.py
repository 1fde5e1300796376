"""The librdkafka client of partitions.py. The value of a message is the time of its publish, padded with spaces."""

from __future__ import annotations

import argparse
import random
import sys
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

MESSAGE_BYTES = 250
# Kafka limits the metadata records of one request.
PARTITIONS_PER_REQUEST = 1000
TIMEOUT_SECONDS = 300


def main() -> None:
    actions = {"create": create, "produce": produce, "consume": consume}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=actions)
    parser.add_argument("address")
    parser.add_argument("partitions", type=int, help="of each topic")
    parser.add_argument("topics", nargs="+")
    for flag in ("--rate", "--messages"):
        parser.add_argument(flag, type=int, help="for produce")
    arguments = parser.parse_args()
    actions[arguments.action](arguments)


def create(arguments: argparse.Namespace) -> None:
    """Prints how many seconds it has taken."""
    admin = AdminClient({**settings(arguments), "socket.timeout.ms": TIMEOUT_SECONDS * 1000})
    begin = time.monotonic()
    topics = [NewTopic(name, arguments.partitions, 1) for name in arguments.topics]
    step = max(1, PARTITIONS_PER_REQUEST // arguments.partitions)
    for first in range(0, len(topics), step):
        for creation in admin.create_topics(topics[first:first + step], operation_timeout=TIMEOUT_SECONDS).values():
            creation.result()
    # Kafka's controller answers before its broker knows the topics.
    while not admin.list_topics(timeout=TIMEOUT_SECONDS).topics.keys() >= set(arguments.topics):
        time.sleep(0.05)
    print(time.monotonic() - begin)


def produce(arguments: argparse.Namespace) -> None:
    """Publishes twice at a steady rate, first to warm up. Prints a line after each part."""
    producer = connected_producer(arguments)
    chance = random.Random(1)
    for is_measured in (False, True):
        begin = time.monotonic()
        for number in range(arguments.messages):
            time.sleep(max(0, begin + number / arguments.rate - time.monotonic()))
            publish(producer, arguments.topics[number % len(arguments.topics)], chance.randrange(arguments.partitions))
            producer.poll(0)
        # A cold JVM falls behind. That backlog must not reach into the measurement.
        producer.flush()
        print("measured" if is_measured else "warm", flush=True)


def consume(arguments: argparse.Namespace) -> None:
    """Prints when each message was sent and received, until it is killed."""
    consumer = Consumer({**settings(arguments), "group.id": "timing", "enable.auto.commit": False})
    indexes = range(arguments.partitions)
    consumer.assign([TopicPartition(topic, index, 0) for topic in arguments.topics for index in indexes])
    while True:
        message = consumer.poll()
        if message.error():
            raise KafkaException(message.error())
        print(int(message.value()), time.monotonic_ns(), flush=True)


def connected_producer(arguments: argparse.Namespace) -> Producer:
    producer = Producer({**settings(arguments), "enable.idempotence": True, "linger.ms": 0})
    producer.list_topics(timeout=TIMEOUT_SECONDS)
    # A new Kafka refuses the first request for a producer id, and librdkafka repeats it after 500 ms.
    time.sleep(1.1)
    return producer


def publish(producer: Producer, topic: str, partition: int) -> None:
    producer.produce(topic, str(time.monotonic_ns()).ljust(MESSAGE_BYTES), partition=partition, on_delivery=check)


def check(error: KafkaError | None, message: Message) -> None:
    if error:
        sys.exit(f"a publish to {message.topic()} failed: {error}")


def settings(arguments: argparse.Namespace) -> dict[str, object]:
    return {"bootstrap.servers": arguments.address, "socket.nagle.disable": True, "log_level": 3}


if __name__ == "__main__":
    main()
