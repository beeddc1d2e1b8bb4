// What the Logs screen asks the node, and how it holds the lines.
import { get } from '../api.js';
import { useTail } from '../lines.js';
import { useEffect, useRef, useState } from '../preact.js';

/**
 * @typedef {{ timestamp: string, line: string, labels: Record<string, string>, fields?: Record<string, string>,
 *   node: string, node_name?: string, tenant: string, state?: string, level: string, service: string,
 *   cut_bytes?: number, source?: string }} Line
 * @typedef {{ nodes: number, stores: number, is_host_alone: boolean, missing: string[] }} Reach
 * @typedef {{ lines: Line[], has_more: boolean, searched: Reach }} Lines
 * @typedef {{ from_ms: number, step_ms: number, buckets: number, lines: number, levels: Record<string, number[]>,
 *   labels: { name: string, value: string, lines: number, errors: number }[],
 *   nodes: { id: string, name: string, lines: number }[], searched: Reach }} Counts
 * @typedef {{ filter: string, since: string, until: string, node: string, tenant: string, contains: string }} Wanted
 * @typedef {{ lines: Line[], hasMore: boolean, searched: Reach | null, failure: Error | null, isBusy: boolean }} Held
 */

export const linesMax = 10_000;

const linesPerPage = 1000;
const linesPerSecond = 300; // more than anybody reads
const storedAfter = 1500; // milliseconds until a line that the tail has missed can be found

/** @type {Held} */
const nothing = { lines: [], hasMore: false, searched: null, failure: null, isBusy: true };

/**
 * @param {Record<string, string | number>} values
 * @returns {URLSearchParams} those that are given
 */
export const parametersOf = values =>
  new URLSearchParams(Object.entries(values).filter(([, value]) => value).map(([name, value]) => [name, `${value}`]));

/**
 * @param {URLSearchParams} query of the screen's URL
 * @returns {Wanted}
 */
export function wantedOf(query) {
  const [filter, since, until, node, tenant] =
    ['filter', 'since', 'until', 'node', 'tenant'].map(name => query.get(name) ?? '');
  return { filter, since, until, node, tenant, contains: query.has('whole') ? '' : 'true' };
}

/**
 * By its beginning: a tail cuts a long line sooner than a search does.
 * @param {Line} line
 */
const keyOf = line => `${line.timestamp} ${line.service} ${line.line.slice(0, 1024)}`;

/**
 * @param {Line} line
 * @returns {string} a short name of it, for an address
 */
export function idOf(line) {
  let hash = 0;
  for (const letter of keyOf(line)) hash = (Math.imul(hash, 31) + letter.charCodeAt(0)) | 0;
  return `${line.timestamp}-${(hash >>> 0).toString(36)}`;
}

/**
 * @param {Line[]} lines
 * @param {string} id
 */
export function indexOf(lines, id) {
  const [timestamp] = id.split('-');
  return lines.findIndex(line => line.timestamp === timestamp && idOf(line) === id);
}

/**
 * @param {Line[]} held
 * @param {Line[]} fresh
 * @param {boolean} areNewer they go before those of the same instant
 * @returns {Line[]} newest first, each once
 */
export function merge(held, fresh, areNewer, most = linesMax) {
  const times = new Set(fresh.map(line => line.timestamp));
  const known = new Set(held.filter(line => times.has(line.timestamp)).map(keyOf));
  const added = fresh.filter(line => !known.has(keyOf(line)) && known.add(keyOf(line)));
  return (areNewer ? [...added, ...held] : [...held, ...added])
    .sort(({ timestamp: one }, { timestamp: other }) =>
      other.length - one.length || Number(one < other) - Number(one > other))
    .slice(0, most);
}

/**
 * The newest lines that match, older ones on request, and new ones while they are followed.
 * @param {Wanted} wanted
 * @param {boolean} isFollowing
 * @param {number} turn another one searches again
 * @returns {Held & { older: () => Promise<void>, lost: number, refused: string[] }}
 */
export function useLines(wanted, isFollowing, turn) {
  const [held, setHeld] = useState(nothing);
  const stop = useRef(new AbortController());
  /**
   * @param {Record<string, string | number>} more
   * @param {(before: Held, answer: Lines) => Partial<Held>} take
   */
  const load = async (more, take) => {
    const { signal } = stop.current;
    try {
      const answer = await get(`/api/v1/logs?${parametersOf({ ...wanted, limit: linesPerPage, ...more })}`, { signal });
      if (!signal.aborted) setHeld(before => ({ ...before, searched: answer.searched, ...take(before, answer) }));
    } catch (failure) {
      if (!signal.aborted) setHeld(before => ({ ...before, failure, isBusy: false }));
    }
  };
  useEffect(() => {
    stop.current = new AbortController();
    setHeld(nothing);
    load({}, (before, answer) => ({
      // What a search says of a line is more than what a tail says.
      lines: merge(answer.lines, before.lines, true), hasMore: answer.has_more, isBusy: false,
    }));
    const timer = isFollowing && setTimeout(
      () => load({}, (before, answer) => ({ lines: merge(before.lines, answer.lines, true) })), storedAfter);
    return () => {
      stop.current.abort();
      clearTimeout(timer);
    };
  }, [`${parametersOf(wanted)}`, isFollowing, turn]);
  const { lost, refused } = useTail(wanted.filter || '{}', linesPerSecond, isFollowing, fresh => {
    const mine = fresh.filter(line =>
      (!wanted.node || line.node === wanted.node) && (!wanted.tenant || line.tenant === wanted.tenant));
    setHeld(before => ({ ...before, lines: merge(before.lines, mine.reverse(), true) }));
  }, Boolean(wanted.contains));
  const older = async () => {
    if (held.isBusy || held.failure || !held.hasMore || held.lines.length >= linesMax) return;
    // The last instant may have more lines, so it is asked for again.
    const { timestamp } = held.lines.at(-1);
    const again = held.lines.filter(line => line.timestamp === timestamp).length;
    setHeld(before => ({ ...before, isBusy: true }));
    await load(
      { until: `${BigInt(timestamp) + 1n}`.padStart(19, '0'), limit: Math.min(linesPerPage + again, linesMax) },
      (before, answer) => {
        const lines = merge(before.lines, answer.lines, false);
        return { lines, hasMore: answer.has_more && lines.length > before.lines.length, isBusy: false };
      });
  };
  return { ...held, older, lost: isFollowing ? lost : 0, refused: isFollowing ? refused : [] };
}
