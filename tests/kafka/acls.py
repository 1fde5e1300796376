"""ACLs and SCRAM credentials: a real Kafka and Plimsoll get the same requests, and must decide alike.

    ACL_SEED=7 ACL_ROUNDS=500 tests/kafka/run acls/decisions

Each round changes the ACLs by chance, and then a user sends all requests of acl_requests.py.
"""

from __future__ import annotations

import contextlib
import os
import random
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import acl_requests
import kafka_servers
import packages
import relay
from acl_requests import DENIALS, EVERY_ACL, INVALID_REQUEST, FetchSession, Outcome, Side, Visit, error_codes
from common import free_port
from harness import Broker, equal, plimsoll, until
from relay import SHA_256, SHA_512, Closed, Connection, Fields, credential

ROUNDS = 40
PASSWORD = "secret"
LOGIN_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule"
# Each user connects from its own address.
HOSTS = {"alice": "127.0.0.1", "bob": "127.0.0.2"}
CONFIGS = ["DESCRIBE_CONFIGS", "ALTER_CONFIGS"]
OPERATIONS = {
    "TOPIC": ["ALL", "READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", *CONFIGS],
    "GROUP": ["ALL", "READ", "DELETE", "DESCRIBE", *CONFIGS],
    "TRANSACTIONAL_ID": ["ALL", "WRITE", "DESCRIBE"],
    "CLUSTER": ["ALL", "CREATE", "ALTER", "DESCRIBE", "CLUSTER_ACTION", "IDEMPOTENT_WRITE", *CONFIGS],
}
RESOURCES = {
    "TOPIC": acl_requests.TOPICS,
    "GROUP": acl_requests.GROUPS,
    "TRANSACTIONAL_ID": acl_requests.TRANSACTIONAL_IDS,
    "CLUSTER": ["kafka-cluster"],
}
FIELDS = ["PermissionType", "Principal", "Host", "Operation", "ResourceType", "ResourcePatternType", "ResourceName"]
# Plimsoll refuses to allow these on the cluster, so no ACL allows the requests that need one of them.
RESERVED = ["ALL", "ALTER", "CLUSTER_ACTION"]
NEVER_ALLOWED = {"WriteTxnMarkers", "ElectLeaders", "AlterPartitionAssignments", "CreateACLs", "DeleteACLs",
                 "AlterUserSCRAMCredentials"}
# These show less to a user with fewer rights, but give no error.
NEVER_DENIED = {"Metadata, all", "ListGroups", "ListTransactions", "DescribeCluster"}
UNACCEPTABLE_CREDENTIAL = 93


def install() -> Path:
    relay.program()
    return packages.jars()


def test_decisions() -> None:
    seed = int(os.environ.get("ACL_SEED", 1))
    chance = random.Random(seed)
    with both() as sides:
        comparison = Comparison(sides, chance)
        try:
            comparison.prepare()
            comparison.visit("alice")
            comparison.create(everything_for("alice"))
            comparison.visit("alice")
            comparison.check_coverage()
            for _ in range(int(os.environ.get("ACL_ROUNDS", ROUNDS))):
                comparison.round()
        finally:
            print(comparison.report(), f"note: (ACL_SEED={seed})", sep="\n")
        assert not comparison.differences, f"these differ: {sorted(comparison.differences)}"
        print(f"note: ({comparison.responses} responses with {comparison.decisions} decisions,"
              f" {comparison.denials} of them denials; {comparison.filters} filters)")
        comparison.find_planted_difference()


