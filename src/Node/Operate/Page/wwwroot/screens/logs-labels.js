// The levels, labels and nodes of the lines that match, with their numbers. A press narrows the search to one.
import { showControls } from '../ansi.js';
import { fieldsOf, nameInFilter } from '../fields.js';
import { hasLabel, isLogQl, toggleLabel } from '../filter.js';
import { count, many } from '../format.js';
import { html, useMemo, useState } from '../preact.js';
import { usePrefixes } from '../scopes.js';
import { sampleMax, topValues } from './logs-fields.js';
import { levels } from './logs-histogram.js';

/** @typedef {{ text: string, lines: number, isOn: boolean, press: () => void, level?: string }} Choice */

const valuesShown = 6;
const groupsOpen = 3;

// They have groups of their own.
const told = new Set(['service_name', 'service', 'level', 'detected_level']);

/** @param {{ title: string, choices: Choice[], isOpen: boolean }} props */
function Group({ title, choices, isOpen }) {
  const [isWhole, setWhole] = useState(false);
  const shown = isWhole ? choices : choices.slice(0, valuesShown);
  return choices.length > 0 && html`
    <details open=${isOpen || choices.some(choice => choice.isOn)}>
      <summary>${title}</summary>
      ${shown.map(({ text, lines, isOn, press, level }) => html`
        <button type="button" key=${text} aria-pressed=${isOn} title=${text} onClick=${press}>
          ${level && html`<i class=${level}></i>`}<span class=${text.startsWith('/') ? 'path' : ''}>
            <bdi>${showControls(text)}</bdi></span><small>${count(lines)}</small></button>`)}
      ${shown.length < choices.length && html`
        <button type="button" class="soft" onClick=${() => setWhole(true)}>
          ${choices.length - shown.length} more</button>`}
    </details>`;
}

/**
 * @param {{ counts: import('./logs-model.js').Counts, wanted: import('./logs-model.js').Wanted,
 *   loaded: import('./logs-model.js').Line[], go: (change: Record<string, string>) => void }} props
 */
export function LabelGroups({ counts, wanted: { filter, node }, loaded, go }) {
  const fields = useMemo(() => topValues(loaded, !isLogQl(filter)), [loaded]);
  const { services } = counts;
  const prefixOf = usePrefixes(services);
  /**
   * @param {string} name
   * @param {string} text
   * @param {number} lines
   * @returns {Choice}
   */
  const choiceOf = (name, text, lines) => ({
    text, lines, isOn: hasLabel(filter, name, text), press: () => go({ filter: toggleLabel(filter, name, text) }),
  });
  /** @type {typeof choiceOf} */
  const choiceOfField = (name, value, lines) => ({
    text: value, lines, isOn: hasLabel(filter, name, value) || hasLabel(filter, `.${name}`, value),
    press: () => {
      const { parser } = fieldsOf(loaded.find(line => fieldsOf(line).has(name))).get(name);
      go({ filter: toggleLabel(filter, nameInFilter({ name, value, parser }, filter, loaded), value) });
    },
  });
  /** @param {string} name */
  const valuesOf = name =>
    counts.labels.filter(label => label.name === name).map(({ value, lines }) => choiceOf(name, value, lines));
  // Lines without a scope have the same text as the only scope of their service.
  const byService = new Map();
  for (const row of services) {
    const text = prefixOf(row) + row.service;
    byService.set(text, (byService.get(text) ?? 0) + row.lines);
  }
  const ofServices = isLogQl(filter) ? valuesOf('service_name')
    : [...byService].map(([text, lines]) => choiceOf('service', text, lines));
  const ofLevels = levels.filter(level => counts.levels[level]).map(level =>
    ({ ...choiceOf('level', level, counts.levels[level].reduce((all, one) => all + one)), level }));
  const ofNodes = counts.searched.nodes < 2 && !node ? [] : counts.nodes.map(({ id, name, lines }) =>
    ({ text: name, lines, isOn: id === node, press: () => go({ node: id === node ? '' : id }) }));
  // Those with one value narrow nothing.
  const others = [...new Set(counts.labels.map(({ name }) => name))].filter(name => !told.has(name))
    .map(name => ({ name, choices: valuesOf(name) }))
    .sort((one, other) => Number(other.choices.length > 1) - Number(one.choices.length > 1));
  return html`
    <section class="facets" aria-label="Labels">
      <${Group} title="Level" choices=${ofLevels} isOpen />
      <${Group} title="Service" choices=${ofServices} isOpen />
      <${Group} title="Node" choices=${ofNodes} isOpen />
      ${others.map(({ name, choices }, index) => html`
        <${Group} key=${name} title=${name} choices=${choices} isOpen=${index < groupsOpen && choices.length > 1} />`)}
      ${fields.length > 0 && html`
        <h2>Fields <small>in the newest ${many(Math.min(loaded.length, sampleMax), 'line')}</small></h2>`}
      ${fields.map(({ name, values }) => html`
        <${Group} key=${`field ${name}`} title=${name}
          choices=${values.map(([value, lines]) => choiceOfField(name, value, lines))} />`)}
    </section>`;
}
