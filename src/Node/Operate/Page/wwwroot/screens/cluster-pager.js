// Paging for the lists of the Cluster screen.
import { count } from '../format.js';
import { html } from '../preact.js';

/**
 * Buttons for the previous and the next page; nothing if all rows fit on one.
 * @param {{ page: { offset: number, matched: number }, size: number, setOffset: (offset: number) => void }} props
 */
export function Pager({ page: { offset, matched }, size, setOffset }) {
  const end = Math.min(offset + size, matched);
  return matched > size && html`
    <p class="tools pager">
      <button type="button" aria-disabled=${offset === 0}
        onClick=${() => setOffset(Math.max(offset - size, 0))}>Previous</button>
      <button type="button" aria-disabled=${end === matched}
        onClick=${() => setOffset(end < matched ? end : offset)}>Next</button>
      <span aria-live="polite">${count(offset + 1)} to ${count(end)} of ${count(matched)}</span>
    </p>`;
}
