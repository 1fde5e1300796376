"""confluent-kafka as a client of members.py."""

from __future__ import annotations

import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Message, Producer, TopicPartition

BROKER = {"bootstrap.servers": sys.argv[1]}
printing = threading.Lock()


def say(*words: object) -> None:
    with printing:
        print(*words, flush=True)


def consume(name: str, options: dict[str, str], leaving: threading.Event) -> None:
    def tell(event: str, partitions: list[TopicPartition]) -> None:
        if event == "revoked":
            time.sleep(0.5)
        say(event, name, *(f"{it.topic}#{it.partition}" for it in partitions))

    subscription, producer = options.pop("subscription"), None
    if transactional_id := options.pop("transactional.id", None):
        producer = Producer({**BROKER, "transactional.id": transactional_id})
        producer.init_transactions()
    consumer = Consumer({**BROKER, "group.id": "g", "client.id": name, "auto.offset.reset": "earliest",
                         "enable.auto.commit": False, **options})
    consumer.subscribe([subscription], on_assign=lambda _, it: tell("assigned", it),
                       on_revoke=lambda _, it: tell("revoked", it), on_lost=lambda _, it: tell("lost", it))
    try:
        while not leaving.is_set():
            if (record := consumer.poll(0.1)) is not None:
                if record.error():
                    raise KafkaException(record.error())
                say("consumed", name, f"{record.topic()}#{record.partition()}", record.value().decode())
                commit(consumer, producer, record)
    finally:
        consumer.close()
    say("left", name)


def commit(consumer: Consumer, producer: Producer | None, record: Message) -> None:
    offsets = [TopicPartition(record.topic(), record.partition(), record.offset() + 1)]
    if producer is None:
        consumer.commit(offsets=offsets, asynchronous=False)
        return
    producer.begin_transaction()
    producer.produce("copies", record.value())
    producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata())
    producer.commit_transaction()


def main() -> None:
    threading.excepthook = lambda failure: say("failed", failure.thread.name, repr(failure.exc_value))
    leaving: dict[str, threading.Event] = {}
    for verb, name, *pairs in map(str.split, sys.stdin):
        if verb == "join":
            leaving[name] = threading.Event()
            options = dict(pair.split("=", 1) for pair in pairs)
            threading.Thread(target=consume, name=name, args=(name, options, leaving[name]), daemon=True).start()
        else:
            leaving[name].set()


if __name__ == "__main__":
    main()
