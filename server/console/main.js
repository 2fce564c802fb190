// Starts the console, and decides which view is shown and kept up to date.
import { ended } from './api.js';
import { followClients } from './clients.js';
import { followCluster } from './cluster.js';
import { byId } from './dom.js';
import { followIncidents } from './incidents.js';
import { startKeyList, stopKeyList } from './key_list.js';
import { startKeyView, stopKeyView } from './key_view.js';
import { followLeases } from './lease_view.js';
import { currentRoute, linkTo, VIEWS } from './route.js';
import { isSigningIn, setUpSignIn } from './sign_in.js';
import { showUsage } from './usage.js';

/** @type {import('./cluster.js').Availability} */
let cluster = 'waiting';
let polling = new AbortController();

let table = { route: '', loading: new AbortController() };

/** @param {string} view */
const needsMonitor = (view) => !['keys', 'leases', 'usage'].includes(view);

function allowedView() {
  const { view } = currentRoute();
  return cluster === 'forbidden' && needsMonitor(view) ? 'keys' : view;
}

/** Loads a view other than the cluster and the keys, unless it is shown. @param {string} view */
function loadTable(view) {
  // The page of leases follows the route itself, and so keeps its place in long lists.
  const route = view === 'leases' ? view : view + location.hash;
  if (route === table.route) return;
  table.loading.abort();
  table = { route, loading: new AbortController() };
  if (view === 'incidents') followIncidents(table.loading.signal);
  if (view === 'leases') followLeases(table.loading.signal);
  if (view === 'clients') followClients(table.loading.signal);
  if (view === 'usage') showUsage(table.loading.signal);
}

function showView() {
  const view = allowedView();
  byId('main').hidden = isSigningIn();
  byId('cluster-view').hidden = byId('pause').hidden = view !== 'cluster' || cluster !== 'shown';
  for (const name of VIEWS) {
    if (name !== 'cluster') byId(`${name}-view`).hidden = view !== name;
    const link = byId(`to-${name}`, HTMLAnchorElement);
    link.hidden = cluster === 'forbidden' && needsMonitor(name);
    link.href = linkTo({ view: name });
    link.ariaCurrent = String(name === view);
  }
  const idle = isSigningIn() || ended.aborted;
  loadTable(idle || (needsMonitor(view) && cluster !== 'shown') ? '' : view);
  // A tab in the background holds no watch. It still follows the cluster, for its title.
  if (view === 'keys' && !document.hidden && !idle) {
    startKeyList();
    startKeyView();
  } else {
    stopKeyList();
    stopKeyView();
  }
}

function restart() {
  polling.abort();
  polling = new AbortController();
  cluster = 'waiting';
  showView();
  if (isSigningIn() || ended.aborted) return;
  followCluster(polling.signal, (availability) => {
    if (availability === cluster) return;
    cluster = availability;
    if (cluster === 'forbidden') history.replaceState(null, '', linkTo({ view: allowedView() }));
    showView();
  });
}

addEventListener('hashchange', showView);
document.addEventListener('visibilitychange', showView);
ended.addEventListener('abort', restart);
setUpSignIn(restart);
restart();
