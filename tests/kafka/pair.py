"""All client libraries work with one pair at the same time, through a kill of the primary and a switch-over back.

A client is a program that takes `ADDRESSES TOPIC`. It sends the numbers from 0 on with acks=all, about ten a second,
and consumes them from the beginning in a group of the topic's name. All other settings are its defaults. It prints:

    acknowledged VALUE
    refused VALUE REASON      the library has given up on this one, and the program goes on with the next
    consumed VALUE
"""

from __future__ import annotations

import contextlib
import re
import subprocess
import sys
import threading
import time
from collections.abc import Collection
from pathlib import Path

import acls
import packages
import relay
from acl_requests import TOPIC_DENIED
from common import free_port
from harness import SKIPPED, Broker, committed, equal, plimsoll, until

PROGRAMS = packages.HERE / "pair_clients"
PARTITIONS = 2
# Enough for a takeover and the longest backoff of a client on a busy machine. It is less than a session of a group, and
# than the five minutes after which most clients ask for the metadata anyway: following must not depend on those.
FOLLOW_SECONDS = 40


def commands() -> dict[str, list[str]]:
    def python(interpreter: Path, library: str) -> list[str]:
        return [str(interpreter), "-B", str(PROGRAMS / "python_pair.py"), library]

    go = str(packages.go_libraries(PROGRAMS / "go_pair.go"))
    return {
        "java": java("classic"),
        "java-consumer-protocol": java("consumer"),
        "java-3": java("classic", packages.java_client(packages.OLD_KAFKA)),
        "java-of-mirror-maker": java("classic", packages.java_client(packages.MIRROR_MAKER)),
        # Spring brings the newest one.
        "java-of-flink": java("classic", packages.flink()),
        "confluent-kafka": python(packages.confluent(), "confluent-kafka"),
        "confluent-transactions": python(packages.confluent(), "transactions"),
        "old-librdkafka": python(packages.old_confluent(), "confluent-kafka"),
        "kafka-python-2": python(packages.kafka_python(packages.KAFKA_PYTHON_2), "kafka-python"),
        "kafka-python-3": python(packages.kafka_python(packages.KAFKA_PYTHON_3), "kafka-python"),
        "aiokafka": python(packages.aiokafka(), "aiokafka"),
        "kafkajs": ["node", str(packages.kafkajs(PROGRAMS / "kafkajs_pair.mjs") / "kafkajs_pair.mjs")],
        **{library: [go, library] for library in ("franz-go", "sarama", "kafka-go")},
    }


def java(program: str, libraries: Path | None = None) -> list[str]:
    classes = packages.java_programs(PROGRAMS / "JavaPair.java", packages.java_client(packages.OLD_KAFKA))
    libraries = libraries or packages.java_client(packages.KAFKA)
    return packages.java("JavaPair", program, classes=classes, libraries=libraries)


def install() -> Path:
    """The downloads could take longer than a case may."""
    commands()
    relay.program()
    return PROGRAMS


def test_both_addresses() -> None:
    pair = Pair()
    addresses = f"{pair.primary.address},{pair.standby.address}"
    follow(pair, [Client(pair, name, command, addresses) for name, command in commands().items()])


def test_only_the_standbys_address() -> None:
    pair = Pair()
    follow(pair, [Client(pair, name, command, pair.standby.address) for name, command in commands().items()])


def test_only_the_primarys_address() -> None:
    pair = Pair()
    clients = [Client(pair, name, command, pair.primary.address) for name, command in commands().items()]
    # kafka-go asks for the metadata only at the addresses that it was given, so no broker can help it.
    follow(pair, clients, await_the_return=["kafka-go"])


def test_tls_and_users() -> None:
    """The certificate is only for `localhost`, so the clients fail if a machine names the other by its IP address."""
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=broker", "-addext", "basicConstraints=critical,CA:FALSE",
                    "-addext", "subjectAltName=DNS:localhost", "-keyout", "broker.key", "-out", "broker.pem"],
                   check=True, capture_output=True)
    plimsoll("user", "add", "shop", "--users", "users", "--publish=*", "--consume=*", "--manage=*", stdin="secret")
    pair = Pair("--users", "../users", "--tls-cert", "../broker.pem", "--tls-key", "../broker.key")
    Path("password").write_text("secret")
    pair.sign_in = ["--tls", "--ca", "broker.pem", "--user", "shop", "--password-file", "password"]
    all_commands, address = commands(), f"localhost:{pair.standby.port}"

    def client(name: str, library: str, mechanism: str, password: str) -> Client:
        settings = {"security.protocol": "SASL_SSL", "sasl.mechanism": mechanism}
        if library == "java":
            module = "plain.PlainLoginModule" if mechanism == "PLAIN" else "scram.ScramLoginModule"
            login = f'org.apache.kafka.common.security.{module} required username="shop" password="{password}";'
            settings |= {"ssl.truststore.type": "PEM", "ssl.truststore.location": "broker.pem"}
            settings |= {"sasl.jaas.config": login}
        else:
            settings |= {"ssl.ca.location": "broker.pem", "broker.address.family": "v4"}
            settings |= {"sasl.username": "shop", "sasl.password": password}
        Path(f"{name}.properties").write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        return Client(pair, name, all_commands[library], address, f"{name}.properties")

    guesser = client("guesser", "confluent-kafka", "SCRAM-SHA-256", "guess")
    until("the standby refuses a guess", lambda: "the user or the password is wrong" in guesser.log.read_text())
    guesser.process.kill()
    follow(pair, [client(f"{library}-{mechanism}", library, mechanism, "secret")
                  for library in ("java", "confluent-kafka") for mechanism in ("PLAIN", "SCRAM-SHA-512")])


