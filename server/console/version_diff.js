// Shows how a version of a key differs from the one before, and says what is left out.
import { readable, withEscapes } from './bytes.js';
import { element } from './dom.js';
import { grouped } from './format.js';
import { diffLines } from './line_diff.js';
import { counted } from './phrases.js';
import { formatted, kubernetesFacts } from './value_formats.js';

/** @import {Bytes} from './bytes.js' */
/** @import {DiffLine} from './line_diff.js' */
/** @import {Version} from './store.js' */
/** The old and the new value, if any. @typedef {(Bytes | undefined)[]} Values */

const CONTEXT_LINES = 3;
const CONTEXT_CHARACTERS = 100;
// Browsers take seconds to lay out much more.
const MOST_LINES = 2000;
const LINE_CHARACTERS = 4000;
const FORMAT_NOTES =
  { JSON: 'JSON is formatted.', protobuf: 'Protobuf is shown by field numbers.' };

/** @param {Values} values */
function exactTexts(values) {
  const texts = values.map((value) => (value === undefined ? undefined : readable(value)));
  // A change of line ends, of the byte-order mark or to binary data is visible only with escapes.
  const mixed = new Set(texts.flatMap((each) => (each ? `${each.notation} ${each.marked}` : [])));
  return values.map((value, side) =>
    (mixed.size > 1 && value !== undefined ? withEscapes(value) : texts[side])?.text);
}

/** Returns null unless the values can be formatted in the same way. @param {Values} values */
function formattedTexts(values) {
  const sides = values.map((value) => (value === undefined ? undefined : formatted(value)));
  const [first, second = first] = sides.filter((side) => side !== undefined);
  if (!first || first.format !== second?.format || first.hasEscapes !== second.hasEscapes) {
    return null;
  }
  return { format: first.format, texts: sides.map((side) => side?.text) };
}

/** @param {string} text */
const omission = (text) => element('i', { class: 'faint' }, `… ${text} …`);

/**
 * Returns the position of the first difference between a changed line and its counterpart, which
 * has the same place among the neighbouring lines with the other sign.
 * @param {DiffLine[]} lines @param {number} at
 */
function firstDifference(lines, at) {
  const { sign, text } = lines[at];
  if (sign === ' ') return 0;
  let start = at;
  while (lines[start - 1] && lines[start - 1].sign !== ' ') --start;
  let removed = 0;
  while (lines[start + removed]?.sign === '-') ++removed;
  const other = lines[sign === '-' ? at + removed : at - removed];
  if (other?.sign !== (sign === '-' ? '+' : '-')) return 0;
  let same = 0;
  while (same < text.length && text[same] === other.text[same]) ++same;
  return same;
}

/**
 * Returns a line. A long one is cut so that its first change is visible.
 * @param {DiffLine[]} lines @param {number} at
 */
function lineElement(lines, at) {
  const { sign, text } = lines[at];
  const from = text.length > LINE_CHARACTERS
    ? Math.max(0, firstDifference(lines, at) - CONTEXT_CHARACTERS) : 0;
  /** @param {number} count */
  const cut = (count) => (count > 0 ? [omission(`${counted(count, 'character')} not shown`)] : []);
  return element({ ' ': 'span', '-': 'del', '+': 'ins' }[sign], {}, `${sign} `, ...cut(from),
    text.slice(from, from + LINE_CHARACTERS), ...cut(text.length - from - LINE_CHARACTERS), '\n');
}

/** @param {DiffLine[]} lines */
function lineElements(lines) {
  /** @param {DiffLine} line */
  const isChanged = ({ sign }) => sign !== ' ';
  const showsAll = !lines.some(isChanged);
  /** @param {number} at */
  const isShown = (at) => showsAll ||
    lines.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1).some(isChanged);
  const shown = [];
  let at = 0;
  while (at < lines.length && shown.length < MOST_LINES) {
    const from = at;
    while (at < lines.length && !isShown(at)) ++at;
    shown.push(at === from ? lineElement(lines, at++)
      : element('span', {}, omission(counted(at - from, 'unchanged line')), '\n'));
  }
  if (at < lines.length) {
    const changed = grouped(lines.slice(at).filter(isChanged).length);
    const rest = counted(lines.length - at, 'more line');
    shown.push(omission(`${rest} not shown, ${changed} of them changed`));
  }
  return shown;
}

/**
 * @param {Version} version @param {boolean} exact whether to compare the values unformatted
 * @returns {{elements: Element[], notes: string[], hasFormat: boolean}}
 */
export function versionDiff({ before, item }, exact) {
  const values = [before === undefined ? item?.value : before?.value, item?.value];
  const laidOut = formattedTexts(values);
  const hidesChange = values[0] !== values[1] && laidOut && laidOut.texts[0] === laidOut.texts[1];
  const used = exact || hidesChange ? null : laidOut;
  const [old, next] = (used?.texts ?? exactTexts(values)).map((text) => text?.split('\n') ?? []);
  const { lines, minimal } = diffLines(old, next);
  const types = values.map((value) =>
    kubernetesFacts(value ?? '').map(([, name]) => name).join(' '));
  const notes = [
    before === undefined && 'The version before is gone, so nothing is compared.',
    before && values[0] === values[1] && 'The same value was written again.',
    hidesChange && (laidOut.format === 'JSON' ? 'Only white space differs.'
      : "The object's fields are the same; only its envelope or encoding differs."),
    used?.format === 'protobuf' && types[0] && types[1] && types[0] !== types[1] &&
      `The object's type has changed from ${types[0]} to ${types[1]}.`,
    used && FORMAT_NOTES[used.format],
    !minimal && 'The values differ too much to compare them line by line: all lines from the ' +
      'first to the last difference are marked as changed.',
  ].filter((note) => typeof note === 'string');
  return { elements: lineElements(lines), notes, hasFormat: laidOut !== null && !hidesChange };
}

/**
 * Returns the same as versionDiff(), but with all of one value.
 * @param {Bytes} value @param {boolean} exact
 */
export function wholeVersion(value, exact) {
  const laidOut = formatted(value);
  const used = exact ? null : laidOut;
  const plain = readable(value);
  const notes = [
    used && FORMAT_NOTES[used.format],
    (used ? used.hasEscapes : plain.notation === 'escapes') && '\\xNN is a byte.',
    plain.marked && 'The value begins with a byte-order mark.',
    plain.notation === 'crlf' && 'Its lines end with CRLF.',
  ].filter((note) => typeof note === 'string');
  const elements = [element('span', {}, (used ?? plain).text)];
  return { elements, notes, hasFormat: laidOut !== null };
}
