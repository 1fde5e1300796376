"""Mistakes that users make, and moments that random faults rarely hit. The ledger judges them as it judges the workloads."""

import contextlib
import shlex
import sys
import time
from collections import namedtuple

from clients import cli, http, python
from ledger import Message, Receipt
from processes import kill, wait_until

Scenario = namedtuple("Scenario", "run listener")
SCENARIOS = {}


def scenario(client_type):
    def register(function):
        def run(lane):
            with contextlib.closing(client_type(lane, None)) as client:
                function(lane, client)

        SCENARIOS[function.__name__.replace("_", "-")] = Scenario(run, client_type.listener)

    return register


def fill(lane, *values):
    """Publishes past the proxy."""
    for value in values:
        lane.account.sending([Message(value)])
        lane.account.stored(Message(value), Receipt(int(lane.broker.command(f"PUB @{lane.topic} DURABLE {value}")[1])))


@contextlib.contextmanager
def storing(lane, messages):
    """If the block ends without an error, its caller takes all messages for stored."""
    lane.account.sending(messages)
    yield
    for message in messages:
        lane.account.stored(message, Receipt())


@scenario(python.Threads)
def python_text_as_id(lane, client):
    for order in ("1001", "1002", "1003"):
        with contextlib.suppress(TypeError, ValueError), storing(lane, [Message(order)]):
            client.call("publish", order, id=order)
    assert lane.publish(client, [Message("the client still works")])


@scenario(python.Threads)
def python_header_mapping(lane, client):
    with storing(lane, [Message("mail", (("to", "x"),))]):
        client.call("publish", "mail", headers={"to": "x"})


@scenario(python.Threads)
def python_results_ignored(lane, client):
    with storing(lane, [Message("a"), Message("b")]):
        client.client.publish_all(["a", "b"], topic=lane.topic)


@scenario(python.Threads)
def python_idle_connection(lane, client):
    assert lane.publish(client, [Message("before")])
    lane.proxy.cut_all()
    # The end of the connection must have reached the client's socket.
    time.sleep(0.5)
    assert lane.publish(client, [Message("after")])


@scenario(python.Threads)
def python_lost_reply(lane, client):
    lane.proxy.cut_at = b"OK 0 DURABLE"
    assert lane.publish(client, [Message("paid", id=(7, 1))])
    assert lane.proxy.cut_at is None, "no reply was lost"


@scenario(python.Threads)
def python_worker_example(lane, _client):
    fill(lane, "touch was-run")
    library, asked = lane.options.python_library, time.monotonic()
    command = [sys.executable, "-B", library / "examples/worker.py", lane.proxy.address, lane.topic, "jobs", "worker", "cat"]
    worker = lane.processes.start(*command, env={"PYTHONPATH": str(library)})
    wait_until(lambda: lane.broker.committed(lane.topic).get("jobs") or worker.poll() is not None)
    kill(worker)
    assert not (lane.processes.directory / "was-run").exists(), "the message was run as a shell command"
    lane.account.consumer("jobs", "queue").processed(0, worker.stdout.read(), asked)


@scenario(cli.Cli)
def pub_used_producer(lane, client):
    for values in (["mon1", "mon2"], ["tue1", "tue2", "tue3"]):
        messages = [Message(value, id=(17, sequence)) for sequence, value in enumerate(values)]
        lane.account.sending(messages)
        summary = client.pub("--producer", 17, *values)
        for index, message in enumerate(messages):
            lane.account.stored(message, Receipt(duplicate=index < summary.get("duplicates", 0)))


@scenario(cli.Cli)
def pub_help_example(lane, client):
    """The example with --retry stores each line once, whichever files it is run on and however often."""
    lines = lane.processes.run(lane.options.plimsoll, "pub", "--help").stdout.splitlines()
    flags = next(shlex.split(line, comments=True)[2:] for line in lines if line.startswith("  plimsoll pub") and "--retry" in line)
    file = lane.processes.directory / flags[flags.index("--file") + 1]
    for day, count, runs in (("mon", 2, 1), ("tue", 3, 1), ("wed", 3000, 2)):
        messages = [Message(f"{day}{line}") for line in range(count)]
        file.write_text("".join(f"{message.value}\n" for message in messages))
        with storing(lane, messages):
            for _ in range(runs):
                client.pub(*flags)


@scenario(cli.Cli)
def consume_reader_fails(lane, client):
    fill(lane, "a", "b", "c")
    group = lane.account.consumer("billing", "group")
    lane.processes.run("sh", "-c", '"$@" | (sleep 1; exit 1)', "sh", *client.command("consume", "--group", group.name))
    catch_up(lane, group, lambda: client.read_pipe(group, None))


@scenario(cli.Cli)
def work_missing_command(lane, client):
    lane.broker.command(f"ALTER @{lane.topic} max-deliveries=2")
    fill(lane, "a", "b", "c")
    queue = lane.account.consumer("jobs", "queue")
    result = lane.processes.run(*client.command("queue", "work", queue.name, "--exec", "./misspelt", "--delay", "1ms", "--wait", "1s"))
    catch_up(lane, queue, lambda: client.work(queue))
    assert result.returncode != 0, "queue work reported success"


@scenario(cli.Cli)
def work_large_header(lane, client):
    with contextlib.closing(python.Threads(lane, None)) as publisher:
        assert lane.publish(publisher, [Message("large", (("note", "x" * 140_000),)), Message("small")])
    queue = lane.account.consumer("jobs", "queue")
    catch_up(lane, queue, lambda: client.work(queue))


def catch_up(lane, consumer, consume):
    def is_at_end():
        consume()
        return lane.broker.committed(lane.topic).get(consumer.name) == lane.broker.length(lane.topic)

    assert wait_until(is_at_end), f"{consumer.name} is not at the end of the topic"


@scenario(http.EventSource)
def event_source_early_cut(lane, client):
    follower = lane.account.consumer("follow", "follower")
    client.subscribe()
    assert wait_until(client.is_open)
    # A page can't see the arrival of an id without an event.
    time.sleep(1)
    lane.proxy.blocked = True
    lane.proxy.cut_all()
    assert wait_until(lambda: not client.is_open())
    fill(lane, "while away")
    lane.proxy.blocked = False
    assert wait_until(client.is_open)
    fill(lane, "when back")
    wait_until(lambda: client.follow(follower) or 1 in follower.offsets)
