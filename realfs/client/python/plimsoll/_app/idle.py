"""Waits until no queue has anything to do, for tests."""

from __future__ import annotations

import time

from .._client import Client
from .._errors import WaitTimedOut

POLL = 0.01
LISTED_MAX = 10_000
UNFINISHED = {"ready": "ready", "reserved": "running", "delayed": "retrying", "dying": "failing"}


def wait_until_idle(client: Client, timeout_ms: int) -> None:
    deadline_ms = time.time() * 1000 + timeout_ms
    while (busy := _what_is_busy(client, deadline_ms)) is not None:
        if time.time() * 1000 >= deadline_ms:
            raise WaitTimedOut(f"{busy}; see that a worker serves it, or wait longer")
        time.sleep(POLL)


def _what_is_busy(client: Client, deadline_ms: float) -> str | None:
    logs = client.topics()
    for log in logs:
        if log.get("durable") != log.get("next"):
            return f"topic {log['name']} is still writing"
        for queue in client.queues(log["name"]):
            for field, state in UNFINISHED.items():
                if int(queue[field]) > 0:
                    return f"queue {queue['name']} has jobs that are {state}: {queue[field]}"
            if (count := min(int(queue["scheduled"]), LISTED_MAX)) > 0:
                scheduled = client.scheduled(queue["name"], topic=log["name"], max=LISTED_MAX)
                # If the list is shorter than the count, some have become due meanwhile.
                if len(scheduled) < count or any((job.at_ms or 0) < deadline_ms for job in scheduled):
                    return f"queue {queue['name']} has jobs that are due soon"
    for flow in client.flows("running"):
        if flow.unfinished == 0:
            return f"the follow-up of flow {flow.name} is due"
    # A job may have added another one to a queue that was looked at before.
    return None if _ends(client.topics()) == _ends(logs) else "jobs are still being added"


def _ends(logs: list[dict[str, str]]) -> dict[str, str | None]:
    return {log["name"]: log.get("next") for log in logs}
