"""What the callers were told, and the checks of it against what the broker has stored. Nothing here knows a client or a protocol."""

import itertools
import time
from collections import Counter, defaultdict, namedtuple

# Every value is unique in its topic. `headers` is a tuple of pairs; `id` is (producer, sequence).
Message = namedtuple("Message", "value headers id", defaults=((), None))
# A successful publish. A field is None if the client does not report it.
Receipt = namedtuple("Receipt", "offset duplicate", defaults=(None, None))
# The state of a topic after the last restart: its messages by offset, and the committed offset of each group and work queue.
Audit = namedtuple("Audit", "log committed")

# `asked` is the time before the call, `told` the time after it. The broker acted somewhere in between.
Stored = namedtuple("Stored", "message receipt told")
Delivery = namedtuple("Delivery", "offset value asked told lease")
Done = namedtuple("Done", "offset told")


class Ledger:
    """One account for each topic, and the times during which the broker was down."""

    def __init__(self, clock=time.monotonic):
        self.clock = clock
        self.accounts = {}
        self.outages = []

    def account(self, topic):
        return self.accounts.setdefault(topic, Account(self.clock))

    def lines(self):
        """The whole history, for a person who looks into a violation."""
        yield from (f"outage {outage}" for outage in self.outages)
        for topic, account in self.accounts.items():
            yield from (f"{topic} {entry!r}" for entry in account.attempts + account.stores + account.errors + account.faults)
            for name, consumer in account.consumers.items():
                yield from (f"{topic} {name} {entry}" for entry in consumer.deliveries + consumer.dones)

    def violations(self, topic, audit):
        """Pairs of a rule and what broke it."""
        account = self.accounts[topic]
        checks = {
            "P1": durable_survives(account, audit.log),
            "P5": progress_is_kept(account, audit),
            "P6": at_least_once(account, audit.log),
            "P15": itertools.chain(confirmed_is_final(account, audit), leases_are_exclusive(account, self.outages)),
            "P16": stored_once(account, audit.log),
            "client": list(account.faults),
        }
        return [(rule, text) for rule, texts in checks.items() for text in texts]


class Account:
    """The history of one topic. Threads only append to its lists, so it needs no lock."""

    def __init__(self, clock):
        self.clock = clock
        self.attempts, self.stores, self.errors, self.faults = [], [], [], []
        self.consumers = {}
        self.may_resend = False

    def sending(self, messages):
        self.attempts.extend(messages)

    def stored(self, message, receipt):
        self.stores.append(Stored(message, receipt, self.clock()))

    def consumer(self, name, kind):
        """Declares a "group", "queue" or "follower" that must process every message."""
        return self.consumers.setdefault(name, Consumer(name, kind, self.clock))

    def of_kind(self, *kinds):
        return [consumer for consumer in self.consumers.values() if consumer.kind in kinds]

    def idle_since(self, moment):
        """The kinds of success that no caller has had since then."""
        events, ids = {"publish": [], "publish with an id": [], "repeated id": []}, set()
        for store in self.stores:
            if not store.message.id:
                events["publish"].append(store)
            elif store.message.id in ids:
                events["repeated id"].append(store)
            elif not store.receipt.duplicate:
                events["publish with an id"].append(store)
            ids.add(store.message.id)
        for name, consumer in self.consumers.items():
            events[name] = consumer.deliveries if consumer.kind == "follower" else consumer.dones
        return [name for name, times in events.items() if not any(event.told > moment for event in times)]


class Consumer:
    """The history of a group, a work queue or a follower."""

    def __init__(self, name, kind, clock):
        self.name, self.kind, self.clock = name, kind, clock
        self.deliveries, self.dones = [], []
        self.offsets = set()

    def processed(self, offset, value, asked, lease=0):
        """The user's code has handled a message. For `lease` seconds nobody else may get it."""
        self.deliveries.append(Delivery(offset, value, asked, self.clock(), lease))
        self.offsets.add(offset)

    def done(self, offset):
        """The caller was told that an acknowledgement or a confirmation has succeeded."""
        self.dones.append(Done(offset, self.clock()))


