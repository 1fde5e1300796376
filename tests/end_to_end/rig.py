"""What one round runs on: a broker, the ledger, and a topic and a proxy for each client."""

import contextlib
import random
import signal
import threading
import time
import traceback
from pathlib import Path

from broker import Broker
from ledger import Ledger
from processes import Processes
from proxy import Proxy


class CallError(Exception):
    """The client has reported an error in its documented way. The request was carried out, or not."""


class Rig:
    def __init__(self, options, seed, directory, cleanup):
        self.options, self.seed, self.cleanup = options, seed, cleanup
        self.processes = cleanup.enter_context(contextlib.closing(Processes(directory)))
        self.ledger = Ledger()
        self.faulty = threading.Event()
        # Kafka's clients go where the broker sends them, so they share one proxy.
        self.advertised = self.proxy("advertised", "line")
        self.broker = Broker(options.plimsoll, self.processes, self.advertised.address)
        cleanup.callback(lambda: self.broker.ports.clear())
        # Checks of what a start has found. They run before Kafka's clients can change it.
        self.after_restart = []

    def proxy(self, name, listener):
        proxy = Proxy(lambda: self.broker.ports.get(listener), self.faulty, f"{self.seed} {name}")
        self.cleanup.callback(proxy.close)
        return proxy

    def restart(self, how=signal.SIGKILL, pause=0):
        down = time.monotonic()
        self.broker.stop(how)
        time.sleep(pause)
        self.advertised.blocked = True
        self.broker.start()
        self.ledger.outages.append((down, time.monotonic()))
        for check in self.after_restart:
            check()
        self.advertised.blocked = False


class Lane:
    """The part of the rig that belongs to one client or scenario, so that a violation names its cause."""

    def __init__(self, rig, topic, proxy, settings=""):
        self.rig, self.topic, self.proxy = rig, topic, proxy
        self.options, self.processes, self.broker = rig.options, rig.processes, rig.broker
        self.account = rig.ledger.account(topic)
        rig.broker.command(f"CREATE @{topic} {settings}".strip())

    def violations(self):
        return self.rig.ledger.violations(self.topic, self.broker.audit(self.topic))

    def figures(self):
        """How many messages were stored, duplicates and processed, and the errors and cuts."""
        duplicates = sum(bool(store.receipt.duplicate) for store in self.account.stores)
        processed = sum(len(consumer.deliveries) for consumer in self.account.consumers.values())
        return self.broker.length(self.topic), duplicates, processed, len(self.account.errors), self.proxy.cuts

    def random(self, purpose):
        return random.Random(f"{self.rig.seed} {self.topic} {purpose}")

    def publish(self, client, messages):
        """Records a publish. Returns whether the caller was told that all messages are stored."""
        self.account.sending(messages)
        receipts = client.publish(messages)
        assert len(receipts) == len(messages), f"{len(receipts)} results for {len(messages)} messages"
        for index, receipt in enumerate(receipts):
            if receipt:
                self.account.stored(messages[index], receipt)
        return all(receipts)

    @contextlib.contextmanager
    def recording_errors(self, allowed=CallError):
        """Any exception but the allowed one fails the run."""
        try:
            yield
        except allowed as error:
            self.account.errors.append(str(error).strip())
            time.sleep(0.1)
        except Exception as error:
            place = traceback.extract_tb(error.__traceback__)[-1]
            self.account.faults.append(f"{type(error).__name__}: {error} ({Path(place.filename).name}:{place.lineno})")
            time.sleep(0.5)
