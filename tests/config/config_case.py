"""What the tests of this folder share. The servers come from tests/backup/harness.py."""

import base64
import json
import os
import pty
import select
import subprocess

from harness import ENVIRONMENT, PROGRAMS, BackupCase, Process


def write_files(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content if isinstance(content, bytes) else content.encode())


def files_in(folder):
    folder = folder.resolve()
    paths = (path for path in folder.rglob("*") if path.is_file())
    return {str(path.relative_to(folder)): path.read_bytes() for path in paths}


class Terminal:
    """anchorctl at a terminal."""

    def __init__(self, test, arguments, environment):
        self.master, other = pty.openpty()
        self.child = subprocess.Popen(
            [PROGRAMS / "anchorctl", "--no-color", *map(str, arguments)],
            stdin=other,
            stdout=other,
            stderr=other,
            env=ENVIRONMENT | test.environment | environment,
        )
        os.close(other)
        test.addCleanup(os.close, self.master)
        test.addCleanup(self.child.wait)
        test.addCleanup(self.child.kill)

    def read_until(self, end):
        """Returns the output up to this text, or without one until the program ends."""
        shown = b""
        while not end or end.encode() not in shown:
            assert select.select([self.master], [], [], 60)[0], shown
            try:
                shown += os.read(self.master, 65536)
            except OSError:
                assert not end, shown
                break
        return shown.decode().replace("\r\n", "\n")

    def answer(self, text):
        """Waits for a question. Returns the output up to it."""
        shown = self.read_until("[y/N] ")
        os.write(self.master, text.encode() + b"\n")
        return shown

    def finish(self):
        shown = self.read_until(None)
        return self.child.wait(60), shown


class ConfigCase(BackupCase):
    servers_count = 1

    def setUp(self):
        super().setUp()
        self.start_cluster(self.servers_count)
        self.source = self.path("source")
        self.source.mkdir()

    def background(self, *arguments, environment=None):
        variables = self.environment | (environment or {})
        return Process(self, [PROGRAMS / "anchorctl", *arguments], variables)

    def terminal(self, *arguments, environment=None):
        return Terminal(self, arguments, environment or {})

    def sync(self, *options, code=0):
        return self.ctl("sync", self.source, "app", "--timeout", "60s", *options, code=code)

    def paste(self, said, after, more="", code=0):
        """Gives a shell the command that follows the text `after` in a message."""
        command = said.split(after)[1].splitlines()[0]
        path = {"PATH": f"{PROGRAMS}:{os.environ['PATH']}"}
        return self.ctl("-c", f"{command} {more}", program="bash", environment=path, code=code)

    def values(self, prefix="app/"):
        def bytes_of(item, name, encoding):
            return base64.b64decode(item[name]) if encoding in item else item[name].encode()

        items = json.loads(self.ctl("get", prefix, "--prefix", "-o", "json").out)["kvs"]
        names = (os.fsdecode(bytes_of(item, "key", "key_encoding")) for item in items)
        values = (bytes_of(item, "value", "encoding") for item in items)
        return {name[len(prefix) :]: value for name, value in zip(names, values)}

    def revision(self):
        return json.loads(self.ctl("count", "-o", "json").out)["revision"]

    def user_with(self, *rights):
        """Switches access control on. Returns the variables of a user with these rights."""
        self.protect()
        self.ctl("role", "set", "app", *rights)
        return {"ANCHOR_TOKEN": self.ctl("user", "add", "anna", "--role", "app").out.strip()}
