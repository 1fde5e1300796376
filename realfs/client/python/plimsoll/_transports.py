"""The driver for asyncio. The event loop feeds replies to a link, so cancelling a task never interrupts a read."""

from __future__ import annotations

import asyncio
import math
import os
import socket
import ssl
from collections.abc import Iterable
from contextlib import suppress
from typing import Any, TypeVar, cast

from ._connection import Address
from ._link import Link, Signal
from ._sockets import CHUNK_BYTES, is_ready
from ._steps import Invoke, Open, Receive, Refresh, Step, Steps

T = TypeVar("T")


class TaskDriver:
    def __init__(self, tls: ssl.SSLContext | None) -> None:
        self._tls = tls

    @staticmethod
    def caller() -> object:
        return asyncio.current_task()

    @staticmethod
    def callers() -> Iterable[object]:
        try:
            return asyncio.all_tasks()
        except RuntimeError:
            # close() can be called outside of the loop.
            return ()

    async def run(self, steps: Steps[T]) -> T:
        result, failure = None, None
        try:
            while True:
                step = steps.send(result) if failure is None else steps.throw(failure)
                try:
                    result, failure = await self._carry_out(step), None
                except Exception as error:  # noqa: BLE001 (the logic handles it, or raises it again)
                    failure = error
        except StopIteration as done:
            return cast(T, done.value)
        finally:
            steps.close()

    async def _carry_out(self, step: Step) -> Any:
        if isinstance(step, Invoke):
            return step.function()
        if isinstance(step, Refresh):
            return await cast(TransportLink, step.link).refresh()
        if isinstance(step, Open):
            return await _connect(step, self._tls)
        return await _wait(step.call if isinstance(step, Receive) else step.signal, step.timeout)


class TransportLink(Link, asyncio.BufferedProtocol):
    def __init__(self, address: Address) -> None:
        super().__init__(address)
        self._loop = asyncio.get_running_loop()
        self._pid = os.getpid()
        self._transport: asyncio.Transport | None = None
        # Otherwise the loop maps 256 KiB of new memory for each read.
        self._chunk = memoryview(bytearray(CHUNK_BYTES))

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        self._socket = transport.get_extra_info("socket")
        if self.address.unix is None and (peer := transport.get_extra_info("peername")):
            self.peer = peer[0]
        if self.error is not None:
            self._disconnect()
        elif self.address.unix is None and transport.get_extra_info("sockname") == transport.get_extra_info("peername"):
            self.close("nobody listens there")

    def get_buffer(self, sizehint: int) -> memoryview:
        return self._chunk

    def buffer_updated(self, nbytes: int) -> None:
        self.feed(self._chunk[:nbytes].tobytes())

    def eof_received(self) -> None:
        self.close("the broker closed it")

    def connection_lost(self, exc: Exception | None) -> None:
        self._transport = None
        self.fail(exc if isinstance(exc, OSError) else ConnectionError("the broker closed it"))

    async def refresh(self) -> None:
        if self._loop is not asyncio.get_running_loop():
            self.close("its event loop no longer runs")
        if self.is_just_heard():
            return
        # The application may have blocked the loop since the broker closed the connection.
        while self.error is None and not self.calls and (self._socket.fileno() < 0 or is_ready(self._socket.fileno(), 0)):
            await asyncio.sleep(0)

    def _write(self, data: bytes) -> None:
        # For a transport that is closing, connection_lost follows and fails the call.
        if self._transport is not None and not self._transport.is_closing():
            self._transport.write(data)

    def _disconnect(self) -> None:
        # After a fork, the socket and the loop's selector still belong to the parent.
        if self._transport is None or os.getpid() != self._pid:
            return
        # The loop may never run again, and the broker must release groups and leases now.
        with suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)
        if not self._loop.is_closed():
            self._transport.abort()


async def _connect(step: Open, tls: ssl.SSLContext | None) -> TransportLink:
    loop, link, done = asyncio.get_running_loop(), TransportLink(step.address), Signal()
    if step.address.unix is not None:
        opening = loop.create_task(loop.create_unix_connection(lambda: link, step.address.unix))
    else:
        opening = loop.create_task(loop.create_connection(lambda: link, *step.address.host_and_port, ssl=tls))
    opening.add_done_callback(lambda _: done.set())
    try:
        await _wait(done, step.timeout)
        if not opening.done():
            raise TimeoutError("timed out")
        opening.result()
        return link
    except BaseException:
        opening.cancel()
        link.close()
        raise


async def _wait(signal: Signal, timeout: float) -> None:
    loop = asyncio.get_running_loop()
    woken = loop.create_future()

    def wake() -> None:
        if not woken.done() and not loop.is_closed():
            woken.set_result(None)

    signal.when_set(wake)
    timer = loop.call_later(timeout, wake) if timeout < math.inf else None
    try:
        await woken
    finally:
        if timer is not None:
            timer.cancel()
