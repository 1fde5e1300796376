"""A client for asyncio."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime, tzinfo
from types import TracebackType
from typing import Literal, TypeVar

from . import _flows as flows
from . import _job_ids as job_ids
from . import _jobs as jobs
from . import _kafka_transactions as kafka_transactions
from . import _partitions as partitions
from . import _queues as queues
from . import _requests as requests
from . import _schedules as schedules
from ._arguments import OMITTED, Omitted
from ._base import BaseClient
from ._flows import Flow, FlowJob, FlowState, JobSelection, OnFailure
from ._jobs import DoneJob, Job, JobName, JobStep, KeyBacklog, Page, Pending, Selection, Waiting
from ._kafka_transactions import KafkaTransaction
from ._outcomes import AsyncOutcomes
from ._position import Location, Position
from ._protocol import Delay, Gap, Headers, Id, Level, Message, Publication, Published, Request, Text, Value, publish, publish_batch
from ._requests import Lease, Offsets, Setting
from ._schedules import Overlap, Schedule
from ._steps import Steps
from ._transaction import Committed, Transaction, commit
from ._transports import TaskDriver
from ._unread import Run
from ._window import Window, encode_all

T = TypeVar("T")


class AsyncClient(BaseClient[TaskDriver]):
    """A client for asyncio, with the options and methods of `Client`. The tasks of one event loop can share it.

    A request whose task was cancelled may or may not have been carried out.
    """

    _driver_type = TaskDriver

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *error: type[BaseException] | BaseException | TracebackType | None) -> None:
        try:
            if all(part is None for part in error):
                await self._driver.run(self._unread.send())
            else:
                self._unread.give_up()
        except BaseException:
            self._unread.give_up()
            raise
        finally:
            self.close()

    def close(self) -> None:
        """Ends the connections. Calls in progress raise `ConnectionLost`, and later calls connect again.

        Raises `Unpublished` if a `publish_all` was never awaited or iterated. The end of `async with` publishes its messages instead.
        """
        self._close()

    async def publish(
        self,
        value: Value,
        *,
        topic: str | None = None,
        level: Level | None = None,
        key: Text | None = None,
        headers: Headers = (),
        sent_ms: int | None = None,
        id: Id | None = None,
        delay: Delay | None = None,
        at: datetime | None = None,
        priority: int = 0,
        flow: str | None = None,
    ) -> Published:
        """As `Client.publish`."""
        message = Publication(value, key, headers, sent_ms, delay, at, priority=priority, flow=flow)
        return await self._ask(publish(topic, level, message, id))

    async def publish_batch(
        self,
        messages: Sequence[Publication | Value],
        *,
        topic: str | None = None,
        level: Level | None = None,
        id: Id | None = None,
    ) -> Published:
        """As `Client.publish_batch`."""
        return await self._ask(publish_batch(topic, level, messages, id))

    def publish_all(
        self,
        messages: Iterable[Publication | Value],
        *,
        topic: str | None = None,
        level: Level | None = None,
        window: int = 256,
        producer: int | None = None,
        first: int = 0,
    ) -> AsyncOutcomes:
        """As `Client.publish_all`. Await the result, which raises the first failure, or iterate over it with `async for`.

        Messages are published only while you await or iterate. If you do neither, `force` or the end of `async with`
        publishes them. A result that is dropped unread publishes nothing and gives a warning. The next `force` or
        `close` then raises `Unpublished`.
        """
        run = Run(self._unread, Window(self._engine, encode_all(messages, topic, level, producer, first), window))
        return AsyncOutcomes(self._driver, run)

    async def commit(self, transaction: Transaction, *, level: Level | None = None) -> Committed:
        """As `Client.commit`."""
        return await self._driver.run(self._engine.commit(commit(transaction, level)))

    async def fetch(self, group: str, *, topic: str | None = None, max: int = 100, wait_ms: int = 0) -> list[Message | Gap]:
        """The next messages of a group. If there is none, waits up to `wait_ms` for the first one."""
        return await self._driver.run(self._engine.poll(lambda ms: requests.fetch(topic, group, max, ms), wait_ms))

    async def ack(self, group: str, offset: Location, *, topic: str | None = None, level: Level | None = None) -> int:
        """As `Client.ack`."""
        return await self._ask(requests.ack(topic, group, offset, level))

    async def seek(self, group: str, to: Location | str | datetime, *, topic: str | None = None) -> list[Position]:
        """As `Client.seek`."""
        return await self._positions(topic, requests.seek(topic, group, to))

    async def pause(self, group: str, *, topic: str | None = None) -> None:
        """As `Client.pause`."""
        return await self._ask(requests.pause(topic, group))

    async def resume(self, group: str, *, topic: str | None = None) -> None:
        """As `Client.resume`."""
        return await self._ask(requests.resume(topic, group))

    async def read(
        self, offset: int | Position, *, topic: str | None = None, max: int = 100, wait_ms: int = 0
    ) -> list[Message | Gap]:
        """Messages of one partition from an offset or position on, without a group."""
        return await self._driver.run(self._engine.read(topic, offset, max, wait_ms))

    async def find_time(self, time_ms: int, *, topic: str | None = None) -> list[Position]:
        """As `Client.find_time`."""
        return await self._positions(topic, requests.find_time(topic, time_ms))

    async def reserve(
        self, queue: str, *, topic: str | None = None, max: int = 1, wait_ms: int = 0, lease_ms: Lease = "default"
    ) -> list[Message | Gap]:
        """Reserves messages of a work queue. Nobody else gets them before the lease ends. `"default"` is the queue's lease."""
        return await self._driver.run(self._engine.poll(lambda ms: requests.reserve(topic, queue, max, ms, lease_ms), wait_ms))

    async def claim(
        self,
        queue: str,
        *,
        idle_ms: int | None = None,
        topic: str | None = None,
        max: int = 1,
        lease_ms: Lease = "default",
        first: int = 0,
    ) -> list[Message | Gap]:
        """Reserves unconfirmed messages again: this consumer's, or those that anybody has had for `idle_ms`."""
        return await self._driver.run(queues.claim(self._engine, topic, queue, max, idle_ms, lease_ms, first))

    async def confirm(
        self, queue: str, *offsets: Location, topic: str | None = None, level: Level | None = None, result: Text | None = None
    ) -> None:
        """As `Client.confirm`."""
        await self._driver.run(self._engine.ask_each(requests.confirm(topic, queue, offsets, level, result)))

    async def progress(self, queue: str, offset: Location, text: str, *, topic: str | None = None) -> None:
        """As `Client.progress`."""
        return await self._ask(requests.progress(topic, queue, offset, text))

    async def abort(
        self, queue: str, offset: Location, *, topic: str | None = None, delay_ms: int = 0, reason: str | None = None
    ) -> None:
        """Gives a reserved message back. It can be reserved again after the delay, or with 0 after the queue's `retry-ms`.

        The broker keeps 1,024 bytes of the reason, for `pending` and for the dead letter.
        """
        return await self._ask(requests.abort(topic, queue, offset, delay_ms, reason))

    async def release(
        self, queue: str, offset: Location, *, topic: str | None = None, delay_ms: int = 0, pause_key: bool = False
    ) -> None:
        """As `Client.release`."""
        return await self._ask(requests.release(topic, queue, offset, delay_ms, pause_key))

    async def reject(
        self, queue: str, offset: Location, *, topic: str | None = None, reason: str | None = None
    ) -> None:
        """As `Client.reject`."""
        return await self._ask(requests.reject(topic, queue, offset, reason))

    async def promote(
        self, queue: str, offset: Location | None = None, *, topic: str | None = None, id: Id | None = None
    ) -> bool:
        """As `Client.promote`."""
        return await self._driver.run(job_ids.promote(self._engine, topic, queue, offset, id))

    async def job(
        self,
        job: Job | str | int | None = None,
        *,
        id: Id | None = None,
        key: Text | None = None,
        topic: str | None = None,
        search: bool = False,
        last: int = 20,
        queue: str | None = None,
        wait_ms: int = 0,
    ) -> list[JobStep]:
        """As `Client.job`."""
        name = JobName(job, id, key, search, last, queue, wait_ms)
        return await self._driver.run(partitions.job(self._engine, topic, name))

    async def extend(self, queue: str, offset: Location, lease_ms: Lease, *, topic: str | None = None) -> None:
        """Keeps a reserved message for so long from now on."""
        return await self._ask(requests.extend(topic, queue, offset, lease_ms))

    async def create_queue(self, queue: str, at: int | str | datetime = "start", *, topic: str | None = None, **settings: Setting) -> bool:
        """As `Client.create_queue`."""
        return await self._driver.run(queues.create(self._engine, topic, queue, at, settings))

    async def configure(self, queue: str, *, topic: str | None = None, **settings: Setting) -> dict[str, str]:
        """As `Client.configure`."""
        return await self._ask(requests.configure(topic, queue, settings))

    async def extend_queue(
        self, queue: str, at: str | datetime = "start", *, topic: str | None = None
    ) -> list[Position]:
        """As `Client.extend_queue`."""
        return await self._positions(topic, requests.extend_queue(topic, queue, at))

    async def scheduled(
        self, queue: str, *, topic: str | None = None, max: int = 100, after: Waiting | None = None
    ) -> list[Waiting]:
        """As `Client.scheduled`."""
        page = Page(after, max)
        return await self._with_ids(topic, partitions.waiting(self._engine, topic, queue, "scheduled", page))

    async def due(
        self, queue: str, *, topic: str | None = None, max: int = 100, after: Waiting | None = None
    ) -> list[Waiting]:
        """As `Client.due`."""
        page = Page(after, max)
        return await self._with_ids(topic, partitions.waiting(self._engine, topic, queue, "due", page))

    async def pending(
        self, queue: str, *, topic: str | None = None, max: int = 100, after: Pending | None = None
    ) -> list[Pending]:
        """As `Client.pending`."""
        page = Page(after, max)
        return await self._with_ids(topic, partitions.pending(self._engine, topic, queue, page))

    async def backlogs(self, queue: str, *, topic: str | None = None, max: int = 20) -> list[KeyBacklog]:
        """As `Client.backlogs`."""
        return await self._ask(jobs.backlogs(topic, queue, max))

    async def done(self, queue: str, *, topic: str | None = None, max: int = 100) -> list[DoneJob]:
        """As `Client.done`."""
        return await self._driver.run(job_ids.done(self._engine, topic, queue, max))

    async def cancel(self, queue: str, *offsets: Location, topic: str | None = None, id: Id | None = None) -> int:
        """As `Client.cancel`."""
        return await self._driver.run(job_ids.cancel(self._engine, topic, queue, offsets, id))

    async def failed(
        self,
        queue: str | None,
        *,
        topic: str | None = None,
        key: Text | None = None,
        text: Text | None = None,
        max: int = 100,
        after: Message | None = None,
    ) -> list[Message]:
        """As `Client.failed`."""
        page = Page(after, max)
        return await self._driver.run(partitions.failed(self._engine, topic, queue, key, text, page))

    async def retry(
        self,
        queue: str | None,
        *,
        topic: str | None = None,
        jobs: Iterable[Job] | Omitted = OMITTED,
        key: Text | Omitted = OMITTED,
        text: Text | Omitted = OMITTED,
        id: Id | Omitted = OMITTED,
    ) -> int:
        """As `Client.retry`."""
        selection = Selection.of(jobs, key, text)
        return await self._driver.run(job_ids.settle(self._engine, "RETRY", topic, queue, selection, id))

    async def discard(
        self,
        queue: str | None,
        *,
        topic: str | None = None,
        jobs: Iterable[Job] | Omitted = OMITTED,
        key: Text | Omitted = OMITTED,
        text: Text | Omitted = OMITTED,
        id: Id | Omitted = OMITTED,
    ) -> int:
        """As `Client.discard`."""
        selection = Selection.of(jobs, key, text)
        return await self._driver.run(job_ids.settle(self._engine, "DROP", topic, queue, selection, id))

    async def create(self, topic: str, **settings: Setting) -> None:
        """Creates a topic. A setting is written with `_`: `retain_ms=3_600_000`."""
        return await self._ask(requests.create(topic, settings))

    async def alter(self, topic: str, *, force: bool = False, **settings: Setting) -> None:
        """Changes settings of a topic. `"default"` takes one back.

        More partitions need `force` while they would break compaction, or the order of a queue's unfinished jobs.
        """
        return await self._ask(requests.alter(topic, settings, force))

    async def delete(self, topic: str, group: str | Omitted = OMITTED) -> None:
        """Deletes a topic with its messages and groups, or one of its groups."""
        return await self._ask(requests.delete(topic, group))

    async def purge(self, topic: str, before: int | Position | Literal["end"]) -> list[Position]:
        """As `Client.purge`."""
        return await self._positions(topic, requests.purge(topic, before))

    async def topics(self) -> list[dict[str, str]]:
        """All topics, with the fields that docs/protocol.md explains."""
        return await self._ask(requests.topics())

    async def partitions(self, topic: str) -> list[str]:
        """The names of the partitions of a topic, each of which is read as a topic is: `orders#0` and so on. With one, its own name."""
        return [partition.name for partition in await self._driver.run(partitions.listed(self._engine, topic))]

    async def groups(self, topic: str | None = None) -> list[dict[str, str]]:
        """The groups of a topic, with an entry for each partition."""
        return await self._ask(requests.groups(topic))

    async def queues(self, topic: str | None = None) -> list[dict[str, str]]:
        """The work queues of a topic, with an entry for each partition."""
        return await self._ask(requests.queues(topic))

    async def open_flow(
        self,
        name: str,
        value: Text = b"",
        *,
        topic: str,
        on_failure: OnFailure = "wait",
        queues: Sequence[str] = (),
        priority: int = 0,
        key: Text | None = None,
        headers: Headers = (),
    ) -> Flow:
        """As `Client.open_flow`."""
        request = flows.define(name, value, topic=topic, on_failure=on_failure, queues=queues, priority=priority, key=key, headers=headers)
        return (await self._ask(request))[0]

    async def close_flow(self, name: str, *, anyway: bool = False) -> Flow:
        """As `Client.close_flow`."""
        return (await self._ask(flows.close(name, anyway=anyway)))[0]

    async def cancel_flow(self, name: str) -> Flow:
        """As `Client.cancel_flow`."""
        return (await self._ask(flows.cancel(name)))[0]

    async def delete_flow(self, name: str) -> Flow:
        """As `Client.delete_flow`."""
        return (await self._ask(flows.delete(name)))[0]

    async def flow(self, name: str) -> Flow:
        """As `Client.flow`."""
        return (await self._ask(flows.show(name)))[0]

    async def flows(self, state: FlowState | None = None) -> list[Flow]:
        """As `Client.flows`."""
        return await self._driver.run(flows.listed(self._engine, state))

    async def flow_jobs(self, name: str, state: JobSelection = "all") -> list[FlowJob]:
        """As `Client.flow_jobs`."""
        return await self._driver.run(flows.jobs(self._engine, name, state))

    async def flow_results(self, name: str) -> list[FlowJob]:
        """As `Client.flow_results`."""
        return await self._driver.run(flows.jobs(self._engine, name, "results"))

    async def set_schedule(
        self,
        name: str,
        value: Text = b"",
        *,
        cron: str,
        topic: str | None = None,
        zone: str | tzinfo = "UTC",
        overlap: Overlap = "allow",
        priority: int = 0,
        key: Text | None = None,
        headers: Headers = (),
    ) -> Schedule:
        """As `Client.set_schedule`."""
        request = schedules.define(
            topic, name, value, cron=cron, zone=zone, overlap=overlap, priority=priority, key=key, headers=headers
        )
        return (await self._ask(request))[0]

    async def schedules(self, topic: str | None = None) -> list[Schedule]:
        """The schedules of a topic, or with `None` of all that the user may see, sorted by topic and name."""
        return await self._driver.run(schedules.listed(self._engine, topic))

    async def pause_schedule(self, name: str, *, topic: str | None = None) -> Schedule:
        """Stops the runs of a schedule."""
        return (await self._ask(schedules.pause(topic, name)))[0]

    async def resume_schedule(self, name: str, *, topic: str | None = None) -> Schedule:
        """Lets a schedule run again, from now on."""
        return (await self._ask(schedules.resume(topic, name)))[0]

    async def run_schedule(self, name: str, *, topic: str | None = None) -> Published:
        """Publishes the job of a schedule now, even if it is paused. Its times stay as they are."""
        return await self._ask(schedules.run(topic, name))

    async def delete_schedule(self, name: str, *, topic: str | None = None) -> Schedule:
        """Deletes a schedule, and returns what it was. Its jobs stay."""
        return (await self._ask(schedules.delete(topic, name)))[0]

    async def kafka_transactions(self) -> list[KafkaTransaction]:
        """The open transactions of Kafka's producers that the user may see, sorted by id."""
        return await self._ask(kafka_transactions.list_open())

    async def abort_kafka_transaction(self, id: str, *, serial: int | None = None) -> bool:
        """Aborts the open transaction of a transactional id, and fences its producer.

        With `serial`, a later transaction of that id is left alone. `False`: none was open, so it may have committed.
        """
        return await self._ask(kafka_transactions.abort(id, serial))

    async def force(self, level: Level | None = None) -> Level:
        """Waits until everything that this client has published has reached this level. Returns the level that it has.

        Raises `ConnectionLost` if a connection ended with publishes below the level. A later call does not cover those.
        First publishes for each `publish_all` whose result nobody has begun to read. Raises `Unpublished` if that has failed.
        """
        return await self._driver.run(self._force(requests.force(level)))

    async def ping(self) -> None:
        """Checks that the broker answers."""
        return await self._ask(requests.ping())

    async def _with_ids(self, topic: str | None, listing: Steps[list[job_ids.Entry]]) -> list[job_ids.Entry]:
        return await self._driver.run(job_ids.with_ids(self._engine, topic, listing))

    async def _positions(self, topic: str | None, request: Request[Offsets]) -> list[Position]:
        return await self._driver.run(partitions.positions(self._engine, topic, request))

    async def _ask(self, request: Request[T]) -> T:
        return await self._driver.run(self._engine.ask(request))
