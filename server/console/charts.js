// Draws the last two minutes of requests, latency and lag.
import { byId, element, pair, setChildren } from './dom.js';
import { latency, shortNumber } from './format.js';

/** @import {Sample} from './cluster.js' */
/** @typedef {{name: string, valueIn: (sample: Sample) => number | null}} Series */

// The coordinates of a chart are seconds, and percent of its scale.
const SECONDS = 120;
const COLOURS = 5;

/** @param {Sample} sample */
const xOf = (sample) => SECONDS - sample.age_ms / 1000;

/** @param {number} index */
const colour = (index) => ({ style: `--series: var(--series-${index % COLOURS})` });

/** Returns a round upper end for a scale. @param {number} highest */
function scaleFor(highest) {
  if (highest <= 10) return 10;
  const power = 10 ** Math.floor(Math.log10(highest));
  return power * ([1, 2, 4, 6, 8].find((factor) => factor * power >= highest) ?? 10);
}

class Chart {
  /** @type {Sample[]} */
  #samples = [];
  /** @type {Series[]} */
  #series = [];
  /** @type {number | null} */
  #pointerX = null;
  #legend = element('dl', { class: 'pairs' });
  #scale = element('div', { class: 'scale', 'aria-hidden': 'true' });
  #times = element('div', { class: 'times', 'aria-hidden': 'true' });
  #svg = element('svg', {
    viewBox: `0 0 ${SECONDS} 100`, preserveAspectRatio: 'none', role: 'img',
  });
  #format;

  /** @param {string} id @param {(value: number) => string} format */
  constructor(id, format) {
    this.#format = format;
    const plot = element('div', { class: 'plot' }, this.#scale, this.#svg, this.#times);
    byId(id).append(this.#legend, plot);
    this.#svg.onpointermove = this.#svg.onpointerleave = ({ type, clientX }) => {
      const { left, width } = this.#svg.getBoundingClientRect();
      this.#pointerX = type === 'pointermove' ? (SECONDS * (clientX - left)) / width : null;
      this.#draw();
    };
  }

  /** @param {Sample[]} samples @param {Series[]} series */
  show(samples, series) {
    this.#samples = samples;
    this.#series = series;
    this.#draw();
  }

  #draw() {
    const peaks = this.#series.map(({ valueIn }) =>
      Math.max(0, ...this.#samples.map((sample) => valueIn(sample) ?? 0)));
    const top = scaleFor(Math.max(...peaks));
    const pointed = this.#samples.find((sample) => xOf(sample) + 0.5 >= (this.#pointerX ?? NaN));
    const shown = pointed ?? this.#samples.at(-1);
    /** @param {string[]} texts */
    const labels = (texts) => texts.map((text) => element('span', {}, text));

    setChildren(this.#legend, this.#series.map(({ name, valueIn }, index) => {
      const value = shown ? valueIn(shown) : null;
      return pair(name, value === null ? '-' : this.#format(value), colour(index));
    }));
    setChildren(this.#scale, labels([this.#format(top), this.#format(top / 2), '0']));
    const pointedAge = pointed ? `${Math.round(pointed.age_ms / 1000)} s ago` : '';
    setChildren(this.#times, labels(['2 min ago', pointedAge, 'now']));
    setChildren(this.#svg, [
      element('path', { d: [0, 50, 100].map((y) => `M0 ${y}H${SECONDS}`).join('') }),
      element('path', { class: 'cursor', d: pointed ? `M${xOf(pointed)} 0V100` : '' }),
      element('g', { class: 'series' }, ...this.#series.map((series, index) =>
        element('path', { d: this.#line(series, top), ...colour(index) }))),
    ]);
    const summary = this.#series.map(({ name }, index) => `${name} ${this.#format(peaks[index])}`);
    this.#svg.ariaLabel = `Highest in two minutes: ${summary.join(', ') || 'no data'}`;
  }

  /** Returns a path with gaps for unknown values. @param {Series} series @param {number} top */
  #line({ valueIn }, top) {
    let path = '';
    let continues = false;
    for (const sample of this.#samples) {
      const value = valueIn(sample);
      if (value !== null) {
        const point = `${xOf(sample).toFixed(1)} ${(100 - (100 * value) / top).toFixed(1)}`;
        path += continues ? `L${point}` : `M${point}h0`;
      }
      continues = value !== null;
    }
    return path;
  }
}

const requestChart = new Chart('chart-requests', (rate) => `${shortNumber(rate)}/s`);
const latencyChart = new Chart('chart-latency', latency);
const lagChart = new Chart('chart-lag', shortNumber);

/** @param {Sample[]} history */
export function showCharts(history) {
  const samples = history.filter((sample) => xOf(sample) >= 0);
  requestChart.show(samples, [
    { name: 'write', valueIn: (sample) => sample.writes_per_second },
    { name: 'read', valueIn: (sample) => sample.reads_per_second },
  ]);
  latencyChart.show(samples, [
    { name: 'p50', valueIn: (sample) => sample.write_p50_us || null },
    { name: 'p99', valueIn: (sample) => sample.write_p99_us || null },
  ]);
  const followers = new Set(samples.flatMap((sample) => Object.keys(sample.match_lag)));
  lagChart.show(samples, [...followers].sort().map((name) =>
    ({ name, valueIn: (sample) => sample.match_lag[name] ?? null })));
}
