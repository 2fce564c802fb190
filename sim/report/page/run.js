// Decodes the data of sim/report/report_page.cc, and answers questions about the run.
// All times are in nanoseconds.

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
 * @property {{at: number, end: number, complete: boolean}} [failover] the longest
 *
 * @typedef {{opening: string[], closing: string[],
 *            narration: {step: number, text: string}[]}} Story
 *
 * @typedef {object} Lesson
 * @property {number} number
 * @property {number} count
 * @property {string} title
 * @property {{line: number, from: string, to: string, effect: string}} change
 * @property {string} command
 * @property {{file: string, title: string} | null} previous
 * @property {{file: string, title: string} | null} next
 *
 * @typedef {{about: About, servers: number, begin: number, end: number, kinds: string[],
 *            texts: string[], states: string, leases: string, messages: string, notes: string,
 *            calls: string, links: string, entries: string, watches: string,
 *            deliveries: string, steps: string, settings: string[], story: Story,
 *            lesson?: Lesson}} Data
 *
 * @typedef {{at: number, role: string, trouble: string, term: number, commit: number,
 *            base: number, last: number, terms: string}} State
 *
 * @typedef {{at: number, id: number, reached: boolean, line: number, text: string,
 *            skipped: string, notes: string}} Step
 *
 * @typedef {object} Bar a request from its call to its answer, or a watch
 * @property {number} at
 * @property {number} end
 * @property {number} lane the number of its client or watcher
 * @property {typeof ENDINGS[number] | 'watch'} kind
 * @property {string} asked
 * @property {string} answer
 * @property {RunEvent[]} events its beginning, and its end if it has one
 *
 * @typedef {object} RunEvent
 * @property {typeof TYPES[number]} type
 * @property {number} at of a message, when its way ended
 * @property {number} server where it happened, or -1
 * @property {string} text
 * @property {string} [label] for the diagram
 * @property {number} [step] the ID of the step that it belongs to
 * @property {boolean} [routine]
 * @property {boolean} [failed]
 * @property {number} [sent]
 * @property {number} [from]
 * @property {number} [to]
 * @property {number} [term]
 * @property {string} [kind] of a message
 *
 * @typedef {Required<Omit<RunEvent, 'step'>>} Message
 */

// The enumerations of journal.h.
const ROLES = ['absent', 'down', 'follower', 'learner', 'pre-candidate', 'candidate', 'leader'];
const TROUBLES = ['', 'paused', 'slow disk', 'short of space'];
const ENDINGS = /** @type {const} */ (['ok', 'failed', 'refused', 'unknown', 'waiting']);
const NOTE_KINDS = /** @type {const} */ (['note', 'incident', 'fault', 'cause', 'step']);
// Events of one time are listed in this order.
const TYPES = /** @type {const} */ ([
  'message',
  'note',
  'delivery',
  'answer',
  'fault',
  'cause',
  'step',
  'incident',
  'request',
  'violation',
]);

/** @param {number} server */
export const nameOf = (server) => `n${server + 1}`;

/** @param {number} time */
export const secondsOf = (time, decimals = 6) =>
  `${(Math.floor(time / 10 ** (9 - decimals)) / 10 ** decimals).toFixed(decimals)}s`;

/** @param {number} time */
export function millisOf(time) {
  const unit = time < 1e6 ? 1e3 : time < 1e7 ? 1e5 : 1e6;
  return `${((time - (time % unit)) / 1e6).toLocaleString('en')} ms`;
}

/** Leaves out the nanoseconds, which only order events. @param {number} at @param {number} end */
export const millisBetween = (at, end) => millisOf(end - (end % 1e3) - (at - (at % 1e3)));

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

