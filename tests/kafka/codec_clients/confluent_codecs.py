"""confluent-kafka as a client of compressed.py."""

import sys

from confluent_kafka import Producer
from features import WAIT, read, send


def produce(address: str, *topics: str) -> None:
    records = [
        {"timestamp": int(time_ms), "key": key, "headers": {"h": header}, "value": value}
        for time_ms, key, header, value in map(str.split, sys.stdin)
    ]
    for topic in topics:
        producer = Producer({"bootstrap.servers": address, "compression.type": topic, "linger.ms": 1000})
        producer.list_topics(topic, WAIT)
        send(producer, topic, records)


def consume(address: str, first: str, _end: str, *topics: str) -> None:
    for topic in topics:
        for record in read({"bootstrap.servers": address}, topic, int(first)):
            texts = [record.key(), dict(record.headers())["h"], record.value()]
            print(record.offset(), record.timestamp()[1], b" ".join(texts).decode())


{"produce": produce, "consume": consume}[sys.argv[1]](*sys.argv[2:])
