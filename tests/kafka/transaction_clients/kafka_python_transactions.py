"""kafka-python 2 and 3 as a client of isolation.py."""

import sys

from kafka import KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition


def transact(address: str, *outcomes: str) -> None:
    producer = KafkaProducer(bootstrap_servers=address, transactional_id="shop")
    producer.init_transactions()
    for number, outcome in enumerate(outcomes):
        producer.begin_transaction()
        producer.send("t", outcome.encode(), key=outcome.encode()).get(60)
        producer.send_offsets_to_transaction({TopicPartition("t", 0): OffsetAndMetadata(number, "", -1)}, "g")
        if outcome == "commit":
            producer.commit_transaction()
        else:
            producer.abort_transaction()
    producer.close()


def consume(address: str, level: str) -> None:
    settings = {"isolation_level": level, "auto_offset_reset": "earliest", "max_partition_fetch_bytes": 4096}
    for record in KafkaConsumer("t", bootstrap_servers=address, **settings):
        print(record.offset, record.value.decode(), flush=True)


{"transact": transact, "consume": consume}[sys.argv[1]](*sys.argv[2:])
