// Draws the clients and the servers as lanes from left to right, and the servers' messages.
import { CLIENTS, ClientLanes, WATCHERS } from './clients.js';
import { countWhile, isInPast, millisBetween, nameOf, secondsOf } from './run.js';
import { FAINT, GUTTER, INK, LINE_HEIGHT, ORANGE, RED, Sheet } from './sheet.js';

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
 *
 * @typedef {{x: number, y: number, event: RunEvent}} Target where an event is drawn
 */

// Grey, green, orange and red have other meanings.
const TERM_COLOURS = [
  ['#b5258a', '#f8cdec'],
  ['#7d35d0', '#e3d0fa'],
  ['#1f62c4', '#c8defc'],
  ['#00798c', '#b4eef2'],
];
const LEASE = '#1d8a3c';
const [LEFT, RIGHT, BAR, ROW] = [GUTTER + 8, 16, 16, 18];
// The events that get a label, in the order of their claim to room.
const LABELLED = ['violation', 'fault', 'cause', 'incident', 'step', 'message'];
// Beyond this number of events, only a sample is drawn.
const MOST_DRAWN = 1500;

/** @param {number} term @param {boolean} [pale] */
export const colourOf = (term, pale) => TERM_COLOURS[term % TERM_COLOURS.length][pale ? 1 : 0];

/** @param {State} state */
const captionOf = ({ role, term, trouble }) =>
  role === 'down' ? role : `${trouble ? `${trouble}: ` : ''}${role}, term ${term}`;

/** @param {RunEvent} event */
function inkOf({ type, failed, term = 0 }) {
  if (type === 'violation' || failed) return RED;
  if (type === 'message') return colourOf(term);
  return type === 'note' || type === 'step' ? INK : ORANGE;
}

export class Diagram {
  /** @param {HTMLCanvasElement} canvas @param {Run} run @param {View} view */
  constructor(canvas, run, view) {
    this.sheet = new Sheet(canvas);
    this.run = run;
    this.view = view;
    // From the top: times, the failover, clients, watchers, steps, cuts, servers.
    const top = ROW + (run.about.failover ? ROW : 0) + 4;
    this.clients = new ClientLanes(CLIENTS, run.calls, [], { top, mostHeight: 150 });
    this.watchers = new ClientLanes(WATCHERS, run.watches, run.deliveries, {
      top: this.clients.bottom + 4,
      mostHeight: 60,
    });
    this.cutsTop = this.watchers.bottom + 3 * LINE_HEIGHT;
    this.serversTop = this.cutsTop + (run.cuts.length > 0 ? BAR : 0);
    this.laneHeight = Math.floor(Math.max(48, Math.min(96, 280 / run.servers.length)));
    this.height = this.serversTop + run.servers.length * this.laneHeight;
    /** The states at which a lane's caption changes. */
    this.stretches = run.states.map((states) =>
      states.filter((state, i) => i === 0 || captionOf(state) !== captionOf(states[i - 1])),
    );
    /** @type {Target[]} */
    this.targets = [];
    /** @type {{x: number, y: number, width: number, height: number, event: RunEvent}[]} */
    this.areas = [];
    /** @type {Map<string, number>} where each label was drawn last */
    this.labelled = new Map();
  }

  /** The pixels for one step of the axis. */
  get scale() {
    return (this.sheet.width - LEFT - RIGHT) / this.view.span;
  }

  /** @param {number} time */
  xOf(time) {
    return LEFT + (this.view.axis.placeOf(time) - this.view.left) * this.scale;
  }

  /** @param {number} x */
  timeAt(x) {
    return this.view.axis.timeAt(this.view.left + (x - LEFT) / this.scale);
  }

  /** @param {number} server */
  yOf(server) {
    if (server < 0) return this.cutsTop - 6;
    return Math.round(this.serversTop + (this.run.servers.indexOf(server) + 0.6) * this.laneHeight);
  }

  /** Returns the event that is drawn nearest to the point. @param {number} x @param {number} y */
  eventAt(x, y) {
    const distance = (/** @type {{x: number, y: number}} */ to) => Math.hypot(to.x - x, to.y - y);
    const area = this.areas.find(
      (each) => x >= each.x && x <= each.x + each.width && y >= each.y && y <= each.y + each.height,
    );
    const near = this.targets.filter((each) => distance(each) < (area ? 6 : 24));
    return (near.sort((a, b) => distance(a) - distance(b)).at(0) ?? area)?.event;
  }

  draw() {
    const { sheet } = this;
    sheet.begin(this.height);
    this.targets = [];
    this.areas = [];
    this.labelled.clear();
    sheet.write('time', 0, 7, { colour: FAINT });
    sheet.write('trace', 0, this.yOf(-1), { colour: FAINT });
    this.drawCuts();
    this.drawTimes();
    this.drawFailover();
    this.clients.draw(this);
    this.watchers.draw(this);
    for (const server of this.run.servers) this.drawLane(server);
    for (const server of this.run.servers) this.drawLeases(server);
    sheet.box('#1c243066', this.xOf(this.view.selected.at), this.cutsTop, 1, this.height);
    this.drawEvents();
    sheet.pen.clearRect(0, 0, GUTTER, this.height);
    sheet.finish();
  }

