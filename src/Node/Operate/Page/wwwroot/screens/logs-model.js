// What the Logs screen asks the node, and how it holds the lines.
import { get } from '../api.js';
import { createJoiner, linesOf } from '../entries.js';
import { useTail } from '../lines.js';
import { useEffect, useRef, useState } from '../preact.js';

/**
 * @typedef {{ timestamp: string, line: string, labels: Record<string, string>, fields?: Record<string, string>,
 *   node: string, node_name?: string, tenant: string, state?: string, level: string, service: string,
 *   cut_bytes?: number, source?: string, entry?: string, is_context?: boolean, exception?: string,
 *   display_name?: string, scope?: string, pod?: string, file?: string, host?: string,
 *   rest?: Line[], marker?: { mood: string, isDeploy?: boolean } }} Line with `marker`, it is an event and not stored
 * @typedef {{ nodes: number, stores: number, is_host_alone: boolean, missing: string[], history?: string[],
 *   nodes_without_sources?: number }} Reach
 * @typedef {{ lines: Line[], has_more: boolean, searched: Reach, last_match?: string }} Lines
 * @typedef {{ from_ms: number, step_ms: number, buckets: number, lines: number, levels: Record<string, number[]>,
 *   labels: { name: string, value: string, lines: number, errors: number }[], trace_lines?: number[],
 *   services: { service: string, scope: string, lines: number }[],
 *   nodes: { id: string, name: string, lines: number }[], searched: Reach }} Counts
 * @typedef {{ filter: string, since: string, until: string, node: string, tenant: string, contains: string }} Wanted
 * @typedef {{ lines: Line[], hasMore: boolean, searched: Reach | null, failure: Error | null, isBusy: boolean,
 *   lastMatch?: string, wasPageEmpty?: boolean, filled?: object[], pending?: Line[] }} Held `lines` are entries,
 *   newest first. `pending` are new ones that wait outside a full list, while the reader has scrolled back
 * @typedef {{ pending: Line[], setScrolled: (isScrolled: boolean) => void }} Live of a list that is or was followed
 */

export const linesMax = 10_000;

const storedLinesMax = 100_000; // in all entries; no further page is loaded then
const linesPerPage = 1000;
const linesPerSecond = 300; // more than anybody reads
const storedAfter = 1500; // milliseconds until a line that the tail has missed can be found
const searchAgainEvery = 5000; // milliseconds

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

/** @type {(one: Line, other: Line) => number} negative if the first is newer */
export const compareAge = ({ timestamp: one }, { timestamp: other }) =>
  other.length - one.length || Number(one < other) - Number(one > other);

/**
 * @param {Line[]} held
 * @param {Line[]} fresh
 * @param {boolean} areNewer they go before those of the same instant
 * @returns {Line[]} newest first, each entry once and as complete as it is known
 */
export function merge(held, fresh, areNewer, most = linesMax) {
  const times = new Set(fresh.flatMap(linesOf).map(line => line.timestamp));
  const known = new Map(held.filter(line => times.has(line.timestamp)).map(line => [keyOf(line), line]));
  const added = fresh.filter(line => {
    const same = known.get(keyOf(line));
    if (!same) known.set(keyOf(line), line);
    else if (line.rest?.length > same.rest?.length)
      Object.assign(same, { rest: line.rest, level: line.level, exception: line.exception });
    return !same;
  });
  // A tail that starts in the middle of an entry takes its remainder for an entry.
  const parts = new Set(fresh.flatMap(line => line.rest ?? []).map(line => known.get(keyOf(line))));
  return (areNewer ? [...added, ...held] : [...held, ...added]).filter(line => !parts.has(line))
    .sort(compareAge).slice(0, most);
}

/**
 * New lines push the oldest out of a full list, unless somebody may be reading those.
 * @param {Held} held
 * @param {Line[]} fresh
 * @param {boolean} isScrolled
 * @returns {Partial<Held>}
 */
function addNewer({ lines, pending = [] }, fresh, isScrolled) {
  if (isScrolled && lines.length >= linesMax) return { pending: merge(pending, fresh, true) };
  return { lines: merge(lines, [...fresh, ...pending], true, isScrolled ? Infinity : linesMax), pending: [] };
}

/**
 * Turning Follow on starts a new search. Turning it off keeps the lines, and so the reader's place.
 * @param {string} key of all else that starts a new search
 * @param {boolean} isFollowing
 * @returns {{ isFollowing: boolean, isLive: boolean, isScrolled: boolean, tail?: ReturnType<typeof useTail> }} the
 *   same object until a new search starts
 */
function useSearch(key, isFollowing) {
  const search = useRef(null);
  if (search.current?.key !== key || (isFollowing && !search.current.isFollowing))
    search.current = { key, isLive: isFollowing, isScrolled: false };
  search.current.isFollowing = isFollowing;
  return search.current;
}

/**
 * The newest or oldest entries that match, further ones on request, and new ones while they are followed.
 * @param {Wanted} wanted
 * @param {{ isFollowing: boolean, isOldestFirst: boolean, turn: number }} how another `turn` searches again
 * @returns {Held & { loadMore: () => Promise<void>, lost: number, refused: string[],
 *   gaps: import('../lines.js').Gap[], live: Live | null }}
 */
