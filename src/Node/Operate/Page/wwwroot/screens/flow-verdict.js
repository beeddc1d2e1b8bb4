// What the first screen says in one sentence, from Weir's problems, the alerts, the host findings and the errors.
import { showControls } from '../ansi.js';
import { useAnswer } from '../api.js';
import { many } from '../format.js';
import { createPrefixes } from '../scopes.js';
import { errorsPathOf } from './errors-model.js';
import { describeExcused, listTroubled } from './flow-troubles.js';
import { describePlatforms, idOfService, notBack } from './services-table.js';

/**
 * @typedef {import('./alerts.js').Alert} Alert
 * @typedef {import('./errors-model.js').Kind} Kind
 * @typedef {{ data: any, failure: import('../api.js').Refusal | null }} Answer
 * @typedef {{ name: string, tenant: string, count: number, kinds: Kind[] }} Service `kinds` has the current first
 * @typedef {{ alerts: Alert[], findings: Alert[], failing: Service[], others: Service[], doubts: string[],
 *   troubled: import('./services-table.js').Service[], checked: string, excused: string, running: string,
 *   isLoading: boolean, prefixOf: ReturnType<typeof createPrefixes> }} Symptoms
 *   `doubts` says what did not answer, and `troubled` has the services whose trouble has no alert
 */

export const errorRange = '1h';

const errorsEvery = 60; // seconds; to tell what is new, the nodes read a day of errors
const alertsEvery = 5;
const kindsMax = 200;
const sampledNodesMax = 20; // a larger fleet is sampled only on request, in the Errors tab
const partsMax = 3;
const minute = 60_000;
const pauseMax = 15_000; // milliseconds between two entries of an error that still occurs

/** @type {Record<string, [one: string, several: string]>} by the check, in the order of urgency */
const phrases = {
  down: ['is down', 'services are down'],
  absent: ['has not come back', 'services have not come back'],
  crashes: ['keeps crashing', 'containers keep crashing'],
  workload_down: ['is down', 'workloads are down'],
  workload_crashes: ['is crashing', 'workloads are crashing'],
  workload_stuck: ['is stuck', 'workloads are stuck'],
  job_failed: ['has failed', 'Jobs have failed'],
  unit_crashes: ['keeps crashing', 'units keep crashing'],
  unit_failed: ['has failed', 'units have failed'],
  memory: ['ran out of memory', 'processes ran out of memory'],
  kill: ['was killed for lack of memory', 'hosts had a process killed for lack of memory'],
  hang: ['does not respond', 'file systems do not respond'],
  disk: ['is nearly full', 'disks are nearly full'],
  inodes: ['is running out of inodes', 'disks are running out of inodes'],
  health: ['is unhealthy', 'containers are unhealthy'],
  probe: ['fails its probe', 'probes are failing'],
  certificate: ['has an expiring certificate', 'certificates are expiring'],
  trouble: ['is in trouble', 'services are in trouble'],
};

/** @type {(parts: string[], word: string) => string} */
const joinWords = (parts, word) =>
  [parts.slice(0, -1).join(', '), parts.at(-1)].filter(Boolean).join(` ${word} `);

/** @param {Alert} alert */
export const isCritical = alert => alert.labels.severity !== 'warning' && alert.labels.severity !== 'info';

/**
 * The most frequent of the errors that occurred last. At the start of an outage, a fixed error has more entries.
 * @param {Kind[]} kinds of one service, the unusual and then the frequent ones first
 * @param {Set<Kind>} unusual
 * @param {number} now by the node's clock
 */
function findCurrent(kinds, unusual, now) {
  /** @type {(some: Kind[]) => number} */
  const findLatest = some => Math.max(...some.map(kind => kind.last_ms));
  const lastUnusual = findLatest(kinds.filter(kind => unusual.has(kind)));
  // A known error is not marked as growing until it has many entries.
  const candidates = kinds.filter(kind =>
    unusual.has(kind) || (kind.began_ms > lastUnusual && now - kind.last_ms < 5 * minute));
  const silence = Math.max(0, now - findLatest(candidates));
  return candidates.find(kind => now - kind.last_ms <= 2 * silence + pauseMax) ?? kinds[0];
}

