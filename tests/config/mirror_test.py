"""mirror. SEED selects other faults for the seeded test."""

import ctypes
import itertools
import json
import os
import re
import random
import shutil
import signal
import struct
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from config_case import ConfigCase, files_in, write_files
from harness import PROGRAMS, Process, ask, eventually


def files_shown_by(live):
    """Returns the files that a program finds by their names."""
    files = {}
    for path in live.iterdir():
        if re.fullmatch(r"\.\.(data|\d+)", path.name):
            continue
        if path.is_dir():
            files |= {f"{path.name}/{name}": value for name, value in files_in(path).items()}
        elif path.exists():
            files[path.name] = path.read_bytes()
    return files


def has_anywhere(folder, value):
    for place, _, names in os.walk(folder):
        paths = (Path(place, name) for name in names)
        if any(not path.is_symlink() and path.read_bytes() == value for path in paths):
            return True
    return False


class MirrorCase(ConfigCase):
    def setUp(self):
        super().setUp()
        self.out = self.path("out")
        self.current = self.out / "current"
        self.live = self.out / "live"

    def mirror(self, *options, environment=None):
        arguments = ("mirror", "app", self.out, "--settle", "20ms", *options)
        return self.background(*arguments, environment=environment)

    def once(self, *options, **more):
        return self.ctl("mirror", "app", self.out, "--once", *options, **more)

    def age_generations(self):
        for path in self.out.glob(".anchor-mirror/*.files"):
            os.utime(path, (0, 0))

    def await_files(self, mirror, files):
        eventually(lambda: mirror.runs() and files_in(self.current) == files)
        eventually(lambda: files_shown_by(self.live) == files)

    def assert_files(self, files, out=None):
        """Checks both folders, and that `live` has nothing else."""
        out = out or self.out
        self.assertEqual(files_in(out / "current"), files)
        self.assertEqual(files_shown_by(out / "live"), files)
        names = {name.split("/")[0] for name in files}
        own = {"..data", os.readlink(out / "live/..data")}
        self.assertEqual(set(os.listdir(out / "live")), names | own)


