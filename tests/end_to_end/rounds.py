"""One round: the scenarios, the workloads under faults, time to catch up, and the checks."""

import random
import signal
import time

from clients import CLIENTS
from processes import PATIENCE, background, wait_until
from rig import Lane
from scenarios import SCENARIOS


def play(rig, names, seconds):
    """Returns each lane with its violations."""
    lanes = [CLIENTS[name].make_lane(rig, name) if name in CLIENTS else Lane(rig, name, rig.proxy(name, SCENARIOS[name].listener))
             for name in names]
    run_scenarios([lane for lane in lanes if lane.topic in SCENARIOS])
    workloads = [lane.begin() for lane in lanes if lane.topic in CLIENTS]
    if workloads:
        disturb(rig, workloads, seconds)
        finish(rig, workloads)
    rig.restart()
    return [(lane, lane.violations()) for lane in lanes]


def run_scenarios(lanes):
    def run(lane):
        with lane.recording_errors(allowed=()):
            SCENARIOS[lane.topic].run(lane)

    for lane, thread in [(lane, background(run, lane)) for lane in lanes]:
        thread.join(2 * PATIENCE)
        if thread.is_alive():
            lane.account.faults.append("the scenario hangs")


def disturb(rig, workloads, seconds):
    """On a busy machine the faults go on for longer, until every client has made progress under them."""
    draw, begun = random.Random(rig.seed), time.monotonic()
    rig.faulty.set()
    time.sleep(1)
    while True:
        how = draw.choice([signal.SIGKILL] * 3 + [signal.SIGTERM])
        rig.restart(how, draw.uniform(0, 0.3))
        print(f"{time.monotonic() - begun:4.0f} of {seconds:.0f} s: restarted after {how.name}", flush=True)
        time.sleep(draw.uniform(0.5, 6))
        overtime = time.monotonic() - begun - seconds
        if overtime > PATIENCE or (overtime > 0 and not pending(workloads, "idle")):
            break
    require(workloads, "idle", "no progress under faults", seconds=0)
    rig.faulty.clear()


def finish(rig, workloads):
    for workload in workloads:
        workload.stop_publishing()
    require(workloads, "publishing", "a publish hangs")
    for workload in workloads:
        workload.close_publisher()
    # After this no abandoned publish is still on its way, so the logs have their final length.
    rig.restart()
    require(workloads, "behind", "not at the end of the topic")
    for workload in workloads:
        workload.stop_consuming()
    require(workloads, "consuming", "a consumer hangs")


def pending(workloads, missing):
    """`missing` names a method of a workload. A client that has failed already is not worth waiting for."""
    return [(it.lane.account, names) for it in workloads if not it.lane.account.faults and (names := getattr(it, missing)())]


def require(workloads, missing, complaint, seconds=PATIENCE):
    if not wait_until(lambda: not pending(workloads, missing), seconds):
        for account, names in pending(workloads, missing):
            account.faults.append(f"{complaint}: {', '.join(names)}; last error: {account.errors[-1:]}")
