"""A proxy in front of a server, which a test can give another clock or hold snapshots back in."""

import http.client
import threading
import time

from failing_s3 import MockHandler, MockServer


class Proxy(MockServer):
    def __init__(self, test, port):
        super().__init__(Handler)
        self.port = port
        self.clock_offset = 0
        self.passes_time = True  # False: the server seems older than version 0.5.0
        self.level = None  # the highest feature level that the clients seem to know
        self.snapshot_requested = threading.Event()
        self.passes_snapshots = threading.Event()
        self.passes_snapshots.set()
        test.enterContext(self)
        test.addCleanup(self.passes_snapshots.set)
        test.environment["ANCHOR_ENDPOINTS"] = f"127.0.0.1:{self.server_port}"


class Handler(MockHandler):
    def date_time_string(self, timestamp=None):
        return super().date_time_string(time.time() + self.server.clock_offset)

    def do_GET(self):
        if self.path == "/backup":
            self.server.snapshot_requested.set()
            self.server.passes_snapshots.wait(100)
        connection = http.client.HTTPConnection("127.0.0.1", self.server.port, timeout=20)
        headers = {"Accept": self.headers["Accept"] or "*/*"}
        if level := self.server.level or self.headers["Anchor-Feature-Level"]:
            headers["Anchor-Feature-Level"] = level
        connection.request("GET", self.path, headers=headers)
        reply = connection.getresponse()
        body = reply.read()
        connection.close()
        self.send_response(reply.status)
        for name, value in reply.getheaders():
            if name == "Anchor-Time" and not self.server.passes_time:
                continue
            if name not in ("Date", "Connection", "Content-Length", "Transfer-Encoding"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
