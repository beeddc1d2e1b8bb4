// One warning for all screens, while any of them shows an answer that could not be renewed.
import { moment } from './format.js';
import { html, useEffect, useState } from './preact.js';

/** @type {Map<object, number>} */
const stale = new Map();

/**
 * @param {object} request
 * @param {number} answeredAt the time of its outdated answer; 0 if it has none
 */
export function setStale(request, answeredAt) {
  if (answeredAt > 0) stale.set(request, answeredAt);
  else if (!stale.delete(request)) return;
  dispatchEvent(new Event('weir-stale'));
}

export function StaleWarning() {
  const [since, setSince] = useState(Infinity);
  useEffect(() => {
    const update = () => setSince(Math.min(...stale.values()));
    addEventListener('weir-stale', update);
    return () => removeEventListener('weir-stale', update);
  }, []);
  return since < Infinity && html`
    <p class="stale" role="status">Not up to date: this screen shows data from ${moment(since)}. Retrying …</p>`;
}