def test_credentials() -> None:
    def removal(user: str, mechanism: int = SHA_256) -> Fields:
        return {"Name": user, "Mechanism": mechanism}

    def upsertion(user: str, mechanism: int = SHA_256, **wrong: Any) -> Fields:
        return {**credential(user, PASSWORD, mechanism), **wrong}

    changes: list[tuple[list[Fields], list[Fields]]] = [
        ([], []),
        ([], [upsertion("a"), upsertion("b", SHA_512)]),
        ([], [credential("a", PASSWORD, SHA_512, 8192)]),
        ([], [upsertion("c"), upsertion("c")]),
        ([], [upsertion("c"), upsertion("c", SHA_512)]),
        ([removal("a")], [upsertion("a")]),
        ([removal("b", SHA_512)], [upsertion("b")]),
        ([removal("a"), removal("a")], []),
        ([removal("a"), removal("a", SHA_512)], []),
        *(([], [upsertion("d", Iterations=count)]) for count in (-1, 0, 4095, 16385)),
        ([], [credential("d", PASSWORD, SHA_256, 16384)]),
        *(([], [upsertion("e", Mechanism=number)]) for number in (0, 3)),
        *(([removal("d", number)], []) for number in (0, 3, SHA_512)),
        ([removal("unknown")], []),
        ([removal("")], []),
        ([], [upsertion("")]),
        ([removal("unknown")], [upsertion("f"), upsertion("g", Iterations=1)]),
        ([removal("d")], []),
    ]
    with both() as sides:
        faults = []
        for deletions, upsertions in changes:
            answers = [change_credentials(side, deletions, upsertions) for side in sides]
            for theirs, ours in zip(*answers, strict=False):
                if theirs != ours:
                    shown = [(it["Name"], it["Mechanism"], it["Iterations"]) for it in upsertions]
                    faults.append(f"deleting {deletions}, setting {shown}\n  Kafka    {theirs}\n  Plimsoll {ours}")
                    break
        assert not faults, "\n".join(faults)


def change_credentials(side: Side, deletions: list[Fields], upsertions: list[Fields]) -> list[object]:
    """Returns the errors, what is described afterwards, and who can sign in."""
    response = side.ask("AlterUserSCRAMCredentials", {"Deletions": deletions, "Upsertions": upsertions})
    answers: list[object] = [sorted((result["User"], result["ErrorCode"]) for result in response["Results"] or [])]
    side.settle()
    for users in (None, [], ["a", "unknown"], ["a", "b", "a"], [""]):
        request = {"Users": None if users is None else [{"Name": user} for user in users]}
        response, results = side.ask("DescribeUserSCRAMCredentials", request), []
        for result in response["Results"] or []:
            infos = sorted((info["Mechanism"], info["Iterations"]) for info in result["CredentialInfos"] or [])
            results.append((result["User"], result["ErrorCode"], infos))
        answers.append(("described", users, response["ErrorCode"], sorted(results)))
    for user in sorted({change["Name"] for change in deletions + upsertions} - {""}):
        for mechanism in (SHA_256, SHA_512):
            with contextlib.closing(Connection(side.address)) as connection:
                answers.append(("signs in", user, mechanism, connection.sign_in(user, PASSWORD, mechanism)))
    return answers


def test_refusals() -> None:
    """What Kafka takes, but Plimsoll could not enforce exactly."""
    side = start_plimsoll()
    valid = acl("ALLOW", "alice", "READ", "TOPIC", "ab")
    two_phase_commit, user_resource = 15, 7
    refused = [
        *({**valid, "Principal": name} for name in ("User:*", "User:admin", "User:CN=a,O=b", "Group:a")),
        {**valid, "Host": "localhost"},
        {**valid, "ResourceType": "DELEGATION_TOKEN", "Operation": "DESCRIBE"},
        {**valid, "ResourceType": user_resource, "Operation": "ALL"},
        {**valid, "ResourceType": "GROUP", "Operation": "WRITE"},
        {**valid, "ResourceType": "TRANSACTIONAL_ID", "Operation": two_phase_commit},
        *(acl("ALLOW", "alice", operation, "CLUSTER", "kafka-cluster") for operation in RESERVED),
    ]
    *results, last = side.admin.ask("CreateACLs", {"Creations": [*refused, valid]})["Results"]
    for creation, result in zip(refused, results, strict=False):
        assert result["ErrorCode"] == INVALID_REQUEST and result["ErrorMessage"], f"{creation}: {result}"
    equal(last["ErrorCode"], 0)
    equal(described(side.admin.ask("DescribeACLs", EVERY_ACL)), [text_of(valid)])
    response = side.admin.ask("AlterUserSCRAMCredentials", {"Upsertions": [credential("admin", "other")]})
    equal(response["Results"][0]["ErrorCode"], UNACCEPTABLE_CREDENTIAL)


