// The machine on which the pods run: the namespaces that run.sh has created.
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

/** Returns a command's output. @param {string[]} words @param {NodeJS.ProcessEnv} env */
export async function run([program, ...args], env = process.env) {
  return (await promisify(execFile)(program, args, { env, timeout: 90_000 })).stdout;
}

/** @param {string} script */
export const shell = (script) => run(["sh", "-ec", script]);

/** Creates a private /run for all files, with the programs in /run/bin. */
export async function prepareHost() {
  assert.equal(process.pid, 1, "start this test with run.sh, which isolates it");
  process.on("SIGINT", () => process.exit(130));
  process.umask(0o022);
  await shell(`mount -t tmpfs -o mode=755 tmpfs /run
    install -D -t /run/bin "$PROGRAMS/anchor" "$PROGRAMS/anchorctl"
    ip link set lo up`);
}

/** Waits until `holds` returns a true value without throwing.
 * @param {string} what @param {() => unknown} holds */
export async function eventually(what, holds) {
  let lastError = "";
  for (const end = Date.now() + 90_000; Date.now() < end; await sleep(200)) {
    try {
      if (await holds()) return;
    } catch (error) {
      lastError = `: ${error}`;
    }
  }
  assert.fail(`timed out waiting until ${what}${lastError}`);
}

/** A process in the background. */
export class Daemon {
  log = "";

  /** @param {string[]} words @param {NodeJS.ProcessEnv} env */
  constructor([program, ...args], env = process.env) {
    this.child = spawn(program, args, { env });
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream.on("data", (text) => (this.log += text));
    }
    this.closed = once(this.child, "close");
  }

  /** Returns the exit code. @param {NodeJS.Signals} signal */
  async stop(signal = "SIGKILL") {
    this.child.kill(signal);
    await this.closed;
    return this.child.exitCode;
  }

  /** @param {string} text */
  logs(text) {
    return eventually(`the log has "${text}"`, () => {
      assert(this.log.includes(text), `it ends with "${this.log.slice(-500)}"`);
      return true;
    });
  }
}
