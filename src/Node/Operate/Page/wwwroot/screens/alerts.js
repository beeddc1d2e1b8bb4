// Firing and pending alerts, host findings, silences, rules, and the alerts that have resolved.
import { showControls } from '../ansi.js';
import { post, useAnswer } from '../api.js';
import { ago, count, duration, many, moment } from '../format.js';
import { marked } from '../message.js';
import {
  Act, Empty, Failure, Labels, Prose, Remedy, Search, State, Table, Title, Waiting, href, useStableOrder,
} from '../parts.js';
import { html, useEffect, useRef, useState } from '../preact.js';

/**
 * @typedef {{ id: string, name: string, state: string, labels: Record<string, string>,
 *   annotations: Record<string, string>, example: string, search: string, since: string, resolved_at: string,
 *   remedy_steps?: string[], check?: string, is_of_workload: boolean,
 *   has_receiver?: boolean | null }} Alert `check` is set on a host finding
 * @typedef {{ id: string, matchers: Record<string, string>, ends_at: string, author: string, comment: string }} Silence
 * @typedef {{ tenant: string, value: number | null, series: number }} RuleValue
 * @typedef {{ id: string, name: string, state: string, condition: string, for_seconds: number, tenants: string[],
 *   values: RuleValue[], receivers: string[], is_kept: boolean, is_new?: boolean,
 *   learning_until?: string }} Rule
 */

const path = '/api/v1/alerts';
const rowsMax = 100;
const namesMax = 20;
const valuesMax = 5;
const lead = 120_000; // milliseconds: a check can take this long to notice

/** The tenant of lines that have none. */
const noTenant = 'fake';

/** @type {Record<string, [string, string]>} the text and mood of each state */
const states = {
  firing: ['Firing', 'wrong'], pending: ['Pending', 'late'], silenced: ['Silenced', 'paused'],
  resolved: ['Resolved', 'well'], inactive: ['Inactive', 'well'], event: ['New error', 'plain'],
  learning: ['Learning', 'plain'], watching: ['Watching', 'well'],
};

/** @param {{ state: string }} row */
const showState = ({ state }) =>
  html`<${State} mood=${states[state]?.[1] ?? 'plain'}>${states[state]?.[0] ?? state}<//>`;

/** @type {(labels: Record<string, string>, hidden?: string) => Record<string, string>} */
const withoutNoTenant = (labels, hidden) => Object.fromEntries(Object.entries(labels)
  .filter(([name, value]) => name !== hidden && !(name === 'tenant' && value === noTenant)));

/**
 * An alert without a search of its own, such as a full disk, has the lines of its node.
 * @param {Alert} alert
 * @returns {string} the link to its lines, from when it began
 */
export function linkToLines(alert) {
  const { search, since, labels: { node, namespace, service } } = alert;
  const page = isOfWorkload(alert) ? href('services', `${namespace}/${service}`) : href('logs');
  return search || `${page}?${new URLSearchParams({
    ...node && { node }, since: new Date(Date.parse(since) - lead).toISOString(), order: 'oldest',
  })}`;
}

/** @param {Alert} alert */
export const isOfWorkload = alert => alert.is_of_workload;

/** @param {Alert} alert */
const showDetails = alert => html`
  ${Object.entries(alert.annotations).sort(([one], [other]) => Number(other === 'summary') - Number(one === 'summary'))
    .map(([name, text]) => html`
      <p key=${name} class="why">${name !== 'summary' && name !== 'remedy' && html`<b>${name}: </b>`}
        ${name === 'remedy' ? html`<${Remedy} steps=${alert.remedy_steps} text=${text} />`
          : showControls(text)}</p>`)}
  ${alert.example && html`<p class="why">
    ${alert.check && html`<b>Its log: </b>`}
    <code class="example">${marked(alert.example, null)}</code></p>`}
  ${alert.check && html`<p class="why"><a href=${linkToLines(alert)}>Show the lines from when it began</a></p>`}`;

