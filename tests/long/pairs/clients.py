"""Applications that know both addresses, and note what they were told.

    producer -> orders -> transactions -> billed -> reader         publisher -> jobs -> worker
                       -> share group
"""

from __future__ import annotations

import itertools
import logging
import threading
import time
from collections import Counter
from collections.abc import Callable
from typing import Any

from confluent_kafka import (
    AcknowledgeType,
    Consumer,
    KafkaError,
    KafkaException,
    Producer,
    ShareConsumer,
    TopicPartition,
)
from machines import IS_DIRECT, Failure, now
from plimsoll import Client, Level, PlimsollError, Worker

PARTITIONS = 2
PAUSE = 0.1
log = logging.getLogger("clients")


def tuned(options: dict[str, Any]) -> dict[str, Any]:
    """With direct replication, clients need no setting."""
    return {} if IS_DIRECT else options


def settings(addresses: str) -> dict[str, Any]:
    # With the defaults a client needs a minute to leave a frozen broker, and so does each such round.
    quick = {"socket.timeout.ms": 5000, "socket.connection.setup.timeout.ms": 3000, "reconnect.backoff.max.ms": 1000}
    return {"bootstrap.servers": addresses, **tuned(quick)}


def committed_reader(addresses: str, group: str, topic: str, **more: Any) -> Consumer:
    # Longer than a takeover, or both brokers count as down. librdkafka 2.16 can deadlock then (its issue 5476).
    timeouts = tuned({"socket.timeout.ms": 10_000, "socket.connection.setup.timeout.ms": 10_000})
    consumer = Consumer({**settings(addresses), **timeouts, "group.id": group, "isolation.level": "read_committed",
                         "logger": log, "auto.offset.reset": "earliest", "enable.auto.commit": False, **more})
    consumer.assign([TopicPartition(topic, partition) for partition in range(PARTITIONS)])
    return consumer


def read_committed(addresses: str, topic: str) -> list[bytes]:
    """All that a new consumer of Kafka gets."""
    consumer = committed_reader(addresses, "ledger", topic, **{"enable.partition.eof": True})
    values, ended = [], set()
    while len(ended) < PARTITIONS:
        if (record := consumer.poll(60)) is None:
            raise Failure(f"a new consumer does not reach the end of {topic}")
        if not record.error():
            values.append(record.value())
        elif record.error().code() == KafkaError._PARTITION_EOF:
            ended.add(record.partition())
    consumer.close()
    return values


def retried(call: Callable[..., object], *arguments: object) -> None:
    """Repeats a call of a transactional producer. If that hangs, so does the round."""
    while True:
        try:
            call(*arguments, 5)
            return
        except KafkaException as error:
            log.warning("%s: %s", call.__name__, error)
            if not error.args[0].retriable():
                raise


