// The heading of Logs with its views. Switching between them keeps the search.
import { Title, href } from '../parts.js';
import { html } from '../preact.js';

const shared = ['filter', 'since', 'until', 'node', 'tenant', 'whole', 'columns'];

const views = [['Lines', href('logs')], ['Errors', href('logs', 'errors')], ['Patterns', href('logs', 'patterns')]];

/** @param {{ query: URLSearchParams, current: 'Lines' | 'Errors' | 'Patterns' }} props */
export function LogsTabs({ query, current }) {
  const search = new URLSearchParams([...query].filter(([name]) => shared.includes(name)));
  return html`
    <div class="tabbed">
      <${Title}>Logs<//>
      <nav aria-label="Views">${views.map(([name, to]) =>
        html`<a key=${name} href=${`${to}?${search}`} aria-current=${name === current ? 'page' : undefined}>
          ${name}</a>`)}
      </nav>
    </div>`;
}
