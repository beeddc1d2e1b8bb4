// In a mixed fleet, a host relays the answers of an older writer. They get today's form here, where they arrive.
import { termOf } from './filter.js';
import { inferEdges } from './screens/flow-signals.js';

/** @typedef {Record<string, any>} Answer */

/** An older writer answers these with 404. */
const newerRoutes = ['/api/v1/alerts', '/api/v1/logs/errors', '/api/v1/services/status'];

/** @param {Answer} counted the lines of the ledger or of the overview */
function completeBalances(counted) {
  // 0.3.0 adds all signals together.
  counted.signals ??= [{
    signal: 'lines', total: counted.total,
    drops: counted.total.dropped.map(({ reason, lines }) => ({ component: '', reason, count: lines })),
  }];
  for (const { total } of counted.signals) {
    total.lossReasons ??= total.loss_reasons; // the ledger's name for it
    // Before 0.10.0, a node does not say which drops are losses.
    if (!total.lossReasons) Object.assign(total, { droppedOrLost: total.dropped, dropped: [], lossReasons: [] });
  }
}

/** @param {Answer} overview */
function completeOverview(overview) {
  const { rates, waiting, lines } = overview;
  overview.signals ??=
    [{ signal: 'entries', read: rates.readLines, delivered: rates.deliveredLines, waiting: waiting.lines }];
  if (lines) completeBalances(lines);
}

/** @param {Answer} ledger */
function completeLedger(ledger) {
  ledger.reads ??= ledger.rows.map(row => ({ ...row, signal: row.kind, count: row.read.lines }));
  completeBalances(ledger);
}

/** @param {Answer} node */
function completeNode(node) {
  node.edges ??= inferEdges(node.components);
}

/** @type {(cluster: Answer, query: URLSearchParams) => void} an older writer lists all nodes instead of a page */
function cutPage(cluster, query) {
  if (cluster.page || !query.has('limit')) return;
  const { members } = cluster;
  const node = query.get('node') === 'self' ? cluster.node : query.get('node');
  const filter = (query.get('filter') ?? '').toLowerCase();
  const offset = Number(query.get('offset'));
  const found = members.filter(member => (node ? member.id === node
    : `${member.name} ${member.version} ${member.roles}`.toLowerCase().includes(filter)));
  const names = Object.fromEntries(members.map(member => [member.id, member.name]));
  cluster.page = { offset, matched: found.length, nodes: members.length, names };
  cluster.members = found.slice(offset, offset + Number(query.get('limit')));
}

/** @param {Answer} list a writer of 0.7.0 has only the names of services */
function completeServices(list) {
  for (const service of list.services.flatMap(row => [row, ...row.by_host ?? []])) {
    service.id ??= service.name;
    service.filter ??= [termOf('service', service.name)];
  }
}

/** @param {Answer} answer a writer of 0.11.0 says only which kinds of findings it sends */
function completeAlerts(answer) {
  const workloadChecks = ['workload_crashes', 'workload_stuck', 'workload_down', 'job_failed'];
  for (const alert of [...answer.alerts, ...answer.history])
    alert.is_of_workload ??= workloadChecks.includes(alert.check);
  const hasHostFinding = answer.alerts.some(alert => alert.check && !alert.is_of_workload);
  const withheld = answer.role === 'host' ? [] : [
    !answer.sends_host_findings && hasHostFinding && ['hosts and containers', 'host'],
    answer.withholds_unit_findings && ['systemd units', 'units'],
    answer.withholds_workload_findings && ['Kubernetes workloads', 'workloads'],
  ].filter(Boolean);
  answer.notes_on_findings ??= withheld.map(([subject, topic]) =>
    `The findings about ${subject} are not sent. To be notified, add \`${topic}\` to \`WEIR_NOTIFY_ON\`.`);
}

/** @param {Answer} counts */
function completeCounts(counts) {
  counts.services ??= counts.labels.filter(label => label.name === 'service_name')
    .map(({ value, lines }) => ({ service: value, scope: '', lines }));
}

/** @param {Answer} page an older node always answers with the first page of a dead letter */
function completeLetter(page) {
  page.from ??= 0;
}

/** @type {[route: RegExp, complete: (answer: Answer, query: URLSearchParams) => void][]} */
const completions = [
  [/^\/api\/v1\/overview$/, completeOverview],
  [/^\/api\/v1\/ledger$/, completeLedger],
  [/^\/api\/v1\/nodes\/[^/]+$/, completeNode],
  [/^\/api\/v1\/cluster$/, cutPage],
  [/^\/api\/v1\/services\/status$/, completeServices],
  [/^\/api\/v1\/alerts$/, completeAlerts],
  [/^\/api\/v1\/logs\/counts$/, completeCounts],
  [/^\/api\/v1\/deadletters\/\d+$/, completeLetter],
];

/** @type {(path: string, answer: any) => any} */
export function normalize(path, answer) {
  const { pathname, searchParams } = new URL(path, location.origin);
  const [, complete] = completions.find(([route]) => route.test(pathname)) ?? [];
  complete?.(answer, searchParams);
  return answer;
}

/** @type {(path: string, status: number) => boolean} */
export const isMissingRoute = (path, status) => status === 404 && newerRoutes.includes(path.split('?')[0]);
