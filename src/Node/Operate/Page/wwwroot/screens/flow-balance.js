// The outcome of every line, sample and span, and the rules behind the dropped ones.
import { count, hourOf } from '../format.js';
import { Table, href } from '../parts.js';
import { html, useState } from '../preact.js';
import { componentOf } from './flow-signals.js';

/**
 * @typedef {{ component: string, reason: string, count: number }} Drop
 * @typedef {{ signal: string, total: Record<string, any>, drops: Drop[] }} SignalBalance
 * @typedef {{ since: string, until: string, total: Record<string, any>, signals: SignalBalance[] }} Counted
 * @typedef {(import('./flow-signals.js').Graph & { id: string })[] | null} Details
 */

const hour = 3_600_000; // milliseconds

/** @type {(total: Record<string, any>, drop: { reason: string }) => boolean} */
const isLoss = (total, drop) => (total.lossReasons ?? total.loss_reasons).includes(drop.reason);

const defaults = ['', ';', '0s', '0B', false, null];

/** @type {Record<string, (values: Record<string, any>) => string | false>} */
const stageReasons = {
  'stage.drop': values => values.drop_counter_reason || 'drop_stage',
  'stage.sampling': values => values.drop_counter_reason || 'sampling_stage',
  'stage.match': values => values.action === 'drop' && (values.drop_counter_reason || 'match_stage'),
  'stage.limit': values => values.drop && 'ratelimit_drop_stage',
  'stage.json': values => values.drop_malformed && 'malformed_json',
  'stage.split_json': () => 'empty_json_array',
};

/** @param {{ lines: number }[]} reasons */
const sum = reasons => reasons.reduce((all, one) => all + one.lines, 0);

/** @type {[kind: string, text: string, of: (total: Record<string, any>) => number][]} */
const outcomes = [
  ['delivered', 'Delivered', total => total.delivered.lines],
  ['owed', 'Waiting', total => total.waiting.lines],
  ['owed', 'With the broker', total => total.handedOver.lines],
  ['dropped', 'Dropped by your rules', total => sum(total.dropped.filter(one => !isLoss(total, one)))],
  ['discarded', 'Discarded by an operator', total => total.discarded.lines],
  ['dead', 'Rejected', total => total.deadLetters.lines],
  ['dead', 'Lost', total => sum(total.missed) + sum(total.dropped.filter(one => isLoss(total, one)))],
  ['difference', 'Unaccounted for', total => Math.abs(total.difference)],
];

/**
 * What rules removed in the branches of a fork. Another branch may have delivered these lines.
 * @type {(total: { branches?: { destination: string, lines: number }[] }) => typeof outcomes}
 */
const branchesOf = ({ branches = [] }) => [...new Set(branches.map(one => one.destination))].map(destination => [
  'dropped', `Not sent to ${destination}`, () => sum(branches.filter(one => one.destination === destination)),
]);

/** @type {(counted: Counted | null | undefined) => SignalBalance[]} the signals that were read */
export const balancesOf = counted => (counted?.signals ?? []).filter(({ total }) => total.read.lines > 0);

/** @type {(name: string, values: Record<string, unknown>) => string} */
const describeBlock = (name, values) => `${name} { ${Object.entries(values)
  .filter(([key, value]) => !['blocks', 'drop_counter_reason'].includes(key) && defaults.every(one => one !== value))
  .map(([key, value]) => `${key} = ${JSON.stringify(value)}`).join(', ')} }`;

/**
 * The stages and relabel rules of a component that drop with this reason.
 * @type {(values: Record<string, any>, reason: string) => string[]}
 */
const findRules = ({ blocks = [], rule = [] }, reason) => [
  ...rule.filter(({ action }) => /^(keep|drop)/i.test(action)).map(({ action, source_labels: labels, regex }) =>
    describeBlock('rule', { action, source_labels: labels, regex })),
  ...blocks.flatMap(Object.entries).flatMap(([name, values]) => (stageReasons[name]?.(values) === reason
    ? describeBlock(name, values)
    : findRules({ blocks: values.blocks }, reason).map(inner => `${inner} in ${name} ${values.selector}`))),
];

