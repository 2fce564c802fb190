// Runs a cluster under load, causes the states that docs/operate/console.md shows, and photographs
// the console beside `anchorctl top` in each. pictures.sh runs this script.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { browser, shows } from '../../../tests/console/browser.js';
import {
  eventually, launch, planCluster, program, run, scratch, untilReady,
} from '../../../tests/console/servers.js';

const CONSOLE = { width: 960, height: 1064 };
const TERMINAL = { columns: '100', lines: '58', width: 860 };
const TMUX = ['-S', join(scratch, 'tmux'), '-f', '/dev/null'];
const SLOW_DISK_FILE = join(scratch, 'slow-disk');

const servers = await planCluster(3);
const [n1, n2, n3] = servers;
const page = await browser.newPage({ viewport: CONSOLE, reducedMotion: 'reduce' });

/** @param {string} name */
const here = (name) => fileURLToPath(new URL(name, import.meta.url));

/** Writes the SlowDiskState of n3 (tests/cluster/harness/slow_disk_state.h). @param {bigint} ms */
function delaySyncs(ms, flag = 'r+') {
  writeFileSync(SLOW_DISK_FILE, new BigUint64Array([ms * 1000n, 0n]), { flag });
}

const startN3 = () => n3.start({ LD_PRELOAD: program('libslow_disk.so'), SLOW_DISK_FILE });

/** Takes a picture when both screens match `says`. @param {string} name @param {RegExp} says */
async function photograph(name, says) {
  const [screenshot, terminal] = await eventually(async () => {
    assert.match(await page.innerText('#main'), says);
    const { stdout } = await run(here('../top/terminal_page.sh'), ['top', ...TMUX]);
    assert.match(stdout, says);
    const image = await page.screenshot();
    assert.match(await page.innerText('#main'), says);
    return [image.toString('base64'), stdout];
  });
  const both = await browser.newPage(
    { viewport: { ...CONSOLE, width: CONSOLE.width + TERMINAL.width } });
  await both.setContent(`${terminal}<style>pre { margin-left: ${CONSOLE.width}px }</style>
    <img style="position: fixed; inset: 0" src="data:image/png;base64,${screenshot}">`);
  await both.screenshot({ path: here(`${name}.png`) });
  await both.close();
}

async function photographKeys() {
  const flags = { checkout: { new_flow: true, percent: 25 }, regions: ['eu-west', 'us-east'] };
  await n1.put('config/flags', JSON.stringify(flags, null, 2));
  for (const name of ['cache/ttl', 'db/pool', 'db/url', 'limits/uploads', 'log/level']) {
    await n1.put(`config/${name}`, '');
  }
  const keys = await browser.newPage(
    { viewport: { width: 1100, height: 620 }, colorScheme: 'dark' });
  await keys.goto(`${page.url()}#keys?prefix=config/&key=config/flags`);
  await shows(keys, '#edit', 'Edit');
  await shows(keys, '#key-count', '6');
  await shows(keys, '#health', 'HEALTHY');
  await keys.screenshot({ path: here('keys.png') });
  await keys.close();
}

async function playScenes() {
  await sleep(135_000); // fills the charts with steady load
  await page.goto(`http://${n1.address}/console`);
  await photograph('healthy', /HEALTHY/);
  await photographKeys();

  delaySyncs(180n);
  await sleep(15_000);
  await photograph('slow-disk', /disk of n3 is slow/);

  await n3.kill();
  await sleep(45_000); // until the leader has compacted the entries that n3 lacks
  await photograph('server-down', /n3 does not answer;/);

  delaySyncs(60n); // otherwise n3 catches up between two refreshes
  await startN3();
  await photograph('catching-up', /snapshot [1-9]\d%/);
  delaySyncs(0n);
  await untilReady(servers);

  await Promise.all([n2.kill(), n3.kill()]);
  await sleep(10_000);
  await photograph('no-quorum', /NO QUORUM/);
}

delaySyncs(0n, 'w');
await Promise.all([n1.start(), n2.start(), startN3()]);
await untilReady(servers);
await eventually(() => n1.ctl('cluster', 'transfer', 'n1'));
const load = launch('anchorctl', ['--endpoints', n1.address, '--quiet', 'bench', 'mixed',
  '--clients', '16', '--rate', '600', '--ratio', '0.3', '--keys', '20000', '--value-bytes', '4000',
  '--duration', '10m']);
await run('tmux', [...TMUX, 'new-session', '-d', '-s', 'top', '-x', TERMINAL.columns,
  '-y', TERMINAL.lines, 'timeout', '--foreground', '10m', 'env', 'LC_ALL=C.UTF-8',
  program('anchorctl'), 'top', '--endpoints', n1.address]);
try {
  await playScenes();
} finally {
  load.kill('SIGKILL');
  await Promise.all(servers.map((server) => server.kill()));
  await Promise.all([run('tmux', [...TMUX, 'kill-server']), browser.close()]);
}
