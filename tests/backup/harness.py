"""Real servers and agents on the loopback. ANCHOR_PROGRAMS is the directory with the programs."""

import base64
import http.client
import json
import os
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from failing_s3 import FailingS3

PROGRAMS = Path(os.environ["ANCHOR_PROGRAMS"]).resolve()
ENVIRONMENT = {
    name: value
    for name, value in os.environ.items()
    if not name.startswith(("ANCHOR_", "AWS_")) and not name.lower().endswith("_proxy")
} | {"XDG_CONFIG_HOME": "/dev/null", "HOME": "/nonexistent", "TZ": "UTC"}
_used_ports = set()


def is_open(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def free_port():
    """Returns a port below those that the kernel assigns."""
    while True:
        port = random.SystemRandom().randrange(12000, 19000)
        if port not in _used_ports and not is_open(port):
            _used_ports.add(port)
            return port


def eventually(condition, seconds=90):
    """Returns the first true result."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        try:
            if result := condition():
                return result
        except (OSError, http.client.HTTPException):
            pass
        time.sleep(0.03)
    raise AssertionError("the condition never held")


def ask(port, method, path, body=None, token=None, level=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=20)
    headers = {"Accept": "application/json"}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    if level:
        headers["Anchor-Feature-Level"] = str(level)
    try:
        connection.request(method, path, body, headers)
        reply = connection.getresponse()
        return reply.status, reply.read()
    finally:
        connection.close()


class Process:
    """A program that ends with the test."""

    def __init__(self, test, command, environment=None):
        self.command = ["setpriv", "--pdeathsig", "KILL", *map(str, command)]
        self.environment = ENVIRONMENT | (environment or {})
        self.log = test.path(f"{len(test.processes)}.log")
        test.processes.append(self)
        self.start()

    def start(self):
        with self.log.open("ab") as log:
            self.child = subprocess.Popen(
                self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.environment
            )

    def kill(self):
        self.child.kill()
        self.child.wait()

    def stop(self):
        self.child.send_signal(signal.SIGTERM)
        return self.wait()

    def wait(self):
        return self.child.wait(60)

    def output(self):
        return self.log.read_text(errors="replace")

    def runs(self):
        assert self.child.poll() is None, self.output()[-2000:]
        return True

    def says(self, text, count=1):
        eventually(lambda: self.output().count(text) >= count)


class Cluster:
    """The servers of the program `launcher`. They are not started yet, and end with the test."""

    def __init__(self, test, name, count=1, options=(), prefix="node", program=None):
        options = ["--", "--disk-reserve", "1MiB", "--digest-interval", "500ms", *options]
        if program:
            options = ["--program", program, *options]
        self.launch(test, name, count, prefix, options, Server)

    def launch(self, test, name, count, prefix, options, server):
        self.directory, self.prefix = test.path(name), prefix
        self.launcher = subprocess.Popen(
            [
                PROGRAMS / "launcher",
                self.directory,
                "--size",
                str(count),
                "--prefix",
                prefix,
                "--steady",
                *options,
            ],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            env=ENVIRONMENT,
        )
        test.addCleanup(self.close)
        self.servers = [server(self, number + 1) for number in range(count)]

    def tell(self, *words):
        print(*words, sep="\t", file=self.launcher.stdin, flush=True)
        answer = self.launcher.stdout.readline()
        assert answer.startswith("ok "), f"{words}: {answer}"
        return answer[3:-1]

    def close(self):
        self.launcher.communicate()
        for log in self.directory.glob("*.log"):
            assert b"Sanitizer" not in log.read_bytes(), log.read_text(errors="replace")


class Server:
    def __init__(self, cluster, number):
        self.cluster, self.number = cluster, number
        self.id = f"{cluster.prefix}{number}"
        self.directory = cluster.directory / self.id
        self.port = int(self.tell("http").split(":")[1])

    def tell(self, command):
        return self.cluster.tell(command, self.number)

    def status(self):
        return json.loads(ask(self.port, "GET", "/status")[1])

    def keys(self, prefix=""):
        """Returns the revision, and all keys with their values, revisions and leases."""
        status, body = ask(self.port, "GET", f"/kv/?prefix={prefix}&limit=10000")
        if status != 200:
            raise ConnectionError(body)
        page = json.loads(body)
        assert not page["more"]
        return page["revision"], page["kvs"]


class Agent(Process):
    def __init__(self, test, options, environment, program):
        self.port = free_port()
        super().__init__(
            test,
            [
                program or PROGRAMS / "anchorctl",
                "backup",
                "run",
                "--to",
                test.url,
                *test.key_options,
                "--metrics-listen",
                f"127.0.0.1:{self.port}",
                *options,
            ],
            environment,
        )

    def wait(self):
        """Returns the exit code. Without a connection, the server of metrics lingers for 2 s."""

        def has_ended():
            is_open(self.port)
            return self.child.poll() is not None

        eventually(has_ended)
        return self.child.returncode

    def metric(self, name):
        for line in ask(self.port, "GET", "/metrics")[1].decode().splitlines():
            if line.startswith(f"anchor_backup_{name} "):
                return float(line.split()[1])
        # The port opens a moment before the metrics exist.
        raise ConnectionError(f"no metric {name}")

    def catch_up(self):
        now = time.time()
        eventually(lambda: self.runs() and self.metric("last_success_timestamp_seconds") > now)


class BackupCase(unittest.TestCase):
    maxDiff = 4000

    def setUp(self):
        self.directory = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.directory)
        self.processes = []
        self.addCleanup(self.end_processes)
        self.url = str(self.path("backup"))
        self.key_options = []
        self.environment = {}
        self.servers = []

    def run(self, result=None):
        self.result, self.problems = result, len(result.failures + result.errors)
        return super().run(result)

    def end_processes(self):
        for process in self.processes:
            process.kill()
            failed = len(self.result.failures + self.result.errors) > self.problems
            if failed and isinstance(process, Agent):
                print(process.output()[-3000:])
            self.assertNotIn("Sanitizer", process.output())

    def path(self, name):
        return self.directory / name

    def start_cluster(self, count=1, options=(), name="cluster", program=None):
        self.cluster = Cluster(self, name, count, options, program=program)
        self.cluster.tell("up")
        self.servers = self.cluster.servers
        self.environment["ANCHOR_ENDPOINTS"] = self.cluster.tell("endpoints")

    def start_agent(self, *options, interval="50ms", environment=None, program=None):
        variables = self.environment | (environment or {})
        return Agent(self, ["--interval", interval, *options], variables, program)

    def encrypt(self, name="key"):
        self.path(name).write_text(base64.b64encode(os.urandom(32)).decode() + "\n")
        self.key_options = ["--key-file", self.path(name)]

    def use_bucket(self, folder="anchor"):
        """Makes a FailingS3 the target, and returns it."""
        s3 = self.enterContext(FailingS3())
        s3.page, s3.secret = 1000, "secret"
        self.url = f"s3://bucket/{folder}?endpoint={s3.url}"
        self.environment |= {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}
        return s3

    def ctl(self, *arguments, code=0, given=b"", environment=None, program=None):
        done = subprocess.run(
            [program or PROGRAMS / "anchorctl", *map(str, arguments)],
            input=given,
            capture_output=True,
            env=ENVIRONMENT | self.environment | (environment or {}),
            timeout=240,
            check=False,
        )
        done.out = done.stdout.decode(errors="replace")
        done.error = done.stderr.decode(errors="replace")
        if code is not None:
            self.assertEqual(done.returncode, code, f"{arguments}\n{done.out[-999:]}\n{done.error}")
        return done

    def from_backup(self, *arguments, **options):
        return self.ctl(*arguments, "--from", self.url, *self.key_options, **options)

    def json_from_backup(self, *arguments, **options):
        return json.loads(self.from_backup(*arguments, "-o", "json", **options).out)

    def spans(self):
        return self.json_from_backup("backup", "list")["spans"]

    def put(self, key, value, *options):
        given = value if isinstance(value, bytes) else value.encode()
        return int(self.ctl("put", "--timeout", "60s", *options, "--", key, "-", given=given).out)

    def exported(self, *options):
        lines = self.from_backup("export", *options).out.splitlines()
        return {item["key"]: item["value"] for item in map(json.loads, lines)}

    def restore(self, *options, server=None):
        """Returns the description of the restore, and the running server."""
        if not server:
            server = Cluster(self, tempfile.mkdtemp(dir=self.directory), prefix="r").servers[0]
        done = self.from_backup(
            "backup",
            "restore",
            "--dir",
            server.directory,
            "--id",
            server.id,
            "-o",
            "json",
            *options,
            "--advertise",
            server.tell("peer"),
            "--http-advertise",
            server.tell("http"),
        )
        server.cluster.tell("up")
        return json.loads(done.out) | {"error": done.error}, server

    def objects(self, folder):
        """Returns the finished objects of a backup in a directory."""
        paths = Path(self.url).glob(f"*/v?/{folder}/*")
        return sorted(path for path in paths if ".part-" not in path.name)

    def protect(self):
        """Switches access control on. Returns a token that has the `backup` permission."""
        root = self.ctl("user", "add", "root", "--role", "root").out.strip()
        self.environment["ANCHOR_TOKEN"] = root
        self.ctl("role", "set", "saver", "--backup")
        token = self.ctl("user", "add", "saver", "--role", "saver").out.strip()
        self.ctl("auth", "enable", "--insecure-peers")
        return token


def next_second():
    """Waits for the beginning of the next second, and returns it as anchorctl accepts it."""
    second = int(time.time()) + 1
    time.sleep(second + 0.02 - time.time())
    return f"@{second}"
