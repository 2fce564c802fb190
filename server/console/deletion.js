// The dialog that deletes a key, unless it has changed since the user saw it.
import { escaped } from './bytes.js';
import { announce, byId, onSubmit, setText } from './dom.js';
import { compareAndSwap } from './store.js';

/** @import {Bytes} from './bytes.js' */
/** @import {Item} from './store.js' */

const dialog = byId('deletion', HTMLDialogElement);
const form = byId('deletion-form');

/** @param {Item} item @param {(key: Bytes) => void} onDeleted */
export function confirmDeletion(item, onDeleted) {
  setText(byId('deletion-key'), escaped(item.key));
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
