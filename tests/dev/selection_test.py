import json
import re

from scratch import SCRIPTS, ScratchCase

# The project below needs no packages, and is configured already.
DEV = """
set -euo pipefail
source .dev/build.sh
source .dev/test.sh
configure() { :; }
install_missing() { :; }
fail() { echo "$1"; exit 1; }
fail_usage() { echo "$1"; exit 2; }
cmd_test --release "$@"
"""


class Selection(ScratchCase):
    def setUp(self):
        super().setUp()
        names = ["core.one", "sim.quick", "sim.slow"]
        project = "cmake_minimum_required(VERSION 3.25)\nproject(test NONE)\nenable_testing()\n"
        self.write("CMakeLists.txt", project + "".join(f"add_test({n} true)\n" for n in names))
        preset = {"name": "release", "configurePreset": "release"}
        presets = {
            "version": 3,
            "configurePresets": [{"name": "release", "generator": "Ninja", "binaryDir": "build"}],
            "buildPresets": [preset],
            "testPresets": [preset],
        }
        self.write("CMakePresets.json", json.dumps(presets))
        self.call("cmake", "--preset", "release")
        self.write("build/test_needs.tsv", "".join(f"{name}\tall\n" for name in names))
        (self.root / ".dev").symlink_to(SCRIPTS)

    def dev_test(self, *arguments, code=0):
        return self.call("bash", "-c", DEV, "dev", *arguments, code=code)

    def selected(self, *arguments):
        return sorted(re.findall(r"Test +#\d+: (\S+)", self.dev_test(*arguments)))

    def test_except_leaves_out_only_matching_tests(self):
        self.assertEqual(self.selected("^sim"), ["sim.quick", "sim.slow"])
        self.assertEqual(self.selected("^sim", "--except", "slow$"), ["sim.quick"])
        self.assertEqual(self.selected("--except", "slow$"), ["core.one", "sim.quick"])

    def test_run_without_tests_fails(self):
        self.assertIn("no test matches", self.dev_test("other", code=1))
        self.dev_test("^sim", "--except", "sim", code=1)

    def test_except_needs_one_valid_pattern(self):
        self.dev_test("--except", code=2)
        self.dev_test("--except", "--strict", code=2)
        self.dev_test("--except", "a", "--except", "b", code=2)
        self.assertIn("not a regular expression", self.dev_test("--except", "(", code=1))
