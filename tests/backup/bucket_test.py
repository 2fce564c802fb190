"""The agent in buckets that are locked, full or billed by the request."""

import os
import threading
import time
from urllib.parse import unquote

from failing_s3 import error
from harness import BackupCase, ask, eventually


class BucketCase(BackupCase):
    level = 6

    def setUp(self):
        super().setUp()
        self.s3 = self.use_bucket()
        self.start_cluster(options=["--feature-level", str(self.level)])
        self.requests = []
        self.refusal = lambda request: None

        def spoil(request, carry_out):
            self.requests.append((request.command, request.path))
            return self.refusal(request) or carry_out()

        self.s3.spoil = spoil

    def names(self, folder):
        return [name for name in self.s3.objects.copy() if f"/{folder}/" in name]

    def has_reserve(self):
        return any(name.endswith("/reserve") for name in self.s3.objects.copy())

    def write_segments(self, agent, count, size=1):
        for _ in range(count):
            ask(self.servers[0].port, "PUT", "/kv/data", os.urandom(size))
            agent.catch_up()

    def requests_in(self, seconds):
        before = len(self.requests)
        time.sleep(seconds)
        return self.requests[before:]


class Buckets(BucketCase):
    def test_agent_needs_no_right_to_delete_and_prune_deletes_for_it(self):
        self.refusal = lambda request: request.command == "DELETE" and error(403, "AccessDenied")
        for value in "12":
            agent = self.start_agent("--keep", "1s", "--snapshot-every", "200ms")
            self.write_segments(agent, 3)
            self.put("a", value)
            agent.says("backup prune")
            agent.catch_up()
            self.assertEqual(agent.metric("failures_total"), 0, agent.output())
            self.assertEqual(agent.output().count("backup prune"), 1)
            agent.kill()
        spans = self.spans()
        self.assertIn("AccessDenied", self.from_backup("backup", "prune", code=10).error)
        self.refusal = lambda request: None
        base = self.s3.objects[max(self.names("kept"))].decode().splitlines()[-2]
        (name,) = [name for name in self.s3.objects if name.endswith(base)]
        content, log = self.s3.objects.pop(name), self.names("log")
        self.assertIn("is missing", self.from_backup("backup", "prune", code=10).error)
        self.assertEqual(self.names("log"), log)
        self.s3.objects[name] = content
        count = len(self.s3.objects)
        deleted = self.json_from_backup("backup", "prune")["deleted"]
        self.assertEqual((len(self.s3.objects), len(self.names("agent"))), (count - deleted, 2))
        for before, after in zip(spans, self.spans(), strict=True):
            self.assertEqual(before | {"age_seconds": 0}, after | {"age_seconds": 0})
        self.from_backup("backup", "verify")

    def test_shorter_retention_frees_a_full_target(self):
        agent = self.start_agent("--snapshot-every", "100ms")
        self.write_segments(agent, 8, 50_000)
        # A snapshot needs a change, and a slow one delays the next.
        eventually(lambda: self.put("a", "before") and len(self.names("snapshots")) >= 3)
        # The target becomes full when it has the reserve, and no upload is on its way.
        agent.says(f"stored a snapshot of revision {self.put('a', 'last')},")
        agent.catch_up()
        eventually(self.has_reserve)
        agent.kill()

        def used():
            return sum(map(len, self.s3.objects.copy().values()))

        quota = used()
        self.refusal = lambda request: (
            request.command == "PUT"
            and used() + len(request.body) >= quota
            and error(403, "QuotaExceeded")
        )
        del self.requests[:]
        self.put("a", "after")
        self.start_agent("--keep", "1s").catch_up()
        self.assertEqual(self.exported("a"), {"a": "after"})
        eventually(self.has_reserve)
        removals = [path for method, path in self.requests if method == "DELETE"]
        self.assertIn("/reserve", next(path for path in removals if "/agent/" not in path))
        self.from_backup("backup", "verify")

    def test_idle_agents_make_no_requests_and_one_takes_over_for_a_write(self):
        first = self.start_agent()
        first.catch_up()
        second = self.start_agent()
        second.says("backing up cluster")
        self.put("a", "1")
        first.says("another agent has taken over")
        # This is longer than a claim lasts while something waits to be stored.
        eventually(lambda: not self.requests_in(1.5))
        self.assertEqual((first.metric("working"), second.metric("working")), (0, 1))
        first.catch_up()
        second.kill()
        self.put("a", "2")
        eventually(lambda: self.exported() == {"a": "2"}, 60)

    def test_age_grows_while_the_agent_cannot_confirm_its_backup(self):
        agent = self.start_agent()
        agent.catch_up()
        self.refusal = lambda request: "/agent/" in unquote(request.path) and error(403, "Gone")
        self.put("a", "1")
        eventually(lambda: agent.metric("lag_seconds") > 2)
        self.refusal = lambda request: None
        agent.catch_up()

    def test_segments_are_read_at_the_same_time(self):
        agent = self.start_agent(interval="10ms")
        self.write_segments(agent, 17)
        self.assertEqual(agent.stop(), 0)
        together = threading.Barrier(16)

        def refusal(request):
            if "/log/" in request.key and not together.broken and next(turns) < 16:
                together.wait(20)

        turns = iter(range(1000))
        self.refusal = refusal
        self.from_backup("export")
        self.assertFalse(together.broken)

    def test_unreachable_or_denied_is_not_damaged(self):
        agent = self.start_agent()
        self.write_segments(agent, 2)
        self.assertEqual(agent.stop(), 0)
        self.refusal = lambda request: "/log/" in request.key and error(403, "AccessDenied")
        self.assertIn("leave the objects", self.from_backup("backup", "verify", code=10).error)
        self.url = "s3://bucket/anchor?endpoint=http://127.0.0.1:1"
        self.assertNotIn("damaged", self.from_backup("backup", "verify", code=6).error)

    def test_restore_that_expiry_overtakes_says_so(self):
        agent = self.start_agent("--snapshot-every", "100ms")
        self.write_segments(agent, 1)
        early = self.put("a", "1")
        self.write_segments(agent, 2)
        self.assertEqual(agent.stop(), 0)

        def refusal(request):
            # On a slow machine, the reader repeats its request.
            if request.signer == "reader" and "/snapshots/" in request.key:
                if self.processes == [agent]:
                    self.start_agent("--keep", "1s", "--snapshot-every", "100ms")
                eventually(lambda: self.put("a", "2") and request.key not in self.s3.objects)

        self.refusal = refusal
        reader = {"AWS_ACCESS_KEY_ID": "reader"}
        said = self.from_backup("export", "--rev", early, code=10, environment=reader).error
        self.assertIn("expire meanwhile", said)
