import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, follow, openConsole, press, shows } from './browser.js';
import { startCluster } from './servers.js';

test("leads from a key to its lease, and shows a lock's holder and waiters", async (t) => {
  const [server] = await startCluster(t, 1);
  const { token, lease } = JSON.parse(await server.request('POST', 'lock/%3Cb%3E/job?ttl=1h'));
  const waits = server.request('POST', 'lock/%3Cb%3E/job?ttl=1h&wait=1m');
  const [key] = JSON.parse(await server.request('GET', `lease/${lease}`)).keys;
  await server.put('lock/plain/0123456789abcdef', 'has no lease');
  const page = await openConsole(t, server, `#keys?key=${key}`);
  await shows(page, '#key-lease dd', /^1 \(59 min( \d+ s)? left\)$/);
  await page.click('#key-lease a');
  await shows(page, '#lease-facts dd', /^59 min.*\n1 h\n80000001$/);
  await shows(page, '#lease-keys a', key);
  await shows(page, '#lock-rows tr > *',
    new RegExp(`^<b>/job\nlease 1\n59 min.*\n${token}\nlease 2$`));
  await shows(page, '#lease-rows th', '1\n2');
  await assertAccessible(page);

  await server.request('DELETE', `lease/${lease}`);
  await waits;
  await shows(page, '#lock-rows tr > *', /^<b>\/job\nlease 2\n.*\nnone$/s);
  await page.getByLabel('Id of a lease').fill('77');
  await press(page, 'Show');
  await shows(page, '#lease-state', 'This lease has ended, or never existed.');
});

test("shows the locks of etcd's clients, whose leases have large ids", async (t) => {
  const [server] = await startCluster(t, 1);
  // The later id comes first in the queue.
  for (const id of [0x7000000000000003n, 0x7000000000000001n]) {
    await server.request('POST', 'v3/lease/grant', { ID: String(id), TTL: 3600 });
    const key = btoa(`/jobs/leader/${id.toString(16)}`);
    await server.request('POST', 'v3/kv/put', { key, value: btoa('host'), lease: String(id) });
  }
  const [holder, waiter] = ['13258597302978740227', '13258597302978740225'];
  const page = await openConsole(t, server, '#leases');
  await shows(page, '#lease-rows th', `${waiter}\n${holder}`);
  const lock = new RegExp(`^/jobs/leader\nlease ${holder}\n59 min.*\n2\nlease ${waiter}$`);
  await shows(page, '#lock-rows tr > *', lock);
  // This prefix selects only the waiter's key.
  await page.fill('#locks-prefix', '/jobs/leader/7000000000000001');
  await press(page, 'Search');
  await page.reload();
  await shows(page, '#lock-rows tr > *', lock);
  await follow(page, '2');
  await shows(page, '#key-lease dd', new RegExp(`^${holder} \\(59 min`));
  await press(page, 'Edit');
  await page.fill('#editor-value', 'other');
  await press(page, 'Save');
  await shows(page, '#value', 'other');
  await shows(page, '#key-lease a', holder);
});

test('warns before it breaks a lock, and keeps the lock at an edit of its key', async (t) => {
  const [server] = await startCluster(t, 1);
  const { token, lease } = JSON.parse(await server.request('POST', 'lock/jobs/a?ttl=1h'));
  const [key] = JSON.parse(await server.request('GET', `lease/${lease}`)).keys;
  const page = await openConsole(t, server, '#leases');
  await follow(page, String(token));
  await press(page, 'Edit');
  await page.fill('#editor-value', 'a note');
  await press(page, 'Save');
  await shows(page, '#value', 'a note');
  await press(page, 'Delete');
  await shows(page, '#deletion-warning', /lease 1 holds the lock "jobs\/a".* next client can get/);
  await assertAccessible(page);
  await page.keyboard.press('Enter');
  await shows(page, '#deletion-title', '');
  await assert.rejects(server.request('POST', 'lock/jobs/a?ttl=1h'), /held/);
  await press(page, 'Delete');
  await press(page, 'Break the lock');
  await shows(page, '#no-value', 'This key does not exist.');
  assert.equal(await server.get(key), undefined);
});

