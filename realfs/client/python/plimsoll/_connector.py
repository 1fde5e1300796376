"""Finds the broker that serves, and opens links to it."""

from __future__ import annotations

import ipaddress
import socket
import ssl
import time

from . import _requests as requests
from ._connection import Address, Options
from ._errors import PlimsollError, Refused
from ._link import Call, Link, PasswordExposed, TlsRequired
from ._protocol import Request
from ._steps import Open, Receive, Steps

PROBE_TIMEOUTS = (1.0, 5.0)
"""Each address gets little time at first, so that one that hangs does not hold up the others."""
UNTRUSTED = (18, 19, 20, 21)
"""OpenSSL's codes for a self-signed certificate and for an unknown issuer."""


class BrokerTooOld(ConnectionError):
    """The broker lacks one of `requests.FEATURES`."""


class Connector:
    def __init__(self, options: Options) -> None:
        self.options = options
        self.addresses = options.addresses()
        """They begin with that of the last connection."""
        self.fails_over = options.failover or len(self.addresses) > 1

    def connect(self, lost: Address | None) -> Steps[Link]:
        """Makes one attempt. The address of a lost connection is tried last."""
        if not self.fails_over:
            return (yield from self._open(self.addresses[0], self.options.timeout))
        link = yield from self._find(sorted(self.addresses, key=lambda address: address == lost))
        index = self.addresses.index(link.address)
        self.addresses = self.addresses[index:] + self.addresses[:index]
        return link

    def successor(self) -> Steps[Address | None]:
        """A healthy broker other than the current one."""
        for other in self.addresses[1:]:
            try:
                link, is_healthy = yield from self._probe(other, PROBE_TIMEOUTS[0])
            except (OSError, PlimsollError):
                continue
            link.close()
            if is_healthy:
                return other
        return None

    def explain(self, error: Exception) -> str:
        """Why an attempt failed, with advice for the common mistakes with TLS."""
        if isinstance(error, ssl.SSLCertVerificationError):
            trust = 'pass tls=ssl.create_default_context(cafile="cert.pem") with that certificate or its CA'
            advice = trust if error.verify_code in UNTRUSTED else "it must be valid now and have this host in subjectAltName"
            return f"the broker's certificate was rejected ({error.verify_message}); {advice}"
        if _lacks_certificate(error):
            return "the broker requires a client certificate; call load_cert_chain on the TLS context"
        if _is_unknown_client(error):
            return "the broker refuses the client certificate; it must be signed by a CA in --tls-client-ca"
        if self.options.tls and (isinstance(error, (TimeoutError, socket.timeout)) or _is_not_tls(error)):
            return f"{error}; if the broker does not use TLS on this port, leave out tls="
        return str(error) or type(error).__name__

    def _find(self, order: list[Address]) -> Steps[Link]:
        """Connects to the first healthy broker, or else to the first one that answers."""
        fallback, too_old, reasons = None, None, {}
        for timeout in PROBE_TIMEOUTS:
            for address in order:
                try:
                    link, is_healthy = yield from self._probe(address, timeout)
                except (OSError, PlimsollError) as error:
                    if _is_denied(error) or isinstance(error, PasswordExposed):
                        raise
                    if isinstance(error, BrokerTooOld):
                        too_old = error
                    reasons[address] = f"{address}: {self.explain(error)}"
                    continue
                if is_healthy:
                    return link
                link.close()
                fallback = fallback or address
            # During an upgrade, another address may have a newer broker. So each gets one attempt.
            if too_old is not None and fallback is None:
                raise too_old
        if fallback is None:
            raise ConnectionError("; ".join(reasons.values()))
        return (yield from self._open(fallback, self.options.timeout))

    def _probe(self, address: Address, timeout: float) -> Steps[tuple[Link, bool]]:
        """A connection proves nothing: the kernel accepts it for a process that hangs."""
        link = yield from self._open(address, timeout)
        return link, (yield from _or_close(link, requests.is_healthy(), timeout))

    def _open(self, address: Address, timeout: float) -> Steps[Link]:
        worker, consumer = self.options.worker, self.options.consumer
        sign_in = self.options.sign_in()
        introduction = [] if consumer is None else [requests.introduce_consumer(consumer)]
        if worker is not None:
            introduction.append(requests.introduce_worker(worker.name, worker.token))
        link: Link = yield Open(address, timeout)
        self._protect_password(link)
        if sign_in is not None:
            yield from _or_close(link, sign_in, timeout)
        if not (yield from _or_close(link, requests.enable_features(None if worker is None else worker.number), timeout)):
            link.close()
            raise BrokerTooOld(f"the broker at {address} is older than this library; upgrade it to 0.8.0 or later")
        for request in introduction:
            yield from _or_close(link, request, timeout)
        return link

    def _protect_password(self, link: Link) -> None:
        """Goes by the address that is connected, because a name can lead anywhere."""
        options = self.options
        if options.user is None or options.tls is not None or options.insecure or link.address.unix is not None:
            return
        if link.peer is not None and ipaddress.ip_address(link.peer).is_loopback:
            return
        link.close()
        if link.peer is None:
            raise ConnectionError("the broker closed the connection")
        raise PasswordExposed(
            f"the password would go to {link.peer} unencrypted, and was not sent; "
            "pass tls=True, or insecure=True if the network is encrypted"
        )


def reply[T](call: Call[T], timeout: float) -> Steps[T]:
    """Waits for a reply. A link fails when it is silent for `timeout` seconds beyond the wait of its oldest request."""
    link, begun = call.link, time.monotonic()

    def time_left() -> float:
        wait_ms = link.calls[0].request.wait_ms if link.calls else 0
        return max(begun, link.received_at) + timeout + wait_ms / 1000 - time.monotonic()

    while not call.is_set and link.error is None:
        yield Receive(call, max(time_left(), 0))
        if not call.is_set and time_left() <= 0:
            link.fail(TimeoutError("timed out"))
    error = call.error if call.is_set else link.error
    if error is not None:
        raise error.with_traceback(None)
    return call.value


def is_permanent(error: Exception) -> bool:
    """Another attempt would not correct a password, the settings for TLS, or the broker's version."""
    is_misconfigured = isinstance(error, (ssl.SSLCertVerificationError, TlsRequired, PasswordExposed, BrokerTooOld))
    is_misconfigured = is_misconfigured or _lacks_certificate(error)
    return is_misconfigured or _is_unknown_client(error) or _is_not_tls(error) or _is_denied(error)


def _tls_reason(error: BaseException) -> object:
    """OpenSSL's name for the error, or None."""
    return getattr(error, "reason", None) if isinstance(error, ssl.SSLError) else None


def _lacks_certificate(error: Exception) -> bool:
    return _tls_reason(error) == "TLSV13_ALERT_CERTIFICATE_REQUIRED"


def _is_unknown_client(error: Exception) -> bool:
    return _tls_reason(error) == "TLSV1_ALERT_UNKNOWN_CA"


def _is_not_tls(error: Exception) -> bool:
    return _tls_reason(error) == "WRONG_VERSION_NUMBER"


def _is_denied(error: Exception) -> bool:
    return isinstance(error, Refused) and error.code == "DENIED"


def _or_close[T](link: Link, request: Request[T], timeout: float) -> Steps[T]:
    try:
        return (yield from reply(link.send(request), timeout))
    except BaseException:
        link.close()
        raise
