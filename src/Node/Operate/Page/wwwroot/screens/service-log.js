// The log of one service: the viewer of the Logs screen, which follows unless the URL says otherwise.
import { showControls } from '../ansi.js';
import { isLogQl } from '../filter.js';
import { Empty, href } from '../parts.js';
import { html, useState } from '../preact.js';
import { useAdvice } from './logs-advice.js';
import { useVocabulary } from './logs-filter.js';
import { useMarkers } from './logs-markers.js';
import { parametersOf, useLines, wantedOf } from './logs-model.js';
import { SearchNotes, Viewer, closeLine } from './logs-viewer.js';
import { Ask } from './logs.js';
import { useServiceEvents } from './service-events.js';

/** @typedef {import('./services-table.js').Service} Service */

/** @param {{ isNarrowed: boolean, isFollowing: boolean, service?: Service }} props */
function NoLines({ isNarrowed, isFollowing, service }) {
  const command = !isNarrowed && service?.containers.find(instance => instance.logs_command)?.logs_command;
  return html`
    <${Empty} title=${isNarrowed ? 'No line matches' : 'No stored lines'}>
      ${isFollowing && 'New lines appear here as they are read. '}
      ${command && html`For earlier lines, run <code>${showControls(command)}</code>.`}<//>`;
}

/**
 * @param {{ name: string, service?: Service, selector: string, query: URLSearchParams }} props `selector` has the
 *   terms that select the service. The filter in the URL only narrows them
 */
export function ServiceLog({ name, service, selector, query }) {
  const typed = wantedOf(query);
  // LogQL cannot be combined with terms, so a brace is searched as text.
  const terms = isLogQl(typed.filter) ? JSON.stringify(typed.filter) : typed.filter;
  const wanted = { ...typed, filter: `${selector} ${terms}`.trim() };
  const isOldestFirst = query.get('order') === 'oldest';
  const isFollowing = query.get('follow') !== 'off' && !wanted.until && !isOldestFirst;
  const [turn, setTurn] = useState(0);
  const found = useLines(wanted, { isFollowing, isOldestFirst, turn });
  const marked = useMarkers(found.lines, wanted, isFollowing, turn);
  const rows = useServiceEvents(marked, service, { found, wanted, isOldestFirst });
  const known = useVocabulary(wanted, found.lines);
  const advice = useAdvice(typed, found, selector);
  /** @type {import('./logs-viewer.js').Go} */
  const go = change => {
    const parameters = { ...Object.fromEntries(query), ...change };
    if ('follow' in change) parameters.follow = change.follow ? '' : 'off';
    location.hash = `${href('services', name)}?${parametersOf(parameters)}`;
  };
  const inLogs = parametersOf({ ...Object.fromEntries(query), filter: wanted.filter, follow: isFollowing ? 'on' : '' });
  const isNarrowed = Boolean(typed.filter || typed.since || typed.until);
  return html`
    <div class="logs" onKeyDown=${event => event.key === 'Escape' && query.has('line') && closeLine(go)}>
      <${Ask} wanted=${typed} isFollowing=${isFollowing} go=${go} again=${() => setTurn(turn + 1)} known=${known}
        placeholder="Filter: timeout  -health  level>=warn" />
      <${SearchNotes} found=${found} advice=${advice} />
      ${found.searched?.stores === 0 && html`
        <p class="why">Delivered lines are not kept. To keep a copy in the embedded store, start Weir with
          ${' '}<code>--store.copy 3d</code> (Helm: <code>store.copy=3d</code>).</p>`}
      <${Viewer} query=${query} go=${go} wanted=${wanted} found=${found} rows=${rows} service=${name}
        isFollowing=${isFollowing} isOldestFirst=${isOldestFirst} advice=${advice}
        empty=${html`<${NoLines} isNarrowed=${isNarrowed} isFollowing=${isFollowing} service=${service} />`}>
        <a href=${`${href('logs')}?${inLogs}`}>Open in Logs</a><//>
    </div>`;
}
