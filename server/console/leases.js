// Reads leases. The server lists them only all at once, and tells the time left only for one at a
// time, so both are kept and read again as seldom as possible. Both need a quorum.
import { ask, chunksOf, send, statusOf } from './api.js';
import { permissions } from './permissions.js';
import { duration } from './phrases.js';
import { decoded } from './store.js';

/** @import {Bytes} from './bytes.js' */
/**
 * @typedef {object} LeaseList
 * @property {{id: bigint, ttlMs: number}[]} leases
 * @property {boolean} more whether further leases were not read
 * @property {number} askedAt
 * @property {number} lastsMs how long the list is reused
 */
/**
 * A lease is 'foreign' if it is not among the user's own.
 * @typedef {{state: 'live', ttlMs: number, endsAt: number, keys: Bytes[], more: boolean,
 *   owner: string} | {state: 'ended' | 'foreign'}} LeaseStatus
 */

const MOST_LEASES = 200_000;
const LIST_TIMEOUT_MS = 60_000;
const LIST_LASTS_MS = 3000;
const LIST_LASTS_MS_PER_LEASE = 0.5;
const STATUS_LASTS_MS = { least: 1000, most: 15_000 };
// A browser has six connections to a host, for all its windows.
const PARALLEL_REQUESTS = 2;

/** @returns {Promise<LeaseList>} */
async function readList() {
  const askedAt = performance.now();
  const leases = [];
  let rest = '';
  for await (const chunk of chunksOf(await send('lease', AbortSignal.timeout(LIST_TIMEOUT_MS)))) {
    const text = rest + chunk;
    let end = 0;
    // JSON.parse() would round the ids.
    for (const match of text.matchAll(/\{"id":(\d+),"ttl_ms":(\d+)[,}]/g)) {
      leases.push({ id: BigInt(match[1]), ttlMs: Number(match[2]) });
      end = match.index + match[0].length;
    }
    rest = text.slice(end);
    if (leases.length > MOST_LEASES) break;
  }
  const more = leases.splice(MOST_LEASES).length > 0;
  const lastsMs = LIST_LASTS_MS + leases.length * LIST_LASTS_MS_PER_LEASE;
  return { leases, more, askedAt, lastsMs };
}

/** @type {{reader: string, answer: Promise<LeaseList>, expiresAt: number} | null} */
let lastList = null;

export function forgetLeaseList() {
  lastList = null;
}

/** Returns the user's leases, or all if it may operate. Throws an ApiError. */
export async function listLeases() {
  const { operates, user } = await permissions();
  const reader = `${operates} ${user}`;
  if (lastList?.reader !== reader || performance.now() > lastList.expiresAt) {
    const asked = { reader, answer: readList(), expiresAt: Infinity };
    asked.answer.then(({ lastsMs }) => lastsMs, () => 0).then((lastsMs) => {
      asked.expiresAt = performance.now() + lastsMs;
    });
    lastList = asked;
  }
  return lastList.answer;
}

/** Returns '' if there is no owner. @param {{owner?: string | null, owner_id?: number}} json */
export const ownerText = ({ owner, owner_id: id }) =>
  owner ?? (id ? `removed user with the id ${id}` : '');

/** @param {LeaseStatus} [status] */
export const ownerOf = (status) => (status?.state === 'live' ? status.owner : '');

/** @param {bigint} id @returns {Promise<LeaseStatus>} */
async function readStatus(id) {
  const askedAt = performance.now();
  try {
    const { json } = await ask(`lease/${id}`);
    const keys = json.keys.map((/** @type {any} */ key) =>
      decoded(key.key ?? key, key.key_encoding));
    const endsAt = askedAt + json.remaining_ms;
    const owner = ownerText(json);
    return { state: 'live', ttlMs: json.ttl_ms, endsAt, keys, more: json.more, owner };
  } catch (error) {
    if (statusOf(error) === 404) return { state: 'ended' };
    if (statusOf(error) === 403) return { state: 'foreign' };
    throw error;
  }
}

/** Keeps the statuses of the leases that are on the screen. */
export class LeaseStatuses {
  /** @type {Map<bigint, {seenAt: number, dueAt: number, status?: LeaseStatus}>} */
  #entries = new Map();

  /** Returns undefined until the status is read. @param {bigint} id */
  get(id) {
    return this.#entries.get(id)?.status;
  }

