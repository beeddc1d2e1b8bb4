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

/** @type {(title: string, services: Service[]) => string} */
function nameServices(title, services) {
  const names = services.slice(0, namesMax).map(service => showControls(idOfService(service))).join(', ');
  return names && `${title}: ${names}${services.length > namesMax ? ` and ${services.length - namesMax} more` : ''}.`;
}

/**
 * Names the troubles that remain under a green headline.
 * @param {Service[]} services
 */
export const describeExcused = services => [
  nameServices('Failed before Weir watched', services.filter(service => service.is_trouble_inherited)),
  nameServices('Silenced', services.filter(service => service.trouble && !service.is_trouble_inherited)),
].filter(Boolean).join(' ');
