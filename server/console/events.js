// Collects the events of all servers, and shows those that match the filter: recent warnings
// first, and otherwise the newest first.
import { byId, element, setChildren, setText } from './dom.js';
import { dateAndTime, fieldsWithUnits, messageWithUnits } from './format.js';

/** @import {LogEvent, Report} from './cluster.js' */

// Warnings and other events each have this limit, so that routine events cannot displace warnings.
const MAX_EVENTS = 500;
const RECENT_MS = 3_600_000;
/** @type {Record<string, string>} */
const TONES = { error: 'bad', warn: 'warning' };
const filter = byId('event-filter', HTMLInputElement);
const warningsFirst = byId('warnings-first', HTMLInputElement);

/**
 * Events by their text, oldest first. Serials cannot identify them: they change when the server
 * restarts, or when a load balancer picks another one.
 * @type {Map<string, LogEvent>}
 */
let events = new Map();
let source = '';
let serial = 0;
/** The time of the last report, by the server's clock. */
let now = 0;

/** @param {LogEvent} event */
const isWarning = ({ level }) => level === 'warn' || level === 'error';

/** @param {LogEvent} event */
const comesFirst = (event) =>
  warningsFirst.checked && isWarning(event) && now - Date.parse(event.time) < RECENT_MS;

/** Returns the serial after which events are missing. */
export const lastSerial = () => serial;

/** @param {Report} report the answer for the events after lastSerial() */
export function addEvents(report) {
  const from = `${report.cluster_id} ${report.via} ${report.boot}`;
  const complete = serial === 0 || from === source;
  const received = [...report.warnings ?? [], ...report.events];
  serial = complete ? Math.max(serial, ...received.map((event) => event.serial)) : 0;
  source = from;
  now = Date.parse(report.time);
  for (const event of received) {
    const { time, level, node, message, fields } = event;
    events.set([time, level, node, message, fields].join(' '), event);
  }
  const byTime = [...events].sort(([, a], [, b]) =>
    Date.parse(a.time) - Date.parse(b.time) || a.serial - b.serial);
  events = new Map(byTime);
  for (const warnings of [true, false]) {
    const ofKind = byTime.filter(([, event]) => isWarning(event) === warnings);
    for (const [text] of ofKind.slice(0, -MAX_EVENTS)) events.delete(text);
  }
  show();
}

/** @param {string} id @param {LogEvent} event */
function item(id, { time, level, node, message, fields }) {
  return element('li', { 'data-id': id },
    element('time', { class: 'faint', datetime: time, title: time }, dateAndTime(time)),
    element('span', { class: 'level', 'data-tone': TONES[level] ?? 'faint' }, level.toUpperCase()),
    element('b', {}, node),
    element('p', {}, `${messageWithUnits(message)} `,
      element('span', { class: 'faint' }, fieldsWithUnits(fields))));
}

function show() {
  const words = filter.value.toLowerCase().split(' ');
  const shown = [...events].reverse()
    .filter(([text, { message, fields }]) => {
      const searched = [text, messageWithUnits(message), fieldsWithUnits(fields)].join(' ');
      return words.every((word) => searched.toLowerCase().includes(word));
    })
    .sort(([, a], [, b]) => Number(comesFirst(b)) - Number(comesFirst(a)));
  setChildren(byId('events'), shown.map(([text, event]) => item(text, event)));
  const reason = events.size > 0 ? 'no event matches the filter' : 'no events yet';
  setText(byId('no-events'), shown.length > 0 ? '' : reason);
}

filter.oninput = warningsFirst.onchange = show;
show();