  /**
   * Yields the elements in view, each with the pixels that it lasts.
   * @template {{at: number}} T @param {T[]} changes @returns {Generator<[T, number, number]>}
   */
  *inView(changes) {
    const first = countWhile(changes, ({ at }) => at <= this.timeAt(GUTTER));
    for (let i = Math.max(0, first - 1); i < changes.length; i++) {
      const left = Math.max(GUTTER, this.xOf(changes[i].at));
      const right =
        i + 1 < changes.length ? this.xOf(changes[i + 1].at) : this.xOf(this.run.end) + 24;
      if (left > this.sheet.width) return;
      yield [changes[i], left, Math.min(this.sheet.width, right) - left];
    }
  }

  drawCuts() {
    const { sheet, laneHeight } = this;
    for (const [{ text, cutOff }, x, width] of this.inView(this.run.cuts)) {
      if (!text) continue;
      for (const server of cutOff)
        sheet.box('#fde9e6', x, Math.round(this.yOf(server) - 0.6 * laneHeight), width, laneHeight);
      sheet.box('#f8d3ce', x, this.cutsTop, Math.max(1, width - 1), BAR);
      sheet.write(text, x + 4, this.cutsTop + BAR / 2, { colour: '#7d1a10', room: width - 8 });
    }
  }

  drawTimes() {
    const { sheet } = this;
    const room = 100;
    const right = Math.min(sheet.width - 50, this.xOf(this.run.end) + 1);
    const length = Math.ceil((right - LEFT) / room);
    const ticks = Array.from({ length }, (_, i) => LEFT + i * room);
    const coarse = ticks.slice(1).every((x) => this.timeAt(x) - this.timeAt(x - room) > 1e6);
    for (const x of ticks) {
      sheet.box('#0000000d', x, 0, 1, this.height);
      sheet.write(secondsOf(this.timeAt(x), coarse ? 3 : 6), x + 3, 7, { colour: FAINT });
    }
  }

  drawFailover() {
    const { sheet } = this;
    if (!this.run.about.failover) return;
    const { at, end, complete } = this.run.about.failover;
    const x = Math.max(GUTTER, this.xOf(at));
    const width = Math.min(sheet.width, this.xOf(end)) - x;
    if (width <= 0) return;
    const name = complete ? 'failover' : 'no new write acknowledged';
    const text = `${name}: ${millisBetween(at, end)}`;
    sheet.box(INK, x, ROW, width, BAR);
    if (sheet.widthOf(text) + 8 < width) sheet.write(text, x + 4, ROW + 9, { colour: '#fff' });
    else sheet.write(text, x + width + 4, ROW + 9);
  }

  /** @param {number} server */
  drawLane(server) {
    const { sheet } = this;
    const y = this.yOf(server);
    sheet.write(nameOf(server), 0, y, { bold: true });
    for (const [state, x, width] of this.inView(this.stretches[server])) {
      const { role, term, trouble } = state;
      if (role === 'absent') continue;
      const own = role.endsWith('candidate') ? '#ffe97f' : colourOf(term, role !== 'leader');
      if (trouble) sheet.box(ORANGE, x, y - BAR / 2 - 3, width, BAR + 6);
      const ground = role === 'down' ? '#c9cdd4' : own;
      sheet.box(ground, x, y - BAR / 2, Math.max(1, width - 1), BAR);
      const style = { colour: role === 'leader' ? '#fff' : INK, ground, room: width - 8 };
      if (width >= 36) sheet.write(captionOf(state), x + 4, y + 1, style);
    }
  }

  /** @param {number} server */
  drawLeases(server) {
    const { sheet, run } = this;
    const y = this.yOf(server) + BAR / 2 + 3;
    for (const { at, end } of run.leases[server]) {
      const x = Math.max(GUTTER, this.xOf(at));
      const right = end > run.end ? this.xOf(run.end) + 24 : this.xOf(end);
      if (right > x && x < sheet.width) sheet.box(LEASE, x, y, Math.min(sheet.width, right) - x, 4);
    }
  }

