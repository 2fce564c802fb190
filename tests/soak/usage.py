"""Samples what processes and directories use, and judges whether that stays level."""

import collections
import contextlib
import itertools
import os
import re
import statistics
from pathlib import Path

MIB = 1 << 20
# The run has nine periods. The first three are the warm-up.
PERIODS = 9
TOLERANCE = 0.1
SLACK = {"memory, MiB": 8, "descriptors": 4, "disk, MiB": 16, "files": 4}


def of_process(pid):
    status = Path(f"/proc/{pid}/status").read_text()
    return {
        "memory, MiB": int(re.search(r"RssAnon:\s*(\d+)", status)[1]) * 1024 / MIB,
        "descriptors": len(os.listdir(f"/proc/{pid}/fd")),
    }


def of_directory(directory):
    """Leaves out a server's record of incidents, which grows for three days on purpose."""
    sizes = []
    for folder, folders, names in os.walk(directory):
        folders[:] = [name for name in folders if name != "record"]
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                sizes.append(os.stat(f"{folder}/{name}").st_blocks * 512)
    return {"disk, MiB": sum(sizes) / MIB, "files": len(sizes)}


def jumps(middle, last, slack):
    """Compares the medians of the second and the last third of the run."""
    return last > middle * (1 + TOLERANCE) + slack


def leaks(medians, slack):
    """Returns whether each period's median exceeds the one before, and a third of the run adds more
    than a quarter of the slack. Noise seldom has this order, so the limit can be that low."""
    rises = [later - earlier for earlier, later in itertools.pairwise(medians)]
    return min(rises) > 0 and statistics.median(rises) * PERIODS / 3 > slack / 4


class Usage:
    def __init__(self, duration, file):
        self.duration, self.file = duration, file
        self.periods = collections.defaultdict(lambda: [[] for _ in range(PERIODS)])

    def add(self, seconds, subject, sample):
        period = min(PERIODS - 1, int(PERIODS * seconds / self.duration))
        for quantity, value in sample.items():
            self.periods[subject, quantity][period].append(value)
            print(f"{seconds:.0f}\t{subject}\t{quantity}\t{value:.1f}", file=self.file, flush=True)

    def report(self):
        """Prints the median of each third and the peak. Returns what has grown."""
        grown = []
        print(f"{'':20}{'warm-up':>9}{'middle':>9}{'end':>9}{'peak':>9}")
        for (subject, quantity), periods in sorted(self.periods.items()):
            thirds = [sum(periods[start : start + 3], []) for start in (0, 3, 6)]
            first, middle, last = map(statistics.median, thirds)
            medians = [statistics.median(period) for period in periods[3:] if period]
            grows = jumps(middle, last, SLACK[quantity])
            # In a short run, the warm-up lasts to the end.
            grows |= self.duration >= 30 * 60 and leaks(medians, SLACK[quantity])
            figures = "".join(f"{n:9.0f}" for n in (first, middle, last, max(map(max, thirds))))
            print(f"{subject:8}{quantity:12}{figures}{'  grows' if grows else ''}")
            if grows:
                grown.append(f"{subject}: {quantity}")
        return grown
