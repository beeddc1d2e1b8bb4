// The first screen: is all well, what is wrong, and what flows where.
import { useAnswer } from '../api.js';
import { ago, bytes, count, duration, hourOf, many, moment, rate } from '../format.js';
import { Act, Empty, Failure, Waiting, href } from '../parts.js';
import { html, useState } from '../preact.js';
import { River } from '../river.js';
import { reload } from './configuration.js';
import { LastLines, Services, useLastLines } from './flow-lines.js';
import { riverOf, useDetails, useRates } from './flow-model.js';
import { LaneActions } from './lanes.js';

const problemsShown = 8;
const hour = 3_600_000; // milliseconds: the first sentence speaks of less only on a node that is new

const parts = [
  ['delivered', 'Delivered', row => row.delivered.lines],
  ['owed', 'Waiting', row => row.waiting.lines],
  ['owed', 'With the broker', row => row.handedOver.lines],
  ['dropped', 'Dropped by your rules', row => row.dropped.reduce((all, one) => all + one.lines, 0)],
  ['discarded', 'Discarded by an operator', row => row.discarded.lines],
  ['dead', 'Rejected', row => row.deadLetters.lines],
  ['difference', 'Unaccounted for', row => Math.abs(row.difference)],
];

/**
 * What became of the lines that the first sentence speaks of, from the same count. A press shows the whole day.
 * @typedef {{ since: string, until: string, total: Record<string, any> }} CountedLines
 * @param {{ recent: CountedLines | null | undefined, day: CountedLines }} props
 */
function Balance({ recent, day }) {
  const [wantsDay, setWantsDay] = useState(false);
  const hasRecent = recent?.total.read.lines > 0;
  const isDay = wantsDay || !hasRecent;
  const { total } = isDay ? day : recent;
  const shown = parts.map(([kind, text, of]) => ({ kind, text, lines: of(total) })).filter(part => part.lines > 0);
  return html`
    <section aria-labelledby="balance">
      <h2 id="balance">Every line ${isDay ? 'of the last 24 hours' : `since ${hourOf(recent.since)}`}</h2>
      <div class="balance" aria-hidden="true">${shown.map(part => html`
        <i key=${part.text} class=${part.kind} style=${{ flexGrow: part.lines }}></i>`)}</div>
      <dl class="legend">
        <div><dt>Read</dt><dd>${count(total.read.lines)}</dd></div>
        ${total.copies.lines > 0 && html`
          <div><dt>Copies for other destinations</dt><dd>+ ${count(total.copies.lines)}</dd></div>`}
        ${shown.map(part => html`
          <div key=${part.text} class=${part.kind}><dt>${part.text}</dt><dd>${count(part.lines)}</dd></div>`)}
      </dl>
      ${hasRecent && new Date(recent.until) - new Date(recent.since) >= hour && html`
        <p class="tools"><button type="button" aria-pressed=${wantsDay} onClick=${() => setWantsDay(!wantsDay)}>
          Last 24 hours</button></p>`}
    </section>`;
}

const capital = text => text.replace(/^[a-z](?=[a-z]* )/, letter => letter.toUpperCase());

/** A text with commands between backticks, as a sentence begins. */
const Prose = ({ text }) => capital(text).split('`').map((part, index) => (
  index % 2 === 1 ? html`<code>${part}</code>` : part));

/** Where the evidence is. */
const evidenceOf = ({ link, node }) =>
  `#/${link}${link.startsWith('components/') && node ? `?node=${encodeURIComponent(node)}` : ''}`;

const whereAndWhen = ({ node, moreNodes, since }) => [
  moreNodes > 0 ? `${node} and ${moreNodes} more` : node, since && `since ${moment(since)}, ${ago(since)}`,
].filter(Boolean).join(' · ');

