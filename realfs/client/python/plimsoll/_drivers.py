"""Carries out the steps of a session: once with sockets that block, and once with asyncio. Nothing is decided here."""

from __future__ import annotations

import asyncio
import socket
import ssl
import time
from collections.abc import Awaitable
from typing import Any, TypeVar, cast

from ._protocol import Buffer, Request
from ._session import Exchange, Open, Step, Steps

T = TypeVar("T")


def run(steps: Steps[T], tls: ssl.SSLContext | None) -> T:
    try:
        step = next(steps)
        while True:
            try:
                result = _carry_out(step, tls)
            except BaseException as error:  # noqa: BLE001 (the session closes the connection, and raises it again)
                step = steps.throw(error)
            else:
                step = steps.send(result)
    except StopIteration as done:
        return cast(T, done.value)


async def run_async(steps: Steps[T], tls: ssl.SSLContext | None) -> T:
    try:
        step = next(steps)
        while True:
            try:
                result = await _carry_out_async(step, tls)
            except BaseException as error:  # noqa: BLE001 (the session closes the connection, and raises it again)
                step = steps.throw(error)
            else:
                step = steps.send(result)
    except StopIteration as done:
        return cast(T, done.value)


def _carry_out(step: Step, tls: ssl.SSLContext | None) -> Any:
    if isinstance(step, Exchange):
        return step.link.exchange(step.request, step.timeout)
    if isinstance(step, Open):
        return SocketLink(step, tls)
    return time.sleep(step.seconds)


def _carry_out_async(step: Step, tls: ssl.SSLContext | None) -> Awaitable[Any]:
    if isinstance(step, Exchange):
        return cast(StreamLink, step.link).exchange(step.request, step.timeout)
    if isinstance(step, Open):
        return _within(step.timeout, StreamLink.open(step, tls))
    return asyncio.sleep(step.seconds)


class SocketLink:
    def __init__(self, step: Open, tls: ssl.SSLContext | None) -> None:
        self._buffer = Buffer()
        path = step.address.unix
        self._socket = socket.create_connection(step.address.host_and_port, step.timeout) if path is None else socket.socket(socket.AF_UNIX)
        try:
            if path is not None:
                self._socket.settimeout(step.timeout)
                self._socket.connect(path)
                return
            if self._socket.getsockname() == self._socket.getpeername():
                # If nobody listens on a port of this machine, the kernel may connect a socket with itself.
                raise ConnectionRefusedError("nobody listens there")
            self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if tls is not None:
                self._socket = tls.wrap_socket(self._socket, server_hostname=step.address.host_and_port[0])
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        self._socket.close()

    def exchange(self, request: Request[T], timeout: float) -> T:
        self._socket.settimeout(timeout)
        self._socket.sendall(request.data)
        reply = request.read(self._buffer)
        while True:
            try:
                next(reply)
            except StopIteration as done:
                return cast(T, done.value)
            _feed(self._buffer, self._socket.recv(1 << 16))


class StreamLink:
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer, self._buffer = reader, writer, Buffer()

    @staticmethod
    async def open(step: Open, tls: ssl.SSLContext | None) -> StreamLink:
        if step.address.unix is not None:
            return StreamLink(*await asyncio.open_unix_connection(step.address.unix))
        reader, writer = await asyncio.open_connection(*step.address.host_and_port, ssl=tls)
        if writer.get_extra_info("sockname") == writer.get_extra_info("peername"):
            writer.close()
            raise ConnectionRefusedError("nobody listens there")
        return StreamLink(reader, writer)

    def close(self) -> None:
        # `close` waits until everything is sent, and a broker that hangs takes nothing.
        if not self._writer.is_closing() and self._writer.transport.get_write_buffer_size() > 0:
            self._writer.transport.abort()
        else:
            self._writer.close()

    async def exchange(self, request: Request[T], timeout: float) -> T:
        self._writer.write(request.data)
        reply = request.read(self._buffer)
        while True:
            try:
                next(reply)
            except StopIteration as done:
                return cast(T, done.value)
            _feed(self._buffer, await _within(timeout, self._reader.read(1 << 16)))


def _feed(buffer: Buffer, data: bytes) -> None:
    if not data:
        raise ConnectionResetError("the broker closed it")
    buffer.feed(data)


async def _within(timeout: float, work: Awaitable[T]) -> T:
    try:
        return await asyncio.wait_for(work, timeout)
    except asyncio.TimeoutError:
        # Before Python 3.11 that is no OSError.
        raise TimeoutError("timed out") from None
