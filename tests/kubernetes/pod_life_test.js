// What a pod's life does to its member. Start with run.sh.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { describe, it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Cluster } from "./cluster.js";
import { eventually, prepareHost, shell } from "./host.js";
import { readSource, required } from "./manifests.js";

/** @typedef {import("./pod.js").Pod} Pod */

/** Checks that pods find each other in DNS, but create no cluster. @param {Pod[]} pods */
async function expectWaiting(pods) {
  for (const pod of pods) await pod.server.logs("stands for");
  await sleep(2000); // ten rounds of the bootstrap protocol
  for (const pod of pods) {
    await pod.alive();
    assert(!(await pod.probe("readiness")));
    assert.doesNotMatch(pod.server.log, /member of a cluster/);
  }
}

/** preStop prints the new leader if it has transferred leadership. @param {Cluster} cluster */
async function expectPreStopTransfersOnlyFromLeader(cluster) {
  const leader = await cluster.leader();
  const follower = required([...cluster.pods.values()].find((pod) => pod !== leader));
  assert.equal(await follower.preStop(), "");
  assert.match(await leader.preStop(), /^anchor-\d/);
  assert.notEqual((await cluster.leader()).name, leader.name);
}

/** Moves all pods. At first their own names keep the old addresses. @param {Cluster} cluster */
async function moveAllWithStaleNames(cluster) {
  const old = [...cluster.pods.values()];
  await Promise.all(old.map((pod) => pod.vanish()));
  await cluster.publish(await cluster.start(), old);
  await cluster.pod("anchor-0").alive();
  await cluster.publish();
  await cluster.verify(3);
}

/** Runs the commands of the manual. @param {Cluster} cluster */
async function createTlsSecret({ directory, namespace }) {
  const commands = required(readSource("docs/operate/kubernetes.md").match(/```sh\n([^`]*)```/))[1];
  await shell(`cd ${directory}; PATH=/run/bin:$PATH NAME=anchor NAMESPACE=${namespace}
    ${commands}
    mv tls anchor-tls`);
}

/** @param {Cluster} cluster @param {string} scheme */
async function expectServiceNamesAccepted(cluster, scheme) {
  for (const name of ["anchor", `anchor.${cluster.namespace}.svc`, `anchor.${cluster.domain}`]) {
    const headers = { Host: `${name}:8001`, Origin: `${scheme}://${name}:8001` };
    const put = { method: "PUT", path: "/kv/page", headers };
    assert.equal(await cluster.pod("anchor-0").request(put), 200, name);
  }
}

/** Runs the manual's check before a rollout. @param {Cluster} cluster */
async function expectRolloutRefusedWhilePodIsDown(cluster) {
  const manual = readSource("docs/operate/kubernetes.md");
  const [, pod, command] = required(manual.match(/^kubectl exec (\S+) -- (.*) && kubectl rollout/m));
  const check = () => cluster.pod(pod).exec(command.split(" "));
  await eventually("the check allows a rollout", async () => Boolean(await check()));
  await cluster.pod("anchor-2").vanish();
  await assert.rejects(check(), /anchor-2/);
  await cluster.reconcile();
  await cluster.verify(3);
}

/** @param {Cluster} cluster */
async function restarts(cluster) {
  await cluster.publish([]);
  for (const pod of await cluster.start()) await pod.server.logs("cannot resolve");
  await cluster.publish();
  await cluster.verify(3);
  await expectServiceNamesAccepted(cluster, "http");
  await expectPreStopTransfersOnlyFromLeader(cluster);
  for (const name of cluster.names().reverse()) {
    await cluster.pod(name).terminate();
    await cluster.reconcile();
    await cluster.pod(name).ready();
  }
  await cluster.verify(3);
}

/** @param {Cluster} cluster */
async function failures(cluster) {
  await cluster.reconcile();
  await cluster.verify(3);
  await expectRolloutRefusedWhilePodIsDown(cluster);
  await (await cluster.leader()).vanish();
  await cluster.reconcile();
  await cluster.verify(3);
  await moveAllWithStaleNames(cluster);

  await cluster.pod("anchor-1").vanish();
  await cluster.deleteClaim("data-anchor-1");
  const [empty] = await cluster.reconcile();
  await empty.server.logs("anchorctl member remove anchor-1");
  await eventually("the pod exits with code 11", () => empty.server.child.exitCode === 11);
  await cluster.ctl("member remove anchor-1 --yes");
  empty.start();
  await cluster.verify(3);
}

