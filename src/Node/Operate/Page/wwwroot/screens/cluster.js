// The nodes and their health, the host inventory and the writers, or the broker and its shards.
import { post, useAnswer } from '../api.js';
import { ago, bytes, count, duration, many, share } from '../format.js';
import { Act, Bar, Empty, Failure, Search, State, Table, Title, Waiting, href } from '../parts.js';
import { html, useRef, useState } from '../preact.js';
import { Inventory, remedyOf, stateOf as stateOfHost, useInventory } from './cluster-inventory.js';
import { Pager } from './cluster-pager.js';
import { Paths } from './cluster-paths.js';

const conditions = {
  late: ['late', 'Not responding'], gone: ['wrong', 'Unreachable'], left: ['paused', 'Stopped'],
  unknown: ['late', 'Unknown'],
};

/** @param host its record in the inventory, which knows more about an absent host */
function stateOf(member, host) {
  if (host && ['gone', 'left'].includes(member.condition) && host.status !== 'alive') return stateOfHost(host);
  if (member.is_retired) return ['plain', 'Retired'];
  if (conditions[member.condition]) return conditions[member.condition];
  if (member.is_draining) return ['paused', 'Draining'];
  if (!member.is_healthy) return ['wrong', 'Unhealthy'];
  return member.degraded.length > 0 ? ['late', 'Degraded'] : ['well', 'Healthy'];
}

/**
 * Only the inventory knows of the node, and its `spool.bytes` are its last backlog.
 * @param {{ version: string }} member
 */
const isRecalled = member => member.version === '';

/** The last report of a node that has stopped is from before it delivered its backlog. */
const hasLeft = member => member.condition === 'left';

/**
 * @param {{ version: string, spool: { bytes: number, fragments: number } }} member
 * @param host its record in the inventory, which has the backlog that it left behind
 */
function describeBacklog(member, host) {
  if (hasLeft(member) && host) return host.backlog_bytes > 0 ? bytes(host.backlog_bytes) : '–';
  if (isRecalled(member) && member.spool.bytes > 0) return bytes(member.spool.bytes);
  if (!member.spool.fragments) return '–';
  return html`${many(member.spool.fragments, 'fragment')}${hasLeft(member) && html`<small>before it stopped</small>`}`;
}

/** Nodes on a page. The node sorts them: those in trouble first and retired ones last. */
const pageSize = 100;

const drain = (member, refresh) => async () => {
  await post(`/api/v1/nodes/${member.id}/drain`);
  refresh();
  return `${member.name} is delivering its backlog and will then stop.`;
};

async function rebalance() {
  const writers = await (await post('/api/v1/shards/rebalance')).json();
  const wrong = writers.filter(writer => writer.error);
  if (wrong.length > 0) throw new Error(wrong.map(writer => `${writer.node}: ${writer.error}`).join('\n'));
  const moved = writers.reduce((all, writer) => all + writer.given_back, 0);
  return moved > 0 ? `${many(moved, 'shard')} moved to other writers.`
    : 'The shards are already balanced.';
}

const Reasons = ({ member }) => {
  const lines = [member.spool.trouble, member.broker?.refusal, ...member.unhealthy, ...member.degraded].filter(Boolean);
  return lines.length > 0 && html`
    <ul class="why">${lines.map(line => html`<li key=${line}>${line}</li>`)}
      ${member.unhealthy_more > 0 && html`<li>and ${member.unhealthy_more} more</li>`}</ul>`;
};

function Broker({ broker, names }) {
  return html`
    <section aria-labelledby="broker">
      <h2 id="broker">Broker</h2>
      <dl class="facts">
        <div><dt>Connected to</dt><dd>${broker.nodes.join(', ') || 'none'}</dd></div>
        <div><dt>Alarms</dt><dd class=${broker.alarms.length > 0 ? 'wrong' : ''}>
          ${broker.alarms.join(', ') || 'none'}</dd></div>
      </dl>
      ${broker.troubles.map(trouble => html`
        <p key=${trouble.node} class="why wrong">${names.get(trouble.node) ?? trouble.node}: ${trouble.reason},
          ${' '}since ${ago(trouble.since)}</p>`)}
    </section>`;
}

function Shards({ shards, names }) {
  const columns = [
    ['Shard', shard => html`<b>${shard.shard}</b> <small>${shard.destination}</small>`, 'wide'],
    ['Writer', shard => (shard.owner ? names.get(shard.owner) ?? shard.owner
      : html`<${State} mood="wrong">None<//>`)],
    ['Backlog', shard => html`${count(shard.ready + shard.unacknowledged)}
      ${shard.parked_lanes > 0 && html`
        <small><a href=${href('lanes')}>${many(shard.parked_lanes, 'parked lane')}</a></small>`}`, 'number'],
    ['Oldest', shard => (shard.oldest_age_seconds > 0 ? duration(shard.oldest_age_seconds) : '–'), 'number'],
  ];
  return html`
    <section aria-labelledby="shards">
      <h2 id="shards">Shards</h2>
      <p class="tools"><${Act} run=${rebalance}>Rebalance<//></p>
      <${Table} isShort label="Shards" columns=${columns} rows=${shards}
        keyOf=${shard => shard.destination + shard.shard} />
    </section>`;
}

/**
 * The Akka cluster of writers, as the writer that answers sees it.
 * @typedef {{ id: string, name: string, address: string, status: string, is_reachable: boolean }} Writer
 * @param {{ writers: { leader: string, members: Writer[] } }} props
 */