/**
 * @param {Kind[]} kinds
 * @param {Set<Kind>} unusual
 * @param {(kind: Kind) => string} prefixOf
 * @param {number} now by the node's clock
 * @returns {Service[]} the most errors first
 */
function groupByService(kinds, unusual, prefixOf, now) {
  /** @type {Map<string, Service>} */
  const services = new Map();
  const sorted = kinds.toSorted((one, other) =>
    Number(unusual.has(other)) - Number(unusual.has(one)) || other.count - one.count);
  for (const kind of sorted) {
    const name = prefixOf(kind) + kind.service;
    const key = `${kind.tenant} ${name}`;
    if (!services.has(key)) services.set(key, { name, tenant: kind.tenant, count: 0, kinds: [] });
    services.get(key).count += kind.count;
    services.get(key).kinds.push(kind);
  }
  for (const service of services.values()) {
    const current = findCurrent(service.kinds, unusual, now);
    service.kinds = [current, ...service.kinds.filter(kind => kind !== current)];
  }
  return [...services.values()].sort((one, other) => other.count - one.count);
}

/**
 * A store with less than an hour of history before an error cannot tell whether it is new. It counts while it lasts.
 * @type {(kind: Kind, list: import('./errors-model.js').KindList) => boolean}
 */
const isUnusual = (kind, list) => Boolean(kind.change) || (kind.previous_count === 0
  && kind.first_ms - list.stored_from_ms < 60 * minute && kind.last_ms - list.from_ms > 45 * minute);

/**
 * The trend has only stored entries. Nothing tells whether an error in a live sample is usual.
 * @param {Kind} kind
 */
const isSampled = kind => kind.count > kind.trend.reduce((sum, entries) => sum + entries, 0);

/** @type {(alerts: Answer, errors: Answer, listing: Answer) => string[]} */
function listDoubts(alerts, errors, listing) {
  const missing = errors.data?.basis.searched.missing ?? [];
  const uncounted = alerts.data?.missing_nodes ?? [];
  const lacksEvaluator = alerts.data?.role === 'writer' && alerts.data.is_configured && !alerts.data.evaluator;
  return [
    alerts.failure && `Alerts and host findings are unknown: ${alerts.failure.message}`,
    lacksEvaluator && 'No writer evaluates the alerts at the moment.',
    uncounted.length > 0 && `Alert rules have no counts from ${many(uncounted.length, 'node')}.`,
    listing.failure && `Services are unknown: ${listing.failure.message}`,
    errors.failure && `Errors are unknown: ${errors.failure.message}`,
    missing.length > 0 && `Errors are incomplete: ${missing[0]}${missing.length > 1 ? ', and more' : ''}.`,
  ].filter(Boolean);
}

/**
 * Names only what was looked at.
 * @param {Record<string, any> | null} alerts
 * @param {import('./errors-model.js').KindList | null} errors
 */
function describeChecked(alerts, errors) {
  const isHost = alerts?.role === 'host';
  const hasLines = errors?.stored_from_ms > 0;
  const unstored = errors?.unstored_nodes;
  const isJudged = !isHost && alerts?.unchecked && (alerts.role !== 'writer' || alerts.evaluator);
  const gaps = isHost ? 0 : alerts?.unchecked_count ?? 0;
  /** @type {Alert[]} */
  const silenced = alerts?.alerts?.filter((/** @type {Alert} */ alert) => alert.state === 'silenced') ?? [];
  const isEmptyStore = !hasLines && errors?.basis.searched.stores > 0;
  const absent = [
    !isHost && alerts?.is_configured && silenced.every(alert => alert.check) && 'firing alerts',
    isJudged && 'host findings',
    hasLines && 'new errors in the stored lines',
  ].filter(Boolean);
  return [
    absent.length > 0 && `No ${joinWords(absent, 'or')}.`,
    isHost && 'Alerts and host findings are in the web UI of a writer.',
    gaps > 0 && `The host checks cannot see ${many(gaps, 'part')}: see Alerts.`,
    isEmptyStore && 'The embedded store has no recent lines.',
    !isEmptyStore && (unstored ?? Number(!hasLines)) > 0
      && `Errors${hasLines ? ` on ${many(unstored, 'node')}` : ''} are unknown${
        unstored <= sampledNodesMax ? ' between live samples' : ''}: to keep a copy in the embedded store,`
      + ' start with --store.copy 3d (Helm: store.copy=3d).',
  ].filter(Boolean).join(' ');
}

