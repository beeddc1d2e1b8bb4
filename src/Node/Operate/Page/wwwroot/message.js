// The text of a log line: coloured, with matches highlighted, and shortened so that the first match stays in view.
import { joinRuns, runsOf } from './ansi.js';
import { eventOf } from './container-events.js';
import { parseJson, parseLogfmt } from './fields.js';
import { many } from './format.js';
import { isNested, textOf } from './json.js';
import { html, useMemo } from './preact.js';

/**
 * @typedef {import('./ansi.js').Run} Run
 * @typedef {[start: number, end: number]} Span
 * @typedef {{ lead: number, length: number }} Room in characters: before a match, and in all
 */

// These fields already have a column.
const columns = new Set(['level', 'severity', 'time', 'ts', 'timestamp', '@timestamp', '@t', '@l']);

// Serilog writes a template, with the values beside it or in Properties. A property can be named Message.
const templateNames = ['@mt', 'MessageTemplate'];
const messageNames =
  ['@m', 'RenderedMessage', ...templateNames, 'msg', 'message', 'Message', 'MESSAGE', '@message', 'event'];
const placeholders = /\{\{|\}\}|\{[@$]?(\w+)(?:,-?\d+)?(:[^{}]+)?\}/g;

const leadingTime = /^(\[?)(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:[.,]\d+)?(?:Z| UTC|([+-]\d\d:\d\d))?(\]?) +(?=\S)/;
const sameTimeWithin = 2000; // milliseconds

/** @type {Room} */
export const singleRow = { lead: 16, length: 2000 };

/**
 * Removes a leading timestamp that only repeats the time of the row, unless it is highlighted.
 * @param {{ line: string, timestamp?: string }} line
 * @param {RegExp | null} marks
 */
function withoutTime({ line: text, timestamp }, marks) {
  const [stamp, open, date, clock, zone = 'Z', close] = leadingTime.exec(text) ?? [];
  const repeats = Math.abs(Date.parse(`${date}T${clock}${zone}`) - Number(timestamp) / 1e6) < sameTimeWithin;
  if (!repeats || open.length !== close.length) return text;
  const match = marks ? text.search(marks) : -1;
  return match >= 0 && match < stamp.length ? text : text.slice(stamp.length);
}

/**
 * @param {string} template such as "Order {Id} took {Elapsed:0.0} ms"
 * @param {Record<string, any>} event `@r` has the texts of the placeholders with a format, in their order
 */
function fillTemplate(template, event) {
  const values = { ...event.Properties, ...event };
  const formatted = Array.isArray(event['@r']) ? [...event['@r']] : [];
  return template.replace(placeholders, (placeholder, name, format) => {
    if (!name) return placeholder[0];
    if (format && formatted.length > 0) return textOf(formatted.shift());
    return Object.hasOwn(values, name) ? textOf(values[name]) : placeholder;
  });
}

/**
 * A structured line is shown as its message followed by its other fields, unless that would hide the match.
 * @param {Parameters<typeof parseJson>[0]} line
 * @param {RegExp | null} marks
 * @returns {Run[]}
 */
function readableRuns(line, marks) {
  const [text, event, json] = [line.line, eventOf(line), parseJson(line)];
  if (event) return runsOf(`Container ${event.container} ${event.text}`);
  const object = json ?? parseLogfmt(text);
  const key = messageNames.find(name => typeof object?.[name] === 'string');
  if (!key && !json) return runsOf(withoutTime(line, marks));
  const others = Object.entries(object).map(([name, value]) => ({ name, value, pair: `${name}=${textOf(value)}` }))
    .filter(({ name, value, pair }) => name !== key && (!columns.has(name) || isNested(value) || marks?.test(pair)))
    .map(({ pair }) => pair).sort((one, other) => Number(one.includes('\n')) - Number(other.includes('\n')));
  const rest = runsOf(others.join(' '));
  const message = templateNames.includes(key) ? fillTemplate(`${object[key]}`, object) : object[key];
  const runs = key
    ? [...runsOf(`${message} `), ...rest.map(run => ({ ...run, style: run.style || 'soft' }))] : rest;
  return runs.length === 0 || (marks?.test(text) && !marks.test(joinRuns(runs))) ? runsOf(text) : runs;
}

