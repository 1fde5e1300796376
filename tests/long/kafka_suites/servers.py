"""The brokers for a suite: one without users, and one that demands a sign-in.

kafka-go's tests always dial localhost:9092 and localhost:9093. They create and delete topics, so they must never reach
somebody else's Kafka: a test starts only while our own processes listen on both ports.
"""

from __future__ import annotations

import contextlib
import errno
import os
import socket
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import kafka_servers
import packages
from harness import Broker, plimsoll, until

# kafka-go's tests have these built in.
USERS = {"adminplain": "admin-secret", "adminscram256": "admin-secret-256", "adminscram512": "admin-secret-512"}


class Ports(NamedTuple):
    without_users: int
    with_users: int


class Listener(NamedTuple):
    pid: int
    port: int

    def is_listening(self) -> bool:
        """Asks the kernel, because a connection would succeed with a stranger's server too."""
        descriptors = set()
        for descriptor in Path(f"/proc/{self.pid}/fd").glob("*"):
            with contextlib.suppress(OSError):
                descriptors.add(os.readlink(descriptor))
        for line in Path("/proc/net/tcp").read_text().splitlines()[1:]:
            fields = line.split()
            address, state, inode = fields[1], fields[3], fields[9]
            if address == f"0100007F:{self.port:04X}" and state == "0A":
                return f"socket:[{inode}]" in descriptors
        return False


@contextlib.contextmanager
def claimed(ports: Ports) -> Iterator[None]:
    """Checks that the ports are free. Holds them on the other addresses of localhost, where a client may try first."""
    with contextlib.ExitStack() as stack:
        for port in ports:
            for family, *_, address in set(socket.getaddrinfo("localhost", port, type=socket.SOCK_STREAM)):
                try:
                    if address[0] == "127.0.0.1":
                        socket.create_server(address).close()
                    else:
                        stack.enter_context(socket.socket(family)).bind(address)
                except OSError as error:
                    is_ipv6_off = address[0] == "::1" and error.errno in (errno.EAFNOSUPPORT, errno.EADDRNOTAVAIL)
                    if not is_ipv6_off:
                        sys.exit(f"the tests need port {port} of {address[0]}: {os.strerror(error.errno)}; free it")
        yield


@contextlib.contextmanager
def plimsoll_brokers(ports: Ports, scratch: Path) -> Iterator[list[Listener]]:
    users = str(scratch / "users")
    rights = ["--publish=*", "--consume=*", "--manage=*"]
    for name, password in USERS.items():
        plimsoll("user", "add", name, "--users", users, *rights, stdin=f"{password}\n")
    with contextlib.ExitStack() as stack:
        listeners = []
        for port, flags in ((ports.without_users, []), (ports.with_users, ["--users", users])):
            directory = scratch / str(port)
            directory.mkdir()
            broker = Broker("--advertise", f"localhost:{port}", *flags, port=port, directory=directory)
            stack.callback(broker.kill)
            listeners.append(Listener(broker.process.pid, port))
        yield listeners


@contextlib.contextmanager
def kafka_node(ports: Ports, scratch: Path) -> Iterator[list[Listener]]:
    """One real Kafka with both listeners. It has no SCRAM users."""
    login = "org.apache.kafka.common.security.plain.PlainLoginModule"
    settings = {
        "listener.security.protocol.map":
            "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OPEN:PLAINTEXT,USERS:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN",
        "listener.name.users.plain.sasl.jaas.config": f'{login} required user_adminplain="{USERS["adminplain"]}";',
    }
    addresses = f",OPEN://localhost:{ports.without_users},USERS://localhost:{ports.with_users}"
    options = [*packages.LIGHT, "-Djava.net.preferIPv4Stack=true"]
    with kafka_servers.kafka(scratch, options, settings, addresses) as server:
        listeners = [Listener(server.process.pid, port) for port in ports]
        until("Kafka listens on both ports", lambda: all(listener.is_listening() for listener in listeners))
        yield listeners
