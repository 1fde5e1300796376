"""Which answers of Plimsoll may differ from Kafka's. Every other field must be the same."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

# Each broker words or chooses these itself.
OWN = {"ErrorMessage", "ErrorRecords", "Port", "ClusterID", "Dir", "Size", "RecordBatches", "UnknownTags", "Documentation", "ApiKeys",
       "SupportedFeatures", "FinalizedFeatures", "FinalizedFeaturesEpoch", "CoordinatorEpoch"}
# Kafka lists these, and Plimsoll leaves their records out. answers.go compares what a client makes of that.
OWN |= {"AbortedTransactions"}
# Here it only counts whether there is a value.
IDS = {"TopicID", "MemberID", "LeaderID", "ProducerID", "LeaderEpoch"}
# The stories have small times. A larger one is from the clock of a broker.
TIMES, CLOCK_MS_MIN = {"Time", "Timestamp", "LogAppendTime", "StartTimestamp", "LastTimestamp"}, 10**12

# A pattern for the whole line of a difference, and why it is accepted.
KNOWN = [
    (r"Produce [012]: .* \.Closed: Kafka true, .*", "Produce 0 to 2 get an error; Kafka closes the connection"),
    (r".*: Produce .*\.LogStartOffset: Kafka 0, Plimsoll -1", "Produce does not tell the start of the log"),
    (r".*: \+?repeat.*: Produce .*\.LogAppendTime: .*, Plimsoll -1",
     "a repeated batch is answered without a time, as the first one is"),
    (r".*: end of a later epoch: .*: Kafka (-1|none), .*", "a later leader epoch ends at the end of the log"),
    (r".*: member of no group: OffsetCommit .*: Kafka 22, Plimsoll 25", "a member of an unknown group is unknown, not of an old generation"),
    (r".*: completing(, operations)?: DescribeGroups .*\.Protocol(Metadata)?: Kafka \"\", .*",
     "a group's protocol is told before the group is stable"),
    (r".*: session, on another connection: .*: Kafka 0, Plimsoll 70", "a fetch session ends with its connection"),
    (r"SASLHandshake .*: Kafka 34, Plimsoll 0", "every port takes SASL"),
    (r"(CreateTopics 7: only checks|DeleteTopics 6: plain): .*\.TopicID: .*, Plimsoll none", "a topic that does not exist has no id"),
    (r"(?!.*\+set).*ByName\.(max\.message\.bytes|message\.timestamp\.after\.max\.ms|segment\.ms)\.Value: .*",
     "three configs have other defaults"),
    (r"(?!.*\+set).*ByName\.(min\.insync\.replicas|retention\.ms)\.Source: .*, Plimsoll (5|\"DEFAULT_CONFIG\")",
     "this Kafka has two defaults from configs of its broker"),
    (r".*: check remote\.storage\.enable=true: .*: Kafka 40, Plimsoll 0", "a topic from a Kafka with tiered storage is accepted"),
    (r"InitProducerID \d: while open: .*: Kafka 51, Plimsoll 0",
     "a new producer need not ask again after it has aborted a transaction"),
    (r".*: DescribeProducers .*\.LastTimestamp: Kafka 20, Plimsoll now",
     "a producer's last time is the broker's, not that of its record"),
    (r"WriteTxnMarkers 1: commit: .*: Kafka 0, Plimsoll 42", "only its producer commits a transaction"),
    (r"WriteTxnMarkers 1: \+commit: EndTxn .*: Kafka 0, Plimsoll 90", "an operator's abort fences the producer"),
    (r".*: \+future epoch while open: .*: Kafka 51, Plimsoll 90", "a wrong epoch does not abort the open transaction"),
    (r".*: \+added without records: .*: Kafka 1, Plimsoll 0", "a partition without records gets no marker"),
    (r".*: \+aborted, level ., time (-3|35): .*: Kafka (3|now|some), Plimsoll (2|30|-1|none)",
     "a search by time finds no marker"),
    (r".*: \+overtaken: .*\.Offset: Kafka 4, Plimsoll 3", "a transaction's offset takes effect at its commit"),
    (r".*: \+with a pending offset: .*: Kafka 0, Plimsoll 68", "a group with a pending offset is not deleted"),
    (r".*: \+open records removed: .*\.Offset: Kafka 0, Plimsoll 1", "the last stable offset is not before the start"),
    (r".*: open records removed: .*: Kafka 0, Plimsoll 90", "a transaction that has lost records does not commit"),
]


def differences(theirs: str, ours: str) -> tuple[int, list[str]]:
    """Takes what answers.go has printed. Returns the number of answers, and a line for each field that differs."""
    all_theirs, all_ours, lines = answers(theirs), answers(ours), []
    for case in {**all_theirs, **all_ours}:
        kafka, plimsoll = all_theirs.get(case, {}), all_ours.get(case, {})
        paths = [path for path in {**kafka, **plimsoll} if kafka.get(path) != plimsoll.get(path)]
        # After another outcome, the other fields differ too.
        outcomes = [path for path in paths if path == ".Closed" or path.endswith(".ErrorCode") and path in kafka and path in plimsoll]
        lines += [f"{case} {path}: Kafka {kafka.get(path, 'absent')}, Plimsoll {plimsoll.get(path, 'absent')}" for path in outcomes or paths]
    return len(all_ours), lines


def reason(difference: str) -> str | None:
    return next((why for pattern, why in KNOWN if re.fullmatch(pattern, difference)), None)


def answers(output: str) -> dict[str, dict[str, str]]:
    found = {}
    for line in map(json.loads, output.splitlines()):
        answer, case = line["answer"] or {"Closed": True}, f"{line['case']}: {line['request']}"
        if line["request"] == "ListGroups":
            answer["Groups"] = [group for group in answer["Groups"] or [] if group["Group"] == line["name"]]
        assert case not in found, f"two answers are called {case}"
        found[case] = dict(fields("", {**answer, "Records": line.get("records"), "Waited": line.get("waited")}))
    return found


def fields(path: str, value: Any) -> Iterator[tuple[str, str]]:
    name = path.rpartition(".")[2]
    if name in IDS:
        yield path, "none" if value in ("", -1, [0] * 16) else "some"
    elif name == "SessionID":
        yield path, "some" if value else "none"
    elif name in TIMES and value >= CLOCK_MS_MIN:
        yield path, "now"
    elif name == "Configs":
        yield from fields(f"{path}ByName", {config["Name"]: config for config in value or []})
    elif isinstance(value, dict):
        for key in sorted(value.keys() - OWN):
            yield from fields(f"{path}.{key}", value[key])
    elif isinstance(value, list):
        # No order is promised for these.
        for key in ("Partition", "Key" if name == "Coordinators" else ""):
            if all(isinstance(item, dict) and key in item for item in value):
                value = sorted(value, key=lambda item, key=key: item[key])
        for index, item in enumerate(value):
            yield from fields(f"{path}.{index}", item)
    elif value is not None:
        yield path, json.dumps(value)
