// Keeps the view and what it shows in the URL's fragment: #keys?prefix=a/&key=a/b
import { fromUrl, toUrl } from './bytes.js';

/** @import {Bytes} from './bytes.js' */
export const VIEWS =
  /** @type {const} */ (['cluster', 'incidents', 'keys', 'leases', 'clients', 'usage']);

/**
 * @typedef {object} Route
 * @property {typeof VIEWS[number]} view
 * @property {Bytes} prefix
 * @property {Bytes} key the selected key
 * @property {boolean} flat whether all keys with the prefix are listed, without folders
 * @property {string} lease the id of the selected lease, as the user gave it
 * @property {Bytes} locks the prefix that is searched for locks; empty for the default
 */

/** @returns {Route} */
export function currentRoute() {
  /** @param {string} name */
  const parameter = (name) =>
    fromUrl(new RegExp(`[?&]${name}=([^&]*)`).exec(location.hash)?.[1] ?? '');
  return {
    view: VIEWS.find((view) => location.hash.startsWith(`#${view}`)) ?? 'cluster',
    prefix: parameter('prefix'),
    key: parameter('key'),
    flat: parameter('flat') === 'true',
    lease: parameter('lease'),
    locks: parameter('locks'),
  };
}

/** Returns the fragment of the current route with some changes. @param {Partial<Route>} changes */
export function linkTo(changes) {
  const { view, prefix, key, flat, lease, locks } = { ...currentRoute(), ...changes };
  const ofLeases = view === 'leases' && { lease, locks };
  const parameters = { prefix, key, flat: flat ? 'true' : '', ...ofLeases };
  const query = Object.entries(parameters)
    .flatMap(([name, value]) => (value ? `${name}=${toUrl(value)}` : []));
  return `#${view}${query.length > 0 ? '?' : ''}${query.join('&')}`;
}

/** Returns the beginning of a key, up to and including its last slash. @param {Bytes} key */
export const folderOf = (key) => key.slice(0, key.lastIndexOf('/') + 1);

/** Returns the fragment that shows a key in its folder. @param {Bytes} key */
export const linkToKey = (key) => linkTo({ view: 'keys', prefix: folderOf(key), key });
