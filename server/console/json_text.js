// Recognises JSON, and indents it. Only white space between tokens changes, so large numbers,
// repeated names and escapes stay as they are written.
import { splitMark, toText } from './bytes.js';

/** @import {Bytes} from './bytes.js' */

// Indentation makes deeply nested JSON many times larger.
const MOST_FORMATTED_BYTES = 8 << 20;

/**
 * Returns the parsed value, whose numbers may be rounded. Throws if the bytes are not JSON.
 * @param {Bytes} bytes
 */
export function parseJson(bytes) {
  const text = toText(splitMark(bytes)[1]);
  if (text === null) throw new Error('The value is not UTF-8');
  return JSON.parse(text);
}

/**
 * Returns a JSON object or array, or else null. Values such as 5 or true count as plain text.
 * @param {Bytes} bytes @returns {Record<string, unknown> | null}
 */
export function jsonDocument(bytes) {
  try {
    return /^[ \t\r\n]*[[{]/.test(splitMark(bytes)[1]) ? parseJson(bytes) : null;
  } catch {
    return null;
  }
}

/** Yields the tokens of valid JSON. @param {Bytes} json */
function* tokensOf(json) {
  const beginning = /["[\]{},:]|[^ \t\r\n[\]{},:]+/g;
  for (let match = beginning.exec(json); match; match = beginning.exec(json)) {
    if (match[0] === '"') {
      let at = beginning.lastIndex;
      while (json[at] !== '"') at += json[at] === '\\' ? 2 : 1;
      beginning.lastIndex = at + 1;
    }
    yield json.slice(match.index, beginning.lastIndex);
  }
}

/**
 * Returns a JSON object or array with one member in each line. Returns null for other values, and
 * if the result would be too large.
 * @param {Bytes} bytes @returns {Bytes | null}
 */
export function formatJson(bytes) {
  if (bytes.length > MOST_FORMATTED_BYTES || !jsonDocument(bytes)) return null;
  const [mark, json] = splitMark(bytes);
  let formatted = mark;
  let depth = 0;
  let previous = '';
  for (const token of tokensOf(json)) {
    const opened = previous === '{' || previous === '[';
    const closes = token === '}' || token === ']';
    if (opened) ++depth;
    if (closes) --depth;
    if (opened !== closes || previous === ',') formatted += `\n${'  '.repeat(depth)}`;
    formatted += token === ':' ? ': ' : token;
    if (formatted.length > MOST_FORMATTED_BYTES) return null;
    previous = token;
  }
  return formatted;
}
