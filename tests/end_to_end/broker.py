"""The real program, and a reader of its state that uses neither the proxy nor a client under test."""

import contextlib
import re
import signal
import socket
from urllib.parse import unquote

from ledger import Audit, Message
from processes import PATIENCE, wait_until

# For each listener: its flag, and the first word of the line with its address.
LISTENERS = {"line": ("--listen", "READY"), "http": ("--http", "PAGE")}


class Broker:
    def __init__(self, program, processes, advertised):
        self.program, self.processes, self.advertised = program, processes, advertised
        self.ports = {}
        self.starts = 0
        self.start()

    def start(self):
        self.starts += 1
        log = self.processes.directory / f"broker-{self.starts}"
        flags = [word for flag, _ in LISTENERS.values() for word in (flag, "127.0.0.1:0")]
        with log.open("w") as out:
            self.process = self.processes.start(
                self.program, "serve", "--data", "data", "--segment-bytes", "16KiB", "--max-payload", "256KiB", *flags,
                "--advertise", self.advertised, stdout=out, stderr=out,
            )
        wait_until(lambda: re.search(r"^READY.*\n", log.read_text(), re.M) or self.process.poll() is not None)
        ports = dict(re.findall(r"^(\w+) address=\S*127\.0\.0\.1:(\d+)", log.read_text(), re.M))
        assert "READY" in ports, f"the broker did not start:\n{log.read_text()}"
        self.ports = {name: int(ports[word]) for name, (_, word) in LISTENERS.items()}

    def stop(self, how):
        assert self.process.poll() is None, f"the broker has ended by itself, with code {self.process.returncode}"
        # Another program may get these ports now.
        self.ports = {}
        self.process.send_signal(how)
        code = self.process.wait(PATIENCE)
        assert code in (0, -signal.SIGKILL), f"the broker has stopped with code {code}"

    @contextlib.contextmanager
    def ask(self, request):
        with socket.create_connection(("127.0.0.1", self.ports["line"]), PATIENCE) as connection, connection.makefile("rb") as reply:
            connection.sendall(f"{request}\n".encode())
            yield reply

    def command(self, request):
        with self.ask(request) as reply:
            return words(reply)

    def length(self, topic):
        return int(fields(self.command(f"STATUS @{topic}"))["next"])

    def committed(self, topic):
        offsets = {}
        for verb, field in (("GROUPS", "committed"), ("QUEUES", "confirmed")):
            with self.ask(f"{verb} @{topic}") as reply:
                offsets |= {entry["name"]: int(entry[field]) for entry in map(fields, entries(reply))}
        return offsets

    def audit(self, topic):
        return Audit(self.messages(topic), self.committed(topic))

    def messages(self, topic):
        log, length = [], self.length(topic)
        while (offset := len(log)) < length:
            with self.ask(f"READ @{topic} {offset} 1000 META") as reply:
                for entry in entries(reply):
                    assert entry[:2] == ["MSGX", str(len(log))], f"{topic} has {entry} at offset {len(log)}"
                    headers = tuple((name[2:], unquote(value)) for name, value in fields(entry).items() if name.startswith("h."))
                    log.append(Message(reply.read(int(entry[2]) + 1)[:-1].decode(errors="replace"), headers))
            assert len(log) > offset, f"{topic} has no message at offset {offset}"
        return log


def words(reply):
    line = reply.readline().decode()
    assert line and not line.startswith("ERR"), f"the broker answered {line!r}"
    return line.split()


def entries(reply):
    while (entry := words(reply))[0] != "END":
        yield entry


def fields(entry):
    return dict(word.split("=", 1) for word in entry if "=" in word)
