"""The faults. Each is named after the cause that the report must find, and returns at its end."""

import contextlib
import os
import signal
import subprocess
import time
from dataclasses import dataclass, field

from testbed import ENDS_WITH_PARENT, MEMBERS, ROUTER, address_of


@dataclass
class Truth:
    """What has happened in a case. Servers and anchorctl never see it."""

    cause: str
    member: int
    leader: int
    seconds: float
    strength: str = ""
    involved: list = field(default_factory=list)  # other members that the report may name
    client: str = ""
    began_ms: int = 0
    restart_ms: int = 0  # of all servers, at the end
    slowest_request: float = 0  # of the light clients, in seconds
    machine_stall: float = 0  # the longest one, in seconds


def freeze(bed, member, seconds):
    process = int(bed.tell("pid", member))
    os.kill(process, signal.SIGSTOP)
    time.sleep(seconds)
    os.kill(process, signal.SIGCONT)


def standstill(bed, truth, random):
    truth.seconds = random.uniform(1, 4)
    freeze(bed, truth.member, truth.seconds)


def throttled(bed, truth, random):
    group = bed.groups[truth.member]
    quota_ms, period_ms = random.randint(1, 2), random.randint(500, 1000)
    if group is None:
        truth.cause, truth.strength = "standstill", "signals stand in for a control group"
        for _ in range(round(truth.seconds * 1000 / period_ms)):
            freeze(bed, truth.member, period_ms / 1000)
            time.sleep(quota_ms / 1000)
        return
    truth.strength = f"{quota_ms} ms in {period_ms} ms"
    (group / "cpu.cfs_period_us").write_text(str(period_ms * 1000))
    (group / "cpu.cfs_quota_us").write_text(str(quota_ms * 1000))
    time.sleep(truth.seconds)
    (group / "cpu.cfs_quota_us").write_text("-1")


def slow_disk(bed, truth, random):
    delay_ms = random.randint(200, 1500)
    truth.strength = f"{delay_ms} ms for a sync"
    bed.tell("delay-syncs", truth.member, delay_ms)
    time.sleep(truth.seconds)
    bed.tell("delay-syncs", truth.member, 0)


def full_disk(bed, truth, random):
    disk = bed.path(truth.member, ".volume")
    left = random.choice([0, 1, 2])
    truth.strength = f"{left} MiB left"
    # Shrinking the volume needs no memory, unlike filling it. The server may grow meanwhile.
    while True:
        space = os.statvfs(disk)
        size = (space.f_blocks - space.f_bfree) * space.f_frsize + (left << 20)
        with contextlib.suppress(subprocess.CalledProcessError):
            bed.resize_disk(truth.member, size)
            break
        assert os.statvfs(disk).f_bfree != space.f_bfree, "cannot shrink the volume"
    time.sleep(truth.seconds)
    bed.resize_disk(truth.member)
    if bed.tell("ended"):
        truth.strength += ", which ended the server"
        bed.tell("up")


def disturb_links(bed, truth, random, link):
    peers = [member for member in MEMBERS if member != truth.member]
    if random.random() < 0.4:
        # Nothing tells the two ends of a single link apart.
        peers = truth.involved = [random.choice(peers)]
    truth.strength += "to " + " and ".join(f"node{peer}" for peer in peers)
    with bed.detour.taken(truth.member, peers, link):
        time.sleep(truth.seconds)
    time.sleep(1)  # for the packets that are still in flight or are sent again


def cut_link(bed, truth, random):
    disturb_links(bed, truth, random, "cut 1")


def slow_link(bed, truth, random):
    round_trip_ms = random.randint(200, 900)
    truth.strength = f"{round_trip_ms} ms "
    disturb_links(bed, truth, random, f"delay_us {round_trip_ms * 500}")


def greedy_client(bed, truth, random):
    verb, clients = random.choice(["put", "txn", "list"]), random.randint(500, 4000)
    truth.strength, truth.client = f"{clients} of {verb} in flight", ROUTER
    truth.involved = [truth.leader]
    options = f"--clients {clients} --connections 64 --keys 1000 --value-bytes 1024 --warmup 0s"
    options += (
        f" --duration {truth.seconds * 1000:.0f}ms --endpoints {address_of(truth.member)}:8001"
    )
    command = [*ENDS_WITH_PARENT, bed.programs / "anchorctl", "bench", verb, *options.split()]
    with (bed.directory / "greedy.log").open("w") as log:
        # The servers may refuse its requests, so its exit code does not matter.
        subprocess.run(command, stdout=log, stderr=log)


def killed(bed, truth, random):
    truth.seconds = random.uniform(0.5, 5)
    bed.tell("kill", truth.member)
    time.sleep(truth.seconds)
    bed.tell("up")


def wrong_clock(bed, truth, random):
    shift = random.choice([-1, 1]) * random.choice([90, 600, 3600, 3 * 86400])
    truth.strength = f"{shift:+} s"
    bed.shift_clock(truth.member, shift)
    time.sleep(truth.seconds)
    bed.shift_clock(truth.member, 0)


def quiet(bed, truth, random):
    time.sleep(truth.seconds)


def rolling_restart(bed, truth, random):
    truth.involved = random.sample(MEMBERS, len(MEMBERS))
    for member in truth.involved:
        assert bed.tell("stop", member) == "0"
        bed.tell("up")
        time.sleep(truth.seconds / len(MEMBERS))


def by_name(*functions):
    return {function.__name__: function for function in functions}


FAULTS = by_name(
    standstill,
    throttled,
    slow_disk,
    full_disk,
    cut_link,
    slow_link,
    greedy_client,
    killed,
    wrong_clock,
)
CONTROLS = by_name(quiet, rolling_restart)
