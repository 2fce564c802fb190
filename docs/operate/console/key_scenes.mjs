// Fills a cluster with settings, locks and objects like those of Kubernetes, and takes the pictures
// of keys and leases for docs/operate/console.md. pictures.sh runs this script.
import { readFileSync } from 'node:fs';
import { browser, shows } from '../../../tests/console/browser.js';
import { kubernetesValue, message } from '../../../tests/console/kubernetes_values.js';
import { eventually, openCluster } from '../../../tests/console/servers.js';

const OBJECTS = {
  configmaps: 640, deployments: 420, endpointslices: 410, events: 11_830, leases: 160, minions: 80,
  pods: 3900, replicasets: 1260, secrets: 480, serviceaccounts: 400, services: 420,
};

const { servers: [n1], tell, close } = await openCluster(3);
const page = await browser.newPage({ viewport: { width: 1280, height: 720 } });

/** @param {string} name */
const here = (name) => `${import.meta.dirname}/${name}`;

/** @param {string} name @param {string} fragment @param {Record<string, RegExp>} texts */
async function photograph(name, fragment, texts) {
  await page.goto(`http://${n1.address}/console#${fragment}`);
  for (const [selector, text] of Object.entries({ '#health': /HEALTHY/, ...texts })) {
    await shows(page, selector, text);
  }
  await page.screenshot({ path: here(`${name}.png`), fullPage: true });
}

async function photographSettings() {
  for (const line of readFileSync(here('../top/keys.txt'), 'utf8').trim().split('\n')) {
    const [key, value] = line.split(/ (.*)/);
    await n1.put(key, value);
  }
  const flags = { checkout: { new_flow: true, percent: 25 }, regions: ['eu-west', 'us-east'] };
  await n1.put('config/flags', JSON.stringify(flags));
  await page.emulateMedia({ colorScheme: 'dark' });
  await photograph('keys', 'keys?prefix=config/&key=config/flags',
    { '#edit': /Edit/, '#key-count': /10/ });
  await page.emulateMedia({ colorScheme: 'light' });
}

async function photographKubernetes() {
  for (const [resource, count] of Object.entries(OBJECTS)) {
    await n1.putAll(Array.from({ length: resource === 'deployments' ? count - 1 : count },
      (_, number) => `/registry/${resource}/team-${number % 20}/object-${number}`));
  }
  const key = '/registry/deployments/shop/checkout';
  const label = message({ 1: 'app', 2: 'checkout' });
  const container = message({ 1: 'checkout', 2: 'registry.example.com/shop/checkout:2.14.1' });
  await n1.put(key, kubernetesValue('apps/v1', 'Deployment', message({
    1: message({ 1: 'checkout', 3: 'shop', 7: 4, 11: label }),
    2: message({ 1: 3, 3: message({ 2: message({ 2: container }) }) }),
  })));
  await photograph('folders', `keys?prefix=/registry/&key=${key}`,
    { '#key-facts': /Deployment/, '#key-count': /20,000/ });
}

async function photographLocks() {
  const locks = { 'deploy/shop': ['10m', 2], 'jobs/invoices': ['1h', 0], migration: ['5m', 1] };
  for (const [name, [ttl, waiters]] of Object.entries(locks)) {
    await n1.request('POST', `lock/${name}?ttl=${ttl}`);
    for (let waiter = 0; waiter < Number(waiters); ++waiter) {
      // The request fails when the servers end.
      n1.request('POST', `lock/${name}?ttl=${ttl}&wait=5m`).catch(() => {});
    }
  }
  await n1.put('services/checkout/10.0.3.17:8080', 'up', await n1.grant('30s'));
  await photograph('leases', 'leases',
    { '#lock-rows': /migrationlease \d+4 min/, '#lease-count': /7/, '#lease-rows': /services/ });
}

try {
  await tell('up');
  await eventually(() => n1.ctl('cluster', 'transfer', 'n1'));
  await photographSettings();
  await photographKubernetes();
  await photographLocks();
} finally {
  await close();
  await browser.close();
}
