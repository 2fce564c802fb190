// Reads what the user may do. The console asks for nothing else, since each refusal goes into the
// audit log.
import { ask, requests } from './api.js';
import { decoded } from './store.js';

/** @import {Bytes} from './bytes.js' */
/** @typedef {{prefix?: string, from?: string, to?: string, key_encoding?: string}} Keys */
/** A range of keys, without its end. @typedef {{start: Bytes, end: Bytes}} KeyRange */

// Sorts after every byte.
const BEYOND = '\u0100';
const FRESH_MS = 2000;

/** @param {Keys} keys @returns {KeyRange} */
function rangeOf({ prefix, from = '', to, key_encoding }) {
  const start = decoded(prefix ?? from, key_encoding);
  if (prefix !== undefined) return { start, end: start + BEYOND };
  return { start, end: to === undefined ? BEYOND : decoded(to, key_encoding) };
}

/** Returns the least key at or after a bound, or null if none exists. @param {Bytes} bound */
function asKey(bound) {
  if (!bound.endsWith(BEYOND)) return bound;
  const stem = bound.slice(0, -1).replace(/\xff+$/, '');
  if (!stem) return null;
  return stem.slice(0, -1) + String.fromCharCode(stem.charCodeAt(stem.length - 1) + 1);
}

class Permissions {
  /**
   * @param {{enabled: boolean, user?: string, rights?: string[], read?: Keys[],
   *   write?: Keys[]}} answer of GET /auth
   */
  constructor({ enabled, user, rights = [], read = [], write = [] }) {
    const all = !enabled || rights.includes('root');
    this.user = user ?? '';
    this.operates = all || rights.includes('operate');
    this.monitors = this.operates || rights.includes('monitor');
    this.read = (all ? [{}] : read).map(rangeOf);
    this.write = (all ? [{}] : write).map(rangeOf);
  }

  /** @param {'read' | 'write'} action @param {Bytes} key */
  allows(action, key) {
    return this[action].some(({ start, end }) => start <= key && key < end);
  }

  /** @param {Bytes} prefix */
  allowsList(prefix) {
    // The ranges ascend, and several may cover a prefix together.
    const reached = this.read.reduce((at, { start, end }) =>
      (start <= at && at < end ? end : at), prefix);
    return reached >= prefix + BEYOND;
  }

  /** Returns whether the user may read any key with this prefix. @param {Bytes} prefix */
  allowsPart(prefix) {
    return this.readableParts(prefix, '').length > 0;
  }

  /**
   * Returns ascending, disjoint ranges with the readable keys that have a prefix.
   * @param {Bytes} prefix @param {Bytes} from the least key
   */
  readableParts(prefix, from) {
    const parts = [];
    let at = from > prefix ? from : prefix;
    for (const range of this.read) {
      const start = range.start > at ? range.start : at;
      const end = range.end < prefix + BEYOND ? range.end : prefix + BEYOND;
      const bounds = { start: asKey(start), end: asKey(end) };
      if (bounds.start === null || (bounds.end !== null && bounds.start >= bounds.end)) continue;
      parts.push({ start: bounds.start, end: bounds.end });
      at = end;
    }
    return parts;
  }

  readablePrefixes() {
    return this.read.map(({ start }) => start).filter((start) => this.allowsList(start));
  }
}

/** @type {{answer: Promise<Permissions>, at: number} | null} */
let last = null;

/** Call when the credentials have changed. */
export function forgetPermissions() {
  last = null;
}

/** Returns the user's permissions, or throws an ApiError. It needs no quorum. */
export function permissions() {
  if (!last || performance.now() - last.at > FRESH_MS) {
    const answer = ask('auth?consistency=stale').then(({ json }) => {
      requests.dispatchEvent(new CustomEvent('user', { detail: json.user ?? '' }));
      return new Permissions(json);
    });
    last = { answer, at: performance.now() };
  }
  return last.answer;
}
