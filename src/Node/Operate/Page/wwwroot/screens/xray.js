// What one real line is after each stage of a pipeline; stages can be tried before they are in force.
import { showControls } from '../ansi.js';
import { post, useAnswer } from '../api.js';
import { BuiltInHint } from '../built-in.js';
import { parseLogfmt } from '../fields.js';
import { examples, termOf } from '../filter.js';
import { exactly, nanoseconds } from '../format.js';
import { isFleet } from '../navigation.js';
import { Act, Empty, Failure, Labels, State, Title, Waiting, href } from '../parts.js';
import { html, useState } from '../preact.js';
import { endsOf, pipelineOf } from './flow-model.js';
import { inferEdges, isEnd, outputsOf } from './flow-signals.js';

const yaml = value => JSON.stringify(value); // a JSON text is YAML

/** A case for `weir test`: the line, and what these stages make of it. */
function testOf(component, components, { entry, steps }) {
  const last = steps.at(-1);
  const entries = last?.entries ?? [entry];
  // Each destination gets what is left.
  const ends = endsOf(component, components);
  const externalOf = end => components.find(({ id }) => id === end).arguments?.external_labels ?? {};
  const sent = labels => Object.fromEntries(Object.entries(labels).filter(([name]) => !name.startsWith('__')));
  const expected = ends.filter(end => end !== null).flatMap(end => entries.map(one => `
      - destination: ${end}
        line: ${yaml(one.line)}
        labels: ${yaml({ ...externalOf(end), ...sent(one.labels) })}
        timestamp: ${yaml(one.timestamp)}`));
  return `${ends.includes(null) ? '# Other pipelines follow this one: correct what they change.\n' : ''}tests:
  - name: ${yaml(`${component}: ${entry.line.slice(0, 40)}`)}
    component: ${component}
    labels: ${yaml(entry.labels)}
    lines:
      - line: ${yaml(entry.line)}
        timestamp: ${yaml(entry.timestamp)}
    expect: ${entries.length > 0 ? expected.join('') : `{dropped: ${last.reason ? yaml(last.reason) : 'true'}}`}
`;
}

function save(text) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([text], { type: 'application/yaml' }));
  link.download = 'pipeline.test.yaml';
  link.click();
  URL.revokeObjectURL(link.href);
  return 'Saved. Put it beside config.alloy as config.test.yaml, and run weir test there.';
}

/** The pairs of a map that another one does not have. */
const fresh = (now, before) =>
  Object.fromEntries(Object.entries(now).filter(([name, value]) => before[name] !== value));

/** @param unchanged what to show if the entry is the same as before */
function Change({ before, now, unchanged }) {
  const gone = Object.keys(before.labels).filter(name => !(name in now.labels));
  const parts = [
    ['Extracted', fresh(now.extracted, before.extracted)], ['Labels', fresh(now.labels, before.labels)],
    ['Metadata', fresh(now.metadata, before.metadata)],
  ].filter(([, pairs]) => Object.keys(pairs).length > 0);
  const hasTime = now.timestamp !== before.timestamp;
  const hasLine = now.line !== before.line;
  if (parts.length + gone.length === 0 && !hasTime && !hasLine) return unchanged;
  return html`
    <dl class="changes">
      ${parts.map(([name, pairs]) => html`<dt key=${name}>${name}</dt><dd><${Labels} labels=${pairs} /></dd>`)}
      ${gone.length > 0 && html`<dt>Removed labels</dt><dd>${gone.join(', ')}</dd>`}
      ${hasTime && html`<dt>Time</dt><dd>${exactly(nanoseconds(now.timestamp))}
        <small> was ${exactly(nanoseconds(before.timestamp))}</small></dd>`}
      ${hasLine && html`<dt>Line</dt><dd><pre>${showControls(now.line)}</pre></dd>`}
    </dl>`;
}

/**
 * Whether the stage may drop lines by their rate or by chance, which a single line cannot show.
 * @param {string | null} stages the text of all stages; null if they come from a module
 */
const dependsOnTraffic = ({ stage }, stages) => (stage === 'stage.match'
  ? stages === null || /stage\.(limit|sampling)\b/.test(stages) : ['stage.limit', 'stage.sampling'].includes(stage));

