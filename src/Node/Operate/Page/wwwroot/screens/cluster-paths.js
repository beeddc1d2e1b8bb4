// The paths that `weir cluster check` tests, and its verdict.
import { post, useAnswer } from '../api.js';
import { ago, many } from '../format.js';
import { Act, State } from '../parts.js';
import { html } from '../preact.js';

/**
 * @typedef {{ kind: string, target: string, address: string, state: string, cause: string }} Path
 * @typedef {{ is_writer: boolean, count: number, names: string[], paths: Path[] }} Group
 * @typedef {{ started_at: string | null, is_running: boolean, tested: number, nodes: number, verdict: string,
 *   summary: string[], notes: string[], groups: Group[] }} Report
 */

const route = '/api/v1/cluster/check';
const namesMax = 3;

/** @type {Record<string, string>} by the state of a path, or by the verdict */
const moods = { working: 'well', survives: 'well', failing: 'wrong', fails: 'wrong', unknown: 'late' };

/** @type {Record<string, string>} by the state of a path */
const titles = { working: 'Working', failing: 'Failing', unknown: 'Unknown', unused: 'Unused' };

/** @param {{ path: Path }} props */
const Arrow = ({ path: { kind, target, address, state, cause } }) => html`
  <li class=${state}>
    <div><b>${target || address}</b><small>${target && address}${kind === 'actor' && ' · actor port'}</small></div>
    <${State} mood=${moods[state] ?? ''}>${titles[state]}${cause && `: ${cause}`}<//>
  </li>`;

/** @param {{ group: Group }} props */
function Origin({ group: { is_writer: isWriter, count, names, paths } }) {
  const title = count === 1 ? names[0] : many(count, 'host');
  const role = isWriter ? 'writer' : 'host';
  const listed = `${names.slice(0, namesMax).join(', ')}${count > namesMax ? ', …' : ''}`;
  return html`
    <div class="paths">
      <p><b>${title}</b><small>${count === 1 ? role : listed}</small></p>
      <ul aria-label=${`Paths from ${title}`}>${paths.map(path => html`<${Arrow} path=${path} />`)}</ul>
    </div>`;
}

/** @param {Report} report */
function describe({ started_at: startedAt, is_running: isRunning, tested, nodes }) {
  if (isRunning) return nodes > 0 ? `Testing: ${tested} of ${many(nodes, 'node')} …` : 'Starting …';
  return startedAt ? `Tested ${ago(startedAt)}.` : 'Test whether the fleet survives the loss of a writer.';
}

/** @typedef {{ name: string, status: string, is_reachable: boolean }} Writer */

/**
 * @type {(report: Report, writers: Writer[]) => string[]} the writers that a good verdict counted on, and that are no
 *   longer up
 */
const listLost = ({ verdict, groups }, writers) => (verdict === 'survives' ? groups : [])
  .filter(group => group.is_writer).flatMap(group => group.names)
  .filter(name => !writers.some(writer => writer.name === name && writer.status === 'up' && writer.is_reachable));

/** @param {{ writers: Writer[] }} props */
export function Paths({ writers }) {
  const { data, refresh } = useAnswer(route, 2);
  /** @type {Report | null} */
  const report = data;
  if (!report) return null;
  const lost = listLost(report, writers);
  const start = async () => {
    await post(route);
    refresh();
  };
  return html`
    <section aria-labelledby="paths">
      <h2 id="paths">Paths</h2>
      <p class="tools" style=${{ alignItems: 'center' }}>
        <${Act} run=${start}>Test all paths<//><small>${describe(report)}</small></p>
      <div class="tolerance" aria-live="polite">
        ${lost.length > 0 ? html`
          <p><${State} mood="late">The result is outdated: the fleet has since lost ${lost.join(', ')}.<//></p>`
          : report.summary.map(text => html`<p><${State} mood=${moods[report.verdict]}>${text}<//></p>`)}
        ${report.notes.map(text => html`<p class="why">${text}</p>`)}
      </div>
      ${lost.length === 0 && report.groups.map(group => html`<${Origin} group=${group} />`)}
    </section>`;
}
