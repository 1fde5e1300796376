"""confluent-kafka as a client of share_consumer.py."""

from __future__ import annotations

import sys

from confluent_kafka import AcknowledgeType, KafkaException, ShareConsumer

ADDRESS, GROUP, TOPIC, MODE = sys.argv[1:]


def call(consumer: ShareConsumer, verb: str, *position: str) -> list[str]:
    if verb == "poll":
        records = consumer.poll(0.2)
        for record in records:
            if record.error():
                raise KafkaException(record.error())
        return [f"{it.partition()} {it.offset()} {it.delivery_count()} {it.value().decode()}" for it in records]
    if verb == "commit":
        results = consumer.commit_sync(20)
        for error in filter(None, results.values()):
            raise error
        return [str(it.partition) for it in results]
    consumer.acknowledge_offset(TOPIC, *map(int, position), AcknowledgeType[verb.upper()])
    return []


def main() -> None:
    with ShareConsumer({"bootstrap.servers": ADDRESS, "group.id": GROUP, "share.acknowledgement.mode": MODE}) as it:
        it.subscribe([TOPIC])
        for line in sys.stdin:
            try:
                print("ok", *call(it, *line.split()), sep="\t", flush=True)
            except KafkaException as error:
                print("error", error, sep="\t", flush=True)


if __name__ == "__main__":
    main()
