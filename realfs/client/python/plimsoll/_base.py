"""What both clients have in common: their options, and starting afresh in another process."""

from __future__ import annotations

import os
import ssl
from collections.abc import Sequence
from types import MethodType
from typing import TYPE_CHECKING, Any
from weakref import WeakValueDictionary

from . import _arguments as check
from . import _callers as callers
from ._connection import Options
from ._engine import Engine
from ._protocol import Level, Request
from ._sockets import ThreadDriver
from ._steps import Steps
from ._transports import TaskDriver
from ._unread import Unread

_clients: WeakValueDictionary[int, BaseClient[Any]] = WeakValueDictionary()


class BaseClient[Driver: (ThreadDriver, TaskDriver)]:
    _driver_type: type[Driver]

    def __init__(
        self,
        address: str | Sequence[str] = "127.0.0.1:7717",
        *,
        user: str | None = None,
        password: str | None = None,
        consumer: str | None = None,
        tls: ssl.SSLContext | bool | None = None,
        timeout: float = 30.0,
        retry_for: float = 30.0,
        failover: bool = False,
        strict_level: bool = False,
        insecure: bool = False,
    ) -> None:
        if not isinstance(tls, (ssl.SSLContext, bool, type(None))):
            raise TypeError(check.wrong("tls", 'True or a context such as ssl.create_default_context(cafile="cert.pem")', tls))
        if password is not None and not isinstance(password, str):
            raise TypeError("password must be a str")
        if not isinstance(insecure, bool):
            raise TypeError(check.wrong("insecure", "True or False", insecure))
        context = ssl.create_default_context() if tls is True else tls or None
        timeout, retry_for = check.seconds("timeout", timeout), check.seconds("retry_for", retry_for)
        addresses = address if isinstance(address, str) else check.items("address", '"host:port" or a list of addresses', address)
        self._options = Options(addresses, user, password, consumer, timeout, retry_for, failover, context, insecure)
        self._reset()

    @property
    def current_address(self) -> str:
        """The one of several addresses to which the client is connected, or was last."""
        return str(self._engine.connector.addresses[0])

    # A type checker that saw this would accept every misspelled attribute.
    if not TYPE_CHECKING:

        def __getattribute__(self, name: str) -> Any:
            """Records who publishes or forces. `_callers` explains why the call itself is too late for that."""
            attribute = object.__getattribute__(self, name)
            if name not in callers.TRACKED or not isinstance(attribute, MethodType) or not hasattr(self, "_engine"):
                return attribute
            self._engine.unforced.add_caller(callers.record(name))
            return callers.bind_context(attribute) if name == "force" and self._driver_type is ThreadDriver else attribute

    def __getstate__(self) -> dict[str, Any]:
        return {name: value for name, value in vars(self).items() if name not in ("_driver", "_engine", "_unread")}

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state)
        self._reset()

    def _reset(self) -> None:
        self._driver: Driver = self._driver_type(self._options.tls)
        self._engine = Engine(self._options, self._driver)
        self._unread = Unread(self._driver)
        _clients[id(self)] = self

    def _force(self, request: Request[Level]) -> Steps[Level]:
        yield from self._unread.send()
        reached = yield from self._engine.force(request)
        self._unread.raise_failure()
        return reached

    def _close(self) -> None:
        self._unread.abandon()
        self._engine.close()
        self._unread.raise_failure()


def _after_fork() -> None:
    """A child would read its parent's replies, and wait for locks of threads that it does not have."""
    for client in list(_clients.values()):
        client._reset()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