/**
 * @param {Run[]} runs
 * @param {RegExp | null} marks
 * @param {Span} span
 */
function paint(runs, marks, [start, end]) {
  let [index, offset] = [0, 0]; // the current run, and where it starts
  /** @param {number} until */
  const take = until => {
    const taken = [];
    while (start < until) {
      while (offset + runs[index].text.length <= start) offset += runs[index++].text.length;
      const text = runs[index].text.slice(start - offset, until - offset);
      taken.push(runs[index].style ? html`<span class=${runs[index].style}>${text}</span>` : text);
      start += text.length;
    }
    return taken;
  };
  const text = joinRuns(runs).slice(start, end);
  return (marks ? text.split(marks) : [text]).map((part, at) =>
    (at % 2 === 1 ? html`<mark>${take(start + part.length)}</mark>` : take(start + part.length)));
}

/**
 * The start of the first line, and the text around the first match if that comes later, or else the exception.
 * @param {string} text
 * @param {RegExp | null} marks
 * @param {Room} room
 * @param {string} [exception]
 * @returns {Span[]}
 */
function excerpt(text, marks, { lead, length }, exception) {
  /** @type {(from: number, most: number) => number} */
  const lineEnd = (from, most) => Math.min(`${text}\n`.indexOf('\n', from), from + most);
  const first = Math.max(0, text.search(/[^\n]/));
  const match = marks ? text.search(marks) : -1;
  if (match < lineEnd(first, 2.4 * lead)) {
    const end = lineEnd(first, length);
    const cause = exception ? text.indexOf(exception, end) : -1;
    return cause < 0 ? [[first, end]] : [[first, end], [cause, lineEnd(cause, length / 2)]];
  }
  const start = Math.max(text.lastIndexOf('\n', match) + 1, match - lead);
  return [[first, lineEnd(first, lead)], [start, lineEnd(start, length - lead)]];
}

/**
 * @param {string} text
 * @param {RegExp | null} marks its only group is the match
 */
export const marked = (text, marks) => paint(runsOf(text), marks, [0, Infinity]);

/**
 * @param {{ line: { line: string, exception?: string, marker?: { mood: string } }, frames?: { line: string }[],
 *   marks?: RegExp | null, room?: Room, isExpanded?: boolean, toggle?: () => void }} props
 *   `frames` are the following lines of the entry
 */
export function Message({ line, frames = [], marks = null, room = singleRow, isExpanded = false, toggle }) {
  const runs = useMemo(
    () => [...readableRuns(line, marks), ...frames.flatMap(frame => runsOf(`\n${frame.line}`))],
    [line, frames.length, `${marks}`]);
  const text = joinRuns(runs).trimEnd();
  const isFolded = toggle || frames.length > 0 || line.exception;
  const spans = excerpt(isFolded ? text : text.replaceAll('\n', ' '), marks, room, line.exception);
  const hidden = spans.reduce((left, [start, end]) => left - (end - start), text.length);
  const lines = text.split('\n').length;
  /** @param {MouseEvent} event */
  const press = event => {
    event.stopPropagation();
    toggle();
  };
  const mood = (line.marker ?? eventOf(line))?.mood;
  return html`
    <code class=${mood && `event ${mood}`}>${isExpanded ? paint(runs, marks, [0, text.length])
      : spans.map((span, at) => [at > 0 && html`<span class="soft"> … </span>`, paint(runs, marks, span)])}</code>
    ${toggle && hidden > 0 && html`
      <span class="fold" onClick=${press}>${
        isExpanded ? '▾ Fold' : lines > 1 ? `▸ ${many(lines, 'line')}` : '▸ More'}</span>`}`;
}
