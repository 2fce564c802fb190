"""The Helm chart, without a cluster. Needs kubectl, and helm in the variable HELM."""

import json
import shutil
import tempfile
import unittest
from pathlib import Path

import yaml
from generate import S3, for_kustomize, manifests
from imitation import run
from rendering import DEPLOY, HELM, ROOT, helm, kustomize, package, render, servers

MONITORING = dict.fromkeys(("annotations", "serviceMonitor", "rules", "dashboard"), True)
EVERYTHING = {
    "tls": {
        "enabled": True,
        "secretPerPod": True,
        "issuerRef": {"name": "ca"},
        "probeOnLoopback": True,
    },
    "backup": {"target": "volume"},
    "networkPolicy": {"enabled": True},
    "monitoring": MONITORING | {"tokenSecretName": "token", "labels": {"release": "prometheus"}},
}


def claims(*numbers):
    return {f"PersistentVolumeClaim/data-anchor-{number}": {} for number in numbers}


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


class Package(unittest.TestCase):
    def test_is_reproducible(self):
        self.assertEqual(package("second").read_bytes(), package().read_bytes())

    def test_has_the_projects_version(self):
        version = run(ROOT / ".dev/version.sh").strip()
        fields = yaml.safe_load(run(HELM, "show", "chart", package()))
        self.assertEqual((fields["version"], fields["appVersion"]), (version, version))
        self.assertEqual(set(find(render(EVERYTHING), "image")), {f"anchor:{version}"})

    def test_passes_lint(self):
        for values in ({}, {"backup": S3}, EVERYTHING):
            helm("lint", "--strict", values=values)


class Objects(unittest.TestCase):
    maxDiff = None

    def test_generated_manifests_are_current(self):
        for path, text in manifests().items():
            self.assertEqual(path.read_text(), text, "run tests/kubernetes/generate.py")

    def test_equal_those_of_kustomize(self):
        for values, paths in [
            ({}, ["overlays/three"]),
            ({"size": 5}, ["overlays/five"]),
            ({"tls": {"enabled": True}}, ["overlays/tls"]),
            ({"backup": S3}, ["overlays/three", "backup"]),
        ]:
            with self.subTest(paths):
                objects = for_kustomize(render(values))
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
            fields = ("selector", "labelSelector", "podSelector")
            for selector in (each for field in fields for each in find(objects, field)):
                labels = selector.get("matchLabels", selector)
                self.assertEqual(labels["app.kubernetes.io/instance"], release)
        self.assertCountEqual(names, set(names))

    def test_size_does_not_change_the_servers_pods(self):
        three, seven = (
            render(EVERYTHING | {"size": size})["StatefulSet/anchor"]["spec"] for size in (3, 7)
        )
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

    def test_hook_has_limits_that_can_be_changed(self):
        job = render(nested("resize.resources.limits.memory", "1Gi"))["Job/anchor-resize"]
        self.assertEqual(list(find(job, "limits")), [{"cpu": "200m", "memory": "1Gi"}])

    def test_openshift_can_choose_the_ids(self):
        ids = dict.fromkeys(("runAsUser", "runAsGroup", "fsGroup"))
        objects = render(EVERYTHING | {"podSecurityContext": ids})
        self.assertEqual([each for field in ids for each in find(objects, field)], [])
        self.assertEqual(list(find(objects, "runAsNonRoot")), [True] * 4)

    def test_ca_can_have_its_own_secret(self):
        values = EVERYTHING | {"tls": EVERYTHING["tls"] | {"secretName": "trust"}}
        sources = [each for each in find(render(values), "secret") if "ca.crt" in str(each)]
        self.assertEqual(
            [each.get("name") or each["secretName"] for each in sources], ["trust"] * 4
        )

    def test_copies_of_the_usual_ca_never_expire_or_cause_an_alert(self):
        """cert-manager's CA lasts 90 days, is renewed on day 60, and is copied at each renewal."""
        spec = render(EVERYTHING)["Certificate/anchor-0"]["spec"]
        lifetime, early = (int(spec[key].split("h")[0]) for key in ("duration", "renewBefore"))
        for copied in range(120):
            expiry = copied // 60 * 60 + 90
            self.assertGreater(expiry - copied - (lifetime - early) / 24, 14)

    def test_pods_trust_the_cas_of_all_secrets_of_cert_manager(self):
        def trusted(values):
            variables = (each for env in find(render(EVERYTHING | values), "env") for each in env)
            return [each["value"] for each in variables if each["name"] == "ANCHOR_TLS_CA"]

        self.assertEqual(trusted({}), ["/etc/anchor/tls/ca"] * 3)
        for values in (
            {"tls": {"enabled": True, "secretPerPod": True}},
            {"tls": EVERYTHING["tls"] | {"secretName": "trust"}},
            {"image": {"tag": "0.5.0"}},
        ):
            self.assertEqual(trusted(values), ["/etc/anchor/tls/ca.crt"] * 3)

    def test_network_policy_opens_the_peer_port_only_to_the_servers(self):
        def rules(**values):
            objects = render({"networkPolicy": {"enabled": True} | values})
            servers = objects["StatefulSet/anchor"]["spec"]["selector"]
            policy = objects["NetworkPolicy/anchor"]["spec"]
            self.assertEqual(policy["podSelector"], servers)
            self.assertEqual(policy["ingress"][0], {"from": [{"podSelector": servers}]})
            return policy["ingress"][1:]

        (for_everyone,) = rules()
        closed = set(range(1, 65536))
        for each in for_everyone["ports"]:
            closed -= set(range(each["port"], each.get("endPort", each["port"]) + 1))
        self.assertEqual(closed, {9001})
        self.assertEqual(rules(allowClients=False), [])
        for values in ({}, {"networkPolicy": None}):
            self.assertNotIn("NetworkPolicy/anchor", render(values))

    def test_prometheus_gets_its_client_certificate(self):
        objects = render(EVERYTHING | {"monitoring": MONITORING | {"tlsSecretName": "mine"}})
        config = next(find(objects, "tlsConfig"))
        self.assertEqual(config["cert"], {"secret": {"name": "mine", "key": "tls.crt"}})
        self.assertEqual(config["keySecret"], {"name": "mine", "key": "tls.key"})

    def test_probes_port_joins_the_users_metrics_urls(self):
        values = EVERYTHING | {"extraArgs": ["--listen-metrics-urls=http://0.0.0.0:2381"]}
        arguments = next(find(render(values)["StatefulSet/anchor"], "args"))
        self.assertEqual(
            [each for each in arguments if "metrics" in each],
            ["--listen-metrics-urls=http://127.0.0.1:8019,http://0.0.0.0:2381"],
        )

    def test_probes_ask_the_client_port_by_default(self):
        objects = render({"tls": {"enabled": True}})
        self.assertEqual([each["scheme"] for each in find(objects, "httpGet")], ["HTTPS"] * 3)
        self.assertNotIn("listen-metrics-urls", json.dumps(objects))


