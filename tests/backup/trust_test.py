"""A backup that looks sound is sound: the right cluster, its age, its rights and its keys."""

import os
import shutil
import struct
import time
from pathlib import Path

from harness import PROGRAMS, BackupCase, ask, eventually
from proxy import Proxy


class Choice(BackupCase):
    def setUp(self):
        super().setUp()
        self.start_cluster(name="stranger")
        self.stranger = self.servers[0]
        self.start_cluster()
        self.real = self.servers[0]
        agent = self.start_agent()
        agent.catch_up()
        self.assertEqual(agent.stop(), 0)

    def start_for(self, *ports):
        endpoints = ",".join(f"127.0.0.1:{port}" for port in ports)
        return self.start_agent(environment={"ANCHOR_ENDPOINTS": endpoints})

    def clusters(self):
        return {span["cluster_id"] for span in self.spans()}

    def test_stranger_is_backed_up_only_while_it_is_alone(self):
        real_id = self.real.status()["cluster_id"]
        agent = self.start_for(self.stranger.port, self.real.port)
        agent.says("serves another cluster")
        self.put("a", "1")
        agent.catch_up()
        self.assertEqual((self.clusters(), self.exported()), ({real_id}, {"a": "1"}))

        self.real.tell("kill")
        agent.says("gets a folder of its own")
        eventually(lambda: len(self.clusters()) == 2)
        self.assertGreater(agent.metric("failures_total"), 0)
        agent.kill()
        agent.start()
        agent.says("gets a folder of its own", 2)
        self.cluster.tell("up")
        self.put("a", "2")
        eventually(lambda: self.exported("--cluster", real_id) == {"a": "2"})

    def test_successor_precedes_the_cluster_that_still_runs(self):
        restored, successor = self.restore()
        agent = self.start_for(self.real.port, self.stranger.port, successor.port)
        agent.says(f"backing up cluster {restored['cluster_id']}")
        self.assertNotIn(self.stranger.status()["cluster_id"], agent.output())

    def test_stranger_that_denies_access_does_not_end_the_agent(self):
        real = dict(self.environment)
        self.environment["ANCHOR_ENDPOINTS"] = f"127.0.0.1:{self.stranger.port}"
        self.protect()
        self.environment = real
        agent = self.start_for(self.stranger.port, self.real.port)
        agent.says("denies access")
        self.put("a", "1")
        agent.catch_up()
        self.assertEqual(self.exported(), {"a": "1"})


class Clocks(BackupCase):
    """The agent shares a wrong clock with the server that it reads from."""

    OPTIONS = ("--keep", "1h", "--snapshot-every", "100ms")

    def begin(self):
        self.start_cluster()
        self.proxy = Proxy(self, self.servers[0].port)
        self.path("clock").touch()
        self.shift(0)
        preloaded = {
            "LD_PRELOAD": str(PROGRAMS / "tests/libtest_clock.so"),
            "TEST_CLOCK_FILE": str(self.path("clock")),
            "ASAN_OPTIONS": "verify_asan_link_order=0:" + os.environ.get("ASAN_OPTIONS", ""),
        }
        self.agent = self.start_agent(*self.OPTIONS, environment=preloaded)
        self.store_snapshots()

    def shift(self, seconds):
        """Writes a TestClockState."""
        self.proxy.clock_offset = seconds
        with self.path("clock").open("r+b") as state:
            state.write(
                struct.pack("4q", 0, 2**63 - 1, 0, seconds and int(time.time()) + seconds)
            )

    def store_snapshots(self):
        """The agent applies --keep after each snapshot."""

        def count():
            return self.agent.runs() and self.agent.output().count("stored a snapshot")

        wanted = count() + 3
        eventually(lambda: ask(self.servers[0].port, "PUT", "/kv/a") and count() >= wanted)
        self.assertNotIn("has expired", self.agent.output())

    def test_jump_deletes_nothing_even_after_a_restart(self):
        self.begin()
        self.shift(86400)
        self.agent.says("clock has jumped")
        self.store_snapshots()
        self.agent.kill()
        self.agent.start()
        self.store_snapshots()
        self.assertIn("a clock jumped", self.from_backup("export", "--rev", "now", code=1).error)

    def test_time_of_the_cluster_protects_from_a_jump_that_no_agent_has_seen(self):
        self.begin()
        self.agent.kill()
        self.shift(86400)
        self.agent.start()
        self.store_snapshots()
        # The newest objects now have wrong names, and no write tells the next agent the time.
        self.agent.catch_up()
        self.agent.kill()
        self.agent.start()
        self.store_snapshots()

    def test_server_that_does_not_tell_its_time_is_refused(self):
        self.start_cluster()
        Proxy(self, self.servers[0].port).passes_time = False
        self.start_agent().says("older than version 0.5.0")

    def test_age_grows_steadily_across_jumps(self):
        self.begin()
        self.servers[0].tell("kill")
        eventually(lambda: self.agent.metric("lag_seconds") > 0.3)
        for seconds in (86400, -86400):
            self.shift(seconds)
            eventually(lambda: 0.3 < self.agent.metric("lag_seconds") < 3600)


