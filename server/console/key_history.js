// The dialog that shows the versions of a key, and writes an old value again.
import { escaped } from './bytes.js';
import { announce, attempt, byId, element, onSubmit, setText } from './dom.js';
import { amount, grouped } from './format.js';
import { counted } from './phrases.js';
import { compareAndSwap, readHistory } from './store.js';
import { versionDiff } from './version_diff.js';

/** @import {Bytes} from './bytes.js' */
/** @import {Item, KeyHistory, Version} from './store.js' */

const MOST_VERSIONS = 100;
const READ_TIMEOUT_MS = 60_000;

const dialog = byId('history', HTMLDialogElement);
const form = byId('history-form');
const list = byId('history-versions', HTMLSelectElement);
const exactBox = byId('history-exact', HTMLInputElement);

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
  const diff = version && versionDiff(version, exactBox.checked);
  byId('history-diff').replaceChildren(...(diff?.elements ?? []));
  byId('history-diff').scrollTop = 0;
  byId('history-exact-choice').hidden = !diff?.hasFormat;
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

/** @param {Bytes} key @param {boolean} writable @param {(key: Bytes) => void} onWritten */
export function openHistory(key, writable, onWritten) {
  /** @type {Version[]} */
  let versions = [];
  async function load() {
    const history = await readHistory(key, MOST_VERSIONS, AbortSignal.timeout(READ_TIMEOUT_MS));
    versions = history.versions;
    list.replaceChildren(...versions.map(optionOf));
    list.selectedIndex = 0;
    showSelected(versions, writable);
    setText(byId('history-reach'), reachOf(history));
  }
  setText(byId('history-key'), escaped(key));
  setText(byId('history-reach'), '');
  list.replaceChildren();
  list.onchange = exactBox.onchange = () => showSelected(versions, writable);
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
