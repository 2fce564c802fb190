// Shows the servers, their replication and the cluster's figures.
import { byId, element, pair, setChildren, setText } from './dom.js';

/** @import {Report, Replication} from './cluster.js' */

/**
 * The report has the short names of a terminal. These are the heading and the meaning of each.
 * @type {Record<string, [string, string?]>}
 */
const COLUMNS = {
  NODE: ['Node'],
  ROLE: ['Role'],
  TERM: ['Term'],
  COMMIT: ['Committed', 'the last log entry that this server knows to be committed'],
  APPLIED: ['Applied', 'the last log entry that this server has applied to its keys'],
  'MATCH-LAG': [
    'Entries behind', 'committed entries that this server has not confirmed to the leader'],
  LASTCONT: ['Last contact', 'the time since the leader last heard from this server'],
  FSYNCp99: ['Disk sync', "the time within which 99% of this server's disk syncs finish"],
  VERSION: ['Version'],
  'OPS/s': ['Requests/s', 'requests for keys that this server answers per second'],
};

/** @param {string} name */
function heading(name) {
  const [words, title] = COLUMNS[name] ?? [name];
  return element('th', { scope: 'col', ...(title && { title }) }, words);
}

/** Returns a state of replication, such as "PIPELINE 2", in words. @param {string} state */
function inWords(state) {
  return state
    .replace(/^PIPELINE \d+$/, 'replicating')
    .replace(/^PROBE$/, 'comparing logs')
    .replace(/^SNAPSHOT$/, 'sending snapshot')
    .replace(/^SILENT /, 'silent for ');
}

/** @param {string} id @param {{text: string, tone?: string}[]} cells */
function row(id, cells) {
  return element('tr', { 'data-id': id }, ...cells.map(({ text, tone = 'plain' }, column) =>
    (column === 0
      ? element('th', { 'data-tone': tone, scope: 'row' }, text)
      : element('td', { 'data-tone': tone }, text))));
}

/** @param {string} id @param {Replication} replication */
function replicationRow(id, { state, tone, progress, text }) {
  const percent = String(Math.round(100 * progress));
  return element('li', { 'data-id': id },
    element('b', {}, id),
    element('div', {
      class: 'bar', 'data-tone': tone, style: `--filled: ${percent}%`,
      role: 'meter', 'aria-label': `progress of ${id}`, 'aria-valuenow': percent,
    }),
    element('span', { 'data-tone': tone }, inWords(state)),
    element('p', { class: 'faint' }, text));
}

/** @param {Report} report */
export function showTables({ columns, nodes, traffic, facts }) {
  setChildren(byId('columns'), columns.map(heading));
  setChildren(byId('nodes'), nodes.map(({ id, cells }) => row(id, cells)));
  setChildren(byId('problems'), nodes.flatMap(({ id, problem }) =>
    (problem ? [element('li', {}, `${id}: ${problem}`)] : [])));
  const followers = nodes.flatMap(({ id, replication }) =>
    (replication ? [replicationRow(id, replication)] : []));
  setChildren(byId('replication'), followers);
  const reason = nodes.length > 1 ? 'no leader answers' : 'no other servers';
  setText(byId('no-replication'), followers.length > 0 ? '' : reason);
  setChildren(byId('traffic'), traffic.map(({ name, rate, p50, p99 }) =>
    row(name, [name, rate, p50, p99].map((text) => ({ text })))));
  setChildren(byId('facts'), facts.map(({ name, text }) => pair(name, text)));
}
