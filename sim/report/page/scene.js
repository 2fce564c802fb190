// Shows the servers in a ring at one moment, with their links, messages and clients.
import { BAR_STYLES } from './clients.js';
import { colourOf } from './diagram.js';
import { append, byId } from './panels.js';
import { ANSWER_SECONDS } from './playback.js';
import { countWhile, millisBetween, nameOf } from './run.js';

/** @import {Flight, Playback} from './playback.js' */
/** @import {Message, Run, State} from './run.js' */
/** @typedef {{x: number, y: number}} Point */

// With more servers they are small, and with more messages those are dots.
const [MOST_LARGE_SERVERS, MOST_NAMED_MESSAGES, MOST_MESSAGES] = [7, 14, 80];
// Pixels between a link and the messages of each direction.
const KEEP_RIGHT = 9;
const ANSWERS = /^(pre-vote|vote|reject|not-member|.*accept|.*-reply)$/;
const stillness = matchMedia('(prefers-reduced-motion: reduce)');

/** @param {Message} message */
function shortLabelOf({ kind, label, sent, at, failed }) {
  const words = label
    .replace('vote-request', 'vote?')
    .replace(' granted', ' \u2713')
    .replace(' refused', ' \u2717')
    .replace(/#(\d+) (\d+) entries/, (_, first, count) => `#${first}\u2013${+first + +count - 1}`);
  const short = kind.includes('vote') ? words.replace(/ #\d+/, '') : words;
  return at - sent < 1e7 || failed ? short : `${short}, ${millisBetween(sent, at)}`;
}

/** @param {State} state */
export const conditionOf = ({ role, trouble }) =>
  trouble && role !== 'down' ? `${role}, ${trouble}` : role;

/**
 * Returns for each server the election timeouts that expire. The run has no record of the others.
 * @param {Run} run
 */
function timeoutsOf(run) {
  /** @type {{at: number, end: number}[][]} */
  const timeouts = run.states.map(() => []);
  const started = run.states.map(() => run.begin);
  for (const { type, at, server, kind, failed, text } of run.events) {
    if (server < 0) continue;
    if (type === 'note' && text.includes('starts a pre-vote'))
      timeouts[server].push({ at: started[server], end: at });
    const fromLeader = !failed && (kind === 'heartbeat' || kind === 'append');
    const changes = (type === 'note' || type === 'incident') && !text.includes('lost its leader');
    if (fromLeader || changes) started[server] = at;
  }
  return timeouts;
}

/** @param {HTMLElement} element @param {Point} point */
function moveTo(element, { x, y }) {
  element.style.left = `${x}px`;
  element.style.top = `${y}px`;
}

/** @param {Point} from @param {Point} to */
const lineOf = (from, to) => `M${from.x} ${from.y}L${to.x} ${to.y}`;

export class Scene {
  /** @param {Run} run @param {Playback} playback */
  constructor(run, playback) {
    this.run = run;
    this.playback = playback;
    this.element = byId('scene');
    this.large = run.servers.length <= MOST_LARGE_SERVERS;
    this.element.classList.toggle('crowded', !this.large);
    this.timeouts = timeoutsOf(run);
    /** @type {Point[]} by server */
    this.points = [];
    this.radius = 0;
  }

  layOut() {
    const { clientWidth: width, clientHeight: height } = this.element;
    const { servers } = this.run;
    this.radius = !this.large ? 17 : width < 480 ? 27 : 33;
    this.element.style.setProperty('--radius', `${this.radius}px`);
    const turn = servers.length === 2 ? 0.25 : 0;
    const angles = servers.map((_, i) => 2 * Math.PI * (i / servers.length - turn));
    const ys = angles.map((angle) => -Math.cos(angle));
    const [top, bottom] = [Math.min(...ys), Math.max(...ys)];
    // Clients need room above and below the ring.
    const [above, below] = [this.radius + 36, this.radius + 48];
    const tall = (height - above - below) / Math.max(1.5, bottom - top);
    const wide = Math.min(1.4 * tall, width / 2 - (this.large ? 48 : 22));
    const middle = (height + above - below - tall * (top + bottom)) / 2;
    servers.forEach((server, i) => {
      this.points[server] = { x: width / 2 + wide * Math.sin(angles[i]), y: middle + tall * ys[i] };
    });
  }

  /** @param {number} time @param {number} motion */
  draw(time, motion) {
    const { run } = this;
    const states = run.servers.flatMap((server) => {
      const state = run.stateAt(server, time);
      return state && state.role !== 'absent' ? [{ server, state }] : [];
    });
    const flights = this.playback.flights
      .filter(({ begin, gone }) => begin < motion && motion < gone)
      .slice(0, MOST_MESSAGES);
    const named = flights.filter(({ message }) => !message.routine);
    const cut = run.cuts[countWhile(run.cuts, ({ at }) => at <= time) - 1];
    byId('actors').replaceChildren();
    byId('trails').replaceChildren();
    this.drawLinks(states.map(({ server }) => server), cut);
    for (const flight of flights) this.drawFlight(flight, motion, named.length);
    for (const { server, state } of states) this.drawServer(server, state, time);
    this.drawClients(time, motion);
    const sentences = [
      ...states.map(({ server, state }) => `${nameOf(server)}: ${conditionOf(state)}`),
      ...(cut?.text ? [cut.text] : []),
      ...named.slice(0, MOST_NAMED_MESSAGES).map(({ message }) => message.text),
    ];
    this.element.setAttribute('aria-label', sentences.join('. '));
  }

  /** @param {number[]} servers @param {Run['cuts'][number] | undefined} cut */
  drawLinks(servers, cut) {
    const { points } = this;
    const paths = { links: '', 'cut-links': '' };
    for (const a of servers) {
      for (const b of servers.filter((other) => other > a)) {
        const broken = cut?.links.has(`${a} ${b}`) || cut?.links.has(`${b} ${a}`);
        paths[broken ? 'cut-links' : 'links'] += lineOf(points[a], points[b]);
      }
    }
    for (const [id, path] of Object.entries(paths)) byId(id).setAttribute('d', path);
    // Servers that are cut off together share an island.
    const off = cut?.cutOff ?? [];
    const islands = off.flatMap((a) =>
      off.filter((b) => !cut?.links.has(`${a} ${b}`)).map((b) => lineOf(points[a], points[b])),
    );
    byId('islands').setAttribute('d', islands.join(''));
    byId('cut').textContent = cut?.text ?? '';
  }

  /** @param {number} server @param {State} state @param {number} time */
  drawServer(server, state, time) {
    const { role, term, trouble } = state;
    const disc = append(byId('actors'), 'div', '', `server ${role}`);
    moveTo(disc, this.points[server]);
    disc.classList.toggle('troubled', trouble !== '' && role !== 'down');
    disc.style.setProperty('--strong', colourOf(term));
    disc.style.setProperty('--pale', colourOf(term, true));
    append(disc, 'b', nameOf(server));
    append(disc, 'span', `term ${term}`, 'term');
    append(disc, 'span', conditionOf(state), 'role');
    const timeouts = this.timeouts[server];
    const timeout = timeouts[countWhile(timeouts, ({ end }) => end <= time)];
    if (!timeout || timeout.at > time || role === 'down') return;
    const left = (timeout.end - time) / (timeout.end - timeout.at);
    append(disc, 'i', '', 'timeout').style.setProperty('--left', `${left}turn`);
  }

  /**
   * Returns the point after a share of a message's way, from the rim of one server to the other's.
   * @param {Message} message @param {number} share
   */
  pointOn({ from, to }, share) {
    const [a, b] = [this.points[from], this.points[to]];
    const length = Math.max(1, Math.hypot(b.x - a.x, b.y - a.y));
    const [dx, dy] = [(b.x - a.x) / length, (b.y - a.y) / length];
    const way = this.radius + share * (length - 2 * this.radius);
    return { x: a.x + dx * way - dy * KEEP_RIGHT, y: a.y + dy * way + dx * KEEP_RIGHT };
  }

  /** @param {Flight} flight @param {number} motion @param {number} crowd */
  drawFlight({ message, begin, end }, motion, crowd) {
    const { kind, term, routine, failed } = message;
    const lost = failed && motion > end - 1e-6;
    const whole = !failed ? 1 : message.at > message.sent ? 0.85 : 0.5;
    const moved = Math.min(1, (motion - begin) / (end - begin));
    const point = this.pointOn(message, stillness.matches ? 0.5 : whole * moved);
    const dot = (routine && !kind.includes('vote')) || crowd > MOST_NAMED_MESSAGES;
    const pill = append(byId('actors'), 'div', dot ? '' : shortLabelOf(message), 'message');
    pill.classList.toggle('answer', ANSWERS.test(kind));
    pill.classList.toggle('lost', lost);
    pill.style.setProperty('--strong', colourOf(term));
    moveTo(pill, point);
    const trail = document.createElementNS('http://www.w3.org/2000/svg', 'path');
    trail.setAttribute('d', lineOf(this.pointOn(message, 0), point));
    trail.setAttribute('stroke', colourOf(term));
    byId('trails').append(trail);
  }

  /**
   * Shows at each server its newest answer, or else its newest open request.
   * @param {number} time @param {number} motion
   */
  drawClients(time, motion) {
    const { run, playback, element } = this;
    const recent = playback.timeOf(motion - ANSWER_SECONDS);
    const calls = run.calls.filter(({ at, end }) => at <= time && end >= recent);
    for (const server of run.servers) {
      const own = calls.filter(({ events }) => events[0].server === server);
      const open = own.filter(({ end, kind }) => end > time || kind === 'waiting');
      const call = own.filter((each) => !open.includes(each)).at(-1) ?? open.at(-1);
      if (!call) continue;
      const waits = open.includes(call);
      const more = waits && open.length > 1 ? ` (+${open.length - 1})` : '';
      const text = waits ? call.asked + more : call.answer;
      const bubble = append(byId('actors'), 'div', text, 'client');
      const { pale, strong } = BAR_STYLES[waits ? 'waiting' : call.kind];
      Object.assign(bubble.style, { background: pale, borderColor: strong });
      const { x, y } = this.points[server];
      const half = bubble.offsetWidth / 2 + 2;
      const below = y > element.clientHeight * 0.55;
      moveTo(bubble, {
        x: Math.max(half, Math.min(element.clientWidth - half, x)),
        y: y + (below ? this.radius + (this.large ? 30 : 16) : -this.radius - 20),
      });
    }
  }
}
