// Recognises JSON and the values of Kubernetes, and lays them out for reading. The editor never
// gets these texts.
import { escaped, fromText, readable } from './bytes.js';
import { formatJson, jsonDocument } from './json_text.js';
import { fieldsOf, outline } from './protobuf.js';

/** @import {Bytes} from './bytes.js' */
/** @import {Field} from './protobuf.js' */

// Kubernetes stores these bytes and a runtime.Unknown, which has the type and the object.
const MAGIC = 'k8s\0';
const UNKNOWN = { typeMeta: 1, raw: 2 };
const TYPE_META = { apiVersion: 1, kind: 2 };
const MOST_PROTOBUF_BYTES = 2 << 20;
const MOST_NAME_BYTES = 320;

/** @param {Field[] | null} fields @param {number} number */
function bytesIn(fields, number) {
  const value = fields?.filter((field) => field.number === number).at(-1)?.value;
  return typeof value === 'string' ? value : '';
}

/** @param {Bytes} value */
const envelopeOf = (value) => (value.startsWith(MAGIC) && value.length <= MOST_PROTOBUF_BYTES
  ? fieldsOf(value.slice(MAGIC.length)) : null);

/** Returns the kind and the apiVersion; each is empty if absent. @param {Bytes} value */
function typeOf(value) {
  const envelope = envelopeOf(value);
  if (envelope) {
    const type = fieldsOf(bytesIn(envelope, UNKNOWN.typeMeta));
    return [bytesIn(type, TYPE_META.kind), bytesIn(type, TYPE_META.apiVersion)];
  }
  const { kind, apiVersion } = jsonDocument(value) ?? {};
  return [kind, apiVersion].map((name) => (typeof name === 'string' ? fromText(name) : ''));
}

/**
 * Returns what is known about a value of Kubernetes, as names and texts; nothing for other values.
 * @param {Bytes} value @returns {[string, string][]}
 */
export function kubernetesFacts(value) {
  if (value.startsWith('k8s:enc:')) {
    const provider = /^k8s:enc:(\w{1,20}):(v\d{1,3}):/.exec(value)?.slice(1).join(' ');
    return [['encrypted', `by Kubernetes${provider ? ` (${provider})` : ''}`]];
  }
  const [kind, apiVersion] = typeOf(value);
  if (!kind || !apiVersion || kind.length + apiVersion.length > MOST_NAME_BYTES) return [];
  return [['kind', escaped(kind)], ['apiVersion', escaped(apiVersion)]];
}

/**
 * Returns a value laid out in lines, or null if it has no known format or is too large for that.
 * @param {Bytes} value
 * @returns {{format: 'JSON' | 'protobuf', text: string, hasEscapes: boolean} | null}
 */
export function formatted(value) {
  const json = formatJson(value);
  if (json !== null) {
    const { text, notation } = readable(json);
    return { format: 'JSON', text, hasEscapes: notation === 'escapes' };
  }
  const object = fieldsOf(bytesIn(envelopeOf(value), UNKNOWN.raw));
  if (!object?.length) return null;
  return { format: 'protobuf', text: outline(object).join('\n'), hasEscapes: true };
}
