"""Which answers of Plimsoll may differ from Kafka's. Every other field must be the same."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

# Each broker words or chooses these itself.
OWN = {"ErrorMessage", "ErrorRecords", "Port", "ClusterID", "Dir", "Size", "RecordBatches", "UnknownTags", "Documentation", "ApiKeys",
       "SupportedFeatures", "FinalizedFeatures", "FinalizedFeaturesEpoch", "CoordinatorEpoch",
       "AcknowledgeErrorMessage"}
# Kafka lists these, and Plimsoll leaves their records out. answers.go compares what a client makes of that.
OWN |= {"AbortedTransactions"}
# Here it only counts whether there is a value.
IDS = {"TopicID", "MemberID", "LeaderID", "ProducerID", "LeaderEpoch"}
# Each broker counts these in its own steps.
EPOCHS = {"MemberEpoch", "GroupEpoch", "AssignmentEpoch", "Epoch"}
BROKER_ID = "1"
# The stories have small times. A larger one is from the clock of a broker.
TIMES, CLOCK_MS_MIN = {"Time", "Timestamp", "LogAppendTime", "StartTimestamp", "LastTimestamp"}, 10**12

# A pattern for the whole line of a difference, and why it is accepted.
KNOWN = [
    (r"Produce [012]: .* \.Closed: Kafka true, .*", "Produce 0 to 2 get an error; Kafka closes the connection"),
    (r"ListOffsets 0: .* \.Closed: Kafka true, .*", "version 0 is served, for Burrow"),
    (r".*: \+repeat in the next transaction: Produce .*\.ErrorCode: Kafka 0, Plimsoll 59",
     "a batch with the sequence of an ended transaction is refused, because it may have other records"),
    (r".*: Produce .*\.LogStartOffset: Kafka 0, Plimsoll -1", "Produce does not tell the start of the log"),
    (r".*: \+?repeat.*: Produce .*\.LogAppendTime: .*, Plimsoll -1",
     "a repeated batch is answered without a time, as the first one is"),
    (r".*: end of a later epoch: .*: Kafka (-1|none), .*", "a later leader epoch ends at the end of the log"),
    (r".*: member of no group: OffsetCommit .*: Kafka (22|69), Plimsoll 25",
     "a member of an unknown group is unknown, not of an old generation"),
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
    (r".*: \+open records removed: .*\.Offset: Kafka 0, Plimsoll 3",
     "a transaction that has lost records holds no reader back"),
    (r".*: open records removed: .*: Kafka 0, Plimsoll 90", "a transaction that has lost records does not commit"),
    (r"\w+UserSCRAMCredentials 0: .*: Kafka (0|91), Plimsoll 54", "a broker without users takes no credentials"),
    (r"AlterClientQuotas .*: Kafka 0, Plimsoll 42", "there are no quotas"),
    (r"DescribeQuorum .*\.(LogEndOffset|HighWatermark): Kafka \d+, Plimsoll 0", "there is no log of metadata"),
    (r"DescribeQuorum .*\.Last(CaughtUp|Fetch)Timestamp: Kafka \d{13}, Plimsoll \d{13}", "each broker tells its time"),
    (r'DescribeQuorum .*\.Name: Kafka "CONTROLLER", Plimsoll "CLIENTS"', "there is no listener for controllers"),
    # The consumer protocol and share groups.
    (r"DescribeShareGroupOffsets .: empty share group: .*\.Partitions\.1\..*: Kafka absent, .*",
     "the reset of one partition creates the work queue in all"),
    (r".*: unused share group.*: Kafka (23|69), Plimsoll 0|OffsetCommit .: \+after unused share .*: Kafka absent, .*",
     "a share group that never had a topic, as after a typo, does not keep its name from other groups"),
    (r"\w+GroupHeartbeat .: (leaves )?no group: .*: Kafka 69, Plimsoll 25",
     "a member of an unknown group is unknown, so that it joins again after a restart or a restore"),
    (r".*: (gets a partition|not affected): ConsumerGroupHeartbeat \.EpochGrew: .*",
     "a member's epoch grows with its own partitions, not with changes of the group"),
    (r".*: (has revoked|has unsubscribed|previous epoch): \w+Heartbeat \.(Has)?Assignment.*: Kafka (false|absent), .*",
     "a new epoch always comes with the assignment"),
    (r".*: (waiting, .*|must revoke|has not revoked|does not say what it owns|unsubscribes|drops its pattern): "
     r".*\.HeartbeatIntervalMillis: Kafka 5000, Plimsoll 500", "heartbeats are more frequent while partitions move"),
    (r"(ConsumerGroupHeartbeat .: live classic|JoinGroup .: live consumer) group: .*: Kafka 0, Plimsoll (69|23)",
     "only an empty group changes its protocol"),
    (r"OffsetCommit [2-8]: (consumer, (member|revoking|old epoch, kept partition|partition of another): "
     r".*: Kafka 35, Plimsoll 0|\+consumer, in the end: .*\.Partitions\.1\..*: Kafka absent, .*)",
     "a member of the consumer protocol may commit in an old version"),
    (r".*: (long pattern|pattern x\\pL): .*: Kafka 0, Plimsoll 128", "a pattern has a size limit and ASCII classes"),
    (r"ShareGroupHeartbeat 1: second: .*\.Partitions\..: Kafka .*, Plimsoll [01]",
     "every member of a share group gets all partitions"),
    (r".*: Share(Fetch|Acknowledge) .*\.CurrentLeader\.\w+: Kafka some, Plimsoll none",
     "a leader that has not changed is -1, where Kafka leaves 0"),
    (r"Share.*: (before the start|behind the end|across the end|up to the largest offset|never fetched): "
     r".*: Kafka (0|3|42), Plimsoll 121", "every offset that the member does not hold gets the same error"),
    (r"ShareFetch .: (fewer than a batch has|one byte): ShareFetch \.Records\.1\..*, Plimsoll absent",
     "the limits of a share fetch hold within a batch too"),
    (r"ShareFetch .: lock expired: ShareFetch \.Records\.[1-4]\..*, Plimsoll absent",
     "the last delivery comes alone, also with a limit of two deliveries"),
    (r"ShareFetch .: opens, no group: .*: Kafka -1, Plimsoll 100", "a session knows only the topics of its group"),
    (r".*: all are accepted: .*\.StartOffset: Kafka 2, Plimsoll 5", "a share group's start offset is up to date"),
    (r".*: group, check \S+(\.ms=[1-9]\d*|\.limit=(0|1|100)): .*: Kafka 40, Plimsoll 0",
     "a group's times and its delivery limit have wider ranges"),
    (r".*: group, defaults: .*\.(assignment\.interval\.ms|offload\.enable)\.Source: .*",
     "this Kafka is configured to assign at once, as Plimsoll does"),
    (r".*: group, defaults: .*\.(isolation\.level|copy\.record\.enable)\.Value: .*, Plimsoll \"(read_committed|true)\"",
     "a queue never delivers aborted records, and a dead letter has its record"),
    (r".*: group, defaults: .*ByName\.streams\..*, Plimsoll absent", "there are no streams groups"),
    (r".*: group, check \S+(locks=0|level=READ_COMMITTED|name=__jobs): .*: Kafka 40, Plimsoll 0",
     "configs without an effect are checked less strictly"),
    (r"ListConfigResources 1: all: .*\.8: .*, Plimsoll absent", "there are no configs of loggers"),
    (r".*: paused: .*\.State: Kafka \"Reconciling\", Plimsoll \"Stable\"",
     "a group is stable while a static member is away, because no partition moves"),
    (r".*: pattern (a\{1001\}|a\*\*|x\{,): .*: Kafka (0|128), Plimsoll (0|128)",
     "the parser of patterns judges unusual repetitions differently"),
    (r"(Share.*: empty group|DescribeShareGroupOffsets .: no name): .*: Kafka (122|0), Plimsoll (42|24)",
     "a share group without a name is invalid in every request"),
    (r"Share.*: long member: .*: Kafka 42, Plimsoll 122", "a member's id may be longer than a UUID"),
    (r"Share.*: one offset twice: .*: Kafka 121, Plimsoll 42", "acknowledgements that overlap are always malformed"),
    (r"(ShareAcknowledge .: no batches|DeleteShareGroupOffsets 0: unused share group): \w+ \.Topics.*: Kafka absent, .*",
     "a response has every topic and partition of its request"),
    (r"\w+ShareGroupOffsets .: behind the end: .*: Kafka (0, Plimsoll 1|9, Plimsoll 3|-4, Plimsoll 2)",
     "a share group can't be reset to an offset behind the end"),
]


def differences(theirs: str, ours: str) -> tuple[int, list[str]]:
    """Takes what answers.go has printed. Returns the number of answers, and a line for each field that differs."""
    all_theirs, all_ours, lines = answers(theirs), answers(ours), []
    for case in {**all_theirs, **all_ours}:
        kafka, plimsoll = all_theirs.get(case, {}), all_ours.get(case, {})
        paths = [path for path in {**kafka, **plimsoll} if kafka.get(path) != plimsoll.get(path)]
        # After another outcome, the other fields differ too.
        outcomes = [path for path in paths
                    if path == ".Closed" or path.endswith("ErrorCode") and path in kafka and path in plimsoll]
        lines += [f"{case} {path}: Kafka {kafka.get(path, 'absent')}, Plimsoll {plimsoll.get(path, 'absent')}" for path in outcomes or paths]
    return len(all_ours), lines


def reason(difference: str) -> str | None:
    return next((why for pattern, why in KNOWN if re.fullmatch(pattern, difference)), None)


def answers(output: str) -> dict[str, dict[str, str]]:
    found = {}
    for line in map(json.loads, output.splitlines()):
        answer, case = line["answer"] or {"Closed": True}, f"{line['case']}: {line['request']}"
        if line["answer"]:
            normalize(answer, line)
        assert case not in found, f"two answers are called {case}"
        found[case] = dict(fields("", {**answer, "Records": line.get("records"), "Waited": line.get("waited")}))
    return found


def normalize(answer: dict[str, Any], line: dict[str, Any]) -> None:
    """Removes what other stories have left, and what means the same to a client."""
    if line["request"] == "ListGroups":
        answer["Groups"] = [group for group in answer["Groups"] or [] if group["Group"] == line["name"]]
    elif line["request"] == "ListConfigResources":
        own = [it for it in answer["ConfigResources"] or [] if it["Name"] in (line["name"], BROKER_ID)]
        answer["ConfigResources"] = {str(it["Type"]): it["Name"] for it in own}
    elif line["request"] == "ShareFetch":
        # answers.go has decoded the records. A partition without news may be left out.
        answer["Partitions"] = [
            {**partition, "Records": None, "AcquiredRecords": None}
            for topic in answer.pop("Topics") or [] for partition in topic["Partitions"] or []
            if partition["ErrorCode"] or partition["AcquiredRecords"] or partition["Partition"] in line["acknowledged"]
        ]
    elif "epoch" in line:
        answer["EpochGrew"] = answer["MemberEpoch"] > max(line["epoch"], 0)
        # An empty assignment takes all partitions away, and a missing one changes nothing.
        answer["HasAssignment"] = answer["Assignment"] is not None


def fields(path: str, value: Any) -> Iterator[tuple[str, str]]:
    name = path.rpartition(".")[2]
    if name in IDS:
        yield path, "none" if value in ("", -1, [0] * 16) else "some"
    elif name in EPOCHS and value > 0:
        yield path, "positive"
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
        if name == "Partitions" and all(isinstance(item, int) for item in value):
            value = sorted(value)
        for key in ("Partition", "MemberID", "Key" if name == "Coordinators" else ""):
            if all(isinstance(item, dict) and key in item for item in value):
                value = sorted(value, key=lambda item, key=key: item[key])
        for index, item in enumerate(value):
            yield from fields(f"{path}.{index}", item)
    elif value is not None:
        yield path, json.dumps(value)
