"""Groups with `group.protocol=consumer` (KIP-848). Each case takes the name of a client, and also checks P25."""

from __future__ import annotations

import time

from harness import Broker, committed, configure_group, equal
from managing import command, listed, refused
from members import Members

PARTITIONS = 6


def test_a_join_moves_only_what_it_must(client: str) -> None:
    broker, members = started(client)
    members.join("a")
    members.settled(a=6)
    members.join("b")
    two = members.settled(a=3, b=3)
    sent = consume_round(broker, members)
    members.join("c")
    three = members.settled(a=2, b=2, c=2)
    sent += consume_round(broker, members)
    equal(sorted(members.told("revoked", "a") + members.told("revoked", "b")), sorted(two["b"] + three["c"]))

    (group,) = listed(broker, "kafka:g")
    equal((group["state"], group["assignor"], group["lag"]), ("Stable", "uniform", 0))
    equal({it["client"]: [f"t#{one['partition']}" for one in it["assigned"]] for it in group["members"]}, three)
    assert "uniform" in command(broker, "groups", "kafka:g")
    refused(broker, "GROUP_BUSY", "seek", "kafka:g", "start", "@t")
    refused(broker, "GROUP_BUSY", "groups", "kafka:g", "--delete", "--yes")

    members.leave("a")
    members.settled(b=3, c=3)
    sent += consume_round(broker, members)
    equal((len(members.told("revoked", "b")), members.told("revoked", "c")), (1, []))
    equal(members.values(), sorted(sent))


def test_with_the_high_epochs_of_copies(client: str) -> None:
    broker, members = started(client, flags=("--copy", "copy"))
    members.join("a")
    members.settled(a=6)
    members.join("b")
    members.settled(a=3, b=3)
    sent = consume_round(broker, members)
    equal(members.values(), sorted(sent))


def test_a_dead_member_stops_only_its_partitions(client: str) -> None:
    broker, members = started(client, session_ms=600_000)
    doomed = Members(broker, client)
    doomed.join("dead")
    doomed.settled(dead=6)
    members.join("a")
    members.settled(a=3)
    doomed.process.kill()
    # In the classic protocol, this rebalance would wait for the dead member.
    members.join("b")
    members.settled(a=2, b=1)
    publish(broker)
    members.until("the others consume", lambda: len(members.values()) == 3)
    members.settled(a=2, b=1)


def test_a_dead_member_is_evicted(client: str) -> None:
    broker, doomed = started(client, session_ms=6000)
    doomed.join("dead")
    consume_round(broker, doomed)
    doomed.process.kill()
    members = Members(broker, client)
    members.join("a")
    equal(consume_round(broker, members), members.values())


def test_range_keeps_equal_partitions_together(client: str) -> None:
    broker, members = started(client)
    broker.lines(f"CREATE @u partitions={PARTITIONS}")
    for name in "abc":
        members.join(name, "group.remote.assignor=range", subscription="^[tu]$")
    ranges = [[f"{topic}#{index}" for topic in "tu" for index in (first, first + 1)] for first in (0, 2, 4)]
    members.until("each has a range", lambda: sorted(members.settled(a=4, b=4, c=4).values()) == ranges)
    equal(listed(broker, "kafka:g")[0]["assignor"], "range")


def test_a_static_member_gets_its_partitions_back(client: str) -> None:
    broker, members = started(client)
    members.join("a", "group.instance.id=one")
    members.join("b", "group.instance.id=two")
    before = members.settled(a=3, b=3)
    assigned = members.told("assigned", "a")
    assert "instance" in members.refusal("twin", "group.instance.id=two").lower()
    members.leave("b")
    # Ten heartbeats, in which `a` must get nothing.
    time.sleep(1)
    members.join("back", "group.instance.id=two")
    equal(members.settled(a=3, back=3)["back"], before["b"])
    equal(consume_round(broker, members), members.values())
    equal(members.told("assigned", "a"), assigned)


