"""A temporary directory in which tests run the scripts of .dev."""

import json
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parents[2] / ".dev"


class ScratchCase(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")

    def read(self, name):
        return (self.root / name).read_text()

    def call(self, *command, code=0, **options):
        """Returns the command's output. Requires this exit code, unless it is None."""
        ran = subprocess.run(command, cwd=self.root, capture_output=True, text=True, **options)
        if code is not None:
            self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr


class ProjectCase(ScratchCase):
    """Has a copy of ./dev, which installs nothing."""

    def setUp(self):
        super().setUp()
        shutil.copytree(SCRIPTS, self.root / ".dev")
        shutil.copy(SCRIPTS.parent / "dev", self.root)
        self.override("install_missing() { :; }")

    def override(self, code):
        """Runs this shell code after all definitions of ./dev."""
        self.write("dev", self.read("dev").replace('\nmain "$@"', f'\n{code}\nmain "$@"'))

    def project(self, tests, build="true"):
        """Writes a CMake project whose tests and only step of the build are shell commands."""
        self.write("build.sh", build)
        lines = ["cmake_minimum_required(VERSION 4.4)", "project(test NONE)", "enable_testing()"]
        lines.append(
            "add_custom_target(test_programs sh ../build.sh -o CMakeFiles/a.dir/b_cxx.cxx.o)"
        )
        for name, command in tests.items():
            lines.append(f"add_test({name} sh -c [[{command}]])")
            lines.append(f'file(APPEND build/test_needs.tsv "{name}\\ttest_programs\\n")')
        self.write("CMakeLists.txt", "\n".join(lines))
        preset = {"name": "release", "configurePreset": "release"}
        presets = {
            "version": 3,
            "configurePresets": [{"name": "release", "generator": "Ninja", "binaryDir": "build"}],
            "buildPresets": [preset],
            "testPresets": [preset | {"execution": {"noTestsAction": "error"}}],
        }
        self.write("CMakePresets.json", json.dumps(presets))

    def dev_test(self, *arguments, code=0):
        return self.call("./dev", "test", "--release", *arguments, code=code)
