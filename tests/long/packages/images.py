"""Runs the images in PACKAGES: `images.py PACKAGES SCRATCH`."""

import os
import socket
import subprocess
import sys
from pathlib import Path

from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient
from container import Container, run, wait_until

PACKAGES, SCRATCH = map(Path, sys.argv[1:])
HOST_PORT = 32768


def image(name, architecture="amd64"):
    [archive] = PACKAGES.glob(f"{name}-[0-9]*-{architecture}.image.tar")
    return archive


def plain_image_keeps_messages(architecture, user):
    container = Container(image("plimsoll", architecture), SCRATCH, user=user, read_only=True)
    assert not container.is_healthy()
    container.start()
    assert container.process.wait(20) == 2 and "PLIMSOLL_INSECURE=on" in container.output(), container.output()
    container.environment["PLIMSOLL_INSECURE"] = "on"
    container.start()
    container.wait_until_healthy()
    assert "DURABLE" in container.execute("/plimsoll", "pub", "order 17", "order 18")
    container.kill()
    container.start()
    container.wait_until_healthy()
    assert container.execute("/plimsoll", "consume", "--address", "localhost:7717") == "order 17\norder 18\n"
    container.stop()
    assert (container.directory / "volume/plimsoll/topics").is_dir()
    assert (container.root / "etc/ssl/certs/ca-certificates.crt").read_text().count("BEGIN CERTIFICATE") > 100
    print(f"plimsoll, {architecture}, as {user}: ok")


def plain_image_is_healthy_with_users_and_tls() -> None:
    key, certificate = SCRATCH / "key.pem", SCRATCH / "cert.pem"
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
        "-subj", "/CN=plimsoll", "-keyout", key, "-out", certificate, stderr=subprocess.DEVNULL)
    files = {"/secret/users": "# nobody\n", "/secret/cert": certificate.read_text(), "/secret/key": key.read_text()}
    variables = {"PLIMSOLL_USERS": "/secret/users", "PLIMSOLL_TLS_CERT": "/secret/cert",
                 "PLIMSOLL_TLS_KEY": "/secret/key"}
    container = Container(image("plimsoll"), SCRATCH, user="4711:4711", read_only=True, files=files,
                          environment=variables)
    container.start()
    container.wait_until_healthy()
    assert "PAGE address=https://" in container.output(), container.output()
    container.stop()
    print("plimsoll, with users and TLS: ok")


def told(bootstrap):
    [broker] = AdminClient({"bootstrap.servers": bootstrap}).list_topics(timeout=20).brokers.values()
    return f"{broker.host}:{broker.port}"


def publish_and_read(bootstrap, expected):
    producer = Producer({"bootstrap.servers": bootstrap})
    producer.produce("orders", expected[-1], partition=0)
    assert producer.flush(20) == 0
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "test", "auto.offset.reset": "earliest",
                         "enable.auto.commit": False})
    consumer.subscribe(["orders"])
    assert [message.value() for message in consumer.consume(len(expected), 20)] == expected
    consumer.close()


def module_starts_it(name, listeners, ports, script, awaited):
    """A module of Testcontainers starts a shell that waits, and copies in a script once it knows the published port."""
    outer, inner = ports
    environment = {"KAFKA_LISTENERS": listeners, "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1", "KAFKA_NODE_ID": "1",
                   "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"}
    container = Container(image("plimsoll-kafka"), SCRATCH, environment=environment)
    path, shell, lines = script
    container.start(["sh", "-c", f"while [ ! -f {path} ]; do sleep 0.1; done; {shell} {path}"])
    forward = ["socat", f"TCP-LISTEN:{HOST_PORT},reuseaddr,fork", f"TCP:127.0.0.1:{outer}"]
    with subprocess.Popen(forward) as published:
        advertised = f"PLAINTEXT://localhost:{HOST_PORT},BROKER://$(hostname -i | cut -d' ' -f1):{inner}"
        container.write(path, "\n".join(["#!/bin/bash", f"export KAFKA_ADVERTISED_LISTENERS={advertised}", *lines]), 0o755)
        if awaited:
            wait_until(awaited, lambda: awaited in container.output() or container.process.poll() is not None)
        container.wait_until_healthy()
        assert told(f"127.0.0.1:{HOST_PORT}") == f"localhost:{HOST_PORT}"
        assert told(f"127.0.0.1:{inner}") == f"127.0.0.1:{inner}"
        publish_and_read(f"127.0.0.1:{HOST_PORT}", [b"order 17"])
        assert "not found" not in container.output(), container.output()
        published.terminate()
    container.kill()
    print(f"plimsoll-kafka, with the steps of {name}: ok")


