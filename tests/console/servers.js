// Runs real servers on free loopback ports. The script's first argument is the build directory.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

export const PATIENCE_MS = 60_000;
export const run = promisify(execFile);
export const scratch = mkdtempSync(join(tmpdir(), 'anchor-console-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true, maxRetries: 5 }));

/** @param {string} name */
export const program = (name) => resolve(process.argv[2], name);

/**
 * Repeats `check` until it does not throw, and returns its result.
 * @template T
 * @param {() => Promise<T>} check
 */
export async function eventually(check) {
  for (const deadline = Date.now() + PATIENCE_MS; Date.now() < deadline; await sleep(50)) {
    try {
      return await check();
    } catch {
      // The attempt after the deadline reports the error.
    }
  }
  return check();
}

/**
 * Starts a program that ends with this process at the latest.
 * @param {string} name @param {string[]} args @param {Record<string, string>} [environment]
 */
export function launch(name, args, environment) {
  return spawn('setpriv', ['--pdeathsig', 'KILL', program(name), ...args],
    { stdio: ['ignore', 'ignore', 'inherit'], env: { ...process.env, ...environment } });
}

// Below the ports of outgoing connections, which could take the port of a stopped server.
let nextPort = 23_500;
// Each run has its own loopback address, so that several can run side by side.
const HOST = `127.${1 + (process.pid >> 16)}.${(process.pid >> 8) & 255}.${process.pid & 255}`;

function freePort() {
  return eventually(async () => {
    const port = nextPort++;
    const probe = createServer().listen(port, HOST);
    await once(probe, 'listening');
    await once(probe.close(), 'close');
    return port;
  });
}

export class Server {
  /** @type {import('node:child_process').ChildProcess | null} */
  process = null;
  /** The token for ctl() and request(). */
  token = '';

  /** @param {string} id @param {number} port @param {number} httpPort */
  constructor(id, port, httpPort) {
    this.id = id;
    this.peerAddress = `${HOST}:${port}`;
    this.address = `${HOST}:${httpPort}`;
    this.options = ['--id', id, '--dir', join(scratch, String(port)), '--listen', HOST,
      '--port', String(port), '--http-port', String(httpPort), '--election-timeout', '1s',
      '--log-level', 'error'];
  }

  /** @param {Record<string, string>} [environment] */
  async start(environment) {
    this.process = launch('anchor', this.options, environment);
    await eventually(() => this.request('GET', 'livez'));
  }

  async kill() {
    if (this.process?.kill('SIGKILL')) await once(this.process, 'exit');
  }

  /** Runs anchorctl and returns its output. @param {...string} args */
  async ctl(...args) {
    const token = this.token ? ['--token', this.token] : [];
    const options = ['--endpoints', this.address, '--timeout', '30s', ...token];
    return (await run(program('anchorctl'), [...options, ...args])).stdout.trim();
  }

  /**
   * Returns the body of a successful answer.
   * @param {string} method @param {string} path @param {object} [body]
   */
  async request(method, path, body) {
    const authorization = this.token && { Authorization: `Bearer ${this.token}` };
    const response = await fetch(`http://${this.address}/${path}`, {
      method,
      headers: { 'Content-Type': 'application/json', Connection: 'close', ...authorization },
      body: JSON.stringify(body),
    });
    const text = await response.text();
    assert.ok(response.ok, text);
    return text;
  }

  /** @param {string | Buffer} key @param {string | Buffer} value */
  async put(key, value, lease = 0) {
    const put = { op: 'put', ...named(key), value: base64(value), encoding: 'base64', lease };
    await this.request('POST', 'txn', { success: [put] });
  }

  /**
   * @param {string | Buffer} key
   * @returns {Promise<{bytes: Buffer, value: string, version: number, lease: number} | undefined>}
   */
  async get(key) {
    const answer = await this.request('POST', 'txn', { success: [{ op: 'get', ...named(key) }] });
    const [item] = JSON.parse(answer).results[0].kvs;
    return item && { ...item, bytes: Buffer.from(item.value, item.encoding) };
  }
}

/** @param {string | Buffer} data */
const base64 = (data) => Buffer.from(data).toString('base64');

/** @param {string | Buffer} key */
const named = (key) => ({ key: base64(key), key_encoding: 'base64' });

/** Returns the servers n1, n2, ... of a new cluster, not started yet. @param {number} size */
export async function planCluster(size) {
  const servers = [];
  for (let number = 1; number <= size; ++number) {
    servers.push(new Server(`n${number}`, await freePort(), await freePort()));
  }
  const peers = servers.map((server) => server.peerAddress).join();
  for (const { options } of size > 1 ? servers : []) {
    options.push('--bootstrap-expect', String(size), '--peers', peers);
  }
  return servers;
}

/** @param {Server[]} servers */
export async function untilReady(servers) {
  for (const server of servers) await eventually(() => server.request('GET', 'readyz'));
}

/**
 * Starts a cluster that ends with the test.
 * @param {import('node:test').TestContext} test @param {number} size
 */
export async function startCluster(test, size) {
  const servers = await planCluster(size);
  test.after(() => Promise.all(servers.map((server) => server.kill())));
  await Promise.all(servers.map((server) => server.start()));
  await untilReady(servers);
  return servers;
}
