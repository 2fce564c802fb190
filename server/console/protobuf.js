// Reads protobuf messages without their schema, so fields have numbers and no names.
import { escaped, toText } from './bytes.js';

/** @import {Bytes} from './bytes.js' */
/**
 * A field of fixed size counts as an integer.
 * @typedef {{number: number, value: bigint | Bytes}} Field
 */

const MOST_DEPTH = 32;
const WIRE_TYPES = { varint: 0n, fixed64: 1n, bytes: 2n, fixed32: 5n };

/** Returns null if the bytes are not a message. @param {Bytes} message @returns {Field[] | null} */
export function fieldsOf(message) {
  let at = 0;
  function varint() {
    let value = 0n;
    for (let shift = 0n; shift < 70n && at < message.length; shift += 7n) {
      const byte = message.charCodeAt(at++);
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return value;
    }
    return null;
  }
  /** @param {bigint | null} size */
  function take(size) {
    if (size === null || size > message.length - at) return null;
    return message.slice(at, at += Number(size));
  }
  /** @param {bigint} type */
  function valueOf(type) {
    if (type === WIRE_TYPES.varint) return varint();
    if (type === WIRE_TYPES.bytes) return take(varint());
    if (type !== WIRE_TYPES.fixed64 && type !== WIRE_TYPES.fixed32) return null;
    const bytes = take(type === WIRE_TYPES.fixed64 ? 8n : 4n);
    if (bytes === null) return null;
    return [...bytes].reduceRight((sum, byte) => sum << 8n | BigInt(byte.charCodeAt(0)), 0n);
  }
  const fields = [];
  while (at < message.length) {
    const tag = varint();
    if (tag === null || tag < 8n || tag >= 1n << 32n) return null;
    const value = valueOf(tag & 7n);
    if (value === null) return null;
    fields.push({ number: Number(tag >> 3n), value });
  }
  return fields;
}

/**
 * Returns a line for each field. Without a schema, strings and nested messages look alike: bytes
 * count as a message if they parse as one and are not a line of text.
 * @param {Field[]} fields @returns {string[]}
 */
export function outline(fields, depth = 0) {
  const indent = '  '.repeat(depth);
  return fields.flatMap(({ number, value }) => {
    if (typeof value === 'bigint') return `${indent}${number}: ${BigInt.asIntN(64, value)}`;
    const isText = !/[\0-\x1f]/.test(value) && toText(value) !== null;
    const nested = isText || depth === MOST_DEPTH ? null : fieldsOf(value);
    if (!nested) return `${indent}${number}: "${escaped(value)}"`;
    return [`${indent}${number} {`, ...outline(nested, depth + 1), `${indent}}`];
  });
}