def modules_start_it():
    confluent = "/etc/confluent/docker"
    java = "PLAINTEXT://:9092,BROKER://:9093,CONTROLLER://:9094"
    others = "PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092"
    with_controller = f"{others},CONTROLLER://0.0.0.0:9094"
    running = "Transitioning from RECOVERY to RUNNING"
    format_storage = [f"sed -i /KAFKA_ZOOKEEPER_CONNECT/d {confluent}/configure",
                      f"echo 'kafka-storage format -t \"$(kafka-storage random-uuid)\"' >>{confluent}/configure"]
    zookeeper = ["echo clientPort=2181 >zookeeper.properties", "zookeeper-server-start zookeeper.properties &"]
    skip_checks = [f"echo >{confluent}/ensure"]
    launch = [f". {confluent}/bash-config", f"{confluent}/configure", f"{confluent}/launch"]
    in_tmp = "/tmp/testcontainers_start.sh"
    module_starts_it("Java", java, (9092, 9093), (in_tmp, "", ["/etc/kafka/docker/run"]), running)
    module_starts_it("Java for Confluent", java, (9092, 9093), (in_tmp, "", [f"{confluent}/run"]), running)
    script = ("/usr/sbin/testcontainers_start.sh", "bash", format_storage + skip_checks + launch)
    module_starts_it("Go", with_controller, (9093, 9092), script, running)
    script = ("/tc-start.sh", "sh", zookeeper + launch)
    module_starts_it("Python", others, (9093, 9092), script, "[KafkaServer id=1] started")
    script = ("/tc-start.sh", "sh", format_storage + launch)
    module_starts_it("Python with KRaft", with_controller, (9093, 9092), script, "Kafka Server started")
    module_starts_it("Node.js", others, (9093, 9092), (in_tmp, "", [*skip_checks, *zookeeper, f"{confluent}/run"]), None)


def compose_file_keeps_working():
    environment = {
        "KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://kafka:29092, HOST://localhost:9092",
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,SSL:SSL",
        "KAFKA_CFG_NUM_PARTITIONS": "3",
        "KAFKA_ZOOKEEPER_CONNECT": "zookeeper:2181",
    }
    container = Container(image("plimsoll-kafka"), SCRATCH, user="1000:1000", read_only=True, environment=environment)
    container.start()
    container.wait_until_healthy()
    assert "these variables are ignored: KAFKA_ZOOKEEPER_CONNECT \n" in container.output(), container.output()
    assert (told("127.0.0.1:29092"), told("127.0.0.1:9092")) == ("kafka:29092", "localhost:9092")
    publish_and_read("localhost:9092", [b"order 17"])
    container.kill()
    container.start()
    container.wait_until_healthy()
    publish_and_read("localhost:9092", [b"order 17", b"order 18"])
    assert len(AdminClient({"bootstrap.servers": "localhost:9092"}).list_topics(timeout=20).topics["orders"].partitions) == 3
    container.stop()

    container.environment = {"PATH": container.environment["PATH"]}
    container.start()
    container.wait_until_healthy()
    assert told("127.0.0.1:9092") == "localhost:9092"
    container.stop()
    print("plimsoll-kafka, with the variables of a Compose file: ok")


