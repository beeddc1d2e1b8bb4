// The first occurrence of a kind of error, with what its service logged around it, and the others just before it.
import { get, useAnswer } from '../api.js';
import { createJoiner } from '../entries.js';
import { duration, exactly, many, nanoseconds } from '../format.js';
import { idOf } from '../identity.js';
import { nameOf } from '../lines.js';
import { Failure, href } from '../parts.js';
import { html, useState } from '../preact.js';
import { scopeOf, usePrefixes } from '../scopes.js';
import { placeOf } from './logs-line.js';
import { Cells } from './logs-list.js';
import { parametersOf } from './logs-model.js';
import { readEntryPages } from './logs-pages.js';

/**
 * @typedef {import('./logs-model.js').Line} Line
 * @typedef {{ first: Line, before: Line[], after: Line[], missing: string[], isCut: boolean }} Onset
 *   `before` is of all services, newest first. `after` is of the error's own stream, oldest first
 * @typedef {{ entry: Line, repeats: number }} Row
 */

const lead = 120_000; // milliseconds
const explainedWithin = 1000; // milliseconds: PostgreSQL's DETAIL and STATEMENT follow their error at once
const explanationsMax = 5;
const entriesMax = 50_000;
const rowsMax = 25;
const rowsPerSource = 8;
const day = 86_400; // seconds: what was written does not change

/**
 * The lines of all services up to an instant.
 * @type {(milliseconds: number, tenant: string) => string}
 */
export const linkToMoment = (milliseconds, tenant) => `${href('logs')}?${parametersOf({
  since: new Date(milliseconds - lead).toISOString(), until: new Date(milliseconds + 1).toISOString(), tenant,
})}`;

/** @type {(entries: Line[], entry: Line) => Line[]} those that are listed after it */
const listAfter = (entries, entry) => entries.slice(entries.findIndex(other => idOf(other) === idOf(entry)) + 1);

/** @type {(first: Line, options: { signal: AbortSignal }) => Promise<Line[]>} */
async function readExplanations(first, options) {
  const { lines } = await get(`/api/v1/logs/context?${parametersOf({
    stream: placeOf(first).stream, at: first.timestamp, node: first.node, tenant: first.tenant,
    lines: explanationsMax, entries: 'true',
  })}`, options);
  return listAfter(createJoiner()(lines), first).filter(entry => {
    const delay = Number(BigInt(entry.timestamp) - BigInt(first.timestamp)) / 1e6;
    return entry.tenant === first.tenant && delay >= 0 && delay <= explainedWithin;
  }).slice(0, explanationsMax);
}

/** @type {(path: string, options: { signal: AbortSignal }) => Promise<Onset | null>} */
async function readOnset(path, options) {
  const [first] = createJoiner()((await get(path, options)).lines);
  if (!first) return null;
  const since = new Date(nanoseconds(first.timestamp).getTime() - lead).toISOString();
  const range = { since, until: `${BigInt(first.timestamp) + 1n}`, tenant: first.tenant };
  const missing = new Set();
  let entries = [];
  for await (const page of readEntryPages(range, missing, options.signal)) {
    entries = entries.concat(page);
    if (entries.length > entriesMax) break;
  }
  const after = await readExplanations(first, options);
  return { first, before: listAfter(entries, first), after, missing: [...missing], isCut: entries.length > entriesMax };
}

/**
 * @param {Record<string, string>} search finds the entries of the kind
 * @returns {{ data: Onset | null, failure: Error | null }}
 */
export const useOnset = search => useAnswer(
  `/api/v1/logs?${parametersOf({ ...search, direction: 'forward', limit: 1, entries: 'true' })}`, day, readOnset);

/** @type {(entry: Line) => string} where the service is only a job, each file is a source of its own */
const sourceOf = entry => `${scopeOf(entry)}/${nameOf(entry)} ${entry.labels.filename}`;

/** @type {(entry: Line) => boolean} Weir's start is full of rare messages, and causes no error elsewhere */
const isOfWeir = entry => entry.labels.component === 'weir' || /^weir(\.service)?$/.test(nameOf(entry));

/**
 * A cause is rarely routine, so each message is listed once, and no busy service can displace the others.
 * @param {Line[]} entries newest first
 * @returns {Row[]} oldest first
 */
function condense(entries) {
  const messages = new Map();
  for (const entry of entries) {
    const source = sourceOf(entry);
    const key = `${source} ${entry.line.slice(0, 500).replace(/[\w.-]+/g, word => (/\d/.test(word) ? '' : word))}`;
    if (!messages.has(key)) messages.set(key, { entry, source, repeats: 0 });
    messages.get(key).repeats++;
  }
  const taken = new Map();
  const rarest = [...messages.values()].sort((one, other) => one.repeats - other.repeats).filter(({ source }) =>
    taken.set(source, (taken.get(source) ?? 0) + 1).get(source) <= rowsPerSource).slice(0, rowsMax);
  return [...messages.values()].filter(row => rarest.includes(row)).reverse();
}

/** @param {{ onset: Onset, isEarliest: boolean }} props `isEarliest`: no entry is stored before the range */
export function FirstOccurrence({ onset: { first, before, after, missing, isCut }, isEarliest }) {
  const [expanded, setExpanded] = useState(/** @type {Line | null} */ (null));
  const prefixOf = usePrefixes([first, ...before]);
  const showsNode = before.some(entry => entry.node !== first.node);
  const time = nanoseconds(first.timestamp);
  const own = before.filter(entry => sourceOf(entry) === sourceOf(first));
  const others = before.filter(entry => sourceOf(entry) !== sourceOf(first) && !isOfWeir(entry));
  /** @param {Row[]} rows */
  const list = rows => rows.map(({ entry, repeats }, row) => html`
    <li key=${row} class=${`row ${entry === first ? 'active' : repeats > 1 ? 'routine' : ''}`}
      data-expanded=${entry === expanded}>
      <${Cells} line=${entry} marks=${null} showsNode=${showsNode} isExpanded=${entry === expanded}
        prefix=${prefixOf(entry)} toggle=${() => setExpanded(entry === expanded ? null : entry)} />
      ${repeats > 1 && html`<small title=${`${repeats} similar entries`}>×${repeats}</small>`}</li>`);
  return html`
    <div class="onset" tabindex="-1">
      <h3>First occurrence${!isEarliest && ' in this range'} <small>${exactly(time)}</small></h3>
      <${Failure} failure=${missing.length > 0 && { message: missing.join('\n') }} />
      ${isCut && html`
        <p class="why gaps">The two minutes before it have too many lines, so only the last${' '}
          ${duration((Number(first.timestamp) - Number(before.at(-1).timestamp)) / 1e9)} were read.</p>`}
      <ol aria-label="Its own service">
        ${list([...condense(own), ...[first, ...after].map(entry => ({ entry, repeats: 1 }))])}</ol>
      <p class="why">${others.length === 0 ? 'No entry of another service was found just before it.'
        : `The rarest messages among the ${many(others.length, 'entry', 'entries')} of other services before it.`}
        ${' '}<a href=${linkToMoment(time.getTime(), first.tenant)}>Show all lines before it</a></p>
      ${others.length > 0 && html`<ol aria-label="Other services">${list(condense(others))}</ol>`}
    </div>`;
}
