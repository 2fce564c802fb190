"""What sync and import take from a folder, with the real git."""

import json
import os
import shutil
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from config_case import ConfigCase, write_files
from harness import ENVIRONMENT, ask

POINTER = f"version https://git-lfs.github.com/spec/v1\noid sha256:{'0' * 64}\nsize 5\n"


class FolderCase(ConfigCase):
    def git(self, folder, *words, check=True):
        settings = ("user.name=A", "user.email=a@example.org", "protocol.file.allow=always")
        command = ["git", "-C", folder, *(w for each in settings for w in ("-c", each)), *words]
        subprocess.run(command, check=check, capture_output=True, env=ENVIRONMENT)

    def commit(self, folder, files):
        write_files(folder, files)
        self.git(folder, "init", "-q")
        self.git(folder, "add", "--force", "--", *files)
        self.git(folder, "commit", "-m", "change")

    def each_verb(self, folder, *options, code=0, environment=None):
        """Publishes with sync and with import. Yields the messages and the keys of each."""
        for prefix, words in (
            ("app/", ("sync", folder, "app", "--yes")),
            ("imported/", ("import", folder, "--prefix", "imported/")),
        ):
            done = self.ctl(*words, *options, code=code, environment=environment)
            yield done.error, self.values(prefix)

    def expect_keys(self, folder, keys, *options, **settings):
        for _, values in self.each_verb(folder, *options, **settings):
            self.assertEqual(sorted(values), sorted(keys))


class LeftOut(FolderCase):
    def test_git_ignored_files_and_backups_are_named_and_tracked_files_count(self):
        tracked = {".gitignore": ".env\r\nbuild/\r\n*.log\r\n", "a.bak": "", "build/kept": ""}
        self.commit(self.source, tracked)
        self.commit(self.source / "nested", {".gitignore": "\ufeffown\n"})
        secrets = [".env", "new/deep/.env", "build/out", ":(x*.log", "a~", "#a#", "nested/own"]
        write_files(self.source, dict.fromkeys(secrets + ["new/plain"], "1"))
        (self.source / ".#a").symlink_to("lock of Emacs")
        os.mkfifo(self.source / "pipe.log")
        hook = {"GIT_DIR": "nowhere", "GIT_INDEX_FILE": "nowhere"}
        for said, values in self.each_verb(self.source, environment=hook):
            self.assertEqual(sorted(values), sorted([*tracked, "nested/.gitignore", "new/plain"]))
            for name in (*secrets, ".git", "nested/.git"):
                self.assertIn(name, said)

    def test_rules_above_the_folder_apply_unless_it_is_ignored_itself(self):
        self.commit(self.source, {".gitignore": ".env\nout\n"})
        for name in ("conf", "out/conf"):
            write_files(self.source / name, {".env": "", "a": "", "a~": ""})
        self.path("link").symlink_to(self.source / "conf")
        self.expect_keys(self.path("link"), ["a"])
        self.expect_keys(self.source / "out/conf", [".env", "a"])

    def test_folder_in_no_checkout_needs_no_git(self):
        write_files(self.source, {".gitignore": ".env", ".env": "", "a.swp": ""})
        self.expect_keys(self.source, [".gitignore", ".env"], environment={"PATH": "/nowhere"})

    def test_missing_or_failing_git_writes_nothing_without_the_flag(self):
        self.commit(self.source, {".gitignore": ".env"})
        write_files(self.source, {".env": "", "a~": ""})
        for environment in ({"PATH": "/nowhere"}, {}):
            for said, values in self.each_verb(self.source, "-q", code=10, environment=environment):
                self.assertIn("--all-files", said)
                self.assertEqual(values, {})
            write_files(self.source, {".git/index": "damaged"})
        self.expect_keys(self.source, [".gitignore", ".env", "a~"], "--all-files")

    def test_key_of_such_a_file_stays_and_is_named(self):
        self.commit(self.source, {".gitignore": "private/\n", "b": ""})
        write_files(self.source, {"private/it's": "", "a~": ""})
        names = [".git/config", "a~", "private/it's"]
        for key in (prefix + name for prefix in ("app/", "imported/") for name in names):
            self.put(key, "old")
        self.put("app/private/gone", "has no file")
        for said, values in self.each_verb(self.source, "-q"):
            self.assertEqual(sorted(values), sorted([".gitignore", "b", *names]))
            for line in said.splitlines():
                self.paste(line, "to delete it: ")
        self.expect_keys(self.source, [".gitignore", "b"])

    def test_export_and_import_carry_every_key(self):
        names = [".git/config", "a/.git", "a~", "a~/b", ".#a", "#a#", "a.BAK", ".env", "%exported"]
        for name in names:
            self.put("from/" + name, name)
        self.round_trip(self.path("exported"))

    def test_sync_of_an_export_changes_no_key(self):
        for name in "a.orig", "lang/C#", "plain":
            self.put("app/" + name, name)
        self.ctl("export", "app/", "--format", "dir", "-o", self.path("exported"))
        self.ctl("sync", self.path("exported/app"), "app", "--check")

    def test_export_into_a_checkout_carries_ignored_keys_but_no_later_files(self):
        self.commit(self.source, {".gitignore": ".env\nbuild/\n"})
        for name, value in {".env": "1", "build/a/b": "2", "pointer": POINTER}.items():
            self.put("from/" + name, value)
        self.round_trip(self.source / "keys")
        write_files(self.source / "keys/from", {"build/later": "secret"})
        self.assertIn("0 created", self.ctl("import", self.source / "keys").out)

    def round_trip(self, folder):
        self.ctl("export", "from/", "--format", "dir", "-o", folder)
        self.ctl("import", folder, "--strip", "from/", "--prefix", "to/")
        self.assertEqual(self.values("to/"), self.values("from/"))


