// How much disk the store takes, how much time it holds, and how much is free.
import { useAnswer } from '../api.js';
import { bytes, duration, many } from '../format.js';
import { html } from '../preact.js';

/**
 * @typedef {{ disk_bytes: number, disk_free_bytes: number, bytes: number, bytes_max: number, oldest: string | null,
 *   retention_seconds: number | null, capacity_days: number | null }} StoreUsage
 */

const measuredEvery = 120; // seconds
const day = 86_400;

/** @param {number} seconds */
const describeSpan = seconds => (seconds >= 2 * day ? many(Math.round(seconds / day), 'day') : duration(seconds));

/** @param {StoreUsage} store */
function describeRoom({ bytes_max: limit, capacity_days: days, retention_seconds: retention }) {
  if (days === null) return `limit ${bytes(limit)}${retention ? ` or ${describeSpan(retention)}` : ''}`;
  if (retention && Math.round(days * day) >= retention) return `keeps ${describeSpan(retention)}`;
  return `room for ${days > 365 ? 'over a year' : `about ${describeSpan(days * day)}`} at this rate`;
}

/** @param {{ namesNode: boolean }} props in a fleet, the figures are those of the node that answers */
export function Store({ namesNode }) {
  const { data } = useAnswer('/api/v1/logs/store', measuredEvery);
  /** @type {StoreUsage | null} */
  const store = data?.store;
  if (!store) return null;
  const held = store.oldest ? `holds ${describeSpan((Date.now() - Date.parse(store.oldest)) / 1000)}` : 'is empty';
  return html`
    <p class="store">The embedded store${namesNode && ` of ${data.node}`} takes <b>${bytes(store.disk_bytes)}</b>
      ${` and ${held} (${describeRoom(store)}). `}The disk has <b>${bytes(store.disk_free_bytes)}</b> free.</p>`;
}
