// The services whose trouble has no finding, because that comes after a delay or never.
import { showControls } from '../ansi.js';
import { idOfService } from './services-table.js';

/**
 * @typedef {import('./services-table.js').Service} Service
 * @typedef {import('./alerts.js').Alert} Alert
 */

const namesMax = 5;

/** @type {(service: Service, alert: Alert) => boolean} */
const hasAlert = (service, { check, labels }) => Boolean(check) && [
  ...service.findings, { service: service.name, project: service.project ?? '' },
].some(own => own.service === labels.service && own.project === (labels.namespace ?? labels.project ?? ''));

/**
 * A service with an alert is in the headline already, or is silenced.
 * @param {Service[]} services
 * @param {{ alerts?: Alert[] } | null} answer
 */
export const listTroubled = (services, answer) => services
  .filter(service => service.trouble && !service.is_trouble_inherited)
  .filter(service => !answer?.alerts?.some(alert => hasAlert(service, alert)))
  .filter(service => !service.is_trouble_silenced);

/** @type {(title: string, names: string[]) => string} */
function listNames(title, names) {
  const shown = names.slice(0, namesMax).map(showControls).join(', ');
  return shown && `${title}: ${shown}${names.length > namesMax ? ` and ${names.length - namesMax} more` : ''}.`;
}

/** @param {Service} service */
const isStopped = service => !service.trouble && !service.is_finished_run && !service.is_gone
  && (['exited', 'paused', 'inactive'].includes(service.state) || service.wanted_replicas === 0);

/**
 * Names the troubles that the headline leaves out, and the services that were stopped on purpose.
 * @param {Service[]} services
 * @param {Alert[]} alerts
 */
export function describeExcused(services, alerts) {
  const silenced = services.filter(service => service.trouble && !service.is_trouble_inherited)
    .filter(service => service.is_trouble_silenced
      || alerts.some(alert => alert.state === 'silenced' && hasAlert(service, alert)));
  const others = alerts.filter(alert =>
    alert.state === 'silenced' && !silenced.some(service => hasAlert(service, alert)));
  return [
    listNames('Failed before Weir watched', services.filter(service => service.is_trouble_inherited).map(idOfService)),
    listNames('Silenced', [...silenced.map(idOfService), ...new Set(others.map(alert => alert.name))]),
    listNames('Stopped', services.filter(isStopped).map(idOfService)),
  ].filter(Boolean).join(' ');
}
