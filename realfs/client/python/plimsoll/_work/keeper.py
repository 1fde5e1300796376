"""A thread that renews a worker's leases while an async handler blocks the event loop."""

from __future__ import annotations

import threading
import time
from contextlib import suppress
from dataclasses import replace

from .._connection import Address, Options
from .._connector import Connector
from .._errors import PlimsollError
from .._protocol import pipelined
from .._session import Session
from .._sockets import ThreadDriver
from .taking import renew

TICK = 0.1


class Keeper:
    def __init__(self, options: Options, queues: list[str]) -> None:
        self.beat_at = time.monotonic()
        """When the event loop has last run."""
        self.address: Address | None = None
        self.shortest_lease = 3.0
        self._options = options
        self._renewals = pipelined([renew(queue) for queue in queues])
        self._stopped = threading.Event()

    def start(self) -> None:
        threading.Thread(target=self._watch, name="plimsoll-keeper", daemon=True).start()

    def stop(self) -> None:
        self._stopped.set()

    def _watch(self) -> None:
        while not self._stopped.wait(TICK):
            if self.address is not None and self._is_blocked():
                self._renew_while_blocked(self.address)

    def _is_blocked(self) -> bool:
        return time.monotonic() - self.beat_at >= max(self.shortest_lease / 4, 1.5 * TICK)

    def _renew_while_blocked(self, address: Address) -> None:
        session = Session(Connector(replace(self._options, address=[str(address)])), lambda _: None)
        driver = ThreadDriver(self._options.tls)
        while self._is_blocked():
            # The worker tells of an outage when it runs again.
            with suppress(PlimsollError):
                driver.run(session.ask(self._renewals))
            if self._stopped.wait(max(self.shortest_lease / 4, TICK)):
                break
        session.close()
