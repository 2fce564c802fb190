// Shows locks with their holders and waiters, a page at a time.
import { escaped, unescaped } from './bytes.js';
import { byId, element, messageOf, onSubmit, setChildren, setText } from './dom.js';
import { grouped } from './format.js';
import { ownerOf, timeLeft } from './leases.js';
import { listLocks, LOCK_PREFIX, nameOf, prefixesFor, readLock } from './locks.js';
import { permissions } from './permissions.js';
import { keyElement, leaseLink } from './phrases.js';
import { repeat } from './repeat.js';
import { currentRoute, linkTo, linkToKey } from './route.js';
import { STALE_NOTE } from './store.js';

/** @import {Bytes} from './bytes.js' */
/** @import {LeaseStatuses} from './leases.js' */
/** @import {Lock, LockPage} from './locks.js' */
/** @import {Item} from './store.js' */

const MOST_WAITERS = 8;
const MOST_FOUND_BY_LEASES = 20;
const PAUSE_MS = 2000;
const PAUSE_MS_PER_KEY = 1;
const input = byId('locks-prefix', HTMLInputElement);

/** @param {Item[]} waiters */
function namesOf(waiters) {
  if (waiters.length === 0) return ['none'];
  const noun = waiters.length === 1 ? 'lease ' : 'leases ';
  const named = waiters.slice(0, MOST_WAITERS)
    .flatMap(({ lease }, at) => [at === 0 ? noun : ', ', leaseLink(lease)]);
  const others = waiters.length - MOST_WAITERS;
  return others > 0 ? [...named, ` and ${grouped(others)} more`] : named;
}

/** @param {Lock} lock @param {LeaseStatuses} statuses */
function row(lock, statuses) {
  const folder = linkTo({ view: 'keys', prefix: lock.folder, key: '' });
  const name = element('th', { scope: 'row' },
    element('a', { href: folder }, keyElement(nameOf(lock))));
  if (!lock.queue) {
    return element('tr', { 'data-id': lock.folder }, name,
      element('td', { colspan: '4', class: 'wraps' },
        'The holder is unknown: the queue is too long, or you may read only a part of it.'));
  }
  const [holder, ...waiters] = lock.queue;
  const owner = ownerOf(statuses.get(holder.lease));
  return element('tr', { 'data-id': lock.folder }, name,
    element('td', { 'data-label': 'holder' }, 'lease ', leaseLink(holder.lease),
      owner && ` of ${owner}`),
    element('td', { 'data-label': 'time left' }, timeLeft(statuses.get(holder.lease))),
    element('td', { 'data-label': 'token' },
      element('a', { href: linkToKey(holder.key) }, String(holder.created))),
    element('td', { 'data-label': 'waiting', class: 'wraps' }, ...namesOf(waiters)));
}

export class LockTable {
  #prefix = '';
  /** The first keys of the pages after the first, up to the current one. @type {Bytes[]} */
  #starts = [];
  /** @type {LockPage | null} */
  #page = null;
  #note = '';
  #polling = new AbortController();
  #statuses;
  #foldersOfLeases;

  /**
   * @param {LeaseStatuses} statuses
   * @param {() => Bytes[]} foldersOfLeases returns the queues in which the shown leases have keys
   */
  constructor(statuses, foldersOfLeases) {
    this.#statuses = statuses;
    this.#foldersOfLeases = foldersOfLeases;
    onSubmit(byId('locks-form'), async () => {
      const typed = unescaped(input.value);
      location.hash = linkTo({ locks: typed === LOCK_PREFIX ? '' : typed });
      input.value = escaped(typed || LOCK_PREFIX);
    });
    byId('previous-locks').onclick = () => this.#turnPage(this.#starts.slice(0, -1));
    byId('next-locks').onclick = () => {
      if (this.#page?.next) this.#turnPage([...this.#starts, this.#page.next]);
    };
  }

  /** Follows the locks under the route's prefix, unless it does so already. */
  start() {
    const prefix = currentRoute().locks || LOCK_PREFIX;
    if (prefix === this.#prefix) return;
    this.#prefix = prefix;
    input.value = escaped(prefix);
    this.#turnPage([]);
  }

  stop() {
    this.#polling.abort();
  }

  /** Returns the leases of the shown holders. */
  holders() {
    return this.#page?.locks.flatMap(({ queue }) => queue?.[0].lease ?? []) ?? [];
  }

  show() {
    const page = this.#page;
    setChildren(byId('lock-rows'), page?.locks.map((lock) => row(lock, this.#statuses)) ?? []);
    byId('no-locks').hidden = page?.locks.length !== 0 || page.next !== null;
    setText(byId('locks-note'), this.#note);
    byId('locks-footer').hidden = this.#starts.length === 0 && !page?.next;
    setText(byId('locks-page'), `page ${this.#starts.length + 1}`);
    byId('previous-locks').ariaDisabled = String(this.#starts.length === 0);
    byId('next-locks').ariaDisabled = String(!page?.next);
  }

  /** @param {Bytes[]} starts */
  #turnPage(starts) {
    this.stop();
    this.#polling = new AbortController();
    this.#starts = starts;
    this.#page = null;
    const { signal } = this.#polling;
    repeat(PAUSE_MS, signal, async () => {
      if (document.hidden) return;
      const { page, note } = await this.#read().catch((error) => ({
        page: this.#page,
        note: `${this.#page ? 'Old data' : 'Cannot list the locks'}: ${messageOf(error)}.`,
      }));
      if (signal.aborted) return;
      this.#page = page;
      this.#note = note;
      this.show();
      await new Promise((resolve) => setTimeout(resolve, (page?.keysRead ?? 0) * PAUSE_MS_PER_KEY));
    });
  }

  async #read() {
    const prefix = this.#prefix;
    const prefixes = prefixesFor(prefix);
    const page = await listLocks(prefixes, this.#starts.at(-1) ?? '');
    // The locks of etcd's clients can be anywhere, and a search of all keys would cost too much.
    const elsewhere = prefix === LOCK_PREFIX && this.#starts.length === 0
      ? this.#foldersOfLeases().filter((folder) => !folder.startsWith(prefix)) : [];
    const folders = [...new Set(elsewhere)];
    for (const folder of folders.slice(0, MOST_FOUND_BY_LEASES).sort()) {
      const lock = await readLock(folder);
      if (lock.queue?.length !== 0) page.locks.push(lock);
    }
    const may = await permissions();
    const share = prefixes.some((each) => may.allowsPart(each)) ? 'only some' : 'none';
    const notes = [
      page.stale && STALE_NOTE,
      !prefixes.every((each) => may.allowsList(each)) &&
        `You may read ${share} of the keys with this prefix.`,
      folders.length > MOST_FOUND_BY_LEASES &&
        "The leases on this page are in more locks of etcd's clients; search for their prefix.",
      page.gaveUp && `The search stopped after ${grouped(page.keysRead)} keys; Next continues it.`,
    ];
    return { page, note: notes.filter(Boolean).join(' ') };
  }
}
