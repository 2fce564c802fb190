"""sync, and the commands that show what a prefix has and had."""

import json
import os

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

        self.paste(done.error, "to undo this: ", "--yes")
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
        }
        write_files(self.source, files)
        (self.source / "no files").mkdir()
        self.sync("--yes")
        self.assertEqual(self.values(), files)
        self.ctl("mirror", "app", self.path("out"), "--once")
        self.assertEqual(files_in(self.path("out/current")), files)
        self.ctl("sync", self.path("out/current"), "app/", "--check")

    def test_leaves_out_what_is_excluded(self):
        write_files(self.source, {"a.md": "", "x/b.md": "", "notes/old/c": "", "x/notes/old/d": ""})
        self.put("app/gone.md", "stays")
        self.put("app/notes/old/gone", "stays")
        for pattern in (self.source / "notes", "x/**/d", "x/**/d/**", ""):
            self.sync("--yes", "--exclude", pattern, code=2)
        said = self.sync("--yes", "--exclude", "**/*.md", "--exclude", "./notes/old/").error
        self.assertEqual(sorted(self.values()), ["gone.md", "notes/old/gone", "x/notes/old/d"])
        self.put("app/new.md", "stays too")
        self.paste(said, "to undo this: ", "--yes")
        self.assertEqual(sorted(self.values()), ["gone.md", "new.md", "notes/old/gone"])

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
        self.assertRegex(self.sync("--yes", "-q", code=1).error, "'app/taken'.*--allow-partial")
        self.assertNotIn("a", self.values())
        self.assertIn("'app/taken'", self.sync("--yes", "-q", "--allow-partial").error)
        self.sync("--yes", code=1)
        self.assertEqual(self.values(), {"a": b"1", "alive": b"1", "taken": b"leased"})
        self.sync("--check", code=4)
        self.assertEqual(ask(self.servers[0].port, "POST", "/lock/job?ttl=10m")[0], 200)
        held = self.values("lock/job/")
        self.ctl("sync", self.source, "lock/job", "--yes", "--allow-partial")
        self.assertLessEqual(held.items(), self.values("lock/job/").items())

    def test_several_transactions_and_emptying_need_flags(self):
        write_files(self.source, {str(i): "v" * 500 for i in range(2048)})
        self.assertIn("at revision 2\n", self.sync("--yes").out)
        for more in ({"0": "w", "large": bytes(1_200_000)}, {str(i): "w" for i in range(2049)}):
            write_files(self.source, more)
            self.assertIn("--in-steps", self.sync("--yes", "-q", code=2).error)
        self.assertEqual(self.revision(), 2)
        self.sync("--yes", "--in-steps")
        self.assertEqual(self.values(), files_in(self.source))
        self.source = self.path("empty")
        write_files(self.source, {".gitkeep": "", "sub/.keep": ""})
        self.assertIn("--allow-empty", self.sync("--yes", "--in-steps", code=2).error)
        self.sync("--yes", "--in-steps", "--allow-empty")
        self.assertEqual(self.values(), files_in(self.source))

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


class Transactions(ConfigCase):
    def test_server_takes_4096_elements_that_fit_into_a_log_entry(self):
        def status(count, key_bytes):
            deletes = [{"op": "delete", "key": str(i).zfill(key_bytes)} for i in range(count)]
            return ask(self.servers[0].port, "POST", "/txn", json.dumps({"success": deletes}))[0]

        self.assertEqual([status(4096, 380), status(4097, 4), status(4096, 480)], [200, 400, 413])


