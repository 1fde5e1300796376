"""Everyday calls of Kafka's shell tools, one by one, here and against a real Kafka."""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
from pathlib import Path
from typing import NamedTuple

import acls
import kafka_servers
import packages
from harness import Broker, plimsoll
from tools import CLASSES


class Call(NamedTuple):
    command: str
    # What it prints, as a regular expression, and its exit status.
    prints: str = ""
    status: int = 0
    # What it prints as errors. Some tools end with the status 0 after those.
    warns: str = ""


class Differs(NamedTuple):
    """A call that ends otherwise than with Kafka."""

    reason: str
    here: Call


NO_USERS = "a broker without --users has no sign-in, and so takes no credentials"
NO_CHANGE = "the broker has no quotas, and takes its settings from where it is started"
PLAN = "--reassignment-json-file"
FORMATTER = "org.apache.kafka.tools.consumer.OffsetsMessageFormatter"

# Later calls rely on earlier ones.
CALLS: list[Call | Differs] = [
    Call("topics --create --topic t --partitions 2 --replication-factor 1 --config min.insync.replicas=2", "Created"),
    Call("topics --describe --topic t", r"PartitionCount: 2\s+ReplicationFactor: 1"),
    Call("topics --describe --under-replicated-partitions", r"\A\Z"),
    Call("topics --describe --unavailable-partitions", r"\A\Z"),
    Call("topics --describe --under-min-isr-partitions", "Topic: t"),
    Call("configs --describe --topic t", "min.insync.replicas=2"),
    Call("console-producer --topic t"),
    Call("console-consumer --topic t --group g --from-beginning --max-messages 1", "hello"),
    Call("consumer-groups --describe --group g", r"g +t +0"),
    Call("topics --list", "__consumer_offsets"),
    Call(
        f"console-consumer --topic __consumer_offsets --from-beginning --timeout-ms 5000 --formatter {FORMATTER}",
        r'"group":"g","topic":"t","partition":0\}.*"offset":[01],',
    ),
    Call("get-offsets --topic t --time max-timestamp", r"t:[01]:0"),
    Call("get-offsets --topic t --time earliest-local", "t:0:0\nt:1:0"),
    Call("get-offsets --topic t --time latest-tiered", r"\A\Z"),
    Call("get-offsets --topic t --time earliest-pending-upload", r"\A\Z"),
    Call("delete-records --offset-json-file records.json", r"t-0\s+low_watermark: 0"),
    Call("reassign-partitions --list", "No partition reassignments found"),
    Call("reassign-partitions --generate --topics-to-move-json-file topics.json --broker-list 1", "Proposed"),
    Call(f"reassign-partitions --execute {PLAN} same.json", "Successfully started"),
    Call(f"reassign-partitions --verify {PLAN} same.json", "t-0 is completed"),
    Call(f"reassign-partitions --cancel {PLAN} same.json", "None of the specified"),
    Call(f"reassign-partitions --execute {PLAN} three.json", "Unknown broker id [23]", 1),
    Call("leader-election --election-type preferred --all-topic-partitions"),
    Call("leader-election --election-type preferred --topic t --partition 0", "Valid replica already elected"),
    Call("leader-election --election-type unclean --topic t --partition 7", "UnknownTopicOrPartition", 1),
    Call("configs --describe --broker 1 --all", r"(?s)auto.create.topics.enable=true.*num.partitions=1 "),
    Call("configs --describe --broker 1", "Dynamic configs for broker 1"),
    Call("configs --describe --entity-type brokers --entity-default"),
    Call("configs --describe --entity-type clients", r"\A\Z"),
    Call("configs --describe --entity-type ips", r"\A\Z"),
    Call("features describe", r"transaction.version\s+SupportedMinVersion"),
    Call("metadata-quorum describe --status", r"LeaderId:\s+1\n"),
    Call("metadata-quorum describe --replication", "Leader"),
    Call("cluster cluster-id", r"Cluster ID: \S+"),
    Call("cluster list-endpoints", "127.0.0.1"),
    Call("broker-api-versions", r"ListOffsets\(2\): \d to 11"),
    Call("log-dirs --describe --topic-list t", '"partition":"t-0"'),
    Call("groups --list", r"g +Classic"),
    Call("transactions list", "TransactionalId"),
    Call("client-metrics --list", r"\A\s*\Z"),
    Call("acls --list", "SecurityDisabledException", 1),
    Differs(NO_CHANGE, Call("configs --alter --broker 1 --add-config log.retention.ms=1000000", "config show", 1)),
    Differs(NO_CHANGE, Call("configs --alter --client c --add-config producer_byte_rate=1000", "has no quotas", 1)),
    Differs(NO_USERS, Call("configs --describe --entity-type users", "SecurityDisabledException", 1)),
    Differs(NO_USERS, Call("configs --alter --user u --add-config SCRAM-SHA-256=[password=p]", "SecurityDisabled", 1)),
    Call("topics --delete --topic t"),
]

