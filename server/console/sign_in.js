// Asks for credentials when the server wants them. A token lasts as long as the tab, in its session
// storage. A password stays in memory.
import { ask, authorize, requests } from './api.js';
import { fromText } from './bytes.js';
import { byId, onSubmit, setText } from './dom.js';

const TOKEN_ITEM = `anchor token for ${location.pathname}`;
const dialog = byId('sign-in', HTMLDialogElement);
const form = byId('sign-in-form', HTMLFormElement);
let hasCredentials = false;
let needsCredentials = false;
/** @type {Promise<boolean> | null} */
let restricted = null;

export const isSigningIn = () => needsCredentials;

/** Returns null if the browser's settings block storage. */
function storage() {
  try {
    return sessionStorage;
  } catch {
    return null;
  }
}

/** Returns whether the user may lack the right to write some keys. */
export function isRestricted() {
  restricted ??= ask('auth').then(({ json }) => {
    setText(byId('sign-out'), `Sign out ${json.user ?? ''}`);
    return json.enabled && !json.roles.includes('root');
  }, () => {
    restricted = null;
    return hasCredentials;
  });
  return restricted;
}

/**
 * Returns the keys that the user may read now; null if those are all keys, or are not known.
 * @returns {Promise<{start: string, isPrefix: boolean}[] | null>}
 */
export async function readableKeys() {
  if (!hasCredentials || !(await isRestricted())) return null;
  const { json } = await ask('auth').catch(() => ({ json: {} }));
  if (!json.enabled || !json.read || json.rights.includes('root')) return null;
  return json.read.map((/** @type {Record<string, string>} */ keys) => {
    const start = keys.prefix ?? keys.from ?? '';
    return { start: keys.key_encoding ? atob(start) : fromText(start), isPrefix: 'prefix' in keys };
  });
}

/** @param {string} header empty to forget the credentials */
function useCredentials(header) {
  authorize(header);
  hasCredentials = header !== '';
  restricted = null;
  setText(byId('sign-out'), 'Sign out');
  byId('sign-out').hidden = !hasCredentials;
  if (hasCredentials) isRestricted();
  else storage()?.removeItem(TOKEN_ITEM);
}

async function signIn() {
  const token = byId('token', HTMLInputElement).value.trim();
  const user = byId('user', HTMLInputElement).value.trim();
  const password = byId('password', HTMLInputElement).value;
  if (!token && !user) throw new Error('Enter a token, or a user and a password.');
  const header = token
    ? `Bearer ${fromText(token)}`
    : `Basic ${btoa(fromText(`${user}:${password}`))}`;
  authorize(header);
  await ask('members'); // open to any user and, unlike /auth, answered without a quorum
  if (token) storage()?.setItem(TOKEN_ITEM, token);
  useCredentials(header);
  needsCredentials = false;
  form.reset();
  dialog.close();
}

/** @param {() => void} onChange called when isSigningIn() has changed */
export function setUpSignIn(onChange) {
  const token = storage()?.getItem(TOKEN_ITEM);
  if (token) useCredentials(`Bearer ${fromText(token)}`);
  byId('unencrypted').hidden = isSecureContext;
  onSubmit(form, signIn);
  dialog.onclose = () => (needsCredentials ? dialog.showModal() : onChange());
  requests.addEventListener('unauthenticated', () => {
    if (needsCredentials) return;
    needsCredentials = true;
    const reason = hasCredentials ? 'Your credentials are no longer valid. Sign in again.' : '';
    setText(byId('sign-in-problem'), reason);
    useCredentials('');
    dialog.showModal();
    onChange();
  });
  byId('sign-out').onclick = () => {
    useCredentials('');
    location.reload();
  };
}
