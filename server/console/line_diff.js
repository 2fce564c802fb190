// Compares two texts line by line.

/** @typedef {{sign: ' ' | '-' | '+', text: string}} DiffLine */

// Beyond this many changed lines or compared pairs, the differing middle counts as replaced.
const MOST_CHANGES = 2000;
const MOST_PAIRS = 20_000_000;

/** @param {DiffLine['sign']} sign @param {string[]} texts @returns {DiffLine[]} */
const signed = (sign, texts) => texts.map((text) => ({ sign, text }));

/**
 * Element k of row d is the furthest position in the old text that is reached with d changes, k of
 * which are deletions. Returns where the last of these changes leads, and whether it is a deletion.
 * @param {Int32Array[]} rows @param {number} changes @param {number} deletions
 */
function lastChange(rows, changes, deletions) {
  const afterDeletion = (rows[changes - 1]?.[deletions - 1] ?? -1) + 1;
  const afterInsertion = rows[changes - 1]?.[deletions] ?? -1;
  return { at: Math.max(afterDeletion, afterInsertion), deletes: afterDeletion > afterInsertion };
}

/**
 * Returns the lines along the path that ends in the last row.
 * @param {string[]} old @param {string[]} next @param {Int32Array[]} rows @param {number} deletions
 */
function traceBack(old, next, rows, deletions) {
  /** @type {DiffLine[][]} */
  const parts = [];
  for (let changes = rows.length - 1; changes >= 0; --changes) {
    const { at, deletes } = lastChange(rows, changes, deletions);
    parts.push(signed(' ', old.slice(at, rows[changes][deletions])));
    if (changes === 0) break;
    parts.push(deletes ? signed('-', [old[at - 1]])
      : signed('+', [next[at + changes - 2 * deletions - 1]]));
    if (deletes) --deletions;
  }
  return parts.reverse().flat();
}

/**
 * Finds the fewest changes with Myers' algorithm. Returns null if that is too much work.
 * @param {string[]} old @param {string[]} next @returns {DiffLine[] | null}
 */
function align(old, next) {
  if (old.length === 0 || next.length === 0) return [...signed('-', old), ...signed('+', next)];
  /** @type {Int32Array[]} */
  const rows = [];
  let pairs = 0;
  for (let changes = 0; changes <= MOST_CHANGES; ++changes) {
    const row = new Int32Array(changes + 1);
    rows.push(row);
    for (let deletions = 0; deletions <= changes; ++deletions) {
      const ahead = changes - 2 * deletions; // of the position in the new text
      let { at } = lastChange(rows, changes, deletions);
      for (; at < old.length && old[at] === next[at + ahead]; ++at) ++pairs;
      row[deletions] = at;
      if (at === old.length && at + ahead === next.length) {
        return traceBack(old, next, rows, deletions);
      }
      if (pairs > MOST_PAIRS) return null;
    }
  }
  return null;
}

/**
 * Returns the lines of both texts. Unless `minimal`, lines marked as changed may be in both.
 * @param {string[]} old @param {string[]} next @returns {{lines: DiffLine[], minimal: boolean}}
 */
export function diffLines(old, next) {
  const shorter = Math.min(old.length, next.length);
  let head = 0;
  while (head < shorter && old[head] === next[head]) ++head;
  let tail = 0;
  while (head + tail < shorter && old.at(-1 - tail) === next.at(-1 - tail)) ++tail;
  const removed = old.slice(head, old.length - tail);
  const added = next.slice(head, next.length - tail);
  const aligned = align(removed, added);
  const lines = [
    ...signed(' ', old.slice(0, head)),
    ...(aligned ?? [...signed('-', removed), ...signed('+', added)]),
    ...signed(' ', old.slice(old.length - tail)),
  ];
  return { lines, minimal: aligned !== null };
}
