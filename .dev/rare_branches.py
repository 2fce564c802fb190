"""rare_branches.py BUILD: prints the branches of core/ that the simulator has rarely taken."""

import sys
from collections import Counter
from pathlib import Path

from branch_counts import Outcome, counts_of_simulator

# Each column of the summary has the outcomes below its count.
COLUMNS = {"never": 1, "1 to 9": 10, "10 to 99": 100, "more often": sys.maxsize}
RARE = 10


def print_summary(counts: Counter[Outcome]) -> None:
    cells = Counter(
        (outcome.folder, next(title for title, below in COLUMNS.items() if count < below))
        for outcome, count in counts.items()
    )
    print(f"{'outcomes':16}" + "".join(f"{title:>12}" for title in COLUMNS))
    for folder in sorted({outcome.folder for outcome in counts}):
        print(f"{folder:16}" + "".join(f"{cells[folder, title]:12}" for title in COLUMNS))


def main() -> None:
    counts = counts_of_simulator(Path(sys.argv[1]))
    for outcome, count in sorted(counts.items()):
        if count < RARE:
            print(f"{count} {outcome.path}:{outcome.line}: {outcome.text}")
    print_summary(counts)


if __name__ == "__main__":
    main()
