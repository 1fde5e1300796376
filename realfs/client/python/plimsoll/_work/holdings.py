"""The jobs that a worker has. It keeps their leases, and settles them, on one connection (P15)."""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Callable
from functools import partial
from itertools import batched, groupby
from typing import Any

from .. import _requests as requests
from .._errors import PlimsollError, Refused
from .._levels import log
from .._protocol import Request, pipelined
from .._transaction import Committed
from .channel import Channel
from .outcomes import Confirm, Outcome, Release, fallback, request_for
from .run import AROUND_TIMEOUT, Run
from .sources import LEAVING, PAUSE

BUSY_INTERVAL, BUSY_MS = 1.0, 5000
"""How often the broker hears of a job that runs without a lease, and for how long that holds."""
LINGER = 0.001
"""While more quick jobs wait, confirmations are gathered for so long."""
CONFIRMED_AT_ONCE = 100
SILENT_WAIT = 5.0
"""A job that waits longer for room is logged."""
GONE = frozenset({"NOT_RESERVED", "NO_GROUP"})
NOT_EXTENDED = GONE | {"CORRUPT", "NO_TOPIC", "OUT_OF_RANGE", "WRONG_KIND"}
PASSING = frozenset({"DISK_FULL", "NO_COPIES", "OVER_CAPACITY", "OVER_MEMORY", "QUEUE_FULL", "STARTING"})
PLAIN = Confirm(None, None)


