// Runs real servers on free loopback ports. The script's first argument is the build directory.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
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

export class Server {
  /** The token for ctl() and request(). */
  token = '';

  /**
   * @param {(...words: (string | number)[]) => Promise<string>} tell commands the launcher
   * @param {number} number @param {string} address
   */
  constructor(tell, number, address) {
    this.tell = tell;
    this.number = number;
    this.address = address;
  }

  async start() {
    await this.tell('start', this.number);
    await eventually(() => this.request('GET', 'livez'));
  }

  kill() {
    return this.tell('kill', this.number);
  }

  async freeze() {
    process.kill(Number(await this.tell('pid', this.number)), 'SIGSTOP');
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

  /** Writes keys with empty values. @param {string[]} keys */
  async putAll(keys, lease = 0) {
    for (let at = 0; at < keys.length; at += 128) {
      const success = keys.slice(at, at + 128).map((key) => ({ op: 'put', key, value: '', lease }));
      await this.request('POST', 'txn', { success });
    }
  }

  /** Returns the id of a new lease. @param {string} ttl @returns {Promise<number>} */
  async grant(ttl) {
    return JSON.parse(await this.request('POST', `lease?ttl=${ttl}`)).id;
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

/**
 * Runs the program `launcher` with the servers n1, n2, ..., which are not started yet.
 * @param {number} size @param {...string} options
 */
export async function openCluster(size, ...options) {
  const directory = mkdtempSync(join(scratch, 'cluster'));
  const launcher = spawn(program('launcher'),
    [directory, '--prefix', 'n', '--size', String(size), ...options,
      '--steady', '--', '--log-level', 'error'],
    { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(launcher, 'exit');
  const answers = createInterface(launcher.stdout)[Symbol.asyncIterator]();
  /** @param {...(string | number)} words */
  async function tell(...words) {
    launcher.stdin.write(`${words.join('\t')}\n`);
    const answer = String((await answers.next()).value);
    assert.match(answer, /^ok /);
    return answer.slice(3);
  }
  const addresses = (await tell('endpoints')).split(',');
  const servers = addresses.map((address, index) => new Server(tell, index + 1, address));
  /** Ends the servers, and shows the errors that they have logged. */
  async function close() {
    launcher.stdin.end();
    await ended;
    for (const name of readdirSync(directory).filter((each) => each.endsWith('.log'))) {
      process.stderr.write(readFileSync(join(directory, name)));
    }
  }
  return { servers, tell, close };
}

/**
 * Starts a cluster that ends with the test.
 * @param {import('node:test').TestContext} test @param {number} size
 */
export async function startCluster(test, size) {
  const { servers, tell, close } = await openCluster(size);
  test.after(close);
  await tell('up');
  return servers;
}

/**
 * Forwards a free port to a server until the test ends, as a tunnel does.
 * @param {import('node:test').TestContext} test @param {Server} server
 */
export async function openTunnel(test, server) {
  /** @type {Set<import('node:net').Socket>} */
  const sockets = new Set();
  let target = server;
  const listener = createServer((near) => {
    const { hostname, port } = new URL(`http://${target.address}`);
    const far = connect(Number(port), hostname);
    for (const [one, other] of [[near, far], [far, near]]) {
      sockets.add(one.on('error', () => other.destroy()));
      one.pipe(other);
    }
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  /** Closes all connections, and forwards further ones to another server. @param {Server} next */
  function leadTo(next) {
    target = next;
    for (const socket of sockets) socket.destroy();
  }
  test.after(() => {
    listener.close();
    leadTo(server);
  });
  const { port } = /** @type {import('node:net').AddressInfo} */ (listener.address());
  return { address: `127.0.0.1:${port}`, leadTo };
}