class Mirror(MirrorCase):
    def test_writes_present_state_and_then_changes(self):
        self.put("app/a", "1")
        self.put("app/sub/b", "2")
        mirror = self.mirror("--", "sh", "-c", 'echo "ran with $(cat "$ANCHOR_MIRROR_DIR"/a)"')
        mirror.says("ran with 1")
        self.assertEqual(files_in(self.current), {"a": b"1", "sub/b": b"2"})
        self.assertEqual((self.current / "a").stat().st_mode & 0o777, 0o600)
        self.assertEqual(self.out.stat().st_mode & 0o777, 0o700)
        unchanged = (self.current / "sub/b").stat()
        self.put("app/a", "1")
        self.put("app/a", "3")
        mirror.says("ran with 3")
        self.assertEqual((self.current / "sub/b").stat().st_mtime_ns, unchanged.st_mtime_ns)
        self.assertEqual(mirror.output().count("ran with"), 2)
        self.ctl("del", "app/sub/b")
        self.put("app/sub", "now a file")
        self.await_files(mirror, {"a": b"3", "sub": b"now a file"})

    def test_command_runs_once_for_the_changes_during_its_last_run(self):
        self.put("app/a", "0")
        go = self.path("go")
        script = (
            f'echo "ran at $ANCHOR_MIRROR_REVISION"; until [ -e {go} ]; do sleep 0.05; done; false'
        )
        mirror = self.background("mirror", "app", self.out, "--", "sh", "-c", script)
        mirror.says("ran at 2")
        for i in range(10):
            last = self.put(f"app/{i}", "v")
        self.assertEqual(files_in(self.current), {"a": b"0"})
        go.touch()
        mirror.says(f"ran at {last}")
        mirror.says("ended with exit code 1", 2)
        self.assertEqual(mirror.output().count("ran at"), 2)

    def test_mode_applies_whatever_the_umask(self):
        self.put("app/sub/a", "1")
        self.addCleanup(os.umask, os.umask(0o077))
        self.once()
        self.assertIn("chmod g+rx", self.once("--mode", "640").error)
        paths = (
            self.current / "sub/a",
            self.current / "sub",
            self.current,
            self.out / ".anchor-mirror",
            self.live / "sub/a",
            self.live / "sub",
            self.live / "..data",
            self.live,
        )
        self.assertEqual(
            [path.stat().st_mode & 0o777 for path in paths], [0o640, 0o750, 0o750, 0o750] * 2
        )
        for mode in ("4755", "rw", "044", ""):
            self.once("--mode", mode, code=2)

    def test_keeps_last_files_while_prefix_is_empty(self):
        self.once(code=3)
        mirror = self.mirror()
        mirror.says("waiting for keys")
        self.assertFalse(self.current.exists())
        self.put("app/a", "1")
        self.await_files(mirror, {"a": b"1"})
        self.ctl("del", "app/a")
        mirror.says("the last files stay")
        mirror.stop()
        self.assertEqual(files_in(self.current), {"a": b"1"})
        self.once("--allow-empty")
        self.assertEqual(os.listdir(self.current), [])

    def test_no_key_leads_out_of_the_folder(self):
        self.put("app/file", "older")
        self.put("app/folder/a", "older")
        outside = self.path("outside")
        bad = ["../../../outside", f"/{outside}", "a/../b", ".", "", "dir/", "a//b", "zero\0byte"]
        bad += ["x" * 256, "d/" * 1500 + "x", ".git/config", "file/below", "folder"]
        bad += ["..data", "..1/a"]
        lines = "".join(json.dumps({"key": "app/" + key, "value": "v"}) + "\n" for key in bad)
        self.ctl("import", "-", given=lines.encode())
        self.assertEqual(self.once("--allow-partial").error.count("left out the key"), len(bad))
        self.assert_files({"file": b"older", "folder/a": b"older"})
        self.assertFalse(outside.exists())

    def test_once_delivers_no_part_but_a_running_mirror_does(self):
        self.put("app/tls", "old")
        self.once()
        for key in ("tls", "tls/cert", "tls/key"):
            self.put("app/" + key, "new")
        refused = self.once("--quiet", "--", "echo", "ran", code=1)
        for text in ("'app/tls/cert'", "'app/tls/key'", "'app/tls'", "--allow-partial"):
            self.assertIn(text, refused.error)
        self.assertEqual(refused.out, "")
        self.assert_files({"tls": b"old"})
        mirror = self.mirror()
        mirror.says("left out the key 'app/tls/key'")
        self.await_files(mirror, {"tls": b"new"})
        self.ctl("del", "app/tls")
        self.await_files(mirror, {"tls/cert": b"new", "tls/key": b"new"})

    def test_right_to_a_part_of_the_prefix_deletes_no_file(self):
        files = {"public/a": b"1", "secret/b": b"2"}
        for name, value in files.items():
            self.put("app/" + name, value)
        anna = self.user_with("--read", "app/")
        mirror = self.mirror("--allow-empty", environment=anna)
        self.await_files(mirror, files)
        self.ctl("role", "set", "app", "--read", "app/public/")
        self.put("app/public/a", "3")
        self.assertEqual(mirror.wait(), 8)
        self.once("--allow-partial", "--allow-empty", environment=anna, code=8)
        self.assert_files(files)

    def test_failed_once_leaves_no_folder(self):
        self.out = self.path("new/deep/out")
        self.once(code=3)
        self.put("app/a//b", "1")
        self.once(code=1)
        self.servers[0].tell("kill")
        self.once(code=6)
        self.assertFalse(self.path("new").exists())

    def test_bytes_stay_exact(self):
        files = {"a.ini": b"\xef\xbb\xbfa=1\r\nb=2\r\n", "line": b"1\r\n", "..dots": b"\0\xff"}
        for name, value in files.items():
            self.put("app/" + name, value)
        self.once()
        self.assert_files(files)
        files["line"] = b"1\n"
        self.put("app/line", files["line"])
        self.once()
        self.assert_files(files)

    def test_deletes_nothing_that_it_did_not_create(self):
        write_files(self.out, {"current/mine": "1", "beside": "2"})
        self.put("app/sub/a", "0")
        self.assertIn("was not made by", self.once(code=10).error)
        self.current.rename(self.out / "moved")
        self.once()
        first = self.current.resolve()
        write_files(first, {"notes": "mine"})
        write_files(self.live, {"beside": "mine"})
        write_files(self.path("elsewhere"), {"a": "mine"})
        shutil.rmtree(first / "sub")
        (first / "sub").symlink_to(self.path("elsewhere"))
        said = ""
        for value in "123":
            self.put("app/sub/a", value)
            said += self.once().error
        self.assertEqual(said.count("files that the mirror did not create"), 1)
        for path in (first / "notes", self.path("elsewhere/a"), self.out / "beside"):
            self.assertTrue(path.exists(), path)
        self.assertEqual(len(list(first.parent.glob("*.files"))), 1)
        self.put("app/beside", "a key")
        self.assertIn("live/beside was not made by", self.once(code=10).error)
        self.assertEqual(files_shown_by(self.live), {"beside": b"mine", "sub/a": b"3"})

    def test_takes_an_empty_folder_live_but_no_other(self):
        self.put("app/a", "1")
        write_files(self.live, {"mine": "1"})
        self.assertIn("live was not made by", self.once(code=10).error)
        self.assertEqual(os.listdir(self.out), ["live"])
        (self.live / "mine").unlink()
        before = self.live.stat().st_ino
        self.once()
        self.assertEqual(self.live.stat().st_ino, before)
        self.assert_files({"a": b"1"})

    def test_continues_a_folder_of_version_0_5_0(self):
        store = self.out / ".anchor-mirror"
        write_files(store, {"6/a": "secret", "6.files": "a\0", "7/a": "1", "7.files": "a\0"})
        self.current.symlink_to(".anchor-mirror/7")
        self.put("app/a", "1")
        self.once()
        self.assert_files({"a": b"1"})
        self.assertEqual(os.readlink(self.current), ".anchor-mirror/8")
        self.assertFalse(has_anywhere(self.out, b"secret"))

    def test_start_mends_edited_files_and_refuses_a_second_mirror(self):
        files = {"a": b"1", "b": b"2", "c": b"3"}
        for name, value in files.items():
            self.put("app/" + name, value)
        self.once()
        for edit in ("echo x >current/a", "echo x >live/a", "sed -i s/2/x/ live/b", "rm live/c"):
            subprocess.run(edit, shell=True, cwd=self.out, check=True)
            self.once()
            self.assert_files(files)
        mirror = self.mirror()
        mirror.says("3 files at")
        second = self.ctl("mirror", "app", self.out, code=10)
        self.assertIn("another 'anchorctl mirror'", second.error)
        self.out.rename(self.path("moved"))
        self.put("app/a", "3")
        self.assertEqual(mirror.wait(), 10)

    def test_passes_credentials_only_on_request_and_ends_without_permission(self):
        self.put("app/a", "1")
        anna = self.user_with("--read", "app/")
        self.assertNotIn("ANCHOR_TOKEN", self.once("--", "env", environment=anna).out)
        passed = self.once("--pass-credentials", "--", "env", environment=anna).out
        self.assertIn("ANCHOR_TOKEN=" + anna["ANCHOR_TOKEN"], passed)
        self.once("--", "sh", "-c", "exit 42", environment=anna, code=42)
        self.once("--", "no-such-program", environment=anna, code=10)
        mirror = self.mirror(environment=anna)
        mirror.says("1 file at")
        self.ctl("role", "set", "app", "--read", "other/")
        self.put("app/a", "2")
        self.assertEqual(mirror.wait(), 8)
        self.assertEqual(files_in(self.current), {"a": b"1"})

    def test_outlasts_an_outage_and_a_restore_that_reuses_revisions(self):
        self.put("app/a", "saved")
        self.ctl("snapshot", "save", self.path("snapshot"))
        self.put("app/lost", "0")
        last = self.put("app/lost", "1")
        server = self.servers[0]
        mirror = self.mirror()
        self.await_files(mirror, {"a": b"saved", "lost": b"1"})
        server.tell("kill")
        mirror.says("will keep trying")
        self.ctl("mirror", "app", self.path("other"), "--once", code=6)
        self.assertEqual(files_in(self.current), {"a": b"saved", "lost": b"1"})
        mirror.child.send_signal(signal.SIGSTOP)
        shutil.rmtree(server.directory)
        addresses = ("--advertise", server.tell("peer"), "--http-advertise", server.tell("http"))
        place = ("--dir", server.directory, "--id", server.id, *addresses)
        self.ctl("snapshot", "restore", self.path("snapshot"), *place, "--revision-gap", "1")
        self.cluster.tell("up")
        self.assertEqual(self.put("app/new", "2"), last)
        mirror.child.send_signal(signal.SIGCONT)
        self.await_files(mirror, {"a": b"saved", "new": b"2"})


