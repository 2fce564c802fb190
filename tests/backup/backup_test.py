"""Continuous backups into a directory."""

import os
import shutil
import signal
import subprocess
import time
from pathlib import Path

from harness import BackupCase, ask, eventually, next_second
from proxy import Proxy


class Restore(BackupCase):
    def test_revisions_and_times_restore_what_was_there(self):
        self.start_cluster()
        agent = self.start_agent()
        agent.catch_up()
        first = self.put("a", "1")
        between = next_second()
        self.put("a", "2")
        last = self.put("b", "3")
        agent.catch_up()
        self.assertEqual([span["last_revision"] for span in self.spans()], [last])
        for options, revision, values in (
            ((), last, ["2", "3"]),
            (("--revision", first), first, ["1"]),
            (("--at", between), first, ["1"]),
        ):
            restored, server = self.restore(*options)
            self.assertEqual(restored["restored_revision"], revision)
            self.assertRegex(restored["restored_time"], r"^20\S+Z$")
            self.assertEqual([item["value"] for item in server.keys()[1]], values)
        for option in (("--rev", last + 1), ("--rev", "2001-01-01")):
            self.assertIn("backup list", self.from_backup("export", *option, code=3).error)

    def test_backup_continues_after_a_restore_and_no_revision_is_used_twice(self):
        self.start_cluster()
        agent = self.start_agent()
        agent.catch_up()
        old = self.put("a", "old")
        agent.catch_up()
        lost = self.servers[0]
        lost.tell("kill")
        shutil.rmtree(lost.directory)
        first, _ = self.restore(server=lost)
        used = self.put("a", "new")
        agent.says("backing up cluster", 2)
        agent.catch_up()
        self.assertEqual(len({span["cluster_id"] for span in self.spans()}), 2)
        self.assertEqual(self.exported(), {"a": "new"})
        self.assertEqual(self.exported("--cluster", first["restored_cluster_id"]), {"a": "old"})
        self.assertIn(first["restored_cluster_id"], self.from_backup("history", "a").error)
        folder = Path(self.url) / first["restored_cluster_id"]
        self.assertIn("without it", self.ctl("backup", "run", "--to", folder, code=10).error)
        second, _ = self.restore("--revision", old)
        self.assertEqual(second["revision"], used + 1_000_000_000)

    def test_last_writes_of_a_lost_cluster_are_stored(self):
        self.start_cluster()
        agent = self.start_agent(interval="2s")
        agent.catch_up()
        self.put("a", "1")
        requests = b'route="/backup/log"'

        def answered():
            lines = ask(self.servers[0].port, "GET", "/metrics")[1].splitlines()
            counts = [line for line in lines if b"requests_total" in line and requests in line]
            return sum(float(line.split()[-1]) for line in counts)

        before = answered()
        eventually(lambda: answered() > before + 2)
        self.servers[0].tell("kill")
        eventually(lambda: self.exported() == {"a": "1"})


