/**
 * Runs `step` repeatedly, with a pause after each run, until `signal` is aborted.
 * @param {number} pauseMs @param {AbortSignal} signal @param {() => Promise<void>} step
 */
export async function repeat(pauseMs, signal, step) {
  while (!signal.aborted) {
    await step().catch(reportError);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}
