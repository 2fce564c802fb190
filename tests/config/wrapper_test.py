"""The commands of run, lock, watch and mirror do not notice anchorctl."""

import contextlib
import fcntl
import itertools
import json
import os
import pty
import re
import shlex
import signal
import subprocess
import sys
import termios
from pathlib import Path
from signal import SIGCHLD, SIGCONT, SIGHUP, SIGINT, SIGKILL, SIGPIPE, SIGQUIT, SIGTERM, SIGTSTP

from config_case import ConfigCase
from harness import ENVIRONMENT, PROGRAMS, eventually

# The words before "--". {} is a name that is new for each process.
VERBS = {
    "lock": ["lock", "{}"],
    "mirror": ["mirror", "app", "{}"],
    "run": ["run", "--env", "app"],
    "watch": ["watch", "app/a", "--rev", "1"],
}
CONTAINER = ["unshare", "--map-root-user", "--pid", "--fork", "--mount-proc", "--kill-child"]

# anchorctl keeps the order of signals. So when this one has arrived, a duplicate would have too.
MARK = signal.SIGRTMAX - 1
# The command and its child each write the signals that they get to a file. The command ends when
# it gets SIGRTMAX.
PROBE = """
import os, signal, sys
name, mode = sys.argv[1:]
signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
if mode == "own group":
    os.setpgid(0, 0)
is_child = os.fork() == 0
with open(name + (".child" if is_child else ".command"), "w", buffering=1) as log:
    print("up", file=log)
    while (number := signal.sigwait(signal.valid_signals())) != signal.SIGRTMAX:
        print(int(number), file=log)
os._exit(7)
"""


def family(pid):
    """Returns the process and its descendants, parents first."""
    children = Path(f"/proc/{pid}/task").glob("*/children")
    return [
        pid,
        *(each for f in children for c in f.read_text().split() for each in family(int(c))),
    ]


