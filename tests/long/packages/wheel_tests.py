"""pytest runs these where the wheel is installed."""

import os
import socket
import subprocess
import sys
import time

import pytest
import redis
from confluent_kafka import Consumer, Producer
from plimsoll_broker import Broker, StartError


def test_kafka_reads_after_a_kill(plimsoll_broker):
    producer = Producer({"bootstrap.servers": plimsoll_broker.address})
    producer.produce("orders", b"order 17")
    assert producer.flush(10) == 0
    plimsoll_broker.kill()
    plimsoll_broker.start()
    consumer = Consumer({"bootstrap.servers": plimsoll_broker.address, "group.id": "a", "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    assert consumer.poll(10).value() == b"order 17"


def test_each_test_begins_with_empty_streams(plimsoll_broker):
    client = redis.Redis(plimsoll_broker.host, plimsoll_broker.port)
    client.xadd("orders", {"id": 18})
    assert [fields for _, fields in client.xrange("orders")] == [{b"id": b"18"}]


def test_the_variables_of_a_real_broker_have_no_effect(monkeypatch, tmp_path):
    monkeypatch.setenv("PLIMSOLL_COPY", str(tmp_path / "copy"))
    began = time.monotonic()
    with Broker("--partitions", 3):
        print(f"a start took {time.monotonic() - began:.3f} s")
        assert not (tmp_path / "copy").exists()


def test_no_broker_outlives_a_killed_python(tmp_path):
    code = "import os, plimsoll_broker; broker = plimsoll_broker.Broker(); print(broker.port, flush=True); os.kill(os.getpid(), 9)"
    child = subprocess.run([sys.executable, "-c", code], env={**os.environ, "TMPDIR": str(tmp_path)}, stdout=subprocess.PIPE)
    deadline = time.monotonic() + 20
    while list(tmp_path.iterdir()):
        assert time.monotonic() < deadline
        time.sleep(0.05)
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", int(child.stdout)))


def test_a_wrong_flag_is_named():
    with pytest.raises(StartError, match="--partitions must"):
        Broker("--partitions", "many")
