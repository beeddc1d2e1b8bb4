// The table of services, as `weir services` prints it.
import { showControls } from '../ansi.js';
import { ago, bytes, count, duration, many, moment } from '../format.js';
import { Prose, State, Table, capital, href } from '../parts.js';
import { html, useState } from '../preact.js';

/**
 * A figure that is null is unknown.
 * @typedef {{ name: string, host: string, image: string, state: string, trouble: string, uptime_seconds: number | null,
 *   restarts: number | null, exit_code: string, exit_reason: string, exit_age_seconds: number | null,
 *   cpu_seconds: number | null, memory_bytes: number | null, start_error?: string, logs_command?: string,
 *   platform?: string, cause?: string, remedy?: string, remedy_steps?: string[],
 *   workload_kind?: string }} Container an instance on any platform
 * @typedef {{ kind: string, at_ms: number, host: string, instance: string, exit_code: string, reason?: string,
 *   message?: string, count?: number }} ServiceEvent
 * @typedef {{ name: string, checked_count: number, unchecked_hosts: string[] }} Platform
 * @typedef {{ first_ms: number, change: string, host_count: number, hosts: string[] }} Deploy
 * @typedef {{ check: string, host: string, severity?: string, summary: string, remedy: string, example: string,
 *   remedy_steps?: string[],
 *   service: string, project: string }} Finding
 * @typedef {{ name: string, state: string, trouble: string, host_count: number, hosts: string[],
 *   container_count: number, running_count: number, container_names: string[], lines_per_minute: number | null,
 *   measured_bytes: number | null, measured_seconds: number | null,
 *   bytes_per_day: number | null, errors: number | null, has_more_errors: boolean, backlog_lines: number | null,
 *   has_more_backlog: boolean, last_line_age_seconds: number | null, line_trend: number[], error_trend: number[],
 *   findings: Finding[], by_host: Service[] | null, containers: Container[] | null, id: string, project?: string,
 *   filter: string[], deploys?: Deploy[], is_finished_run?: boolean, events?: ServiceEvent[],
 *   failed_run?: ServiceEvent, platform?: string, ready_replicas?: number, wanted_replicas?: number,
 *   is_trouble_inherited?: boolean, is_trouble_silenced?: boolean | null, is_gone?: boolean,
 *   unknown_trend_parts?: number }} Service
 * @typedef {{ services: Service[], more: number, missing: string[], notes: string[], platforms?: Platform[] }}
 *   ServiceList
 */

export const servicesPath = '/api/v1/services/status';
export const listEvery = 10; // seconds
export const unknown = () => html`<span class="soft">unknown</span>`;

const servicesShown = 12;
const missingShown = 5;
const hour = 3_600_000;

export const notBack = 'has_not_come_back';

const platformNames = new Map([['systemd', 'systemd units'], ['kubernetes', 'Kubernetes workloads']]);

/** @param {Service | Container} row */
export const isOfKubernetes = row => row.platform === 'kubernetes';

/** @param {Container} instance */
export const isUnit = instance => instance.platform === 'systemd';

/** @param {ServiceEvent} run */
export const describeFailedRun = run => `last run failed with exit code ${run.exit_code}, ${ago(run.at_ms)}`;

/**
 * Gives no all-clear for a platform that was not checked.
 * @param {ServiceList | null} list
 * @returns {string} empty if the list does not say
 */
export function describePlatforms(list) {
  if (!list?.platforms) return '';
  const checked = [];
  const unchecked = [];
  const expected = [list.services.some(isOfKubernetes) ? 'kubernetes' : 'containers', 'systemd'];
  for (const id of new Set([...expected, ...list.platforms.map(platform => platform.name)])) {
    const name = platformNames.get(id) ?? id;
    const platform = list.platforms.find(known => known.name === id);
    if (!platform?.checked_count) {
      unchecked.push(name);
      continue;
    }
    const hosts = platform.unchecked_hosts;
    const isFleet = platform.checked_count + hosts.length > 1;
    checked.push(isFleet ? `${name} on ${many(platform.checked_count, 'host')}` : name);
    if (hosts.length > 0) unchecked.push(`${name} on ${hosts[0]}${hosts.length > 1 ? ' and others' : ''}`);
  }
  return [
    checked.length > 0 && `Checked: ${checked.join(', ')}.`,
    unchecked.length > 0 && `Not checked: ${unchecked.join(', ')}.`,
  ].filter(Boolean).join(' ');
}