export function useLines(wanted, { isFollowing, isOldestFirst, turn }) {
  const [held, setHeld] = useState(nothing);
  const stop = useRef(new AbortController());
  const search = useSearch(`${parametersOf(wanted)} ${isOldestFirst} ${turn}`, isFollowing);
  // A kind is known only when its entry has ended, so no tail can filter by it. The search is repeated instead.
  const isTailed = isFollowing && !/(^|\s)-?error_kind!?=/.test(wanted.filter);
  /**
   * @param {Record<string, string | number>} more
   * @param {(before: Held, page: Held) => Partial<Held>} take
   */
  const load = async (more, take) => {
    const { signal } = stop.current;
    try {
      const page = await readPage({ ...wanted, ...more }, isOldestFirst, signal);
      if (!signal.aborted) setHeld(before => ({ ...before, searched: page.searched, ...take(before, page) }));
    } catch (failure) {
      if (!signal.aborted) setHeld(before => ({ ...before, failure, isBusy: false }));
    }
  };
  useEffect(() => {
    stop.current = new AbortController();
    setHeld(nothing);
    // What a search says of a line is more than what a tail says.
    load({}, (before, page) =>
      ({ ...page, lines: merge(page.lines, before.lines, true), wasPageEmpty: page.lines.length === 0 }));
    const { signal } = stop.current;
    const catchUp = async () => {
      if (!isTailed && !search.isFollowing) return;
      if (isTailed || !document.hidden)
        await load({}, (before, page) => ({ ...addNewer(before, page.lines, search.isScrolled), failure: null }));
      if (!isTailed && !signal.aborted) timer = setTimeout(catchUp, searchAgainEvery);
    };
    let timer = isFollowing && setTimeout(catchUp, storedAfter);
    return () => {
      stop.current.abort();
      clearTimeout(timer);
    };
  }, [search]);
  const tail = useTail(wanted.filter || '{}', linesPerSecond, isTailed, fresh => {
    const mine = fresh.filter(line =>
      (!wanted.node || [line.node, line.node_name].includes(wanted.node))
      && (!wanted.tenant || line.tenant === wanted.tenant));
    setHeld(before => ({ ...before, ...addNewer(before, mine.reverse(), search.isScrolled) }));
  }, { contains: Boolean(wanted.contains), entries: true });
  if (isFollowing) search.tail = tail; // the list still lacks those lines after Follow is turned off
  const { lost, refused, gaps } = search.tail ?? tail;
  useAfterGap(gaps.at(-1), gap => load({}, (before, page) => ({
    ...addNewer(before, page.lines, search.isScrolled), failure: null,
    filled: gaps.filter(known => (known === gap ? covers(page, gap) : before.filled?.includes(known))),
  })));
  const loadMore = async () => {
    if (held.isBusy || held.failure || !held.hasMore || !held.lastMatch || isFull(held.lines)) return;
    setHeld(before => ({ ...before, isBusy: true }));
    await load(describeNextPage(held, isOldestFirst), (before, page) => {
      const lines = merge(before.lines, page.lines, isOldestFirst, Infinity);
      const wasPageEmpty = lines.length <= before.lines.length;
      const isStuck = wasPageEmpty && page.lastMatch === before.lastMatch;
      return { ...page, lines, wasPageEmpty, hasMore: page.hasMore && !isStuck };
    });
  };
  useEffect(() => {
    if (held.wasPageEmpty) loadMore(); // the list has not changed, so it does not ask
  }, [held.lastMatch]);
  const unfilled = gaps.filter(gap => !held.filled?.includes(gap));
  /** @param {boolean} isScrolled */
  const setScrolled = isScrolled => {
    search.isScrolled = isScrolled;
    if (isScrolled) return;
    setHeld(before => (before.pending?.length ? { ...before, ...addNewer(before, [], false) } : before));
  };
  const live = search.isLive ? { pending: held.pending ?? [], setScrolled } : null;
  return { ...held, failure: held.failure ?? tail.failure, loadMore, lost, refused, gaps: unfilled, live };
}

/**
 * @param {Record<string, string | number>} parameters
 * @param {boolean} isOldestFirst
 * @param {AbortSignal} signal
 * @returns {Promise<Held>}
 */
async function readPage(parameters, isOldestFirst, signal) {
  const direction = isOldestFirst ? 'forward' : '';
  /** @type {Lines} */
  const answer = await get(
    `/api/v1/logs?${parametersOf({ limit: linesPerPage, entries: 'true', direction, ...parameters })}`, { signal });
  const entries = createJoiner()(answer.lines);
  return {
    lines: isOldestFirst ? entries.reverse() : entries, hasMore: answer.has_more, lastMatch: answer.last_match,
    searched: answer.searched, failure: null, isBusy: false,
  };
}

/** @type {(gap: import('../lines.js').Gap | undefined, search: (gap: import('../lines.js').Gap) => void) => void} */
const useAfterGap = (gap, search) => useEffect(() => {
  const timer = gap && setTimeout(search, storedAfter, gap);
  return () => clearTimeout(timer);
}, [gap]);

/** @type {(page: Held, gap: import('../lines.js').Gap) => boolean} */
const covers = ({ searched, hasMore, lastMatch }, gap) => searched.stores === searched.nodes
  && searched.missing.length === 0 && (!hasMore || Number(lastMatch) / 1e6 < gap.from);

/** @param {Line[]} entries */
export const isFull = entries => entries.length >= linesMax
  || entries.reduce((lines, entry) => lines + entry.rest.length + 1, 0) >= storedLinesMax;

/**
 * The last instant may have more matches, so it is asked for again.
 * @param {Held} held
 * @param {boolean} isOldestFirst
 */
function describeNextPage({ lines, lastMatch }, isOldestFirst) {
  const again = lines.filter(entry => [entry, ...entry.rest].some(line => line.timestamp === lastMatch)).length;
  const time = `${BigInt(lastMatch) + (isOldestFirst ? 0n : 1n)}`.padStart(19, '0');
  return { [isOldestFirst ? 'since' : 'until']: time, limit: Math.min(linesPerPage + again, linesMax) };
}
