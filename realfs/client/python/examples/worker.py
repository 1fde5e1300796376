"""Runs a program once for each job of a work queue, with the message on its standard input. Exit code 0 confirms the job; otherwise it is
tried again later. Start as many workers as you like, each with a name of its own.

python3 examples/worker.py ADDRESS TOPIC QUEUE NAME PROGRAM [ARGUMENT...]
"""

import shutil
import subprocess
import sys

from plimsoll import Client, Message, Worker

if len(sys.argv) < 6:
    sys.exit(__doc__)
address, topic, queue, name, *command = sys.argv[1:]
if shutil.which(command[0]) is None:
    sys.exit(f"cannot run {command[0]}: no such program, or it is not executable")


def run(job: Message) -> None:
    subprocess.run(command, input=job.value, check=True)


# With a name, the worker can confirm what it has done also after its connection was lost.
Worker(Client(address, consumer=name), queue, run, topic=topic).run()
