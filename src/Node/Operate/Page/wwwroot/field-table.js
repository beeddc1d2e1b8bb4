// The fields of an opened line, with their actions.
import { showControls } from './ansi.js';
import { get } from './api.js';
import { fieldsOf, nameInFilter } from './fields.js';
import { escape, excludeLabel, hasLabel, isLogQl, termOf, toggleLabel } from './filter.js';
import { many, nanoseconds } from './format.js';
import { marked } from './message.js';
import { Act, href, say } from './parts.js';
import { html } from './preact.js';
import { parametersOf } from './screens/logs-model.js';

/** @typedef {import('./screens/logs-model.js').Line} Line */

const fieldsMax = 200;
const scannedAround = 3_600_000; // milliseconds before and after the line, for a search that cannot use the index

const requestName = /(^|[._-])(req(uest)?|trace|correlation)[._-]?id$/i;
const noRequest = /^([0-]*|null|none|undefined)$/i;
const distinctive = /^\w[\w.:-]{6,}\w$/; // a shorter id, such as 42, also occurs by chance

const icons = {
  copy: 'M5.5 5.5h8v8h-8zM2.5 10.5v-8h8', filter: 'M8 3v10M3 8h10', exclude: 'M3 8h10',
  column: 'M2.5 2.5h11v11h-11zM6.2 2.5v11M9.8 2.5v11',
};

/**
 * The Clipboard API needs HTTPS, which a node often lacks.
 * @param {string} text
 */
export function copyText(text) {
  /** @param {ClipboardEvent} event */
  const fill = event => {
    event.clipboardData.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', fill);
  const isDone = document.execCommand('copy');
  document.removeEventListener('copy', fill);
  say(isDone ? 'Copied.' : 'The browser does not allow copying. Select the text and press Ctrl+C.', !isDone);
}

/**
 * Finds the simplest search for all lines of a request. A word finds the id under any name, and in plain text. Only a
 * field term finds it in structured metadata, and only LogQL can combine the two.
 * @param {Line} line
 * @param {string} name
 * @param {string} id
 * @param {string} tenant
 * @returns {Promise<Record<string, string>>}
 */
async function findRequestSearch(line, name, id, tenant) {
  const term = termOf(name, id);
  /** @param {string} filter */
  const exists = async filter =>
    (await get(`/api/v1/logs?${parametersOf({ filter, tenant, limit: 1 })}`)).lines.length > 0;
  if (!distinctive.test(id)) return { filter: term };
  if (!await exists(`${term} -${id}`)) return { filter: id, whole: 'on' };
  if (!await exists(`${id} -${term}`)) return { filter: term };
  const [since, until] = [-scannedAround, scannedAround]
    .map(offset => new Date(nanoseconds(line.timestamp).getTime() + offset).toISOString());
  const label = name.replace(/\W/g, '_');
  return { filter: `{} | regexp \`\\b(?P<found>${escape(id)})\\b\` | found!="" or ${label}="${id}"`, since, until };
}

/** @param {{ icon: keyof icons, label: string, isOn?: boolean, press: (() => void) | false }} props */
const Action = ({ icon, label, isOn, press }) => html`
  <button type="button" aria-label=${label} title=${label} aria-pressed=${isOn} disabled=${!press} onClick=${press}>
    <svg viewBox="0 0 16 16" aria-hidden="true"><path d=${icons[icon]} /></svg></button>`;

/**
 * @param {{ line: Line, filter: string, setFilter: (filter: string) => void, tenant?: string, marks?: RegExp | null,
 *   columns?: import('./screens/logs-columns.js').Columns, lines: Line[] }} props `lines` are those of the list
 */
export function FieldTable({ line, lines, filter, setFilter, tenant = '', marks = null, columns }) {
  const fields = [...fieldsOf(line)].map(([name, field]) =>
    ({ ...field, name, isRequest: field.isFilterable && requestName.test(name) && !noRequest.test(field.value) }))
    .sort((one, other) => Number(other.isRequest) - Number(one.isRequest));
  /** @type {(name: string, id: string) => Promise<void>} */
  const showRequest = async (name, id) => {
    const from = location.hash;
    const search = await findRequestSearch(line, name, id, tenant);
    if (location.hash === from)
      location.hash = `${href('logs')}?${parametersOf({ ...search, tenant, columns: columns?.names.join() })}`;
  };
  /** @param {string} parser */
  const withParser = parser =>
    (parser && isLogQl(filter) && !new RegExp(`\\|\\s*${parser}\\s*(\\||$)`).test(filter) ? `${filter} | ${parser}`
      : filter);
  /** @type {(change: typeof toggleLabel, field: Parameters<typeof nameInFilter>[0]) => () => void} */
  const narrow = (change, field) => () =>
    setFilter(change(withParser(field.parser), nameInFilter(field, filter, [line, ...lines]), field.value));
  return fields.length > 0 && html`
    <dl class="fields">${fields.slice(0, fieldsMax).map(({ name, value, parser, isFilterable, isRequest }) => html`
      <div key=${name} class=${value.length > 60 ? 'long' : ''}>
        <dt>${showControls(name)}</dt>
        <dd class="text" title=${isRequest ? 'Show all lines of this request' : undefined}>${isRequest ? html`
          <${Act} kind="link" busy="Searching …" onlyReads run=${() => showRequest(name, value)}>
            ${showControls(value)}<//>`
          : marked(value, marks)}</dd>
        <dd class="field-actions">
          <${Action} icon="filter" label=${`Only lines with this ${name}`}
            isOn=${hasLabel(filter, name, value) || hasLabel(filter, `.${name}`, value)}
            press=${isFilterable && narrow(toggleLabel, { name, value, parser })} />
          <${Action} icon="exclude" label=${`Exclude lines with this ${name}`}
            press=${isFilterable && narrow(excludeLabel, { name, value, parser })} />
          ${columns && html`
            <${Action} icon="column" label=${`Show ${name} as a column`} isOn=${columns.names.includes(name)}
              press=${!name.includes(',') && (() => columns.toggle(name))} />`}
          <${Action} icon="copy" label=${`Copy ${name}`} press=${() => copyText(value)} />
        </dd>
      </div>`)}</dl>
    ${fields.length > fieldsMax && html`<p class="why">and ${many(fields.length - fieldsMax, 'more field')}</p>`}`;
}
