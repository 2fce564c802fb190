"""A command reaches no further than asked, and what reads and then writes has a condition."""

import json
import os
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatchcase

from config_case import Terminal
from recording_proxy import RecordingProxy
from rules_case import RulesCase, call, differences
from table import ROWS


def writes_keys(request):
    if request.path == "/txn":
        return any(each["op"] != "get" for each in json.loads(request.body).get("success", []))
    return request.path.startswith("/kv/") and request.method != "GET"


def reads_keys(request):
    if request.path == "/txn":
        return not writes_keys(request)
    reads_only_revision = request.target.startswith("/kv/?start=0&end=0&")
    return request.path.startswith("/kv/") and request.method == "GET" and not reads_only_revision


class AllVerbs(RulesCase):
    def test_each_verb_has_a_row(self):
        self.check_table()

    def prepare_with_proxy(self):
        self.prepare()
        proxy = RecordingProxy(self, self.servers[0].port)
        self.environment["ANCHOR_ENDPOINTS"] = proxy.address
        return proxy

    def test_only_what_was_asked_changes(self):
        proxy = self.prepare_with_proxy()
        state = self.state()
        for row in ROWS:
            with self.subTest(str(row)):
                outcome = self.run_row(row)
                requests = proxy.take_requests()
                before, state = state, self.state()
                self.assert_success(row, outcome)
                changed = differences(before, state)
                patterns = row.changes.format(**self.names).split()
                matches = {(x, y) for x in changed for y in patterns if fnmatchcase(x, y)}
                self.assertEqual({x for x, _ in matches}, set(changed), "too much has changed")
                self.assertEqual({y for _, y in matches}, set(patterns), "too little has changed")
                reads = [i for i, request in enumerate(requests) if reads_keys(request)]
                if reads and any(map(writes_keys, requests[reads[0] :])):
                    self.assertTrue(row.contested, "the verb reads keys, and then writes")

    def test_write_of_another_client_is_not_lost(self):
        proxy = self.prepare_with_proxy()
        for row in ROWS:
            if row.contested:
                with self.subTest(str(row)):
                    self.run_contested(row, proxy)

    def run_contested(self, row, proxy):
        def ask_for_key(*request):
            method, *body = request
            path = f"/kv/{row.contested}"
            return call(self.servers[0], method, path, *body, token=self.names["root"])

        def write_first(request):
            if writes_keys(request):
                proxy.intercept = lambda request: None
                ask_for_key("PUT", "theirs")

        proxy.take_requests()
        proxy.intercept = write_first
        outcome = self.run_row(row)
        statuses = [request.status for request in proxy.take_requests() if writes_keys(request)]
        if outcome.code == 0:
            self.assertEqual(statuses, [412, 200], "the verb must read again, and then write")
        else:
            self.assertEqual((outcome.code, ask_for_key("GET")), (4, b"theirs"), outcome)


class SingleVerbs(RulesCase):
    def test_del_spares_keys_that_came_after_its_question(self):
        self.start_cluster()
        self.put("app/a", "1")
        for added, code, left in (["app/b"], 4, "2\n"), (["app/a", "apple"], 0, "0\n"):
            terminal = Terminal(self, ["del", "app/", "--prefix", "--timeout", "60s"], {})
            terminal.read_until("[y/N] ")
            for key in added:
                self.put(key, "2")
            os.write(terminal.master, b"y\n")
            self.assertEqual(terminal.finish()[0], code)
            self.assertEqual(self.ctl("count", "app/").out, left)

    def test_parallel_exclusions_are_kept(self):
        for level in "78":
            self.start_cluster(options=["--feature-level", level], name=f"level{level}")
            prefixes = {f"team{number}/" for number in range(8)}

            def change(flag, prefix):
                return self.ctl("compression", flag, prefix, "--timeout", "60s", "-o", "json")

            with ThreadPoolExecutor(8) as pool:
                list(pool.map(change, ["--exclude"] * 8, prefixes))
            excluded = json.loads(change("--include", "team0/").out)["excluded"]
            teams = {each["prefix"] for each in excluded} & prefixes
            self.assertEqual(teams, prefixes - {"team0/"}, f"level {level}")
            self.assertEqual(self.ctl("count").out, "0\n")
