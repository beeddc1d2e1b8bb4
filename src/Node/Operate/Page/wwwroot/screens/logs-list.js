// The lines that were found. Only the rows that can be seen are drawn, so many thousands cost no more than a few.
import { nanoseconds } from '../format.js';
import { idOf } from '../identity.js';
import { moodOfLevel } from '../lines.js';
import { Message, singleRow } from '../message.js';
import { Origin, useAmbiguity } from '../origins.js';
import { html, useEffect, useRef, useState } from '../preact.js';
import { usePrefixes } from '../scopes.js';
import { copyRows } from '../selection.js';
import { ColumnCells, ColumnHeads } from './logs-columns.js';
import { indexOf } from './logs-model.js';
import { NewestButton } from './logs-newest.js';
import { findRow, useWindow } from './logs-rows.js';

/** @typedef {import('./logs-model.js').Line} Line */

const rowsPerPage = 10; // for Page Up and Page Down
const rowsBeforeEnd = 100; // then further lines are asked for

const clock = new Intl.DateTimeFormat(
  'en-GB', { hour: '2-digit', minute: '2-digit', second: '2-digit', fractionalSecondDigits: 3 });
const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });

/** About five lines of wrapped text. */
const wrappedRoom = () => (innerWidth > 800 ? { lead: 180, length: 480 } : { lead: 80, length: 220 });

/** @param {Line} line */
function timeOf(line) {
  const time = nanoseconds(line.timestamp);
  return `${time.toDateString() === new Date().toDateString() ? '' : `${day.format(time)} `}${clock.format(time)}`;
}

/**
 * @param {{ line: Line, showsNode?: boolean, showsSource?: boolean, prefix?: string, columns?: string[] }
 *   & Parameters<typeof Message>[0]} props
 */
export function Cells({ line, showsNode, showsSource, prefix = '', columns = [], ...message }) {
  return html`
    <time>${timeOf(line)}</time>
    <${Origin} line=${line} showsNode=${showsNode} showsSource=${showsSource} prefix=${prefix} />
    <span class=${`level ${moodOfLevel(line.level)}`}>${line.level !== 'unknown' && line.level}</span>
    <${ColumnCells} line=${line} names=${columns} />
    <${Message} line=${line} frames=${line.rest} ...${message} />
    ${['waiting', 'refused'].includes(line.state) && html`<em class=${line.state}>${line.state}</em>`}`;
}

/**
 * @param {{ lines: Line[], marks: RegExp | null, opened: string, open: (line: Line | null) => void,
 *   loadMore: () => void, wraps: boolean, showsNode: boolean, isOldestFirst: boolean, isOneService: boolean,
 *   columns: import('./logs-columns.js').Columns, live: import('./logs-model.js').Live | null }} props
 *   `opened` is the id of the line shown below
 */
export function LineList({
  lines, marks, opened, open, loadMore, wraps, showsNode, isOldestFirst, isOneService, columns, live,
}) {
  const box = useRef();
  const [moved, setMoved] = useState(/** @type {Line | null} */ (null)); // the row that the keys are on
  const [expanded, setExpanded] = useState(/** @type {Line[]} */ ([]));
  const { first, end, top, padding, show, onScroll } = useWindow(box, lines, Boolean(opened));
  const active = moved ? findRow(lines, moved) : indexOf(lines, opened);
  const isAmbiguous = useAmbiguity(lines);
  const prefixOf = usePrefixes(isOneService ? [] : lines);
  const isDetailed = showsNode || lines.some(isAmbiguous) || lines.some(prefixOf);
  const activeNow = useRef();
  activeNow.current = active;
  /** @type {(line: Line, isOn: boolean) => void} */
  const expand = (line, isOn) => setExpanded(isOn ? [...expanded, line] : expanded.filter(one => one !== line));
  useEffect(() => {
    // It is called at once, and again when the line that opens below takes room from the list.
    const sizes = new ResizeObserver(() => show(activeNow.current));
    sizes.observe(box.current);
    return () => sizes.disconnect();
  }, [moved, opened]);
  useEffect(() => {
    if (end + rowsBeforeEnd >= lines.length) loadMore();
  }, [end, lines.length]);
  /** @param {KeyboardEvent} event */
  const onKey = event => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (active >= 0 && /^Arrow(Left|Right)$/.test(event.key)) expand(lines[active], event.key === 'ArrowRight');
    const step = {
      ArrowDown: 1, j: 1, ArrowUp: -1, k: -1, PageDown: rowsPerPage, PageUp: -rowsPerPage, End: lines.length,
      Home: -lines.length,
    }[event.key];
    if (step === undefined && event.key !== 'Enter') return;
    event.preventDefault();
    const line = lines[Math.max(0, Math.min(lines.length - 1, active + (step ?? 0)))];
    setMoved(line);
    if (step === undefined) open(idOf(line) === opened ? null : line);
  };
  /** @param {Line} line */
  const press = line => {
    if (!getSelection().isCollapsed) return; // somebody has marked text to copy it
    setMoved(line);
    open(idOf(line) === opened ? null : line);
  };
  const jump = () => {
    getSelection().removeAllRanges();
    if (opened) open(null); // an open line holds the list in place
    setMoved(opened ? lines[0] : null);
    show(0);
    box.current.focus({ preventScroll: true });
  };
  // A row is keyed by its line, so that its element, and any text selected in it, stays with that line.
  return html`
    <${ColumnHeads} columns=${columns} time=${timeOf(lines[0])} />
    ${live && !isOldestFirst && html`<${NewestButton} rows=${lines} top=${top} live=${live} jump=${jump} />`}
    <div class="found" ref=${box} role="listbox" tabindex="0" onKeyDown=${onKey}
      aria-label=${`Lines, ${isOldestFirst ? 'oldest' : 'newest'} first`}
      aria-activedescendant=${active >= first && active < end ? `row-${active}` : undefined}
      onScroll=${onScroll} onCopy=${copyRows}>
      <div class=${[wraps && 'wrapped', isDetailed && 'detailed'].filter(Boolean).join(' ')}
        style=${{ padding }}>
        ${lines.slice(first, end).map((line, offset) => html`
          <div key=${line} id=${`row-${first + offset}`} role="option" onClick=${() => press(line)}
            class=${first + offset === active ? 'row active' : 'row'} aria-selected=${indexOf([line], opened) === 0}
            aria-posinset=${first + offset + 1} aria-setsize=${lines.length} data-expanded=${expanded.includes(line)}>
            <${Cells} line=${line} marks=${marks} showsNode=${showsNode} columns=${columns.names}
              showsSource=${isAmbiguous(line)} prefix=${prefixOf(line)}
              room=${wraps ? wrappedRoom() : singleRow} isExpanded=${expanded.includes(line)}
              toggle=${() => expand(line, !expanded.includes(line))} />
          </div>`)}
      </div>
    </div>`;
}
