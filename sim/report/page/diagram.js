// Draws the servers as lanes from left to right, with their messages between them.
import { countWhile, isInPast, nameOf, secondsOf } from './run.js';

/** @import {Axis} from './axis.js' */
/** @import {Run, RunEvent, State} from './run.js' */

/**
 * What is drawn.
 * @typedef {object} View
 * @property {Axis} axis
 * @property {RunEvent[]} events
 * @property {number} left the first place on the axis
 * @property {number} span
 * @property {RunEvent} selected
 * @property {number[]} horizon of the selected event's causal past; empty to fade nothing
 * @property {Set<RunEvent>} matches
 */

const TERM_COLOURS = ['#7a4fc2', '#5f6b7a', '#1f62c4', '#0f7b5f', '#7d5a00', '#a8327f', '#5c7210'];
const INK = '#1c2430';
const RED = '#b3141f';
const [MARGIN, TOP, BAR] = [34, 44, 16];
// Beyond this number of events, only a sample is drawn.
const MOST_DRAWN = 1500;

/** @param {number} term @param {boolean} [pale] */
export const colourOf = (term, pale) =>
  TERM_COLOURS[term % TERM_COLOURS.length] + (pale ? '33' : '');

/** @param {State} state */
const captionOf = ({ role, term, trouble }) =>
  role === 'down' ? role : `${trouble ? `${trouble}: ` : ''}${role}, term ${term}`;

/** Whether a step of the trace shows as a shaded area. @param {RunEvent} event */
const hasOwnShape = ({ server, label = '' }) =>
  server < 0 && /^(cut|heal|crash|pause|resume|restart)\b/.test(label);

export class Diagram {
  /** @param {HTMLCanvasElement} canvas @param {Run} run @param {View} view */
  constructor(canvas, run, view) {
    this.canvas = canvas;
    this.run = run;
    this.view = view;
    this.pen = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
    this.laneHeight = Math.max(48, Math.min(96, 340 / run.servers.length));
    this.height = TOP + run.servers.length * this.laneHeight;
    this.width = 0;
    /** The states at which a lane's caption changes. */
    this.stretches = run.states.map((states) =>
      states.filter((state, i) => i === 0 || captionOf(state) !== captionOf(states[i - 1])),
    );
    /** @type {{x: number, y: number, event: RunEvent}[]} */
    this.targets = [];
    /** @type {number[][]} the boxes that labels cover */
    this.taken = [];
    /** @type {Map<string, number>} where each label was drawn last */
    this.labelled = new Map();
  }

  /** The pixels for one step of the axis. */
  get scale() {
    return (this.width - 2 * MARGIN) / this.view.span;
  }

  /** @param {number} time */
  xOf(time) {
    return MARGIN + (this.view.axis.placeOf(time) - this.view.left) * this.scale;
  }

  /** @param {number} x */
  timeAt(x) {
    return this.view.axis.timeAt(this.view.left + (x - MARGIN) / this.scale);
  }

  /** @param {number} server */
  yOf(server) {
    return server < 0 ? TOP - 6 : TOP + (this.run.servers.indexOf(server) + 0.55) * this.laneHeight;
  }

  /** Returns the event that is drawn nearest to the point. @param {number} x @param {number} y */
  eventAt(x, y) {
    const distance = (/** @type {{x: number, y: number}} */ to) => Math.hypot(to.x - x, to.y - y);
    return this.targets
      .filter((each) => distance(each) < 24)
      .sort((a, b) => distance(a) - distance(b))[0]?.event;
  }

  draw() {
    const { canvas, pen } = this;
    canvas.style.height = `${this.height}px`;
    this.width = canvas.clientWidth;
    canvas.width = this.width * devicePixelRatio;
    canvas.height = this.height * devicePixelRatio;
    pen.scale(devicePixelRatio, devicePixelRatio);
    pen.font = '11px system-ui, sans-serif';
    pen.textBaseline = 'middle';
    this.targets = [];
    this.taken = [];
    this.labelled.clear();
    this.drawCuts();
    this.drawTimes();
    for (const server of this.run.servers) this.drawLane(server);
    this.drawEvents();
    for (const server of this.run.servers) this.drawCaptions(server);
    pen.clearRect(0, 16, MARGIN - 8, this.height);
    pen.font = 'bold 13px system-ui, sans-serif';
    pen.fillStyle = INK;
    for (const server of this.run.servers) pen.fillText(nameOf(server), 0, this.yOf(server));
  }

