// Chooses the tab of the Logs screen.
import { html } from '../preact.js';
import { ErrorKind } from './errors-kind.js';
import { Errors } from './errors.js';
import { Logs } from './logs.js';
import { Patterns } from './patterns.js';

/** @param {{ path: string[], query: URLSearchParams }} props */
export function LogsViews({ path: [view, id], query }) {
  if (view === 'errors') return html`<${id ? ErrorKind : Errors} key=${id} id=${id} query=${query} />`;
  return html`<${view === 'patterns' ? Patterns : Logs} query=${query} />`;
}