/** @param {Alert} alert */
const showDuration = alert =>
  (alert.state === 'event' ? '–' : duration((Date.parse(alert.resolved_at) - Date.parse(alert.since)) / 1000));

/** @param {Alert} alert */
const keyOf = alert => alert.id;

/** @param {{ label: string, alerts: Alert[], columns: unknown[], rows?: Alert[] }} props */
const AlertTable = ({ label, alerts, columns, rows = alerts.slice(0, rowsMax) }) => html`
  <${Table} label=${label} rows=${rows} keyOf=${keyOf}
    below=${showDetails} columns=${[
    ['Alert', alert => html`<a href=${linkToLines(alert)}>${alert.name}</a>`],
    ['State', alert => html`${showState(alert)}
      ${alert.has_receiver === false && html`${' '}<small class="soft">not sent</small>`}`],
    ['Labels', ({ labels }) => html`<${Labels} labels=${withoutNoTenant(labels, 'alertname')} />`],
    ['Since', alert => html`<span title=${moment(alert.since)}>${ago(alert.since)}</span>`],
    ...columns,
  ]} />
  ${alerts.length > rowsMax && html`<p>Showing ${rowsMax} of ${many(alerts.length, 'alert')}.</p>`}`;

/**
 * The node sorts alerts by their state, which would move a row when it is silenced.
 * @param {{ label: string, alerts: Alert[], columns: unknown[] }} props
 */
function ActiveAlerts(props) {
  const rows = useStableOrder(props.alerts.slice(0, rowsMax), keyOf);
  return html`<${AlertTable} ...${props} rows=${rows} />`;
}

/** Weir's own problems with rules and receivers, such as a webhook that fails. */
function AlertingProblems() {
  const { data } = useAnswer('/api/v1/overview', 5);
  /** @type {{ code: string, node: string, cause: string, remedy: string, remedySteps?: string[] }[]} */
  const problems = data?.problems ?? [];
  return problems.filter(({ code }) => code.startsWith('alert.')).map(problem => html`
    <p key=${`${problem.node} ${problem.cause}`} class="failure" role="alert"><${Prose} text=${problem.cause} />
      ${problem.remedy && html`<${Remedy} steps=${problem.remedySteps} text=${problem.remedy} />`}</p>`);
}

/** @param {{ silences: Silence[], columns: unknown[] }} props */
const Silences = ({ silences, columns }) => html`
  <section><h2>Silences</h2>
    <${Table} label="Silences" rows=${silences} keyOf=${(/** @type {Silence} */ one) => one.id} columns=${[
      ['Labels', ({ matchers }) => html`
        <${Labels} labels=${Object.keys(matchers).length > 1 ? withoutNoTenant(matchers) : matchers} />`],
      ['Until', one => moment(one.ends_at)],
      ['Author', one => one.author || '–'],
      ['Comment', one => one.comment || '–', 'wide'],
      ...columns,
    ]} /></section>`;

/** @param {RuleValue} one */
const showValue = ({ tenant, value, series }) =>
  `${tenant === noTenant ? '' : `${tenant}: `}${Number(value?.toFixed(4))}${series > 1 ? ` (${series} series)` : ''}`;

/** @param {Rule} rule */
function showValues(rule) {
  const values = rule.values.filter(one => typeof one.value === 'number');
  if (rule.is_new) return `${many(values.reduce((sum, one) => sum + one.value, 0), 'kind')} known`;
  if (values.length === 0) return 'No data';
  return values.slice(0, valuesMax).map(showValue).join(', ') + (values.length > valuesMax ? ', …' : '');
}

/** @param {Rule} rule */
const showCondition = rule => html`
  <p class="why"><code>${showControls(rule.condition.replace(/\s+/g, ' '))}</code>
    ${rule.for_seconds > 0 && ` for ${duration(rule.for_seconds)}`}
    ${rule.state === 'learning' && rule.learning_until && `, sends from ${moment(rule.learning_until)} on`}
    ${rule.is_kept && ' (its last valid form)'}</p>`;

