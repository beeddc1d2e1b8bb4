// The rows of the list: only those near the viewport are drawn.
import { idOf } from '../identity.js';
import { useLayoutEffect, useRef, useState } from '../preact.js';
import { hasSelection } from '../selection.js';
import { indexOf } from './logs-model.js';

/** @typedef {import('./logs-model.js').Line} Line */

const heightMin = 22; // pixels, as in page.css; also the estimate for a row that was never drawn
const rowsBeside = 15; // drawn above and below the visible ones

/** @type {(rows: Line[], row: Line) => number} a row that was loaded again is another object */
export const findRow = (rows, row) => (rows.includes(row) ? rows.indexOf(row) : indexOf(rows, idOf(row)));

/**
 * Virtual scrolling for rows of any height. The top visible row is the anchor: it stays in place when rows above it
 * are added or measured.
 * @param {{ current: HTMLElement }} box scrolls; its only child holds the drawn rows
 * @param {Line[]} rows
 * @param {boolean} isPinned keep the anchor even at the very top, as while text is selected
 */
export function useWindow(box, rows, isPinned) {
  const [, redraw] = useState({});
  const state = useRef({ heights: new WeakMap(), offsets: [0], anchor: null, anchorTop: 0, wanted: -1 }).current;
  const sumHeights = () => {
    state.offsets = [0];
    for (const line of rows) state.offsets.push(state.offsets.at(-1) + (state.heights.get(line) ?? heightMin));
  };
  const findAnchor = () => {
    if (!box.current) return; // a scroll event can arrive after a new search has removed the list
    const index = Math.max(0, state.offsets.findIndex(offset => offset > box.current.scrollTop) - 1);
    const hasMoved = rows[index] !== state.anchor;
    [state.anchor, state.anchorTop] = [rows[index], state.offsets[index]];
    if (hasMoved) redraw({});
  };
  const keepsPlace = isPinned || box.current?.scrollTop > 0 || hasSelection(box.current);
  const anchor = keepsPlace && state.anchor ? findRow(rows, state.anchor) : -1;
  const centre = Math.max(0, state.wanted >= 0 ? state.wanted : anchor);
  const first = Math.max(0, centre - rowsBeside);
  const end = Math.min(rows.length, centre + Math.ceil(innerHeight / heightMin) + rowsBeside);
  sumHeights();
  useLayoutEffect(() => {
    const list = box.current;
    [...list.firstElementChild.children].forEach((row, at) =>
      state.heights.set(rows[first + at], row.getBoundingClientRect().height));
    sumHeights();
    const { offsets, wanted } = state;
    if (anchor >= 0 && offsets[anchor] !== state.anchorTop) list.scrollTop += offsets[anchor] - state.anchorTop;
    if (wanted >= 0) {
      list.scrollTop = Math.min(offsets[wanted], Math.max(list.scrollTop, offsets[wanted + 1] - list.clientHeight));
      state.wanted = -1;
      redraw({});
    }
    findAnchor();
  });
  /** @param {number} index of the row to scroll into view; -1 only measures again */
  const show = index => {
    state.wanted = index;
    redraw({});
  };
  const padding = `${state.offsets[first]}px 0 ${state.offsets.at(-1) - state.offsets[end]}px`;
  return { first, end, top: Math.max(0, anchor), padding, show, onScroll: findAnchor };
}
