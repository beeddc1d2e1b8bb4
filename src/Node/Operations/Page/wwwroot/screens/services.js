// All services, and the page of one: its findings, containers, errors and live lines.
import { showControls } from '../ansi.js';
import { useAnswer } from '../api.js';
import { termOf } from '../filter.js';
import { ago, bytes, count, duration, many, moment } from '../format.js';
import { Gaps } from '../lines.js';
import { Empty, Failure, Remedy, Search, Table, Title, Waiting, capital, href } from '../parts.js';
import { html, useMemo, useRef, useState } from '../preact.js';
import { errorsPathOf } from './errors-model.js';
import { Kinds } from './errors.js';
import { Cells } from './logs-list.js';
import { idOf, useLines, wantedOf } from './logs-model.js';
import {
  Coverage, ProjectTable, ServiceState, ServiceTable, filterOf, findName, listEvery, notBack, servicesPath, showKnown,
} from './services-table.js';

/**
 * @typedef {import('./services-table.js').Container} Container
 * @typedef {import('./services-table.js').Service} Service
 * @typedef {{ data: import('./services-table.js').ServiceList | null, failure: Error | null }} Answer
 */

const detailsEvery = 3; // seconds
const errorsEvery = 30;
const rowsShown = 200;
const partsShown = 20; // hosts, containers and findings
const kindsShown = 5;
const linesShown = 30;

/** @param {Container} container */
const keyOf = ({ host, name }) => `${host} ${name}`;

/**
 * The API has the CPU time since a container's start, so a load takes two answers.
 * @param {Container[]} containers
 * @returns {Map<string, number | null>} in percent of one core
 */
function useLoads(containers) {
  const previous = useRef(new Map());
  return useMemo(() => {
    const before = previous.current;
    previous.current = new Map(containers.map(container => [keyOf(container), container]));
    return new Map(containers.map(now => {
      const earlier = before.get(keyOf(now));
      const isComparable = earlier?.cpu_seconds > 0 && now.cpu_seconds >= earlier.cpu_seconds
        && now.uptime_seconds > earlier.uptime_seconds;
      return [keyOf(now), isComparable
        ? 100 * (now.cpu_seconds - earlier.cpu_seconds) / (now.uptime_seconds - earlier.uptime_seconds) : null];
    }));
  }, [containers]);
}

/** @param {Container} container */
const describeExit = ({ exit_reason: reason, exit_code: code, exit_age_seconds: age }) => [
  reason.replaceAll('_', ' '), code && `code ${code}`, age !== null && `${duration(age)} ago`,
].filter(Boolean).join(', ') || '–';

/** @param {{ all: unknown[] }} props */
const Rest = ({ all }) => all.length > partsShown && html`
  <p class="why">and ${count(all.length - partsShown)} more: <code>weir services NAME</code> lists them.</p>`;

/** @type {(container: Container, findings: Service['findings']) => unknown} what no finding says already */
function advise({ name, host, trouble, start_error: error, logs_command: command }, findings) {
  if (findings.some(finding => finding.check === 'down' && finding.host === host)) return null;
  if (error) return html`<p class="why wrong">${showControls(error)}</p>`;
  if (trouble === notBack)
    return html`<p class="why">Run <code>docker start ${showControls(name)}</code>, or remove the container.</p>`;
  return command && html`
    <p class="why">Weir has no recent lines of this container. Run <code>${showControls(command)}</code>.</p>`;
}

/** @param {{ deploys: import('./services-table.js').Deploy[] }} props */
const Deploys = ({ deploys }) => html`
  <section aria-labelledby="deploys"><h2 id="deploys">Deploys</h2>
    <ol class="deploys">${deploys.map(({ first_ms: time, change, hosts, host_count: hostCount }) => html`
      <li key=${time}><span>${showControls(capital(change))}</span>
        <small title=${hosts.join(', ')}>
          ${hostCount === 1 ? hosts[0] : many(hostCount, 'host')} · ${moment(time)}, ${ago(time)}</small></li>`)}</ol>
  </section>`;

/** @param {Service} props */
function Containers({ containers, findings }) {
  const loads = useLoads(containers);
  /** @type {(row: Container, value: number | null, format: (value: number) => string) => unknown} */
  const whileUp = (row, value, format) => (['running', 'paused'].includes(row.state) ? showKnown(value, format) : '–');
  /** @type {[string, (row: Container) => unknown, string?][]} */
  const columns = [
    ['Container', row => html`
      <b>${showControls(row.name)}</b><small>${showControls(`${row.image} on ${row.host}`)}</small>`, 'name'],
    ['State', row => html`<${ServiceState} ...${row} />`, 'condition'],
    ['Uptime', row => whileUp(row, row.uptime_seconds, duration), 'number'],
    ['CPU', row => whileUp(row, loads.get(keyOf(row)), load => `${load.toFixed(1)} %`), 'number'],
    ['Memory', row => whileUp(row, row.memory_bytes, bytes), 'number'],
    ['Restarts', row => showKnown(row.restarts, count), 'number'],
    ['Last exit', describeExit, 'exit'],
  ];
  return html`
    <section class="service-table" aria-labelledby="containers"><h2 id="containers">Containers</h2>
      <${Table} label="Containers" columns=${columns} rows=${containers.slice(0, partsShown)} keyOf=${keyOf} isShort
        below=${(/** @type {Container} */ row) => advise(row, findings)} />
      <${Rest} all=${containers} />
    </section>`;
}