def test_provisioned_user() -> None:
    """The user and its rights come from Kafka's requests, so the standby knows them only from the primary."""
    acls.add_admin()
    pair = Pair("--users", "../users")
    Path("password").write_text(acls.PASSWORD)
    pair.sign_in = ["--user", "admin", "--password-file", "password"]

    def change(request: str, fields: relay.Fields) -> None:
        results = acls.signed_in(pair.primary.address, "admin").ask(request, fields)["Results"]
        equal({result["ErrorCode"] for result in results}, {0})

    def sees_topic(machine: Machine, topic: str) -> bool:
        response = acls.signed_in(machine.address, "shop").ask("Metadata", {"Topics": [{"Topic": topic}]})
        return response["Topics"][0]["ErrorCode"] != TOPIC_DENIED

    def signs_in(machine: Machine) -> bool:
        with contextlib.closing(relay.Connection(machine.address)) as connection:
            return connection.sign_in("shop", acls.PASSWORD)

    revoked = acls.acl("ALLOW", "shop", "READ", "TOPIC", "bills")
    grants = [acls.acl("ALLOW", "shop", operation, resource_type, name) for name in ("java", "confluent-kafka")
              for operation, resource_type in [("WRITE", "TOPIC"), ("READ", "TOPIC"), ("READ", "GROUP")]]
    pair.primary.lines("CREATE @bills")
    change("AlterUserSCRAMCredentials", {"Upsertions": [relay.credential("shop", acls.PASSWORD)]})
    change("CreateACLs", {"Creations": [*grants, revoked]})
    until("the user signs in at the standby", lambda: signs_in(pair.standby), 10)
    until("the standby knows the grant", lambda: sees_topic(pair.standby, "bills"), 10)
    change("DeleteACLs", {"Filters": [revoked]})
    until("the standby knows the revocation", lambda: not sees_topic(pair.standby, "bills"), 10)

    all_commands, clients = commands(), []
    for library, lines in {
        "java": f"sasl.jaas.config={acls.java_login('shop')}",
        "confluent-kafka": f"sasl.username=shop\nsasl.password={acls.PASSWORD}",
    }.items():
        settings = Path(f"{library}.properties")
        settings.write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n{lines}\n")
        clients.append(Client(pair, library, all_commands[library], pair.standby.address, str(settings)))
    follow(pair, clients)
    for machine in (pair.primary, pair.standby):
        equal([sees_topic(machine, topic) for topic in ("java", "bills")], [True, False])

    change("AlterUserSCRAMCredentials", {"Deletions": [{"Name": "shop", "Mechanism": relay.SHA_256}]})
    pair.kill_primary()
    assert not signs_in(pair.primary), "a deleted credential has come back"


def test_admin() -> None:
    """Java sends many of these requests to any broker."""
    pair = Pair()
    client = Client(pair, "orders", commands()["franz-go"], pair.primary.address)
    until("there is a group", lambda: client.consumed)
    # A group without a commit is gone after a switch-over, until its member has joined again.
    until("the group has a commit",
          lambda: any(it > 0 for it in committed(pair.primary.port, "orders", "orders", 2).values()))
    for _ in range(2):
        port = pair.primary.port
        expected = {f"nodes {sorted([port, pair.standby.port])}", f"controller {port}", "listed true",
                    f"leaders {[port, port]}", "retention 7200000", "groups [orders]"}
        for libraries in (None, packages.java_client(packages.OLD_KAFKA)):
            command = [*java("admin", libraries), pair.standby.address, "orders"]
            equal(set(subprocess.check_output(command, text=True).splitlines()), expected)
        pair.switch_over()