def at(log, offset):
    return log[offset] if 0 <= offset < len(log) else Message(None)


def durable_survives(account, log):
    by_value = {message.value: message for message in log}
    for message, receipt, _ in account.stores:
        found = by_value.get(message.value, Message(None)) if receipt.offset is None else at(log, receipt.offset)
        if receipt.duplicate:
            continue
        if found.value != message.value:
            place = "is missing" if receipt.offset is None else f"offset {receipt.offset} has {found.value!r}"
            yield f"{message.value!r} was reported as stored, but {place}"
        elif found.headers != message.headers:
            yield f"{message.value!r} was sent with the headers {message.headers}, but has {found.headers}"
    for value in sorted(by_value.keys() - {message.value for message in account.attempts}):
        yield f"nobody sent {value!r}"


def stored_once(account, log):
    sent = {message.value: message.id for message in account.attempts}
    offsets = defaultdict(list)
    for offset, message in enumerate(log):
        offsets[sent.get(message.value) or message.value].append(offset)
    attempts = Counter(message.id or message.value for message in account.attempts)
    for value, message_id in sent.items():
        key = message_id or value
        if len(offsets[key]) > (1 if message_id else attempts[key]) and (message_id or not account.may_resend):
            yield f"{value!r} is stored too often, at {offsets[key]}"
    new = set()
    for message, receipt, _ in account.stores:
        first = offsets[message.id][:1]
        if receipt.duplicate and (not first or receipt.offset not in (None, *first)):
            yield f"{message.value!r} was reported as a duplicate ({receipt}), but its id is at {first}"
        if message.id and receipt.duplicate is False:
            if message.id in new:
                yield f"the id {message.id} was reported as new twice"
            new.add(message.id)


def progress_is_kept(account, audit):
    for group in account.of_kind("group"):
        for delivery in group.deliveries:
            if any(done.offset >= delivery.offset and done.told < delivery.asked for done in group.dones):
                yield f"{group.name} got offset {delivery.offset} after its acknowledgement"
        lowest = max((done.offset + 1 for done in group.dones), default=0)
        committed = audit.committed.get(group.name, 0)
        if not lowest <= committed <= len(audit.log):
            yield f"{group.name} has the committed offset {committed}, outside {lowest} to {len(audit.log)}"


def at_least_once(account, log):
    for consumer in account.consumers.values():
        missing = sorted(set(range(len(log))) - consumer.offsets)
        if missing:
            yield f"{consumer.name} never processed {len(missing)} of {len(log)} messages, first offset {missing[0]}"
        end = 0
        for offset, value, *_ in consumer.deliveries:
            if at(log, offset).value != value:
                yield f"{consumer.name} got {value!r} at offset {offset}, but the log has {at(log, offset).value!r}"
            if offset > end and consumer.kind != "queue":
                yield f"{consumer.name} got offset {offset} before offset {end}"
            end = max(end, offset + 1)


def confirmed_is_final(account, audit):
    for queue in account.of_kind("queue"):
        confirmed = {}
        for offset, told in queue.dones:
            if offset in confirmed:
                yield f"{queue.name} confirmed offset {offset} twice"
            confirmed.setdefault(offset, told)
        for delivery in queue.deliveries:
            if delivery.asked > confirmed.get(delivery.offset, delivery.asked):
                yield f"{queue.name} got offset {delivery.offset} after its confirmation"
        first_open = audit.committed.get(queue.name, 0)
        if first_open in confirmed:
            yield f"{queue.name} has lost the confirmation of offset {first_open}"


def leases_are_exclusive(account, outages):
    for queue in account.of_kind("queue"):
        for offset, deliveries in itertools.groupby(sorted(queue.deliveries), key=lambda delivery: delivery.offset):
            for one, other in itertools.combinations(deliveries, 2):
                begin, end = min(one.asked, other.asked), max(one.told, other.told)
                # A restart ends all leases.
                if end - begin < min(one.lease, other.lease) and not any(down < end and begin < up for down, up in outages):
                    yield f"{queue.name} gave offset {offset} to two workers within one lease"
