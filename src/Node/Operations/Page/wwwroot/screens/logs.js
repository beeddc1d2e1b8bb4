// Finds lines on all nodes. All that is shown follows from the address, so it can be reloaded and sent to others.
import { useAnswer } from '../api.js';
import { linesOf } from '../entries.js';
import { examples, marksOf } from '../filter.js';
import { count, many } from '../format.js';
import { Empty, Failure, href } from '../parts.js';
import { html, useEffect, useMemo, useRef, useState } from '../preact.js';
import { AlertRule } from './logs-alert.js';
import { readColumns } from './logs-columns.js';
import { Downloads } from './logs-download.js';
import { Histogram } from './logs-histogram.js';
import { LabelGroups } from './logs-labels.js';
import { OpenLine, placeOf } from './logs-line.js';
import { LineList } from './logs-list.js';
import { useMarkers } from './logs-markers.js';
import { idOf, indexOf, linesMax, parametersOf, useLines, wantedOf } from './logs-model.js';
import { useRange } from './logs-range.js';
import { LogsTabs } from './logs-tabs.js';

/** @typedef {import('./logs-model.js').Wanted} Wanted */

const countFollowedEvery = 10; // seconds
const day = 86_400;

/**
 * @param {{ wanted: Wanted, isFollowing?: boolean, go: (change: Record<string, string>) => void,
 *   again: () => void }} props
 */
export function Ask({ wanted: { filter, since, until, contains }, isFollowing, go, again }) {
  const { range, select, inputs } = useRange(since, until, go);
  const [draft, setDraft] = useState(filter);
  const input = useRef();
  useEffect(() => setDraft(filter), [filter]);
  useEffect(() => {
    /** @param {KeyboardEvent} event */
    const focus = event => {
      if (event.key !== '/' || event.target instanceof HTMLInputElement) return;
      event.preventDefault();
      input.current.focus();
      input.current.select();
    };
    addEventListener('keydown', focus);
    return () => removeEventListener('keydown', focus);
  }, []);
  /** @param {SubmitEvent} event */
  const submit = event => {
    event.preventDefault();
    if (draft.trim() === filter && (range.since ?? since) === since && (range.until ?? until) === until) again();
    else go({ filter: draft.trim(), ...range, line: '', ...placeOf(null) });
  };
  return html`
    <form class="tools" role="search" onSubmit=${submit}>
      <input class="text grow" ref=${input} value=${draft} aria-label="Filter" aria-keyshortcuts="/" spellcheck="false"
        placeholder=${examples} onInput=${event => setDraft(event.target.value)} />
      <button type="button" aria-pressed=${!contains} onClick=${() => go({ whole: contains ? 'on' : '' })}>
        Whole words</button>
      ${select}
      <button class="primary">Search</button>
      ${isFollowing !== undefined && html`<button type="button" aria-pressed=${isFollowing}
        onClick=${() => go({ follow: isFollowing ? '' : 'on', until: '', order: '' })}>Follow</button>`}
      ${inputs}
    </form>`;
}

/** @param {{ searched: import('./logs-model.js').Reach, wanted: Wanted }} props */
const NoLines = ({ searched: { nodes, stores }, wanted }) => html`
  <${Empty} title=${`${parametersOf({ ...wanted, contains: '' })}` ? 'No line matches' : 'No stored lines yet'}>
    ${wanted.filter && !wanted.contains && 'Turn off "Whole words" to also match parts of words. '}
    ${stores < nodes && html`
      ${nodes === 1 ? 'This node keeps' : `${nodes - stores} of ${nodes} nodes keep`} a line only until it is
      ${' '}delivered. With <code>--store.copy 3d</code> a node keeps it for three days.`}<//>`;

/**
 * @param {import('./logs-model.js').Held} found
 * @param {boolean} isOldestFirst
 */
function describeListed({ lines, hasMore }, isOldestFirst) {
  const part = hasMore || lines.length === linesMax ? `The ${isOldestFirst ? 'oldest' : 'newest'} ` : '';
  const hasTraces = lines.some(entry => entry.rest.length > 0);
  return part + (hasTraces ? many(lines.length, 'entry', 'entries') : many(lines.length, 'line'));
}

