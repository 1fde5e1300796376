"""The connections of an `App`. Its logic is written once, as steps, which a thread or a task carries out."""

from __future__ import annotations

import threading
from collections.abc import Callable
from typing import Any
from weakref import WeakSet

from .._asynchronous import AsyncClient
from .._client import Client
from .._engine import Engine
from .._steps import Steps


class Clients:
    def __init__(self, address: Any, options: dict[str, Any]) -> None:
        self._options = options
        self._asynchronous: WeakSet[AsyncClient] = WeakSet()
        self.connect(address)

    def connect(self, address: Any, options: dict[str, Any] | None = None) -> None:
        """Later calls go to this address, with these options in place of the app's."""
        self._in_use = self._options if options is None else options
        self.plain = Client(address, **self._in_use)
        self._of_thread = threading.local()

    def run[T](self, logic: Callable[[Engine], Steps[T]]) -> T:
        return self.plain._driver.run(logic(self.plain._engine))

    async def run_async[T](self, logic: Callable[[Engine], Steps[T]]) -> T:
        # Only the tasks of one event loop can share a client.
        client: AsyncClient | None = getattr(self._of_thread, "client", None)
        if client is None:
            client = self._of_thread.client = AsyncClient(self.plain._options.address, **self._in_use)
            self._asynchronous.add(client)
        return await client._driver.run(logic(client._engine))

    def close(self) -> None:
        self.plain.close()
        for client in list(self._asynchronous):
            client.close()
