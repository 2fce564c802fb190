import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  assertAccessible, duplicate, openConsole, press, pressAndAnswer, shows,
} from './browser.js';
import { eventually, startCluster } from './servers.js';

/** @import {Page} from 'playwright-core' */

/** @param {Page} page @param {string | Buffer} key */
async function select(page, key) {
  const encoded = Buffer.from(key).toString('hex').replace(/../g, '%$&');
  await page.evaluate((fragment) => new Promise((resolve) => {
    addEventListener('hashchange', () => resolve(null));
    location.hash = fragment;
  }), `#keys?flat=true&key=${encoded}`);
}

/** @param {Page} page @param {string} text */
async function edit(page, text) {
  await press(page, 'Edit');
  await page.fill('#editor-value', text);
}

/** @param {Page} page */
async function save(page, button = 'Save') {
  await press(page, button);
  await shows(page, '#editor-title', '');
}

test('shows an edit in a second window through a watch', async (t) => {
  const [server] = await startCluster(t, 1);
  await server.put('colour', 'red');
  const page = await openConsole(t, server, '#keys');
  await page.getByRole('link', { name: 'colour' }).click();
  await shows(page, '#value', 'red');
  const second = await duplicate(page);
  await shows(second, '#value', 'red');
  await second.route(/\/kv\//, (route) => route.abort()); // leaves only the watch
  await edit(page, 'green\u2028é');
  await save(page);
  await shows(second, '#value', 'green\u2028é');
  await assertAccessible(page);
  await press(page, 'Delete');
  await press(page, 'Delete key');
  await shows(second, '#no-value', 'This key does not exist.');
});

test('loses neither a concurrent change nor the typed text in a conflict', async (t) => {
  const [server] = await startCluster(t, 1);
  await server.put('a', 'first');
  const page = await openConsole(t, server, '#keys?key=a');
  await edit(page, 'mine');
  await server.put('a', 'theirs');
  await shows(page, '#value', 'theirs');
  await press(page, 'Save');
  await shows(page, '#editor-theirs', 'theirs');
  await assertAccessible(page);
  await server.put('a', 'theirs again');
  await press(page, 'Overwrite');
  await shows(page, '#editor-theirs', 'theirs again');
  const declined = page.waitForEvent('dialog').then((question) => question.dismiss());
  await page.keyboard.press('Escape');
  await declined;
  await save(page, 'Overwrite');
  await shows(page, '#value', 'mine');

  await press(page, 'Delete');
  await server.put('a', 'still needed');
  await press(page, 'Delete key');
  await shows(page, '#deletion-problem', /^Not deleted/);
  await press(page, 'Cancel');
  await press(page, 'New key');
  await page.fill('#editor-key', 'a');
  await press(page, 'Save');
  await shows(page, '#editor-problem', /already exists/);
  assert.equal((await server.get('a'))?.value, 'still needed');
});

test('reports an unknown outcome, and applies a repeated save once', async (t) => {
  const [server] = await startCluster(t, 1);
  await server.put('a', 'first');
  const page = await openConsole(t, server, '#keys?key=a');
  await page.route('**/txn', async (route) => {
    await server.request('POST', 'txn', route.request().postDataJSON());
    await route.abort(); // loses the answer
  }, { times: 1 });
  await edit(page, 'second');
  await press(page, 'Save');
  await shows(page, '#editor-problem', /^Outcome unknown/);
  await save(page);
  assert.equal((await server.get('a'))?.version, 2);
});

test('keeps every byte of odd keys and values, and shows markup as text', async (t) => {
  const [server] = await startCluster(t, 1);
  const page = await openConsole(t, server, '#keys');
  const allBytes = Buffer.from([...Array(256).keys()]);
  const markup = '<img src=x><b>bold</b>&amp;';
  for (const [key, value] of [
    ['..', 'one\r\ntwo\r\n'],
    ['a/../ b+%41?&key=#\\\n', 'mixed\r\nends\n\r\\x41'],
    ['\ufeffé😀', '\ufeff\n\\x41 😀 '],
    ['two marks', '\ufeff\ufeffa'],
    [allBytes, allBytes],
    [Buffer.alloc(4096, 255), ''],
    ['large', Buffer.alloc(2 ** 20 - 1, `${'word '.repeat(200)}\n`)],
    [markup, markup],
  ]) {
    await server.put(key, value);
    await select(page, key);
    await press(page, 'Edit');
    await page.keyboard.press('Control+End');
    await page.keyboard.type('!');
    await save(page);
    const expected = Buffer.concat([Buffer.from(value), Buffer.from('!')]);
    assert.ok((await server.get(key))?.bytes.equals(expected), `the value of ${key} differs`);
  }
  await shows(page, '#value', `${markup}!`);
  await shows(page, '#key-name', markup);
  await shows(page, '#key-list [aria-current=true] bdi', markup);

  await press(page, 'New key');
  await page.fill('#editor-key', 'é\\xff\\\\');
  await page.getByLabel('Escapes').check();
  await page.fill('#editor-value', '\\x0');
  await press(page, 'Save');
  await shows(page, '#editor-problem', /^Invalid escape/);
  await page.fill('#editor-value', '\\x00');
  await save(page);
  assert.equal((await server.get(Buffer.from('c3a9ff5c', 'hex')))?.value, '\0');
});

test('never takes a lease from its key', async (t) => {
  const [server] = await startCluster(t, 1);
  const id = await server.grant('1h');
  await server.put('shared', 'old', id);
  await server.ctl('put', 'own', 'old', '--ttl', '1h');
  const page = await openConsole(t, server, '#keys?key=shared');
  await edit(page, 'new');
  await save(page);
  const item = await server.get('shared');
  assert.deepEqual([item?.value, item?.lease], ['new', id]);
  const own = (await server.get('own'))?.lease;
  await select(page, 'own');
  await edit(page, 'new');
  await save(page);
  const edited = await server.get('own');
  assert.deepEqual([edited?.value, edited?.lease], ['new', own]);
  assert.deepEqual(JSON.parse(await server.request('GET', `lease/${own}`)).keys, ['own']);
});

test("goes from a new key's name to its value at Enter", async (t) => {
  const [server] = await startCluster(t, 1);
  const page = await openConsole(t, server, '#keys');
  await press(page, 'New key');
  await page.keyboard.type('a\nvalue');
  await page.getByLabel('Escapes').press('Enter');
  await page.keyboard.type('!');
  await page.keyboard.press('Control+Enter');
  await shows(page, '#value', 'value!');
  assert.equal((await server.get('a'))?.version, 1);
});

test('keeps a byte-order mark and CRLF, and recognises JSON with them', async (t) => {
  const [server] = await startCluster(t, 1);
  await server.put('a', '\ufeff{"a":1}\r\n');
  const page = await openConsole(t, server, '#keys?key=a');
  await shows(page, '#value', '{\n  "a": 1\n}');
  await shows(page, '#key-facts', /byte-order mark.*CRLF/);
  await edit(page, '{"a":');
  assert.match(await pressAndAnswer(page, 'Save', 'dismiss'), /yours is not/);
  await page.fill('#editor-value', '{"a":2}');
  await press(page, 'Format JSON');
  await page.locator('#editor-value').press('Control+Home');
  await page.keyboard.press('Enter');
  await page.getByLabel('Escapes').check();
  await page.getByLabel('Escapes').uncheck();
  await save(page);
  assert.equal((await server.get('a'))?.value, '\ufeff\r\n{\r\n  "a": 2\r\n}');
});

test('pages, selects and edits with the keyboard alone', async (t) => {
  const [server] = await startCluster(t, 1);
  const keys = ['other', ...Array.from({ length: 120 }, (_, number) => `k/${100 + number}`)];
  await server.request('POST', 'txn',
    { success: keys.map((key) => ({ op: 'put', key, value: key })) });
  const page = await openConsole(t, server);
  /** @param {string} sequence */
  const type = async (sequence) => {
    for (const key of sequence.split(' ')) await page.keyboard.press(key);
  };
  await type('Tab Tab Tab Enter');
  await shows(page, '#key-count', '121');
  await type('Tab Tab Tab Tab Tab Tab k /');
  await shows(page, '#key-count', '120');
  assert.equal(await page.locator('#key-list a').count(), 100);
  await type('Tab Tab Tab Tab Tab Enter');
  await shows(page, '#page-number', 'page 2 of 2');
  await type('Shift+Tab Shift+Tab ArrowDown ArrowDown');
  await server.put('k/200a', 'appears above the focus');
  await shows(page, '#key-count', '121');
  await type('Enter');
  await shows(page, '#edit', 'Edit');
  await type('Tab Tab Tab Enter End ! Control+Enter');
  await shows(page, '#value', 'k/202!');
  await shows(page, ':focus', 'Edit');
});

test("gives up its watch when the browser's six connections are taken", async (t) => {
  const [server] = await startCluster(t, 1);
  await server.put('a', 'first');
  const page = await openConsole(t, server, '#keys?key=a');
  await shows(page, '#edit', 'Edit');
  // These take the connections that five other windows would.
  const watches = await page.evaluateHandle(() =>
    [1, 2, 3, 4, 5].map((number) => new EventSource(`watch?key=${number}`)));
  await eventually(async () =>
    assert.ok(await watches.evaluate((all) => all.every((one) => one.readyState === one.OPEN))));
  await edit(page, 'second');
  await save(page);
  await shows(page, '#value', 'second');
});
