// Plays a run: the controls, the narration, and the panels beside the scene.
import { LogTable } from './logs.js';
import { append, appendKey, byId, inputOf } from './panels.js';
import { Playback } from './playback.js';
import { countWhile, nameOf, secondsOf } from './run.js';
import { Scene } from './scene.js';
import { appendParagraphs } from './story.js';

/** @import {Run} from './run.js' */

const [LISTED_CALLS, LISTED_NOTES, MOST_MARKS] = [3, 3, 60];
// While it plays, the player tells the time to the rest of the page at this interval.
const TELL_MS = 250;

/** @param {number} seconds */
const minutesOf = (seconds) =>
  `${Math.floor(seconds / 60)}:${String(Math.floor(seconds % 60)).padStart(2, '0')}`;

export class Player {
  /** @param {Run} run @param {(time: number) => void} tell is called when the player has moved */
  constructor(run, tell) {
    this.run = run;
    this.tell = tell;
    this.playback = new Playback(run);
    this.scene = new Scene(run, this.playback);
    this.logs = new LogTable(run);
    this.notes = run.events.filter(
      ({ type, text }) => /note|incident|delivery/.test(type) && !text.endsWith('starts, boot 1'),
    );
    this.place = 0;
    this.time = run.begin;
    /** The animation frame that is requested, or 0 during a pause. */
    this.frame = 0;
    /** @type {Map<string, string>} what each panel shows */
    this.shown = new Map();
    this.prepare();
    this.followControls();
    this.resize();
  }

  prepare() {
    const { chapters, parts, length } = this.playback;
    inputOf('scrubber').max = String(length);
    for (const place of parts.length <= MOST_MARKS ? parts : [])
      append(byId('marks'), 'i').style.left = `${(100 * place) / length}%`;
    // The longest narration lies unseen below the others, so that the scene stays in its place.
    const longest = chapters.reduce((a, { text }) => (text.length > a.length ? text : a), '');
    appendParagraphs(byId('longest-narration'), [longest]);
    if (chapters.length > 0) byId('narration').setAttribute('aria-live', 'polite');
    byId('requests').hidden = this.run.calls.length === 0;
  }

  followControls() {
    const { stops, parts } = this.playback;
    byId('play').onclick = () => this.toggle();
    byId('step-back').onclick = () => this.skip(stops, -1);
    byId('step-on').onclick = () => this.skip(stops, 1);
    byId('part-back').onclick = () => this.skip(parts, -1);
    byId('part-on').onclick = () => this.skip(parts, 1);
    inputOf('scrubber').oninput = () => this.goTo(inputOf('scrubber').valueAsNumber);
  }

  /** @param {KeyboardEvent} event */
  followKey(event) {
    const { stops, parts, length } = this.playback;
    const { key, shiftKey, target } = event;
    const action = {
      ' ': () => this.toggle(),
      ArrowLeft: () => this.skip(shiftKey ? parts : stops, -1),
      ArrowRight: () => this.skip(shiftKey ? parts : stops, 1),
      Home: () => this.goTo(0),
      End: () => this.goTo(length),
    }[key];
    // A click leaves the focus on a button, so Space does not press buttons. Enter does.
    const owners = key === ' ' ? 'summary, select' : 'select';
    if (!action || (target instanceof Element && target.matches(owners))) return;
    event.preventDefault();
    action();
  }

  resize() {
    this.scene.layOut();
    this.show(this.place, this.time);
  }

  toggle() {
    if (this.frame) return this.goTo(this.place);
    const { length } = this.playback;
    if (this.place >= length) this.place = 0;
    byId('player').scrollIntoView({ block: 'nearest' });
    let [last, told] = [performance.now(), 0];
    const advance = () => {
      const now = performance.now();
      // A hidden tab gets no frames, and goes on where it was.
      const seconds = (Math.min(250, now - last) / 1000) * Number(inputOf('speed').value);
      last = now;
      if (this.place + seconds >= length) return this.goTo(length);
      this.frame = requestAnimationFrame(advance);
      this.show(this.place + seconds);
      if (now - told < TELL_MS) return;
      told = now;
      this.tell(this.time);
    };
    advance();
  }

  pause() {
    cancelAnimationFrame(this.frame);
    this.frame = 0;
  }

  /** Goes to the next or the previous place. @param {number[]} places @param {1 | -1} direction */
  skip(places, direction) {
    byId('player').scrollIntoView({ block: 'nearest' });
    if (direction > 0)
      this.goTo(places[countWhile(places, (each) => each <= this.place)] ?? this.playback.length);
    else this.goTo(places[countWhile(places, (each) => each < this.place) - 1] ?? 0);
  }