class Agents(BackupCase):
    def test_right_is_needed_and_its_revocation_ends_the_agent(self):
        self.start_cluster()
        token = self.protect()
        self.ctl("backup", "run", "--to", self.url, code=8, environment={"ANCHOR_TOKEN": ""})
        agent = self.start_agent(environment={"ANCHOR_TOKEN": token})
        agent.catch_up()
        self.ctl("role", "set", "saver", "--monitor")
        self.assertEqual(agent.wait(), 8)
        self.assertIn("valid again", self.restore()[0]["error"])

    def test_one_of_several_works_and_a_paused_one_harms_nothing(self):
        self.start_cluster()
        options = ("--keep", "1s", "--snapshot-every", "200ms")
        first = self.start_agent(*options, interval="200ms")
        first.catch_up()
        second = self.start_agent("--keep", "all", interval="200ms")
        first.says("another agent has taken over")
        eventually(lambda: (first.metric("working"), second.metric("working")) == (0, 1))
        second.kill()
        self.put("a", "1")
        first.says("backing up cluster", 2)
        first.catch_up()

        first.child.send_signal(signal.SIGSTOP)
        second.start()
        for value in range(3):
            self.put("a", f"paused{value}")
            next_second()
        second.catch_up()
        objects = self.objects("log") + self.objects("snapshots")
        before = {path: path.read_bytes() for path in objects}
        first.child.send_signal(signal.SIGCONT)
        first.says("another agent has taken over", 2)
        self.assertEqual(first.stop(), 0)
        marks = [int(path.name) for path in self.objects("kept")]
        for path, content in before.items():
            if int(path.name[:20]) > max(marks, default=0):
                self.assertEqual(path.read_bytes(), content)
        self.from_backup("backup", "verify")
        self.assertEqual(self.exported(), {"a": "paused2"})

    def test_gap_is_reported_and_the_backup_begins_again(self):
        self.start_cluster(options=["--snapshot-bytes", "64KiB"])
        agent = self.start_agent()
        agent.catch_up()
        early = self.put("a", "early")
        self.assertEqual(agent.stop(), 0)
        last_before_gap = self.objects("log")[-1]
        port = self.servers[0].port
        while ask(port, "GET", "/backup/log?from=20", level=8)[0] != 410:
            self.put("filler", "x" * 40_000)
        agent.start()
        agent.says("the backup has a gap")
        agent.catch_up()
        late = self.put("a", "late")
        agent.catch_up()
        self.assertEqual(agent.metric("gaps_total"), 1)
        self.assertEqual([span["last_revision"] for span in self.spans()], [early, late])
        self.from_backup("export", "--rev", early + 1, code=3)
        self.assertIn("lacks the changes", self.from_backup("history", "a", code=1).error)
        self.assertIn("late", self.from_backup("history", "a", "--allow-partial").out)
        self.from_backup("backup", "verify")
        self.assertEqual(agent.stop(), 0)
        last_before_gap.rename(self.path("away"))
        self.assertIn("missing", self.from_backup("backup", "verify", code=10).out)
        self.path("away").rename(last_before_gap)
        for path in self.objects("snapshots")[1:]:
            path.unlink()
        said = self.from_backup("backup", "verify", code=10).out
        self.assertIn(f"revisions after {early} cannot be restored", said)
        member = ["--dir", self.path("refused"), "--id", "a", "--advertise", "127.0.0.1:9001"]
        self.assertIn("has a gap", self.from_backup("backup", "restore", *member, code=1).error)
        refusal = self.from_backup("backup", "restore", *member, "--allow-stale", code=1)
        self.assertIn("--without-access-control", refusal.error)

    def test_retention_keeps_its_window_and_only_touches_its_own_objects(self):
        self.start_cluster()
        foreign = Path(self.url) / f"0123456789abcdef/v1/log/{1:020}-l2-g1-s0-h1-r1-t1.zst"
        foreign.parent.mkdir(parents=True)
        foreign.write_text("of another cluster")
        agent = self.start_agent("--keep", "2s", "--snapshot-every", "300ms")
        agent.catch_up()
        own = self.objects("snapshots")[0].parent
        (own / "notes.txt").write_text("of a person")
        (own / "00000000000000000001-r1-t1.zst.part-7").write_text("of a killed agent")
        written = []
        while agent.output().count("has expired") < 3:
            written.append((time.time(), self.put("a", str(len(written)))))
        self.assertEqual(agent.stop(), 0)
        ended = time.time()
        self.assertTrue(foreign.exists() and (own / "notes.txt").exists())
        self.assertEqual(list(own.glob("*.part-7")), [])
        shutil.rmtree(foreign.parents[2])
        (span,) = self.spans()
        self.assertGreater(span["first_revision"], written[0][1])
        in_window = [revision for at, revision in written if at > ended - 2]
        self.assertLessEqual(span["first_revision"], min(in_window, default=written[-1][1]))
        self.assertEqual(span["last_revision"], written[-1][1])
        self.from_backup("backup", "verify")

    def test_cluster_with_another_history_ends_the_agent(self):
        self.start_cluster()
        server, copy = self.servers[0], self.path("copy")

        def restart(action):
            self.assertEqual(server.tell("stop"), "0")
            action()
            self.cluster.tell("up")

        restart(lambda: shutil.copytree(server.directory, copy))
        agent = self.start_agent()
        agent.catch_up()
        for number in range(3):
            self.put("a", f"lost{number}")
        self.assertEqual(agent.stop(), 0)
        restart(lambda: (shutil.rmtree(server.directory), copy.rename(server.directory)))
        for count in (0, 9):
            for number in range(count):
                self.put("a", f"new{number}")
            self.assertIn("old copies", self.ctl("backup", "run", "--to", self.url, code=10).error)
        self.assertEqual(self.exported(), {"a": "lost2"})

    def test_running_agent_replaces_what_the_target_has_lost(self):
        self.start_cluster()
        agent = self.start_agent(interval="10ms")
        agent.catch_up()
        self.put("a", "1")
        agent.catch_up()
        self.objects("snapshots")[0].unlink()
        agent.says("stored a snapshot", 2)
        self.assertEqual(self.exported(), {"a": "1"})
        Path(self.url).rename(self.path("lost"))
        agent.says("stored a snapshot", 3)
        self.assertEqual(self.exported(), {"a": "1"})

    def test_clusters_that_share_a_url_are_not_confused(self):
        agents = []
        for name in ("production", "staging"):
            self.start_cluster(name=name)
            agents.append((self.start_agent(), dict(self.environment)))
            agents[-1][0].catch_up()
            revision = self.put("a", name)
            self.put("a", "wrong")
        for agent, _ in agents:
            agent.catch_up()
        self.assertIn("--cluster", self.from_backup("export", code=2).error)
        self.environment = agents[0][1]
        self.from_backup("revert", "a", "--to", revision, "--yes")
        self.assertEqual(self.ctl("get", "a").out, "production\n")

    def test_empty_cluster_after_a_loss_does_not_hide_the_lost_one(self):
        self.start_cluster()
        agent = self.start_agent()
        agent.catch_up()
        self.put("permanent", "1")
        self.put("leased", "1", "--lease", self.ctl("lease", "grant", "10m").out.strip())
        self.assertEqual(agent.stop(), 0)
        (span,) = self.spans()
        self.start_cluster(name="empty")
        self.start_agent().catch_up()
        self.assertIn(span["cluster_id"], self.from_backup("export", code=2).error)
        # This lease has the same id as the lost cluster's.
        self.ctl("lease", "grant", "10m")
        plan = self.json_from_backup(
            *("revert", "", "--to", span["last_revision"], "--cluster", span["cluster_id"]),
            *("--yes", "--allow-partial"),
        )
        self.assertEqual([c.get("skipped") for c in plan["changes"]], ["other_cluster", None])

    def test_damaged_snapshot_of_an_idle_cluster_is_replaced_once(self):
        self.start_cluster()
        agent = self.start_agent()
        agent.catch_up()
        self.assertEqual(agent.stop(), 0)
        self.objects("snapshots")[0].write_bytes(b"rot")
        agent = self.start_agent("--keep", "2s")
        agent.says("has expired")
        self.assertEqual(agent.output().count("stored a snapshot"), 1)

    def check_nothing_expires_until_clocks_agree(self, server_ahead_s):
        self.start_cluster()
        port = self.servers[0].port
        proxy = Proxy(self, port)
        proxy.clock_offset = server_ahead_s
        agent = self.start_agent("--keep", "1s", "--snapshot-every", "500ms")

        def write_until(text, count):
            eventually(lambda: ask(port, "PUT", "/kv/a") and agent.output().count(text) >= count)

        agent.says("set its clock")
        write_until("stored a snapshot", 5)
        self.assertNotIn("has expired", agent.output())
        lag = agent.metric("lag_seconds")
        proxy.clock_offset = 0
        write_until("has expired", 1)
        agent.catch_up()
        return lag

    def test_clock_that_is_ahead_lets_nothing_expire(self):
        self.assertGreater(self.check_nothing_expires_until_clocks_agree(-3600), 3000)

    def test_clock_that_is_behind_lets_nothing_expire(self):
        self.check_nothing_expires_until_clocks_agree(3600)

    def test_agent_stops_while_a_server_prepares_a_snapshot(self):
        self.start_cluster()
        proxy = Proxy(self, self.servers[0].port)
        proxy.passes_snapshots.clear()
        agent = self.start_agent()
        self.assertTrue(proxy.snapshot_requested.wait(60))
        self.assertEqual(agent.stop(), 0)


