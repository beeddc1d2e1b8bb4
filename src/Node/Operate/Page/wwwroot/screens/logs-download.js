// Downloads all matches of a search, page by page, and says so when the file is incomplete.
import { stripAnsi } from '../ansi.js';
import { get } from '../api.js';
import { createJoiner, entryKeyOf, linesOf, listMatches } from '../entries.js';
import { many, nanoseconds } from '../format.js';
import { nameOf } from '../lines.js';
import { html, useEffect, useRef, useState } from '../preact.js';
import { linesMax, parametersOf } from './logs-model.js';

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

/** @param {Line} entry */
function formatEntry(entry) {
  const head = [nanoseconds(entry.timestamp).toISOString(), entry.node_name, entry.source || nameOf(entry)];
  const lines = linesOf(entry).map(({ line, cut_bytes: cut }) => (cut > 0 ? `${line} [${cut} more bytes]` : line));
  return stripAnsi(`${head.filter(Boolean).join(' ')}: ${lines.join('\n')}`);
}

/** @type {Record<string, { head: string, rowOf: (line: Line) => string }>} */
const formats = {
  log: { head: '', rowOf: formatEntry },
  jsonl: { head: '', rowOf: line => JSON.stringify(line) },
  csv: {
    head: '\ufefftime,node,service,level,state,line\n', // Excel needs the BOM to read UTF-8
    rowOf: line => [
      nanoseconds(line.timestamp).toISOString(), line.node_name ?? line.node, line.service, line.level,
      line.state ?? 'read', line.line,
    ].map(cellOf).join(','),
  },
};

/**
 * Yields the matches in pages, newest first.
 * @param {Wanted} wanted
 * @param {Set<string>} gaps receives the reasons why lines are missing
 * @param {AbortSignal} signal
 */
async function* readPages(wanted, gaps, signal) {
  for (let { until } = wanted; ;) {
    /** @type {import('./logs-model.js').Lines} */
    const answer = await get(`/api/v1/logs?${parametersOf({ ...wanted, until, limit: linesMax })}`, { signal });
    answer.searched.missing.forEach(reason => gaps.add(reason));
    if (!answer.has_more || answer.lines.length === 0) return yield answer.lines;
    // The page may end among lines with one timestamp, so those are left for the next page.
    const { timestamp } = answer.lines.at(-1);
    const newer = answer.lines.filter(line => line.timestamp !== timestamp);
    if (newer.length === 0) gaps.add('too many lines have the same timestamp');
    yield newer.length > 0 ? newer : answer.lines;
    until = `${BigInt(timestamp) + (newer.length > 0 ? 1n : 0n)}`.padStart(19, '0');
  }
}

/**
 * Likewise for the whole entries of the matches.
 * @param {Wanted} wanted
 * @param {Set<string>} gaps
 * @param {AbortSignal} signal
 */
async function* readEntryPages(wanted, gaps, signal) {
  let previous = new Set();
  for (let { until } = wanted; ;) {
    /** @type {import('./logs-model.js').Lines} */
    const answer = await get(
      `/api/v1/logs?${parametersOf({ ...wanted, until, limit: linesMax, entries: 'true' })}`, { signal });
    answer.searched.missing.forEach(reason => gaps.add(reason));
    const entries = createJoiner()(answer.lines);
    yield entries.filter(entry => !previous.has(entryKeyOf(entry)));
    if (!answer.has_more) return;
    if (!answer.last_match) {
      gaps.add('the search ended early');
      return;
    }
    // The last instant may have more matches, so it is searched again, unless that brings the same page.
    previous = new Set(entries.map(entryKeyOf));
    const next = `${BigInt(answer.last_match) + 1n}`.padStart(19, '0');
    if (next === until) gaps.add('too many lines have the same timestamp');
    until = next === until ? answer.last_match.padStart(19, '0') : next;
  }
}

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
 * @param {{ wanted: Wanted, followed: Line[] | null, service?: string }} props `followed` entries are saved as they
 *   are, for a node that does not store them. The page of a `service` offers only text
 */
export function Downloads({ wanted, followed, service }) {
  const [status, setStatus] = useState('');
  const stop = useRef(new AbortController());
  useEffect(() => () => stop.current.abort(), []);
  /** @param {string} kind */
  const download = async kind => {
    stop.current.abort();
    const { signal } = stop.current = new AbortController();
    const [parts, gaps] = [[], new Set()];
    let [lines, bytes] = [0, 0];
    const readMatches = () => (followed ? [listMatches(followed)] : readPages(wanted, gaps, signal));
    const readEntries = () => (followed ? [followed] : readEntryPages(wanted, gaps, signal));
    try {
      setStatus('Downloading …');
      for await (const page of kind === 'log' ? readEntries() : readMatches()) {
        if (bytes > fileBytesMax) {
          gaps.add('the limit is 256 MiB, so choose a shorter time range');
          break;
        }
        parts.unshift(new Blob([page.toReversed().map(line => `${formats[kind].rowOf(line)}\n`).join('')]));
        [lines, bytes] = [lines + page.flatMap(linesOf).length, bytes + parts[0].size];
        setStatus(`Downloading … ${many(lines, 'line')}`);
      }
      save([formats[kind].head, ...parts], `${service?.replaceAll('/', '-') ?? 'logs'}.${kind}`);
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
