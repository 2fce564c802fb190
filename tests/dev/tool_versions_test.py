from scratch import SCRIPTS, ScratchCase

REQUIRE = f"""
fail() {{ echo "$1"; exit 1; }}
source "{SCRIPTS}/packages.sh"
require_version Tool 4.4 ./tool
"""


class ToolVersions(ScratchCase):
    def require(self, printed, code):
        self.write("tool", f"#!/bin/sh\necho '{printed}'\nsleep 0.1\necho 'Copyright 1.0'\n")
        (self.root / "tool").chmod(0o755)
        return self.call("bash", "-euo", "pipefail", "-c", REQUIRE, code=code)

    def test_accepts_this_version_and_later_ones(self):
        for printed in "tool version 4.4", "tool version 4.4.4", "v4.10.0", "v10.0.1":
            self.assertEqual(self.require(printed, code=0), "")

    def test_names_an_older_version(self):
        self.assertIn("is version 3.25.1; install Tool 4.4", self.require("tool 3.25.1", code=1))

    def test_names_a_missing_program(self):
        output = self.call("bash", "-euo", "pipefail", "-c", REQUIRE, code=1)
        self.assertEqual(output, "./tool is missing; install Tool 4.4 or later\n")
