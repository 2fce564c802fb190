// The logs at one time, and the list of events around the selected one.
import { colourOf } from './diagram.js';
import { isInPast, nameOf, secondsOf } from './run.js';

/** @import {View} from './diagram.js' */
/** @import {Run, RunEvent, State} from './run.js' */

const LOG_CELLS = 14;
const LISTED_EVENTS = 12;

/** @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** Appends an element. The text stays text. @param {Element} parent @param {string} tag */
export function append(parent, tag, text = '', className = '') {
  return parent.appendChild(
    Object.assign(document.createElement(tag), { textContent: text, className }),
  );
}

/** Returns 0 if the log has no such entry. @param {State} state @param {number} index */
function termAt(state, index) {
  if (index <= state.base || index > state.last) return 0;
  const runs = state.terms
    .trim()
    .split(' ')
    .map((run) => run.split(':').map(Number));
  return runs.filter(([, first]) => first <= index).at(-1)?.[0] ?? 0;
}

/** @param {Run} run @param {number} time @param {number} index */
function describeEntries(run, time, index) {
  const states = run.servers.flatMap((server) => run.stateAt(server, time) ?? []);
  const terms = new Set(
    states
      .map((state) => termAt(state, index))
      .filter(Boolean)
      .sort(),
  );
  byId('entry').textContent = [...terms]
    .map(
      (term) =>
        `Index ${index}, term ${term}: ${run.entries.get(`${index} ${term}`) ?? 'not recorded'}`,
    )
    .join('\n');
}

/** @param {Run} run @param {number} time */
export function showLogs(run, time) {
  const table = byId('logs');
  const newest = Math.max(1, ...run.servers.map((server) => run.stateAt(server, time)?.last ?? 0));
  const blamed = time === run.end ? run.about.index : 0;
  const last = blamed ? Math.max(blamed, Math.min(newest, blamed + LOG_CELLS / 2)) : newest;
  const indexes = Array.from({ length: LOG_CELLS }, (_, i) => last - LOG_CELLS + 1 + i).filter(
    (index) => index > 0,
  );
  table.replaceChildren();
  const head = append(table, 'tr');
  append(head, 'th', 'index').setAttribute('scope', 'row');
  for (const index of indexes) append(head, 'th', String(index), index === blamed ? 'blamed' : '');
  for (const server of run.servers) {
    const state = run.stateAt(server, time);
    if (!state || state.role === 'absent') continue;
    const row = append(table, 'tr');
    append(row, 'th', `${nameOf(server)} ${state.role}`).setAttribute('scope', 'row');
    for (const index of indexes) {
      const term = termAt(state, index);
      const cell = append(
        row,
        'td',
        term ? String(term) : '',
        index <= state.base ? 'snapshot' : '',
      );
      cell.classList.toggle('blamed', index === blamed && server === run.about.culprit);
      cell.onpointerenter = () => describeEntries(run, time, index);
      if (!term) continue;
      cell.style.background = colourOf(term, index > state.commit);
      if (index <= state.commit) cell.style.color = '#fff';
    }
    if (state.last > last || state.last < indexes[0])
      append(row, 'td', `ends at ${state.last}`, 'ends');
  }
  byId('logs-time').textContent = secondsOf(time);
  describeEntries(run, time, blamed || newest);
}

/**
 * @param {View} view @param {number} position of the selected event
 * @param {(event: RunEvent) => void} select
 */
export function showEvents({ events, selected, horizon }, position, select) {
  const list = byId('events');
  const focused = list.contains(document.activeElement);
  const first = Math.max(0, Math.min(events.length - LISTED_EVENTS, position - LISTED_EVENTS / 2));
  list.replaceChildren();
  for (const event of events.slice(first, first + LISTED_EVENTS)) {
    const unrelated = horizon.length > 0 && !isInPast(event, horizon);
    const button = append(append(list, 'li'), 'button', '', unrelated ? 'unrelated' : event.type);
    append(button, 'time', secondsOf(event.at));
    append(button, 'span', event.text);
    button.setAttribute('aria-current', String(event === selected));
    button.onclick = () => select(event);
    if (focused && event === selected) button.focus({ preventScroll: true });
  }
}
