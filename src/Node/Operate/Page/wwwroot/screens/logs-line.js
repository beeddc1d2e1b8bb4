// One entry: its labels, its text as it was written, and the entries before and after it.
import { showControls } from '../ansi.js';
import { useAnswer } from '../api.js';
import { countCutBytes, createJoiner, linesOf, textOfEntry } from '../entries.js';
import { FieldTable } from '../field-table.js';
import { hasLabel, toggleLabel } from '../filter.js';
import { count, exactly, many, nanoseconds } from '../format.js';
import { marked } from '../message.js';
import { Failure, Waiting } from '../parts.js';
import { html, useEffect, useMemo, useRef, useState } from '../preact.js';
import { Cells } from './logs-list.js';
import { indexOf, parametersOf } from './logs-model.js';

/** @typedef {import('./logs-model.js').Line} Line */

const aroundAtFirst = 3;
const aroundMax = 1000;
const day = 86_400; // seconds: what was written does not change

const states = {
  delivered: 'delivered', waiting: 'waiting for delivery', refused: 'rejected by its endpoint, kept as a dead letter',
};

/**
 * What an address needs to show a line again, also when it is no longer among the newest.
 * @param {Line | null} line
 * @returns {Record<string, string>}
 */
export const placeOf = line => ({
  // The context of a container event is the container's log.
  stream: line ? `{${Object.entries(line.labels).filter(([name]) => name !== 'weir_event')
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(',')}}` : '',
  on: line?.node ?? '',
  around: '',
});

/**
 * @param {{ query: URLSearchParams, listed: Line | undefined, lines: Line[], marks: RegExp | null,
 *   go: (change: Record<string, string>) => void, close: () => void, isOldestFirst: boolean,
 *   columns: import('./logs-columns.js').Columns }} props
 */
export function OpenLine({ query, listed, lines, marks, go, close, isOldestFirst, columns }) {
  const [id, filter] = [query.get('line'), query.get('filter') ?? ''];
  const around = Math.min(Number(query.get('around')) || aroundAtFirst, aroundMax);
  const at = id.split('-')[0].padStart(19, '0');
  const { data, failure } = useAnswer(`/api/v1/logs/context?${parametersOf({
    stream: query.get('stream'), at, node: query.get('on'), tenant: query.get('tenant'), lines: around, entries: 'true',
  })}`, day);
  /** @type {Line[]} */
  const near = useMemo(() => createJoiner()(data?.lines ?? []), [data]);
  const exact = near.findIndex(entry => indexOf(linesOf(entry), id) >= 0);
  // A stage may have changed its text, or a tail may have cut it.
  const atOnce = near.filter(entry => linesOf(entry).some(one => one.timestamp.padStart(19, '0') === at));
  const similar = atOnce.find(entry => listed && entry.line.startsWith(listed.line.slice(0, -1))) ?? atOnce[0];
  const index = exact >= 0 ? exact : near.indexOf(similar);
  const line = near[exact] ?? listed ?? near[index];
  const shown = index < 0 ? [] : near.slice(Math.max(0, index - around), index + around + 1);
  if (!isOldestFirst) shown.reverse();
  const [expanded, setExpanded] = useState(/** @type {Line | null} */ (null));
  const whole = line && textOfEntry(line);
  const cutBytes = line ? countCutBytes(line) : 0;
  const list = useRef();
  useEffect(() => {
    const own = list.current?.querySelector('.active');
    if (own) list.current.scrollTop = own.offsetTop - list.current.clientHeight / 2;
  }, [data]);
  const text = useRef();
  useEffect(() => {
    const match = text.current?.querySelector('mark');
    if (match) text.current.scrollTop = match.offsetTop - text.current.clientHeight / 2;
  }, [whole]);
  const fields = { ...listed?.fields, ...line?.fields };
  return html`
    <section class="opened" aria-label="The line">
      <header>
        <p>${line && html`<b>${exactly(nanoseconds(line.timestamp))}</b> <span class="soft">${[
          line.node_name, line.source, line.tenant && `tenant ${line.tenant}`, states[line.state],
          line.rest?.length > 0 && many(line.rest.length + 1, 'line'),
        ].filter(Boolean).map(showControls).join(' · ')}</span>`}</p>
        ${(data?.has_more || shown.length < near.length) && index >= 0 && around < aroundMax && html`
          <button type="button" onClick=${() => go({ around: `${Math.min(around * 5, aroundMax)}` })}>
            More context</button>`}
        <button type="button" onClick=${close}>Close</button>
      </header>
      ${line && html`
        <pre ref=${text} class=${whole.includes('\n') ? 'entry' : ''} tabindex="0">${marked(whole, marks)}</pre>
        ${cutBytes > 0 && html`<p class="why">${count(cutBytes)} more bytes are not shown.</p>`}
        <${FieldTable} line=${{ ...line, fields }} filter=${filter} setFilter=${text => go({ filter: text })}
          tenant=${query.get('tenant') ?? ''} marks=${marks} columns=${columns} lines=${lines} />
        <p class="labels">${Object.entries(line.labels).map(([name, value]) => html`
          <button type="button" key=${name} aria-pressed=${hasLabel(filter, name, value)}
            onClick=${() => go({ filter: toggleLabel(filter, name, value) })}>
            <b>${name}</b>${showControls(value)}</button>`)}</p>`}
      ${data ? data.searched.missing.map(message => html`<${Failure} key=${message} failure=${{ message }} />`)
        : html`<${Waiting} failure=${failure} />`}
      ${data && index < 0 && html`<p class="why">No context: this line is not stored on its node.</p>`}
      ${shown.length > 0 && html`
        <ol class="around" ref=${list} tabindex="0" aria-label="Lines around it">
          ${shown.map((one, row) => html`
            <li key=${row} class=${one === near[index] ? 'row active' : 'row'} data-expanded=${one === expanded}>
              <${Cells} line=${one} columns=${columns.names} marks=${marks} isExpanded=${one === expanded}
                toggle=${() => setExpanded(one === expanded ? null : one)} /></li>`)}</ol>`}
    </section>`;
}