def test_a_pattern_follows_the_topics(client: str) -> None:
    broker, members = started(client)
    for topic in ("log-1", "log-x", "blog-1"):
        broker.lines(f"CREATE @{topic}")
    members.join("a", subscription=r"^log-\d+$")
    equal(members.settled(a=1), {"a": ["log-1#0"]})
    broker.lines("CREATE @log-22 partitions=2")
    equal(members.settled(a=3), {"a": ["log-1#0", "log-22#0", "log-22#1"]})
    broker.lines("PUB @log-22#1 DURABLE new")
    members.until("the new topic is consumed", lambda: members.values() == ["new"])


def test_a_long_pattern_is_refused(client: str) -> None:
    _, members = started(client)
    assert "regular" in members.refusal("a", subscription="^t|" + "x" * 2048).lower()


def test_members_keep_their_partitions_through_a_kill(client: str) -> None:
    """P23."""
    broker, members = started(client)
    members.join("a")
    members.join("b")
    before = members.settled(a=3, b=3)
    sent = consume_round(broker, members)
    ids, events = {it["id"] for it in listed(broker, "kafka:g")[0]["members"]}, len(members.events)
    broker.kill()
    broker.start()
    sent += consume_round(broker, members)
    equal([it for it in members.events[events:] if it[0] != "consumed" and it[2:]], [])
    equal((members.settled(a=3, b=3), {it["id"] for it in listed(broker, "kafka:g")[0]["members"]}), (before, ids))
    members.join("c")
    members.settled(a=2, b=2, c=2)
    equal(members.values(), sorted(sent))


def test_an_empty_group_changes_its_protocol(client: str) -> None:
    broker, members = started(client)
    sent = []
    for name, protocol in [("a", "classic"), ("b", "consumer"), ("c", "classic")]:
        members.join(name, protocol=protocol)
        sent += consume_round(broker, members)
        equal(listed(broker, "kafka:g")[0]["assignor"] == "uniform", protocol == "consumer")
        members.leave(name)
    equal(members.values(), sorted(sent))


def test_a_group_with_members_keeps_its_protocol(client: str) -> None:
    broker, members = started(client)
    for protocol, other in [("consumer", "classic"), ("classic", "consumer")]:
        members.join(protocol, protocol=protocol)
        members.settled(**{protocol: 6})
        assert "group" in members.refusal(f"late-{other}", protocol=other).lower()
        consume_round(broker, members)
        equal(members.told("revoked", protocol), [])
        members.leave(protocol)


def test_transactions_copy_once_while_members_change(client: str) -> None:
    """P24."""
    broker, members = started(client)
    broker.lines("CREATE @copies")
    sent = []
    for name in "abc":
        members.join(name, f"transactional.id={name}")
        while not members.told("consumed", name):
            sent += consume_round(broker, members)
    sent += publish(broker)
    members.leave("a")
    sent += consume_round(broker, members)
    members.until("all copies can be read", lambda: set(broker.read("copies").values()) == set(sent))
    equal(sorted(broker.read("copies").values()), sorted(sent))


def started(client: str, session_ms: int = 45_000, flags: tuple[str, ...] = ()) -> tuple[Broker, Members]:
    broker = Broker(*flags)
    broker.lines(f"CREATE @t partitions={PARTITIONS}")
    configs = {"consumer.heartbeat.interval.ms": 100, "consumer.session.timeout.ms": session_ms}
    configure_group(broker.port, "g", configs)
    return broker, Members(broker, client)


def publish(broker: Broker) -> list[str]:
    """Adds a new value to each partition of `t`."""
    offset = len(broker.read("t#0"))
    values = [f"{index}:{offset}" for index in range(PARTITIONS)]
    for index, value in enumerate(values):
        broker.lines(f"PUB @t#{index} DURABLE {value}")
    return values


def consume_round(broker: Broker, members: Members) -> list[str]:
    """Publishes, and waits until the group has consumed and committed that."""
    values = publish(broker)
    ends = dict.fromkeys(range(PARTITIONS), len(broker.read("t#0")))
    members.until("all is consumed", lambda: set(values) <= set(members.values()))
    members.until("all is committed", lambda: committed(broker.port, "g", "t", PARTITIONS) == ends)
    return values
