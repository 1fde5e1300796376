"""Compares the output of one Go test with the list of tests that do not pass."""

from __future__ import annotations

import re

from expected import Expected, Reason
from harness import equal


def outcomes_of(test: str, status: int, output: str) -> dict[str, str]:
    """PASS, FAIL, SKIP or UNFINISHED, for the test and each subtest."""
    outcomes = dict.fromkeys([test, *re.findall(r"^=== RUN +(\S+)$", output, re.M)], "UNFINISHED")
    for outcome, name in re.findall(r"^ *--- (PASS|FAIL|SKIP): (\S+) \(", output, re.M):
        outcomes[name] = outcome
    if status != 0 and outcomes[test] != "FAIL":
        outcomes[test] = "UNFINISHED"
    return outcomes


def surprises(test: str, outcomes: dict[str, str], expected: dict[str, Expected]) -> list[str]:
    listed = {name: entry for name, entry in expected.items() if is_within(name, test)}
    found = []
    for name, entry in listed.items():
        if outcomes.get(name) != entry.outcome:
            found.append(f"{name}: {outcomes.get(name, 'did not run')}, but is listed as {entry.outcome}")
    for name, outcome in outcomes.items():
        if outcome == "PASS" or any(is_within(name, entry) for entry in listed):
            continue
        # A test fails with its subtest, which is judged by itself.
        if outcome == "FAIL" and any(other.startswith(f"{name}/") and outcomes[other] == "FAIL" for other in outcomes):
            continue
        found.append(f"{name}: {outcome}, and is not listed")
    return found


def is_within(name: str, test: str) -> bool:
    return name == test or name.startswith(f"{test}/")


def check_planted_surprises() -> None:
    def count(status: int, results: dict[str, str], listed: dict[str, str]) -> int:
        output = "".join(f"=== RUN   {name}\n--- {outcome}: {name} (0.1s)\n" for name, outcome in results.items())
        expected = {name: Expected(outcome, Reason.NOT_YET, "") for name, outcome in listed.items()}
        return len(surprises("T", outcomes_of("T", status, output), expected))

    equal(count(0, {"T": "PASS"}, {"Two": "FAIL"}), 0)
    equal(count(1, {"T": "FAIL", "T/a": "FAIL"}, {"T/a": "FAIL"}), 0)
    equal(count(1, {"T": "FAIL"}, {}), 1)
    equal(count(0, {"T": "PASS", "T/a": "SKIP"}, {}), 1)
    equal(count(0, {"T": "PASS"}, {"T": "FAIL"}), 1)
    equal(count(0, {"T": "SKIP"}, {"T": "FAIL"}), 1)
    equal(count(0, {"T": "PASS"}, {"T/gone": "FAIL"}), 1)
    equal(count(1, {"T": "FAIL", "T/a": "FAIL", "T/ab": "FAIL"}, {"T/a": "FAIL"}), 1)
    equal(count(2, {"T": "FAIL", "T/a": "FAIL", "T/b": "hangs"}, {"T/a": "FAIL"}), 1)
    equal(count(2, {"T": "PASS"}, {}), 1)
    equal(count(0, {}, {}), 1)
