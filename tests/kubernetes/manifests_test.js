import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { objectsIn, OVERLAYS, render, required, validate, VERSION } from "./manifests.js";

for (const overlay of readdirSync(OVERLAYS)) {
  const { objects, spec, pod, container, services, budget } = render(overlay);

  test(`${overlay}: fits the schemas`, () => objects.forEach(validate));

  test(`${overlay}: selectors and ports lead to the pods`, () => {
    const labels = required(spec.template.metadata?.labels);
    assert.deepEqual(spec.selector.matchLabels, labels);
    assert.deepEqual(budget.spec?.selector?.matchLabels, labels);
    for (const service of services) {
      assert.deepEqual(service.spec?.selector, labels);
      for (const { port, targetPort } of required(service.spec?.ports)) {
        assert.equal(container.ports?.find(({ name }) => name === targetPort)?.containerPort, port);
      }
    }
  });

  test(`${overlay}: pods start together and are evicted one at a time`, () => {
    assert.equal(spec.podManagementPolicy, "Parallel");
    assert.equal(budget.spec?.maxUnavailable, 1);
  });

  test(`${overlay}: has the settings of the Pod Security Standard "restricted"`, () => {
    assert.equal(pod.securityContext?.runAsNonRoot, true);
    assert.equal(pod.securityContext?.seccompProfile?.type, "RuntimeDefault");
    assert.equal(container.securityContext?.allowPrivilegeEscalation, false);
    assert.deepEqual(container.securityContext?.capabilities, { drop: ["ALL"] });
  });

  test(`${overlay}: the image has the project's version`, () => {
    assert.equal(container.image, `anchor:${VERSION}`);
  });
}

test("backup: fits the schemas, and its pods are not taken for servers", () => {
  const objects = objectsIn(`${OVERLAYS}/../backup`);
  assert.equal(objects.length, 2);
  objects.forEach(validate);
  const text = JSON.stringify(objects);
  assert(!text.includes('"app.kubernetes.io/name":"anchor"'));
  assert.equal(text.split(`"image":"${render("three").container.image}"`).length, 3);
});

test("validation rejects misspelt fields and wrong values", () => {
  const text = JSON.stringify(render("three").set);
  for (const [right, wrong, error] of [
    ["readinessProbe", "readynessProbe", "unknown fields.*readynessProbe"],
    ["secretName", "secretname", "unknown fields.*secretname"],
    ['"replicas":3', '"replicas":"3"', "replicas must be integer"],
    ["apps/v1", "apps/v2", "unknown apiVersion"],
  ]) {
    assert.throws(() => validate(JSON.parse(text.replace(right, wrong))), new RegExp(error));
  }
});
