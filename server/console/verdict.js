// Shows the verdict and the next step, above both views and in the tab's title.
import { announce, byId, element, pair, setChildren, setText } from './dom.js';
import { grouped } from './format.js';

/** @import {Finding, Report} from './cluster.js' */

/** @type {Record<string, string>} */
const TONES = {
  HEALTHY: 'good', DEGRADED: 'warning', ASKING: 'accent', 'NOT READY': 'warning',
  'KEYS ONLY': 'faint',
};
let announced = '';

/** @param {string} health @param {string} sentence @param {string} next */
function showSentence(health, sentence, next) {
  byId('banner').dataset.tone = TONES[health] ?? 'bad';
  setText(byId('health'), health);
  setText(byId('sentence'), sentence);
  setText(byId('next-step'), next);
  byId('next').hidden = !next;
  const title = `${health} · anchor`;
  if (document.title !== title) document.title = title;
  // A figure that changes each second, such as a lag, is no reason to interrupt a screen reader.
  const gist = health + sentence.replace(/ \d[\d,.]*\b/g, '');
  if (gist !== announced) announce(`${health}: ${sentence}${next && `. Next: ${next}`}`);
  announced = gist;
}

/** @param {Finding[]} findings @param {string} shown the next step that is already shown */
function itemsOf(findings, shown) {
  return findings.map(({ tone, text, next }) => element('li', {},
    element('span', { 'data-tone': tone }, text),
    element('span', {}, next && next !== shown ? ` next: ${next}` : '')));
}

/** @param {Finding[]} backups */
function showBackups(backups) {
  setChildren(byId('backups'), itemsOf(backups, ''));
  byId('backups').hidden = backups.length === 0;
}

/** @param {Report} report */
export function showVerdict(report) {
  const sentence = report.verdict.slice(`${report.health}: `.length);
  showSentence(report.health, sentence, report.next);
  const others = report.findings.filter(({ text }) => text !== sentence);
  setChildren(byId('findings'), itemsOf(others, report.next));
  showBackups(report.backups ?? []);
  setChildren(byId('summary'), [
    pair('leader', report.leader ?? 'none'),
    pair('term', grouped(report.term)),
    pair('commit', grouped(report.commit_index)),
    pair('voters', `${report.voters_up}/${report.voters} up`),
  ]);
}

/**
 * Shows why there is no verdict.
 * @param {string} label @param {string} cause @param {string} next
 */
export function showNoVerdict(label, cause, next) {
  showSentence(label, cause, next);
  setChildren(byId('findings'), []);
  showBackups([]);
  setChildren(byId('summary'), []);
}

/** Fills the emptied page. @param {string} own @param {string} other the ids of the clusters */
export function showOtherCluster(own, other) {
  const reload = element('button', { class: 'primary' }, 'Reload');
  reload.addEventListener('click', () => location.reload());
  document.title = 'OTHER CLUSTER · anchor';
  document.body.replaceChildren(element('main', {},
    element('section', { class: 'banner', 'data-tone': 'bad', role: 'alert' },
      element('h1', { id: 'verdict' }, 'Another cluster answers at this address'),
      element('p', {}, `This page was opened for cluster ${own}, but ${location.host} now leads ` +
        `to cluster ${other}. The page has stopped, and has forgotten its data and credentials.`),
      element('p', {}, 'Check your tunnel or proxy, and then reload the page.'),
      element('p', {}, reload))));
}