/** What can be done at once. */
function Remedies({ problem, own, lanes, refresh }) {
  const lane = problem.subject.startsWith('lane ') && lanes.find(({ id }) => problem.link === `lanes/${id}`);
  const isOwnFile = problem.link === 'configuration' && problem.node === own;
  return (lane || isOwnFile) && html`
    <div class="actions start">
      ${lane && html`<${LaneActions} lane=${lane} refresh=${refresh} />`}
      ${isOwnFile && html`<${Act} run=${() => reload().finally(refresh)}>Reload<//>`}
    </div>`;
}

const Problem = ({ problem, ...others }) => html`
  <li class=${problem.level}>
    <a href=${evidenceOf(problem)}>${capital(problem.subject)}</a>
    <p><${Prose} text=${problem.cause} /></p>
    ${problem.remedy && html`<p class="remedy"><${Prose} text=${problem.remedy} /></p>`}
    <small>${whereAndWhen(problem)}</small>
    <${Remedies} problem=${problem} ...${others} />
  </li>`;

/** The worst ones; the others at a press, so that the rest of the screen stays near. */
function Problems({ overview, lanes, refresh }) {
  const [isOpen, setOpen] = useState(false);
  const { problems } = overview;
  if (problems.length === 0) return null;
  const shown = isOpen ? problems : problems.slice(0, problemsShown);
  return html`
    <section aria-labelledby="problems">
      <h2 id="problems">Problems</h2>
      <ol class="problems">${shown.map(problem => html`
        <${Problem} key=${problem.node + problem.subject} problem=${problem} own=${overview.node} lanes=${lanes}
          refresh=${refresh} />`)}</ol>
      ${shown.length < problems.length && html`
        <p class="tools"><button type="button" onClick=${() => setOpen(true)}>
          Show ${many(problems.length - shown.length, 'more problem')}</button></p>`}
    </section>`;
}

const Figure = ({ name, value, note }) => html`<div><dt>${name}</dt><dd>${value}<small>${note}</small></dd></div>`;

function Figures({ rates, waiting }) {
  return html`
    <dl class="figures">
      <${Figure} name="Read" value=${count(rates.readLines)} note=${`lines/s · ${rate(rates.readBytes)}`} />
      <${Figure} name="Delivered" value=${count(rates.deliveredLines)}
        note=${`lines/s · ${rate(rates.deliveredBytes)}`} />
      <${Figure} name="Waiting" value=${waiting.lines === null ? bytes(waiting.bytes) : count(waiting.lines)}
        note=${[
          waiting.lines !== null && 'lines', waiting.lines > 0 && bytes(waiting.bytes),
          waiting.oldestSeconds > 0 && `oldest ${duration(waiting.oldestSeconds)}`,
        ].filter(Boolean).join(' · ')} />
    </dl>`;
}

export function Flow() {
  const { data: overview, failure, refresh } = useAnswer('/api/v1/overview', 3);
  const { data: ledger } = useAnswer('/api/v1/ledger?since=24h&by=source', 5);
  const { data: cluster, refresh: refreshCluster } = useAnswer('/api/v1/cluster', 5);
  const details = useDetails(cluster);
  const rates = useRates(ledger);
  const seen = useLastLines();
  if (!overview && !cluster) return html`<${Waiting} failure=${failure} />`;
  return html`
    <header class=${`judgement ${overview?.level}`}>
      <h1 tabindex="-1">${overview?.sentence ?? 'Querying all nodes …'}</h1>
    </header>
    <${Failure} failure=${failure} />
    ${overview && html`<${Figures} ...${overview} />`}
    ${overview && html`<${Problems} overview=${overview} lanes=${cluster?.lanes ?? []} refresh=${() => {
      refresh();
      refreshCluster();
    }} />`}
    ${details && html`
      <section aria-labelledby="river"><h2 id="river">Data flow</h2>
        <${River} ...${riverOf(cluster, details, rates)} />
      </section>`}
    ${ledger && (ledger.total.read.lines > 0 ? html`<${Balance} recent=${overview?.lines} day=${ledger} />` : html`
      <${Empty} title="No line has been read yet">
        ${' '}<a href=${href('components')}>Components</a> shows which files each source has found. A line that is
        written to one of them shows up here at once.<//>`)}
    <${Services} last=${seen.byName} tallies=${seen.tallies} recent=${overview?.lines} />
    ${(seen.lines.length > 0 || ledger?.total.read.lines > 0) && html`<${LastLines} lines=${seen.lines} />`}`;
}
