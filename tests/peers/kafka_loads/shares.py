"""Kafka's ShareConsumerPerformance, with its default settings. Each reading is a new share group on a full topic.

The figure is the tool's own. By itself the tool would mostly measure the start of its JVM and the time to join. So all
readings run in one JVM, the first ones only warm up the client and the broker, and the consumers have their partitions
before the clock starts. The first fetch and the last acknowledgement of each consumer are outside the measured time.

A reading counts if the tool got as many records as the topic has, and the group then has no lag in any partition.
"""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

import packages
from kafka_loads import JAVA_CLIENT_OPTIONS, Rows
from kafka_servers import Server

# Kafka locks at most 2,000 records of a partition, which is too few for 16 consumers. The last case avoids that limit.
CASES = {"1/1": "1 consumer, 1 partition", "16/1": "16 consumers, 1 partition", "16/16": "16 consumers, 16 partitions"}
WARM_UP_SECONDS = 30


def throughput(records: int, server: Server, arguments: argparse.Namespace) -> Rows:
    source = Path(__file__).resolve().with_name("ShareReadings.java")
    compiling = f"javac -proc:none -d . -cp '{packages.jars()}/*' {source.name}"
    classes = packages.installed(source.stem, packages.KAFKA, source, {}, [compiling])
    numbers = [records, arguments.size, 0 if arguments.quick else WARM_UP_SECONDS, arguments.repeats]
    command = packages.java(
        f"org.apache.kafka.tools.{source.stem}", server.address, *map(str, numbers), *CASES,
        classes=classes, options=packages.LIGHT if arguments.quick else JAVA_CLIENT_OPTIONS,
    )
    output = server.run_client(command).stdout
    lines = output.splitlines()
    for case, header, figures in zip(lines[::3], lines[1::3], lines[2::3], strict=False):
        row = dict(zip(header.split(", "), figures.split(", "), strict=False))
        if row.get("data.consumed.in.nMsg") != str(records):
            sys.exit(f"not exactly {records} records were consumed:\n{output}")
        if case != "warm":
            yield f"{CASES[case]}: messages/s", float(row["nMsg.sec"])
