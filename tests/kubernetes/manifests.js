// Renders the manifests, and checks them against Kubernetes' schemas.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { Deployment } from "kubernetes-models/apps/v1/Deployment";
import { StatefulSet } from "kubernetes-models/apps/v1/StatefulSet";
import { CronJob } from "kubernetes-models/batch/v1/CronJob";
import { PodDisruptionBudget } from "kubernetes-models/policy/v1/PodDisruptionBudget";
import { Service } from "kubernetes-models/v1/Service";
import { parseAllDocuments } from "yaml";

const SOURCES = `${import.meta.dirname}/../..`;
export const OVERLAYS = `${SOURCES}/server/deploy/kubernetes/overlays`;

export const VERSION = execFileSync(`${SOURCES}/.dev/version.sh`).toString().trim();

/** Returns a value that must exist. @template T @param {T} value */
export function required(value) {
  assert(value !== undefined && value !== null, "a required value is missing");
  return value;
}

/** The output of kubectl, by path. @type {Map<string, string>} */
const rendered = new Map();

/** @param {string} path of a kustomization @returns {object[]} */
export function objectsIn(path) {
  const text =
    rendered.get(path) ?? String(execFileSync("kubectl", ["kustomize", path], { stdio: "pipe" }));
  rendered.set(path, text);
  return parseAllDocuments(text).map((document) => document.toJS());
}

/** @param {string} overlay */
export function render(overlay) {
  const objects = objectsIn(`${OVERLAYS}/${overlay}`);
  const set = required(objects.find(StatefulSet.is));
  const spec = required(set.spec);
  const pod = required(spec.template.spec);
  return {
    objects,
    set,
    spec,
    pod,
    container: pod.containers[0],
    services: objects.filter(Service.is),
    budget: required(objects.find(PodDisruptionBudget.is)),
  };
}

/**
 * Throws unless the object fits its schema. The schemas tolerate unknown fields, so this also
 * rejects each field that the validator has not read.
 * @param {object} object
 */
export function validate(object) {
  const models = [StatefulSet, Service, PodDisruptionBudget, Deployment, CronJob];
  const model = models.find((each) => each.is(object));
  assert(model, "unknown apiVersion or kind");
  /** @type {Set<string>} */
  const unread = new Set();
  /** @type {(value: unknown, path: string) => unknown} */
  const watched = (value, path) => {
    if (typeof value !== "object" || value === null) return value;
    const copy = Array.isArray(value) ? [] : {};
    for (const [key, child] of Object.entries(value)) {
      unread.add(`${path}.${key}`);
      Reflect.set(copy, key, watched(child, `${path}.${key}`));
    }
    return new Proxy(copy, {
      get(target, key) {
        unread.delete(`${path}.${String(key)}`);
        return Reflect.get(target, key);
      },
    });
  };
  model.prototype.validate.call(watched(object, ""));
  assert(unread.size === 0, `unknown fields: ${[...unread].join(", ")}`);
}