class Incomplete(FolderCase):
    def expect_gap(self, folder, name):
        """The folder lacks `name`, which has been published before, and has a new file."""
        write_files(folder, {"new": "1"})
        before = self.values()
        for said, values in self.each_verb(folder, "-q", code=10):
            self.assertRegex(said, f"{name}.*--allow-partial")
            self.assertEqual(values, before)
        for said, values in self.each_verb(folder, "--allow-partial"):
            self.assertIn(name, said)
            self.assertEqual(values, before | {"new": b"1"})

    def publish(self, files):
        self.commit(self.source, files)
        self.expect_keys(self.source, files)

    def test_submodule(self):
        self.commit(self.path("common"), {"tls": "1"})
        self.commit(self.source, {"a": "1"})
        self.git(self.source, "submodule", "add", "../common", "common")
        self.git(self.source, "commit", "-m", "submodule")
        self.expect_keys(self.source, [".gitmodules", "a", "common/tls"])
        clone = self.path("clone")
        self.git(self.directory, "clone", self.source, clone)
        write_files(clone, {"common/stray": ""})
        self.expect_gap(clone, "common")
        (clone / "common/stray").unlink()
        self.ctl("sync", clone, "app", "--check", "--exclude", "common")
        # An archive has no .git.
        shutil.rmtree(clone / ".git")
        self.assertIn("--allow-empty", self.ctl("sync", clone, "app", "--yes", code=2).error)

    def test_untracked_folder_without_content_deletes_nothing(self):
        self.commit(self.source, {"a": "1"})
        self.put("app/volume/b", "1")
        (self.source / "volume").mkdir()
        for files in {}, {"volume/.gitkeep": ""}:
            write_files(self.source, files)
            self.assertIn("--allow-empty", self.sync("--yes", code=2).error)
        self.assertEqual(self.values(), {"volume/b": b"1"})

    def test_sparse_checkout(self):
        self.publish({"here/a": "1", "away/b": "1"})
        self.git(self.source, "sparse-checkout", "set", "--sparse-index", "here")
        self.expect_gap(self.source, "away/b")
        self.ctl("sync", self.source / "here", "app/here", "--check")

    def test_conflict(self):
        self.publish({"both": "1"})
        self.git(self.source, "branch", "other")
        self.commit(self.source, {"both": "2"})
        self.git(self.source, "checkout", "other")
        self.commit(self.source, {"both": "3"})
        self.git(self.source, "merge", "-", check=False)
        self.expect_gap(self.source, "both")

    def test_placeholders_of_filters(self):
        self.publish({"big": "whole"})
        for content in (POINTER, "\ufeff" + POINTER.replace("\n", "\r\n"), "\0GITCRYPT\0x"):
            write_files(self.source, {"big": content})
            self.expect_gap(self.source, "big")

    def test_removed_file_is_a_deletion(self):
        self.publish({"a": "1", "sub/b": "1"})
        (self.source / "sub/b").unlink()
        self.sync("--yes")
        self.assertEqual(self.values(), {"a": b"1"})


class Import(ConfigCase):
    def test_key_without_its_ttl_needs_the_flag(self):
        record = json.dumps({"key": "app/a", "value": "1", "lease": 7}).encode()
        self.assertIn("--allow-partial", self.ctl("import", "-", given=record, code=10).error)
        self.assertEqual(self.values(), {})
        self.ctl("import", "-", "--allow-partial", given=record)
        self.assertEqual(self.values(), {"a": b"1"})

    def test_messages_show_no_values(self):
        for text in ("a,secret\n", "A=secret\n", "value,key\nsecret\n", '{"value":"secret'):
            done = self.ctl("import", "-", given=text.encode(), code=None)
            self.assertNotIn("secret", done.out + done.error)

    def test_keeps_a_write_between_its_comparison_and_its_transaction(self):
        port = self.servers[0].port

        class Relay(BaseHTTPRequestHandler):
            """Lets another client write just after the keys were listed."""

            def do_GET(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, answer = ask(port, self.command, self.path, body or None)
                if self.path.startswith("/kv/?start=app") and not written:
                    written.append(ask(port, "PUT", "/kv/app/a", "theirs"))
                self.send_response(status)
                self.send_header("Content-Length", str(len(answer)))
                self.end_headers()
                self.wfile.write(answer)

            do_POST = do_DELETE = do_GET

            def log_message(self, *_):
                pass

        written = []
        relay = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Relay))
        threading.Thread(target=relay.serve_forever).start()
        self.addCleanup(relay.shutdown)
        endpoint = f"127.0.0.1:{relay.server_port}"
        done = self.ctl("import", "-", "--endpoints", endpoint, given=b"app/a,mine\n", code=4)
        self.assertIn("'app/a'", done.error)
        self.assertEqual(self.values(), {"a": b"theirs"})
