"""Clients sign in with SCRAM over TLS. The certificate is only for `localhost`, so they fail if they are sent to an IP address.

tour.py has SCRAM with kafka-python, sarama and KafkaJS.
"""

from __future__ import annotations

import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import packages
from harness import Broker, equal, plimsoll, until

MECHANISMS = ("SCRAM-SHA-256", "SCRAM-SHA-512")
# SASLprep would change the ², and in a name `,` and `=` would be escaped.
PASSWORD = "correct, horse=²"

# Takes the address, the mechanism and the password. The command signs in as `shop`, and publishes its standard input to `orders`.
Client = Callable[[str, str, str], list[str]]


def test_scram_over_tls() -> None:
    check(librdkafka(Path(sys.executable)))


def test_scram_after_the_password_is_set_again() -> None:
    broker, client = start("--no-scram"), librdkafka(Path(sys.executable))
    assert "plimsoll user password" in publish(broker, client, MECHANISMS[0], PASSWORD)
    publish(broker, client, "PLAIN", PASSWORD)
    plimsoll("user", "password", "shop", "--users", "users", stdin=PASSWORD)
    broker.process.send_signal(signal.SIGHUP)
    until("the users are reloaded", lambda: "CONFIG_RELOADED" in Path("broker.log").read_text())
    publish(broker, client, MECHANISMS[0], PASSWORD)
    equal(broker.read("orders"), {0: "PLAIN", 1: MECHANISMS[0]})


def old_librdkafka() -> None:
    check(librdkafka(packages.old_confluent()))


def franz() -> None:
    check(lambda *arguments: [str(packages.franz("signing_in")), *arguments])


def java() -> None:
    """Java does not send the name `localhost` in its handshake."""

    def client(address: str, mechanism: str, password: str) -> list[str]:
        module = "org.apache.kafka.common.security.scram.ScramLoginModule"
        settings = {"security.protocol": "SASL_SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": "broker.pem",
                    "sasl.mechanism": mechanism, "sasl.jaas.config": f'{module} required username="shop" password="{password}";'}
        Path("client.properties").write_text("".join(f"{name}={value}\n" for name, value in settings.items()), encoding="latin-1")
        arguments = ["--bootstrap-server", address, "--topic", "orders", "--sync", "--command-config", "client.properties"]
        return packages.java("org.apache.kafka.tools.ConsoleProducer", *arguments)

    check(client)


def check(client: Client) -> None:
    broker = start()
    assert "the user or the password is wrong" in publish(broker, client, MECHANISMS[1], "guess")
    for mechanism in MECHANISMS:
        publish(broker, client, mechanism, PASSWORD)
    equal(broker.read("orders"), dict(enumerate(MECHANISMS)))


def start(*user_flags: str) -> Broker:
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=broker",
                    "-addext", "basicConstraints=critical,CA:FALSE", "-addext", "subjectAltName=DNS:localhost",
                    "-keyout", "broker.key", "-out", "broker.pem"], check=True, capture_output=True)
    plimsoll("user", "add", "shop", "--users", "users", "--publish", "orders", *user_flags, stdin=PASSWORD)
    broker = Broker("--users", "users", "--tls-cert", "broker.pem", "--tls-key", "broker.key")
    broker.lines("CREATE @orders")
    return broker


def publish(broker: Broker, client: Client, mechanism: str, password: str) -> str:
    """Tries to publish the name of the mechanism, and returns the client's errors."""
    command = client(f"localhost:{broker.port}", mechanism, password)
    errors = subprocess.run(command, input=mechanism, stderr=subprocess.PIPE, text=True, timeout=120).stderr
    print(errors)
    return errors


def librdkafka(python: Path) -> Client:
    return lambda *arguments: [str(python), "-B", __file__, *arguments]


def publish_with_librdkafka(address: str, mechanism: str, password: str) -> None:
    # The cases of other clients run without it.
    from confluent_kafka import KafkaError, Producer

    errors: list[KafkaError] = []
    producer = Producer({"bootstrap.servers": address, "broker.address.family": "v4", "error_cb": errors.append,
                         "security.protocol": "SASL_SSL", "ssl.ca.location": "broker.pem",
                         "sasl.mechanism": mechanism, "sasl.username": "shop", "sasl.password": password})
    producer.produce("orders", sys.stdin.read())
    until("it is published or refused", lambda: producer.flush(0.05) == 0 or errors)
    print(errors, file=sys.stderr)


if __name__ == "__main__":
    publish_with_librdkafka(*sys.argv[1:])