/** @param {Cluster} cluster */
async function scaling(cluster) {
  const first = await cluster.reconcile();
  await cluster.verify(3);
  // DNS shows three new pods only each other.
  await cluster.publish([], first);
  const added = await cluster.start(cluster.names(6).slice(3));
  await cluster.publish(added, [...first, ...added]);
  await expectWaiting(added);
  await cluster.reconcile(7);
  await cluster.verify(7);
  for (const name of cluster.names(7).slice(3).reverse()) {
    await cluster.ctl(`member remove ${name} --yes`);
    await cluster.pod(name).terminate();
    await cluster.deleteClaim(`data-${name}`);
  }
  await cluster.verify(3);
  await cluster.reconcile(5);
  await cluster.verify(5);
}

/** @param {Cluster} cluster */
async function lostFounders(cluster) {
  await cluster.reconcile();
  await cluster.verify(5);
  for (const name of cluster.names(3)) {
    await cluster.pod(name).vanish();
    await cluster.deleteClaim(`data-${name}`);
  }
  await expectWaiting(await cluster.reconcile());
  const survivor = cluster.pod("anchor-4");
  await eventually(
    "a pod without quorum is unready",
    async () => !(await survivor.probe("readiness")),
  );
  await survivor.alive();
}

/** @param {Cluster} cluster */
async function secured(cluster) {
  await createTlsSecret(cluster);
  await cluster.reconcile();
  await cluster.verify(3);
  await expectServiceNamesAccepted(cluster, "https");
  cluster.token = (await cluster.ctl("user add root --role root")).trim();
  await cluster.ctl("auth enable");

  const withoutToken = await cluster.leader();
  await withoutToken.terminate();
  assert.match(withoutToken.server.log, /handed leadership over/);
  await cluster.reconcile(5);
  await cluster.verify(5);

  await cluster.ctl("role set operator --operate");
  const token = await cluster.ctl("user add pre-stop --role operator");
  writeFileSync(`${cluster.directory}/anchor-operator/token`, token);
  await expectPreStopTransfersOnlyFromLeader(cluster);
  await cluster.ctl("cluster health");
}

/** @param {Cluster} cluster */
async function srvRecords(cluster) {
  await createTlsSecret(cluster);
  cluster.replaceArgument("--peers", "--peers=_peer._tcp.anchor-peers");
  await cluster.publish([]);
  for (const pod of await cluster.start(cluster.names(4))) await pod.server.logs("no SRV records");
  await cluster.publish();
  await cluster.verify(4);
}

/** Only --peers can lead to members that advertise IP addresses. @param {Cluster} cluster */
async function advertisedIps(cluster) {
  const env = required(cluster.manifests.container.env);
  required(env.find(({ name }) => name === "ANCHOR_LISTEN")).value = "::";
  env.push({ name: "POD_IP", valueFrom: { fieldRef: { fieldPath: "status.podIP" } } });
  cluster.replaceArgument("--advertise", "--advertise=[$(POD_IP)]:9001");
  await cluster.reconcile();
  await cluster.verify(3);
  await moveAllWithStaleNames(cluster);
}

/** @param {Cluster} cluster */
async function countedBootstrap(cluster) {
  cluster.replaceArgument("--founders", "--bootstrap-expect=3");
  const pods = await cluster.start(cluster.names(6));
  // To the first three pods, this looks like a partition from the others.
  for (const pod of pods.slice(3)) await pod.vanish();
  await cluster.publish(pods);
  await expectWaiting(pods.slice(0, 3));
  await pods[0].server.logs("use --founders");
  await cluster.publish();
  await cluster.verify(3);
}

await prepareHost();
describe("pods", { concurrency: 8 }, () => {
  it("start before their DNS records exist, and survive a rolling restart", () =>
    new Cluster("three").play(restarts));
  it("survive new addresses and a lost volume", () => new Cluster("three").play(failures));
  it("scale up and down as one cluster", () => new Cluster("three").play(scaling));
  it("start as five, and create no second cluster when all founders lose their volumes", () =>
    new Cluster("five").play(lostFounders));
  it("work with TLS and access control", () => new Cluster("tls").play(secured));
  it("create and join a cluster through SRV records", () => new Cluster("tls").play(srvRecords));
  it("find moved members through AAAA records", () =>
    new Cluster("three", true).play(advertisedIps));
  it("wait while DNS lists more servers than --bootstrap-expect", () =>
    new Cluster("three").play(countedBootstrap));
});
