import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, follow, openConsole, press, shows } from './browser.js';
import { eventually, startCluster } from './servers.js';

test('shows one level of folders, with a path, live counts and the back button', async (t) => {
  const [server] = await startCluster(t, 1);
  const odd = Buffer.from('app/<i>\xff +/x', 'latin1');
  for (const key of ['app/', 'app/a', 'app/db/host', 'app/db/port', 'app/z', odd, 'top']) {
    await server.put(key, 'value');
  }
  const page = await openConsole(t, server, '#keys');
  await shows(page, '#key-list a', /^app\/6 keys\ntoprev 8$/);
  await follow(page, 'app/ 6 keys');
  await shows(page, '#key-list bdi', 'app/\n<i>\\xff +/\na\ndb/\nz');
  await server.put('app/db/user', 'value');
  await follow(page, 'db/ 3 keys');
  await shows(page, '#path a', 'Top\napp/\ndb/');
  await page.getByRole('link', { name: 'host' }).click();
  await page.reload();
  await shows(page, '#key-name', 'app/db/host');
  await shows(page, '#key-list [aria-current=true] bdi', 'host');
  await assertAccessible(page);

  await follow(page, 'app/');
  await page.getByRole('link', { name: '<i>' }).click();
  await shows(page, '#key-list bdi', 'x');
  await page.goBack();
  await shows(page, '#key-count', '7');
  await page.getByLabel('Prefix').fill('app/d');
  await shows(page, '#key-list bdi', 'db/');
  await page.getByLabel('Flat list').check();
  await shows(page, '#key-list bdi', 'app/db/host\napp/db/port\napp/db/user');
  await page.goBack();
  await shows(page, '#key-list bdi', 'db/');

  await press(page, 'New key');
  await page.fill('#editor-key', 'other/new');
  await press(page, 'Save');
  await shows(page, '#key-list [aria-current=true] bdi', 'new');
});

test('pages through folders and keys, and returns to the same page', async (t) => {
  const [server] = await startCluster(t, 1);
  const names = Array.from({ length: 60 }, (_, number) => `New York ${100 + number}`);
  await server.putAll(names.flatMap((name) => [name, `${name}/a`, `${name}/b`]));
  const page = await openConsole(t, server, '#keys');
  await shows(page, '#page-number', 'page 1');
  await press(page, 'Next');
  await shows(page, '#page-number', 'page 2 of 2');
  await shows(page, '#key-count', '180');
  await shows(page, '#key-list bdi', names.slice(50).map((name) => `${name}\n${name}/`).join('\n'));
  await follow(page, 'New York 155/ 2 keys');
  await shows(page, '#key-list bdi', 'a\nb');
  await page.goBack();
  await shows(page, '#page-number', 'page 2 of 2');
  await page.getByLabel('Flat list').check();
  await shows(page, '#page-number', 'page 1 of 2');
});

test('counts all keys on a later page, and says when its keys are gone', async (t) => {
  const [server] = await startCluster(t, 1);
  await server.putAll(Array.from({ length: 250 }, (_, number) => `k${100 + number}`));
  const page = await openConsole(t, server, '#keys?flat=true');
  await shows(page, '#page-number', 'page 1 of 3');
  await press(page, 'Next');
  await shows(page, '#page-number', 'page 2 of 3');
  await server.request('DELETE', 'kv/?start=k110&end=k200');
  await shows(page, '#key-count', '160');
  await server.request('DELETE', 'kv/?start=k200&end=l');
  await shows(page, '#key-count', '10');
  await shows(page, '#no-keys', /^The keys of this page were deleted/);
  await press(page, 'Previous');
  await shows(page, '#page-number', 'page 1 of 1');
});

test('scrolls to the value of a tapped key on a phone', async (t) => {
  const [server] = await startCluster(t, 1);
  await server.putAll(Array.from({ length: 30 }, (_, number) => `k${100 + number}`));
  await server.put('a', 'one\n'.repeat(8));
  const page = await openConsole(t, server, '#keys');
  await page.setViewportSize({ width: 390, height: 720 });
  await shows(page, '#health', 'HEALTHY');
  for (let taps = 0; taps < 2; ++taps) {
    await page.evaluate(() => scrollTo(0, 0));
    await page.getByRole('link', { name: 'a rev' }).click();
    await eventually(async () => {
      const { y, height } = (await page.locator('#value').boundingBox()) ?? assert.fail();
      assert.ok(y > 0 && y + height <= 720, `the value is at ${y}`);
    });
  }
});

test("fits a phone, with the selected key's name across its width", async (t) => {
  const [server] = await startCluster(t, 1);
  const key = `lock/${'long-name-'.repeat(8)}/0123456789abcdef`;
  await server.put(key, '', await server.grant('1h'));
  const page = await openConsole(t, server, `#keys?prefix=${key}&key=${key}`);
  await page.setViewportSize({ width: 320, height: 640 });
  const pageWidth = () => page.evaluate(() => document.documentElement.scrollWidth);
  await shows(page, '#edit', 'Edit');
  assert.ok(Number((await page.locator('#key-name').boundingBox())?.width) > 250);
  assert.equal(await pageWidth(), 320);
  await page.click('#key-lease a');
  await shows(page, '#lock-rows th', /long-name/);
  await shows(page, '#lease-rows bdi', key);
  assert.equal(await pageWidth(), 320);
});
