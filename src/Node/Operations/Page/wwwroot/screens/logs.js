// Finds lines on all nodes. All that is shown follows from the address, so it can be reloaded and sent to others.
import { useAnswer } from '../api.js';
import { eventOf } from '../container-events.js';
import { linesOf } from '../entries.js';
import { correct, findOperatorMistake } from '../filter-advice.js';
import { marksOf } from '../filter.js';
import { count, many } from '../format.js';
import { Gaps } from '../lines.js';
import { Empty, Failure, href } from '../parts.js';
import { html, useEffect, useMemo, useState } from '../preact.js';
import { AlertRule } from './logs-alert.js';
import { readColumns } from './logs-columns.js';
import { Downloads } from './logs-download.js';
import { Advice, FilterField, useVocabulary } from './logs-filter.js';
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
 *   again: () => void, known: ReturnType<typeof useVocabulary> }} props
 */
export function Ask({ wanted: { filter, since, until, contains }, isFollowing, go, again, known }) {
  const { range, select, inputs } = useRange(since, until, go);
  const [draft, setDraft] = useState(filter);
  useEffect(() => setDraft(filter), [filter]);
  /** @param {SubmitEvent} event */
  const submit = event => {
    event.preventDefault();
    if (draft.trim() === filter && (range.since ?? since) === since && (range.until ?? until) === until) again();
    else go({ filter: draft.trim(), ...range, line: '', ...placeOf(null) });
  };
  return html`
    <form class="tools" role="search" onSubmit=${submit}>
      <${FilterField} value=${draft} set=${setDraft} known=${known} />
      <button type="button" aria-pressed=${!contains} onClick=${() => go({ whole: contains ? 'on' : '' })}>
        Whole words</button>
      ${select}
      <button class="primary">Search</button>
      ${isFollowing !== undefined && html`<button type="button" aria-pressed=${isFollowing}
        onClick=${() => go({ follow: isFollowing ? '' : 'on', until: '', order: '' })}>Follow</button>`}
      ${inputs}
    </form>`;
}

/** @param {{ searched: import('./logs-model.js').Reach, wanted: Wanted, advice: unknown }} props */
const NoLines = ({ searched: { nodes, stores, history, nodes_without_sources: idle = 0 }, wanted, advice }) => html`
  <${Empty} title=${`${parametersOf({ ...wanted, contains: '' })}` ? 'No line matches' : 'No stored lines yet'}>
    ${history?.length > 0 && 'The stored lines do not cover the whole period. '}
    ${advice}
    ${wanted.filter && !wanted.contains && 'Turn off "Whole words" to also match parts of words. '}
    ${stores + idle < nodes && html`
      ${nodes === 1 ? 'This node keeps' : `${nodes - stores - idle} of ${nodes} nodes keep`} a line only until it is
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
  const known = useVocabulary(wanted, matches);
  // A container's name is in the text of its events, so it finds these and none of its own lines.
  const isMiss = Boolean(filter && searched) && !found.isBusy && lines.every(eventOf) && !filter.includes('weir_event');
  useEffect(() => { if (isMiss) known.load(); }, [isMiss]);
  const correction = isMiss ? correct(filter, known.vocabulary) : findOperatorMistake(filter);
  const advice = html`<${Advice} correction=${correction} query=${query} />`;
  const columns = readColumns(query, go);
  const marks = marksOf(filter, Boolean(wanted.contains));
  const missing = [...new Set([...searched?.missing ?? [], ...counts?.searched.missing ?? [], ...found.refused])];
  // The list comes first for the keyboard. The style sheet puts the summary above it, and the labels to its left.
  return html`
    <div class="logs" onKeyDown=${event => event.key === 'Escape' && opened && close()}>
      <${LogsTabs} query=${query} current="Lines" />
      <${Ask} wanted=${wanted} isFollowing=${isFollowing} go=${go} again=${() => setTurn(turn + 1)} known=${known} />
      ${lines.length > 0 && advice}
      <${Failure} failure=${found.failure ?? failure} />
      <${Failure} failure=${missing.length > 0 && { message: `The result is partial:\n${missing.join('\n')}` }} />
      <${Gaps} gaps=${found.gaps} />
      ${searched?.history?.map(text => html`<p class="why" key=${text}>${text}</p>`)}
      ${searched?.is_host_alone && html`
        <p class="why">Only this host was searched. To search the fleet, use a writer's web UI.</p>`}
      ${counts?.lines > 0 ? html`<${Histogram} counts=${counts} choose=${(start, end) =>
        go({ since: new Date(start).toISOString(), until: new Date(end).toISOString(), follow: '' })} />`
        : !counts && !failure && html`<p class="histogram waiting">Counting …</p>`}
      <div class="results">
        <div class="listed">
          ${lines.length > 0
            ? html`<${LineList} lines=${listed} marks=${marks} opened=${opened} open=${open} loadMore=${found.loadMore}
              columns=${columns} wraps=${wraps} showsNode=${searched?.nodes > 1} isOldestFirst=${isOldestFirst} />`
            : searched && !found.isBusy && html`<${NoLines} searched=${searched} wanted=${wanted} advice=${advice} />`}
          ${opened && html`
            <${OpenLine} query=${query} listed=${listed[indexOf(listed, opened)]} marks=${marks} go=${go}
              columns=${columns} isOldestFirst=${isOldestFirst} close=${close} />`}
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
            ${filter && !found.failure && !filter.includes('error_kind=') && html`<${AlertRule} wanted=${wanted} />`}
          </div>
        </div>
        ${counts?.lines > 0 ? html`<${LabelGroups} counts=${counts} wanted=${wanted} loaded=${matches} go=${go} />`
          : !counts && !failure && html`<div class="facets"></div>`}
      </div>
    </div>`;
}
