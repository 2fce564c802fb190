// Reads, watches and writes keys. Keys travel in parameters and bodies, never in a path, where the
// browser would resolve "..".
import { ask, send } from './api.js';
import { fromText, toUrl } from './bytes.js';

/** @import {ApiError} from './api.js' */
/** @import {Bytes} from './bytes.js' */
/** @typedef {{key: Bytes, value: Bytes, revision: number, version: number, lease: number}} Item */

export const PAGE_KEYS = 100;
export const STALE_NOTE =
  'Stale read: this server has not caught up with a leader, and may lack newer writes.';
const STALE_MS = 3000;
const VALUE_TIMEOUT_MS = 30_000;
// The longest encoded key that fits twice into the 8 KiB that proxies allow for a request line.
const SHORT_KEY = 3900;

/** @param {string} text @param {string} [encoding] @returns {Bytes} */
export const decoded = (text, encoding) => (encoding === 'base64' ? atob(text) : fromText(text));

/** @param {Bytes} key */
const keyFields = (key) => ({ key: btoa(key), key_encoding: 'base64' });

/** @param {Record<string, any>} json @returns {Item} */
function itemOf(json) {
  return {
    key: decoded(json.key, json.key_encoding),
    value: decoded(json.value ?? '', json.encoding),
    revision: json.mod_revision,
    version: json.version,
    lease: json.lease,
  };
}

/**
 * Reads this server's copy of a range, which needs no quorum.
 * @param {string} query @param {number} [timeoutMs]
 * @returns {Promise<{items: Item[], count: number, next: Bytes | null, revision: number,
 *   stale: boolean}>}
 */
async function readRange(query, timeoutMs) {
  const { json, headers } = await ask(`kv/?${query}&consistency=stale`, { timeoutMs });
  return {
    items: json.kvs.map(itemOf),
    count: json.count,
    next: json.more ? decoded(json.next, json.next_encoding) : null,
    revision: json.revision,
    stale: Number(headers.get('Anchor-Age-Ms') ?? Infinity) > STALE_MS,
  };
}

/** Returns a page of keys without values. @param {Bytes} prefix @param {Bytes} start */
export function listKeys(prefix, start) {
  return readRange(`prefix=${toUrl(prefix)}&start=${toUrl(start)}&keys=true&limit=${PAGE_KEYS}`);
}

/** @param {Bytes} key @param {{withValue: boolean}} options */
export async function readKey(key, { withValue }) {
  const name = toUrl(key);
  // The exact range is preferred because it needs the right for this key only.
  const range = name.length <= SHORT_KEY ? `start=${name}&end=${name}%00` : `prefix=${name}`;
  const { items, revision, stale } = await (withValue
    ? readRange(`${range}&limit=1`, VALUE_TIMEOUT_MS)
    : readRange(`${range}&limit=1&keys=true`));
  return { item: items.find((item) => item.key === key) ?? null, revision, stale };
}

/**
 * Reports the changes of a key after a revision, until the watch ends.
 * @param {Bytes} key @param {number} after @param {AbortSignal} signal
 * @param {(item: Item | null, revision: number) => void} onChange
 */
export async function watchKey(key, after, signal, onChange) {
  await readEvents(`key=${toUrl(key)}&from=${after + 1}`, signal, (type, json) => {
    if (type === 'put' || type === 'delete') {
      onChange(type === 'put' ? itemOf(json) : null, json.mod_revision);
    }
  });
}

/**
 * Reports the events of a watch, until it ends.
 * @param {string} query @param {AbortSignal} signal
 * @param {(type: string, json: Record<string, any>) => void} onEvent
 */
async function readEvents(query, signal, onEvent) {
  const { body } = await send(`watch?${query}`, signal);
  if (!body) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const events = (rest + chunk.value).split('\n\n');
    rest = events.pop() ?? '';
    for (const event of events) {
      const [, type, data] = /event: (\w+)\ndata: ([^\n]*)/.exec(event) ?? [];
      if (type && data) onEvent(type, JSON.parse(data));
    }
  }
}

/**
 * A state of a key. `item` is null after a deletion. `before` is absent if the history lacks it.
 * @typedef {{revision: number, item: Item | null, before?: Item | null}} Version
 */

/**
 * Returns the newest versions of a key in the cluster's history, the newest first.
 * @param {Bytes} key @param {number} most @param {AbortSignal} signal
 * @returns {Promise<Version[]>}
 */
export async function readHistory(key, most, signal) {
  const { item, revision } = await readKey(key, { withValue: true });
  /** @type {Version[]} */
  const versions = [];
  let complete = false;
  await readEvents(`key=${toUrl(key)}&to=${revision}&prev=true`, signal, (type, json) => {
    complete = type === 'progress';
    if (type !== 'put' && type !== 'delete') return;
    const before = json.prev ? itemOf(json.prev) : null;
    if (before && versions.length === 0) versions.push({ revision: before.revision, item: before });
    const after = type === 'put' ? itemOf(json) : null;
    versions.push({ revision: json.mod_revision, item: after, before });
    if (versions.length > most) versions.shift();
  });
  if (!complete) throw new Error('The history could not be read to its end. Try again.');
  return versions.length === 0 && item ? [{ revision: item.revision, item }] : versions.reverse();
}

/**
 * Writes a key with its lease, or deletes it, if it has not changed. `done` is also true if the key
 * already has the wanted state, so that an attempt with an unknown outcome can be repeated.
 * @param {Bytes} key
 * @param {Item | null} expected null if the key must not exist
 * @param {Bytes | null} value null to delete the key
 * @param {number} lease that of `expected`, or 0
 * @returns {Promise<{done: boolean, found: Item | null}>} `found` was there instead of `expected`
 */
export async function compareAndSwap(key, expected, value, lease = expected?.lease ?? 0) {
  const named = keyFields(key);
  // JavaScript rounds the ids that etcd's clients may choose.
  const leased = Number.isSafeInteger(lease) ? { lease } : { keep_lease: true };
  const write = value === null
    ? { op: 'delete' }
    : { op: 'put', value: btoa(value), encoding: 'base64', ...leased };
  const body = {
    compare: [{ ...named, target: 'mod_revision', op: '=', value: expected?.revision ?? 0 }],
    success: [{ ...named, ...write }],
    failure: [{ ...named, op: 'get' }],
  };
  const { json } = await ask('txn', { body, timeoutMs: VALUE_TIMEOUT_MS }).catch((error) => {
    throw new Error(explainFailedWrite(error, lease));
  });
  if (json.succeeded) return { done: true, found: null };
  const [found = null] = json.results[0].kvs.map(itemOf);
  return { done: (found?.value ?? null) === value, found };
}

/** @param {ApiError} error @param {number} lease */
function explainFailedWrite(error, lease) {
  if (error.outcome === 'unknown') {
    return `Outcome unknown: ${error.message}. The change may take effect, now or later. ` +
      'Trying again is safe.';
  }
  if (error.status === 404) {
    return `Nothing was changed: lease ${lease} cannot be kept, because it has expired or is the ` +
      "key's own TTL. To write the key with a new TTL, use 'anchorctl put --ttl'.";
  }
  return `Nothing was changed: ${error.message}`;
}
