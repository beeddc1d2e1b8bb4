// Reads all matches of a search, page by page, and names the reasons why some are missing.
import { get } from '../api.js';
import { createJoiner, entryKeyOf } from '../entries.js';
import { linesMax, parametersOf } from './logs-model.js';

/** @typedef {Partial<import('./logs-model.js').Wanted>} Wanted */

/**
 * Yields the matches in pages, newest first.
 * @param {Wanted} wanted
 * @param {Set<string>} gaps receives the reasons why lines are missing
 * @param {AbortSignal} signal
 */
export async function* readPages(wanted, gaps, signal) {
  for (let { until } = wanted; ;) {
    /** @type {import('./logs-model.js').Lines} */
    const answer = await get(`/api/v1/logs?${parametersOf({ ...wanted, until, limit: linesMax })}`, { signal });
    answer.searched.missing.forEach(reason => gaps.add(reason));
    if (!answer.has_more || answer.lines.length === 0) return yield answer.lines;
    // The page may end among lines with one timestamp, so those are left for the next page.
    const { timestamp } = answer.lines.at(-1);
    const newer = answer.lines.filter(line => line.timestamp !== timestamp);
    if (newer.length === 0) gaps.add('too many lines have the same timestamp');
    yield newer.length > 0 ? newer : answer.lines;
    until = `${BigInt(timestamp) + (newer.length > 0 ? 1n : 0n)}`.padStart(19, '0');
  }
}

/**
 * Likewise for the whole entries of the matches.
 * @param {Wanted} wanted
 * @param {Set<string>} gaps
 * @param {AbortSignal} signal
 */
export async function* readEntryPages(wanted, gaps, signal) {
  let previous = new Set();
  for (let { until } = wanted; ;) {
    /** @type {import('./logs-model.js').Lines} */
    const answer = await get(
      `/api/v1/logs?${parametersOf({ ...wanted, until, limit: linesMax, entries: 'true' })}`, { signal });
    answer.searched.missing.forEach(reason => gaps.add(reason));
    const entries = createJoiner()(answer.lines);
    yield entries.filter(entry => !previous.has(entryKeyOf(entry)));
    if (!answer.has_more) return;
    if (!answer.last_match) {
      gaps.add('the search ended early');
      return;
    }
    // The last instant may have more matches, so it is searched again, unless that brings the same page.
    previous = new Set(entries.map(entryKeyOf));
    const next = `${BigInt(answer.last_match) + 1n}`.padStart(19, '0');
    if (next === until) gaps.add('too many lines have the same timestamp');
    until = next === until ? answer.last_match.padStart(19, '0') : next;
  }
}
