// The services whose trouble has no finding, because that comes after a delay or never.
import { showControls } from '../ansi.js';
import { idOfService } from './services-table.js';

/**
 * @typedef {import('./services-table.js').Service} Service
 * @typedef {import('./alerts.js').Alert} Alert
 * @typedef {{ matchers: Record<string, string> }} Silence
 */

const namesMax = 5;

/** @type {(service: Service, alert: Alert) => boolean} */
const hasAlert = (service, { check, labels }) => Boolean(check) && [
  ...service.findings, { service: service.name, project: service.project ?? '' },
].some(own => own.service === labels.service && own.project === (labels.namespace ?? labels.project ?? ''));

/**
 * For a writer of 0.11.0, which does not say whether a trouble is silenced.
 * @type {(service: Service, silence: Silence) => boolean}
 */
function isSilenced(service, { matchers }) {
  return Object.entries(matchers).every(([label, value]) => {
    if (label === 'service') return value === service.name;
    if (label === 'project' || label === 'namespace') return value === service.project;
    if (label === 'node') return service.host_count === 1 && value === service.hosts[0];
    // The trouble has no alert yet, so a silence of any finding about this service counts.
    return label === 'alertname' && 'service' in matchers && /^(Container|Unit|Workload|Job)[A-Z]/.test(value);
  });
}

/**
 * A service with an alert is in the headline already, or is silenced.
 * @param {Service[]} services
 * @param {{ alerts?: Alert[], silences?: Silence[] } | null} answer
 */
export const listTroubled = (services, answer) => services
  .filter(service => service.trouble && !service.is_trouble_inherited)
  .filter(service => !answer?.alerts?.some(alert => hasAlert(service, alert)))
  .filter(service =>
    !(service.is_trouble_silenced ?? answer?.silences?.some(silence => isSilenced(service, silence))));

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
