"""The Helm chart, without a cluster. Needs kubectl, and helm in the variable HELM."""

import json
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
DEPLOY = ROOT / "server/deploy"
S3 = {"target": "s3", "s3": {"url": "s3://bucket/anchor"}}
MONITORING = dict.fromkeys(("annotations", "serviceMonitor", "rules", "dashboard"), True)
EVERYTHING = {
    "tls": {"enabled": True},
    "backup": {"target": "volume"},
    "monitoring": MONITORING | {"tokenSecretName": "token", "labels": {"release": "prometheus"}},
}

# All that the chart's objects may have beyond kustomize's. The chart also has the Job NAME-resize.
CHART_LABELS = re.compile(r"app\.kubernetes\.io/(instance|version|managed-by|component)")
DEFAULTS = [("imagePullPolicy", "IfNotPresent"), ("scheme", "HTTP"), ("type", "ClusterIP")]
# kustomize has the backup's URL in the Secret, which is therefore required.
BACKUP_URL = {"name": "BACKUP_URL", "value": S3["s3"]["url"]}
OPTIONAL_SECRET = {"secretRef": {"name": "anchor-backup", "optional": True}}


def run(*words, **environment):
    done = subprocess.run(
        words, capture_output=True, text=True, timeout=300, env=os.environ | environment
    )
    if done.returncode != 0:
        raise RuntimeError(done.stdout + done.stderr)
    return done.stdout


def package(folder):
    output = Path(scratch.name, folder)
    return Path(run(DEPLOY / "helm/package.sh", output, SOURCE_DATE_EPOCH="1700000000").strip())


def helm(*words, values):
    file = Path(scratch.name, "values.json")
    file.write_text(json.dumps(values))
    return run(os.environ["HELM"], *words, chart, "--values", file, KUBECONFIG=os.devnull)


def by_name(text):
    objects = filter(None, yaml.safe_load_all(text))
    return {f"{each['kind']}/{each['metadata']['name']}": each for each in objects}


def render(values, release="anchor"):
    return by_name(helm("template", release, "--namespace=store", values=values))


def kustomize(path):
    return by_name(run("kubectl", "kustomize", DEPLOY / "kubernetes" / path, KUBECONFIG=os.devnull))


def without_differences(value):
    if value == OPTIONAL_SECRET:
        return {"secretRef": {"name": "anchor-backup"}}
    if isinstance(value, list):
        return [without_differences(each) for each in value if each != BACKUP_URL]
    if isinstance(value, dict):
        return {
            key: without_differences(each)
            for key, each in value.items()
            if (key, each) not in [*DEFAULTS, ("env", [BACKUP_URL])]
            and not CHART_LABELS.fullmatch(key)
        }
    return value


def find(value, wanted):
    """Yields the values of all fields with this name."""
    if isinstance(value, dict):
        if wanted in value:
            yield value[wanted]
        value = list(value.values())
    if isinstance(value, list):
        for each in value:
            yield from find(each, wanted)


def nested(path, value):
    for key in reversed(path.split(".")):
        value = {key: value}
    return value


def setUpModule():
    global scratch, chart
    scratch = tempfile.TemporaryDirectory()
    unittest.addModuleCleanup(scratch.cleanup)
    chart = package("first")


class Package(unittest.TestCase):
    def test_is_reproducible(self):
        self.assertEqual(package("second").read_bytes(), chart.read_bytes())

    def test_has_the_projects_version(self):
        version = run(ROOT / ".dev/version.sh").strip()
        fields = yaml.safe_load(run(os.environ["HELM"], "show", "chart", chart))
        self.assertEqual((fields["version"], fields["appVersion"]), (version, version))
        self.assertEqual(set(find(render(EVERYTHING), "image")), {f"anchor:{version}"})

    def test_passes_lint(self):
        for values in ({}, {"backup": S3}, EVERYTHING):
            helm("lint", "--strict", values=values)


