// Finds locks among the keys. Each client in a lock's queue has a key with a lease in one folder,
// and the oldest key holds the lock. Elections of etcd's clients work in the same way.
import { etcdIdOf } from './leases.js';
import { permissions } from './permissions.js';
import { folderOf } from './route.js';
import { scanKeys } from './store.js';

/** @import {Bytes} from './bytes.js' */
/** @import {Item} from './store.js' */
/**
 * @typedef {object} Lock
 * @property {Bytes} folder
 * @property {Item[] | null} queue the holder first; null if it cannot be read completely
 */
/**
 * @typedef {object} LockPage
 * @property {Lock[]} locks
 * @property {Bytes | null} next the start of the next page
 * @property {boolean} gaveUp whether the page ended because too many keys were searched
 * @property {number} keysRead
 * @property {boolean} stale
 */

export const LOCK_PREFIX = 'lock/';
const PAGE_LOCKS = 20;
const MOST_KEYS = 10_000;

/** @param {Bytes} key */
const isOfOwnApi = (key) => /^lock\/.+\/[^/]{16}$/s.test(key);

/** Returns whether a key is in the queue of a lock. @param {Bytes} key @param {bigint} lease */
export const isInQueue = (key, lease) =>
  lease !== 0n && (isOfOwnApi(key) || key.endsWith(`/${etcdIdOf(lease)}`));

/** Returns the name that clients give for a lock. @param {Lock} lock */
export function nameOf({ folder, queue }) {
  const own = queue ? queue.some(({ key, lease }) => !key.endsWith(`/${etcdIdOf(lease)}`))
    : folder.startsWith(LOCK_PREFIX);
  return folder.slice(own ? LOCK_PREFIX.length : 0, -1) || folder;
}

/** @param {Item[]} items */
const inOrder = (items) => items.sort((a, b) => a.created - b.created);

/** Reads a folder's queue, if the user may. @param {Bytes} folder @returns {Promise<Lock>} */
export async function readLock(folder) {
  const may = await permissions();
  if (!may.allowsList(folder)) return { folder, queue: null };
  const queue = [];
  let keysRead = 0;
  const pages = scanKeys(folder, [{ start: '', end: null }], { folders: true });
  for await (const { items, folders } of pages) {
    queue.push(...items.filter(({ key, lease }) => isInQueue(key, lease)));
    keysRead += items.length + folders.length;
    if (keysRead > MOST_KEYS) return { folder, queue: null };
  }
  return { folder, queue: inOrder(queue) };
}

/**
 * Returns the disjoint prefixes of the keys to search, since the text may begin a name or a key.
 * @param {Bytes} text
 */
export function prefixesFor(text) {
  const ofName = LOCK_PREFIX + text;
  return ofName.startsWith(text) ? [text] : [ofName, text];
}

/** Yields the pages of readable keys. @param {Bytes[]} prefixes @param {Bytes} start */
async function* scanFrom(prefixes, start) {
  const may = await permissions();
  const first = Math.max(0, prefixes.findIndex((prefix) => start.startsWith(prefix)));
  for (const prefix of prefixes.slice(first)) {
    const ranges = may.readableParts(prefix, start.startsWith(prefix) ? start : '');
    yield* scanKeys(prefix, ranges, { folders: false });
  }
}

/**
 * Groups the readable keys from `start` on into queues, until a page is full.
 * @param {Bytes[]} prefixes @param {Bytes} start
 */
async function findQueues(prefixes, start) {
  /** @type {Map<Bytes, Item[]>} */
  const queues = new Map();
  const found = { queues, keysRead: 0, stale: false };
  for await (const { items, stale } of scanFrom(prefixes, start)) {
    found.stale ||= stale;
    for (const item of items) {
      if (found.keysRead === MOST_KEYS) return { ...found, next: item.key, gaveUp: true };
      ++found.keysRead;
      if (!isInQueue(item.key, item.lease)) continue;
      const folder = folderOf(item.key);
      if (!queues.has(folder)) {
        if (queues.size === PAGE_LOCKS) return { ...found, next: item.key, gaveUp: false };
        queues.set(folder, []);
      }
      queues.get(folder)?.push(item);
    }
  }
  return { ...found, next: null, gaveUp: false };
}

/** @param {Bytes[]} prefixes @param {Bytes} start @returns {Promise<LockPage>} */
export async function listLocks(prefixes, start) {
  const may = await permissions();
  const { queues, ...page } = await findQueues(prefixes, start);
  const locks = [];
  for (const [folder, items] of queues) {
    // The holder may be among the keys that the search has not seen.
    const complete = prefixes.some((prefix) => folder.startsWith(prefix)) &&
      may.allowsList(folder) && !start.startsWith(folder) && !page.next?.startsWith(folder);
    locks.push(complete ? { folder, queue: inOrder(items) } : await readLock(folder));
  }
  return { ...page, locks: locks.filter(({ queue }) => queue?.length !== 0) };
}
