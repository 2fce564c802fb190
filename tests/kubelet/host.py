"""Commands, background processes and waiting, inside the namespaces of isolate.sh."""

import subprocess
import time
from pathlib import Path

STAGE = Path(__file__).resolve().parent
VERSION = (STAGE / "version").read_text().strip()
ADDRESS = "192.0.2.1"
PATIENCE = 600  # seconds; it only ends a test that hangs


class CommandFailed(Exception):
    pass


def run(*words, **options):
    """Returns the output of a command."""
    words = [str(word) for word in words]
    done = subprocess.run(words, capture_output=True, text=True, timeout=2 * PATIENCE, **options)
    if done.returncode != 0:
        raise CommandFailed(
            f"{' '.join(words)}: exit {done.returncode}\n{done.stdout}{done.stderr}"
        )
    return done.stdout


def start(program, *arguments):
    """Starts a process that logs to /var/log, and ends with the namespaces at the latest."""
    with open(f"/var/log/{program}.log", "a") as log:
        return subprocess.Popen(
            [program, *map(str, arguments)], stdin=subprocess.DEVNULL, stdout=log, stderr=log
        )


def eventually(what, function):
    """Returns the first true result of the function."""
    deadline = time.monotonic() + PATIENCE
    error = None
    while time.monotonic() < deadline:
        try:
            if result := function():
                return result
        except (CommandFailed, OSError, LookupError) as caught:
            error = caught
        time.sleep(1)
    raise AssertionError(f"timed out waiting until {what}; last error: {error}")


def say(text):
    print(f"{time.strftime('%T')} {text}", flush=True)
