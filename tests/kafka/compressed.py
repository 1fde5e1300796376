"""Compressed batches stay compressed, and every client and protocol reads them.

Each codec has a topic of its name. A client in codec_clients/ is a program with two commands:

    produce ADDRESS TOPIC...            sends the records of its standard input to each topic, in that codec
    consume ADDRESS FROM END TOPIC...   prints these offsets of each topic, as `offset record`

A record is a line: its time, its key, the value of its header `h`, and its value, with spaces between them.
"""

from __future__ import annotations

import http.client
import json
import re
import socket
import struct
import subprocess
import sys
import time
from collections import defaultdict
from pathlib import Path
from typing import NamedTuple

import packages
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, ConfigResource
from features import WAIT, at, check_compaction, check_offsets_by_time, read, result, send
from harness import Broker, equal, free_port, plimsoll, string, until

# In the order of their numbers in a batch's attributes, from 1.
CODECS = ("gzip", "snappy", "lz4", "zstd")
RECORDS_PER_CLIENT = 300
# Both are in the middle of the first batch.
PURGED_BEFORE, CONSUMED_FROM = 5, 9


class Record(NamedTuple):
    time_ms: int
    key: str
    header: str
    value: str

    def __str__(self) -> str:
        return f"{self.time_ms} {self.key} {self.header} {self.value}"


class Client(NamedTuple):
    name: str
    command: list[str | Path]
    codecs: tuple[str, ...] = CODECS

    def produce(self, broker: Broker, records: list[Record]) -> None:
        self.run(["produce", broker.address, *self.codecs], "".join(f"{record}\n" for record in records))

    def check_consumes(self, broker: Broker, topics: list[str], records: list[Record]) -> None:
        found = self.run(["consume", broker.address, str(CONSUMED_FROM), str(len(records)), *topics]).splitlines()
        expected = [f"{offset} {record}" for offset, record in enumerate(records)][CONSUMED_FROM:] * len(topics)
        for found_line, expected_line in zip(found, expected, strict=False):
            equal(found_line, expected_line)
        equal(len(found), len(expected))

    def run(self, arguments: list[str], stdin: str = "") -> str:
        print(self.name, *arguments)
        return subprocess.check_output([*self.command, *arguments], input=stdin, text=True, timeout=4 * WAIT)


CONFLUENT = Client("confluent-kafka", [sys.executable, "-B", packages.CODEC_CLIENTS / "confluent_codecs.py"])


def all_clients() -> None:
    folder = packages.CODEC_CLIENTS
    java = packages.java("JavaCodecs", classes=packages.java_programs(folder / "JavaCodecs.java"))
    clients = [CONFLUENT, Client("java", java)]
    for library in ("franz-go", "sarama", "kafka-go"):
        clients.append(Client(library, [packages.go_libraries(folder / "go_codecs.go"), library]))
    for version in (packages.KAFKA_PYTHON_2, packages.KAFKA_PYTHON_3):
        python = packages.kafka_python(version)
        clients.append(Client(f"kafka-python-{version}", [python, "-B", folder / "kafka_python_codecs.py"]))
    script = folder / "kafkajs_codecs.mjs"
    clients.append(Client("kafkajs", ["node", packages.kafkajs(script) / script.name], ("gzip",)))
    check_exchange(clients)


def test_every_codec_and_protocol() -> None:
    check_exchange([CONFLUENT])


def check_exchange(clients: list[Client]) -> None:
    """Each client reads what all have produced. The broker is killed after each producer."""
    broker = Broker("--segment-bytes", "64KiB")
    for topic in CODECS:
        broker.lines(f"CREATE @{topic}")
    records: list[Record] = []
    for client in clients:
        first = len(records)
        records += records_of(client)
        client.produce(broker, records[first:])
        if missing := tuple(codec for codec in CODECS if codec not in client.codecs):
            CONFLUENT._replace(codecs=missing).produce(broker, records[first:])
        broker.kill()
        broker.start()
        for topic in CODECS:
            equal(fetched_codecs(broker, topic, first), {topic})
    for topic in CODECS:
        stored = sum(len(path.read_bytes().rstrip(b"\0")) for path in Path("data/topics", topic).rglob("*.log"))
        assert 0 < stored < sum(len(record.value) for record in records) / 3, f"{topic} takes {stored} bytes"
        check_other_protocols(broker, topic, records)
        broker.lines(f"PURGE @{topic} {PURGED_BEFORE}")
        equal([record.offset() for record in read(at(broker), topic)], list(range(PURGED_BEFORE, len(records))))
    for client in clients:
        client.check_consumes(broker, list(client.codecs), records)

    equal(fetched_codecs(broker, "zstd", CONSUMED_FROM, version=9), {"none"})
    admin = AdminClient(at(broker))
    result(admin.alter_configs([ConfigResource("topic", it, {"compression.type": "uncompressed"}) for it in CODECS]))
    for topic in CODECS:
        equal(fetched_codecs(broker, topic, CONSUMED_FROM), {"none"})
    # Now a client needs no codec. KafkaJS is the last one.
    clients[-1].check_consumes(broker, list(CODECS), records)


def records_of(client: Client) -> list[Record]:
    """Together they exceed a block of each codec. Each shrinks alone too, or clients might send it plain."""
    now_ms = int(time.time() * 1000)
    return [
        Record(now_ms + number * 7 % 100, f"k{number}", client.name, f"order-{number}-{'abc' * (100 + number)}")
        for number in range(RECORDS_PER_CLIENT)
    ]


