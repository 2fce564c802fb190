"""Secrets stay where the user put them: not in output, commands, logs or open files."""

import re
import stat
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatchcase

from rules_case import PASSWORD, UNPUBLISHED, VALUE, RulesCase
from table import COMMAND, ROWS

CREDENTIAL = re.compile(f"anchor_[0-9a-f]{{16}}|{PASSWORD}")


def open_files(folder):
    """Returns the files with content that other users can read."""
    found = set()
    for path in folder.iterdir():
        status = path.lstat()
        if stat.S_ISDIR(status.st_mode) and status.st_mode & 0o011:
            found |= open_files(path)
        elif stat.S_ISREG(status.st_mode) and status.st_mode & 0o044 and status.st_size > 0:
            found.add(path)
    return found


class Secrets(RulesCase):
    def test_each_verb_has_a_row(self):
        self.check_table()

    def test_verbs_that_succeed(self):
        self.prepare()
        token = self.environment.pop("ANCHOR_TOKEN")
        for row in ROWS:
            with self.subTest(str(row)):
                before = open_files(self.work)
                flags = [] if "ANCHOR_TOKEN" in row.environment else ["--token", token]
                outcome = self.run_row(row, "--debug", *flags)
                self.assert_success(row, outcome)
                self.assertNotRegex(outcome.error, CREDENTIAL)
                self.assertNotIn(VALUE, outcome.error)
                self.assertEqual(bool(CREDENTIAL.search(outcome.out)), row.prints_token, outcome)
                self.assertEqual(VALUE in outcome.out, bool(row.prints_values), outcome)
                opened = open_files(self.work) - before
                self.assertEqual([x for x in opened if not fnmatchcase(x.name, row.public)], [])
                if row.words.endswith(COMMAND):
                    variables = (self.temporary / "environment").read_text()
                    (self.temporary / "environment").unlink()
                    self.assertIsNone(CREDENTIAL.search(variables), "the command has the token")
                self.assertEqual(open_files(self.temporary), set())
        keys = {name: item for name, item in self.state().items() if name.startswith("key:")}
        self.assertEqual([name for name in keys if keys[name]["value"] == UNPUBLISHED], [])
        for log in self.cluster.directory.glob("*.log"):
            self.assertIsNone(re.search(f"{CREDENTIAL.pattern}|{VALUE}", log.read_text()), log)

    def test_verbs_whose_credentials_are_refused(self):
        self.prepare()
        wrong = "anchor_" + "0" * (len(self.names["root"]) - len("anchor_"))

        def run(row):
            return self.run_row(row, "--debug", "--token", wrong, patience=3 if row.until else None)

        rows = [row for row in ROWS if not row.offline]
        with ThreadPoolExecutor(4) as pool:
            for row, outcome in zip(rows, pool.map(run, rows)):
                with self.subTest(str(row)):
                    self.assertNotIn(outcome.code, (0, 2), outcome)
                    self.assertNotRegex(outcome.out + outcome.error, CREDENTIAL)
                    self.assertNotIn(VALUE, outcome.out + outcome.error)
