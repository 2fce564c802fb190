from scratch import SCRIPTS, ScratchCase


class Results(ScratchCase):
    def judge(self, command, code, allowed="other: *", properties=""):
        """Runs the command as the only test of ctest, and returns what the script says."""
        self.write(
            "CTestTestfile.cmake",
            f"add_test(one {command})\n"
            f"set_tests_properties(one PROPERTIES SKIP_RETURN_CODE 77 {properties})\n",
        )
        self.write("allowed", allowed)
        self.call("ctest", "--output-junit", "results.xml", code=None)
        script = SCRIPTS / "test_results.py"
        return self.call("python3", script, "results.xml", "--allowed", "allowed", code=code)

    def test_counts_pass_and_failure(self):
        self.assertEqual(self.judge("true", 0), "1 passed, 0 failed, 0 skipped\n")
        said = self.judge('sh -c "echo cause; false"', 1)
        self.assertRegex(
            said, r"^failed one after .* s:\n  cause\n0 passed, 1 failed, 0 skipped\n$"
        )

    def test_skip_needs_listed_name_and_reason(self):
        skip = 'sh -c "echo skipped: needs root && exit 77"'
        self.assertIn("skipped one: needs root", self.judge(skip, 0, "o*: needs root"))
        self.judge(skip, 1, "one: needs a disk")
        self.judge(skip, 1)

    def test_disabled_and_silent_skips_are_skips(self):
        self.assertIn("skipped one", self.judge("true", 1, properties="DISABLED ON"))
        self.assertIn("skipped one", self.judge('sh -c "exit 77"', 1))

    def test_missing_program_is_no_skip(self):
        self.judge("./missing", 1, "*")

    def test_finds_skips_within_test_that_passes(self):
        for output in [
            "./tests/a_test.cc:12: Skipped\nno disk\n",
            "test_a (a_test.A.test_a) ... skipped 'no disk'\n",
            "    a_test.go:12: no disk\n--- SKIP: TestA (0.00s)\n",
            "ok 1 - a # SKIP no disk\n",
            "  \N{SMALL HYPHEN-MINUS} a (0.1ms) # no disk\n",
        ]:
            self.write("output", output)
            self.assertRegex(self.judge("cat output", 1), "skipped one: .*no disk")
