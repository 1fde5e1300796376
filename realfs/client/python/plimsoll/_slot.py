"""One of the jobs that a worker runs at a time: reserve it, keep its lease, and confirm it or give it back.

Each slot has a connection of its own. So it reserves only what it can start, and no confirm waits behind the reserve of another slot.
"""

from __future__ import annotations

import asyncio
import math
import time
import traceback
from collections import Counter
from collections.abc import Awaitable, Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any

from ._asynchronous import AsyncClient
from ._connection import Options
from ._connector import is_permanent
from ._errors import CannotConnect, ConnectionLost, PlimsollError, Refused, Reject, RetryLater
from ._levels import log
from ._protocol import Gap, Group, Message
from ._requests import REASON_BYTES, RESULT_BYTES_MAX, busy, configure, create_queue, partitions, queues, topics
from ._running import RunState, current_run
from ._transaction import Transaction

HandlerResult = BaseException | Transaction | None
"""What the handler has raised, or else the results to publish."""
Attempt = Callable[[Message], Coroutine[Any, Any, HandlerResult]]

WAIT_MS = 500
"""A stop lets a reserve end by itself, because cutting it off could use up a delivery of a job."""
PAUSE = 0.5
SETTINGS_AGE = 5.0
FIRST_DAMAGE_CHECK = 2.0
"""The broker finds damage when it reads a job, so the first reservations come before the first check."""
DAMAGE_CHECK_INTERVAL = 15.0
PATIENCE_AT_STOP = 30.0
"""A deployment may restart the broker too, so a stop waits for it for one lease, but for no longer than this."""
SILENT_WAIT = 5.0
"""A job that waits longer for room is logged."""
SILENT_OUTAGE = 1.0
"""So is one that waits longer for the broker, because no slot may be free to tell of the outage."""
FIRST_RETRY_MS = 1000
LONGEST_RETRY_MS = 60_000
SUMMARY_BYTES = 400
MISTAKES = frozenset({"BAD_NAME", "BAD_REQUEST", "DENIED", "NO_TOPIC", "WRONG_KIND"})
"""Waiting does not end these refusals."""
UNREADABLE = frozenset({"CORRUPT", "NO_TOPIC"})
"""A topic, or only one of its partitions, is damaged or missing."""
FULL = frozenset({"DISK_FULL", "OVER_CAPACITY", "OVER_MEMORY", "QUEUE_FULL"})
UNREPLICATED = frozenset({"NO_COPIES", "NOT_REPLICATED"})
NOT_ABOUT_RESULTS = FULL | UNREPLICATED | {"HALTED", "NOT_RESERVED", "STARTING", "STOPPING", "TOO_MANY_CONNECTIONS"}
"""Any other refusal of a commit fails the job."""
AFTER_TIMEOUT = 0.05
"""The broker may notice a timeout a little earlier or later than the worker."""
EXTENSION_INTERVAL = 1.0
"""An extension is also how a slot learns that it has lost its job, as to a timeout that was set after the job began."""
EXTENSIONS_A_SECOND = 1000
"""A worker with more slots extends less often, because one thread does it for all."""
BUSY_INTERVAL, BUSY_MS = 1.0, 5000
"""How often a slot tells the broker of a job that it runs without a lease, and for how long that holds."""
TOPICS_ASKED, TOPICS_NAMED = 200, 3


@dataclass
class Shared:
    """What the slots of a worker have in common."""

    topic: str
    queue: str
    lease_ms: int | None
    creates_queue: bool
    settings: dict[str, str]
    can_cancel: bool = False
    """The handlers are tasks, and not threads."""
    slots: int = 1
    has_no_topic: bool = False
    """The caller has named none, and was not told of others yet."""
    has_opened: bool = False
    """The queue was found or created. To create it again would undo a deletion, and run all jobs once more."""
    running: set[tuple[int, int, int]] = field(default_factory=set)
    """The partition, the offset and the time of each job whose handler runs."""
    hung: int = 0
    """How many of those go on without a lease."""
    read_at: float = -math.inf
    is_stopping: bool = False
    is_failing: bool = False
    """An outage is logged once, and not by every slot for every attempt."""
    seen_at: str | None = None
    """The address of the broker that has last had the queue. `None`: it was deleted there."""
    is_partial: bool = False
    """Only some partitions have the queue, and that was logged."""
    has_damage: bool = False
    """The queue has damaged jobs, and that was logged."""
    next_damage_check: float = field(default_factory=lambda: time.monotonic() + FIRST_DAMAGE_CHECK)

    def __str__(self) -> str:
        return f"queue {self.queue} of topic {self.topic}"


