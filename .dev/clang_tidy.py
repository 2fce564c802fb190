"""Runs clang-tidy on those files of standard input whose content has not passed it yet.

Each of them must also compile alone.

The record has a line for each file that has passed, with a hash of its content, of .clang-tidy and
of the program's name. Paths are relative to the working directory.
"""

import argparse
import hashlib
import json
import re
import shlex
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import dataclass, field
from pathlib import Path

PROGRAM = "clang-tidy-22"
CONFIGURATION = Path(".clang-tidy")


@dataclass(eq=False)
class Unit:
    """A compile command of CMake, for one source file or for a batch of them."""

    directory: str
    compiler: str
    flags: list[str]
    sources: list[Path]


@dataclass(eq=False)
class Job:
    """One run of clang-tidy, or of the compiler, that the files in `checks` must pass."""

    unit: Unit
    only_compiles: bool = False
    sources: set[Path] = field(default_factory=set)
    checks: set[Path] = field(default_factory=set)


def includes(file: Path) -> list[Path]:
    names = re.findall(r'^#include "(.*)"', file.read_text(encoding="utf-8"), re.MULTILINE)
    return [Path(name).resolve() for name in names]


def read_units(build: Path) -> dict[Path, Unit]:
    """Returns a unit for each source file."""
    units: dict[Path, Unit] = {}
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        file = Path(entry["file"]).resolve()
        words = shlex.split(entry["command"])
        sources = includes(file) if file.parent.name == "Unity" else [file]
        unit = Unit(entry["directory"], words[0], words[1 : words.index("-o")], sources)
        for source in sources:
            units.setdefault(source, unit)
    return units


def users_of_headers(sources: list[Path]) -> dict[Path, Path]:
    """Returns for each header a source file that includes it, as directly as possible."""
    users = {source: source for source in sources}
    queue = list(sources)
    for file in queue:
        for header in includes(file):
            if header not in users and header.is_file():
                users[header] = users[file]
                queue.append(header)
    return users


def plan(files: list[Path], stale: list[Path], build: Path) -> list[Job]:
    """Returns the jobs that check the stale files. Exits if no target compiles one of them."""
    units = read_units(build)
    users = users_of_headers([file for file in files if file in units])
    batches: dict[Unit, Job] = {}
    compilations: dict[Path, Job] = {}
    for file in stale:
        source = alone = file.with_suffix(".cc")
        if not source.exists():
            # tests/tidy/CMakeLists.txt generates this file, which only includes the header.
            alone = build / "headers" / f"{file.relative_to(Path.cwd())}.cc"
            # Prefers a user of the header, where its templates are instantiated.
            source = users.get(file, alone)
        if source not in units:
            sys.exit(f"no target compiles {file}; add it to a CMakeLists.txt")
        job = batches.setdefault(units[source], Job(units[source]))
        job.sources.add(source)
        job.checks.add(file)
        if alone in units:
            compilations.setdefault(alone, Job(units[alone], True, {alone})).checks.add(file)
    # A batch of several files can hide a missing include, and another machine has other batches.
    for job in batches.values():
        if len(job.sources) == 1:
            compilations.pop(min(job.sources), None)
    return sorted([*batches.values(), *compilations.values()], key=lambda job: -len(job.sources))


def run(job: Job) -> str | None:
    """Returns the job's output if it fails. One batch has all files, since headers take longest."""
    unit = job.unit
    with tempfile.NamedTemporaryFile("w", suffix=".cc", encoding="utf-8") as batch:
        batch.writelines(f'#include "{file}"\n' for file in unit.sources if file in job.sources)
        batch.flush()
        command = [PROGRAM, "--quiet", f"--config-file={CONFIGURATION.resolve()}", batch.name, "--"]
        if job.only_compiles:
            command = [unit.compiler, "-fsyntax-only", batch.name]
        ran = subprocess.run(
            command + unit.flags, cwd=unit.directory, capture_output=True, errors="replace"
        )
    if ran.returncode == 0:
        return None
    return f"{ran.stdout}{ran.stderr}{command[0]} ended with status {ran.returncode}"


def record_line(name: str) -> str:
    content = b"\0".join([PROGRAM.encode(), CONFIGURATION.read_bytes(), Path(name).read_bytes()])
    return f"{name} {hashlib.sha256(content).hexdigest()[:16]}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the directory with compile_commands.json")
    parser.add_argument("record", type=Path, help="the list of the files that have passed")
    parser.add_argument("--all", action="store_true", help="also check the files that have passed")
    parser.add_argument("--jobs", type=int, default=1, help="number of parallel processes")
    options = parser.parse_args()

    names = sorted(sys.stdin.read().splitlines())
    lines = {Path(name).resolve(): record_line(name) for name in names}
    recorded = set(options.record.read_text().splitlines())
    passed = {file for file, line in lines.items() if line in recorded}
    stale = [file for file in lines if options.all or file not in passed]
    print(f"clang-tidy: checking {len(stale)} of {len(lines)} files", flush=True)

    def save() -> None:
        options.record.write_text("".join(sorted(f"{lines[file]}\n" for file in passed)))

    unpassed = plan(list(lines), stale, options.build.resolve())
    pool = ThreadPoolExecutor(options.jobs)
    try:
        running = {pool.submit(run, job): job for job in unpassed}
        for ended in as_completed(running):
            job = running[ended]
            if problem := ended.result():
                print(problem, flush=True)
                passed -= job.checks
            else:
                unpassed.remove(job)
                passed |= job.checks.difference(*(other.checks for other in unpassed))
            save()
    finally:
        pool.shutdown(cancel_futures=True)
    save()
    if {lines[file] for file in passed} != recorded:
        print(f"clang-tidy: commit {options.record}, so that CI need not repeat this")
    return 1 if unpassed else 0


if __name__ == "__main__":
    sys.exit(main())
