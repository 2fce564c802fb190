// Writes counts, durations, keys and links in the same way in all views.
import { escaped } from './bytes.js';
import { element } from './dom.js';
import { grouped } from './format.js';
import { linkTo } from './route.js';

/** @import {Bytes} from './bytes.js' */

/** Returns "1 key" or "2,000 keys". @param {number} count @param {string} noun */
export const counted = (count, noun) => `${grouped(count)} ${noun}${count === 1 ? '' : 's'}`;

/** Returns the two largest units, such as "9 min 58 s". @param {number} ms */
export function duration(ms) {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  const amounts = [seconds / 86_400, seconds / 3600 % 24, seconds / 60 % 60, seconds % 60]
    .map(Math.floor);
  const first = amounts.findIndex((amount) => amount > 0);
  return ['d', 'h', 'min', 's']
    .flatMap((unit, at) => (amounts[at] > 0 && at <= first + 1 ? `${amounts[at]} ${unit}` : []))
    .join(' ') || '0 s';
}

/** Returns a key, or a part of one, that cannot reorder the text around it. @param {Bytes} key */
export const keyElement = (key) => element('bdi', { dir: 'ltr' }, escaped(key));

/** @param {bigint} id */
export const leaseLink = (id) =>
  element('a', { href: linkTo({ view: 'leases', lease: String(id) }) }, String(id));