# These are for a broker with users. Each call names the settings with which it signs in.
ADMIN, SHOP = "--command-config admin.properties", "--command-config shop.properties"
ALLOW = f"acls {ADMIN} --add --allow-principal User:shop"
DENY = f"acls {ADMIN} --add --deny-principal User:shop"
REMOVE = f"acls {ADMIN} --remove --force"
PRODUCE = f"console-producer {SHOP} --sync"
CONSUME = f"console-consumer {SHOP} --from-beginning --max-messages 1 --timeout-ms 20000"
PASSWORDS = f"SCRAM-SHA-256=[iterations=8192,password={acls.PASSWORD}]", f"SCRAM-SHA-512=[password={acls.PASSWORD}]"

PROVISIONING = [
    Call(f"topics {ADMIN} --create --topic orders", "Created"),
    *(Call(f"configs {ADMIN} --alter --user shop --add-config {it}", "Completed updating") for it in PASSWORDS),
    Call(f"{PRODUCE} --topic orders", "AuthorizationException", 1),
    Call(f"{ALLOW} --producer --idempotent --topic orders --transactional-id shop-1", "IDEMPOTENT_WRITE"),
    Call(f"{ALLOW} --consumer --topic ord --group shop- --resource-pattern-type prefixed", "PREFIXED"),
    Call(f"{DENY} --deny-host 127.0.0.1 --operation Read --group shop-x", "DENY"),
]
# These change no rights, so they can be repeated.
AS_PROVISIONED = [
    Call(
        f"configs {ADMIN} --describe --entity-type users",
        "'shop' are (?=.*SCRAM-SHA-256=iterations=8192).*SCRAM-SHA-512=iterations=4096",
    ),
    Call(f"acls {ADMIN} --list", r"(?s)\A(?=.*TRANSACTIONAL_ID, name=shop-1)(.*?principal=User:shop){10}(?!.*User:)"),
    Call(f"acls {ADMIN} --list --topic orders --resource-pattern-type match", "name=ord, patternType=PREFIXED"),
    Call(f"{PRODUCE} --topic orders"),
    Call(f"{CONSUME} --topic orders --group shop-1 --command-property enable.auto.commit=false", "hello"),
    Call(f"consumer-groups {SHOP} --delete --group shop-1", "GroupAuthorizationException"),
    Call(f"{CONSUME} --topic orders --group shop-x", r"\A\Z", warns="GroupAuthorizationException"),
    Call(f"topics {SHOP} --list", r"\Aorders\n\Z"),
    Call(f"acls {SHOP} --list", "ClusterAuthorizationException", 1),
]
REVOKING = [
    Call(f"{REMOVE} --allow-principal User:shop --producer --topic orders"),
    Call(f"{PRODUCE} --topic orders", "TopicAuthorizationException", 1),
    Call(f"{REMOVE} --topic orders --resource-pattern-type match"),
    Call(f"acls {ADMIN} --list --principal User:shop", r"(?s)\A(?!.*TOPIC).*GROUP"),
    Call(f"configs {ADMIN} --alter --user shop --delete-config SCRAM-SHA-512", "Completed updating"),
    Call(f"configs {ADMIN} --describe --user shop", r"are SCRAM-SHA-256=iterations=8192\n"),
    Call(f"topics {SHOP} --list", "SaslAuthenticationException", 1),
]


