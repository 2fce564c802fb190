// Converts keys and values, which may contain any bytes, to text and back without loss.

/** @typedef {string} Bytes One character from U+0000 to U+00FF for each byte, as in btoa(). */

const BYTE_ORDER_MARK = '\xef\xbb\xbf';
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** @param {string} text @returns {Bytes} */
export function fromText(text) {
  const codes = new TextEncoder().encode(text);
  let bytes = '';
  for (let at = 0; at < codes.length; at += 8192) {
    bytes += String.fromCharCode(...codes.subarray(at, at + 8192));
  }
  return bytes;
}

/** @param {Bytes} bytes */
export const toArray = (bytes) => new Uint8Array(bytes.length).map((_, at) => bytes.charCodeAt(at));

/** Returns null if the bytes are not UTF-8. @param {Bytes} bytes */
export function toText(bytes) {
  try {
    return utf8.decode(toArray(bytes));
  } catch {
    return null;
  }
}

/** @param {Bytes} byte */
const hex = (byte) => byte.charCodeAt(0).toString(16).padStart(2, '0');

/** @param {string} digits @returns {Bytes} */
const fromHex = (digits) => String.fromCharCode(parseInt(digits, 16));

/** @param {Bytes} bytes */
export const toUrl = (bytes) => bytes.replace(/[^\w./-]/g, (byte) => `%${hex(byte)}`);

/** @param {string} text @returns {Bytes} */
export const fromUrl = (text) =>
  fromText(text).replace(/%([\da-f]{2})/gi, (_, digits) => fromHex(digits));

/**
 * Returns text with \\ for a backslash, and \xNN for bytes that are invisible or not UTF-8.
 * @param {Bytes} bytes
 */
export function escaped(bytes, { keepNewlines = false } = {}) {
  /** @param {Bytes} byte */
  const escape = (byte) => {
    if (byte === '\\') return '\\\\';
    return byte === '\n' && keepNewlines ? byte : `\\x${hex(byte)}`;
  };
  const text = toText(bytes);
  if (text === null) return bytes.replace(/\\|[^ -~]/g, escape);
  return text.replace(/[\\\p{C}\p{Zl}\p{Zp}]+/gu, (run) => fromText(run).replace(/./gs, escape));
}

/** Reverses escaped(). Throws at an invalid escape. @param {string} text @returns {Bytes} */
export function unescaped(text) {
  return fromText(text).replace(/\\(\\|x[\da-fA-F]{2})?/g, (_, escape) => {
    if (!escape) throw new Error('Invalid escape: write \\\\ for a backslash, \\xNN for a byte.');
    return escape === '\\' ? escape : fromHex(escape.slice(1));
  });
}

/** Returns the byte-order mark or '', and the rest. @param {Bytes} bytes */
export function splitMark(bytes) {
  const mark = bytes.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : '';
  return [mark, bytes.slice(mark.length)];
}

/**
 * How a value stands in a text field. A text field turns each CR into LF, so plain text can
 * represent only values whose lines all end alike.
 * @typedef {'text' | 'crlf' | 'escapes'} Notation
 */

/**
 * `marked` says that a byte-order mark precedes the text. In a text field, the mark would be
 * invisible, and typing could move or remove it.
 * @typedef {{text: string, notation: Notation, marked: boolean}} Readable
 */

/**
 * Returns a value in the most readable notation that keeps all its bytes.
 * @param {Bytes} bytes @returns {Readable}
 */
export function readable(bytes) {
  const [mark, rest] = splitMark(bytes);
  const text = toText(rest);
  const marked = mark !== '';
  if (text !== null && !/^\ufeff|[^\P{Cc}\t\r\n]/u.test(text)) {
    if (!text.includes('\r')) return { text, notation: 'text', marked };
    if (!/\r(?!\n)|(?<!\r)\n/.test(text)) {
      return { text: text.replaceAll('\r', ''), notation: 'crlf', marked };
    }
  }
  return withEscapes(bytes);
}

/** @param {Bytes} bytes @returns {Readable} */
export const withEscapes = (bytes) =>
  ({ text: escaped(bytes, { keepNewlines: true }), notation: 'escapes', marked: false });

/** Reverses readable(). @param {Readable} value @returns {Bytes} */
export function fromReadable({ text, notation, marked }) {
  if (notation === 'escapes') return unescaped(text);
  const bytes = fromText(notation === 'crlf' ? text.replaceAll('\n', '\r\n') : text);
  // Pasted text may bring its own mark.
  return marked ? BYTE_ORDER_MARK + splitMark(bytes)[1] : bytes;
}
