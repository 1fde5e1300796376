"""The driver for threads. It starts no thread: one of the callers that wait on a connection reads the replies for all."""

from __future__ import annotations

import os
import select
import socket
import ssl
import threading
import time
from collections.abc import Iterable
from contextlib import suppress
from typing import Any, TypeVar, cast

from ._connection import Address
from ._link import Link, Signal
from ._steps import Invoke, Open, Receive, Refresh, Step, Steps

T = TypeVar("T")
CHUNK_BYTES = 1 << 16
POLL_MAX = 1.0
"""Bounds the delay when a signal handler or a KeyboardInterrupt makes a thread miss its wake-up."""
WOULD_BLOCK = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)


class ThreadDriver:
    def __init__(self, tls: ssl.SSLContext | None) -> None:
        self._tls = tls
        self.lock = threading.RLock()
        """Guards the logic and the sockets. Nobody blocks while holding it."""
        self._condition = threading.Condition(self.lock)

    @staticmethod
    def caller() -> object:
        return threading.current_thread()

    @staticmethod
    def callers() -> Iterable[object]:
        return threading.enumerate()

    def run(self, steps: Steps[T]) -> T:
        if self.holds_lock():
            raise RuntimeError("a signal handler or finalizer has interrupted this client; give it a client of its own")
        result, failure = None, None
        try:
            while True:
                with self.lock:
                    step = steps.send(result) if failure is None else steps.throw(failure)
                try:
                    result, failure = self._carry_out(step), None
                except Exception as error:  # noqa: BLE001 (the logic handles it, or raises it again)
                    failure = error
        except StopIteration as done:
            return cast(T, done.value)
        except BaseException:
            with self.lock:
                steps.close()
            raise

    def holds_lock(self) -> bool:
        """`notify` is the only public way to ask whether this thread owns an RLock."""
        try:
            self._condition.notify(0)
        except RuntimeError:
            return False
        return True

    def _carry_out(self, step: Step) -> Any:
        if isinstance(step, Receive):
            return cast(SocketLink, step.call.link).receive(step)
        if isinstance(step, Invoke):
            return step.function()
        if isinstance(step, Open):
            return SocketLink(step.address, _connect(step, self._tls), self.lock)
        if isinstance(step, Refresh):
            with self.lock:
                return cast(SocketLink, step.link).refresh()
        return _wait(self.lock, step.signal, step.timeout)


class SocketLink(Link):
    def __init__(self, address: Address, connected: socket.socket, lock: threading.RLock) -> None:
        super().__init__(address)
        connected.setblocking(False)
        if address.unix is None:
            # If the connection is lost already, its first request fails.
            with suppress(OSError):
                self.peer = connected.getpeername()[0]
        self._socket = connected
        self._lock = lock
        self._unsent = bytearray()
        self._reader: int | None = None
        """The thread that polls. No other one may read, or this one would wait for a reply that has come."""
        self._polled = Signal()
        self._pid = os.getpid()

    def receive(self, step: Receive) -> None:
        me = threading.get_ident()
        timeout = min(step.timeout, POLL_MAX)
        try:
            with self._lock:
                if step.call.is_set:
                    return
                if self._reader is None:
                    self._reader, self._polled = me, Signal()
                reader, polled = self._reader, self._polled
                descriptor, writes = self._socket.fileno(), bool(self._unsent)
            if reader != me:
                _wait(self._lock, polled, timeout)
                return
            is_ready(descriptor, timeout, writes)
            with self._lock:
                self._transfer()
        finally:
            with self._lock:
                if self._reader == me:
                    self._reader = None
                    self._polled.set()

    def refresh(self) -> None:
        if self._reader is None and not self.is_just_heard():
            self._transfer()

    def _transfer(self) -> None:
        try:
            self._flush()
            self._read()
        except BaseException:
            # After a KeyboardInterrupt here, bytes may be lost or sent twice.
            self.close("a call was interrupted")
            raise

    def _read(self) -> None:
        try:
            while data := self._socket.recv(CHUNK_BYTES):
                self.feed(data)
                if not self.calls:
                    return
            self.close("the broker closed it")
        except WOULD_BLOCK:
            pass
        except OSError as error:
            self.fail(error)

    def _write(self, data: bytes) -> None:
        self._unsent += data
        self._flush()

    def _flush(self) -> None:
        try:
            while self._unsent:
                del self._unsent[: self._socket.send(self._unsent[:CHUNK_BYTES])]
        except WOULD_BLOCK:
            pass
        except OSError as error:
            # The broker may have answered before it closed the connection.
            self._read()
            self.fail(error)

    def _disconnect(self) -> None:
        # A shutdown wakes the thread that polls. After a fork it would end the parent's connection.
        if os.getpid() == self._pid:
            with suppress(OSError):
                self._socket.shutdown(socket.SHUT_RDWR)
        self._socket.close()


def _wait(lock: threading.RLock, signal: Signal, timeout: float) -> None:
    """Uses a bare lock, because `Condition.wait` can turn a KeyboardInterrupt into a RuntimeError."""
    deadline, woken = time.monotonic() + timeout, threading.Lock()
    woken.acquire()
    with lock:
        signal.when_set(woken.release)
    while not signal.is_set and (left := deadline - time.monotonic()) > 0:
        woken.acquire(timeout=min(left, POLL_MAX))


def is_ready(descriptor: int, timeout: float, writes: bool = False) -> bool:
    """Waits until a socket can be read, or written."""
    # select() fails for descriptors above 1023, and Windows has no poll().
    if not hasattr(select, "poll"):
        return any(select.select([descriptor], [descriptor] * writes, [], timeout))
    poll = select.poll()
    poll.register(descriptor, select.POLLIN | (select.POLLOUT if writes else 0))
    return bool(poll.poll(timeout * 1000))


def _connect(step: Open, tls: ssl.SSLContext | None) -> socket.socket:
    path = step.address.unix
    plain = socket.create_connection(step.address.host_and_port, step.timeout) if path is None else socket.socket(socket.AF_UNIX)
    try:
        if path is not None:
            plain.settimeout(step.timeout)
            plain.connect(path)
            return plain
        if plain.getsockname() == plain.getpeername():
            # If nobody listens on a port of this machine, the kernel may connect a socket with itself.
            raise ConnectionRefusedError("nobody listens there")
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return plain if tls is None else tls.wrap_socket(plain, server_hostname=step.address.host_and_port[0])
    except BaseException:
        plain.close()
        raise
