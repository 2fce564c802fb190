// Decides how long each part of a run plays. A message takes microseconds and a timeout takes
// seconds, but a viewer needs about a second for either. There are three scales:
// - time is that of the run, in nanoseconds;
// - place is in seconds of playing;
// - motion is like place, but stands still while the viewer reads a narration.
import { interpolate } from './axis.js';

/** @import {Message, Run, RunEvent} from './run.js' */

/**
 * A message that is played. It moves from `begin` to `end`, and is seen until `gone`, in motion.
 * @typedef {{message: Message, begin: number, end: number, gone: number}} Flight
 *
 * A narration. It appears at `place`, and the run goes on at `resumes`.
 * @typedef {{at: number, text: string, place: number, resumes: number}} Chapter
 */

// Seconds of playing.
const [FLIGHT, ROUTINE_FLIGHT, LOSS, BETWEEN_EVENTS, AFTER_FAULT] = [0.8, 0.45, 0.45, 0.03, 0.7];
// How long an answer or an incident stands beside its server.
export const REMARK_SECONDS = 1.4;
const [SECONDS_PER_WORD, LEAST_READING] = [0.24, 1.5];
// The run stands still for this share of the time that a narration takes to read. If its events
// would end before the rest of that time, they play more slowly, up to this factor.
const [READ_FIRST, MOST_STRETCH] = [0.5, 1.8];
// The least time of the run between two routine messages that are played on a link.
const ROUTINE_REST = 140e6;
// A run with more requests does not wait until each answer has been seen.
const FEW_ANSWERS = 40;
const NEVER_PLAYED = ['digest', 'ping', 'pong'];

/** Returns the seconds for which a wait plays. @param {number} time */
const secondsFor = (time) => 0.55 * Math.log10(1 + time / 5e6);

/** @param {RunEvent} event */
const isAction = ({ type }) => type === 'fault' || type === 'cause' || type === 'step';

/**
 * Returns what happens at each time, in order.
 * @param {Run} run @param {Chapter[]} chapters
 */
function momentsOf(run, chapters) {
  /**
   * @type {Map<number, {sent: Message[], events: RunEvent[], chapters: Chapter[],
   *                     changed: number[]}>}
   */
  const moments = new Map();
  const at = (/** @type {number} */ time) => {
    const moment = moments.get(time) ?? { sent: [], events: [], chapters: [], changed: [] };
    moments.set(time, moment);
    return moment;
  };
  at(run.end);
  for (const message of run.messages) {
    // A message has the last time of its microsecond, in which its sender may have crashed.
    const sender = run.stateAt(message.from, message.sent);
    const crashed = sender?.role === 'down' && message.sent - sender.at < 1e3;
    at(crashed ? Math.max(run.begin, sender.at - 1) : message.sent).sent.push(message);
  }
  for (const event of run.events) at(event.at).events.push(event);
  for (const chapter of chapters) at(chapter.at).chapters.push(chapter);
  for (const server of run.servers)
    for (const state of run.states[server]) at(state.at).changed.push(server);
  return [...moments].sort(([a], [b]) => a - b);
}

/** Chooses the messages that are played: all that matter, and a sample of the routine. */
class MessageChoice {
  /** @param {Run} run */
  constructor(run) {
    this.run = run;
    /** @type {Map<string, number>} the time at which each kind was last played on each link */
    this.played = new Map();
    /** @type {Set<string>} the links on which the answer to a played message is due */
    this.due = new Set();
    this.since = run.begin;
    /** Of the messages that matter, the one that arrives last. */
    this.latest = { sent: 0, at: 0 };
  }

  /** Begins a new sample, which gets thinner as time passes. @param {number} time */
  restart(time) {
    this.played.clear();
    this.since = time;
  }

  /**
   * @param {Message} message
   * @param {boolean} prompted whether something else happens at its sender when it is sent
   */
  takes(message, prompted) {
    const { kind, from, to, sent, at, routine, failed } = message;
    if (NEVER_PLAYED.includes(kind)) return false;
    const link = `${from} ${to}`;
    const last = this.played.get(`${link} ${kind}`) ?? -Infinity;
    // The viewer should see that heartbeats go on while a slow message is on its way.
    const { latest } = this;
    const rest = sent < latest.at ? (latest.at - latest.sent) / 5 : 2 * (last - this.since);
    const rested = sent - last > Math.max(ROUTINE_REST, rest);
    const wanted = kind === 'accept' ? this.due.delete(link) : rested || prompted;
    const hasEffect = !failed && this.run.stateAt(to, at)?.at === at;
    if (routine && !wanted && !hasEffect) return false;
    this.played.set(`${link} ${kind}`, sent);
    if (!routine && at > latest.at) this.latest = message;
    if (kind === 'heartbeat' && !failed) this.due.add(`${to} ${from}`);
    return true;
  }
}

export class Playback {
  /** @param {Run} run */
  constructor(run) {
    /** @type {Chapter[]} */
    this.chapters = run.narration.map((narration) => ({ ...narration, place: 0, resumes: 0 }));
    /** @type {Flight[]} */
    this.flights = [];
    // The three scales at the same points. They are linear in between.
    this.times = [run.begin];
    this.motions = [0];
    this.places = [0];
    /** The last narration: its last point, and the place at which it has been read. */
    this.reading = { point: 0, end: 0 };
    this.schedule(run);
    this.stops = this.findStops(run);
    this.actions = run.events.filter(isAction);
    /** The places of the narrations, or else of the trace's actions. */
    this.parts =
      this.chapters.length > 0
        ? this.chapters.map(({ place }) => place)
        : this.actions.map(({ at }) => this.placeOf(at));
  }

