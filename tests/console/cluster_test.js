import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, duplicate, openConsole, press, shows } from './browser.js';
import { eventually, planCluster, startCluster } from './servers.js';

/** @import {Page} from 'playwright-core' */
/** @import {Server} from './servers.js' */

/** @param {Page} page @param {Server} server @param {RegExp} expected */
async function agreesWithAnchorctl(page, server, expected) {
  await shows(page, '#verdict', expected);
  await eventually(async () => {
    const output = await server.ctl('cluster', 'health').catch((error) => error.stdout);
    const [verdict] = output.split('\n');
    assert.match(verdict, expected);
    assert.equal(await page.textContent('#verdict'), verdict);
    assert.equal(await page.textContent('#next-step'), /^next: (.*)/im.exec(output)?.[1] ?? '');
  });
}

test('follows a leader change and failures with the verdicts of anchorctl', async (t) => {
  const [n1, n2, n3] = await startCluster(t, 3);
  await eventually(() => n1.ctl('cluster', 'transfer', 'n3'));
  await n1.put('greeting', 'hello');
  const page = await openConsole(t, n1);
  await agreesWithAnchorctl(page, n1, /^HEALTHY: n3 leads/);

  await eventually(() => n1.ctl('cluster', 'transfer', 'n2'));
  await shows(page, '#nodes tr:has-text("LEADER") th', 'n2');
  await shows(page, '#replication b', 'n1\nn3');
  await page.getByLabel('Filter events').fill('ELECTED n2');
  await shows(page, '#events li', /^[\d:]+INFOn2elected leader.*(\n.*elected.*)*$/);

  await n3.kill();
  await agreesWithAnchorctl(page, n1, /^DEGRADED: n3 does not answer/);
  await shows(page, '#announcement', /n3 does not answer.*Next: start n3/);
  await shows(page, '#nodes tr:has-text("DOWN") th', 'n3');
  await eventually(async () => {
    await n1.put('load', '');
    const charts = await page.locator('.chart svg').evaluateAll((all) =>
      all.map((svg) => `${svg.ariaLabel} ${svg.querySelector('.series path')?.getAttribute('d')}`));
    assert.match(charts.join('\n'), /write [1-9].*L.*\n.*p99 [1-9].*L.*\n.*n3 [1-9].*L/);
  });

  await n2.kill();
  await assertAccessible(page);
  await agreesWithAnchorctl(page, n1, /^NO QUORUM/);
  await page.setViewportSize({ width: 320, height: 640 });
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 320);
  await page.getByRole('link', { name: 'Keys' }).click();
  await page.getByRole('link', { name: 'greeting' }).click();
  await shows(page, '#value', 'hello');
  await shows(page, '#value-note', /^Stale read/);
  await shows(page, '#list-note', /^Stale read/);
});

test('marks its data as old while its server is down, and resumes', async (t) => {
  const [server] = await startCluster(t, 1);
  await server.put('a', 'before');
  const keys = await openConsole(t, server, '#keys?key=a');
  const page = await duplicate(keys);
  await page.getByRole('link', { name: 'Cluster' }).click();
  await page.getByLabel('Filter events').fill('started version=');
  await shows(page, '#events b', 'n1');
  await shows(keys, '#value', 'before');

  await server.kill();
  await shows(page, '#verdict', /^UNREACHABLE: .* does not answer/);
  await shows(page, '#old', /^Old data/);
  await shows(keys, '#value-note', /^Old data/);

  const resumed = keys.waitForResponse(/watch\?key=a&from=/);
  await server.start();
  await resumed;
  await server.put('a', 'after');
  await shows(keys, '#value', 'after');
  await shows(keys, '#liveness', 'live');
  await shows(page, '#events b', 'n1\nn1');
  assert.ok(await page.isHidden('#old'));
});

test('keeps the selection and announces nothing at a refresh, and pauses', async (t) => {
  const [server] = await startCluster(t, 1);
  const page = await openConsole(t, server);
  await shows(page, '#announcement', /leads/);
  await page.locator('#announcement').evaluate((region) => region.replaceChildren());
  await page.locator('#nodes th').selectText();
  await server.put('a', '');
  await shows(page, '#facts div', /^keys1$/m);
  assert.equal(await page.evaluate(() => String(getSelection())), 'n1');
  assert.doesNotMatch(await page.innerText('#announcement'), /leads/);

  await press(page, 'Pause');
  const summary = await page.textContent('#summary');
  await server.put('b', '');
  await eventually(async () => assert.notEqual(await page.textContent('#summary'), summary));
  await shows(page, '#facts div', /^keys1$/m);
  await press(page, 'Resume');
  await shows(page, '#facts div', /^keys2$/m);
});

test('says so while its server is in no cluster', async (t) => {
  const [server] = await planCluster(3);
  t.after(() => server.kill());
  await server.start();
  await shows(await openConsole(t, server), '#verdict', /^NOT READY: .*cluster/);
});
