"""kafka-python 2 and 3 as a client of compressed.py."""

import itertools
import sys

from kafka import KafkaConsumer, KafkaProducer, TopicPartition


def produce(address: str, *topics: str) -> None:
    records = [line.split() for line in sys.stdin.buffer]
    for topic in topics:
        producer = KafkaProducer(bootstrap_servers=address, compression_type=topic, linger_ms=100, batch_size=500_000)
        answers = [
            producer.send(topic, value=value, key=key, headers=[("h", header)], timestamp_ms=int(time_ms))
            for time_ms, key, header, value in records
        ]
        for answer in answers:
            answer.get(60)
        producer.close()


def consume(address: str, first: str, end: str, *topics: str) -> None:
    for topic in topics:
        consumer = KafkaConsumer(bootstrap_servers=address, fetch_max_wait_ms=10)
        consumer.assign([TopicPartition(topic, 0)])
        consumer.seek(TopicPartition(topic, 0), int(first))
        for record in itertools.islice(consumer, int(end) - int(first)):
            texts = [record.key, dict(record.headers)["h"], record.value]
            print(record.offset, record.timestamp, b" ".join(texts).decode())
        consumer.close()


{"produce": produce, "consume": consume}[sys.argv[1]](*sys.argv[2:])