class Undo(ConfigCase):
    def publish(self, files, *options):
        write_files(self.source, files)
        return self.sync("--yes", *options).error

    def test_takes_back_only_its_change(self):
        self.publish({"same": "1", "changed": "1", "deleted": "1"})
        (self.source / "deleted").unlink()
        said = self.publish({"changed": "2", "created": "2"})
        for key in ("app/same", "app/new"):
            self.put(key, "theirs")
        theirs = {"same": b"theirs", "new": b"theirs"}
        undone = self.paste(said, "to undo this: ", "--yes")
        self.assertEqual(self.values(), theirs | {"changed": b"1", "deleted": b"1"})
        self.assertIn("nothing to write", self.paste(said, "to undo this: ", "--yes").error)
        self.paste(undone.error, "to undo this: ", "--yes")
        self.assertEqual(self.values(), theirs | {"changed": b"2", "created": b"2"})

    def test_refuses_keys_that_have_changed_since(self):
        self.publish({"a": "1", "b": "1", "c": "1", "d": "1"})
        (self.source / "c").unlink()
        said = self.publish({"a": "2", "b": "2", "d": "2", "e": "2"})
        self.ctl("del", "app/b")
        for key in ("app/a", "app/c", "app/e"):
            last = self.put(key, "theirs")
        refused = self.paste(said, "to undo this: ", "--yes", code=4).error
        self.assertRegex(refused, "'app/a', 'app/b', 'app/c', 'app/e'.*--allow-partial")
        self.assertEqual(self.revision(), last)
        self.paste(said, "to undo this: ", "--yes --allow-partial")
        self.assertEqual(self.values(), dict.fromkeys("ace", b"theirs") | {"d": b"1"})

    def test_refuses_a_key_that_was_created_and_deleted_since(self):
        self.publish({"a": "1", "b": "1"})
        (self.source / "b").unlink()
        said = self.publish({})
        self.put("app/b", "theirs")
        self.ctl("del", "app/b")
        self.paste(said, "to undo this: ", "--yes", code=4)

    def test_spares_writes_between_its_revisions(self):
        for key in ("app/a", "app/b", "app/c"):
            self.put(key, "old")
        first = self.put("app/a", "mine")
        self.ctl("del", "app/b")
        last = self.put("app/c", "mine")
        self.ctl("revert", "app", "--undo", f"{first},{last}", "--yes")
        self.assertEqual(self.values(), {"a": b"old", "c": b"old"})
        self.ctl("revert", "other", "--undo", first, "--yes", code=3)
        for wrong in ("1", "5-4", "5,5", "x", ""):
            self.ctl("revert", "app", "--undo", wrong, "--yes", code=2)

    def test_compacted_history_deletes_nothing(self):
        self.publish({"a": "1"})
        said = self.publish({"a": "2"})
        self.ctl("compact", self.put("other", "1"))
        self.assertIn("--from URL", self.paste(said, "to undo this: ", "--yes", code=1).error)
        self.assertEqual(self.values(), {"a": b"2"})

    def test_is_quoted_for_a_shell(self):
        write_files(self.source, {"a": "1"})
        for prefix in ("it's $(false) *", "-x", "two\nlines\\'", os.fsdecode(b"\xff")):
            said = self.ctl("sync", "--yes", "--", self.source, prefix).error
            self.paste(
                said.replace("anchorctl ", "anchorctl -q ").replace(" revert ", " revert -y "),
                "to undo this: ",
            )
            self.assertEqual(self.ctl("count").out, "0\n")

    def test_reaches_only_its_cluster_and_shows_no_token(self):
        anna = self.user_with("--read", "app/", "--write", "app/")
        said = self.publish({"a": "1"}, "--token", anna["ANCHOR_TOKEN"])
        self.assertNotIn(anna["ANCHOR_TOKEN"], said)
        first = self.environment
        self.environment = {}
        self.start_cluster(name="other")
        self.put("app/a", "1")
        moved = said.replace(first["ANCHOR_ENDPOINTS"], self.environment["ANCHOR_ENDPOINTS"])
        self.paste(moved, "to undo this: ", "--yes", code=2)
        self.environment |= anna
        self.paste(said, "to undo this: ", "--yes")
        self.environment = first
        self.assertEqual(self.values(), {})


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
