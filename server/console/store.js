// Reads, watches and writes keys. Where possible, keys travel in parameters and bodies, because the
// browser resolves ".." in a path.
import { ask, chunksOf, send, statusOf } from './api.js';
import { fromText, toArray, toUrl } from './bytes.js';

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
export const VALUE_BYTES = 1 << 20;
export const LARGE_VALUE_BYTES = 3 << 19;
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
 * level, and the server leaves out what the user may not read. `count` includes the later pages,
 * and `total` also the earlier ones.
 * @param {Bytes} prefix @param {string} cursor empty for the first page
 * @param {{folders: boolean}} options
 */
export async function listKeys(prefix, cursor, { folders }) {
  const query = `prefix=${toUrl(prefix)}&folders=${folders}&keys=true`;
  const page = await readRange(`${query}&cursor=${cursor}&limit=${PAGE_KEYS}`);
  const first = cursor ? await readRange(`${query}&limit=1`) : page;
  return { ...page, total: first.count };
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
 * @property {boolean} stale whether newer versions may be missing
 */

/**
 * Returns the newest versions of a key in the cluster's history.
 * @param {Bytes} key @param {number} most @param {AbortSignal} signal
 * @returns {Promise<KeyHistory>}
 */
export async function readHistory(key, most, signal) {
  const { item, revision, stale } = await readKey(key, { withValue: true });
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
  if (!complete) throw new Error('the server has ended it early; try again');
  if (versions.length === 0 && item) versions.push(firstKnown(item));
  return { versions: versions.reverse(), more, oldest, stale };
}

/** @param {object} body */
const transact = async (body) =>
  (await ask('txn', { body, timeoutMs: VALUE_TIMEOUT_MS, parse })).json;

/** Returns the item of a transaction's first get. @param {any} answer @returns {Item | null} */
const itemIn = (answer) => answer.results[0].kvs.map(itemOf)[0] ?? null;

/**
 * Like swapLarge(), for other values and for deletions.
 * @param {Bytes} key @param {Item | null} expected @param {Bytes | null} value
 */
async function swap(key, expected, value) {
  const named = keyFields(key);
  // A key's own TTL cannot be named by its lease's id.
  const leased = expected?.lease ? { keep_lease: true } : {};
  const write = value === null
    ? { op: 'delete' }
    : { op: 'put', value: btoa(value), encoding: 'base64', ...leased };
  const answer = await transact({
    compare: [{ ...named, target: 'mod_revision', op: '=', value: expected?.revision ?? 0 }],
    success: [{ ...named, ...write }],
    failure: [{ ...named, op: 'get' }],
  });
  return answer.succeeded ? null : { found: itemIn(answer) };
}

/**
 * Writes a value that is too large for a transaction. Returns null if the key was as expected.
 * @param {Bytes} key @param {Item | null} expected @param {Bytes} value
 */
async function swapLarge(key, expected, value) {
  const lease = expected?.lease ? `&lease=${expected.lease}` : '';
  const name = toUrl(key).replaceAll('/', '%2f');
  try {
    await send(`kv/${name}?large=true&cas=${expected?.revision ?? 0}${lease}`,
      AbortSignal.timeout(VALUE_TIMEOUT_MS), new Blob([toArray(value)]));
    return null;
  } catch (error) {
    if (statusOf(error) !== 412) throw error;
    return { found: itemIn(await transact({ success: [{ ...keyFields(key), op: 'get' }] })) };
  }
}

/**
 * Writes a key with the lease that it has, or deletes it, if it has not changed. `done` is also
 * true if the key already has the wanted state, so that an attempt with an unknown outcome can be
 * repeated.
 * @param {Bytes} key
 * @param {Item | null} expected null if the key must not exist
 * @param {Bytes | null} value null to delete the key
 * @returns {Promise<{done: boolean, found: Item | null}>} `found` was there instead of `expected`
 */
export async function compareAndSwap(key, expected, value) {
  const isLarge = value !== null && value.length > VALUE_BYTES;
  if (isLarge && (key === '.' || key === '..')) {
    throw new Error('Nothing was changed: a browser cannot write over 1 MiB to this key. ' +
      "Use 'anchorctl put'.");
  }
  const conflict = await (isLarge ? swapLarge(key, expected, value) : swap(key, expected, value))
    .catch((error) => {
      throw new Error(explainFailedWrite(error, isLarge));
    });
  if (!conflict) return { done: true, found: null };
  return { done: (conflict.found?.value ?? null) === value, found: conflict.found };
}

/** @param {ApiError} error @param {boolean} isLarge */
function explainFailedWrite(error, isLarge) {
  if (error.outcome === 'unknown') {
    return `Outcome unknown: ${error.message}. The change may take effect, now or later. ` +
      'Trying again is safe.';
  }
  if (error.status === 404 && isLarge) {
    return "Nothing was changed: the key's lease has expired, or is the key's own TTL, which a " +
      'value above 1 MiB cannot have.';
  }
  return `Nothing was changed: ${error.message}`;
}
