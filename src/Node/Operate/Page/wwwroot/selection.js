// Text that the reader has selected in a list of log lines.

/** @type {(list: HTMLElement | undefined) => boolean} */
export const hasSelection = list => !getSelection().isCollapsed && Boolean(list?.contains(getSelection().anchorNode));

/** @type {(cell: Element, selected: Range) => string} */
function readSelectedText(cell, selected) {
  const part = new Range();
  part.selectNodeContents(cell);
  if (cell.contains(selected.startContainer)) part.setStart(selected.startContainer, selected.startOffset);
  if (cell.contains(selected.endContainer)) part.setEnd(selected.endContainer, selected.endOffset);
  const pieces = [...part.cloneContents().childNodes].map(node => node.textContent);
  return pieces.join(cell.matches('.origin') ? ' ' : '');
}

/**
 * Copies each row as one line. Browsers put each item of a flex container on a line of its own.
 * @param {ClipboardEvent} event of the list
 */
export function copyRows(event) {
  const list = /** @type {HTMLElement} */ (event.currentTarget);
  if (!hasSelection(list)) return;
  const selected = getSelection().getRangeAt(0);
  const isSelected = (/** @type {Element} */ part) => selected.intersectsNode(part) && part.getClientRects().length > 0;
  // Text outside the rows is left to the browser.
  if (!list.contains(selected.commonAncestorContainer) || [...list.querySelectorAll('.inside')].some(isSelected))
    return;
  const lines = [...list.querySelectorAll('.row, .line > summary')].filter(isSelected).map(row =>
    [...row.children].filter(cell => isSelected(cell) && !cell.matches('.fold'))
      .map(cell => readSelectedText(cell, selected)).filter(Boolean).join(' '));
  event.clipboardData.setData('text/plain', lines.join('\n'));
  event.preventDefault();
}
