// Puts container events between the lines of a search, although they do not match its filter.
import { useEvents } from '../container-events.js';
import { useMemo } from '../preact.js';
import { scopeOf } from '../scopes.js';
import { merge } from './logs-model.js';

/** @typedef {import('./logs-model.js').Line} Line */

const margin = 60; // seconds after the newest line: a crash follows its last line
const step = 600; // seconds; a rounded range stays the same while lines are added
const adjacentMax = 3; // so that a crash loop does not bury the matches

/** @param {Line} line */
const secondsOf = line => Number(line.timestamp) / 1e9;

/** @param {Line} line */
const originOf = line => `${line.node} ${line.tenant} ${scopeOf(line)}/${line.service}`;

/**
 * @param {Line[]} lines newest first, as is the result
 * @param {import('./logs-model.js').Wanted} wanted
 * @param {boolean} isFollowing
 * @param {number} turn a new value searches again
 */
export function useMarkers(lines, { filter, node, tenant }, isFollowing, turn) {
  const isOn = lines.length > 0 && !filter.includes('weir_event');
  const [from, to] = isOn ? [secondsOf(lines.at(-1)), secondsOf(lines[0]) + margin] : [0, 0];
  const [since, until] = [Math.floor(from / step), Math.ceil(to / step)]
    .map(steps => new Date(steps * step * 1000).toISOString());
  const events = useEvents(isOn ? { since, until, node, tenant, turn: `${turn}` } : null, isFollowing ? 10 : 86_400);
  return useMemo(() => {
    if (!events?.lines.length) return lines;
    const origins = new Set(lines.map(originOf));
    const added = new Set(events.lines.filter(event =>
      origins.has(originOf(event)) && secondsOf(event) >= from && secondsOf(event) <= to));
    let adjacent = 0;
    return merge(lines, [...added], true, Infinity).reverse().filter(line => {
      adjacent = added.has(line) ? adjacent + 1 : 0;
      return adjacent <= adjacentMax;
    }).reverse();
  }, [lines, events]);
}
