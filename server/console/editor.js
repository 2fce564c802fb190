// The dialog that creates and edits keys. It overwrites only a value that the user has seen, and
// keeps the typed text until it is saved or the user discards it.
import { escaped, fromReadable, readable, unescaped, withEscapes } from './bytes.js';
import { announce, attempt, byId, messageOf, onSubmit, setText } from './dom.js';
import { grouped } from './format.js';
import { formatJson, jsonDocument, parseJson } from './json_text.js';
import { permissions } from './permissions.js';
import { compareAndSwap, LARGE_VALUE_BYTES, VALUE_BYTES } from './store.js';

/** @import {Bytes, Readable} from './bytes.js' */
/** @import {Item} from './store.js' */
/**
 * Unsaved text, in a form that JSON can hold.
 * @typedef {{key: string, value: Readable,
 *   original: (Omit<Item, 'lease'> & {lease: string}) | null}} Draft
 */

const dialog = byId('editor', HTMLDialogElement);
const form = byId('editor-form', HTMLFormElement);
const keyField = byId('editor-key', HTMLInputElement);
const valueField = byId('editor-value', HTMLTextAreaElement);
const escapesBox = byId('editor-escapes', HTMLInputElement);
const overwriteButton = byId('editor-overwrite');

/** Null for a new key. @type {Item | null} */
let original = null;
/** The value as it was put into the field. */
let shown = readable('');
let unsaved = false;
/** The broken JSON that the user has agreed to save. @type {Bytes | null} */
let agreed = null;
/** @type {(key: Bytes) => void} */
let onSaved;

/**
 * @param {Bytes} key for a new key, the suggested beginning
 * @param {Item | null} item null for a new key
 * @param {(key: Bytes) => void} whenSaved
 */
export function openEditor(key, item, whenSaved) {
  original = item;
  onSaved = whenSaved;
  agreed = null;
  byId('editor-format').hidden = !jsonDocument(item?.value ?? '');
  setText(byId('editor-title'), item ? 'Edit key' : 'New key');
  keyField.value = escaped(key);
  keyField.readOnly = item !== null;
  showValue(readable(item?.value ?? ''));
  clearConflict();
  dialog.showModal();
  (item ? valueField : keyField).focus();
}

/** Returns the unsaved text, if any, which then counts as discarded. @returns {Draft | null} */
export function takeDraft() {
  if (!unsaved) return null;
  unsaved = false;
  return {
    key: keyField.value,
    value: typedValue(),
    original: original && { ...original, lease: String(original.lease) },
  };
}

/** @param {Draft} draft @param {(key: Bytes) => void} whenSaved */
export function openDraft({ key, value, original: item }, whenSaved) {
  openEditor('', item && { ...item, lease: BigInt(item.lease) }, whenSaved);
  keyField.value = key;
  showValue(value);
  unsaved = true;
}

const typedValue = () => ({ ...shown, text: valueField.value });

/** @param {Readable} value */
function showValue(value) {
  shown = value;
  valueField.value = value.text;
  escapesBox.checked = value.notation === 'escapes';
  setText(byId('editor-hint'), [
    value.marked && 'The value keeps its byte-order mark.',
    value.notation === 'crlf' && 'Lines are saved with CRLF.',
    original?.lease && `The key keeps lease ${original.lease}, and expires with it.`,
    'Ctrl+Enter saves.',
  ].filter(Boolean).join(' '));
}

function switchNotation() {
  try {
    const bytes = fromReadable(typedValue());
    if (escapesBox.checked) return showValue(withEscapes(bytes));
    showValue(readable(bytes));
    if (escapesBox.checked) throw new Error('This value cannot be written as plain text.');
  } catch (error) {
    escapesBox.checked = true;
    setText(byId('editor-problem'), messageOf(error));
  }
}

async function formatValue() {
  const value = fromReadable(typedValue());
  const json = formatJson(value);
  if (json === null) {
    const problem = jsonProblem(value) || 'the value is too large, or not an object or array';
    throw new Error(`Not formatted: ${problem}.`);
  }
  // Typed control characters need the notation with escapes.
  const indented = readable(json);
  const keepsCrlf = indented.notation === 'text' && shown.notation === 'crlf';
  showValue(keepsCrlf ? { ...indented, notation: 'crlf' } : indented);
  unsaved = true;
}

