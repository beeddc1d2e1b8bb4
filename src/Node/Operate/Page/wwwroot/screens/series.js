// The Series section of the Labels screen: which metrics make up the series that remote write sends.
import { showControls } from '../ansi.js';
import { count, many, share } from '../format.js';
import { Bar, Failure, Table } from '../parts.js';
import { html, useRef, useState } from '../preact.js';
import { toExpression, useObservation } from './series-model.js';

/**
 * @typedef {import('./series-model.js').Row} Row
 * @typedef {import('./series-model.js').Group} Group
 * @typedef {import('./series-model.js').Report} Report
 * @typedef {(element: Element) => void} Copy
 */

const limit = '20';
const wrapping = { overflowWrap: 'anywhere' }; // names of metrics have no blanks
const groupings = ['metric', 'job', 'instance', 'namespace', 'tenant', 'node'];

/**
 * @param {number} number
 * @param {boolean} isEstimate
 */
const marked = (number, isEstimate) => `${isEstimate ? '~' : ''}${number < 10 ? number : count(number)}`;

/** @param {import('./series-model.js').Amount} amount */
const describe = amount => `${marked(amount.series, amount.is_estimate)} series and `
  + `${marked(amount.samples_per_minute, amount.is_rate_estimate)} samples a minute`;

/** @param {Group} group */
const titleOf = ({ destination, endpoint, tenant }) => showControls(
  [destination, endpoint && `endpoint ${endpoint}`, tenant && `tenant ${tenant}`].filter(Boolean).join(', '));

/** @param {{ parameters: Record<string, string>, show: (report: Report) => unknown }} props */
function Observed({ parameters, show }) {
  const { report, progress, failure } = useObservation(parameters);
  if (failure) return html`<${Failure} failure=${failure} />`;
  if (!report) {
    const targets = progress?.targets ? `${count(progress.targets_seen)} of ${many(progress.targets, 'target')}, ` : '';
    return html`
      <p class="why" aria-busy="true">${progress ? html`
        <${Bar} part=${progress.seconds / Math.max(1, progress.seconds + progress.remaining_seconds)} />
        ${` Observing: ${targets}at most ${Math.ceil(progress.remaining_seconds)} s left.`}` : 'Observing …'}</p>`;
  }
  const { missing, notes } = report.basis;
  return html`
    <${Failure} failure=${missing.length > 0 && { message: `The result is partial:\n${missing.join('\n')}` }} />
    ${!parameters.metric && !parameters.drop && notes.map(note => html`<p key=${note} class="why">${note}</p>`)}
    ${report.groups.length === 0 && !report.drop ? html`<p class="why">No series was sent.</p>` : show(report)}`;
}

/** @param {{ group?: Group }} props */
function MetricLabels({ group }) {
  return html`
    <ul aria-label="Labels of the metric" style=${wrapping}>${group?.labels.map(label => html`
      <li key=${label.name}><b>${showControls(label.name)}</b>
        ${`: ${label.is_estimate ? '~' : ''}${many(label.values, 'value')} `}
        <small>${showControls(label.examples.join(', '))}</small></li>`)}</ul>
    <p class="why">Keep labels that tell series apart: without them the series are duplicates, which breaks
      ${' '}<code>rate()</code>. Change the application, or drop the whole metric.</p>`;
}

/** @param {{ rule: import('./series-model.js').Rule, copy: Copy }} props */
function RuleBlock({ rule, copy }) {
  const block = useRef();
  return html`
    <p class="why">${rule.instruction}</p>
    <pre class="block" tabindex="0" ref=${block}>${rule.text}</pre>
    <p><button type="button" onClick=${() => copy(block.current)}>Copy the rule</button></p>`;
}

/** @param {{ report: Report, copy: Copy }} props */
function DropRules({ report: { groups, drop }, copy }) {
  return html`
    ${groups.filter(group => group.saved.series > 0).map(group => html`
      <p key=${titleOf(group)}><b>Saves ${describe(group.saved)}</b>
        ${`, ${share(group.saved.share)} of the series of ${titleOf(group)}.`}</p>`)}
    ${drop.rules.length === 0 && html`<p class="why">The metric is no longer sent.</p>`}
    <${Failure} failure=${drop.warnings.length > 0 && { message: drop.warnings.join('\n') }} />
    ${drop.rules.map(rule => html`<${RuleBlock} key=${rule.instruction} rule=${rule} copy=${copy} />`)}`;
}

