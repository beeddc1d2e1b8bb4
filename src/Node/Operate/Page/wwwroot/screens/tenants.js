// Each tenant at each endpoint: its rate, backlog, limit and source of credentials.
import { useAnswer } from '../api.js';
import { bytes, count, many, rate } from '../format.js';
import { Empty, Failure, Incomplete, Search, State, Table, Title, Waiting, endpointOf } from '../parts.js';
import { html, useState } from '../preact.js';

const rowsMax = 200;

const states = {
  idle: ['Up to date', 'well'], sending: ['Sending', 'well'], draining: ['Sending', 'well'],
  throttled: ['Rate limited', 'late'], retrying: ['Retrying', 'late'], misconfigured: ['Misconfigured', 'wrong'],
  held: ['Held', 'wrong'], skipped: ['Skipped', 'plain'], paused: ['Paused', 'paused'],
  orphaned: ['No endpoint', 'late'],
};

const limitOf = ({ limit_bytes_per_second: limit }) => (limit > 0 ? rate(limit) : limit === 0 ? 'None' : '–');

const columns = [
  ['Tenant', row => html`<b>${row.tenant || 'No tenant'}</b>`],
  ['Endpoint', row => html`${endpointOf(row)}<small>${row.destination}</small>`, 'wide'],
  ['State', row => {
    const [text, mood] = states[row.state] ?? [row.state, 'late'];
    return html`<${State} mood=${mood}>${text}<//>`;
  }],
  ['Rate', row => (row.bytes_per_second >= 1 ? rate(row.bytes_per_second) : '–'), 'number'],
  ['Backlog', row => bytes(row.backlog_bytes), 'number'],
  ['Limit', limitOf, 'number'],
  ['Credentials', row => row.credentials || '–'],
];

export function Tenants() {
  const { data, failure } = useAnswer('/api/v1/tenants/endpoints', 5);
  const [search, setSearch] = useState('');
  if (!data) return html`<${Waiting} failure=${failure} />`;
  const keyOf = row => `${row.tenant} ${row.destination} ${row.endpoint}`;
  const textOf = row => [keyOf(row), endpointOf(row), row.state, states[row.state]?.[0], row.last_error].join(' ');
  const found = data.tenants.filter(row => textOf(row).toLowerCase().includes(search.toLowerCase()))
    .sort((a, b) => Number(!a.last_error) - Number(!b.last_error));
  return html`
    <${Title} note="One row per tenant and endpoint, summed over all nodes. Errors come first.">Tenants<//>
    <${Failure} failure=${failure} />
    <${Incomplete} missing=${data.missing} />
    ${(data.tenants.length > 5 || search) && html`
      <div class="tools"><${Search} value=${search} set=${setSearch} label="Tenant, endpoint or state" /></div>`}
    ${found.length > 0 ? html`
      <${Table} label="Tenants" columns=${columns} rows=${found.slice(0, rowsMax)} keyOf=${keyOf}
        below=${row => row.last_error && html`<p class="why wrong">${row.last_error}</p>`} />` : html`
      <${Empty} title="No tenants found">A tenant appears when it is configured or has sent data.<//>`}
    ${found.length > rowsMax && html`<p>Showing ${rowsMax} of ${count(found.length)} rows. Search to find others.</p>`}
    ${data.lanes_omitted > 0 && html`
      <p>The sums leave out ${many(data.lanes_omitted, 'lane', 'lanes')} with smaller backlogs.</p>`}`;
}
