import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatJson } from '../../server/console/json_text.js';
import { diffLines } from '../../server/console/line_diff.js';
import { assertAccessible, openConsole, press, shows } from './browser.js';
import { kubernetesValue, message } from './kubernetes_values.js';
import { startCluster } from './servers.js';

/** @import {Page} from 'playwright-core' */

/** @param {Page} page @param {number} index */
const selectVersion = (page, index) => page.selectOption('#history-versions', { index });

test('formats JSON without changing a token', () => {
  const value = { a: [[], {}, [1, { 'b"\\': ' x,:{ ' }], null], '': -1.5e30 };
  assert.equal(formatJson(JSON.stringify(value, null, '\t')), JSON.stringify(value, null, 2));
  assert.equal(formatJson('[1.0,1E400,"\\u0041\\/"]'), '[\n  1.0,\n  1E400,\n  "\\u0041\\/"\n]');
  const deep = '['.repeat(5000) + ']'.repeat(5000);
  for (const other of ['', '5', '"a"', '{"a":1,}', '{} {}', '["\xff"]', deep]) {
    assert.equal(formatJson(other), null);
  }
});

test('finds the fewest changed lines between any two short texts', () => {
  const texts = Array.from({ length: 121 }, (_, number) => {
    const lines = [];
    for (let rest = number; rest > 0; rest = Math.floor((rest - 1) / 3)) {
      lines.push('abc'[rest % 3]);
    }
    return lines;
  });
  /** @param {string[]} a @param {string[]} b @returns {number} */
  function common(a, b) {
    if (a.length === 0 || b.length === 0) return 0;
    if (a[0] === b[0]) return 1 + common(a.slice(1), b.slice(1));
    return Math.max(common(a.slice(1), b), common(a, b.slice(1)));
  }
  for (const old of texts) {
    for (const next of texts) {
      const { lines } = diffLines(old, next);
      /** @param {string} sign */
      const without = (sign) => lines.flatMap((line) => (line.sign === sign ? [] : line.text));
      assert.deepEqual([without('+'), without('-'), lines.length],
        [old, next, old.length + next.length - common(old, next)]);
    }
  }
});

test('shows JSON formatted, edits its exact text, and asks before breaking it', async (t) => {
  const [server] = await startCluster(t, 1);
  const stored = '{"id":12345678901234567890,"id":"<b>é"}';
  const formatted = '{\n  "id": 12345678901234567890,\n  "id": "<b>é"\n}';
  await server.put('a', stored);
  const page = await openConsole(t, server, '#keys?key=a');
  await shows(page, '#value', formatted);
  await page.getByRole('checkbox', { name: 'Exact text' }).check();
  await shows(page, '#value', stored);
  await press(page, 'Edit');
  assert.equal(await page.inputValue('#editor-value'), stored);
  await press(page, 'Format JSON');
  assert.equal(await page.inputValue('#editor-value'), formatted);

  await page.fill('#editor-value', '{"id":');
  page.once('dialog', (question) => question.dismiss());
  await press(page, 'Save');
  await shows(page, '#editor-problem', /^Not saved: the value is not valid JSON/);
  assert.equal((await server.get('a'))?.value, stored);
  page.once('dialog', (question) => question.accept());
  await press(page, 'Save');
  await shows(page, '#value', '{"id":');
  // Playwright would dismiss another question.
  await press(page, 'Edit');
  await page.fill('#editor-value', 'plain');
  await press(page, 'Save');
  await shows(page, '#value', 'plain');
});

test("names the kinds of Kubernetes' objects, and encrypted values", async (t) => {
  const [server] = await startCluster(t, 1);
  const deployment = kubernetesValue('apps/v1', 'Deployment',
    message({ 1: message({ 1: 'web' }), 2: message({ 1: 300 }) }));
  await server.put('a', deployment);
  const page = await openConsole(t, server, '#keys?key=a');
  await shows(page, '#key-facts div', /^kindDeployment\napiVersionapps\/v1\n/);
  await shows(page, '#value', '1 {\n  1: "web"\n}\n2 {\n  1: 300\n}');
  await page.getByRole('checkbox', { name: 'Exact text' }).check();
  await shows(page, '#value', /^k8s\\x00/);
  for (const [value, facts] of /** @type {const} */ ([
    ['{"apiVersion":"x.io/v1","kind":"<b>\u202e"}', /^kind<b>\\xe2\\x80\\xae\napiVersionx.io\/v1/],
    [deployment.subarray(0, -1), /^version3/],
    ['k8s:enc:aescbc:v1:key1:\0', /^encryptedby Kubernetes \(aescbc v1\)/],
    ['{"kind":"Pod","apiVersion":1}', /^version5/],
  ])) {
    await server.put('a', value);
    await shows(page, '#key-facts div', facts);
  }
});

test('compares formatted JSON by lines, and says what it leaves out', async (t) => {
  const [server] = await startCluster(t, 1);
  const numbers = Array.from({ length: 3000 }, (_, number) => number);
  const changed = numbers.map((number) => (number === 10 || number === 2990 ? -number : number));
  for (const value of [
    JSON.stringify(numbers), JSON.stringify(changed), JSON.stringify(changed, null, 1),
    JSON.stringify(numbers.map(String)), `${'x'.repeat(9000)}old`, `${'x'.repeat(9000)}new`,
  ]) await server.put('a', value);
  const page = await openConsole(t, server, '#keys?key=a');
  await press(page, 'History');
  await shows(page, '#history-reach', 'These are all versions since the key was created.');
  await shows(page, '#history-diff ins', /^\+ … 8,900 characters not shown …x{100}new\n$/);
  await selectVersion(page, 4);
  await shows(page, '#history-diff ins', '+   -10,\n\n+   -2990,\n');
  await shows(page, '#history-diff i',
    /^… 8 unchanged lines …\n… 2,973 unchanged lines …\n/);
  await assertAccessible(page);
  await page.locator('#history-exact').check();
  await shows(page, '#history-diff ins', /^\+ \[0,1,.*,-10,.*characters not shown/);
  await page.locator('#history-exact').uncheck();
  await selectVersion(page, 3);
  await shows(page, '#history-hint', /^Only white space differs/);
  await selectVersion(page, 2);
  await shows(page, '#history-hint', /differ too much/);
  await shows(page, '#history-diff i', '… 4,002 more lines not shown, 4,001 of them changed …');

  await press(page, 'Close');
  await server.request('POST', 'compact?revision=6');
  await press(page, 'History');
  await shows(page, '#history-reach', /^\d older versions are gone: the history before rev 6 is/);
});
