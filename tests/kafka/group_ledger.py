"""Compares what a client was told with what the broker has. The value of a record is its number; a producer sends them in order."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field

from harness import equal

# The values by partition and offset.
Logs = dict[int, dict[int, int]]


@dataclass
class Ledger:
    # Partition, offset and value.
    acknowledged: list[tuple[int, int, int]] = field(default_factory=list)
    consumed: list[tuple[int, int, int]] = field(default_factory=list)
    # The highest commit of each partition that was answered.
    commits: dict[int, int] = field(default_factory=dict)
    faults: list[str] = field(default_factory=list)

    def note(self, line: str) -> None:
        """Takes a line that a client has printed."""
        word, *rest = line.split()
        if word == "acknowledged":
            self.acknowledged.append((int(rest[0]), int(rest[1]), int(rest[2])))
        elif word == "consumed":
            self.consumed.append((int(rest[1]), int(rest[2]), int(rest[3])))
        elif word == "committed":
            self.commits[int(rest[1])] = max(int(rest[2]), self.commits.get(int(rest[1]), 0))
        elif word != "flushed":
            self.faults.append(f"failed: {line}")

    def check_commits(self, stored: dict[int, int]) -> None:
        """Call this after a restart, before a client can commit again."""
        self.faults += [f"commit went back: partition {partition} from {offset} to {stored[partition]}"
                        for partition, offset in self.commits.items() if stored[partition] < offset]

    def check_logs(self, logs: Logs) -> None:
        stored = [(partition, offset, value) for partition, log in logs.items() for offset, value in log.items()]
        self.faults += [f"lost: {record}" for record in sorted(set(self.acknowledged) - set(stored))]
        self.faults += [f"stored twice: {value}" for value, count in Counter(value for *_, value in stored).items() if count > 1]
        for partition, log in logs.items():
            values = [log[offset] for offset in sorted(log)]
            self.faults += [f"reordered: {a} before {b} in partition {partition}" for a, b in zip(values, values[1:], strict=False) if a > b]
        self.faults += [f"not consumed: {record}" for record in sorted(set(stored) - set(self.consumed))]
        self.faults += [f"consumed but not stored: {record}" for record in sorted(set(self.consumed) - set(stored))]


def test_ledger_finds_planted_faults() -> None:
    def found(acknowledged: dict[int, int], log: dict[int, int], consumed: dict[int, int], commit: int = 2, more: str = "flushed") -> set[str]:
        ledger = Ledger()
        for line in [*(f"acknowledged 0 {offset} {value}" for offset, value in acknowledged.items()),
                     *(f"consumed a 0 {offset} {value}" for offset, value in consumed.items()), "committed a 0 2", more]:
            ledger.note(line)
        ledger.check_commits({0: commit})
        ledger.check_logs({0: log})
        return {fault.partition(":")[0] for fault in ledger.faults}

    good, short, twice, swapped = {0: 7, 1: 8}, {0: 7}, {0: 7, 1: 8, 2: 8}, {0: 8, 1: 7}
    equal(found(good, good, good), set())
    equal(found(good, short, short), {"lost"})
    equal(found({0: 7, 2: 8}, good, good), {"lost"})
    equal(found(good, twice, twice), {"stored twice"})
    equal(found(swapped, swapped, swapped), {"reordered"})
    equal(found(good, good, short), {"not consumed"})
    equal(found(short, short, good), {"consumed but not stored"})
    equal(found(good, good, good, commit=1), {"commit went back"})
    equal(found(good, good, good, more="refused 9"), {"failed"})
