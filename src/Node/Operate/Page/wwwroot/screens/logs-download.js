// Downloads all matches of a search, page by page, and says so when the file is incomplete.
import { stripAnsi } from '../ansi.js';
import { linesOf, listMatches } from '../entries.js';
import { fieldsOf } from '../fields.js';
import { many, nanoseconds } from '../format.js';
import { nameOf } from '../lines.js';
import { html, useEffect, useRef, useState } from '../preact.js';
import { listsEntries } from './logs-model.js';
import { readEntryPages, readPages } from './logs-pages.js';

/**
 * @typedef {import('./logs-model.js').Line} Line
 * @typedef {import('./logs-model.js').Wanted} Wanted
 */

const fileBytesMax = 256 * 1024 * 1024;

/**
 * A spreadsheet runs a cell that starts like a formula. Some also split cells at a semicolon or a tab.
 * @param {string} text
 */
const cellOf = text =>
  `"${stripAnsi(text).replace(/(^|[;\t\r\n])(?=[\s"]*[=+\-@])/g, "$1'").replaceAll('"', '""')}"`;

/** @param {Line} line */
const markCut = ({ line, cut_bytes: cut }) => (cut > 0 ? `${line} [${cut} more bytes]` : line);

/** @param {Line} entry */
function formatEntry(entry) {
  const head = [nanoseconds(entry.timestamp).toISOString(), entry.node_name, entry.source || nameOf(entry)];
  return stripAnsi(`${head.filter(Boolean).join(' ')}: ${linesOf(entry).map(markCut).join('\n')}`);
}

/**
 * @typedef {{ headOf: (columns: string[]) => string, rowOf: (line: Line, columns: string[]) => string }} Format
 */

/** @type {Record<string, Format>} */
const formats = {
  log: { headOf: () => '', rowOf: formatEntry },
  jsonl: { headOf: () => '', rowOf: line => JSON.stringify(line) },
  csv: {
    // Excel needs the BOM to read UTF-8.
    headOf: columns => `\ufeff${['time,node,service,level,state', ...columns.map(cellOf), 'line'].join(',')}\n`,
    rowOf: (line, columns) => [
      nanoseconds(line.timestamp).toISOString(), line.node_name ?? line.node, line.service, line.level,
      line.state ?? 'read', ...columns.map(name => fieldsOf(line).get(name)?.value ?? ''), markCut(line),
    ].map(cellOf).join(','),
  },
};

/**
 * @param {BlobPart[]} parts
 * @param {string} name
 */
function save(parts, name) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob(parts, { type: 'application/octet-stream' }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

/**
 * @param {{ wanted: Wanted, followed: Line[] | null, hasGaps: boolean, columns: string[], service?: string }} props
 *   `followed` entries are saved as they are, for a node that does not store them, and `hasGaps` says that they lack
 *   some. The page of a `service` offers only text
 */
export function Downloads({ wanted, followed, hasGaps, columns, service }) {
  const [status, setStatus] = useState('');
  const stop = useRef(new AbortController());
  useEffect(() => () => stop.current.abort(), []);
  /** @param {string} kind */
  const download = async kind => {
    stop.current.abort();
    const { signal } = stop.current = new AbortController();
    const [parts, gaps] = [[], new Set()];
    if (followed && hasGaps) gaps.add('the live view lacks some lines');
    let [lines, bytes, cut] = [0, 0, 0];
    const readMatches = () => (followed ? [listMatches(followed)] : readPages(wanted, gaps, signal));
    const readEntries = () => (followed ? [followed] : readEntryPages(wanted, gaps, signal));
    try {
      setStatus('Downloading …');
      for await (const page of kind === 'log' && listsEntries(wanted.filter) ? readEntries() : readMatches()) {
        if (bytes > fileBytesMax) {
          gaps.add('the limit is 256 MiB, so choose a shorter time range');
          break;
        }
        parts.unshift(new Blob([page.toReversed().map(line => `${formats[kind].rowOf(line, columns)}\n`).join('')]));
        cut += page.flatMap(linesOf).filter(line => line.cut_bytes > 0).length;
        [lines, bytes] = [lines + page.flatMap(linesOf).length, bytes + parts[0].size];
        setStatus(`Downloading … ${many(lines, 'line')}`);
      }
      if (cut > 0) gaps.add(`${many(cut, 'long line is', 'long lines are')} cut, and marked in the file`);
      save([formats[kind].headOf(columns), ...parts], `${service?.replaceAll('/', '-') ?? 'logs'}.${kind}`);
      setStatus(`Saved ${many(lines, 'line')}${gaps.size > 0 ? `. Incomplete: ${[...gaps].join('; ')}` : ''}`);
    } catch (failure) {
      if (!signal.aborted) setStatus(`The download failed: ${failure.message}`);
    }
  };
  return html`
    <button type="button" class="link" onClick=${() => download('log')}>Download text</button>
    ${!service && html`
      <button type="button" class="link" onClick=${() => download('jsonl')}>Download JSON</button>
      <button type="button" class="link" onClick=${() => download('csv')}>Download CSV</button>`}
    ${status && html`<span role="status">${status}</span>`}`;
}