def test_a_changed_credential_closes_connections() -> None:
    side = start_plimsoll()

    def is_closed(connection: Connection) -> bool:
        try:
            connection.ask("Metadata", {})
        except Closed:
            return True
        return False

    side.admin.ask("AlterUserSCRAMCredentials", {"Upsertions": [credential(user, PASSWORD) for user in HOSTS]})
    bystander = signed_in(side.address, "bob")
    for change in ({"Upsertions": [credential("alice", PASSWORD)]}, {"Deletions": [{"Name": "alice", "Mechanism": 1}]}):
        connection = signed_in(side.address, "alice")
        equal(side.admin.ask("AlterUserSCRAMCredentials", change)["Results"][0]["ErrorCode"], 0)
        until("the connection is closed", lambda connection=connection: is_closed(connection), 10)
    assert not is_closed(bystander)


class Comparison:
    def __init__(self, sides: list[Side], chance: random.Random) -> None:
        self.sides, self.chance = sides, chance
        self.pool = ThreadPoolExecutor(len(sides))
        # For each label, a description of each response that differs.
        self.differences: dict[str, list[str]] = defaultdict(list)
        self.allowed: set[str] = set()
        self.denied: set[str] = set()
        self.responses = self.decisions = self.denials = self.filters = 0

    def prepare(self) -> None:
        list(self.pool.map(Side.populate, self.sides))
        for side in self.sides:
            side.must("AlterUserSCRAMCredentials", {"Upsertions": [credential(user, PASSWORD) for user in HOSTS]})
            side.settle()
            # The connections stay open, so each change of the ACLs must reach those who have signed in before it.
            side.users = {user: signed_in(side.address, user) for user in HOSTS}
            side.sessions = {user: FetchSession(signed_in(side.address, user)) for user in HOSTS}

    def round(self) -> None:
        chance = self.chance
        user = chance.choice(list(HOSTS))
        if chance.random() < 0.5:
            self.delete([EVERY_ACL])
        # Few requests would get past their first check with single grants alone, and few denials would matter.
        broad = [it for it in everything_for(user) if chance.random() < 0.25]
        drawn = [draw_acl(chance, user) for _ in range(chance.randint(5, 30))]
        self.create(broad + drawn)
        self.delete([draw_filter(chance, chance.choice(drawn), 0.25) for _ in range(chance.randint(1, 3))])
        for _ in range(10):
            self.describe(draw_filter(chance, chance.choice(drawn), 0.6))
        self.describe(EVERY_ACL)
        self.visit(user)

    def create(self, acls: list[Fields]) -> None:
        answers = []
        for side in self.sides:
            answers.append([result["ErrorCode"] for result in side.ask("CreateACLs", {"Creations": acls})["Results"]])
        self.compare("CreateACLs, as the admin", [text_of(it) for it in acls], *answers)

    def delete(self, filters: list[Fields]) -> None:
        answers = []
        for side in self.sides:
            results = side.ask("DeleteACLs", {"Filters": filters})["Results"]
            answers.append([(it["ErrorCode"], sorted(map(text_of, it["MatchingACLs"] or []))) for it in results])
            side.settle()
        self.filters += len(filters)
        self.compare("DeleteACLs, as the admin", [text_of(it) for it in filters], *answers)

    def describe(self, acl_filter: Fields) -> None:
        answers = [described(side.must("DescribeACLs", acl_filter)) for side in self.sides]
        self.filters += 1
        self.compare("DescribeACLs, as the admin", text_of(acl_filter), *answers)

    def compare(self, label: str, request: object, theirs: object, ours: object) -> None:
        if theirs != ours:
            self.differences[label].append(f"{request}\n  Kafka    {theirs}\n  Plimsoll {ours}")

    def visit(self, user: str) -> None:
        self.sides[0].settle()
        seed = self.chance.getrandbits(64)
        all_theirs, all_ours = self.pool.map(lambda side: Visit(side, user, seed).run(), self.sides)
        equal([outcome.label for outcome in all_ours], [outcome.label for outcome in all_theirs])
        acls = described(self.sides[0].must("DescribeACLs", {**EVERY_ACL, "Principal": f"User:{user}"}))
        for theirs, ours in zip(all_theirs, all_ours, strict=False):
            self.count(theirs)
            if theirs.facts != ours.facts:
                self.differences[theirs.label].append(describe_difference(theirs, ours, user, acls))

    def count(self, outcome: Outcome) -> None:
        if outcome.label.startswith("effect"):
            return
        self.responses += 1
        codes = [value for path, value in outcome.facts.items() if path.endswith("ErrorCode")]
        self.decisions += len(codes)
        self.denials += sum(code in DENIALS for code in codes)
        # In its old versions, DescribeLogDirs has no error code. Kafka then denies it with an empty list.
        is_empty = outcome.label == "DescribeLogDirs" and "Dirs[]" not in outcome.facts
        is_denied = DENIALS & error_codes(outcome.facts) or is_empty
        (self.denied if is_denied else self.allowed).add(outcome.label)

    def check_coverage(self) -> None:
        equal(self.denied - self.allowed, NEVER_ALLOWED)
        equal(self.allowed - self.denied, NEVER_DENIED)
        # Kafka asks no authorizer for these.
        unauthorized = {"ApiVersions", "SASLHandshake", "SASLAuthenticate"}
        sent = {label.partition(",")[0] for label in self.allowed | self.denied}
        equal(self.sides[0].versions.keys() - sent, unauthorized)

    def find_planted_difference(self) -> None:
        self.delete([EVERY_ACL])
        self.create(everything_for("alice"))
        self.sides[1].must("CreateACLs", {"Creations": [acl("DENY", "alice", "WRITE", "TRANSACTIONAL_ID", "*")]})
        self.visit("alice")
        found = self.differences.keys()
        assert {"EndTxn", "Produce, transactional"} <= found and "Produce" not in found, f"found {sorted(found)}"
        self.describe(EVERY_ACL)
        assert "DescribeACLs, as the admin" in found

    def report(self) -> str:
        """The shortest example of each request that differs."""
        lines = []
        for label, examples in self.differences.items():
            lines.append(f"{label} differs {len(examples)} times: {min(examples, key=len)}")
        return "\n".join(lines)


