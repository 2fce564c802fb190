// Starts the console, and decides which view is shown and kept up to date.
import { followCluster } from './cluster.js';
import { byId } from './dom.js';
import { startKeyList, stopKeyList } from './key_list.js';
import { startKeyView, stopKeyView } from './key_view.js';
import { currentRoute, linkTo } from './route.js';
import { isSigningIn, setUpSignIn } from './sign_in.js';

/** @type {import('./cluster.js').Availability} */
let cluster = 'waiting';
let polling = new AbortController();

function showView() {
  const view = cluster === 'forbidden' ? 'keys' : currentRoute().view;
  byId('main').hidden = isSigningIn();
  byId('cluster-view').hidden = byId('pause').hidden = view !== 'cluster' || cluster !== 'shown';
  byId('keys-view').hidden = view !== 'keys';
  byId('to-cluster').hidden = cluster === 'forbidden';
  for (const name of /** @type {const} */ (['cluster', 'keys'])) {
    const link = byId(`to-${name}`, HTMLAnchorElement);
    link.href = linkTo({ view: name });
    link.ariaCurrent = String(name === view);
  }
  // A tab in the background holds no watch. It still follows the cluster, for its title.
  if (view === 'keys' && !document.hidden && !isSigningIn()) {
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
  if (isSigningIn()) return;
  followCluster(polling.signal, (availability) => {
    if (availability === cluster) return;
    cluster = availability;
    if (cluster === 'forbidden') history.replaceState(null, '', linkTo({ view: 'keys' }));
    showView();
  });
}

addEventListener('hashchange', showView);
document.addEventListener('visibilitychange', showView);
setUpSignIn(restart);
restart();
