"""Writes each order into a file of its own: `17.order` for offset 17, and `2-17.order` if that is in partition 2.
A message can come twice: after a crash, or when its ACK was lost. Then the same file is written again.

python3 examples/consume.py ADDRESS TOPIC GROUP DIRECTORY
"""

import os
import sys
from pathlib import Path

from plimsoll import Client, ConnectionLost, Message


def force(path: Path) -> None:
    """An acknowledgement survives a power loss, so the file and its name must survive it too."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


address, topic, group, directory = sys.argv[1], sys.argv[2], sys.argv[3], Path(sys.argv[4])
if topic.endswith(".dead"):
    sys.exit("two dead letters can have one position, and would share a file; use plimsoll consume")
with Client(address, consumer="archive") as client:
    while True:
        try:
            messages = client.fetch(group, topic=topic, wait_ms=30_000)
            for message in messages:
                # Names in partition 0 stay the same when the topic grows.
                prefix = f"{message.partition}-" if message.partition else ""
                if isinstance(message, Message):
                    new = directory / f"{prefix}{message.offset}.tmp"
                    new.write_bytes(message.value)
                    force(new)
                    os.replace(new, directory / f"{prefix}{message.offset}.order")
                else:
                    first, last = f"{prefix}{message.first}", f"{prefix}{message.next - 1}"
                    print(f"orders {first} to {last} were removed before they were read", file=sys.stderr)
            if messages:
                force(directory)
                # All messages of a fetch come from one partition.
                client.ack(group, messages[-1], topic=topic)
        except ConnectionLost as lost:
            # What was not acknowledged comes again.
            print(lost, file=sys.stderr)
