// Fields that the list shows as columns. The URL holds their names.
import { showControls } from '../ansi.js';
import { fieldsOf } from '../fields.js';
import { say } from '../parts.js';
import { html } from '../preact.js';

/** @typedef {{ names: string[], toggle: (name: string) => void }} Columns */

const columnsMax = 6;
const valueLengthMax = 200;

/**
 * @param {URLSearchParams} query
 * @param {(change: Record<string, string>) => void} go
 * @returns {Columns}
 */
export function readColumns(query, go) {
  const names = [...new Set(query.get('columns')?.split(','))].filter(Boolean).slice(0, columnsMax);
  /** @param {string} name */
  const toggle = name => {
    const next = names.includes(name) ? names.filter(one => one !== name) : [...names, name];
    if (next.length > columnsMax) say(`The limit is ${columnsMax} columns. Remove one first.`, true);
    else go({ columns: next.join() });
  };
  return { names, toggle };
}

/** @param {{ line: import('./logs-model.js').Line, names: string[] }} props */
export const ColumnCells = ({ line, names }) => names.map(name => {
  const value = showControls(fieldsOf(line).get(name)?.value.slice(0, valueLengthMax) ?? '');
  return html`<span key=${name} class="column text" data-name=${showControls(name)} title=${value}>${value}</span>`;
});

/** @param {{ columns: Columns, time: string }} props `time` gives the first cell the width that it has in the list */
export const ColumnHeads = ({ columns: { names, toggle }, time }) => names.length > 0 && html`
  <div class="row column-heads">
    <time>${time}</time><span class="origin"></span><span class="level"></span>
    ${names.map(name => html`
      <button type="button" key=${name} class="column" aria-label=${`Remove the column ${name}`} title=${name}
        onClick=${() => toggle(name)}>× ${showControls(name)}</button>`)}
    <code></code>
  </div>`;
