// What the Patterns tab asks the node.
import { useAnswer } from '../api.js';

/**
 * @typedef {{ id: string, template: string, expression: string, lines: number, bytes: number, share: number,
 *   lines_per_second: number, level: string, trend: number[], change: string, services: string[],
 *   example: string }} Pattern
 * @typedef {{ source: string, seconds: number, is_estimate: boolean, notes: string[],
 *   searched: import('./logs-model.js').Reach }} Basis
 * @typedef {{ patterns: Pattern[], other: { lines: number, bytes: number, share: number }, lines: number,
 *   bytes: number, basis: Basis }} PatternList
 * @typedef {{ stage: string, reason: string, effect: { bytes: number, saved_lines: number, saved_bytes: number },
 *   also_matches: Pattern[], warnings: string[], basis: Basis, places?: { advice: string }[] }} Stage
 */

const servicesMax = 5; // a pattern names no more, so a list of this length may be incomplete
const day = 86_400; // seconds

/**
 * Asks until the node answers. Grouping reads every line, so it is then not repeated for a day.
 * @template T
 * @param {string} path
 * @returns {{ data?: T, failure?: Error }}
 */
export const useOnce = path => useAnswer(path, day);

/**
 * @param {Pattern} pattern
 * @param {string} filter the current one; only LogQL can be combined with a regular expression
 * @returns {string} a filter for the lines of the pattern
 */
export function filterOf({ expression, services }, filter) {
  const names = services.map(name => name.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&')).join('|');
  const selector = filter && names && services.length < servicesMax ? `{service_name=~${JSON.stringify(names)}}` : '{}';
  return `${filter.startsWith('{') ? filter : selector} |~ \`${expression}\``;
}

/**
 * @param {Basis} basis
 * @returns {{ message: string } | false}
 */
export const partialOf = ({ searched: { missing } }) =>
  missing.length > 0 && { message: `The result is partial:\n${missing.join('\n')}` };
