"""https_s3.py HOST PORT CERTIFICATE KEY: serves the S3 of the backup's tests over HTTPS."""

import signal
import ssl
import sys
from pathlib import Path
from socketserver import TCPServer

sys.path.append(str(Path(__file__).resolve().parents[1] / "backup"))
from failing_s3 import FailingS3  # noqa: E402


class HttpsS3(FailingS3):
    def __init__(self, address, certificate, key):
        self.address = address
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(certificate, key)
        super().__init__()

    def server_bind(self):
        self.server_address = self.address
        TCPServer.server_bind(self)

    def finish_request(self, request, client_address):
        with self.context.wrap_socket(request, server_side=True) as connection:
            super().finish_request(connection, client_address)


if __name__ == "__main__":
    host, port, certificate, key = sys.argv[1:]
    HttpsS3((host, int(port)), certificate, key)
    print("listening", flush=True)
    signal.pause()