function Step({ step, before, stages }) {
  const isUncertain = dependsOnTraffic(step, stages);
  const unchanged = !isUncertain && html`<p class="waiting">Changes nothing.</p>`;
  const micro = step.nanoseconds / 1000;
  return html`
    <li>
      <h2>${step.stage}<small>${micro < 10 ? micro.toFixed(1) : Math.round(micro)} µs</small></h2>
      ${step.entries.length === 0 ? html`
        <p><${State} mood="paused">Drops the line${step.reason && `: ${step.reason}`}<//></p>`
        : step.entries.map((now, index) => html`
          <${Change} key=${index} before=${before} now=${now} unchanged=${unchanged} />`)}
      ${isUncertain && html`
        <p class="why">X-ray cannot tell whether a rate limit or sampling drops such lines here. The
          ${' '}<a href=${href('flow')}>Overview</a> counts the dropped lines.</p>`}
      ${step.entries.length > 0 && step.reason && html`
        <p><${State} mood="late">Stage failed: ${step.reason.replaceAll('_', ' ')}<//></p>`}
    </li>`;
}

/** The components between this pipeline and its destinations. X-ray does not run them. */
function Later({ component, components }) {
  const outputs = outputsOf({ components, edges: inferEdges(components) });
  const follow = id => outputs.get(id).filter(({ to }) => !isEnd(components.find(one => one.id === to)))
    .flatMap(({ to }) => [to, ...follow(to)]);
  return [...new Set(follow(component))].map(id => html`
    <li key=${id}>
      <h2><a href=${href('components', id)}>${id}</a></h2>
      <p class="why">The line goes on to this component. X-ray cannot tell whether it is changed or dropped there.</p>
    </li>`);
}

function Result({ component, components, result }) {
  const { entry, steps } = result;
  const befores = [entry, ...steps.map(step => step.entries[0] ?? entry)];
  return html`
    <section aria-labelledby="entry">
      <h2 id="entry">Original line</h2>
      <pre class="block">${showControls(entry.line)}</pre>
      <${Labels} labels=${entry.labels} />
      ${result.is_unjoined_trace && html`
        <p>This line is part of a stack trace, and is sent by itself. Add <code>stage.detect { }</code> to this
          pipeline to send each trace as one entry.</p>`}
    </section>
    <section aria-labelledby="steps">
      <h2 id="steps">Stage by stage</h2>
      <ol class="steps">${steps.map((step, index) => html`
        <${Step} key=${index} step=${step} before=${befores[index]} stages=${result.stages} />`)}
        ${steps.at(-1)?.entries.length !== 0 && html`<${Later} component=${component} components=${components} />`}
      </ol>
      ${result.routes.map(({ destination, endpoints }) => html`
        <p key=${destination} class="routed"><code>${destination}</code> sends it to ${endpoints.join(', ')}.</p>`)}
      <p class="tools"><${Act} run=${() => save(testOf(component, components, result))}>Save as a test<//></p>
    </section>`;
}

/** For who asks why a line has its labels, and no pipeline was on its way. */
const Direct = ({ filename }) => html`
  <${Empty} title="This line passes through no pipeline">
    ${filename} goes straight to its destination: the labels are those of
    ${' '}<a href=${href('components')}>the source's targets</a>.<//>`;

function Draft({ text, run }) {
  const [draft, setDraft] = useState(text);
  return html`
    <section aria-labelledby="stages">
      <h2 id="stages">Try other stages on this line</h2>
      <textarea class="text" rows=${Math.min(30, draft.split('\n').length + 1)} value=${draft} spellcheck="false"
        aria-labelledby="stages" onInput=${event => setDraft(event.target.value)}></textarea>
      <p class="tools"><${Act} run=${run(draft)}>Run again<//></p>
    </section>`;
}