class Watch:
    """An inotify watch for changes of a folder or a file."""

    MOVED_TO, DELETE_SELF = 0x80, 0x400

    def __init__(self, test, path):
        libc = ctypes.CDLL(None)
        self.descriptor, self.events = libc.inotify_init1(os.O_NONBLOCK | os.O_CLOEXEC), []
        test.addCleanup(os.close, self.descriptor)
        assert libc.inotify_add_watch(self.descriptor, bytes(path), 0xFCE) >= 0

    def hears(self, kind, name=""):
        def has_heard():
            data = os.read(self.descriptor, 65536)
            while data:
                _, mask, _, size = struct.unpack_from("iIII", data)
                self.events.append((mask, data[16 : 16 + size].rstrip(b"\0").decode()))
                data = data[16 + size :]
            return any(mask & kind and found == name for mask, found in self.events)

        eventually(has_heard)
        self.events.clear()


class Live(MirrorCase):
    def test_watchers_hear_of_each_change(self):
        self.put("app/a", "0")
        mirror = self.mirror("--", "printenv", "ANCHOR_MIRROR_DIR")
        mirror.says(f"{self.live}\n")
        folder = Watch(self, self.live)
        for value in (b"1", b"2", b"3"):
            file = Watch(self, self.live / "a")
            revision = self.put("app/a", value)
            folder.hears(Watch.MOVED_TO, "..data")
            self.assertEqual((self.live / "a").read_bytes(), value)
            mirror.says(f"at revision {revision}")
            self.assert_files({"a": value})
            # The earlier generation of `current` still exists, and must not keep the file alive.
            file.hears(Watch.DELETE_SELF)
            self.assertTrue(has_anywhere(self.out, str(int(value) - 1).encode()))

    def test_bind_mount_follows_changes_and_restarts(self):
        isolated = ["unshare", "--mount", *(["--map-root-user"] if os.getuid() else [])]
        if subprocess.run([*isolated, "true"], capture_output=True).returncode != 0:
            self.skipTest("this machine allows no mount namespaces")
        self.put("app/a", "1")
        self.once()
        # As in a container, the rest of the mirror's folder is out of sight.
        script = 'mount -o bind,ro "$1/live" "$2" && mount -t tmpfs none "$1" && echo mounted'
        command = ["sh", "-c", script + " && exec sleep 600", "-", self.out, self.source]
        container = Process(self, [*isolated, *command])
        container.says("mounted")
        inside = Path(f"/proc/{container.child.pid}/root{self.source}")
        watch = Watch(self, inside)
        mirror = self.mirror()
        self.put("app/sub/b", "2")
        watch.hears(Watch.MOVED_TO, "..data")
        self.assertEqual((inside / "sub/b").read_bytes(), b"2")
        mirror.stop()
        self.ctl("del", "app/a")
        self.put("app/sub/b", "3")
        self.once()
        watch.hears(Watch.MOVED_TO, "..data")
        self.assertEqual((inside / "sub/b").read_bytes(), b"3")
        self.assertNotIn("a", os.listdir(inside))


