// The nodes, what each does and how it is; the broker between them, where there is one.
import { post, useAnswer } from '../api.js';
import { ago, bytes, count, duration, many, share } from '../format.js';
import { Act, Bar, Empty, Failure, Search, State, Table, Title, Waiting, href } from '../parts.js';
import { html, useState } from '../preact.js';

const conditions = {
  late: ['late', 'Silent for seconds'], gone: ['wrong', 'Gone'], left: ['paused', 'Stopped'],
  unknown: ['late', 'Not heard'],
};

function stateOf(member) {
  if (conditions[member.condition]) return conditions[member.condition];
  if (member.is_draining) return ['paused', 'Draining'];
  if (!member.is_healthy) return ['wrong', 'Needs a look'];
  return member.degraded.length > 0 ? ['late', 'Works, look at it'] : ['well', 'Well'];
}

const moods = ['wrong', 'late', 'paused', 'well'];

/** Those in trouble first, then by name. */
const inOrder = members => [...members].sort((a, b) =>
  moods.indexOf(stateOf(a)[0]) - moods.indexOf(stateOf(b)[0]) || a.name.localeCompare(b.name, 'en', { numeric: true }));

const drain = (member, refresh) => async () => {
  await post(`/api/v1/nodes/${member.id}/drain`);
  refresh();
  return `${member.name} finishes what it has, and stops.`;
};

async function rebalance() {
  const writers = await (await post('/api/v1/shards/rebalance')).json();
  const wrong = writers.filter(writer => writer.error);
  if (wrong.length > 0) throw new Error(wrong.map(writer => `${writer.node}: ${writer.error}`).join('\n'));
  const moved = writers.reduce((all, writer) => all + writer.given_back, 0);
  return moved > 0 ? `${many(moved, 'shard')} handed to other writers.`
    : 'Every shard is with the right writer already.';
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
    ['Waiting', shard => html`${count(shard.ready + shard.unacknowledged)}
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
 * @param {{ members: { roles: string[] }[], broker: object | null }} cluster
 * @returns {string}
 */
function describe({ members, broker }) {
  if (members.length !== 1) return `${many(members.length, 'node')}, as this one knows them.`;
  return broker || members[0].roles.includes('writer') ? 'One node. No other has joined it.'
    : 'This is one host of a cluster. The page of a writer shows all of it.';
}

export function Cluster({ path: [wanted] }) {
  const { data: cluster, failure, refresh } = useAnswer('/api/v1/cluster', 3);
  const [search, setSearch] = useState('');
  if (!cluster) return html`<${Waiting} failure=${failure} />`;
  const names = new Map(cluster.members.map(member => [member.id, member.name]));
  const found = inOrder(cluster.members).filter(member => (wanted ? member.id === wanted
    : `${member.name} ${member.version} ${member.roles}`.toLowerCase().includes(search.toLowerCase())));
  const columns = [
    ['Node', member => html`<b>${member.name}</b><small>${member.roles.join(' and ')} · ${member.version}</small>`,
      'wide'],
    ['State', member => {
      const [mood, text] = stateOf(member);
      return html`<${State} mood=${mood}>${text}<//>`;
    }],
    ['Runs for', member => (member.condition === 'alive' ? duration(member.uptime_seconds) : '–'), 'number'],
    ['Components', member => html`
      <a href=${`${href('components')}?node=${member.id}`}>${count(member.components)}</a>`, 'number'],
    ['Waiting', ({ spool }) => (spool.fragments > 0 ? many(spool.fragments, 'push', 'pushes') : '–'), 'number'],
    ['Spool on disk', member => html`${bytes(member.spool.bytes)}
      <small><${Bar} part=${member.spool.bytes / member.spool.bytes_max} />
        ${share(member.spool.bytes / member.spool.bytes_max)} of ${bytes(member.spool.bytes_max)}</small>`, 'number'],
    ['Actions', member => member.condition === 'alive' && !member.is_draining && html`
      <${Act} run=${drain(member, refresh)} ask=${{
        title: `Drain ${member.name}?`, verb: 'Drain and stop',
        text: 'It hands its work to others, delivers what it can, and ends. A supervisor may start it again.',
      }}>Drain<//>`, 'act'],
  ];
  return html`
    <${Title} note=${describe(cluster)}>Cluster<//>
    <${Failure} failure=${failure} />
    ${wanted ? html`<p class="tools"><a href=${href('cluster')}>Show all nodes</a></p>`
      : cluster.members.length > 5 && html`
        <div class="tools"><${Search} value=${search} set=${setSearch} label="Name, version or role" /></div>`}
    ${found.length === 0 && html`<${Empty} title="No such node">It may have left the cluster.<//>`}
    <${Table} label="Nodes" columns=${columns} rows=${found} keyOf=${member => member.id}
      below=${member => Reasons({ member })} />
    ${cluster.broker && html`<${Broker} broker=${cluster.broker} names=${names} />`}
    ${cluster.shards.length > 0 && html`<${Shards} shards=${cluster.shards} names=${names} />`}`;
}