def check_other_protocols(broker: Broker, topic: str, records: list[Record]) -> None:
    values = [record.value for record in records]
    equal(broker.read(topic), dict(enumerate(values)))
    where = ["--address", broker.address, "--topic", topic]
    equal(plimsoll("consume", *where, "--group", "ordered", "--count", str(len(values))).splitlines(), values)
    exported = [json.loads(line) for line in plimsoll("export", *where).splitlines()]
    equal([(it["key"], it["value"]) for it in exported], [(it.key, it.value) for it in records])

    def values_in_reply(request: bytes, last_line: bytes) -> list[str]:
        found = []
        with socket.create_connection(("127.0.0.1", broker.port), WAIT) as connection:
            connection.sendall(request)
            for line in connection.makefile("rb"):
                if line == last_line:
                    break
                found += re.findall(r"order-\S+", line.decode())
        return found

    jobs = "".join(f"RESERVE @{topic} jobs 1 0 60000\n" for _ in range(RECORDS_PER_CLIENT))
    equal(values_in_reply(f"{jobs}PING\n".encode(), b"PONG\n"), values[:RECORDS_PER_CLIENT])
    ranges = redis("XRANGE", topic, "-", "+") + redis("XREVRANGE", topic, "+", "-") + redis("PING")
    equal(values_in_reply(ranges, b"+PONG\r\n"), values + values[::-1])


def test_compressed_batches_are_stored_once_through_kills() -> None:
    broker = Broker("--segment-bytes", "64KiB")
    broker.lines("CREATE @t")
    settings = {"enable.idempotence": True, "batch.num.messages": 20, "reconnect.backoff.max.ms": 100}
    producers = {codec: Producer(at(broker, {**settings, "compression.type": codec})) for codec in ("none", *CODECS)}
    sent: dict[str, list[bytes]] = defaultdict(list)
    for _ in range(3):
        for codec, producer in producers.items():
            for _ in range(1000):
                sent[codec].append(b"%200d" % len(sent[codec]))
                producer.produce("t", sent[codec][-1], codec, on_delivery=lambda error, _: equal(error, None))
        until("the last producer has an answer", lambda: producers["zstd"].poll(1))
        broker.kill()
        broker.start()
    for producer in producers.values():
        equal(producer.flush(WAIT), 0)
    found: dict[str, list[bytes]] = defaultdict(list)
    for record in read(at(broker), "t"):
        found[record.key().decode()].append(record.value())
    equal(found, sent)
    equal(fetched_codecs(broker, "t", 0), set(producers))


def test_compressible_record_of_2_mb() -> None:
    broker = Broker()
    value = "0123456789" * 200_000
    for codec in CODECS:
        producer = Producer(at(broker, {"compression.type": codec, "message.max.bytes": 3_000_000}))
        equal(send(producer, codec, [{"value": value}]), [0])
    broker.kill()
    broker.start()
    for topic in CODECS:
        equal([record.value().decode() for record in read(at(broker), topic)], [value])
        equal(broker.read(topic), {0: value})


def test_http_reads_compressed_batches() -> None:
    port = free_port()
    broker = Broker("--http", f"127.0.0.1:{port}")
    values = [f"order {index} " * 20 for index in range(100)]
    send(Producer(at(broker, {"compression.type": "zstd", "linger.ms": 500})), "t", [{"value": it} for it in values])
    equal(fetched_codecs(broker, "t", 0), {"zstd"})
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=WAIT)
    for method, path, body, expected in [
        ("GET", "messages?offset=37&max=50", None, values[37:87]),
        ("POST", "groups/g/fetch", '{"max": 60}', values[:60]),
        ("POST", "queues/q/reserve", '{"consumer": "anna", "max": 3}', values[:3]),
        ("POST", "queues/q/reserve", '{"consumer": "ben", "max": 100}', values[3:]),
    ]:
        connection.request(method, f"/v1/topics/t/{path}", body, {"Content-Type": "application/json"})
        equal([message["value"] for message in json.load(connection.getresponse())["messages"]], expected)


def test_offsets_by_time_in_compressed_batches() -> None:
    check_offsets_by_time("lz4", "4KiB")


def test_compaction_of_compressed_batches() -> None:
    check_compaction("zstd", "4KiB")


def fetched_codecs(broker: Broker, topic: str, offset: int, version: int = 10) -> set[str]:
    """The codecs of the batches from an offset to the end. Client libraries don't tell them."""
    codecs = set()
    while batches := fetch(broker, topic, offset, version):
        while batches:
            base_offset, length, attributes, last_offset_delta = struct.unpack_from(">qi9xhi", batches)
            codecs.add(("none", *CODECS)[attributes & 7])
            offset = base_offset + last_offset_delta + 1
            batches = batches[12 + length:]
    return codecs


def fetch(broker: Broker, topic: str, offset: int, version: int) -> bytes:
    """The batches that Fetch 9 or 10 gets from partition 0, without a session or a wait."""
    limit = 1 << 20
    request = struct.pack(">hhi", 1, version, 0) + string("test") + struct.pack(">iiiibii", -1, 0, 0, limit, 0, 0, -1)
    request += struct.pack(">i", 1) + string(topic) + struct.pack(">iiiqqii", 1, 0, -1, offset, -1, limit, 0)
    with socket.create_connection(("127.0.0.1", broker.port), WAIT) as connection, connection.makefile("rb") as reply:
        connection.sendall(struct.pack(">i", len(request)) + request)
        reply.read(22 + len(string(topic)))
        error, length = struct.unpack(">8xh28xi", reply.read(42))
        equal(error, 0)
        return reply.read(max(length, 0))


def redis(*words: str) -> bytes:
    return (f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)).encode()