class EachStep(MirrorCase):
    """strace lets `mirror --once` fail at each of its calls that change the folder."""

    def sweep(self, calls, fault, check, original=None):
        """Calls `check` with the folder after each fault. Returns the number of faults."""

        def sweep_call(call):
            for step in itertools.count(1):
                out = self.path(f"{call}-{step}/out")
                if original:
                    shutil.copytree(original, out, symlinks=True)
                # Some processors have only renameat2().
                names = "?renameat,renameat2" if call == "renameat" else call
                options = ["-o/dev/null", f"-etrace={names}", f"-einject={names}:{fault % step}"]
                command = [PROGRAMS / "anchorctl", "mirror", "app", out, "--once", "--timeout=60s"]
                leaks = {"LSAN_OPTIONS": "detect_leaks=0"}  # that check needs ptrace(2) itself
                done = self.ctl(*options, *command, program="strace", code=None, environment=leaks)
                if done.returncode == 0:
                    self.assertGreater(step, 1, call)
                    return step - 1
                check(out, done)

        with ThreadPoolExecutor(len(calls)) as threads:
            return sum(threads.map(sweep_call, calls))

    def test_crash_leaves_whole_revisions_and_the_next_start_removes_the_rest(self):
        old = {"same": b"1", "changed": b"secret", "gone/a": b"secret", "kind": b"secret"}
        new = {"same": b"1", "changed": b"2", "added": b"3", "kind/a": b"4"}
        write_files(self.source, old)
        self.sync("--yes")
        self.once()
        shutil.rmtree(self.source)
        write_files(self.source, new)
        self.sync("--yes")

        def check(out, done):
            self.assertEqual(done.returncode, -signal.SIGKILL, done.error)
            self.assertIn(files_in(out / "current"), (old, new))
            self.assertIn(files_shown_by(out / "live"), (old, new))
            for copy in (out / "live").glob("..[0-9]*"):
                self.assertIn(files_in(copy), (old, new))
            for path in out.glob(".anchor-mirror/*.files"):
                os.utime(path, (0, 0))
            self.ctl("mirror", "app", out, "--once", "--timeout=60s")
            self.assert_files(new, out)
            number = (out / "current").resolve().name
            left = set(os.listdir(out / ".anchor-mirror"))
            self.assertEqual(left, {"lock", number, f"{number}.files"}, out)

        calls = ("mkdirat", "fchmod", "linkat", "symlinkat", "renameat", "unlinkat", "pwrite64")
        self.assertGreater(self.sweep(calls, "signal=KILL:when=%d", check, self.out), 40)

    def test_full_disk_leaves_no_folder_without_files(self):
        self.put("app/sub/a", "1")

        def check(out, done):
            self.assertEqual(done.returncode, 10, done.error)
            if out.parent.exists():
                self.assertEqual(files_shown_by(out / "live"), {"sub/a": b"1"}, out)

        calls = ("mkdirat", "fchmod", "symlinkat", "renameat", "pwrite64")
        self.sweep(calls, "error=ENOSPC:when=%d+", check)


