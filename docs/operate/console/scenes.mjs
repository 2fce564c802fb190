// Runs a cluster under load, causes the states that docs/operate/console.md shows, and photographs
// the cluster's page in each. pictures.sh runs this script.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { browser } from '../../../tests/console/browser.js';
import { eventually, openCluster, program } from '../../../tests/console/servers.js';

const CONSOLE = { width: 1280, height: 900 };

const { servers: [n1, n2, n3], tell, close } = await openCluster(3, '--slow-disk');
const page = await browser.newPage({ viewport: CONSOLE, reducedMotion: 'reduce' });

/** Takes a picture when the page matches `says`. @param {string} name @param {RegExp} says */
function photograph(name, says) {
  return eventually(async () => {
    assert.match(await page.innerText('#main'), says);
    await page.screenshot({ path: `${import.meta.dirname}/${name}.png`, fullPage: true });
    assert.match(await page.innerText('#main'), says);
  });
}

async function playScenes() {
  await sleep(120_000); // fills the charts with steady load
  await page.goto(`http://${n1.address}/console`);
  await sleep(15_000); // loading the page takes processor time from the servers
  await photograph('healthy', /HEALTHY/);

  await tell('delay-syncs', 3, 180);
  await sleep(15_000);
  await photograph('slow-disk', /disk of n3 is slow/);

  await n3.kill();
  await sleep(30_000);
  await photograph('server-down', /n3 does not answer;/);

  await eventually(() => n1.request('POST', 'snapshot')); // compacts the entries that n3 lacks
  await sleep(3000);
  await tell('delay-syncs', 3, 60); // otherwise n3 catches up between two refreshes
  await n3.start();
  await photograph('catching-up', /snapshot [1-9]\d%/);
  await tell('delay-syncs', 3, 0);
  await tell('ready');

  await Promise.all([n2.kill(), n3.kill()]);
  await sleep(10_000);
  await photograph('no-quorum', /NO QUORUM/);
}

await tell('up');
await eventually(() => n1.ctl('cluster', 'transfer', 'n1'));
const load = spawn('setpriv', ['--pdeathsig', 'KILL', program('anchorctl'),
  '--endpoints', n1.address, '--quiet', 'bench', 'mixed',
  '--clients', '16', '--rate', '600', '--ratio', '0.3', '--keys', '20000', '--value-bytes', '4000',
  '--duration', '10m'], { stdio: 'ignore' });
try {
  await playScenes();
} finally {
  load.kill('SIGKILL');
  await close();
  await browser.close();
}
