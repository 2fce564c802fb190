// Opens the pages that anchor-sim writes.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { browser } from './browser.js';
import { program, run, scratch } from './servers.js';

/** @import {Page} from 'playwright-core' */
/** @import {TestContext} from 'node:test' */

export const TRACE = join(scratch, 'run.trace');

/** Runs in the page: keeps the texts of each canvas with the boxes that their glyphs cover. */
function recordLabels() {
  const { prototype } = CanvasRenderingContext2D;
  const { fillText, scale } = prototype;
  // Each drawing begins with this call.
  prototype.scale = function (x, y) {
    Reflect.set(this.canvas, 'labels', []);
    scale.call(this, x, y);
  };
  prototype.fillText = function (text, x, y) {
    const size = this.measureText(text);
    const [top, bottom] = [y - size.actualBoundingBoxAscent, y + size.actualBoundingBoxDescent];
    Reflect.get(this.canvas, 'labels').push({ text, left: x, right: x + size.width, top, bottom });
    fillText.call(this, text, x, y);
  };
}

/**
 * Opens a file. The test fails on a script error, and on a request for anything but a page.
 * @param {TestContext} context @param {string} file
 */
export async function openPage(context, file) {
  const page = await browser.newPage();
  await page.addInitScript(recordLabels);
  /** @type {string[]} */
  const faults = [];
  page.on('pageerror', (error) => faults.push(String(error.stack)));
  page.on('console', (message) => faults.push(message.text()));
  page.on('request', (request) => {
    const ofPage = request.isNavigationRequest() && request.url().startsWith('file:');
    if (!ofPage) faults.push(request.url());
  });
  context.after(async () => {
    await page.close();
    assert.deepEqual(faults, []);
  });
  await page.goto(pathToFileURL(file).href);
  return page;
}

/** @param {TestContext} context @param {string[]} source the arguments that name the run */
export async function openReportOf(context, source) {
  const file = join(scratch, 'report.html');
  await run(program('anchor-sim'), ['report', ...source, '-o', file]);
  return openPage(context, file);
}

/** @param {TestContext} context @param {string[]} lines of a trace, after its first */
export function openReport(context, lines) {
  writeFileSync(TRACE, ['anchor-trace 2', ...lines].join('\n'));
  return openReportOf(context, [TRACE]);
}

/** @param {Page} page */
export async function assertFitsWindow(page) {
  const width = await page.evaluate(() => document.documentElement.scrollWidth);
  assert.equal(width, page.viewportSize()?.width);
}
