// The lanes of clients or of watchers. A text stands only inside the bar that it is about.
import { nameOf } from './run.js';
import { FAINT, GUTTER, INK, LINE_HEIGHT } from './sheet.js';

/** @import {Diagram} from './diagram.js' */
/** @import {Bar, RunEvent} from './run.js' */

/** @type {Record<Bar['kind'], {pale: string, strong: string, meaning: string}>} */
export const BAR_STYLES = {
  ok: { pale: '#c4ebcb', strong: '#1d8a3c', meaning: 'ok' },
  failed: { pale: '#ddd6f7', strong: '#6246c4', meaning: 'failed: the answer is no' },
  refused: { pale: '#f9c4c4', strong: '#c4161f', meaning: 'refused: had no effect' },
  unknown: { pale: '#ffcf96', strong: '#e07800', meaning: 'unknown: may or may not take effect' },
  waiting: { pale: '#ffffff', strong: '#566070', meaning: 'no answer yet' },
  watch: { pale: '#d9f1f7', strong: '#0a7c99', meaning: 'watch, with a mark for each delivery' },
};
/**
 * @typedef {object} Naming
 * @property {string} noun stands before the number of a lane
 * @property {(lanes: number) => string[]} crowd returns the lines that name all lanes together
 */
/** @type {Naming} */
export const CLIENTS = {
  noun: 'client',
  crowd: (lanes) => [`up to ${lanes}`, 'requests', 'at once'],
};
/** @type {Naming} */
export const WATCHERS = { noun: 'watcher', crowd: (lanes) => [`${lanes}`, 'watchers'] };
const TWO_LINES = 2 * LINE_HEIGHT + 8;

/** @param {Bar[]} bars */
const lanesOf = (bars) => [...new Set(bars.map(({ lane }) => lane))].sort((a, b) => a - b);

export class ClientLanes {
  /**
   * @param {Naming} naming @param {Bar[]} bars @param {(RunEvent & {lane: number})[]} marks
   * @param {{top: number, mostHeight: number}} room
   */
  constructor(naming, bars, marks, { top, mostHeight }) {
    this.naming = naming;
    this.bars = bars;
    this.marks = marks;
    this.top = top;
    this.height = Math.min(mostHeight, lanesOf(bars).length * TWO_LINES);
    this.bottom = top + this.height;
  }

  /** The lanes that have a bar in view share the height. @param {Diagram} diagram */
  draw(diagram) {
    const { sheet } = diagram;
    const [from, to] = [diagram.timeAt(GUTTER), diagram.timeAt(sheet.width)];
    const bars = this.bars.filter(({ at, end }) => end >= from && at <= to);
    const lanes = lanesOf(bars);
    const pitch = Math.min(TWO_LINES, this.height / lanes.length);
    const tops = new Map(lanes.map((lane, i) => [lane, this.top + i * pitch]));
    const height = pitch > 4 ? pitch - 2 : Math.max(1, pitch);
    for (const y of pitch > 4 ? tops.values() : [])
      sheet.box('#0000001a', GUTTER, y + height / 2, sheet.width, 1);
    // Lanes that are too thin for their own names get one name together.
    const { noun, crowd } = this.naming;
    const crowded = pitch < LINE_HEIGHT;
    const names = crowded ? crowd(lanes.length) : lanes.map((lane) => `${noun} ${lane}`);
    names.forEach((name, i) => {
      const y = crowded ? (i + 0.5) * LINE_HEIGHT : i * pitch + height / 2;
      sheet.write(name, 0, this.top + y, { colour: FAINT, room: GUTTER - 2 });
    });
    for (const bar of bars) drawBar(diagram, bar, tops.get(bar.lane) ?? 0, height);
    for (const event of this.marks.filter(({ at }) => at >= from && at <= to)) {
      const [x, y] = [diagram.xOf(event.at), (tops.get(event.lane) ?? this.top) + height - 2];
      sheet.box(INK, x - 1.5, y - 2, 3, 5);
      diagram.targets.push({ x, y, event });
    }
  }
}

/** @param {Diagram} diagram @param {Bar} bar @param {number} y @param {number} height */
function drawBar(diagram, bar, y, height) {
  const { sheet, view } = diagram;
  const { pale, strong } = BAR_STYLES[bar.kind];
  const x = Math.max(GUTTER - 2, diagram.xOf(bar.at));
  const right = bar.events.length > 1 ? diagram.xOf(bar.end) - 2 : Infinity;
  const width = Math.max(2, Math.min(sheet.width + 2, right) - x);
  const middle = y + height / 2;
  if (bar.events.some((event) => view.matches.has(event)))
    sheet.box('#e0a100', x - 2, y - 2, width + 4, height + 4);
  if (bar.events.includes(view.selected)) {
    sheet.box(INK, x - 1, y - 1, width + 2, height + 2);
    for (const { at, server } of bar.events)
      sheet.box(strong, diagram.xOf(at) - 1, y, 1, diagram.yOf(server) - y);
  }
  sheet.box(strong, x, y, width, height);
  if (height > 3) sheet.box(pale, x + 1, y + 1, width - 2, height - 2);
  else if (bar.kind === 'ok') sheet.box(pale, x, y, width - 2, height);
  diagram.areas.push({ x, y, width, height, event: bar.events[bar.events.length - 1] });
  const room = width - 8;
  if (room < 24 || height < LINE_HEIGHT) return;
  const told = `${nameOf(bar.events[0].server)}: ${bar.answer}`;
  if (height < 2 * LINE_HEIGHT + 2) {
    sheet.write(`${bar.asked} \u2192 ${told}`, x + 4, middle + 1, { room });
    return;
  }
  sheet.write(bar.asked, x + 4, middle - 7, { room });
  sheet.write(told, x + 4, middle + 7, { room });
}
