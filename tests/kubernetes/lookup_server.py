"""As much of an API server as Helm's function `lookup` needs."""

import contextlib
import json
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

KINDS = {
    "v1": ["PersistentVolumeClaim", "Service"],
    "apps/v1": ["StatefulSet"],
    "policy/v1": ["PodDisruptionBudget"],
}


def documents(objects):
    """Yields each path with its answer."""
    yield "/version", {"major": "1", "minor": "30", "gitVersion": "v1.30.0"}
    yield "/api", {"versions": ["v1"]}
    groups = []
    for version, kinds in KINDS.items():
        base = "/api/v1"
        if version != "v1":
            base = f"/apis/{version}"
            versions = [{"groupVersion": version, "version": "v1"}]
            groups.append({"name": version.split("/")[0], "versions": versions})
        resources = [
            {"name": f"{kind.lower()}s", "kind": kind, "namespaced": True} for kind in kinds
        ]
        yield base, {"groupVersion": version, "resources": resources}
        for key, fields in objects.items():
            kind, name = key.split("/")
            if kind in kinds:
                head = {"apiVersion": version, "kind": kind, "metadata": {"name": name}}
                yield f"{base}/namespaces/store/{kind.lower()}s/{name}", head | fields
    yield "/apis", {"groups": groups}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        answer = self.server.answers.get(self.path.split("?")[0])
        self.send_response(200 if answer else 404)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(answer or {}).encode())

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def serving(objects):
    """Takes the objects' fields by KIND/NAME. Yields the path of a kubeconfig."""
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.answers = dict(documents(objects))
    url = f"http://127.0.0.1:{server.server_port}"
    config = {
        "clusters": [{"name": "test", "cluster": {"server": url}}],
        "contexts": [{"name": "test", "context": {"cluster": "test"}}],
        "current-context": "test",
    }
    with server, tempfile.NamedTemporaryFile("w") as file:
        print(json.dumps(config), file=file, flush=True)
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        try:
            yield file.name
        finally:
            server.shutdown()
