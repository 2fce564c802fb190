// lessons_frames.mjs BUILD-DIRECTORY FOLDER: plays parts of the lesson "A leader in a minority",
// writes a picture of each frame, and prints the frames per second. lessons_picture.sh runs it.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { browser, follow } from '../tests/console/browser.js';
import { program, run, scratch } from '../tests/console/servers.js';

// The first line of each part that is played.
const PARTS = [/: cut /, /: elect n3/, /: put colour green/, /: heal/];
const FRAME_MS = 70;

await run(program('anchor-sim'), ['lessons', scratch]);
const page = await browser.newPage({ viewport: { width: 940, height: 1000 } });
await page.goto(pathToFileURL(join(scratch, 'index.html')).href);
await follow(page, 'A leader in a minority');
await page.addStyleTag({
  content: `:root { font-family: Inter; background: #fff }
    header, #help, #player ~ * { display: none }
    #controls { border-bottom: 0; border-radius: 12px }`,
});
await page.evaluate(() => dispatchEvent(new Event('resize')));
await page.getByLabel('Speed').selectOption('2');
await page.clock.install({ time: 0 });
await page.clock.pauseAt(1e6);

const clip = (await page.locator('#player').boundingBox()) ?? assert.fail();
let frames = 0;
const photograph = () => page.screenshot({ path: join(process.argv[3], `${frames++}.png`), clip });
const click = (/** @type {string} */ id) => page.dispatchEvent(id, 'click');

for (const line of PARTS) {
  await page.keyboard.press('Home');
  while (!line.test(await page.innerText('#line'))) {
    assert.notEqual(await page.innerText('#play'), 'Replay', `no part begins with ${line}`);
    await click('#part-on');
  }
  const part = await page.innerText('#part');
  await click('#play');
  while ((await page.innerText('#part')) === part) {
    await photograph();
    await page.clock.runFor(FRAME_MS);
  }
}
await browser.close();
console.log(`1000/${FRAME_MS}`);
