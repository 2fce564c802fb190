// Keeps the view, the prefix and the selected key in the URL's fragment: #keys?prefix=a/&key=a/b
import { fromUrl, toUrl } from './bytes.js';

/** @import {Bytes} from './bytes.js' */
export const VIEWS = /** @type {const} */ (['cluster', 'incidents', 'keys', 'clients', 'usage']);

/** @typedef {{view: typeof VIEWS[number], prefix: Bytes, key: Bytes}} Route */

/** @returns {Route} */
export function currentRoute() {
  /** @param {RegExp} pattern */
  const parameter = (pattern) => fromUrl(pattern.exec(location.hash)?.[1] ?? '');
  return {
    view: VIEWS.find((view) => location.hash.startsWith(`#${view}`)) ?? 'cluster',
    prefix: parameter(/[?&]prefix=([^&]*)/),
    key: parameter(/[?&]key=([^&]*)/),
  };
}

/** Returns the fragment of the current route with some changes. @param {Partial<Route>} changes */
export function linkTo(changes) {
  const { view, prefix, key } = { ...currentRoute(), ...changes };
  const query = [prefix && `prefix=${toUrl(prefix)}`, key && `key=${toUrl(key)}`].filter(Boolean);
  return `#${view}${query.length > 0 ? '?' : ''}${query.join('&')}`;
}