def describe_difference(theirs: Outcome, ours: Outcome, user: str, acls: list[str]) -> str:
    lines = [f"{theirs.request:.400}"]
    for path in {**theirs.facts, **ours.facts}:
        if theirs.facts.get(path) != ours.facts.get(path):
            lines.append(f"{path}: Kafka {theirs.facts.get(path, 'absent')}, Plimsoll {ours.facts.get(path, 'absent')}")
    return "\n  ".join([*lines[:9], f"{user} is at {HOSTS[user]}, and has these ACLs:", *acls])


def draw_acl(chance: random.Random, favourite_user: str) -> Fields:
    resource_type = chance.choices(list(OPERATIONS), weights=[5, 4, 2, 2])[0]
    operation = chance.choice(OPERATIONS[resource_type])
    is_reserved = resource_type == "CLUSTER" and operation in RESERVED
    permission = "DENY" if is_reserved or chance.random() < 0.25 else "ALLOW"
    name, pattern = chance.choice(RESOURCES[resource_type]), chance.choice(["LITERAL", "PREFIXED"])
    if resource_type == "CLUSTER":
        pattern = "LITERAL"
    else:
        # As a prefix, a star is an ordinary character.
        name = chance.choice([name, name, name[:chance.randint(1, 3)], "*"])
    user = chance.choice([favourite_user] * 6 + list(HOSTS))
    host = chance.choice(["*", "*", "*", *HOSTS.values()])
    return {**acl(permission, user, operation, resource_type, name), "ResourcePatternType": pattern, "Host": host}


