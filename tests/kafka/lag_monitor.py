"""A monitor that learns the commits of groups from `__consumer_offsets`, as Burrow does."""

from __future__ import annotations

import struct

from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition
from harness import Broker, plimsoll, until

OFFSETS = "__consumer_offsets"


class Monitor:
    def __init__(self, broker: Broker) -> None:
        settings = {"group.id": "monitor", "enable.auto.commit": False, "allow.auto.create.topics": True}
        self.consumer = Consumer({"bootstrap.servers": broker.address, **settings})
        partitions = self.consumer.list_topics(OFFSETS, timeout=60).topics[OFFSETS].partitions
        self.consumer.assign([TopicPartition(OFFSETS, index, OFFSET_BEGINNING) for index in partitions])
        self.commits: dict[tuple[str, str, int], int] = {}

    def lags(self) -> dict[str, int]:
        for message in self.consumer.consume(100, timeout=0.2):
            if message.error() is None:
                self.note(message.key(), message.value())
        lags: dict[str, int] = {}
        for (group, topic, index), offset in self.commits.items():
            _, end = self.consumer.get_watermark_offsets(TopicPartition(topic, index), timeout=60)
            lags[group] = lags.get(group, 0) + end - offset
        return lags

    def note(self, key: bytes, value: bytes | None) -> None:
        assert key[:2] == b"\0\1", key
        group, rest = take_string(key[2:])
        topic, rest = take_string(rest)
        place = (group, topic, struct.unpack(">i", rest)[0])
        if value is None:
            del self.commits[place]
        else:
            self.commits[place] = struct.unpack(">hq", value[:10])[1]


def take_string(data: bytes) -> tuple[str, bytes]:
    end = 2 + struct.unpack(">h", data[:2])[0]
    return data[2:end].decode(), data[end:]


def test_lag_monitor() -> None:
    broker = Broker()
    monitor = Monitor(broker)
    plimsoll("topic", "create", "orders", "--address", broker.address)
    plimsoll("pub", "@orders", "--address", broker.address, stdin="a\nb\nc\nd\ne\n")
    billing = Consumer({"bootstrap.servers": broker.address, "group.id": "billing", "enable.auto.commit": False})
    billing.commit(offsets=[TopicPartition("orders", 0, 2)], asynchronous=False)
    until("the monitor sees the lag", lambda: monitor.lags() == {"billing": 3})
    broker.kill()
    broker.start()
    plimsoll("seek", "kafka:billing", "0:4", "@orders", "--address", broker.address)
    until("the monitor goes on after a restart", lambda: monitor.lags() == {"billing": 1})
    plimsoll("groups", "kafka:billing", "--delete", "--yes", "--address", broker.address)
    until("the monitor forgets the group", lambda: monitor.lags() == {})
