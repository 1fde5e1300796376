"""The two Python workers of the scenarios. `run` describes what they do."""

import asyncio
import os
import sys
import time

from plimsoll import App, Reject, current_job, should_stop

kind, address, gate = sys.argv[1:]
app = App(address)


def say(line):
    os.write(1, f"{line}\n".encode())


def end(name, action):
    if action == "fail":
        raise OSError("out of paper")
    if action == "reject":
        raise Reject("no such address")
    current_job().publish(name, topic="out")
    return name


def in_thread(name, action):
    say(f"begin {name} {current_job().deliveries}")
    while action in ("hold", "block") and not os.path.exists(gate):
        time.sleep(0.01)
    if action == "hang":
        while not should_stop():
            time.sleep(0.01)
        say(f"told {name}")
    return end(name, action)


async def in_task(name, action):
    say(f"begin {name} {current_job().deliveries}")
    while action == "hold" and not os.path.exists(gate):
        await asyncio.sleep(0.01)
    while action == "block" and not os.path.exists(gate):
        time.sleep(0.01)
    if action == "hang":
        try:
            await asyncio.sleep(60)
        finally:
            say(f"told {name}")
    return end(name, action)


app.queue("work")(in_thread if kind == "threads" else in_task)
app.worker(concurrency=2).run()
