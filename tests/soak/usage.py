"""Samples what processes and directories use, and judges whether that stays level."""

import collections
import contextlib
import os
import re
import statistics
from pathlib import Path

MIB = 1 << 20
# The median of the last third of the run may exceed that of the second third by this share, plus
# the quantity's slack. The first third is the warm-up.
TOLERANCE = 0.1
SLACK = {"memory, MiB": 8, "descriptors": 4, "disk, MiB": 16, "files": 4}


def of_process(pid):
    status = Path(f"/proc/{pid}/status").read_text()
    return {
        "memory, MiB": int(re.search(r"RssAnon:\s*(\d+)", status)[1]) * 1024 / MIB,
        "descriptors": len(os.listdir(f"/proc/{pid}/fd")),
    }


def of_directory(directory):
    sizes = []
    for folder, _, names in os.walk(directory):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                sizes.append(os.stat(f"{folder}/{name}").st_blocks * 512)
    return {"disk, MiB": sum(sizes) / MIB, "files": len(sizes)}


class Usage:
    def __init__(self, duration, file):
        self.duration, self.file = duration, file
        self.thirds = collections.defaultdict(lambda: ([], [], []))

    def add(self, seconds, subject, sample):
        for quantity, value in sample.items():
            self.thirds[subject, quantity][min(2, int(3 * seconds / self.duration))].append(value)
            print(f"{seconds:.0f}\t{subject}\t{quantity}\t{value:.1f}", file=self.file, flush=True)

    def report(self):
        """Prints the median of each third and the peak. Returns what has grown."""
        grown = []
        print(f"{'':20}{'warm-up':>9}{'middle':>9}{'end':>9}{'peak':>9}")
        for (subject, quantity), thirds in sorted(self.thirds.items()):
            first, middle, last = map(statistics.median, thirds)
            grows = last > middle * (1 + TOLERANCE) + SLACK[quantity]
            figures = "".join(f"{n:9.0f}" for n in (first, middle, last, max(map(max, thirds))))
            print(f"{subject:8}{quantity:12}{figures}{'  grows' if grows else ''}")
            if grows:
                grown.append(f"{subject}: {quantity}")
        return grown