def state_of(pid):
    """Returns "T" if the process is stopped, "Z" for a zombie, and "" if it does not exist."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0]
    return ""


def has_ended(pid):
    return state_of(pid) in ("", "Z")


def usual_signals():
    for number in signal.valid_signals() - {SIGKILL, signal.SIGSTOP}:
        signal.signal(number, signal.SIG_DFL)


def to_unit(pid, number):
    """Sends a signal as systemd does: to the main process, and then to each of the others."""
    for each in family(pid):
        with contextlib.suppress(ProcessLookupError):
            os.kill(each, number)


def kill_session(leader):
    """Kills the processes that have outlived the leader of their session, such as a shell."""
    for entry in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(ProcessLookupError):
            if os.getsid(int(entry.name)) == leader:
                os.kill(int(entry.name), SIGKILL)


class Probe:
    def __init__(self, name, mode="usual"):
        self.name = name
        self.command = [sys.executable, "-S", "-c", PROBE, str(name), mode]
        self.taken = {"command": 1, "child": 1}

    def lines(self, who):
        return Path(f"{self.name}.{who}").read_text().splitlines()

    def await_start(self):
        eventually(lambda: self.lines("command") and self.lines("child"))

    def await_signal(self, number, who="command"):
        eventually(lambda: str(int(number)) in self.lines(who)[self.taken[who] :])

    def take(self, who):
        lines = self.lines(who)
        new, self.taken[who] = lines[self.taken[who] :], len(lines)
        return sorted(int(line) for line in new if int(line) != MARK)

    def signals(self, anchorctl):
        """Returns the new signals of the command, and those of its child."""
        os.kill(anchorctl, MARK)
        self.await_signal(MARK)
        os.kill(self.process("child", anchorctl), MARK)
        self.await_signal(MARK, "child")
        return self.take("command"), self.take("child")

    def process(self, who, anchorctl):
        def is_probe(pid):
            return Path(f"/proc/{pid}/cmdline").read_bytes().startswith(os.fsencode(sys.executable))

        return list(filter(is_probe, family(anchorctl)))[who == "child"]


class WrapperCase(ConfigCase):
    def setUp(self):
        super().setUp()
        self.put("app/a", "1")
        self.names = (self.path(f"name{number}") for number in itertools.count())

    def each_verb(self, check):
        for verb in VERBS:
            with self.subTest(verb):
                check(verb)

    def words(self, verb, command, options=()):
        before = [word.format(next(self.names)) for word in VERBS[verb]]
        return list(map(str, [PROGRAMS / "anchorctl", *before, *options, "--", *command]))

    def spawn(self, words, prepare=lambda: None, environment=None, **streams):
        """Starts a process in a session of its own."""
        process = subprocess.Popen(
            words,
            env=ENVIRONMENT | self.environment | (environment or {}),
            start_new_session=True,
            preexec_fn=lambda: (usual_signals(), prepare()),
            **dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL) | streams,
        )

        def end():
            if process.poll() is None:
                eventually(lambda: to_unit(process.pid, SIGKILL) or True)
            kill_session(process.pid)
            process.wait()

        self.addCleanup(end)
        return process

    def probe(self, verb, mode="usual", before=(), options=(), **settings):
        probe = Probe(next(self.names), mode)
        process = self.spawn([*before, *self.words(verb, probe.command, options)], **settings)
        probe.await_start()
        return probe, process

    def written(self, path):
        return eventually(lambda: path.read_text().endswith("\n") and path.read_text())

    def at_terminal(self, words):
        """Starts the leader of a terminal's session. Returns it, and the terminal's other side."""
        master, terminal = pty.openpty()
        process = self.spawn(
            words,
            lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0),
            {"TERM": "dumb", "HISTFILE": ""},
            **dict.fromkeys(("stdin", "stdout", "stderr"), terminal),
        )
        os.close(terminal)
        os.set_blocking(master, False)
        return process, self.enterContext(open(master, "r+b", buffering=0))


class Signals(WrapperCase):
    def test_table_has_every_verb_that_runs_a_command(self):
        verbs = re.findall(r"^  ([a-z-]+)  ", self.ctl("--help").out, re.MULTILINE)
        wrappers = {verb for verb in verbs if "-- COMMAND" in self.ctl(verb, "--help").out}
        self.assertEqual(wrappers, set(VERBS))

    def test_each_signal_arrives_once_and_only_where_it_was_sent(self):
        def check(verb, mode):
            probe, process = self.probe(verb, mode)
            numbers = [SIGHUP, SIGINT, SIGQUIT, SIGPIPE, SIGTERM, SIGCHLD, SIGTSTP, signal.SIGRTMIN]
            for send, for_child in ((os.kill, []), (os.killpg, numbers), (to_unit, numbers)):
                for number in numbers:
                    send(process.pid, number)
                self.assertEqual(probe.signals(process.pid), (numbers, for_child), send)

        for mode in ("usual", "own group"):
            self.each_verb(lambda verb: check(verb, mode))

    def test_signal_that_reached_the_group_is_not_repeated_by_a_stopped_anchorctl(self):
        probe, process = self.probe("run")
        process.send_signal(signal.SIGSTOP)
        eventually(lambda: state_of(process.pid) == "T")
        os.killpg(process.pid, SIGHUP)
        probe.await_signal(SIGHUP)
        process.send_signal(SIGCONT)
        self.assertEqual(probe.signals(process.pid), ([SIGHUP, SIGCONT], [SIGHUP]))

    def test_command_blocks_and_ignores_what_it_would_alone(self):
        def unusual():
            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
            for number in (SIGHUP, SIGINT, SIGPIPE, SIGCHLD):
                signal.signal(number, signal.SIG_IGN)

        def shown(words, prepare):
            with self.spawn(words, prepare, stdout=subprocess.PIPE) as process:
                lines = (line for line in process.stdout if line.startswith(b"Sig"))
                found = list(itertools.islice(lines, 2))
                process.kill()
            return found

        command = ["grep", "-E", "^Sig(Blk|Ign)", "/proc/self/status"]
        for prepare in (lambda: None, unusual):
            alone = shown(command, prepare)
            self.each_verb(
                lambda verb: self.assertEqual(shown(self.words(verb, command), prepare), alone)
            )

    def test_command_under_nohup_can_handle_sighup(self):
        def check(verb):
            probe, process = self.probe(verb, before=["nohup"])
            process.send_signal(SIGHUP)
            self.assertEqual(probe.signals(process.pid), ([SIGHUP], []))

        self.each_verb(check)

    def test_anchorctl_waits_for_the_command_and_its_descendants_get_one_sigterm(self):
        def check(verb, send):
            probe, process = self.probe(verb)
            command, child = (probe.process(who, process.pid) for who in ("command", "child"))
            send(process.pid, SIGTERM)
            probe.await_signal(SIGTERM)
            os.kill(command, signal.SIGRTMAX)
            probe.await_signal(SIGCONT, "child")
            self.assertEqual(probe.take("child"), [SIGTERM, SIGCONT])
            os.kill(child, signal.SIGRTMAX)
            self.assertEqual(process.wait(60), 7 if verb in ("lock", "run") else -SIGTERM)

        for send in (os.kill, os.killpg, to_unit):
            self.each_verb(lambda verb: check(verb, send))

    def test_one_signal_during_a_command_ends_anchorctl_after_it(self):
        def check(verb):
            # On one core, another thread of anchorctl may see the signal first.
            one_core = {min(os.sched_getaffinity(0))}
            probe, process = self.probe(verb, prepare=lambda: os.sched_setaffinity(0, one_core))
            command, child = (probe.process(who, process.pid) for who in ("command", "child"))
            process.send_signal(SIGINT)
            self.assertEqual(probe.signals(process.pid), ([SIGINT], []))
            for each in child, command:
                os.kill(each, signal.SIGRTMAX)
            self.assertEqual(process.wait(60), 7 if verb in ("lock", "run") else 130)

        self.each_verb(check)


class Descendants(WrapperCase):
    def check_all_end(self, verb, cause, options=()):
        """The command has an orphan in another session."""
        pids = next(self.names)
        script = f"echo $$ $(setsid sleep 600 >/dev/null & echo $!) >>{pids}; exec sleep 600"
        process = self.spawn(self.words(verb, ["sh", "-c", script], options))
        command, orphan = map(int, self.written(pids).split())
        eventually(lambda: os.getsid(orphan) == orphan)
        guards = set(family(process.pid)[1:])
        cause(process.pid, command)
        eventually(lambda: all(map(has_ended, {command, orphan} | guards)))

    def test_end_with_a_killed_anchorctl(self):
        for kill in (os.kill, os.killpg):
            self.each_verb(lambda verb: self.check_all_end(verb, lambda pid, _: kill(pid, SIGKILL)))

    def test_end_when_a_signal_ends_the_command(self):
        self.each_verb(lambda verb: self.check_all_end(verb, lambda _, pid: os.kill(pid, SIGKILL)))

    def test_end_with_a_restart(self):
        self.check_all_end("run", lambda *_: self.put("app/a", "2"), ["--restart"])

    def test_end_when_the_lock_of_a_stopped_job_expires(self):
        self.check_all_end("lock", lambda pid, _: os.killpg(pid, signal.SIGSTOP), ["--ttl", "3s"])

    def test_command_ends_with_a_killed_guard(self):
        probe, process = self.probe("lock")
        command, child = (probe.process(who, process.pid) for who in ("command", "child"))
        self.addCleanup(os.kill, child, SIGKILL)
        os.kill(family(process.pid)[1], SIGKILL)
        self.assertEqual(process.wait(60), 1)
        eventually(lambda: has_ended(command))


class Terminal(WrapperCase):
    def shell(self):
        return self.at_terminal(["bash", "--norc", "--noediting", "-i", "-b"])

    def shows(self, terminal, text):
        shown = bytearray()
        eventually(lambda: shown.extend(terminal.read(65536) or b"") or text.encode() in shown)

    def type_job(self, terminal, words, end=""):
        script = next(self.names)
        script.write_text(shlex.join(words) + end)
        terminal.write(f'eval "$(cat {script})"\n'.encode())

    def test_keys_and_window_size(self):
        def check(verb):
            shell, terminal = self.shell()
            probe = Probe(next(self.names))
            self.type_job(terminal, self.words(verb, probe.command))
            probe.await_start()
            anchorctl = family(shell.pid)[1]
            terminal.write(b"\x03\x1c\x1a")
            termios.tcsetwinsize(terminal, (30, 100))
            numbers = [SIGINT, SIGQUIT, SIGTSTP, signal.SIGWINCH]
            for number in numbers:
                probe.await_signal(number)
            # The command has handled Ctrl-Z, so anchorctl still runs.
            self.assertEqual(probe.signals(anchorctl), (numbers, numbers))

        self.each_verb(check)

    def test_job_stops_and_continues_and_reads_the_terminal(self):
        def check(verb):
            shell, terminal = self.shell()
            script = (
                "exec </dev/tty; while read line; do echo got $line; "
                "[ $line != suspend ] || kill -TSTP $$; done"
            )

            def resume():
                self.shows(terminal, "Stopped")
                job = family(shell.pid)[1:]
                terminal.write(b"fg\n")
                eventually(lambda: "T" not in map(state_of, job))
                terminal.write(b"text\n")
                self.shows(terminal, "got text")

            self.type_job(terminal, self.words(verb, ["sh", "-c", script]), " &")
            resume()
            for keys in (b"\x1a", b"suspend\n"):
                terminal.write(keys)
                resume()
            terminal.write(b"\x03")
            eventually(lambda: family(shell.pid) == [shell.pid])
            terminal.write(b"echo code $?\n")
            self.shows(terminal, "code 130")

        self.each_verb(check)

    def test_hang_up_reaches_the_leader_of_the_session(self):
        def check(verb):
            probe = Probe(next(self.names))
            process, terminal = self.at_terminal(self.words(verb, probe.command))
            probe.await_start()
            terminal.close()
            probe.await_signal(SIGHUP)
            self.assertEqual(probe.signals(process.pid), ([SIGHUP, SIGCONT], []))

        self.each_verb(check)


class Container(WrapperCase):
    def setUp(self):
        super().setUp()
        if subprocess.run([*CONTAINER, "true"], capture_output=True).returncode != 0:
            self.skipTest("cannot create a PID namespace")

    def test_first_process_passes_signals_on(self):
        def check(verb):
            probe, process = self.probe(verb, before=CONTAINER)
            anchorctl = family(process.pid)[1]
            numbers = [SIGHUP, SIGQUIT, SIGTERM]
            for number in numbers:
                os.kill(anchorctl, number)
            self.assertEqual(probe.signals(anchorctl), (numbers, []))
            os.kill(probe.process("child", anchorctl), signal.SIGRTMAX)
            os.kill(anchorctl, signal.SIGRTMAX)
            self.assertEqual(process.wait(60), 7 if verb in ("lock", "run") else 143)

        self.each_verb(check)

    def test_first_process_reaps_daemons_of_earlier_commands(self):
        for verb in ("mirror", "watch"):
            done = next(self.names)
            words = self.words(verb, ["sh", "-c", f"sleep 600 & echo >{done}"])
            process = self.spawn([*CONTAINER, *words])
            self.written(done)
            eventually(lambda: len(family(process.pid)) == 3)
            daemon = family(process.pid)[2]
            os.kill(daemon, SIGKILL)
            eventually(lambda: state_of(daemon) == "")
            self.assertIsNone(process.poll())


class Output(WrapperCase):
    def troubled_outputs(self):
        reader, closed = os.pipe()
        os.close(reader)
        reader, blocked = os.pipe()
        os.write(blocked, bytes(fcntl.fcntl(blocked, fcntl.F_GETPIPE_SZ)))
        full = os.open("/dev/full", os.O_WRONLY)
        for each in (closed, reader, blocked, full):
            self.addCleanup(os.close, each)
        return [{"stdout": each, "stderr": each} for each in (closed, blocked, full)]

    def test_trouble_does_not_reach_the_command(self):
        def check(verb, output):
            probe, process = self.probe(verb, options=["--debug"], **output)
            process.send_signal(SIGHUP)
            self.assertEqual(probe.signals(process.pid), ([SIGHUP], []))

        for output in self.troubled_outputs():
            self.each_verb(lambda verb: check(verb, output))

    def test_trouble_does_not_delay_renewals(self):
        options = ["--debug", "--ttl", "4s"]
        holders = [self.probe("lock", options=options, **each) for each in self.troubled_outputs()]
        self.ctl("put", "clock", "1", "--ttl", "5s")
        eventually(lambda: "clock" not in self.values(""))
        self.assertEqual(len(json.loads(self.ctl("lock", "list", "-o", "json").out)["locks"]), 3)
        for probe, process in holders:
            self.assertEqual(probe.signals(process.pid), ([], []))

    def test_mirror_once_fails_if_its_result_is_lost(self):
        words = self.words("mirror", ["true"], ["--once"])
        self.assertEqual(self.spawn(words, stdout=self.troubled_outputs()[2]["stdout"]).wait(60), 1)


class Credentials(WrapperCase):
    def setUp(self):
        super().setUp()
        self.token = self.user_with("--read", "app/", "--write", "lock/")["ANCHOR_TOKEN"]
        self.endpoints = self.environment["ANCHOR_ENDPOINTS"]

    def command(self):
        shown = next(self.names)
        return ["sh", "-c", f'echo "$(env | grep ^ANCHOR_)" >{shown}'], shown

    def variables(self, verb, options, environment=None):
        command, shown = self.command()
        self.spawn(self.words(verb, command, options), environment=environment)
        return dict(line.split("=", 1) for line in self.written(shown).split())

    def test_token_in_a_flag_is_passed_only_on_request(self):
        def check(verb):
            flag = ["--token", self.token]
            self.assertNotIn(self.token, self.variables(verb, flag).values())
            passed = self.variables(verb, [*flag, "--pass-credentials"])
            self.assertEqual(passed["ANCHOR_TOKEN"], self.token)

        self.each_verb(check)

    def test_only_lock_and_watch_pass_the_inherited_token_and_the_endpoints(self):
        def check(verb):
            inherited = {"ANCHOR_TOKEN": self.token, "ANCHOR_ENDPOINTS": ""}
            found = self.variables(verb, ["--endpoints", self.endpoints], inherited)
            self.assertEqual(
                (found.get("ANCHOR_TOKEN"), found["ANCHOR_ENDPOINTS"]),
                (self.token, self.endpoints) if verb in ("lock", "watch") else (None, ""),
            )

        self.each_verb(check)

    def test_inherited_token_file_is_found_from_another_directory(self):
        del self.environment["ANCHOR_TOKEN"]
        self.path("token").write_text(self.token)
        command = ["sh", "-c", f"cd / && {PROGRAMS / 'anchorctl'} get app/a"]
        environment = {"ANCHOR_TOKEN_FILE": "token"}
        process = self.spawn(
            self.words("lock", command), environment=environment, cwd=self.directory
        )
        self.assertEqual(process.wait(60), 0)

    def test_typed_password_is_passed_only_on_request(self):
        self.ctl("user", "add", "bob", "--role", "app", "--password-file", "-", given=b"made-up\n")

        def check(verb):
            for options in ([], ["--pass-credentials"]):
                command, shown = self.command()
                words = self.words(verb, command, ["--user", "bob", *options])
                terminal = self.at_terminal(words)[1]
                eventually(lambda: terminal.read(1000))
                terminal.write(b"made-up\n")
                self.assertEqual("made-up" in self.written(shown), bool(options))

        self.each_verb(check)
