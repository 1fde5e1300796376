"""For tests/long/listeners: publishes the number COUNT, and reads 1 to COUNT in a new group.

publish_and_read.py BOOTSTRAP COUNT
"""

import sys
import time

from confluent_kafka import Consumer, Producer

PATIENCE_SECONDS = 60


def main(bootstrap: str, count: int) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
    producer.produce("default", str(count).encode())
    assert producer.flush(PATIENCE_SECONDS) == 0, "the message was not delivered"

    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": f"group-{count}", "auto.offset.reset": "earliest"})
    consumer.subscribe(["default"])
    values: list[bytes | None] = []
    deadline = time.monotonic() + PATIENCE_SECONDS
    while len(values) < count and time.monotonic() < deadline:
        message = consumer.poll(1)
        if message is not None and not message.error():
            values.append(message.value())
    assert values == [str(number).encode() for number in range(1, count + 1)], values
    consumer.commit(asynchronous=False)
    consumer.close()


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
