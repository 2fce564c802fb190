// Connects the controls of the page to what it shows.
import { Axis } from './axis.js';
import { Diagram } from './diagram.js';
import { LatencyChart } from './latency.js';
import { appendKey, byId, inputOf, showEvents, showTrace } from './panels.js';
import { Player } from './player.js';
import { countWhile, Run, secondsOf } from './run.js';
import { GUTTER } from './sheet.js';
import { showStory } from './story.js';

/** @import {View} from './diagram.js' */
/** @import {RunEvent, Step} from './run.js' */

const [FEWEST_PLACES, FIRST_PLACES] = [12, 150];
// Fewer requests get no chart of their latencies.
const FEWEST_CHARTED = 20;
const run = new Run(JSON.parse(byId('data').textContent ?? ''));
const charted = run.calls.length >= FEWEST_CHARTED;
// A story is told from its beginning, unless it is the report of a violation.
const fromStart = run.lesson || (run.narration.length > 0 && !run.about.violated);
const canvas = /** @type {HTMLCanvasElement} */ (byId('diagram'));
/** @type {View} */
const view = {
  axis: new Axis(run, []),
  events: [],
  left: 0,
  span: FIRST_PLACES,
  selected: openingEvent() ?? { type: 'note', at: run.end, server: -1, text: '' },
  horizon: [],
  matches: new Set(),
};
const diagram = new Diagram(canvas, run, view);
const chart = new LatencyChart(/** @type {HTMLCanvasElement} */ (byId('chart')), run);
showStory(run);
const player = new Player(run, followPlayer);

/** Returns the violation, or the fault of the longest failover, or the last fault. */
function openingEvent() {
  if (fromStart) return run.events[0];
  const causes = run.events.filter(({ type }) => ['violation', 'fault', 'cause'].includes(type));
  const ofFailover = causes.find(({ at }) => at === run.about.failover?.at);
  return ofFailover ?? causes.at(-1) ?? run.events.at(-1);
}

function draw() {
  diagram.draw();
  if (charted) chart.draw(diagram.timeAt(GUTTER), diagram.timeAt(canvas.clientWidth));
}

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
  draw();
}

/** @param {RunEvent | undefined} event @param {Step} [step] by default that of the event */
function select(event, step) {
  if (!event) return;
  player.follow(event.at);
  mark(event, step);
}

/** Marks the last event that the player has shown. @param {number} time */
function followPlayer(time) {
  const event = view.events[Math.max(0, countWhile(view.events, ({ at }) => at <= time) - 1)];
  if (event) mark(event, run.stepAt(time));
}

/** Selects an event, except in the player. @param {RunEvent} event @param {Step} [step] */
function mark(event, step) {
  view.selected = event;
  view.horizon = inputOf('causes').checked ? run.causalPast(event) : [];
  inputOf('slider').value = String(position());
  inputOf('slider').setAttribute('aria-valuetext', secondsOf(event.at));
  byId('time').textContent = secondsOf(event.at);
  showEvents(view, position(), select);
  showTrace(run, step ?? run.stepOf(event), selectStep);
  const place = view.axis.placeOf(event.at);
  look(place < view.left || place > view.left + view.span ? place - view.span / 2 : view.left);
}

/** Selects the step's own event, or else the last one before it. @param {Step} step */
function selectStep(step) {
  const { events } = view;
  const before = events.filter((event) => event.at <= step.at && (event.step ?? -1) < step.id);
  select(events.find((event) => event.step === step.id) ?? before.at(-1) ?? events[0], step);
}

/** Shows all of a short run, or else the whole failover, or else the selected event. */
function lookFirst() {
  const { axis, events, selected } = view;
  const { failover } = run.about;
  const width = canvas.clientWidth;
  if (events.length < width / 3 && run.calls.length < width / 100) return look(0, axis.length);
  let end = selected.at;
  if (failover?.at === selected.at) {
    // Clients of a paused or isolated server wait for longer than the failover takes.
    const affected = run.calls.filter(({ at }) => at >= failover.at && at <= failover.end + 5e8);
    const slow = affected.filter((call) => call.end - call.at > failover.end - failover.at);
    end = slow.reduce((latest, call) => Math.max(latest, call.end), failover.end);
  }
  const [first, last] = [axis.placeOf(selected.at), axis.placeOf(end)];
  const span = Math.max(Math.min(FIRST_PLACES, width / 3), 1.3 * (last - first));
  look((first + last - span) / 2, span);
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
  draw();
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
  mark(view.selected);
}

function showKeys() {
  byId('settings').textContent = run.settings.join(', ');
  byId('latency').hidden = !charted;
  const kinds = new Set([...run.calls, ...run.watches].map(({ kind }) => kind));
  byId('bar-keys').hidden = kinds.size === 0;
  for (const kind of kinds) appendKey(byId('bar-keys'), kind);
  for (const id of ['lease-key', 'lease-help']) byId(id).hidden = run.leases.flat().length === 0;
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
  byId('chart').onclick = ({ offsetX, offsetY }) => select(chart.eventAt(offsetX, offsetY));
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
  inputOf('causes').onchange = () => mark(view.selected);
  byId('previous').onclick = () => goToMatch(-1);
  byId('next').onclick = () => goToMatch(1);
  byId('closer').onclick = () => zoom(0.5);
  byId('farther').onclick = () => zoom(2);
  byId('whole').onclick = () => look(0, view.axis.length);
  onresize = () => {
    player.resize();
    draw();
  };
  onkeydown = (event) => {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const seen = byId('scene').getBoundingClientRect().bottom > 0;
    const unfocused = document.activeElement === document.body;
    if (byId('player').contains(document.activeElement) || (unfocused && seen))
      return player.followKey(event);
    const step = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 }[event.key];
    const scrolls = /Up|Down/.test(event.key) && !byId('events').contains(document.activeElement);
    if (!step || scrolls || event.target instanceof HTMLInputElement) return;
    event.preventDefault();
    select(view.events[position() + step]);
  };
}

showKeys();
inputOf('causes').checked = run.about.violated && !fromStart;
draw(); // The trace's list gets its height from the picture.
filterEvents();
if (!fromStart) player.follow(view.selected.at);
lookFirst();
followPointer();
followControls();