/** @param {{ drop: Drop, details: Details }} props */
function Rules({ drop, details }) {
  const id = componentOf(drop.component);
  const instances = (details ?? []).flatMap(node =>
    node.components.filter(one => one.id === id).map(one => ({ node: node.id, values: one.arguments ?? {} })));
  const rules = new Set(instances.flatMap(({ values }) => findRules(values, drop.reason)));
  return instances.length === 0 ? id || '–' : html`
    <a href=${`${href('components', id)}?node=${instances[0].node}`}>${id}</a>
    ${[...rules].map(rule => html`<small key=${rule}><code>${rule}</code></small>`)}`;
}

/** @param {SignalBalance & { period: string, id: string, details: Details }} props */
function Outcomes({ signal, total, drops, period, id, details }) {
  const [isOpen, setOpen] = useState(false);
  const shown = [...outcomes, ...branchesOf(total)].map(([kind, text, of]) => ({ kind, text, amount: of(total) }))
    .filter(one => one.amount > 0);
  /** @type {[string, (drop: Drop) => unknown, string][]} */
  const columns = [
    ['Reason', drop => html`<b>${drop.reason}</b>`, 'wide'],
    ['Dropped by', drop => html`<${Rules} drop=${drop} details=${details} />`, 'wide'],
    ['Count', drop => count(drop.count), 'number'],
  ];
  return html`
    <div class="outcomes" data-signal=${signal}>
      <h2 id=${id}>Every ${signal.slice(0, -1)} ${period}</h2>
      <div class="balance" aria-hidden="true">${shown.map(({ kind, text, amount }) => html`
        <i key=${text} class=${kind} style=${{ flexGrow: amount }}></i>`)}</div>
      <dl class="legend">
        <div><dt>Read</dt><dd>${count(total.read.lines)}</dd></div>
        ${total.copies.lines > 0 && html`
          <div><dt>For further destinations</dt><dd>+ ${count(total.copies.lines)}</dd></div>`}
        ${shown.map(({ kind, text, amount }) => html`
          <div key=${text} class=${kind}><dt>${kind !== 'dropped' ? text : html`
            <button type="button" class="link" aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>
              ${text}</button>`}</dt><dd>${count(amount)}</dd></div>`)}
      </dl>
      ${isOpen && html`
        <${Table} label=${`Dropped ${signal}`} columns=${columns} keyOf=${drop => `${drop.component} ${drop.reason}`}
          rows=${drops.filter(drop => !isLoss(total, drop))} />`}
    </div>`;
}

/**
 * Shows the same counts as the headline, or those of the whole day.
 * @param {{ recent: Counted | null | undefined, day: Counted & { missing?: string[] }, details: Details }} props
 */
export function Balance({ recent, day, details }) {
  const [wantsDay, setWantsDay] = useState(false);
  const hasRecent = balancesOf(recent).length > 0;
  const missing = day.missing ?? [];
  const isDay = wantsDay || !hasRecent;
  return html`
    <section aria-labelledby="balance">
      ${balancesOf(isDay ? day : recent).map((balance, index) => html`
        <${Outcomes} key=${balance.signal} ...${balance} id=${`balance${index || ''}`} details=${details}
          period=${isDay ? 'of the last 24 hours' : `since ${hourOf(recent.since)}`} />`)}
      ${isDay && missing.length > 0 && html`
        <p class="why" title=${missing.join('\n')}>These counts are incomplete: ${missing[0]}${
          missing.length > 1 && `, and ${missing.length - 1} more`}.</p>`}
      ${hasRecent && Date.parse(recent.until) - Date.parse(recent.since) >= hour && html`
        <p class="tools"><button type="button" aria-pressed=${wantsDay} onClick=${() => setWantsDay(!wantsDay)}>
          Last 24 hours</button></p>`}
    </section>`;
}
