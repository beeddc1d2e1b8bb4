// The most frequent values of the fields in the loaded lines: structured metadata, JSON and name=value pairs.
import { fieldsOf } from '../fields.js';

/** @typedef {import('./logs-model.js').Line} Line */

export const sampleMax = 1000; // lines

const fieldsMax = 50;
const valuesMax = 50;
const valueLengthMax = 200;

const skipped = new Set(['level', 'detected_level', 'service', 'time', 'ts', 'timestamp', '@timestamp']);

/**
 * @param {Line[]} lines
 * @param {boolean} readsText false for LogQL, which can only filter on fields that its stages extracted
 * @returns {{ name: string, values: [value: string, lines: number][] }[]} the most common first
 */
export function topValues(lines, readsText) {
  /** @type {Map<string, { lines: number, values: Map<string, number> }>} */
  const fields = new Map();
  for (const line of lines.slice(0, sampleMax)) {
    for (const [name, { value, parser, isFilterable }] of fieldsOf(line)) {
      if (!value || value.length > valueLengthMax || !isFilterable || (parser && !readsText) || skipped.has(name)
        || Object.hasOwn(line.labels, name)) continue;
      if (!fields.has(name)) fields.set(name, { lines: 0, values: new Map() });
      const field = fields.get(name);
      field.lines++;
      field.values.set(value, (field.values.get(value) ?? 0) + 1);
    }
  }
  return [...fields].sort(([, one], [, other]) => other.lines - one.lines).slice(0, fieldsMax)
    .map(([name, { values }]) => ({ name, values: [...values].sort(([, a], [, b]) => b - a).slice(0, valuesMax) }));
}
