"""Kafka's ProducerPerformance and ConsumerPerformance, with their default settings."""

from __future__ import annotations

import argparse
import re
import sys

import packages
from kafka_loads import JAVA_CLIENT_OPTIONS, Rows
from kafka_servers import Server

PARTITIONS = (1, 32)
# Consuming takes only a second, most of it in the client's compiler, and varies by a fifth.
READINGS = 5


def throughput(server: Server, arguments: argparse.Namespace) -> Rows:
    def tool(name: str, words: str) -> str:
        options = packages.LIGHT if arguments.quick or name == "TopicCommand" else JAVA_CLIENT_OPTIONS
        command = packages.java(f"org.apache.kafka.tools.{name}", "--bootstrap-server", server.address, options=options)
        return server.run_client(command + words.split()).stdout

    def produce(topic: str, records: int) -> float:
        words = f"--topic {topic} --num-records {records} --record-size {arguments.size} --throughput -1"
        output = tool("ProducerPerformance", words)
        sent, per_second = re.findall(r"(\d+) records sent, ([\d.]+) records/sec", output)[-1]
        if int(sent) != records:
            sys.exit(f"only {sent} of {records} records were stored:\n{output}")
        return float(per_second)

    def consume(topic: str, records: int) -> float:
        output = tool("ConsumerPerformance", f"--topic {topic} --num-records {records} --timeout 60000")
        row = dict(zip(*(line.split(", ") for line in output.splitlines() if line.count(", ") > 5), strict=False))
        if int(row["data.consumed.in.nMsg"]) != records:
            sys.exit(f"not all of {records} records were consumed:\n{output}")
        # This figure leaves out the time that it takes to join the group.
        return float(row["fetch.nMsg.sec"])

    if not arguments.quick:
        produce("warm", arguments.records // 2)
        consume("warm", arguments.records // 2)
    for partitions in PARTITIONS:
        topic, case = f"t{partitions}", f"{partitions} partition{'s' * (partitions > 1)}"
        tool("TopicCommand", f"--create --topic {topic} --partitions {partitions}")
        yield f"produce, {case}: messages/s", produce(topic, arguments.records)
        for _ in range(1 if arguments.quick else READINGS):
            yield f"consume, {case}: messages/s", consume(topic, arguments.records)
    yield "resident MiB at the end", server.resident_mib()
    yield "resident MiB at most", server.peak_resident_mib()