class Objects(unittest.TestCase):
    maxDiff = None

    def test_equal_those_of_kustomize(self):
        for values, paths in [
            ({}, ["overlays/three"]),
            ({"size": 5}, ["overlays/five"]),
            ({"tls": {"enabled": True}}, ["overlays/tls"]),
            ({"backup": S3}, ["overlays/three", "backup"]),
        ]:
            with self.subTest(paths):
                objects = without_differences(render(values))
                del objects["Job/anchor-resize"]
                expected = {name: each for path in paths for name, each in kustomize(path).items()}
                self.assertEqual(yaml.dump(objects), yaml.dump(expected))

    def test_releases_share_no_name_and_no_selector(self):
        names = []
        for release in ("anchor", "1", "true", "a.b", "a-b", "x" * 52 + "a", "x" * 52 + "b"):
            objects = render(EVERYTHING, release)
            names += objects
            for each in objects.values():
                self.assertRegex(each["metadata"]["name"], "^[a-z][-a-z0-9]{0,50}[a-z0-9]$")
            for selector in [*find(objects, "selector"), *find(objects, "labelSelector")]:
                labels = selector.get("matchLabels", selector)
                self.assertEqual(labels["app.kubernetes.io/instance"], release)
        self.assertCountEqual(names, set(names))

    def test_size_does_not_change_the_servers_pods(self):
        three, seven = (render({"size": size})["StatefulSet/anchor"]["spec"] for size in (3, 7))
        self.assertEqual(three["template"], seven["template"])

    def test_monitoring_has_the_projects_rules_and_dashboard(self):
        objects = render(EVERYTHING)
        rules = yaml.safe_load((DEPLOY / "monitoring/anchor-rules.yml").read_text())
        self.assertEqual(objects["PrometheusRule/anchor"]["spec"], rules)
        dashboard = objects["ConfigMap/anchor-dashboard"]["data"]["anchor-dashboard.json"]
        source = (DEPLOY / "monitoring/anchor-dashboard.json").read_text()
        self.assertEqual(json.loads(dashboard), json.loads(source))
        labels = list(find(objects["ServiceMonitor/anchor"], "replacement"))
        self.assertEqual(labels, ["anchor", "store/anchor"])

    def test_scheduling_values_reach_all_pods(self):
        values = {
            "imagePullSecrets": [{"name": "registry"}],
            "nodeSelector": {"disk": "fast"},
            "nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": []},
            "tolerations": [{"key": "store", "operator": "Exists"}],
            "priorityClassName": "high",
        }
        objects = render(EVERYTHING | values)
        for field, value in values.items():
            self.assertEqual(list(find(objects, field)), [value] * 4, field)

    def test_other_values_reach_their_fields(self):
        values = {
            "storage": {"size": "20Gi", "className": "fast"},
            "resources": {"limits": {"memory": "4Gi"}},
            "antiAffinity": "required",
            "extraArgs": ["--slow-request=1s"],
            "extraEnv": [{"name": "TZ", "value": "UTC"}],
            "backup": {"target": "volume", "encrypt": False, "volume": {"existingClaim": "mine"}},
        }
        objects = render(values)
        servers = objects["StatefulSet/anchor"]
        for field, value in [
            ("storage", "20Gi"),
            ("storageClassName", "fast"),
            ("limits", {"memory": "4Gi"}),
        ]:
            self.assertEqual(list(find(servers, field)), [value])
        self.assertTrue(any(find(servers, "requiredDuringSchedulingIgnoredDuringExecution")))
        self.assertIn("--slow-request=1s", next(find(servers, "args")))
        self.assertIn(values["extraEnv"][0], next(find(servers, "env")))
        self.assertEqual(list(find(objects, "claimName")), ["mine", "mine"])
        self.assertNotIn("PersistentVolumeClaim/anchor-backup", objects)
        self.assertNotIn("key-file", json.dumps(objects))


class Schema(unittest.TestCase):
    def test_refuses_typos_and_nonsense(self):
        for path, value in [
            ("replicas", 5),
            ("size", 1),
            ("size", 4),
            ("size", "3"),
            ("image.repository", "anchor:1"),
            ("image.tag", 1.5),
            ("storage.sise", "8Gi"),
            ("storage.size", "8GB"),
            ("quota", "256"),
            ("resources.request", {"cpu": 1}),
            ("resources.limits.memory", "512m"),
            ("extraArgs", ["--founders=a"]),
            ("tls.enable", True),
            ("tls.enabled", "yes"),
            ("tls.transition", True),
            ("backup.target", "nfs"),
            ("backup.target", "s3"),  # without a URL
            ("backup.s3.url", "s3://bucket"),  # without that target
            ("backup.keep", "a week"),
            ("backup.verify.schedule", "daily"),
            ("monitoring.servicemonitor", True),
            ("podLabels", {"app.kubernetes.io/name": "other"}),
        ]:
            with self.subTest(path=path, value=value):
                with self.assertRaisesRegex(RuntimeError, "specifications of the schema"):
                    render(nested(path, value))


if __name__ == "__main__":
    unittest.main()
