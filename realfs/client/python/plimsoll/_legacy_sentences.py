"""The only place that decides by the words of an error: for replies that have no field `cause`."""

from __future__ import annotations


def cause(code: str, sentence: str) -> str | None:
    """Brokers up to version 0.3.0 tell a cause only in words."""
    return "fenced" if code == "HALTED" and sentence.startswith("fenced:") else None


def requires_tls(first_reply: bytes) -> bool:
    """A TLS port refuses a plain connection before it can ask for causes. An older broker sends a TLS alert."""
    return first_reply.startswith((b"ERR DENIED this port requires TLS", b"\x15\x03"))
