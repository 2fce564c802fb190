// Converts keys and values, which may contain any bytes, to text and back without loss.

/** @typedef {string} Bytes One character from U+0000 to U+00FF for each byte, as in btoa(). */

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

/** Returns null if the bytes are not UTF-8. @param {Bytes} bytes */
export function toText(bytes) {
  try {
    return utf8.decode(new Uint8Array(bytes.length).map((_, at) => bytes.charCodeAt(at)));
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

/**
 * How a value stands in a text field. A text field turns each CR into LF, so plain text can
 * represent only values whose lines all end alike.
 * @typedef {'text' | 'crlf' | 'escapes'} Notation
 */

/**
 * Returns a value in the most readable notation that keeps all its bytes.
 * @param {Bytes} bytes
 * @returns {{text: string, notation: Notation}}
 */
export function readable(bytes) {
  const text = toText(bytes);
  if (text !== null && !/[^\P{Cc}\t\r\n]/u.test(text)) {
    if (!text.includes('\r')) return { text, notation: 'text' };
    if (!/\r(?!\n)|(?<!\r)\n/.test(text)) {
      return { text: text.replaceAll('\r', ''), notation: 'crlf' };
    }
  }
  return { text: escaped(bytes, { keepNewlines: true }), notation: 'escapes' };
}

/** Reverses readable(). @param {string} text @param {Notation} notation @returns {Bytes} */
export function fromReadable(text, notation) {
  if (notation === 'escapes') return unescaped(text);
  return fromText(notation === 'crlf' ? text.replaceAll('\n', '\r\n') : text);
}
