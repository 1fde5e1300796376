"""The requests whose authorization acls.py compares. A visit sends them all to one broker, as one user.

The admin prepares what a request needs, so that it succeeds if it is allowed. After a request that changes something,
the admin looks at the effect, and then restores the state. So one difference causes no others in later visits.
"""

from __future__ import annotations

import random
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from harness import until
from relay import Connection, Fields, batch, credential

# The same names for each type of resource show if an ACL holds for another type. One is a prefix of another.
NAMES = ["ab", "abc", "b"]
MISSING, NEW, AUTOMATIC = "ab.missing", "ab.new", "b.automatic"
CONSUMER_GROUPS, SHARE_GROUPS = ["ab.consumer", "b.consumer"], ["ab.share", "b.share"]
TOPICS = [*NAMES, MISSING, NEW, AUTOMATIC]
GROUPS = [*NAMES, MISSING, *CONSUMER_GROUPS, *SHARE_GROUPS]
TRANSACTIONAL_IDS = [*NAMES, MISSING]

UNKNOWN_TOPIC, LEADER_NOT_AVAILABLE, INVALID_REQUEST, INVALID_RECORD_STATE = 3, 5, 42, 121
FETCH_SESSION_ID_NOT_FOUND, UNKNOWN_TOPIC_ID = 70, 100
TOPIC_DENIED, GROUP_DENIED, CLUSTER_DENIED, TRANSACTIONAL_ID_DENIED = 29, 30, 31, 53
DENIALS = {TOPIC_DENIED, GROUP_DENIED, CLUSTER_DENIED, TRANSACTIONAL_ID_DENIED}
# A leader or a coordinator is not ready, or the last transaction has not ended yet.
TRANSIENT = {6, 14, 15, 16, 51}
READ_BIT = 1 << 3
TOPIC_CONFIGS, BROKER_CONFIGS, GROUP_CONFIGS = 2, 4, 32
EVERY_ACL = {"ResourceType": "ANY", "ResourcePatternType": "ANY", "Operation": "ANY", "PermissionType": "ANY"}

# What tells the items of a list apart.
IDENTITIES = ["Topic", "Group", "GroupID", "TransactionalID", "Key", "ResourceName", "Name", "User", "Partition"]
# Of these fields the value is compared, and of the next only whether they are empty.
VALUES = {"AuthorizedOperations", "ClusterAuthorizedOperations"}
CONTENTS = {"Configs", "RecordBatches", "Members"}
# Each broker has its own.
UNCOMPARED = {"Brokers", "Nodes", "NodeEndpoints", "UnknownTags", "Assignment", "TargetAssignment", "ActiveProducers"}


class Outcome(NamedTuple):
    # The name of the request, and after a comma which of its uses this is.
    label: str
    request: str
    # By their paths in the response: error codes, authorized operations, and the items of lists.
    facts: dict[str, Any]


class FetchSession:
    """It lasts through all rounds, so a decision that a broker keeps from an earlier fetch would show."""

    def __init__(self, connection: Connection) -> None:
        self.connection, self.id, self.epoch = connection, 0, 0

    def fetch(self, side: Side) -> Fields:
        topics = side.partitions(NAMES, PartitionMaxBytes=200) if self.epoch == 0 else {}
        fields = {"MaxBytes": 1 << 20, "SessionID": self.id, "SessionEpoch": self.epoch, **topics}
        response = side.ask("Fetch", fields, self.connection)
        # Plimsoll ends the session when the user's ACLs change. A client then begins a new one.
        if response["ErrorCode"] == FETCH_SESSION_ID_NOT_FOUND and self.epoch != 0:
            self.id = self.epoch = 0
            return self.fetch(side)
        self.id, self.epoch = response["SessionID"], self.epoch + 1
        return response


