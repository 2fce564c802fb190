"""sync, and the commands that show what a prefix has and had."""

import json
import os
import shlex

from config_case import ConfigCase, files_in, write_files
from harness import ask

SETTINGS = "".join(f"setting_{i}: value number {i}\n" for i in range(40))


class Sync(ConfigCase):
    def test_makes_keys_equal_to_folder_in_one_revision(self):
        self.put("app/same", "1")
        self.put("app/changed", "old secret")
        self.put("app/deleted", "x")
        before = self.put("apple", "beside the prefix")
        write_files(self.source, {"same": "1", "changed": "new secret", "a/b/created": "2"})
        shown = "create app/a/b/created\nchange app/changed\ndelete app/deleted\n"
        self.assertEqual(self.sync("--check", code=4).out, shown)
        self.assertIn("--yes", self.sync(code=2).error)
        self.assertIn(
            "+ app/changed  new secret", self.sync("--check", "--show-values", code=4).out
        )
        self.assertNotIn("secret", self.sync("--check", "-o", "json", code=4).out)
        self.assertEqual(self.revision(), before)

        done = self.sync("--yes")
        summary = f"1 created, 1 changed, 1 deleted at revision {before + 1}\n"
        self.assertEqual(done.out, shown + summary)
        self.assertEqual(self.values(), files_in(self.source))
        self.assertEqual(self.ctl("get", "apple").out, "beside the prefix\n")
        self.sync("--check")
        self.assertFalse(json.loads(self.sync("-o", "json").out)["written"])

        self.ctl(*done.error.split("to undo this: anchorctl ")[1].split(), "--yes")
        self.assertEqual(self.values(), {"same": b"1", "changed": b"old secret", "deleted": b"x"})

    def test_odd_files_reach_a_mirror_unchanged(self):
        files = {
            "crlf.ini": b"a=1\r\nb=2\r\n",
            "empty": b"",
            "bom.txt": b"\xef\xbb\xbfx",
            "binary": bytes(range(256)),
            "with space/50%/%41+&#?.txt": b"1",
            "-rf": b"2",
            "new\nline": b"3",
            "größe/日本": b"4",
            os.fsdecode(b"latin\xe4"): b"5",
            ".hidden/..data": b"6",
            "x" * 254 + "%/y": b"7",
            "app.conf~": b"8",
        }
        write_files(self.source, files)
        (self.source / "no files").mkdir()
        self.assertIn("editor's backups", self.sync("--yes").error)
        self.assertEqual(self.values(), files)
        self.ctl("mirror", "app", self.path("out"), "--once")
        self.assertEqual(files_in(self.path("out/current")), files)
        self.ctl("sync", self.path("out/current"), "app/", "--check")

    def test_leaves_out_git_and_what_is_excluded(self):
        write_files(self.source, {".git/config": "token", "sub/.git": "gitdir", ".gitignore": ""})
        self.assertIn("warning: the files of .git", self.ctl("import", self.source, "-q").error)
        write_files(self.source, {"a.md": "", "x/b.md": "", "notes/old/c": "", "x/notes/old/d": ""})
        self.put("app/.git/config", "imported by mistake")
        self.put("app/gone.md", "stays")
        self.put("app/notes/old/gone", "stays")
        for pattern in (self.source / "notes", "x/**/d", "x/**/d/**", ""):
            self.sync("--yes", "--exclude", pattern, code=2)
        said = self.sync("--yes", "--exclude", "**/*.md", "--exclude", "./notes/old/").error
        self.assertEqual(
            sorted(self.values()), [".gitignore", "gone.md", "notes/old/gone", "x/notes/old/d"]
        )
        self.put("app/new.md", "stays too")
        self.ctl(*shlex.split(said.split("to undo this: anchorctl ")[1]), "--yes")
        self.assertEqual(
            sorted(self.values()), [".git/config", "gone.md", "new.md", "notes/old/gone"]
        )

    def test_refuses_what_cannot_be_a_key(self):
        write_files(self.source, {"a": "1"})
        odd = self.source / "odd"
        for make in (
            lambda: odd.symlink_to("/etc/hostname"),
            lambda: odd.symlink_to("."),
            lambda: odd.symlink_to("nowhere"),
            lambda: os.mkfifo(odd),
            lambda: odd.write_bytes(bytes(1_600_000)),
        ):
            make()
            self.assertIn("'odd'", self.sync("--yes", code=10).error)
            self.sync("--check", "--exclude", "odd", code=4)
            odd.unlink()
        for wrong in (self.path("missing"), self.source / "a"):
            self.assertIn("found no folder", self.ctl("sync", wrong, "app", "--yes", code=10).error)
        self.ctl("sync", self.source, "", "--yes", code=2)
        self.assertEqual(self.revision(), 1)

    def test_keeps_keys_of_leases_and_locks(self):
        self.put("app/alive", "1", "--ttl", "10m")
        self.put("app/taken", "leased", "--ttl", "10m")
        write_files(self.source, {"taken": "file", "a": "1"})
        self.assertIn("'app/taken'", self.sync("--yes", "-q").error)
        self.assertEqual(self.values(), {"a": b"1", "alive": b"1", "taken": b"leased"})
        self.sync("--check", code=4)
        self.assertEqual(ask(self.servers[0].port, "POST", "/lock/job?ttl=10m")[0], 200)
        held = self.values("lock/job/")
        self.ctl("sync", self.source, "lock/job", "--yes")
        self.assertLessEqual(held.items(), self.values("lock/job/").items())

    def test_several_transactions_and_emptying_need_flags(self):
        write_files(self.source, {str(i): "v" for i in range(128)})
        self.assertIn("at revision 2\n", self.sync("--yes").out)
        write_files(self.source, {str(i): "w" for i in range(128)} | {"large": bytes(1_200_000)})
        self.assertIn("--in-steps", self.sync("--yes", code=2).error)
        self.assertEqual(self.revision(), 2)
        self.sync("--yes", "--in-steps")
        self.assertEqual(self.values(), files_in(self.source))
        self.source = self.path("empty")
        write_files(self.source, {".git/HEAD": ""})
        self.assertIn("--allow-empty", self.sync("--yes", "--in-steps", code=2).error)
        self.sync("--yes", "--in-steps", "--allow-empty")
        self.assertEqual(self.values(), {})

    def test_writes_nothing_if_a_shown_key_changes_during_the_question(self):
        self.put("app/a", f"log: info\n{SETTINGS}")
        write_files(self.source, {"a": f"log: debug\n{SETTINGS}", "b": "mine"})
        self.assertIn("  + log: debug\n", self.terminal("sync", self.source, "app").answer("n"))
        self.assertNotIn("mine", self.terminal("sync", self.source, "other", "--yes").finish()[1])
        sync = self.terminal("sync", self.source, "app")
        sync.read_until("[y/N]")
        theirs = self.put("app/b", "theirs")
        os.write(sync.master, b"y\n")
        self.assertEqual(sync.finish()[0], 4)
        self.assertEqual(self.revision(), theirs)


