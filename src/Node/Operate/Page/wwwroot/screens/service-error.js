// The last error of a crashing workload, with its stack trace, below the headline.
import { useAnswer } from '../api.js';
import { ago } from '../format.js';
import { marked } from '../message.js';
import { html } from '../preact.js';
import { unfold } from './errors-kind.js';
import { errorsPathOf } from './errors-model.js';
import { filterOf, isOfKubernetes } from './services-table.js';

/**
 * @typedef {import('./services-table.js').Service} Service
 * @typedef {{ data: import('./errors-model.js').KindList | null }} Answer
 */

const kindsEvery = 15; // seconds
const entryEvery = 300; // the request for one kind reads all stored lines of the service

/** @param {Service} service */
export const showsLastError = service =>
  isOfKubernetes(service) && ['crashing', 'crashed', 'failed'].includes(service.trouble);

/**
 * A finding has at most one line of the error, and a store has the whole entry.
 * @param {{ service: Service }} props
 */
export function LastError({ service }) {
  const search = { filter: filterOf(service), since: '1h', source: 'store' };
  /** @type {Answer} */
  const kinds = useAnswer(errorsPathOf(search), kindsEvery);
  const latest = kinds.data?.errors.toSorted((one, other) => other.last_ms - one.last_ms)[0];
  /** @type {Answer} */
  const details = useAnswer(latest ? errorsPathOf({ ...search, id: latest.id }) : null, entryEvery);
  const entry = latest && details.data?.errors[0]?.entry;
  const text = entry ? unfold(entry) : service.findings.find(finding => finding.example)?.example;
  return text && html`
    <details class="last-error" open>
      <summary>Last error${entry && `, ${ago(latest.last_ms)}`}</summary>
      <pre class="block" tabindex="0">${marked(text, null)}</pre>
    </details>`;
}
