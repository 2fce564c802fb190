// Shows who loads the cluster.
import { ask } from './api.js';
import { escaped, fromText } from './bytes.js';
import { byId, element, messageOf, setChildren, setText, shareCell } from './dom.js';
import { amount, grouped, shortNumber } from './format.js';
import { repeat } from './repeat.js';
import { linkTo } from './route.js';
import { decoded } from './store.js';

/**
 * @typedef {object} Client
 * @property {string} kind @property {string} name @property {string} address
 * @property {number} work_per_second @property {number} requests_per_second
 * @property {number} received_bytes_per_second @property {number} sent_bytes_per_second
 * @property {number} refusals_per_second @property {number} watches
 * @property {string} [prefix] @property {string} [prefix_encoding]
 */

/** @param {Client} client */
function prefixOf(client) {
  if (client.prefix === undefined) return '-';
  const prefix = decoded(client.prefix, client.prefix_encoding);
  return element('a', { href: linkTo({ view: 'usage', prefix, key: '' }) },
    escaped(prefix) || '(top level)');
}

/** @param {Client} client @param {number} allWork */
function row(client, allWork) {
  const refused = client.refusals_per_second;
  return element('tr', { 'data-id': `${client.kind} ${client.name}` },
    element('th', { scope: 'row' },
      element('span', { class: 'faint' }, `${client.kind} `), escaped(fromText(client.name))),
    shareCell(client.work_per_second, allWork),
    ...[shortNumber(client.work_per_second), shortNumber(client.requests_per_second),
      amount(client.received_bytes_per_second), amount(client.sent_bytes_per_second),
      grouped(client.watches)].map((text) => element('td', {}, text)),
    element('td', { 'data-tone': refused >= 0.5 ? 'warning' : 'plain' }, shortNumber(refused)),
    element('td', {}, prefixOf(client)),
    element('td', {}, client.address));
}

/** Keeps the table up to date until `signal` is aborted. @param {AbortSignal} signal */
export function followClients(signal) {
  signal.onabort = () => setChildren(byId('clients'), []);
  repeat(1000, signal, async () => {
    /** @type {{clients: Client[], missing: string[], error?: string}} */
    const { clients, missing, error } = await ask('clients').then(({ json }) => json,
      (failure) => ({ clients: [], missing: [], error: messageOf(failure) }));
    if (signal.aborted) return;
    const allWork = clients.reduce((sum, client) => sum + client.work_per_second, 0);
    setChildren(byId('clients'), clients.map((client) => row(client, allWork)));
    setText(byId('clients-note'), error ?? (missing.length === 0 ? ''
      : `The clients of ${missing.join(', ')} are missing: no answer, or an older version.`));
  });
}