/**
 * Only a platform knows that a service runs. Of the others, Weir sees only that they write lines.
 * @param {import('./services-table.js').ServiceList | null} list
 * @returns {string} empty if no service does either
 */
function describeRunning(list) {
  const healthy = (list?.services ?? []).filter(service => !service.trouble);
  const running = healthy.filter(service => service.state === 'running' || service.ready_replicas > 0).length;
  const total = running || healthy.filter(service => service.state === 'logging').length;
  if (total === 0) return '';
  const bound = list.more > 0 || list.missing.length > 0 ? 'At least ' : '';
  return `${bound}${many(total, 'service is', 'services are')} ${running > 0 ? 'running' : 'logging'}.`;
}

/**
 * @param {import('./errors-model.js').KindList | null} list
 * @returns {Kind[]} each with the time at which it began in the range
 */
const listKinds = list => (list?.errors ?? []).map(kind => (
  { ...kind, began_ms: Math.max(kind.first_ms, list.from_ms + kind.trend.findIndex(Boolean) * list.step_ms) }));

/**
 * A crash loop that has ended in a dead container is unresolved, but the service no longer keeps crashing.
 * @type {(finding: Alert, all: Alert[]) => boolean}
 */
const isOutdated = (finding, all) => finding.check === 'crashes' && all.some(other => other.check === 'down'
  && ['node', 'project', 'service'].every(label => other.labels[label] === finding.labels[label]));

/**
 * @param {{ code: string }[]} problems alerts that are named after their codes would repeat them
 * @param {Answer} listing of the services
 * @returns {Symptoms}
 */
export function useSymptoms(problems, listing) {
  const alerts = useAnswer('/api/v1/alerts', alertsEvery);
  const errors = useAnswer(errorsPathOf({ since: errorRange, source: 'store', limit: kindsMax }), errorsEvery);
  // A second request, because a sample takes seconds.
  const unstored = errors.data?.unstored_nodes;
  const sample = useAnswer(
    unstored > 0 && unstored <= sampledNodesMax ? errorsPathOf({ since: errorRange, limit: kindsMax }) : null,
    errorsEvery);
  /** @type {Alert[]} */
  const firing = (alerts.data?.alerts ?? [])
    .filter(alert => alert.state === 'firing' && !problems.some(({ code }) => code === alert.name))
    .sort((one, other) => Number(isCritical(other)) - Number(isCritical(one)));
  const list = sample.data ?? errors.data;
  /** @type {Kind[]} */
  const kinds = listKinds(list).filter(kind => !kind.silence && !kind.written_ms);
  const unusual = new Set(kinds.filter(kind => isSampled(kind) || isUnusual(kind, errors.data)));
  const listed = listing.data?.services ?? [];
  const prefixOf = createPrefixes(kinds, listed);
  const services = groupByService(kinds, unusual, prefixOf, list?.from_ms + 60 * minute);
  const failing = services.filter(service => service.kinds.some(kind => unusual.has(kind)));
  const urgencyOf = (/** @type {Alert} */ finding) => Object.keys(phrases).indexOf(finding.check);
  return {
    alerts: firing.filter(alert => !alert.check),
    findings: firing.filter(alert => alert.check && !isOutdated(alert, firing))
      .sort((one, other) => urgencyOf(one) - urgencyOf(other)),
    troubled: listTroubled(listed, alerts.data),
    failing,
    prefixOf,
    others: services.filter(service => !failing.includes(service)),
    running: describeRunning(listing.data),
    doubts: listDoubts(alerts, errors, listing),
    checked: [describeChecked(alerts.data, errors.data), describePlatforms(listing.data)].filter(Boolean).join(' '),
    excused: describeExcused(listed, alerts.data?.alerts ?? []),
    isLoading: [alerts, errors, listing].some(({ data, failure }) => !data && !failure),
  };
}