class Beside(MirrorCase):
    """--once beside a running mirror."""

    def test_command_of_the_running_mirror_may_use_once(self):
        self.put("app/a", "1")
        program = PROGRAMS / "anchorctl"
        script = (
            f'echo "ran with $(cat {self.live}/a)"; {program} put app/a 2 --if-rev 2;'
            f' {program} mirror app {self.out} --once && echo "once gave $(cat {self.live}/a)"'
        )
        mirror = self.mirror("--mode", "644", "--", "sh", "-c", script)
        mirror.says("once gave 2", 2)
        self.assertEqual(mirror.output().count("ran with 2"), 1)
        self.assertNotIn("once gave 1", mirror.output())
        self.once()
        self.assertEqual((self.live / "a").stat().st_mode & 0o777, 0o644)

    def test_refuses_another_prefix_or_mode(self):
        self.put("app/a", "1")
        self.put("other/a", "2")
        mirror = self.mirror()
        self.await_files(mirror, {"a": b"1"})
        self.assertIn("'app/'", self.ctl("mirror", "other", self.out, "--once", code=10).error)
        self.assertIn("--mode 600", self.once("--mode", "644", code=10).error)
        self.assert_files({"a": b"1"})
        mirror.stop()
        self.ctl("mirror", "other", self.out, "--once")
        self.assert_files({"a": b"2"})

    def test_mirror_that_is_cut_off_does_not_put_back_its_older_state(self):
        self.put("app/a", "0")
        go = self.path("go")
        script = f'echo "ran with $(cat {self.live}/a)"; until [ -e {go} ]; do sleep 0.05; done'
        mirror = self.mirror("--", "sh", "-c", script)
        mirror.says("ran with 0")
        # The mirror receives this change while its command runs, and misses the next one.
        self.put("app/a", "1")
        self.once()
        mirror.child.send_signal(signal.SIGSTOP)
        self.servers[0].tell("kill")
        self.cluster.tell("up")
        self.put("app/a", "2")
        self.once()
        self.servers[0].tell("kill")
        mirror.child.send_signal(signal.SIGCONT)
        go.touch()
        mirror.says("will try again")
        self.assert_files({"a": b"2"})
        self.cluster.tell("up")
        mirror.says("ran with 2")
        self.assertNotIn("ran with 1", mirror.output())

    def test_files_never_go_back_under_steady_writes(self):
        self.put("app/a", "0")
        mirror = self.background("mirror", "app", self.out, "--settle", "0s")
        self.await_files(mirror, {"a": b"0"})
        writer = Writer(self, lambda number: {"app/a": str(number)})
        seen = []

        def repeat_once(_):
            acknowledged = writer.count
            self.once("--timeout", "60s")
            self.assertGreaterEqual(int((self.current / "a").read_text()), acknowledged)

        with ThreadPoolExecutor(3) as threads:
            runs = [threads.submit(repeat_once, each) for each in range(30)]
            while not writer.ends.wait(0.002) and not all(run.done() for run in runs):
                seen.append(int((self.current / "a").read_text()))
        for run in runs:
            run.result()
        self.assertEqual(seen, sorted(seen))
        self.await_files(mirror, {"a": str(writer.end()).encode()})