/** Returns why a value is not JSON; empty if it is. @param {Bytes} value */
function jsonProblem(value) {
  try {
    parseJson(value);
    return '';
  } catch (error) {
    return messageOf(error);
  }
}

/**
 * Throws if broken JSON would replace valid JSON, unless the user agrees.
 * @param {Item | null} expected @param {Bytes} value
 */
function confirmBrokenJson(expected, value) {
  if (value === agreed || !expected || !jsonDocument(expected.value)) return;
  const problem = jsonProblem(value);
  if (!problem) return;
  if (!confirm(`The stored value is valid JSON, but yours is not:\n${problem}\n\nSave anyway?`)) {
    valueField.focus();
    throw new Error(`Not saved: the value is not valid JSON. ${problem}.`);
  }
  agreed = value;
}

function clearConflict() {
  setText(byId('editor-problem'), '');
  byId('editor-theirs').hidden = overwriteButton.hidden = true;
  byId('editor-save').hidden = false;
}

/** Shows the stored value, and returns an explanation. @param {Item | null} found */
function showConflict(found) {
  setText(byId('editor-theirs'), readable(found?.value ?? '').text);
  byId('editor-theirs').hidden = !found;
  valueField.focus();
  byId('editor-save').hidden = true;
  overwriteButton.hidden = false;
  setText(overwriteButton, found ? 'Overwrite' : 'Create again');
  overwriteButton.onclick = ({ detail: clicks }) => {
    // This button takes the place of Save, so the second half of a double click may hit it.
    if (clicks < 2) attempt(form, () => save(found));
  };
  if (!found) return 'Not saved: the key was deleted meanwhile. A new one will have no lease.';
  return `Not saved: the key ${original ? 'was changed meanwhile' : 'already exists'}. ` +
    `Your text is above. Overwrite replaces this value of rev ${grouped(found.revision)}:`;
}

/** @param {Bytes} key @param {Item | null} expected @param {Bytes} value */
async function writeIfAllowed(key, expected, value) {
  // If the permissions cannot be read, the server decides.
  const allowed = await permissions().then((may) => may.allows('write', key), () => true);
  if (!allowed) throw new Error('Not saved: you may not write this key.');
  return compareAndSwap(key, expected, value);
}

/** @param {Item | null} expected */
async function save(expected) {
  const key = original?.key ?? unescaped(keyField.value);
  const value = fromReadable(typedValue());
  // Readers must be ready for a large value, so only a key that has one may get another.
  const limit = (expected?.value.length ?? 0) > VALUE_BYTES ? LARGE_VALUE_BYTES : VALUE_BYTES;
  if (value.length > limit) {
    throw new Error(`Not saved: the value has ${grouped(value.length)} bytes, ` +
      `and the limit is ${grouped(limit)}.`);
  }
  confirmBrokenJson(expected, value);
  // Text that is typed during the request would be lost when the dialog closes.
  keyField.readOnly = valueField.readOnly = true;
  const { done, found } = await writeIfAllowed(key, expected, value).finally(() => {
    keyField.readOnly = original !== null;
    valueField.readOnly = false;
  });
  if (!done) throw new Error(showConflict(found));
  unsaved = false;
  dialog.close();
  announce(`Saved ${escaped(key)}`);
  onSaved(key);
}

onSubmit(form, () => save(original));
escapesBox.onchange = switchNotation;
keyField.oninput = clearConflict;
byId('editor-format').onclick = () => attempt(form, formatValue);
form.addEventListener('input', ({ target }) => {
  if (target !== escapesBox) unsaved = true;
});
form.addEventListener('keydown', (event) => {
  if (event.key !== 'Enter') return;
  const saves = event.ctrlKey || event.metaKey;
  // In the key's field, the browser would save before a value is typed.
  if (!saves && !(event.target instanceof HTMLInputElement)) return;
  event.preventDefault();
  if (saves) form.requestSubmit();
  else valueField.focus();
});
byId('editor-cancel').onclick = () => dialog.close();
// Browsers do not always let a page prevent Escape from closing a dialog, so it is reopened.
dialog.onclose = () => {
  if (dialog.open) return;
  if (form.ariaBusy === 'true' || (unsaved && !confirm('Discard what you have typed?'))) {
    dialog.showModal();
    valueField.focus();
  } else {
    unsaved = false;
  }
};
addEventListener('beforeunload', (event) => {
  if (unsaved) event.preventDefault();
});
