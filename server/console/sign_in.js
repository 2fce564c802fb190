// Asks for credentials when the server wants them. A token lasts as long as the tab, in its session
// storage. A password stays in memory.
import { ask, authorize, requests } from './api.js';
import { fromText } from './bytes.js';
import { byId, onSubmit, setText } from './dom.js';
import { forgetPermissions, permissions } from './permissions.js';

const TOKEN_ITEM = `anchor token for ${location.pathname}`;
const dialog = byId('sign-in', HTMLDialogElement);
const form = byId('sign-in-form', HTMLFormElement);
let hasCredentials = false;
let needsCredentials = false;

export const isSigningIn = () => needsCredentials;

/** Returns null if the browser's settings block storage. */
function storage() {
  try {
    return sessionStorage;
  } catch {
    return null;
  }
}

/** @param {string} header empty to forget the credentials */
function useCredentials(header) {
  authorize(header);
  hasCredentials = header !== '';
  forgetPermissions();
  setText(byId('sign-out'), 'Sign out');
  byId('sign-out').hidden = !hasCredentials;
  if (!hasCredentials) return storage()?.removeItem(TOKEN_ITEM);
  permissions().then(({ user }) => setText(byId('sign-out'), `Sign out ${user}`), () => {});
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
  await ask('members'); // open to any user, and answered without a quorum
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
