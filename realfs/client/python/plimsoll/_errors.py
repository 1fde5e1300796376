"""What can go wrong with a request."""

from __future__ import annotations

from typing import Any


class PlimsollError(Exception):
    """Every error of this package."""

    def __reduce__(self) -> tuple[Any, ...]:
        # A process pool pickles errors. By default that calls __init__ with the message, which most of them do not take.
        return _restore, (type(self), self.args), vars(self)


def _restore(kind: type[PlimsollError], args: tuple[Any, ...]) -> PlimsollError:
    return kind.__new__(kind, *args)


class Reject(Exception):
    """A worker's handler raises this to fail its job for good. The job becomes a dead letter without retries."""


class RetryLater(Exception):
    """A worker's handler raises this if it can't do its job now. The job comes again after the delay, and this delivery does not count.

    With `pause_key`, no other job of its key begins during the delay either. For that the queue must be fair.
    """

    def __init__(self, delay_ms: int, *, pause_key: bool = False) -> None:
        if not isinstance(delay_ms, int) or isinstance(delay_ms, bool):
            raise TypeError(f"delay_ms must be an int of milliseconds, not {delay_ms!r}")
        if delay_ms < 1:
            raise ValueError(f"delay_ms must be at least 1, not {delay_ms}")
        super().__init__(delay_ms)
        self.delay_ms = delay_ms
        self.pause_key = pause_key


class CannotConnect(PlimsollError):
    """No connection could be made. Nothing was sent."""


class ConnectionLost(PlimsollError):
    """The connection was lost before the reply came. The request was carried out, or not."""


class Refused(PlimsollError):
    """The broker has refused the request, and done nothing of it. Programs decide by the code; docs/protocol.md lists all codes.

    There are two exceptions. After `HALTED` the request was carried out, or not. After `NOT_REPLICATED` it was
    carried out, but a takeover can undo it, so repeat it.

    `cause` is a special case of the code, such as "fenced", or None. `part_index` is the index of the refused part of a transaction.
    """

    def __init__(self, code: str, sentence: str) -> None:
        code, *words = code.split(";")
        fields = dict(word.partition("=")[::2] for word in words)
        super().__init__(f"{code} {sentence}")
        self.code = code
        self.sentence = sentence
        cause = fields.get("cause")
        self.cause = None if cause == "other" else cause
        self.part_index = int(fields["part"]) - 1 if "part" in fields else None


class LevelNotReached(PlimsollError):
    """Never raised: the broker refuses a level that it can't reach. Programs may still name it in `except`."""


class Unpublished(PlimsollError):
    """From `force` and `close`: a `publish_all` has not stored all of its messages, and nobody has read that from its result.

    `__cause__` is its failure, if it had one.
    """


class Diverged(PlimsollError):
    """After a failover: this broker lacks messages that the client has read by offset, and gives their offsets to other messages.

    To go on after them would skip those. Read from `resume` instead.
    """

    def __init__(self, address: str, resume: int) -> None:
        super().__init__(f"{address} lacks messages that were read before, and uses their offsets again; read again from offset {resume}")
        self.address = address
        self.resume = resume


class JobFailed(PlimsollError):
    """The job has ended without success. Its `state` says whether it has `failed`, or was `cancelled` or `replaced`."""

    def __init__(self, message: str, state: str) -> None:
        super().__init__(message)
        self.state = state


class NoResult(PlimsollError):
    """The broker does not know the job, or no longer has its result."""


class WaitTimedOut(PlimsollError, TimeoutError):
    """The time of a wait is over. The jobs go on."""


class PartlyStored(PlimsollError):
    """`add_all` has failed after it had stored some jobs. `__cause__` is the first failure.

    `stored` is in the order of the call. `None` stands for a job that has failed or was not sent.
    """

    def __init__(self, stored: list[Any], cause: Exception) -> None:
        count = sum(job is not None for job in stored)
        super().__init__(f"only {count} of {len(stored)} jobs are known to be stored, see .stored: {cause}")
        self.stored = stored
