// The alert rule for the current search. It is only printed; the configuration is not changed.
import { get } from '../api.js';
import { BuiltInHint } from '../built-in.js';
import { copyText } from '../field-table.js';
import { Act } from '../parts.js';
import { html, useLayoutEffect, useRef, useState } from '../preact.js';

/** @typedef {import('./logs-model.js').Wanted} Wanted */

/** @param {string} filter */
async function fetchContainsFilter(filter) {
  return (await get(`/api/v1/logs/advice?${new URLSearchParams({ filter })}`)).contains_filter ?? filter;
}

/** @param {Wanted} wanted */
async function createRule({ filter, contains, tenant }) {
  const rewritten = contains ? await fetchContainsFilter(filter) : filter;
  const words = filter.replace(/[\w.]+[=<>]+/g, ' ').match(/\b[A-Za-z]{2,20}\b/g) ?? ['matching', 'lines'];
  const values = {
    name: words.slice(0, 4).map(word => word[0].toUpperCase() + word.slice(1)).join(''),
    filter: rewritten, count: 1, window: '5m', by: ['service'],
    ...tenant && { tenants: [tenant] },
  };
  const rows = Object.entries(values).map(([name, value]) =>
    `    ${name.padEnd(tenant ? 7 : 6)} = ${JSON.stringify(value)}\n`);
  return `alerting {\n  rule {\n${rows.join('')}  }\n}\n`;
}

/** @param {{ wanted: Wanted }} props */
export function AlertRule({ wanted }) {
  const dialog = useRef();
  const [shown, setShown] = useState(/** @type {{ rule: string } | null} */ (null));
  const rule = shown?.rule;
  useLayoutEffect(() => {
    if (shown) dialog.current.showModal();
  }, [shown]);
  return html`
    <${Act} kind="link" run=${async () => setShown({ rule: await createRule(wanted) })}>Alert rule<//>
    <dialog ref=${dialog} class="alert-rule" aria-labelledby="alert-rule" onKeyDown=${event => event.stopPropagation()}>
      <h2 id="alert-rule">Alert on this search</h2>
      <pre class="block">${rule}</pre>
      <div class="why">Add the rule to this node's configuration, or in a fleet to that of every writer, and reload.
        ${' '}It counts new lines on all nodes, for each service. To be notified, add a <code>receiver</code> block
        ${' '}or set <code>WEIR_NOTIFY_URL</code>.</div>
      ${/(^|[\s-])service[=!]/.test(wanted.filter) && html`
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
