// Gives a cluster three faults, and takes the pictures of docs/operate/incidents.md. pictures.sh
// runs this script.
import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { browser } from '../../../tests/console/browser.js';
import { eventually, openCluster, program, scratch } from '../../../tests/console/servers.js';

const QUIET_MS = 25_000;
const { servers: [n1, n2, n3], tell, close } = await openCluster(3, '--slow-disk');
const page = await browser.newPage({ viewport: { width: 1280, height: 720 } });

/** @param {string} name */
const photograph = (name) =>
  page.screenshot({ path: `${import.meta.dirname}/${name}`, fullPage: true });

async function causeIncidents() {
  const leader = Number.parseInt(await tell('pids'));
  await sleep(QUIET_MS);
  process.kill(leader, 'SIGSTOP');
  await sleep(4000);
  process.kill(leader, 'SIGCONT');
  await sleep(QUIET_MS);
  for (const [delayMs, lastsMs] of [[400, 10_000], [0, QUIET_MS]]) {
    for (const number of [2, 3]) await tell('delay-syncs', number, delayMs);
    await sleep(lastsMs);
  }
  await n3.kill();
  await sleep(6000);
  await n3.start();
  await sleep(10_000);
}

await tell('up');
await eventually(() => n1.ctl('cluster', 'transfer', 'n1'));
const load = spawn('setpriv', ['--pdeathsig', 'KILL', program('anchorctl'), '--quiet',
  '--endpoints', await tell('endpoints'), 'bench', 'mixed', '--clients', '6', '--rate', '150',
  '--duration', '5m'], { stdio: 'ignore' });
try {
  await causeIncidents();
  console.log(await n2.ctl('report', '--since', '95s', '--html', `${scratch}/report.html`));
  await page.goto(`file://${scratch}/report.html`);
  await photograph('report.png');
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.goto(`http://${n2.address}/console#incidents`);
  await page.locator('.incidents li', { hasText: 'stood still' }).locator('button').first().click();
  await photograph('incidents.png');
} finally {
  load.kill('SIGKILL');
  await close();
  await browser.close();
}
