"""Calls the Python library for python.rs. Each line of input is a JSON list: a function here, and its arguments.

python3 python.py ADDRESS blocking|asyncio
"""

from __future__ import annotations

import asyncio
import json
import logging
import signal
import sys
from collections.abc import Callable
from typing import Any

from plimsoll import AsyncClient, AsyncWorker, Client, Message, Position, Transaction, Worker

PATIENCE_SECONDS = 120
address, is_async = sys.argv[1], sys.argv[2] == "asyncio"
client: Any = (AsyncClient if is_async else Client)(address)
loop = asyncio.new_event_loop()


def wait(result: Any) -> Any:
    return loop.run_until_complete(result) if is_async else result


def publish(topic: str, value: str, options: dict[str, Any]) -> Position:
    return wait(client.publish(value, topic=topic, **options)).position


def read(topic: str) -> list[Message]:
    messages = []
    for partition in wait(client.partitions(topic)):
        offset = 0
        while batch := wait(client.read(offset, topic=partition)):
            messages += [found for found in batch if isinstance(found, Message)]
            offset = batch[-1].position.offset + 1
    return messages


def consume(topic: str, group: str) -> list[Message]:
    messages = []
    while batch := wait(client.fetch(group, topic=topic, max=3)):
        messages += [found for found in batch if isinstance(found, Message)]
        wait(client.ack(group, batch[-1], topic=topic))
    return messages


def seek(topic: str, group: str, to: str) -> None:
    wait(client.seek(group, to, topic=topic))


def create_queue(topic: str, queue: str, max_deliveries: int) -> None:
    wait(client.create_queue(queue, topic=topic, max_deliveries=max_deliveries))


def work(topic: str, queue: str, count: int) -> list[Message]:
    return run_worker(topic, queue, count, lambda job: None, has_results=False)


def fail(topic: str, queue: str, count: int) -> None:
    run_worker(topic, queue, count, lambda job: 1 / 0, has_results=False)


def work_with_results(topic: str, queue: str, count: int, results: str) -> None:
    def echo(job: Message) -> Transaction:
        return Transaction().publish(job.value, topic=results, key=job.value)

    run_worker(topic, queue, count, echo, has_results=True)


def run_worker(topic: str, queue: str, count: int, handler: Callable[..., object], has_results: bool) -> list[Message]:
    jobs = []

    def counting(job: Message) -> Any:
        jobs.append(job)
        if len(jobs) == count:
            worker.stop()
        return handler(job)

    worker = (AsyncWorker if is_async else Worker)(client, queue, counting, topic=topic)
    wait(worker.run_with_results() if has_results else worker.run())
    return jobs


def scheduled(topic: str, queue: str) -> list[Position]:
    return [job.position for job in wait(client.scheduled(queue, topic=topic))]


def cancel(topic: str, queue: str, jobs: list[str]) -> None:
    wait(client.cancel(queue, *map(Position.parse, jobs), topic=topic))


def failed(topic: str, queue: str) -> list[Message]:
    return wait(client.failed(queue, topic=topic))


def retry(topic: str, queue: str, jobs: list[str]) -> None:
    wait(client.retry(queue, topic=topic, jobs=map(Position.parse, jobs)))


def discard(topic: str, queue: str, jobs: list[str]) -> None:
    wait(client.discard(queue, topic=topic, jobs=map(Position.parse, jobs)))


def lag(topic: str, group: str) -> int:
    return sum(int(entry["lag"]) for entry in wait(client.groups(topic)) if entry["name"] == group)


def set_paused(topic: str, group: str, is_paused: bool) -> None:
    wait((client.pause if is_paused else client.resume)(group, topic=topic))


def delete_group(topic: str, group: str) -> None:
    wait(client.delete(topic, group))


def purge(topic: str) -> None:
    wait(client.purge(topic, "end"))


def find_time(topic: str, time_ms: int) -> list[Position]:
    return wait(client.find_time(time_ms, topic=topic))


def transact(topic: str, messages: list[list[str]]) -> list[Position]:
    transaction = Transaction()
    for key, value in messages:
        transaction.publish(value, topic=topic, key=key)
    committed = wait(client.commit(transaction))
    return [committed.position(part) for part in range(len(messages))]


def to_json(found: Message | Position) -> object:
    return {"position": found.position, "value": found.value.decode()} if isinstance(found, Message) else str(found)


# Jobs fail on purpose.
logging.getLogger("plimsoll").addHandler(logging.NullHandler())
for line in sys.stdin:
    name, *arguments = json.loads(line)
    # A worker that misses a job would wait for ever.
    signal.alarm(PATIENCE_SECONDS)
    print(json.dumps(globals()[name](*arguments), default=to_json), flush=True)
    signal.alarm(0)
