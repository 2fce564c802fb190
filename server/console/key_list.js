// Lists the keys with a prefix, a page at a time.
import { statusOf } from './api.js';
import { escaped, unescaped } from './bytes.js';
import { byId, element, messageOf, setChildren, setText } from './dom.js';
import { grouped } from './format.js';
import { permissions } from './permissions.js';
import { repeat } from './repeat.js';
import { currentRoute, linkTo } from './route.js';
import { listKeys, PAGE_KEYS, STALE_NOTE } from './store.js';

/** @import {Bytes} from './bytes.js' */
/** @import {Item} from './store.js' */

const TYPING_PAUSE_MS = 200;
const input = byId('prefix', HTMLInputElement);
const list = byId('key-list');
const note = byId('list-note');

let prefix = '';
/** The first keys of the pages after the first, up to the current one. @type {Bytes[]} */
let starts = [];
/** Null until the current page is read. @type {Awaited<ReturnType<listKeys>> | null} */
let page = null;
let polling = new AbortController();
let typing = 0;

export function stopKeyList() {
  polling.abort();
}

/** Shows the keys of the current route, and keeps them up to date. */
export function startKeyList() {
  if (currentRoute().prefix !== prefix) {
    prefix = currentRoute().prefix;
    starts = [];
    forgetPage();
    if (!typing) input.value = escaped(prefix);
  }
  stopKeyList();
  polling = new AbortController();
  const { signal } = polling;
  repeat(2000, signal, async () => {
    try {
      if (!(await mayList(signal))) return;
      const read = await listKeys(prefix, starts.at(-1) ?? '');
      if (signal.aborted) return;
      page = read;
      setText(note, page.stale ? STALE_NOTE : '');
    } catch (error) {
      if (signal.aborted) return;
      noteFailure(error);
    }
    show();
  });
}

/**
 * Returns false, and offers the user's own prefixes, if the server would refuse the list.
 * @param {AbortSignal} signal
 */
async function mayList(signal) {
  const may = await permissions();
  if (signal.aborted) return false;
  if (may.allowsList(prefix)) return true;
  stopKeyList();
  forgetPage();
  show();
  const links = may.readablePrefixes().map((start) =>
    element('a', { href: linkTo({ prefix: start }) }, element('bdi', { dir: 'ltr' }, escaped(start))));
  const text = may.read.length === 0 ? 'You may not read any keys.'
    : `Enter a prefix that you may read${links.length > 0 ? ':' : '.'}`;
  note.replaceChildren(text, ...links.flatMap((link) => [' ', link]));
  return false;
}

function forgetPage() {
  page = null;
  byId('key-scroller').scrollTop = 0;
}

/** @param {unknown} error */
function noteFailure(error) {
  if (statusOf(error) === 403) {
    stopKeyList(); // each refusal goes into the audit log
    forgetPage();
    setText(note, `Enter a prefix that you may read: ${messageOf(error)}.`);
  } else {
    setText(note, `${page ? 'Old data' : 'Cannot list the keys'}: ${messageOf(error)}.`);
  }
}

function show() {
  showItems(page?.items ?? []);
  // The server counts from the start of the page.
  const count = starts.length * PAGE_KEYS + (page?.count ?? 0);
  const pages = Math.max(starts.length + 1, Math.ceil(count / PAGE_KEYS));
  setText(byId('key-count'), page ? grouped(count) : '');
  setText(byId('page-number'), page ? `page ${starts.length + 1} of ${grouped(pages)}` : '');
  byId('no-keys').hidden = page?.count !== 0;
  // Unlike `disabled`, this leaves the focus on the button.
  byId('previous-page').ariaDisabled = String(starts.length === 0);
  byId('next-page').ariaDisabled = String(!page?.next);
}

/** @param {Item[]} items */
function showItems(items) {
  const selected = currentRoute().key;
  const focused = list.querySelector('li:focus-within')?.getAttribute('data-id');
  const tabStop = [focused, selected, items[0]?.key]
    .find((key) => items.some((item) => item.key === key));
  setChildren(list, items.map(({ key, revision }) => {
    const attributes = {
      href: linkTo({ key }),
      tabindex: key === tabStop ? '0' : '-1',
      'aria-current': String(key === selected),
    };
    return element('li', { 'data-id': key }, element('a', attributes,
      element('bdi', { dir: 'ltr' }, escaped(key)),
      element('span', { class: 'faint' }, `rev ${grouped(revision)}`)));
  }));
  if (focused && focused !== tabStop) (list.querySelector('a') ?? input).focus();
}

/** @param {Bytes[]} newStarts */
function turnPage(newStarts) {
  starts = newStarts;
  forgetPage();
  startKeyList();
}

function applyPrefix() {
  typing = 0;
  try {
    history.replaceState(null, '', linkTo({ prefix: unescaped(input.value) }));
    dispatchEvent(new HashChangeEvent('hashchange'));
  } catch (error) {
    stopKeyList();
    setText(note, messageOf(error));
  }
}

input.oninput = () => {
  clearTimeout(typing);
  typing = window.setTimeout(applyPrefix, TYPING_PAUSE_MS);
};
byId('previous-page').onclick = () => turnPage(starts.slice(0, -1));
byId('next-page').onclick = () => {
  if (page?.next) turnPage([...starts, page.next]);
};
list.addEventListener('keydown', (event) => {
  const links = [...list.querySelectorAll('a')];
  const at = links.findIndex((link) => link === event.target);
  const to = { ArrowUp: at - 1, ArrowDown: at + 1, Home: 0, End: links.length - 1 }[event.key];
  if (to === undefined || !links[to]) return;
  event.preventDefault();
  for (const link of links) link.tabIndex = link === links[to] ? 0 : -1;
  links[to].focus();
});
