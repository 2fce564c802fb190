// The dialog that deletes a key, unless it has changed since the user saw it.
import { escaped } from './bytes.js';
import { announce, byId, onSubmit, setText } from './dom.js';
import { isInQueue, nameOf } from './locks.js';
import { folderOf } from './route.js';
import { compareAndSwap } from './store.js';

/** @import {Bytes} from './bytes.js' */
/** @import {Item} from './store.js' */

const dialog = byId('deletion', HTMLDialogElement);
const form = byId('deletion-form');

/**
 * Returns a warning if the key is in a lock's queue. A waiter's key gets it too, since a waiter can
 * become the holder at any time.
 * @param {Item} item
 */
function lockWarning(item) {
  if (!isInQueue(item.key, item.lease)) return '';
  const name = escaped(nameOf({ folder: folderOf(item.key), queue: [item] }));
  return `With this key, lease ${item.lease} holds the lock "${name}", or waits for it. ` +
    'If you delete the key, the next client can get the lock while the holder is still working. ' +
    'Stop the holder instead, if you can.';
}

/** @param {Item} item @param {(key: Bytes) => void} onDeleted */
export function confirmDeletion(item, onDeleted) {
  setText(byId('deletion-key'), escaped(item.key));
  const warning = lockWarning(item);
  setText(byId('deletion-title'), warning ? 'Break this lock?' : 'Delete this key?');
  setText(byId('deletion-warning'), warning);
  setText(byId('deletion-confirm'), warning ? 'Break the lock' : 'Delete key');
  setText(byId('deletion-problem'), '');
  onSubmit(form, async () => {
    const { done } = await compareAndSwap(item.key, item, null);
    if (!done) {
      throw new Error('Not deleted: the key was changed meanwhile. Cancel to see its new value.');
    }
    dialog.close();
    byId('key-name').focus();
    announce(`Deleted ${escaped(item.key)}`);
    onDeleted(item.key);
  });
  dialog.showModal();
}

byId('deletion-cancel').onclick = () => dialog.close();
// A request cannot be taken back, so the dialog stays until it can tell the outcome.
dialog.onclose = () => {
  if (form.ariaBusy === 'true') dialog.showModal();
};
