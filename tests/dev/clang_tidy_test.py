import json

from scratch import SCRIPTS, ScratchCase

FINDING = "inline int* pointer = 0;\n"
CONFIGURATION = "Checks: -*,modernize-use-nullptr\nWarningsAsErrors: '*'\nHeaderFilterRegex: .*\n"


class ClangTidy(ScratchCase):
    def setUp(self):
        super().setUp()
        self.write(".clang-tidy", CONFIGURATION)
        self.write("record", "")
        self.write("a.cc", 'using Number = int;\n#include "c.h"\n')
        self.write("b.cc", "")
        self.write("c.h", "")
        self.write("build/Unity/all.cxx", f'#include "{self.root}/a.cc"\n#include "b.cc"\n')
        self.write("build/headers/c.h.cc", '#include "c.h"\n')
        commands = [
            {"directory": str(self.root), "command": "clang++-22 -I. -o out", "file": file}
            for file in ["build/Unity/all.cxx", "build/headers/c.h.cc"]
        ]
        self.write("build/compile_commands.json", json.dumps(commands))
        self.assertIn("checking 3 of 3", self.lint())

    def lint(self, *options, code=0):
        files = "".join(f"{file.name}\n" for file in self.root.glob("?.*"))
        script = SCRIPTS / "clang_tidy.py"
        return self.call("python3", script, "build", "record", *options, input=files, code=code)

    def test_checks_only_changed_content(self):
        self.write("b.cc", "")
        self.assertIn("checking 0 of 3", self.lint())
        self.write("b.cc", "int b;\n")
        self.assertIn("checking 1 of 3", self.lint())
        self.assertIn("checking 3 of 3", self.lint("--all"))

    def test_checks_all_files_after_change_of_configuration(self):
        self.write(".clang-tidy", CONFIGURATION + "# changed\n")
        self.assertIn("checking 3 of 3", self.lint())

    def test_finding_fails_every_run(self):
        for name in ["b.cc", "c.h"]:
            self.write(name, FINDING)
            for _ in range(2):
                self.assertIn(f"{name}:1:", self.lint(code=1))

    def test_each_file_must_compile_alone(self):
        for name in ["b.cc", "c.h"]:
            self.write(name, "Number number();\n")
            for options in [[], ["--all"], []]:
                self.assertRegex(self.lint(*options, code=1), f"{name}:1:.*unknown type name")
            self.write(name, "")
            self.lint()

    def test_file_outside_of_build_fails(self):
        self.write("d.cc", "")
        self.assertIn("no target compiles", self.lint(code=1))
