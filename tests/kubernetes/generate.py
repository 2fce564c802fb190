#!/usr/bin/python3 -B
"""Writes the manifests in server/deploy/kubernetes from the Helm chart.

Needs helm, in PATH or in the variable HELM. The files kustomization.yaml are written by hand.
"""

import re

import yaml
from rendering import DEPLOY, render

HEADER = "# Generated from the Helm chart by tests/kubernetes/generate.py. Do not edit.\n"
S3 = {"target": "s3", "s3": {"url": "s3://bucket/anchor"}}
FILES = {
    "base/services.yaml": ["Service/anchor", "Service/anchor-peers"],
    "base/statefulset.yaml": ["StatefulSet/anchor"],
    "base/disruption-budget.yaml": ["PodDisruptionBudget/anchor"],
    "backup/agent.yaml": ["Deployment/anchor-backup"],
    "backup/verification.yaml": ["CronJob/anchor-backup-verify"],
}
# The patches of the StatefulSet, with the values that they stand for.
PATCHES = {
    "overlays/five/replicas.yaml": {"size": 5},
    "overlays/tls/tls.yaml": {"tls": {"enabled": True}},
}

# All that the chart's objects have beyond kustomize's. The chart also has the Job NAME-resize.
CHART_LABELS = re.compile(r"app\.kubernetes\.io/(instance|version|managed-by|component)")
DEFAULTS = [("imagePullPolicy", "IfNotPresent"), ("scheme", "HTTP"), ("type", "ClusterIP")]
# kustomize has the backup's URL in the Secret, which is therefore required.
BACKUP_URL = {"name": "BACKUP_URL", "value": S3["s3"]["url"]}
OPTIONAL_SECRET = {"secretRef": {"name": "anchor-backup", "optional": True}}


def for_kustomize(value):
    if value == OPTIONAL_SECRET:
        return {"secretRef": {"name": "anchor-backup"}}
    if isinstance(value, list):
        return [for_kustomize(each) for each in value if each != BACKUP_URL]
    if isinstance(value, dict):
        return {
            key: for_kustomize(each)
            for key, each in value.items()
            if (key, each) not in [*DEFAULTS, ("env", [BACKUP_URL])]
            and not CHART_LABELS.fullmatch(key)
        }
    return value


def patch(old, new, path=""):
    """Yields a JSON patch from `old` to `new`. Requires: `new` lacks no field or item of `old`."""
    if isinstance(new, dict):
        for key, each in new.items():
            if key in old:
                yield from patch(old[key], each, f"{path}/{key}")
            else:
                yield {"op": "add", "path": f"{path}/{key}", "value": each}
    elif isinstance(new, list):
        for index, each in enumerate(old):
            yield from patch(each, new[index], f"{path}/{index}")
        for each in new[len(old) :]:
            yield {"op": "add", "path": f"{path}/-", "value": each}
    elif old != new:
        yield {"op": "replace", "path": path, "value": new}


class Dumper(yaml.SafeDumper):
    """Writes scripts as blocks, and short flat lists and maps in one line."""

    def represent_data(self, data):
        node = super().represent_data(data)
        if isinstance(data, str) and "\n" in data:
            node.style = "|"
        elif isinstance(data, (list, dict)) and len(str(data)) > 60:
            node.flow_style = False
        return node


def manifests():
    """Returns the text of each file, by its path."""
    objects = for_kustomize(render({"backup": S3}))
    documents = {file: [objects[name] for name in names] for file, names in FILES.items()}
    for file, values in PATCHES.items():
        changed = for_kustomize(render(values))["StatefulSet/anchor"]
        documents[file] = [list(patch(objects["StatefulSet/anchor"], changed))]
    style = {"Dumper": Dumper, "default_flow_style": None, "sort_keys": False, "width": 200}
    return {
        DEPLOY / "kubernetes" / file: HEADER + yaml.dump_all(each, **style)
        for file, each in documents.items()
    }


if __name__ == "__main__":
    for path, text in manifests().items():
        path.write_text(text)
