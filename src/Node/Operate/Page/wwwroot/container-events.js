// The lines that loki.source.docker writes when a container exits, restarts or changes its health.
import { useAnswer } from './api.js';
import { parseLogfmt } from './fields.js';

/**
 * @typedef {import('./screens/logs-model.js').Line} Line
 * @typedef {{ kind: string, container: string, text: string, mood: string }} ContainerEvent
 */

const eventsMax = 1000;
const exits = new Map([['intended', 'was stopped'], ['crashed', 'crashed'], ['out_of_memory', 'ran out of memory']]);

/**
 * @param {{ line: string, labels?: Record<string, string> }} line
 * @returns {ContainerEvent | null} null for any other line
 */
export function eventOf({ line, labels }) {
  if (labels?.weir_event !== 'container') return null;
  const { event: kind, container = '', exit_code: code = 'unknown', health, verdict } = parseLogfmt(line) ?? {};
  // A container that has finished has no verdict.
  const isCrash = verdict ? ['crashed', 'out_of_memory'].includes(verdict) : code !== '0';
  const [text, mood] = new Map([
    ['die', [`${exits.get(verdict) ?? 'exited'} with code ${code}`, isCrash ? 'wrong' : 'plain']],
    ['oom', ['ran out of memory', 'wrong']],
    ['restart', ['restarted', 'late']],
    ['health_status', [`is ${health}`, health === 'unhealthy' ? 'wrong' : 'plain']],
  ]).get(kind) ?? [];
  return text ? { kind, container, text, mood } : null;
}

/**
 * The newest stored events. Spools are skipped, because they have no index and can be large.
 * @param {Record<string, string> | null} range parameters of a search; null requests nothing
 * @param {number} seconds between requests
 * @returns {import('./screens/logs-model.js').Lines | null}
 */
export const useEvents = (range, seconds) => useAnswer(range && `/api/v1/logs?${new URLSearchParams({
  ...range, filter: '{weir_event="container"}', limit: `${eventsMax}`, spool: 'false',
})}`, seconds).data;