/** @param {{ service: Service }} props */
function Facts({ service }) {
  const { findings, by_host: hosts, containers, deploys } = service;
  // Only the total has the errors in a writer's store.
  const rows = hosts.length === 1 ? [{ ...service, name: hosts[0].name }]
    : [{ ...service, name: 'All hosts' }, ...hosts.slice(0, partsShown)];
  return html`
    ${findings.length > 0 && html`
      <ol class="problems" aria-label="Findings">${findings.slice(0, partsShown).map(finding => html`
        <li key=${finding.summary}><b>${showControls(finding.summary)}</b>
          ${finding.example && html`<p><code>${showControls(finding.example)}</code></p>`}
          <p class="remedy"><${Remedy} text=${showControls(finding.remedy)} /></p></li>`)}</ol>`}
    <${ServiceTable} rows=${rows} service=${service} />
    <${Rest} all=${hosts} />
    ${containers.length > 0 && html`<${Containers} ...${service} />`}
    ${deploys?.length > 0 && html`<${Deploys} deploys=${deploys} />`}`;
}

/** @param {{ filter: string }} props */
function ServiceErrors({ filter }) {
  const query = new URLSearchParams({ filter });
  /** @type {{ data: import('./errors-model.js').KindList | null, failure: Error | null }} */
  const { data, failure } = useAnswer(
    errorsPathOf({ filter, since: '24h', source: 'store', limit: kindsShown }), errorsEvery);
  const isCovered = data?.stored_from_ms && !data.unstored_nodes && data.basis.searched.missing.length === 0;
  return html`
    <section class="errors" aria-labelledby="errors">
      <h2 id="errors">Errors in 24 hours<a href=${`${href('logs', 'errors')}?${query}`}>Open in Errors</a></h2>
      ${data ? html`<${Kinds} label="Kinds of errors" kinds=${data.errors} query=${query} />`
        : html`<${Waiting} failure=${failure} />`}
      ${data?.kinds === 0 && html`
        <p class="why">${isCovered ? 'None.' : 'Unknown, because not all lines are stored or could be searched.'}</p>`}
    </section>`;
}

/** @param {{ filter: string }} props */
function LiveLines({ filter }) {
  const query = new URLSearchParams({ filter, follow: 'on' });
  const found = useLines(wantedOf(query), { isFollowing: true, isOldestFirst: false, turn: 0 });
  const [expanded, setExpanded] = useState(null);
  return html`
    <section class="onset" aria-labelledby="lines">
      <h2 id="lines">Live lines<a href=${`${href('logs')}?${query}`}>Open in Logs</a></h2>
      <${Failure} failure=${found.failure} />
      <${Gaps} gaps=${found.gaps} />
      ${found.lines.length === 0 ? html`<p class="why">Waiting for the next line …</p>` : html`
        <ol>${found.lines.slice(0, linesShown).map(line => html`
          <li key=${idOf(line)} class="row" data-expanded=${line === expanded}>
            <${Cells} line=${line} marks=${null} showsNode=${found.searched?.nodes > 1} isExpanded=${line === expanded}
              toggle=${() => setExpanded(line === expanded ? null : line)} /></li>`)}</ol>`}
    </section>`;
}

/** @param {{ name: string }} props */
function ServicePage({ name }) {
  /** @type {Answer} */
  const { data, failure } = useAnswer(`${servicesPath}?${new URLSearchParams({ name })}`, detailsEvery);
  const service = data?.services[0];
  // A project, or a name that several projects use.
  if (data?.services.length > 1) {
    return html`
      <div class="services">
        <${Title}>${showControls(name)}<//>
        <${ProjectTable} services=${data.services} limit=${rowsShown} /><${Coverage} list=${data} />
      </div>`;
  }
  const filter = service ? filterOf(service) : termOf('service', name);
  return html`
    <div class="services">
      <${Title} note=${service?.project && `Project ${showControls(service.project)}`}>
        ${showControls(service?.name ?? name)}<//>
      <div>
        ${service && html`<${Facts} service=${service} />`}
        ${data && !service && html`<p class="why">It has no container, and no line in the last 24 hours.</p>`}
        ${data ? html`<${Coverage} list=${data} />` : html`<${Waiting} failure=${failure} />`}
      </div>
      ${(data || failure) && html`<${ServiceErrors} filter=${filter} /><${LiveLines} filter=${filter} />`}
    </div>`;
}

function AllServices() {
  /** @type {Answer} */
  const { data, failure } = useAnswer(servicesPath, listEvery);
  const [text, setText] = useState('');
  const rows = data?.services.filter(service => findName(service, text)) ?? [];
  const hidden = Math.max(0, rows.filter(row => !row.is_finished_run).length - rowsShown) + (data?.more ?? 0);
  return html`
    <div class="services">
      <${Title} note="Those in trouble come first. The charts show the last hour's lines, errors and deploys.">
        Services<//>
      <div class="tools"><${Search} value=${text} set=${setText} label="Filter by name or project" /></div>
      ${rows.length > 0 && html`<${ProjectTable} services=${rows} limit=${rowsShown} />`}
      ${hidden > 0 && html`<p class="why">and ${count(hidden)} more</p>`}
      ${data && rows.length === 0 && html`<${Empty} title="No services found">
        A service is listed while it has a container, and for 24 hours after its last line.<//>`}
      ${data ? html`<${Coverage} list=${data} />` : html`<${Waiting} failure=${failure} />`}
    </div>`;
}

/** @param {{ path: string[] }} props */
export const Services = ({ path }) =>
  (path[0] ? html`<${ServicePage} key=${path.join('/')} name=${path.join('/')} />` : html`<${AllServices} />`);
