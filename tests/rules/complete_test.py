"""Exit code 0 means all of it: a partial or stale result is an error that names its flag."""

import json
import shutil
from concurrent.futures import ThreadPoolExecutor

from harness import ask, eventually
from rules_case import RulesCase, call
from table import PARTIAL, ROWS


class AllVerbs(RulesCase):
    def test_each_verb_has_a_row(self):
        self.check_table()

    def test_member_is_down(self):
        self.prepare()
        self.servers[2].tell("kill")
        token = self.names["root"]
        eventually(lambda: call(self.servers[0], "GET", "/clients", token=token)["missing"])
        for row in ROWS:
            with self.subTest(str(row)):
                outcome = self.run_row(row, timeout="3s" if row.partial_flag == "-" else "60s")
                if not row.partial_flag:
                    self.assert_success(row, outcome)
                    continue
                self.assertNotEqual(outcome.code, 0, outcome)
                if row.partial_flag != "-":
                    self.assertRegex(outcome.error, f"node3|:{self.servers[2].port}")
                    self.assertIn(row.partial_flag, outcome.error)
                    self.assert_success(row, self.run_row(row, row.partial_flag))

    def test_quorum_is_lost(self):
        self.prepare()
        for server in self.servers[1:]:
            server.tell("kill")
        first, token = self.servers[0], self.names["root"]
        eventually(lambda: ask(first.port, "GET", "/readyz")[0] == 503)
        eventually(lambda: call(first, "GET", "/clients", token=token)["missing"])

        def run(row):
            if not row.stale_flag:
                return self.run_row(row, timeout="2s", patience=3 if row.until else None), None
            return self.run_row(row, timeout="5s"), self.run_row(row, row.stale_flag, timeout="5s")

        rows = [row for row in ROWS if not row.offline and not row.needs_no_quorum]
        with ThreadPoolExecutor(16) as pool:
            for row, (outcome, accepted) in zip(rows, pool.map(run, rows)):
                with self.subTest(str(row)):
                    self.assertNotIn(outcome.code, (0, 2), outcome)
                    if row.until:
                        self.assertNotIn(row.until, outcome.out + outcome.error)
                    if row.stale_flag:
                        self.assertIn(row.stale_flag, outcome.error)
                        self.assert_success(row, accepted)

    def test_output_cannot_be_written(self):
        self.prepare()
        full = self.enterContext(open("/dev/full", "wb"))
        for row in ROWS:
            with self.subTest(str(row)):
                outcome = self.run_row(row, output=full)
                if outcome.code in (0, None):
                    # It must have had nothing to print. The agent stores its snapshot only once.
                    shutil.rmtree(self.work / "second-backup", ignore_errors=True)
                    self.assertEqual(self.run_row(row).out, "")
                else:
                    self.assertRegex(outcome.error, "standard output|No space left", outcome)
                if row.prints_token:
                    self.assertIn("was created, but is lost", outcome.error)

    def test_input_is_cut_short(self):
        self.prepare()
        for name in {row.reads for row in ROWS if row.reads}:
            source = self.work / name
            for path in source.rglob("*") if source.is_dir() else [source]:
                if path.is_file():
                    with path.open("r+b") as file:
                        file.truncate(path.stat().st_size // 2)
        for row in ROWS:
            if row.reads:
                with self.subTest(str(row)):
                    outcome = self.run_row(row)
                    self.assertIn(outcome.code, (1, 3, 10), outcome)


class LargeAnswers(RulesCase):
    def setUp(self):
        super().setUp()
        self.start_cluster()
        self.server = self.servers[0]

    def test_lease_with_more_keys_than_the_server_lists(self):
        lease = call(self.server, "POST", "/lease?ttl=1h")["id"]
        for first in range(0, 1000, 100):
            keys = (f"k{number}" for number in range(first, first + 100))
            puts = [{"op": "put", "key": key, "value": "", "lease": lease} for key in keys]
            call(self.server, "POST", "/txn", {"success": puts})
        self.ctl("lease", "show", lease)
        self.put("last", "", "--lease", lease)
        self.assertIn(PARTIAL, self.ctl("lease", "show", lease, code=1).error)
        self.ctl("lease", "show", lease, PARTIAL)

    def test_transaction_whose_answer_is_cut_short(self):
        for name in "abc":
            self.put(f"big/{name}", name * 900_000)

        def transaction(*flags, code, **fields):
            gets = [{"op": "get", "key": "none"}, {"op": "get", "prefix": "big/", **fields}]
            given = json.dumps({"success": gets}).encode("utf-16")
            return self.ctl("txn", "-f", "-", "--timeout", "60s", *flags, given=given, code=code)

        self.assertRegex(transaction(code=1).error, rf"success\[1\]; {PARTIAL}")
        transaction(code=1, limit=3)
        transaction(code=0, limit=1)
        transaction(PARTIAL, code=0)

    def test_transaction_shows_the_previous_values_that_it_asks_for(self):
        for key in "abc":
            self.put(key, f"old-{key}")
        writes = [
            {"op": "put", "key": "a", "value": "new", "prev": True},
            {"op": "delete", "key": "b", "prev": True},
            {"op": "delete", "key": "c"},
        ]
        shown = self.ctl("txn", "-f", "-", given=json.dumps({"success": writes}).encode()).out
        self.assertRegex(shown, r"put\nprev +a +old-a\ndelete +1\nprev +b +old-b\ndelete +1\n$")


class Certificates(RulesCase):
    def test_certificate_that_would_expire_before_its_days(self):
        self.ctl("cert", "ca", "--dir", self.work, "--days", 10)
        client = ["cert", "client", "anna", "--dir", self.work]
        self.assertIn("--days", self.ctl(*client, "--days", 90, code=1).error)
        self.assertFalse((self.work / "anna.key").exists())
        self.ctl(*client, "--days", 10)
