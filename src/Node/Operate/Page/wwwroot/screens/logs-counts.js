// The counts of a search. Without a chosen start, the histogram begins where most lines do.
import { get } from '../api.js';

/**
 * @typedef {import('./logs-model.js').Counts} Counts
 * @typedef {Counts & { recent?: Counts, older?: number }} Fitted `recent` leaves out the `older` lines
 */

const strayBarsMax = 5;
const squeezedShare = 0.25; // of the width
const gapShareMin = 0.1;
const fitsMax = 2; // each counts again
const spanMin = 60_000; // milliseconds, as the node has it

/**
 * Looks for a few old bars, with a gap after them, that squeeze most lines into the end of the histogram.
 * @param {Counts} counts
 * @returns {{ start: number, older: number } | null} the time of the bar after the gap, and the lines before it
 */
function findBulk({ levels, buckets, lines, from_ms: from, step_ms: step }) {
  if (buckets * step <= 2 * spanMin) return null;
  const totals = Array.from({ length: buckets }, (_, at) =>
    Object.values(levels).reduce((sum, level) => sum + level[at], 0));
  const filled = [...totals.keys()].filter(at => totals[at] > 0);
  let older = 0;
  let previous = -1;
  for (const at of filled.slice(0, strayBarsMax + 1)) {
    if (older > lines / 2) break;
    const isSqueezed = buckets - at <= squeezedShare * buckets;
    if (isSqueezed && at - previous >= gapShareMin * buckets) return { start: from + at * step, older };
    older += totals[at];
    previous = at;
  }
  return null;
}

/** @type {(path: string, options: { signal: AbortSignal }) => Promise<Fitted>} */
export async function readCounts(path, options) {
  /** @type {Fitted} */
  const counts = await get(path, options);
  const search = new URLSearchParams(path.slice(path.indexOf('?')));
  if (search.has('since')) return counts;
  for (let fits = 0; fits < fitsMax; fits++) {
    const shown = counts.recent ?? counts;
    const bulk = findBulk(shown);
    if (!bulk) break;
    // A bar can be months wide, so only its first line tells where the histogram should begin.
    search.set('since', new Date(bulk.start).toISOString());
    const { lines: [first] } = await get(`/api/v1/logs?${search}&direction=forward&limit=1`, options);
    if (!first) break;
    const start = Math.min(Math.floor(Number(first.timestamp) / 1e6) - 1, Date.now() - spanMin);
    search.set('since', new Date(Math.max(bulk.start, start)).toISOString());
    counts.recent = await get(`/api/v1/logs/counts?${search}`, options);
    counts.older = (counts.older ?? 0) + bulk.older;
  }
  return counts;
}
