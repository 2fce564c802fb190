"""What a cluster's addons would supply: volumes, and DNS records for headless Services."""

import signal
import threading
import time
from pathlib import Path

import kube
from host import ADDRESS, CommandFailed, start

RECORDS = Path("/run/dns-records")


def keep_doing(step):
    def loop():
        while True:
            try:
                step()
            except (CommandFailed, OSError):
                pass  # the API server is away
            time.sleep(0.5)

    threading.Thread(target=loop, daemon=True).start()


def headless_records():
    """Yields the lines of a hosts file, from what the controller manager has published."""
    path = "/apis/discovery.k8s.io/v1/endpointslices?labelSelector=service.kubernetes.io/headless"
    for part in kube.get(path)["items"]:
        service = part["metadata"]["labels"]["kubernetes.io/service-name"]
        name = f"{service}.{part['metadata']['namespace']}.svc.cluster.local"
        for endpoint in part["endpoints"] or []:
            if endpoint["conditions"]["ready"]:
                yield f"{endpoint['addresses'][0]} {endpoint['hostname']}.{name} {name}\n"


def serve_dns():
    RECORDS.touch()
    server = start(
        *("dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts"),
        *("--local=/#/", "--bind-interfaces", f"--listen-address={ADDRESS}"),
        f"--addn-hosts={RECORDS}",
    )

    def publish():
        records = "".join(sorted(headless_records()))
        if records != RECORDS.read_text():
            RECORDS.write_text(records)
            server.send_signal(signal.SIGHUP)

    keep_doing(publish)


def create_volume(claim):
    """The volume is `local`, because the kubelet applies fsGroup to no `hostPath`."""
    reference = {field: claim["metadata"][field] for field in ("namespace", "name", "uid")}
    directory = Path("/var/lib/volumes", reference["uid"])
    directory.mkdir(parents=True, exist_ok=True)
    any_node = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
    kube.create(
        apiVersion="v1",
        kind="PersistentVolume",
        metadata={"name": reference["uid"]},
        spec={
            "claimRef": reference,
            "accessModes": claim["spec"]["accessModes"],
            "capacity": claim["spec"]["resources"]["requests"],
            "local": {"path": str(directory)},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [any_node]}},
        },
    )


def supply_volumes():
    supplied = set()

    def supply():
        for claim in kube.get("/api/v1/persistentvolumeclaims")["items"]:
            if claim["metadata"]["uid"] not in supplied:
                create_volume(claim)
                supplied.add(claim["metadata"]["uid"])

    keep_doing(supply)
