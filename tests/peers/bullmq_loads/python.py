"""The loads of tests/peers/bullmq for Celery and for our Python library. Celery acknowledges late, as we do."""

import asyncio
import itertools
import json
import os
import sys
import threading
import time

side, port, load, count, size = sys.argv[1], sys.argv[2], sys.argv[3], int(sys.argv[4]), int(sys.argv[5])
text, delays, numbers = "x" * size, [], itertools.count(1)
at_once = 100 if size > 1000 else 1000
clocks = []


def begin_timing():
    clocks[:] = time.perf_counter(), time.process_time()


def end_timing():
    figures = {"seconds": time.perf_counter() - clocks[0], "client": time.process_time() - clocks[1]}
    os.write(1, json.dumps({**figures, "delays": delays} if delays else figures).encode())
    os._exit(0)


def handle(text, sent=None):
    if sent is not None:
        delays.append((time.perf_counter() - sent) * 1000)
    number = next(numbers)
    # Celery's worker takes seconds to start.
    if number == 1 and side == "celery":
        begin_timing()
    if number == count:
        end_timing()


class Threads:
    def __init__(self):
        from plimsoll import App

        self.app = App(f"127.0.0.1:{port}")
        self.queue = self.app.queue("q")(self.function())

    def function(self):
        return handle

    def add(self, times, pause=None):
        for _ in range(times):
            self.queue.add(text, pause and time.perf_counter())
            if pause:
                time.sleep(pause)

    def add_all(self, times):
        self.app.add_all(self.queue.job(text) for _ in range(times))

    def work(self, slots):
        self.app.worker(concurrency=slots).run()


class Tasks(Threads):
    def function(self):
        async def handle_in_task(text, sent=None):
            handle(text, sent)

        return handle_in_task

    def add(self, times, pause=None):
        async def add():
            for _ in range(times):
                await self.queue.add_async(text, pause and time.perf_counter())
                if pause:
                    await asyncio.sleep(pause)

        asyncio.run(add())

    def add_all(self, times):
        asyncio.run(self.app.add_all_async(self.queue.job(text) for _ in range(times)))


class Celery:
    def __init__(self):
        import celery

        self.group = celery.group
        self.app = celery.Celery(broker=f"redis://127.0.0.1:{port}")
        self.app.conf.update(task_acks_late=True, worker_redirect_stdouts=False)
        self.task = self.app.task(name="handle")(handle)

    def add(self, times, pause=None):
        for _ in range(times):
            self.task.delay(text, pause and time.perf_counter())
            if pause:
                time.sleep(pause)

    def add_all(self, times):
        self.group(self.task.s(text) for _ in range(times)).delay()

    def work(self, slots):
        # Without a limit on what it fetches ahead, its threads never wait for jobs.
        pool = ["--pool", "solo"] if slots == 1 else ["--pool", "threads", "--concurrency", str(slots), "--prefetch-multiplier", "0"]
        self.app.worker_main(["--quiet", "worker", *pool, "--without-mingle", "--without-gossip", "--loglevel", "ERROR"])


def add_in_bulk():
    for added in range(0, count, at_once):
        library.add_all(min(at_once, count - added))


def add_slowly():
    while side == "celery" and clocks == before:
        time.sleep(0.1)
    time.sleep(0.5)
    library.add(count - 1, pause=0.005)


library = {"threads": Threads, "tasks": Tasks, "celery": Celery}[side]()
add_in_bulk() if load.startswith("work") else library.add(1)
print("begin", flush=True)
input()
begin_timing()
before = list(clocks)
if load == "add":
    library.add(count)
elif load == "bulk":
    add_in_bulk()
elif load == "delay":
    threading.Thread(target=add_slowly).start()
    library.work(1)
else:
    library.work(int(load.removeprefix("work-")))
end_timing()
