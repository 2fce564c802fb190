// Draws each request of the run at the time of its call and the height of its latency. Unlike in
// the diagram, time is to scale.
import { BAR_STYLES } from './clients.js';
import { millisOf, secondsOf } from './run.js';
import { FAINT, GUTTER, ORANGE, Sheet } from './sheet.js';

/** @import {Bar, Run} from './run.js' */

const [PLOT_TOP, PLOT_BOTTOM] = [14, 96];
// Shorter latencies are drawn at this one.
const LEAST_LATENCY = 1e5;

/** @param {number} latency */
const decadesOf = (latency) => Math.log10(Math.max(1, latency / LEAST_LATENCY));

export class LatencyChart {
  /** @param {HTMLCanvasElement} canvas @param {Run} run */
  constructor(canvas, run) {
    this.sheet = new Sheet(canvas);
    this.run = run;
    this.duration = Math.max(1e6, run.end - run.begin);
    // Successes are drawn first, so that they hide no failure.
    this.calls = [...run.calls].sort((a, b) => Number(b.kind === 'ok') - Number(a.kind === 'ok'));
    this.faults = run.events.filter(({ type }) => type === 'fault' || type === 'cause');
    const longest = run.calls.reduce((most, { at, end }) => Math.max(most, end - at), 0);
    this.decades = Math.max(2, Math.ceil(decadesOf(longest)));
  }

  /** @param {number} time */
  xOf(time) {
    const share = Math.max(0, time - this.run.begin) / this.duration;
    return GUTTER + share * (this.sheet.width - GUTTER - 6);
  }

  /** @param {number} latency */
  yOf(latency) {
    return PLOT_BOTTOM - (decadesOf(latency) / this.decades) * (PLOT_BOTTOM - PLOT_TOP);
  }

  /** Returns the last event of the nearest request. @param {number} x @param {number} y */
  eventAt(x, y) {
    const distance = (/** @type {Bar} */ { at, end }) =>
      Math.hypot(this.xOf(at) - x, this.yOf(end - at) - y);
    return this.calls.reduce((a, b) => (distance(a) < distance(b) ? a : b)).events.at(-1);
  }

  /** Shades the time that the diagram shows. @param {number} from @param {number} to */
  draw(from, to) {
    const { sheet } = this;
    sheet.begin(PLOT_BOTTOM + 22);
    const shown = Math.max(3, this.xOf(to) - this.xOf(from));
    sheet.box('#dfe9fb', this.xOf(from), 0, shown, PLOT_BOTTOM + 4);
    this.drawScales();
    for (const { at } of this.faults) sheet.box(ORANGE, this.xOf(at), 0, 1.5, 7);
    const size = this.calls.length > 100 ? 2.5 : 6;
    for (const { at, end, kind } of this.calls) {
      const [x, y] = [this.xOf(at), this.yOf(end - at)];
      sheet.box(BAR_STYLES[kind].strong, x - size / 2, y - size / 2, size, size);
    }
    sheet.finish();
  }

  drawScales() {
    const { sheet, run } = this;
    for (let decade = 0; decade <= this.decades; decade++) {
      const latency = LEAST_LATENCY * 10 ** decade;
      const text = latency < 1e9 ? millisOf(latency) : `${latency / 1e9} s`;
      sheet.box('#0000001a', GUTTER, this.yOf(latency), sheet.width, 1);
      sheet.write(`${decade === 0 ? '\u2264 ' : ''}${text}`, 0, this.yOf(latency), {
        colour: FAINT,
      });
    }
    const least = (this.duration * 80) / Math.max(80, sheet.width);
    const power = Math.floor(Math.log10(least));
    const step = ([1, 2, 5].find((factor) => factor * 10 ** power >= least) ?? 10) * 10 ** power;
    for (let time = Math.ceil(run.begin / step) * step; time <= run.end; time += step) {
      const text = secondsOf(time, Math.max(0, 9 - Math.floor(Math.log10(step))));
      sheet.box('#0000001a', this.xOf(time), 0, 1, PLOT_BOTTOM + 18);
      sheet.write(text, this.xOf(time) + 3, PLOT_BOTTOM + 14, { colour: FAINT });
    }
  }
}
