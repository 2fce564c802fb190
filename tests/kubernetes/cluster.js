// A Kubernetes namespace with the rendered manifests: its network, DNS records, pods and a client.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Daemon, eventually, shell } from "./host.js";
import { render, required } from "./manifests.js";
import { Pod } from "./pod.js";

export class Cluster {
  static #count = 0;
  #number = ++Cluster.#count;
  namespace = `ns${this.#number}`;
  domain = `${this.namespace}.svc.cluster.local`;
  directory = `/run/${this.namespace}`;
  /** The pods that exist now. @type {Map<string, Pod>} */
  pods = new Map();
  /** The client's token, once access control is on. */
  token = "";
  /** @type {Pod[]} */
  #created = [];
  /** @type {Daemon | undefined} */
  #dns;
  /** @type {string[]} */
  #acknowledged = [];
  #clusterId = "";
  #over = false;

  /** @param {string} overlay */
  constructor(overlay, ipv6 = false) {
    this.manifests = render(overlay);
    this.ipv6 = ipv6;
    this.prefix = ipv6 ? "/64 nodad" : "/24";
  }

  /** @param {number} host */
  address(host) {
    return this.ipv6 ? `fd00:${this.#number}::${host}` : `10.0.${this.#number}.${host}`;
  }

  /**
   * Runs a scenario while a client writes.
   * @param {(cluster: Cluster) => Promise<void>} scenario
   */
  async play(scenario) {
    // Without an address of its own, a bridge changes its MAC address as pods come and go.
    await shell(`mkdir ${this.directory}
      ip link add name ${this.namespace} address 02:00:00:00:00:01 up type bridge
      ip address add ${this.address(1)}${this.prefix} dev ${this.namespace}`);
    const writing = this.#write();
    try {
      await scenario(this);
    } catch (error) {
      for (const pod of this.pods.values()) {
        console.error(`--- ${this.namespace}/${pod.name}\n${pod.daemon?.log.slice(-3000)}`);
      }
      throw error;
    } finally {
      this.#over = true;
      await Promise.all([
        writing,
        this.#dns?.stop(),
        ...this.#created.map((p) => p.daemon?.stop()),
      ]);
    }
  }

  async #write() {
    for (let i = 0; !this.#over; ++i, await sleep(50)) {
      const pod = [...this.pods.values()][i % this.pods.size];
      const headers = this.token ? { Authorization: `Bearer ${this.token}` } : {};
      const put = { method: "PUT", path: `/kv/k${i}`, headers, timeout: 2000 };
      if ((await pod?.request(put).catch(() => 0)) === 200) this.#acknowledged.push(`k${i}`);
    }
  }

  /** Replaces an argument of future pods. @param {string} flag @param {string} argument */
  replaceArgument(flag, argument) {
    const args = required(this.manifests.container.args);
    const index = args.findIndex((each) => each.startsWith(`${flag}=`));
    assert(index >= 0, `the manifests have no ${flag}`);
    args[index] = argument;
  }

  /** Starts pods together, at new addresses and without DNS records. @param {string[]} names */
  async start(names = this.names()) {
    const pods = names.map((name, i) => new Pod(this, name, this.#created.length + i + 2));
    this.#created.push(...pods);
    for (const pod of pods) await pod.create();
    for (const pod of pods) {
      pod.start();
      this.pods.set(pod.name, pod);
    }
    return pods;
  }

  /** Starts the missing pods and publishes all, as Kubernetes does. @param {number} [replicas] */
  async reconcile(replicas) {
    const started = await this.start(this.names(replicas).filter((name) => !this.pods.has(name)));
    await this.publish();
    return started;
  }

  names(replicas = required(this.manifests.spec.replicas)) {
    return Array.from({ length: replicas }, (_, i) => `${this.manifests.set.metadata?.name}-${i}`);
  }

  /** @param {string} name */
  pod(name) {
    return required(this.pods.get(name));
  }

  /**
   * Serves the records of the headless Service.
   * @param {Pod[]} listed the pods that the Service's name stands for
   * @param {Pod[]} named the pods whose own names have records
   */
  async publish(listed = [...this.pods.values()], named = listed) {
    const { services, spec } = this.manifests;
    const service = required(services.find((s) => s.metadata?.name === spec.serviceName)?.spec);
    assert(service.clusterIP === "None" && service.publishNotReadyAddresses);
    const name = `${spec.serviceName}.${this.domain}`;
    const records = named.map((pod) => `--host-record=${pod.name}.${name},${pod.ip}`);
    for (const pod of listed) {
      records.push(`--host-record=${name},${pod.ip}`);
      for (const port of required(service.ports)) {
        records.push(`--srv-host=_${port.name}._tcp.${name},${pod.name}.${name},${port.port}`);
      }
    }
    await this.#dns?.stop();
    this.#dns = new Daemon([
      ...["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts"],
      ...["--local=/#/", "--bind-interfaces", `--listen-address=${this.address(1)}`, ...records],
    ]);
    await this.#dns.logs("started");
  }

  /** Runs anchorctl in a pod. @param {string} line */
  ctl(line, pod = this.pod("anchor-0")) {
    const variables = this.token ? { ANCHOR_TOKEN: this.token } : undefined;
    return pod.exec(["anchorctl", "--timeout=60s", ...line.split(" ")], variables);
  }

  /**
   * @param {Pod} [pod]
   * @returns {Promise<{cluster_id: string, change: unknown,
   *                    members: {id: string, learner: boolean, leader: boolean}[]}>}
   */
  async membership(pod) {
    return JSON.parse(await this.ctl("member list -o json", pod));
  }

  async leader() {
    let id = "";
    await eventually("there is a leader", async () => {
      return (id = required((await this.membership()).members.find((each) => each.leader)).id);
    });
    return this.pod(id);
  }

  /**
   * Waits until `count` pods are the voters of the original cluster and accept writes. Checks that
   * each has all acknowledged writes.
   * @param {number} count
   */
  async verify(count) {
    const pods = this.names(count).map((name) => this.pod(name));
    for (const pod of pods) {
      await pod.ready();
      await eventually(`${pod.name} knows ${count} voters`, async () => {
        const { cluster_id, members, change } = await this.membership(pod);
        assert.equal(cluster_id, (this.#clusterId ||= cluster_id));
        assert.deepEqual(members.map(({ id }) => id).sort(), this.names(count));
        return !change && members.every(({ learner }) => !learner);
      });
    }
    const before = this.#acknowledged.length;
    await eventually("a write succeeds", () => this.#acknowledged.length > before);
    const acknowledged = [...this.#acknowledged];
    for (const pod of pods) {
      const keys = new Set((await this.ctl("ls", pod)).split("\n"));
      const lost = acknowledged.filter((key) => !keys.has(key));
      assert.deepEqual(lost, [], `${pod.name} lacks acknowledged writes`);
    }
  }

  /** @param {string} claim */
  deleteClaim(claim) {
    return shell(`cd ${this.directory}; umount ${claim}; rmdir ${claim}`);
  }
}