class Age(BackupCase):
    def test_readers_say_how_old_the_backup_is(self):
        self.start_cluster()
        # The backup's times follow the clock that is behind.
        Proxy(self, self.servers[0].port).clock_offset = -3 * 86400
        self.put("a", "1")
        agent = self.start_agent()
        agent.says("stored a snapshot")
        self.assertEqual(agent.stop(), 0)
        for command in (["backup", "list"], ["backup", "verify"], ["export"], ["du"]):
            self.assertRegex(self.from_backup(*command).error, "warning: .* is old: .* 2d 23h ago")
        self.assertIn("is old", self.restore()[0]["error"])
        verified = self.json_from_backup("backup", "verify", "--max-age", "1h", code=10)
        self.assertFalse(verified["sound"])
        self.assertGreater(verified["clusters"][0]["age_seconds"], 2 * 86400)
        self.assertEqual(self.from_backup("backup", "verify", "--max-age", "100h").error, "")

        self.environment["ANCHOR_ENDPOINTS"] = self.cluster.tell("endpoints")
        self.start_agent().catch_up()
        eventually(lambda: "note: the backup is complete" in self.from_backup("export").error)
        self.assertIn(" ago", self.from_backup("backup", "verify", "--max-age", "1h").out)

    def test_cluster_learns_of_a_backup_that_works_and_of_one_that_never_has(self):
        self.start_cluster()
        status = self.servers[0].status
        self.start_agent().catch_up()
        before = status()["commit_index"], self.objects("log")
        self.path("file").touch()
        self.url = str(self.path("file/backup"))
        self.start_agent()
        targets = {str(self.path("backup")), self.url}
        eventually(lambda: {each["target"] for each in status().get("backups", [])} == targets)
        self.url = str(self.path("backup"))
        self.assertEqual((status()["commit_index"], self.objects("log")), before)


class Rights(BackupCase):
    def setUp(self):
        super().setUp()
        self.start_cluster()
        self.start_agent().catch_up()
        self.processes[0].kill()

    def restored(self, revision, *options):
        """Returns the restore's warnings, and the status of a read without credentials."""
        agent = self.start_agent()
        agent.catch_up()
        self.assertEqual(agent.stop(), 0)
        restored, server = self.restore("--revision", revision, *options)
        self.assertEqual(restored["restored_revision"], revision)
        return restored["error"], ask(server.port, "GET", "/kv/secret")[0]

    def test_revision_has_the_rights_of_its_last_moment(self):
        early = self.put("secret", "0")
        guarded = self.put("secret", "1")
        self.protect()
        opened = self.put("secret", "2")
        self.ctl("auth", "disable")
        del self.environment["ANCHOR_TOKEN"]
        self.ctl("del", "secret")
        said, status = self.restored(guarded)
        self.assertEqual(status, 401)
        self.assertNotIn("access control is off", said)
        self.assertEqual(self.restored(early)[1], 200)
        said, status = self.restored(opened)
        self.assertEqual(status, 200)
        self.assertIn("was on earlier", said)

    def test_revision_from_before_access_control_needs_a_flag(self):
        early = self.put("secret", "0")
        self.put("secret", "1")
        self.protect()
        self.put("secret", "2")
        said, status = self.restored(early, "--without-access-control")
        self.assertEqual(status, 200)
        self.assertIn("was on later", said)
        found = self.path("refused") / "lost+found" / "remains"
        found.mkdir(parents=True)
        member = ["--dir", self.path("refused"), "--id", "a", "--advertise", "127.0.0.1:9001"]
        refusal = self.from_backup("backup", "restore", "--revision", early, *member, code=1)
        self.assertIn("--without-access-control", refusal.error)
        self.assertEqual(sorted(self.path("refused").rglob("*")), [found.parent, found])

    def test_damage_that_may_hide_access_control_needs_a_flag(self):
        early = self.put("secret", "0")
        self.put("secret", "1")
        self.restored(early)
        self.protect()
        self.restored(self.put("secret", "2"))
        self.objects("log")[-1].write_bytes(b"rot")
        member = ["--dir", self.path("refused"), "--id", "a", "--advertise", "127.0.0.1:9001"]
        refusal = self.from_backup("backup", "restore", "--revision", early, *member, code=1)
        self.assertIn("whether it was on later is unknown", refusal.error)
        self.objects("log")[-1].unlink()
        for point in (["--revision", early], ["--allow-stale"]):
            refusal = self.from_backup("backup", "restore", *point, *member, code=1)
            self.assertIn("the end of the backup's log is missing", refusal.error)
        self.assertFalse(self.path("refused").exists())

    def test_damage_after_the_revision_is_a_warning(self):
        revision = self.put("secret", "1")
        self.assertNotIn("access control", self.restored(revision)[0])
        self.put("secret", "2")
        self.restored(revision)
        self.objects("log")[-1].write_bytes(b"rot")
        restored, server = self.restore("--revision", revision, "--without-access-control")
        self.assertIn("roles and settings from there on are not included", restored["error"])
        self.assertEqual(server.keys()[1][0]["value"], "1")
        self.objects("log")[-1].unlink()
        restored, _ = self.restore("--revision", revision, "--without-access-control")
        self.assertIn("may be missing", restored["error"])


