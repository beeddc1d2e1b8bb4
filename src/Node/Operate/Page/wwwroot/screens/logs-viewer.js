// The found lines with their controls and the opened line, for the Logs screen and the page of a service.
import { marksOf } from '../filter.js';
import { count, many, withLocalTimes } from '../format.js';
import { idOf } from '../identity.js';
import { Gaps } from '../lines.js';
import { Empty, Failure } from '../parts.js';
import { html, useMemo } from '../preact.js';
import { Advice } from './logs-advice.js';
import { readColumns } from './logs-columns.js';
import { Downloads } from './logs-download.js';
import { OpenLine, placeOf } from './logs-line.js';
import { LineList } from './logs-list.js';
import { indexOf, isFull } from './logs-model.js';

/**
 * @typedef {import('./logs-model.js').Line} Line
 * @typedef {ReturnType<typeof import('./logs-model.js').useLines>} Found
 * @typedef {(change: Record<string, string>) => void} Go changes parameters of the URL
 */

/** @param {Go} go */
export function closeLine(go) {
  go({ line: '', ...placeOf(null) });
  /** @type {HTMLElement} */ (document.querySelector('.found'))?.focus();
}

/** @type {(found: Found, isOldestFirst: boolean) => string} */
function describeListed({ lines, hasMore, isBusy, searched }, isOldestFirst) {
  if (lines.length === 0) return isBusy ? 'Searching …' : '';
  if (isBusy && !searched) return 'Loading history …'; // the lines so far are from the live tail
  const part = hasMore || isFull(lines) ? `The ${isOldestFirst ? 'oldest' : 'newest'} ` : '';
  const hasTraces = lines.some(entry => entry.rest.length > 0);
  return part + (hasTraces ? many(lines.length, 'entry', 'entries') : many(lines.length, 'line'));
}

/**
 * Says why lines may be missing.
 * @param {{ found: Found, counts?: import('./logs-model.js').Counts, failure?: Error,
 *   advice: import('./logs-advice.js').FilterAdvice | null }} props
 */
export function SearchNotes({ found, counts, failure, advice }) {
  const { searched } = found;
  const missing = [...new Set([...searched?.missing ?? [], ...counts?.searched.missing ?? [], ...found.refused])];
  // Other advice is a guess, and retention may still be the reason.
  const isMistaken = found.lines.length === 0 && ['regular_expression', 'logql', 'hidden_field'].includes(advice?.code);
  return html`
    <${Failure} failure=${found.failure ?? failure} />
    <${Failure} failure=${missing.length > 0 && { message: `The result is partial:\n${missing.join('\n')}` }} />
    <${Gaps} gaps=${found.gaps} />
    ${!isMistaken && searched?.history?.map(text => html`<p class="why" key=${text}>${withLocalTimes(text)}</p>`)}
    ${searched?.is_host_alone && html`
      <p class="why">Only this host was searched. To search the fleet, use a writer's web UI.</p>`}`;
}

/**
 * @param {{ query: URLSearchParams, go: Go, wanted: import('./logs-model.js').Wanted, found: Found, rows: Line[],
 *   isFollowing: boolean, isOldestFirst: boolean, empty: unknown, service?: string, children?: unknown,
 *   advice: import('./logs-advice.js').FilterAdvice | null }} props
 *   `rows` are the found lines with their markers, newest first. `service` is set if all lines are of that one
 */
export function Viewer({
  query, go, wanted, found, rows, isFollowing, isOldestFirst, empty, advice, service, children,
}) {
  const { lines, searched } = found;
  const opened = query.get('line') ?? '';
  const wraps = !query.has('nowrap');
  const listed = useMemo(() => (isOldestFirst ? rows.toReversed() : rows), [rows, isOldestFirst]);
  const columns = readColumns(query, go);
  const marks = marksOf(query.get('filter') ?? '', Boolean(wanted.contains));
  /** @param {Line | null} line */
  const open = line => {
    if (!line?.marker) go({ line: line ? idOf(line) : '', ...placeOf(line) });
  };
  const showOlder = () => go({ until: new Date(Number(lines.at(-1).timestamp) / 1e6 + 1).toISOString() });
  const isEmpty = lines.length === 0 && searched && !found.isBusy;
  const correction = advice && html`<${Advice} advice=${advice} query=${query} go=${go} />`;
  // The list comes first for the keyboard. The style sheet puts the summary above it.
  return html`
    <div class="listed">
      ${!isEmpty ? correction : advice ? html`<${Empty} title="No line matches">${correction}<//>` : empty}
      ${listed.length > 0 && html`
        <${LineList} lines=${listed} marks=${marks} opened=${opened} open=${open} loadMore=${found.loadMore}
          columns=${columns} wraps=${wraps} showsNode=${searched?.nodes > 1} isOldestFirst=${isOldestFirst}
          isOneService=${Boolean(service)} live=${found.live} />`}
      ${opened && html`
        <${OpenLine} query=${query} listed=${listed[indexOf(listed, opened)]} lines=${lines} marks=${marks} go=${go}
          columns=${columns} isOldestFirst=${isOldestFirst} close=${() => closeLine(go)} />`}
      <div class="summary">
        <p aria-live=${isFollowing ? 'off' : 'polite'} aria-busy=${found.isBusy || undefined}>
          ${describeListed(found, isOldestFirst)}
          ${found.lost > 0 && `; ${count(found.lost)} more came too fast to be shown`}</p>
        ${!isOldestFirst && searched?.stores > 0 && isFull(lines) && html`
          <button type="button" class="link" onClick=${showOlder}>Older lines</button>`}
        ${['node', 'tenant'].filter(name => wanted[name]).map(name => html`
          <button key=${name} type="button" class="link" onClick=${() => go({ [name]: '' })}>All ${name}s</button>`)}
        ${lines.length > 0 && html`
          <label><input type="checkbox" checked=${isOldestFirst}
            onChange=${() => go({ order: isOldestFirst ? '' : 'oldest', follow: '' })} /> Oldest first</label>
          <label><input type="checkbox" checked=${wraps} onChange=${() => go({ nowrap: wraps ? 'on' : '' })} />
            Wrap</label>
          <${Downloads} wanted=${wanted} service=${service} columns=${columns.names}
            hasGaps=${found.lost > 0 || found.gaps.length > 0 || found.refused.length > 0 || isFull(lines)}
            followed=${found.live && !searched?.stores && !found.hasMore ? lines : null} />`}
        ${children}
      </div>
    </div>`;
}
