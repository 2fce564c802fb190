// Follows one key. A watch delivers its changes immediately. A watch is also silent when its server
// is cut off, so a small read each second checks the key's revision and the age of the data.
import { requests } from './api.js';
import { messageOf } from './dom.js';
import { permissions } from './permissions.js';
import { repeat } from './repeat.js';
import { readKey, watchKey } from './store.js';

/** @import {Bytes} from './bytes.js' */
/** @import {Item} from './store.js' */
/**
 * @typedef {object} KeyState
 * @property {Item | null} [item] null if the key does not exist; absent until it has been read
 * @property {boolean} stale
 * @property {string} problem why the last read failed
 */

// All windows of a browser share six connections to a host, and each watch occupies one. When a
// request has to wait, this window gives up its watch for this long and relies on the reads.
const BACK_OFF_MS = 60_000;

/** @param {Bytes} key @param {AbortSignal} signal @param {(state: KeyState) => void} show */
export function followKey(key, signal, show) {
  /** @type {KeyState} */
  const state = { stale: false, problem: '' };
  /** @type {AbortController | null} */
  let watch = null;
  let nextWatchAt = 0;
  let revision = 0; // of the store, at which the key was `state.item`

  async function check() {
    if (!(await permissions()).allows('read', key)) throw new Error('you may not read this key');
    const before = revision;
    let read = await readKey(key, { withValue: false });
    const changed = read.item?.revision !== state.item?.revision;
    if (changed && revision === before) read = await readKey(key, { withValue: true });
    state.stale = read.stale;
    if (revision !== before) return; // the watch has delivered meanwhile
    revision = read.revision;
    if (changed || !read.item) state.item = read.item;
  }

  async function resumeWatch() {
    watch = new AbortController();
    await watchKey(key, revision, watch.signal, (item, changedAt) => {
      if (changedAt <= revision || signal.aborted) return;
      revision = changedAt;
      state.item = item;
      show(state);
    }).catch(() => {}); // the next check reports what is wrong
    watch = null;
  }

  signal.addEventListener('abort', () => watch?.abort());
  requests.addEventListener('slow', () => {
    nextWatchAt = performance.now() + BACK_OFF_MS;
    watch?.abort();
  }, { signal });

  repeat(1000, signal, async () => {
    state.problem = await check().then(() => '', messageOf);
    if (signal.aborted) return;
    show(state);
    if (!watch && !state.problem && performance.now() >= nextWatchAt) resumeWatch();
  });
}
