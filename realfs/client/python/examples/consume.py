"""Writes each order into a file of its own. A message can come twice: after a crash, or when its ACK was lost. Then the same file is written again.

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
with Client(address, consumer="archive") as client:
    while True:
        try:
            messages = client.fetch(group, topic=topic, wait_ms=30_000)
            for message in messages:
                if isinstance(message, Message):
                    new = directory / f"{message.offset}.tmp"
                    new.write_bytes(message.value)
                    force(new)
                    os.replace(new, directory / f"{message.offset}.order")
                else:
                    print(f"offsets {message.first} to {message.next - 1} were removed before they were read", file=sys.stderr)
            if messages:
                force(directory)
                last = messages[-1]
                client.ack(group, last.offset if isinstance(last, Message) else last.next - 1, topic=topic)
        except ConnectionLost as lost:
            # What was not acknowledged comes again.
            print(lost, file=sys.stderr)
