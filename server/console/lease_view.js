// The page of leases and locks. It asks for the time left and the keys of only the shown leases.
import { escaped } from './bytes.js';
import { byId, element, messageOf, onSubmit, pair, setChildren, setText } from './dom.js';
import { grouped } from './format.js';
import {
  etcdIdOf, findLease, forgetLeaseList, idOf, LeaseStatuses, listLeases, ownerOf, timeLeft,
} from './leases.js';
import { LockTable } from './lock_table.js';
import { isInQueue } from './locks.js';
import { permissions } from './permissions.js';
import { duration, keyElement, leaseLink } from './phrases.js';
import { repeat } from './repeat.js';
import { currentRoute, folderOf, linkTo, linkToKey } from './route.js';

/** @import {Bytes} from './bytes.js' */
/** @import {LeaseList, LeaseStatus} from './leases.js' */

const PAGE_LEASES = 20;
// A list that is reused for longer shows its age.
const OLD_LIST_MS = 10_000;
const input = byId('lease-id', HTMLInputElement);

/** @param {Bytes} key */
const keyLink = (key) => element('a', { href: linkToKey(key) }, keyElement(key));

/** @param {LeaseStatus | undefined} status @param {boolean} readsAll */
function keySummary(status, readsAll) {
  if (status?.state !== 'live') return [];
  const { keys: [first, ...others], more } = status;
  if (first === undefined) return [readsAll ? 'none' : 'none that you may read'];
  if (more) return [keyLink(first), ' and at least 1,000 more'];
  return [keyLink(first), others.length > 0 ? ` and ${grouped(others.length)} more` : ''];
}

class LeaseView {
  #statuses = new LeaseStatuses();
  #locks = new LockTable(this.#statuses, () => this.#lockFolders());
  /** @type {LeaseList | null} */
  #list = null;
  #page = 0;
  #problem = '';
  #operates = true;
  #readsAll = true;
  /** The selected lease as the route has it. @type {string | null} */
  #selected = null;
  /** The status whose keys are listed. @type {LeaseStatus | null | undefined} */
  #listed = null;
  #polling = new AbortController();

  constructor() {
    onSubmit(byId('lease-form'), async () => {
      const id = await findLease(input.value.trim());
      if (!id) throw new Error("Enter a lease's id, such as 19, or the id that etcdctl prints.");
      location.hash = linkTo({ lease: String(id) });
    });
    byId('previous-leases').onclick = () => this.#turnPage(this.#page - 1);
    byId('next-leases').onclick = () => this.#turnPage(this.#page + 1);
    byId('refresh-leases').onclick = () => {
      forgetLeaseList();
      this.#poll();
    };
  }

  /** Shows what the current route names. */
  start() {
    this.#locks.start();
    if (currentRoute().lease === this.#selected) return;
    this.#selected = currentRoute().lease;
    this.#poll();
    if (this.#selected) byId('lease-title').focus();
  }

  stop() {
    this.#polling.abort();
    this.#locks.stop();
  }

  show() {
    this.#showSelected();
    this.#showList();
    this.#locks.show();
  }

  #pageCount() {
    return Math.max(1, Math.ceil((this.#list?.leases.length ?? 0) / PAGE_LEASES));
  }

  #pageLeases() {
    return this.#list?.leases.slice(this.#page * PAGE_LEASES, (this.#page + 1) * PAGE_LEASES) ?? [];
  }

  #shownIds() {
    return [idOf(this.#selected ?? ''), ...this.#pageLeases().map(({ id }) => id)].filter(Boolean);
  }

  #lockFolders() {
    return this.#shownIds().flatMap((id) => {
      const status = this.#statuses.get(id);
      return status?.state === 'live' ? status.keys.filter((key) => isInQueue(key, id)) : [];
    }).map(folderOf);
  }

  /** @param {number} page */
  #turnPage(page) {
    if (page < 0 || page >= this.#pageCount()) return;
    this.#page = page;
    this.#poll();
  }

  #poll() {
    this.#polling.abort();
    this.#polling = new AbortController();
    const { signal } = this.#polling;
    this.show();
    repeat(1000, signal, async () => {
      if (document.hidden) return;
      const problem = await this.#read(signal).then(() => '', messageOf);
      if (signal.aborted) return;
      if (problem) this.#statuses.forget();
      this.#problem = problem;
      this.show();
    });
  }

