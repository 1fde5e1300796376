"""The same work for every client: concurrent publishers that share it, and the consumers that it declares."""

import contextlib
import itertools
import threading

from ledger import Message
from processes import background

PUBLISHERS = 4
# Publishers wait while a consumer is so many messages behind, so that the slowest client can finish soon.
BACKLOG = 60


class Workload:
    def __init__(self, lane, client_type):
        self.lane, self.client = lane, client_type(lane, None)
        self.publishers_end, self.consumers_end = threading.Event(), threading.Event()
        lane.rig.cleanup.callback(self.publishers_end.set)
        lane.rig.cleanup.callback(self.consumers_end.set)
        lane.account.may_resend = client_type.may_resend
        self.published = set()
        self.consumers = [
            background(self.consume, client_type(lane, f"{method}-{number}"), lane.account.consumer(method, kind))
            for method, kind in client_type.consumers.items()
            for number in range(2 if kind == "queue" else 1)
        ]
        self.publishers = [background(self.produce, producer) for producer in range(1, PUBLISHERS + 1)]

    def consume(self, client, consumer):
        with contextlib.closing(client):
            while not self.consumers_end.wait(0.02):
                with self.lane.recording_errors():
                    getattr(client, consumer.name)(consumer)

    def produce(self, producer):
        draw, sequences = self.lane.random(producer), itertools.count()
        while not self.publishers_end.wait(draw.uniform(0, 0.2)):
            if any(len(self.published) - len(consumer.offsets) > BACKLOG for consumer in self.lane.account.consumers.values()):
                continue
            has_id, headers = draw.random() < 0.7, draw.choice([(), (("to", "a b=%20é"),)])
            if not self.client.has_attributes:
                has_id, headers = False, ()
            quote = '"' * self.client.has_json_values
            messages = [
                Message(f"{quote}{producer}.{sequence} café {draw.getrandbits(32):x}{quote}", headers, (producer, sequence) if has_id else None)
                for sequence in itertools.islice(sequences, draw.choice([1, 1, 1, 3, 8]))
            ]
            if not self.publish(messages):
                continue
            self.published.update(messages)
            if has_id and draw.random() < 0.3:
                self.publish(messages)
            if has_id and draw.random() < 0.2 and self.client.tells_duplicates:
                self.publish([message._replace(value=f"{message.value} with a used id") for message in messages])

    def publish(self, messages):
        """As docs/clients.md advises: only a publish with an id is repeated."""
        while not self.publishers_end.is_set():
            with self.lane.recording_errors():
                if self.lane.publish(self.client, messages):
                    return True
            if not messages[0].id:
                break
            self.publishers_end.wait(0.1)
        return False

    def stop_publishing(self):
        self.publishers_end.set()

    def publishing(self):
        return [thread.name for thread in self.publishers if thread.is_alive()]

    def close_publisher(self):
        self.client.close()

    def stop_consuming(self):
        self.consumers_end.set()

    def consuming(self):
        return [thread.name for thread in self.consumers if thread.is_alive()]

    def idle(self):
        """What has not succeeded since the first restart."""
        idle = self.lane.account.idle_since(self.lane.rig.ledger.outages[0][1])
        return [kind for kind in idle if self.client.has_attributes or not kind.endswith(" id")]

    def behind(self):
        """The consumers that have not reached the end of the topic."""
        broker, topic = self.lane.broker, self.lane.topic
        length, positions = broker.length(topic), broker.committed(topic)
        positions |= {follower.name: max(follower.offsets, default=-1) + 1 for follower in self.lane.account.of_kind("follower")}
        return [name for name in self.lane.account.consumers if positions.get(name, 0) < length]
