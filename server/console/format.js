// Formats numbers and times as `anchorctl top` does.

/** @param {number} number @param {number} step @param {string[]} units */
function scaled(number, step, units) {
  let unit = 0;
  for (; number >= step - 0.5 && unit < units.length - 1; ++unit) number /= step;
  return Number(number.toFixed(number < 10 && unit > 0 ? 1 : 0)) + units[unit];
}

/** @param {number} number */
export const grouped = (number) => number.toLocaleString('en-US');

/** @param {number} number */
export const shortNumber = (number) => scaled(number, 1000, ['', 'k', 'M', 'G']);

/** @param {number} us */
export const latency = (us) => scaled(us, 1000, [' us', ' ms', ' s']);

/** @param {number} bytes */
export const amount = (bytes) => scaled(bytes, 1024, [' B', ' KiB', ' MiB', ' GiB', ' TiB']);

/** Returns "of 92 MiB" for "of 96468992 bytes". @param {string} message */
export const messageWithUnits = (message) =>
  message.replace(/\b(\d+) bytes\b/g, (_, bytes) => amount(Number(bytes)));

/** Returns "free=92 MiB" for "free_bytes=96468992". @param {string} fields */
export const fieldsWithUnits = (fields) => fields.replace(/(?<=^| )(\w+)_bytes=(\d+)(?= |$)/g,
  (_, name, bytes) => `${name}=${amount(Number(bytes))}`);

/** Returns "14:02:07" for "2026-01-01T14:02:07.000Z". @param {string} time */
export const timeOfDay = (time) => time.slice(11, 19);

/** Returns "2026-01-01 14:02:07" for "2026-01-01T14:02:07.000Z". @param {string} time */
export const dateAndTime = (time) => `${time.slice(0, 10)} ${timeOfDay(time)}`;
