import re

from scratch import ProjectCase


class Selection(ProjectCase):
    def setUp(self):
        super().setUp()
        self.project({"core.one": "true", "sim.quick": "true", "sim.slow": "true"})

    def selected(self, *arguments):
        self.dev_test(*arguments)
        return sorted(re.findall(r"Test +#\d+: (\S+)", self.read("build/test.log")))

    def test_except_leaves_out_only_matching_tests(self):
        self.assertEqual(self.selected("^sim"), ["sim.quick", "sim.slow"])
        self.assertEqual(self.selected("^sim", "--except", "slow$"), ["sim.quick"])
        self.assertEqual(self.selected("--except", "slow$"), ["core.one", "sim.quick"])

    def test_run_without_tests_fails(self):
        self.assertIn("no test matches", self.dev_test("other", code=1))
        self.assertIn("No tests were found", self.dev_test("^sim", "--except", "sim", code=1))

    def test_except_needs_one_valid_pattern(self):
        self.dev_test("--except", code=2)
        self.dev_test("--except", "--strict", code=2)
        self.dev_test("--except", "a", "--except", "b", code=2)
        self.assertIn("not a regular expression", self.dev_test("--except", "(", code=1))