class Clients:
    def __init__(self, addresses: str) -> None:
        self.addresses = addresses
        self.orders: list[bytes] = []
        self.committed: list[bytes] = []
        self.aborted: list[bytes] = []
        self.read: list[bytes] = []
        self.shared: list[bytes] = []
        self.jobs: list[bytes] = []
        self.done: list[bytes] = []
        self.crashes: list[str] = []
        self.restarts: Counter[str] = Counter()
        self._attempts = itertools.count()
        self._is_publishing = True
        self._is_consuming = True
        with Client(addresses) as client:
            client.create("orders", partitions=PARTITIONS)
            client.create("billed", partitions=PARTITIONS)
            client.create("jobs")
            client.create_queue("share", topic="orders", lease_ms=5000)
            client.create_queue("work", topic="jobs", lease_ms=5000)
        self._worker = Worker(Client(addresses, consumer="worker", **tuned({"timeout": 5})), "work",
                              lambda job: self.done.append(job.value), topic="jobs", create_queue=False)
        self.publishers = [self._start(self._produce), self._start(self._publish)]
        self.consumers = [self._start(run) for run in (self._bill, self._read, self._share, self._worker.run)]

    def _start(self, run: Callable[[], None]) -> threading.Thread:
        def guarded() -> None:
            try:
                run()
            except Exception as error:
                log.exception("%s has crashed", run.__name__)
                self.crashes.append(f"{run.__name__}: {error!r}")

        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        return thread

    def progress(self) -> dict[str, int]:
        if self.crashes:
            raise Failure(f"a client has given up: {self.crashes}")
        lists = {"producer": self.orders, "transactions": self.committed, "reader": self.read,
                 "share group": self.shared, "publisher": self.jobs, "worker": self.done}
        return {name: len(values) for name, values in lists.items()}

    def stop_publishing(self) -> None:
        self._is_publishing = False

    def stop_consuming(self) -> None:
        self._is_consuming = False
        self._worker.stop()

    def _produce(self) -> None:
        def delivered(error: KafkaError | None, record: Any) -> None:
            if error:
                raise KafkaException(error)
            self.orders.append(record.value())

        producer = Producer({**settings(self.addresses), "enable.idempotence": True, "acks": "all", "logger": log,
                             **tuned({"request.timeout.ms": 4000})})
        for number in itertools.count():
            if not self._is_publishing:
                break
            producer.produce("orders", f"order-{number}", partition=number % PARTITIONS, on_delivery=delivered)
            time.sleep(PAUSE)
            producer.poll(0)
        producer.flush()

    def _bill(self) -> None:
        """Begins anew after an error that ends the transaction, as a restarted application would."""
        while self._is_consuming:
            producer = Producer({**settings(self.addresses), "transactional.id": "billing", "logger": log,
                                 **tuned({"request.timeout.ms": 4000})})
            consumer = None
            try:
                # This comes first, because it ends the open transaction, and with that fixes the group's offsets.
                retried(producer.init_transactions)
                consumer = committed_reader(self.addresses, "billing", "orders")
                while self._is_consuming:
                    records = consumer.consume(100, 2 * PAUSE)
                    for error in filter(None, (it.error() for it in records)):
                        log.warning("transactions: %s", error)
                    if orders := [it for it in records if not it.error()]:
                        while not self._transact(producer, consumer, orders):
                            pass
            except KafkaException as error:
                log.warning("a new transactional producer after: %s", error)
                self.restarts[str(error)] += 1
            if consumer is not None:
                consumer.close()

    def _transact(self, producer: Producer, consumer: Consumer, orders: list[Any]) -> bool:
        """Returns whether it has committed. Every fourth attempt is aborted on purpose."""
        attempt = next(self._attempts)
        values = [b"%s/%d" % (order.value(), attempt) for order in orders]
        ends = {order.partition(): order.offset() + 1 for order in orders}
        is_commit_asked = False
        try:
            producer.begin_transaction()
            for order, value in zip(orders, values, strict=False):
                producer.produce("billed", value, partition=order.partition())
            offsets = [TopicPartition("orders", partition, end) for partition, end in ends.items()]
            retried(producer.send_offsets_to_transaction, offsets, consumer.consumer_group_metadata())
            if attempt % 4 == 3:
                producer.flush(10)
                retried(producer.abort_transaction)
                return False
            is_commit_asked = True
            retried(producer.commit_transaction)
            self.committed += values
            return True
        finally:
            if not is_commit_asked:
                self.aborted += values

    def _read(self) -> None:
        consumer = committed_reader(self.addresses, "reader", "billed")
        while self._is_consuming:
            for record in consumer.consume(100, 2 * PAUSE):
                if record.error():
                    log.warning("reader: %s", record.error())
                else:
                    self.read.append(record.value())
        consumer.close()

    def _share(self) -> None:
        config = {**settings(self.addresses), "group.id": "share", "share.acknowledgement.mode": "explicit"}
        with ShareConsumer({**config, "logger": log}) as consumer:
            consumer.subscribe(["orders"])
            while self._is_consuming:
                try:
                    for record in consumer.poll(2 * PAUSE):
                        if not record.error():
                            self.shared.append(record.value())
                            consumer.acknowledge(record, AcknowledgeType.ACCEPT)
                except KafkaException as error:
                    log.warning("share group: %s", error)

    def _publish(self) -> None:
        with Client(self.addresses, **tuned({"timeout": 5})) as client:
            number = 0
            while self._is_publishing:
                value = b"job-%d" % number
                try:
                    client.publish(value, topic="jobs", id=(1, number), **tuned({"level": Level.REPLICATED}))
                    self.jobs.append(value)
                    number += 1
                except PlimsollError as error:
                    log.warning("at %.2f, the publisher repeats %s: %r", now(), value, error)
                time.sleep(PAUSE)
