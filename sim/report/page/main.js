// Connects the controls of the page to what it shows.
import { Axis } from './axis.js';
import { Diagram } from './diagram.js';
import { append, byId, showEvents, showLogs } from './panels.js';
import { countWhile, Run, secondsOf } from './run.js';

/** @import {View} from './diagram.js' */
/** @import {RunEvent} from './run.js' */

const [FEWEST_PLACES, FIRST_PLACES] = [12, 150];
const inputOf = (/** @type {string} */ id) => /** @type {HTMLInputElement} */ (byId(id));
const run = new Run(JSON.parse(byId('data').textContent ?? ''));
const canvas = /** @type {HTMLCanvasElement} */ (byId('diagram'));
// Without a violation, the last fault is what a reader came for.
const opening = run.events.filter(({ type }) => type === 'violation' || type === 'fault').at(-1);
/** @type {View} */
const view = {
  axis: new Axis(run, []),
  events: [],
  left: 0,
  span: FIRST_PLACES,
  selected: opening ?? run.events.at(-1) ?? { type: 'note', at: run.end, server: -1, text: '' },
  horizon: [],
  matches: new Set(),
};
const diagram = new Diagram(canvas, run, view);

/** Returns the place of the selected event among those shown, or of the one before it. */
function position() {
  const after = countWhile(view.events, ({ at }) => at <= view.selected.at);
  const exact = view.events.lastIndexOf(view.selected, after - 1);
  return exact >= 0 ? exact : Math.max(0, after - 1);
}

/** @param {number} left @param {number} span */
function look(left, span = view.span) {
  view.span = Math.max(FEWEST_PLACES, Math.min(span, view.axis.length));
  view.left = Math.max(0, Math.min(left, view.axis.length - view.span));
  diagram.draw();
}

/** @param {RunEvent | undefined} event */
function select(event) {
  if (!event) return;
  view.selected = event;
  view.horizon = inputOf('causes').checked ? run.causalPast(event) : [];
  inputOf('slider').value = String(position());
  inputOf('slider').setAttribute('aria-valuetext', secondsOf(event.at));
  byId('time').textContent = secondsOf(event.at);
  showLogs(run, event.at);
  showEvents(view, position(), select);
  const place = view.axis.placeOf(event.at);
  look(place < view.left || place > view.left + view.span ? place - view.span / 2 : view.left);
}

/** @param {number} factor @param {number} place that stays where it is */
function zoom(factor, place = view.axis.placeOf(view.selected.at)) {
  const span = Math.max(FEWEST_PLACES, view.span * factor);
  look(place - ((place - view.left) * span) / view.span, span);
}

function search() {
  const words = inputOf('search').value.toLowerCase().split(' ').filter(Boolean);
  const found =
    words.length === 0
      ? []
      : view.events.filter(({ text }) => {
          const lower = text.toLowerCase();
          return words.every((word) => lower.includes(word));
        });
  view.matches = new Set(found);
  byId('matches').textContent = words.length === 0 ? '' : `${found.length} found`;
  diagram.draw();
}

/** @param {1 | -1} direction */
function goToMatch(direction) {
  const { events, matches } = view;
  const from = position();
  for (let i = 1; i <= events.length; i++) {
    const event = events[(from + direction * i + events.length) % events.length];
    if (matches.has(event)) return select(event);
  }
}

function filterEvents() {
  const all = inputOf('routine').checked;
  view.events = run.events.filter(({ routine }) => all || !routine);
  view.axis = new Axis(run, view.events);
  inputOf('slider').max = String(view.events.length - 1);
  search();
  select(view.selected);
}

function showHeader() {
  const { about } = run;
  const count = (/** @type {number} */ number) => number.toLocaleString('en');
  document.title = `${about.headline} - anchor-sim`;
  byId('headline').textContent = about.headline;
  byId('headline').parentElement?.classList.toggle('violated', about.violated);
  byId('source').textContent =
    about.source +
    (about.shownEvents === about.allEvents
      ? ''
      : `; the last ${count(about.shownEvents)} of ${count(about.allEvents)} events` +
        ' (--until shows earlier ones)');
  byId('explanation').textContent = about.explanation;
  for (const line of about.summary) append(byId('summary'), 'p', line);
}

function followPointer() {
  let [lastX, dragged] = [0, 0];
  canvas.onpointerdown = (event) => {
    [lastX, dragged] = [event.clientX, 0];
    canvas.setPointerCapture(event.pointerId);
  };
  canvas.onpointermove = (event) => {
    canvas.title = diagram.eventAt(event.offsetX, event.offsetY)?.text ?? '';
    if (!canvas.hasPointerCapture(event.pointerId)) return;
    dragged += Math.abs(event.clientX - lastX);
    look(view.left - (event.clientX - lastX) / diagram.scale);
    lastX = event.clientX;
  };
  canvas.onclick = (event) => dragged < 4 && select(diagram.eventAt(event.offsetX, event.offsetY));
  canvas.onwheel = (event) => {
    if (!event.ctrlKey && Math.abs(event.deltaY) > Math.abs(event.deltaX)) return;
    event.preventDefault();
    if (event.ctrlKey)
      zoom(event.deltaY > 0 ? 1.2 : 1 / 1.2, view.axis.placeOf(diagram.timeAt(event.offsetX)));
    else look(view.left + event.deltaX / diagram.scale);
  };
}

function followControls() {
  inputOf('slider').oninput = () => select(view.events[Number(inputOf('slider').value)]);
  inputOf('search').oninput = search;
  inputOf('search').onkeydown = ({ key, shiftKey }) => {
    if (key === 'Enter') goToMatch(shiftKey ? -1 : 1);
  };
  inputOf('routine').onchange = filterEvents;
  inputOf('causes').onchange = () => select(view.selected);
  byId('previous').onclick = () => goToMatch(-1);
  byId('next').onclick = () => goToMatch(1);
  byId('closer').onclick = () => zoom(0.5);
  byId('farther').onclick = () => zoom(2);
  byId('whole').onclick = () => look(0, view.axis.length);
  onresize = () => diagram.draw();
  onkeydown = (event) => {
    const step = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 }[event.key];
    const scrolls = /Up|Down/.test(event.key) && !byId('events').contains(document.activeElement);
    if (!step || scrolls || event.altKey || event.target instanceof HTMLInputElement) return;
    event.preventDefault();
    select(view.events[position() + step]);
  };
}

showHeader();
inputOf('causes').checked = run.about.violated;
filterEvents();
if (view.axis.length < 2 * FIRST_PLACES) look(0, view.axis.length);
followPointer();
followControls();
