"""Builds and runs the load generator in generator/."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from turns import Figures, Row


def go(arguments: list[str], programs: Path) -> None:
    """Runs a command of Go. What it installs goes into `programs`."""
    if not shutil.which("go"):
        sys.exit("this needs Go; install it, and put `go` on the PATH")
    environment = {**os.environ, "GOBIN": str(programs)}
    if subprocess.run(["go", *arguments], cwd=Path(__file__).parent / "generator", env=environment).returncode != 0:
        sys.exit(f"`go {' '.join(arguments)}` failed; see above")


class Generator:
    def __init__(self, programs: Path) -> None:
        go(["install", "-buildvcs=false", "."], programs)
        self.program = programs / "generator"

    def prepare(self, action: str, protocol: str, port: int, row: Row) -> None:
        self.run(action, protocol, port, row, 0)

    def measure(self, action: str, protocol: str, port: int, row: Row, seconds: float) -> Figures:
        return Figures(**json.loads(self.run(action, protocol, port, row, seconds)))

    def run(self, action: str, protocol: str, port: int, row: Row, seconds: float) -> str:
        flags = {
            "protocol": protocol, "port": port, "topics": row.topics, "connections": row.connections,
            "in-flight": row.in_flight, "size": row.size, "time": f"{seconds:f}s",
        }
        command = [str(self.program), *(f"-{name}={value}" for name, value in flags.items()), action]
        run = subprocess.run(command, stdout=subprocess.PIPE, text=True)
        if run.returncode != 0:
            sys.exit(f"the generator failed in the row {row.name}; see above")
        return run.stdout
