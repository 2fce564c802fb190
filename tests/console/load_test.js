import { test } from 'node:test';
import { assertAccessible, openConsole, press, shows } from './browser.js';
import { startCluster } from './servers.js';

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
