from scratch import ProjectCase


class Sim(ProjectCase):
    def setUp(self):
        super().setUp()
        self.override('build() { echo "building $*"; }')
        self.write("build/anchor-sim", '#!/bin/sh\necho "$(basename "$PWD"): $*"\n')
        (self.root / "build/anchor-sim").chmod(0o755)
        (self.root / "mine").mkdir()

    def sim(self, words):
        """Returns the standard output of ./dev sim, called in another directory."""
        return self.call("sh", "-c", f"cd mine && ../dev sim {words} 2>../errors").strip()

    def test_command_runs_in_users_directory_after_building_only_simulator(self):
        self.assertEqual(self.sim("replay a.trace"), "mine: replay a.trace")
        self.assertEqual(self.read("errors"), "building release anchor-sim\n")

    def test_lessons_go_into_build_unless_directory_is_given(self):
        self.assertEqual(self.sim("lessons"), f"mine: lessons {self.root}/build/lessons")
        self.assertEqual(self.sim("lessons here"), "mine: lessons here")

    def test_search_explores_and_writes_findings_into_build(self):
        traces = f"--traces {self.root}/build/findings"
        self.assertEqual(self.sim(""), f"mine: explore {traces}")
        self.assertEqual(self.sim("--budget 5s"), f"mine: explore --budget 5s {traces}")
        self.assertEqual(self.sim("--traces here"), "mine: explore --traces here")

    def test_given_seeds_go_to_swarm(self):
        self.assertEqual(self.sim("--seeds 5"), "mine: swarm --seeds 5")

    def test_help_lists_commands(self):
        self.assertEqual(self.sim("help"), "mine: --help")
