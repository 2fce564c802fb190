"""Kubernetes' API server, and connections to it."""

import http.client
import json
import os
import secrets
import ssl
import subprocess
import time
from pathlib import Path

from harness import Process, eventually, free_port

NETWORK_ERRORS = (OSError, http.client.HTTPException)
PATIENCE = 300  # seconds for one request with all its attempts


class ApiServer:
    def __init__(self, test, endpoints, options):
        self.test, self.port, self.token = test, free_port(), secrets.token_hex()
        self.certificates = test.path("certificates")
        tokens, key = test.path("tokens.csv"), test.path("accounts.key")
        tokens.write_text(f"{self.token},soak,soak,system:masters\n")
        subprocess.run(
            ["openssl", "ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", key],
            check=True,
        )
        self.command = [
            Path(os.environ["KUBE_BIN"]) / "kube-apiserver",
            "--etcd-servers=" + ",".join(f"http://{endpoint}" for endpoint in endpoints),
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            f"--secure-port={self.port}",
            f"--cert-dir={self.certificates}",
            # The endpoint reconciler would refuse a loopback address.
            "--endpoint-reconciler-type=none",
            "--service-cluster-ip-range=10.0.0.0/24",
            f"--token-auth-file={tokens}",
            "--authorization-mode=RBAC",
            f"--service-account-issuer=https://127.0.0.1:{self.port}",
            f"--service-account-key-file={key}",
            f"--service-account-signing-key-file={key}",
            *options,
        ]

    def start(self, *options):
        self.process = Process(self.test, [*self.command, *options])
        eventually(
            lambda: self.process.runs() and Client(self).open("GET", "/readyz").status == 200,
            PATIENCE,
        )


class Client:
    """One connection, which is opened again after an error."""

    def __init__(self, server):
        context = ssl.create_default_context(cafile=server.certificates / "apiserver.crt")
        self.connection = http.client.HTTPSConnection(
            "127.0.0.1", server.port, timeout=90, context=context
        )
        self.headers = {
            "Authorization": f"Bearer {server.token}",
            "Content-Type": "application/json",
        }

    def __del__(self):
        if hasattr(self, "connection"):
            self.connection.close()

    def open(self, method, path, body=None):
        self.connection.request(method, path, body and json.dumps(body).encode(), self.headers)
        return self.connection.getresponse()

    def call(self, method, path, body=None):
        """Repeats a request until the answer is definite. Returns the status, the answer, and
        whether an earlier attempt may have been applied."""
        deadline, repeated = time.monotonic() + PATIENCE, False
        while True:
            try:
                response = self.open(method, path, body)
                answer = response.read()
                if response.status < 500 and response.status != 429:
                    return response.status, json.loads(answer), repeated
            except NETWORK_ERRORS as error:
                answer = error
                self.connection.close()
            assert time.monotonic() < deadline, f"{method} {path} keeps failing: {answer}"
            repeated = True
            time.sleep(0.2)

    def get(self, path):
        status, answer, _ = self.call("GET", path)
        assert status == 200, f"GET {path}: {answer}"
        return answer

    def watch(self, path, revision, seconds):
        """Yields the events after the revision, until the time is over or the connection fails."""
        try:
            query = f"?watch=1&resourceVersion={revision}&timeoutSeconds={seconds}"
            response = self.open("GET", path + query)
            for line in response:
                if response.status != 200:
                    yield {"type": "ERROR"}
                elif line.endswith(b"\n"):
                    yield json.loads(line)
        except NETWORK_ERRORS:
            pass
        finally:
            self.connection.close()
