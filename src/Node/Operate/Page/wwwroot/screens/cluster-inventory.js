// The enrolled hosts of a fleet, including those that are not running.
import { useAnswer } from '../api.js';
import { ago, bytes } from '../format.js';
import { Failure, Search, State, Table } from '../parts.js';
import { html, useRef, useState } from '../preact.js';
import { Pager } from './cluster-pager.js';

/**
 * @typedef {{ id: string, name: string, status: string, is_revoked: boolean, last_seen: string | null,
 *   backlog_bytes: number, has_undelivered_data?: boolean, is_lower_bound?: boolean }} Host
 */

const pageSize = 25;

/**
 * @param {Host} host
 * @returns {[string, string]} the mood and the text
 */
export function stateOf({ status, is_revoked: isRevoked, backlog_bytes: backlog, has_undelivered_data: hasData }) {
  if (status === 'alive') return ['well', 'Running'];
  if (status === 'missing') return ['wrong', 'Missing'];
  if (status === 'rejected') return ['wrong', 'Rejected'];
  if (status === 'stopped' && backlog > 0) return ['wrong', 'Stopped with a backlog'];
  if (status === 'stopped') return hasData ? ['wrong', 'Stopped with undelivered data'] : ['paused', 'Stopped'];
  if (status === 'retired') return ['plain', isRevoked ? 'Retired (revoked)' : 'Retired'];
  return ['plain', 'Unknown'];
}

/** @param {Host} host */
function describeLastSeen({ status, last_seen: lastSeen, is_lower_bound: isLowerBound }) {
  if (status === 'alive') return 'now';
  return lastSeen ? `${ago(lastSeen)}${isLowerBound ? ' or later' : ''}` : '–';
}

/** @param {Host} host */
const describeBacklog = ({ backlog_bytes: backlog, is_lower_bound: isLowerBound }) =>
  (backlog > 0 ? `${bytes(backlog)}${isLowerBound ? ' or more' : ''}` : '–');

/** @type {[string, (host: Host) => unknown, string?][]} */
const columns = [
  ['Host', host => html`<b>${host.name}</b><small>${host.id}</small>`, 'wide'],
  ['State', host => {
    const [mood, text] = stateOf(host);
    return html`<${State} mood=${mood}>${text}<//>`;
  }],
  ['Last seen', describeLastSeen, 'number'],
  ['Backlog', describeBacklog, 'number'],
];

/** @param {Host} host */
export function remedyOf(host) {
  if (host.status === 'rejected') {
    return html`
      <p class="why">Its certificate is outdated. On this host,
        run <code>weir cluster join</code> with a new token.</p>`;
  }
  return stateOf(host)[0] === 'wrong' && html`
    <p class="why">Start Weir on this host. If it is gone for good,
      run <code>weir cluster forget ${host.id}</code>.</p>`;
}

/**
 * @param {boolean} isFleet
 * @param {string} [wanted] the id of the only host to show
 */
export function useInventory(isFleet, wanted) {
  const [query, setQuery] = useState({ filter: '', all: false, offset: 0 });
  const parameters = new URLSearchParams({ limit: pageSize, ...(wanted ? { filter: wanted, all: true } : query) });
  const { data, failure } = useAnswer(isFleet ? `/api/v1/hosts?${parameters}` : null, 5);
  // The previous page stays until the next one arrives.
  const last = useRef(null);
  if (data?.hosts) last.current = data;
  return { page: last.current, failure, query, setQuery };
}

/**
 * @param {ReturnType<typeof useInventory> & { wanted?: string, isListed: (host: Host) => boolean }} props
 *   `isListed`: the table of nodes has it
 */
export function Inventory({ page, failure, query, setQuery, wanted, isListed }) {
  const hosts = page?.hosts.filter((/** @type {Host} */ host) => query.filter || !isListed(host)) ?? [];
  if (wanted && hosts.length === 0) return null;
  return html`
    <section aria-labelledby="inventory">
      <h2 id="inventory">Host inventory</h2>
      <${Failure} failure=${failure} />
      ${!wanted && html`
        <div class="tools" style=${{ alignItems: 'center' }}>
          <${Search} value=${query.filter} label="Host name, id or state"
            set=${(/** @type {string} */ filter) => setQuery({ ...query, filter, offset: 0 })} />
          <label><input type="checkbox" checked=${query.all}
            onChange=${() => setQuery({ ...query, all: !query.all, offset: 0 })} /> Include retired hosts</label>
        </div>`}
      ${page && html`
        <${Pager} page=${page} size=${pageSize}
          setOffset=${(/** @type {number} */ offset) => setQuery({ ...query, offset })} />
        ${hosts.length === 0 ? html`<p class="why">No hosts${!query.filter && ' besides those above'}.</p>` : html`
          <${Table} label="Host inventory" columns=${columns} rows=${hosts}
            keyOf=${(/** @type {Host} */ host) => host.id} below=${remedyOf} />`}`}
    </section>`;
}