test('finds a lease by each form of its id', async (t) => {
  const [server] = await startCluster(t, 1);
  await server.grant('1h');
  await server.request('POST', 'v3/lease/grant', { ID: String(0x694d7a1b2c3d4e5fn), TTL: 3600 });
  const page = await openConsole(t, server, '#leases');
  for (const [typed, etcdId] of [
    ...['1', '0000000080000001', '80000001', '2147483649'].map((id) => [id, '80000001']),
    ...['694d7a1b2c3d4e5f', String(0x694d7a1b2c3d4e5fn)].map((id) => [id, '694d7a1b2c3d4e5f']),
  ]) {
    await page.getByLabel('Id of a lease').fill(typed);
    await press(page, 'Show');
    await shows(page, '#lease-facts dd', RegExp(`\n1 h\n${etcdId}$`));
    await follow(page, 'Close');
    await shows(page, '#lease-title', '');
  }
});

test('finds locks by the names that it shows, and by their keys', async (t) => {
  const [server] = await startCluster(t, 1);
  const names = Array.from({ length: 20 }, (_, number) => `jobs/${10 + number}`);
  for (const name of [...names, 'other']) await server.request('POST', `lock/${name}?ttl=1h`);
  const lease = await server.grant('1h');
  await server.put(`jobs/etcd/${(2 ** 31 + lease).toString(16)}`, '', lease);
  const page = await openConsole(t, server, '#leases');
  for (const [typed, found] of [['other', 'other'], ['lock/jobs/11', 'jobs/11'],
    ['jobs/', names.join('\n')]]) {
    await page.fill('#locks-prefix', typed);
    await press(page, 'Search');
    await shows(page, '#lock-rows th', found);
  }
  await press(page, 'Next locks');
  await shows(page, '#lock-rows th', 'jobs/etcd');
});

test('pages 100,000 leases and many locks, and asks only about those it shows', async (t) => {
  const [server] = await startCluster(t, 1);
  const lease = await server.grant('1h');
  const digits = (/** @type {number} */ number) => String(number).padStart(16, '0');
  // The queue of the first lock is longer than a page of keys, and its holder's key is the last.
  await server.put(`lock/100/${digits(999)}`, '', lease);
  await server.putAll(Array.from({ length: 600 }, (_, at) => `lock/100/${digits(at)}`), lease);
  await server.putAll(Array.from({ length: 24 }, (_, at) => `lock/${101 + at}/${digits(0)}`),
    lease);
  const page = await openConsole(t, server);
  const leases = Array.from({ length: 100_000 }, (_, at) => ({ id: at + 1, ttl_ms: 3_600_000 }));
  let lists = 0;
  await page.route('**/lease', (route) => route.fulfill({ json: { leases } }).then(() => ++lists));
  const asked = new Set();
  page.on('request', (request) => /\/lease\/\d+$/.test(request.url()) && asked.add(request.url()));
  await follow(page, 'Leases');
  await shows(page, '#lease-count', '100,000');
  await shows(page, '#lease-rows tr:first-child .wraps', /and 624 more$/);
  await shows(page, '#lock-rows tr:first-child td', /\n2\nleases 1, .* and 592 more$/);
  await press(page, 'Next locks');
  await shows(page, '#lock-rows th', '120\n121\n122\n123\n124');
  await press(page, 'Next leases');
  await shows(page, '#lease-rows tr:last-child > *', /^40\n-\n1 h\nended/);
  await follow(page, '40');
  await shows(page, '#lease-state', /has ended/);
  await shows(page, '#leases-page', /^page 2 of 5,000, listed \d+ s ago$/);
  assert.deepEqual([lists, asked.size], [1, 40]);
});
