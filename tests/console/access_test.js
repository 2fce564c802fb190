import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, follow, openConsole, press, shows } from './browser.js';
import { openTunnel, startCluster } from './servers.js';

const PASSWORD = 'pass:wörd';

/** @param {import('node:test').TestContext} t */
async function startGuardedServer(t) {
  const [server] = await startCluster(t, 1);
  for (const key of ['app/stock', 'config/url', 'secret']) await server.put(key, 'old');
  server.token = await server.ctl('user', 'add', 'root', '--role', 'root');
  await server.ctl('role', 'set', 'app', '--read', 'app/', '--write', 'app/', '--read', 'config/');
  await server.request('POST', 'auth/users/shop', { roles: ['app'], password: PASSWORD });
  await server.ctl('auth', 'enable', '--insecure-peers');
  return server;
}

/** @param {import('playwright-core').Page} page @param {Record<string, string>} fields */
async function signIn(page, fields) {
  for (const [label, text] of Object.entries(fields)) await page.getByLabel(label).fill(text);
  await press(page, 'Sign in');
}

test("signs in with a token, without the browser's password dialog, and signs out", async (t) => {
  const server = await startGuardedServer(t);
  const page = await openConsole(t, server);
  // The server's bare address leads to the console, also without credentials.
  await page.goto(`http://${server.address}/`);
  // Chromium's own dialog would hold the first request, and this form would never appear.
  await shows(page, '#sign-in-title', /Sign in/);
  await signIn(page, { Token: 'wrong' });
  await shows(page, '#sign-in-problem', /token/);
  await assertAccessible(page);

  await signIn(page, { Token: server.token });
  await shows(page, '#nodes th', 'n1');
  await page.reload();
  await shows(page, '#nodes th', 'n1');
  assert.equal(page.url(), `http://${server.address}/console`);
  await Promise.all([page.waitForEvent('load'), press(page, 'Sign out root')]);
  await shows(page, '#sign-in-title', /Sign in/);
  assert.equal(await page.evaluate(() => sessionStorage.length), 0);
});

test('offers what the rights allow, and keeps typed text across a sign-in', async (t) => {
  const server = await startGuardedServer(t);
  const page = await openConsole(t, server);
  await signIn(page, { User: 'shop', Password: PASSWORD });
  await shows(page, '#verdict', /lacks the monitor permission/);
  await shows(page, '#key-list bdi', 'app/\nconfig/');
  await shows(page, '#key-count', '2');
  await page.getByLabel('Prefix').fill('sec');
  await shows(page, '#list-note', /^Enter a prefix that you may read: app\/ config\/$/);
  await page.getByLabel('Flat list').check();
  await follow(page, 'Top');
  await shows(page, '#path [aria-current=true]', 'Top');
  await shows(page, '#list-note', /^Enter a prefix that you may read/);
  assert.equal(await page.evaluate(() => sessionStorage.length), 0);

  await page.getByRole('link', { name: 'config/', exact: true }).click();
  await page.getByRole('link', { name: 'config/url' }).click();
  await shows(page, '#read-only', 'read-only');
  assert.equal(await page.getByRole('button', { name: /Edit|Delete/ }).count(), 0);
  await server.put('config/url', 'newer');
  await press(page, 'History');
  await page.selectOption('#history-versions', { index: 1 });
  assert(await page.isHidden('#history-restore'));
  await press(page, 'Close');
  assert.doesNotMatch(await server.ctl('events'), /refused/);

  await page.getByLabel('Prefix').fill('app/');
  await page.getByRole('link', { name: 'app/stock' }).click();
  await press(page, 'Edit');
  await page.fill('#editor-value', 'new');
  await server.request('PUT', 'auth/users/shop', { password: 'changed' });
  await shows(page, '#sign-in-problem', /no longer valid/);
  await signIn(page, { User: 'shop', Password: 'changed' });
  await press(page, 'Save');
  await shows(page, '#value', 'new');
  assert.equal((await server.get('app/stock'))?.version, 2);
});

test('signs in with a password beside a wrong token, and the other way round', async (t) => {
  const server = await startGuardedServer(t);
  const page = await openConsole(t, server);
  await signIn(page, { Token: 'wrong', User: 'shop', Password: PASSWORD });
  await shows(page, '#sign-out', 'Sign out shop');
  assert.equal(await page.evaluate(() => sessionStorage.length), 0);
  await Promise.all([page.waitForEvent('load'), press(page, 'Sign out shop')]);
  await signIn(page, { Token: server.token, User: 'shop', Password: 'wrong' });
  await shows(page, '#sign-out', 'Sign out root');
});

/** Returns all that the page holds, visible or not. @param {import('playwright-core').Page} page */
const contentOf = (page) => page.evaluate(() => [document.documentElement.outerHTML,
  ...[...document.querySelectorAll('input'), ...document.querySelectorAll('textarea')]
    .map(({ value }) => value), ...Object.values(sessionStorage)].join('\n'));

test('leaves neither a history nor typed text to the next user', async (t) => {
  const server = await startGuardedServer(t);
  await server.put('secret', 'swordfish');
  const page = await openConsole(t, server, '#keys?key=secret');
  for (const button of ['History', 'Edit']) {
    const token = await server.ctl('user', 'add', 'admin', '--role', 'root');
    await signIn(page, { Token: token });
    await shows(page, '#value', 'swordfish');
    await press(page, button);
    if (button === 'Edit') await page.keyboard.type(' and more');
    else await shows(page, '#history-diff', /swordfish/);
    await server.request('DELETE', 'auth/users/admin');
    await shows(page, '#sign-in-problem', /no longer valid/);
    assert.doesNotMatch(await contentOf(page), /swordfish|HEALTHY/);
    await signIn(page, { User: 'shop', Password: PASSWORD });
    await shows(page, '#value-note', /you may not read this key/);
    assert.equal(await page.locator('dialog[open]').count(), 0);
    assert.doesNotMatch(await contentOf(page), /swordfish|HEALTHY/);
    await Promise.all([page.waitForEvent('load'), press(page, 'Sign out shop')]);
  }
});