  /** @param {AbortSignal} signal */
  async #read(signal) {
    const may = await permissions();
    this.#operates = may.operates;
    this.#readsAll = may.allowsList('');
    const list = await listLeases();
    if (signal.aborted) return;
    this.#list = list;
    this.#page = Math.min(this.#page, this.#pageCount() - 1);
    this.#showList();
    await this.#statuses.refresh([...this.#shownIds(), ...this.#locks.holders()], signal);
  }

  /** @param {{id: bigint, ttlMs: number}} lease */
  #row({ id, ttlMs }) {
    const status = this.#statuses.get(id);
    const keys = keySummary(status, this.#readsAll);
    return element('tr', { 'data-id': String(id) },
      element('th', { scope: 'row' }, leaseLink(id)),
      element('td', { 'data-label': 'owner' }, ownerOf(status) || (status ? '-' : '')),
      element('td', { 'data-label': 'TTL' }, duration(ttlMs)),
      element('td', { 'data-label': 'time left' }, timeLeft(status)),
      element('td', { 'data-label': 'keys', class: 'wraps' }, ...keys));
  }

  #showList() {
    const list = this.#list;
    const ageMs = list && list.lastsMs > OLD_LIST_MS ? performance.now() - list.askedAt : 0;
    setText(byId('leases-name'), this.#operates ? 'Leases' : 'Your leases');
    setText(byId('lease-count'),
      list ? `${list.more ? 'the first ' : ''}${grouped(list.leases.length)}` : '');
    setText(byId('leases-note'),
      this.#problem && `${list ? 'Old data' : 'Cannot list the leases'}: ${this.#problem}.`);
    setChildren(byId('lease-rows'), this.#pageLeases().map((lease) => this.#row(lease)));
    byId('no-leases').hidden = list?.leases.length !== 0;
    byId('leases-footer').hidden = this.#pageCount() === 1;
    byId('refresh-leases').hidden = ageMs === 0;
    setText(byId('leases-page'), `page ${grouped(this.#page + 1)} of ${grouped(this.#pageCount())}${
      ageMs ? `, listed ${duration(ageMs)} ago` : ''}`);
    byId('previous-leases').ariaDisabled = String(this.#page === 0);
    byId('next-leases').ariaDisabled = String(this.#page + 1 === this.#pageCount());
  }

  #showSelected() {
    const selected = this.#selected ?? '';
    const id = idOf(selected);
    const status = this.#statuses.get(id);
    const live = status?.state === 'live' ? status : null;
    byId('lease').hidden = !selected;
    byId('close-lease', HTMLAnchorElement).href = linkTo({ lease: '' });
    setText(byId('lease-title'), `Lease ${escaped(selected)}`);
    setText(byId('lease-state'), id ? this.#explain(status) : "This is not a lease's id.");
    setChildren(byId('lease-facts'), live ? [pair('time left', timeLeft(live)),
      pair('TTL', duration(live.ttlMs)), pair("id in etcd's API", etcdIdOf(id)),
      ...(live.owner ? [pair('owner', live.owner)] : [])] : []);
    if (status === this.#listed) return;
    this.#listed = status;
    setChildren(byId('lease-keys'),
      live?.keys.map((key) => element('li', { 'data-id': key }, keyLink(key))) ?? []);
  }

  /** @param {LeaseStatus} [status] */
  #explain(status) {
    if (!status) return this.#problem && `Cannot read the lease: ${this.#problem}.`;
    if (status.state !== 'live') {
      return status.state === 'ended' ? 'This lease has ended, or never existed.'
        : 'This lease is not among yours. Only its owner and operators can look at it.';
    }
    const readable = this.#readsAll ? '' : ' that you may read';
    if (status.more) return `It has over 1,000 keys. These are the first ones${readable}:`;
    return status.keys.length > 0 ? `Its keys${readable}:` : `It has no keys${readable}.`;
  }
}

/** Keeps the page up to date until `signal` is aborted. @param {AbortSignal} signal */
export function followLeases(signal) {
  const view = new LeaseView();
  signal.onabort = () => view.stop();
  addEventListener('hashchange', () => view.start(), { signal });
  view.start();
  repeat(1000, signal, async () => view.show()); // counts the times down between the reads
}
