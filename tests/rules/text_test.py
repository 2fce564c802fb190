"""A byte-order mark and CRLF change nothing in parsed text, and stored bytes stay exact."""

import json

from harness import Cluster, eventually, is_open
from rules_case import RulesCase


def from_windows(text):
    return b"\xef\xbb\xbf" + text.replace("\n", "\r\n").encode()


class TextFromWindows(RulesCase):
    def test_values_stay_exact(self):
        self.start_cluster()
        value = from_windows("a\nb\n")
        self.path("value").write_bytes(value)
        self.ctl("put", "file", "--file", self.path("value"))
        self.put("piped", value)
        for key in ("file", "piped"):
            self.assertEqual(self.ctl("get", key, "-o", "raw").stdout, value)

    def test_transaction(self):
        self.start_cluster()
        text = json.dumps({"success": [{"op": "put", "key": "a", "value": "1\n"}]}, indent=2)
        self.ctl("txn", "-f", "-", given=from_windows(text + "\n"))
        self.assertEqual(self.ctl("get", "a", "-o", "raw").out, "1\n")

    def test_password_file(self):
        self.start_cluster()
        given = from_windows("sesame\n")
        self.ctl("user", "add", "anna", "--password-file", "-", "--timeout", "60s", given=given)
        password = {"ANCHOR_PASSWORD": "sesame"}
        shown = self.ctl("whoami", "--user", "anna", "--timeout", "60s", environment=password)
        self.assertRegex(shown.out, "user +anna")

    def test_certificates_and_keys(self):
        self.connect_with_tls(between_authorities="")

    def test_authorities_with_an_empty_line_between_them(self):
        self.connect_with_tls(between_authorities="\n")

    def connect_with_tls(self, between_authorities):
        def convert(*names):
            for path in (self.work / name for name in names):
                path.write_bytes(from_windows(path.read_text()))

        def cert(*words):
            self.ctl("cert", *words, "--dir", self.work)

        cert("ca")
        convert("ca.crt", "ca.key")
        cert("server", "node1", "--host", "127.0.0.1")
        cert("client", "anna")
        convert("node1.crt", "node1.key", "anna.crt", "anna.key")
        # Two files in one, as `cat` or an editor joins them.
        self.ctl("cert", "ca", "--dir", self.path("old"))
        both = from_windows(self.path("old/ca.crt").read_text() + between_authorities)
        (self.work / "both.crt").write_bytes(both + (self.work / "ca.crt").read_bytes())

        def tls(name):
            files = {"ca": "both.crt", "cert": f"{name}.crt", "key": f"{name}.key"}
            return [word for x, y in files.items() for word in (f"--tls-{x}", self.work / y)]

        cluster = Cluster(self, "cluster", options=[*tls("node1"), "--tls-client-auth", "require"])
        cluster.tell("start", 1)
        self.environment["ANCHOR_ENDPOINTS"] = "https://" + cluster.tell("endpoints")
        port = cluster.servers[0].port
        eventually(lambda: is_open(port) or cluster.tell("ended"))
        self.assertTrue(is_open(port), self.path("cluster/node1.log").read_text())
        self.ctl("count", *tls("anna"), "--timeout", "60s")
