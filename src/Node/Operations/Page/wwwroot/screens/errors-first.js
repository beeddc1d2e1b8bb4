// The first occurrence of a kind of error, with what all services logged just before it.
import { get, useAnswer } from '../api.js';
import { createJoiner } from '../entries.js';
import { exactly, many, nanoseconds } from '../format.js';
import { nameOf } from '../lines.js';
import { Failure, href } from '../parts.js';
import { html, useState } from '../preact.js';
import { scopeOf, usePrefixes } from '../scopes.js';
import { Cells } from './logs-list.js';
import { idOf, parametersOf } from './logs-model.js';

/**
 * @typedef {import('./logs-model.js').Line} Line
 * @typedef {{ first: Line, before: Line[], searched: import('./logs-model.js').Reach }} Onset `before`: newest first
 */

const lead = 120_000; // milliseconds
const entriesMax = 1000;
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

/** @type {(path: string, options: { signal: AbortSignal }) => Promise<Onset | null>} */
async function readOnset(path, options) {
  const [first] = createJoiner()((await get(path, options)).lines);
  if (!first) return null;
  const since = new Date(nanoseconds(first.timestamp).getTime() - lead).toISOString();
  const { lines, searched } = await get(`/api/v1/logs?${parametersOf({
    since, until: `${BigInt(first.timestamp) + 1n}`, tenant: first.tenant, limit: entriesMax, entries: 'true',
  })}`, options);
  const before = createJoiner()(lines);
  return { first, before: before.slice(before.findIndex(entry => idOf(entry) === idOf(first)) + 1), searched };
}

/**
 * @param {Record<string, string>} search finds the entries of the kind
 * @returns {{ data: Onset | null, failure: Error | null }}
 */
export const useOnset = search => useAnswer(
  `/api/v1/logs?${parametersOf({ ...search, direction: 'forward', limit: 1, entries: 'true' })}`, day, readOnset);

/**
 * A cause is rarely routine, so each message is listed once, and no busy service can displace the others.
 * @param {Line[]} entries newest first
 * @returns {{ entry: Line, repeats: number }[]} oldest first
 */
function condense(entries) {
  const messages = new Map();
  for (const entry of entries) {
    const source = `${scopeOf(entry)}/${nameOf(entry)} ${entry.labels.filename}`;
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
export function FirstOccurrence({ onset: { first, before, searched }, isEarliest }) {
  const [expanded, setExpanded] = useState(/** @type {Line | null} */ (null));
  const prefixOf = usePrefixes([first, ...before]);
  const time = nanoseconds(first.timestamp);
  return html`
    <div class="onset" tabindex="-1">
      <h3>First occurrence${!isEarliest && ' in this range'} <small>${exactly(time)}</small></h3>
      <p class="why">${before.length === 0 ? 'No service logged anything in the two minutes before it.' : html`
        The rarest messages among the ${many(before.length, 'entry', 'entries')} of all services before it.
        ${' '}<a href=${linkToMoment(time.getTime(), first.tenant)}>Show all of them</a>`}</p>
      <${Failure} failure=${searched.missing.length > 0 && { message: searched.missing.join('\n') }} />
      <ol>${[...condense(before), { entry: first, repeats: 1 }].map(({ entry, repeats }, row) => html`
        <li key=${row} class=${`row ${entry === first ? 'active' : repeats > 1 ? 'routine' : ''}`}
          data-expanded=${entry === expanded}>
          <${Cells} line=${entry} marks=${null} showsNode=${searched.nodes > 1} isExpanded=${entry === expanded}
            prefix=${prefixOf(entry)} toggle=${() => setExpanded(entry === expanded ? null : entry)} />
          ${repeats > 1 && html`<small title=${`${repeats} similar entries`}>×${repeats}</small>`}</li>`)}</ol>
    </div>`;
}