class EarlierFiles(MirrorCase):
    def replace_secret(self, *options):
        self.put("app/a", "1")
        self.put("app/password", "secret")
        mirror = self.mirror(*options)
        mirror.says("2 files at")
        self.ctl("del", "app/password")
        mirror.says("1 file at")
        self.assertTrue(has_anywhere(self.out, b"secret"))
        self.assertFalse(has_anywhere(self.live, b"secret"))
        return mirror

    def test_at_most_sixteen_stay(self):
        mirror, folders = self.mirror(), []
        for value in range(19):
            self.put("app/a", str(value))
            self.await_files(mirror, {"a": str(value).encode()})
            folders.append(self.current.resolve())
        eventually(lambda: not any(folder.exists() for folder in folders[:2]))
        self.assertTrue(folders[-2].exists())

    def test_go_while_the_command_hangs_and_the_cluster_is_away(self):
        self.replace_secret("--", "sh", "-c", f"[ -e {self.live}/password ] || sleep 600")
        self.servers[0].tell("kill")
        self.age_generations()
        eventually(lambda: not has_anywhere(self.out, b"secret"), 30)
        self.assert_files({"a": b"1"})

    def test_go_when_the_mirror_is_stopped(self):
        self.replace_secret().stop()
        self.assertFalse(has_anywhere(self.out, b"secret"))
        self.assert_files({"a": b"1"})

    def test_go_before_once_exits(self):
        self.put("app/a", "secret")
        self.once()
        self.put("app/a", "1")
        self.once()
        self.assertFalse(has_anywhere(self.out, b"secret"))


