"""Renders the Helm chart and the kustomize manifests. The variable HELM may name helm's path."""

import functools
import json
import os
import tempfile
from pathlib import Path

import lookup_server
import yaml
from imitation import NAMESPACE, run

ROOT = Path(__file__).resolve().parents[2]
DEPLOY = ROOT / "server/deploy"
HELM = os.environ.get("HELM", "helm")


@functools.cache
def scratch():
    return tempfile.TemporaryDirectory()


@functools.cache
def package(folder="chart"):
    output = Path(scratch().name, folder)
    return Path(run(DEPLOY / "helm/package.sh", output, SOURCE_DATE_EPOCH="1700000000").strip())


def helm(*words, values, source=None, config=os.devnull):
    file = Path(scratch().name, "values.json")
    file.write_text(json.dumps(values))
    words = [*words, source or package(), "--values", file]
    return run(HELM, *words, KUBECONFIG=config, KUBECACHEDIR=scratch().name)


def by_name(text):
    objects = filter(None, yaml.safe_load_all(text))
    return {f"{each['kind']}/{each['metadata']['name']}": each for each in objects}


def render(values, release="anchor", source=None, upgrade=False, cluster=None):
    """`cluster` has the objects that `lookup` finds."""
    words = ["template", release, f"--namespace={NAMESPACE}", f"--is-upgrade={upgrade}"]
    if cluster is None:
        return by_name(helm(*words, values=values, source=source))
    words += ["--dry-run=server", "--disable-openapi-validation"]
    with lookup_server.serving(cluster) as config:
        return by_name(helm(*words, values=values, config=config))


def servers(count):
    """Returns a `cluster` with this many servers."""
    return {"StatefulSet/anchor": {"spec": {"replicas": count}}}


def kustomize(path):
    return by_name(run("kubectl", "kustomize", DEPLOY / "kubernetes" / path, KUBECONFIG=os.devnull))
