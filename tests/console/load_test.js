import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, openConsole, press, shows } from './browser.js';
import { eventually, startCluster } from './servers.js';

test('leads from a client to the usage of its prefix, which stays text', async (t) => {
  const [server] = await startCluster(t, 1);
  const page = await openConsole(t, server, '#clients');
  await server.put('app/<b>x/deep/1', 'v'.repeat(100_000));
  await shows(page, '#clients a', 'app/<b>x/');
  await assertAccessible(page);
  await page.click('#clients a');
  await shows(page, '#usage a', 'app/<b>x/deep/');
  await page.fill('#usage-prefix', '');
  await press(page, 'Count');
  await shows(page, '#usage a', 'app/');
  await assertAccessible(page);
});

test('shows the stored size beside the plain one once values are compressed', async (t) => {
  const [server] = await startCluster(t, 1);
  const page = await openConsole(t, server, '#usage');
  await shows(page, '#usage th', 'total');
  await shows(page, '#usage-stored', '');
  for (let order = 0; order < 100; ++order) {
    const lines = Array.from({ length: 400 }, (_, line) => ({ article: order * line, sent: true }));
    await server.request('PUT', `kv/orders/${order}`, lines.concat(lines));
  }
  await eventually(async () => assert.match(await server.ctl('compression'), /100 of 100/));
  await press(page, 'Count');
  await shows(page, '#usage-stored', 'Stored');
  await assertAccessible(page);
  await page.evaluate(() => { location.hash = ''; });
  await shows(page, '#facts div', /^stored as[\d.]+ KiB$/m);
});
