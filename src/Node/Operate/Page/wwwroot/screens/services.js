// All services, and the page of one: a line of state above its log, errors or details.
import { showControls } from '../ansi.js';
import { useAnswer } from '../api.js';
import { termOf } from '../filter.js';
import { ago, count, duration, many } from '../format.js';
import { Empty, Failure, Search, Title, Waiting, capital, href } from '../parts.js';
import { html, useState } from '../preact.js';
import { errorsPathOf } from './errors-model.js';
import { Kinds } from './errors.js';
import { parametersOf } from './logs-model.js';
import { ServiceDetails, Usage } from './service-details.js';
import { LastError, showsLastError } from './service-error.js';
import { ServiceLog } from './service-log.js';
import {
  Coverage, ProjectTable, ServiceState, describeFailedRun, filterOf, findName, hasEnded, idOfService,
  isOfKubernetes, listEvery, servicesPath,
} from './services-table.js';

/**
 * @typedef {import('./services-table.js').Service} Service
 * @typedef {{ data: import('./services-table.js').ServiceList | null, failure: Error | null }} Answer
 */

const detailsEvery = 3; // seconds
const errorsEvery = 30;
const rowsShown = 200;
const kindsShown = 50;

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

/** @type {(service: Service) => string} why it is in trouble, or else how long it has been up */
function summarize({ findings, containers, deploys, failed_run: run, host_count: hostCount }) {
  // A crash loop that has ended in a dead container still has its finding.
  const finding = findings.find(({ check }) => check === 'down') ?? findings[0];
  if (finding) return finding.summary + (findings.length > 1 ? ` (${many(findings.length - 1, 'more finding')})` : '');
  const failing = containers.find(instance => (isOfKubernetes(instance) ? instance.workload_kind && instance.cause
    : instance.trouble));
  const cause = failing?.start_error || failing?.cause || (failing?.exit_code && `exit code ${failing.exit_code}`);
  const uptimes = containers.map(instance => instance.uptime_seconds).filter(Boolean);
  return capital([
    cause || (uptimes.length > 0 && `up for ${duration(Math.min(...uptimes))}`), run && describeFailedRun(run),
    hostCount > 1 && many(hostCount, 'host'), deploys?.length > 0 && `deployed ${ago(deploys[0].first_ms)}`,
  ].filter(Boolean).join(' · '));
}

/** @param {{ name: string, service?: Service, view: string, query: URLSearchParams, note: string }} props */
function ServiceHead({ name, service, view, query, note }) {
  /** @type {(id: string, title: unknown) => unknown} */
  const tab = (id, title) => html`
    <a href=${`${href('services', name)}?${parametersOf({ ...Object.fromEntries(query), view: id })}`}
      aria-current=${id === view ? 'page' : undefined}>${title}</a>`;
  return html`
    <header class="service-head">
      <h1 tabindex="-1">${service?.project && html`<span class="soft">${showControls(service.project)}/</span>`}
        ${showControls(service?.name ?? name)}</h1>
      ${service && html`<${ServiceState} ...${service} />`}
      <p class="why">${showControls(note)}</p>
      ${service && html`<${Usage} service=${service} />`}
      <nav aria-label="Views">
        ${tab('', 'Log')}
        ${tab('errors', html`Errors${service?.errors > 0 && html` <b title="In the last hour">
          ${count(service.errors)}${service.has_more_errors && '+'}</b>`}`)}
        ${tab('details', 'Details')}
      </nav>
    </header>`;
}

/** @param {{ name: string, query: URLSearchParams }} props */
function ServicePage({ name, query }) {
  /** @type {Answer} */
  const { data, failure } = useAnswer(`${servicesPath}?${new URLSearchParams({ name })}`, detailsEvery);
  const services = data?.services ?? [];
  const service = services.length === 1 ? services[0] : services.find(row => idOfService(row) === name);
  // A project, or a name that several projects use.
  if (!service && services.length > 1) {
    return html`
      <div class="services">
        <${Title}>${showControls(name)}<//>
        <${ProjectTable} services=${services} limit=${rowsShown} /><${Coverage} list=${data} />
      </div>`;
  }
  const selector = service ? filterOf(service) : termOf('service', name);
  const view = ['errors', 'details'].find(id => id === query.get('view')) ?? '';
  const note = [
    service ? summarize(service) : data && 'It has no instance, and no line in the last 24 hours.',
    data?.missing.length > 0 && '(Some nodes did not answer in full: see Details.)',
  ].filter(Boolean).join(' ');
  const isAnswered = Boolean(data || failure);
  return html`
    <div class="services service-page">
      <${ServiceHead} name=${name} service=${service} view=${view} query=${query} note=${note} />
      ${isAnswered ? html`<${Failure} failure=${!data && failure} />` : html`<${Waiting} />`}
      ${view === '' && service && showsLastError(service) && html`<${LastError} service=${service} />`}
      ${isAnswered && view === '' && html`
        <${ServiceLog} name=${name} service=${service} selector=${selector} query=${query} />`}
      ${isAnswered && view === 'errors' && html`<${ServiceErrors} filter=${selector} />`}
      ${data && view === 'details' && html`
        <div>${service && html`<${ServiceDetails} service=${service} />`}<${Coverage} list=${data} /></div>`}
    </div>`;
}

function AllServices() {
  /** @type {Answer} */
  const { data, failure } = useAnswer(servicesPath, listEvery);
  const [text, setText] = useState('');
  const rows = data?.services.filter(service => findName(service, text)) ?? [];
  const hidden = Math.max(0, rows.filter(row => !hasEnded(row)).length - rowsShown) + (data?.more ?? 0);
  const scope = data?.services.some(isOfKubernetes) ? 'namespace' : 'project';
  return html`
    <div class="services">
      <${Title} note="Those in trouble come first. The charts show the last hour's lines, errors and deploys.">
        Services<//>
      <div class="tools"><${Search} value=${text} set=${setText} label=${`Filter by name or ${scope}`} /></div>
      ${rows.length > 0 && html`<${ProjectTable} services=${rows} limit=${rowsShown} />`}
      ${hidden > 0 && html`<p class="why">and ${count(hidden)} more</p>`}
      ${data && rows.length === 0 && html`<${Empty} title="No services found">
        A service is listed while it has a container, a workload or a failed unit, and for 24 hours after its last
        ${' '}line.<//>`}
      ${data ? html`<${Coverage} list=${data} />` : html`<${Waiting} failure=${failure} />`}
    </div>`;
}

/** @param {{ path: string[], query: URLSearchParams }} props */
export const Services = ({ path, query }) => (path[0]
  ? html`<${ServicePage} key=${path.join('/')} name=${path.join('/')} query=${query} />` : html`<${AllServices} />`);
