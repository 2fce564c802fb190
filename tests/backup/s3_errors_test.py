"""How the agent and its readers deal with the errors of S3."""

import collections
import os
import signal
import threading
import time
from urllib.parse import quote_plus

from failing_s3 import error, xml
from harness import BackupCase, eventually


class S3Errors(BackupCase):
    def setUp(self):
        super().setUp()
        self.s3 = self.use_bucket("a & ä")
        self.s3.page = 3
        self.start_cluster()

    def fill(self, megabytes):
        for number in range(megabytes):
            self.put(str(number), os.urandom(1 << 20))

    def test_passing_errors_and_lost_answers_do_no_harm(self):
        self.fill(18)
        attempts = collections.Counter()

        def spoil(request, carry_out):
            attempts[request.command, request.path] += 1
            attempt = attempts[request.command, request.path]
            # Claims and listings recur, and would make the test slow.
            if attempt > 2 or "agent" in request.path:
                return carry_out()
            if attempt == 1:
                return error(200 if request.command == "POST" else 503, "SlowDown")
            status, body = carry_out()
            if request.command == "GET":
                request.cut_at = len(body) // 2
                return status, body
            return error(500, "InternalError")

        self.s3.spoil = spoil
        agent = self.start_agent(interval="500ms")
        agent.catch_up()
        self.put("a", "1")
        agent.catch_up()
        self.assertEqual(agent.metric("failures_total"), 0)
        self.assertTrue(any("partNumber=2" in path for _, path in attempts))
        eventually(lambda: not self.s3.uploads)
        self.from_backup("backup", "verify")
        self.assertEqual(self.exported("a"), {"a": "1"})

    def test_only_the_beginning_of_an_object_asks_for_encryption(self):
        self.fill(17)
        self.url += "&sse=aws:kms&sse-kms-key-id=alias/backup"
        header, seen = "x-amz-server-side-encryption", set()

        def spoil(request, carry_out):
            asked = request.headers[header], request.headers[header + "-aws-kms-key-id"]
            seen.add((request.command, "uploadId" in request.query, asked))
            return carry_out()

        self.s3.spoil = spoil
        agent = self.start_agent()
        agent.catch_up()
        agent.kill()
        self.assertIn(("PUT", True, (None, None)), seen)
        for method, continues, asked in seen.copy():
            begins = method in ("PUT", "POST") and not continues
            self.assertEqual(asked, ("aws:kms", "alias/backup") if begins else (None, None))

    def check_backup_and_restart(self, *options):
        for value in "12":
            agent = self.start_agent(*options)
            for number in range(5):
                self.put(f"k{number}", value)
                agent.catch_up()
            self.assertEqual(agent.metric("failures_total"), 0, agent.output())
            self.assertEqual(agent.stop(), 0)
        self.from_backup("backup", "verify")
        self.assertEqual(self.exported("k4"), {"k4": "2"})

    def test_server_without_conditions_tags_or_a_list_of_uploads(self):
        self.fill(17)
        self.s3.has_conditions = False
        refused, replaced = collections.Counter(), []

        def spoil(request, carry_out):
            request.answer_headers = {}
            if "If-None-Match" in request.headers:
                refused[request.command] += 1
                return error(501 if request.command == "PUT" else 400, "NotImplemented")
            if request.command == "GET" and "uploads" in request.query:
                return error(501, "NotImplemented")
            if request.command == "PUT" and self.s3.objects.get(request.key):
                replaced.append(request.key)
            return carry_out()

        self.s3.spoil = spoil
        self.check_backup_and_restart("--keep", "1h")
        self.assertEqual(replaced, [])
        self.assertEqual(refused["POST"], 2)
        # Each agent asks twice and then remembers, but its threads may ask at the same time.
        self.assertIn(refused["PUT"], range(4, 13))

    def test_existing_object_stays_on_a_server_without_conditions(self):
        self.s3.has_conditions = False

        def spoil(request, carry_out):
            if "If-None-Match" not in request.headers or "/snapshots/" not in request.key:
                return carry_out()
            # Another agent has been faster.
            self.s3.objects[request.key] = b"first"
            first.append(request.key)
            return error(501, "NotImplemented")

        first = []
        self.s3.spoil = spoil
        self.start_agent().says("stored a snapshot")
        self.assertEqual({self.s3.objects[key] for key in first}, {b"first"})

    def odd_listing(self, request, says_encoding):
        """Lists as version 1 does, but backwards, encoded, and with placeholders of folders."""
        prefix = request.query["prefix"]
        with self.s3.lock:
            sizes = {key: len(content) for key, content in self.s3.objects.items()}
        rows = {}
        for key in filter(lambda key: key.startswith(prefix), sizes):
            name, slash, _ = key.removeprefix(prefix).partition("/")
            text = quote_plus(prefix + name + slash)
            rows[prefix + name + slash] = (
                xml("CommonPrefixes", xml("Prefix", text))
                if slash
                else xml("Contents", xml("Key", text), xml("Size", sizes[key]))
            )
        if not rows:
            return error(404, "NoSuchKey")
        marker = request.query.get("marker", "~")
        rest = sorted((name for name in rows if name < marker), reverse=True)
        parts = [xml("Contents", xml("Key", quote_plus(prefix)), xml("Size", 0))]
        parts += [rows[name] for name in rest[:2]]
        if len(rest) > 2:
            parts += [xml("IsTruncated", "true"), xml("NextMarker", quote_plus(rest[1]))]
        if says_encoding:
            parts.append(xml("EncodingType", "url"))
        return 200, xml("ListBucketResult", *parts).encode()

    def test_endpoint_with_the_bucket_is_not_taken_for_an_empty_one(self):
        self.url += "/bucket"
        self.assertIn("without the bucket", self.from_backup("backup", "list", code=10).error)

    def test_listings_may_deviate_from_those_of_amazon(self):
        def spoil(request, carry_out):
            if "delimiter" not in request.query:
                return carry_out()
            return self.odd_listing(request, says_encoding="/log/" in request.query["prefix"])

        self.s3.spoil = spoil
        self.check_backup_and_restart()

    def test_reader_outlasts_a_busy_server_unless_that_asks_for_a_long_pause(self):
        agent = self.start_agent()
        agent.catch_up()
        agent.stop()
        refusals = [(503, "SlowDown", "0"), (429, "TooManyRequests", "1"), (502, "", "0")]
        refusals += [(500, "InternalError", "0")]

        def spoil(request, carry_out):
            if not refusals:
                return carry_out()
            status, code, request.answer_headers["Retry-After"] = refusals.pop()
            return error(status, code)

        self.s3.spoil = spoil
        self.from_backup("backup", "verify")
        refusals.append((503, "SlowDown", "3600"))
        done = self.from_backup("backup", "list", code=None)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("SlowDown", done.error)

    def test_cluster_serves_while_the_target_hangs_and_the_agent_catches_up(self):
        agent = self.start_agent()
        agent.catch_up()
        released = threading.Event()
        self.addCleanup(released.set)
        self.s3.spoil = lambda request, carry_out: released.wait(100) and carry_out()
        self.fill(5)
        eventually(lambda: agent.metric("lag_seconds") > 1)
        released.set()
        agent.catch_up()
        self.assertEqual([span["last_revision"] for span in self.spans()], [6])

    def test_request_of_a_former_agent_may_arrive_late(self):
        options = ("--keep", "1s", "--snapshot-every", "200ms")
        for method, folder in (
            ("DELETE", "log"),
            ("DELETE", "snapshots"),
            ("DELETE", "agent"),
            ("PUT", "log"),
            ("PUT", "snapshots"),
            ("PUT", "agent"),
            ("PUT", "kept"),
        ):
            with self.subTest(method=method, folder=folder):
                self.check_late_request(method, folder, options)

    def check_late_request(self, method, folder, options):
        """Holds such a request of one agent back, until the next agent has let data expire."""
        held, released, done = threading.Event(), threading.Event(), threading.Event()
        self.addCleanup(released.set)

        def hold(request, carry_out):
            is_kind = request.command == method and f"/{folder}/" in request.key
            if not (request.signer == "former" and is_kind):
                return carry_out()
            held.set()
            released.wait(100)
            answer = carry_out()
            done.set()
            return answer

        def write_until(condition):
            return eventually(lambda: self.put("a", str(time.time())) and condition())

        def revisions():
            return [(span["first_revision"], span["last_revision"]) for span in self.spans()]

        former = self.start_agent(*options, environment={"AWS_ACCESS_KEY_ID": "former"})
        former.catch_up()
        self.s3.spoil = hold
        write_until(held.is_set)
        former.child.send_signal(signal.SIGSTOP)
        successor = self.start_agent(*options)
        write_until(lambda: "has expired" in successor.output())
        last = self.put("a", "last")
        self.assertEqual(successor.stop(), 0)
        objects, spans = dict(self.s3.objects), revisions()
        released.set()
        self.assertTrue(done.wait(60))
        former.kill()
        for key in objects.keys() & self.s3.objects.keys():
            self.assertEqual(self.s3.objects[key], objects[key])
        self.assertEqual(revisions(), spans)
        self.assertEqual(spans[-1][1], last)
        self.from_backup("backup", "verify")

    def test_lasting_errors_name_their_cause(self):
        for answer, text in (
            (error(403, "SignatureDoesNotMatch"), "check AWS_ACCESS_KEY_ID"),
            (error(404, "NoSuchBucket"), "create the bucket"),
            (error(301, "PermanentRedirect"), "?region=NAME"),
            (error(307, "TemporaryRedirect"), "redirects are not followed"),
            (error(400, "\x1b[2J"), "status 400"),
            (error(507, "XMinioStorageFull"), "the target is full"),
            ((404, b"<html>a proxy without a route</html>"), "status 404"),
            ((200, b"<html>a web server</html>"), "does not answer like S3"),
        ):
            self.s3.spoil = lambda request, carry_out, answer=answer: answer
            said = self.from_backup("backup", "list", code=10).error
            self.assertIn(text, said)
            self.assertNotIn("\x1b", said)
        self.s3.spoil = lambda request, carry_out: error(403, "AccessDenied")
        self.start_agent().says("AccessDenied")
        self.assertEqual(list(self.servers[0].directory.glob("snapshots/*")), [])

    def test_credentials_come_from_the_file_and_may_be_renewed(self):
        self.environment = {"ANCHOR_ENDPOINTS": self.environment["ANCHOR_ENDPOINTS"]}
        self.environment["AWS_EC2_METADATA_DISABLED"] = "true"
        self.assertIn("no credentials", self.from_backup("backup", "list", code=10).error)
        file = self.path("credentials")
        self.environment |= {"AWS_SHARED_CREDENTIALS_FILE": str(file), "AWS_PROFILE": "backup"}
        seen = set()

        def note(request, carry_out):
            seen.add((request.signer, request.headers["x-amz-security-token"]))
            return carry_out()

        self.s3.spoil = note
        text = "[default]\naws_access_key_id=wrong\n[backup]\r\naws_access_key_id = {}\r\n"
        text += "aws_secret_access_key=secret\naws_session_token = t=\n"
        file.write_text(text.format("first"))
        self.start_agent().catch_up()
        file.write_text(text.format("second"))
        eventually(lambda: self.put("a", "1") and seen == {("first", "t="), ("second", "t=")})
        said = self.ctl("backup", "list", "--from", "s3://id:hidden@bucket", code=10).error
        self.assertNotIn("hidden", said)
