"""Child processes, threads and waiting."""

import contextlib
import os
import signal
import subprocess
import tempfile
import threading
import time

# Seconds. Only a run that fails waits this long.
PATIENCE = 90


def wait_until(condition, seconds=PATIENCE):
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.1)
    return True


def background(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def kill(process):
    """Kills a process of `Processes.start`, with its children."""
    if process.poll() is None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
    process.wait()


class Processes:
    """Starts processes in one directory, and kills those that are left at the end."""

    def __init__(self, directory):
        self.directory = directory
        self.errors = (directory / "stderr").open("ab")
        self.lock = threading.Lock()
        self.running = []

    def make_directory(self, prefix):
        """A new one. After `close` it would keep the directory of the round from being removed."""
        with self.lock:
            self.check_open()
            return tempfile.mkdtemp(prefix=prefix, dir=self.directory)

    def check_open(self):
        if self.errors.closed:
            raise RuntimeError("the round is over")

    def start(self, *command, env=(), **options):
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("PLIMSOLL_")}
        defaults = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": self.errors, "cwd": self.directory, "text": True}
        with self.lock:
            self.check_open()
            process = subprocess.Popen(list(map(str, command)), env=inherited | dict(env), start_new_session=True, **defaults | options)
            self.running = [process, *(other for other in self.running if other.returncode is None)]
        return process

    def run(self, *command, stdin="", kill_after=PATIENCE, **options):
        process = self.start(*command, stderr=subprocess.PIPE, **options)
        try:
            output = process.communicate(stdin, kill_after)
        except subprocess.TimeoutExpired:
            kill(process)
            output = process.communicate()
        return subprocess.CompletedProcess(command, process.returncode, *output)

    def close(self):
        with self.lock:
            self.errors.close()
            for process in self.running:
                kill(process)
