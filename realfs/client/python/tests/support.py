"""Fixtures that run one test with both clients."""

import asyncio
import contextlib
import socketserver
import threading
import time
import unittest

from plimsoll import AsyncClient, Client

from .test_client import Broker, Waiting

PATIENCE = 60
ENABLED = b"ENABLED duplicates transactions causes partitions run-times job-details guarded-queues\n"


def wait_until(condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, "the condition never became true"
        time.sleep(0.005)


def values(client):
    return [message.value.decode() for message in client.read(0, max=10_000)]


class Case(unittest.TestCase):
    def start(self, *flags):
        self.broker = Broker(*flags)
        self.addCleanup(self.broker.end)
        self.address = f"127.0.0.1:{self.broker.port}"

    def restart(self):
        self.broker.kill()
        self.broker.start()

    def script(self, *replies, enable=ENABLED):
        """Starts a server that gives these replies in turn. `None` cuts the connection. Returns the list of requests."""
        requests, remaining = [], iter(replies)

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                with contextlib.suppress(OSError):
                    for line in self.rfile:
                        if line.startswith(b"ENABLE"):
                            self.wfile.write(enable)
                            continue
                        if line.startswith(b"WORKER"):
                            self.wfile.write(b"OK\n")
                            continue
                        if line.startswith(b"TX "):
                            line += self.rfile.read(int(line.split()[2]) + 1)
                        requests.append(line + self.rfile.readline() if line.startswith(b"PUB") else line)
                        if (reply := next(remaining, None)) is None:
                            return
                        self.wfile.write(reply.encode() + b"\n")

        server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        self.address = f"127.0.0.1:{server.server_address[1]}"
        return requests

    def connect(self, **options):
        client = Client(self.address, **options)
        self.addCleanup(client.close)
        return client


class WithAsyncio:
    def connect(self, **options):
        loop, client = asyncio.new_event_loop(), AsyncClient(self.address, **options)
        self.addCleanup(loop.close)
        self.addCleanup(lambda: loop.run_until_complete(asyncio.sleep(0)))
        self.addCleanup(client.close)
        return Waiting(loop, client)
