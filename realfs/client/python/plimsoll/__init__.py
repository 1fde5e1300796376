"""A client for Plimsoll, a durable log broker that says how safe each message is.

    from plimsoll import Client, Level

    with Client("127.0.0.1:7717") as client:
        published = client.publish(b"order 17 paid", topic="orders", level=Level.DURABLE)
        print(published.offset, published.level.name)

`AsyncClient` has the same methods for asyncio. Threads can share a `Client`, and tasks an `AsyncClient`.
`Worker` and `AsyncWorker` run a handler for each message of a work queue. See docs/python.md.
`App` makes functions into jobs. See docs/python-jobs.md.
"""

from ._app.adding import NewJob
from ._app.app import App, AppWorker
from ._app.current import CurrentJob, current_job
from ._app.queue import Queue
from ._app.status import AddedJob, DeadLetter, JobStatus
from ._arguments import NULL
from ._asynchronous import AsyncClient
from ._client import Client
from ._errors import (
    CannotConnect,
    ConnectionLost,
    Diverged,
    JobFailed,
    LevelNotReached,
    NoResult,
    PartlyStored,
    PlimsollError,
    Refused,
    Reject,
    RetryLater,
    Unpublished,
    WaitTimedOut,
)
from ._flows import Flow, FlowJob
from ._jobs import DoneJob, JobStep, KeyBacklog, Pending, Waiting
from ._kafka_transactions import KafkaTransaction, KafkaTransactionPartition
from ._position import Position
from ._protocol import Gap, Level, Message, Publication, Published
from ._running import set_progress, set_result, should_stop
from ._schedules import Schedule
from ._transaction import Committed, Transaction
from ._worker import AsyncWorker, Worker

__all__ = [
    "NULL",
    "AddedJob",
    "App",
    "AppWorker",
    "AsyncClient",
    "AsyncWorker",
    "CannotConnect",
    "Client",
    "Committed",
    "ConnectionLost",
    "CurrentJob",
    "DeadLetter",
    "Diverged",
    "DoneJob",
    "Flow",
    "FlowJob",
    "Gap",
    "JobFailed",
    "JobStatus",
    "JobStep",
    "KafkaTransaction",
    "KafkaTransactionPartition",
    "KeyBacklog",
    "Level",
    "LevelNotReached",
    "Message",
    "NewJob",
    "NoResult",
    "PartlyStored",
    "Pending",
    "PlimsollError",
    "Position",
    "Publication",
    "Published",
    "Queue",
    "Refused",
    "Reject",
    "RetryLater",
    "Schedule",
    "Transaction",
    "Unpublished",
    "WaitTimedOut",
    "Waiting",
    "Worker",
    "current_job",
    "set_progress",
    "set_result",
    "should_stop",
]