  get length() {
    return this.places[this.places.length - 1];
  }

  get lastMotion() {
    return this.motions[this.motions.length - 1];
  }

  /** @param {number} time @param {number} motion @param {number} still further seconds */
  addPoint(time, motion, still = 0) {
    this.places.push(this.length + motion - this.lastMotion + still);
    this.motions.push(motion);
    this.times.push(time);
  }

  /** Plays each moment as soon as all before it has been seen. @param {Run} run */
  schedule(run) {
    const choice = new MessageChoice(run);
    /** @type {Map<RunEvent, Flight>} */
    const flying = new Map();
    // No event happens before `ready`. No action, request or narration begins before `settled`.
    let [ready, settled] = [0, 0];
    let [previous, quietSince] = [run.begin, run.begin];
    for (const [time, { sent, events, chapters, changed }] of momentsOf(run, this.chapters)) {
      const news = events.filter(({ routine }) => !routine);
      const arriving = events.flatMap((event) => flying.get(event) ?? []);
      const waited = secondsFor(time - quietSince) - secondsFor(previous - quietSince);
      let motion = Math.max(this.lastMotion + waited, ...arriving.map(({ end }) => end));
      if (news.length + changed.length + chapters.length > 0) {
        motion = Math.max(motion, ready);
        [ready, quietSince] = [motion + BETWEEN_EVENTS, time];
      }
      const acts = news.some((event) => isAction(event) || event.type === 'request');
      if (acts || chapters.length > 0 || time === run.end) motion = Math.max(motion, settled);
      for (const chapter of chapters) {
        this.narrate(chapter, Math.max(previous, time - 0.5), motion);
        motion += BETWEEN_EVENTS;
      }
      if (chapters.length > 0 || news.some(isAction)) choice.restart(time);
      this.addPoint(time, motion);
      for (const flight of arriving) {
        flight.end = motion;
        flight.gone = motion + (flight.message.failed ? LOSS : 0);
        flying.delete(flight.message);
      }
      for (const message of sent) {
        const prompted = news.some(({ server }) => server === message.from);
        if (!choice.takes(message, prompted)) continue;
        const flight = this.launch(message, motion);
        if (message.at > time) flying.set(message, flight);
        if (message.failed) settled = Math.max(settled, flight.gone);
      }
      if (time > run.begin && news.some(isAction)) ready = settled = motion + AFTER_FAULT;
      if (run.calls.length <= FEW_ANSWERS && news.some(({ type }) => type === 'answer'))
        settled = Math.max(settled, motion + REMARK_SECONDS);
      previous = time;
    }
    this.addPoint(run.end, Math.max(this.lastMotion + BETWEEN_EVENTS, settled));
    this.finishReading();
  }

  /** @param {Chapter} chapter @param {number} time @param {number} motion */
  narrate(chapter, time, motion) {
    const seconds = LEAST_READING + SECONDS_PER_WORD * chapter.text.split(' ').length;
    this.addPoint(time, motion);
    this.finishReading();
    // That of the first step is on the page before the viewer presses Play.
    const opens = chapter === this.chapters[0] && time - this.times[0] < 1e3;
    chapter.place = opens ? 0 : this.length;
    this.addPoint(time, motion, opens ? 0 : READ_FIRST * seconds);
    chapter.resumes = this.length;
    this.reading = { point: this.places.length - 1, end: chapter.place + seconds };
  }

  /** Slows the events since the last narration, and then waits, until it has been read. */
  finishReading() {
    const { places, reading } = this;
    if (this.length >= reading.end) return;
    const first = places[reading.point];
    const stretch = Math.min(MOST_STRETCH, (reading.end - first) / (this.length - first));
    for (let i = reading.point; i < places.length; i++)
      places[i] = first + stretch * (places[i] - first);
    const time = this.times[this.times.length - 1];
    this.addPoint(time, this.lastMotion, Math.max(0, reading.end - this.length));
  }

  /** Adds a flight with its earliest end. @param {Message} message @param {number} begin */
  launch(message, begin) {
    const least = message.routine || message.failed ? ROUTINE_FLIGHT : FLIGHT;
    const end = begin + least + secondsFor(message.at - message.sent);
    const flight = { message, begin, end, gone: end + (message.failed ? LOSS : 0) };
    this.flights.push(flight);
    return flight;
  }

  /** Returns where the steps end. Events that play together are one step. @param {Run} run */
  findStops(run) {
    const [together, longest] = [0.2, 0.6];
    const changes = [...run.states.flat(), ...run.events.filter(({ type }) => type !== 'message')];
    const bestSeen = this.flights
      .filter(({ message }) => !message.routine)
      .map(({ message, begin, end }) => (message.failed ? end : (begin + end) / 2));
    const places = Float64Array.from([
      ...changes.map(({ at }) => this.placeOf(at)),
      ...bestSeen.map((motion) => interpolate(this.motions, this.places, motion)),
      ...this.chapters.map(({ place }) => place),
      this.length,
    ]).sort();
    const stops = [0];
    let first = 0;
    places.forEach((place, i) => {
      const next = places[i + 1] ?? Infinity;
      if (next - place < together && next - first < longest) return;
      if (place > 0) stops.push(place);
      first = next;
    });
    return stops;
  }

  /** @param {number} time */
  placeOf(time) {
    return interpolate(this.times, this.places, time);
  }

  /** @param {number} place */
  timeAt(place) {
    return interpolate(this.places, this.times, place);
  }

  /** @param {number} motion */
  timeOf(motion) {
    return interpolate(this.motions, this.times, motion);
  }

  /** @param {number} place */
  motionAt(place) {
    return interpolate(this.places, this.motions, place);
  }
}
