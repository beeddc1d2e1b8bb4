// Which lines are the same line. A tail delivers a line once for each destination, and a search may find it too.
// Replicas write equal lines at the same instant, so time and text are not enough.
import { linesOf } from './entries.js';

/** @typedef {import('./screens/logs-model.js').Line} Line */

const keyLengthMax = 1024; // a tail cuts a long line sooner than a search does

/** @type {WeakMap<Line, string>} */
const ids = new WeakMap();

/** @type {WeakMap<Line, Map<string, string>>} for each row, the destinations that a tail has named, with their node */
const copies = new WeakMap();

/** @type {WeakMap<Line, Line>} the row of each line that was listed. A tail delivers an entry again when it grows */
const rowsByLine = new WeakMap();

/**
 * @param {Line} line
 * @returns {string} a short name of it, for an address
 */
export function idOf(line) {
  if (ids.has(line)) return ids.get(line);
  // A search adds service_name, and a tail does not.
  const labels = Object.entries(line.labels ?? {}).filter(([name]) => name !== 'service_name').sort();
  const text = `${line.node} ${line.tenant} ${line.service} ${line.pod} ${labels} ${line.line}`;
  let hash = 0;
  for (let at = 0; at < text.length; at++) hash = (Math.imul(hash, 31) + text.charCodeAt(at)) | 0;
  ids.set(line, `${line.timestamp}-${(hash >>> 0).toString(36)}`);
  return ids.get(line);
}

/** @param {Line} row */
function copiesOf(row) {
  if (!copies.has(row)) copies.set(row, new Map(row.destination === undefined ? [] : [[row.destination, row.node]]));
  return copies.get(row);
}

/** @param {Line} row */
export const destinationsOf = row => [...copiesOf(row).keys()];

/** @type {(one?: Record<string, string>, other?: Record<string, string>) => boolean} a store may add names */
const agree = (one, other) =>
  Object.entries(one ?? {}).every(([name, value]) => !Object.hasOwn(other ?? {}, name) || other[name] === value);

/** @type {(cut: Line, whole: Line) => boolean} the cut may have broken the last character */
const isCutFrom = (cut, whole) => cut.cut_bytes > 0 && whole.line.startsWith(cut.line.slice(0, -1));

/** @type {(one: Line, other: Line) => boolean} */
const mayBeSame = (one, other) => agree(one.labels, other.labels) && agree(one.fields, other.fields)
  && one.pod === other.pod && (one.line === other.line || isCutFrom(one, other) || isCutFrom(other, one));

/** Pairs lines with rows. Each row takes at most one line of a search, and one for each destination of a tail. */
class Pairing {
  /** @type {Map<string, Line[]>} */
  #rows = new Map();

  /** @type {Set<Line>} */
  #searched = new Set();

  /** @param {Line} line */
  #near(line) {
    const key = `${line.timestamp} ${line.service} ${line.line.slice(0, keyLengthMax)}`;
    if (!this.#rows.has(key)) this.#rows.set(key, []);
    return this.#rows.get(key);
  }

  /** @type {(row: Line, line: Line) => boolean} */
  #isFree(row, line) {
    if (line.destination === undefined) return !this.#searched.has(row);
    return [...copiesOf(row)].every(([destination, node]) => destination !== line.destination && node === line.node);
  }

  /** @param {Line} row */
  list(row) {
    this.#near(row).push(row);
  }

  /** @param {Line} line */
  findAll(line) {
    return this.#near(line).filter(row => mayBeSame(row, line));
  }

  /**
   * @param {Line} line
   * @param {boolean} isExact the row must also have the same node, tenant and label names
   */
  find(line, isExact) {
    return this.#near(line).find(row =>
      (!isExact || idOf(row) === idOf(line)) && this.#isFree(row, line) && mayBeSame(row, line));
  }

  /** @type {(row: Line, line: Line) => void} */
  pair(row, line) {
    if (line.destination === undefined) this.#searched.add(row);
    else rowsByLine.set(line, row);
    for (const [destination, node] of copiesOf(line)) copiesOf(row).set(destination, node);
    complete(row, line);
  }
}

/** @type {(row: Line, line: Line) => void} */
function complete(row, line) {
  if (line.rest?.length > row.rest?.length)
    Object.assign(row, { rest: line.rest, level: line.level, exception: line.exception });
}

/**
 * Compares arriving entries with the rows of a list, and completes the rows of those that it has already.
 * @param {Line[]} rows
 * @param {Line[]} fresh from one search, or from a tail
 * @returns {{ added: Line[], parts: Set<Line> }} the entries that need a row, and the rows that are a part of another
 */
export function findNew(rows, fresh) {
  const pairing = new Pairing();
  const times = new Set(fresh.flatMap(linesOf).map(line => line.timestamp));
  for (const row of rows) if (times.has(row.timestamp)) pairing.list(row);
  // Exact pairs come first, so that no line takes the row of a similar one.
  const unpaired = fresh.filter(line => {
    const row = pairing.find(line, true);
    if (row) pairing.pair(row, line);
    return !row;
  });
  const added = unpaired.filter(line => {
    const row = pairing.find(line, true) ?? pairing.find(line, false);
    if (!row) pairing.list(line);
    pairing.pair(row ?? line, line);
    return !row;
  });
  // A tail that starts in the middle of an entry takes its remainder for an entry.
  return { added, parts: new Set(fresh.flatMap(entry => entry.rest ?? []).flatMap(line => pairing.findAll(line))) };
}

/**
 * Completes the rows of the entries that a tail has delivered before.
 * @param {Line[]} entries from a tail
 * @returns {Line[]} the others
 */
export const skipGrown = entries => entries.filter(entry => {
  const row = rowsByLine.get(entry);
  if (row) complete(row, entry);
  return !row;
});
