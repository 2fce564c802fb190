// Decodes the data of sim/report/report_page.cc, and answers questions about the run.

/**
 * @typedef {object} About
 * @property {string} source
 * @property {string} headline
 * @property {string[]} summary
 * @property {string} explanation
 * @property {boolean} violated
 * @property {number} index of the entry that the violation is about, or 0
 * @property {number} culprit the server whose step broke the promise, or -1
 * @property {number} allEvents
 * @property {number} shownEvents
 *
 * @typedef {{about: About, servers: number, begin: number, end: number, kinds: string[],
 *            texts: string[], states: string, messages: string, notes: string,
 *            calls: string, links: string, entries: string}} Data
 *
 * @typedef {{at: number, role: string, trouble: string, term: number, commit: number,
 *            base: number, last: number, terms: string}} State
 *
 * @typedef {object} RunEvent
 * @property {'message' | 'note' | 'fault' | 'request' | 'answer' | 'violation'} type
 * @property {number} at in microseconds; of a message, when its way ended
 * @property {number} server where it happened, or -1
 * @property {string} text
 * @property {string} [label] for the diagram
 * @property {boolean} [routine]
 * @property {boolean} [failed]
 * @property {number} [sent]
 * @property {number} [from]
 * @property {number} [to]
 * @property {number} [term]
 */

const ROLES = ['absent', 'down', 'follower', 'learner', 'pre-candidate', 'candidate', 'leader'];
const TROUBLES = ['', 'paused', 'slow disk', 'short of space'];

/** @param {number} server */
export const nameOf = (server) => `n${server + 1}`;

/** @param {number} micros */
export const secondsOf = (micros, decimals = 6) => `${(micros / 1e6).toFixed(decimals)}s`;

/**
 * Returns the number of elements, from the first on, for which `holds` is true.
 * @template T @param {ArrayLike<T>} sorted @param {(element: T) => boolean} holds
 */
export function countWhile(sorted, holds) {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >> 1;
    if (holds(sorted[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Reads what the class Numbers of report_page.cc has written. @param {string} packed */
function numbersIn(packed) {
  const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
  const numbers = [];
  let [number, unit] = [0, 1];
  for (const character of packed) {
    const digit = digits.indexOf(character);
    number += (digit % 32) * unit;
    unit *= 32;
    if (digit >= 32) continue;
    numbers.push(number - 1);
    [number, unit] = [0, 1];
  }
  return numbers;
}

/** Yields each record, with its absolute time first. @param {string} packed @param {number} size */
function* records(packed, size) {
  const flat = numbersIn(packed);
  for (let i = 0, at = 0; i < flat.length; i += size) {
    at += flat[i];
    yield [at, ...flat.slice(i + 1, i + size)];
  }
}

/** @param {Data} data @returns {Generator<RunEvent>} */
function* messagesOf({ messages, kinds, texts }) {
  /** The last message of each kind on each link that was not routine. */
  const said = new Map();
  for (const [at, took, from, to, kind, fate, term, index, detail] of records(messages, 9)) {
    const name = kinds[kind];
    const label = [name, index ? `#${index}` : '', texts[detail]].filter(Boolean).join(' ');
    const link = `${from} ${to} ${name}`;
    const last = said.get(link);
    const again = last?.term === term && last.fate === fate;
    const nothingNew =
      name === 'heartbeat' || (name === 'accept' ? index <= last?.index : fate !== 0);
    const routine = name === 'digest' || (again && nothingNew);
    if (!routine) said.set(link, { term, fate, index });
    yield {
      type: 'message',
      at,
      server: fate ? from : to,
      text:
        `${nameOf(from)} to ${nameOf(to)}: ${label}, term ${term}` +
        (fate ? ` (${texts[fate]})` : took > 1e5 ? ` (sent ${secondsOf(took, 3)} earlier)` : ''),
      label,
      routine,
      failed: fate !== 0,
      sent: at - took,
      from,
      to,
      term,
    };
  }
}

/** @param {Data} data @returns {Generator<RunEvent>} */
function* othersOf({ notes, calls, texts, about, end }) {
  for (const [at, server, text] of records(notes, 3)) {
    const label = texts[text];
    if (server < 0) {
      yield { type: 'fault', at, server, text: `The trace says: ${label}`, label };
    } else {
      const usual = label.includes('in term ') || label.startsWith('starts');
      yield {
        type: usual ? 'note' : 'fault',
        at,
        server,
        text: `${nameOf(server)} ${label}`,
        label,
      };
    }
  }
  for (const [at, server, request, took, answer] of records(calls, 5)) {
    const [asked, told] = [texts[request], texts[answer]];
    yield {
      type: 'request',
      at,
      server,
      text: `A client asks ${nameOf(server)}: ${asked}`,
      label: asked,
    };
    if (took < 0) continue;
    yield {
      type: 'answer',
      at: at + took,
      server,
      text: `${nameOf(server)} answers '${asked}': ${told}`,
      label: told.replace(/ at revision.*/, ''),
      failed: /^(refused|unknown)/.test(told),
    };
  }
  if (about.violated)
    yield { type: 'violation', at: end, server: about.culprit, text: about.headline };
}

export class Run {
  /** @param {Data} data */
  constructor(data) {
    this.about = data.about;
    this.begin = data.begin;
    this.end = data.end;
    this.events = [...messagesOf(data), ...othersOf(data)].sort((a, b) => a.at - b.at);
    /** @type {State[][]} by server */
    this.states = Array.from({ length: data.servers }, () => []);
    for (const [at, server, role, trouble, term, commit, base, last, terms] of records(
      data.states,
      9,
    )) {
      this.states[server].push({
        at,
        term,
        commit,
        base,
        last,
        role: ROLES[role],
        trouble: TROUBLES[trouble],
        terms: data.texts[terms],
      });
    }
    /** The servers that exist at some time. */
    this.servers = [...this.states.keys()].filter((server) =>
      this.states[server].some(({ role }) => role !== 'absent'),
    );
    this.cuts = [...records(data.links, 2)].map(([at, text]) => ({ at, text: data.texts[text] }));
    /** @type {Map<string, string>} by "INDEX TERM" */
    this.entries = new Map();
    const entries = numbersIn(data.entries);
    for (let i = 0; i < entries.length; i += 3) {
      this.entries.set(`${entries[i]} ${entries[i + 1]}`, data.texts[entries[i + 2]]);
    }
  }

  /** @param {number} server @param {number} time @returns {State | undefined} */
  stateAt(server, time) {
    const states = this.states[server];
    return states[countWhile(states, ({ at }) => at <= time) - 1];
  }

  /**
   * Returns for each server the last time at which it could still have influenced the event,
   * through a chain of messages (Lamport's "happened before").
   * @param {RunEvent} event
   */
  causalPast(event) {
    const horizon = this.states.map(() => (event.server < 0 ? event.at : -1));
    if (event.server >= 0) horizon[event.server] = event.at;
    for (let i = countWhile(this.events, ({ at }) => at <= event.at); i-- > 0;) {
      const { at, sent, from, to, failed } = this.events[i];
      if (sent === undefined || from === undefined || to === undefined || failed) continue;
      if (at <= horizon[to]) horizon[from] = Math.max(horizon[from], sent);
    }
    return horizon;
  }
}

/** @param {RunEvent} event @param {number[]} horizon from Run.causalPast() */
export function isInPast(event, horizon) {
  return event.at <= (event.server < 0 ? Math.max(...horizon) : horizon[event.server]);
}