class Side:
    """One of the two brokers."""

    def __init__(self, address: str, admin: Connection, is_kafka: bool) -> None:
        self.address, self.admin, self.is_kafka = address, admin, is_kafka
        self.users: dict[str, Connection] = {}
        self.sessions: dict[str, FetchSession] = {}
        # The versions that both brokers offer.
        self.versions: dict[str, range] = {}
        self.topic_ids: dict[str, list[int]] = {MISSING: [7] * 16}

    def ask(self, name: str, fields: Fields, user: Connection | None = None, version: int | None = None) -> Fields:
        deadline = time.monotonic() + 30
        while True:
            response = (user or self.admin).ask(name, fields, self.versions[name][-1] if version is None else version)
            if not TRANSIENT & error_codes(self.facts(response)) or time.monotonic() > deadline:
                return response
            time.sleep(0.005)

    def must(self, name: str, fields: Fields) -> Fields:
        response = self.ask(name, fields)
        assert error_codes(self.facts(response)) <= {0}, f"{self.address}: {name} {fields}: {response}"
        return response

    def settle(self) -> None:
        """Waits until Kafka has applied what its controller has answered. Plimsoll must not need this.

        Kafka applies changes in their order, first in one authorizer and then in the other: its broker and its
        controller have one each. So when a second change shows, both have everything before the first.
        """
        if not self.is_kafka:
            return
        marker = {"ResourceType": "GROUP", "ResourceName": "marker", "ResourcePatternType": "LITERAL",
                  "Principal": "User:marker", "Host": "*", "Operation": "READ", "PermissionType": "ALLOW"}
        for name, field, is_shown in [("CreateACLs", "Creations", True), ("DeleteACLs", "Filters", False)]:
            self.must(name, {field: [marker]})
            while bool(self.must("DescribeACLs", marker)["Resources"]) != is_shown:
                time.sleep(0.002)

    def populate(self) -> None:
        for topic in NAMES:
            self.must("CreateTopics", creation([topic]))
            self.await_topic(topic)
            self.must("Produce", {"Acks": -1, "TimeoutMillis": 30000, **self.partitions([topic], Records=batch())})
        # Kafka creates the topic of a coordinator when somebody first looks for it.
        for coordinator_type in (0, 1):
            self.must("FindCoordinator", {"CoordinatorType": coordinator_type, "CoordinatorKeys": NAMES})
        for name in NAMES:
            self.commit(name)
            self.must("InitProducerID", {"TransactionalID": name, "TransactionTimeoutMillis": 60000})
        for group in [*CONSUMER_GROUPS, *SHARE_GROUPS]:
            self.join(group, NAMES)
            self.must(*heartbeat(group, "admin", -1))

    def await_topic(self, topic: str) -> None:
        self.settle()
        until(f"{topic} is served", lambda: error_codes(
            self.facts(self.ask("ListOffsets", self.partitions([topic], by_id=False, Timestamp=-1)))) == {0})
        self.topic_ids[topic] = self.must("Metadata", {"Topics": [{"Topic": topic}]})["Topics"][0]["TopicID"]

    def commit(self, group: str) -> None:
        self.must("OffsetCommit", {"Group": group, **self.partitions(NAMES, Offset=0)})

    def join(self, group: str, topics: list[str]) -> None:
        """Makes the admin the member of a consumer group or a share group, with partitions of all these topics."""
        response = self.must(*heartbeat(group, "admin", 0, topics))
        deadline = time.monotonic() + 60
        while True:
            assignment = response["Assignment"] or {}
            if len(assignment.get("Topics") or assignment.get("TopicPartitions") or []) == len(topics):
                return
            assert time.monotonic() < deadline, f"{self.address}: {group} got no assignment: {response}"
            time.sleep(0.005)
            response = self.must(*heartbeat(group, "admin", response["MemberEpoch"]))

    def partitions(self, topics: list[str], by_id: bool = True, **partition: Any) -> Fields:
        """Partition 0 of each topic. The version of the request decides whether the name or the id is sent."""
        entries = []
        for topic in topics:
            entries.append({"Topic": topic, "Partitions": [partition]})
            if by_id:
                entries[-1]["TopicID"] = self.topic_ids[topic]
        return {"Topics": entries}

    def facts(self, response: Fields) -> dict[str, Any]:
        return dict(self.facts_below("", response))

    def facts_below(self, path: str, fields: Fields) -> Iterator[tuple[str, Any]]:
        for name, value in fields.items():
            if name.endswith("ErrorCode") or name in VALUES:
                yield f"{path}{name}", value
            elif name == "Offset" and "Metadata" in fields:
                yield f"{path}Committed", value
            elif name in CONTENTS:
                yield f"{path}Has{name}", bool(value)
            elif isinstance(value, list) and name not in UNCOMPARED:
                for item in value:
                    if isinstance(item, dict) and not is_internal(identity := self.identity(item)):
                        yield f"{path}{name}[{identity}]", "listed"
                        yield from self.facts_below(f"{path}{name}[{identity}].", item)

    def identity(self, item: Fields) -> str:
        for name in IDENTITIES:
            if item.get(name) not in (None, ""):
                return str(item[name])
        for topic, topic_id in self.topic_ids.items():
            if item.get("TopicID") == topic_id:
                return f"id of {topic}"
        return ""


