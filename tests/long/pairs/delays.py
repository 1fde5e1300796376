"""A proxy that makes a store as slow as S3: delays.py HOST PORT STORE_PORT

It listens on HOST:PORT, and passes each request to that host's STORE_PORT. The store's own time comes on top.
`GET /counts` is answered with how many requests of each kind it has passed.
"""

from __future__ import annotations

import json
import random
import socket
import sys
import threading
import time
from collections import Counter
from contextlib import suppress

PUT_SECONDS = 0.050
OTHER_SECONDS = 0.025
SLOW_SECONDS = 0.300
SLOW_SHARE = 0.01
CHUNK_BYTES = 1 << 20
COUNTS: Counter[str] = Counter()


def delay(method: bytes) -> float:
    if random.random() < SLOW_SHARE:
        return SLOW_SECONDS
    return PUT_SECONDS if method == b"PUT" else OTHER_SECONDS


def pass_requests(client: socket.socket, store: socket.socket) -> None:
    """The client for S3 states the length of each body, so that tells where the next request begins."""
    with client.makefile("rb") as requests:
        while line := requests.readline():
            head, left = line, 0
            while line.strip():
                line = requests.readline()
                head += line
                name, _, value = line.lower().partition(b":")
                if name == b"content-length":
                    left = int(value)
            method, target = head.split(b" ", 2)[:2]
            if target == b"/counts":
                body = json.dumps(COUNTS).encode()
                client.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
                continue
            COUNTS["LIST" if b"list-type=" in target else method.decode()] += 1
            time.sleep(delay(method))
            store.sendall(head)
            while left and (chunk := requests.read1(min(left, CHUNK_BYTES))):
                store.sendall(chunk)
                left -= len(chunk)


def pass_replies(store: socket.socket, client: socket.socket) -> None:
    with suppress(OSError):
        while chunk := store.recv(CHUNK_BYTES):
            client.sendall(chunk)
    with suppress(OSError):
        client.shutdown(socket.SHUT_RDWR)


def serve(client: socket.socket, address: tuple[str, int]) -> None:
    with suppress(OSError), client, socket.create_connection(address) as store:
        for end in (client, store):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        replies = threading.Thread(target=pass_replies, args=(store, client), daemon=True)
        replies.start()
        with suppress(OSError):
            pass_requests(client, store)
        with suppress(OSError):
            store.shutdown(socket.SHUT_RDWR)
        replies.join()


def main(host: str, port: int, store_port: int) -> None:
    with socket.create_server((host, port), backlog=1024) as listener:
        while True:
            client, _ = listener.accept()
            threading.Thread(target=serve, args=(client, (host, store_port)), daemon=True).start()


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]))
