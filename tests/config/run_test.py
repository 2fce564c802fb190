"""run."""

import json
import signal

from config_case import ConfigCase
from harness import PROGRAMS, eventually

SERVICE = "trap 'echo stopped; exit 0' TERM; echo \"started with $APP_A\"; sleep 600 & wait"


class Run(ConfigCase):
    def variables(self, *options, environment=None):
        done = self.ctl("run", *options, "--", "env", "-0", environment=environment)
        return dict(line.split("=", 1) for line in done.out.split("\0")[:-1]), done.error

    def test_keys_become_variables_only_with_a_prefix_or_by_name(self):
        for key, value in {
            "db/host": "db1\n",
            "log-level.name": "info",
            "pem": "a\nb\n",
            "saved": "\ufeffon Windows\r\n\r\n",
            "empty": "\n",
            "LD_PRELOAD": "/nonexistent",
            "db_host": "newer",
            "größe": "1",
            "a=b": "1",
            "zero": "\0",
            "large": "x" * 200_000,
        }.items():
            self.put("app/" + key, value)
        refused = self.ctl("run", "-q", "--env", "app", "--", "echo", "ran", code=1)
        self.assertEqual(refused.out, "")
        for part in (
            "app/db_host",
            "app/größe",
            "app/a=b",
            "app/zero",
            "app/large",
            "--allow-partial",
        ):
            self.assertIn(part, refused.error)
        variables, said = self.variables("--env", "app", "--allow-partial")
        self.assertEqual(
            {name: value for name, value in variables.items() if name.startswith(("APP", "LD_P"))},
            {
                "APP_DB_HOST": "db1",
                "APP_LOG_LEVEL_NAME": "info",
                "APP_PEM": "a\nb\n",
                "APP_SAVED": "on Windows",
                "APP_EMPTY": "",
                "APP_LD_PRELOAD": "/nonexistent",
            },
        )
        self.assertEqual(said.count("left out the key"), 5)
        self.assertEqual(
            self.variables("--env", "app/db", "--var-prefix", "PG")[0]["PG_HOST"], "db1"
        )
        named = self.variables("--env", "app", "--var", "PGHOST=db/host", "--var", "pem")[0]
        self.assertEqual(
            (named["PGHOST"], named["pem"], named.get("APP_PEM")), ("db1", "a\nb\n", None)
        )

    def test_key_that_var_names_is_not_left_out(self):
        self.put("app/größe", "1")
        self.assertIn("app/größe", self.ctl("run", "--env", "app", "--", "true", code=1).error)
        variables, said = self.variables("--env", "app", "--var-prefix", "A", "--var", "S=größe")
        self.assertEqual((variables["S"], said), ("1", ""))

    def test_restart_keeps_a_variable_whose_new_value_cannot_be_delivered(self):
        self.put("app/a", "1")
        self.put("app/b", "1")
        script = 'echo "started with $APP_A and $APP_B"; exec sleep 600'
        run = self.background("run", "--env", "app", "--restart", "--", "sh", "-c", script)
        run.says("started with 1 and 1")
        self.put("app/a", "\0")
        run.says("left out the key 'app/a'")
        self.put("app/b", "2")
        run.says("started with 1 and 2")
        self.assertEqual(run.output().count("started with"), 2)

    def test_command_does_not_start_without_its_settings(self):
        self.put("app/a", "1")
        for options, code in (
            (("--env", "typo"), 3),
            (("--env", "app", "--var", "B"), 3),
            (("--env", "app", "--var-prefix", ""), 2),
            (("--env", "app", "--var", "1=a"), 2),
            (("--env", "anchor"), 2),
            (("--env", "/"), 2),
            (("--register", "no value"), 2),
            (("--register", "app/a=permanent key"), 4),
            (("--restart", "--register", "a=b"), 2),
            (("--env", "app", "--restart", "--register", "app/me=b"), 2),
            ((), 2),
        ):
            self.assertEqual(self.ctl("run", *options, "--", "echo", "ran", code=code).out, "")
        self.ctl("run", "--env", "typo", "--allow-empty", "--", "true")
        self.assertEqual(
            (self.values(), self.ctl("lease", "list", "-o", "json").out),
            ({"a": b"1"}, '{"leases":[]}\n'),
        )

    def test_exit_codes_and_signals_are_those_of_the_command(self):
        self.put("app/a", "1")
        self.ctl("run", "--env", "app", "--", "sh", "-c", "exit 42", code=42)
        self.ctl("run", "--env", "app", "--restart", "--", "sh", "-c", "kill -9 $$", code=137)
        self.ctl("run", "--env", "app", "--", "no-such-program", code=10)
        self.assertEqual(self.ctl("run", "--env", "app", "--", "cat", given=b"input").out, "input")
        script = (
            "trap 'echo reloaded' HUP; trap 'exit 7' TERM; echo ready; while :; do sleep 0.05; done"
        )
        run = self.background("run", "--env", "app", "--restart", "--", "sh", "-c", script)
        run.says("ready")
        run.child.send_signal(signal.SIGHUP)
        run.says("reloaded")
        self.assertEqual(run.stop(), 7)

    def test_restarts_only_for_changed_variables(self):
        self.put("app/a", "1")
        options = ("--env", "app", "--settle", "20ms")
        fixed = self.background("run", *options, "--", "sh", "-c", SERVICE)
        run = self.background("run", *options, "--restart", "--", "sh", "-c", SERVICE)
        run.says("started with 1")
        fixed.says("started with 1")
        self.put("app/a", "1")
        self.put("app/not a name", "1")
        run.says("left out the key")
        self.ctl("del", "app/a")
        run.says("the command keeps its settings")
        self.servers[0].tell("kill")
        run.says("will keep trying")
        self.cluster.tell("up")
        self.put("app/a", "2")
        run.says("stopped\nstarted with 2")
        self.assertEqual(
            (run.output().count("started with"), fixed.output()), (2, "started with 1\n")
        )
        self.assertEqual(run.stop(), 0)

    def test_restart_kills_a_command_that_ignores_sigterm(self):
        self.put("app/a", "1")
        script = "trap '' TERM; echo \"started with $APP_A\"; exec sleep 600"
        run = self.background(
            "run", "--env", "app", "--restart", "--grace", "100ms", "--", "sh", "-c", script
        )
        run.says("started with 1")
        self.put("app/a", "2")
        run.says("started with 2")

    def signal_during_restart(self, number):
        self.put("app/a", "1")
        go = self.path("go")
        script = "trap 'echo stopping' TERM; echo started; "
        script += f"until rm {go} 2>/dev/null; do sleep 0.05; done"
        run = self.background(
            "run", "--env", "app", "--restart", "--grace", "1m", "--", "sh", "-c", script
        )
        run.says("started")
        self.put("app/a", "2")
        run.says("stopping")
        run.child.send_signal(number)
        go.touch()
        return run

    def test_sigterm_during_a_restart_prevents_the_next_start(self):
        run = self.signal_during_restart(signal.SIGTERM)
        self.assertEqual((run.wait(), run.output().count("started")), (143, 1))

    def test_sighup_during_a_restart_does_not(self):
        self.signal_during_restart(signal.SIGHUP).says("started", 2)

    def test_registered_key_lasts_as_long_as_the_command(self):
        def register(value):
            keys = ("--register", f"app/me={value}", "--register", "app/also=")
            run = self.background("run", *keys, "--ttl", "3s", "--", "sh", "-c", SERVICE)
            run.says("started")
            return run

        def await_value(value):
            eventually(lambda: self.values() == {"me": value, "also": b""})

        first = register("a=1")
        await_value(b"a=1")
        self.ctl("del", "app/me")
        await_value(b"a=1")
        lease = json.loads(self.ctl("get", "app/me", "-o", "json").out)["lease"]
        self.ctl("lease", "revoke", lease, code=None)
        await_value(b"a=1")
        second = register("2")
        first.says("another client has written")
        await_value(b"2")
        second.kill()
        second.says("stopped")
        await_value(b"a=1")
        first.stop()

        command = ("--pass-credentials", "--", PROGRAMS / "anchorctl")
        done = self.ctl("run", "--register", "up=yes", "--ttl", "1h", *command, "get", "up")
        self.assertEqual(done.out, "yes\n")
        self.ctl("get", "up", code=3)

    def registered(self, value, script=SERVICE, options=()):
        key = ("--register", f"up/me={value}", "--ttl", "1h")
        run = self.background("run", *key, *options, "--", "sh", "-c", script)
        run.says("started")
        return run

    def test_failed_start_hands_the_key_back(self):
        first = self.registered("first")
        before = json.loads(self.ctl("get", "up/me", "-o", "json").out)
        # The first process cannot repair anything.
        first.child.send_signal(signal.SIGSTOP)
        self.put("up/permanent", "1")
        for rest, code in (
            (("--", "false"), 1),
            (("--", "no-such-program"), 10),
            (("--register", "up/permanent=2", "--", "true"), 4),
        ):
            self.ctl("run", "--register", "up/me=second", *rest, code=code)
            after = json.loads(self.ctl("get", "up/me", "-o", "json").out)
            for field in ("value", "lease", "create_revision"):
                self.assertEqual(after[field], before[field])

    def test_end_leaves_the_key_of_a_later_process(self):
        first, second, third = map(self.registered, ("first", "second", "third"))
        second.stop()
        first.stop()
        self.assertEqual(self.values("up/"), {"me": b"third"})
        third.stop()
        self.assertEqual(self.values("up/"), {})

    def test_key_is_withdrawn_while_the_command_drains(self):
        self.put("app/a", "1")
        go = self.path("go")
        script = "trap 'echo draining' TERM; echo started; "
        script += f"until rm {go} 2>/dev/null; do sleep 0.05; done"
        run = self.registered("yes", script, ("--env", "app", "--restart", "--grace", "1h"))
        self.put("app/a", "2")
        run.says("draining")
        eventually(lambda: self.values("up/") == {})
        go.touch()
        run.says("started", 2)
        eventually(lambda: self.values("up/") == {"me": b"yes"})
        run.child.send_signal(signal.SIGTERM)
        run.says("draining", 2)
        eventually(lambda: run.runs() and self.values("up/") == {})
        go.touch()
        self.assertEqual((run.wait(), self.values("up/")), (0, {}))