class Slot:
    def __init__(self, shared: Shared, options: Options, number: int, attempt: Attempt) -> None:
        self._shared = shared
        self._attempt = attempt
        # Slots with the same name could settle each other's deliveries. The slot retries by itself, so that it notices a stop.
        self._client = AsyncClient(
            options.address,
            user=options.user,
            password=options.password,
            consumer=f"{options.consumer}-{number}" if options.consumer is not None else None,
            tls=options.tls,
            timeout=options.timeout,
            retry_for=0,
            failover=options.failover,
            insecure=options.insecure,
        )
        self._client._options = replace(self._client._options, slot=options.slot)
        self._client._reset()
        self._lease_ms = 0
        self._lease_end = 0.0
        self._deadline = math.inf
        """When the timeout of the queue ends the job."""
        self._has_timed_out = False

    async def run(self) -> None:
        try:
            while not self._shared.is_stopping:
                for found in await self._reserve():
                    if isinstance(found, Gap):
                        first, last = _name(found, found.first), _name(found, found.next - 1)
                        log.warning("%s: jobs %s to %s were removed before they were done", self._shared, first, last)
                    elif not await self._pass_over(found) and not await self._work(found):
                        # The worker may get the job again now. Without this request, that takes a few seconds.
                        if not self._shared.is_stopping:
                            await self._tell_busy(found, 0)
                        # The connection would go on counting the job as its own.
                        self._client.close()
                        # The reason may be that the queue was deleted.
                        self._shared.read_at = -math.inf
                        await asyncio.sleep(PAUSE)
        except BaseException:
            self._shared.is_stopping = True
            raise
        finally:
            self._client.close()

    async def _reserve(self) -> list[Message | Gap]:
        shared = self._shared
        has_settings = False
        try:
            if time.monotonic() - shared.read_at > SETTINGS_AGE:
                shared.settings, shared.read_at = await self._read_settings(), time.monotonic()
            has_settings = True
            if time.monotonic() >= shared.next_damage_check:
                shared.next_damage_check = time.monotonic() + DAMAGE_CHECK_INTERVAL
                with suppress(Refused):
                    await self._warn_of_damage()
            # A number and not "default": the slot must know when the lease ends, also if the setting has just changed.
            self._lease_ms = shared.lease_ms or int(shared.settings["lease-ms"])
            found = await self._client.reserve(shared.queue, topic=shared.topic, wait_ms=WAIT_MS, lease_ms=self._lease_ms)
        except PlimsollError as error:
            code = error.code if isinstance(error, Refused) else None
            # If the whole topic is gone, reading the settings fails next.
            may_be_one_partition = has_settings and code in UNREADABLE
            if not (may_be_one_partition or _is_temporary(error)) or (code == "NO_GROUP" and not shared.creates_queue):
                raise
            # The queue may be gone now, or have other settings.
            shared.read_at = -math.inf
            if code == "NO_GROUP" and shared.has_opened:
                self._note_missing_queue()
            elif not shared.is_failing:
                log.warning("%s: %s; the worker keeps trying", shared, error)
            shared.is_failing = True
            await asyncio.sleep(PAUSE)
            return []
        if shared.is_failing:
            log.info("%s: the worker gets jobs again", shared)
        shared.is_failing, shared.seen_at = False, self._client.current_address
        self._begin_lease()
        return found

    def _note_missing_queue(self) -> None:
        shared = self._shared
        if shared.seen_at == self._client.current_address:
            shared.seen_at = None
            log.warning("%s was deleted; the worker waits until somebody creates it again", shared)
        elif shared.seen_at is not None:
            # Another broker has taken over, and that can lose a young queue.
            shared.has_opened = False

    async def _read_settings(self) -> dict[str, str]:
        shared = self._shared
        try:
            if shared.has_no_topic:
                with suppress(Refused):
                    await self._hint_at_topics()
                shared.has_no_topic = False
            if not shared.has_opened:
                if not shared.creates_queue:
                    # This refuses a missing queue. To open one that exists only tells which partitions have it.
                    await self._client.configure(shared.queue, topic=shared.topic)
                await self._open_queue()
            return await self._client.configure(shared.queue, topic=shared.topic)
        except Refused as refused:
            if refused.code in UNREADABLE and (settings := await self._settings_of_any_partition()):
                return settings
            raise

    async def _settings_of_any_partition(self) -> dict[str, str] | None:
        """One damaged partition must not stop the jobs of the others."""
        # Naming the group keeps these requests on the slot's one connection.
        group = Group(self._shared.topic, self._shared.queue)
        with suppress(Refused):
            for partition in await self._client._ask(replace(partitions(group.topic), group=group)):
                with suppress(Refused):
                    return await self._client._ask(replace(configure(partition.name, group.name, {}), group=group))
        return None

    async def _open_queue(self) -> None:
        shared = self._shared
        try:
            opened = await self._client._ask(create_queue(shared.topic, shared.queue, "start", {}))
        except Refused as refused:
            # The queue would repeat work. The worker then ends, as one that may not create it.
            if refused.code == "NO_GROUP":
                shared.creates_queue = False
            raise
        shared.has_opened, shared.seen_at = True, self._client.current_address
        was_partial, shared.is_partial = shared.is_partial, None in opened.offsets
        if shared.is_partial and not was_partial:
            log.warning("%s is missing in some partitions, so their jobs don't run; extend_queue adds it", shared)
        if opened.is_new:
            await self._warn_of_new_queue()

    async def _hint_at_topics(self) -> None:
        """A worker without `topic=` waits on `default`. If that has never had a message, another topic is meant."""
        shared = self._shared
        group = Group(shared.topic, shared.queue)
        logs = await self._client._ask(replace(topics(), group=group))
        # Another slot may have got the same reply.
        is_first, shared.has_no_topic = shared.has_no_topic, False
        if not is_first or any(entry["name"] == shared.topic and entry.get("next") != "0" for entry in logs):
            return
        others = dict.fromkeys(entry.get("topic", entry["name"]) for entry in logs)
        names = [name for name in others if name != shared.topic and not name.endswith(".dead") and name[:2] != "__"]
        with_queue = []
        for name in names[:TOPICS_ASKED]:
            with suppress(Refused):
                found = await self._client._ask(replace(queues(name), group=group))
                with_queue += [name] if any(queue["name"] == shared.queue for queue in found) else []
        if names:
            choices = " or ".join(f"topic={name!r}" for name in (with_queue or names)[:TOPICS_NAMED])
            log.warning("%s has never had a job; for those of another topic, add %s", shared, choices)

    async def _warn_of_new_queue(self) -> None:
        shared = self._shared
        jobs: Counter[str] = Counter()
        for queue in await self._client.queues(shared.topic):
            jobs[queue["name"]] += sum(int(queue[count]) for count in ("ready", "scheduled", "pending"))
        if len(jobs) > 1:
            # The list shortens a very long name.
            own = jobs.pop(shared.queue, "all")
            text = "%s is new, beside %s; jobs to deliver: %s; create_queue=False refuses a misspelt name"
            log.warning(text, shared, list(jobs), own)

    async def _warn_of_damage(self) -> None:
        """No reservation fails for a damaged job, though it holds back all later ones of its key (P7)."""
        shared = self._shared
        damaged = blocked = 0
        for queue in await self._client._ask(replace(queues(shared.topic), group=Group(shared.topic, shared.queue))):
            if queue["name"] == shared.queue and int(queue.get("damaged", 0)) > 0:
                damaged += int(queue["damaged"])
                blocked += int(queue["blocked"])
        if damaged > 0 and not shared.has_damage:
            text = (
                "%s has damaged jobs that can't be read: %s, and %s more wait for earlier jobs of their keys; "
                "the broker's CORRUPT_RECORD lines name them, and `plimsoll repair` removes the damage"
            )
            log.warning(text, shared, damaged, blocked)
        shared.has_damage = damaged > 0

    async def _pass_over(self, job: Message) -> bool:
        """Gives back a job that another slot still runs. A broker that has restarted may not know of that."""
        if _key(job) not in self._shared.running:
            return False
        with suppress(PlimsollError):
            await self._client._ask(busy(self._shared.topic, self._shared.queue, job, BUSY_MS, False))
        self._client.close()
        return True

    async def _work(self, job: Message) -> bool:
        """Whether the job was confirmed or given back."""
        timeout_ms = int(self._shared.settings.get("timeout-ms", 0)) or math.inf
        self._deadline, self._has_timed_out = time.monotonic() + timeout_ms / 1000, False
        run, told_progress = RunState(), None
        current_run.set(run)
        running, has_lease = asyncio.create_task(self._attempt(job)), True
        self._shared.running.add(_key(job))
        try:
            while has_lease and not (await asyncio.wait([running], timeout=self._until_extension()))[0]:
                has_lease = await self._tell(job, lambda: self._extend(job), is_running=True)
                if has_lease and (progress := run.progress) is not None and progress != told_progress:
                    # The next extension meets any error that matters to the job.
                    with suppress(PlimsollError):
                        await self._client.progress(self._shared.queue, job, progress, topic=self._shared.topic)
                        told_progress = progress
            run.is_lost = not has_lease
            if self._has_timed_out and self._shared.can_cancel:
                running.cancel()
            if not has_lease:
                await self._await_handler(job, running)
        finally:
            self._shared.running.discard(_key(job))
            # Only a slot that is cancelled has a handler that still runs.
            running.cancel()
            await asyncio.wait([running])
        result = running.result()
        if self._has_timed_out:
            return False
        if isinstance(result, RetryLater):
            return has_lease and await self._tell(job, lambda: self._release(job, result))
        if isinstance(result, Reject):
            self._log_failure(job, result)
            return has_lease and await self._tell(job, lambda: self._reject(job, str(result)))
        if isinstance(result, BaseException):
            self._log_failure(job, result)
            return has_lease and await self._tell(job, lambda: self._abort(job, _describe(result)))
        if result is None:
            return has_lease and await self._tell(job, lambda: self._confirm(job, run.result))
        transaction = result.confirm(self._shared.queue, job, topic=self._shared.topic, result=run.result)
        return has_lease and await self._tell(job, lambda: self._commit(job, transaction, run.result))

    async def _await_handler(self, job: Message, running: asyncio.Task[HandlerResult]) -> None:
        """Waits for a handler that has lost its job. Meanwhile the other slots must not get that job, or one that hangs
        would take them all."""
        shared = self._shared
        if (await asyncio.wait([running], timeout=BUSY_INTERVAL))[0]:
            return
        shared.hung += 1
        if shared.hung == shared.slots:
            text = "%s: jobs that have timed out or were lost hold every slot (%s), so no other job runs; %s"
            log.error(text, shared, shared.slots, "let the handler ask should_stop, or restart the worker")
        has_told_of_stop = False
        try:
            while not running.done():
                if shared.is_stopping and not has_told_of_stop:
                    has_told_of_stop = True
                    text = "%s: the stop waits for the handler of job %s, whose result no longer counts; %s"
                    log.warning(text, shared, _name(job, job.offset), "a second signal ends the worker at once")
                await self._tell_busy(job, BUSY_MS)
                await asyncio.wait([running], timeout=BUSY_INTERVAL)
        finally:
            shared.hung -= 1

    async def _tell_busy(self, job: Message, for_ms: int) -> None:
        """`_pass_over` makes up for a request that fails."""
        shared = self._shared
        try:
            await self._client._ask(busy(shared.topic, shared.queue, job, for_ms, shared.hung == shared.slots))
            shared.seen_at = self._client.current_address
        except PlimsollError as error:
            if isinstance(error, Refused) and error.code == "NO_GROUP":
                self._note_missing_queue()

    async def _extend(self, job: Message) -> None:
        await self._client.extend(self._shared.queue, job, self._lease_ms, topic=self._shared.topic)
        self._begin_lease()

    def _until_extension(self) -> float:
        """There is one at the deadline, and more after it: the broker decides, and the timeout may have changed."""
        interval = min(self._lease_ms / 3000, max(EXTENSION_INTERVAL, self._shared.slots / EXTENSIONS_A_SECOND))
        return min(interval, max(abs(self._deadline - time.monotonic()), AFTER_TIMEOUT))

    async def _release(self, job: Message, later: RetryLater) -> None:
        queue, topic = self._shared.queue, self._shared.topic
        try:
            await self._client.release(queue, job, topic=topic, delay_ms=later.delay_ms, pause_key=later.pause_key)
        except Refused as refused:
            # The queue does not go by keys, or the broker allows no such delay.
            if refused.code != "BAD_REQUEST":
                raise
            if later.pause_key:
                log.warning("%s: the key of job %s is not paused: %s", self._shared, _name(job, job.offset), refused)
                return await self._release(job, RetryLater(later.delay_ms))
            log.error("%s: job %s has failed, because its RetryLater is refused: %s", self._shared, _name(job, job.offset), refused)
            await self._abort(job, str(refused))

    async def _reject(self, job: Message, reason: str) -> None:
        try:
            await self._client.reject(self._shared.queue, job, topic=self._shared.topic, reason=reason)
        except Refused as refused:
            # The job is a dead letter already.
            if refused.code != "BAD_REQUEST":
                raise
            log.warning("%s: job %s is retried: %s", self._shared, _name(job, job.offset), refused)
            await self._abort(job, reason)

    async def _confirm(self, job: Message, result: bytes | None) -> None:
        try:
            await self._client.confirm(self._shared.queue, job, topic=self._shared.topic, result=result)
        except Refused as refused:
            if refused.code == "LINE_TOO_LONG" and result is not None and len(result) <= RESULT_BYTES_MAX:
                # This broker takes only smaller messages, so the result counts as too large.
                await self._confirm(job, bytes(RESULT_BYTES_MAX + 1))
            elif refused.cause == "result-too-large":
                self._log_failure(job, refused)
            else:
                raise

    async def _commit(self, job: Message, transaction: Transaction, result: bytes | None) -> None:
        """Safe to repeat without an id, because the broker publishes only while this slot holds the job (P21).

        - After a lost reply, a commit that was done has ended the lease, so its repetition is refused.
        - After the lease has expired, the commit is refused, and the job's next run publishes.
        - After a failover, the position may belong to another job. But this slot holds nothing on the new broker: it
          reserves nothing meanwhile, and shares its name with no other slot.
        """
        try:
            committed = await self._client.commit(transaction)
        except Refused as refused:
            if refused.code in NOT_ABOUT_RESULTS:
                raise
            self._log_failure(job, refused)
            # Otherwise the job is a dead letter already.
            if refused.cause != "result-too-large":
                await self._abort(job, f"the broker has refused the results: {refused}")
            return
        if committed.duplicate:
            # Another job may have used the id. The broker has then skipped the confirmation too.
            await self._confirm(job, result)

    async def _abort(self, job: Message, reason: str) -> None:
        queue, topic = self._shared.queue, self._shared.topic
        await self._client.abort(queue, job, topic=topic, delay_ms=self._retry_delay_ms(job), reason=reason)

    def _log_failure(self, job: Message, error: BaseException) -> None:
        name = _name(job, job.offset)
        log.error("%s: job %s has failed in delivery %s", self._shared, name, job.deliveries, exc_info=error)

    async def _tell(self, job: Message, request: Callable[[], Awaitable[None]], is_running: bool = False) -> bool:
        """Repeats a request about a job while the broker is away. `False`: the lease is lost.

        A handler that `is_running` must learn when another worker can have its job. A job that has ended can wait for
        longer, because a broker that starts begins the lease anew.
        """
        begun, name, has_warned = time.monotonic(), _name(job, job.offset), False
        while True:
            try:
                await request()
                self._shared.seen_at = self._client.current_address
                return True
            except PlimsollError as error:
                if isinstance(error, Refused) and error.code == "NO_GROUP":
                    self._note_missing_queue()
                if isinstance(error, Refused) and error.code == "NOT_REPLICATED":
                    # The primary has settled the job, so a repetition would only be told that it is not reserved.
                    log.warning("%s: job %s is settled, but may run again after a takeover", self._shared, name)
                    return True
                is_taken = isinstance(error, Refused) and error.code == "NOT_RESERVED"
                is_late = is_taken and time.monotonic() + AFTER_TIMEOUT >= self._deadline
                if is_late or (isinstance(error, Refused) and error.cause == "timed-out"):
                    self._has_timed_out = True
                    can_cancel = self._shared.can_cancel
                    what = "its task is cancelled" if can_cancel else "its thread can't be stopped: see should_stop"
                    log.error("%s: job %s has timed out; %s", self._shared, name, what)
                    return False
                may_have_lease = not isinstance(error, Refused) or error.code not in ("NOT_RESERVED", "NO_GROUP")
                deadline = self._lease_end if is_running else math.inf
                if self._shared.is_stopping:
                    deadline = min(deadline, begun + PATIENCE_AT_STOP, begun + self._lease_ms / 1000)
                if not (may_have_lease and _is_temporary(error) and time.monotonic() < deadline):
                    log.warning("%s: the lease of job %s is lost, so it may run again: %s", self._shared, name, error)
                    return False
                is_full = isinstance(error, Refused) and error.code in FULL
                if not is_full and not self._shared.is_failing and time.monotonic() - begun > SILENT_OUTAGE:
                    self._shared.is_failing = True
                    log.warning("%s: %s; the worker keeps trying", self._shared, error)
                if is_full and not has_warned and time.monotonic() - begun > SILENT_WAIT:
                    has_warned = True
                    log.warning("%s: job %s waits for room: %s; the worker keeps trying", self._shared, name, error)
            if is_full:
                # An extension needs no room. Without one, a job that is done would run again. If it fails, the next attempt tells why.
                with suppress(PlimsollError):
                    await self._extend(job)
            await asyncio.sleep(min(PAUSE, self._lease_ms / 10_000))

    def _begin_lease(self) -> None:
        self._lease_end = time.monotonic() + self._lease_ms / 1000

    def _retry_delay_ms(self, job: Message) -> int:
        """0 leaves it to the queue. But one without `retry-ms` would deliver a failing job again at once, in a hot loop."""
        if self._shared.settings["retry-ms"] != "0":
            return 0
        doublings = min((job.deliveries or 1) - 1, 16)
        return min(FIRST_RETRY_MS << doublings, LONGEST_RETRY_MS)


def _key(job: Message) -> tuple[int, int, int]:
    """After a failover another job can have the same position."""
    return job.partition, job.offset, job.time_ms


def _name(delivery: Message | Gap, offset: int) -> str:
    """For the log. In a topic with one partition, the offset is enough."""
    return str(offset) if delivery._log is None else f"{delivery.partition}:{offset}"


def _is_temporary(error: PlimsollError) -> bool:
    if isinstance(error, Refused):
        return error.code not in MISTAKES
    if isinstance(error, CannotConnect):
        return not (isinstance(error.__cause__, Exception) and is_permanent(error.__cause__))
    return isinstance(error, ConnectionLost)


def _describe(error: BaseException) -> str:
    """The exception first, because lists show one line. Then as much of the traceback's end as the broker keeps."""
    summary = _encoded(traceback.format_exception_only(type(error), error)).strip()[:SUMMARY_BYTES]
    # The first frame is the worker's own.
    frames = _encoded(traceback.format_tb(error.__traceback__)[1:]).rstrip()
    return (summary + b"\n" + frames[len(summary) + 1 - REASON_BYTES :]).decode(errors="ignore").rstrip()


def _encoded(lines: list[str]) -> bytes:
    return "".join(lines).encode(errors="backslashreplace")
