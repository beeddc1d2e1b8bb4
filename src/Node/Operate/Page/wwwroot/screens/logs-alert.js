// The alert rule for the current search. It is only printed; the configuration is not changed.
import { get } from '../api.js';
import { BuiltInHint } from '../built-in.js';
import { copyText } from '../field-table.js';
import { listValues, replaceLabels, termOf } from '../filter.js';
import { Act } from '../parts.js';
import { html, useLayoutEffect, useRef, useState } from '../preact.js';
import { parametersOf } from './logs-model.js';

/**
 * @typedef {import('./logs-model.js').Line} Line
 * @typedef {import('./logs-model.js').Wanted} Wanted
 */

const sampledLines = 1000;
const scopeLabel = /(^|_)(project|namespace|namespace_name)$/;

/** @type {(line: Line) => string | undefined} without one, the scope comes from the name of the container */
const findScopeLabel = ({ labels, scope }) =>
  Object.keys(labels).find(name => labels[name] === scope && scopeLabel.test(name));

/**
 * A rule knows a service only by its labels, and not by the names that the web UI shows, such as SCOPE/NAME.
 * @param {string} name
 * @param {Line[]} lines of that service
 * @returns {string | undefined} the terms for a rule; undefined if no line tells them
 */
function translateService(name, lines) {
  const line = lines.find(({ display_name: shown, service, scope }) =>
    [service, shown, `${scope}/${service}`, `${scope}/${shown}`].includes(name));
  if (!line) return undefined;
  if (name === line.service) return termOf('service', name);
  const label = findScopeLabel(line);
  const scope = label ? termOf(label, line.scope) : `container=*${line.scope}-${line.service}-*`;
  return [termOf('service', line.service), name.includes('/') && scope].filter(Boolean).join(' ');
}

/**
 * @param {Line[]} lines
 * @returns {string[]} the labels that give the service of each project an alert of its own
 */
function listGroupLabels(lines) {
  const scoped = lines.filter(line => line.scope);
  const labels = new Set(scoped.map(findScopeLabel).filter(Boolean));
  const unlabelled = new Set(scoped.filter(line => !findScopeLabel(line)).map(line => line.scope));
  return ['service', ...labels, ...unlabelled.size > 1 ? ['container'] : []];
}

/**
 * Different filters can have the same words, so the name ends with a hash.
 * @type {(filter: string, options: string) => string}
 */
function nameRule(filter, options) {
  const words = filter.replace(/[\w.]+[=<>]+/g, ' ').match(/\b[A-Za-z]{2,20}\b/g) ?? ['matching', 'lines'];
  const hash = [...`${filter} ${options}`].reduce((sum, letter) => (sum * 31 + letter.codePointAt(0)) % 1_679_609, 0);
  return `${words.slice(0, 4).map(word => word[0].toUpperCase() + word.slice(1)).join('')}_${hash.toString(36)}`;
}

/** @param {string} filter */
async function fetchContainsFilter(filter) {
  return (await get(`/api/v1/logs/advice?${new URLSearchParams({ filter })}`)).contains_filter ?? filter;
}

/**
 * @param {Wanted} wanted
 * @param {Line[]} found
 * @returns {Promise<{ rule: string, isUntranslated: boolean }>}
 */
async function createRule({ filter, contains, tenant }, found) {
  // The whole filter may match no line yet, so the lines of its services are read too.
  const services = listValues(filter, 'service');
  const samples = await Promise.all(services.map(name =>
    get(`/api/v1/logs?${parametersOf({ filter: termOf('service', name), tenant, limit: sampledLines })}`)));
  const lines = [...found, ...samples.flatMap(sample => sample.lines)];
  const translated = replaceLabels(filter, (name, value) => name === 'service' && translateService(value, lines));
  const rewritten = contains ? await fetchContainsFilter(translated) : translated;
  const values = {
    name: nameRule(filter, `${tenant} ${contains}`), filter: rewritten, count: 1, window: '5m',
    by: listGroupLabels(lines),
    ...tenant && { tenants: [tenant] },
  };
  const rows = Object.entries(values).map(([name, value]) =>
    `    ${name.padEnd(tenant ? 7 : 6)} = ${JSON.stringify(value)}\n`);
  const isUntranslated = /(^|\s)(-service=|service!=|service=~)/.test(filter)
    || services.some(name => !translateService(name, lines));
  return { rule: `alerting {\n  rule {\n${rows.join('')}  }\n}\n`, isUntranslated };
}

/** @param {{ wanted: Wanted, found: Line[] }} props */
export function AlertRule({ wanted, found }) {
  const dialog = useRef();
  const [shown, setShown] = useState(/** @type {{ rule: string, isUntranslated: boolean } | null} */ (null));
  const rule = shown?.rule;
  useLayoutEffect(() => {
    if (shown) dialog.current.showModal();
  }, [shown]);
  return html`
    <${Act} kind="link" onlyReads run=${async () => setShown(await createRule(wanted, found))}>Alert rule<//>
    <dialog ref=${dialog} class="alert-rule" aria-labelledby="alert-rule" onKeyDown=${event => event.stopPropagation()}>
      <h2 id="alert-rule">Alert on this search</h2>
      <pre class="block">${rule}</pre>
      <div class="why">Add the block to this node's configuration, or in a fleet to that of every writer, and reload.
        ${' '}It counts new lines on all nodes, for each service. To be notified, add a <code>receiver</code> block
        ${' '}or set <code>WEIR_NOTIFY_URL</code>.</div>
      ${shown?.isUntranslated && html`
        <div class="why">In a rule, <code>service=</code> does not accept <code>SCOPE/NAME</code>, and a pod with an
          ${' '}application label has that name instead of its workload's. Use labels such as <code>namespace=</code>
          ${' '}and <code>app=</code> there, and check the rule with <code>weir alerts try</code>.</div>`}
      <${BuiltInHint} />
      <div class="actions">
        <button type="button" onClick=${() => copyText(rule)}>Copy the rule</button>
        <button type="button" onClick=${() => dialog.current.close()}>Done</button>
      </div>
    </dialog>`;
}
