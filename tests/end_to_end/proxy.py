"""A TCP proxy that delays, splits and cuts what passes through it. It knows no protocol."""

import asyncio
import contextlib
import random
import socket
import struct

from processes import background

# The chances for each piece of data, in either direction.
CUT, DELAY = 0.02, 0.1

LOOP = asyncio.new_event_loop()
background(LOOP.run_forever)


def on_loop(coroutine):
    return asyncio.run_coroutine_threadsafe(coroutine, LOOP).result()


class Proxy:
    """`upstream()` is the broker's port, or None while it is down. There are random faults while the event `faulty` is set."""

    def __init__(self, upstream, faulty, seed):
        self.upstream, self.faulty = upstream, faulty
        self.random = random.Random(seed)
        self.connections = {}
        self.cuts = 0
        self.blocked = False
        # The next piece of data that contains these bytes is lost, with its connection.
        self.cut_at = None
        self.server = on_loop(asyncio.start_server(self.serve, "127.0.0.1", 0))
        self.port = self.server.sockets[0].getsockname()[1]
        self.address = f"127.0.0.1:{self.port}"

    async def serve(self, reader, writer):
        writers = self.connections[asyncio.current_task()] = [writer]
        with contextlib.suppress(OSError):
            if (port := self.upstream()) and not self.blocked:
                replies, requests = await asyncio.open_connection("127.0.0.1", port)
                writers.append(requests)
                await asyncio.gather(self.forward(reader, requests), self.forward(replies, writer))
        writer.close()
        del self.connections[asyncio.current_task()]

    async def forward(self, reader, writer):
        """Closing the writer also ends the other direction, which reads from the same socket."""
        draw = random.Random(self.random.random())
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while data := await reader.read(1 << 16):
                if self.cut_at and self.cut_at in data:
                    self.cut_at = None
                    return
                chance = draw.random() if self.faulty.is_set() else 1
                if chance < CUT + DELAY:
                    split = draw.choice([0, draw.randrange(len(data)), len(data) - 1, len(data)])
                    writer.write(data[:split])
                    data = data[split:]
                    await asyncio.sleep(draw.expovariate(1 / 0.04))
                if chance < CUT:
                    self.cuts += 1
                    # Half of the cuts are a reset, the others look like an orderly end.
                    writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", draw.randrange(2), 0))
                    return
                writer.write(data)
                await writer.drain()

    def cut_all(self):
        async def cut():
            for writers in self.connections.values():
                for writer in writers:
                    writer.transport.abort()
            await asyncio.gather(*self.connections)

        on_loop(cut())

    def close(self):
        LOOP.call_soon_threadsafe(self.server.close)
        self.cut_all()
