// Collects the events of all servers, and shows those that match the filter, newest first.
import { byId, element, setChildren, setText } from './dom.js';
import { timeOfDay } from './format.js';

/** @import {LogEvent, Report} from './cluster.js' */

const MAX_EVENTS = 500;
/** @type {Record<string, string>} */
const TONES = { error: 'bad', warn: 'warning' };
const filter = byId('event-filter', HTMLInputElement);

/**
 * Events by their text, oldest first. Serials cannot identify them: they change when the server
 * restarts, or when a load balancer picks another one.
 * @type {Map<string, LogEvent>}
 */
let events = new Map();
let source = '';
let serial = 0;

/** Returns the serial after which events are missing. */
export const lastSerial = () => serial;

/** @param {Report} report the answer for the events after lastSerial() */
export function addEvents(report) {
  const from = `${report.cluster_id} ${report.via} ${report.boot}`;
  const complete = serial === 0 || from === source;
  serial = complete ? Math.max(serial, ...report.events.map((event) => event.serial)) : 0;
  source = from;
  if (report.events.length === 0) return;
  for (const event of report.events) {
    const { time, level, node, message, fields } = event;
    events.set([time, level, node, message, fields].join(' '), event);
  }
  const byTime = [...events].sort(([, a], [, b]) => Date.parse(a.time) - Date.parse(b.time));
  events = new Map(byTime.slice(-MAX_EVENTS));
  show();
}

function show() {
  const words = filter.value.toLowerCase().split(' ');
  const shown = [...events].reverse()
    .filter(([text]) => words.every((word) => text.toLowerCase().includes(word)));
  setChildren(byId('events'), shown.map(([text, { time, level, node, message, fields }]) =>
    element('li', { 'data-id': text },
      element('time', { class: 'faint', datetime: time, title: time }, timeOfDay(time)),
      element('span', { class: 'level', 'data-tone': TONES[level] ?? 'faint' },
        level.toUpperCase()),
      element('b', {}, node),
      element('p', {}, `${message} `, element('span', { class: 'faint' }, fields)))));
  const reason = events.size > 0 ? 'no event matches the filter' : 'no events yet';
  setText(byId('no-events'), shown.length > 0 ? '' : reason);
}

filter.oninput = show;
show();