class Holdings:
    def __init__(self, slots: int, on_change: Callable[[], None]) -> None:
        self.running = 0
        """Handlers that have not ended, also those whose job is lost."""
        self.may_linger = False
        """The queue has more jobs ready."""
        self.lost: dict[Run, None] = {}
        """The jobs that run on without a lease."""
        self._held: dict[object, Run] = {}
        """The jobs that have a lease, by their place."""
        self._channel: Channel | None = None
        self._unsent: list[Run] = []
        self._put_off: dict[Run, float] = {}
        """The jobs whose settlement the broker has put off, and since when. `inf`: that was logged."""
        self._is_flush_planned = False
        self._has_warned_of_slots = False
        self._slots = slots
        self._on_change = on_change

    @property
    def unsettled(self) -> int:
        """Jobs whose handler has ended, and of which the broker has not said that they are settled."""
        return len(self._held) + len(self.lost) - self.running

    def runs(self) -> list[Run]:
        return [*self._held.values(), *self.lost]

    async def verify(self, channel: Channel) -> None:
        """Learns which jobs the worker still has.

        It must not take any before: after a takeover, or in a new queue of the same name, another job can have the
        position of an old one, whose confirmation would then be taken for its own.
        """
        runs, sent_at = list(self._held.values()), time.monotonic()
        replies = await channel.ask(pipelined([_extension(run) for run in runs])) if runs else []
        for run, reply in zip(runs, replies, strict=True):
            if isinstance(reply, Refused) and reply.code not in NOT_EXTENDED:
                raise reply
            self._on_extended(channel, run, sent_at, reply)
        if channel is self._channel:
            return
        self._channel = channel
        # A broker that has restarted has forgotten the progress, and the jobs that run without a lease.
        for run in self._held.values():
            run.told_progress = None
        for run in self.lost:
            run.due_at = 0
        self._put_off.clear()
        self._unsent = [run for run in self._held.values() if run.outcome is not None]
        self.flush()

    def admit(self, run: Run) -> bool:
        """Whether its handler may begin. One whose earlier run goes on is given back."""
        if (before := self._held.get(run.place)) is not None:
            self._lose(before, "it was delivered again")
        for earlier in self.lost:
            if earlier.place == run.place and earlier.job.time_ms == run.job.time_ms:
                earlier.address = run.address
                self._tell_busy(earlier, BUSY_MS)
                return False
        self._held[run.place] = run
        self.running += 1
        return True

    def finish(self, run: Run, outcome: Outcome) -> None:
        run.outcome, run.due_at = outcome, math.inf
        self.running -= 1
        if run.state.is_lost:
            self.lost.pop(run, None)
            # Otherwise it takes a few seconds until the worker may get the job again.
            self._tell_busy(run, 0)
        else:
            self._unsent.append(run)
        # This comes first, so that the next request for jobs goes out before the confirmations.
        self._on_change()
        if not self._is_flush_planned:
            self._is_flush_planned = True
            loop = asyncio.get_running_loop()
            if self.may_linger and run.source.is_quick:
                loop.call_later(LINGER, self._flush_as_planned)
            else:
                loop.call_soon(self._flush_as_planned)

    def flush(self) -> None:
        """Sends the settlements. Confirmations without a result share a request."""
        unsent, self._unsent = [run for run in self._unsent if not run.state.is_lost], []
        groups: list[tuple[Run, ...]] = [(run,) for run in unsent if run.outcome != PLAIN]
        for _, of_log in groupby((run for run in unsent if run.outcome == PLAIN), lambda run: (run.source, run.job._log)):
            groups += batched(of_log, CONFIRMED_AT_ONCE, strict=False)
        self._settle(groups)

    def tick(self, now: float, blocked: float) -> None:
        """`blocked`: for so many seconds the event loop was blocked, and the keeper has renewed the leases."""
        channel = self._open_channel()
        for run in list(self._held.values()):
            run.lease_end += blocked
            if channel is not None:
                self._maintain(channel, run, now)
            # A job that has ended can wait for longer, because a broker that starts begins the lease anew.
            elif run.outcome is None and now >= run.lease_end:
                self._lose(run, "the broker is away")
        for run in self.lost:
            if now >= run.due_at:
                self._tell_busy(run, BUSY_MS)

    def give_up(self) -> None:
        """For a stop that the broker keeps waiting."""
        for run in list(self._held.values()):
            self._lose(run, "the worker stops, and the broker has not settled it")

    def _open_channel(self) -> Channel | None:
        return self._channel if self._channel is not None and self._channel.is_open else None

    def _flush_as_planned(self) -> None:
        self._is_flush_planned = False
        self.flush()

    def _maintain(self, channel: Channel, run: Run, now: float) -> None:
        if run.outcome is None and (progress := run.state.progress) is not None and progress != run.told_progress:
            run.told_progress = progress
            # The next extension meets any error that matters to the job.
            channel.send(requests.progress(run.source.topic, run.source.queue, run.job, progress))
        if now < run.due_at:
            return
        # An extension needs no room, so a job that waits for room keeps its lease.
        channel.send(_extension(run), partial(self._on_extended, channel, run, now))
        if run.outcome is None:
            run.plan_extension(now)
        else:
            self._settle([(run,)])

    def _on_extended(self, channel: Channel, run: Run, sent_at: float, reply: PlimsollError | None) -> None:
        if reply is None:
            run.lease_end, run.address = sent_at + run.terms.lease_ms / 1000, channel.address
        elif isinstance(reply, Refused) and reply.code in NOT_EXTENDED:
            self._lose_to(run, reply)

    def _settle(self, groups: list[tuple[Run, ...]]) -> None:
        """Each group has one request. If the connection is lost, the next one sends them again."""
        channel = self._open_channel()
        if channel is None or not groups:
            return

        def on_replies(replies: list[Any] | PlimsollError) -> None:
            if not isinstance(replies, PlimsollError):
                for group, reply in zip(groups, replies, strict=True):
                    self._on_settled(channel, group, reply)

        for group in groups:
            group[0].due_at = math.inf
        channel.send(pipelined([_settlement(group) for group in groups]), on_replies)

    def _on_settled(self, channel: Channel, group: tuple[Run, ...], reply: object) -> None:
        for run in group:
            if run.state.is_lost:
                continue
            if isinstance(reply, Committed) and reply.duplicate:
                # Another job may have used the id. The broker has then skipped the confirmation too.
                self._settle_instead(run, Confirm(run.state.result, None))
            elif not isinstance(reply, Refused):
                self._forget(run)
            elif reply.code == "NOT_RESERVED" and len(group) > 1:
                # The broker confirms all or none, and does not say which one it refuses.
                self._settle([(run,)])
            else:
                self._on_refused(channel, run, reply)

    def _on_refused(self, channel: Channel, run: Run, refused: Refused) -> None:
        assert run.outcome is not None
        if refused.code in LEAVING:
            # The link is in the middle of reading its replies.
            asyncio.get_running_loop().call_soon(channel.close, str(refused))
        elif refused.code in GONE and refused.cause != "no-flow":
            self._lose_to(run, refused)
        elif refused.code in PASSING:
            self._retry_later(run, refused)
        elif refused.code == "NOT_REPLICATED":
            # The primary has settled the job, so a repetition would only be told that it is not reserved.
            log.warning("%s: job %s is settled, but may run again after a takeover", run.source, run.name)
            self._forget(run)
        else:
            if isinstance(run.outcome, Confirm):
                run.log_failure(refused)
            elif isinstance(run.outcome, Release) and run.outcome.pause_key:
                log.warning("%s: the key of job %s is not paused: %s", run.source, run.name, refused)
            else:
                log.error("%s: job %s is retried like one that has failed: %s", run.source, run.name, refused)
            self._settle_instead(run, fallback(run.outcome, refused))

    def _settle_instead(self, run: Run, outcome: Outcome | None) -> None:
        if outcome is None:
            self._forget(run)
        else:
            run.outcome = outcome
            self._settle([(run,)])

    def _retry_later(self, run: Run, refused: Refused) -> None:
        now = time.monotonic()
        run.due_at = now + min(PAUSE, run.terms.lease_ms / 10_000)
        if now - self._put_off.setdefault(run, now) >= SILENT_WAIT:
            self._put_off[run] = math.inf
            log.warning("%s: job %s waits for room: %s; the worker keeps trying", run.source, run.name, refused)

    def _lose_to(self, run: Run, refused: Refused) -> None:
        is_taken = refused.code == "NOT_RESERVED"
        if not is_taken:
            run.address = None
        is_late = is_taken and time.monotonic() + AROUND_TIMEOUT >= run.deadline
        self._lose(run, refused, has_timed_out=is_late or refused.cause == "timed-out")

    def _lose(self, run: Run, reason: object, *, has_timed_out: bool = False) -> None:
        if self._held.get(run.place) is not run:
            return
        if has_timed_out:
            what = "its task is cancelled" if run.source.is_async else "its thread can't be stopped: see should_stop"
            log.error("%s: job %s has timed out; %s", run.source, run.name, what)
        else:
            log.warning("%s: the lease of job %s is lost, so it may run again: %s", run.source, run.name, reason)
        run.state.is_lost, run.due_at = True, time.monotonic() + BUSY_INTERVAL
        if run.outcome is None:
            self.lost[run] = None
        if has_timed_out and run.task is not None:
            run.task.cancel()
        self._forget(run)

    def _forget(self, run: Run) -> None:
        if self._held.get(run.place) is run:
            del self._held[run.place]
        self._put_off.pop(run, None)
        self._on_change()

    def _tell_busy(self, run: Run, for_ms: int) -> None:
        """Keeps the broker from delivering a job whose handler goes on. Otherwise one that hangs would take all slots."""
        run.due_at = time.monotonic() + BUSY_INTERVAL
        fills_worker = len(self.lost) >= self._slots
        if fills_worker and not self._has_warned_of_slots:
            text = "%s: jobs that have timed out or were lost hold every slot (%s), so no other job runs; %s"
            log.error(text, run.source, self._slots, "let the handler ask should_stop, or restart the worker")
        self._has_warned_of_slots = fills_worker
        channel = self._open_channel()
        if channel is not None and channel.address == run.address and run.place not in self._held:
            channel.send(requests.busy(run.source.topic, run.source.queue, run.job, for_ms, fills_worker))


def _extension(run: Run) -> Request[None]:
    return requests.extend(run.source.topic, run.source.queue, run.job, run.terms.lease_ms)


def _settlement(group: tuple[Run, ...]) -> Request[Any]:
    first = group[0]
    if len(group) > 1:
        return requests.confirm_delivered(first.source.topic, first.source.queue, [run.job for run in group], None)
    assert first.outcome is not None
    return request_for(first.source, first.job, first.terms, first.outcome)
