// Shows the incidents of a period beside a lane for each member. The page of `anchorctl report` has
// this file too.
import { element, setChildren } from './dom.js';
import { dateAndTime } from './format.js';
import { drawLane, placeOf, ROLES } from './lanes.js';

/** @import {Lane, Period} from './lanes.js' */
/**
 * @typedef {Period & {effect: string, planned: boolean, evidence: string[], runbook: string,
 *   what_if: string}} Incident
 * @typedef {Period & {charts: {lanes: Lane[]} | null, incidents: Incident[], notes: string[]}} Past
 */

const PIXELS_PER_BAR = 2;
const CONTEXT_MS = 15_000;

/** @param {number} ms */
const utcText = (ms) => dateAndTime(new Date(ms).toISOString());

/** @param {Incident} incident */
const toneOf = ({ planned }) => (planned ? 'accent' : 'bad');

/** @param {number} from @param {number} until places in the period */
const spanStyle = (from, until) => `left: ${100 * Math.max(from, 0)}%; ` +
  `width: ${100 * (Math.min(until, 1) - Math.max(from, 0))}%`;

/** @param {Incident} incident @param {number} index */
function incidentItem(incident, index) {
  /** @param {string} label @param {string} text */
  const step = (label, text) =>
    (text ? [element('p', { class: 'faint' }, label, element('code', {}, text))] : []);
  return element('li', {},
    element('button', { type: 'button', value: String(index), title: 'Show this time' },
      element('b', { 'data-tone': toneOf(incident) }, `${index + 1} `), utcText(incident.from_ms)),
    element('h3', {}, incident.effect),
    ...incident.evidence.map((line) => element('p', {}, line)),
    ...step('runbook: ', incident.runbook), ...step('what if: ', incident.what_if));
}

export class Timeline {
  /** @type {Past} */
  #past = { from_ms: 0, until_ms: 1, charts: null, incidents: [], notes: [] };
  /** @type {Period | null} */
  #zoom = null;
  /** The place under the pointer. @type {number | null} */
  #pointed = null;
  /** The place at which a drag has begun. @type {number | null} */
  #pressed = null;
  #lanes = element('div');
  #marks = element('div', { class: 'marks', 'aria-hidden': 'true' });
  #axis = element('div', { class: 'axis faint' });
  #zoomOut = element('button', { type: 'button' }, 'Zoom out');
  #list = element('div', { class: 'incidents' });

  /** @param {Element} parent */
  constructor(parent) {
    const legend = [...ROLES, 'down, or no record'].map((kind) =>
      element('span', { 'data-kind': kind }, kind));
    parent.append(
      element('section', { class: 'members' },
        element('header', {}, element('h2', {}, 'Members'), ...legend, this.#zoomOut),
        element('div', { class: 'lanes' }, this.#lanes, this.#marks), this.#axis,
        element('p', { class: 'faint' }, 'Bars and figures show the highest values, from 1 ms to ' +
          '10 s on a logarithmic scale. Drag, or select an incident, to zoom. Times are in UTC.')),
      element('section', {}, element('h2', {}, 'Incidents'), this.#list));
    this.#zoomOut.onclick = () => this.zoomTo(null);
    this.#list.onclick = ({ target }) => {
      const button = /** @type {Element} */ (target).closest('button');
      if (!button) return;
      const { from_ms, until_ms } = this.#past.incidents[Number(button.value)];
      const margin = Math.max(CONTEXT_MS, (until_ms - from_ms) / 2);
      this.zoomTo({ from_ms: from_ms - margin, until_ms: until_ms + margin });
      this.#lanes.scrollIntoView({ block: 'nearest' });
    };
    for (const type of /** @type {const} */ (['down', 'move', 'up', 'leave'])) {
      this.#marks[`onpointer${type}`] = (event) => this.#follow(event);
    }
    addEventListener('resize', () => this.#draw());
  }

  /** @param {Past} past */
  show(past) {
    this.#past = past;
    setChildren(this.#list, [
      ...past.notes.map((note) => element('p', { class: 'note' }, note)),
      past.incidents.length > 0 ? element('ol', {}, ...past.incidents.map(incidentItem))
        : element('p', { class: 'empty' }, 'The records show no incident in this period.')]);
    this.#draw();
  }

  /** @param {Period | null} period null shows all */
  zoomTo(period) {
    this.#zoom = period;
    this.#draw();
  }

  /** @param {number} place */
  #timeAt(place) {
    const { from_ms, until_ms } = this.#zoom ?? this.#past;
    return from_ms + place * (until_ms - from_ms);
  }

  /** @param {PointerEvent} event */
  #follow({ type, clientX, pointerId }) {
    const { left, width } = this.#marks.getBoundingClientRect();
    const place = Math.min(1, Math.max(0, (clientX - left) / width));
    const [from, until] = [Math.min, Math.max].map((end) => end(place, this.#pressed ?? place));
    if (type === 'pointerup' && until - from > 0.005) {
      this.#zoom = { from_ms: this.#timeAt(from) - 1000, until_ms: this.#timeAt(until) + 1000 };
    }
    if (type === 'pointerdown') this.#marks.setPointerCapture(pointerId);
    if (type !== 'pointermove') this.#pressed = type === 'pointerdown' ? place : null;
    this.#pointed = type === 'pointerleave' ? null : place;
    this.#draw();
  }

  #draw() {
    const period = this.#zoom ?? this.#past;
    const pointed = this.#pointed;
    const count = Math.max(1, Math.round(this.#marks.clientWidth / PIXELS_PER_BAR));
    this.#zoomOut.ariaDisabled = String(!this.#zoom);
    setChildren(this.#lanes,
      (this.#past.charts?.lanes ?? []).map((lane) => drawLane(lane, period, count, pointed)));
    const marks = this.#incidentMarks(period);
    if (pointed !== null) {
      const ends = [pointed, this.#pressed ?? pointed];
      const style = spanStyle(Math.min(...ends), Math.max(...ends));
      marks.push(element('i', { 'data-tone': 'plain', style }));
    }
    setChildren(this.#marks, marks);
    setChildren(this.#axis, [0, pointed ?? 0.5, 1].map((place) =>
      element('span', {}, utcText(this.#timeAt(place)))));
  }

  /** A mark has the incident's number if there is room for it. @param {Period} period */
  #incidentMarks(period) {
    const labelWidth = 24 / this.#marks.clientWidth;
    let free = -Infinity;
    return this.#past.incidents.flatMap((incident, index) => {
      const from = Math.max(0, placeOf(incident.from_ms, period));
      const until = placeOf(incident.until_ms, period);
      if (until < 0 || from > 1) return [];
      const label = from >= free ? String(index + 1) : '';
      if (label) free = from + labelWidth;
      const attributes = { 'data-tone': toneOf(incident), style: spanStyle(from, until) };
      return [element('i', attributes, element('b', {}, label))];
    });
  }
}