class Lines(ConfigCase):
    def test_terminal_gets_every_changed_line_and_pipe_one_line_for_each_key(self):
        self.put("a", f"log: info\n{SETTINGS}database: old\n")
        self.put("a", f"log: debug\n{SETTINGS}database: new\n")
        lines = (
            "  - log: info\n  + log: debug\n"
            "    setting_0: value number 0\n    setting_1: value number 1\n"
            "  ... 36 unchanged lines\n"
            "    setting_38: value number 38\n    setting_39: value number 39\n"
            "  - database: old\n  + database: new\n"
        )
        self.assertEqual(self.terminal("diff", "--rev", "2").finish(), (0, "~ a\n" + lines))
        self.assertEqual(self.ctl("diff", "--rev", "2", "--lines").out, "~ a\n" + lines)
        self.assertEqual(self.ctl("diff", "--rev", "2").out.count("\n"), 2)
        for arguments in (("a",), ("", "--prefix")):
            shown = self.terminal("history", *arguments).finish()[1]
            self.assertIn("  ... 22 more lines; a pipe gets all\n3  put  a\n" + lines, shown)
        self.assertIn("  - database: new\n", self.terminal("revert", "a", "--to", 2).answer("n"))

    def test_invisible_changes_show(self):
        for value in ("a\r\n\tb\r\n", "a\r\n\tc\r\n", "a\n\tc\n", "a\n\tc", "a \n\tc"):
            self.put("k", value)
        self.assertEqual(
            self.ctl("history", "k", "--lines", "--rev", "2..").out.split("  put  k\n")[2:],
            [
                "    a\n  - \tb\n  + \tc\n4",
                "  - a\\x0d\n  - \tc\\x0d\n  + a\n  + \tc\n5",
                "    a\n  - \tc\n  + \tc  (no line end)\n6",
                "  - a\n  + a\\x20\n    \tc\n",
            ],
        )

    def test_long_line_shows_all_differences_or_says_that_it_does_not(self):
        for word in ("old", "new"):
            self.put("near", "x" * 900 + word + "y" * 900 + word + "z" * 900)
            last = self.put("far", word + "y" * 9000 + word)
        near, far = (self.terminal("diff", key, "--rev", last - 2) for key in ("near", "far"))
        self.assertRegex(near.finish()[1], r"\+ near  \.\.\.x+newy+newz+\.\.\. .* is unchanged\)")
        self.assertRegex(far.finish()[1], r"\+ far  newy+\.\.\. .*with more differences")

    def test_a_wrong_revision_or_a_missing_prefix_flag_gets_a_hint(self):
        self.put("other", "1")
        early = self.revision()
        self.put("app/a", "1")
        hint = "none of these keys existed"
        self.assertIn(hint, self.ctl("revert", "app/", "--to", early, "--yes").error)
        self.assertNotIn(hint, self.ctl("revert", "app/", "--to", early + 1, "--yes").error)
        self.assertIn("add --prefix", self.ctl("get", "app/", code=3).error)

    def test_history_says_when_older_versions_are_gone(self):
        for value in "12345":
            last = self.put("a", value)
        self.assertEqual(self.ctl("history", "a").error, "")
        self.assertEqual(self.ctl("history", "", "--prefix").error, "")
        self.ctl("compact", last)
        self.assertRegex(self.ctl("history", "a").error, "[34] older versions of the key are gone")
        self.put("a", "6")
        self.assertIn("older changes may be gone", self.ctl("history", "", "--prefix").error)


