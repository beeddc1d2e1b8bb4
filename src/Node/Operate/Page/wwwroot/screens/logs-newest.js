// The way back to the top of a followed list, with the number of lines that the reader has not seen.
import { many } from '../format.js';
import { html, useLayoutEffect, useRef } from '../preact.js';
import { compareAge, linesMax } from './logs-model.js';

/**
 * @param {{ rows: import('./logs-model.js').Line[], top: number, live: import('./logs-model.js').Live,
 *   jump: () => void }} props `rows` are newest first, and `top` is the index of the first visible one
 */
export function NewestButton({ rows, top, live, jump }) {
  const seen = useRef(rows[top]); // the newest row that was in view
  if (compareAge(rows[top], seen.current) < 0) seen.current = rows[top];
  const isScrolled = top > 0;
  useLayoutEffect(() => live.setScrolled(isScrolled), [isScrolled]);
  if (!isScrolled) return null;
  const unseen = rows.slice(0, top).filter(row => !row.marker && compareAge(row, seen.current) < 0).length
    + live.pending.filter(line => compareAge(line, rows[0]) < 0).length;
  const amount = `${live.pending.length >= linesMax ? 'At least ' : ''}${many(unseen, 'new line')}`;
  return html`
    <div class="newest"><button type="button" class=${unseen > 0 ? 'primary' : ''} onClick=${jump}>
      ↑ ${unseen > 0 ? amount : 'Back to the newest'}</button></div>`;
}
