import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  assertAccessible, openConsole, openVersion, press, pressAndAnswer, shows,
} from './browser.js';
import { startCluster } from './servers.js';

const PUT_BACK = 'Put this value back';

test('shows the history of a deleted key, and puts a value back safely', async (t) => {
  const [server] = await startCluster(t, 1);
  await server.put('a', 'host: one\nport: 1\n<b>end</b>');
  await server.put('a', 'host: one\nport: 2\n<b>end</b>');
  await server.request('DELETE', 'kv/a');
  const page = await openConsole(t, server, '#keys?key=a');
  await press(page, 'History');
  await shows(page, '#history-versions', /4: deleted \(present\).*3: changed.*2: created/s);
  assert(await page.isHidden('#history-restore'));
  await page.selectOption('#history-versions', { index: 1 });
  await shows(page, '#history-diff del', /^- port: 1\s*$/);
  await shows(page, '#history-diff', /\+ port: 2\s+<b>end<\/b>/);
  await assertAccessible(page);
  await server.put('a', 'theirs');
  await press(page, PUT_BACK);
  await shows(page, '#history-problem', /changed meanwhile/);
  assert.equal((await server.get('a'))?.value, 'theirs');
  await page.selectOption('#history-versions', { index: 2 });
  await pressAndAnswer(page, PUT_BACK, 'accept');
  await shows(page, '#value', /port: 2/);
});

test('overwrites a value from the history only after a question, never at Enter', async (t) => {
  const [server] = await startCluster(t, 1);
  const old = '\ufeffone\r\ntwo\r\n';
  await server.put('a', old);
  await server.put('a', 'live');
  const page = await openConsole(t, server, '#keys?key=a');
  let questions = 0;
  page.on('dialog', () => ++questions);
  await press(page, 'History');
  await shows(page, '#history-versions', /2: created/);
  await page.keyboard.press('ArrowDown');
  await shows(page, '#history-restore', PUT_BACK);
  await page.keyboard.press('Enter');
  await page.getByLabel('Whole value').press('Enter');
  assert.equal(questions, 0);
  assert.match(await pressAndAnswer(page, PUT_BACK, 'dismiss'), /\(rev 3\) with that of rev 2/);
  assert.equal((await server.get('a'))?.value, 'live');
  await pressAndAnswer(page, PUT_BACK, 'accept');
  await shows(page, '#value', 'one\ntwo\n');
  const item = await server.get('a');
  assert.deepEqual([item?.value, item?.version], [old, 3]);
});

test("keeps a key's lease or TTL when it puts a value back", async (t) => {
  const [server] = await startCluster(t, 1);
  for (const key of ['own', 'shared']) await server.put(key, 'permanent');
  await server.request('PUT', 'kv/own?ttl=10m', { expires: true });
  await server.put('shared', 'leased', await server.grant('1h'));
  for (const key of ['own', 'shared']) {
    const lease = (await server.get(key))?.lease;
    const page = await openConsole(t, server, `#keys?key=${key}`);
    await openVersion(page, 1);
    assert.match(await pressAndAnswer(page, PUT_BACK, 'accept'), RegExp(`keeps lease ${lease}`));
    await shows(page, '#value', 'permanent');
    assert.equal((await server.get(key))?.lease, lease);
    await server.request('DELETE', `lease/${lease}`);
    await shows(page, '#no-value', 'This key does not exist.');
  }
});

test('closes the history while it loads, and ignores the late answer', async (t) => {
  const [server] = await startCluster(t, 1);
  await server.put('a', 'of a');
  await server.put('b', 'of b');
  const page = await openConsole(t, server, '#keys?key=a');
  const history = /watch\?key=a&to=/;
  await page.route(history, () => {}); // never answers
  for (const close of [() => press(page, 'Close'), () => page.keyboard.press('Escape')]) {
    await Promise.all([page.waitForRequest(history), press(page, 'History')]);
    await shows(page, '#history-reach', 'Reading the history…');
    const cancelled = page.waitForEvent('requestfailed', (request) => history.test(request.url()));
    await close();
    await cancelled;
    await shows(page, '#history-title', '');
  }
  await page.getByRole('link', { name: 'b rev' }).click();
  await shows(page, '#value', 'of b');
  await press(page, 'History');
  await shows(page, '#history-diff', /of b/);
  assert.equal(await page.textContent('#history-problem'), '');
});

test('shows an old version whole', async (t) => {
  const [server] = await startCluster(t, 1);
  const lines = Array.from({ length: 2500 }, (_, number) => `line ${number}`).join('\n');
  const old = `${'x'.repeat(5000)}\n${lines}`;
  for (const value of [`${old}?`, old, 'live']) await server.put('a', value);
  const page = await openConsole(t, server, '#keys?key=a');
  await openVersion(page, 1);
  await shows(page, '#history-diff', /unchanged lines/);
  await page.getByLabel('Whole value').check();
  await shows(page, '#history-diff', old);
  await assertAccessible(page);
});

test('puts a large value back with its condition and the lease, and edits it', async (t) => {
  const [server] = await startCluster(t, 1);
  const key = 'a/../large ?';
  const path = `kv/${encodeURIComponent(key)}?large=true`;
  await server.request('PUT', path, ['é', ...Array(1200).fill('x'.repeat(1000))]);
  const large = (await server.get(key))?.value;
  const lease = await server.grant('1h');
  await server.put(key, 'small', lease);
  const page = await openConsole(t, server, `#keys?key=${encodeURIComponent(key)}`);
  await openVersion(page, 1);
  await server.put(key, 'theirs', lease);
  await pressAndAnswer(page, PUT_BACK, 'accept');
  await shows(page, '#history-problem', /changed meanwhile/);
  assert.equal((await server.get(key))?.value, 'theirs');
  await page.selectOption('#history-versions', { index: 2 });
  await pressAndAnswer(page, PUT_BACK, 'accept');
  await shows(page, '#value-size', '1.1 MiB');
  assert.ok((await server.get(key))?.value === large);

  await press(page, 'Edit');
  await page.keyboard.press('Control+End');
  await page.keyboard.type(' ');
  await press(page, 'Save');
  await shows(page, '#editor-title', '');
  const item = await server.get(key);
  assert.ok(item?.value === `${large} `);
  assert.equal(item.lease, lease);
});
