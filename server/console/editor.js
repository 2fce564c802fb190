// The dialog that creates and edits keys. It overwrites only a value that the user has seen, and
// keeps the typed text until it is saved or the user discards it.
import { escaped, fromReadable, readable, unescaped } from './bytes.js';
import { announce, attempt, byId, messageOf, onSubmit, setText } from './dom.js';
import { grouped } from './format.js';
import { formatJson, jsonDocument, parseJson } from './json_text.js';
import { permissions } from './permissions.js';
import { compareAndSwap } from './store.js';

/** @import {Bytes, Notation} from './bytes.js' */
/** @import {Item} from './store.js' */

const MAX_VALUE_BYTES = 1_048_576;
const dialog = byId('editor', HTMLDialogElement);
const form = byId('editor-form', HTMLFormElement);
const keyField = byId('editor-key', HTMLInputElement);
const valueField = byId('editor-value', HTMLTextAreaElement);
const escapesBox = byId('editor-escapes', HTMLInputElement);
const overwriteButton = byId('editor-overwrite');

/** Null for a new key. @type {Item | null} */
let original = null;
/** @type {Notation} */
let notation = 'text';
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

/** @param {{text: string, notation: Notation}} value */
function showValue(value) {
  notation = value.notation;
  valueField.value = value.text;
  escapesBox.checked = notation === 'escapes';
  setText(byId('editor-hint'), [
    notation === 'crlf' && 'Lines are saved with CRLF.',
    original?.lease && `The key has lease ${original.lease}.`,
    'Ctrl+Enter saves.',
  ].filter(Boolean).join(' '));
}

function switchNotation() {
  try {
    const bytes = fromReadable(valueField.value, notation);
    if (escapesBox.checked) {
      showValue({ text: escaped(bytes, { keepNewlines: true }), notation: 'escapes' });
    } else {
      showValue(readable(bytes));
      if (notation === 'escapes') throw new Error('This value cannot be written as plain text.');
    }
  } catch (error) {
    escapesBox.checked = true;
    setText(byId('editor-problem'), messageOf(error));
  }
}

async function formatValue() {
  const value = fromReadable(valueField.value, notation);
  const json = formatJson(value);
  if (json === null) {
    const problem = jsonProblem(value) || 'the value is too large, or not an object or array';
    throw new Error(`Not formatted: ${problem}.`);
  }
  // Typed control characters need the notation with escapes.
  const shown = readable(json);
  showValue(shown.notation === 'text' && notation === 'crlf' ? { ...shown, notation } : shown);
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
  const value = fromReadable(valueField.value, notation);
  if (value.length > MAX_VALUE_BYTES) {
    throw new Error(`Not saved: the value has ${grouped(value.length)} bytes, ` +
      `and the limit is ${grouped(MAX_VALUE_BYTES)}.`);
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
  if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
  event.preventDefault();
  form.requestSubmit();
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