/** @type {(finding: Alert, prefixOf: Symptoms['prefixOf']) => string | undefined} */
const nameService = ({ labels: { service, project, namespace } }, prefixOf) =>
  service && (namespace ? `${namespace}/` : prefixOf({ service, scope: project })) + service;

/** @param {Symptoms} symptoms */
function describeFindings({ findings, troubled, prefixOf }) {
  const all = findings.map(finding => {
    const { mount, target, node, service } = finding.labels;
    // The kernel also counts the kills of containers at their own limit, so the host may have enough memory.
    if (finding.check === 'memory' && !service) return { check: 'kill', subject: `a process on ${node}` };
    const check = finding.check === 'down' && !isCritical(finding) ? 'absent' : finding.check;
    return { check, subject: nameService(finding, prefixOf) ?? (mount ? `the disk ${mount}` : target ?? node) };
  });
  const afterDown = findings.filter(finding => finding.check === 'down').length;
  all.splice(afterDown, 0, ...troubled.map(service => (
    { check: service.trouble === notBack ? 'absent' : 'trouble', subject: idOfService(service) })));
  return [...new Set(all.map(finding => finding.check))].map(check => {
    const same = all.filter(finding => finding.check === check);
    const [{ subject }] = same;
    if (!phrases[check] || !subject) return many(same.length, 'host check fails', 'host checks fail');
    return same.length > 1 ? `${same.length} ${phrases[check][1]}` : `${showControls(subject)} ${phrases[check][0]}`;
  });
}

/** @param {Symptoms} symptoms */
function describeSymptoms(symptoms) {
  const { alerts, findings, failing, prefixOf } = symptoms;
  const names = failing.flatMap(({ name, kinds: [{ scope, service }] }) => [name, `${scope}/${service}`]);
  const isNamed = failing.length === 1 && findings.length > 0 && names.includes(nameService(findings[0], prefixOf));
  const isNew = failing.every(({ kinds }) => kinds.some(kind => kind.change === 'new'));
  const services = failing.length === 1 ? `${showControls(failing[0].name)} has` : `${failing.length} services have`;
  const others = [
    alerts.length > 0 && `${many(alerts.length, 'alert is', 'alerts are')} firing`,
    failing.length > 0 && !isNamed && `${services} ${isNew ? 'new ' : ''}errors`,
  ].filter(Boolean);
  const parts = [...describeFindings(symptoms).slice(0, partsMax - others.length), ...others];
  const sentence = joinWords(parts, 'and').replace(/^the /, 'The ').replace(/^a process /, 'A process ');
  return sentence && `${sentence.replace(/(\d) /g, '$1\u00a0')}.`;
}

/**
 * A healthy verdict needs an answer from every part.
 * @param {Answer} overview
 * @param {Symptoms} symptoms
 * @returns {{ level: string, sentence: string, detail: string, checked?: string }}
 */
export function judge({ data, failure }, symptoms) {
  if (failure) return { level: 'error', sentence: 'The current state is unknown.', detail: '' };
  const [wrong, delivery] = [describeSymptoms(symptoms), data?.sentence ?? ''];
  if (data?.level === 'error' || (data?.level === 'warning' && !wrong))
    return { level: data.level, sentence: delivery, detail: wrong };
  if (wrong) {
    const level = [...symptoms.alerts, ...symptoms.findings].some(isCritical) || symptoms.failing.length > 1;
    return { level: level ? 'error' : 'warning', sentence: wrong, detail: delivery };
  }
  if (symptoms.doubts.length > 0)
    return { level: 'warning', sentence: 'Some checks have no result.', detail: delivery };
  if (!data || symptoms.isLoading) return { level: 'unknown', sentence: 'Querying all nodes …', detail: '' };
  const { running, checked } = symptoms;
  return { level: 'ok', sentence: running || delivery, detail: running && delivery, checked };
}
