// The lines that were found. Only the rows that can be seen are drawn, so many thousands cost no more than a few.
import { nanoseconds } from '../format.js';
import { objectOf } from '../json.js';
import { Message, moodOfLevel, nameOf } from '../lines.js';
import { html, useEffect, useRef, useState } from '../preact.js';
import { idOf, indexOf } from './logs-model.js';

/** @typedef {import('./logs-model.js').Line} Line */

const rowHeight = 26; // pixels, as in page.css
const rowsBeside = 15; // drawn above and below those that are seen
const rowsBeforeEnd = 100; // then older lines are asked for

const clock = new Intl.DateTimeFormat(
  'en-GB', { hour: '2-digit', minute: '2-digit', second: '2-digit', fractionalSecondDigits: 3 });
const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });

/** @param {{ line: Line, marks: RegExp | null }} props */
export function Cells({ line, marks }) {
  const time = nanoseconds(line.timestamp);
  const isToday = time.toDateString() === new Date().toDateString();
  return html`
    <time>${!isToday && `${day.format(time)} `}${clock.format(time)}</time><b>${nameOf(line)}</b>
    <span class=${`level ${moodOfLevel(line.level)}`}>${line.level !== 'unknown' && line.level}</span>
    <${Message} line=${line} object=${objectOf(line.line)} marks=${marks} />
    ${['waiting', 'refused'].includes(line.state) && html`<em class=${line.state}>${line.state}</em>`}`;
}

/**
 * @param {{ lines: Line[], marks: RegExp | null, opened: string, open: (line: Line | null) => void,
 *   older: () => void }} props `opened` is the id of the line that is shown below
 */
export function LineList({ lines, marks, opened, open, older }) {
  const box = useRef();
  const newest = useRef(lines[0]);
  const [top, setTop] = useState(0);
  const [moved, setMoved] = useState(''); // the id of the row that the keys are on
  const active = indexOf(lines, moved || opened);
  const activeNow = useRef();
  activeNow.current = active;
  const first = Math.max(0, Math.floor(top / rowHeight) - rowsBeside);
  const end = Math.min(lines.length, Math.ceil((top + innerHeight) / rowHeight) + rowsBeside);
  /** @param {number} index */
  const show = index => {
    const { scrollTop, clientHeight } = box.current;
    box.current.scrollTop = Math.min(index * rowHeight, Math.max(scrollTop, (index + 1) * rowHeight - clientHeight));
  };
  useEffect(() => {
    // New lines do not push away what somebody reads.
    const added = lines.indexOf(newest.current);
    if (added > 0 && (box.current.scrollTop > 0 || opened)) box.current.scrollTop += added * rowHeight;
    newest.current = lines[0];
  }, [lines]);
  useEffect(() => {
    // It is called at once, and again when the line that opens below takes room from the list.
    const sizes = new ResizeObserver(() => activeNow.current >= 0 && show(activeNow.current));
    sizes.observe(box.current);
    return () => sizes.disconnect();
  }, [moved, opened]);
  useEffect(() => {
    if (end + rowsBeforeEnd >= lines.length) older();
  }, [end, lines.length]);
  /** @param {KeyboardEvent} event */
  const onKey = event => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const page = Math.floor(box.current.clientHeight / rowHeight);
    const step = {
      ArrowDown: 1, j: 1, ArrowUp: -1, k: -1, PageDown: page, PageUp: -page, End: lines.length, Home: -lines.length,
    }[event.key];
    if (step === undefined && event.key !== 'Enter') return;
    event.preventDefault();
    const line = lines[Math.max(0, Math.min(lines.length - 1, active + (step ?? 0)))];
    setMoved(idOf(line));
    if (step === undefined) open(idOf(line) === opened ? null : line);
  };
  /** @param {Line} line */
  const press = line => {
    if (!getSelection().isCollapsed) return; // somebody has marked text to copy it
    setMoved(idOf(line));
    open(idOf(line) === opened ? null : line);
  };
  return html`
    <div class="found" ref=${box} role="listbox" tabindex="0" aria-label="Lines, newest first" onKeyDown=${onKey}
      aria-activedescendant=${active >= first && active < end ? `row-${active}` : undefined}
      onScroll=${() => setTop(box.current.scrollTop)}>
      <div style=${{ height: `${lines.length * rowHeight}px`, paddingTop: `${first * rowHeight}px` }}>
        ${lines.slice(first, end).map((line, offset) => html`
          <div key=${first + offset} id=${`row-${first + offset}`} role="option" onClick=${() => press(line)}
            class=${first + offset === active ? 'row active' : 'row'} aria-selected=${indexOf([line], opened) === 0}
            aria-posinset=${first + offset + 1} aria-setsize=${lines.length}>
            <${Cells} line=${line} marks=${marks} />
          </div>`)}
      </div>
    </div>`;
}
