// The page that `anchor-sim report` writes.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, press, shows } from './browser.js';
import { assertFitsWindow, openReport, openReportOf, TRACE } from './reports.js';
import { program, run } from './servers.js';

/** @import {Page} from 'playwright-core' */
/** @typedef {{text: string, left: number, right: number, top: number, bottom: number}} Label */

/** @param {Page} page @returns {Promise<Label[]>} */
const labelsOf = (page, selector = '#diagram') =>
  page.locator(selector).evaluate((canvas) => Reflect.get(canvas, 'labels'));

/** Returns the diagram's first label that matches. @param {Page} page @param {RegExp} pattern */
async function labelOf(page, pattern) {
  const labels = await labelsOf(page);
  const found = labels.find(({ text }) => pattern.test(text));
  return found ?? assert.fail(`${pattern} is not in: ${labels.map(({ text }) => text)}`);
}

/** @param {Page} page @param {number} x @param {number} y */
const colourAt = (page, x, y) =>
  page.locator('#diagram').evaluate(
    (/** @type {HTMLCanvasElement} */ canvas, [left, top]) => {
      const pen = new OffscreenCanvas(1, 1).getContext('2d');
      pen?.drawImage(canvas, -left, -top);
      return `rgb(${pen?.getImageData(0, 0, 1, 1).data.slice(0, 3).join(', ')})`;
    },
    [x, y].map(Math.round),
  );

/** Returns the colour that the legend gives. @param {Page} page @param {RegExp} hasText */
const keyColour = (page, hasText) =>
  page
    .locator('.legend .key', { hasText })
    .evaluate((key) => getComputedStyle(key).backgroundColor);

/** Checks a wide and a narrow window, each at three zooms. @param {Page} page */
async function assertLabelsApart(page, canvases = ['#diagram', '#chart']) {
  for (const width of [1280, 390]) {
    await page.setViewportSize({ width, height: 800 });
    for (const button of ['Zoom in', 'Zoom in', 'Whole run']) {
      await press(page, button);
      for (const selector of canvases) {
        const labels = await labelsOf(page, selector);
        assert(labels.length > 3);
        const covered = labels.flatMap((a, i) =>
          labels
            .slice(0, i)
            .filter((b) => a.left < b.right && b.left < a.right)
            .filter((b) => a.top < b.bottom && b.top < a.bottom)
            .map((b) => `'${a.text}' covers '${b.text}'`),
        );
        assert.deepEqual(covered, []);
      }
    }
    await assertFitsWindow(page);
  }
}

const SELECTED = '#events [aria-current="true"]';
const CURRENT_STEP = '#steps [aria-current="true"]';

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
  await shows(page, '#headline', /^A new leader could be elected/);
  await shows(page, SELECTED, /A new leader could be elected/);
  await shows(page, '#events .unrelated', /asks n1: put lost v/);
  await shows(page, '#logs', /n1 leader11222n2 pre-candidate1122/);
  await assertAccessible(page);

  await page.getByRole('searchbox').fill('ASKS img');
  await shows(page, '#matches', '1 found');
  await press(page, 'Next match');
  await shows(page, SELECTED, new RegExp(`Client 1 asks n1: put ${markup} v$`));
  await shows(page, CURRENT_STEP, `put ${markup} v ok`);
  await shows(page, '#logs', /n1 leader112n2/);
  await page.getByRole('slider', { name: 'Time' }).fill('0');
  await shows(page, '#time', '0.000000s');
  await page.locator(SELECTED).press('ArrowRight');
  await shows(page, SELECTED, /n2 starts/);
});

test('the report joins a lost write to its own answer and line', async (context) => {
  const page = await openReport(context, [
    'servers 5',
    'elect n1',
    'put k red',
    'cut n1,n2 from others',
    'put k blue at n1 timeout 100ms',
    'elect n3',
    'put k green at n3',
  ]);
  const [red, blue] = [await labelOf(page, /^put k red/), await labelOf(page, /^put k blue/)];
  assert.equal((await labelOf(page, /^n1: ok/)).left, red.left);
  assert.equal((await labelOf(page, /^n1: unknown/)).left, blue.left);
  assert.equal(await colourAt(page, red.right + 3, red.bottom), await keyColour(page, /^ok/));
  assert.equal(await colourAt(page, blue.right + 3, blue.bottom), await keyColour(page, /^unk/));
  await labelOf(page, /^elect n3/);
  const edge = (await page.locator('#diagram').evaluate((canvas) => canvas.clientWidth)) - 2;
  for (const server of [1, 2, 3, 4, 5]) {
    const { bottom } = await labelOf(page, new RegExp(`^n${server}$`));
    const shaded = (await colourAt(page, edge, bottom + 8)) === (await keyColour(page, /^cut/));
    assert.equal(shaded, server <= 2);
  }

  await page.locator('#diagram').click({ position: { x: blue.right, y: blue.bottom } });
  await shows(page, CURRENT_STEP, /^put k blue .* unknown$/);
  await page.locator('#steps').getByText('put k green').click();
  await shows(page, SELECTED, /asks n3: put k green/);
  await assertLabelsApart(page, ['#diagram']);
  assert(await page.locator('#chart').isHidden());
  assert(await page.locator('#lease-key').isHidden());
  assert.equal(await page.locator('#lease-help[hidden]').count(), 1);
});

