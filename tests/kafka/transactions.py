"""Transactions of confluent-kafka, and what an operator sees of them and can do to them."""

from __future__ import annotations

import json
import re
import signal
import subprocess
import sys
from pathlib import Path

import packages
from confluent_kafka import Consumer, Producer, TopicPartition
from features import WAIT, Settings, at, error_of, read, send
from harness import Broker, committed, equal, plimsoll, until
from managing import command, exchange, metric, refused
from tools import tool


def test_a_transaction_stays_open_through_a_kill() -> None:
    broker = Broker()
    producer = begun(broker, "shop", b"aborted")
    producer.abort_transaction(WAIT)
    producer.begin_transaction()
    equal(send(producer, "t", [{"value": b"committed"}]), [2])
    group = Consumer(at(broker, {"group.id": "g"})).consumer_group_metadata()
    producer.send_offsets_to_transaction([TopicPartition("t", 0, 1)], group, WAIT)
    broker.lines("PUB @t DURABLE plain")
    broker.kill()
    broker.start()
    equal(values(broker, "read_uncommitted"), [b"aborted", b"committed", b"plain"])
    equal((values(broker, "read_committed"), broker.read("t"), committed(broker.port, "g", "t", 1)), ([], {}, {0: -1}))
    producer.commit_transaction(WAIT)
    equal(values(broker, "read_committed"), [b"committed", b"plain"])
    equal((broker.read("t"), committed(broker.port, "g", "t", 1)), ({2: "committed", 3: "plain"}, {0: 1}))


def test_a_batch_with_the_sequence_of_an_aborted_one_is_not_lost() -> None:
    broker = Broker()
    hasty = {"socket.timeout.ms": 1000, "retry.backoff.ms": 5000, "retry.backoff.max.ms": 5000}
    producer = begun(broker, "shop", b"answered", hasty)
    broker.process.send_signal(signal.SIGSTOP)
    producer.produce("t", b"unanswered", partition=0)
    equal(producer.flush(3), 1)
    broker.process.send_signal(signal.SIGCONT)
    until("the batch is stored", lambda: b"unanswered" in values(broker, "read_uncommitted"))
    producer.abort_transaction(WAIT)

    producer.begin_transaction()
    producer.produce("t", b"order", partition=0)
    assert error_of(lambda: producer.commit_transaction(WAIT)).txn_requires_abort()
    producer.abort_transaction(WAIT)
    producer.begin_transaction()
    producer.produce("t", b"order", partition=0)
    producer.commit_transaction(WAIT)
    equal(values(broker, "read_committed"), [b"order"])


def test_a_successor_and_a_timeout_fence_a_producer() -> None:
    broker = Broker()
    old = begun(broker, "shop", b"old")
    new = begun(broker, "shop", b"new")
    assert_fenced(old)
    slow = begun(broker, "slow", b"slow", {"transaction.timeout.ms": 5000})
    new.commit_transaction(WAIT)
    until("it has timed out", lambda: metric(broker, "kafka_transactions_timed_out_total") == 1)
    assert_fenced(slow)
    equal(values(broker, "read_committed"), [b"new"])


def test_an_operator_sees_and_aborts_a_transaction() -> None:
    broker, name = Broker("--partitions", "2"), "@shop 1%\x1b"
    broker.lines("CREATE @t")
    broker.lines("PUB @t#0 DURABLE before")
    producer = begun(broker, name, b"open")
    broker.lines("PUB @t#0 DURABLE after")

    (listed,) = json.loads(command(broker, "transactions", "--json"))
    equal((listed["id"], listed["state"], listed["timeout_ms"]), (name, "open", 60_000))
    equal(listed["partitions"], [{"topic": "t", "partition": 0, "first_offset": 1}])
    equal(command(broker, "transactions", name).splitlines()[-1].split(), ["t", "0", "1"])
    logs = json.loads(command(broker, "status", "@t", "--json"))
    equal([[(it["id"], it["first_offset"]) for it in log["open_transactions"]] for log in logs], [[(name, 1)], []])
    table = command(broker, "status")
    assert re.search(r"^t .* @shop 1%\\u\{1b\} \(\d+m?s\)$", table, re.M), table

    assert "no open transaction has the id list" in command(broker, "transactions", "list")
    refused(broker, "confirm with --yes", "transactions", name, "--abort")
    refused(broker, "no open transaction", "transactions", name, "--abort", "--yes", f"--serial={listed['serial'] + 1}")
    refused(broker, "no open transaction", "transactions", "other", "--abort", "--yes")
    equal(broker.read("t#0"), {0: "before"})
    command(broker, "transactions", name, "--abort", "--yes", f"--serial={listed['serial']}")
    equal(broker.read("t#0"), {0: "before", 2: "after"})
    assert "transaction" not in command(broker, "status")
    assert_fenced(producer)
    until("the abort is audited", lambda: "AUDIT action=KAFKAABORT" in Path("broker.log").read_text())


