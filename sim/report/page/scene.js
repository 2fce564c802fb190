// Shows the servers in a ring at one moment, with their links, messages and clients.
import { colourOf } from './diagram.js';
import { append, byId, paintAs } from './panels.js';
import { REMARK_SECONDS } from './playback.js';
import { countWhile, millisBetween, nameOf, termAt } from './run.js';

/** @import {Flight, Playback} from './playback.js' */
/** @import {Bar, Message, Run, RunEvent, State} from './run.js' */
/** @typedef {{x: number, y: number}} Point */

// With more servers they are small, and with more messages those are dots.
const [MOST_LARGE_SERVERS, MOST_NAMED_MESSAGES, MOST_MESSAGES] = [7, 14, 80];
// Pixels between a link and the messages of each direction.
const KEEP_RIGHT = 9;
// A message that takes this time says how long it takes.
const SLOW = 50e6;
const ANSWERS = /^(pre-vote|vote|reject|not-member|.*accept|.*-reply)$/;
const stillness = matchMedia('(prefers-reduced-motion: reduce)');

/** @param {Message} message */
function shortLabelOf({ kind, label, sent, at, failed }) {
  const words = label
    .replace('vote-request', 'vote?')
    .replace(' granted', ': yes')
    .replace(' refused', ': no')
    .replace(/#(\d+) (\d+) entries/, (_, first, count) => `#${first}\u2013${+first + +count - 1}`);
  const short = /vote|heartbeat/.test(kind) ? words.replace(/ #\d+/, '') : words;
  return at - sent < SLOW || failed ? short : `${short}, ${millisBetween(sent, at)}`;
}

/** @param {State} state */
const conditionOf = ({ role, trouble }) =>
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
    const incidents = run.events.filter(({ type }) => type === 'incident');
    this.incidents = run.states.map((_, i) => incidents.filter(({ server }) => server === i));
    this.configurations = [...run.entries]
      .filter(([, text]) => text.startsWith('voters '))
      .map(([key, text]) => ({ index: +key.split(' ')[0], term: +key.split(' ')[1], text }));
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
    const [above, below] = [this.radius + 36, this.radius + 62];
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
    this.drawRemarks(states, time, motion);
    byId('members').textContent = this.membersOf(states.map(({ state }) => state));
    const sentences = [
      ...states.map(({ server, state }) => `${nameOf(server)}: ${conditionOf(state)}`),
      ...states.flatMap(({ server }) =>
        run.hasLease(server, time) ? [`${nameOf(server)} has a lease`] : [],
      ),
      ...(cut?.text ? [cut.text] : []),
      ...named.slice(0, MOST_NAMED_MESSAGES).map(({ message }) => message.text),
    ];
    this.element.setAttribute('aria-label', sentences.join('. '));
  }

  /** Returns the newest configuration in the newest log, if they change. @param {State[]} states */
  membersOf(states) {
    const newest = states.sort((a, b) => a.term - b.term || a.last - b.last).at(-1);
    if (!newest || this.configurations.length < 2) return '';
    const held = this.configurations.filter(
      ({ index, term }) => index <= newest.base || termAt(newest, index) === term,
    );
    return held.at(-1)?.text ?? '';
  }

  /** @param {number} server @param {number} time @returns {RunEvent | undefined} the last one */
  incidentAt(server, time) {
    const incidents = this.incidents[server];
    return incidents[countWhile(incidents, ({ at }) => at <= time) - 1];
  }

  /** @param {number[]} servers @param {Run['cuts'][number] | undefined} cut */
  drawLinks(servers, cut) {
    const { points } = this;
    const paths = { links: '', 'cut-links': '' };
    const isCut = (/** @type {number} */ a, /** @type {number} */ b) => cut?.links.has(`${a} ${b}`);
    for (const a of servers) {
      for (const b of servers.filter((other) => other > a))
        paths[isCut(a, b) ? 'cut-links' : 'links'] += lineOf(points[a], points[b]);
    }
    for (const [id, path] of Object.entries(paths)) byId(id).setAttribute('d', path);
    // Servers that are cut off together from all others share an island.
    const [rest, off] = [false, true].map((wanted) =>
      servers.filter((server) => cut?.cutOff.includes(server) === wanted),
    );
    const islands = off
      .filter((a) => rest.every((b) => isCut(a, b)))
      .flatMap((a) => off.filter((b) => !isCut(a, b)).map((b) => lineOf(points[a], points[b])));
    byId('islands').setAttribute('d', islands.join(''));
    byId('cut').textContent = cut?.text ?? '';
  }

  /** @param {number} server @param {State} state @param {number} time */
  drawServer(server, state, time) {
    const { role, term, trouble } = state;
    const disc = append(byId('actors'), 'div', '', `server ${role}`);
    moveTo(disc, this.points[server]);
    // A server takes no part in Raft while it repairs its disk.
    const repairs = role === 'down' && this.incidentAt(server, time)?.text.endsWith('for help');
    disc.classList.toggle('troubled', repairs || (trouble !== '' && role !== 'down'));
    const { about, end } = this.run;
    disc.classList.toggle('blamed', about.violated && time === end && server === about.culprit);
    disc.style.setProperty('--strong', colourOf(term));
    disc.style.setProperty('--pale', colourOf(term, true));
    append(disc, 'b', nameOf(server));
    append(disc, 'span', `term ${term}`, 'term');
    append(disc, 'span', repairs ? 'repairing' : conditionOf(state), 'role');
    if (this.run.hasLease(server, time)) append(disc, 'span', 'lease', 'lease');
    const timeouts = this.timeouts[server];
    const timeout = timeouts[countWhile(timeouts, (each) => each.end <= time)];
    if (!timeout || timeout.at > time || role === 'down') return;
    const left = (timeout.end - time) / (timeout.end - timeout.at);
    append(disc, 'i', '', 'timeout').style.setProperty('--left', `${left}turn`);
  }

  /**
   * Returns the point after a share of a message's way, from the rim of one server to the other's.
   * The way of a label of this width is shorter, so that the servers do not hide its ends.
   * @param {Message} message @param {number} share
   */
  pointOn({ from, to }, share, width = 0) {
    const [a, b] = [this.points[from], this.points[to]];
    const length = Math.max(1, Math.hypot(b.x - a.x, b.y - a.y));
    const [dx, dy] = [(b.x - a.x) / length, (b.y - a.y) / length];
    const rim = Math.min(this.radius + Math.max(8, (Math.abs(dx) * width) / 2), 0.45 * length);
    const way = rim + share * (length - 2 * rim);
    return { x: a.x + dx * way - dy * KEEP_RIGHT, y: a.y + dy * way + dx * KEEP_RIGHT };
  }

  /** @param {Flight} flight @param {number} motion @param {number} crowd without routine */
  drawFlight({ message, begin, end }, motion, crowd) {
    const { kind, term, routine, failed, sent, at } = message;
    const lost = failed && motion > end - 1e-6;
    const whole = !failed ? 1 : at > sent ? 0.8 : 0.5;
    const moved = Math.min(1, (motion - begin) / (end - begin));
    const idle = routine && (kind === 'heartbeat' || kind === 'accept');
    const dot = (idle && (at - sent < SLOW || crowd > 0)) || crowd > MOST_NAMED_MESSAGES;
    const pill = append(byId('actors'), 'div', dot ? '' : shortLabelOf(message), 'message');
    pill.classList.toggle('answer', ANSWERS.test(kind));
    pill.classList.toggle('lost', lost);
    pill.style.setProperty('--strong', colourOf(term));
    const share = stillness.matches ? 0.5 : whole * moved;
    const point = this.pointOn(message, share, dot ? 0 : pill.offsetWidth);
    moveTo(pill, point);
    if (dot) byId('actors').prepend(pill);
    const trail = document.createElementNS('http://www.w3.org/2000/svg', 'path');
    trail.setAttribute('d', lineOf(this.pointOn(message, 0), point));
    trail.setAttribute('stroke', colourOf(term));
    byId('trails').append(trail);
  }

  /**
   * Shows at each server its newest answer, or else its newest open request, or else what has just
   * happened to it. A server that is down keeps the reason.
   * @param {{server: number, state: State}[]} states @param {number} time @param {number} motion
   */
  drawRemarks(states, time, motion) {
    const recent = this.playback.timeOf(motion - REMARK_SECONDS);
    const calls = this.run.calls.filter(({ at, end }) => at <= time && end >= recent);
    for (const { server, state } of states) {
      const own = calls.filter(({ events }) => events[0].server === server);
      const open = own.filter(({ end, kind }) => end > time || kind === 'waiting');
      const answered = own.filter((each) => !open.includes(each)).at(-1);
      const incident = this.incidentAt(server, time);
      const more = open.length > 1 ? ` (+${open.length - 1})` : '';
      if (answered) this.drawRemark(server, answered.answer, answered.kind);
      else if (open.length > 0) this.drawRemark(server, open.at(-1)?.asked + more, 'waiting');
      else if (incident && (incident.at > recent || state.role === 'down'))
        this.drawRemark(server, incident.label ?? '');
    }
  }

  /** @param {number} server @param {string} text @param {Bar['kind']} [kind] of a request */
  drawRemark(server, text, kind) {
    const { clientWidth, clientHeight } = this.element;
    const box = append(byId('actors'), 'div', text, kind ? 'client' : 'incident');
    if (kind) paintAs(box, kind);
    const { x, y } = this.points[server];
    const half = box.offsetWidth / 2 + 2;
    const below = y > clientHeight * 0.55;
    moveTo(box, {
      x: Math.max(half, Math.min(clientWidth - half, x)),
      y: y + (below ? this.radius + (this.large ? 30 : 16) : -this.radius - 20),
    });
  }
}
