"""Lists the skipped tests in a JUnit file of ctest with their reasons, and counts the results."""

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


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("junit", type=Path)
    parser.add_argument("--allowed", type=Path, help="fail for a skip that this file does not list")
    options = parser.parse_args()
    allowed = options.allowed.read_text().splitlines() if options.allowed else ["*"]

    counts: Counter[str] = Counter()
    for case in ElementTree.parse(options.junit).iter("testcase"):
        result = result_of(case)
        reasons = reasons_in(case.findtext("system-out", ""))
        if result == "failed":
            last_lines = case.findtext("system-out", "").splitlines()[-30:]
            print(f"failed {case.get('name')}:", *last_lines, sep="\n  ")
        if result == "skipped" and not reasons:
            reasons = ["disabled, or no reason given"]
        for reason in reasons:
            skip = f"{case.get('name')}: {reason}"
            print(f"skipped {skip}")
            if not any(fnmatchcase(skip, pattern) for pattern in allowed):
                print(f"  FAILED: this skip is not in {options.allowed}")
                result = "failed"
        counts[result] += 1
    print(f"{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped")
    return 1 if counts["failed"] or not counts else 0


if __name__ == "__main__":
    sys.exit(main())