def test_seeing_and_aborting_a_transaction_need_rights() -> None:
    users = {"shop": ["--publish=t", "--transact=shop"], "reader": ["--manage=t"], "monitor": ["--observe=*"],
             "admin": ["--manage=*"]}
    for user, rights in users.items():
        plimsoll("user", "add", user, "--users", "users", *rights, stdin="correct horse\n")
    broker = Broker("--users", "users")
    broker.lines("CREATE @t")
    producer = begun(broker, "shop", b"open", {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
                                               "sasl.username": "shop", "sasl.password": "correct horse"})
    for user, request, expected in [
        ("reader", "KAFKATXNS", "END 0"),
        ("reader", "KAFKATXNS shop", "ERR DENIED"),
        ("reader", "KAFKAABORT shop", "ERR DENIED"),
        ("monitor", "KAFKATXNS", "KAFKATXN id=shop "),
        ("monitor", "KAFKAABORT shop", "ERR DENIED"),
        ("admin", "KAFKAABORT shop", "KAFKAABORTED 1"),
    ]:
        reply = exchange(broker, f"AUTH {user} correct horse\n{request}\nQUIT\n").partition("\n")[2]
        assert reply.startswith(expected), (user, request, reply)
    assert_fenced(producer)


def test_transactions_guide() -> None:
    broker = Broker()
    command(broker, "topic", "create", "orders")
    command(broker, "pub", "@orders", "order 17")
    program = subprocess.Popen([sys.executable, str(packages.EXAMPLES / "invoices.py"), broker.address])
    until("it has committed", lambda: program.poll() or committed(broker.port, "billing", "orders", 1) == {0: 1})
    equal(program.poll(), None)
    equal(command(broker, "consume", "@invoices", "--group", "mail", "--count", "1"), "invoice for order 17\n")


def kafkas_tool() -> None:
    broker = Broker()
    producer = begun(broker, "shop", b"open", {"transaction.timeout.ms": 600_000})
    broker.lines("PUB @t DURABLE after")

    def rows(arguments: str) -> list[dict[str, str]]:
        head, *lines = tool(broker, f"transactions {arguments}").splitlines()
        return [dict(zip(head.split(), line.split(), strict=False)) for line in lines]

    equal([(it["TransactionalId"], it["TransactionState"]) for it in rows("list")], [("shop", "Ongoing")])
    equal([it["TopicPartitions"] for it in rows("describe --transactional-id shop")], ["t-0"])
    equal([it["CurrentTransactionStartOffset"] for it in rows("describe-producers --topic t --partition 0")], ["0"])
    equal(rows("find-hanging --topic t --max-transaction-timeout 0"), [])
    tool(broker, "transactions abort --topic t --partition 0 --start-offset 0")
    equal(values(broker, "read_committed"), [b"after"])
    assert_fenced(producer)


def begun(broker: Broker, name: str, value: bytes, settings: Settings | None = None) -> Producer:
    """A producer whose open transaction has one record in partition 0 of `t`."""
    producer = Producer(at(broker, {"transactional.id": name, **(settings or {})}))
    producer.list_topics("t", WAIT)
    producer.init_transactions(WAIT)
    producer.begin_transaction()
    send(producer, "t", [{"value": value, "partition": 0}])
    return producer


def values(broker: Broker, isolation: str) -> list[bytes]:
    return [record.value() for record in read(at(broker, {"isolation.level": isolation}), "t")]


def assert_fenced(producer: Producer) -> None:
    equal(error_of(lambda: producer.commit_transaction(WAIT)).name(), "_FENCED")
