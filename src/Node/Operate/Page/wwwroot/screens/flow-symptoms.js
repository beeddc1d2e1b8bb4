// The firing alerts, the host findings and the services with new errors, one row each.
import { showControls } from '../ansi.js';
import { termOf } from '../filter.js';
import { ago, count, many, moment } from '../format.js';
import { href } from '../parts.js';
import { html } from '../preact.js';
import { isOfWorkload, linkToLines } from './alerts.js';
import { linkToKind, withinScope } from './errors-model.js';
import { AfterDeploy, Change, Place } from './errors.js';
import { errorRange, isCritical } from './flow-verdict.js';
import { parametersOf } from './logs-model.js';
import { idOfService } from './services-table.js';

/**
 * @typedef {import('./alerts.js').Alert} Alert
 * @typedef {import('./flow-verdict.js').Service} Service
 * @typedef {import('./services-table.js').Service} ListedService
 */

// So many fit on the first screen of a phone.
const alertsShown = 3;
const servicesShown = 10;

/** @type {(service: Service, label: string) => string} */
function selectService({ name, kinds: [current] }, label) {
  const term = termOf(label, current.service);
  return name === current.service ? term : withinScope(term, current);
}

/** @param {Service} [service] */
const linkToErrors = service => `${href('logs', 'errors')}?${
  parametersOf({ filter: service && selectService(service, 'service'), tenant: service?.tenant, since: errorRange })}`;

/** @param {Alert} alert */
function describeAlert({ annotations: { summary = '' }, labels, check }) {
  const place = check ? '' : [labels.service, labels.container, labels.node].find(Boolean) ?? '';
  return showControls(summary.includes(place) ? summary : [place, summary].filter(Boolean).join(': '));
}

/** @type {(alert: Alert, services: ListedService[]) => unknown} a finding links to the log of its service */
function showSummary(alert, services) {
  const { service: name, namespace = '', project = namespace } = alert.labels;
  const service = services.find(({ findings }) =>
    findings.some(finding => finding.service === name && finding.project === project));
  const text = describeAlert(alert);
  return service ? html`<a href=${href('services', idOfService(service))}>${text}</a>` : text;
}

/** @param {{ title: string, alerts: Alert[], link: string, services?: ListedService[] }} props */
const AlertRows = ({ title, alerts, link, services = [] }) => alerts.length > 0 && html`
  <section class="symptoms" aria-label=${title}>
    <h2>${title}${alerts.length > alertsShown && html`<a href=${link}>All ${count(alerts.length)}</a>`}</h2>
    <ol>${alerts.slice(0, alertsShown).map(alert => html`
      <li key=${alert.id} class=${`alert${isCritical(alert) ? '' : ' warning'}${alert.check ? ' of-host' : ''}`}>
        <a class="name" href=${(!alert.check && alert.search) || link}>${showControls(alert.name)}</a>
        <span class="what" title=${describeAlert(alert)}>${showSummary(alert, services)}</span>
        <small><a href=${linkToLines(alert)} title=${`The lines around ${moment(alert.since)}`}>
          ${ago(alert.since)}</a></small>
        ${alert.check && alert.example && html`
          <code title="Its log">
            ${showControls(alert.example)}</code>`}
      </li>`)}</ol>
  </section>`;

/**
 * The package of an exception would fill a narrow row.
 * @param {string} title
 */
const shortenTitle = title => showControls(title.replace(/^(?:[a-z]\w*\.)+(?=[A-Z]\w*[: ])/, ''));

/**
 * All lines of a service, from a minute before its current kind began.
 * @param {Service} service
 */
function linkToOnset(service) {
  const [current] = service.kinds;
  const label = service.name.endsWith('.service') ? 'unit' : 'service';
  return `${href('logs')}?${parametersOf({
    filter: current.file ? termOf('filename', current.file) : selectService(service, label),
    tenant: service.tenant, since: new Date(current.began_ms - 60_000).toISOString(), order: 'oldest',
  })}`;
}

/** @param {{ service: Service }} props */
function ServiceRow({ service }) {
  const [current, ...others] = service.kinds;
  const unit = others.length > 1 ? ' kinds' : ' kind';
  const last = current.last_ms; // beside this kind's title, another kind's time would mislead
  return html`
    <li>
      <a class="name" href=${linkToErrors(service)} title=${service.tenant && `Tenant ${service.tenant}`}>
        ${showControls(service.name)}</a>
      <span class="what"><${Change} change=${current.change} />
        <a href=${linkToKind(current, { since: errorRange })} title=${current.title}>
          ${shortenTitle(current.title)}</a>
        ${others.length > 0 && html`
          <small class="kinds-more">+${count(others.length)}<span>${unit}</span></small>`}</span>
      <b title=${many(service.count, 'entry', 'entries')}>${count(service.count)}</b>
      <small><a href=${linkToOnset(service)} title=${`Last at ${moment(last)}. Opens its lines from the start`}>
        ${ago(last)}</a></small>
      <${Place} kind=${current} /><${AfterDeploy} kind=${current} />
    </li>`;
}

/** @param {{ text: string, services: Service[] }} props */
const ServiceLinks = ({ text, services }) => services.length > 0 && html`
  <p class="why also">${text} ${services.slice(0, servicesShown).map((service, index) => html`
    ${index > 0 && ', '}<a href=${linkToErrors(service)}>${showControls(service.name)}</a> (${count(service.count)})`)}
    ${services.length > servicesShown
      && html` and <a href=${linkToErrors()}>${services.length - servicesShown} more</a>`}
  </p>`;

/** @param {import('./flow-verdict.js').Symptoms & { services?: ListedService[] }} props */
export const Symptoms = ({ alerts, findings, failing, others, services }) => html`
  <${AlertRows} title="Firing alerts" alerts=${alerts} link=${href('alerts')} />
  <${AlertRows} title=${findings.some(isOfWorkload) ? 'Findings' : 'Host findings'}
    alerts=${findings} link=${href('alerts', 'hosts')} services=${services} />
  ${failing.length > 0 && html`
    <section class="symptoms" aria-label="Failing services">
      <h2>Errors in the last hour<a href=${linkToErrors()}>All errors</a></h2>
      <ol>${failing.slice(0, servicesShown).map(service => html`
        <${ServiceRow} key=${`${service.tenant} ${service.name}`} service=${service} />`)}</ol>
      <${ServiceLinks} text="Also in" services=${failing.slice(servicesShown)} />
    </section>`}
  <${ServiceLinks} text=${failing.length > 0 ? 'Other errors in' : 'Some errors in'} services=${others} />
  ${failing.length === 0 && html`
    <p class="why earlier"><a href=${href('logs', 'errors')}>Errors of the last 24 hours</a></p>`}`;
