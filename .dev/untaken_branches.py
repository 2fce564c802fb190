"""untaken_branches.py BUILD REASONS: accounts for each branch that the simulator has not taken.

Prints a line for each, with a suite of unit tests that takes it, or else with its reason from the
file REASONS. Fails if a branch has neither, or if the simulator misses more branches in a folder
than that file allows.
"""

import os
import subprocess
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from branch_counts import Outcome, counts_of_simulator, read_counts


@dataclass
class Reasons:
    ceilings: dict[str, int] = field(default_factory=dict)  # by folder
    texts: dict[tuple[str, str], str] = field(default_factory=dict)  # by path and outcome


def parse_reasons(text: str) -> Reasons:
    reasons = Reasons()
    path = ""
    for line in text.splitlines():
        if not line or line.startswith("#"):
            continue
        if line.startswith("  "):
            outcome, _, reason = line.strip().rpartition(" -- ")
            reasons.texts[path, outcome] = reason
        elif " misses at most " in line:
            folder, count = line.split(" misses at most ")
            reasons.ceilings[folder] = int(count)
        else:
            path = line
    return reasons


def suites_that_take(build: Path, wanted: set[Outcome]) -> dict[Outcome, str]:
    """Runs each suite alone. Of several suites, returns the one that takes the fewest branches."""
    program = build / "tests_core"

    def run(name: str, option: str) -> str:
        variables = os.environ | {"RC_PARAMS": "seed=1"}
        variables["LLVM_PROFILE_FILE"] = f"{build}/counts/{name}.%craw"
        return subprocess.check_output(
            [program, option], env=variables, text=True, stderr=subprocess.STDOUT
        )

    def taken_by(suite: str) -> tuple[str, set[Outcome]]:
        name = suite.replace("/", "-")
        run(name, f"--gtest_filter={suite}.*")
        raw = build / f"counts/{name}.raw"
        taken = wanted & set(+read_counts(program, raw))
        raw.unlink()
        return suite, taken

    listed = run("list", "--gtest_list_tests").splitlines()
    suites = [line.split(".")[0] for line in listed if line.split(" ")[0].endswith(".")]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        results = sorted(pool.map(taken_by, suites), key=lambda each: -len(each[1]))
    return {outcome: suite for suite, taken in results for outcome in taken}


def problems_of(untaken: set[Outcome], suites: dict[Outcome, str], reasons: Reasons) -> list[str]:
    """Also prints the line of each branch that is accounted for."""
    problems = []
    for outcome in sorted(untaken):
        line = f"{outcome.path}:{outcome.line}: {outcome.text}"
        if outcome in suites:
            print(f"{line} -- tested by {suites[outcome]}")
        elif reason := reasons.texts.get((outcome.path, outcome.text)):
            print(f"{line} -- {reason}")
        else:
            problems.append(f"{line}, but needs a workload, a unit test or a reason")
    for folder, count in sorted(Counter(outcome.folder for outcome in untaken).items()):
        most = reasons.ceilings.get(folder, 0)
        if count > most:
            problems.append(f"{folder}: the simulator misses {count} branches instead of {most}")
    return problems


def main() -> int:
    build, file = (Path(argument) for argument in sys.argv[1:])
    counts = counts_of_simulator(build)
    untaken = {outcome for outcome, count in counts.items() if count == 0}
    suites = suites_that_take(build, untaken)
    problems = problems_of(untaken, suites, parse_reasons(file.read_text()))
    print(f"{len(counts)} branches: {len(untaken)} not simulated, {len(suites)} of them tested")
    if problems:
        print(*problems, f"The reasons and ceilings are in {file}.", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