test('forgets what it has shown when access control is switched on', async (t) => {
  const [server] = await startCluster(t, 1);
  await server.put('secret', 'swordfish');
  const page = await openConsole(t, server, '#keys?key=secret');
  await shows(page, '#value', 'swordfish');
  server.token = await server.ctl('user', 'add', 'root', '--role', 'root');
  await server.ctl('auth', 'enable', '--insecure-peers');
  await shows(page, '#sign-in-title', /Sign in/);
  assert.doesNotMatch(await contentOf(page), /swordfish/);
});

/** @param {import('./servers.js').Server} server @returns {Promise<string>} */
const clusterIdOf = async (server) => JSON.parse(await server.request('GET', 'status')).cluster_id;

test('stops and forgets everything when another cluster takes over its address', async (t) => {
  const server = await startGuardedServer(t);
  const [other] = await startCluster(t, 1);
  for (const each of [server, other]) await each.put('app/stock', 'swordfish');
  const tunnel = await openTunnel(t, server);
  const page = await openConsole(t, tunnel, '#keys?key=app/stock');
  await signIn(page, { Token: server.token });
  await press(page, 'Edit');
  await page.keyboard.type('!');
  // The write is the first request that reaches the other cluster.
  await page.route(/\/(auth|cluster|kv\/|watch)\?/, (route) => route.abort());
  tunnel.leadTo(other);
  await press(page, 'Save');
  const ids = `${await clusterIdOf(server)}.*${await clusterIdOf(other)}`;
  await shows(page, '[role=alert]', RegExp(`${ids}.*reload`));
  assert.equal((await other.get('app/stock'))?.version, 1);
  assert.doesNotMatch(await contentOf(page), RegExp(`swordfish|${server.token}`));
  await assertAccessible(page);

  await page.unrouteAll();
  await press(page, 'Reload');
  await shows(page, '#cluster-id', (await clusterIdOf(other)).slice(0, 8));
});

test('sends a stored token to no other cluster after a reload', async (t) => {
  const server = await startGuardedServer(t);
  const other = await startGuardedServer(t);
  const tunnel = await openTunnel(t, server);
  const page = await openConsole(t, tunnel);
  await signIn(page, { Token: server.token });
  await shows(page, '#nodes th', 'n1');
  await page.goto(`http://${tunnel.address}/livez`);
  tunnel.leadTo(other);
  /** @type {string[]} */
  const sent = [];
  page.on('request', (request) => sent.push(request.headers().authorization ?? ''));
  await page.goto(`http://${tunnel.address}/console`);
  await shows(page, '#sign-in-title', /Sign in/);
  assert.equal(sent.join(''), '');
  assert.equal(await page.evaluate(() => sessionStorage.length), 0);
});

test("shows a user's own leases and readable locks, and asks for no others", async (t) => {
  const server = await startGuardedServer(t);
  await server.ctl('role', 'set', 'jobs', '--read', 'lock/jobs/', '--write', 'lock/jobs/',
    '--read', 'lock/part/0', '--read', 'app/');
  const token = await server.ctl('user', 'add', 'worker', '--role', 'jobs');
  const foreign = await server.grant('1h');
  for (const key of ['app/stock', 'lock/jobs/a/', 'lock/part/', 'lock/secret/']) {
    await server.put(key.replace(/\/$/, '/0123456789abcdef'), '', foreign);
  }
  const rootToken = server.token;
  server.token = token;
  const { lease } = JSON.parse(await server.request('POST', 'lock/jobs/b?ttl=1h'));
  server.token = rootToken;

  const page = await openConsole(t, server, '#keys?key=app/stock');
  await signIn(page, { Token: token });
  await shows(page, '#key-lease dd', `${foreign} (not yours)`);
  await page.click('#key-lease a');
  await shows(page, '#lease-state', /not among yours/);
  await shows(page, '#lease-rows th', String(lease));
  await page.getByLabel('Id of a lease').fill((2 ** 31 + lease).toString(16));
  await press(page, 'Show');
  await shows(page, '#lease-title', `Lease ${lease}`);
  await shows(page, '#locks-note', /only some/);
  await shows(page, '#lock-rows tr',
    /^jobs\/alease 1not yours.*\njobs\/blease 2 of worker59 min.*\npartThe holder is unk.*$/);
  assert.doesNotMatch(await server.ctl('events'), /refused/);
});

test('shows an operator the owners of all leases, also after their removal', async (t) => {
  const server = await startGuardedServer(t);
  await server.ctl('role', 'set', 'ops', '--operate', '--read', 'app/');
  const token = await server.ctl('user', 'add', 'ops', '--role', 'ops');
  await server.ctl('quota', 'set', '--user', 'shop', '--leases', '5');
  const rootToken = server.token;
  for (const name of ['job', 'gone']) {
    server.token = await server.ctl('user', 'add', name);
    await server.grant('1h');
    server.token = rootToken;
  }
  await server.ctl('user', 'remove', 'gone');

  const page = await openConsole(t, server, '#leases');
  await signIn(page, { Token: token });
  await shows(page, '#lease-rows [data-label=owner]', /^job\nremoved user with the id \d+$/);
  await page.goto(`http://${server.address}/console#usage?prefix=app/`);
  await shows(page, '#owners tr', /^job50%1.*\nremoved user.*\nshop0%0 of 5.*$/);
  await assertAccessible(page);
  assert.doesNotMatch(await server.ctl('events'), /refused/);
});
