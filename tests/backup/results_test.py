"""Exit code 0 means the whole result: anything less is an error that names a flag."""

import json
import os
import signal
import subprocess
import time

from harness import ENVIRONMENT, PROGRAMS, BackupCase, ask, eventually, next_second

STALE, PARTIAL = "--allow-stale", "--allow-partial"


class ResultCase(BackupCase):
    def needs(self, flag, *arguments, code=1, **options):
        """Checks that the command fails without the flag. Returns its result with the flag."""
        self.assertIn(flag, self.ctl("-q", *arguments, code=code, **options).error)
        accepted = self.ctl(*arguments, flag, **options)
        self.assertIn("warning: ", accepted.error)
        return accepted

    def older_file(self, name):
        self.path(name).write_text("older")
        return self.path(name)


class Times(ResultCase):
    def readers(self, moment):
        """Returns a command of each verb that takes a time."""
        member = ["--dir", self.path(f"new{moment}"), "--id", "a", "--advertise", "127.0.0.1:9001"]
        commands = (
            ["export", "--rev", moment],
            ["diff", "--rev", f"1..{moment}"],
            ["history", "a", "--rev", f"..{moment}"],
            ["history", "a", "--rev", f"{moment}.."],
            ["backup", "restore", "--at", moment, *member],
            ["revert", "a", "--to", moment, "--yes"],
        )
        return [[*command, "--from", self.url] for command in commands]

    def test_time_after_the_death_of_the_agent_needs_a_flag(self):
        self.start_cluster()
        agent = self.start_agent()
        agent.catch_up()
        self.put("a", "old")
        next_second()
        self.assertEqual(agent.stop(), 0)
        self.put("a", "right")
        moment = next_second()
        for command in self.readers(moment):
            self.assertEqual(self.ctl("get", "a").out, "right\n")
            self.assertIn("does not reach", self.needs(STALE, *command, "--timeout", "1s").error)
        self.assertEqual(self.ctl("get", "a").out, "old\n")
        self.assertEqual(self.exported("--rev", self.spans()[0]["to"]), {"a": "old"})

    def test_time_in_a_gap_needs_a_flag(self):
        self.start_cluster(options=["--snapshot-bytes", "64KiB"])
        agent = self.start_agent()
        agent.catch_up()
        self.put("a", "old")
        self.assertEqual(agent.stop(), 0)
        self.put("a", "right")
        next_second()
        moment = next_second()
        while ask(self.servers[0].port, "GET", "/backup/log?from=20", level=8)[0] != 410:
            self.put("filler", "x" * 40_000)
        agent.start()
        agent.says("stored a snapshot", 2)
        for command in self.readers(moment):
            self.needs(PARTIAL if f"{moment}.." in command else STALE, *command)
        self.assertEqual(self.exported("--rev", moment, STALE), {"a": "old"})

    def test_idle_cluster_restores_the_present(self):
        self.start_cluster()
        self.put("a", "1")
        self.start_agent(interval="2s").says("stored a snapshot")
        for _ in range(2):
            self.assertEqual(self.exported("--rev", next_second()), {"a": "1"})
        self.assertEqual(self.restore("--at", "now")[1].keys()[1][0]["value"], "1")
        self.from_backup("export", "--rev", f"@{int(time.time()) + 3600}", code=1)

    def test_bucket_restores_the_last_moments_of_an_idle_cluster_that_is_lost(self):
        self.use_bucket()
        self.start_cluster(options=["--feature-level", "6"])
        self.put("a", "1")
        agent = self.start_agent()
        agent.catch_up()
        next_second()
        moment = next_second()
        agent.catch_up()
        self.servers[0].tell("kill")
        self.assertEqual(self.exported("--rev", moment, "--timeout", "30s"), {"a": "1"})


class Snapshots(ResultCase):
    def test_server_without_a_quorum_replaces_no_file(self):
        self.start_cluster(3)
        self.put("a", "1")
        eventually(lambda: self.servers[0].keys()[1])
        for server in self.servers[1:]:
            server.tell("kill")
        eventually(lambda: ask(self.servers[0].port, "GET", "/kv/a")[0] == 503)
        file = self.older_file("saved")
        for command in (["snapshot", "save"], ["export", "--format", "etcd", "-o"]):
            file.write_text("older")
            said = self.ctl(*command, file, "--timeout", "2s", code=5).error
            self.assertIn(STALE, said)
            self.assertEqual(file.read_text(), "older")
            self.ctl(*command, file, "--timeout", "2s", STALE)
            self.assertIn('"key":"a"', self.ctl("export", "--from", file).out)


