// How many lines there are over time, by level. A drag, or Shift with the arrows and Enter, chooses a time.
import { count, many, moment } from '../format.js';
import { html, useState } from '../preact.js';

/** From the bottom of a bar to its top: what is wrong stands on the base line, where it is easy to compare. */
export const levels = ['fatal', 'critical', 'error', 'warn', 'info', 'debug', 'trace', 'unknown'];

/**
 * The lines of a stack trace have no level, and would paint an outage grey.
 * @param {import('./logs-model.js').Counts} counts
 * @returns {Record<string, number[]>}
 */
function countTracesAsErrors({ levels: byLevel, trace_lines: traces }) {
  if (!traces || !byLevel.unknown) return byLevel;
  return {
    ...byLevel,
    error: traces.map((lines, at) => lines + (byLevel.error?.[at] ?? 0)),
    unknown: traces.map((lines, at) => byLevel.unknown[at] - lines),
  };
}

const ticks = [0, 0.25, 0.5, 0.75, 1];

/**
 * @param {{ all: import('./logs-counts.js').Fitted, choose: (since: number, until: number) => void }} props
 */
export function Histogram({ all, choose }) {
  const counts = all.recent ?? all;
  const [span, setSpan] = useState(/** @type {{ start: number, end: number } | null} */ (null));
  const [isDragging, setDragging] = useState(false);
  const last = counts.buckets - 1;
  const byLevel = countTracesAsErrors(counts);
  const shown = levels.filter(level => byLevel[level]);
  const totals = Array.from({ length: counts.buckets }, (_, at) =>
    shown.reduce((sum, level) => sum + byLevel[level][at], 0));
  const most = Math.max(1, ...totals);
  const [low, high] = span ? [span.start, span.end].map(at => Math.min(at, last)).sort((a, b) => a - b) : [0, last];
  /** @param {number} bucket */
  const timeOf = bucket => counts.from_ms + bucket * counts.step_ms;
  /** @param {number} bucket */
  const within = bucket => Math.max(0, Math.min(last, bucket));
  /** @param {PointerEvent & { currentTarget: HTMLElement }} event */
  const bucketAt = ({ currentTarget, clientX }) => {
    const { left, width } = currentTarget.getBoundingClientRect();
    return within(Math.floor((clientX - left) / width * counts.buckets));
  };
  const zoom = () => {
    setDragging(false);
    setSpan(null);
    choose(timeOf(low), timeOf(high + 1));
  };
  /** @param {KeyboardEvent} event */
  const onKey = event => {
    const step = { ArrowLeft: -1, ArrowRight: 1, Home: -last, End: last }[event.key];
    if (event.key === 'Enter' && span) zoom();
    if (step === undefined) return;
    event.preventDefault();
    const end = within((span?.end ?? last) + step);
    setSpan({ start: event.shiftKey ? span?.start ?? last : end, end });
  };
  const text = `${many(totals.slice(low, high + 1).reduce((sum, one) => sum + one, 0), 'line')}, ${
    moment(timeOf(low))} to ${moment(timeOf(high + 1))}`;
  return html`
    <figure class="histogram">
      <figcaption>
        <span>${text}${all.older > 0 && html`, and <button type="button" class="link"
          onClick=${() => choose(all.from_ms, counts.from_ms)}>${many(all.older, 'older line')}</button>`}</span>
        <small>${count(most)} in the highest bar</small>
      </figcaption>
      <div class="bars" role="slider" tabindex="0" aria-label="Lines over time; Enter shows those of a bar"
        aria-valuemin="0" aria-valuemax=${last} aria-valuenow=${high} aria-valuetext=${text} onKeyDown=${onKey}
        onPointerDown=${event => {
          if (event.button !== 0) return;
          event.currentTarget.setPointerCapture(event.pointerId);
          setDragging(true);
          setSpan({ start: bucketAt(event), end: bucketAt(event) });
        }}
        onPointerMove=${event =>
          setSpan({ start: isDragging && span ? span.start : bucketAt(event), end: bucketAt(event) })}
        onPointerUp=${() => isDragging && zoom()} onPointerCancel=${() => setDragging(false)}
        onPointerLeave=${() => setSpan(null)} onBlur=${() => setSpan(null)}>
        ${totals.map((_, at) => html`
          <div key=${at} class=${span && at >= low && at <= high ? 'chosen' : ''}>
            ${shown.filter(level => byLevel[level][at] > 0).map(level => html`
              <i key=${level} class=${level} style=${{ height: `${byLevel[level][at] / most * 100}%` }}></i>`)}
          </div>`)}
      </div>
      <div class="ticks" aria-hidden="true">${ticks.map(part => html`
        <span key=${part}>${moment(timeOf(part * counts.buckets))}</span>`)}</div>
    </figure>`;
}
