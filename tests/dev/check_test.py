import re

from scratch import ProjectCase

# Each part prints its function and arguments.
PARTS = r"""for f in $(compgen -A function | grep -E '^(check|cmd)_' | grep -vE '_(usage|check)$')
do eval "$f() { echo ran $f \"\$@\"; }"; done"""


class Check(ProjectCase):
    def setUp(self):
        super().setUp()
        self.override("sources_hash() { echo same; }")
        self.override(PARTS)

    def ran(self, words, code=0):
        said = self.call("./dev", *words.split(), code=code)
        return re.findall(r"^ran (?:check|cmd)_(.*)", said, re.MULTILINE)

    def test_whole_run_has_each_part_of_the_help_except_optional_ones(self):
        regular = self.call("./dev", "check", "help").split("Only if they are named")[0]
        said = self.call("./dev", "check")
        self.assertEqual(re.findall(r"\n(\S+) +passed", said), re.findall(r"\n  (\S+)", regular))
        self.assertEqual(self.ran("check soak power-loss"), ["soak", "power_loss 2"])
        self.assertEqual(self.ran("check chaos"), ["chaos 5"])

    def test_run_with_arguments_is_not_recorded(self):
        self.assertEqual(self.ran("check chaos 60 --seed 1"), ["chaos 60 --seed 1"])
        self.assertEqual(self.ran("check manifests -- etcd"), ["manifests etcd"])
        self.assertNotIn("passed", self.call("./dev", "check", "--list"))

    def test_wrong_words_run_nothing(self):
        for words in (
            "chaos",
            "check kubeadm 1",
            "check other",
            "check etcd other",
            "check etcd chaos 5",
        ):
            self.assertEqual(self.ran(words, code=2), [])