  /**
   * Yields the elements in view, each with the pixels that it lasts.
   * @template {{at: number}} T @param {T[]} changes @returns {Generator<[T, number, number]>}
   */
  *inView(changes) {
    const first = countWhile(changes, ({ at }) => at <= this.timeAt(0));
    for (let i = Math.max(0, first - 1); i < changes.length; i++) {
      const left = Math.max(MARGIN - 8, this.xOf(changes[i].at));
      const right =
        i + 1 < changes.length ? this.xOf(changes[i + 1].at) : this.xOf(this.run.end) + 24;
      if (left > this.width) return;
      yield [changes[i], left, Math.min(this.width, right) - left];
    }
  }

  /** @param {string} text @param {number} room */
  fitted(text, room) {
    const width = this.pen.measureText(text).width;
    if (width <= room) return text;
    const length = Math.floor((text.length * room) / width) - 2;
    return length < 4 ? '' : `${text.slice(0, length)}\u2026`;
  }

  drawCuts() {
    const { pen } = this;
    for (const [{ text }, x, width] of this.inView(this.run.cuts)) {
      if (!text) continue;
      pen.fillStyle = '#fdf0ee';
      pen.fillRect(x, 16, width, this.height);
      pen.fillStyle = '#f8d3ce';
      pen.fillRect(x, 16, Math.max(1, width - 1), BAR);
      pen.fillStyle = '#7d1a10';
      pen.fillText(this.fitted(text, width - 8), x + 4, 16 + BAR / 2);
    }
  }

  drawTimes() {
    const { pen } = this;
    const room = 110;
    for (let x = MARGIN; x < Math.min(this.width - 50, this.xOf(this.run.end) + 1); x += room) {
      const decimals = this.timeAt(x + room) - this.timeAt(x) > 1000 ? 3 : 6;
      pen.fillStyle = '#0000000d';
      pen.fillRect(x, 0, 1, this.height);
      pen.fillStyle = '#566070';
      pen.fillText(secondsOf(this.timeAt(x), decimals), x + 3, 7);
    }
  }

  /** @param {number} server */
  drawLane(server) {
    const { pen } = this;
    const y = this.yOf(server) - BAR / 2;
    for (const [{ role, term, trouble }, x, width] of this.inView(this.stretches[server])) {
      if (role === 'absent') continue;
      if (role === 'down' || trouble) {
        pen.fillStyle = role === 'down' ? '#5f6b7a1c' : '#f0a0002e';
        pen.fillRect(x, y - this.laneHeight * 0.3, width, BAR + this.laneHeight * 0.6);
      }
      pen.fillStyle = role.endsWith('candidate') ? '#ffd978' : colourOf(term, role !== 'leader');
      if (role !== 'down') pen.fillRect(x, y, Math.max(1, width - 1), BAR);
    }
  }

  /** @param {number} server */
  drawCaptions(server) {
    const { pen } = this;
    for (const [state, x, width] of this.inView(this.stretches[server])) {
      if (state.role === 'absent' || width < 40) continue;
      pen.fillStyle = state.role === 'leader' ? '#fff' : INK;
      pen.fillText(this.fitted(captionOf(state), width - 8), x + 5, this.yOf(server) + 1);
    }
  }

  drawEvents() {
    const { events, selected, horizon, matches } = this.view;
    const first = countWhile(events, ({ at }) => at < this.timeAt(0));
    const right = this.timeAt(this.width);
    const end = countWhile(events, ({ at }) => at <= right);
    const stride = Math.ceil((end - first) / MOST_DRAWN);
    const standsOut = (/** @type {RunEvent} */ event) =>
      event === selected ||
      event.type === 'violation' ||
      (matches.size < MOST_DRAWN && matches.has(event));
    const shown = events
      .slice(first, end)
      .filter((event, i) => i % stride === 0 || standsOut(event));
    // Messages that are still on their way at the right edge.
    shown.push(...events.slice(end, end + 200).filter(({ sent }) => (sent ?? Infinity) <= right));
    const related = (/** @type {RunEvent} */ event) => !horizon.length || isInPast(event, horizon);
    for (const event of shown) {
      this.pen.globalAlpha = related(event) || matches.has(event) ? (stride > 1 ? 0.4 : 1) : 0.2;
      if (event.type === 'message') this.drawMessage(event);
      else this.drawMark(event);
    }
    this.pen.globalAlpha = 1;
    for (const { x, y, event } of this.targets) {
      if (matches.has(event)) this.drawRing(x, y, '#e0a100');
      if (event === selected && event.type !== 'violation') this.drawRing(x, y, INK);
    }
    const rank = (/** @type {RunEvent} */ event) =>
      event === selected
        ? 0
        : ['violation', 'fault', 'answer', 'request', 'message'].indexOf(event.type) + 1;
    const labelled = this.targets.filter(
      ({ event }) =>
        event === selected ||
        (this.scale > 3 && event.type !== 'note' && related(event) && !hasOwnShape(event)),
    );
    for (const target of labelled.reverse().sort((a, b) => rank(a.event) - rank(b.event)))
      this.drawLabel(target);
  }