class Visit:
    """With the same seed, both brokers get the same requests. So no draw may depend on a response."""

    def __init__(self, side: Side, user: str, seed: int) -> None:
        self.side, self.user, self.random = side, side.users[user], random.Random(seed)
        self.session = side.sessions[user]
        self.outcomes: list[Outcome] = []

    def run(self) -> list[Outcome]:
        for part in (self.metadata, self.records, self.classic_group, self.commits, self.transaction, self.topics,
                     self.automatic_topic, self.configs, self.consumer_group, self.share_group, self.cluster):
            part()
        return self.outcomes

    def ask(self, label: str, fields: Fields, oldest: int = 0, newest: int = 99) -> dict[str, Any]:
        """Returns the facts that are compared, so that the caller can apply an intended difference."""
        name = label.partition(",")[0]
        versions = [version for version in self.side.versions[name] if oldest <= version <= newest]
        version = self.random.choice([versions[-1], self.random.choice(versions)])
        facts = self.side.facts(self.side.ask(name, fields, self.user, version))
        self.outcomes.append(Outcome(label, f"version {version} {fields}", facts))
        return facts

    def effect(self, name: str, fields: Fields) -> None:
        """The admin's request shows whether the user's last one has changed something."""
        label = f"effect of {self.outcomes[-1].label}"
        self.outcomes.append(Outcome(label, f"{name} {fields}", self.side.facts(self.side.ask(name, fields))))

    def may_describe(self, topic: str) -> bool:
        response = self.side.ask("Metadata", {"Topics": [{"Topic": topic}]}, self.user)
        return TOPIC_DENIED not in error_codes(self.side.facts(response))

    def hidden_ids_are_denied(self, facts: dict[str, Any]) -> None:
        """Intended: Plimsoll does not tell that an id exists if the user may not describe its topic."""
        for path, value in facts.items():
            for topic in [*NAMES, NEW]:
                if value == UNKNOWN_TOPIC_ID and f"[id of {topic}]" in path and not self.may_describe(topic):
                    facts[path] = TOPIC_DENIED

    def some(self, names: list[str]) -> list[str]:
        return self.random.sample(names, self.random.randint(1, len(names)))

    def some_topics(self) -> list[str]:
        return self.some([*NAMES, MISSING])

    def metadata(self) -> None:
        operations = {"IncludeClusterAuthorizedOperations": True, "IncludeTopicAuthorizedOperations": True}
        named = [{"Topic": topic} for topic in [*NAMES, MISSING]]
        self.ask("Metadata, by name", {"Topics": named, **operations}, oldest=4)
        self.ask("Metadata, with the cluster's operations", {"Topics": named, **operations}, oldest=8, newest=10)
        self.ask("Metadata, all", {"Topics": None, **operations}, oldest=1)
        ids = [{"TopicID": self.side.topic_ids[topic]} for topic in [*self.some(NAMES), MISSING]]
        self.hidden_ids_are_denied(self.ask("Metadata, by id", {"Topics": ids, **operations}, oldest=12))
        for label, coordinator_type, keys in [("group", 0, GROUPS), ("transaction", 1, TRANSACTIONAL_IDS)]:
            fields = {"CoordinatorType": coordinator_type, "CoordinatorKey": self.random.choice(keys)}
            self.ask(f"FindCoordinator, {label}", {**fields, "CoordinatorKeys": keys}, oldest=1)

    def records(self) -> None:
        side, acks = self.side, {"Acks": -1, "TimeoutMillis": 30000}
        self.ask("Produce", {**acks, **side.partitions(self.some_topics(), Records=batch())}, oldest=3)
        self.ask("InitProducerID, without an id", {})
        records = batch(side.must("InitProducerID", {})["ProducerID"], 0)
        self.ask("Produce, idempotent", {**acks, **side.partitions(self.some(NAMES), Records=records)}, oldest=3)
        fetch = {"MaxBytes": 1 << 20, "SessionEpoch": -1}
        self.ask("Fetch, by name", {**fetch, **side.partitions(self.some_topics(), PartitionMaxBytes=200)}, 4, 12)
        by_id = {**fetch, **side.partitions([*self.some(NAMES), MISSING], PartitionMaxBytes=200)}
        self.hidden_ids_are_denied(self.ask("Fetch, by id", by_id, oldest=13))
        self.outcomes.append(Outcome("Fetch, in a session", "", side.facts(self.session.fetch(side))))
        self.hidden_ids_are_denied(self.outcomes[-1].facts)
        self.ask("ListOffsets", side.partitions(self.some_topics(), by_id=False, Timestamp=-1), oldest=1)
        self.ask("OffsetForLeaderEpoch", {"ReplicaID": -1, **side.partitions(self.some_topics(), by_id=False)})
        self.ask("DeleteRecords", side.partitions(self.some_topics(), by_id=False, Offset=0))
        self.ask("DescribeProducers", {"Topics": indexes(self.some_topics())})

    def classic_group(self) -> None:
        side, group = self.side, self.random.choice(NAMES)
        join = {"Group": group, "SessionTimeoutMillis": 60000, "RebalanceTimeoutMillis": 60000,
                "ProtocolType": "test", "Protocols": [{"Name": "p", "Metadata": b"m"}]}
        join["MemberID"] = side.ask("JoinGroup", join)["MemberID"]
        member = {"Group": group, "MemberID": join["MemberID"]}
        current = {**member, "Generation": side.must("JoinGroup", join)["Generation"]}
        self.ask("JoinGroup", join)
        assignment = [{"MemberID": join["MemberID"], "MemberAssignment": b"a"}]
        sync = {**current, "ProtocolType": "test", "Protocol": "p", "GroupAssignment": assignment}
        self.ask("SyncGroup", sync)
        side.must("SyncGroup", sync)
        self.ask("Heartbeat", current)
        self.ask("OffsetCommit, as a member", {**current, **side.partitions(self.some_topics(), Offset=0)})
        self.ask("DescribeGroups", {"Groups": [*NAMES, MISSING], "IncludeAuthorizedOperations": True})
        self.ask("ListGroups", {})
        leave = {**member, "Members": [{"MemberID": join["MemberID"]}]}
        keep_only_denial(self.ask("LeaveGroup", leave))
        self.effect("DescribeGroups", {"Groups": [group]})
        side.ask("LeaveGroup", leave)

    def commits(self) -> None:
        side, group = self.side, self.random.choice(NAMES)
        everything = {"Group": group, "Topics": None, "Groups": [{"Group": group, "Topics": None}]}
        self.ask("OffsetCommit", {"Group": group, **side.partitions(self.some_topics(), Offset=1)})
        self.effect("OffsetFetch", everything)
        topics = indexes(self.some_topics())
        with_ids = [{**topic, "TopicID": side.topic_ids[topic["Topic"]]} for topic in topics]
        groups = [{"Group": name, "Topics": with_ids} for name in self.some(NAMES)]
        self.ask("OffsetFetch", {"Group": group, "Topics": topics, "Groups": groups})
        self.ask("OffsetFetch, all", everything, oldest=2)
        self.ask("OffsetDelete", {"Group": group, **side.partitions(self.some(NAMES[1:] + [MISSING]), by_id=False)})
        self.effect("OffsetFetch", everything)
        self.ask("DeleteGroups", {"Groups": [group, MISSING]})
        self.effect("OffsetFetch", everything)
        side.commit(group)

    def transaction(self) -> None:
        side, name, group = self.side, self.random.choice(NAMES), self.random.choice(NAMES)
        initialize = {"TransactionalID": name, "TransactionTimeoutMillis": 60000}

        def new_producer() -> Fields:
            """Within one epoch, the admin can't come after the user: Plimsoll closes a producer's older connection."""
            response = side.must("InitProducerID", initialize)
            return {"TransactionalID": name, **{field: response[field] for field in ("ProducerID", "ProducerEpoch")}}

        self.ask("InitProducerID, with an id", initialize)
        self.ask("AddPartitionsToTxn", {**new_producer(), "Topics": indexes(self.some_topics())})
        self.effect("DescribeTransactions", {"TransactionalIDs": [name]})
        producer = new_producer()
        producer_id, epoch = producer["ProducerID"], producer["ProducerEpoch"]
        side.must("AddPartitionsToTxn", {**producer, "Topics": indexes(NAMES)})
        side.must("AddOffsetsToTxn", {**producer, "Group": group})
        records = side.partitions(self.some(NAMES), Records=batch(producer_id, epoch, is_transactional=True))
        self.ask("Produce, transactional", {"TransactionID": name, "Acks": -1, "TimeoutMillis": 30000, **records}, 3)
        self.ask("AddOffsetsToTxn", {**producer, "Group": group})
        self.ask("TxnOffsetCommit", {**producer, "Group": group, **side.partitions(self.some_topics(), Offset=0)})
        self.ask("DescribeTransactions", {"TransactionalIDs": TRANSACTIONAL_IDS})
        self.ask("ListTransactions", {})
        marker = {"ProducerID": producer_id, "ProducerEpoch": epoch, "Topics": indexes(self.some(NAMES))}
        self.ask("WriteTxnMarkers", {"Markers": [marker]})
        self.ask("EndTxn", {**producer, "Commit": self.random.choice([False, True])})
        # This ends the transaction if it is still open, and waits until Kafka has written the markers.
        new_producer()

    def topics(self) -> None:
        side = self.side
        self.ask("CreateTopics, only checks", {**creation(self.some_topics()), "ValidateOnly": True})
        grown = [{"Topic": topic, "Count": 2} for topic in self.some_topics()]
        self.ask("CreatePartitions", {"Topics": grown, "ValidateOnly": True, "TimeoutMillis": 30000})
        facts = self.ask("DeleteTopics, missing", deletion(MISSING))
        # Intended: Plimsoll checks Delete before it looks for the topic, and Kafka afterwards. Nothing is deleted.
        if self.may_describe(MISSING) and facts[f"Topics[{MISSING}].ErrorCode"] == TOPIC_DENIED:
            facts[f"Topics[{MISSING}].ErrorCode"] = UNKNOWN_TOPIC
        self.ask("CreateTopics", creation([NEW]))
        self.effect("CreateTopics", creation([NEW]))
        side.await_topic(NEW)
        if self.random.choice([False, True]):
            self.ask("DeleteTopics", deletion(NEW))
        else:
            by_id = {"Topics": [{"TopicID": side.topic_ids[NEW]}], "TimeoutMillis": 30000}
            self.hidden_ids_are_denied(self.ask("DeleteTopics", by_id, oldest=6))
        self.effect("DeleteTopics", deletion(NEW))

    def automatic_topic(self) -> None:
        side, topics = self.side, {"Topics": [{"Topic": AUTOMATIC}]}
        may_describe = self.may_describe(AUTOMATIC)
        facts = self.ask("Metadata, creating", {**topics, "AllowAutoTopicCreation": True})
        code = facts[f"Topics[{AUTOMATIC}].ErrorCode"]
        # Intended: Kafka creates the topic after its response, and names the reason if the user may not create it.
        if side.is_kafka and code in (UNKNOWN_TOPIC, LEADER_NOT_AVAILABLE):
            side.await_topic(AUTOMATIC)
            code = 0
        elif side.is_kafka and may_describe:
            code = UNKNOWN_TOPIC
        facts.clear()
        facts["ErrorCode"] = code
        self.effect("DeleteTopics", deletion(AUTOMATIC))
        side.settle()

    def configs(self) -> None:
        for label, resource_type, names, config, value in [
            ("topic", TOPIC_CONFIGS, self.some_topics(), "retention.ms", "-1"),
            ("group", GROUP_CONFIGS, self.some(GROUPS), "consumer.session.timeout.ms", "50000"),
            ("broker", BROKER_CONFIGS, ["1"], "log.retention.ms", "-1"),
        ]:
            resources = [{"ResourceType": resource_type, "ResourceName": name} for name in names]
            self.ask(f"DescribeConfigs, {label}", {"Resources": [{**it, "ConfigNames": [config]} for it in resources]})
            changes = [{**resource, "Configs": [{"Name": config, "Value": value}]} for resource in resources]
            for name in ("AlterConfigs", "IncrementalAlterConfigs"):
                facts = self.ask(f"{name}, {label}", {"Resources": changes, "ValidateOnly": label != "topic"})
                if label == "broker":
                    self.refused_if_allowed(facts)
        self.ask("ListConfigResources", {"ResourceTypes": [TOPIC_CONFIGS]}, oldest=1)

    def refused_if_allowed(self, facts: dict[str, Any]) -> None:
        """Intended: nobody can change Plimsoll's quotas or the configs of its broker."""
        for path, value in facts.items():
            if self.side.is_kafka and path.endswith("].ErrorCode") and value == 0:
                facts[path] = INVALID_REQUEST

    def consumer_group(self) -> None:
        group = self.random.choice(CONSUMER_GROUPS)
        self.side.join(group, self.some(NAMES))
        self.ask("ConsumerGroupDescribe", {"Groups": [group, MISSING], "IncludeAuthorizedOperations": True})
        self.side.must(*heartbeat(group, "admin", -1))
        self.subscribe(group)

    def subscribe(self, group: str) -> None:
        side, topics = self.side, self.some(NAMES)
        facts = self.ask(*heartbeat(group, "user", 0, topics))
        # Intended: a member needs Read for its topics, where Kafka is content with Describe.
        if side.is_kafka and facts["ErrorCode"] == 0:
            request = {"Topics": [{"Topic": topic} for topic in topics], "IncludeTopicAuthorizedOperations": True}
            for topic in side.ask("Metadata", request, self.user)["Topics"]:
                if not topic["AuthorizedOperations"] & READ_BIT:
                    facts["ErrorCode"] = TOPIC_DENIED
        side.ask(*heartbeat(group, "user", -1), self.user)

    def share_group(self) -> None:
        side, group, topics = self.side, self.random.choice(SHARE_GROUPS), self.some(NAMES)
        side.join(group, topics)
        self.ask("ShareGroupDescribe", {"GroupIDs": [group, MISSING], "IncludeAuthorizedOperations": True})
        # No record is delivered: the group starts at the end. So an allowed acknowledgement is an invalid one.
        batches = [{"FirstOffset": 1 << 30, "LastOffset": 1 << 30, "AcknowledgeTypes": [1]}]
        member = {"GroupID": group, "MemberID": "admin"}
        fetched, acknowledged = [], []
        for topic in topics:
            fetched.append({"TopicID": side.topic_ids[topic], "Partitions": [{}]})
            acknowledged.append({"TopicID": side.topic_ids[topic], "Partitions": [{"AcknowledgementBatches": batches}]})
        facts = self.ask("ShareFetch", {**member, "Topics": fetched, "MaxRecords": 1, "BatchSize": 1, "MaxBytes": 1})
        keep_only_errors(facts)
        facts = self.ask("ShareAcknowledge", {**member, "ShareSessionEpoch": 1, "Topics": acknowledged})
        for path, value in facts.items():
            # differences.py has this one: Kafka has several errors for an offset that the member does not hold.
            if side.is_kafka and value == INVALID_REQUEST:
                facts[path] = INVALID_RECORD_STATE
        side.ask("ShareAcknowledge", {**member, "ShareSessionEpoch": -1}, self.user)
        side.must(*heartbeat(group, "admin", -1))
        self.subscribe(group)

        everything = {"Groups": [{"GroupID": group, "Topics": None}]}
        self.ask("DescribeShareGroupOffsets", {"Groups": [{"GroupID": group, "Topics": indexes(self.some(NAMES))}]})
        self.ask("DescribeShareGroupOffsets, all", everything)
        self.ask("AlterShareGroupOffsets", {"GroupID": group, **side.partitions(self.some_topics(), by_id=False)})
        deleted = [{"Topic": topic} for topic in self.some(NAMES[1:])]
        self.ask("DeleteShareGroupOffsets", {"GroupID": group, "Topics": deleted})
        self.effect("DescribeShareGroupOffsets", everything)
        side.must("AlterShareGroupOffsets", {"GroupID": group, **side.partitions(NAMES, by_id=False)})

    def cluster(self) -> None:
        topics, timeout = self.some(NAMES), {"TimeoutMillis": 30000}
        self.ask("DescribeCluster", {"IncludeClusterAuthorizedOperations": True})
        self.ask("DescribeLogDirs", {"Topics": indexes(topics)})
        self.ask("DescribeQuorum", {"Topics": [{"Topic": "__cluster_metadata", "Partitions": [{}]}]})
        self.ask("DescribeClientQuotas", {})
        quota = {"Entity": [{"Type": "client-id", "Name": "c"}], "Ops": [{"Key": "producer_byte_rate", "Value": 1000}]}
        self.refused_if_allowed(self.ask("AlterClientQuotas", {"Entries": [quota], "ValidateOnly": True}))
        self.ask("ElectLeaders", {"Topics": indexes(topics), **timeout})
        self.ask("AlterPartitionAssignments", {**self.side.partitions(topics, by_id=False, Replicas=[1]), **timeout})
        self.ask("ListPartitionReassignments", {"Topics": None, **timeout})
        self.ask("DescribeACLs", EVERY_ACL)
        acl = {"ResourceType": "TOPIC", "ResourceName": "*", "ResourcePatternType": "LITERAL",
               "Principal": "User:other", "Host": "*", "Operation": "ALL", "PermissionType": "ALLOW"}
        self.ask("CreateACLs", {"Creations": [acl]})
        self.ask("DeleteACLs", {"Filters": [acl]})
        users = [{"Name": name} for name in self.side.users]
        keep_only_denial(self.ask("DescribeUserSCRAMCredentials", {"Users": users}))
        self.ask("AlterUserSCRAMCredentials", {"Upsertions": [credential("other", "secret")]})


