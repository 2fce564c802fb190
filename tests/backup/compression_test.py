"""Backups of clusters with compressed values, and of raises of the feature level."""

import json
import subprocess
from pathlib import Path

from harness import BackupCase, ask, eventually
from proxy import Proxy

PLAIN_AT_LEVEL_7 = ["--feature-level", "7", "--compression", "off"]
RAISE = ["settings", "feature_level=8", "compression=1"]


def similar(name, lines=40):
    return "".join(f"field-{n * 7919 % 1000}: the same in all\n" for n in range(lines)) + name


class Compressed(BackupCase):
    def compressed_values(self, server=None):
        answer = ask((server or self.servers[0]).port, "GET", "/compression")[1]
        return json.loads(answer)["compressed_values"]

    def train(self):
        """Writes enough for a dictionary, waits until that is in use, and deletes it again."""
        lines = (json.dumps({"key": f"t/{n}", "value": similar(str(n), 500)}) for n in range(100))
        self.ctl("import", "-", given="\n".join(lines).encode())
        eventually(lambda: self.compressed_values() >= 100)
        self.ctl("del", "--prefix", "t/")

    def layouts(self, folder):
        return {path.parents[1].name for path in self.objects(folder)}

    def assert_restores(self, written):
        self.assertEqual(len(self.spans()), 1)
        self.from_backup("backup", "verify")
        for revision, value in written.items():
            self.assertEqual(self.exported("a", "--rev", revision), {"a": value})

    def write(self, written, name):
        written[self.put("a", similar(name))] = similar(name)

    def test_backup_that_spans_the_raise_restores_each_point_and_expires(self):
        self.encrypt()
        self.start_cluster(options=PLAIN_AT_LEVEL_7)
        agent, written = self.start_agent(), {}
        agent.catch_up()
        self.write(written, "before")
        agent.catch_up()
        self.assertEqual(list(Path(self.url).glob("*/v4")), [])
        below = set(self.objects("log") + self.objects("snapshots"))
        self.assertIn("backup agents", self.ctl(*RAISE).error)
        self.write(written, "raised")
        self.train()
        self.write(written, "compressed")
        agent.says("stored a snapshot", 2)
        self.write(written, "last")
        self.assertEqual(agent.stop(), 0)
        self.assertEqual(self.layouts("snapshots"), {"v3", "v4"})
        self.assertEqual(self.layouts("log"), {"v3", "v4"})
        self.assert_restores(written)
        changes = self.json_from_backup("history", "a")["changes"]
        self.assertEqual([change["value"] for change in changes], list(written.values()))
        server = self.restore()[1]
        self.assertEqual([item["value"] for item in server.keys()[1]], [similar("last")])
        self.assertEqual(self.compressed_values(server), 1)
        self.from_backup("revert", "a", "--to", list(written)[2], "--yes")
        self.assertEqual(self.servers[0].keys()[1][0]["value"], similar("compressed"))

        agent = self.start_agent("--keep", "1s")
        eventually(lambda: not any(path.exists() for path in below))
        self.assertEqual(agent.stop(), 0)
        self.assert_restores(dict([written.popitem()]))

    def test_new_agent_continues_where_an_older_one_was_refused(self):
        self.start_cluster(options=PLAIN_AT_LEVEL_7)
        direct = dict(self.environment)
        proxy = Proxy(self, self.servers[0].port)
        proxy.level = "7"
        older, written = self.start_agent(), {}
        self.environment = direct
        older.catch_up()
        self.write(written, "before")
        older.catch_up()
        self.ctl(*RAISE)
        older.says("the cluster's feature level 8")
        self.train()
        self.write(written, "compressed")
        older.stop()
        self.assertEqual(self.exported(), {"a": similar("before")})
        self.write(written, "later")
        agent = self.start_agent()
        agent.says("stored a snapshot")
        self.write(written, "last")
        self.assertEqual(agent.stop(), 0)
        self.assert_restores(written)

    def test_snapshots_and_directories_have_the_same_values_in_every_form(self):
        self.start_cluster()
        self.train()
        self.put("a", similar("a"))
        self.assertEqual(self.compressed_values(), 1)
        wanted = self.ctl("export").out
        self.ctl("snapshot", "save", self.path("stored"))
        self.path("fetched").write_bytes(ask(self.servers[0].port, "GET", "/backup")[1])
        self.ctl("export", "--format", "etcd", "-o", self.path("etcd"))
        self.assertIn(similar("a").encode(), self.path("etcd").read_bytes())
        for name in ("stored", "fetched", "etcd"):
            found = json.loads(self.ctl("snapshot", "inspect", self.path(name), "-o", "json").out)
            self.assertEqual(found["settings"]["feature_level"], 8)
            self.assertEqual(self.ctl("export", "--from", self.path(name)).out, wanted)
            self.ctl("du", "--from", self.path(name))

        self.put("a", similar("a"))
        self.servers[0].tell("kill")
        directory = self.servers[0].directory
        self.assertIn("add_dictionary", self.ctl("log", directory, "--from", 1).out)
        self.ctl("recover", "--keep", directory, "--into", self.path("recovered"), "--yes")
        for source in (directory, self.path("recovered")):
            self.assertEqual(self.ctl("export", "--from", source).out, wanted)

    def test_server_sends_a_snapshot_without_saving_it(self):
        self.start_cluster()
        self.put("a", "1")
        saved = json.loads(self.ctl("snapshot", "save", self.path("saved"), "-o", "json").out)
        files = (self.servers[0].directory / "snapshots").glob("*.snap")
        self.assertNotIn(saved["index"], [int(path.name.split("-")[0]) for path in files])
        self.assertIn('"key":"a"', self.ctl("export", "--from", self.path("saved")).out)

    def test_sample_of_layout_2_opens(self):
        sample = Path(__file__).parent / "layout-2.tar.gz"
        subprocess.run(["tar", "--extract", "--file", sample, "-C", self.directory], check=True)
        for name, key in (("plain", []), ("encrypted", ["--key-file", self.path("sample.key")])):
            self.url, self.key_options = str(self.path(name)), key
            self.from_backup("backup", "verify")
            self.assertEqual(self.exported(), {"a": similar("last")})
            changes = self.json_from_backup("history", "a")["changes"]
            values = [change["value"] for change in changes]
            self.assertEqual(values, [similar(each) for each in ("before", "compressed", "last")])
