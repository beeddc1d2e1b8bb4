// The Details tab of a service: its findings, charts, instances, deploys and Warning events.
import { showControls } from '../ansi.js';
import { ago, bytes, count, duration, many, moment } from '../format.js';
import { Remedy, Table, capital } from '../parts.js';
import { html, useMemo, useRef } from '../preact.js';
import { ServiceState, ServiceTable, isOfKubernetes, isUnit, notBack, showKnown } from './services-table.js';

/**
 * @typedef {import('./services-table.js').Container} Container
 * @typedef {import('./services-table.js').Service} Service
 */

const partsShown = 20; // hosts, instances and findings
const stopChecks = ['down', 'unit_failed'];

/** @param {Container} container */
const keyOf = ({ host, name }) => `${host} ${name}`;

/** @param {number} load */
const formatLoad = load => `${load.toFixed(1)} %`;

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

/**
 * The CPU and memory of all running containers together. A sum is left out unless each of its parts is known.
 * @param {{ service: Service }} props
 */
export function Usage({ service }) {
  const loads = useLoads(service.containers);
  const running = service.containers.filter(container => container.state === 'running');
  if (running.length === 0 || running.length < service.running_count) return null;
  /** @type {(title: string, values: (number | null)[], format: (sum: number) => string) => unknown} */
  const show = (title, values, format) => values.every(Number.isFinite) && html`
    <span>${title} <b>${format(values.reduce((sum, value) => sum + value))}</b></span>`;
  const figures = [
    show('CPU', running.map(container => loads.get(keyOf(container))), formatLoad),
    show('Memory', running.map(container => container.memory_bytes), bytes),
  ].filter(Boolean);
  return figures.length > 0 && html`
    <p class="usage" title=${`Of ${many(running.length, 'running container')}. 100 % is one core.`}>${figures}</p>`;
}

/** @param {Container} container */
const describeExit = ({ exit_reason: reason, exit_code: code, exit_age_seconds: age }) => [
  reason.replaceAll('_', ' '), code && `code ${code}`, age !== null && `${duration(age)} ago`,
].filter(Boolean).join(', ') || '–';

/** @param {{ all: unknown[] }} props */
const Rest = ({ all }) => all.length > partsShown && html`
  <p class="why">and ${count(all.length - partsShown)} more: <code>weir services NAME</code> lists them.</p>`;

/** @type {(container: Container, findings: Service['findings']) => unknown} what no finding says already */
function advise(container, findings) {
  const { name, host, trouble, cause, remedy, start_error: error, logs_command: command } = container;
  if (findings.some(finding => stopChecks.includes(finding.check) && finding.host === host)) return null;
  const reason = error || cause;
  if (reason || remedy) {
    return html`
      ${reason && html`<p class=${trouble ? 'why wrong' : 'why'}>${showControls(capital(reason))}</p>`}
      ${remedy && html`<p class="why"><${Remedy} steps=${container.remedy_steps} text=${remedy} /></p>`}`;
  }
  if (trouble === notBack)
    return html`<p class="why">Run <code>docker start ${showControls(name)}</code>, or remove the container.</p>`;
  return command && html`
    <p class="why">Weir has no recent lines of it. Run <code>${showControls(command)}</code>.</p>`;
}

/** @param {{ deploys: import('./services-table.js').Deploy[], hasHosts: boolean }} props */
const Deploys = ({ deploys, hasHosts }) => html`
  <section aria-labelledby="deploys"><h2 id="deploys">Deploys</h2>
    <ol class="deploys">${deploys.map(({ first_ms: time, change, hosts, host_count: hostCount }) => html`
      <li key=${time}><span>${showControls(capital(change))}</span>
        <small title=${hasHosts ? hosts.join(', ') : undefined}>
          ${hasHosts && `${hostCount === 1 ? hosts[0] : many(hostCount, 'host')} · `}
          ${moment(time)}, ${ago(time)}</small></li>`)}</ol>
  </section>`;

/** @param {{ events: import('./services-table.js').ServiceEvent[] }} props */
const Warnings = ({ events }) => events.length > 0 && html`
  <section aria-labelledby="warnings"><h2 id="warnings">Warning events</h2>
    <ol class="deploys">${events.map(({ at_ms: time, instance, reason, message, count: times }) => html`
      <li key=${`${time} ${instance} ${message}`}><span><b>${showControls(reason)}</b> ${showControls(message)}</span>
        <small>${showControls(instance)}${times > 1 && ` · ${count(times)} times`} · ${ago(time)}</small></li>`)}</ol>
  </section>`;

