// Polls GET /cluster and hands each report to the panels. docs/reference/openapi.yaml describes its
// fields.
import { ApiError, ask, checkCluster, statusOf } from './api.js';
import { showCharts } from './charts.js';
import { byId, messageOf, setText } from './dom.js';
import { addEvents, lastSerial } from './events.js';
import { timeOfDay } from './format.js';
import { permissions } from './permissions.js';
import { repeat } from './repeat.js';
import { showTables } from './tables.js';
import { showNoVerdict, showVerdict } from './verdict.js';

/**
 * @typedef {{state: string, tone: string, progress: number, text: string}} Replication
 * @typedef {{id: string, problem: string | null, cells: {text: string, tone: string}[],
 *   replication: Replication | null}} Server
 * @typedef {{age_ms: number, writes_per_second: number | null, reads_per_second: number | null,
 *   write_p50_us: number | null, write_p99_us: number | null,
 *   match_lag: Record<string, number | null>}} Sample
 * @typedef {{serial: number, time: string, level: string, node: string, message: string,
 *   fields: string}} LogEvent
 * @typedef {{tone: string, text: string, next: string}} Finding
 * @typedef {{time: string, via: string, boot: number, cluster_id: string, health: string,
 *   verdict: string, next: string, leader: string | null, term: number, commit_index: number,
 *   voters: number, voters_up: number, findings: Finding[], backups?: Finding[],
 *   columns: string[], nodes: Server[], facts: {name: string, text: string}[],
 *   traffic: {name: string, rate: string, p50: string, p99: string}[], history: Sample[],
 *   events: LogEvent[], warnings?: LogEvent[]}} Report
 * @typedef {'waiting' | 'shown' | 'forbidden'} Availability
 */

/** @type {Report | null} */
let shown = null;
let paused = false;

/** @param {string} label why the panels are not current; empty if they are */
function markPanels(label) {
  byId('old').hidden = !label;
  if (!label || !shown) return;
  setText(byId('old'), `${label}: below is what ${shown.via} knew at ${timeOfDay(shown.time)}Z.`);
}

/** @param {Report} report */
function showReport(report) {
  showVerdict(report);
  setText(byId('cluster-id'), report.cluster_id.slice(0, 8));
  setText(byId('source'), `via ${report.via} · ${timeOfDay(report.time)}Z`);
  markPanels(paused ? 'Paused' : '');
  if (paused) return;
  shown = report;
  showTables(report);
  showCharts(report.history);
  addEvents(report);
}

/** @param {unknown} error */
function showFailure(error) {
  const cause = messageOf(error);
  markPanels('Old data');
  if (statusOf(error) === 403) {
    showNoVerdict('KEYS ONLY', cause, 'to see the cluster, sign in as a user with this permission');
  } else if (statusOf(error) === 0) {
    showNoVerdict('UNREACHABLE', `${cause}; the state of the cluster is unknown`,
      'open the console of another server, or wait: this page keeps trying');
  } else {
    showNoVerdict('NOT READY', cause, "wait, or look at this server's log");
  }
}

async function askForReport() {
  // A server that stops, or is in no cluster, tells no permissions, but may still report.
  const may = await permissions().catch((error) =>
    (statusOf(error) === 503 ? null : Promise.reject(error)));
  if (may && !may.monitors) {
    throw new ApiError(`the user '${may.user}' lacks the monitor permission`, 403);
  }
  const answer = await ask(`cluster?events_after=${lastSerial()}`);
  checkCluster(answer.json.cluster_id); // servers up to version 0.5.0 do not refuse the request
  return answer;
}

/** @param {AbortSignal} signal @param {(availability: Availability) => void} onAnswer */
export function followCluster(signal, onAnswer) {
  let forbidden = false;
  repeat(1000, signal, async () => {
    const { json, error } = await askForReport()
      .then(({ json }) => ({ json, error: null }), (error) => ({ json: null, error }));
    if (signal.aborted) return;
    forbidden = error !== null && (forbidden || statusOf(error) === 403);
    if (error) showFailure(error);
    else showReport(json);
    if (forbidden) onAnswer('forbidden');
    else onAnswer(shown ? 'shown' : 'waiting');
  });
}

byId('pause').onclick = () => {
  paused = !paused;
  setText(byId('pause'), paused ? 'Resume' : 'Pause');
  if (paused) markPanels('Paused');
};