/** @type {(service: Service) => string} */
export const idOfService = service =>
  (isOfKubernetes(service) ? `${service.project}/${service.name}` : service.id);

/** @type {(service: Service) => string} */
export const filterOf = service => service.filter.join(' ');

/** @type {(service: Service, text: string) => string | undefined} the first of its names that has the text */
export const findName = (service, text) =>
  [service.name, `${service.project ?? ''}/${service.name}`, ...service.container_names]
    .find(name => name.toLowerCase().includes(text.trim().toLowerCase()));

/** @param {Partial<Service>} props */
export function ServiceState({
  state, trouble, running_count: running, container_count: all, ready_replicas: ready, wanted_replicas: wanted,
}) {
  const calm = ['running', 'active', 'logging'].includes(state) ? 'well' : 'plain';
  const part = running > 0 && running < all ? ` ${running}/${all}` : '';
  const text = wanted > 0 ? `${ready}/${wanted} ready` : state + part;
  const mood = ready < wanted ? 'plain' : calm;
  return html`<${State} mood=${trouble ? 'wrong' : mood}>
    ${text}${trouble && trouble !== text && `, ${trouble.replaceAll('_', ' ')}`}<//>`;
}

/**
 * Lines in the last hour, with the errors in front and a mark for each deploy.
 * A single error stays visible among many lines. The time in which Weir has not counted is shaded.
 * @param {{ service: Service }} props
 */
function Chart({ service: { line_trend: lines, error_trend: errors, deploys, unknown_trend_parts: unseen } }) {
  const isEmpty = ![...lines, ...errors].some(Boolean) && !deploys?.length;
  if (isEmpty && unseen > 0) return unknown();
  const most = Math.max(1, ...lines, ...errors);
  const draw = (/** @type {number[]} */ trend) => trend.map((value, x) =>
    (value > 0 ? `M${x} 1h.8v-${Math.max(0.15, value / most).toFixed(2)}h-.8z` : '')).join('');
  const marks = (deploys ?? []).filter(deploy => Date.now() - deploy.first_ms < hour).map(deploy => {
    const x = lines.length * Math.min(1, 1 - (Date.now() - deploy.first_ms) / hour);
    return html`<line key=${deploy.first_ms} x1=${x} x2=${x} y1="-.15" y2="1">
      <title>${`${moment(deploy.first_ms)}: ${showControls(deploy.change)}`}</title></line>`;
  });
  return html`
    <svg class="volume" viewBox=${`0 0 ${lines.length} 1`} preserveAspectRatio="none" role="img"
      aria-label=${`Lines, errors and ${many(marks.length, 'deploy')} in the last hour`}>
      <path d=${draw(lines)} /><path d=${draw(errors)} />${marks}
      ${unseen > 0 && html`<rect width=${unseen} height="1"><title>Unknown: before Weir started</title></rect>`}
    </svg>`;
}

/** @type {(row: Service, search: Record<string, string>) => unknown} */
function showErrors({ errors, has_more_errors: hasMore }, search) {
  if (!errors) return errors === null || hasMore ? unknown() : '0';
  return html`<a class="wrong" href=${`${href('logs', 'errors')}?${new URLSearchParams({ ...search, since: '1h' })}`}>
    ${count(errors)}${hasMore && '+'}</a>`;
}

/** @param {Service} row */
function showBacklog({ backlog_lines: lines, has_more_backlog: hasMore }) {
  if (!lines) return lines === null || hasMore ? unknown() : '–';
  return html`<span class="late">${hasMore ? `${count(lines)}+ lines` : many(lines, 'line')}</span>`;
}

/** @type {(value: number | null, format: (value: number) => string) => unknown} */
export const showKnown = (value, format) => (value === null ? unknown() : format(value));

/**
 * @param {{ rows: Service[], service?: Service, above?: (row: Service) => unknown }}
 *   props with `service`, the rows are its hosts
 */
