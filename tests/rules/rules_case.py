"""The cluster and the files that the rows of table.py need, and how a row is run."""

import json
import os
import re
import shlex
import signal
import socket
import subprocess
import tempfile
import time
from dataclasses import dataclass

from config_case import files_in, write_files
from harness import ENVIRONMENT, PROGRAMS, BackupCase, Server, ask, eventually
from table import ROWS

# Each value contains this text, and each password the next one.
VALUE = "s3cr3t-value"
PASSWORD = "s3cr3t-password"
STORED = f"stored-{VALUE}"
# The content of a file that no verb may publish.
UNPUBLISHED = "unpublished"
# Some keys begin like others, so that a verb can take too many.
KEYS = "web web/host web/port webhooks/a old/a older/a swap trash/a trashcan imported".split()


@dataclass
class Outcome:
    code: int  # None if the test has stopped the program
    out: str
    error: str

    def __str__(self):
        return f"exit code {self.code}\n{self.out[-999:]}\n{self.error[-1999:]}"


def call(server, method, path, body=None, token=None):
    """Returns the answer to a request that must succeed, parsed if it is JSON."""
    text = json.dumps(body) if isinstance(body, dict) else body
    status, answer = ask(server.port, method, path, text, token)
    assert status == 200, (method, path, status, answer)
    return json.loads(answer) if answer.startswith(b"{") else answer


def fill(server):
    """Writes what the rows refer to. Returns the words for their command lines."""
    names = {"first": 2, "stored": STORED, "value": f"new-{VALUE}"}
    puts = [{"op": "put", "key": key, "value": STORED} for key in KEYS]
    names["before"] = call(server, "POST", "/txn", {"success": puts})["revision"] + 1
    names["lease"] = call(server, "POST", "/lease?ttl=1h")["id"]
    call(server, "PUT", f"/kv/leased?lease={names['lease']}", STORED)
    for key in ("old/a", "older/a"):
        call(server, "PUT", f"/kv/{key}", f"later-{VALUE}")
    names["session"] = call(server, "POST", "/session")["id"]
    call(server, "PUT", "/auth/roles/app", {"read": [{"prefix": "web/"}]})
    for user, role in (("root", "root"), ("anna", "app")):
        names[user] = call(server, "POST", f"/auth/users/{user}", {"roles": [role]})["token"]
    return names


def report_backup(server):
    report = {"target": "s3://bucket/retired", "age_ms": 0, "interval_ms": 3000}
    call(server, "POST", "/backup/report", report)


def cluster_state(server, token=None):
    """Returns all that a verb can change in a cluster, by names such as key:web/port."""

    def get(path):
        return call(server, "GET", path, token=token)

    state = {f"key:{item['key']}": item for item in get("/kv/?prefix=")["kvs"]}
    state |= {f"lease:{item['id']}": item for item in get("/lease")["leases"]}
    state |= {f"user:{item['name']}": item for item in get("/auth/users")["users"]}
    state |= {f"role:{item['name']}": item for item in get("/auth/roles")["roles"]}
    state |= {f"setting:{name}": value for name, value in get("/settings").items()}
    state |= {f"excluded:{item['prefix']}": True for item in get("/compression")["excluded"]}
    for item in get("/quotas")["prefixes"]:
        state[f"quota:{item['prefix']}"] = item["bytes_limit"], item["keys_limit"]
    for item in get("/members")["members"]:
        state[f"member:{item['id']}"] = item["address"], item["learner"]
    # An agent reports its backup when it likes.
    for item in get("/status").get("backups", []):
        if item["target"].startswith("s3:"):
            state[f"backup:{item['target']}"] = True
    state["auth"] = get("/auth")["enabled"]
    state["history"] = ask(server.port, "GET", "/kv/?prefix=&revision=2", token=token)[0]
    return state


def differences(before, after):
    return sorted(name for name in before | after if before.get(name) != after.get(name))