class Leases(ResultCase):
    def test_key_whose_ttl_is_unknown_needs_a_flag(self):
        self.start_cluster()
        self.protect()
        self.ctl("role", "set", "reader", "--read", "app/")
        reader = {"ANCHOR_TOKEN": self.ctl("user", "add", "anna", "--role", "reader").out.strip()}
        lease = self.ctl("lease", "grant", "1h").out.strip()
        revision = self.put("app/a", "1", "--lease", lease)
        unleased = {"key": "app/a", "value": "1", "lease": 0}
        self.assertEqual(json.loads(self.ctl("export").out)["ttl_ms"], 3_600_000)

        file = self.older_file("keys")
        self.ctl("export", "app/", "-o", file, code=1, environment=reader)
        self.assertEqual(file.read_text(), "older")
        done = self.needs(PARTIAL, "export", "app/", environment=reader)
        self.assertEqual(json.loads(done.out), unleased)
        self.ctl("export", "app/", "--format", "csv", environment=reader)

        self.ctl("lease", "revoke", lease)
        self.ctl("snapshot", "save", file)
        for source in ([], ["--from", file]):
            done = self.needs(PARTIAL, "export", "--rev", revision, *source)
            self.assertEqual(json.loads(done.out), unleased)


class Members(ResultCase):
    def test_events_and_report_name_a_member_that_is_down(self):
        self.start_cluster(3)
        eventually(lambda: self.ctl("report", code=None).returncode == 0)
        self.ctl("events", "--from", 1)
        self.servers[2].tell("kill")
        self.assertIn("node1", self.ctl("events", code=1).out)
        self.assertIn(str(self.servers[2].port), self.needs(PARTIAL, "events").error)
        page, bug = self.older_file("page"), self.older_file("bug")
        self.assertIn("node1", self.ctl("report", "--html", page, code=1).out)
        self.ctl("report", PARTIAL, "--html", page, "--bug-report", self.path("no/bug"), code=10)
        self.assertEqual(page.read_text(), "older")
        said = self.needs(PARTIAL, "report", "--html", page, "--bug-report", bug).error
        self.assertIn("node3 was not reached", said)
        self.assertIn("<html", page.read_text())
        self.ctl("report", bug)

    def purge_while_freezing(self, pid, options):
        """Returns the exit code, the output and the errors of a purge that meets the process."""
        # A purge of little data may be done with that member before the signal arrives.
        for _ in range(20):
            os.kill(pid, signal.SIGCONT)
            purge = subprocess.Popen(
                [PROGRAMS / "anchorctl", "purge", "--compact", *options],
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                text=True,
                env=ENVIRONMENT | self.environment,
            )
            self.addCleanup(purge.kill)
            self.assertIn("purging", purge.stderr.readline())
            os.kill(pid, signal.SIGSTOP)
            out, error = purge.communicate(timeout=200)
            if purge.returncode != 0:
                break
        return purge.returncode, out, error

    def check_purge_passes_frozen_member(self, *options):
        self.start_cluster(3)
        self.put("password", "the-leaked-secret")
        self.ctl("del", "password")
        leader = self.servers[int(self.cluster.tell("leader")) - 1]
        frozen, other = (server for server in self.servers if server is not leader)
        pid = int(frozen.tell("pid"))
        self.addCleanup(os.kill, pid, signal.SIGCONT)
        code, out, error = self.purge_while_freezing(pid, options)
        self.assertEqual(code, 1)
        self.assertIn(f"not purged: {frozen.id}\n", error, out)
        self.assertIn("anchorctl mirror", out)
        for server in (leader, other):
            for path in [*server.directory.glob("raft.*"), *server.directory.glob("*/*.snap")]:
                self.assertNotIn(b"the-leaked-secret", path.read_bytes(), path)

    def test_purge_passes_a_frozen_member(self):
        self.check_purge_passes_frozen_member()

    def test_purge_with_a_timeout_passes_a_frozen_member(self):
        self.check_purge_passes_frozen_member("--timeout", "10s")


class Directories(ResultCase):
    def test_damaged_log_needs_a_flag(self):
        self.start_cluster()
        for key in ("before", "damaged-entry", "later"):
            self.put(key, "1")
        self.servers[0].tell("stop")
        directory = self.servers[0].directory
        database = directory / "raft.db"
        database.write_bytes(database.read_bytes().replace(b"damaged-entry", b"?amaged-entry"))
        self.assertIn("before", self.needs(PARTIAL, "log", directory).out)
        self.ctl("log", directory, "--from", 1, "--limit", 1)
        done = self.needs(STALE, "export", "--from", directory, "--format", "csv", code=10)
        self.assertEqual(done.out.split(), ["key,value", "before,1"])
        self.assertIn(f"--yes {PARTIAL}", self.ctl("recover", directory).out)
        self.needs(PARTIAL, "recover", "--keep", directory, "--yes")

    def test_entries_before_the_log_need_a_flag(self):
        self.start_cluster()
        self.put("a", "1")
        self.ctl("purge")
        self.servers[0].tell("stop")
        self.ctl("log", self.servers[0].directory)
        self.needs(PARTIAL, "log", self.servers[0].directory, "--from", 1)

    def test_recover_keeps_an_older_directory_only_with_a_flag(self):
        self.start_cluster(3)
        self.put("a", "1")
        behind, *others = self.servers
        eventually(lambda: behind.keys()[1])
        behind.tell("stop")
        self.put("b", "2")
        for server in others:
            server.tell("kill")
        command = ["recover", others[0].directory, "--keep", behind.directory, "--yes"]
        self.assertIn(str(others[0].directory), self.needs(PARTIAL, *command).error)
