import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, duplicate, openConsole, press, shows } from './browser.js';
import { eventually, openCluster, startCluster } from './servers.js';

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
  await shows(page, '#events li', /^[\d-]+ [\d:]+INFOn2elected leader.*(\n.*elected.*)*$/);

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
  await press(page, 'History');
  await shows(page, '#history-problem', /^Cannot read the history: no leader/);
  await press(page, 'Close');
  await page.getByRole('link', { name: 'Leases' }).click();
  await shows(page, '#locks-note', /^Stale read/);
  await shows(page, '#leases-note', /^Cannot list the leases/);
});

test('advises to resume a frozen server, and to start a dead one', async (t) => {
  const [n1, n2, n3] = await startCluster(t, 3);
  await eventually(() => n1.ctl('cluster', 'transfer', 'n1'));
  const page = await openConsole(t, n2);
  await shows(page, '#verdict', /^HEALTHY/);
  await n1.freeze();
  try {
    await shows(page, '#next-step', /^n1 is frozen or cut off: resume or restart it/);
    await n3.kill();
    await shows(page, '#next-step', /^start n3 with its data directory; n1 is frozen .*any data$/);
  } finally {
    await n1.kill();
  }
  await shows(page, '#next-step', /^start n1 and n3 with their data directories; do not/);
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
  await shows(page, '#announcement', /^HEALTHY: n1 leads/);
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

test('names columns and states in words', async (t) => {
  const [n1] = await startCluster(t, 3);
  const page = await openConsole(t, n1);
  await shows(page, '#columns th', ['Node', 'Role', 'Term', 'Committed', 'Applied',
    'Entries behind', 'Last contact', 'Disk sync', 'Version', 'Requests/s'].join('\n'));
  await shows(page, '#replication span', 'replicating\nreplicating');
});

test('shows a warning before any number of snapshots, and their sizes with units', async (t) => {
  const [n1, n2, n3] = await startCluster(t, 3);
  await eventually(() => n1.ctl('cluster', 'transfer', 'n1'));
  const report = async () => JSON.parse(await n1.request('GET', 'cluster'));
  /** @param {{message: string}[]} events */
  const tellKill = (events) => events.some(({ message }) => /last run was killed/.test(message));
  await n3.kill();
  await n3.start();
  await eventually(async () => assert.ok(tellKill((await report()).warnings)));
  while (tellKill((await report()).events)) {
    for (let count = 0; count < 10; ++count) {
      await n1.put('a', 'x'.repeat(4000));
      await Promise.all([n1, n2, n3].map((each) =>
        eventually(() => each.request('POST', 'snapshot'))));
    }
  }

  const page = await openConsole(t, n1);
  await shows(page, '#events .level', /^(WARN\n)+INFO(\nINFO)*$/);
  await shows(page, '#events p', /the last run was killed/);
  await shows(page, '#events p', /taken a snapshot at index \d+ of [\d.]+ KiB/);
  await page.getByLabel('Warnings first').uncheck();
  await shows(page, '#events .level', /INFO\nWARN/);
});

test('leaves warnings in order of time after an hour, and adds units to fields', async (t) => {
  const [server] = await startCluster(t, 1);
  const page = await openConsole(t, server);
  const events = [['10:30', 'warn', 'old'], ['11:30', 'error', 'recent'], ['11:45', 'info', '<b>']]
    .map(([time, level, message], index) => ({
      serial: index + 1, time: `2100-01-01T${time}:00.000Z`, level, node: 'future', message,
      fields: 'free_bytes=3221225472',
    }));
  const report = JSON.parse(await server.request('GET', 'cluster'));
  await page.route(/\/cluster\?/, (route) =>
    route.fulfill({ json: { ...report, time: '2100-01-01T12:00:00.000Z', events } }));
  await page.getByLabel('Filter events').fill('future GiB');
  await shows(page, '#events p', 'recent free=3 GiB\n<b> free=3 GiB\nold free=3 GiB');
});

test('says so while its server is in no cluster', async (t) => {
  const { servers: [server], close } = await openCluster(3);
  t.after(close);
  await server.start();
  await shows(await openConsole(t, server), '#verdict', /^NOT READY: .*cluster/);
});
