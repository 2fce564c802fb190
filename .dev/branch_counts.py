"""Reads how often a program of the preset `branches` has taken each branch of core/."""

import json
import subprocess
from collections import Counter
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parent.parent


class Outcome(NamedTuple):
    path: str
    line: int
    column: int
    condition: str
    value: bool

    @property
    def folder(self) -> str:
        return "/".join(self.path.split("/")[:2])

    @property
    def text(self) -> str:
        return f"{self.condition} is {str(self.value).lower()}"


def count_outcomes(file: dict[str, Any]) -> Counter[Outcome]:
    """Adds up the instances of templates. Leaves out assertions and defaulted comparisons."""
    path = Path(file["filename"]).resolve()
    lines = path.read_text().splitlines()
    name = str(path.relative_to(ROOT))
    counts: Counter[Outcome] = Counter()
    for line, column, last_line, last_column, if_true, if_false, *_ in file["branches"]:
        text = lines[line - 1]
        if "ANCHOR_ASSERT" in text or "= default" in text:
            continue
        condition = text[column - 1 : last_column - 1 if last_line == line else None].strip()
        counts[Outcome(name, line, column, condition, True)] += if_true
        # These have only one outcome.
        if not condition.startswith(("case ", "default")) and condition != "true":
            counts[Outcome(name, line, column, condition, False)] += if_false
    return counts


def read_counts(program: Path, *raw: Path) -> Counter[Outcome]:
    """Returns all outcomes in `program`, also those that the runs with these files never had."""
    merged = raw[0].with_suffix(".merged")
    subprocess.run(["llvm-profdata-22", "merge", *raw, "-o", merged], check=True)
    command = ["llvm-cov-22", "export", "--skip-functions", "--skip-expansions"]
    command += [f"--instr-profile={merged}", f"--compilation-dir={ROOT}"]
    exported = subprocess.check_output([*command, program, ROOT / "core"])
    counts: Counter[Outcome] = Counter()
    for file in json.loads(exported)["data"][0]["files"]:
        counts.update(count_outcomes(file))
    return counts


def counts_of_simulator(build: Path) -> Counter[Outcome]:
    return read_counts(build / "anchor-sim", *build.glob("counts/simulator-*.raw"))
