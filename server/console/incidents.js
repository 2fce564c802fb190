// Shows the last hour, day or three days from the members' records.
import { ask } from './api.js';
import { byId, messageOf, setText } from './dom.js';
import { repeat } from './repeat.js';
import { Timeline } from './timeline.js';

const timeline = new Timeline(byId('timeline'));
const choice = byId('period', HTMLFormElement);

/** @param {string} period @param {AbortSignal} signal */
async function load(period, signal) {
  try {
    const { json } = await ask(`record/history?period=${period}`, { timeoutMs: 60_000 });
    if (signal.aborted) return;
    /** @type {{member: string, text: string}[]} */
    const missing = json.missing;
    setText(byId('incidents-note'), missing.map(({ text }) => text).join('; '));
    byId('timeline').hidden = false;
    timeline.show(json);
  } catch (error) {
    if (signal.aborted) return;
    setText(byId('incidents-note'), `Cannot read the records: ${messageOf(error)}.`);
  }
}

/** Keeps the view up to date until `signal` is aborted. @param {AbortSignal} signal */
export function followIncidents(signal) {
  let loading = new AbortController();
  function start() {
    loading.abort();
    const own = loading = new AbortController();
    const period = String(new FormData(choice).get('period'));
    byId('timeline').hidden = true;
    timeline.zoomTo(null);
    setText(byId('incidents-note'), 'Reading the records of all members.');
    // Each request makes all members read the whole period.
    repeat(period === '1h' ? 10_000 : 120_000, own.signal, () => load(period, own.signal));
  }
  signal.onabort = () => loading.abort();
  choice.onchange = start;
  start();
}
