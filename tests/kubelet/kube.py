"""Access to the API server."""

import json
import urllib.request

from host import PATIENCE, eventually, run, start

NAMESPACE = "store"
PROXY_PORT = 8080


def kubectl(*words, **options):
    return run("kubectl", "--namespace", NAMESPACE, *words, **options)


def create(**fields):
    kubectl("create", "--filename=-", input=json.dumps(fields))


def helm(*words):
    return run("helm", "--namespace", NAMESPACE, *words, f"--timeout={PATIENCE}s")


def start_proxy():
    """The test polls, and a kubectl for each request would keep a core busy."""
    start("kubectl", "proxy", f"--port={PROXY_PORT}")
    eventually("the proxy answers", lambda: get("/version"))


def get(path):
    with urllib.request.urlopen(f"http://127.0.0.1:{PROXY_PORT}{path}", timeout=60) as answer:
        return json.load(answer)


def pod(name, namespace=NAMESPACE):
    return get(f"/api/v1/namespaces/{namespace}/pods/{name}")


def is_ready(item):
    conditions = {each["type"]: each["status"] for each in item["status"]["conditions"]}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in item["metadata"]


def await_completion(name):
    """Waits until a pod has ended with success, and returns its log."""
    eventually(f"{name} has ended", lambda: pod(name)["status"]["phase"] in ("Succeeded", "Failed"))
    log = kubectl("logs", name)
    assert pod(name)["status"]["phase"] == "Succeeded", f"{name} has failed:\n{log}"
    return log
