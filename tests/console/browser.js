// Opens the console in Chromium, and checks what must hold on every page.
import assert from 'node:assert/strict';
import axe from 'axe-core';
import { chromium } from 'playwright-core';
import { eventually, PATIENCE_MS, run } from './servers.js';

/** @import {Page} from 'playwright-core' */

await run('which', ['chromium']).catch(() => {
  throw new Error('chromium is not in PATH; install the Debian package chromium');
});
export const browser = await chromium.launch({
  executablePath: `${import.meta.dirname}/chromium.sh`,
  args: ['--disable-gpu', '--disable-lcd-text', '--no-proxy-server'],
});

/**
 * Opens the console in a new profile. The test fails if any page of the profile has a script error,
 * violates the content security policy, asks another host, or leaves cookies or local storage.
 * @param {import('node:test').TestContext} test @param {{address: string}} server
 */
export async function openConsole(test, server, fragment = '') {
  const origin = `http://${server.address}/`;
  const context = await browser.newContext({ reducedMotion: 'reduce' });
  context.setDefaultTimeout(PATIENCE_MS);
  /** @type {string[]} */
  const faults = [];
  context.on('weberror', (error) => faults.push(String(error.error().stack)));
  context.on('console', (message) => {
    const failedRequest = message.text().startsWith('Failed to load resource');
    if (message.type() === 'error' && !failedRequest) faults.push(message.text());
  });
  context.on('request', (request) => {
    if (!request.url().startsWith(origin)) faults.push(`request for ${request.url()}`);
  });
  const page = await context.newPage();
  test.after(async () => {
    const cookies = await context.cookies();
    const stored = await page.evaluate(() => Object.keys(localStorage));
    await context.close();
    assert.deepEqual([...faults, ...cookies, ...stored], []);
  });
  await page.goto(`${origin}console${fragment}`);
  return page;
}

/** Opens the page's address in another window of the same profile. @param {Page} page */
export async function duplicate(page) {
  const second = await page.context().newPage();
  await second.goto(page.url());
  return second;
}

/**
 * Waits until an element is visible and has this text.
 * @param {Page} page @param {string} selector @param {string | RegExp} expected
 */
export function shows(page, selector, expected) {
  return eventually(async () => {
    const text = (await page.locator(`${selector}:visible`).allTextContents()).join('\n');
    if (typeof expected === 'string') assert.equal(text, expected);
    else assert.match(text, expected);
  });
}

/** @param {Page} page @param {string} name */
export const press = (page, name) => page.getByRole('button', { name, exact: true }).click();

/** @param {Page} page @param {string} name */
export const follow = (page, name) => page.getByRole('link', { name, exact: true }).click();

/**
 * Presses a button, answers the question that follows, and returns its text.
 * @param {Page} page @param {string} name @param {'accept' | 'dismiss'} answer
 */
export async function pressAndAnswer(page, name, answer) {
  const asked = page.waitForEvent('dialog').then(async (question) => {
    await question[answer]();
    return question.message();
  });
  await press(page, name);
  return asked;
}

/** Opens the history, and selects a version. @param {Page} page @param {number} index */
export async function openVersion(page, index) {
  await press(page, 'History');
  await page.selectOption('#history-versions', { index });
}

/** Runs axe-core in both themes. @param {Page} page */
export async function assertAccessible(page) {
  if (!(await page.evaluate('"axe" in window'))) await page.evaluate(axe.source);
  for (const colorScheme of /** @type {const} */ (['dark', 'light'])) {
    await page.emulateMedia({ colorScheme });
    const only = colorScheme === 'dark' && { runOnly: ['color-contrast'] };
    const options = JSON.stringify({ preload: false, resultTypes: ['violations'], ...only });
    /** @type {axe.Result[]} */
    const violations = await page.evaluate(`axe.run(${options}).then((r) => r.violations)`);
    const faults = violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id} ${html}`));
    assert.deepEqual(faults, []);
  }
}