test('the report underlines the lane of a leader that has a lease', async (context) => {
  const lines = ['elect n1', '1s get k by-lease', 'isolate n1', 'elect n2', 'wait 100ms'];
  const page = await openReport(context, lines);
  const green = await page
    .locator('#lease-key')
    .evaluate((key) => getComputedStyle(key).borderBottomColor);
  const edge = (await page.locator('#diagram').evaluate((canvas) => canvas.clientWidth)) - 10;
  /** @param {number} x */
  const underlinedAt = async (x) => {
    const names = [];
    for (const name of ['n1', 'n2', 'n3']) {
      const { top, bottom } = await labelOf(page, new RegExp(`^${name}$`));
      if ((await colourAt(page, x, (top + bottom) / 2 + 13)) === green) names.push(name);
    }
    return names;
  };
  assert.deepEqual(await underlinedAt((await labelOf(page, /^get k by-lease/)).left), ['n1']);
  assert.deepEqual(await underlinedAt(edge), ['n2']);
});

test('the report counts watchers whose lanes are too thin for names', async (context) => {
  const watches = Array.from({ length: 12 }, (_, i) => `watch k watcher ${i}`);
  const page = await openReport(context, ['elect n1', ...watches, 'put k v']);
  for (const label of [/^12$/, /^watchers$/]) await labelOf(page, label);
});

test('the report charts the latencies of many requests', async (context) => {
  const puts = Array.from({ length: 20 }, (_, i) => `put k ${i}`);
  const lost = ['isolate n1', 'put k lost at n1 timeout 100ms'];
  const page = await openReport(context, ['elect n1', ...puts, ...lost]);
  // The slowest request is the highest.
  const width = await page.locator('#chart').evaluate((canvas) => canvas.clientWidth);
  await page.locator('#chart').click({ position: { x: 0.8 * width, y: 10 } });
  await shows(page, SELECTED, /answers 'put k lost': unknown \(after 100 ms/);
});

test('the report of try states its failover, and opens on all of it', async (context) => {
  const question = ['try', '--power-off', 'leader@3s', '--time', '7s', '--seeds', '1'];
  const { stdout } = await run(program('anchor-sim'), [...question, '--trace', TRACE]);
  const figure = /failover +([\d,]+) ms/.exec(stdout)?.[1] ?? assert.fail(stdout);
  const page = await openReportOf(context, [TRACE]);
  await shows(page, '#summary', new RegExp(`failover took ${figure} ms`));
  const labels = [new RegExp(`^failover: ${figure} ms`), /^loses power/, /^leader, term [3-9]/];
  for (const label of [...labels, /^up to \d\d+$/, /^requests$/]) await labelOf(page, label);
  await assertLabelsApart(page);
});

test('the report shows watches and skipped lines', async (context) => {
  const page = await openReport(context, ['put k v', 'watch k', 'restart n1', 'wait 1s']);
  await labelOf(page, /^watcher 0/);
  await shows(page, '#events', /shows watcher 0: put k at revision 2/);
  await shows(page, '#steps', /restart n1skipped: /);
});

test('the report of a trace without steps opens', async (context) => {
  await labelOf(await openReport(context, []), /^n3$/);
});

test('the report of a busy seed has no label that covers another', async (context) => {
  await assertLabelsApart(await openReportOf(context, ['--seed', '2', '--time', '4s']));
});

test('the report of 100,000 events lists only a few, and reaches all', async (context) => {
  const puts = Array.from({ length: 4500 }, (_, i) => `put key-${i} value at n2`);
  const page = await openReport(context, ['servers 7', 'elect n1', ...puts]);
  await press(page, 'Whole run');
  await page.getByRole('searchbox').fill('answers key-1234');
  await press(page, 'Previous match');
  await shows(page, SELECTED, /n2 answers 'put key-1234 value': ok/);
  await shows(page, '#calls', /put key-1234 value ok/);
  await press(page, 'Step forward');
  await shows(page, '#calls', /put key-1235 value no answer yet/);
  assert((await page.locator('*').count()) < 700);
});
