"""Gives real servers one hidden fault at a time, and judges what `anchorctl report` finds."""

import argparse
import json
import os
import shutil
import subprocess
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from random import Random

from hidden_faults import CONTROLS, FAULTS, Truth
from judgement import judge

UNSHARE = ["unshare", "--net", "--mount", *(["--map-root-user"] if os.getuid() else [])]
ENVIRONMENT = {
    name: value
    for name, value in os.environ.items()
    if not name.startswith("ANCHOR_") and not name.lower().endswith("_proxy")
} | {"XDG_CONFIG_HOME": "/dev/null", "PATH": os.environ["PATH"] + ":/usr/sbin"}


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("programs", type=lambda path: Path(path).resolve(), help="the build directory")
    add("--seed", type=int, default=Random().randrange(10**6))
    add("--kinds", nargs="+", choices=FAULTS | CONTROLS, help="run one case of each, not all 32")
    add("--jobs", type=int, default=5, help="cases at the same time")
    add("--busy-machine", action="store_true", help="accept what a stall of the machine explains")
    add("--again", action="store_true", help="only report on the kept records of this seed")
    return parser.parse_args()


def run_case(options, case):
    case.mkdir(parents=True)
    command = ["setpriv", "--pdeathsig", "TERM", "timeout", "--foreground", "-k", "60", "240"]
    command += [*UNSHARE, sys.executable, "-B", Path(__file__).with_name("one_case.py")]
    command += [options.programs, case, case.suffix[1:], f"{options.seed}/{case.name}"]
    subprocess.run(command, env=ENVIRONMENT)


def report_again(options, case):
    command = [options.programs / "anchorctl", "report", "-o", "json", *sorted(case.glob("node?"))]
    return subprocess.check_output([*command, "--allow-partial"], env=ENVIRONMENT)


def verdict_of(options, case):
    """Prints and returns the verdict."""
    if not options.again:
        run_case(options, case)
        if not (case / "report.json").exists():
            print(f"broken  {case.name}: the case did not run to its end", flush=True)
            return "broken"
    report = report_again(options, case) if options.again else (case / "report.json").read_text()
    incidents = json.loads(report)["incidents"]
    truth = Truth(**json.loads((case / "truth.json").read_text()))
    verdict = judge(incidents, truth, options.busy_machine)
    role = "leader" if truth.member == truth.leader else "follower"
    facts = [f"{role} node{truth.member}"] if truth.cause in FAULTS else []
    facts += [f"{truth.seconds:.1f} s", truth.strength]
    facts.append(f"slowest request {truth.slowest_request:.2f} s")
    lines = [f"{verdict:7} {case.name}: {', '.join(filter(None, facts))}"]
    if verdict != "right":
        lines.append(f"the machine stalled for up to {truth.machine_stall:.2f} s")
        for each in incidents:
            after = (each["from_ms"] - truth.began_ms) / 1000
            words = "; ".join([each["effect"], *each["evidence"][:1]])
            lines.append(f"{after:+.1f} s {each['cause']} {','.join(each['members'])}: {words}")
    print("\n          ".join(lines) + "\n", end="", flush=True)
    return verdict


def main():
    options = parse_options()
    results = options.programs / "incidents" / str(options.seed)
    if options.again:
        cases = sorted(results.iterdir())
    elif subprocess.run([*UNSHARE, "test", "-w", "/dev/net/tun"]).returncode != 0:
        print("skipped: needs /dev/net/tun, and root or a user namespace")
        return 77
    else:
        shutil.rmtree(results, ignore_errors=True)
        faults = list(FAULTS) * 3 + Random(options.seed).sample(list(FAULTS), 3)
        kinds = options.kinds or [*faults, *CONTROLS]
        cases = [results / f"{number:02}.{kind}" for number, kind in enumerate(kinds, 1)]
    print(f"--seed {options.seed} repeats the faults; the records stay in {results}", flush=True)
    # A greedy client takes the machine's processors, which would be a fault in other cases too.
    alone = [case for case in cases if case.suffix == ".greedy_client"]
    together = [case for case in cases if case not in alone]
    with ThreadPoolExecutor(options.jobs) as pool:
        verdicts = dict(zip(together, pool.map(lambda case: verdict_of(options, case), together)))
    verdicts |= {case: verdict_of(options, case) for case in alone}

    controls = [verdicts.pop(case) for case in cases if case.suffix[1:] in CONTROLS]
    count = Counter(verdicts.values())
    print(f"{len(verdicts)} faults:", ", ".join(f"{n} {name}" for name, n in count.most_common()))
    print(f"{len(controls)} runs without a fault: {controls.count('right')} right")
    failed = count["wrong"] or count["broken"] or count["missed"] > len(verdicts) // 10
    return 1 if failed or set(controls) - {"right", "excused"} else 0


if __name__ == "__main__":
    sys.exit(main())
