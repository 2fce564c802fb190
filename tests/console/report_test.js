// The page that `anchor-sim report` writes.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { assertAccessible, browser, press, shows } from './browser.js';
import { program, run, scratch } from './servers.js';

/**
 * Opens the report of a trace. The test fails on a script error and on any request.
 * @param {import('node:test').TestContext} context @param {string[]} steps
 */
async function openReport(context, steps) {
  const [trace, file] = ['run.trace', 'report.html'].map((name) => join(scratch, name));
  writeFileSync(trace, ['anchor-trace 1', ...steps].join('\n'));
  await run(program('anchor-sim'), ['report', trace, '-o', file]);
  const page = await browser.newPage();
  const url = pathToFileURL(file).href;
  /** @type {string[]} */
  const faults = [];
  page.on('pageerror', (error) => faults.push(String(error.stack)));
  page.on('console', (message) => faults.push(message.text()));
  page.on('request', (request) => request.url() !== url && faults.push(request.url()));
  context.after(async () => {
    await page.close();
    assert.deepEqual(faults, []);
  });
  await page.goto(url);
  return page;
}

const SELECTED = '#events [aria-current="true"]';

test('the report shows a violation with its causes, and searches its events', async (context) => {
  const markup = '<img/src=x></script>';
  const page = await openReport(context, [
    'trusts-any-clock',
    'elect n1',
    `put ${markup} v`,
    'cut n1 from others',
    'put lost v at n1 timeout 1ms',
    'jump-clock n2 1s',
    'wait 1s',
  ]);
  await shows(page, '#headline', /^promise-broken is violated/);
  await shows(page, SELECTED, /promise-broken/);
  await shows(page, '#events .unrelated', /asks n1: put lost v/);
  await shows(page, '#logs', /n1 leader1222n2 pre-candidate122/);
  await assertAccessible(page);

  await page.getByRole('searchbox').fill('ASKS img');
  await shows(page, '#matches', '1 found');
  await press(page, 'Next match');
  await shows(page, SELECTED, new RegExp(`A client asks n1: put ${markup} v$`));
  await shows(page, '#logs', /n1 leader12n2/);
  await page.getByRole('slider').fill('0');
  await shows(page, '#time', '0.000000s');
  await page.locator(SELECTED).press('ArrowRight');
  await shows(page, SELECTED, /n2 starts/);
});

test('the report of 100,000 events lists only a few, and reaches all', async (context) => {
  const puts = Array.from({ length: 4500 }, (_, i) => `put key-${i} value at n2`);
  const page = await openReport(context, ['servers 7', 'elect n1', ...puts]);
  await press(page, 'Whole run');
  await page.getByRole('searchbox').fill('answers key-1234');
  await press(page, 'Previous match');
  await shows(page, SELECTED, /n2 answers 'put key-1234 value': ok/);
  assert((await page.locator('*').count()) < 400);
});
