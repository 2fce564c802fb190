// The dialog that shows the versions of a key, and writes an old value again.
import { escaped } from './bytes.js';
import { announce, attempt, byId, element, messageOf, setText } from './dom.js';
import { amount, grouped } from './format.js';
import { counted } from './phrases.js';
import { compareAndSwap, readHistory, STALE_NOTE } from './store.js';
import { versionDiff, wholeVersion } from './version_diff.js';

/** @import {Bytes} from './bytes.js' */
/** @import {Item, KeyHistory, Version} from './store.js' */

const MOST_VERSIONS = 100;
const READ_TIMEOUT_MS = 60_000;

const dialog = byId('history', HTMLDialogElement);
const form = byId('history-form', HTMLFormElement);
const list = byId('history-versions', HTMLSelectElement);
const exactBox = byId('history-exact', HTMLInputElement);
const wholeBox = byId('history-whole', HTMLInputElement);
let reading = new AbortController();

/** Says how far back the versions reach. @param {KeyHistory} history */
function reachOf({ versions, more, oldest }) {
  if (more) return `These are the last ${MOST_VERSIONS} versions; 'anchorctl history' shows more.`;
  const compacted = `the history before rev ${grouped(oldest)} is compacted`;
  const gone = (versions.at(-1)?.item?.version ?? 1) - 1;
  if (gone > 0) {
    return `${counted(gone, 'older version')} ${gone === 1 ? 'is' : 'are'} gone: ${compacted}. ` +
      'A backup may have more, with times and users.';
  }
  const known = versions.length === 0 ? 'The history has no such key'
    : 'These are all versions since the key was created';
  // The first revision is the empty store.
  return oldest > 1 ? `${known}. It may have existed earlier: ${compacted}.` : `${known}.`;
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
  const diff = item && wholeBox.checked ? wholeVersion(item.value, exactBox.checked)
    : version && versionDiff(version, exactBox.checked);
  byId('history-diff').replaceChildren(...(diff?.elements ?? []));
  byId('history-diff').scrollTop = 0;
  byId('history-exact-choice').hidden = !diff?.hasFormat;
  byId('history-whole-choice').hidden = !item;
  // The key would otherwise outlive the client that held the lease.
  const leased = item && item.lease !== 0n && item.lease !== present?.lease;
  const differs = item && item.value !== present?.value;
  const bound = leased && differs
    ? [`This value belonged to lease ${item.lease}, and cannot be put back here.`] : [];
  setText(byId('history-hint'), [...(diff?.notes ?? []), ...bound].join(' '));
  const offered = writable && differs && !leased;
  byId('history-restore').hidden = !offered;
  return offered ? item : null;
}

/** Returns whether the user agrees to overwrite. @param {Item} present @param {Item} old */
function confirmOverwrite(present, old) {
  const lease = present.lease ? ` The key keeps lease ${present.lease}, and expires with it.` : '';
  return confirm(`Overwrite the present value (rev ${grouped(present.revision)}) with that of ` +
    `rev ${grouped(old.revision)}?${lease}\n\n${escaped(present.key)}`);
}

/** @param {Bytes} key @param {boolean} writable @param {(key: Bytes) => void} onWritten */
export function openHistory(key, writable, onWritten) {
  reading.abort();
  reading = new AbortController();
  const { signal } = reading;
  /** @type {Version[]} */
  let versions = [];

  /** @param {Version[]} shown @param {string} reach */
  function show(shown, reach) {
    versions = shown;
    list.replaceChildren(...versions.map(optionOf));
    list.selectedIndex = 0;
    showSelected(versions, writable);
    setText(byId('history-reach'), reach);
  }

  /** @param {string} problem why the history is read again; empty at first */
  async function load(problem) {
    show([], 'Reading the history…');
    setText(byId('history-problem'), problem);
    try {
      const limit = AbortSignal.any([signal, AbortSignal.timeout(READ_TIMEOUT_MS)]);
      const history = await readHistory(key, MOST_VERSIONS, limit);
      if (signal.aborted) return;
      show(history.versions, reachOf(history));
      if (history.stale) setText(byId('history-problem'), `${problem} ${STALE_NOTE}`.trim());
    } catch (error) {
      if (signal.aborted) return;
      show([], '');
      const failure = `${problem} Cannot read the history: ${messageOf(error)}.`;
      setText(byId('history-problem'), failure.trim());
    }
  }

  async function putBack() {
    const old = showSelected(versions, writable);
    const present = versions[0]?.item ?? null;
    if (!old || (present && !confirmOverwrite(present, old))) return;
    let changed = false;
    await attempt(form, async () => {
      changed = !(await compareAndSwap(key, present, old.value)).done;
      if (changed) return;
      dialog.close();
      byId('key-name').focus();
      announce(`Put an old value of ${escaped(key)} back`);
      onWritten(key);
    });
    if (!changed) return;
    list.focus();
    await load('Not written: the key was changed meanwhile. This is its history now.');
  }

  setText(byId('history-key'), escaped(key));
  wholeBox.checked = false;
  list.onchange = exactBox.onchange = wholeBox.onchange = () => showSelected(versions, writable);
  byId('history-restore').onclick = putBack;
  dialog.showModal();
  load('');
}

// Enter must not write, so the form has no default action.
form.addEventListener('submit', (event) => event.preventDefault());
byId('history-close').onclick = () => dialog.close();
dialog.onclose = () => {
  // A write cannot be taken back, so the dialog stays until it can tell the outcome.
  if (form.ariaBusy === 'true') dialog.showModal();
  else if (!dialog.open) reading.abort();
};
