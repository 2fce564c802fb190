// Does for one pod what a kubelet does, according to the rendered manifests.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { Daemon, eventually, run, shell } from "./host.js";
import { required } from "./manifests.js";

export class Pod {
  /** @type {Daemon | undefined} */
  daemon;

  /**
   * @param {import("./cluster.js").Cluster} cluster
   * @param {string} name
   * @param {number} serial differs for each pod that the cluster has ever had
   */
  constructor(cluster, name, serial) {
    this.cluster = cluster;
    this.spec = cluster.manifests.pod;
    this.container = cluster.manifests.container;
    this.name = name;
    this.ip = cluster.address(serial);
    this.network = `${cluster.namespace}p${serial}`;
    this.root = `${cluster.directory}/root${serial}`;
  }

  get server() {
    return required(this.daemon);
  }

  /** Creates the network and the file system. */
  async create() {
    const { network, root, cluster } = this;
    await shell(`ip netns add ${network}
      ip link add name ${network} type veth peer name eth0 netns ${network}
      ip link set dev ${network} master ${cluster.namespace} up
      ip -n ${network} address add ${this.ip}${cluster.prefix} dev eth0
      ip -n ${network} link set eth0 up
      ip -n ${network} link set lo up
      mount --mkdir -t tmpfs -o mode=755 tmpfs ${root}
      cd ${root}
      for each in bin lib lib64 usr dev proc; do
        [ ! -e /$each ] || mount --mkdir --bind -o ro /$each $each
      done
      mount --bind -o ro /run/bin usr/local/bin
      mkdir etc
      printf '127.0.0.1 localhost\n::1 localhost\n' >etc/hosts
      echo 'hosts: files dns' >etc/nsswitch.conf
      echo 'nameserver ${cluster.address(1)}' >etc/resolv.conf
      echo 'search ${cluster.domain} svc.cluster.local cluster.local' >>etc/resolv.conf
      echo 'options ndots:5' >>etc/resolv.conf`);
    for (const { name, mountPath, readOnly } of required(this.container.volumeMounts)) {
      const source = await this.#volume(name);
      await shell(
        `mount --mkdir --bind -o ${readOnly ? "ro" : "rw"} ${source} ${root}${mountPath}`,
      );
    }
    if (this.container.securityContext?.readOnlyRootFilesystem) {
      await shell(`mount -o remount,bind,ro ${root}`);
    }
  }

  /** Returns the directory of a Secret, or of a claim, which it creates. @param {string} name */
  async #volume(name) {
    const { directory, manifests } = this.cluster;
    const group = this.spec.securityContext?.fsGroup ?? 0;
    const secret = this.spec.volumes?.find((volume) => volume.name === name)?.secret;
    if (secret) {
      const path = `${directory}/${secret.secretName}`;
      const mode = (secret.defaultMode ?? 0o644).toString(8);
      assert(secret.optional || existsSync(path), `the Secret ${secret.secretName} is missing`);
      await shell(`mkdir -p ${path}; chgrp -R ${group} ${path}
        find ${path} -type f -exec chmod ${mode} {} +`);
      return path;
    }
    assert(manifests.spec.volumeClaimTemplates?.some((claim) => claim.metadata?.name === name));
    const path = `${directory}/${name}-${this.name}`;
    if (!existsSync(path)) {
      await shell(`mount --mkdir -t tmpfs -o size=128m,mode=2775,gid=${group} tmpfs ${path}
        mkdir ${path}/lost+found`);
    }
    return path;
  }

  #environment() {
    /** @type {Record<string, string>} */
    const fields = {
      "metadata.name": this.name,
      "metadata.namespace": this.cluster.namespace,
      "status.podIP": this.ip,
    };
    /** @type {Record<string, string>} */
    const variables = { PATH: "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" };
    for (const { name, value, valueFrom } of required(this.container.env)) {
      const field = valueFrom?.fieldRef?.fieldPath;
      variables[name] = field ? required(fields[field]) : expand(required(value), variables);
    }
    return variables;
  }

  /** @param {string[]} command */
  #inside(command) {
    const { runAsUser, runAsGroup } = required(this.spec.securityContext);
    const chroot = ["chroot", `--userspec=+${runAsUser}:+${runAsGroup}`, "--groups=", this.root];
    return ["nsenter", `--net=/run/netns/${this.network}`, ...chroot, ...command];
  }

  start() {
    const variables = this.#environment();
    const words = [...required(this.container.command), ...required(this.container.args)];
    this.daemon = new Daemon(this.#inside(words.map((word) => expand(word, variables))), variables);
  }

  /** @param {string[]} command @param {Record<string, string>} variables */
  exec(command, variables = {}) {
    return run(this.#inside(command), { ...this.#environment(), ...variables });
  }

  /**
   * Returns the status of an HTTP request. Like a kubelet, it does not verify certificates.
   * @param {http.RequestOptions} options
   * @param {{port: string | number, scheme?: string}} target
   * @returns {Promise<number | undefined>}
   */
  request(options, target = required(this.container.readinessProbe?.httpGet)) {
    const port = required(this.container.ports?.find(({ name }) => name === target.port));
    return new Promise((resolve, reject) => {
      const all = {
        host: this.ip,
        port: port.containerPort,
        agent: false,
        rejectUnauthorized: false,
        signal: AbortSignal.timeout(options.timeout ?? 30_000),
        ...options,
      };
      (target.scheme === "HTTPS" ? https : http)
        .request(all, (response) => resolve(response.resume().statusCode))
        .on("error", reject)
        .end();
    });
  }

  /** @param {"startup" | "readiness" | "liveness"} kind */
  async probe(kind) {
    const target = required(this.container[`${kind}Probe`]?.httpGet);
    return (await this.request({ path: target.path }, target)) === 200;
  }

  async alive() {
    await eventually(`${this.name} has started`, () => this.probe("startup"));
    assert(await this.probe("liveness"), `${this.name} fails its liveness probe`);
  }

  async ready() {
    await this.alive();
    await eventually(`${this.name} is ready`, () => this.probe("readiness"));
  }

  preStop() {
    return this.exec(required(this.container.lifecycle?.preStop?.exec?.command));
  }

  /** Ends the pod as `kubectl delete pod` does. */
  async terminate() {
    await this.preStop();
    assert.equal(await this.server.stop("SIGTERM"), 0);
    await this.vanish();
  }

  /** Ends the pod as the failure of its node does: no connection is closed. */
  async vanish() {
    this.cluster.pods.delete(this.name);
    // The link is not deleted. dnsmasq exits if a link vanishes while it lists them at its start,
    // and other scenarios start it at any time.
    await shell(`ip link set dev ${this.network} down`);
    await this.server.stop();
  }
}

/** Replaces $(NAME). @param {string} text @param {Record<string, string>} variables */
function expand(text, variables) {
  return text.replace(/\$\((\w+)\)/g, (reference, name) => variables[name] ?? reference);
}