export function ServiceTable({ rows, service, above }) {
  /** @type {([string, (row: Service) => unknown, string?] | false)[]} */
  const columns = [
    service ? ['Host', row => html`<b>${showControls(row.name)}</b>`, 'name']
      : ['Service', row => html`
        <a href=${href('services', idOfService(row))}><b>${showControls(row.name)}</b></a>`, 'name'],
    ['State', row => html`<${ServiceState} ...${row} />`, 'condition'],
    !service && new Set(rows.flatMap(row => row.hosts)).size > 1 && ['Hosts', row => html`
      <span title=${row.hosts.join(', ')}>${row.host_count === 1 ? row.hosts[0] : count(row.host_count)}</span>`],
    ['Last hour', row => html`<${Chart} service=${row} />`],
    ['Lines/min', row => showKnown(row.lines_per_minute, rate => (rate > 0 && rate < 1 ? '< 1' : count(rate))),
      'number'],
    ['Bytes/day', row => (row.measured_bytes
      ? html`${bytes(row.measured_bytes)} <small>in ${duration(Math.max(1, row.measured_seconds ?? 0))}</small>`
      : showKnown(row.bytes_per_day, bytes)), 'number'],
    ['Errors/h', row => showErrors(row, {
      filter: filterOf(service ?? row), ...(service && row.host_count === 1 && { node: row.name }),
    }), 'number'],
    ['Backlog', showBacklog, 'number'],
    ['Last line', row => showKnown(row.last_line_age_seconds, age => `${duration(Math.max(1, age))} ago`), 'number'],
  ];
  const below = (/** @type {Service} */ row) => row.failed_run && html`
    <p class="why late">${showControls(capital(describeFailedRun(row.failed_run)))}</p>`;
  return html`<div class="service-table"><${Table} label=${service ? 'Hosts' : 'Services'} columns=${columns}
    rows=${rows} keyOf=${idOfService} above=${above} below=${below} isShort /></div>`;
}

/** @param {Service} service */
export const hasEnded = service => Boolean(service.is_finished_run || service.is_gone);

/** @param {Service[]} ended */
function describeEnded(ended) {
  const runs = ended.filter(service => service.is_finished_run).length;
  const gone = ended.length - runs;
  return [
    gone > 0 && many(gone, 'quiet service that no longer exists', 'quiet services that no longer exist'),
    runs > 0 && many(runs, 'finished unnamed run'),
  ].filter(Boolean).join(' and ');
}

/**
 * The projects keep the order of their first rows, so those in trouble come first.
 * @param {{ services: Service[], limit: number }} props
 */
export function ProjectTable({ services, limit }) {
  const [showsEnded, setShowsEnded] = useState(false);
  const ended = services.filter(hasEnded);
  const canFold = ended.length > 1 && ended.length < services.length;
  const shown = services.filter(service => !canFold || !hasEnded(service))
    .filter((service, index) => index < limit || service.failed_run);
  if (canFold && showsEnded) shown.push(...ended.slice(0, limit));
  const projects = [...new Set(shown.map(service => service.project))];
  const groups = projects.map(project => shown.filter(service => service.project === project));
  const rows = groups.flat();
  const unscoped = rows.some(isOfKubernetes) ? 'No namespace' : 'No project';
  const above = (/** @type {Service} */ row) => projects.some(Boolean) && groups.some(([first]) => first === row)
    && (row.project ? `${isOfKubernetes(row) ? 'Namespace' : 'Project'} ${showControls(row.project)}` : unscoped);
  return html`
    <${ServiceTable} rows=${rows} above=${above} />
    ${canFold && html`
      <p class="runs"><button type="button" class="link" aria-expanded=${showsEnded}
        onClick=${() => setShowsEnded(!showsEnded)}>${describeEnded(ended)}</button></p>`}`;
}

/** @param {{ list: ServiceList }} props */
export const Coverage = ({ list, list: { missing, notes } }) => html`
  ${missing.length > 0 && html`
    <p class="why wrong" title=${missing.join('\n')}>The list is partial: ${missing.slice(0, missingShown).join('; ')}
      ${missing.length > missingShown && '; and more'}.</p>`}
  ${notes.map(note => html`<p class="why" key=${note}><${Prose} text=${note} /></p>`)}
  ${list.platforms && html`<p class="why platforms">${describePlatforms(list)}</p>`}`;

/**
 * The first services, on the first screen.
 * @param {{ data: ServiceList | null, failure: import('../api.js').Refusal | null }} props
 */
export function ServicesSection({ data, failure }) {
  if (!failure && !data?.services.length && !data?.missing.length) return null;
  return html`
    <section class="services" aria-labelledby="services">
      <h2 id="services">Services${data?.services.length > servicesShown && html`
        <a href=${href('services')}>All ${count(data.services.length + data.more)}</a>`}</h2>
      ${data ? html`<${ProjectTable} services=${data.services} limit=${servicesShown} /><${Coverage} list=${data} />`
        : html`<p class="why">The services are unknown: ${failure.message}</p>`}
    </section>`;
}
