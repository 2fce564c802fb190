from scratch import SCRIPTS, ScratchCase


class Steps(ScratchCase):
    def setUp(self):
        super().setUp()
        self.call("git", "init")
        self.write(".gitignore", "results\n")

    def steps(self, second, *names, code=0):
        script = """source "$0"
            step first true; step second env RUNNER=$$ sh -c "$1"; step third true
            run_steps results "${@:2}" """
        bash = ["bash", "-euo", "pipefail", "-c", script, SCRIPTS / "steps.sh"]
        return self.call(*bash, second, *names, code=code)

    def test_failure_fails_run_after_later_steps(self):
        self.assertRegex(self.steps("false", code=1), r"second +failed.*\nthird +passed")

    def test_end_of_failed_step_is_repeated_after_later_steps(self):
        self.assertIn(
            "the cause", self.steps("echo the cause; false", code=1).split("=== third")[1]
        )

    def test_step_that_cannot_run_has_not_passed(self):
        said = self.steps("echo skipped: no root; exit 77", code=1)
        self.assertRegex(said, r"second +not run .* no root")

    def test_skipped_test_fails_step(self):
        for line in [
            "[  SKIPPED ] A.B",
            "[  PASSED  ] 0 tests.",
            "--- SKIP: A",
            "testing: warning: no tests to run",
            "OK (skipped=1)",
            "Ran 0 tests in 0.000s",
            "skipped: no root",
        ]:
            self.assertRegex(self.steps(f"echo '{line}'", code=1), r"second +failed")

    def test_interruption_ends_children_of_step(self):
        self.steps("flock lock sh -c 'kill $RUNNER; exec sleep 100'; true", code=130)
        self.call("flock", "--wait", "60", "lock", "true")

    def test_run_continues_at_interrupted_step(self):
        said = self.steps("kill $RUNNER; exec sleep 1000", code=130)
        self.assertRegex(said, r"second +not run +interrupted\nthird +not run")
        said = self.steps("true")
        self.assertNotIn("=== first", said)
        self.assertIn("=== second", said)

    def test_pass_does_not_count_for_other_sources(self):
        self.steps("true")
        self.write("core/new.cc", "")
        self.assertRegex(self.steps("true", "third"), r"first +not run .* sources changed")
        self.assertIn("=== first", self.steps("true"))

    def test_output_in_checkout_is_no_source(self):
        self.assertRegex(self.steps("touch nohup.out"), r"first +passed")

    def test_unknown_name_runs_nothing(self):
        self.assertNotIn("===", self.steps("true", "first", "fourth", code=2))