  /**
   * Reads the statuses that are due, and forgets other leases. If a request fails, this forgets all
   * statuses and throws an ApiError.
   * @param {bigint[]} ids @param {AbortSignal} signal
   */
  async refresh(ids, signal) {
    const now = performance.now();
    this.#entries = new Map(
      ids.map((id) => [id, this.#entries.get(id) ?? { seenAt: now, dueAt: 0 }]));
    const due = [...this.#entries].filter(([, { dueAt }]) => dueAt <= now);
    const work = async () => {
      for (let next = due.shift(); next && !signal.aborted; next = due.shift()) {
        await LeaseStatuses.#update(...next);
      }
    };
    await Promise.all(Array.from({ length: PARALLEL_REQUESTS }, work)).catch((error) => {
      due.length = 0;
      this.forget();
      throw error;
    });
  }

  /** Call when the times cannot be kept current, so that none counts down wrongly. */
  forget() {
    this.#entries.clear();
  }

  /** @param {bigint} id @param {{seenAt: number, dueAt: number, status?: LeaseStatus}} entry */
  static async #update(id, entry) {
    // The server refuses to tell about another user's lease, and logs the refusal.
    const own = (await permissions()).operates ? null : await listLeases();
    if (own && !own.leases.some((lease) => lease.id === id)) {
      if (own.askedAt < entry.seenAt) return; // the lease may be newer than the list
      entry.status = { state: entry.status ? 'ended' : 'foreign' };
      entry.dueAt = Infinity;
      return;
    }
    const status = await readStatus(id);
    const now = performance.now();
    const { least, most } = STATUS_LASTS_MS;
    // Clients renew a lease about three times in each TTL.
    const lastsMs = status.state === 'live' ? (status.endsAt - now) / 4 : most;
    entry.status = status;
    entry.dueAt = status.state === 'foreign' ? Infinity
      : now + Math.min(Math.max(lastsMs, least), most);
  }
}

/** Returns the time that a lease has left, or why it has none. @param {LeaseStatus} [status] */
export function timeLeft(status) {
  if (status?.state === 'live') return duration(status.endsAt - performance.now());
  return status ? { ended: 'ended', foreign: 'not yours' }[status.state] : '';
}

/** Returns a lease's id in etcd's API, in hexadecimal, like kv::etcd_id_of(). @param {bigint} id */
export function etcdIdOf(id) {
  const bit = 1n << 31n;
  const rest = BigInt.asUintN(63, id);
  const setsBit = (rest === 0n) === (id !== rest);
  return BigInt.asIntN(64, rest / bit << 32n | (setsBit ? bit : 0n) | rest % bit).toString(16);
}

/** Reverses etcdIdOf(), like kv::lease_of_etcd_id(). @param {bigint} etcdId */
function leaseOfEtcdId(etcdId) {
  const bit = 1n << 31n;
  const bits = BigInt.asUintN(64, etcdId);
  const rest = (bits >> 32n) * bit | bits % bit;
  const isHigh = (rest === 0n) === ((bits & bit) !== 0n);
  return (isHigh ? 1n << 63n : 0n) | rest;
}

/** Returns 0 if the text is not a lease's id in anchor's own API. @param {string} text */
export const idOf = (text) =>
  (/^\d{1,20}$/.test(text) && BigInt(text) < 1n << 64n ? BigInt(text) : 0n);

/** Returns the leases that a typed id can mean, the likeliest first. @param {string} text */
function meaningsOf(text) {
  const [, minus, digits] = /^(-?)(?:0x)?([\da-f]{1,16})$/i.exec(text) ?? [];
  const hex = digits ? leaseOfEtcdId(BigInt(`0x${digits}`) * (minus ? -1n : 1n)) : 0n;
  // etcdctl prints 16 hexadecimal digits, and in JSON a decimal number.
  const decimal = /^-?\d{1,19}$/.test(text) ? leaseOfEtcdId(BigInt(text)) : 0n;
  if (digits?.length === 16 && text.startsWith('0')) return [hex].filter(Boolean);
  return [idOf(text), hex, decimal].filter(Boolean);
}

/**
 * Returns the lease with an id of anchor's or of etcd's API, or 0 if the text is no id. Digits can
 * be either, so a lease that exists is preferred. Throws an ApiError.
 * @param {string} text
 */
export async function findLease(text) {
  const ids = meaningsOf(text);
  if (ids.length > 1) {
    const statuses = new LeaseStatuses();
    // The statuses of users who may not operate come from the list, which may be old.
    if (!(await permissions()).operates) forgetLeaseList();
    await statuses.refresh(ids, AbortSignal.timeout(LIST_TIMEOUT_MS));
    return ids.find((id) => statuses.get(id)?.state === 'live') ?? ids[0];
  }
  return ids[0] ?? 0n;
}