/** @param {{ query: URLSearchParams }} props */
export function Logs({ query }) {
  const wanted = wantedOf(query);
  const { filter, until, node, tenant } = wanted;
  const opened = query.get('line') ?? '';
  const wraps = !query.has('nowrap');
  const isFollowing = query.has('follow') && !until;
  const isOldestFirst = query.get('order') === 'oldest' && !isFollowing;
  const [turn, setTurn] = useState(0);
  const found = useLines(wanted, { isFollowing, isOldestFirst, turn });
  const { data: counts, failure } = useAnswer(
    `/api/v1/logs/counts?${parametersOf({ ...wanted, turn })}`, isFollowing ? countFollowedEvery : day);
  /** @param {Record<string, string>} change */
  const go = change => {
    location.hash = `${href('logs')}?${parametersOf({ ...Object.fromEntries(query), ...change })}`;
  };
  /** @param {import('./logs-model.js').Line | null} line */
  const open = line => go({ line: line ? idOf(line) : '', ...placeOf(line) });
  const close = () => {
    open(null);
    /** @type {HTMLElement} */ (document.querySelector('.found'))?.focus();
  };
  const { lines, searched } = found;
  const marked = useMarkers(lines, wanted, isFollowing, turn);
  const listed = useMemo(() => (isOldestFirst ? marked.toReversed() : marked), [marked, isOldestFirst]);
  const matches = useMemo(
    () => lines.flatMap(entry => linesOf(entry).reverse()).filter(line => !line.is_context), [lines]);
  const columns = readColumns(query, go);
  const marks = marksOf(filter, Boolean(wanted.contains));
  const missing = [...new Set([...searched?.missing ?? [], ...counts?.searched.missing ?? [], ...found.refused])];
  return html`
    <div class="logs" onKeyDown=${event => event.key === 'Escape' && opened && close()}>
      <${LogsTabs} query=${query} current="Lines" />
      <${Ask} wanted=${wanted} isFollowing=${isFollowing} go=${go} again=${() => setTurn(turn + 1)} />
      <${Failure} failure=${found.failure ?? failure} />
      <${Failure} failure=${missing.length > 0 && { message: `The result is partial:\n${missing.join('\n')}` }} />
      ${searched?.is_host_alone && html`
        <p class="why">Only this host was searched. To search the fleet, use a writer's web UI.</p>`}
      ${counts?.lines > 0 ? html`<${Histogram} counts=${counts} choose=${(start, end) =>
        go({ since: new Date(start).toISOString(), until: new Date(end).toISOString(), follow: '' })} />`
        : !counts && !failure && html`<p class="histogram waiting">Counting …</p>`}
      <div class="results">
        ${counts?.lines > 0 ? html`<${LabelGroups} counts=${counts} wanted=${wanted} loaded=${matches} go=${go} />`
          : !counts && !failure && html`<div class="facets"></div>`}
        <div class="listed">
          <div class="summary">
            <p aria-live=${isFollowing ? 'off' : 'polite'} aria-busy=${found.isBusy || undefined}>
              ${found.isBusy && lines.length === 0 ? 'Searching …' : lines.length > 0
                && describeListed(found, isOldestFirst)}
              ${found.lost > 0 && `; ${count(found.lost)} more came too fast to be shown`}</p>
            ${node && html`<button type="button" class="link" onClick=${() => go({ node: '' })}>All nodes</button>`}
            ${tenant && html`
              <button type="button" class="link" onClick=${() => go({ tenant: '' })}>All tenants</button>`}
            ${lines.length > 0 && html`
              <label><input type="checkbox" checked=${isOldestFirst}
                onChange=${() => go({ order: isOldestFirst ? '' : 'oldest', follow: '' })} /> Oldest first</label>
              <label><input type="checkbox" checked=${wraps} onChange=${() => go({ nowrap: wraps ? 'on' : '' })} />
                Wrap</label>
              <${Downloads} wanted=${wanted}
                followed=${isFollowing && !searched?.stores && !found.hasMore ? matches : null} />`}
            ${filter && !found.failure && html`<${AlertRule} wanted=${wanted} />`}
          </div>
          ${lines.length > 0
            ? html`<${LineList} lines=${listed} marks=${marks} opened=${opened} open=${open} loadMore=${found.loadMore}
              columns=${columns} wraps=${wraps} showsNode=${searched?.nodes > 1} isOldestFirst=${isOldestFirst} />`
            : searched && !found.isBusy && html`<${NoLines} searched=${searched} wanted=${wanted} />`}
          ${opened && html`
            <${OpenLine} query=${query} listed=${listed[indexOf(listed, opened)]} marks=${marks} go=${go}
              columns=${columns} isOldestFirst=${isOldestFirst} close=${close} />`}
        </div>
      </div>
    </div>`;
}