def messages_are_in_the_mounted_volume():
    for mounted, variables in [
        ("/bitnami/kafka/data", {"KAFKA_CFG_ADVERTISED_LISTENERS": "PLAINTEXT://localhost:29092"}),
        ("/tmp/kraft-combined-logs", {"KAFKA_LISTENERS": "PLAINTEXT://localhost:9092"}),
        ("/var/lib/kafka/data", {"KAFKA_LOG_DIRS": "/tmp/kraft-combined-logs"}),
        ("/logs", {"KAFKA_LOG_DIRS": "/logs/one,/logs/two"}),
    ]:
        container = Container(image("plimsoll-kafka"), SCRATCH, environment=variables)
        volume = container.directory / "mounted"
        run("mkdir", "-p", volume, container.root / mounted[1:])
        run("mount", "--bind", volume, container.root / mounted[1:])
        container.start()
        container.wait_until_healthy()
        container.execute("sh", "-c", "nc -z localhost 9092 && nc -w 1 -vz 127.0.0.1 9092 && ! nc -z localhost 1 2>/dev/null")
        assert "DURABLE" in container.execute("plimsoll", "pub", "order 17")
        container.stop()
        assert list(volume.glob("**/plimsoll/topics")), (mounted, container.output())
    print("plimsoll-kafka, with the volumes of other images: ok")