/** @param run takes the entry */
function TypedLine({ run }) {
  const [line, setLine] = useState('');
  const [isOpen, setOpen] = useState(false);
  const [pairs, setPairs] = useState('');
  const trace = () => {
    const labels = parseLogfmt(pairs.trim().replace(/^\{|\}$/g, '').replace(/",\s*(?=\w+=)/g, '" '));
    if (!line) throw new Error('Enter a line first.');
    if (!labels) throw new Error('Enter the labels as name=value, with spaces between them.');
    return run({ line, labels, timestamp: `${Date.now()}000000` });
  };
  return html`
    <details class="typed-line" onToggle=${event => setOpen(event.target.open)}>
      <summary>Or enter a line</summary>
      ${isOpen && html`
        <textarea class="text" rows="2" value=${line} aria-label="Line to trace" spellcheck=${false}
          onInput=${event => setLine(event.target.value)}></textarea>
        <p class="tools">
          <input class="text grow" value=${pairs} aria-label="Labels of the line" placeholder="job=app env=prod"
            spellcheck=${false} onInput=${event => setPairs(event.target.value)} />
          <${Act} run=${trace}>Trace this line<//></p>`}
    </details>`;
}

const NoPipeline = ({ cluster }) => (
  cluster && isFleet(cluster) && cluster.members.find(({ id }) => id === cluster.node)?.roles.includes('writer') ? html`
    <${Empty} title="The pipelines run on the hosts">
      Open X-ray in the web UI of the host that reads the line.
      ${' '}<a href=${href('cluster')}>Cluster</a> lists the hosts.<//>` : html`
    <${Empty} title="This node has no pipeline">A <code>loki.process</code> block in the configuration makes one.<//>
    <${BuiltInHint} />`);

/** The address may say which line it is about (`destination`, `filename`) and which stages (`stages=disk`). */
export function XRay({ path: [wanted], query, cluster }) {
  const { data: components, failure } = useAnswer('/api/v1/components', 30);
  const [destination, filename] = [query.get('destination'), query.get('filename')];
  const [chosen, setChosen] = useState(wanted);
  const [selector, setSelector] = useState(filename ? termOf('filename', filename) : '');
  const [isOnDisk, setOnDisk] = useState(query.get('stages') === 'disk');
  const [result, setResult] = useState(null);
  const [text, setText] = useState(null); // of the stages, as they were taken from the configuration
  if (!components) return html`<${Waiting} failure=${failure} />`;
  const pipelines = components.filter(({ name }) => name === 'loki.process');
  const asked = destination && pipelineOf({ destination, filename }, components);
  const component = chosen ?? asked ?? pipelines[0]?.id;
  const ask = async request => (await post('/api/v1/xray', { component, ...request })).json();
  const take = async entry => {
    const answer = await ask({ entry, selector, on_disk: isOnDisk });
    setResult(answer);
    setText(answer.stages);
  };
  const retry = stages => async () => {
    setResult(await ask({ entry: result.entry, stages }));
    return 'Tested on this line only. The configuration is unchanged.';
  };
  return html`
    <${Title} note="Captures a line that enters a pipeline on this node, and shows how each stage changes it.">
      X-ray<//>
    <${Failure} failure=${failure} />
    ${pipelines.length === 0 ? html`<${NoPipeline} cluster=${cluster} />`
      : destination && !asked && !chosen ? html`<${Direct} filename=${filename ?? 'It'} />` : html`
        <div class="tools">
          <select aria-label="Pipeline" value=${component} onChange=${event => {
            setChosen(event.target.value);
            setResult(null);
          }}>${pipelines.map(({ id }) => html`<option key=${id} value=${id}>${id}</option>`)}</select>
          <select aria-label="Stages" value=${isOnDisk ? 'disk' : 'force'} onChange=${event => {
            setOnDisk(event.target.value === 'disk');
          }}>
            <option value="force">Running configuration</option>
            <option value="disk">Dry-run the file on disk</option>
          </select>
          <input class="text grow" value=${selector} aria-label="Which line" placeholder=${examples}
            spellcheck="false" onInput=${event => setSelector(event.target.value)} />
          <${Act} kind="primary" run=${take} busy="Waiting for a line …">Capture the next line<//>
        </div>
        <${TypedLine} run=${take} />
        ${result && html`<${Result} component=${component} components=${components} result=${result} />`}
        ${result && text !== null && html`<${Draft} key=${text} text=${text} run=${retry} />`}`}`;
}