  /** @param {number} x @param {number} y @param {string} colour */
  drawRing(x, y, colour) {
    const { pen } = this;
    pen.strokeStyle = colour;
    pen.lineWidth = 2;
    pen.beginPath();
    pen.arc(x, y, 8, 0, 2 * Math.PI);
    pen.stroke();
  }

  /** @param {RunEvent} event */
  drawMessage(event) {
    const { pen } = this;
    const { at, sent = at, from = 0, to = 0, term = 0, failed } = event;
    const down = Math.sign(this.yOf(to) - this.yOf(from));
    const [x1, y1] = [this.xOf(sent), this.yOf(from) + (down * BAR) / 2];
    const x2 = this.xOf(at) + (failed ? Math.min(12, this.scale) : 0);
    const share = failed ? 0.3 : 1;
    const y2 = y1 + share * (this.yOf(to) - (down * BAR) / 2 - y1);
    const angle = Math.atan2(y2 - y1, x2 - x1);
    pen.strokeStyle = failed ? RED : colourOf(term);
    pen.lineWidth = event === this.view.selected ? 2.5 : 1;
    pen.beginPath();
    pen.moveTo(x1, y1);
    pen.lineTo(x2, y2);
    for (const turn of failed ? [-2.36, -0.79, 0.79, 2.36] : [-2.75, 2.75]) {
      const size = failed ? 4.5 : 7;
      pen.moveTo(x2, y2);
      pen.lineTo(x2 + size * Math.cos(angle + turn), y2 + size * Math.sin(angle + turn));
    }
    pen.stroke();
    this.targets.push({ x: x2, y: y2, event });
  }

  /** @param {RunEvent} event */
  drawMark(event) {
    const { pen } = this;
    const x = this.xOf(event.at);
    const y = this.yOf(event.server) - (event.server < 0 ? 0 : BAR / 2 + 5);
    pen.fillStyle = event.type === 'fault' ? '#c2410c' : event.failed ? RED : INK;
    pen.beginPath();
    if (event.type === 'violation') {
      pen.fillStyle = RED;
      pen.fillRect(x - 1, 16, 2, this.height);
      pen.arc(x, y, 8, 0, 2 * Math.PI);
    } else if (event.type === 'request' || event.type === 'answer') {
      const tip = event.type === 'request' ? 4 : -4;
      for (const [right, low] of [
        [0, tip],
        [-4.5, -tip],
        [4.5, -tip],
      ])
        pen.lineTo(x + right, y + low);
    } else {
      pen.arc(x, y, event.type === 'fault' ? 3.5 : 2, 0, 2 * Math.PI);
    }
    pen.fill();
    pen.fillStyle = '#fff';
    if (event.type === 'violation') pen.fillText('!', x - 2, y + 1);
    this.targets.push({ x, y, event });
  }

  /**
   * Writes the label where it covers no other.
   * @param {{x: number, y: number, event: RunEvent}} at
   */
  drawLabel({ x, y, event }) {
    const { pen } = this;
    const text = this.fitted(event.label ?? event.text, event.type === 'violation' ? 400 : 170);
    const width = pen.measureText(text).width + 4;
    const twin = `${text} ${event.from}`;
    // A broadcast needs one label.
    if (event.failed && Math.abs(x - (this.labelled.get(twin) ?? Infinity)) < 60) return;
    const below = event.type === 'message' && this.yOf(event.to ?? 0) < this.yOf(event.from ?? 0);
    const step = below ? 13 : -13;
    for (const [left, middle] of [
      [x - width / 2, y + step],
      [x + 6, y + step],
      [x - width - 6, y + step],
      [x - width / 2, y + 2 * step],
    ]) {
      const box = [Math.min(left, this.width - width), middle - 6, width, 12];
      const covers = (/** @type {number[]} */ other) =>
        box[0] < other[0] + other[2] &&
        other[0] < box[0] + width &&
        Math.abs(other[1] - box[1]) < 12;
      const onLane = this.run.servers.some((server) => Math.abs(this.yOf(server) - middle) < 13);
      if (box[0] < MARGIN - 8 || onLane || this.taken.some(covers)) continue;
      this.taken.push(box);
      this.labelled.set(twin, x);
      pen.fillStyle = event.type === 'violation' ? RED : '#ffffffd0';
      pen.fillRect(box[0], box[1] - 1, width, 13);
      pen.fillStyle =
        event.type === 'violation'
          ? '#fff'
          : event.type === 'fault'
            ? '#9a3412'
            : event.failed
              ? RED
              : event.type === 'message'
                ? colourOf(event.term ?? 0)
                : INK;
      pen.fillText(text, box[0] + 2, middle);
      return;
    }
  }
}
