"""The libraries for Python as clients of pair.py. Each imports its own, because no environment has them all."""

from __future__ import annotations

import asyncio
import itertools
import logging
import os
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path


def say(*words: object) -> None:
    """One write, so that the lines of two threads don't mix."""
    os.write(1, f"{' '.join(map(str, words))}\n".encode())


def confluent(address: str, topic: str, settings_file: str | None = None) -> None:
    from confluent_kafka import KafkaError, Message, Producer

    lines = Path(settings_file).read_text().splitlines() if settings_file else []
    settings = {"bootstrap.servers": address, **dict(line.split("=", 1) for line in lines)}

    def delivered(error: KafkaError | None, record: Message) -> None:
        say("refused" if error else "acknowledged", int(record.value()), error or "")

    def produce() -> None:
        producer = Producer(settings)
        for number in itertools.count():
            producer.produce(topic, str(number), str(number), on_delivery=delivered)
            time.sleep(0.1)
            producer.poll(0)

    threading.Thread(target=produce, daemon=True).start()
    consume_with_confluent(settings, topic)


def confluent_transactions(address: str, topic: str) -> None:
    """Each number has a transaction, with an offset."""
    from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

    settings = {"bootstrap.servers": address}

    def retried(call: Callable[..., object], *arguments: object) -> None:
        while True:
            try:
                call(*arguments)
                return
            except KafkaException as error:
                if not error.args[0].retriable():
                    raise

    def produce() -> None:
        producer = Producer({**settings, "transactional.id": topic})
        group = Consumer({**settings, "group.id": f"{topic}-input"}).consumer_group_metadata()
        retried(producer.init_transactions)
        for number in itertools.count():
            try:
                producer.begin_transaction()
                producer.produce(topic, str(number), str(number))
                retried(producer.send_offsets_to_transaction, [TopicPartition(topic, 0, number)], group)
                retried(producer.commit_transaction)
                say("acknowledged", number)
            except KafkaException as error:
                say("refused", number, error)
                retried(producer.abort_transaction)
            time.sleep(0.1)

    threading.Thread(target=produce, daemon=True).start()
    consume_with_confluent(settings, topic)


def consume_with_confluent(settings: dict[str, str], topic: str) -> None:
    from confluent_kafka import Consumer

    consumer = Consumer({**settings, "group.id": topic, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    while True:
        if (record := consumer.poll(1)) is None:
            continue
        if record.error():
            logging.error(record.error())
        else:
            say("consumed", int(record.value()))


def kafka_python(address: str, topic: str) -> None:
    from kafka import KafkaConsumer, KafkaProducer
    from kafka.errors import KafkaError

    def produce() -> None:
        producer = KafkaProducer(bootstrap_servers=address, acks="all")
        for number in itertools.count():
            try:
                producer.send(topic, b"%d" % number, b"%d" % number).get()
                say("acknowledged", number)
            except KafkaError as error:
                say("refused", number, repr(error))
            time.sleep(0.1)

    threading.Thread(target=produce, daemon=True).start()
    for record in KafkaConsumer(topic, bootstrap_servers=address, group_id=topic, auto_offset_reset="earliest"):
        say("consumed", int(record.value))


async def aiokafka(address: str, topic: str) -> None:
    from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
    from aiokafka.errors import KafkaError

    async def produce() -> None:
        async with AIOKafkaProducer(bootstrap_servers=address, acks="all") as producer:
            for number in itertools.count():
                try:
                    await producer.send_and_wait(topic, b"%d" % number, b"%d" % number)
                    say("acknowledged", number)
                except KafkaError as error:
                    say("refused", number, repr(error))
                await asyncio.sleep(0.1)

    async def consume() -> None:
        consumer = AIOKafkaConsumer(topic, bootstrap_servers=address, group_id=topic, auto_offset_reset="earliest")
        async with consumer:
            async for record in consumer:
                say("consumed", int(record.value))

    await asyncio.gather(produce(), consume())


if __name__ == "__main__":
    logging.basicConfig(format="%(asctime)s %(name)s %(message)s")
    library, *arguments = sys.argv[1:]
    if library == "aiokafka":
        asyncio.run(aiokafka(*arguments))
    else:
        programs = {"confluent-kafka": confluent, "transactions": confluent_transactions, "kafka-python": kafka_python}
        programs[library](*arguments)
