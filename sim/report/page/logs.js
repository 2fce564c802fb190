// The servers' logs at one time, as a table.
import { colourOf } from './diagram.js';
import { append, byId } from './panels.js';
import { nameOf, termAt } from './run.js';

/** @import {Run, State} from './run.js' */

const [FEWEST_CELLS, MOST_CELLS, MOST_WIDE_ROWS] = [5, 14, 7];
// In pixels. A wide cell also says what its entry holds.
const [ROW_HEAD, NARROW_CELL, WIDE_CELL] = [122, 30, 35];

/** Returns one word for an entry: for a put, its value. @param {string} entry */
function gistOf(entry) {
  const [verb, , value] = entry.split(' ');
  if (verb === 'voters') return entry.includes('joint') ? 'joint' : 'config';
  if (entry.startsWith('the empty entry')) return 'empty';
  return verb === 'put' && value !== '""' ? value : verb;
}

export class LogTable {
  /** @param {Run} run */
  constructor(run) {
    this.run = run;
    this.longest = run.states.flat().reduce((most, { last }) => Math.max(most, last), 1);
    this.wide = this.longest <= MOST_CELLS && run.servers.length <= MOST_WIDE_ROWS;
    byId('logs').classList.toggle('wide', this.wide);
    /** @type {(State | undefined)[]} by server */
    this.states = [];
    this.layout = '';
  }

  /** @param {number} time */
  show(time) {
    const { run } = this;
    const table = byId('logs');
    const states = run.states.map((_, server) => run.stateAt(server, time));
    const blamed = time === run.end ? run.about.index : 0;
    const room = table.clientWidth - ROW_HEAD;
    const layout = `${room} ${blamed}`;
    if (layout === this.layout && states.every((state, i) => state === this.states[i])) return;
    [this.states, this.layout] = [states, layout];

    const fitting = Math.floor(room / (this.wide ? WIDE_CELL : NARROW_CELL));
    const length = Math.max(FEWEST_CELLS, Math.min(MOST_CELLS, this.longest, fitting));
    const newest = Math.max(1, ...states.map((state) => state?.last ?? 0));
    const last = blamed ? Math.max(blamed, Math.min(newest, blamed + (length >> 1))) : newest;
    const indexes = Array.from({ length }, (_, i) => Math.max(0, last - length) + 1 + i);
    table.replaceChildren();
    const head = append(table, 'tr');
    append(head, 'th', 'index').setAttribute('scope', 'row');
    for (const index of indexes) append(head, 'th', `${index}`, index === blamed ? 'blamed' : '');
    for (const server of run.servers) this.appendRow(server, indexes, blamed);
    this.describe(blamed || newest);
  }

  /** @param {number} server @param {number[]} indexes @param {number} blamed */
  appendRow(server, indexes, blamed) {
    const state = this.states[server];
    const row = append(byId('logs'), 'tr');
    const head = append(row, 'th');
    head.setAttribute('scope', 'row');
    append(head, 'b', nameOf(server));
    head.append(` ${state?.role ?? 'absent'}`);
    if (!state) return;
    const outside = state.last > indexes[indexes.length - 1] || state.last < indexes[0];
    if (outside && state.last > 0) append(head, 'small', ` ends at ${state.last}`);
    for (const index of indexes) {
      const term = termAt(state, index);
      const cell = append(row, 'td', term ? String(term) : index <= state.base ? 's' : '');
      cell.classList.toggle('snapshot', index <= state.base);
      cell.classList.toggle('blamed', index === blamed && server === this.run.about.culprit);
      cell.onpointerenter = () => this.describe(index);
      if (!term) continue;
      cell.classList.add(index <= state.commit ? 'committed' : 'uncommitted');
      cell.style.setProperty('--strong', colourOf(term));
      cell.style.setProperty('--pale', colourOf(term, true));
      cell.dataset.gist = gistOf(this.run.entries.get(`${index} ${term}`) ?? '');
    }
  }

  /** Says what the servers have at an index. @param {number} index */
  describe(index) {
    const terms = new Set(this.states.map((state) => (state ? termAt(state, index) : 0)));
    const entryOf = (/** @type {number} */ term) => this.run.entries.get(`${index} ${term}`);
    byId('entry').textContent = [...terms]
      .filter(Boolean)
      .sort((a, b) => a - b)
      .map((term) => `Index ${index}, term ${term}: ${entryOf(term) ?? 'not recorded'}`)
      .join('\n');
  }
}
