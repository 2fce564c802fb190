"""Reads `llvm-cov export` from the standard input, and prints the rarely taken branches."""

import json
import sys
from collections import Counter
from pathlib import Path
from typing import Any, NamedTuple

FOLDERS = ["core/raft", "core/repair", "core/storage"]
# Each column of the summary has the outcomes below its count.
COLUMNS = {"never": 1, "1 to 9": 10, "10 to 99": 100, "more often": sys.maxsize}
RARE = 10


class Outcome(NamedTuple):
    path: str
    line: int
    column: int
    condition: str
    value: bool


def count_outcomes(file: dict[str, Any], root: Path) -> Counter[Outcome]:
    """Adds up the instances of templates. Leaves out assertions and defaulted comparisons."""
    path = Path(file["filename"]).resolve()
    lines = path.read_text().splitlines()
    counts: Counter[Outcome] = Counter()
    for line, column, last_line, last_column, if_true, if_false, *_ in file["branches"]:
        text = lines[line - 1]
        if "ANCHOR_ASSERT" in text or "= default" in text:
            continue
        first, end = column - 1, last_column - 1 if last_line == line else None
        for value, count in ((True, if_true), (False, if_false)):
            counts[
                Outcome(str(path.relative_to(root)), line, column, text[first:end], value)
            ] += count
    return counts


def print_summary(counts: Counter[Outcome]) -> None:
    print(f"{'outcomes':14}" + "".join(f"{title:>12}" for title in COLUMNS))
    for folder in FOLDERS:
        columns = Counter(
            next(title for title, below in COLUMNS.items() if count < below)
            for outcome, count in counts.items()
            if outcome.path.startswith(folder)
        )
        print(f"{folder:14}" + "".join(f"{columns[title]:12}" for title in COLUMNS))


def main() -> None:
    root = Path(__file__).resolve().parent.parent
    counts: Counter[Outcome] = Counter()
    for file in json.load(sys.stdin)["data"][0]["files"]:
        counts.update(count_outcomes(file, root))
    for outcome, count in sorted(counts.items()):
        if count < RARE:
            place = f"{outcome.path}:{outcome.line}"
            print(f"{count} {place}: {outcome.condition} is {str(outcome.value).lower()}")
    print_summary(counts)


if __name__ == "__main__":
    main()
