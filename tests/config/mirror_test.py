"""mirror. SEED selects other faults for the seeded test."""

import json
import os
import random
import shutil
import signal
import threading

from config_case import ConfigCase, files_in, write_files
from harness import eventually


class MirrorCase(ConfigCase):
    def setUp(self):
        super().setUp()
        self.out = self.path("out")
        self.current = self.out / "current"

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
        )
        self.assertEqual(
            [path.stat().st_mode & 0o777 for path in paths], [0o640, 0o750, 0o750, 0o750]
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
        lines = "".join(json.dumps({"key": "app/" + key, "value": "v"}) + "\n" for key in bad)
        self.ctl("import", "-", given=lines.encode())
        self.assertEqual(self.once().error.count("left out the key"), len(bad))
        self.assertEqual(files_in(self.current), {"file": b"older", "folder/a": b"older"})
        self.assertFalse(outside.exists())

    def test_deletes_nothing_that_it_did_not_create(self):
        write_files(self.out, {"current/mine": "1", "beside": "2"})
        self.put("app/sub/a", "0")
        self.assertIn("was not made by", self.once(code=10).error)
        self.current.rename(self.out / "moved")
        self.once()
        first = self.current.resolve()
        write_files(first, {"notes": "mine"})
        write_files(self.path("elsewhere"), {"a": "mine"})
        shutil.rmtree(first / "sub")
        (first / "sub").symlink_to(self.path("elsewhere"))
        said = ""
        for value in "123":
            self.put("app/sub/a", value)
            self.age_generations()
            said += self.once().error
        self.assertEqual(said.count("files that the mirror did not create"), 1)
        for path in (first / "notes", self.path("elsewhere/a"), self.out / "beside"):
            self.assertTrue(path.exists(), path)
        self.assertEqual(len(list(first.parent.glob("*.files"))), 2)

    def test_earlier_files_stay_for_a_while(self):
        folders = []
        for value in range(19):
            self.put("app/a", str(value))
            self.once()
            folders.append(self.current.resolve())
        self.assertEqual([folder.exists() for folder in folders], [False] * 2 + [True] * 17)
        self.age_generations()
        self.once()
        self.assertEqual([folder.exists() for folder in folders], [False] * 18 + [True])

    def test_start_mends_edited_files_and_refuses_a_second_mirror(self):
        self.put("app/a", "1")
        self.once()
        (self.current / "a").write_text("2")
        mirror = self.mirror()
        self.await_files(mirror, {"a": b"1"})
        self.assertIn("another 'anchorctl mirror'", self.once(code=10).error)
        shutil.rmtree(self.out)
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