def test_here() -> None:
    run(Broker().address, [call.here if isinstance(call, Differs) else call for call in CALLS])


def test_with_kafka() -> None:
    with kafka_servers.kafka(Path.cwd(), packages.LIGHT, {}) as server:
        run(f"127.0.0.1:{server.port}", [call for call in CALLS if isinstance(call, Call)])


def test_users_here() -> None:
    acls.add_admin()
    broker = Broker("--users", "users")
    write_sign_ins()
    run(broker.address, PROVISIONING + AS_PROVISIONED)
    broker.kill()
    broker.start()
    listed = plimsoll("user", "list", "--users", "users", "--address", "unix:data/socket")
    assert "admin" in listed and "shop" in listed, listed
    run(broker.address, AS_PROVISIONED + REVOKING)


def test_example_of_the_manual() -> None:
    acls.add_admin()
    broker = Broker("--users", "users")
    write_sign_ins()
    for name in ("configs", "acls"):
        script = Path(f"kafka-{name}.sh")
        script.write_text(f'#!/bin/sh\nexec {shlex.join(packages.java(CLASSES[name]))} "$@"\n')
        script.chmod(0o755)
    variables = {**os.environ, "PATH": f"{Path.cwd()}:{os.environ['PATH']}", "PLIMSOLL_ADDRESS": broker.address}
    subprocess.run([packages.HERE / "../../docs/examples/provision.sh"], env=variables, check=True, timeout=120)
    listed = plimsoll("user", "list", "--users", "users", "--address", "unix:data/socket")
    assert re.search(r"billing +SCRAM-SHA-512 +Allow Read on Group billing", listed), listed


def test_users_with_kafka() -> None:
    with acls.kafka_with_users() as (open_address, address):
        write_sign_ins()
        run(open_address, [Call(f"configs --alter --user admin --add-config {PASSWORDS[1]}")])
        run(address, PROVISIONING + AS_PROVISIONED + REVOKING)


def run(address: str, calls: list[Call]) -> None:
    write_files()
    wrong = []
    for call in calls:
        name, *arguments = call.command.split()
        # This tool takes the address after its verb, and some others only before it.
        at = 1 if name == "cluster" else 0
        arguments[at:at] = ["--bootstrap-server", address]
        command = packages.java(CLASSES[name], *arguments)
        ended = subprocess.run(command, input="hello\n", capture_output=True, text=True, timeout=120)
        output = ended.stdout + (ended.stderr if call.status else "")
        has_printed = re.search(call.prints, output) and re.search(call.warns, ended.stderr)
        if ended.returncode != call.status or not has_printed:
            wrong.append(f"$ {call.command}\nstatus {ended.returncode}\n{ended.stdout[:1500]}{ended.stderr[:1500]}")
    assert not wrong, "\n".join(wrong)


def write_files() -> None:
    place = {"topic": "t", "partition": 0}
    for name, content in {
        "records": {"partitions": [{**place, "offset": 0}]},
        "topics": {"topics": [{"topic": "t"}]},
        "same": {"partitions": [{**place, "replicas": [1]}]},
        "three": {"partitions": [{**place, "replicas": [1, 2, 3]}]},
    }.items():
        Path(f"{name}.json").write_text(json.dumps({"version": 1, **content}))


def write_sign_ins() -> None:
    settings = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n"
    for user in ("admin", "shop"):
        Path(f"{user}.properties").write_text(f"{settings}sasl.jaas.config={acls.java_login(user)}\n")