class Verification(BackupCase):
    def fill(self, count=1, options=()):
        """Stores a snapshot, three segments or more, and another snapshot."""
        self.start_cluster(count, options)
        agent = self.start_agent()
        agent.catch_up()
        for value in "123":
            self.put("key", "secret value " * 3 + value)
            agent.catch_up()
        self.assertEqual(agent.stop(), 0)
        agent = self.start_agent("--snapshot-every", "100ms")
        agent.says("stored a snapshot")
        agent.catch_up()
        self.put("key", "last")
        self.assertEqual(agent.stop(), 0)

    def check_each_object_is_named(self):
        self.from_backup("backup", "verify")
        between = self.objects("snapshots")[1:-1]
        for path in self.objects("log") + self.objects("snapshots"):
            content = path.read_bytes()
            flipped = bytearray(content)
            flipped[len(content) // 2] ^= 4
            for damaged in (flipped, content[:-1], content + b"\0", b""):
                path.write_bytes(damaged)
                self.assertIn(path.name, self.from_backup("backup", "verify", code=10).out)
            path.unlink()
            # Nothing needs or names a snapshot that the next one has followed immediately.
            if path not in between:
                self.assertIn("missing", self.from_backup("backup", "verify", code=10).out)
            path.write_bytes(content)

    def test_missing_and_damaged_objects_are_named(self):
        self.fill()
        self.ctl("snapshot", "inspect", self.objects("snapshots")[0])
        for path in Path(self.url).rglob("*"):
            self.assertEqual(path.stat().st_mode & 0o077, 0, path)
        self.check_each_object_is_named()

    def test_encrypted_objects_need_their_key(self):
        self.encrypt()
        self.fill()
        self.check_each_object_is_named()
        for path in self.objects("log"):
            unpacked = subprocess.run(["zstd", "-dc", path], capture_output=True, check=False)
            self.assertNotIn(b"secret value", unpacked.stdout + path.read_bytes())
        key = self.path("key").read_text()
        self.path("key").write_text("\ufeff" + key.strip() + "\r\n", encoding="utf-16-le")
        self.assertEqual(self.exported(), {"key": "last"})
        self.path("key").write_bytes(os.urandom(32))
        self.assertIn("--key-file has the key", self.from_backup("export", code=10).error)
        self.ctl("backup", "run", "--to", self.url, *self.key_options, code=10)
        self.key_options = []
        self.assertIn("is encrypted", self.from_backup("export", code=10).error)
        self.assertTrue(self.spans()[0]["encrypted"])
        self.assertNotIn("damaged", self.from_backup("backup", "verify", code=10).error)
        self.start_cluster(name="next")
        self.assertIn("is encrypted", self.ctl("backup", "run", "--to", self.url, code=10).error)

    def test_restore_avoids_a_damaged_snapshot_and_names_the_way_around_a_damaged_segment(self):
        self.fill()
        self.objects("snapshots")[1].write_bytes(b"rot")
        for path in self.objects("snapshots")[2:]:
            path.write_bytes(b"rot")
        self.assertIn("using an earlier snapshot", self.from_backup("export").error)
        self.assertEqual(self.exported(), {"key": "last"})
        self.objects("log")[-1].write_bytes(b"rot")
        self.assertIn("could be read up to revision", self.from_backup("export", code=10).error)
        self.assertEqual(self.exported("--allow-stale"), {"key": "secret value " * 3 + "3"})

    def test_readers_fail_if_the_end_of_the_log_is_missing(self):
        self.start_cluster()
        self.put("a", "before the backup")
        agent = self.start_agent()
        for value in "12":
            agent.catch_up()
            self.put("a", value)
        self.assertEqual(agent.stop(), 0)
        self.objects("log")[-1].unlink()
        for command in (["export"], ["history", "a"]):
            self.assertIn("is missing", self.from_backup(*command, code=1).error)
            self.assertIn("is missing", self.from_backup(*command, "--allow-stale").error)
        said = self.from_backup("history", "a", "--rev", 1, "--allow-stale", code=1).error
        self.assertIn("lacks the changes before", said)
        self.from_backup("history", "a", "--rev", 500, code=1)

    def test_replay_is_compared_with_the_digests_of_the_cluster(self):
        self.start_cluster(3)
        agent = self.start_agent()
        agent.catch_up()
        self.put("a", "1")
        eventually(lambda: self.json_from_backup("backup", "verify")["clusters"][0]["digests"] > 0)

    def test_later_layout_and_wrong_url_are_refused(self):
        self.assertIn("found no backup", self.from_backup("backup", "verify", code=3).error)
        for url in ("s3:/bucket/x", "s3:bucket", "https:/host/bucket"):
            self.assertIn("s3://BUCKET", self.ctl("backup", "run", "--to", url, code=2).error)
        said = self.from_backup("diff", "--rev", "1m ago..2m ago", code=2).error
        self.assertIn("is later than", said)
        zone = {"TZ": "Europe/Berln"}
        said = self.from_backup("export", "--rev", "9am", code=2, environment=zone).error
        self.assertIn("does not know the time zone", said)
        (Path(self.url) / "0123456789abcdef/v5").mkdir(parents=True)
        self.assertIn("later version", self.from_backup("backup", "list", code=10).error)

    def test_sample_of_layout_1_opens(self):
        self.expect_sample_opens("layout-1.tar.gz", [None, "root"])

    def test_sample_of_layout_3_opens(self):
        self.expect_sample_opens("layout-3.tar.gz", ["root", "root"])

    def expect_sample_opens(self, file, users):
        sample = Path(__file__).parent / file
        subprocess.run(["tar", "--extract", "--file", sample, "-C", self.directory], check=True)
        for name, key in (("plain", []), ("encrypted", ["--key-file", self.path("sample.key")])):
            self.url, self.key_options = str(self.path(name)), key
            self.from_backup("backup", "verify")
            self.assertEqual(self.exported(), {"a": "3"})
            changes = self.json_from_backup("history", "b")["changes"]
            self.assertEqual([change.get("user") for change in changes], users)
