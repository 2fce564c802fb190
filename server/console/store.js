// Reads, watches and writes keys. Keys travel in parameters and bodies, never in a path, where the
// browser would resolve "..".
import { ask, chunksOf, send } from './api.js';
import { fromText, toUrl } from './bytes.js';

/** @import {ApiError} from './api.js' */
/** @import {Bytes} from './bytes.js' */
/**
 * @typedef {{key: Bytes, value: Bytes, revision: number, created: number, version: number,
 *   lease: bigint}} Item
 * @typedef {{prefix: Bytes, count: number}} Folder
 */

export const PAGE_KEYS = 100;
export const STALE_NOTE =
  'Stale read: this server has not caught up with a leader, and may lack newer writes.';
const SCAN_KEYS = 500;
const STALE_MS = 3000;
const VALUE_TIMEOUT_MS = 30_000;
// The longest encoded key that fits twice into the 8 KiB that proxies allow for a request line.
const SHORT_KEY = 3900;

/** @param {string} text @param {string} [encoding] @returns {Bytes} */
export const decoded = (text, encoding) => (encoding === 'base64' ? atob(text) : fromText(text));

/** @param {Bytes} key */
const keyFields = (key) => ({ key: btoa(key), key_encoding: 'base64' });

/**
 * Parses an answer with the ids of leases as strings, since JavaScript rounds numbers above 2^53.
 * The pattern cannot match inside a string, where quotes are escaped.
 * @param {string} text
 */
