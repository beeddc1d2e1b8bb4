// How many values labels have, counted on live lines, and what it would bring to guard one.
import { useAnswer } from '../api.js';
import { BuiltInHint } from '../built-in.js';
import { count, duration, many, share } from '../format.js';
import { useTail } from '../lines.js';
import { Bar, Empty, Failure, State, Table, Title, href, say } from '../parts.js';
import { html, useRef, useState } from '../preact.js';
import { SeriesSection } from './series.js';

const linesMax = 5000; // enough to see which label it is, and quickly counted
const linesPerSecond = 1000;
const suspicious = 100; // values: the guard's own default
const topValues = 5;

/** Counts labels and streams over some lines. */
class Sample {
  lines = 0;
  began = Date.now();
  labels = new Map(); // name → value → lines
  streams = new Map(); // text → labels
  homes = new Map(); // text → the destination for which it is counted

  add(line) {
    const stream = JSON.stringify(line.labels);
    const home = this.homes.get(stream) ?? line.destination;
    if (home !== line.destination) return; // a copy
    this.homes.set(stream, home);
    this.lines++;
    for (const [name, value] of Object.entries(line.labels)) {
      const values = this.labels.get(name) ?? this.labels.set(name, new Map()).get(name);
      values.set(value, (values.get(value) ?? 0) + 1);
    }
    this.streams.set(stream, line.labels);
  }

  /** That with most streams. */
  get destination() {
    const streams = new Map();
    for (const home of this.homes.values()) streams.set(home, (streams.get(home) ?? 0) + 1);
    return [...streams].sort((a, b) => b[1] - a[1])[0]?.[0];
  }

  streamsWithout(name) {
    return new Set([...this.streams.values()].map(({ [name]: _, ...others }) => JSON.stringify(others))).size;
  }

  get rows() {
    return [...this.labels].map(([name, values]) => ({ name, values, without: this.streamsWithout(name) }))
      .sort((a, b) => b.values.size - a.values.size);
  }
}

const guardOf = destination => `loki.write "${destination.split('.').at(-1)}" {
  cardinality_guard {
    max_values_per_label = ${suspicious}
    action               = "demote"
  }
  // the endpoints stay as they are
}`;

/** Copies what an element shows. Over plain HTTP a browser gives a page no other way to the clipboard than this. */
export function copy(element) {
  getSelection().selectAllChildren(element);
  const isDone = document.execCommand('copy');
  say(isDone ? 'Copied.' : 'The browser does not let the page copy. The text is selected: press Ctrl+C.', !isDone);
}

function Guard({ destination }) {
  const block = useRef();
  return html`
    <section aria-labelledby="guard">
      <h2 id="guard">Limit cardinality</h2>
      <p class="why">With this block, a label with more than ${suspicious} values becomes structured metadata.
        ${' '}You can still filter on it, and it creates no new streams.</p>
      <pre class="block" ref=${block}>${guardOf(destination)}</pre>
      <button type="button" onClick=${() => copy(block.current)}>Copy the block</button>
      <${BuiltInHint} />
    </section>`;
}

function Guarded() {
  const { data } = useAnswer('/api/v1/cardinality', 10);
  if (!data?.labels.length) return null;
  const columns = [
    ['Label', row => html`<b>${row.label}</b>
      <small>${row.destination}${row.tenant && ` · tenant ${row.tenant}`}</small>`, 'wide'],
    ['State', row => (row.is_over_budget ? html`<${State} mood="late">Over the limit<//>`
      : html`<${State} mood="well">Within the limit<//>`)],
    ['Values', row => html`${count(row.values)} of ${count(row.values_max)}`, 'number'],
  ];
  return html`
    <section aria-labelledby="guarded"><h2 id="guarded">Guarded labels of this node</h2>
      <${Table} label="Guarded labels" columns=${columns} rows=${data.labels}
        keyOf=${row => row.destination + row.tenant + row.label} />
    </section>`;
}

/** @param {{ token?: { role: string, tenants: string[] } | null }} props */
export function LabelCounts({ token }) {
  const sample = useRef(new Sample());
  const [, setSeen] = useState(0);
  const { lines, streams, rows, began, destination } = sample.current;
  const isDone = lines >= linesMax;
  const { failure } = useTail('{}', linesPerSecond, !isDone, fresh => {
    for (const line of fresh) sample.current.add(line);
    setSeen(sample.current.lines);
  });
  const columns = [
    ['Label', row => html`<b>${row.name}</b>`, 'wide'],
    ['Values', ({ values }) => html`
      <${State} mood=${values.size > suspicious ? 'wrong' : 'well'}>${count(values.size)}<//>`, 'number'],
    ['Most frequent', ({ values }) => html`
      <span class="tops">${[...values].sort((a, b) => b[1] - a[1]).slice(0, topValues).map(([value, seen]) => html`
        <span key=${value}><${Bar} part=${seen / lines} />${value} <small>${share(seen / lines)}</small></span>`)}
      </span>`, 'wide'],
    ['Streams without it', ({ without }) => html`${count(without)}
      <small>${without < streams.size ? `instead of ${count(streams.size)}` : 'no change'}</small>`, 'number'],
  ];
  return html`
    <${Title} note="Each combination of label values is a stream. Few streams make queries fast and storage cheap.">
      Labels<//>
    <${Failure} failure=${failure} />
    ${lines === 0 ? html`
      <${Empty} title="Waiting for new lines">This screen counts only the lines that are read while it is open.
        ${' '}For the labels of earlier lines, see <a href=${href('logs')}>Logs</a>.<//>` : html`
      <p class="why">Sampled ${many(lines, 'line')} in the last ${duration((Date.now() - began) / 1000)}:
        ${' '}${many(streams.size, 'stream')}.${isDone && ' Sampling is complete. Reload to sample again.'}</p>
      <${Table} label="Labels" columns=${columns} rows=${rows} keyOf=${row => row.name} />
      <${Guard} destination=${destination} />`}
    ${token?.role !== 'reader' && html`<${Guarded} />`}
    <${SeriesSection} copy=${copy} hasRules=${!token?.tenants?.length} />`;
}
