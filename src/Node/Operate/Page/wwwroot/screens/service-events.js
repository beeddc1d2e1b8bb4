// Puts the crashes, restarts, warnings and deploys of a service between its lines.
import { eventOf } from '../container-events.js';
import { many } from '../format.js';
import { idOf } from '../identity.js';
import { useMemo, useRef } from '../preact.js';
import { isFull, merge } from './logs-model.js';

/**
 * @typedef {import('./logs-model.js').Line} Line
 * @typedef {import('./services-table.js').Service} Service
 * @typedef {import('./services-table.js').ServiceEvent} ServiceEvent
 */

const adjacentMax = 4; // so that a crash loop does not bury the lines
const sameEventWithin = 2000; // milliseconds
const startLagMax = 300; // milliseconds
const unitLengths = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** `logged` is the kind of the line that loki.source.docker writes about the same event, on request. */
const kinds = new Map([
  ['crash', { verb: 'crashed', mood: 'wrong', logged: 'die' }],
  ['out_of_memory', { verb: 'ran out of memory', mood: 'wrong', logged: 'oom' }],
  ['failed_run', { verb: 'failed', mood: 'wrong', logged: 'die' }],
  ['restart', { verb: 'restarted', mood: 'late', logged: 'restart' }],
]);

/** @param {Line} line */
const timeOf = line => Number(line.timestamp) / 1e6;

/** @type {(time: number, text: string, marker: Line['marker']) => Line} the last of its millisecond */
const createMarker = (time, text, marker) => (
  { timestamp: `${time}999999`, line: text, marker, labels: {}, node: '', tenant: '', level: 'unknown', service: '' });

/**
 * Docker reports a start after the container's first lines. The start belongs in the longest pause shortly before.
 * @param {number} reported
 * @param {number[]} lineTimes newest first
 * @param {ServiceEvent[]} events it stays after the crash that led to it
 */
function findStart(reported, lineTimes, events) {
  const before = events.filter(event => event.at_ms < reported).map(event => event.at_ms + 2);
  const earliest = Math.max(reported - startLagMax, ...before);
  const times = [reported + 1, ...lineTimes.filter(time => time > earliest && time < reported + 1)];
  const pauses = times.map((time, index) => time - (times[index + 1] ?? earliest));
  return Math.floor(times[pauses.indexOf(Math.max(...pauses))]) - 1;
}

/** @type {(service: Service, rows: Line[]) => Line[]} without the events that are among the rows already */
function listMarkers({ events, deploys, platform, host_count: hostCount }, rows) {
  const logged = rows.filter(eventOf).map(line => ({ ...eventOf(line), time: timeOf(line) }));
  const isLogged = (/** @type {ServiceEvent} */ event) => logged.some(line => line.container === event.instance
    && line.kind === kinds.get(event.kind)?.logged && Math.abs(line.time - event.at_ms) < sameEventWithin);
  // The host of a workload's event is only the node that watches the cluster.
  const on = (/** @type {string} */ place) => (hostCount > 1 && platform !== 'kubernetes' ? ` on ${place}` : '');
  const lineTimes = rows.map(timeOf);
  const ofEvents = (events ?? []).filter(event => !isLogged(event)).map(event => {
    if (event.kind === 'warning')
      return createMarker(event.at_ms, `${event.instance} ${event.reason}: ${event.message}`, { mood: 'late' });
    const { verb, mood } = kinds.get(event.kind) ?? { verb: event.kind, mood: 'plain' };
    const code = event.exit_code ? ` with exit code ${event.exit_code}` : '';
    const time = event.kind === 'restart' ? findStart(event.at_ms, lineTimes, events) : event.at_ms;
    return createMarker(time, `${event.instance}${on(event.host)} ${verb}${code}`, { mood });
  });
  const ofDeploys = (deploys ?? []).map(deploy => {
    const place = deploy.host_count === 1 ? deploy.hosts[0] : many(deploy.host_count, 'host');
    const time = findStart(deploy.first_ms, lineTimes, events ?? []);
    return createMarker(time, `Deploy${on(place)}: ${deploy.change}`, { mood: 'well', isDeploy: true });
  });
  return [...ofEvents, ...ofDeploys];
}

/** @type {(text: string) => number} NaN for a form that only the node can read */
function parseTime(text) {
  const [, amount, unit] = /^(?:now-)?(\d+)([smhd])$/.exec(text) ?? [];
  return amount ? Date.now() - Number(amount) * unitLengths[unit] : Date.parse(text);
}

/**
 * A marker beyond the loaded lines would suggest that nothing was logged in between.
 * @param {import('./logs-model.js').Held} found
 * @param {import('./logs-model.js').Wanted} wanted
 * @param {boolean} isOldestFirst
 */
function findLoadedRange({ lines, hasMore }, { since, until }, isOldestFirst) {
  let from = since ? parseTime(since) : 0;
  let to = until ? parseTime(until) : Infinity;
  if (lines.length === 0) return { from, to };
  const isCut = hasMore || isFull(lines);
  if (Number.isNaN(from) || (isCut && !isOldestFirst)) from = timeOf(lines.at(-1));
  if (Number.isNaN(to) || (isCut && isOldestFirst)) to = timeOf(lines[0]);
  return { from, to };
}

/** @type {(rows: Line[]) => Line[]} of many adjacent events, one row stands for the older ones */
function foldAdjacent(rows) {
  const folded = [];
  let adjacent = 0;
  for (const row of rows) {
    adjacent = row.marker && !row.marker.isDeploy ? adjacent + 1 : 0;
    if (adjacent <= adjacentMax) {
      folded.push(row);
      continue;
    }
    const text = `${adjacent - adjacentMax + 1} more events from this time on`;
    folded[folded.length - 1] = { ...row, line: text, marker: { mood: 'plain' } };
  }
  return folded;
}

/**
 * @param {Line[]} rows newest first, as is the result
 * @param {Service | undefined} service
 * @param {{ found: import('./logs-model.js').Held, wanted: import('./logs-model.js').Wanted, isOldestFirst: boolean }}
 *   search
 */
export function useServiceEvents(rows, service, { found, wanted, isOldestFirst }) {
  const shown = useRef(new Map());
  return useMemo(() => {
    if (!service || !found.searched) return rows;
    const { from, to } = findLoadedRange(found, wanted, isOldestFirst);
    const markers = listMarkers(service, rows).filter(marker => timeOf(marker) >= from && timeOf(marker) <= to);
    // The list keeps its scroll position by the identity of a row.
    const merged = foldAdjacent(merge(rows, markers, true, Infinity))
      .map(row => (row.marker && shown.current.get(idOf(row))) || row);
    shown.current = new Map(merged.filter(row => row.marker).map(row => [idOf(row), row]));
    return merged;
  }, [rows, service]);
}