class Keys(BackupCase):
    def test_key_changes_without_a_gap(self):
        self.start_cluster()
        self.encrypt("old")
        old = self.key_options
        agent = self.start_agent()
        agent.catch_up()
        first = self.put("a", "1")
        self.assertEqual(agent.stop(), 0)
        between = self.put("a", "2")
        self.encrypt("new")
        new = self.key_options
        said = self.ctl("backup", "run", "--to", self.url, *new, code=10).error
        self.assertIn("to change the key", said)

        self.key_options = new + old
        agent = self.start_agent()
        agent.says("stored a snapshot")
        self.put("a", "3")
        self.assertEqual(agent.stop(), 0)
        self.key_options = old + new
        self.assertEqual(len(self.spans()), 1)
        self.from_backup("backup", "verify")
        for revision, value in ((first, "1"), (between, "2")):
            self.assertEqual(self.exported("--rev", revision), {"a": value})

        self.key_options = new
        self.assertEqual(self.exported(), {"a": "3"})
        self.assertIn("another key", self.from_backup("export", "--rev", first, code=10).error)
        self.assertNotIn("damaged", self.from_backup("backup", "verify", code=10).error)
        agent = self.start_agent("--keep", "1s", "--snapshot-every", "1s")
        eventually(lambda: self.from_backup("backup", "verify", code=None).returncode == 0)
        self.assertEqual(agent.metric("failures_total"), 0, agent.output())

    def test_plain_object_is_refused_among_encrypted_ones(self):
        self.start_cluster()
        self.encrypt()
        agent = self.start_agent()
        agent.catch_up()
        self.assertEqual(agent.stop(), 0)
        (snapshot,) = self.objects("snapshots")
        shutil.copy(snapshot, snapshot.with_suffix(""))
        self.assertIn("is not encrypted", self.from_backup("export", code=10).error)


class Target(BackupCase):
    def test_agent_notices_objects_that_are_not_what_it_wrote(self):
        self.start_cluster()
        agent = self.start_agent(interval="20ms")
        agent.catch_up()
        os.truncate(self.objects("snapshots")[0], 10)
        self.put("a", "1")
        agent.says("is not what this agent wrote")
        agent.says("stored a snapshot", 2)
        self.assertEqual(self.exported(), {"a": "1"})
        Path(self.url).rename(self.path("lost"))
        agent.says("has lost what this agent wrote")
        agent.says("stored a snapshot", 3)
        self.assertGreaterEqual(agent.metric("failures_total"), 2)

    def test_advice_moves_only_damaged_objects(self):
        self.start_cluster()
        agent = self.start_agent()
        for value in "12":
            agent.catch_up()
            self.put("a", value)
        self.assertEqual(agent.stop(), 0)
        self.objects("snapshots")[0].unlink()
        self.assertNotIn("move", self.from_backup("backup", "verify", code=10).error)
        self.objects("log")[0].write_bytes(b"rot")
        self.assertIn("move only", self.from_backup("backup", "verify", code=10).error)
