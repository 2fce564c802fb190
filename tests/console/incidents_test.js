import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { assertAccessible, browser, openConsole, shows } from './browser.js';
import { eventually, scratch, startCluster } from './servers.js';

test('marks a kill in the console and in the page of a report, where text stays text', async (t) => {
  const [server] = await startCluster(t, 1);
  await eventually(async () => assert.match(await server.ctl('events', '--since', '1h'), /lead/));
  await server.kill();
  await server.start();
  await eventually(async () => assert.match(await server.ctl('report'), /killed/));

  const page = await openConsole(t, server, '#incidents');
  await page.getByLabel('Three days').check();
  await shows(page, '.incidents li', /n1 was killed/);
  assert.ok(await page.locator('.marks i').first().isVisible());
  await page.locator('.incidents button').first().click();
  await shows(page, '.members [aria-disabled="false"]', 'Zoom out');
  await assertAccessible(page);

  const name = '</script><img src=x><!--';
  const [file, html] = ['bug.jsonl', 'incidents.html'].map((each) => join(scratch, each));
  await server.ctl('report', '--bug-report', `${file}.gz`);
  writeFileSync(file, String(gunzipSync(readFileSync(`${file}.gz`))).replaceAll('n1', name));
  await server.ctl('report', file, '--html', html);
  const report = await browser.newPage();
  t.after(() => report.close());
  await report.goto(`file://${html}`);
  await shows(report, '.lane h3', name);
  assert.equal(await report.locator('img').count(), 0);
});

test('counts failed requests with the loss of the quorum, also in a report', async (t) => {
  const [n1, n2, n3] = await startCluster(t, 3);
  await eventually(() => n1.ctl('cluster', 'transfer', 'n1'));
  await eventually(async () => assert.match(await n1.ctl('events', '--since', '1h'), /lead/));
  /** Waits until n1's record has an incident of six seconds. @param {RegExp} text */
  const lasts = (text) => eventually(async () => {
    /** @type {{incidents: {from_ms: number, until_ms: number}[]}} */
    const { incidents } = JSON.parse(await n1.request('GET', 'record/history?period=1h'));
    assert.ok(incidents.some((each) =>
      text.test(JSON.stringify(each)) && each.until_ms - each.from_ms > 6000));
  });
  // Requests that fail just after a server's end are blamed on it in any case.
  await n3.kill();
  await lasts(/n3 did not answer/);
  await n2.kill();
  await lasts(/knew no leader/);
  await eventually(async () => {
    await assert.rejects(n1.put('a', ''));
    assert.match(await n1.request('GET', 'record/history?period=1h'), /requests? failed/);
  });

  const html = join(scratch, 'quorum.html');
  await n1.ctl('report', '--allow-partial', '--html', html);
  const report = await browser.newPage();
  t.after(() => report.close());
  await report.goto(`file://${html}`);
  for (const page of [await openConsole(t, n1, '#incidents'), report]) {
    await shows(page, '.incidents li:has-text("failed")', /^.*no leader.*n[23].* did not answer.*$/);
  }
});

test('draws a spike of one second among three days', async (t) => {
  const [server] = await startCluster(t, 1);
  const page = await openConsole(t, server, '#incidents');
  const slowBars = await page.evaluate(async (address) => {
    const { drawLane } = await import(address);
    const [spike, end] = [100_000_000, 259_200_000];
    const rows = [[0, spike, 0, 5, 4000, 0, 0, 0], [spike, spike + 1000, 0, 5, 2e6, 0, 0, 0],
      [spike + 1000, end, 0, 5, 4000, 0, 0, 0]];
    const lane = drawLane({ member: 'n1', rows }, { from_ms: 0, until_ms: end }, 500, null);
    return lane.querySelector('[data-kind="slow"]').getAttribute('d').match(/V0\.\d+/g);
  }, '/console/lanes.js');
  assert.deepEqual(slowBars, ['V0.17']);
});
