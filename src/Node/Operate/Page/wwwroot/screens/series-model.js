// What the Series section of the Labels screen asks the node.
import { follow } from '../api.js';
import { useEffect, useState } from '../preact.js';

/**
 * @typedef {{ name: string, values: number, is_estimate: boolean, examples: string[] }} Label
 * @typedef {{ series: number, samples_per_minute: number, is_estimate: boolean, is_rate_estimate: boolean }} Amount
 * @typedef {Amount & { name: string, share: number, top_label: Label | null }} Row
 * @typedef {Amount & { destination: string, endpoint: string, tenant: string | null, rows: Row[], other: Row | null,
 *   labels: Label[], saved: Row | null }} Group
 * @typedef {{ instruction: string, text: string }} Rule
 * @typedef {{ by: string, groups: Group[], drop: { rules: Rule[], warnings: string[] } | null,
 *   basis: { missing: string[], notes: string[] } }} Report
 * @typedef {{ seconds: number, remaining_seconds: number, targets: number, targets_seen: number }} Progress
 * @typedef {{ report?: Report, progress?: Progress, failure?: { message: string } }} Observation
 */

/**
 * Observes once, for as long as the component is shown.
 * @param {Record<string, string>} parameters
 * @returns {Observation}
 */
export function useObservation(parameters) {
  const path = `/api/v1/series?${new URLSearchParams({ ...parameters, progress: 'true' })}`;
  const [state, setState] = useState({});
  useEffect(() => {
    const stop = new AbortController();
    let hasEnded = false; // the node then closes the connection, which is no failure
    follow(path, (/** @type {string} */ name, /** @type {any} */ data) => {
      hasEnded = name !== 'progress';
      setState({ path, [name]: name === 'failure' ? { message: data } : data });
    }, stop.signal).catch(failure => hasEnded || stop.signal.aborted || setState({ path, failure }));
    return () => stop.abort();
  }, [path]);
  return state.path === path ? state : {};
}

/**
 * @param {string} name of a metric
 * @returns {string} a regular expression that matches only this name
 */
export const toExpression = name => name.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&');