  drawEvents() {
    const { events, selected, horizon, matches } = this.view;
    const first = countWhile(events, ({ at }) => at < this.timeAt(GUTTER));
    const right = this.timeAt(this.sheet.width);
    const end = countWhile(events, ({ at }) => at <= right);
    const stride = Math.ceil((end - first) / MOST_DRAWN);
    const standsOut = (/** @type {RunEvent} */ event) =>
      event === selected ||
      (event.type !== 'message' && LABELLED.includes(event.type)) ||
      (matches.size < MOST_DRAWN && matches.has(event));
    const shown = events
      .slice(first, end)
      .filter((event, i) => i % stride === 0 || standsOut(event));
    // Messages that are still on their way at the right edge.
    shown.push(...events.slice(end, end + 200).filter(({ sent }) => (sent ?? Infinity) <= right));
    const related = (/** @type {RunEvent} */ event) => !horizon.length || isInPast(event, horizon);
    const { pen, width } = this.sheet;
    // Many arrows are paler, so that the lanes show through.
    const strength = Math.max(0.2, Math.min(1, width / 5 / shown.length));
    for (const event of shown) {
      const faded = !related(event) && !matches.has(event);
      pen.globalAlpha = faded ? 0.2 : standsOut(event) ? 1 : strength;
      if (event.type === 'message') this.drawMessage(event);
      else if (event.type === 'note' || LABELLED.includes(event.type)) this.drawMark(event);
    }
    pen.globalAlpha = 1;
    for (const { x, y, event } of this.targets) {
      if (matches.has(event)) this.drawRing(x, y, '#e0a100');
      if (event === selected && event.type !== 'violation') this.drawRing(x, y, INK);
    }
    this.drawLabels(
      ({ event }) => event.type !== 'message' || (shown.length < width / 12 && related(event)),
    );
  }

  /** @param {(target: Target) => boolean} wanted */
  drawLabels(wanted) {
    const targets = this.targets.filter(({ event }) => LABELLED.includes(event.type));
    const rank = (/** @type {Target} */ { event }) =>
      event === this.view.selected ? 0 : LABELLED.indexOf(event.type);
    // In a crowd, a label could be taken for that of a neighbour.
    const crowded = (/** @type {Target} */ { x, y }) =>
      targets.some((other) => other.y === y && other.x !== x && Math.abs(other.x - x) < 8);
    for (const target of [...targets].reverse().sort((a, b) => rank(a) - rank(b))) {
      if (rank(target) === 0 || (wanted(target) && !crowded(target))) this.drawLabel(target);
    }
  }

  /** @param {number} x @param {number} y @param {string} colour */
  drawRing(x, y, colour) {
    const { pen } = this.sheet;
    pen.strokeStyle = colour;
    pen.lineWidth = 2;
    pen.beginPath();
    pen.arc(x, y, 6, 0, 2 * Math.PI);
    pen.stroke();
  }

  /** @param {RunEvent} event */
  drawMessage(event) {
    const { pen } = this.sheet;
    const { at, sent = at, from = 0, to = 0, failed } = event;
    const down = Math.sign(this.yOf(to) - this.yOf(from));
    const [x1, y1] = [this.xOf(sent), this.yOf(from) + (down * BAR) / 2];
    const x2 = this.xOf(at) + (failed ? Math.min(12, this.scale) : 0);
    const y2 = failed ? y1 + down * 0.35 * this.laneHeight : this.yOf(to) - (down * BAR) / 2;
    const angle = Math.atan2(y2 - y1, x2 - x1);
    pen.strokeStyle = inkOf(event);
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
    if (failed) this.sheet.keepFree(x2, y2);
    this.targets.push({ x: x2, y: y2, event });
  }

  /** @param {RunEvent} event */
  drawMark(event) {
    const { pen } = this.sheet;
    const x = this.xOf(event.at);
    const y = this.yOf(event.server) - (event.server < 0 ? 0 : BAR / 2 + 5);
    pen.fillStyle = inkOf(event);
    if (event.type === 'violation') pen.fillRect(x - 1, ROW, 2, this.height);
    pen.beginPath();
    pen.arc(x, y, event.type === 'violation' ? 7 : event.type === 'note' ? 2 : 3.5, 0, 2 * Math.PI);
    pen.fill();
    this.targets.push({ x, y, event });
  }

  /**
   * Writes the label at the first free place near the event, if there is one.
   * @param {Target} at
   */
  drawLabel({ x, y, event }) {
    const { sheet } = this;
    const style =
      event.type === 'violation'
        ? { colour: '#fff', ground: RED, room: sheet.width - LEFT }
        : { colour: inkOf(event), ground: '#ffffffd8', room: 190 };
    const text = sheet.fitted(event.label ?? event.text, style);
    const width = sheet.widthOf(text);
    const twin = `${text} ${event.from}`;
    // A broadcast needs one label.
    if (event.failed && Math.abs(x - (this.labelled.get(twin) ?? Infinity)) < 60) return;
    if (x > sheet.width) return;
    const below = event.type === 'message' && this.yOf(event.to ?? 0) < this.yOf(event.from ?? 0);
    const step = below ? LINE_HEIGHT : -LINE_HEIGHT;
    const highest = (event.server < 0 ? this.watchers.bottom : this.serversTop) + 6;
    for (const [wanted, middle] of [
      [x - width / 2, y + step],
      [x + 2, y + step],
      [x - width - 2, y + step],
      [x - width / 2, y + 2 * step],
      ...(event.type === 'violation' ? [[x - width - 12, y - 2]] : []),
    ]) {
      const left = Math.max(GUTTER + 2, Math.min(wanted, sheet.width - width - 3));
      const onLane = this.run.servers.some((server) => Math.abs(this.yOf(server) - middle) < 15);
      if (onLane || middle < highest || !sheet.write(text, left, middle, style)) continue;
      this.labelled.set(twin, x);
      return;
    }
  }
}