/** @param {{ search: string }} props */
function Rules({ search }) {
  const { data, failure } = useAnswer(`${path}/rules`, 10);
  /** @type {Rule[]} */
  const rules = (data?.rules ?? []).filter((/** @type {Rule} */ rule) =>
    rule.name.toLowerCase().includes(search.toLowerCase()));
  return html`
    <section><h2>Rules</h2>
      <${Failure} failure=${failure} />
      ${data?.problems.map((/** @type {string} */ text) => html`<p key=${text} class="why">${showControls(text)}</p>`)}
      ${rules.length > 0 && html`
        <${Table} label="Rules" rows=${rules} keyOf=${(/** @type {Rule} */ rule) => rule.id} below=${showCondition}
          columns=${[
          ['Rule', rule => html`<b>${rule.name}</b>`],
          ['State', showState],
          ['Value', showValues],
          ['Tenants', rule => rule.tenants.join(', ') || 'All'],
          ['Receivers', rule => rule.receivers.join(', ') || html`<${State} mood="late">No receiver<//>`],
        ]} />`}</section>`;
}

/** @param {{ names?: string[] }} props */
const Unrouted = ({ names }) => names && names.length > 0 && html`
  <p class="why">${`No receiver matches ${names.slice(0, namesMax).join(', ')}, so nobody was notified.`}</p>`;

/** @param {{ nodes: { name: string, reason: string }[] }} props */
const MissingNodes = ({ nodes }) => nodes.length > 0 && html`
  <p class="why">${`Counts are missing from ${many(nodes.length, 'node')}: `}
    ${nodes.slice(0, namesMax).map(node => `${node.name} (${node.reason})`).join(', ')}.
    Alerts that rest on them do not resolve.</p>`;

/**
 * @param {{ answer: Record<string, any>, findings: Alert[], columns: unknown[], isWanted: boolean }} props
 *   `findings` are those that match the search. `isWanted`: the URL points here
 */
function Hosts({ answer: { unchecked, unchecked_count: total, role, ...answer }, findings, columns, isWanted }) {
  const section = useRef();
  const hasFindings = answer.alerts.some((/** @type {Alert} */ alert) => alert.check);
  useEffect(() => { if (isWanted) section.current.scrollIntoView(); }, [isWanted]);
  return html`
    <section class="hosts" ref=${section}><h2>Hosts${answer.checks_workloads && ' and workloads'}</h2>
      ${findings.length > 0 && html`<${ActiveAlerts} label="Host findings" alerts=${findings} columns=${columns} />`}
      ${hasFindings && findings.length === 0 && html`<p class="why">There are findings, but none that match.</p>`}
      ${role !== 'host' && !hasFindings && html`<p class="why">
        No findings about disks, memory, ${answer.checks_workloads ? 'workloads' : 'containers'} or probes.
        ${' '}<a href=${href('services')}>Services</a> also shows trouble that has not lasted long enough.</p>`}
      ${answer.notes_on_findings.map((/** @type {string} */ note) => html`
        <p class="why" key=${note}><${Prose} text=${note} /></p>`)}
      ${unchecked.length > 0 && html`
        <details class="why"><summary>Not checked: ${count(total)}</summary>
          <ul>${unchecked.map(({ node, subject, reason }) => html`
            <li key=${`${node} ${subject}`}>${showControls(`${`${node} ${subject}`.trim()}: ${reason}`)}</li>`)}
          </ul></details>`}
    </section>`;
}

/** @param {{ isConfigured: boolean, hidden: number }} props `hidden` alerts do not match the search */
function NoAlerts({ isConfigured, hidden }) {
  if (hidden > 0) {
    return html`
      <${Empty} title="No alerts that match">The search hides ${many(hidden, 'active alert')}.<//>`;
  }
  return isConfigured ? html`<${Empty} title="No alerts found">Firing and pending alerts appear here.<//>` : html`
    <${Empty} title="Alerting is not configured">
      Start Weir with <code>WEIR_NOTIFY_URL</code>, or add an <code>alerting</code> block.<//>`;
}

