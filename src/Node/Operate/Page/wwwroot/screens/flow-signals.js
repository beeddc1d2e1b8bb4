// How many lines, samples and spans each source reads, and which components they pass.
import { count } from '../format.js';
import { useRef } from '../preact.js';

/**
 * @typedef {{ id: string, name: string, references: string[], exports?: Record<string, unknown> | null,
 *   arguments?: Record<string, any> | null }} Component
 * @typedef {{ from: string, to: string, signal: string }} Edge
 * @typedef {{ components: Component[], edges: Edge[] }} Graph
 * @typedef {{ value: number, isMeasured: boolean }} Rate per second; an unmeasured one is only fit for drawing
 * @typedef {Rate & { id: string, signal: string }} Origin
 */

const rateWindow = 60_000; // milliseconds: the default scrape interval
const suffixes = { lines: 'logs', samples: 'metrics', spans: 'traces' };

export const signals = Object.keys(suffixes);

/** @param {{ name: string }} component */
export const isEnd = ({ name }) => /write$|echo$|^otelcol\.exporter\.(?!loki|prometheus)/.test(name);

/** @param {Component} component */
export const isSource = ({ exports }) => (exports?.receiver ?? exports?.input) === undefined;

/**
 * An OTLP exporter has one destination for each signal.
 * @type {(component: Component, signal: string) => string}
 */
export const destinationOf = ({ id, name }, signal) => (name.startsWith('otelcol.') ? `${id}.${suffixes[signal]}` : id);

/** @param {string} destination */
export const componentOf = destination => destination.replace(/(otelcol(\.\w+){3})\.(logs|metrics|traces)$/, '$1');

/** @param {number} value a low rate keeps one decimal, so that it does not read as zero */
export const formatRate = value => (value >= 0.05 && value < 0.95 ? value.toFixed(1) : count(value));

/** @param {Origin[]} origins */
export const describeRates = origins => signals.flatMap(signal => {
  const sum = origins.reduce((all, one) => all + (one.signal === signal && one.isMeasured ? one.value : 0), 0);
  return sum >= 0.05 ? `${formatRate(sum)} ${signal}/s` : [];
}).join('\n');

/**
 * Rates from the growth of the ledger. In the first minute, a source that has not grown gets its long-term mean.
 * @param {Record<string, any> | null} ledger
 * @returns {Map<string, Rate>} by node, source and signal
 */
export function useRates(ledger) {
  const { current } = useRef({ ledger: null, history: [], rates: new Map() });
  if (!ledger || ledger === current.ledger) return current.rates;
  const counts = new Map(ledger.reads.map(read => [`${read.node} ${read.key} ${read.signal}`, read.count]));
  const at = Date.parse(ledger.until);
  // The counts fall when an hour leaves the range.
  const history = [...ledger.since === current.ledger?.since ? current.history : [], { at, counts }];
  while (at - history[1]?.at >= rateWindow) history.shift();
  const elapsed = at - history[0].at;
  const rates = new Map([...counts].map(([id, total]) => {
    const grown = total - history[0].counts.get(id);
    const isMeasured = (grown > 0 && elapsed > 0) || (grown === 0 && elapsed >= rateWindow);
    return [id, { isMeasured, value: 1000 * (isMeasured ? grown / elapsed : total / (at - Date.parse(ledger.since))) }];
  }));
  return Object.assign(current, { ledger, history, rates }).rates;
}

/** @type {(components: Component[]) => Edge[]} from their references, where no node reports the edges */
export function inferEdges(components) {
  const byId = new Map(components.map(component => [component.id, component]));
  return components.flatMap(({ id, references }) => references
    .filter(to => byId.get(to)?.exports?.receiver !== undefined)
    .map(to => ({ from: id, to, signal: byId.get(to).name.includes('prometheus') ? 'samples' : 'lines' })));
}

/**
 * The edges that lead to a destination.
 * @param {Graph} graph
 * @returns {Map<string, Edge[]>} by the id of the sender
 */
export function outputsOf({ components, edges }) {
  const byId = new Map(components.map(component => [component.id, component]));
  const outputs = new Map();
  /** @type {(id: string) => Edge[]} */
  const visit = id => {
    if (!outputs.has(id))
      outputs.set(id, edges.filter(({ from, to }) => from === id && (isEnd(byId.get(to)) || visit(to).length > 0)));
    return outputs.get(id);
  };
  components.forEach(({ id }) => visit(id));
  return outputs;
}

/**
 * Where each signal starts: at a source, or at a connector that derives it from another signal.
 * @param {Component[]} components
 * @param {Map<string, Edge[]>} outputs
 * @param {(key: string) => Rate | undefined} rateOf by source and signal
 * @returns {Origin[]}
 */
export const originsOf = (components, outputs, rateOf) => components
  .filter(component => isSource(component) || component.name.startsWith('otelcol.connector.')).flatMap(({ id }) => {
    const configured = signals.filter(signal => outputs.get(id).some(edge => edge.signal === signal));
    const used = configured.filter(signal => rateOf(`${id} ${signal}`));
    return (used.length > 0 ? used : configured)
      .map(signal => ({ id, signal, value: 0, isMeasured: false, ...rateOf(`${id} ${signal}`) }));
  });

/**
 * Follows a signal downstream. Each edge gets the rate of the origin, because pipelines are not measured.
 * @type {(origin: Origin, outputs: Map<string, Edge[]>) => (Edge & { value: number })[]}
 */
export const followSignal = (origin, outputs) => outputs.get(origin.id).filter(edge => edge.signal === origin.signal)
  .flatMap(edge => [{ ...edge, value: origin.value }, ...followSignal({ ...origin, id: edge.to }, outputs)]);
