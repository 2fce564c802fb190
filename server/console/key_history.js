// The dialog that shows the versions of a key, and writes an old value again.
import { escaped, readable } from './bytes.js';
import { announce, attempt, byId, element, onSubmit, setText } from './dom.js';
import { amount, grouped } from './format.js';
import { diffLines } from './line_diff.js';
import { compareAndSwap, readHistory } from './store.js';

/** @import {Bytes} from './bytes.js' */
/** @import {Item, Version} from './store.js' */

const MOST_VERSIONS = 100;
const CONTEXT_LINES = 3;
// Browsers take seconds to lay out much more.
const MOST_LINES = 2000;
const LINE_CHARACTERS = 4000;
const READ_TIMEOUT_MS = 60_000;

const dialog = byId('history', HTMLDialogElement);
const form = byId('history-form');
const list = byId('history-versions', HTMLSelectElement);

/** Returns the lines of the values before and after a version. @param {Version} version */
function sidesOf({ before, item }) {
  const values = [before?.value, item?.value];
  const texts = values.map((value) => (value === undefined ? undefined : readable(value)));
  // A change of line ends or to binary data is visible only with escapes on both sides.
  const mixed = new Set(texts.flatMap((each) => each?.notation ?? [])).size > 1;
  return values.map((value, side) => {
    if (value === undefined) return [];
    return (mixed ? escaped(value, { keepNewlines: true }) : (texts[side]?.text ?? '')).split('\n');
  });
}

/** @param {Version} version */
function diffElements(version) {
  const [old = [], next = []] = sidesOf(version);
  const lines = diffLines(version.before === undefined ? next : old, next);
  const unchanged = lines.every(({ sign }) => sign === ' ');
  /** @param {number} at */
  const isShown = (at) => unchanged || lines
    .slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1)
    .some(({ sign }) => sign !== ' ');
  const shown = [];
  for (const [at, { sign, text }] of lines.entries()) {
    if (shown.length === MOST_LINES) {
      shown.push(element('span', {}, `… ${grouped(lines.length - at)} more lines`));
      break;
    }
    if (isShown(at)) {
      const cut = text.length > LINE_CHARACTERS ? `${text.slice(0, LINE_CHARACTERS)}…` : text;
      shown.push(element({ ' ': 'span', '-': 'del', '+': 'ins' }[sign], {}, `${sign} ${cut}\n`));
    } else if (at === 0 || isShown(at - 1)) {
      shown.push(element('span', {}, '…\n'));
    }
  }
  return shown;
}

/** @param {Version} version @param {number} position */
function optionOf({ revision, item, before }, position) {
  const change = before === undefined ? 'oldest known' : before ? 'changed' : 'created';
  const what = item ? `${change}, ${amount(item.value.length)}` : 'deleted';
  return element('option', {}, `rev ${grouped(revision)}: ${what}${position ? '' : ' (present)'}`);
}

/**
 * @param {Version[]} versions @param {boolean} writable
 * @returns {Item | null} the selected version, if it may be put back
 */
function showSelected(versions, writable) {
  const version = versions[list.selectedIndex];
  const item = version?.item;
  const present = versions[0]?.item;
  byId('history-diff').replaceChildren(...(version ? diffElements(version) : []));
  // The key would otherwise outlive the client that held the lease.
  const leased = item && item.lease !== 0 && item.lease !== present?.lease;
  const differs = item && item.value !== present?.value;
  setText(byId('history-hint'), leased && differs
    ? `This value belonged to lease ${item.lease}, and cannot be put back here.`
    : "The cluster's history reaches this far. A backup has more, with times and users.");
  const offered = writable && differs && !leased;
  byId('history-restore').hidden = !offered;
  return offered ? item : null;
}

/** @param {Bytes} key @param {boolean} writable @param {(key: Bytes) => void} onWritten */
export function openHistory(key, writable, onWritten) {
  /** @type {Version[]} */
  let versions = [];
  async function load() {
    versions = await readHistory(key, MOST_VERSIONS, AbortSignal.timeout(READ_TIMEOUT_MS));
    list.replaceChildren(...versions.map(optionOf));
    list.selectedIndex = 0;
    showSelected(versions, writable);
    if (versions.length === 0) setText(byId('history-hint'), 'The history has no such key.');
    if (versions.length === MOST_VERSIONS) {
      list.append(element('option', { disabled: '' }, "more: see 'anchorctl history'"));
    }
  }
  setText(byId('history-key'), escaped(key));
  list.replaceChildren();
  list.onchange = () => showSelected(versions, writable);
  showSelected(versions, writable);
  onSubmit(form, async () => {
    const old = showSelected(versions, writable);
    if (old === null) return;
    const { done } = await compareAndSwap(key, versions[0]?.item ?? null, old.value, old.lease);
    if (!done) {
      await load();
      list.focus();
      throw new Error('Not written: the key was changed meanwhile. This is its history now.');
    }
    dialog.close();
    byId('key-name').focus();
    announce(`Put an old value of ${escaped(key)} back`);
    onWritten(key);
  });
  dialog.showModal();
  attempt(form, load);
}

byId('history-close').onclick = () => dialog.close();
// A request cannot be taken back, so the dialog stays until it can tell the outcome.
dialog.onclose = () => {
  if (form.ariaBusy === 'true') dialog.showModal();
};
