// Raft's events come in bursts of microseconds, with long silences between them. On this axis each
// gap between two events takes about the same room, so that both can be read.
import { countWhile } from './run.js';

/** @import {Run, RunEvent} from './run.js' */

export class Axis {
  /** @param {Run} run @param {RunEvent[]} events those that are shown */
  constructor(run, events) {
    const times = [run.begin, run.end, ...run.cuts.map(({ at }) => at)];
    for (const { at, sent } of events) times.push(at, sent ?? at);
    this.times = Float64Array.from(new Set(times)).sort();
    this.places = new Float64Array(this.times.length);
    for (let i = 1; i < this.times.length; i++) {
      const gap = this.times[i] - this.times[i - 1];
      this.places[i] = this.places[i - 1] + 1 + 2.5 * Math.log10(1 + gap / 2000);
    }
    this.length = this.places[this.places.length - 1];
  }

  /** @param {number} time */
  placeOf(time) {
    return interpolate(this.times, this.places, time);
  }

  /** @param {number} place */
  timeAt(place) {
    return interpolate(this.places, this.times, place);
  }
}

/** @param {Float64Array} from @param {Float64Array} to @param {number} value */
function interpolate(from, to, value) {
  const after = countWhile(from, (each) => each <= value);
  if (after === 0 || after === from.length) return to[Math.max(0, after - 1)];
  const share = (value - from[after - 1]) / (from[after] - from[after - 1]);
  return to[after - 1] + share * (to[after] - to[after - 1]);
}
