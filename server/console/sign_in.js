// Asks for credentials when the server wants them, and forgets everything when the user or the
// cluster changes. A token lasts as long as the tab, in its session storage. A password stays in
// memory.
//
// The page forgets by loading itself again, so that no view can keep data by mistake.
import { ask, authorize, clusterId, endRequests, requests } from './api.js';
import { fromText } from './bytes.js';
import { byId, element, messageOf, onSubmit, setText } from './dom.js';
import { takeDraft } from './editor.js';
import { resumeEditing } from './key_view.js';
import { forgetPermissions } from './permissions.js';
import { showOtherCluster } from './verdict.js';

/**
 * What a page leaves for the one that replaces it.
 * @typedef {{cluster: string, user: string | null, hadCredentials: boolean,
 *   draft: import('./editor.js').Draft | null}} Handover
 */

const TOKEN_ITEM = `anchor token for ${location.pathname}`;
const HANDOVER_ITEM = `anchor handover for ${location.pathname}`;
const dialog = byId('sign-in', HTMLDialogElement);
const form = byId('sign-in-form', HTMLFormElement);
let hasCredentials = false;
let needsCredentials = false;
/** Whose data the page shows: empty without access control, null at first. @type {string | null} */
let user = null;
/** @type {Handover | null} */
let handover = null;

export const isSigningIn = () => needsCredentials;

/** @param {string} name @param {object} value */
function store(name, value) {
  try {
    sessionStorage.setItem(name, JSON.stringify(value));
  } catch {
    // The browser's settings block storage.
  }
}

/** Removes an item from the storage, and returns it or null. @param {string} name */
function take(name) {
  try {
    const text = sessionStorage.getItem(name);
    sessionStorage.removeItem(name);
    return JSON.parse(text ?? 'null');
  } catch {
    return null;
  }
}

/** @param {{token: string} | {user: string, password: string}} credentials */
const headerOf = (credentials) => ('token' in credentials
  ? `Bearer ${fromText(credentials.token)}`
  : `Basic ${btoa(fromText(`${credentials.user}:${credentials.password}`))}`);

/** @param {Parameters<typeof headerOf>[0]} credentials */
function useCredentials(credentials) {
  authorize(headerOf(credentials));
  hasCredentials = true;
  byId('sign-out').hidden = false;
  if ('token' in credentials) store(TOKEN_ITEM, { ...credentials, cluster: clusterId() });
}

/** Uses the token of an earlier page in this tab, unless it is for another cluster. */
function restoreToken() {
  const stored = take(TOKEN_ITEM);
  if (stored?.cluster === clusterId()) useCredentials({ token: stored.token });
}

/** Ends all requests, forgets the credentials, and empties the page. Returns the unsaved text. */
function forgetAll() {
  const draft = takeDraft();
  authorize('');
  take(TOKEN_ITEM);
  endRequests();
  document.body.replaceWith(element('body'));
  return draft;
}

function startOver() {
  const draft = forgetAll();
  store(HANDOVER_ITEM, { cluster: clusterId(), user, hadCredentials: hasCredentials, draft });
  location.reload();
}

/** Notes whom the server takes the user for. @param {string} name */
function noteUser(name) {
  if (user !== null && user !== name) return startOver();
  user = name;
  setText(byId('sign-out'), `Sign out ${name}`);
  // Only its author gets unsaved text back. Text that was typed without access control has none.
  const isAuthor = handover?.user === name || handover?.user === '';
  if (isAuthor && handover?.cluster === clusterId() && handover.draft) {
    resumeEditing(handover.draft);
  }
  handover = null;
}

/** Tries the password and the token, since either may be left over from an earlier attempt. */
async function signIn() {
  const token = byId('token', HTMLInputElement).value.trim();
  const name = byId('user', HTMLInputElement).value.trim();
  const password = byId('password', HTMLInputElement).value;
  if (!token && !name) throw new Error('Enter a token, or a user and a password.');
  const problems = new Set();
  for (const credentials of [name && { user: name, password }, token && { token }]) {
    if (!credentials) continue;
    try {
      authorize(headerOf(credentials));
      await ask('members'); // open to any user, and answered without a quorum
    } catch (error) {
      authorize('');
      problems.add(messageOf(error));
      continue;
    }
    useCredentials(credentials);
    forgetPermissions();
    needsCredentials = false;
    form.reset();
    return dialog.close();
  }
  throw new Error([...problems].join('; '));
}

/** @param {() => void} onChange called when isSigningIn() has changed */
export function setUpSignIn(onChange) {
  handover = take(HANDOVER_ITEM);
  byId('unencrypted').hidden = isSecureContext;
  onSubmit(form, signIn);
  dialog.onclose = () => (needsCredentials ? dialog.showModal() : onChange());
  /** @param {Event} event @returns {string} */
  const detailOf = (event) => /** @type {CustomEvent} */ (event).detail;
  requests.addEventListener('identified', restoreToken);
  requests.addEventListener('user', (event) => noteUser(detailOf(event)));
  requests.addEventListener('other-cluster', (event) => {
    forgetAll();
    showOtherCluster(clusterId(), detailOf(event));
  });
  requests.addEventListener('unauthenticated', () => {
    if (needsCredentials || !dialog.isConnected) return;
    if (hasCredentials || user !== null) return startOver();
    needsCredentials = true;
    take(TOKEN_ITEM);
    setText(byId('sign-in-problem'),
      handover?.hadCredentials ? 'Your credentials are no longer valid. Sign in again.' : '');
    dialog.showModal();
    onChange();
  });
  byId('sign-out').onclick = () => {
    forgetAll();
    location.reload();
  };
}
