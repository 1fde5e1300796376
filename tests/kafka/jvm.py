"""What only Java has: Kafka Streams and Kafka Connect."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import urllib.error
import urllib.request
from collections import Counter
from pathlib import Path

import packages
from common import free_port
from harness import Broker, committed, equal, plimsoll, until


def streams() -> None:
    """A count goes on through a kill of the broker. Then the job loses its state too, and gets it back from the compacted changelog."""
    broker = Broker("--partitions", "2", "--segment-bytes", "64KiB")
    broker.lines("CREATE @words")
    broker.lines("CREATE @counts partitions=1")
    sent: Counter[str] = Counter()

    def publish() -> None:
        for partition in range(2):
            words = [f"{'long' * 20}{number * number % 1009}" for number in range(1000)]
            plimsoll("pub", "--address", broker.address, "--topic", f"words#{partition}", stdin="\n".join(words))
            sent.update(words)

    def counts() -> dict[str, int]:
        assert job.poll() is None, "the job has ended"
        return {word: int(count) for word, count in (line.split("=") for line in broker.read("counts").values())}

    def is_settled() -> bool:
        (repartition,) = set(re.findall(r"name=(count-[^# ]*repartition)", " ".join(broker.lines("TOPICS"))))
        return all(committed(broker.port, "count", topic, 2) == {index: end_of(broker, f"{topic}#{index}") for index in range(2)}
                   for topic in ("words", repartition))

    command = packages.java("Programs", "count", broker.address, classes=packages.java_programs())
    job = start(command)
    publish()
    until("the counts are right", lambda: counts() == sent)
    publish()
    broker.kill()
    broker.start()
    publish()
    # Without transactions, Streams counts again what it had not committed when it lost its partitions.
    until("every word is counted", lambda: not sent - Counter(counts()))
    until("the job has committed everything", is_settled)
    before = Counter(counts())
    job.communicate(timeout=120)
    equal(job.returncode, 0)
    shutil.rmtree("state")
    broker.kill()
    broker.start()
    job = start(command)
    sent.clear()
    publish()
    until("the counts go on exactly from the restored state", lambda: counts() == before + sent)


def connect(exactly_once: bool = False) -> None:
    """A worker goes on through a kill of the broker. After both are killed, it finds its connector and its position in its topics."""
    broker, rest = Broker("--segment-bytes", "64KiB"), f"http://127.0.0.1:{free_port()}"
    settings = {
        "bootstrap.servers": broker.address, "listeners": rest, "group.id": "connect", "offset.flush.interval.ms": 200,
        "heartbeat.interval.ms": 300, "session.timeout.ms": 6000, "scheduled.rebalance.max.delay.ms": 0, "plugin.discovery": "service_load",
        **{f"{kind}.converter": "org.apache.kafka.connect.storage.StringConverter" for kind in ("key", "value")},
        **{f"{kind}.storage.topic": f"connect-{kind}" for kind in ("config", "offset", "status")},
        "exactly.once.source.support": "enabled" if exactly_once else "disabled",
    }
    Path("worker.properties").write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
    # The worker finds a connector by this file.
    Path("plugin/META-INF/services").mkdir(parents=True)
    Path("plugin/META-INF/services/org.apache.kafka.connect.source.SourceConnector").write_text("Numbers\n")
    for compiled in packages.connector().glob("Numbers*.class"):
        shutil.copy(compiled, "plugin")
    command = packages.java("org.apache.kafka.connect.cli.ConnectDistributed", "worker.properties", classes=Path("plugin"))

    def call(path: str, body: dict[str, str] | None = None) -> str:
        """The answer of the worker. It is empty while the worker is not ready."""
        assert worker.poll() is None, "the worker has ended"
        request = urllib.request.Request(f"{rest}/connectors/numbers/{path}", body and json.dumps(body).encode(),
                                         {"Content-Type": "application/json"}, method="PUT" if body else "GET")
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=100) as response:
                return str(response.read().decode())
        except urllib.error.URLError:
            return ""

    def position() -> int:
        return max(map(int, re.findall(r'"next":(\d+)', call("offsets"))), default=0)

    def numbers() -> list[int]:
        return [int(value) for value in broker.read("numbers").values()]

    worker = start(command)
    until("the connector is created", lambda: call("config", {"connector.class": "Numbers"}))
    until("the worker has stored a position", lambda: position() > 200)
    broker.kill()
    broker.start()
    stored = max(numbers())
    until("the worker goes on", lambda: position() > stored + 200)
    resume_from = position()
    worker.kill()
    worker.wait()
    broker.kill()
    broker.start()
    before = numbers()
    worker = start(command)
    until("the new worker goes on", lambda: position() > max(before) + 200)
    until("the connector and its task run", lambda: call("status").count('"RUNNING"') == 2)
    after = numbers()
    equal(set(after), set(range(max(after) + 1)))
    assert after[len(before)] >= resume_from, f"the position went back from {resume_from} to {after[len(before)]}"
    if exactly_once:
        equal(after, list(range(len(after))))


def start(command: list[str]) -> subprocess.Popen[bytes]:
    with open("client.log", "a") as log:
        return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log)


def end_of(broker: Broker, partition: str) -> int:
    return int(re.findall(r" next=(\d+)", broker.lines(f"STATUS @{partition}")[0])[0])
