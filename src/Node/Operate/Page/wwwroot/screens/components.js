// What runs on a node: how it hangs together, how it is, with which arguments.
import { post, useAnswer } from '../api.js';
import { ago, bytes, duration, many, moment } from '../format.js';
import { Act, Bar, Empty, Failure, Search, State, Table, Title, Tree, Waiting, href } from '../parts.js';
import { html, useState } from '../preact.js';
import { River } from '../river.js';
import { columnsOf, linksOf } from './flow-model.js';
import { useRates } from './flow-signals.js';

const drawnMax = 40; // more are drawn only around the one that is chosen

const states = {
  healthy: ['well', 'Healthy'], degraded: ['late', 'Degraded'], unhealthy: ['wrong', 'Unhealthy'],
  blocked: ['wrong', 'Blocked'], exited: ['plain', 'Done'], unknown: ['plain', 'Starting'],
  disabled: ['plain', 'Disabled'],
};

const order = ['unhealthy', 'blocked', 'degraded', 'disabled', 'unknown', 'healthy', 'exited'];

const Health = ({ health }) => {
  const [mood, text] = states[health.state] ?? ['plain', health.state];
  return html`<${State} mood=${mood}>${text}<//>`;
};

/** Arguments without what was not set. */
function given(value) {
  if (Array.isArray(value)) return value.map(given);
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, given(inner)])
    .filter(([, inner]) => inner !== null && inner !== '' && !(typeof inner === 'object'
      && Object.keys(inner).length === 0)));
}

/** The components that a chosen one hangs together with. */
function around(id, links) {
  const near = new Set([id]);
  for (const link of links) {
    if (link.from === id) near.add(link.to);
    if (link.to === id) near.add(link.from);
  }
  return near;
}

function Graph({ node, chosen, query }) {
  const { components } = node;
  const { data: ledger } = useAnswer('/api/v1/ledger?since=1h&by=source', 5);
  const rates = useRates(ledger);
  let links = linksOf(node, rates);
  let shown = components;
  if (components.length > drawnMax) {
    if (!chosen) return null;
    const near = around(chosen, links);
    shown = components.filter(component => near.has(component.id));
    links = links.filter(link => near.has(link.from) && near.has(link.to));
  }
  if (links.length === 0) return null;
  const columns = columnsOf(shown, links, component => ({
    id: component.id, title: component.id, label: component.id.split('.').at(-1), note: component.name,
    mood: (states[component.health.state] ?? ['plain'])[0], href: href('components', component.id) + query,
  }));
  return html`<div class="graph"><${River} columns=${columns} links=${links} /></div>`;
}

/** Moves the position of a source in a file. */
const restart = (component, node, target, from) => async () => {
  await post(`/api/v1/nodes/${node.id}/files/restart`, { component: component.id, path: target.path, from });
  return from === 'start' ? `${target.path} will be read again.` : `The rest of ${target.path} was skipped.`;
};

const FileActions = ({ component, node, target }) => html`
  <${Act} run=${restart(component, node, target, 'start')} ask=${{
    title: 'Read the file again?', verb: 'Read again',
    text: `All of ${target.path}, ${bytes(target.size)}, will be sent again. This can duplicate lines in Loki.`,
  }}>Read again<//>
  <${Act} run=${restart(component, node, target, 'end')} ask=${{
    title: 'Skip to the end of the file?', verb: 'Skip',
    text: `The unread part of ${target.path}, ${bytes(target.size - target.position)}, will never be sent.`,
  }}>Skip to end<//>`;

