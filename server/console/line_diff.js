// Compares two texts line by line.

/** @typedef {{sign: ' ' | '-' | '+', text: string}} DiffLine */

// Beyond this many pairs of lines, the differing middle is shown as replaced entirely.
const MOST_PAIRS = 4_000_000;

/** @param {DiffLine['sign']} sign @param {string[]} texts @returns {DiffLine[]} */
const signed = (sign, texts) => texts.map((text) => ({ sign, text }));

/**
 * Finds a longest common subsequence.
 * @param {string[]} old @param {string[]} next @returns {DiffLine[]}
 */
function align(old, next) {
  if (old.length * next.length > MOST_PAIRS) return [...signed('-', old), ...signed('+', next)];
  const width = next.length + 1;
  const common = new Uint32Array((old.length + 1) * width);
  /** @param {number} i @param {number} j */
  const after = (i, j) => common[i * width + j] ?? 0;
  for (let i = old.length - 1; i >= 0; --i) {
    for (let j = next.length - 1; j >= 0; --j) {
      common[i * width + j] =
        old[i] === next[j] ? after(i + 1, j + 1) + 1 : Math.max(after(i + 1, j), after(i, j + 1));
    }
  }
  /** @type {DiffLine[]} */
  const lines = [];
  let i = 0;
  let j = 0;
  while (i < old.length && j < next.length) {
    const sign = old[i] === next[j] ? ' ' : after(i + 1, j) >= after(i, j + 1) ? '-' : '+';
    lines.push({ sign, text: (sign === '+' ? next[j] : old[i]) ?? '' });
    if (sign !== '+') ++i;
    if (sign !== '-') ++j;
  }
  return [...lines, ...signed('-', old.slice(i)), ...signed('+', next.slice(j))];
}

/** @param {string[]} old @param {string[]} next @returns {DiffLine[]} */
export function diffLines(old, next) {
  const shorter = Math.min(old.length, next.length);
  let head = 0;
  while (head < shorter && old[head] === next[head]) ++head;
  let tail = 0;
  while (head + tail < shorter && old.at(-1 - tail) === next.at(-1 - tail)) ++tail;
  return [
    ...signed(' ', old.slice(0, head)),
    ...align(old.slice(head, old.length - tail), next.slice(head, next.length - tail)),
    ...signed(' ', old.slice(old.length - tail)),
  ];
}
