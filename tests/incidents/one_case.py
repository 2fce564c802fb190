"""one_case.py PROGRAMS RESULTS KIND SEED: runs one case in the namespaces that trial.py creates."""

import contextlib
import dataclasses
import http.client
import json
import shutil
import signal
import subprocess
import sys
import time
from functools import partial
from pathlib import Path
from random import Random

from hidden_faults import CONTROLS, FAULTS, Truth
from testbed import MEMBERS, Testbed, address_of, client_address_of, repeating

CALM_SECONDS = 5  # before and after the fault


def use_lightly(connection, truth):
    for method, body in ("PUT", b"value"), ("GET", None):
        began = time.monotonic()
        try:
            connection.request(method, f"/kv/light/{connection.host}", body)
            connection.getresponse().read()
        except (OSError, http.client.HTTPException):
            connection.close()
        truth.slowest_request = max(truth.slowest_request, time.monotonic() - began)
    time.sleep(0.15)


def watch_machine(truth):
    began, interval = time.monotonic(), 0.02
    time.sleep(interval)
    truth.machine_stall = max(truth.machine_stall, time.monotonic() - began - interval)


def play(bed, kind, random):
    truth = Truth(kind, member=0, leader=0, seconds=random.uniform(3, 7))
    bed.tell("up")
    with contextlib.ExitStack() as threads:
        threads.enter_context(repeating(partial(watch_machine, truth)))
        for member in MEMBERS:
            source = client_address_of(member), 0
            connection = http.client.HTTPConnection(address_of(member), 8001, 5, source)
            threads.enter_context(repeating(partial(use_lightly, connection, truth)))
        time.sleep(CALM_SECONDS + random.random())
        truth.leader = int(bed.tell("leader"))
        truth.member = random.choice([truth.leader] * 2 + [m for m in MEMBERS if m != truth.leader])
        truth.began_ms = time.time_ns() // 10**6
        (FAULTS | CONTROLS)[kind](bed, truth, random)
        bed.tell("ready")
        time.sleep(CALM_SECONDS)
    truth.restart_ms = time.time_ns() // 10**6
    bed.stop_all()
    bed.tell("up")
    return truth


def keep_evidence(bed, results):
    for log in bed.directory.glob("*.log"):
        shutil.copy(log, results)
    for member in MEMBERS:
        if (record := bed.path(member) / "record").exists():
            shutil.copytree(record, results / f"node{member}/record")


def main(programs, results, kind, seed):
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # to remove the control groups
    scratch = results / "scratch"
    scratch.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", scratch], check=True)
    with contextlib.ExitStack() as cleanup:
        bed = Testbed(programs, scratch, cleanup)
        cleanup.callback(keep_evidence, bed, results)
        truth = play(bed, kind, Random(seed))
        (results / "truth.json").write_text(json.dumps(dataclasses.asdict(truth)))
        command = [programs / "anchorctl", "report", "-o", "json", "--since", "1h"]
        report = subprocess.check_output(
            [*command, "--allow-partial", "--endpoints", bed.endpoints]
        )
        bed.stop_all()
        (results / "report.json").write_bytes(report)


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]), *sys.argv[3:])
