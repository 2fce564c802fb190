// Sends requests to the server that the page came from.

const SLOW_MS = 2000;

/** Fires "unauthenticated" at an answer with 401, and "slow" when an answer is overdue. */
export const requests = new EventTarget();

let authorization = '';

/** Sets the header Authorization of further requests. @param {string} header */
export function authorize(header) {
  authorization = header;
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

/**
 * Returns a successful response whose body is not read yet, or throws an ApiError.
 * @param {string} path @param {AbortSignal} signal @param {object} [body] sent with POST
 */
export async function send(path, signal, body) {
  const sent = authorization;
  const overdue = setTimeout(() => requests.dispatchEvent(new Event('slow')), SLOW_MS);
  const response = await fetch(path, {
    method: body ? 'POST' : 'GET',
    headers: {
      Accept: 'application/json',
      ...(body && { 'Content-Type': 'application/json' }),
      ...(sent && { Authorization: sent }),
    },
    body: JSON.stringify(body),
    credentials: 'omit', // no cookies, and no password dialog of the browser at a 401
    cache: 'no-store',
    signal,
  }).catch(throwNoAnswer).finally(() => clearTimeout(overdue));
  if (response.ok) return response;

  const refusal = await response.json().catch(() => null);
  if (!refusal?.outcome) {
    throw new ApiError(`${location.host} answers only with HTTP status ${response.status}`);
  }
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
