// Shows the selected key, and offers the changes that the user may make.
import { escaped, readable } from './bytes.js';
import { confirmDeletion } from './deletion.js';
import { byId, element, pair, setChildren, setText } from './dom.js';
import { openDraft, openEditor } from './editor.js';
import { followKey } from './follow_key.js';
import { amount, grouped } from './format.js';
import { openHistory } from './key_history.js';
import { LeaseStatuses, timeLeft } from './leases.js';
import { permissions } from './permissions.js';
import { leaseLink } from './phrases.js';
import { repeat } from './repeat.js';
import { currentRoute, folderOf, linkTo, linkToKey } from './route.js';
import { STALE_NOTE } from './store.js';
import { formatted, kubernetesFacts } from './value_formats.js';

/** @import {Bytes} from './bytes.js' */
/** @import {KeyState} from './follow_key.js' */
/** @import {Item} from './store.js' */

// Browsers take seconds to lay out a megabyte of text.
const PREVIEW_CHARACTERS = 32_768;
const exactBox = byId('exact', HTMLInputElement);

let key = '';
/** @type {KeyState} */
let state = { stale: false, problem: '' };
/** The item on the screen, to which Edit and Delete refer. @type {Item | null} */
let shown = null;
/** Null until the server has answered. @type {boolean | null} */
let readOnly = null;
let showsAll = false;
let revealed = true;
let leases = new LeaseStatuses();
let following = new AbortController();
let frame = 0;

export function stopKeyView() {
  following.abort();
}

/** Shows the key of the current route, and keeps it up to date. */
export function startKeyView() {
  if (currentRoute().key !== key) {
    key = currentRoute().key;
    state = { stale: false, problem: '' };
    readOnly = null;
    showsAll = revealed = false;
    show();
    reveal();
  } else if (!following.signal.aborted) {
    return;
  }
  stopKeyView();
  if (!key) return;
  following = new AbortController();
  followKey(key, following.signal, (newState) => {
    state = newState;
    frame ||= requestAnimationFrame(show);
  });
  checkRights(following.signal);
  followLease(following.signal);
}

/** Scrolls to the value, which stands below the list on a narrow screen. */
function reveal() {
  byId('selection').scrollIntoView({ block: 'nearest' });
}

/** @param {AbortSignal} signal */
function followLease(signal) {
  leases = new LeaseStatuses();
  repeat(500, signal, async () => {
    // Without a quorum, the lease is shown without its time.
    await leases.refresh(shown?.lease ? [shown.lease] : [], signal).catch(() => {});
    showLease();
  });
}

function showLease() {
  const id = shown?.lease;
  if (!id) return setChildren(byId('key-lease'), []);
  const status = leases.get(id);
  const left = status ? ` (${timeLeft(status)}${status.state === 'live' ? ' left' : ''})` : '';
  setChildren(byId('key-lease'),
    [element('div', {}, element('dt', {}, 'lease'), element('dd', {}, leaseLink(id), left))]);
}

/** @param {AbortSignal} signal */
async function checkRights(signal) {
  const refused = await permissions().then((may) => !may.allows('write', key), () => false);
  if (signal.aborted) return;
  readOnly = refused;
  show();
}

function show() {
  frame = 0;
  const { item, stale, problem } = state;
  if ((item ?? null) !== shown) {
    shown = item ?? null;
    showItem();
  }
  byId('no-selection').hidden = key !== '';
  byId('selection').hidden = key === '';
  setText(byId('key-name'), escaped(key));
  setText(byId('no-value'), item === null ? 'This key does not exist.' : '');
  byId('value').hidden = !item;
  showLease();
  const failure = problem && `${item ? 'Old data' : 'Cannot read the key'}: ${problem}.`;
  const warning = failure || (stale ? STALE_NOTE : '');
  setText(byId('value-note'), warning);
  const liveness = warning ? 'stale' : 'live';
  setText(byId('liveness'), item === undefined ? '' : liveness);
  byId('liveness').dataset.tone = warning ? 'warning' : 'good';
  byId('show-history').hidden = item === undefined || readOnly === null;
  byId('read-only').hidden = !readOnly || !item;
  for (const button of [byId('edit'), byId('delete')]) {
    const offered = item && readOnly === false;
    if (!offered && button === document.activeElement) byId('key-name').focus();
    button.hidden = !offered;
  }
  // The panel has its full height only with the value and the buttons.
  if (revealed || readOnly === null || (item === undefined && !problem)) return;
  revealed = true;
  reveal();
}

function showItem() {
  const value = shown?.value ?? '';
  const exact = readable(value);
  const laidOut = formatted(value);
  const differs = laidOut !== null && laidOut.text !== exact.text.trimEnd();
  const used = differs && !exactBox.checked ? laidOut : null;
  const { text } = used ?? exact;
  const cut = !showsAll && text.length > PREVIEW_CHARACTERS;
  setText(byId('value'), cut ? `${text.slice(0, PREVIEW_CHARACTERS)}…` : text);
  byId('show-all').hidden = !cut;
  byId('exact-choice').hidden = !differs;
  setText(byId('value-size'), shown ? amount(value.length) : '');
  const facts = kubernetesFacts(value).map(([name, fact]) => pair(name, fact));
  if (shown) facts.push(pair('version', grouped(shown.version)));
  if (shown) facts.push(pair('rev', grouped(shown.revision)));
  if (exact.marked) facts.push(pair('begins with', 'byte-order mark'));
  if (exact.notation === 'crlf') facts.push(pair('line ends', 'CRLF'));
  if (used?.format === 'JSON') facts.push(pair('shown as', 'formatted JSON'));
  if (used?.format === 'protobuf') facts.push(pair('shown as', 'protobuf fields'));
  else if (used ? used.hasEscapes : exact.notation === 'escapes') {
    facts.push(pair('shown with', '\\xNN escapes'));
  }
  setChildren(byId('key-facts'), facts);
}

/** Selects a key that the user has written, and refreshes the list. @param {Bytes} written */
function select(written) {
  const { prefix, flat } = currentRoute();
  const listed = flat || (written.startsWith(prefix) && folderOf(written) === folderOf(prefix));
  if (written === key) dispatchEvent(new HashChangeEvent('hashchange'));
  else location.hash = listed ? linkTo({ key: written }) : linkToKey(written);
}

/** @param {import('./editor.js').Draft} draft */
export const resumeEditing = (draft) => openDraft(draft, select);

exactBox.onchange = showItem;
byId('key-list').addEventListener('click', ({ target }) => {
  // The link of the selected key does not change the route.
  if (target instanceof Element && target.closest('[aria-current=true]')) reveal();
});
byId('new-key').onclick = () => openEditor(currentRoute().prefix, null, select);
byId('edit').onclick = () => openEditor(key, shown, select);
byId('delete').onclick = () => shown && confirmDeletion(shown, select);
byId('show-history').onclick = () => openHistory(key, readOnly === false, select);
byId('show-all').onclick = () => {
  showsAll = true;
  byId('value').focus();
  showItem();
};
