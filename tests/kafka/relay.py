"""Single requests of Kafka's protocol, which relay.go encodes. Names of requests and fields are those of kmsg."""

from __future__ import annotations

import base64
import contextlib
import functools
import hashlib
import hmac
import json
import secrets
import struct
import subprocess
from pathlib import Path
from typing import Any

import packages

Fields = dict[str, Any]

# The mechanisms of SCRAM by their numbers in the protocol.
SHA_256, SHA_512 = 1, 2
BITS = {SHA_256: 256, SHA_512: 512}


class Closed(Exception):
    """The broker has closed the connection."""


@functools.cache
def program() -> Path:
    return packages.franz("relay")


class Connection:
    def __init__(self, address: str, source_ip: str = "127.0.0.1") -> None:
        command = [str(program()), address, source_ip]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        # The oldest and the newest version of each request that the broker offers.
        self.versions: dict[str, list[int]] = self.ask("ApiVersions", {}, 0)

    def ask(self, name: str, fields: Fields, version: int | None = None) -> Fields:
        """Bytes in `fields` are sent as they are. In the response they are base64."""
        assert self.process.stdin and self.process.stdout
        line = {"Name": name, "Version": self.versions[name][1] if version is None else version, "Fields": fields}
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(json.dumps(line, default=to_base64).encode() + b"\n")
            self.process.stdin.flush()
        response = self.process.stdout.readline()
        if not response:
            raise Closed(f"no response to {line}")
        return json.loads(response)

    def sign_in(self, user: str, password: str, mechanism: int = SHA_256) -> bool:
        digest = f"sha{BITS[mechanism]}"
        assert self.ask("SASLHandshake", {"Mechanism": f"SCRAM-SHA-{BITS[mechanism]}"})["ErrorCode"] == 0
        first = f"n={user},r={secrets.token_hex(16)}"
        response = self.ask("SASLAuthenticate", {"SASLAuthBytes": f"n,,{first}".encode()})
        if response["ErrorCode"]:
            return False
        challenge = base64.b64decode(response["SASLAuthBytes"]).decode()
        attributes = dict(attribute.split("=", 1) for attribute in challenge.split(","))
        salted = hashlib.pbkdf2_hmac(digest, password.encode(), base64.b64decode(attributes["s"]), int(attributes["i"]))
        client_key = hmac.digest(salted, b"Client Key", digest)
        final = f"c=biws,r={attributes['r']}"
        stored_key = hashlib.new(digest, client_key).digest()
        signature = hmac.digest(stored_key, f"{first},{challenge},{final}".encode(), digest)
        proof = to_base64(bytes(left ^ right for left, right in zip(client_key, signature, strict=False)))
        return self.ask("SASLAuthenticate", {"SASLAuthBytes": f"{final},p={proof}".encode()})["ErrorCode"] == 0

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


def credential(user: str, password: str, mechanism: int = SHA_256, iterations: int = 4096) -> Fields:
    """An upsertion of AlterUserSCRAMCredentials."""
    salt = secrets.token_bytes(16)
    salted = hashlib.pbkdf2_hmac(f"sha{BITS[mechanism]}", password.encode(), salt, iterations)
    return {"Name": user, "Mechanism": mechanism, "Iterations": iterations, "Salt": salt, "SaltedPassword": salted}


def batch(producer_id: int = -1, epoch: int = -1, is_transactional: bool = False) -> bytes:
    """A producer's first batch, with one record."""
    record = b"\x0e\0\0\0\x01\x02v\0"
    sequence = -1 if producer_id < 0 else 0
    checked = struct.pack(">hiqqqhii", 0x10 * is_transactional, 0, 1, 1, producer_id, epoch, sequence, 1) + record
    return struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, crc32c(checked)) + checked


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def to_base64(data: bytes) -> str:
    return base64.b64encode(data).decode()