  /** Pauses at a place. @param {number} place */
  goTo(place) {
    this.pause();
    // The scrubber rounds its value.
    this.show(place > this.playback.length - 1e-6 ? this.playback.length : place);
    this.tell(this.time);
  }

  /** Pauses at a time that was selected elsewhere on the page. @param {number} time */
  follow(time) {
    this.pause();
    this.show(this.playback.placeOf(time), time);
  }

  /** @param {number} place */
  show(place, time = this.playback.timeAt(place)) {
    const { playback } = this;
    [this.place, this.time] = [place, time];
    this.scene.draw(time, playback.motionAt(place));
    this.logs.show(time);
    this.showNarration();
    this.showCalls();
    this.showNotes();
    const state = this.frame ? 'Pause' : place < playback.length ? 'Play' : 'Replay';
    this.renew('play', state, (button) => (button.textContent = button.dataset.state = state));
    inputOf('scrubber').value = String(place);
    inputOf('scrubber').setAttribute('aria-valuetext', secondsOf(time));
    byId('track').style.setProperty('--played', `${(100 * place) / playback.length}%`);
    byId('run-time').textContent = secondsOf(time);
    byId('played').textContent = `${minutesOf(place)} / ${minutesOf(playback.length)}`;
  }

  /**
   * Fills an element again if `content`, which stands for what it shows, has changed.
   * @param {string} id @param {unknown} content @param {(element: HTMLElement) => void} fill
   */
  renew(id, content, fill) {
    if (this.shown.get(id) === String(content)) return;
    this.shown.set(id, String(content));
    byId(id).replaceChildren();
    fill(byId(id));
  }

  showNarration() {
    const { run, playback, place } = this;
    const { chapters, actions } = playback;
    const begun = countWhile(chapters, (chapter) => chapter.place <= place);
    const chapter = chapters[begun - 1];
    const ended = place >= playback.length;
    // A narration is read just before its step begins.
    const step = run.stepAt(Math.max(this.time, chapter?.at ?? 0));
    const words = step ? `${step.line ? `line ${step.line}: ` : ''}${step.text}` : '';
    byId('part').textContent = ended ? 'The end' : chapter ? `${begun} of ${chapters.length}` : '';
    byId('line').textContent = words;
    const held = chapter && place < chapter.resumes;
    const left = held ? (chapter.resumes - place) / (chapter.resumes - chapter.place) : 0;
    byId('reading').style.width = `${this.frame ? 100 * left : 0}%`;
    const action = actions[countWhile(actions, ({ at }) => at <= this.time) - 1];
    const calm = chapters.length > 0 ? 'The servers start.' : 'No fault so far.';
    const last = action ? `At ${secondsOf(action.at, 3)}: ${action.label}` : calm;
    this.renew('narration', ended ? 'end' : chapter ? begun : last, (box) => {
      if (ended) this.appendEnd(box);
      else if (chapter) appendParagraphs(box, [chapter.text]);
      else append(box, 'p', last, 'action');
    });
  }

  /** @param {HTMLElement} box */
  appendEnd(box) {
    const { headline, violated } = this.run.about;
    const paragraph = append(box, 'p');
    append(paragraph, 'span', `${headline}. `, violated ? 'violated' : '');
    if (!byId('ending').hidden)
      append(paragraph, 'a', 'Read the conclusion').setAttribute('href', '#ending');
  }

  showCalls() {
    const { run, time } = this;
    const count = countWhile(run.calls, ({ at }) => at <= time);
    const calls = run.calls.slice(Math.max(0, count - LISTED_CALLS), count);
    this.renew('calls', [count, calls.map(({ end }) => end <= time)], (list) => {
      for (const { asked, answer, kind, end, events } of calls) {
        const item = append(list, 'li');
        append(item, 'span', `at ${nameOf(events[0].server)} `, 'where');
        append(item, 'code', asked).title = asked;
        if (end <= time) appendKey(item, kind, answer);
        else appendKey(item, 'waiting');
      }
    });
  }

  showNotes() {
    const count = countWhile(this.notes, ({ at }) => at <= this.time);
    this.renew('notes', count, (list) => {
      for (const { text, type } of this.notes.slice(Math.max(0, count - LISTED_NOTES), count))
        append(list, 'li', text, type).title = text;
    });
  }
}