async function sendTest() {
  /** @type {{ error: string }[]} */
  const results = await (await post(`${path}/test`)).json();
  const errors = results.map(result => result.error).filter(Boolean);
  if (errors.length > 0) throw new Error(`The test failed: ${errors.join('; ')}.`);
  return `Sent a test message to ${many(results.length, 'receiver')}.`;
}

/** @param {{ path: string[], token?: { tenants: string[] } }} props */
export function Alerts({ path: [part], token }) {
  const { data, failure, refresh } = useAnswer(path);
  const [search, setSearch] = useState('');
  const [length, setLength] = useState('2h');
  if (!data) return html`<${Waiting} failure=${failure} />`;
  const title = html`<${Title} note=${data.evaluator && data.is_configured
    ? `${data.evaluator} evaluates ${many(data.rules, 'rule')}` : 'Problems, lines and hosts'}>Alerts<//>`;
  /** @type {(text: string, action: string, parameters: (row: any) => string[][]) => unknown[]} */
  const actionColumn = (text, action, parameters) => (data.is_read_only ? [] : [['Action', row => html`
    <${Act} isDone=${row.state === 'silenced'} run=${async () => {
      await post(`${path}/${action}?${new URLSearchParams(parameters(row))}`);
      refresh();
    }}>${text}<//>`]]);
  const matches = (/** @type {Alert} */ alert) =>
    Object.values(alert.labels).join(' ').toLowerCase().includes(search.toLowerCase());
  const [active, history] = [data.alerts.filter(matches), data.history.filter(matches)];
  const alerts = active.filter((/** @type {Alert} */ alert) => !alert.check);
  const silenceColumn = actionColumn('Silence', 'silence', alert =>
    [['for', length], ...Object.entries(alert.labels).map(label => ['match', label.join('=')])]);
  const hosts = data.unchecked && !token?.tenants?.length && html`
    <${Hosts} answer=${data} findings=${active.filter((/** @type {Alert} */ alert) => alert.check)}
      columns=${silenceColumn} isWanted=${part === 'hosts'} />`;
  if (data.role === 'host' && !data.evaluator) {
    return html`${title}<${Empty} title="The writers evaluate the alerts">Open the web UI of a writer.<//>
      ${data.unchecked?.length > 0 && hosts}`;
  }
  return html`
    ${title}
    <${Failure} failure=${failure} />
    ${!token?.tenants?.length && html`<${AlertingProblems} />`}
    <${MissingNodes} nodes=${data.missing_nodes} />
    <${Unrouted} names=${data.unrouted_alerts} />
    ${(data.is_configured || data.alerts.length > 0) && html`
      <div class="tools"><${Search} value=${search} set=${setSearch} label="Name or label" />
        ${!data.is_read_only && html`
          <select aria-label="Length of a silence" value=${length} onChange=${event => setLength(event.target.value)}>
            ${['30m', '2h', '1d', '7d'].map(one => html`<option key=${one} value=${one}>Silence for ${one}</option>`)}
          </select>
          ${data.is_configured && html`<${Act} run=${sendTest} busy="Sending…">Send a test<//>`}`}</div>`}
    ${alerts.length > 0 ? html`<${ActiveAlerts} label="Active alerts" alerts=${alerts} columns=${silenceColumn} />`
      : active.length === 0 && html`<${NoAlerts} isConfigured=${data.is_configured} hidden=${data.alerts.length} />`}
    ${hosts}
    ${data.silences.length > 0 && html`<${Silences} silences=${data.silences}
      columns=${actionColumn('End silence', 'unsilence', one => [['id', one.id]])} />`}
    ${data.rules > 0 && html`<${Rules} search=${search} />`}
    ${history.length > 0 && html`<section><h2>History</h2>
      <${AlertTable} label="History" alerts=${history} columns=${[['Duration', showDuration]]} /></section>`}`;
}
