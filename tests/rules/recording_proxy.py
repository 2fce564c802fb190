"""A proxy in front of a server, which records the requests and lets a test step in."""

import http.client
from dataclasses import dataclass

from failing_s3 import MockHandler, MockServer


@dataclass
class Request:
    method: str
    target: str
    has_credential: bool
    names_cluster: bool
    body: bytes
    status: int = 0

    @property
    def path(self):
        return self.target.partition("?")[0]

    def __repr__(self):
        return f"{self.method} {self.target}: {self.status}"


class RecordingProxy(MockServer):
    def __init__(self, test, port):
        super().__init__(Handler)
        self.port = port
        self.address = f"127.0.0.1:{self.server_port}"
        self.requests = []
        # Is called before a request is passed on. May return a status and a body to answer with.
        self.intercept = lambda request: None
        test.enterContext(self)

    def take_requests(self):
        taken, self.requests = self.requests, []
        return taken


class Handler(MockHandler):
    protocol_version = "HTTP/1.1"

    def relay(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        carries = [name in self.headers for name in ("Authorization", "Anchor-Cluster")]
        request = Request(self.command, self.path, *carries, body)
        self.server.requests.append(request)
        if answer := self.server.intercept(request):
            request.status, text = answer
            self.send_response(request.status)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text)
            return
        connection = http.client.HTTPConnection("127.0.0.1", self.server.port)
        try:
            connection.request(self.command, self.path, body or None, dict(self.headers))
            self.pass_back(request, connection.getresponse())
        finally:
            connection.close()

    def pass_back(self, request, reply):
        request.status = reply.status
        self.send_response_only(reply.status)
        for name, value in reply.getheaders():
            self.send_header(name, value)
        self.end_headers()
        while part := reply.read1():
            self.wfile.write(b"%x\r\n%s\r\n" % (len(part), part) if reply.chunked else part)
        if reply.chunked:
            self.wfile.write(b"0\r\n\r\n")

    do_GET = do_PUT = do_POST = do_DELETE = relay
