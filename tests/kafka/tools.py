"""The commands that come with Kafka."""

from __future__ import annotations

import re
import subprocess

import packages
from harness import Broker, committed, equal

CLASSES = {
    "topics": "org.apache.kafka.tools.TopicCommand",
    "consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "share-groups": "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
    "groups": "org.apache.kafka.tools.GroupsCommand",
    "configs": "org.apache.kafka.tools.ConfigCommand",
    "get-offsets": "org.apache.kafka.tools.GetOffsetShell",
    "console-producer": "org.apache.kafka.tools.ConsoleProducer",
    "console-consumer": "org.apache.kafka.tools.consumer.ConsoleConsumer",
    "console-share-consumer": "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
    "log-dirs": "org.apache.kafka.tools.LogDirsCommand",
    "transactions": "org.apache.kafka.tools.TransactionsCommand",
    "acls": "org.apache.kafka.tools.AclCommand",
    "broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
    "client-metrics": "org.apache.kafka.tools.ClientMetricsCommand",
    "cluster": "org.apache.kafka.tools.ClusterTool",
    "delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
    "features": "org.apache.kafka.tools.FeatureCommand",
    "leader-election": "org.apache.kafka.tools.LeaderElectionCommand",
    "metadata-quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
    "reassign-partitions": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
}


def test_topics() -> None:
    broker = Broker()
    tool(broker, "topics --create --topic t --partitions 2 --replication-factor 3 --config retention.ms=3600000")
    assert "already exists" in tool(broker, "topics --create --topic t", status=1)
    tool(broker, "topics --alter --topic t --partitions 3")
    described = tool(broker, "topics --describe --topic t")
    assert "PartitionCount: 3" in described and "retention.ms=3600000" in described, described
    equal(re.findall(r"Partition: (\d+)", described), ["0", "1", "2"])
    sizes = tool(broker, "log-dirs --describe --topic-list t")
    equal(sorted(re.findall(r'"partition":"(t-\d)"', sizes)), ["t-0", "t-1", "t-2"])
    tool(broker, "topics --delete --topic t")
    equal(tool(broker, "topics --list --exclude-internal").split(), ["default"])


def test_configs() -> None:
    broker = Broker()
    broker.lines("CREATE @t retain-bytes=100000000")
    tool(broker, "configs --topic t --alter --add-config retention.ms=5000,cleanup.policy=[compact,delete] --delete-config retention.bytes")
    equal(re.findall(r"^ +(\S+) sensitive", tool(broker, "configs --topic t --describe"), re.M),
          ["cleanup.policy=compact,delete", "retention.ms=5000"])
    assert "SETTING retain-ms 5000 topic" in broker.lines("SETTINGS @t")
    assert "no.such" in tool(broker, "configs --topic t --alter --add-config no.such=1", status=1)


def test_groups_and_offsets() -> None:
    broker = Broker()

    def commit_end_and_lag() -> list[list[str]]:
        return [line.split()[3:6] for line in tool(broker, "consumer-groups --describe --group g").splitlines() if line.startswith("g ")]

    tool(broker, "console-producer --topic t", stdin="a\nb\nc\nd\ne\n")
    equal(tool(broker, "console-consumer --topic t --group g --from-beginning --max-messages 3").split(), ["a", "b", "c"])
    equal(tool(broker, "consumer-groups --list").split(), ["g"])
    equal(commit_end_and_lag(), [["3", "5", "2"]])
    tool(broker, "consumer-groups --group g --topic t --reset-offsets --to-datetime 2020-01-01T00:00:00.000 --execute")
    equal(committed(broker.port, "g", "t", 1), {0: 0})
    tool(broker, "consumer-groups --group g --topic t --reset-offsets --shift-by 4 --execute")
    equal(tool(broker, "console-consumer --topic t --group g --max-messages 1").split(), ["e"])
    broker.lines("PURGE @t 2")
    equal(tool(broker, "get-offsets --topic t").split(), ["t:0:5"])
    equal(tool(broker, "get-offsets --topic t --time earliest").split(), ["t:0:2"])
    tool(broker, "consumer-groups --delete-offsets --group g --topic t")
    equal(committed(broker.port, "g", "t", 1), {0: -1})


def tool(broker: Broker, command: str, stdin: str = "", status: int | None = 0) -> str:
    """Returns the output, and after a failure the errors too. `None` is a failure with any status."""
    name, *arguments = command.split()
    ended = subprocess.run(packages.java(CLASSES[name], "--bootstrap-server", broker.address, *arguments),
                           input=stdin, capture_output=True, text=True, timeout=120)
    print(f"$ {command}\n{ended.stdout}{ended.stderr}")
    assert status in (None, ended.returncode), f"the status is {ended.returncode}"
    return ended.stdout + (ended.stderr if status != 0 else "")
