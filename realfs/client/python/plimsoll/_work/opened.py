"""The queue of a `Worker` or an `AsyncWorker`, which is opened in a topic that exists."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from contextlib import suppress

from .. import _requests as requests
from .._connection import Address
from .._errors import Refused
from .._levels import log
from .._protocol import Message, topic_name
from .channel import Channel
from .sources import Source

TOPICS_ASKED, TOPICS_NAMED = 200, 3


class OpenedSource(Source):
    def __init__(self, topic: str | None, queue: str, handler: Callable[[Message], object], *, is_async: bool, creates: bool) -> None:
        super().__init__(topic_name(topic), queue, handler, is_async=is_async)
        self._creates = creates
        self._needs_hint = topic is None
        self._opened_at: Address | None = None
        """The broker that has had the queue. To create it there again would undo a deletion, and run all jobs once more."""

    async def _prepare(self, channel: Channel) -> None:
        if self._needs_hint:
            with suppress(Refused):
                await self._hint_at_topics(channel)
            self._needs_hint = False
        # Another broker may have taken over, and that can lose a young queue.
        is_opened = self._opened_at == channel.address
        if is_opened or not self._creates:
            await self._find(channel)
        if not is_opened:
            await self._open(channel)

    def _is_final(self, refused: Refused) -> bool:
        return refused.code == "NO_TOPIC" or (refused.code == "NO_GROUP" and not self._creates)

    def _was_deleted(self, refused: Refused) -> bool:
        return refused.code == "NO_GROUP" and self._creates

    async def _open(self, channel: Channel) -> None:
        """To open a queue that exists only tells which partitions have it."""
        try:
            opened = await channel.ask(requests.create_queue(self.topic, self.queue, "start", {}))
        except Refused as refused:
            # The queue would repeat work. The worker then ends, as one that may not create it.
            if refused.code == "NO_GROUP" and self._opened_at is None:
                self._creates = False
            if await self._is_in_some_partition(channel, refused):
                return
            raise
        self._opened_at = channel.address
        if None in opened.offsets:
            log.warning("%s is missing in some partitions, so their jobs don't run; extend_queue adds it", self)
        if opened.is_new:
            await self._warn_of_new_queue(channel)

    async def _hint_at_topics(self, channel: Channel) -> None:
        """A worker without `topic=` waits on `default`. If that has never had a message, another topic is meant."""
        logs = await channel.ask(requests.topics())
        if any(entry["name"] == self.topic and entry.get("next") != "0" for entry in logs):
            return
        others = dict.fromkeys(entry.get("topic", entry["name"]) for entry in logs)
        names = [name for name in others if name != self.topic and not name.endswith(".dead") and name[:2] != "__"]
        with_queue = []
        for name in names[:TOPICS_ASKED]:
            with suppress(Refused):
                found = await channel.ask(requests.queues(name))
                with_queue += [name] if any(queue["name"] == self.queue for queue in found) else []
        if names:
            choices = " or ".join(f"topic={name!r}" for name in (with_queue or names)[:TOPICS_NAMED])
            log.warning("%s has never had a job; for those of another topic, add %s", self, choices)

    async def _warn_of_new_queue(self, channel: Channel) -> None:
        jobs: Counter[str] = Counter()
        for queue in await channel.ask(requests.queues(self.topic)):
            jobs[queue["name"]] += sum(int(queue[count]) for count in ("ready", "scheduled", "pending"))
        if len(jobs) > 1:
            # The list shortens a very long name.
            own = jobs.pop(self.queue, "all")
            text = "%s is new, beside %s; jobs to deliver: %s; create_queue=False refuses a misspelt name"
            log.warning(text, self, list(jobs), own)