class Dependency(unittest.TestCase):
    def parent(self, *dependencies):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "charts").mkdir()
        shutil.copy(package(), folder / "charts")
        fields = {"apiVersion": "v2", "name": "shop", "version": "1.0.0"}
        fields["dependencies"] = [
            {"name": "anchor", "version": "*"} | each for each in dependencies
        ]
        (folder / "Chart.yaml").write_text(json.dumps(fields))
        return folder

    def test_follows_its_condition(self):
        parent = self.parent({"condition": "anchor.enabled"})
        values = {"global": {"region": "north"}, "anchor": EVERYTHING | {"enabled": True}}
        self.assertEqual(render(values, "shop", parent), render(EVERYTHING, "shop"))
        self.assertEqual(render({"anchor": {"enabled": False}}, "shop", parent), {})

    def test_two_aliases_make_separate_clusters(self):
        parent = self.parent({"alias": "a"}, {"alias": "b"})
        values = {name: {"fullnameOverride": name, "instanceOverride": name} for name in "ab"}
        separate = render(values["a"], "a") | render(values["b"], "b")
        self.assertEqual(render(values, "shop", parent), separate)


class Claims(unittest.TestCase):
    def test_installation_refuses_those_of_a_larger_cluster(self):
        render({"size": 5}, cluster=claims(*range(5)))
        for last in (3, 4):
            with self.assertRaisesRegex(RuntimeError, f"data-anchor-{last} is left from a larger"):
                render({}, cluster=claims(0, 1, 2, last))

    def test_dependency_that_is_enabled_again_refuses_those_of_a_larger_cluster(self):
        render({}, upgrade=True, cluster=servers(3) | claims(*range(5)))
        with self.assertRaisesRegex(RuntimeError, "data-anchor-3 is left from a larger"):
            render({}, upgrade=True, cluster=claims(*range(5)))

    def test_growth_refuses_those_of_removed_members(self):
        render({"size": 5}, upgrade=True, cluster=servers(3) | claims(0, 1, 2))
        with self.assertRaisesRegex(RuntimeError, "data-anchor-4 is left from an earlier pod"):
            render({"size": 5}, upgrade=True, cluster=servers(3) | claims(0, 1, 2, 4))


class Schema(unittest.TestCase):
    def test_refuses_an_old_kubernetes(self):
        with self.assertRaisesRegex(RuntimeError, "requires kubeVersion"):
            helm("template", "anchor", "--kube-version=1.24.0", values={})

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
            ("tls.secretPerPod", True),  # without TLS, like the next three
            ("resize.tlsSecretName", "mine"),
            ("backup.tlsSecretName", "mine"),
            ("monitoring.tlsSecretName", "mine"),
            ("tls", {"enabled": True, "issuerRef": {"name": "ca"}}),  # without secretPerPod
            ("tls.issuerRef.kind", "Issuer"),  # without a name
            ("tls.secretName", "My Secret"),
            ("enabled", "yes"),
            ("fullnameOverride", "x" * 39),
            ("instanceOverride", "a b"),
            ("imagePullSecrets", ["registry"]),
            ("extraArgs", ["--tls-cert=mine.crt"]),
            ("extraEnv", [{"name": "A", "value": 1}]),
            ("extraVolumes", [{"name": "data"}]),
            ("extraVolumeMounts", [{"name": "mine"}]),
            ("resize.resource", {}),
            ("service.type", "ExternalName"),
            ("networkPolicy.enable", True),
            ("clusterDomain", "cluster.local."),
            ("antiAffinity", "hard"),
            ("topologySpreadConstraints", [{"maxSkew": 1}]),
            ("nodeAffinity.required", {}),
            ("tolerations", [{"name": "store"}]),
            ("podSecurityContext.readOnlyRootFilesystem", True),
            ("backup.extraArgs", ["--to=/tmp"]),
            ("backup.volume.accessMode", "ReadOnlyMany"),
            ("backup.verify.maxAge", "1"),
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
