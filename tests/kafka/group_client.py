"""confluent-kafka as a client of group.py."""

from __future__ import annotations

import itertools
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer

stop_sending, stop_consuming, printing = threading.Event(), threading.Event(), threading.Lock()


def say(*words: object) -> None:
    with printing:
        print(*words, flush=True)


def produce(address: str, topic: str) -> None:
    def delivered(error: KafkaError | None, record: Message) -> None:
        if error:
            say("refused", int(record.value()), error)
        else:
            say("acknowledged", record.partition(), record.offset(), int(record.value()))

    # Unlike the other two clients, this one is not idempotent by default.
    producer = Producer({"bootstrap.servers": address, "enable.idempotence": True})
    for number in itertools.takewhile(lambda _: not stop_sending.is_set(), itertools.count()):
        producer.produce(topic, str(number), str(number), on_delivery=delivered)
        producer.poll(0)
        time.sleep(0.002)
    producer.flush()
    say("flushed")


def consume(address: str, topic: str, protocol: str, member: int) -> None:
    settings = {"heartbeat.interval.ms": 300} if protocol == "classic" else {"group.protocol": protocol}
    consumer = Consumer({"bootstrap.servers": address, "group.id": topic, "auto.offset.reset": "earliest",
                         "enable.auto.commit": False, **settings})
    consumer.subscribe([topic])
    while not stop_consuming.is_set():
        for record in consumer.consume(500, 0.05):
            if record.error():
                print(record.error(), file=sys.stderr)
            else:
                say("consumed", member, record.partition(), record.offset(), int(record.value()))
        try:
            for partition in consumer.commit(asynchronous=False):
                if not partition.error and partition.offset >= 0:
                    say("committed", member, partition.partition, partition.offset)
        except KafkaException as error:
            if error.args[0].code() != KafkaError._NO_OFFSET:
                print(error, file=sys.stderr)
    consumer.close()


if __name__ == "__main__":
    threading.excepthook = lambda failure: say("crashed", repr(failure.exc_value))
    threading.Thread(target=produce, args=sys.argv[1:3]).start()
    for index in range(3):
        threading.Thread(target=consume, args=(*sys.argv[1:], index)).start()
    sys.stdin.readline()
    stop_sending.set()
    sys.stdin.read()
    stop_consuming.set()
