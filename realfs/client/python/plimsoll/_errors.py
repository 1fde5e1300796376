"""What can go wrong with a request."""


class PlimsollError(Exception):
    """Every error of this package."""


class CannotConnect(PlimsollError):
    """No connection could be made. Nothing was sent."""


class ConnectionLost(PlimsollError):
    """The connection was lost before the reply came. The request was carried out, or not."""


class Refused(PlimsollError):
    """The broker has refused the request, and done nothing of it. Programs decide by the code; docs/protocol.md lists all codes.

    `HALTED` is the exception: the request was carried out, or not.
    """

    def __init__(self, code: str, sentence: str) -> None:
        super().__init__(f"{code} {sentence}")
        self.code = code
        self.sentence = sentence

    @property
    def is_fenced(self) -> bool:
        """Whether the broker has halted because another one has taken over."""
        return self.code == "HALTED" and self.sentence.startswith("fenced:")


class Diverged(PlimsollError):
    """After a failover: this broker lacks messages that the client has read by offset, and gives their offsets to other messages.

    To go on behind them would skip those. Read from `resume` instead.
    """

    def __init__(self, address: str, resume: int) -> None:
        super().__init__(f"{address} lacks messages that were read before, and uses their offsets again; read again from offset {resume}")
        self.address = address
        self.resume = resume
