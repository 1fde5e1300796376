"""confluent-kafka as a client of isolation.py."""

import sys

from confluent_kafka import Consumer, Producer, TopicPartition


def transact(address: str, *outcomes: str) -> None:
    group = Consumer({"bootstrap.servers": address, "group.id": "g"}).consumer_group_metadata()
    producer = Producer({"bootstrap.servers": address, "transactional.id": "shop"})
    producer.init_transactions()
    for number, outcome in enumerate(outcomes):
        producer.begin_transaction()
        producer.produce("t", outcome, outcome)
        producer.flush()
        producer.send_offsets_to_transaction([TopicPartition("t", 0, number)], group)
        if outcome == "commit":
            producer.commit_transaction()
        else:
            producer.abort_transaction()


def consume(address: str, level: str) -> None:
    consumer = Consumer(
        {"bootstrap.servers": address, "group.id": level, "isolation.level": level, "max.partition.fetch.bytes": 4096}
    )
    consumer.assign([TopicPartition("t", 0, 0)])
    while True:
        record = consumer.poll()
        print(record.offset(), record.error() or record.value().decode(), flush=True)


{"transact": transact, "consume": consume}[sys.argv[1]](*sys.argv[2:])
