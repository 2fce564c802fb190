// Lists the keys with a prefix, a page at a time: one level of folders, or all keys.
import { statusOf } from './api.js';
import { escaped, unescaped } from './bytes.js';
import { byId, element, messageOf, setChildren, setText } from './dom.js';
import { grouped } from './format.js';
import { permissions } from './permissions.js';
import { counted, keyElement } from './phrases.js';
import { repeat } from './repeat.js';
import { currentRoute, folderOf, linkTo } from './route.js';
import { listKeys, PAGE_KEYS, STALE_NOTE } from './store.js';

const TYPING_PAUSE_MS = 200;
const input = byId('prefix', HTMLInputElement);
const flatBox = byId('flat', HTMLInputElement);
const list = byId('key-list');
const note = byId('list-note');

let prefix = '';
let flat = false;
/** Where the pages after the first begin, up to the current one. @type {string[]} */
let cursors = [];
/** Null until the current page is read. @type {Awaited<ReturnType<typeof listKeys>> | null} */
let page = null;
let polling = new AbortController();
let typing = 0;

export function stopKeyList() {
  polling.abort();
}

/** Shows the keys of the current route, and keeps them up to date. */
export function startKeyList() {
  const route = currentRoute();
  if (route.prefix !== prefix || route.flat !== flat) {
    ({ prefix, flat } = route);
    cursors = history.state?.cursors ?? [];
    forgetPage();
    if (!typing) input.value = escaped(prefix);
  }
  // The browser's back button returns to the same page of a folder.
  if ((history.state?.cursors?.length ?? 0) !== cursors.length) {
    history.replaceState({ cursors }, '');
  }
  flatBox.checked = flat;
  showPath();
  stopKeyList();
  polling = new AbortController();
  const { signal } = polling;
  repeat(2000, signal, async () => {
    let isNew = false;
    try {
      if (!(await mayList(signal))) return;
      const read = await listKeys(prefix, cursors.at(-1) ?? '', { folders: !flat });
      if (signal.aborted) return;
      isNew = page === null;
      page = read;
      setText(note, page.stale ? STALE_NOTE : '');
    } catch (error) {
      if (signal.aborted) return;
      noteFailure(error);
    }
    show();
    if (isNew) revealSelected();
  });
}

/** Scrolls the list, but not the page, to the selected key. */
function revealSelected() {
  const scroller = byId('key-scroller');
  const link = list.querySelector('a[aria-current=true]');
  if (link instanceof HTMLElement) scroller.scrollTop = link.offsetTop - scroller.clientHeight / 2;
}

/**
 * Returns false, and offers the user's own prefixes, if the server would refuse the list.
 * @param {AbortSignal} signal
 */
async function mayList(signal) {
  const may = await permissions();
  if (signal.aborted) return false;
  if (flat ? may.allowsList(prefix) : may.allowsPart(prefix)) return true;
  stopKeyList();
  forgetPage();
  show();
  const links = may.readablePrefixes().map((start) =>
    element('a', { href: linkTo({ prefix: start }) }, keyElement(start)));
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

/** Shows a link to each folder above the listed keys. */
function showPath() {
  const names = prefix.match(/[^/]*\//g) ?? [];
  const steps = ['', ...names].map((name, depth) => {
    const folder = names.slice(0, depth).join('');
    return element('li', {}, element('a',
      { href: linkTo({ prefix: folder }), 'aria-current': String(folder === prefix) },
      name ? keyElement(name) : 'Top'));
  });
  setChildren(byId('path'), steps);
}

function show() {
  showEntries(entries());
  const number = cursors.length + 1;
  // The server counts keys, and not folders.
  const pages = page?.cursor ? cursors.length + Math.ceil(page.count / PAGE_KEYS) : number;
  const total = flat || !page?.cursor ? ` of ${grouped(pages)}` : '';
  setText(byId('key-count'), page ? grouped(page.total) : '');
  setText(byId('page-number'), page ? `page ${number}${total}` : '');
  setText(byId('no-keys'),
    page?.total ? 'The keys of this page were deleted. Previous shows the others.' : 'no keys');
  byId('no-keys').hidden = page?.count !== 0;
  // Unlike `disabled`, this leaves the focus on the button.
  byId('previous-page').ariaDisabled = String(cursors.length === 0);
  byId('next-page').ariaDisabled = String(!page?.cursor);
}

/** Returns the page's keys and folders in the order of their bytes. */
function entries() {
  const keys = (page?.items ?? []).map(({ key, revision }) =>
    ({ path: key, kind: 'key', href: linkTo({ key }), detail: `rev ${grouped(revision)}` }));
  const folders = (page?.folders ?? []).map(({ prefix: path, count }) =>
    ({ path, kind: 'folder', href: linkTo({ prefix: path }), detail: counted(count, 'key') }));
  return [...keys, ...folders].sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** @param {ReturnType<typeof entries>} shown */
function showEntries(shown) {
  const selected = currentRoute().key;
  const above = flat ? 0 : folderOf(prefix).length;
  const focused = list.querySelector('li:focus-within')?.getAttribute('data-id');
  const tabStop = [focused, selected, shown[0]?.path]
    .find((wanted) => shown.some(({ path }) => path === wanted));
  setChildren(list, shown.map(({ path, kind, href, detail }) => {
    const attributes = {
      href,
      class: kind,
      tabindex: path === tabStop ? '0' : '-1',
      'aria-current': String(kind === 'key' && path === selected),
    };
    // A key may have the same name as its folder.
    return element('li', { 'data-id': path }, element('a', attributes,
      keyElement(path.slice(above) || path), element('span', { class: 'faint' }, detail)));
  }));
  if (focused && focused !== tabStop) (list.querySelector('a') ?? input).focus();
}

/** @param {string[]} newCursors */
function turnPage(newCursors) {
  cursors = newCursors;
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
byId('previous-page').onclick = () => turnPage(cursors.slice(0, -1));
byId('next-page').onclick = () => {
  if (page?.cursor) turnPage([...cursors, page.cursor]);
};
flatBox.onchange = () => {
  location.hash = linkTo({ flat: flatBox.checked });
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
