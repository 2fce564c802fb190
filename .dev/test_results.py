"""Sums up a JUnit file of ctest: the slowest tests, the skips, the failures and the counts."""

import argparse
import re
import sys
from collections import Counter
from fnmatch import fnmatchcase
from pathlib import Path
from xml.etree import ElementTree

# How each kind of test reports a skip. A test of ctest that passes may have skipped some cases.
SKIPS = [
    r"^\S.*:\d+: Skipped\n(.*)",  # GoogleTest
    r"^skipped: (.*)",  # scripts
    r"(?:^|\.\.\. )skipped ['\"](.*)['\"]$",  # Python's unittest
    r"^((?: +\S+\.go:\d+: .*\n)? *--- SKIP: \S+)",  # Go
    r"^ *ok \d+ - (.* # SKIP.*)",  # Node.js, as TAP
    r"^ *\N{SMALL HYPHEN-MINUS} (.*)",  # Node.js, as text
]

# Lines that are printed from the beginning and from the end of a failed test's output.
FIRST_LINES = 100
LAST_LINES = 300


def reasons_in(output: str) -> list[str]:
    found = [text for skip in SKIPS for text in re.findall(skip, output, re.MULTILINE)]
    return [" ".join(text.split()) for text in found]


def result_of(case: ElementTree.Element) -> str:
    if case.get("status") == "run":
        return "passed"
    # ctest also writes this element for a test whose program is missing.
    skipped = case.find("skipped")
    asked = skipped is not None and skipped.get("message", "").startswith("SKIP_")
    return "skipped" if asked or case.get("status") == "disabled" else "failed"


def seconds_of(case: ElementTree.Element) -> float:
    return float(case.get("time", "0"))


def print_slowest(cases: list[ElementTree.Element]) -> None:
    print("slowest tests:")
    for case in sorted(cases, key=seconds_of, reverse=True)[:10]:
        print(f"{seconds_of(case):7.1f} s  {case.get('name')}")


def print_failure(case: ElementTree.Element) -> None:
    lines = case.findtext("system-out", "").splitlines()
    hidden = len(lines) - FIRST_LINES - LAST_LINES
    if hidden > 0:
        lines[FIRST_LINES:-LAST_LINES] = [f"[{hidden} more lines are in the complete log]"]
    print(f"failed {case.get('name')} after {seconds_of(case):.0f} s:", *lines, sep="\n  ")


def print_skips(case: ElementTree.Element, allowed: Path | None) -> bool:
    """Returns whether the file allows all skips of this test. Without a file, all are allowed."""
    reasons = reasons_in(case.findtext("system-out", ""))
    if result_of(case) == "skipped" and not reasons:
        reasons = ["disabled, or no reason given"]
    all_allowed = True
    for reason in reasons:
        skip = f"{case.get('name')}: {reason}"
        print(f"skipped {skip}")
        if allowed and not any(fnmatchcase(skip, p) for p in allowed.read_text().splitlines()):
            print(f"  FAILED: this skip is not in {allowed}")
            all_allowed = False
    return all_allowed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("junit", type=Path)
    parser.add_argument("--allowed", type=Path, help="fail for a skip that this file does not list")
    options = parser.parse_args()
    cases = list(ElementTree.parse(options.junit).iter("testcase"))

    if len(cases) > 1:
        print_slowest(cases)
    results = [result_of(c) if print_skips(c, options.allowed) else "failed" for c in cases]
    for case in cases:
        if result_of(case) == "failed":
            print_failure(case)
    counts = Counter(results)
    # The output of one failure may have pushed the others out of sight.
    if counts["failed"] > 1:
        failed = [case.get("name") for case, result in zip(cases, results) if result == "failed"]
        print("failed tests:", *failed, sep="\n  ")
    print(f"{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped")
    return 1 if counts["failed"] or not counts else 0


if __name__ == "__main__":
    sys.exit(main())
