// Lines of all nodes as they are read.
import { countCutBytes, textOfEntry } from '../entries.js';
import { FieldTable } from '../field-table.js';
import { examples } from '../filter.js';
import { count, many, moment, nanoseconds } from '../format.js';
import { destinationsOf } from '../identity.js';
import { Gaps, Message, moodOfLevel, prepend, useTail } from '../lines.js';
import { marked } from '../message.js';
import { Origin, useAmbiguity } from '../origins.js';
import { Failure, Labels, Title, href } from '../parts.js';
import { html, useLayoutEffect, useMemo, useRef, useState } from '../preact.js';
import { usePrefixes } from '../scopes.js';
import { copyRows, hasSelection } from '../selection.js';

const linesMax = 400;
const linesPerSecond = 300; // more than anybody reads

const empty = { lines: [], removed: 0 };

/** X-ray shows it on the next line from the same place. */
const whyOf = ({ destination, labels: { filename } }) =>
  `${href('xray')}?${new URLSearchParams({ destination, ...filename && { filename } })}`;

function Line({ line, origin, cluster, ...filtering }) {
  const [isOpen, setOpen] = useState(false);
  const level = line.level === 'unknown' ? '' : line.level;
  const cutBytes = isOpen ? countCutBytes(line) : 0;
  return html`
    <details class=${`line ${moodOfLevel(level)}`} onToggle=${event => setOpen(event.target.open)}>
      <summary>
        <time>${moment(nanoseconds(line.timestamp))}</time><${Origin} line=${line} ...${origin} />
        <span class="level">${level}</span><${Message} line=${line} frames=${line.rest} />
        ${line.rest.length > 0 && html`<span class="fold">${many(line.rest.length + 1, 'line')}</span>`}
      </summary>
      ${isOpen && html`
        <div class="inside">
          <pre>${marked(textOfEntry(line), null)}</pre>
          <${FieldTable} line=${line} ...${filtering} />
          <${Labels} labels=${line.labels} />
          ${cutBytes > 0 && html`<p class="why">${count(cutBytes)} more bytes are not shown.</p>`}
          <p class="why">
            Read by ${line.node_name ?? line.node}, goes to
            ${' '}${destinationsOf(line).join(' and ')}${line.tenant && `, tenant ${line.tenant}`}.
            ${line.node === cluster?.node && html` <a href=${whyOf(line)}>Why these labels?</a>`}
          </p>
        </div>`}
    </details>`;
}

export function Tail({ query, cluster }) {
  const selector = query.get('selector') ?? '';
  const [draft, setDraft] = useState(selector);
  const [turn, setTurn] = useState(0);
  const [isFrozen, setFrozen] = useState(false);
  const [{ lines, removed }, setListed] = useState(empty);
  // Shown instead, while the reader has frozen the list, scrolled back or selected text. The tail goes on.
  const [held, setHeld] = useState(null);
  const list = useRef();
  const search = useMemo(() => ({}), [selector, turn]);
  useLayoutEffect(() => {
    setListed(empty);
    setHeld(null);
    setFrozen(false);
    setDraft(selector);
  }, [search]);
  const { lost, refused, note, failure, gaps } = useTail(selector, linesPerSecond, true, fresh => {
    const isReading = isFrozen || hasSelection(list.current) || list.current?.getBoundingClientRect().top < 0;
    setHeld(isReading ? held ?? lines : null);
    setListed(before => prepend(before, fresh, linesMax));
  }, { entries: true, list: search });
  const shown = held ?? lines;
  const prefixOf = usePrefixes(shown);
  const isAmbiguous = useAmbiguity(shown);
  const showsNode = shown.some(line => line.node !== shown[0].node);
  const describeOrigin = line => (
    { prefix: prefixOf(line), showsSource: Boolean(line.pod) || isAmbiguous(line), showsNode });
  const shownRows = new Set(shown);
  const unseen = lines.filter(line => !shownRows.has(line)).length;
  const resume = () => {
    setFrozen(false);
    setHeld(null);
  };
  const jump = () => {
    getSelection().removeAllRanges();
    resume();
    scrollTo(0, 0);
  };
  const setFilter = filter => {
    if (filter === selector) setTurn(turn + 1);
    else location.hash = `${href('tail')}?${new URLSearchParams({ selector: filter })}`;
  };
  const apply = event => {
    event.preventDefault();
    setFilter(draft);
  };
  return html`
    <${Title} note="Lines of all nodes as they are read, newest first, with the labels that are stored.">Tail<//>
    <form class="tools" onSubmit=${apply}>
      <input class="text grow" value=${draft} aria-label="Which lines" spellcheck="false" placeholder=${examples}
        onInput=${event => setDraft(event.target.value)} />
      <button>Filter</button>
      <button type="button" aria-pressed=${isFrozen} onClick=${isFrozen ? resume : () => setFrozen(true)}>
        ${isFrozen ? 'Resume' : 'Freeze'}</button>
    </form>
    <p class="why">Words, a phrase, labels or LogQL. Earlier lines are in${' '}
      <a href=${`${href('logs')}?${new URLSearchParams({ filter: selector })}`}>Logs</a>.</p>
    <${Failure} failure=${failure} />
    <${Gaps} gaps=${gaps} />
    ${refused.map(reason => html`<${Failure} key=${reason} failure=${{ message: reason }} />`)}
    ${note && html`<p class="why">${note}</p>`}
    ${lost > 0 && html`<p class="why lost">${many(lost, 'line')} arrived too fast to be shown.
      ${' '}Delivery is not affected.</p>`}
    ${removed > 0 && html`
      <p class="why removed">The list keeps the newest ${linesMax} entries, and leaves out${' '}
        ${many(removed, 'older one')}.</p>`}
    ${shown.length === 0 && !failure && html`
      <p class="waiting">${isFrozen ? 'Frozen.' : 'Waiting for the next line …'}</p>`}
    ${unseen > 0 && html`
      <div class="newest"><button type="button" class="primary" onClick=${jump}>
        ↑ ${unseen >= linesMax && 'At least '}${many(unseen, 'new line')}</button></div>`}
    <div class="tail" ref=${list} onCopy=${copyRows}>${shown.map(line => html`
      <${Line} key=${line} line=${line} lines=${shown} cluster=${cluster} filter=${selector} setFilter=${setFilter}
        origin=${describeOrigin(line)} />`)}</div>`;
}