/** Files that a source reads, and where it stands in each; of others, what they say. */
function Status({ component, node }) {
  const { status } = component;
  if (!status || status.length === 0) return null;
  if (status[0]?.lane) {
    return html`<section aria-labelledby="status"><h2 id="status">${many(status.length, 'lane')}</h2>
      <p><a href=${href('lanes')}>Show their backlogs</a></p></section>`;
  }
  if (status[0]?.size === undefined) {
    return html`<section aria-labelledby="status"><h2 id="status">Status</h2>
      <${Tree} value=${status} /></section>`;
  }
  const columns = [
    ['File', target => html`<b>${target.path}</b><small>${target.labels}</small>`, 'wide'],
    ['Read', target => html`${bytes(target.position)} of ${bytes(target.size)}
      <small><${Bar} part=${target.size > 0 ? target.position / target.size : 1} /></small>`, 'number'],
    ['Behind', target => (target.position < target.size && target.lag > 0 ? duration(target.lag) : '–'), 'number'],
    ['Actions', target => html`<${FileActions} component=${component} node=${node} target=${target} />`, 'act'],
  ];
  return html`
    <section aria-labelledby="files"><h2 id="files">${many(status.length, 'file')}</h2>
      <${Table} label="Files" columns=${columns} rows=${status} keyOf=${target => target.path + target.inode}
        below=${target => target.problem && html`<p class="why wrong">${target.problem}</p>`} />
    </section>`;
}

function Detail({ component, node }) {
  const { health } = component;
  return html`
    <p class="health"><${Health} health=${health} /> <span>${health.message}</span>
      <small>since ${moment(health.since)}, ${ago(health.since)}</small></p>
    <${Status} component=${component} node=${node} />
    ${component.arguments && html`<section aria-labelledby="arguments"><h2 id="arguments">Arguments</h2>
      <${Tree} value=${given(component.arguments)} /></section>`}
    ${component.exports && html`<section aria-labelledby="exports"><h2 id="exports">Exports</h2>
      <${Tree} value=${component.exports} /></section>`}`;
}

export function Components({ path, query }) {
  const chosen = path.join('/'); // ids of custom components have slashes
  const { data: cluster } = useAnswer('/api/v1/cluster', 10);
  const wanted = query.get('node') ?? cluster?.node;
  const { data: node, failure } = useAnswer(wanted ? `/api/v1/nodes/${encodeURIComponent(wanted)}` : null, 5);
  const [search, setSearch] = useState('');
  if (!node) return html`<${Waiting} failure=${failure} />`;
  const suffix = query.has('node') ? `?node=${encodeURIComponent(wanted)}` : '';
  const component = node.components.find(({ id }) => id === chosen);
  const rows = node.components.filter(({ id, health }) =>
    `${id} ${health.state} ${health.message}`.toLowerCase().includes(search.toLowerCase()))
    .sort((a, b) => order.indexOf(a.health.state) - order.indexOf(b.health.state));
  const columns = [
    ['Component', ({ id }) => html`<a href=${href('components', ...id.split('/')) + suffix}><b>${id}</b></a>`, 'wide'],
    ['State', ({ health }) => html`<${Health} health=${health} />`],
    ['Message', ({ health }) => health.message, 'wide'],
  ];
  const live = cluster?.members.filter(member => member.condition === 'alive') ?? [];
  return html`
    <${Title} note=${component ? component.name : `${many(node.components.length, 'component')} of ${node.name}`}>
      ${chosen || 'Components'}<//>
    <${Failure} failure=${failure} />
    <div class="tools">
      ${chosen && html`<a href=${href('components') + suffix}>Show all components</a>`}
      ${!chosen && live.length > 1 && html`
        <select aria-label="Node" value=${node.id} onChange=${event => {
          location.hash = `${href('components')}?node=${event.target.value}`;
        }}>${live.map(member => html`<option key=${member.id} value=${member.id}>${member.name}</option>`)}</select>`}
      ${!chosen && rows.length + search.length > 8 && html`
        <${Search} value=${search} set=${setSearch} label="Name, state or message" />`}
    </div>
    <${Graph} node=${node} chosen=${chosen} query=${suffix} />
    ${component ? html`<${Detail} component=${component} node=${node} />`
      : chosen ? html`<${Empty} title="Not running on ${node.name}">The configuration may have changed.<//>`
        : rows.length === 0 ? html`<${Empty} title="No components found">Each block of the configuration is one.<//>`
          : html`<section>
            <${Table} label="Components" columns=${columns} rows=${rows} keyOf=${({ id }) => id} /></section>`}`;
}
