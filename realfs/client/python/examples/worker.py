"""Runs a program once for each job of a work queue, with the message on its standard input. Exit code 0 confirms the job; otherwise it is
tried again after ten seconds. Start as many workers as you like, each with a name of its own.

python3 examples/worker.py ADDRESS TOPIC QUEUE NAME PROGRAM [ARGUMENT...]
"""

import shutil
import subprocess
import sys
import tempfile

from plimsoll import Client, ConnectionLost, Message, Refused

LEASE_MS = 60_000
if len(sys.argv) < 6:
    sys.exit(__doc__)
address, topic, queue, name, *command = sys.argv[1:]
if shutil.which(command[0]) is None:
    sys.exit(f"cannot run {command[0]}: no such program, or it is not executable")


def succeeds(client: Client, job: Message) -> bool:
    # Unlike a pipe, a file can't block the worker when the program reads slowly.
    with tempfile.TemporaryFile() as value:
        value.write(job.value)
        value.seek(0)
        process = subprocess.Popen(command, stdin=value)
    try:
        while True:
            try:
                return process.wait(LEASE_MS / 3000) == 0
            except subprocess.TimeoutExpired:
                client.extend(queue, job.offset, LEASE_MS, topic=topic)
    finally:
        # If the lease could not be extended, another worker gets the job.
        process.kill()
        process.wait()


# With a name, the worker can confirm what it has done also after its connection was lost.
with Client(address, consumer=name) as client:
    while True:
        try:
            for job in client.reserve(queue, topic=topic, wait_ms=30_000, lease_ms=LEASE_MS):
                if not isinstance(job, Message):
                    print(f"jobs {job.first} to {job.next - 1} were removed before they were done", file=sys.stderr)
                elif succeeds(client, job):
                    client.confirm(queue, job.offset, topic=topic)
                else:
                    client.abort(queue, job.offset, topic=topic, delay_ms=10_000)
        except ConnectionLost as lost:
            print(lost, file=sys.stderr)
        except Refused as refused:
            # The lease has run out, and the job may be with another worker.
            if refused.code != "NOT_RESERVED":
                raise
            print(refused, file=sys.stderr)
