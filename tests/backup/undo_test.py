"""history, diff, revert and export --rev, on a cluster's history and on a backup."""

import base64
import json
import os
import pty
import random
import re
import subprocess

from harness import ENVIRONMENT, PROGRAMS, BackupCase, ask, eventually, next_second


class OnCluster(BackupCase):
    def setUp(self):
        super().setUp()
        self.start_cluster()

    def past(self, *arguments, **options):
        return self.ctl(*arguments, **options)

    def past_json(self, *arguments, **options):
        return json.loads(self.past(*arguments, "-o", "json", **options).out)

    def values(self):
        return {item["key"]: item["value"] for item in self.servers[0].keys()[1]}

    def test_history_shows_each_change_in_order(self):
        self.put("a", "1")
        self.put("ab", "other")
        self.put("a", b"\xff\n")
        self.ctl("del", "a")
        self.put("a", "3")
        changes = self.past_json("history", "a")["changes"]
        self.assertEqual(
            [(c["mod_revision"], c["type"], c.get("value")) for c in changes],
            [(2, "put", "1"), (4, "put", "/wo="), (5, "delete", None), (6, "put", "3")],
        )
        self.assertIn("\\x0a\n5  ", self.past("history", "a").out)
        for arguments, revisions in (
            (("a", "--rev", "3..5"), [2, 4, 5]),
            (("a", "--prefix", "--rev", "2..4"), [3, 4]),
            (("", "--prefix"), [2, 3, 4, 5, 6]),
            (("ab", "--rev", "4.."), [3]),
        ):
            changes = self.past_json("history", *arguments)["changes"]
            self.assertEqual([change["mod_revision"] for change in changes], revisions, arguments)
        self.past("history", "nothing", code=3)

    def test_history_has_the_largest_values_that_need_most_escapes(self):
        for byte in (b"\0", b"\1"):
            self.put("a", byte * (3 << 19), "--large")
        changes = self.past_json("history", "a")["changes"]
        self.assertEqual([len(change["value"]) for change in changes], [3 << 19] * 2)

    def test_diff_and_export_read_earlier_revisions(self):
        for key in ("p/changed", "p/deleted", "p/same"):
            old = self.put(key, "old")
        self.put("p/changed", "new")
        self.put("p/same", "old")
        self.put("p/created", "new")
        self.put("q", "elsewhere")
        self.ctl("del", "p/deleted")
        self.assertEqual(
            self.past("diff", "p/", "--rev", old).out,
            "- p/changed  old\n+ p/changed  new\n+ p/created  new\n- p/deleted  old\n",
        )
        backwards = self.past_json("diff", "--rev", f"{old + 1}..{old}")
        self.assertEqual([c["after"]["value"] for c in backwards["changes"]], ["old"])
        self.assertEqual(self.past("export", "--rev", old).out.count('"old"'), 3)

    def test_revert_writes_new_revisions_and_deletes_only_on_request(self):
        self.put("p/a", "old")
        old = self.put("p/b", "old")
        self.put("p/a", "new")
        self.ctl("del", "p/b")
        last = self.put("p/c", "new")
        self.assertIn("--yes", self.past("revert", "p/", "--to", old, code=2).error)
        self.past("revert", "p/", "--to", old, "--dry-run")
        self.assertEqual(self.servers[0].keys()[0], last)
        self.assertIn("only --delete", self.past("revert", "p/", "--to", old, "--yes").error)
        self.assertEqual(self.values(), {"p/a": "old", "p/b": "old", "p/c": "new"})
        events = self.ctl("watch", "p/", "--prefix", "--rev", last + 1, "--count", 2).out
        self.assertEqual(events, f"{last + 1} put p/a old\n{last + 1} put p/b old\n")
        self.past("revert", "p/", "--to", old, "--yes", "--delete")
        self.assertEqual(self.values(), {"p/a": "old", "p/b": "old"})

    def test_name_selects_key_and_folder_unless_prefix_is_given(self):
        keys = ("web", "web.old", "web/a", "webhooks/a")
        old = [self.put(key, "old") for key in keys][-1]
        for key in keys:
            self.put(key, "new")
        for flags, selected in (((), ["web", "web/a"]), (("--prefix",), list(keys))):
            changes = self.past_json("diff", "web", "--rev", old, *flags)["changes"]
            self.assertEqual([change["key"] for change in changes], selected)
        for flags, selected in (
            (("--exact",), ["web"]),
            ((), ["web", "web/a"]),
            (("--prefix",), list(keys)),
        ):
            self.past("revert", "web", "--to", old, "--yes", *flags)
            self.assertEqual([k for k, v in self.values().items() if v == "old"], selected)
        self.assertIn("--prefix", self.past("revert", "we", "--to", old, "--yes", code=3).error)

    def test_revert_prints_values_into_a_pipe_only_on_request(self):
        old = self.put("a", "old secret")
        self.put("a", "new secret")
        revert = ("revert", "a", "--to", old, "--dry-run")
        self.assertEqual(self.past(*revert).out, "change a\n")
        self.assertNotIn("secret", self.past(*revert, "-o", "json").out)
        for flags in (("--show-values",), ("--lines",), ("--show-values", "-o", "json")):
            self.assertIn("old secret", self.past(*revert, *flags).out)
        done = self.past("revert", "a", "--to", old, "--yes")
        self.assertNotIn("secret", done.out + done.error)

    def test_revert_skips_locks_and_ended_leases(self):
        port = self.servers[0].port
        living, ended = (int(self.ctl("lease", "grant", "10m").out) for _ in range(2))
        self.put("living", "1", "--lease", living)
        self.put("ended", "1", "--lease", ended)
        for lease in (77, -5, 0):
            granted = ask(port, "POST", "/v3/lease/grant", json.dumps({"ID": lease, "TTL": 600}))[1]
            name = base64.b64encode(f"etcd{lease}".encode()).decode()
            request = json.dumps({"name": name, "lease": json.loads(granted)["ID"]})
            self.assertEqual(ask(port, "POST", "/v3/lock/lock", request)[0], 200)
        old = self.servers[0].keys()[0]
        self.ctl("del", "", "--prefix", "--yes")
        self.ctl("lease", "revoke", ended)
        self.assertEqual(ask(port, "POST", "/lock/held?ttl=10m")[0], 200)
        revert = ("revert", "", "--to", old, "--yes", "--delete")
        self.assertRegex(self.past(*revert, code=1).error, "'ended'.*--allow-partial")
        self.assertEqual(self.ctl("count").out, "1\n")
        plan = self.past_json(*revert, "--allow-partial")["changes"]
        self.assertEqual(
            [c.get("skipped") for c in plan], ["lease_ended", "lock", "lock", "lock", None, "lock"]
        )
        keys = self.servers[0].keys()[1]
        self.assertEqual([item["key"][:6] for item in keys], ["living", "lock/h"])
        self.assertEqual(keys[0]["lease"], living)

    def test_revert_is_atomic_or_needs_steps(self):
        lines = "".join(json.dumps({"key": f"p/{i}", "value": "v"}) + "\n" for i in range(2048))
        self.ctl("import", "-", given=lines.encode())
        large = os.urandom(1_300_000)
        old = self.put("p/large", large, "--large")
        self.ctl("del", "p/", "--prefix", "--yes")
        revert = ("revert", "p/", "--to", old, "--yes")
        self.assertIn("--in-steps", self.past(*revert, code=2).error)
        said = self.past(*revert, "--exclude", "large").error
        self.assertIn(f"reverted 2,048 keys at revision {old + 2}", said)
        self.ctl("del", "p/", "--prefix", "--yes")
        self.past(*revert, "--in-steps")
        self.assertEqual(self.ctl("count", "p/").out, "2049\n")
        self.assertEqual(self.ctl("get", "p/large", "-o", "raw").stdout, large)


