// Finds lines on all nodes. All that is shown follows from the address, so it can be reloaded and sent to others.
import { useAnswer } from '../api.js';
import { listMatches } from '../entries.js';
import { Empty, href } from '../parts.js';
import { html, useLayoutEffect, useMemo, useState } from '../preact.js';
import { useAdvice } from './logs-advice.js';
import { AlertRule } from './logs-alert.js';
import { readCounts } from './logs-counts.js';
import { FilterField, useVocabulary } from './logs-filter.js';
import { Histogram } from './logs-histogram.js';
import { LabelGroups } from './logs-labels.js';
import { placeOf } from './logs-line.js';
import { useMarkers } from './logs-markers.js';
import { parametersOf, useLines, wantedOf } from './logs-model.js';
import { useRange } from './logs-range.js';
import { LogsTabs } from './logs-tabs.js';
import { SearchNotes, Viewer, closeLine } from './logs-viewer.js';

/** @typedef {import('./logs-model.js').Wanted} Wanted */

const countFollowedEvery = 10; // seconds
const day = 86_400;

/**
 * @param {{ wanted: Wanted, isFollowing?: boolean, go: (change: Record<string, string>) => void,
 *   again: () => void, known: ReturnType<typeof useVocabulary>, placeholder?: string }} props
 */
export function Ask({ wanted: { filter, since, until, contains }, isFollowing, go, again, known, placeholder }) {
  const { range, select, inputs } = useRange(since, until, go);
  const [draft, setDraft] = useState(filter);
  useLayoutEffect(() => setDraft(filter), [filter]); // a frame later, it would erase what was typed meanwhile
  /** @param {SubmitEvent} event */
  const submit = event => {
    event.preventDefault();
    if (draft.trim() === filter && (range.since ?? since) === since && (range.until ?? until) === until) again();
    else go({ filter: draft.trim(), ...range, line: '', ...placeOf(null) });
  };
  return html`
    <form class="tools" role="search" onSubmit=${submit}>
      <${FilterField} value=${draft} set=${setDraft} known=${known} placeholder=${placeholder} />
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
const NoLines = ({ searched: { nodes, stores, history, nodes_without_sources: idle = 0 }, wanted }) => html`
  <${Empty} title=${`${parametersOf({ ...wanted, contains: '' })}` ? 'No line matches' : 'No stored lines yet'}>
    ${history?.length > 0 && 'The stored lines do not cover the whole period. '}
    ${wanted.filter && !wanted.contains && 'Turn off "Whole words" to also match parts of words. '}
    ${stores + idle < nodes && html`
      ${nodes === 1 ? 'This node keeps' : `${nodes - stores - idle} of ${nodes} nodes keep`} a line only until it is
      ${' '}delivered. With <code>--store.copy 3d</code> (Helm: <code>store.copy=3d</code>)
      ${' '}a node keeps a copy in its embedded store for three days.`}<//>`;

/** @param {{ query: URLSearchParams }} props */
export function Logs({ query }) {
  const wanted = wantedOf(query);
  const { filter, until } = wanted;
  const isFollowing = query.has('follow') && !until;
  const isOldestFirst = query.get('order') === 'oldest' && !isFollowing;
  const [turn, setTurn] = useState(0);
  const found = useLines(wanted, { isFollowing, isOldestFirst, turn });
  const { data: counts, failure } = useAnswer(
    `/api/v1/logs/counts?${parametersOf({ ...wanted, turn })}`, isFollowing ? countFollowedEvery : day, readCounts);
  /** @param {Record<string, string>} change */
  const go = change => {
    location.hash = `${href('logs')}?${parametersOf({ ...Object.fromEntries(query), ...change })}`;
  };
  const { lines, searched } = found;
  const marked = useMarkers(lines, wanted, isFollowing, turn);
  const matches = useMemo(() => listMatches(lines), [lines]);
  const known = useVocabulary(wanted, matches);
  const advice = useAdvice(wanted, found);
  // The list comes first for the keyboard. The style sheet puts the labels to its left.
  return html`
    <div class="logs" onKeyDown=${event => event.key === 'Escape' && query.get('line') && closeLine(go)}>
      <${LogsTabs} query=${query} current="Lines" />
      <${Ask} wanted=${wanted} isFollowing=${isFollowing} go=${go} again=${() => setTurn(turn + 1)} known=${known} />
      <${SearchNotes} found=${found} counts=${counts} failure=${failure} advice=${advice} />
      ${counts?.lines > 0 ? html`<${Histogram} all=${counts} choose=${(start, end) =>
        go({ since: new Date(start).toISOString(), until: new Date(end).toISOString(), follow: '' })} />`
        : !counts && !failure && html`<p class="histogram waiting">Counting …</p>`}
      <div class="results">
        <${Viewer} query=${query} go=${go} wanted=${wanted} found=${found} rows=${marked} advice=${advice}
          isFollowing=${isFollowing} isOldestFirst=${isOldestFirst}
          empty=${html`<${NoLines} searched=${searched} wanted=${wanted} />`}>
          ${filter && !found.failure && !filter.includes('error_kind=') && html`
            <${AlertRule} wanted=${wanted} found=${lines} />`}<//>
        ${counts?.lines > 0 ? html`<${LabelGroups} counts=${counts} wanted=${wanted} loaded=${matches} go=${go} />`
          : !counts && !failure && html`<div class="facets"></div>`}
      </div>
    </div>`;
}
