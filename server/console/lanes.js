// Draws the lane of one member: its role, and a strip for each measure.
import { element } from './dom.js';
import { latency, shortNumber } from './format.js';

/**
 * A row has its first and last time, an index of ROLES, and a value for each of MEASURES.
 * @typedef {{member: string, rows: number[][]}} Lane
 * @typedef {{from_ms: number, until_ms: number}} Period
 */

export const ROLES = ['follower', 'leader', 'no leader'];
const MEASURES = ['requests', 'slowest request', 'standstill', 'slowest sync', 'round trip'];
const ROLE_COLUMN = 2;
const SLOW_US = 100_000;

/** Returns 0 at the start of the period, and 1 at its end. @param {number} ms @param {Period} at */
export const placeOf = (ms, at) => (ms - at.from_ms) / (at.until_ms - at.from_ms);

/**
 * Divides the period into bars. Each has the highest value that it touches, so that a short spike
 * stays visible; -1 where nothing is recorded.
 * @param {Lane} lane @param {number} column @param {Period} period @param {number} count
 */
function barsOf({ rows }, column, period, count) {
  const bars = Array.from({ length: count }, () => -1);
  for (const row of rows) {
    const end = Math.min(count, placeOf(row[1], period) * count);
    for (let at = Math.max(0, Math.floor(placeOf(row[0], period) * count)); at < end; ++at) {
      bars[at] = Math.max(bars[at], row[column]);
    }
  }
  return bars;
}

/** @param {number[]} bars @param {string} kind @param {(value: number) => number} heightOf */
function barPath(bars, kind, heightOf) {
  const steps = bars.map((value) => `V${value < 0 ? 1 : (1 - heightOf(value)).toFixed(2)}h1`);
  return element('path', { 'data-kind': kind, d: `M0 1${steps.join('')}V1z` });
}

/** The scale is logarithmic, from 1 ms to 10 s. @param {number} us */
const heightOfTime = (us) => Math.min(1, Math.max(0.05, Math.log10(us / 1000) / 4));

/**
 * @param {Lane} lane @param {Period} period @param {number} count of bars
 * @param {number | null} pointed the place whose values are shown instead of the highest
 */
export function drawLane(lane, period, count, pointed) {
  /** @param {Element} name @param {Element[]} paths @param {string} text */
  const strip = (name, paths, text) => element('div', { class: 'strip' }, name,
    element('svg', { viewBox: `0 0 ${count} 1`, preserveAspectRatio: 'none', role: 'none' },
      ...paths),
    element('span', {}, text));
  const at = pointed === null ? null : Math.min(count - 1, Math.floor(pointed * count));
  const roles = barsOf(lane, ROLE_COLUMN, period, count);
  const strips = MEASURES.map((name, index) => {
    const bars = barsOf(lane, ROLE_COLUMN + 1 + index, period, count);
    const highest = Math.max(...bars);
    const shown = at === null ? highest : bars[at];
    const paths = index === 0 ? [barPath(bars, 'rate', (rate) => rate / Math.max(highest, 1))] : [
      barPath(bars, 'usual', heightOfTime),
      barPath(bars, 'slow', (us) => (us < SLOW_US ? 0 : heightOfTime(us)))];
    const text = index === 0 ? `${shortNumber(shown)}/s` : latency(shown);
    return strip(element('span', { class: 'faint' }, name), paths, shown > 0 ? text : '-');
  });
  return element('div', { class: 'lane' },
    strip(element('h3', { title: lane.member }, lane.member),
      ROLES.map((role, index) => barPath(roles, role, (value) => Number(value === index))),
      at === null ? '' : ROLES[roles[at]] ?? 'no record'),
    ...strips);
}