class OnBackup(OnCluster):
    """The same tests, with --from."""

    def setUp(self):
        super().setUp()
        self.agent = self.start_agent()
        self.agent.catch_up()

    def past(self, *arguments, **options):
        self.agent.catch_up()
        return self.from_backup(*arguments, **options)

    def test_history_names_who_and_when_even_if_the_cluster_keeps_none(self):
        self.ctl("settings", "history_revisions=0")
        self.put("a", "1")
        self.agent.stop()
        self.agent = self.start_agent(environment={"ANCHOR_TOKEN": self.protect()})
        between = next_second()
        self.put("a", "2", "--ttl", "1s")
        eventually(lambda: self.ctl("get", "a", code=None).returncode == 3)
        changes = self.past_json("history", "a")["changes"]
        self.assertEqual(
            [(change["by"], change.get("user")) for change in changes],
            [("anonymous", None), ("user", "root"), ("lease-expiry", None)],
        )
        later = self.past_json("history", "", "--prefix", "--rev", between)["changes"]
        self.assertEqual(later, changes[1:])
        # The printed time of a change is the moment before it.
        self.past("revert", "a", "--exact", "--to", changes[1]["time"], "--yes")
        self.assertEqual(self.ctl("get", "a").out, "1\n")


class AmongManyKeys(BackupCase):
    """Among more than a page of keys, few changes are read from the history."""

    def setUp(self):
        super().setUp()
        self.start_cluster()
        self.port = self.servers[0].port
        lines = "".join(json.dumps({"key": f"p/{i}", "value": "0"}) + "\n" for i in range(3000))
        self.ctl("import", "-", given=lines.encode())

    def state(self):
        revision, items = self.servers[0].keys()
        return revision, {i["key"]: i["value"] for i in items if i["key"] != "p.other"}

    def lists(self):
        metrics = ask(self.port, "GET", "/metrics")[1].decode()
        counts = re.findall(r'^anchor_http_requests_total.*"/kv/".* (\d+)$', metrics, re.M)
        return sum(map(int, counts))

    def diff(self, first, second):
        shown = json.loads(self.ctl("diff", "p", "--rev", f"{first}..{second}", "-o", "json").out)
        return [
            (c["key"], *(c[side] and c[side]["value"] for side in ("before", "after")))
            for c in shown["changes"]
        ]

    def test_diff_and_revert_agree_with_the_lists(self):
        choose = random.Random(1).choice
        states = [self.state()]
        for _ in range(8):
            for _ in range(6):
                key = choose(["p", "p.other", "p/1", "p/2", "p/3", "p/new", "p/2999"])
                ask(self.port, choose(["PUT", "PUT", "DELETE"]), f"/kv/{key}", choose("01"))
            states.append(self.state())
        for _ in range(12):
            (first, old), (second, new) = choose(states), choose(states)
            pairs = [(key, old.get(key), new.get(key)) for key in sorted(old | new)]
            self.assertEqual(self.diff(first, second), [p for p in pairs if p[1] != p[2]])
        for revision, old in states[:3]:
            self.ctl("revert", "p", "--to", revision, "--delete", "--yes")
            self.assertEqual(self.state()[1], old)

    def test_one_change_lists_only_the_first_page(self):
        old = self.state()[0]
        new = self.put("p/2999", "1")
        for arguments, lists in (
            (("diff", "p/", "--rev", old), 2),
            (("revert", "p/", "--to", old, "--dry-run"), 2),
            (("revert", "p/", "--undo", new, "--dry-run"), 2),
        ):
            before = self.lists()
            self.assertIn("p/2999", self.ctl(*arguments).out)
            self.assertEqual(self.lists() - before, lists, arguments)

    def test_few_large_values_are_not_all_listed_either(self):
        old = [self.put(f"large/{i}", os.urandom(1 << 20)) for i in range(12)][-1]
        self.put("large/9", "small")
        before = self.lists()
        self.assertIn("large/9", self.ctl("diff", "large/", "--rev", old).out)
        self.assertEqual(self.lists() - before, 2)

    def test_no_change_is_no_missing_key(self):
        said = self.ctl("revert", "p/", "--to", self.state()[0], "--yes").error
        self.assertEqual(said, "note: there is nothing to write for 'p/'\n")

    def test_many_changes_are_found_by_lists(self):
        old = self.state()[0]
        self.ctl("del", "p/1", "--prefix", "--yes")
        self.assertEqual(len(self.diff(old, old + 1)), 1111)


