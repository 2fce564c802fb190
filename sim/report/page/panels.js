// The events and the lines of the trace around the selected one.
import { BAR_STYLES } from './clients.js';
import { isInPast, secondsOf } from './run.js';

/** @import {View} from './diagram.js' */
/** @import {Bar, Run, RunEvent, Step} from './run.js' */

const LISTED_EVENTS = 12;
const LISTED_STEPS = 60;

/** @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {string} id */
export const inputOf = (id) => /** @type {HTMLInputElement} */ (byId(id));

/** Appends an element. The text stays text. @param {Element} parent @param {string} tag */
export function append(parent, tag, text = '', className = '') {
  return parent.appendChild(
    Object.assign(document.createElement(tag), { textContent: text, className }),
  );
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

/**
 * Lists the steps around the current one.
 * @param {Run} run @param {Step} current @param {(step: Step) => void} choose
 */
export function showTrace(run, current, choose) {
  const { steps } = run;
  const list = byId('steps');
  const focused = list.contains(document.activeElement);
  const around = steps.indexOf(current) - LISTED_STEPS / 2;
  const first = Math.max(0, Math.min(steps.length - LISTED_STEPS, around));
  /** @param {Step} step @param {string} line @param {string} text */
  const add = (step, line, text) => {
    const button = append(append(list, 'li'), 'button', '', step.reached ? '' : 'unreached');
    button.dataset.line = line;
    button.onclick = () => choose(step);
    return { button, words: append(button, 'span', text) };
  };
  list.replaceChildren();
  if (first > 0) add(steps[first - 1], '\u2026', 'earlier lines');
  let shown = list;
  for (const step of steps.slice(first, first + LISTED_STEPS)) {
    const { button, words } = add(step, step.line ? String(step.line) : '', step.text);
    for (const kind of run.endings.get(step.id) ?? []) appendKey(words, kind, kind);
    if (step.skipped) append(words, 'em', `skipped: ${step.skipped}`);
    if (step.notes) append(words, 'em', `note: ${step.notes}`);
    if (!step.reached) append(words, 'small', ' (not reached)');
    button.setAttribute('aria-current', String(step === current));
    if (step === current) shown = button;
  }
  const next = steps.at(first + LISTED_STEPS);
  if (next) add(next, '\u2026', 'later lines');
  list.scrollTop = shown.offsetTop - list.clientHeight / 2;
  if (focused) shown.focus({ preventScroll: true });
}

/**
 * Appends a text in the colours of a kind of bar.
 * @param {Element} parent @param {Bar['kind']} kind @param {string} text
 */
export function appendKey(parent, kind, text = BAR_STYLES[kind].meaning) {
  parent.append(' ');
  paintAs(append(parent, 'span', text, 'key'), kind);
}

/** @param {HTMLElement} element @param {Bar['kind']} kind */
export function paintAs({ style }, kind) {
  style.background = BAR_STYLES[kind].pale;
  style.borderColor = BAR_STYLES[kind].strong;
}