class RulesCase(BackupCase):
    def setUp(self):
        super().setUp()
        self.addCleanup(os.umask, os.umask(0o022))
        self.work, self.temporary = self.path("work"), self.path("temporary")
        self.temporary.mkdir()
        # A port that is bound, but does not listen, stays unused.
        unused = self.enterContext(socket.socket())
        unused.bind(("127.0.0.1", 0))
        self.names = {"unused": f"127.0.0.1:{unused.getsockname()[1]}"}
        self.environment |= {"ANCHOR_ENDPOINTS": self.names["unused"], "TMPDIR": self.temporary}

    def verbs(self, *group):
        """Returns the verbs that the program has."""
        lines = self.ctl("completion", "bash", "--", *group, "").out.splitlines()
        found = set()
        for words in ([*group, line.split("\t")[0]] for line in lines):
            is_group = re.search(r"^Usage: .* VERB$", self.ctl(*words, "--help").out, re.M)
            found |= self.verbs(*words) if is_group else {" ".join(words)}
        return found

    def check_table(self):
        self.assertEqual(self.verbs(), {row.verb for row in ROWS}, "verbs and rows differ")

    def prepare(self, advertised=()):
        """Starts two voters and a learner, which advertise these HTTP addresses, or their own."""
        self.start_cluster()
        first = self.servers[0]
        self.names |= fill(first)
        self.write_inputs()
        for number in 1, 2, 3:
            if number > 1:
                self.cluster.tell("add")
                self.servers.append(Server(self.cluster, number))
            if number == 3:
                eventually(lambda: self.has_learners(False, False))
                peer = self.servers[2].tell("peer")
                self.ctl("member", "add", "node3", peer, "--learner", "--timeout", "60s")
            options = ["--http-advertise", advertised[number - 1]] if advertised else []
            self.cluster.tell("start", number, *options)
            self.cluster.tell("ready")
        eventually(lambda: self.has_learners(False, False, True))
        eventually(lambda: not call(first, "GET", "/clients")["missing"])
        report_backup(first)
        token = self.environment["ANCHOR_TOKEN"] = self.names["root"]
        call(first, "POST", "/auth/enable", {"insecure_peers": True}, token)
        self.names["members"] = self.cluster.tell("endpoints")

    def has_learners(self, *expected):
        """Tells whether the members have settled, and which of them are learners is as expected."""
        answer = call(self.servers[0], "GET", "/members")
        learners = tuple(member["learner"] for member in answer["members"])
        return learners == expected and not answer["change"]

    def write_inputs(self):
        """Writes the files that the rows read. Stops the only server."""
        value = self.names["value"]
        write_files(
            self.work,
            {
                "conf/port": value,
                "conf/host": STORED,
                "conf/port~": UNPUBLISHED,
                "txn.json": json.dumps({"success": [{"op": "put", "key": "swap", "value": value}]}),
                "keys.jsonl": json.dumps({"key": "imported", "value": value}) + "\n",
                "old.password": f"old-{PASSWORD}\n",
                "new.password": f"new-{PASSWORD}\n",
            },
        )
        self.ctl("snapshot", "save", self.work / "saved.snap", "--timeout", "60s")
        self.url = str(self.work / "backup")
        agent = self.start_agent()
        agent.catch_up()
        agent.stop()
        self.servers[0].tell("stop")
        subprocess.run(["cp", "-a", self.servers[0].directory, self.work / "stopped"], check=True)

    def state(self):
        state = cluster_state(self.servers[0], self.names["root"])
        for path in self.work.iterdir():
            state[f"file:{path.name}"] = files_in(path) if path.is_dir() else path.read_bytes()
        return state

    def run_row(self, row, *flags, timeout="60s", environment=None, output=None, patience=None):
        """Runs a row. It is stopped after its text `until`, or after `patience` seconds."""
        words = [word.format(**self.names) for word in shlex.split(row.words)]
        variables = {name: text.format(**self.names) for name, text in row.environment.items()}
        with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as error:

            def printed():
                files = (os.pread(file.fileno(), 1 << 24, 0) for file in (out, error))
                return [data.decode(errors="replace") for data in files]

            child = subprocess.Popen(
                [PROGRAMS / "anchorctl", *row.verb.split(), "--timeout", timeout, *flags, *words],
                stdin=subprocess.DEVNULL,
                stdout=output or out,
                stderr=error,
                cwd=self.work,
                env=ENVIRONMENT | self.environment | (environment or {}) | variables,
            )
            began = time.monotonic()

            def is_done():
                if row.until and row.until in "".join(printed()):
                    return True
                if patience and time.monotonic() > began + patience:
                    return True
                try:
                    return child.wait(0.05) is not None
                except subprocess.TimeoutExpired:
                    return False

            try:
                eventually(is_done)
                code = child.poll()
                child.send_signal(signal.SIGTERM)
                child.wait(60)
            except AssertionError:
                self.fail(f"{row} does not end: {Outcome(None, *printed())}")
            finally:
                child.kill()
                child.wait()
            return Outcome(code, *printed())

    def assert_success(self, row, outcome):
        self.assertEqual(outcome.code, None if row.until else 0, outcome)