function Writers({ writers: { leader, members } }) {
  const columns = [
    ['Writer', one => html`<b>${one.name}</b><small>${one.address}</small>`, 'wide'],
    ['Status', one => html`<${State} mood=${one.status === 'up' ? 'well' : 'late'}>${one.status}<//>`],
    ['Reachable', one => (one.is_reachable ? 'Yes' : html`<${State} mood="wrong">Unreachable<//>`)],
    ['Role', one => (one.id === leader ? 'Leader' : 'Member')],
  ];
  return html`
    <section aria-labelledby="writers">
      <h2 id="writers">Cluster of writers</h2>
      ${members.length === 0 ? html`<p class="why wrong">This writer has not joined a cluster of writers.</p>`
        : html`<${Table} label="Cluster of writers" columns=${columns} rows=${members} keyOf=${one => one.address} />`}
    </section>`;
}

/**
 * One page of the cluster. The previous page stays until the next arrives, so the search field keeps its focus.
 * @param {Record<string, string | number>} parameters of /api/v1/cluster
 */
function usePage(parameters) {
  const answer = useAnswer(`/api/v1/cluster?${new URLSearchParams({ limit: pageSize, ...parameters })}`, 3);
  const last = useRef(null);
  if (answer.data) last.current = answer.data;
  return { ...answer, data: last.current };
}

/**
 * @param {{ members: { roles: string[] }[], broker: object | null, page: { nodes: number } }} cluster
 * @returns {string}
 */
function describe({ members, broker, page }) {
  if (page.nodes !== 1 || members.length === 0) return `${many(page.nodes, 'node')}, as seen from this node.`;
  return broker || members[0].roles.includes('writer') ? 'One node. No other has joined it.'
    : 'This is one host of a cluster. Open the web UI of a writer to see all nodes.';
}

export function Cluster({ path: [wanted] }) {
  const [search, setSearch] = useState('');
  const [offset, setOffset] = useState(0);
  const { data: cluster, failure, refresh } = usePage(wanted ? { node: wanted } : { offset, filter: search });
  const inventory = useInventory(Boolean(cluster?.writer_cluster), wanted);
  if (!cluster) return html`<${Waiting} failure=${failure} />`;
  const names = new Map(Object.entries(cluster.page.names));
  const found = cluster.members;
  const writers = cluster.writer_cluster;
  const isListed = ({ id }) => found.some(member => member.id === id);
  const hostOf = ({ id }) => inventory.page?.hosts.find(host => host.id === id);
  // The writers need a table of their own only if it adds something.
  const areWritersListed = writers?.members.length > 0
    && writers.members.every(one => isListed(one) && one.status === 'up' && one.is_reachable);
  const filter = text => {
    setSearch(text);
    setOffset(0);
  };
  const columns = [
    ['Node', member => html`<b>${member.name}</b>
      <small>${member.roles.join(' and ')}${member.id === writers?.leader && ', leader'}${
        member.version && ` · ${member.version}`}</small>`, 'wide'],
    ['State', member => {
      const [mood, text] = stateOf(member, hostOf(member));
      return html`<${State} mood=${mood}>${text}<//>`;
    }],
    ['Uptime', member => (member.condition === 'alive' ? duration(member.uptime_seconds) : '–'), 'number'],
    ['Read lag', member => (member.read_lag_seconds > 0 ? duration(member.read_lag_seconds) : '–'), 'number'],
    ['Unclean restarts', member => (member.unclean_restarts > 0 ? count(member.unclean_restarts) : '–'), 'number'],
    ['Components', member => (isRecalled(member) ? '–' : html`
      <a href=${`${href('components')}?node=${member.id}`}>${count(member.components)}</a>`), 'number'],
    ['Backlog', member => describeBacklog(member, hostOf(member)), 'number'],
    ['Spool on disk', member => (isRecalled(member) || hasLeft(member) ? '–' : html`${bytes(member.spool.bytes)}
      <small><${Bar} part=${member.spool.bytes / member.spool.bytes_max} />
        ${share(member.spool.bytes / member.spool.bytes_max)} of ${bytes(member.spool.bytes_max)}</small>`), 'number'],
    ['Actions', member => member.condition === 'alive' && !member.is_draining && html`
      <${Act} run=${drain(member, refresh)} ask=${{
        title: `Drain ${member.name}?`, verb: 'Drain and stop',
        text: 'The node hands over its work, delivers its backlog and exits. A service manager may restart it.',
      }}>Drain<//>`, 'act'],
  ];
  return html`
    <${Title} note=${describe(cluster)}>Cluster<//>
    <${Failure} failure=${failure} />
    ${wanted ? html`<p class="tools"><a href=${href('cluster')}>Show all nodes</a></p>`
      : (cluster.page.nodes > 5 || search !== '') && html`
        <div class="tools"><${Search} value=${search} set=${filter} label="Name, version or role" /></div>`}
    ${found.length === 0 && html`<${Empty} title="No matching node">It may have stopped or left the cluster.<//>`}
    <${Pager} page=${cluster.page} size=${pageSize} setOffset=${setOffset} />
    <${Table} label="Nodes" columns=${columns} rows=${found} keyOf=${member => member.id}
      below=${member => (hostOf(member) && remedyOf(hostOf(member))) || (!hasLeft(member) && Reasons({ member }))} />
    ${writers && !wanted && html`<${Paths} writers=${writers.members} />`}
    ${writers && html`<${Inventory} ...${inventory} wanted=${wanted} isListed=${isListed} />`}
    ${writers && !areWritersListed && html`<${Writers} writers=${writers} />`}
    ${cluster.broker && html`<${Broker} broker=${cluster.broker} names=${names} />`}
    ${cluster.shards.length > 0 && html`<${Shards} shards=${cluster.shards} names=${names} />`}`;
}
