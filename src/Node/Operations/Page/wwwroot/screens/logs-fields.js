// The most frequent values of the fields in the loaded lines: structured metadata, JSON and name=value pairs.
import { stripAnsi } from '../ansi.js';
import { isNested, objectOf } from '../json.js';

/** @typedef {import('./logs-model.js').Line} Line */

export const sampleMax = 1000; // lines

const fieldsMax = 50;
const valuesMax = 50;
const valueLengthMax = 200;
const depthMax = 6;

const pairs = /(?<=^|[\s(,[])([A-Za-z_][\w.-]*)=(?:"((?:[^"\\]|\\.)*)"|([^\s"&]*[^\s"&,;)\]]))/g;
const filterable = /^[A-Za-z_@]([\w.-]*\w)?$/;
const skipped = new Set(['level', 'detected_level', 'service', 'time', 'ts', 'timestamp', '@timestamp']);

/** @type {WeakMap<Line, Map<string, string>>} */
const parsed = new WeakMap();

/**
 * @param {unknown} value
 * @param {string[]} path
 * @returns {[string, string][]}
 */
function flatten(value, path) {
  if (!isNested(value)) return [[path.join('.'), String(value)]];
  return Array.isArray(value) || path.length >= depthMax ? []
    : Object.entries(value).flatMap(([name, child]) => flatten(child, [...path, name]));
}

/** @param {Line} line */
function fieldsOf(line) {
  if (!parsed.has(line)) {
    const text = stripAnsi(line.line);
    const object = objectOf(text);
    /** @type {[string, string][]} */
    const own = object ? flatten(object, [])
      : [...text.matchAll(pairs)].map(([, name, quoted, bare]) => [name, quoted ?? bare]);
    parsed.set(line, new Map([...own, ...Object.entries(line.fields ?? {})]));
  }
  return parsed.get(line);
}

/**
 * @param {Line[]} lines
 * @param {boolean} readsText false for LogQL, which can only filter on fields that its stages extracted
 * @returns {{ name: string, values: [value: string, lines: number][] }[]} the most common first
 */
export function topValues(lines, readsText) {
  /** @type {Map<string, { lines: number, values: Map<string, number> }>} */
  const fields = new Map();
  for (const line of lines.slice(0, sampleMax)) {
    for (const [name, value] of readsText ? fieldsOf(line) : Object.entries(line.fields ?? {})) {
      if (!value || value.length > valueLengthMax || value.includes('\n') || skipped.has(name)
        || Object.hasOwn(line.labels, name) || !filterable.test(name)) continue;
      if (!fields.has(name)) fields.set(name, { lines: 0, values: new Map() });
      const field = fields.get(name);
      field.lines++;
      field.values.set(value, (field.values.get(value) ?? 0) + 1);
    }
  }
  return [...fields].sort(([, one], [, other]) => other.lines - one.lines).slice(0, fieldsMax)
    .map(([name, { values }]) => ({ name, values: [...values].sort(([, a], [, b]) => b - a).slice(0, valuesMax) }));
}