const parse = (text) => JSON.parse(text.replace(/([{,]"lease":)(\d+)/g, '$1"$2"'));

/** @param {Record<string, any>} json @returns {Item} */
function itemOf(json) {
  return {
    key: decoded(json.key, json.key_encoding),
    value: decoded(json.value ?? '', json.encoding),
    revision: json.mod_revision,
    created: json.create_revision,
    version: json.version,
    lease: BigInt(json.lease),
  };
}

/**
 * Reads this server's copy of a range, which needs no quorum.
 * @param {string} query @param {number} [timeoutMs]
 * @returns {Promise<{items: Item[], folders: Folder[], count: number, cursor: string | null,
 *   revision: number, stale: boolean}>}
 */
async function readRange(query, timeoutMs) {
  const { json, headers } = await ask(`kv/?${query}&consistency=stale`, { timeoutMs, parse });
  return {
    items: json.kvs.map(itemOf),
    folders: (json.folders ?? []).map((/** @type {Record<string, any>} */ folder) =>
      ({ prefix: decoded(folder.prefix, folder.key_encoding), count: folder.count })),
    count: json.count,
    cursor: json.cursor ?? null,
    revision: json.revision,
    stale: Number(headers.get('Anchor-Age-Ms') ?? Infinity) > STALE_MS,
  };
}

/**
 * Returns a page of keys without values. With `folders`, these are the keys and folders of one
 * level, and the server leaves out what the user may not read.
 * @param {Bytes} prefix @param {string} cursor empty for the first page
 * @param {{folders: boolean}} options
 */
export function listKeys(prefix, cursor, { folders }) {
  return readRange(
    `prefix=${toUrl(prefix)}&cursor=${cursor}&folders=${folders}&keys=true&limit=${PAGE_KEYS}`);
}

/**
 * Yields the pages of the keys that have a prefix and are in one of the ranges, without values. All
 * pages show the same revision.
 * @param {Bytes} prefix @param {{start: Bytes, end: Bytes | null}[]} ranges
 * @param {{folders: boolean}} options as for listKeys()
 */
export async function* scanKeys(prefix, ranges, { folders }) {
  let revision = '';
  for (const { start, end } of ranges) {
    const until = end === null ? '' : `&end=${toUrl(end)}`;
    const bounds = `prefix=${toUrl(prefix)}&start=${toUrl(start)}${until}`;
    for (let cursor = /** @type {string | null} */ (''); cursor !== null;) {
      const page = await readRange(
        `${bounds}&cursor=${cursor}&folders=${folders}&keys=true&limit=${SCAN_KEYS}${revision}`);
      revision = `&revision=${page.revision}`;
      cursor = page.cursor;
      yield page;
    }
  }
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
 * Reports the events of a watch until it ends. Returns the revision after which the watch began.
 * @param {string} query @param {AbortSignal} signal
 * @param {(type: string, json: Record<string, any>) => void} onEvent
 */
async function readEvents(query, signal, onEvent) {
  let firstId;
  let rest = '';
  for await (const chunk of chunksOf(await send(`watch?${query}`, signal))) {
    const events = (rest + chunk).split('\n\n');
    rest = events.pop() ?? '';
    for (const event of events) {
      firstId ??= /^id: (\d+)$/.exec(event)?.[1];
      const [, type, data] = /event: (\w+)\ndata: ([^\n]*)/.exec(event) ?? [];
      if (type && data) onEvent(type, parse(data));
    }
  }
  return Number(firstId ?? 0);
}

/**
 * A state of a key. `item` is null after a deletion. `before` is absent if the history lacks it.
 * @typedef {{revision: number, item: Item | null, before?: Item | null}} Version
 */

/**
 * @typedef {object} KeyHistory
 * @property {Version[]} versions the newest first
 * @property {boolean} more whether the cluster has older versions than these
 * @property {number} oldest the oldest revision that is not compacted
 */

/**
 * Returns the newest versions of a key in the cluster's history.
 * @param {Bytes} key @param {number} most @param {AbortSignal} signal
 * @returns {Promise<KeyHistory>}
 */
export async function readHistory(key, most, signal) {
  const { item, revision } = await readKey(key, { withValue: true });
  /** @param {Item} kept @returns {Version} */
  const firstKnown = (kept) =>
    ({ revision: kept.revision, item: kept, ...(kept.version === 1 && { before: null }) });
  /** @type {Version[]} */
  const versions = [];
  let complete = false;
  let more = false;
  const query = `key=${toUrl(key)}&to=${revision}&prev=true`;
  const oldest = await readEvents(query, signal, (type, json) => {
    complete = type === 'progress';
    if (type !== 'put' && type !== 'delete') return;
    const before = json.prev ? itemOf(json.prev) : null;
    if (before && versions.length === 0) versions.push(firstKnown(before));
    const after = type === 'put' ? itemOf(json) : null;
    versions.push({ revision: json.mod_revision, item: after, before });
    more ||= versions.length > most;
    if (more) versions.shift();
  });
  if (!complete) throw new Error('The history could not be read to its end. Try again.');
  if (versions.length === 0 && item) versions.push(firstKnown(item));
  return { versions: versions.reverse(), more, oldest };
}

/**
 * Writes a key with its lease, or deletes it, if it has not changed. `done` is also true if the key
 * already has the wanted state, so that an attempt with an unknown outcome can be repeated.
 * @param {Bytes} key
 * @param {Item | null} expected null if the key must not exist
 * @param {Bytes | null} value null to delete the key
 * @param {bigint} lease that of `expected`, or 0
 * @returns {Promise<{done: boolean, found: Item | null}>} `found` was there instead of `expected`
 */
export async function compareAndSwap(key, expected, value, lease = expected?.lease ?? 0n) {
  const named = keyFields(key);
  // JSON.stringify() cannot write all ids that etcd's clients may choose.
  const leased = lease <= Number.MAX_SAFE_INTEGER ? { lease: Number(lease) } : { keep_lease: true };
  const write = value === null
    ? { op: 'delete' }
    : { op: 'put', value: btoa(value), encoding: 'base64', ...leased };
  const body = {
    compare: [{ ...named, target: 'mod_revision', op: '=', value: expected?.revision ?? 0 }],
    success: [{ ...named, ...write }],
    failure: [{ ...named, op: 'get' }],
  };
  const { json } = await ask('txn', { body, timeoutMs: VALUE_TIMEOUT_MS, parse }).catch((error) => {
    throw new Error(explainFailedWrite(error, lease));
  });
  if (json.succeeded) return { done: true, found: null };
  const [found = null] = json.results[0].kvs.map(itemOf);
  return { done: (found?.value ?? null) === value, found };
}

/** @param {ApiError} error @param {bigint} lease */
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