class Safety(BackupCase):
    def test_revert_does_not_overwrite_a_change_after_its_question(self):
        self.start_cluster()
        self.put("p/a", "x" * 5000 + "old" + "y" * 5000)
        old = self.put("p/b", "old")
        self.put("p/a", "x" * 5000 + "new" + "y" * 5000)
        self.ctl("del", "p/b")
        master, terminal = pty.openpty()
        revert = subprocess.Popen(
            [PROGRAMS / "anchorctl", "revert", "p/", "--to", str(old)], stdin=terminal,
            stdout=terminal, stderr=terminal, env=ENVIRONMENT | self.environment,
        )
        self.addCleanup(revert.kill)
        os.close(terminal)
        shown = b""
        while b"[y/N]" not in shown:
            shown += os.read(master, 1000)
        self.assertRegex(shown, rb"(?s)\.\.\.x+newy+\.\.\..*\.\.\.x+oldy+\.\.\.")
        self.assertLess(len(shown), 2000)
        self.put("p/b", "theirs")
        os.write(master, b"y\n")
        self.assertEqual(revert.wait(60), 4)
        os.close(master)
        self.assertEqual(self.ctl("get", "p/b").out, "theirs\n")
        self.assertIn("new", self.ctl("get", "p/a").out)

    def test_compacted_history_points_to_a_backup(self):
        self.start_cluster(options=["--history-revisions", "2"])
        for value in "12345":
            self.put("a", value)
        self.assertEqual(self.ctl("history", "a").out, "4  put  a  3\n5  put  a  4\n6  put  a  5\n")
        for arguments in (("history", "a", "--rev"), ("diff", "--rev"), ("revert", "a", "--to")):
            self.assertIn("--from URL", self.ctl(*arguments, 2, code=1).error)
            self.assertIn("only a backup knows times", self.ctl(*arguments, "14:30", code=2).error)

    def test_rights_apply_as_for_reads_and_writes(self):
        self.start_cluster()
        old = self.put("app/a", "old")
        self.put("app/a", "new")
        self.protect()
        self.ctl("role", "set", "reader", "--read", "app/")
        reader = {"ANCHOR_TOKEN": self.ctl("user", "add", "anna", "--role", "reader").out.strip()}
        self.ctl("history", "app/", "--prefix", environment=reader)
        self.ctl("history", "ap", "--prefix", code=8, environment=reader)
        self.ctl("diff", "--rev", old, code=8, environment=reader)
        self.ctl("revert", "app/", "--to", old, "--yes", code=8, environment=reader)
        self.assertEqual(self.ctl("get", "app/a").out, "new\n")
