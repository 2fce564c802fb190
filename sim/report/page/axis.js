// Raft's events come in bursts of microseconds, with long silences between them. On this axis each
// gap between two events takes about the same room, so that both can be read.
import { countWhile } from './run.js';

/** @import {Run, RunEvent} from './run.js' */

// Of a run with few requests, each gets room for its text: this share of the rest of the axis.
const [FEW_CALLS, CALL_SHARE, MOST_CALL_PLACES] = [40, 0.3, 90];

export class Axis {
  /** @param {Run} run @param {RunEvent[]} events those that are shown */
  constructor(run, events) {
    const times = [run.begin, run.end, ...run.cuts.map(({ at }) => at)];
    for (const { at, sent } of events) times.push(at, sent ?? at);
    this.times = Float64Array.from(new Set(times)).sort();
    this.places = new Float64Array(this.times.length);
    for (let i = 1; i < this.times.length; i++) {
      const gap = this.times[i] - this.times[i - 1];
      this.places[i] = this.places[i - 1] + 1 + 2.5 * Math.log10(1 + gap / 2e6);
    }
    if (run.calls.length <= FEW_CALLS) {
      const least = Math.min(MOST_CALL_PLACES, CALL_SHARE * this.length);
      for (const { at, end } of run.calls) this.widen(at, end, least);
    }
  }

  get length() {
    return this.places[this.places.length - 1];
  }

  /** @param {number} begin @param {number} end @param {number} least places between these times */
  widen(begin, end, least) {
    const first = this.placeOf(begin);
    const room = this.placeOf(end) - first;
    if (room === 0 || room >= least) return;
    this.places = this.places.map(
      (place) => place + (least - room) * Math.max(0, Math.min(1, (place - first) / room)),
    );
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

/** @param {ArrayLike<number>} from @param {ArrayLike<number>} to @param {number} value */
export function interpolate(from, to, value) {
  const after = countWhile(from, (each) => each <= value);
  if (after === 0 || after === from.length) return to[Math.max(0, after - 1)];
  const share = (value - from[after - 1]) / (from[after] - from[after - 1]);
  return to[after - 1] + share * (to[after] - to[after - 1]);
}
