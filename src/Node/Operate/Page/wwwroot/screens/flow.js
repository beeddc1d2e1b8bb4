// The first screen: is all well, what is wrong, and what flows where.
import { useAnswer } from '../api.js';
import { BuiltInHint } from '../built-in.js';
import { ago, bytes, count, duration, many, moment, rate } from '../format.js';
import { isFleet } from '../navigation.js';
import { Act, Empty, Failure, Prose, Remedy, Waiting, capital, href } from '../parts.js';
import { html, useState } from '../preact.js';
import { River } from '../river.js';
import { hasClusterToken } from '../session.js';
import { reload } from './configuration.js';
import { Balance, balancesOf } from './flow-balance.js';
import { LastLines, useLastLines } from './flow-lines.js';
import { riverOf, useDetails } from './flow-model.js';
import { formatRate, useRates } from './flow-signals.js';
import { Store } from './flow-store.js';
import { Symptoms } from './flow-symptoms.js';
import { judge, useSymptoms } from './flow-verdict.js';
import { LaneActions } from './lanes.js';
import { ServicesSection, listEvery, servicesPath } from './services-table.js';

const problemsShown = 8;

/** Where the evidence is. */
const evidenceOf = ({ link, node }) =>
  `#/${link}${link.startsWith('components/') && node ? `?node=${encodeURIComponent(node)}` : ''}`;

const whereAndWhen = ({ node, moreNodes, since }) => [
  moreNodes > 0 ? `${node} and ${moreNodes} more` : node, since && `since ${moment(since)}, ${ago(since)}`,
].filter(Boolean).join(' · ');