class Writer(threading.Thread):
    """Commits one transaction after another. `values` takes its number, and returns its keys."""

    def __init__(self, test, values):
        super().__init__(daemon=True)
        self.port, self.token = test.servers[0].port, test.environment.get("ANCHOR_TOKEN")
        self.values, self.count, self.ends = values, 0, threading.Event()
        test.addCleanup(self.end)
        self.start()
        eventually(lambda: self.count > 0)

    def run(self):
        while not self.ends.wait(0.001):
            values = self.values(self.count + 1).items()
            puts = [{"op": "put", "key": key, "value": value} for key, value in values]
            status, _ = ask(self.port, "POST", "/txn", json.dumps({"success": puts}), self.token)
            self.count += status == 200

    def end(self):
        """Returns the number of the last transaction."""
        self.ends.set()
        self.join()
        return self.count


class NoHistory(MirrorCase):
    """Lists of many pages, while each write ends the revision before it."""

    def fill(self, names, value="v"):
        lines = "".join(json.dumps({"key": "app/" + name, "value": value}) + "\n" for name in names)
        self.ctl("import", "-", "--timeout", "60s", given=lines.encode())

    def test_all_readers_get_one_revision(self):
        self.fill(f"k{number:04}" for number in range(5000))
        self.ctl("settings", "history_revisions=0")
        anna = self.user_with("--read", "app/")
        writer = Writer(self, lambda number: {"app/a": str(number), "app/z": str(number)})

        def check(values):
            self.assertEqual(len(values), 5002)
            self.assertEqual(values["a"], values["z"])

        check(self.values())
        lines = self.ctl("export", "app/", environment=anna).out.splitlines()
        check({item["key"][4:]: item["value"] for item in map(json.loads, lines)})
        lines = self.ctl("run", "--env", "app/", "--", "env", environment=anna).out.splitlines()
        check(dict(line[4:].lower().split("=") for line in lines if line.startswith("APP_")))
        self.once(environment=anna)
        check(files_in(self.current))
        self.ctl("sync", self.current.resolve(), "app/", "--check", "--exclude", "[az]")
        mirror = self.mirror(environment=anna)
        mirror.says("5,002 files at", 2)
        last = str(writer.end()).encode()
        eventually(lambda: (self.live / "z").read_bytes() == last)
        check(files_in(self.current))

    def test_lists_are_the_same_as_with_a_history(self):
        self.fill(f"k{number:04}" + "/x" * (number % 2) for number in range(2500))
        self.fill(["k0999/y", "k1999/y", "k2001/y"], "")
        lease = self.ctl("lease", "grant", "1h").out.strip()
        self.put("app/leased", b"\xff\0", "--lease", lease)
        for key in (b"app/\xff", b"app/\xfe/a", b"app0", b"\xff\xff"):
            self.put(os.fsdecode(key), "odd")
        queries = [
            ("get", "app/", "--prefix"),
            ("get", "app/", "--prefix", "--limit", "2000"),
            ("ls", "app/", "--limit", "1500"),
            ("ls", "app/", "--folders"),
            ("ls", "app/", "--folders", "--limit", "2000"),
            ("ls",),
        ]

        def listed(query):
            done = self.ctl(*query, "-o", "json", "--debug")
            fields = json.loads(done.out) | {"revision": 0, "cursor": ""}
            fields["kvs"] = [item for item in fields["kvs"] if item["key"] != "other"]
            return fields, "/v3/kv/range" in done.error

        self.put("other", "0")
        expected = [listed(query)[0] for query in queries]
        self.ctl("settings", "history_revisions=0")
        Writer(self, lambda number: {"other": str(number)})
        for query, fields in zip(queries, expected):
            found = eventually(lambda q=query: (result := listed(q))[1] and result[0])
            self.assertEqual(found, fields, query)
        self.ctl("get", "app/", "--prefix", "--rev", "2", code=1)