def heartbeat(group: str, member: str, epoch: int, topics: list[str] | None = None) -> tuple[str, Fields]:
    """A member joins with the epoch 0, and leaves with -1."""
    fields = {"MemberID": member, "MemberEpoch": epoch, "SubscribedTopicNames": topics}
    if group in SHARE_GROUPS:
        return "ShareGroupHeartbeat", {"GroupID": group, **fields}
    joining = {"RebalanceTimeoutMillis": 60000, "Topics": []} if epoch == 0 else {}
    return "ConsumerGroupHeartbeat", {"Group": group, **fields, **joining}


def creation(topics: list[str]) -> Fields:
    entries = [{"Topic": topic, "NumPartitions": 1, "ReplicationFactor": 1} for topic in topics]
    return {"Topics": entries, "TimeoutMillis": 30000}


def deletion(topic: str) -> Fields:
    return {"TopicNames": [topic], "Topics": [{"Topic": topic}], "TimeoutMillis": 30000}


def indexes(topics: list[str]) -> list[Fields]:
    return [{"Topic": topic, "Partitions": [0]} for topic in topics]


def error_codes(facts: dict[str, Any]) -> set[int]:
    return {value for path, value in facts.items() if path.endswith("ErrorCode")}


def keep_only_errors(facts: dict[str, Any]) -> None:
    """For a response that may leave out a partition without news."""
    for path, value in list(facts.items()):
        if path != "ErrorCode" and value in (0, "listed"):
            del facts[path]


def keep_only_denial(facts: dict[str, Any]) -> None:
    """If the whole request is denied, clients ignore its entries, and the brokers list different ones."""
    if facts["ErrorCode"] in DENIALS:
        for path in facts.keys() - {"ErrorCode"}:
            del facts[path]


def is_internal(name: str) -> bool:
    """The topics that only one of the brokers has."""
    return name.startswith("__") and name != "__cluster_metadata" or name == "default" or name.endswith(".dead")