/** What can be done at once. */
function Remedies({ problem, own, lanes, refresh }) {
  const lane = problem.code !== 'endpoint.queries_rejected' && lanes.find(({ id }) => problem.link === `lanes/${id}`);
  const isOwnFile = problem.link === 'configuration' && problem.node === own && !hasClusterToken();
  return (lane || isOwnFile) && html`
    <div class="actions start">
      ${lane && html`<${LaneActions} lane=${lane} lanes=${lanes} refresh=${refresh} />`}
      ${isOwnFile && html`<${Act} run=${() => reload().finally(refresh)}>Reload<//>`}
    </div>`;
}

const Problem = ({ problem, isNote, ...others }) => html`
  <li class=${isNote ? 'note' : problem.level}>
    <a href=${evidenceOf(problem)}>${capital(problem.title ?? problem.subject)}</a>
    <p><${Prose} text=${problem.cause} /></p>
    ${problem.remedy && html`
      <p class="remedy"><${Remedy} steps=${problem.remedySteps} text=${problem.remedy} /></p>`}
    <small>${problem.code && html`<code class="code">${problem.code}</code>`}${whereAndWhen(problem)}</small>
    ${!isNote && html`<${Remedies} problem=${problem} ...${others} />`}
  </li>`;

const keyOf = ({ node, subject, code }) => `${node} ${subject} ${code}`;

/** The worst ones; the others at a press, so that the rest of the screen stays near. */
function Problems({ overview, lanes, refresh }) {
  const [isOpen, setOpen] = useState(false);
  const { problems } = overview;
  if (problems.length === 0) return null;
  const shown = isOpen ? problems : problems.slice(0, problemsShown);
  return html`
    <section class="weir-problems" aria-labelledby="problems">
      <h2 id="problems">Problems</h2>
      <ol class="problems">${shown.map(problem => html`
        <${Problem} key=${keyOf(problem)} problem=${problem} own=${overview.node} lanes=${lanes}
          refresh=${refresh} />`)}</ol>
      ${shown.length < problems.length && html`
        <p class="tools"><button type="button" onClick=${() => setOpen(true)}>
          Show ${many(problems.length - shown.length, 'more problem')}</button></p>`}
      <${BuiltInHint} />
    </section>`;
}

/** Notes raise no alarm, so they start folded, except for the one that names who fills a backlog. */
const Notes = ({ notes }) => notes?.length > 0 && html`
  <section class="notes" aria-label="Notes"><details open=${notes.some(({ code }) => code === 'lane.storm')}>
    <summary>${many(notes.length, 'note')}</summary>
    <ol class="problems">${notes.map(note => html`<${Problem} key=${keyOf(note)} problem=${note} isNote />`)}</ol>
    <${BuiltInHint} />
  </details></section>`;

/** One row for each signal. Sizes cover all signals, so they stand beside the name. */
const Figure = ({ name, notes, rows }) => html`
  <div data-name=${name}><dt>${[name, ...notes].filter(Boolean).join(' · ')}</dt>
    ${rows.map(([value, unit]) => html`<dd key=${unit}>${value}<small>${unit}</small></dd>`)}</div>`;

function Figures({ rates, waiting, signals }) {
  const ratesOf = field => signals.map(one => [formatRate(one[field]), `${one.signal}/s`]);
  return html`
    <dl class="figures">
      <${Figure} name="Read" notes=${[rate(rates.readBytes)]} rows=${ratesOf('read')} />
      <${Figure} name="Delivered" notes=${[rate(rates.deliveredBytes)]} rows=${ratesOf('delivered')} />
      <${Figure} name="Waiting" notes=${[
        waiting.lines > 0 && bytes(waiting.bytes),
        waiting.oldestSeconds > 0 && `oldest ${duration(waiting.oldestSeconds)}`,
      ]} rows=${waiting.lines === null ? [[bytes(waiting.bytes), '']]
        : signals.map(one => [count(one.waiting), one.signal])} />
    </dl>`;
}

export function Flow() {
  const { data: overview, failure, refresh } = useAnswer('/api/v1/overview', 3);
  const { data: ledger } = useAnswer('/api/v1/ledger?since=24h&by=source', 5);
  const { data: cluster, refresh: refreshCluster } = useAnswer('/api/v1/cluster', 5);
  const details = useDetails(cluster);
  const rates = useRates(ledger);
  const lastLines = useLastLines();
  const services = useAnswer(servicesPath, listEvery);
  const symptoms = useSymptoms(overview?.problems ?? [], services);
  if (!overview && !cluster) return html`<${Waiting} failure=${failure} />`;
  const { level, sentence, detail, checked } = judge({ data: overview, failure }, symptoms);
  const why = [checked, symptoms.excused].filter(Boolean).join(' ');
  // The symptoms need a parent of their own: Preact reorders the siblings of a fragment that loses its last child.
  return html`
    <header class=${`judgement ${level}`}>
      <h1 tabindex="-1" aria-busy=${level === 'unknown' || undefined}>${sentence}</h1>
      ${detail && html`<p>${detail}</p>`}
      ${why && html`<p class="why">${why}</p>`}
    </header>
    <${Failure} failure=${failure ?? (symptoms.doubts.length > 0 && { message: symptoms.doubts.join('\n') })} />
    ${overview && html`<${Problems} overview=${overview} lanes=${cluster?.lanes ?? []} refresh=${() => {
      refresh();
      refreshCluster();
    }} />`}
    <div class="findings"><${Symptoms} ...${symptoms} services=${services.data?.services} /></div>
    <${Store} namesNode=${Boolean(cluster) && isFleet(cluster)} />
    <${Notes} notes=${overview?.notes} />
    <${ServicesSection} ...${services} />
    <section aria-labelledby="river"><h2 id="river">Data flow</h2>
      ${overview && html`<${Figures} ...${overview} />`}
      ${details && html`<${River} ...${riverOf(cluster, details, rates)} />`}
    </section>
    ${ledger && (balancesOf(ledger).length > 0 ? html`
      <${Balance} recent=${overview?.lines} day=${ledger} details=${details} />` : html`
      <${Empty} title="No line has been read yet">
        ${' '}<a href=${href('components')}>Components</a> shows which files each source has found. A line that is
        written to one of them shows up here at once.<//>`)}
    ${(lastLines.length > 0 || ledger?.total.read.lines > 0) && html`<${LastLines} lines=${lastLines} />`}`;
}