class Folders(ConfigCase):
    def setUp(self):
        super().setUp()
        keys = [f"/registry/pods/{i}" for i in range(1200)] + ["/registry/z", "app/a/1", "app/b/2"]
        keys += [f"many/{i:04}{'/x' * (i % 2)}" for i in range(1500)]
        lines = "".join(json.dumps({"key": key, "value": "v"}) + "\n" for key in keys)
        self.ctl("import", "-", given=lines.encode())

    def test_ls_and_completion_show_one_level(self):
        self.assertEqual(self.ctl("ls", "--folders").out, "/\napp/\nmany/\n")
        shown = self.terminal("ls", "-d", "/registry/").finish()[1]
        self.assertEqual(shown, "/registry/pods/  1,200  keys\n/registry/z\n")
        names = [f"many/{i:04}{'/' * (i % 2)}" for i in range(1500)]
        self.assertEqual(self.ctl("ls", "-d", "many/", "-o", "raw").out.split("\0")[:-1], names)
        self.assertEqual(self.ctl("ls", "-d", "many/", "--limit", 1100).out.split(), names[:1100])
        whole = json.loads(self.ctl("ls", "-d", "many/", "-o", "json").out)
        self.assertEqual(
            (len(whole["kvs"]), len(whole["folders"]), whole["count"]), (750, 750, 1500)
        )
        self.assertEqual(self.ctl("completion", "bash", "--", "get", "/reg").out, "/registry/\t\n")

    def test_user_sees_only_what_it_may_read(self):
        anna = self.user_with("--read", "app/b/", "--read", "many/0001/", "many/0004")
        top = json.loads(self.ctl("ls", "-d", "-o", "json", environment=anna).out)
        folders = [{"prefix": "app/", "count": 1}, {"prefix": "many/", "count": 3}]
        self.assertEqual((top["folders"], top["count"]), (folders, 4))
        page = self.ctl("ls", "-d", "many/", "--limit", 3, "-o", "json", environment=anna)
        self.assertFalse(json.loads(page.out)["more"])
        self.assertEqual(self.ctl("ls", "-d", "app/", environment=anna).out, "app/b/\n")
        self.ctl("ls", "-d", "/registry/", environment=anna, code=8)
        self.ctl("ls", "app/", environment=anna, code=8)
        self.ctl("ls", "-d", environment={"ANCHOR_TOKEN": ""}, code=8)
