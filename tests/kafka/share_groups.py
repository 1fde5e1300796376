"""Share groups (KIP-932) as work queues (P15). Each case takes the name of a client."""

from __future__ import annotations

import json
import sys
import threading
import time
import urllib.request
from typing import Any

import packages
from common import free_port
from confluent_kafka import Producer
from features import WAIT, at, send
from harness import Broker, configure_group, equal, until
from managing import command
from share_consumer import ClientError, Job, ShareConsumer
from transactions import begun

sys.path.append(str(packages.HERE.parent.parent / "realfs/client/python"))

from plimsoll import Client, Message, Worker  # noqa: E402


def test_accept_release_and_reject_survive_a_kill(client: str) -> None:
    broker = with_queue()
    publish(broker, "release", "accept", "reject")
    consumer = ShareConsumer.start(broker, client)
    jobs = consumer.take()
    equal(jobs, [(0, 0, 1, "release"), (0, 1, 1, "accept"), (0, 2, 1, "reject")])
    queue(broker, "pause g")
    for job in jobs:
        consumer.call(job.value, job.partition, job.offset)
    equal(set(consumer.call("commit")), {"0"})
    broker.kill()
    broker.start()
    queue(broker, "resume g")
    equal(consumer.work(1), [("release", 2)])
    (letter,) = until("there is a dead letter", lambda: rows(broker, "failed g"))
    equal((letter["value"], letter["reason"], letter["error"]), ("reject", "aborted", "rejected by a share consumer"))
    consumer.assert_idle()
    queue(broker, "retry g --all")
    equal(consumer.work(1), [("reject", 1)])
    equal((count(broker, "confirmed"), rows(broker, "failed g")), (4, []))


def test_the_next_poll_accepts_implicitly(client: str) -> None:
    broker = with_queue()
    publish(broker, "a", "b")
    consumer = ShareConsumer.start(broker, client, "implicit")
    equal([job.value for job in consumer.take()], ["a", "b"])
    equal((count(broker, "reserved"), count(broker, "confirmed")), (2, 0))
    until("both are confirmed", lambda: equal(consumer.poll(), []) or count(broker, "confirmed") == 2)


def test_jobs_come_back_when_their_consumer_ends(client: str) -> None:
    broker = with_queue("--lease 1h")
    publish(broker, "a")
    for delivery, end in enumerate([ShareConsumer.close, lambda it: it.process.kill()], 1):
        consumer = ShareConsumer.start(broker, client)
        equal(consumer.take(), [(0, 0, delivery, "a")])
        end(consumer)
        until("the job is ready", lambda: count(broker, "ready") == 1, WAIT)


def test_an_accept_after_the_lease_is_refused(client: str) -> None:
    broker = with_queue("--lease 2s")
    publish(broker, "slow")
    consumer = ShareConsumer.start(broker, client)
    jobs = consumer.take()
    queue(broker, "pause g")
    until("the lease has ended", lambda: count(broker, "reserved") == 0)
    assert "state" in refusal(consumer, "accept", jobs).lower()
    queue(broker, "alter g --lease 1h")
    queue(broker, "resume g")
    equal(consumer.work(1), [("slow", jobs[0].delivery + 1)])


def renew(client: str) -> None:
    """confluent-kafka can't renew."""
    broker = with_queue("--lease 5s")
    publish(broker, "slow")
    consumer = ShareConsumer.start(broker, client)
    jobs = consumer.take()
    for _ in range(7):
        time.sleep(1)
        consumer.answer("renew", jobs)
        # Java's client returns a renewed record again. In franz-go a poll would accept it.
        if client == "java":
            equal(consumer.take(), jobs)
    consumer.answer("accept", jobs)
    equal(count(broker, "confirmed"), 1)
    configure_group(broker.port, "g", {"share.renew.acknowledge.enable": "false"})
    publish(broker, "next")
    assert "invalid" in refusal(consumer, "renew", consumer.take()).lower()


