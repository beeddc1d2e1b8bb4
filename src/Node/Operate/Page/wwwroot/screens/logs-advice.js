// The node's advice for a filter that is probably mistaken, with a button for the corrected filter.
import { showControls } from '../ansi.js';
import { get } from '../api.js';
import { eventOf } from '../container-events.js';
import { href } from '../parts.js';
import { html, useEffect, useState } from '../preact.js';
import { placeOf } from './logs-line.js';
import { parametersOf } from './logs-model.js';

/** @typedef {{ code: string, reason: string, terms: string[], node?: string, is_query: boolean }} FilterAdvice */

/**
 * @param {import('./logs-model.js').Wanted} typed
 * @param {Pick<import('./logs-model.js').Held, 'lines' | 'isBusy'>} found
 * @param {string} [within] the terms that the typed filter narrows
 * @returns {FilterAdvice | null}
 */
export function useAdvice({ filter, since, until, node, tenant }, found, within) {
  const [answer, setAnswer] = useState({ path: '', advice: null });
  // A container's name is in the text of its events, so it finds these and none of its own lines.
  const isEmpty = filter.includes('weir_event') ? found.lines.length === 0 : found.lines.every(eventOf);
  const parameters = parametersOf({ filter, within, since, until, node, tenant, empty: `${isEmpty}` });
  const path = filter && !(isEmpty && found.isBusy) ? `/api/v1/logs/advice?${parameters}` : '';
  useEffect(() => {
    if (!path) return undefined;
    const stop = new AbortController();
    get(path, stop).then(({ advice }) => setAnswer({ path, advice })).catch(() => {}); // the search reports failures
    return () => stop.abort();
  }, [path]);
  return answer.path === path ? answer.advice : null;
}

/** @param {{ advice: FilterAdvice | null, query: URLSearchParams, go: import('./logs-viewer.js').Go }} props */
export function Advice({ advice, query, go }) {
  if (!advice) return null;
  const filter = advice.terms.join(' ');
  const search = () => {
    const change = { filter, line: '', ...placeOf(null), ...advice.node && { node: advice.node } };
    const follow = query.get('follow') === 'on' ? 'on' : '';
    // Only the Logs screen runs LogQL.
    const inLogs = `${href('logs')}?${parametersOf({ ...Object.fromEntries(query), ...change, follow })}`;
    if (advice.is_query) location.hash = inLogs;
    else go(change);
  };
  return html`
    <span class="advice" role="status">${showControls(advice.reason)}${' '}
      ${(filter || advice.node) && html`
        <button type="button" onClick=${search}>Search${filter && html` for <code>${showControls(filter)}</code>`}
          ${advice.node && ` on ${showControls(advice.node)}`}</button>`}</span>`;
}
