// Sends requests to the server that the page came from, and only to the cluster that it first
// reached there. Behind a tunnel or a proxy, another cluster can take over the address.

const SLOW_MS = 2000;
const CLUSTER_ID = 'Anchor-Cluster-Id';

/**
 * Fires these events:
 * - "identified" when the cluster is known, before the first request is sent to it;
 * - "other-cluster", with that cluster's id as its detail;
 * - "unauthenticated" at an answer with 401;
 * - "user", with the name of the user as its detail, whenever the permissions are read;
 * - "slow" when an answer is overdue.
 */
export const requests = new EventTarget();

const ending = new AbortController();
/** Is aborted when the page has sent its last request. */
export const ended = ending.signal;

let authorization = '';
let cluster = '';

/** Returns the id of the page's cluster; empty until a server with a cluster has answered. */
export const clusterId = () => cluster;

/** Sets the header Authorization of further requests. @param {string} header */
export function authorize(header) {
  authorization = header;
}

/** Interrupts all requests, and lets further ones fail. */
export function endRequests() {
  ending.abort();
}

/** Fires "other-cluster" if an answer has come from one. @param {string} id */
export function checkCluster(id) {
  if (!cluster || id === cluster) return;
  requests.dispatchEvent(new CustomEvent('other-cluster', { detail: id }));
}

export class ApiError extends Error {
  /**
   * @param {string} message
   * @param {number} status 0 if anchor has not answered, even if a proxy has
   * @param {string} outcome
   */
  constructor(message, status = 0, outcome = 'unknown') {
    super(message);
    this.status = status;
    this.outcome = outcome;
  }
}

/** @param {unknown} error */
export const statusOf = (error) => (error instanceof ApiError ? error.status : 0);

/** @returns {never} */
function throwNoAnswer() {
  throw new ApiError(`${location.host} does not answer`);
}

/** @param {Response} response */
const foreignAnswer = ({ status }) =>
  new ApiError(`${location.host} answers only with HTTP status ${status}`);

/** @param {string} path @param {AbortSignal} signal @param {RequestInit} [request] */
function exchange(path, signal, request) {
  const overdue = setTimeout(() => requests.dispatchEvent(new Event('slow')), SLOW_MS);
  return fetch(path, {
    ...request,
    credentials: 'omit', // no cookies, and no password dialog of the browser at a 401
    cache: 'no-store',
    signal: AbortSignal.any([signal, ended]),
  }).catch(throwNoAnswer).finally(() => clearTimeout(overdue));
}

/** Asks for the cluster's id, without credentials. @param {AbortSignal} signal */
async function identify(signal) {
  const response = await exchange('livez', signal);
  if (!response.ok) throw foreignAnswer(response);
  const id = response.headers.get(CLUSTER_ID); // absent while the server is in no cluster
  if (cluster || !id) return;
  cluster = id;
  requests.dispatchEvent(new Event('identified'));
}

/**
 * Returns a successful response whose body is not read yet, or throws an ApiError.
 * @param {string} path @param {AbortSignal} signal
 * @param {object} [body] a Blob is sent with PUT, and other objects as JSON with POST
 */
export async function send(path, signal, body) {
  if (!cluster) await identify(signal);
  const sent = authorization;
  const isRaw = body instanceof Blob;
  const response = await exchange(path, signal, {
    method: isRaw ? 'PUT' : body ? 'POST' : 'GET',
    body: isRaw ? body : JSON.stringify(body),
    headers: {
      Accept: 'application/json',
      ...(body && !isRaw && { 'Content-Type': 'application/json' }),
      ...(cluster && { 'Anchor-Cluster': cluster }),
      ...(sent && { Authorization: sent }),
    },
  });
  if (response.ok) return response;

  const refusal = await response.json().catch(() => null);
  if (refusal?.code === 'other_cluster') checkCluster(response.headers.get(CLUSTER_ID) ?? '?');
  if (!refusal?.outcome) throw foreignAnswer(response);
  if (response.status === 401 && sent === authorization) {
    requests.dispatchEvent(new Event('unauthenticated'));
  }
  throw new ApiError(refusal.error, response.status, refusal.outcome);
}

/**
 * Returns the answer to a request, or throws an ApiError.
 * @param {string} path
 * @param {{body?: object, timeoutMs?: number, parse?: (text: string) => any}} [options]
 * @returns {Promise<{json: any, headers: Headers}>}
 */
export async function ask(path, { body, timeoutMs = 5000, parse = JSON.parse } = {}) {
  const response = await send(path, AbortSignal.timeout(timeoutMs), body);
  const json = await response.text().then(parse).catch(throwNoAnswer);
  return { json, headers: response.headers };
}

/** Yields a response's text as it arrives, or throws an ApiError. @param {Response} response */
export async function* chunksOf({ body }) {
  if (!body) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  try {
    for (;;) {
      const { done, value } = await reader.read().catch(throwNoAnswer);
      if (done) return;
      yield value;
    }
  } finally {
    reader.cancel().catch(() => {}); // frees the connection if the caller stops early
  }
}