def follow(pair: Pair, clients: list[Client], await_the_return: Collection[str] = ()) -> None:
    def stuck(excused: Collection[str] = ()) -> list[str]:
        """Those who run, but don't consume a message that they sent after now."""
        begin, deadline = time.monotonic(), time.monotonic() + FOLLOW_SECONDS
        while True:
            running = [it for it in clients if it.name not in excused and it.process.poll() is None]
            names = [it.name for it in running if not it.works_since(begin)]
            if not names or time.monotonic() > deadline:
                return names
            time.sleep(0.1)

    equal(stuck(), [])
    killed = time.monotonic()
    pair.kill_primary()
    # The killed machine stays away meanwhile, or a client could learn from it who serves.
    faults = [f"{name} did not follow the kill" for name in stuck(await_the_return)]
    pair.bring_back()
    faults += [f"{name} did not work after the return" for name in stuck()]
    switched = time.monotonic()
    pair.switch_over()
    faults += [f"{name} did not follow the switch-over" for name in stuck()]
    ended = time.monotonic()
    acknowledged = {client: set(client.acknowledged) for client in clients}
    with contextlib.suppress(AssertionError):
        until("all is consumed", lambda: all(it.consumed.keys() >= acknowledged[it] for it in clients), 15)
    for client in clients:
        if client.process.poll() is not None:
            errors = re.findall(r"^[\w.]+(?:Error|Exception)\b.*", client.log.read_text(), re.MULTILINE)
            faults.append(f"{client.name} has ended: {errors[-2:]}")
        client.process.kill()
        if missing := sorted(acknowledged[client] - client.consumed.keys()):
            faults.append(f"{client.name} did not consume {len(missing)} acknowledged messages: {missing[:5]}")
        print(f"note: {client.name:30} after the kill {client.gaps(killed, switched)},"
              f" after the switch-over {client.gaps(switched, ended)}, {client.refused} refused")
    equal(faults, [])


class Client:
    def __init__(self, pair: Pair, name: str, command: list[str], addresses: str, *more: str) -> None:
        pair.primary.lines(f"CREATE @{name} partitions={PARTITIONS} retain-ms=7200000")
        self.name, self.log, self.refused = name, Path(f"{name}.log"), 0
        # When each value was first printed.
        self.acknowledged: dict[int, float] = {}
        self.consumed: dict[int, float] = {}
        with open(self.log, "a") as log:
            self.process = subprocess.Popen([*command, addresses, name, *more], stdout=subprocess.PIPE, stderr=log,
                                            text=True)
        threading.Thread(target=self.listen, daemon=True).start()

    def listen(self) -> None:
        for line in self.process.stdout or []:
            kind, value, *_ = line.split()
            if kind == "refused":
                self.refused += 1
                with open(self.log, "a") as log:
                    log.write(line)
            else:
                times = {"acknowledged": self.acknowledged, "consumed": self.consumed}[kind]
                times.setdefault(int(value), time.monotonic())

    def works_since(self, begin: float) -> bool:
        """A few values, because an answer of the old primary can be printed late."""
        return sum(at > begin and value in self.consumed for value, at in self.acknowledged.copy().items()) >= 3

    def gaps(self, begin: float, end: float) -> str:
        """The longest pause of the producer / of the consumer."""

        def gap(times: dict[int, float]) -> float:
            moments = [begin, *(at for at in times.copy().values() if begin < at < end), end]
            return max(later - earlier for earlier, later in zip(moments, moments[1:], strict=False))

        return f"{gap(self.acknowledged):4.1f} s / {gap(self.consumed):4.1f} s"


class Machine(Broker):
    first_words = (b"READY ", b"STANDBY ")

    def __init__(self, name: str, *flags: str) -> None:
        Path(name).mkdir()
        # `run` shows the logs of the working directory.
        Path(f"machine-{name}.log").symlink_to(f"{name}/broker.log")
        super().__init__(*flags, "--pair-listen", f"127.0.0.1:{free_port()}", directory=Path(name))

    def printed(self, word: str) -> int:
        return len(re.findall(rf"\b{word}\b", (self.directory / "broker.log").read_text()))


class Pair:
    def __init__(self, *flags: str) -> None:
        Path("store").mkdir()
        # The flags that a command needs.
        self.sign_in: list[str] = []
        flags = ("--pair", Path("store").resolve().as_uri(), *flags)
        try:
            self.primary = Machine("one", *flags)
        except AssertionError as error:
            if "this program was built without them" not in str(error):
                raise
            print("note: (PLIMSOLL_BIN was built without the feature `store`)")
            sys.exit(SKIPPED)
        self.standby = Machine("two", *flags)
        self.await_ready(0)

    def await_ready(self, times_before: int) -> None:
        until("a takeover is possible", lambda: self.primary.printed("PAIR_READY") > times_before)

    def kill_primary(self) -> None:
        before = self.standby.printed("READY")
        self.primary.kill()
        begin = time.monotonic()
        until("the standby takes over", lambda: self.standby.printed("READY") > before)
        print(f"note: (the takeover took {time.monotonic() - begin:.1f} s)")
        self.primary, self.standby = self.standby, self.primary

    def bring_back(self) -> None:
        before = self.primary.printed("PAIR_READY")
        self.standby.start()
        self.await_ready(before)

    def switch_over(self) -> None:
        before = self.standby.printed("PAIR_READY")
        begin = time.monotonic()
        plimsoll("switch-over", "--address", f"localhost:{self.primary.port}", *self.sign_in)
        print(f"note: (the switch-over took {time.monotonic() - begin:.1f} s)")
        self.primary, self.standby = self.standby, self.primary
        self.await_ready(before)