class Reader(threading.Thread):
    """Reads all files again and again, as a service does: it follows the link once each time."""

    def __init__(self, link):
        super().__init__(daemon=True)
        self.link, self.ends, self.seen = link, threading.Event(), []
        self.start()

    def run(self):
        while not self.ends.wait(0.005):
            folder = os.path.realpath(self.link)
            try:
                contents = {}
                for name in os.listdir(folder):
                    with open(f"{folder}/{name}", "rb") as file:
                        contents[name] = file.read()
            except FileNotFoundError:
                continue
            # A generation that is no longer current may be deleted while it is read.
            is_current = os.path.realpath(self.link) == folder
            if (is_current or len(contents) == 100) and self.seen[-1:] != [contents]:
                self.seen.append(contents)


class Faults(MirrorCase):
    servers_count = 3

    def generation(self, number):
        """Returns 100 files, of which ten have other names than in the previous generation."""
        names = [f"f{i}" for i in range(90)] + [f"g{number % 3}-{i}" for i in range(10)]
        return {name: f"{number} {name} ".encode() * 50 for name in names}

    def test_reader_never_sees_two_generations_mixed(self):
        seed = int(os.environ.get("SEED", "1"))
        chance = random.Random(seed)
        faults = ["leader", "server", "compact", "behind", "mirror"] * 2 + ["none"] * 10
        chance.shuffle(faults)
        mirror = self.background("mirror", "app", self.out, "--settle", "0s")
        reader = Reader(self.current)
        self.addCleanup(reader.ends.set)
        for number, fault in enumerate(faults):
            victim = self.cluster.tell("leader") if fault == "leader" else chance.randint(1, 3)
            shutil.rmtree(self.source)
            write_files(self.source, self.generation(number))
            if fault == "behind":
                mirror.child.send_signal(signal.SIGSTOP)
            sync = self.background("sync", self.source, "app", "--yes", "--timeout", "60s")
            threading.Event().wait(chance.uniform(0, 0.05))
            if fault in ("leader", "server", "behind"):
                self.cluster.tell("kill", victim)
            self.assertEqual(sync.wait(), 0, sync.output()[-500:])
            if fault in ("compact", "behind"):
                self.ctl("compact", self.put("other", "x"), "--timeout", "60s")
            if fault == "mirror":
                threading.Event().wait(chance.uniform(0, 0.05))
                mirror.kill()
                mirror.start()
            mirror.child.send_signal(signal.SIGCONT)
            if fault != "none" or number == len(faults) - 1:
                eventually(
                    lambda n=number: mirror.runs() and reader.seen[-1:] == [self.generation(n)]
                )
                self.cluster.tell("up")
        numbers = [int(next(iter(files.values()), b"-1").split()[0]) for files in reader.seen]
        for number, files in zip(numbers, reader.seen):
            self.assertTrue(files == self.generation(number), f"seed {seed}, generation {number}")
        self.assertEqual(numbers, sorted(numbers))
        eventually(lambda: len(list(self.out.glob(".anchor-mirror/*.files"))) <= 17)
