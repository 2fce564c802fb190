// Shows the space that each folder of keys takes. Counting is costly, so it is not repeated.
import { ask } from './api.js';
import { escaped, toUrl, unescaped } from './bytes.js';
import { byId, element, messageOf, onSubmit, setChildren, setText, shareCell } from './dom.js';
import { amount, grouped } from './format.js';
import { ownerText } from './leases.js';
import { permissions } from './permissions.js';
import { currentRoute, linkTo } from './route.js';
import { decoded } from './store.js';

/**
 * @typedef {object} Folder
 * @property {string} prefix @property {string} [prefix_encoding]
 * @property {number} keys @property {number} bytes @property {number} [stored_bytes]
 * @property {number} changes @property {number} history_bytes
 */

/**
 * @typedef {object} Owner
 * @property {string | null} owner @property {number} owner_id @property {number} bytes
 * @property {number} leases @property {number | null} leases_limit @property {number} leased_keys
 * @property {number} sessions @property {number | null} sessions_limit
 */

/** @param {Owner[]} owners */
function showOwners(owners) {
  /** @param {number} used @param {number | null} limit */
  const of = (used, limit) => grouped(used) + (limit === null ? '' : ` of ${grouped(limit)}`);
  const total = owners.reduce((sum, { bytes }) => sum + bytes, 0);
  byId('usage-owners').hidden = owners.length === 0;
  setChildren(byId('owners'), owners.sort((a, b) => b.bytes - a.bytes).map((each) =>
    element('tr', {}, element('th', { scope: 'row' }, ownerText(each)), shareCell(each.bytes, total),
      ...[of(each.leases, each.leases_limit), grouped(each.leased_keys),
        of(each.sessions, each.sessions_limit), amount(each.bytes)]
        .map((text) => element('td', {}, text)))));
}

/** Only users who may monitor get stored sizes. @param {Folder} total */
const showsStored = (total) => (total.stored_bytes ?? total.bytes) !== total.bytes;

/** @param {Folder} folder @param {Folder} total */
function row(folder, total) {
  const prefix = decoded(folder.prefix, folder.prefix_encoding);
  const name = folder === total ? 'total'
    : element('a', { href: linkTo({ prefix, key: '' }) }, escaped(prefix));
  const stored = showsStored(total) ? [amount(folder.stored_bytes ?? 0)] : [];
  return element('tr', {},
    element('th', { scope: 'row' }, name),
    shareCell(folder.bytes + folder.history_bytes, total.bytes + total.history_bytes),
    ...[grouped(folder.keys), amount(folder.bytes), ...stored, grouped(folder.changes),
      amount(folder.history_bytes)].map((text) => element('td', {}, text)));
}

/** @param {AbortSignal} signal */
async function count(signal) {
  const depth = byId('usage-depth', HTMLInputElement).value;
  const target = `usage?prefix=${toUrl(currentRoute().prefix)}&depth=${depth}`;
  setChildren(byId('usage'), []);
  showOwners([]);
  setText(byId('usage-note'), '');
  setText(byId('usage-state'), 'counting');
  try {
    if (!(await permissions()).allowsList(currentRoute().prefix)) {
      throw new Error('Enter a prefix that you may read.');
    }
    /**
     * @type {{revision: number, total: Folder, folders: Folder[], omitted: number,
     *   owners?: Owner[]}}
     */
    const { revision, total, folders, omitted, owners = [] } =
      (await ask(target, { timeoutMs: 30000 })).json;
    if (signal.aborted) return;
    byId('usage-stored').hidden = !showsStored(total);
    setChildren(byId('usage'), [total, ...folders].map((folder) => row(folder, total)));
    showOwners(owners);
    setText(byId('usage-state'), `at revision ${grouped(revision)}${
      omitted > 0 ? `; ${grouped(omitted)} smaller folders are only in the total` : ''}`);
  } catch (error) {
    if (signal.aborted) return;
    setText(byId('usage-state'), '');
    setText(byId('usage-note'), messageOf(error));
  }
}

/** Counts the keys with the route's prefix. @param {AbortSignal} signal */
export function showUsage(signal) {
  const input = byId('usage-prefix', HTMLInputElement);
  input.value = escaped(currentRoute().prefix);
  signal.onabort = () => setChildren(byId('usage'), []);
  onSubmit(byId('usage-form'), async () => {
    const prefix = unescaped(input.value);
    if (prefix === currentRoute().prefix) await count(signal);
    else location.hash = linkTo({ prefix, key: '' });
  });
  count(signal);
}
