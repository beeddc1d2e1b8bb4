// What the Logs screen asks the node, and how it holds the lines.
import { announceRetry, get, isTemporary, retryAfter } from '../api.js';
import { createJoiner } from '../entries.js';
import { selectsUnknownLevel } from '../filter.js';
import { findNew, idOf, skipGrown } from '../identity.js';
import { useTail } from '../lines.js';
import { useEffect, useRef, useState } from '../preact.js';

/**
 * @typedef {{ timestamp: string, line: string, labels: Record<string, string>, fields?: Record<string, string>,
 *   node: string, node_name?: string, tenant: string, state?: string, level: string, service: string,
 *   cut_bytes?: number, source?: string, entry?: string, is_context?: boolean, exception?: string,
 *   display_name?: string, scope?: string, pod?: string, file?: string, host?: string, destination?: string,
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
 *   lastMatch?: string, wasPageEmpty?: boolean, pending?: Line[] }} Held `lines` are entries,
 *   newest first. `pending` are new ones that wait outside a full list, while the reader has scrolled back
 * @typedef {{ pending: Line[], setScrolled: (isScrolled: boolean) => void }} Live of a list that is or was followed
 */

export const linesMax = 10_000;

const storedLinesMax = 100_000; // in all entries; no further page is loaded then
const linesPerPage = 1000;
const linesPerSecond = 300; // more than anybody reads
const storedAfter = 1500; // milliseconds until a line that the tail has missed can be found
const gapMargin = 10_000; // milliseconds by which a line's timestamp may precede its arrival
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
  const { added, parts } = findNew(held, fresh);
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
  const all = pending.length > 0 ? merge(lines, pending, true, Infinity) : lines;
  return { lines: merge(all, fresh, true, isScrolled ? Infinity : linesMax), pending: [] };
}

/**
 * Turning Follow on starts a new search. Turning it off keeps the lines, and so the reader's place.
 * @param {string} key of all else that starts a new search
 * @param {boolean} isFollowing
 * @returns {{ isFollowing: boolean, isLive: boolean, isScrolled: boolean }} the same object until a new search starts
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
      if (signal.aborted) return;
      setHeld(before => ({ ...before, searched: page.searched, failure: null, ...take(before, page) }));
    } catch (failure) {
      if (signal.aborted) return;
      setHeld(before => ({ ...before, failure: announceRetry(failure), isBusy: false }));
      if (!isTemporary(failure)) return;
      await new Promise(resume => setTimeout(resume, retryAfter));
      if (!signal.aborted) await load(more, take);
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
        await load({}, (before, page) => addNewer(before, page.lines, search.isScrolled));
      if (!isTailed && !signal.aborted) timer = setTimeout(catchUp, searchAgainEvery);
    };
    let timer = isFollowing && setTimeout(catchUp, storedAfter);
    return () => {
      stop.current.abort();
      clearTimeout(timer);
    };
  }, [search]);
  const tail = useTail(wanted.filter || '{}', linesPerSecond, isTailed, fresh => {
    const mine = skipGrown(fresh).filter(line =>
      (!wanted.node || [line.node, line.node_name].includes(wanted.node))
      && (!wanted.tenant || line.tenant === wanted.tenant));
    setHeld(before => ({ ...before, ...addNewer(before, mine.reverse(), search.isScrolled) }));
  }, { contains: Boolean(wanted.contains), entries: listsEntries(wanted.filter), list: search });
  const { lost, refused, gaps } = tail;
  useAfterGap(gaps.at(-1), last => load({}, (before, page) => {
    tail.closeGaps(gap => gap.to <= last.to && covers(page, gap));
    return addNewer(before, page.lines, search.isScrolled);
  }));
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
  /** @param {boolean} isScrolled */
  const setScrolled = isScrolled => {
    search.isScrolled = isScrolled;
    if (isScrolled) return;
    setHeld(before => (before.pending?.length ? { ...before, ...addNewer(before, [], false) } : before));
  };
  const live = search.isLive ? { pending: held.pending ?? [], setScrolled } : null;
  return { ...held, failure: held.failure ?? tail.failure, loadMore, lost, refused, gaps, live };
}

/**
 * Most lines without a level continue an entry that has one. The histogram counts them, so a search for them lists
 * single lines.
 * @param {string} filter
 */
export const listsEntries = filter => !selectsUnknownLevel(filter);

/**
 * @param {Record<string, string | number>} parameters
 * @param {boolean} isOldestFirst
 * @param {AbortSignal} signal
 * @returns {Promise<Held>}
 */
async function readPage(parameters, isOldestFirst, signal) {
  const direction = isOldestFirst ? 'forward' : '';
  /** @type {Lines} */
  const answer = await get(`/api/v1/logs?${parametersOf({
    limit: linesPerPage, entries: listsEntries(`${parameters.filter}`) ? 'true' : '', direction, ...parameters,
  })}`, { signal });
  const entries = createJoiner()(answer.lines);
  const lastMatch = answer.last_match ?? answer.lines.at(-1)?.timestamp;
  return {
    lines: isOldestFirst ? entries.reverse() : entries, hasMore: answer.has_more, lastMatch,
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
  && searched.missing.length === 0 && (!hasMore || Number(lastMatch) / 1e6 < gap.from - gapMargin);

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
