// The time range of a search: a preset, or two typed times in the browser's time zone.
import { html, useLayoutEffect, useState } from '../preact.js';

const presets = [
  ['', 'All time'], ['5m', 'Last 5 minutes'], ['15m', 'Last 15 minutes'], ['1h', 'Last hour'],
  ['6h', 'Last 6 hours'], ['24h', 'Last 24 hours'], ['7d', 'Last 7 days'],
];

const wallClock = /^(\d{4}-\d\d-\d\d|today|yesterday)?[ t]*(\d\d?:\d\d(?::\d\d(?:\.\d+)?)?)?$/;
const withoutZone = /^(?!.*(?:z|utc|gmt|:\d\d[\d.]* ?[+-][\d:]+)$).*(?:[:/,]|\d-\d|\d\.\d+\.|\b\d{4}\b)/i;

/** @param {Date} date */
const localText = date => new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString()
  .replace('T', ' ').replace(/(\.000)?Z/, '');

/** @param {string} value of the URL */
const toTyped = value =>
  (/^\d{4}-.*Z$/.test(value) && !Number.isNaN(Date.parse(value)) ? localText(new Date(value)) : value);

/**
 * Converts a local time to UTC. Durations, Unix timestamps and times with a zone are left for the node to parse.
 * @param {string} typed
 * @returns {string | null} null for a local time that cannot be read, which the node would take for UTC
 */
function toValue(typed) {
  const [whole, day = 'today', time = '0:00'] = wallClock.exec(typed.trim().toLowerCase()) ?? [];
  if (!whole) return withoutZone.test(typed.trim()) ? null : typed.trim();
  const named = new Date();
  if (day === 'yesterday') named.setDate(named.getDate() - 1);
  const date = /^\d/.test(day) ? day : localText(named).slice(0, 10);
  const at = new Date(`${date}T${time.replace(/^\d:/, '0$&')}`);
  return Number.isNaN(at.getTime()) || !localText(at).startsWith(date) ? null : at.toISOString();
}

/**
 * @param {string} since
 * @param {string} until
 * @param {(change: Record<string, string>) => void} go
 * @returns {{ range: Record<string, string>, select: unknown, inputs: unknown }} the range as typed, and its controls
 */
export function useRange(since, until, go) {
  const [draft, setDraft] = useState(null);
  useLayoutEffect(() => setDraft(null), [since, until]);
  const isCustom = draft !== null || Boolean(until) || !presets.some(([value]) => value === since);
  const typed = { since: toTyped(since), until: toTyped(until), ...draft };
  /** @param {string} value */
  const choose = value => {
    setDraft(value === 'other' ? {} : null);
    if (value !== 'other') go({ since: value, until: '' });
  };
  /** @type {(name: string, label: string, example: string) => unknown} */
  const input = (name, label, example) => html`
    <label>${label}<input class="text" value=${typed[name]} placeholder=${example} spellcheck="false"
      ref=${field => field?.setCustomValidity(
        toValue(typed[name]) === null ? 'Enter a time such as 2026-01-31 08:00, 08:00, today or now-1h.' : '')}
      onInput=${event => setDraft({ ...draft, [name]: event.target.value })} /></label>`;
  return {
    range: Object.fromEntries(Object.keys(draft ?? {}).map(name => [name, toValue(draft[name])])),
    select: html`
      <select aria-label="Time" value=${isCustom ? 'other' : since} onChange=${event => choose(event.target.value)}>
        ${presets.map(([value, text]) => html`<option key=${value} value=${value}>${text}</option>`)}
        <option value="other">Custom range</option>
      </select>`,
    inputs: isCustom && html`
      <div class="range">
        ${input('since', 'From', '2026-01-31 08:00')}${input('until', 'To', 'now')}
        <small>${Intl.DateTimeFormat().resolvedOptions().timeZone}</small>
      </div>`,
  };
}
