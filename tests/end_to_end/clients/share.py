"""Kafka's share consumers as the workers of a queue. The Python library publishes their jobs."""

import sys

from processes import kill
from rig import CallError, Lane
from workload import Workload

from . import python
from .base import LEASE_MS, ROOT

sys.path += [str(ROOT / "tests/kafka"), str(ROOT / "tests/peers")]

import share_consumer  # noqa: E402
from harness import configure_group  # noqa: E402


class Share(python.Threads):
    is_downloaded = True
    consumers = {"queue": "queue"}
    # A key of `share_consumer.COMMANDS`.
    library = None

    @classmethod
    def prepare(cls, options, directory):
        cls.command = share_consumer.COMMANDS[cls.library]()

    @classmethod
    def make_lane(cls, rig, name):
        lane = Lane(rig, name, rig.advertised)
        lane.begin = lambda: Workload(lane, cls)
        # A queue that the group creates would give a job up after five lost deliveries.
        rig.processes.run(rig.options.plimsoll, "queue", "create", "queue", f"@{name}", "--lease", f"{LEASE_MS}ms",
                          "--address", lane.proxy.address).check_returncode()
        configure_group(rig.broker.ports["line"], "queue", {"share.heartbeat.interval.ms": 300})
        return lane

    def open(self):
        super().open()
        if self.name:
            arguments = self.lane.proxy.address, "queue", self.topic, "explicit"
            self.consumer = share_consumer.ShareConsumer(self.lane.processes.start(*self.command, *arguments))

    def close(self):
        super().close()
        if self.name:
            kill(self.consumer.process)

    def queue(self, work):
        try:
            jobs = self.consumer.poll()
            for job in jobs:
                # These clients fetch in the background, so a job may be older than its poll. If the broker forgets an
                # accept, the ledger still finds that: the job is then confirmed twice.
                work.processed(job.offset, job.value, asked=0)
            if self.random.random() < 0.1:
                self.consumer.answer("release", jobs)
                return
            self.consumer.answer("accept", jobs)
        except share_consumer.ClientError as error:
            raise CallError(error) from error
        for job in jobs:
            work.done(job.offset)


CLIENTS = {
    f"{name}-share": type(name, (Share,), {"library": library})
    for name, library in {"confluent-kafka": "confluent-kafka", "franz-go": "franz-go", "kafka-java": "java"}.items()
}
