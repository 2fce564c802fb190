"""A small S3 in memory, whose answers a test can spoil."""

import base64
import hashlib
import hmac
import re
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote, urlsplit
from xml.sax.saxutils import escape


def xml(name, *children):
    return f"<{name}>{''.join(map(str, children))}</{name}>"


def error(status, code):
    return status, xml("Error", xml("Code", code), xml("Message", "as the test wants")).encode()


class MockServer(ThreadingHTTPServer):
    """Serves on the loopback until the end of a `with` block."""

    # A reader opens 32 connections at once. One that the queue drops waits for a second.
    request_queue_size = 128

    def __init__(self, handler):
        super().__init__(("127.0.0.1", 0), handler)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        # shutdown() takes up to this interval of polling.
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *exception):
        self.shutdown()
        self.server_close()

    def handle_error(self, request, client_address):
        """Clients are killed in the middle of requests."""


class MockHandler(BaseHTTPRequestHandler):
    disable_nagle_algorithm = True

    def log_message(self, *arguments):
        pass


class FailingS3(MockServer):
    def __init__(self):
        super().__init__(Handler)
        self.objects = {}
        self.uploads = {}
        self.page = 3  # names in a page of a listing
        self.needs_checksums = True  # as with Object Lock
        self.has_conditions = True  # requires If-None-Match; otherwise replaces objects
        self.secret = None  # if it is set, signatures are checked
        self.lock = threading.Lock()
        # Takes the request and a function that carries it out. Returns the status and the body.
        self.spoil = lambda request, carry_out: carry_out()


class Handler(MockHandler):
    protocol_version = "HTTP/1.1"

    def handle_request(self):
        url = urlsplit(self.path)
        self.key = unquote(url.path).removeprefix("/bucket/")
        self.query = dict(parse_qsl(url.query, keep_blank_values=True))
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        authorization = self.headers.get("Authorization", "=")
        self.signer = authorization.split("=")[1].split("/")[0]  # the id of the access key
        self.cut_at = None  # bytes of the body after which the connection is closed
        self.pause_after_head = 0
        self.answer_headers = {"ETag": f'"{hashlib.md5(self.body).hexdigest()}"'}
        status, body = self.server.spoil(self, self.carry_out)
        self.send_response(status)
        for name, value in self.answer_headers.items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        time.sleep(self.pause_after_head)
        self.wfile.write(body[: self.cut_at])
        self.close_connection = self.cut_at is not None

    do_GET = do_PUT = do_POST = do_DELETE = handle_request

    def is_signed_with(self, secret):
        fields = dict(re.findall(r"(\w+)=([^,]+)", self.headers["Authorization"]))
        scope = fields["Credential"].partition("/")[2]
        required = {name.lower() for name in self.headers if name.lower().startswith("x-amz-")}
        names = sorted({"host", *required, *fields["SignedHeaders"].split(";")})
        url = urlsplit(self.path)
        lines = [self.command, url.path, url.query, *(f"{n}:{self.headers[n]}" for n in names)]
        lines += ["", ";".join(names), self.headers["x-amz-content-sha256"]]
        digest = hashlib.sha256("\n".join(lines).encode()).hexdigest()
        text = "\n".join(["AWS4-HMAC-SHA256", self.headers["x-amz-date"], scope, digest])
        key = f"AWS4{secret}".encode()
        for part in [*scope.split("/"), text]:
            key = hmac.digest(key, part.encode(), "sha256")
        return key.hex() == fields["Signature"]

    def carry_out(self):
        if self.server.secret and not self.is_signed_with(self.server.secret):
            return error(403, "SignatureDoesNotMatch")
        if hashlib.sha256(self.body).hexdigest() != self.headers["x-amz-content-sha256"]:
            return error(400, "XAmzContentSHA256Mismatch")
        # A bucket with Object Lock requires the header.
        checksum = base64.b64encode(hashlib.md5(self.body).digest()).decode()
        absent = None if self.server.needs_checksums else checksum
        if self.command == "PUT" and self.headers.get("Content-MD5", absent) != checksum:
            return error(400, "InvalidDigest")
        with self.server.lock:
            if "uploads" in self.query or "uploadId" in self.query:
                return self.upload()
            return self.object() if self.key else self.listing()

    def store(self, content):
        if self.server.has_conditions:
            assert self.headers["If-None-Match"] == "*"
            if self.key in self.server.objects:
                return error(412, "PreconditionFailed")
        self.server.objects[self.key] = content
        return 200, b""

    def object(self):
        if self.command == "PUT":
            return self.store(self.body)
        if self.command == "DELETE":
            self.server.objects.pop(self.key, None)
            return 204, b""
        if self.key not in self.server.objects:
            return error(404, "NoSuchKey")
        start = int(re.sub(r"\D", "", self.headers.get("Range", "0")))
        return 206 if start else 200, self.server.objects[self.key][start:]

    def listing(self):
        prefix = self.query["prefix"]
        after = self.query.get("continuation-token") or self.query.get("start-after", "")
        found = {}
        for key, content in self.server.objects.items():
            name, slash, _ = key.removeprefix(prefix).partition("/")
            name = prefix + name + slash
            if key.startswith(prefix) and name > after:
                found[name] = (
                    xml("CommonPrefixes", xml("Prefix", escape(name)))
                    if slash
                    else xml("Contents", xml("Key", escape(name)), xml("Size", len(content)))
                )
        page = sorted(found)[: self.server.page]
        parts = [found[name] for name in page]
        if len(found) > len(page):
            parts += [xml("IsTruncated", "true"), xml("NextContinuationToken", escape(page[-1]))]
        return 200, xml("ListBucketResult", *parts).encode()

    def upload(self):
        uploads = self.server.uploads
        if self.command == "GET":
            parts = [
                xml("Upload", xml("Key", escape(key)), xml("UploadId", name))
                for name, (key, _) in uploads.items()
            ]
            return 200, xml("ListMultipartUploadsResult", *parts).encode()
        if "uploads" in self.query:
            name = f"{len(uploads)}/+={hashlib.md5(self.key.encode()).hexdigest()}"
            uploads[name] = (self.key, {})
            return 200, xml("InitiateMultipartUploadResult", xml("UploadId", name)).encode()
        name = self.query["uploadId"]
        if name not in uploads:
            return error(404, "NoSuchUpload")
        if self.command == "PUT":
            uploads[name][1][int(self.query["partNumber"])] = self.body
            return 200, b""
        parts = uploads.pop(name)[1]
        if self.command == "DELETE":
            return 204, b""
        tags = re.findall(r"<ETag>\W*?(?:quot;)?([0-9a-f]{32})", self.body.decode())
        if tags != [hashlib.md5(parts[number]).hexdigest() for number in sorted(parts)]:
            return error(400, "InvalidPart")
        return self.store(b"".join(parts[number] for number in sorted(parts)))
