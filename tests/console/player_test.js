// The player of a report, and the pages that `anchor-sim lessons` writes.
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { test } from 'node:test';
import { assertAccessible, follow, press, shows } from './browser.js';
import { assertFitsWindow, openPage, openReport, openReportOf } from './reports.js';
import { program, run, scratch } from './servers.js';

/** @import {Page} from 'playwright-core' */

const PHONE = { width: 390, height: 720 };
const MARKUP = '<img/src=x>';
const STORY = [
  `# An opening with ${MARKUP}.`,
  'servers 5',
  `# First \`n1\` is elected. ${MARKUP}`,
  'elect n1',
  `put k ${MARKUP}`,
  'expect n5 commit 4',
  '# Then it is cut off.',
  'cut n1,n2 from others',
  'put k blue at n1 timeout 100ms',
  '# Two servers fail.',
  'crash n2',
  'pause n5',
  'wait 10ms',
  '# A closing.',
  '# $ anchor-sim replay run.trace',
];

/**
 * Steps through the rest of the run, and returns the texts of each step's matching elements.
 * @param {Page} page @param {string} selector
 */
const stepThrough = (page, selector, button = '#step-on') =>
  page.locator(button).evaluate((/** @type {HTMLElement} */ button, selector) => {
    const texts = [];
    while (document.getElementById('play')?.textContent !== 'Replay') {
      button.click();
      texts.push([...document.querySelectorAll(selector)].map((each) => each.textContent).join());
    }
    return texts;
  }, selector);

/** @param {Page} page */
const placeOf = async (page) => Number(await page.locator('#scrubber').inputValue());

test('the player tells a story, and shows each comment before its step acts', async (context) => {
  const page = await openReport(context, STORY);
  await shows(page, '#opening', `An opening with ${MARKUP}.`);
  await shows(page, '#narration', `First n1 is elected. ${MARKUP}`);
  await shows(page, '#narration code', 'n1');

  await press(page, 'Next part');
  await shows(page, '#narration', 'Then it is cut off.');
  await shows(page, '#actors .leader', 'n1term 2leader');
  await shows(page, '#calls', `at n1 put k ${MARKUP} ok at revision 2`);
  await shows(page, '#logs tr:last-child .committed', '1\n1\n2\n2');
  await shows(page, '#cut', '');
  await press(page, 'Step forward');
  await shows(page, '#cut', 'n1, n2 cut from n3, n4, n5');
  assert.equal((await page.locator('#cut-links').getAttribute('d'))?.match(/M/g)?.length, 6);

  await page.keyboard.press('Shift+ArrowRight');
  await shows(page, '#narration', 'Two servers fail.');
  await shows(page, '#actors .down', '');
  await shows(page, '#logs .uncommitted', '2\n2');
  await shows(page, '#calls', /put k blue unknown$/);
  await assertAccessible(page);

  await page.keyboard.press('End');
  await shows(page, '#actors :is(.down, .troubled)', 'n2term 2down\nn5term 2follower, paused');
  await shows(page, '#closing p', 'A closing.');
  await shows(page, '#closing pre', 'anchor-sim replay run.trace');
  await press(page, 'Previous part');
  await shows(page, '#narration', 'Two servers fail.');
  assert.equal(await page.locator('img').count(), 0);
});