def draw_filter(chance: random.Random, model: Fields, openness: float) -> Fields:
    """Each field is that of the model, or with the probability `openness` matches everything."""
    acl_filter = {**model, "ResourcePatternType": chance.choice(["ANY", "MATCH", "MATCH", "LITERAL", "PREFIXED"])}
    if chance.random() < 0.5:
        acl_filter["ResourceName"] = chance.choice(RESOURCES[model["ResourceType"]])
    for field in FIELDS:
        if field != "ResourcePatternType" and chance.random() < openness:
            acl_filter[field] = EVERY_ACL.get(field)
    return acl_filter


def everything_for(user: str) -> list[Fields]:
    acls = [acl("ALLOW", user, "ALL", resource_type, "*") for resource_type in OPERATIONS if resource_type != "CLUSTER"]
    for operation in OPERATIONS["CLUSTER"]:
        if operation not in RESERVED:
            acls.append(acl("ALLOW", user, operation, "CLUSTER", "kafka-cluster"))
    return acls


def acl(permission: str, user: str, operation: str, resource_type: str, name: str) -> Fields:
    return dict(zip(FIELDS, [permission, f"User:{user}", "*", operation, resource_type, "LITERAL", name], strict=False))


def text_of(acl_or_filter: Fields) -> str:
    return " ".join(str(acl_or_filter.get(field)) for field in FIELDS)


def described(response: Fields) -> list[str]:
    return sorted(text_of({**resource, **it}) for resource in response["Resources"] or [] for it in resource["ACLs"])


@contextlib.contextmanager
def both() -> Iterator[list[Side]]:
    """Kafka, and then Plimsoll."""
    with kafka_with_users() as (admin_address, address):
        sides = [Side(address, Connection(admin_address), is_kafka=True), start_plimsoll()]
        versions = {}
        for name, (oldest, newest) in sides[1].admin.versions.items():
            their_oldest, their_newest = sides[0].admin.versions[name]
            versions[name] = range(max(oldest, their_oldest), min(newest, their_newest) + 1)
        for side in sides:
            side.versions = versions
        yield sides


@contextlib.contextmanager
def kafka_with_users() -> Iterator[tuple[str, str]]:
    """Yields an address at which everybody is a super user, and one at which users sign in."""
    address = f"127.0.0.1:{free_port()}"
    settings: dict[str, object] = {
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found": "false",
        "super.users": "User:ANONYMOUS;User:admin",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms": "SCRAM-SHA-256,SCRAM-SHA-512",
        "connection.failed.authentication.delay.ms": 0,
        "log.retention.ms": -1,
        **kafka_servers.PROMPT_GROUPS,
    }
    for bits in (256, 512):
        settings[f"listener.name.sasl_plaintext.scram-sha-{bits}.sasl.jaas.config"] = f"{LOGIN_MODULE} required;"
    with kafka_servers.kafka(Path.cwd(), packages.LIGHT, settings, f",SASL_PLAINTEXT://{address}") as server:
        yield server.address, address


def start_plimsoll() -> Side:
    add_admin()
    address = Broker("--users", "users").address
    return Side(address, signed_in(address, "admin"), is_kafka=False)


def add_admin() -> None:
    rights = ["--provision", "--publish=*", "--consume=*", "--manage=*", "--transact=*"]
    plimsoll("user", "add", "admin", "--users", "users", *rights, stdin=PASSWORD)


def signed_in(address: str, user: str) -> Connection:
    connection = Connection(address, HOSTS.get(user, "127.0.0.1"))
    assert connection.sign_in(user, PASSWORD), f"{user} can't sign in at {address}"
    return connection


def java_login(user: str) -> str:
    return f'{LOGIN_MODULE} required username="{user}" password="{PASSWORD}";'