/** @param {{ group: Group, by: string, copy: Copy, hasRules: boolean }} props */
function GroupTable({ group, by, copy, hasRules }) {
  const [open, setOpen] = useState({ row: null, view: '' });
  /**
   * @param {Row} row
   * @param {string} view
   */
  const toggle = (row, view) => {
    const isOpen = open.row === row && open.view === view;
    return html`<button type="button" aria-expanded=${isOpen} aria-label=${`${view} of ${row.name}`}
      onClick=${() => setOpen({ row: isOpen ? null : row, view })}>${view}</button>`;
  };
  /** @type {(false | [string, (row: Row) => unknown, string])[]} */
  const columns = [
    [by[0].toUpperCase() + by.slice(1), row => (row === group.other ? row.name
      : html`<b style=${wrapping}>${showControls(row.name) || '(none)'}</b>`), 'wide'],
    ['Series', row => marked(row.series, row.is_estimate), 'number'],
    ['Samples a minute', row => marked(row.samples_per_minute, row.is_rate_estimate), 'number'],
    ['Share', row => html`<${Bar} part=${row.share} />${share(row.share)}`, 'number'],
    ['Label with most values', ({ top_label: label }) =>
      label && `${showControls(label.name)} (${marked(label.values, label.is_estimate)})`, undefined],
    by === 'metric' && ['Details', row => row !== group.other && row.name
      && html`${toggle(row, 'Labels')} ${hasRules && toggle(row, 'Drop rule')}`, 'act'],
  ];
  /** @param {Row} row */
  const below = row => open.row === row && (open.view === 'Labels'
    ? html`<${Observed} parameters=${{ metric: row.name }} show=${(/** @type {Report} */ { groups }) =>
      html`<${MetricLabels} group=${groups.find(one => titleOf(one) === titleOf(group))} />`} />`
    : html`<${Observed} parameters=${{ drop: toExpression(row.name) }} show=${(/** @type {Report} */ report) =>
      html`<${DropRules} report=${report} copy=${copy} />`} />`);
  const rows = [...group.rows, group.other].filter(Boolean);
  return html`
    <p class="why"><b>${titleOf(group)}</b>: ${describe(group)}.
      ${(group.is_estimate || group.is_rate_estimate) && ' A ~ marks an estimate.'}</p>
    <${Table} label=${`Series of ${titleOf(group)}`} columns=${columns} rows=${rows} below=${below}
      keyOf=${(/** @type {Row} */ row) => rows.indexOf(row)} />`;
}

/** @param {{ copy: Copy, hasRules: boolean }} props a reader that is limited to tenants gets no rules */
export function SeriesSection({ copy, hasRules }) {
  const [by, setBy] = useState(groupings[0]);
  const [asked, setAsked] = useState({ by, turn: 0 });
  /** @param {Report} report */
  const show = report => report.groups.map(group => html`
    <${GroupTable} key=${titleOf(group)} group=${group} by=${report.by} copy=${copy} hasRules=${hasRules} />`);
  return html`
    <section aria-labelledby="series">
      <h2 id="series">Series of metrics</h2>
      <p class="tools">
        <select aria-label="Group series by" value=${by}
          onChange=${(/** @type {{ target: HTMLSelectElement }} */ { target }) => setBy(target.value)}>
          ${groupings.map(one => html`<option key=${one} value=${one}>By ${one}</option>`)}</select>
        <button type="button" onClick=${() => setAsked({ by, turn: asked.turn + 1 })}>Count series</button>
      </p>
      <p class="why">Counts the series that all nodes send by remote write. This takes one scrape interval, and at most
        ${' '}two minutes.</p>
      ${asked.turn > 0 && html`<${Observed} key=${asked.turn} parameters=${{ by: asked.by, limit }} show=${show} />`}
    </section>`;
}