def test_a_new_queue_has_kafkas_defaults(client: str) -> None:
    broker = Broker()
    broker.lines("CREATE @t")
    publish(broker, "old")
    consumer = ShareConsumer.start(broker, client)
    until("the queue exists", lambda: equal(consumer.poll(), []) or rows(broker, "list"))
    publish(broker, "new")
    equal(consumer.work(5, "release"), [("new", delivery) for delivery in range(1, 6)])
    equal([it["value"] for it in until("there is a dead letter", lambda: rows(broker, "failed g"))], ["new"])
    equal((settings(broker)["lease"], settings(broker)["max-deliveries"]), ("30s", "5"))


def test_group_configs_are_the_queues_settings(client: str) -> None:
    broker = Broker("--partitions", "3")
    records = [{"value": f"{number:0100}", "partition": number % 3} for number in range(1200)]
    send(Producer(at(broker, {"compression.type": "zstd"})), "t", records)
    configure_group(broker.port, "g", {"share.auto.offset.reset": "earliest", "share.record.lock.duration.ms": 50_000})
    equal(sorted(ShareConsumer.start(broker, client).work(len(records))), [(it["value"], 1) for it in records])
    configure_group(broker.port, "g", {"share.delivery.count.limit": 3})
    equal((settings(broker)["lease"], settings(broker)["max-deliveries"]), ("50s", "3"))


def test_jobs_in_a_new_partition_are_not_skipped(client: str) -> None:
    broker = with_queue()
    publish(broker, "old")
    consumer = ShareConsumer.start(broker, client)
    consumer.work(1)
    broker.lines("ALTER @t partitions=2")
    broker.lines("PUB @t#1 DURABLE new")
    equal(consumer.take(), [(1, 0, 1, "new")])


def test_a_python_worker_shares_the_jobs(client: str) -> None:
    broker = with_queue("--lease 1h")
    before, worked, may_finish = settings(broker), [], threading.Event()

    def handle(job: Message) -> None:
        worked.append(job.value.decode())
        may_finish.wait()

    worker = Worker(Client(broker.address), "g", handle, topic="t")
    threading.Thread(target=lambda: worker.run(signals=False), daemon=True).start()
    publish(broker, "first")
    until("the worker has a job", lambda: worked)
    # Java's client can hold two fetches of 500 jobs.
    values = [str(number) for number in range(1100)]
    publish(broker, *values)
    consumer = ShareConsumer.start(broker, client)
    jobs = consumer.take()
    may_finish.set()
    until("the worker has a second job", lambda: len(worked) > 1)
    while count(broker, "confirmed") <= len(values):
        consumer.answer("accept", jobs)
        worked.extend(job.value for job in jobs)
        jobs = consumer.poll()
    equal((sorted(worked), settings(broker)), (sorted(["first", *values]), before))


def test_a_header_delays_a_job(client: str) -> None:
    broker = with_queue()
    consumer, producer = ShareConsumer.start(broker, client), Producer(at(broker))
    send(producer, "t", [{"value": "tomorrow", "headers": {"plimsoll-delay": "86400000"}}, {"value": "now"}])
    equal(consumer.work(1), [("now", 1)])
    sent = time.monotonic()
    send(producer, "t", [{"value": "soon", "headers": {"plimsoll-delay": "2000"}}])
    equal(consumer.work(1), [("soon", 1)])
    assert time.monotonic() - sent > 1.9
    equal(count(broker, "scheduled"), 1)


def test_the_delay_of_a_retry_grows(client: str) -> None:
    broker = with_queue()
    publish(broker, "a")
    consumer = ShareConsumer.start(broker, client)
    jobs = consumer.take()
    queue(broker, "alter g --retry 500ms")
    for delivery, seconds in [(2, 0.5), (3, 1), (4, 2)]:
        released = time.monotonic()
        consumer.answer("release", jobs)
        equal(jobs := consumer.take(), [(0, 0, delivery, "a")])
        assert time.monotonic() - released > 0.9 * seconds, f"delivery {delivery} came early"