/** @param {{ instances: Container[] }} props a workload and its pods */
function Pods({ instances }) {
  const pods = instances.filter(instance => !instance.workload_kind);
  /** @type {[string, (row: Container) => unknown, string?][]} */
  const columns = [
    ['Pod', row => html`<b>${showControls(row.name)}</b><small>${showControls(row.image)}</small>`, 'name'],
    ['State', row => html`<${ServiceState} ...${row} />`, 'condition'],
    ['Node', row => showControls(row.host) || '–'],
    ['Uptime', row => (row.uptime_seconds ? duration(row.uptime_seconds) : '–'), 'number'],
    ['Restarts', row => showKnown(row.restarts, count), 'number'],
    ['Last exit', describeExit, 'exit'],
  ];
  return html`
    <section class="service-table" aria-labelledby="pods"><h2 id="pods">Pods</h2>
      ${instances.filter(instance => instance.workload_kind).map(workload => html`
        <p class="why" key=${keyOf(workload)}>
          <code>${showControls(workload.name)}</code> <${ServiceState} ...${workload} /></p>
        ${advise(workload, [])}`)}
      ${pods.length > 0 && html`
        <${Table} label="Pods" columns=${columns} rows=${pods.slice(0, partsShown)} keyOf=${keyOf} isShort
          below=${(/** @type {Container} */ row) => advise(row, [])} />`}
      <${Rest} all=${pods} />
    </section>`;
}

/** @param {{ containers: Container[], findings: Service['findings'] }} props */
function Instances({ containers, findings }) {
  const loads = useLoads(containers);
  const areUnits = containers.every(isUnit);
  const title = areUnits ? 'Units' : 'Containers';
  /** @type {(row: Container, value: number | null, format: (value: number) => string) => unknown} */
  const whileUp = (row, value, format) => (['running', 'paused'].includes(row.state) ? showKnown(value, format) : '–');
  /** @type {([string, (row: Container) => unknown, string?] | false)[]} */
  const columns = [
    [areUnits ? 'Unit' : 'Container', row => html`
      <b>${showControls(row.name)}</b><small>${showControls(`${row.image} on ${row.host}`)}</small>`, 'name'],
    ['State', row => html`<${ServiceState} ...${row} />`, 'condition'],
    !areUnits && ['Uptime', row => whileUp(row, row.uptime_seconds, duration), 'number'],
    !areUnits && ['CPU', row => whileUp(row, loads.get(keyOf(row)), formatLoad), 'number'],
    !areUnits && ['Memory', row => whileUp(row, row.memory_bytes, bytes), 'number'],
    ['Restarts', row => showKnown(row.restarts, count), 'number'],
    ['Last exit', describeExit, 'exit'],
  ];
  return html`
    <section class="service-table" aria-labelledby="containers"><h2 id="containers">${title}</h2>
      <${Table} label=${title} columns=${columns} rows=${containers.slice(0, partsShown)} keyOf=${keyOf} isShort
        below=${(/** @type {Container} */ row) => advise(row, findings)} />
      <${Rest} all=${containers} />
    </section>`;
}

/** @param {{ service: Service }} props */
export function ServiceDetails({ service }) {
  const { findings, by_host: hosts, deploys, events } = service;
  const containers = service.containers.filter(instance => !isOfKubernetes(instance));
  const ofCluster = service.containers.filter(isOfKubernetes);
  // Only the total has the errors in a writer's store.
  const rows = hosts.length === 1 ? [{ ...service, name: hosts[0].name }]
    : [{ ...service, name: 'All hosts' }, ...hosts.slice(0, partsShown)];
  return html`
    ${findings.length > 0 && html`
      <ol class="problems" aria-label="Findings">${findings.slice(0, partsShown).map(finding => html`
        <li key=${finding.summary}><b>${showControls(finding.summary)}</b>
          ${finding.example && html`<p><code>${showControls(finding.example)}</code></p>`}
          <p class="remedy"><${Remedy} steps=${finding.remedy_steps} text=${finding.remedy} /></p></li>`)}</ol>`}
    <${ServiceTable} rows=${rows} service=${service} />
    <${Rest} all=${hosts} />
    ${containers.length > 0 && html`<${Instances} containers=${containers} findings=${findings} />`}
    ${ofCluster.length > 0 && html`<${Pods} instances=${ofCluster} />`}
    ${deploys?.length > 0 && html`<${Deploys} deploys=${deploys} hasHosts=${!isOfKubernetes(service)} />`}
    <${Warnings} events=${(events ?? []).filter(event => event.kind === 'warning')} />`;
}
