"""Kafka's commands on groups of the consumer protocol and on share groups."""

from __future__ import annotations

import os
import re
import subprocess

from consumer_protocol import consume_round, started
from harness import Broker, committed, equal, until
from share_consumer import ShareConsumer
from share_groups import count, publish, queue, rows, settings, with_queue
from tools import tool

CLIENT = "confluent-kafka"
RESET = "share-groups --reset-offsets --group g --topic t --execute"


def test_consumer_groups() -> None:
    broker, members = started(CLIENT)
    members.join("a")
    consume_round(broker, members)
    describe = "consumer-groups --describe --group g"
    equal(table(broker, "groups --list"), [["Consumer", "consumer"]])
    equal(table(broker, "consumer-groups --list --type consumer --state stable"), [["Consumer", "Stable"]])
    equal(table(broker, "consumer-groups --list --type classic"), [])
    equal(table(broker, f"{describe} --state")[0][-3:], ["uniform", "Stable", "1"])
    # Once as the current assignment, and once as the target.
    equal(table(broker, f"{describe} --members --verbose")[0].count("t:0,1,2,3,4,5"), 2)
    equal([row[2:5] + row[-1:] for row in table(broker, describe)], [["1", "1", "0", "a"]] * 6)
    assert "GroupNotEmpty" in tool(broker, "consumer-groups --delete --group g", status=None)
    members.leave("a")
    tool(broker, "consumer-groups --reset-offsets --group g --topic t --to-earliest --execute")
    equal(committed(broker.port, "g", "t", 1), {0: 0})
    tool(broker, "consumer-groups --delete --group g")
    equal(table(broker, "groups --list"), [])


def test_configs() -> None:
    def described(flags: str) -> list[str]:
        return re.findall(r"^ +(\S+) sensitive", tool(broker, f"configs --describe {flags}"), re.M)

    broker, alter = Broker(), "configs --group g --alter"
    broker.lines("CREATE @t")
    publish(broker, "a")
    configs = ["share.auto.offset.reset=earliest", "share.record.lock.duration.ms=50000"]
    tool(broker, f"{alter} --add-config {','.join(configs)}")
    broker.kill()
    broker.start()
    equal(described("--entity-type groups"), configs)
    equal(tool(broker, "console-share-consumer --topic t --group g --max-messages 1").split(), ["a"])
    equal((settings(broker)["lease"], count(broker, "confirmed")), ("50s", 1))
    tool(broker, f"{alter} --add-config share.delivery.count.limit=3 --delete-config share.record.lock.duration.ms")
    equal((settings(broker)["lease"], settings(broker)["max-deliveries"]), ("30s", "3"))
    for name in ("no.such", "share.auto.offset.reset"):
        assert name in tool(broker, f"{alter} --add-config {name}=1", status=1)
    assert {configs[0], "share.session.timeout.ms=45000"} <= set(described("--group g --all"))


def test_share_groups_are_listed_and_described() -> None:
    broker, consumer = after_work("a", "b")
    queue(broker, "create native")
    queue(broker, "pause g")
    publish(broker, "c")
    describe = "share-groups --describe --group g"
    equal(table(broker, "groups --list"), [["Share", "share"]])
    equal(tool(broker, "share-groups --list").split(), ["g"])
    equal(tool(broker, "consumer-groups --list").split(), [])
    equal(table(broker, describe), [["t", "0", "2", "1"]])
    equal(table(broker, f"{describe} --state")[0][-2:], ["Stable", "1"])
    equal([row[-1] for row in table(broker, f"{describe} --members")], ["t:0"])
    consumer.close()
    broker.kill()
    broker.start()
    equal(table(broker, "share-groups --list --state"), [["Empty"]])


def test_a_reset_keeps_settings_and_cancellations() -> None:
    broker, consumer = after_work("a", "b")
    queue(broker, "alter g --lease 1h --retry 7s --order key")
    before = settings(broker)
    assert "not empty" in tool(broker, f"{RESET} --to-earliest", status=None)
    equal(count(broker, "confirmed"), 2)
    consumer.close()
    publish(broker, "cancelled", "c")
    queue(broker, "cancel g 2")
    tool(broker, f"{RESET} --to-earliest")
    broker.kill()
    broker.start()
    consumer = ShareConsumer.start(broker, CLIENT)
    equal(consumer.work(3), [("a", 1), ("b", 1), ("c", 1)])
    consumer.close()
    tool(broker, f"{RESET} --to-datetime 2020-01-01T00:00:00.000")
    equal(count(broker, "confirmed"), 0)
    publish(broker, "tomorrow", "--delay=1d")
    tool(broker, f"{RESET} --to-latest")
    equal((count(broker, "confirmed"), count(broker, "scheduled"), settings(broker)), (5, 0, before))


def test_a_worker_of_another_protocol_prevents_a_reset() -> None:
    broker, consumer = after_work("a")
    consumer.close()
    worker = [os.environ["PLIMSOLL_BIN"], "queue", "work", "g", "@t", "--exec", "sleep 600"]
    subprocess.Popen([*worker, "--address", broker.address])
    publish(broker, "b")
    until("the worker has the job", lambda: count(broker, "reserved"))
    assert "consumers" in tool(broker, f"{RESET} --to-earliest", status=None)
    equal((count(broker, "confirmed"), count(broker, "reserved")), (1, 1))


def test_deleting_a_share_group_deletes_its_queue() -> None:
    broker, consumer = after_work("a")
    assert "empty" in tool(broker, "share-groups --delete --group g", status=None).lower()
    equal(len(rows(broker, "list")), 1)
    consumer.close()
    tool(broker, "share-groups --delete-offsets --group g --topic t")
    equal(rows(broker, "list"), [])
    tool(broker, f"{RESET} --to-earliest")
    equal(count(broker, "ready"), 1)
    tool(broker, "share-groups --delete --group g")
    broker.kill()
    broker.start()
    equal((rows(broker, "list"), table(broker, "groups --list"), broker.read("t")), ([], [], {0: "a"}))


def after_work(*values: str) -> tuple[Broker, ShareConsumer]:
    """The consumer has accepted these jobs, and is still a member."""
    broker = with_queue()
    publish(broker, *values)
    consumer = ShareConsumer.start(broker, CLIENT)
    consumer.work(len(values))
    return broker, consumer


def table(broker: Broker, command: str) -> list[list[str]]:
    """The rows of the group `g`, without its name."""
    return [line.split()[1:] for line in tool(broker, command).splitlines() if line.startswith("g ")]
