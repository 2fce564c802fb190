// Encodes values as Kubernetes stores them. Strings have one character for each byte.

/** @param {number} number @returns {string} */
const varint = (number) => (number < 128 ? String.fromCharCode(number)
  : String.fromCharCode(number % 128 + 128) + varint(Math.floor(number / 128)));

/** Returns a protobuf message. @param {Record<number, string | number>} fields */
export const message = (fields) => Object.entries(fields).map(([number, value]) =>
  (typeof value === 'number' ? varint(Number(number) * 8) + varint(value)
    : varint(Number(number) * 8 + 2) + varint(value.length) + value)).join('');

/** @param {string} apiVersion @param {string} kind @param {string} object a protobuf message */
export const kubernetesValue = (apiVersion, kind, object) =>
  Buffer.from(`k8s\0${message({ 1: message({ 1: apiVersion, 2: kind }), 2: object })}`, 'latin1');