test('the player steps through messages, losses and answers in their order', async (context) => {
  const page = await openReport(context, STORY);
  const steps = await stepThrough(page, '#actors :is(.message, .client)');
  const order = [/pre-vote\?/, /pre-vote: yes/, /(^|,)vote\?/, /(^|,)vote: yes/, /append #4/];
  let seen = 0;
  for (const pattern of [...order, /accept #4/, /ok at revision 2/, /put k blue/, /unknown/]) {
    seen = steps.findIndex((text, i) => i >= seen && pattern.test(text));
    assert(seen >= 0, `${pattern} is missing or early in: ${steps.join(' | ')}`);
  }
  await page.keyboard.press('Home');
  assert((await stepThrough(page, '#actors .lost')).includes('append #5,append #5,append #5'));
});

test('the player plays at its speed, and shares its time with the diagram', async (context) => {
  const page = await openReport(context, STORY);
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(1e6);
  await page.keyboard.press('Space');
  await page.clock.runFor(500);
  assert.equal(Math.round(10 * (await placeOf(page))), 5);
  await page.getByLabel('Speed').selectOption('16');
  await page.clock.runFor(500);
  await press(page, 'Pause');
  const paused = await placeOf(page);
  assert(paused > 8 && paused < 9);
  await page.clock.runFor(500);
  assert.equal(await placeOf(page), paused);
  await page.keyboard.press('End');
  await page.keyboard.press('Shift+ArrowLeft');
  await press(page, 'Play');
  await page.clock.runFor(600);
  await shows(page, '#play', 'Replay');
  await shows(page, '#steps [aria-current="true"]', 'wait 10ms');

  await page.locator('#steps').getByText('crash n2').click();
  await shows(page, '#actors .down', /^n2/);
  await shows(page, '#run-time', await page.locator('#time').innerText());
});

test('the player plays at Space after a click on a step', async (context) => {
  const page = await openReport(context, STORY);
  await press(page, 'Step forward');
  await page.keyboard.press('Space');
  await shows(page, '#play', 'Pause');
  await press(page, 'Pause');
  const paused = await placeOf(page);
  await page.getByLabel('Step forward').press('Enter');
  assert(await placeOf(page) > paused);
  await page.locator('#play').press('Space');
  await shows(page, '#play', 'Pause');
});

test('the player shortens idle time, and moves no message for reduced motion', async (context) => {
  const page = await openReport(context, ['elect n1', 'wait 60s']);
  await shows(page, '#played', /\/ 0:[012]\d$/);
  /** Returns where the first message is drawn, at two places that follow each other. */
  const firstMessage = () =>
    page.locator('#scrubber').evaluate((/** @type {HTMLInputElement} */ scrubber) => {
      const points = [];
      for (let place = 0; points.length < 2 && place < +scrubber.max; place += 0.05) {
        scrubber.valueAsNumber = place;
        scrubber.dispatchEvent(new Event('input'));
        const message = document.querySelector('#actors .message');
        if (message) points.push(message.getBoundingClientRect().y);
      }
      return new Set(points).size;
    });
  assert.equal(await firstMessage(), 2);
  await page.emulateMedia({ reducedMotion: 'reduce' });
  assert.equal(await firstMessage(), 1);
});

test('the player keeps 1 to 16 servers apart and in view on a phone', async (context) => {
  for (const count of [1, 7, 16]) {
    const page = await openReport(context, [`servers ${count}`, 'put k v']);
    await page.setViewportSize(PHONE);
    await page.evaluate(() => new Promise(requestAnimationFrame));
    const discs = await page
      .locator('#actors .server')
      .evaluateAll((all) => all.map((each) => each.getBoundingClientRect().toJSON()));
    const scene = (await page.locator('#scene').boundingBox()) ?? assert.fail();
    assert.equal(discs.length, count);
    for (const [i, { x, y, right, bottom, width }] of discs.entries()) {
      assert(x > scene.x && right < scene.x + scene.width);
      assert(y > scene.y && bottom < scene.y + scene.height);
      assert(discs.slice(0, i).every((other) => Math.hypot(other.x - x, other.y - y) > width));
    }
    await assertFitsWindow(page);
  }
});

/** Checks that the narration and all logs are above the controls. @param {Page} page */
async function assertLogsInView(page) {
  const [narration, logs, controls] = await Promise.all(['#narration', '#logs', '#controls']
    .map(async (selector) => (await page.locator(selector).boundingBox()) ?? assert.fail()));
  assert(narration.y >= 0, `the narration begins at ${narration.y}`);
  assert(logs.y + logs.height <= controls.y, `${logs.y + logs.height - controls.y} px are covered`);
}

test('each lesson plays to its end on a phone, and leads to the next', async (context) => {
  const folder = join(scratch, 'lessons');
  await run(relative(scratch, program('anchor-sim')), ['lessons', 'lessons'], { cwd: scratch });
  const page = await openPage(context, join(folder, 'index.html'));
  await page.setViewportSize(PHONE);
  await assertFitsWindow(page);
  await assertAccessible(page);
  const titles = await page.locator('#lessons a').allTextContents();
  await follow(page, titles[0]);
  for (const [i, title] of titles.entries()) {
    await shows(page, 'h1', title);
    await shows(page, '#course span', `Lesson ${i + 1} of ${titles.length}`);
    await shows(page, '#played', /^0:00 \/ [0-2]:\d\d$/);
    await press(page, 'Step forward');
    await assertLogsInView(page);
    assert(new Set(await stepThrough(page, '#narration', '#part-on')).size > 3);
    await assertLogsInView(page);
    await assertFitsWindow(page);
    const request = await page.locator('#exercise p').first().innerText();
    const [, line, file] = /^Change line (\d+) of (.*)$/.exec(request) ?? assert.fail(request);
    await shows(page, 'del', readFileSync(join(folder, file), 'utf8').split('\n')[+line - 1]);
    await shows(page, '#exercise pre', new RegExp(` report .*${file}`));
    if (i + 1 < titles.length) await follow(page, `Next: ${titles[i + 1]}`);
  }
  await run('sh', ['-c', await page.innerText('#exercise pre')], { cwd: '/' });
  rmSync(join(folder, 'changed.html'));
  await assertAccessible(page);
  await page.locator('#onward').getByText('All lessons').click();
  await shows(page, '#lessons a', titles.join('\n'));
});

// The player recognises these by the words of the simulator's events.
test('the player shows expiring timeouts, a repair and the voters', async (context) => {
  const page = await openReport(context, [
    '# A damaged server returns, and is removed.',
    'elect n1',
    'put k v',
    'put k w',
    'wait 20ms',
    'cut n3 from others for 500ms',
    'rot n3 record place 1 for 10ms',
    'wait 2s',
    'remove n3',
    'wait 20ms',
  ]);
  const seen = await stepThrough(page, '#actors .server:has(.timeout) b, #actors .role, #members');
  for (const part of [/,n1,follower/, /repairing/, /^voters n1, n2, n3,/, /joint with/])
    assert.match(seen.join('\n'), new RegExp(part, 'm'));
});

test('the player shows two leaders that both believe in their leases', async (context) => {
  const lesson = join(import.meta.dirname, '../../sim/lessons/8-drifting-clocks.trace');
  const page = await openReportOf(context, [lesson]);
  await shows(page, '#lease-key', 'has a lease');
  await shows(page, '#actors .server:has(.lease) b', /^n1\nn[23]$/);
  await assertAccessible(page);
  await page.keyboard.press('Home');
  await shows(page, '#actors .lease', '');
});

test('the player marks a lease also among many servers', async (context) => {
  const lines = ['servers 9', 'elect n1', '1s get k by-lease', 'wait 100ms'];
  const page = await openReport(context, lines);
  await page.keyboard.press('End');
  await page.locator('#actors .lease').waitFor({ state: 'visible' });
});
