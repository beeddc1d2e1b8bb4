// Parses the fields of a JSON or logfmt line.
import { removeSequences } from './ansi.js';
import { hasLabel, isLogQl } from './filter.js';
import { isNested, objectOf, textOf } from './json.js';

/**
 * @typedef {import('./screens/logs-model.js').Line} Line
 * @typedef {{ value: string, parser: 'json' | 'logfmt' | '', isFilterable: boolean }} Field `parser` is the LogQL stage
 *   that extracts it, and empty for structured metadata
 */

const depthMax = 6;
const filterLengthMax = 1000;
const comparedMax = 1000; // lines

const logfmtPairs = /([A-Za-z_@][\w.@/-]*)=("(?:[^"\\]|\\.)*"|[^\s"]*)(?:\s+|$)/gy;
const pairsInProse = /(?<=^|[\s(,[])([A-Za-z_][\w.-]*)=("(?:[^"\\]|\\.)*"|[^\s"&]*[^\s"&,;)\]])/g;
const filterableName = /^[A-Za-z_@]([\w.-]*\w)?$/;

/** @type {WeakMap<Line, Map<string, Field>>} */
const parsed = new WeakMap();

/** @param {string} text */
function unquote(text) {
  try {
    return text.startsWith('"') ? JSON.parse(text) : text;
  } catch {
    return text.slice(1, -1);
  }
}

/**
 * If the node truncated the line, returns the fields before the cut.
 * @param {{ line: string, cut_bytes?: number }} line
 */
export function parseJson({ line, cut_bytes: cut }) {
  if (!cut || !line.startsWith('{')) return objectOf(line);
  let [closers, complete] = ['', ''];
  for (const { 0: token, index } of line.matchAll(/"(?:[^"\\]|\\.)*"?|[{}[\],]/g)) {
    if (token === ',') complete = line.slice(0, index) + closers;
    else if (token === '{' || token === '[') closers = (token === '{' ? '}' : ']') + closers;
    else if (token === '}' || token === ']') closers = closers.slice(1);
  }
  return objectOf(`${line.replace(/\\{1,2}\w{0,4}$/, '')}…"${closers}`) ?? objectOf(complete);
}

/**
 * @param {string} text
 * @returns {Record<string, string> | null} null unless the whole text is logfmt, with no name repeated
 */
export function parseLogfmt(text) {
  const pairs = [...text.matchAll(logfmtPairs)];
  const object = Object.fromEntries(pairs.map(([, name, value]) => [name, unquote(value)]));
  const isWhole = pairs.reduce((length, [pair]) => length + pair.length, 0) === text.length;
  return isWhole && Object.keys(object).length === pairs.length ? object : null;
}

/**
 * @param {unknown} value
 * @param {string[]} path
 * @returns {[string, unknown][]}
 */
function flatten(value, path) {
  const children = isNested(value) && !Array.isArray(value) && path.length < depthMax ? Object.entries(value) : [];
  return children.length === 0 && path.length > 0 ? [[path.join('.'), value]]
    : children.flatMap(([name, child]) => flatten(child, [...path, name]));
}

/**
 * The fields in the text, with dotted names for nested ones, and then the structured metadata.
 * @param {Line} line
 * @returns {Map<string, Field>}
 */
export function fieldsOf(line) {
  if (parsed.has(line)) return parsed.get(line);
  const fields = new Map();
  const labels = new Map(Object.entries({ service: line.service, service_name: line.service, ...line.labels }));
  /** @type {(name: string, value: string, parser: string, isFound: boolean) => unknown} */
  const add = (name, value, parser, isFound) => fields.set(name, {
    value, parser,
    // In a filter, a label hides the field of the same name.
    isFilterable: isFound && filterableName.test(name) && (labels.get(name) ?? value) === value
      && value.length <= filterLengthMax && !/[\r\n]/.test(value),
  });
  const text = removeSequences(line.line);
  const object = parseJson({ ...line, line: text });
  if (object) for (const [name, value] of flatten(object, [])) add(name, textOf(value), 'json', !isNested(value));
  else {
    // A filter ends an unquoted value at an ampersand.
    for (const [, name, value] of text.matchAll(parseLogfmt(text) ? logfmtPairs : pairsInProse))
      add(name, unquote(value), 'logfmt', !/^[^"]*&/.test(value));
  }
  for (const [name, value] of Object.entries(line.fields ?? {})) add(name, value, '', true);
  parsed.set(line, fields);
  return fields;
}

/**
 * A filter finds a name at any depth. Where the lines also have it inside another field, a leading dot selects the
 * field at the top level.
 * @param {{ name: string, value: string, parser: string }} field
 * @param {string} filter
 * @param {Line[]} lines
 * @returns {string} the field's name for a term of that filter
 */
export function nameInFilter({ name, value, parser }, filter, lines) {
  if (!parser || isLogQl(filter) || hasLabel(filter, name, value)) return name;
  /** @type {(field: [string, Field]) => boolean} */
  const hides = ([other, field]) => other.endsWith(`.${name}`) || field.value.includes(`"${name}":`);
  const isAmbiguous = hasLabel(filter, `.${name}`, value)
    || lines.slice(0, comparedMax).some(line => [...fieldsOf(line)].some(hides));
  return isAmbiguous ? `.${name}` : name;
}
