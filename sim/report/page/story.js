// The texts around a run: its heading, the comments of its trace, and a lesson's exercise.
import { append, byId } from './panels.js';

/** @import {Lesson, Run} from './run.js' */

/**
 * Backticks mark code, and "$ " begins a command.
 * @param {Element} parent @param {string[]} paragraphs
 */
export function appendParagraphs(parent, paragraphs) {
  for (const text of paragraphs.filter(Boolean)) {
    if (text.startsWith('$ ')) {
      append(parent, 'pre', text.slice(2));
      continue;
    }
    const paragraph = append(parent, 'p');
    text.split(/`([^`]+)`/).forEach((part, i) => {
      if (i % 2 === 1) append(paragraph, 'code', part);
      else paragraph.append(part);
    });
  }
}

/** @param {Element} parent @param {string} file beside the page @param {string} text */
function appendLink(parent, file, text, rel = '') {
  Object.assign(append(parent, 'a', text), { href: encodeURIComponent(file), rel });
}

/** @param {Lesson} lesson @param {string} trace its file's name */
function showLesson({ number, count, title, change, command, previous, next }, trace) {
  document.body.classList.add('lesson');
  document.title = `${title} - anchor-sim`;
  byId('title').textContent = title;
  byId('diagram-heading').after(byId('about'));
  append(byId('course'), 'span', `Lesson ${number} of ${count}`);
  if (previous) appendLink(byId('course'), previous.file, 'Previous', 'prev');
  appendLink(byId('course'), 'index.html', 'All lessons');
  if (next) appendLink(byId('course'), next.file, 'Next', 'next');

  const exercise = byId('exercise');
  const request = append(exercise, 'p', `Change line ${change.line} of `);
  appendLink(request, trace, trace);
  const lines = append(exercise, 'p');
  append(lines, 'del', change.from);
  append(lines, 'ins', change.to);
  appendParagraphs(exercise, [change.effect]);
  appendParagraphs(exercise, [
    'Run it again, and open `changed.html` beside this page:',
    `$ ${command}`,
    'That page keeps the narration of this one. A red headline there means that your run differs ' +
      'from the story, and the line below it says where.',
  ]);

  if (previous) appendLink(byId('onward'), previous.file, `Previous: ${previous.title}`, 'prev');
  appendLink(byId('onward'), 'index.html', 'All lessons');
  if (next) appendLink(byId('onward'), next.file, `Next: ${next.title}`, 'next');
}

/** @param {Run} run */
export function showStory({ about, story, lesson }) {
  const count = (/** @type {number} */ number) => number.toLocaleString('en');
  document.title = `${about.headline} - anchor-sim`;
  byId('headline').textContent = about.headline;
  byId('title').classList.toggle('violated', about.violated && !lesson);
  byId('source').textContent =
    about.source +
    (about.shownEvents === about.allEvents
      ? ''
      : `; the last ${count(about.shownEvents)} of ${count(about.allEvents)} events` +
        ' (--until shows earlier ones)');
  byId('explanation').textContent = about.explanation;
  for (const line of about.summary) append(byId('summary'), 'p', line);
  appendParagraphs(byId('opening'), story.opening);
  appendParagraphs(byId('closing'), story.closing);
  byId('conclusion').hidden = story.closing.length === 0;
  byId('ending').hidden = story.closing.length === 0 && !lesson;
  for (const id of ['course', 'try', 'onward']) byId(id).hidden = !lesson;
  if (lesson) showLesson(lesson, about.source);
}
