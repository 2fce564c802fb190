// Shows the servers, their replication and the cluster's figures, in the server's words.
import { byId, element, pair, setChildren, setText } from './dom.js';

/** @import {Report, Replication} from './cluster.js' */

/** @type {Record<string, string>} */
const MEANINGS = {
  COMMIT: 'the last log entry that this server knows to be committed',
  APPLIED: 'the last log entry that this server has applied to its keys',
  'MATCH-LAG': 'committed entries that this server has not confirmed to the leader',
  LASTCONT: 'the time since the leader last heard from this server',
  FSYNCp99: "the time within which 99% of this server's disk syncs finish",
  'OPS/s': 'requests for keys that this server answers per second',
};

/** @param {string} name */
function heading(name) {
  return element('th', { scope: 'col', ...(name in MEANINGS && { title: MEANINGS[name] }) }, name);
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
    element('span', { 'data-tone': tone }, state),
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