def mistakes_are_refused():
    container = Container(image("plimsoll-kafka"), SCRATCH)
    path = container.environment["PATH"]
    for environment, reason in [
        ({"KAFKA_LISTENERS": "SASL_PLAINTEXT://:9092"}, "sign-in or TLS"),
        ({"KAFKA_LISTENERS": "a://:9092", "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "A:ssl"}, "sign-in or TLS"),
        ({"KAFKA_SSL_KEYSTORE_FILENAME": "a.jks"}, "KAFKA_SSL_KEYSTORE_FILENAME asks"),
        ({"KAFKA_LISTENER_NAME_A_SCRAM-SHA-256_SASL_JAAS_CONFIG": "x"}, "sign-in or TLS"),
        ({"KAFKA_OPTS": "-Djava.security.auth.login.config=/x"}, "sign-in or TLS"),
        ({"KAFKA_CFG_AUTHORIZER_CLASS_NAME": "x"}, "sign-in or TLS"),
        ({"KAFKA_PROCESS_ROLES": "controller"}, "only a controller"),
        ({"KAFKA_CFG_PROCESS_ROLES": "controller", "KAFKA_CFG_LISTENERS": "RAFT://:9093"}, "only a controller"),
        ({"KAFKA_LISTENERS": "CONTROLLER://:9093"}, "only a controller"),
        ({"KAFKA_LISTENERS": "localhost:9092"}, "write NAME://host:port"),
        ({"KAFKA_LISTENERS": "A://:1", "KAFKA_ADVERTISED_LISTENERS": "B://b:1"}, "has the listener B"),
        ({"KAFKA_ADVERTISED_LISTENERS": "A://0.0.0.0:9092"}, "clients can connect to"),
    ]:
        container.environment = {"PATH": path, **environment}
        container.start()
        assert container.process.wait(20) == 2 and reason in container.output(), (environment, container.output())
    print("plimsoll-kafka, with mistakes: ok")


def a_node_of_a_cluster_is_refused():
    container = Container(image("plimsoll-kafka"), SCRATCH)
    path = container.environment["PATH"]
    signs = [
        {"CONTROLLER_QUORUM_VOTERS": "1@a:9093,2@b:9093"},
        {"CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": "a:9093,b:9093,c:9093"},
        {"INITIAL_CONTROLLERS": "0@a:9093:x,1@b:9093:y"},
        {"ZOOKEEPER_CONNECT": "a:2181,b:2181/kafka"},
        {"OFFSETS_TOPIC_REPLICATION_FACTOR": "3"},
        {"DEFAULT_REPLICATION_FACTOR": "2"},
        {"TRANSACTION_STATE_LOG_REPLICATION_FACTOR": "3"},
        {"CONFLUENT_LICENSE_TOPIC_REPLICATION_FACTOR": "3"},
        {"SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR": "2"},
        {"MIN_INSYNC_REPLICAS": "2"},
        {"PROCESS_ROLES": "broker", "CONTROLLER_QUORUM_VOTERS": "1@controller:9093"},
        {"BROKER_ID": "2", "ZOOKEEPER_CONNECT": "zookeeper:2181"},
        {"NODE_ID": "10", "CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": "a:9093"},
        {"NODE_ID": "1", "CONTROLLER_QUORUM_VOTERS": "10@a:9093"},
        {"NODE_ID": "1", "INITIAL_CONTROLLERS": "0@a:9093:x"},
        {"NODE_ID_COMMAND": "hostname"},
        {"CONTROLLER_QUORUM_BOOTSTRAP_SERVERS_COMMAND": "cat /nodes"},
        {"CONTROLLER_QUORUM_BOOTSTRAP_SERVERS_FILE": "/nodes"},
        {"INITIAL_CONTROLLERS_FILE": "/nodes"},
    ]
    for environment in [
        *({prefix + name: value for name, value in sign.items()} for sign in signs for prefix in ["KAFKA_", "KAFKA_CFG_"]),
        {"STORAGE_FORMAT_ARGS": "--initial-controllers 1@a:9093:x,2@b:9093:y"},
        {"STORAGE_FORMAT_ARGS": "--no-initial-controllers"},
        {"BROKER_ID_COMMAND": "hostname"},
    ]:
        container.environment = {"PATH": path, **environment}
        container.start()
        assert container.process.wait(20) == 2, (environment, container.output())
        assert container.output().startswith(f"plimsoll-kafka: {next(iter(environment))}"), container.output()
        assert "messages of its own; keep one" in container.output(), container.output()
    print("plimsoll-kafka, as a node of a cluster: ok")


def the_only_node_starts():
    container = Container(image("plimsoll-kafka"), SCRATCH)
    path = container.environment["PATH"]
    for environment in [
        {"KAFKA_NODE_ID": "7", "KAFKA_PROCESS_ROLES": "broker,controller", "KAFKA_CONTROLLER_QUORUM_VOTERS": "7@a:9093",
         "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": "1", "KAFKA_DEFAULT_REPLICATION_FACTOR": "1"},
        {"KAFKA_NODE_ID": "1", "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": "a:9093", "STORAGE_FORMAT_ARGS": "--standalone"},
        {"KAFKA_CFG_NODE_ID": "0", "KAFKA_CFG_PROCESS_ROLES": "controller,broker", "KAFKA_INITIAL_CONTROLLERS": "0@a:9093:x"},
        {"KAFKA_BROKER_ID": "1", "KAFKA_ZOOKEEPER_CONNECT": "zookeeper:2181"},
        {"KAFKA_BROKER_ID": "-1", "KAFKA_ZOOKEEPER_CONNECT": "zookeeper:2181"},
    ]:
        container.environment = {"PATH": path, **environment}
        container.start()
        container.wait_until_healthy()
        container.stop()
    print("plimsoll-kafka, as the only node: ok")


assert os.uname().machine == "x86_64", "the tests of the images need a machine with amd64"
socket.sethostname("container")
for user in ["0:0", "4711:4711"]:
    plain_image_keeps_messages("amd64", user)
plain_image_is_healthy_with_users_and_tls()
modules_start_it()
compose_file_keeps_working()
messages_are_in_the_mounted_volume()
mistakes_are_refused()
a_node_of_a_cluster_is_refused()
the_only_node_starts()
plain_image_keeps_messages("arm64", "4711:4711")