def test_jobs_of_one_key_come_in_order(client: str) -> None:
    broker = with_queue("--order key")
    send(Producer(at(broker)), "t", [{"key": value[0], "value": value} for value in ("a1", "a2", "b1", "a3", "b2")])
    consumer = ShareConsumer.start(broker, client)
    equal(consumer.work(2, "release"), [("a1", 1), ("b1", 1)])
    done: list[str] = []
    while len(done) < 5:
        values = [value for value, _ in consumer.work(1)]
        equal(len({value[0] for value in values}), len(values))
        done += values
    equal(sorted(done, key=lambda value: value[0]), ["a1", "a2", "a3", "b1", "b2"])


def test_only_committed_transactions_become_jobs(client: str) -> None:
    """P24."""
    broker = with_queue()
    publish(broker, "before")
    begun(broker, "one", b"aborted").abort_transaction(WAIT)
    publish(broker, "between")
    producer = begun(broker, "two", b"committed")
    consumer = ShareConsumer.start(broker, client)
    equal(consumer.work(2), [("before", 1), ("between", 1)])
    consumer.assert_idle()
    producer.commit_transaction(WAIT)
    publish(broker, "after")
    equal(consumer.work(2), [("committed", 1), ("after", 1)])
    equal(count(broker, "confirmed"), 7)


def test_the_page_and_the_metrics_show_the_queue(client: str) -> None:
    page = f"127.0.0.1:{free_port()}"

    def fetch(path: str, **body: object) -> str:
        data = json.dumps({"from": 0, **body}).encode() if body else None
        request = urllib.request.Request(f"http://{page}/{path}", data, {"Content-Type": "application/json"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT) as reply:
            return str(reply.read().decode())

    def has_metric(name: str, value: int) -> bool:
        lines = [it for it in fetch("metrics").splitlines() if it.startswith(f"plimsoll_queue_{name}{{")]
        return [it.split()[-1] for it in lines if 'queue="g"' in it] == [str(value)]

    broker = Broker("--http", page)
    broker.lines("CREATE @t")
    publish(broker, "a")
    configure_group(broker.port, "g", {"share.auto.offset.reset": "earliest"})
    consumer = ShareConsumer.start(broker, client)
    jobs = consumer.take()
    until("the metrics show the lease", lambda: has_metric("reserved_messages", 1))
    listed = json.loads(fetch("api/jobs", topic="t", queue="g", state="running", max=10))
    equal([it["offset"] for it in listed["jobs"]], [0])
    consumer.answer("reject", jobs)
    until("the metrics show the dead letter", lambda: has_metric("dead_letters_total", 1))
    assert "rejected by a share consumer" in fetch("api/failed", topic="t", queue="g", max=10)
    fetch("api/retry-failed", topic="t", queue="g", end=1)
    equal(consumer.work(1), [("a", 1)])


def with_queue(flags: str = "") -> Broker:
    """A broker with the work queue `g` of the topic `t`."""
    broker = Broker()
    broker.lines("CREATE @t")
    queue(broker, f"create g {flags}")
    configure_group(broker.port, "g", {"share.heartbeat.interval.ms": 300})
    return broker


def publish(broker: Broker, *values: str) -> None:
    command(broker, "pub", "@t", *values)


def queue(broker: Broker, words: str) -> str:
    return command(broker, "queue", *words.split(), "@t")


def rows(broker: Broker, words: str) -> Any:
    return json.loads(queue(broker, f"{words} --json"))


def count(broker: Broker, column: str) -> int:
    return sum(row[column] for row in rows(broker, "list"))


def settings(broker: Broker) -> dict[str, str]:
    return dict(line.split(maxsplit=1) for line in queue(broker, "settings g").splitlines())


def refusal(consumer: ShareConsumer, verb: str, jobs: list[Job]) -> str:
    try:
        consumer.answer(verb, jobs)
    except ClientError as error:
        print(error)
        return str(error)
    raise AssertionError(f"{verb} has succeeded")