/** @param {Data} data @returns {Generator<Message>} */
function* messagesOf({ messages, kinds, texts }) {
  /** The last message of each kind on each link that was not routine. */
  const said = new Map();
  for (const record of records(messages, 10)) {
    const [at, took, from, to, kind, fate, term, index, detail, arranged] = record;
    const name = kinds[kind];
    const label = [name, index ? `#${index}` : '', texts[detail]].filter(Boolean).join(' ');
    const link = `${from} ${to} ${name}`;
    const last = said.get(link);
    const again = last?.term === term && last.fate === fate;
    const nothingNew =
      name === 'heartbeat' || (name === 'accept' ? index <= last?.index : fate !== 0);
    const routine =
      arranged !== 0 || ['digest', 'ping', 'pong'].includes(name) || (again && nothingNew);
    if (!routine) said.set(link, { term, fate, index });
    yield {
      type: 'message',
      at,
      server: fate ? from : to,
      text:
        `${nameOf(from)} to ${nameOf(to)}: ${label}, term ${term}` +
        (fate ? ` (${texts[fate]})` : took > 1e8 ? ` (sent ${secondsOf(took, 3)} earlier)` : ''),
      kind: name,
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
function* notesOf({ notes, texts, about, end }) {
  for (const [at, server, text, kind, step] of records(notes, 5)) {
    const [type, label] = [NOTE_KINDS[kind], texts[text]];
    const subject = server < 0 ? 'The trace says:' : nameOf(server);
    yield { type, at, server, text: `${subject} ${label}`, label, step };
  }
  if (about.violated)
    yield { type: 'violation', at: end, server: about.culprit, text: about.headline };
}

/** @param {Data} data @returns {Generator<Bar>} */
function* callsOf({ calls, texts }) {
  for (const [at, took, client, server, request, ending, answer, step] of records(calls, 8)) {
    const [asked, told, name] = [texts[request], texts[answer], nameOf(server)];
    const [lane, end, kind] = [client + 1, at + took, ENDINGS[ending]];
    /** @type {RunEvent[]} */
    const events = [
      { type: 'request', at, server, step, text: `Client ${lane} asks ${name}: ${asked}` },
    ];
    const text = `${name} answers '${asked}': ${told} (after ${millisBetween(at, end)})`;
    if (kind !== 'waiting') events.push({ type: 'answer', at: end, server, step, text });
    yield { at, end, lane, kind, asked, answer: told, events };
  }
}

/** @param {Data} data @returns {Generator<Bar>} */
function* watchesOf({ watches, texts, end: last }) {
  for (const [at, took, lane, server, request, state, step] of records(watches, 7)) {
    const [asked, told, name] = [texts[request], texts[state], nameOf(server)];
    const end = took < 0 ? last : at + took;
    /** @type {RunEvent[]} */
    const events = [
      { type: 'request', at, server, step, text: `Watcher ${lane} asks ${name}: ${asked}` },
    ];
    const text = `'${asked}' at ${name} is ${told}`;
    if (took >= 0) events.push({ type: 'answer', at: end, server, step, text });
    yield { at, end, lane, kind: 'watch', asked, answer: told, events };
  }
}

/** @param {Data} data @returns {Generator<RunEvent & {lane: number}>} */
function* deliveriesOf({ deliveries, texts }) {
  for (const [at, lane, server, changes] of records(deliveries, 4)) {
    const text = `${nameOf(server)} shows watcher ${lane}: ${texts[changes]}`;
    yield { type: 'delivery', at, server, lane, text };
  }
}

/** @param {Data} data @returns {Generator<Step>} */
function* stepsOf({ steps, texts }) {
  for (const [at, id, reached, line, ...words] of records(steps, 7)) {
    const [text, skipped, notes] = words.map((number) => texts[number]);
    yield { at, id, reached: reached !== 0, line, text, skipped, notes };
  }
}

/**
 * Returns "A B" and "B A" for each link in a text like "n1, n2 cut from n3; n4 cannot send to n5".
 * @param {string} text
 */
function cutLinksIn(text) {
  const links = new Set();
  for (const [, ...sides] of text.matchAll(/([^;]+) (?:cut from|cannot send to) ([^;]+)/g)) {
    const [left, right] = sides.map((names) => (names.match(/\d+/g) ?? []).map((n) => +n - 1));
    for (const a of left) for (const b of right) links.add(`${a} ${b}`).add(`${b} ${a}`);
  }
  return links;
}

export class Run {
  /** @param {Data} data */
  constructor(data) {
    this.about = data.about;
    this.begin = data.begin;
    this.end = data.end;
    this.settings = data.settings;
    this.steps = [...stepsOf(data)];
    this.story = data.story;
    this.lesson = data.lesson;
    const begins = new Map(this.steps.map(({ id, at, reached }) => [id, reached ? at : -1]));
    /** The comments on the steps that the page shows. */
    this.narration = data.story.narration
      .map(({ step, text }) => ({ at: begins.get(step) ?? -1, text }))
      .filter(({ at }) => at >= data.begin);
    this.messages = [...messagesOf(data)];
    this.calls = [...callsOf(data)];
    /** @type {Map<number | undefined, Set<Bar['kind']>>} of each step's requests */
    this.endings = new Map();
    for (const { kind, events } of this.calls)
      this.endings.set(events[0].step, (this.endings.get(events[0].step) ?? new Set()).add(kind));
    this.watches = [...watchesOf(data)];
    this.deliveries = [...deliveriesOf(data)];
    const ofBars = [...this.calls, ...this.watches].flatMap(({ events }) => events);
    /** @type {RunEvent[]} */
    this.events = [...this.messages, ...notesOf(data), ...this.deliveries, ...ofBars]
      .filter(({ at }) => at >= data.begin)
      .sort((a, b) => a.at - b.at || TYPES.indexOf(a.type) - TYPES.indexOf(b.type));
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
    /** @type {{at: number, end: number}[][]} the leaders' leases, by server */
    this.leases = this.states.map(() => []);
    for (const [at, lasts, server] of records(data.leases, 3))
      this.leases[server].push({ at, end: at + lasts });
    /** The servers that exist at some time. */
    this.servers = [...this.states.keys()].filter((server) =>
      this.states[server].some(({ role }) => role !== 'absent'),
    );
    this.cuts = [...records(data.links, 3)].map(([at, text, bits]) => ({
      at,
      text: data.texts[text],
      links: cutLinksIn(data.texts[text]),
      cutOff: this.servers.filter((server) => (bits >> server) & 1),
    }));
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

  /** @param {number} server @param {number} time */
  hasLease(server, time) {
    const leases = this.leases[server];
    return time < (leases[countWhile(leases, ({ at }) => at <= time) - 1]?.end ?? 0);
  }

  /** Returns the last step that has begun. @param {number} time @returns {Step | undefined} */
  stepAt(time) {
    return this.steps[countWhile(this.steps, ({ at, reached }) => reached && at <= time) - 1];
  }

  /** Returns the step that the event belongs to, or else the last one. @param {RunEvent} event */
  stepOf(event) {
    return this.steps.find(({ id }) => id === event.step) ?? this.stepAt(event.at) ?? this.steps[0];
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

/** Returns 0 if the log has no such entry. @param {State} state @param {number} index */
export function termAt(state, index) {
  if (index <= state.base || index > state.last) return 0;
  const runs = state.terms
    .trim()
    .split(' ')
    .map((run) => run.split(':').map(Number));
  return runs.filter(([, first]) => first <= index).at(-1)?.[0] ?? 0;
}

/** @param {RunEvent} event @param {number[]} horizon from Run.causalPast() */
export function isInPast(event, horizon) {
  return event.at <= (event.server < 0 ? Math.max(...horizon) : horizon[event.server]);
}
