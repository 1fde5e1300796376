"""A client that blocks."""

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
from ._outcomes import Outcomes
from ._position import Location, Position
from ._protocol import Delay, Gap, Headers, Id, Level, Message, Publication, Published, Request, Text, Value, publish, publish_batch
from ._requests import Lease, Offsets, Setting
from ._schedules import Overlap, Schedule
from ._sockets import ThreadDriver
from ._steps import Steps
from ._transaction import Committed, Transaction, commit
from ._unread import Run
from ._window import Window, encode_all, is_in_memory

T = TypeVar("T")


class Client(BaseClient[ThreadDriver]):
    """A client that threads can share. It connects with the first request, and again after the connection was lost.

    `address` is `host:port`, or `unix:/path`. `tls` encrypts the connection: `ssl.create_default_context()` trusts what this machine trusts.
    With a name in `consumer`, what the client has reserved and the group that it holds stay with the name when the connection is lost; two
    consumers that run at the same time need two names. A reply may take `timeout` seconds. For `retry_for` seconds the client tries to
    connect, and repeats a request while the broker is starting.

    Without `tls`, the client sends a `password` only to a loopback address or a Unix socket. `insecure=True` allows it
    for every address, for a network that is encrypted in another way.

    Of several addresses, in a list or with commas between them, the client uses the broker that serves. One that hangs, halts, is fenced or
    stops then counts as a lost connection, and `read` can raise `Diverged`. `failover` asks for the same with one address, which leads to
    another broker after a takeover.

    A request that names no level gets the broker's default: REPLICATED if it has copies, and otherwise DURABLE. A level that is not
    reached always raises, so `strict_level` has no effect.

    The broker must have version 0.8.0 or later. With an older one, every call raises `CannotConnect`.

    Wrong arguments raise `TypeError` or `ValueError` before anything is sent. A call that is interrupted or cancelled
    may have been carried out. Messages that it took are delivered again, at the latest when their lease ends.

    The name of a topic covers all its partitions, also later ones, and results tell their `partition` and `position`.

    - In place of an offset, pass the message itself, the result of its publish, or a `Position`. A bare offset
      works only for a topic with one partition, or with the name of one partition.
    - `fetch` and `reserve` take the partitions in turn. Each result comes from one, and an `ack` covers only that one.
    - `confirm` and `cancel` send a request for each partition. If one is refused, the earlier ones are done.

    Connections:

    - The client starts no thread. After a fork or unpickling, it opens connections of its own.
    - All publishes are pipelined on one connection, so they share forces.
    - Consuming uses up to 8 more connections, so a call that waits for messages never delays a publish. It can delay
      an `ack` or `confirm` on its own connection by 50 ms, or by 1 s if that connection has no unsettled deliveries.
    - If a connection with deliveries is lost, the next `fetch`, `ack`, `confirm`, `abort` or `extend` that depends on
      them raises `ConnectionLost`. The messages are delivered again.
    - A client is one consumer. An `ack` from one thread also covers the earlier messages that other threads have.
    - With several addresses, the client checks one `read` position for each partition. So give each independent
      reader its own client.
    """

    _driver_type = ThreadDriver

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *error: type[BaseException] | BaseException | TracebackType | None) -> None:
        if any(part is not None for part in error):
            with self._driver.lock:
                self._unread.give_up()
        self.close()

    def close(self) -> None:
        """Ends the connections. Calls in progress raise `ConnectionLost`, and later calls connect again.

        First publishes for each `publish_all` whose result nobody has begun to read. Raises `Unpublished` if that has failed.
        """
        try:
            # A signal handler may have interrupted a step of this client.
            if not self._driver.holds_lock():
                self._driver.run(self._unread.send())
        except BaseException:
            with self._driver.lock:
                self._unread.give_up()
            raise
        finally:
            with self._driver.lock:
                self._close()

    def publish(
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
        """Publishes a message, and returns when it has reached the level.

        A publish with the same `id` is stored only once: a text, or the number of the producer and that of the publish.
        It is repeated when the connection is lost. See `Published.duplicate`.

        A work queue delivers the message after `delay`, in seconds or as a timedelta, or `at` a datetime with a time zone.
        In a topic with priorities, it delivers the highest `priority` first. With `flow` it is a job of that flow: see `open_flow`.

        The value, or the value of a header, can be `plimsoll.NULL`. Consumers get `b""`, and can tell the difference
        by `Message.is_null` and `Message.null_headers`.

        `duplicate` is also true if this call stored the message, lost the reply, and repeated the publish.
        """
        message = Publication(value, key, headers, sent_ms, delay, at, priority=priority, flow=flow)
        return self._ask(publish(topic, level, message, id))

    def publish_batch(
        self,
        messages: Sequence[Publication | Value],
        *,
        topic: str | None = None,
        level: Level | None = None,
        id: Id | None = None,
    ) -> Published:
        """Publishes messages of which all are stored or none, after any crash."""
        return self._ask(publish_batch(topic, level, messages, id))

    def publish_all(
        self,
        messages: Iterable[Publication | Value],
        *,
        topic: str | None = None,
        level: Level | None = None,
        window: int = 256,
        producer: int | None = None,
        first: int = 0,
    ) -> Outcomes:
        """Publishes many messages fast: up to `window` of them are sent before the first reply comes. Yields what became of each, in the order
        of the messages; `.wait()` raises the first failure instead.

        A list is published before this returns. An iterator is published while the result is iterated. If nobody begins to read the
        result, the iterator is published when the result is dropped, or by `force` or `close`, which raise `Unpublished` for a failure.

        With the number of a `producer`, each message gets an id, from `first` on, and is sent again when the connection was lost: the broker
        stores it once. The same holds for a `Publication` with an `id`. Otherwise the outcome of such a message is `ConnectionLost`: it was
        stored or not. With a `producer`, keep `window` below the topic's `dedup-sequences`.

        Each outcome is `Published`, `Refused` or `ConnectionLost`. `.wait()` goes through all messages before it
        raises. A tuple or set is treated like a list. A `str` or a mapping gives a `RuntimeWarning`, because each
        character or key becomes a message.

        Once you begin to read the result, it alone reports the failures, and `force` covers only the messages that
        were sent so far. Closing the result discards its remaining messages and its failures.

        If nobody has begun to read the result:

        - `force`, `close` and the end of `with` publish the messages. You can still read the outcomes afterwards.
        - They wait for an iterator that blocks. Because it may be endless, they raise `Unpublished` after about
          100,000 messages.
        - They first give another thread or task time to begin reading: one second from its call of `publish_all`.
        - `Unpublished` is raised to the first caller, and also to the thread or task that published.
        - If an exception leaves `with`, nothing more is sent, and the client logs that.
        - If the result is dropped and a message then fails, the client logs that. The next `force` or `close` raises
          `Unpublished`.
        """
        run = Run(self._unread, Window(self._engine, encode_all(messages, topic, level, producer, first), window))
        if is_in_memory(messages):
            self._driver.run(run.collect())
        # No variable holds the result. The traceback of a failure would refer to it, and delay its finalizer.
        return Outcomes(self._driver, run)

    def commit(self, transaction: Transaction, *, level: Level | None = None) -> Committed:
        """Does all parts of a transaction or none, and returns when it has reached the level, which is at least DURABLE. `force` does
        not raise it later. With an id it is repeated when the connection is lost. See `Committed.duplicate`.

        A transaction for several groups or queues needs `Client(consumer=...)`, because each of them has its own
        connection.
        """
        return self._driver.run(self._engine.commit(commit(transaction, level)))

    def fetch(self, group: str, *, topic: str | None = None, max: int = 100, wait_ms: int = 0) -> list[Message | Gap]:
        """The next messages of a group. If there is none, waits up to `wait_ms` for the first one."""
        return self._driver.run(self._engine.poll(lambda ms: requests.fetch(topic, group, max, ms), wait_ms))

    def ack(self, group: str, offset: Location, *, topic: str | None = None, level: Level | None = None) -> int:
        """Acknowledges the messages of one partition up to and including `offset`.

        Returns the first offset that is not acknowledged, when the acknowledgement has reached the level.
        """
        return self._ask(requests.ack(topic, group, offset, level))

    def seek(self, group: str, to: Location | str | datetime, *, topic: str | None = None) -> list[Position]:
        """Moves a group, and returns its position in each partition where it was moved.

        A position or an offset moves it in one partition. `"start"`, `"end"`, a datetime or `"time=<ms since 1970>"`
        moves it in all.
        """
        return self._positions(topic, requests.seek(topic, group, to))

    def pause(self, group: str, *, topic: str | None = None) -> None:
        """Stops the delivery to a group or work queue until `resume`, even across restarts."""
        return self._ask(requests.pause(topic, group))

    def resume(self, group: str, *, topic: str | None = None) -> None:
        """Ends a `pause`."""
        return self._ask(requests.resume(topic, group))

    def read(
        self, offset: int | Position, *, topic: str | None = None, max: int = 100, wait_ms: int = 0
    ) -> list[Message | Gap]:
        """Messages of one partition from an offset or position on, without a group."""
        return self._driver.run(self._engine.read(topic, offset, max, wait_ms))

    def find_time(self, time_ms: int, *, topic: str | None = None) -> list[Position]:
        """For each partition, the first message that was accepted at this time (milliseconds since 1970) or later."""
        return self._positions(topic, requests.find_time(topic, time_ms))

    def reserve(
        self, queue: str, *, topic: str | None = None, max: int = 1, wait_ms: int = 0, lease_ms: Lease = "default"
    ) -> list[Message | Gap]:
        """Reserves messages of a work queue. Nobody else gets them before the lease ends.

        `"default"` is the queue's lease.
        A missing queue is created, unless it was deleted or would run jobs that another queue has finished.
        """
        return self._driver.run(self._engine.poll(lambda ms: requests.reserve(topic, queue, max, ms, lease_ms), wait_ms))

    def claim(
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
        return self._driver.run(queues.claim(self._engine, topic, queue, max, idle_ms, lease_ms, first))

    def confirm(
        self, queue: str, *offsets: Location, topic: str | None = None, level: Level | None = None, result: Text | None = None
    ) -> None:
        """Says that reserved messages are done, and returns when that has reached the level.

        A queue with `keep_results_ms` stores the `result` of one job in the same step. One of over 256 KiB makes the job
        a dead letter, and raises `Refused` with the cause `result-too-large`.
        """
        self._driver.run(self._engine.ask_each(requests.confirm(topic, queue, offsets, level, result)))

    def progress(self, queue: str, offset: Location, text: str, *, topic: str | None = None) -> None:
        """Tells how far a running job is. The broker keeps 1,024 bytes of the text, until that delivery ends."""
        return self._ask(requests.progress(topic, queue, offset, text))

    def abort(
        self, queue: str, offset: Location, *, topic: str | None = None, delay_ms: int = 0, reason: str | None = None
    ) -> None:
        """Gives a reserved message back. It can be reserved again after the delay, or with 0 after the queue's `retry-ms`.

        The broker keeps 1,024 bytes of the reason, for `pending` and for the dead letter.
        """
        return self._ask(requests.abort(topic, queue, offset, delay_ms, reason))

    def release(
        self, queue: str, offset: Location, *, topic: str | None = None, delay_ms: int = 0, pause_key: bool = False
    ) -> None:
        """Gives a reserved message back without using up a delivery. It can be reserved again after the delay.

        With `pause_key`, no other job of its key begins during the delay either. For that the queue must be fair.
        """
        return self._ask(requests.release(topic, queue, offset, delay_ms, pause_key))

    def reject(
        self, queue: str, offset: Location, *, topic: str | None = None, reason: str | None = None
    ) -> None:
        """Makes a reserved message a dead letter at once, without retries. That survives a power loss."""
        return self._ask(requests.reject(topic, queue, offset, reason))

    def promote(
        self, queue: str, offset: Location | None = None, *, topic: str | None = None, id: Id | None = None
    ) -> bool:
        """Lets a job run now that is scheduled, or waits for a retry. `False`: it did not wait for a time.

        Name it as for `cancel`.
        """
        return self._driver.run(job_ids.promote(self._engine, topic, queue, offset, id))

    def job(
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
        """What has become of a job, queue by queue. Pass what `publish` has returned, its position, `id` or `key`.

        For a key the broker reads the whole topic, and the list has the `last` jobs of each partition. For an id that
        the topic no longer remembers it does so only with `search=True`. Otherwise the list is empty.

        It first waits up to `wait_ms` until the job has ended, in `queue` or in all. `JobStep.has_ended` tells whether it has.
        """
        return self._driver.run(partitions.job(self._engine, topic, JobName(job, id, key, search, last, queue, wait_ms)))

    def extend(self, queue: str, offset: Location, lease_ms: Lease, *, topic: str | None = None) -> None:
        """Keeps a reserved message for so long from now on."""
        return self._ask(requests.extend(topic, queue, offset, lease_ms))

    def create_queue(self, queue: str, at: int | str | datetime = "start", *, topic: str | None = None, **settings: Setting) -> bool:
        """Makes a work queue that begins at an offset, `start`, `end` or a time. A setting is written with `_`: `retry_ms=5000`.

        Returns whether the queue is new. One that was there keeps its place. If its settings differ from those that
        you pass, this raises `Refused` with the cause `other-settings`, and `configure` changes them.
        """
        return self._driver.run(queues.create(self._engine, topic, queue, at, settings))

    def configure(self, queue: str, *, topic: str | None = None, **settings: Setting) -> dict[str, str]:
        """Changes settings of a work queue, if any are given, and returns all that hold. `"default"` takes one back."""
        return self._ask(requests.configure(topic, queue, settings))

    def extend_queue(self, queue: str, at: str | datetime = "start", *, topic: str | None = None) -> list[Position]:
        """Adds a work queue that only some partitions have to the others, where it begins at `start`, `end` or a time.

        Returns the first position of each partition that it has not delivered.
        """
        return self._positions(topic, requests.extend_queue(topic, queue, at))

    def scheduled(
        self, queue: str, *, topic: str | None = None, max: int = 100, after: Waiting | None = None
    ) -> list[Waiting]:
        """Up to `max` messages of a work queue that are not due, in the order of their positions.

        Pass the last one as `after` until the list is empty.
        """
        page = Page(after, max)
        return self._with_ids(topic, partitions.waiting(self._engine, topic, queue, "scheduled", page))

    def due(
        self, queue: str, *, topic: str | None = None, max: int = 100, after: Waiting | None = None
    ) -> list[Waiting]:
        """As `scheduled`, for the messages that are due and were never delivered."""
        page = Page(after, max)
        return self._with_ids(topic, partitions.waiting(self._engine, topic, queue, "due", page))

    def pending(
        self, queue: str, *, topic: str | None = None, max: int = 100, after: Pending | None = None
    ) -> list[Pending]:
        """As `scheduled`, for the messages that were delivered and are not confirmed."""
        page = Page(after, max)
        return self._with_ids(topic, partitions.pending(self._engine, topic, queue, page))

    def backlogs(self, queue: str, *, topic: str | None = None, max: int = 20) -> list[KeyBacklog]:
        """The keys with the most waiting jobs, the largest first. The queue must be fair, or have an order or a debounce."""
        return self._ask(jobs.backlogs(topic, queue, max))

    def done(self, queue: str, *, topic: str | None = None, max: int = 100) -> list[DoneJob]:
        """The latest jobs that a work queue has confirmed, the newest first. The broker forgets them at a restart."""
        return self._driver.run(job_ids.done(self._engine, topic, queue, max))

    def cancel(self, queue: str, *offsets: Location, topic: str | None = None, id: Id | None = None) -> int:
        """Takes jobs that no consumer has out of a work queue. Returns how many of them were still waiting.

        Pass what `publish` has returned, its `position`, or its `id`. For an id that the topic no longer remembers, the
        broker reads the topic.
        """
        return self._driver.run(job_ids.cancel(self._engine, topic, queue, offsets, id))

    def failed(
        self,
        queue: str | None,
        *,
        topic: str | None = None,
        key: Text | None = None,
        text: Text | None = None,
        max: int = 100,
        after: Message | None = None,
    ) -> list[Message]:
        """The dead letters of a work queue, or with `None` of all, that were neither retried nor discarded.

        `text` is looked for in the value and in the error. Pass the last letter as `after` until the list is empty.
        The `position` of each is the one that its job had. Its `offset` counts in the dead-letter log.
        """
        page = Page(after, max)
        return self._driver.run(partitions.failed(self._engine, topic, queue, key, text, page))

    def retry(
        self,
        queue: str | None,
        *,
        topic: str | None = None,
        jobs: Iterable[Job] | Omitted = OMITTED,
        key: Text | Omitted = OMITTED,
        text: Text | Omitted = OMITTED,
        id: Id | Omitted = OMITTED,
    ) -> int:
        """Gives the dead letters that `failed` lists back, each to its own work queue alone. Returns their number.

        `jobs` selects some: letters, positions of jobs, or results of `publish`. `id` selects the job that was
        published with it. A retry has a new position. After `ConnectionLost`, call this again.

        Without any of these arguments it acts on all failed jobs. One that is `None` raises `TypeError`.
        """
        selection = Selection.of(jobs, key, text)
        return self._driver.run(job_ids.settle(self._engine, "RETRY", topic, queue, selection, id))

    def discard(
        self,
        queue: str | None,
        *,
        topic: str | None = None,
        jobs: Iterable[Job] | Omitted = OMITTED,
        key: Text | Omitted = OMITTED,
        text: Text | Omitted = OMITTED,
        id: Id | Omitted = OMITTED,
    ) -> int:
        """As `retry`, but gives the dead letters up."""
        selection = Selection.of(jobs, key, text)
        return self._driver.run(job_ids.settle(self._engine, "DROP", topic, queue, selection, id))

    def create(self, topic: str, **settings: Setting) -> None:
        """Creates a topic. A setting is written with `_`: `retain_ms=3_600_000`."""
        return self._ask(requests.create(topic, settings))

    def alter(self, topic: str, *, force: bool = False, **settings: Setting) -> None:
        """Changes settings of a topic. `"default"` takes one back.

        More partitions need `force` while they would break compaction, or the order of a queue's unfinished jobs.
        """
        return self._ask(requests.alter(topic, settings, force))

    def delete(self, topic: str, group: str | Omitted = OMITTED) -> None:
        """Deletes a topic with its messages and groups, or one of its groups."""
        return self._ask(requests.delete(topic, group))

    def purge(self, topic: str, before: int | Position | Literal["end"]) -> list[Position]:
        """Permanently removes messages, and returns the new start of each partition that it has purged.

        A position or an offset removes the earlier messages of one partition. `"end"` removes all messages of all.
        """
        return self._positions(topic, requests.purge(topic, before))

    def topics(self) -> list[dict[str, str]]:
        """All topics, with the fields that docs/protocol.md explains."""
        return self._ask(requests.topics())

    def partitions(self, topic: str) -> list[str]:
        """The names of the partitions of a topic, each of which is read as a topic is: `orders#0` and so on. With one, its own name."""
        return [partition.name for partition in self._driver.run(partitions.listed(self._engine, topic))]

    def groups(self, topic: str | None = None) -> list[dict[str, str]]:
        """The groups of a topic, with an entry for each partition."""
        return self._ask(requests.groups(topic))

    def queues(self, topic: str | None = None) -> list[dict[str, str]]:
        """The work queues of a topic, with an entry for each partition."""
        return self._ask(requests.queues(topic))

    def open_flow(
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
        """Opens a flow, whose follow-up is `value` in `topic`. Add jobs with `publish(flow=name)`, and then close it.

        The same call again changes nothing, also after the flow has ended. With `on_failure="continue"` the follow-up also
        comes if jobs have failed for good. In a topic with several work queues, jobs count in the one that `queues` names.
        """
        request = flows.define(name, value, topic=topic, on_failure=on_failure, queues=queues, priority=priority, key=key, headers=headers)
        return self._ask(request)[0]

    def close_flow(self, name: str, *, anyway: bool = False) -> Flow:
        """Lets the follow-up come when all jobs of the flow are done. With `anyway`, failed jobs don't hold it back."""
        return self._ask(flows.close(name, anyway=anyway))[0]

    def cancel_flow(self, name: str) -> Flow:
        """Ends a flow without its follow-up, and cancels its jobs that are not running."""
        return self._ask(flows.cancel(name))[0]

    def delete_flow(self, name: str) -> Flow:
        """Forgets a flow that has ended, so that its name is free. Returns what it was."""
        return self._ask(flows.delete(name))[0]

    def flow(self, name: str) -> Flow:
        """One flow. If there is none, raises `Refused` with the cause `no-flow`."""
        return self._ask(flows.show(name))[0]

    def flows(self, state: FlowState | None = None) -> list[Flow]:
        """The flows in this state, or all that the user may see, sorted by name."""
        return self._driver.run(flows.listed(self._engine, state))

    def flow_jobs(self, name: str, state: JobSelection = "all") -> list[FlowJob]:
        """The jobs of a flow. A retry takes the place of its job."""
        return self._driver.run(flows.jobs(self._engine, name, state))

    def flow_results(self, name: str) -> list[FlowJob]:
        """The jobs of a flow that are done, with their results. Those of one partition are in order."""
        return self._driver.run(flows.jobs(self._engine, name, "results"))

    def set_schedule(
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
        """Creates or replaces a schedule, which publishes `value` at the times of a cron pattern such as "0 3 * * *".

        Setting the same again changes nothing, so a program can call this at each start. A paused schedule stays
        paused. With `overlap="skip"`, a run is left out while a work queue has not finished the previous one.
        """
        request = schedules.define(
            topic, name, value, cron=cron, zone=zone, overlap=overlap, priority=priority, key=key, headers=headers
        )
        return self._ask(request)[0]

    def schedules(self, topic: str | None = None) -> list[Schedule]:
        """The schedules of a topic, or with `None` of all that the user may see, sorted by topic and name."""
        return self._driver.run(schedules.listed(self._engine, topic))

    def pause_schedule(self, name: str, *, topic: str | None = None) -> Schedule:
        """Stops the runs of a schedule."""
        return self._ask(schedules.pause(topic, name))[0]

    def resume_schedule(self, name: str, *, topic: str | None = None) -> Schedule:
        """Lets a schedule run again, from now on."""
        return self._ask(schedules.resume(topic, name))[0]

    def run_schedule(self, name: str, *, topic: str | None = None) -> Published:
        """Publishes the job of a schedule now, even if it is paused. Its times stay as they are."""
        return self._ask(schedules.run(topic, name))

    def delete_schedule(self, name: str, *, topic: str | None = None) -> Schedule:
        """Deletes a schedule, and returns what it was. Its jobs stay."""
        return self._ask(schedules.delete(topic, name))[0]

    def kafka_transactions(self) -> list[KafkaTransaction]:
        """The open transactions of Kafka's producers that the user may see, sorted by id."""
        return self._ask(kafka_transactions.list_open())

    def abort_kafka_transaction(self, id: str, *, serial: int | None = None) -> bool:
        """Aborts the open transaction of a transactional id, and fences its producer.

        With `serial`, a later transaction of that id is left alone. `False`: none was open, so it may have committed.
        """
        return self._ask(kafka_transactions.abort(id, serial))

    def force(self, level: Level | None = None) -> Level:
        """Waits until everything that this client has published has reached this level. Returns the level that it has.

        Raises `ConnectionLost` if a connection ended with publishes below the level. A later call does not cover those.
        First publishes for each `publish_all` whose result nobody has begun to read. Raises `Unpublished` if that has failed.

        After `ConnectionLost`, publish those messages again. The first caller of `force` gets the error. So does each
        thread or task that existed when the connection was lost, possibly more than once.

        Call `publish` and `force` from the same thread or task, so that the error reaches the code that published.
        You can pass the methods themselves to `to_thread`, `wait_for` or an executor, as in `to_thread(client.force)`.
        The call then counts for the thread or task that ran this line. It also counts for the last one that used
        `client.publish` in the same `contextvars` context. If you pass a function of your own, let it both publish and
        force, because the client can't always tell who started it.
        """
        return self._driver.run(self._force(requests.force(level)))

    def ping(self) -> None:
        """Checks that the broker answers."""
        return self._ask(requests.ping())

    def _with_ids(self, topic: str | None, listing: Steps[list[job_ids.Entry]]) -> list[job_ids.Entry]:
        return self._driver.run(job_ids.with_ids(self._engine, topic, listing))

    def _positions(self, topic: str | None, request: Request[Offsets]) -> list[Position]:
        return self._driver.run(partitions.positions(self._engine, topic, request))

    def _ask(self, request: Request[T]) -> T:
        return self._driver.run(self._engine.ask(request))
