// What several screens are made of.
import { showControls } from './ansi.js';
import { holdActions, isRepeated, useHeld } from './double-click.js';
import { Digits, isNested } from './json.js';
import { html, useEffect, useRef, useState } from './preact.js';
import { isReader } from './session.js';

/** The address of a screen, or of one thing on it. */
export const href = (...path) => `#/${path.map(encodeURIComponent).join('/')}`;

/** Says in a corner what came of an action. */
export const say = (text, isWrong = false) =>
  dispatchEvent(new CustomEvent('weir-notice', { detail: { text, isWrong } }));

export const Title = ({ children, note }) => html`
  <header class="title"><h1 tabindex="-1">${children}</h1>${note && html`<p>${note}</p>`}</header>`;

export const Failure = ({ failure }) => failure && html`
  <p class="failure" role="alert">${failure.message}</p>`;

/**
 * Names the nodes whose part a list lacks.
 * @param {{ missing?: string[] | null }} props
 */
export const Incomplete = ({ missing }) => html`
  <${Failure} failure=${Boolean(missing?.length) && { message: `The list is incomplete: ${missing?.join('; ')}.` }} />`;

export const capital = text => text.replace(/^[a-z](?=[a-z]* )/, letter => letter.toUpperCase());

/** A text with commands between backticks, as a sentence begins. */
export const Prose = ({ text }) => capital(text).split('`').map((part, index) => (
  index % 2 === 1 ? html`<code>${part}</code>` : part));

/** @param {{ steps?: string[], text: string }} props without steps, the text is the only one */
export const Remedy = ({ steps, text }) => (steps ?? [text]).map(step => html`
  <span class="step"><${Prose} text=${showControls(step)} /></span>`);

export const Empty = ({ title, children }) => html`
  <div class="empty"><h2>${title}</h2><p>${children}</p></div>`;

/** What stands in place of an answer that is not there yet. */
export const Waiting = ({ failure }) => (failure
  ? html`<${Failure} failure=${failure} />` : html`<p class="waiting" aria-busy="true">Loading …</p>`);

/** @param mood well, late, wrong, paused or plain */
export const State = ({ mood, children }) => html`<span class=${`state ${mood}`}>${children}</span>`;

/** A part of a whole as a bar; its text stands beside it. */
export const Bar = ({ part, mood = 'well' }) => html`
  <span class="bar" aria-hidden="true"><i class=${mood} style=${{ width: `${Math.min(1, part) * 100}%` }}></i></span>`;

/**
 * Does something when pressed, once at a time, and says what came of it.
 * @param busy stands on the button meanwhile
 * @param onlyReads the action changes nothing on a node, so a reader gets the button too
 * @param isDone disables the button. Unlike a removed button, it keeps the focus
 */
export function Act({ run, ask, children, kind = '', busy, onlyReads = false, isDone = false }) {
  const [isBusy, setBusy] = useState(false);
  const [isAsking, setAsking] = useState(false);
  const isHeld = useHeld();
  const button = useRef();
  useEffect(() => () => {
    // What was pressed may go with what it was about. Whoever works with the keyboard goes on at the top then.
    if (document.activeElement === button.current)
      queueMicrotask(() => document.querySelector('h1')?.focus());
  }, []);
  const act = async () => {
    setBusy(true);
    try {
      const text = await run();
      if (text) say(text);
    } catch (failure) {
      say(failure.message, true);
    }
    setBusy(false);
  };
  const press = click => {
    if (isBusy || isDone || isRepeated(click)) return;
    if (ask) setAsking(true);
    else holdActions(click, act());
  };
  if (isReader() && !onlyReads) return null;
  return html`
    <button type="button" ref=${button} class=${isBusy || isDone ? `${kind} dimmed` : kind}
      aria-disabled=${isBusy || isDone || isHeld} onClick=${press}>${isBusy && busy ? busy : children}</button>
    ${isAsking && html`<${Question} ...${ask} answer=${(isSure, click) => {
      setAsking(false);
      if (isSure) holdActions(click, act());
    }} />`}`;
}

/** Asks back before what cannot be undone. To close the dialog gives the focus back to the button. */
function Question({ title, text, verb, answer }) {
  const dialog = useRef();
  useEffect(() => dialog.current.showModal(), []);
  // Not by the dialog's close event: that one comes late, when the button may have been pressed again already.
  const close = isSure => event => {
    if (event.detail > 1) return; // the dialog has opened under a double click
    dialog.current.close();
    answer(isSure, event);
  };
  return html`
    <dialog ref=${dialog} onCancel=${close(false)} aria-labelledby="question">
      <h2 id="question">${title}</h2>
      <p>${text}</p>
      <div class="actions">
        <button type="button" onClick=${close(false)}>Cancel</button>
        <button type="button" class="danger" onClick=${close(true)}>${verb}</button>
      </div>
    </dialog>`;
}

export const Search = ({ value, set, label }) => html`
  <input type="search" class="search" value=${value} placeholder=${label} aria-label=${label}
    onInput=${event => set(event.target.value)} />`;

/** JSON as a tree that opens by the click or the Enter key. */
export function Tree({ value, name }) {
  const label = name !== undefined && html`<span class="key">${name}</span>`;
  if (!isNested(value)) {
    const kind = value instanceof Digits ? 'number' : typeof value;
    return html`<div class="leaf">${label} <span class=${`value ${kind}`}>${showControls(String(value))}</span></div>`;
  }
  const entries = Object.entries(value);
  if (entries.length === 0)
    return html`<div class="leaf">${label} <span class="value">${Array.isArray(value) ? '[ ]' : '{ }'}</span></div>`;
  const children = entries.map(([key, child]) => html`<${Tree} key=${key} name=${key} value=${child} />`);
  const size = Array.isArray(value) ? `[${entries.length}]` : `{${entries.length}}`; // a bare number reads as a value
  return name === undefined ? html`<div class="tree">${children}</div>` : html`
    <details class="branch"><summary>${label} <span class="value">${size}</span></summary>${children}
    </details>`;
}

export const Labels = ({ labels }) => html`
  <span class="labels">${Object.entries(labels).map(([name, value]) => html`
    <span key=${name}><b>${name}</b>${showControls(String(value))}</span>`)}</span>`;

const moods = {
  idle: 'well', sending: 'well', throttled: 'late', retrying: 'wrong', misconfigured: 'wrong', orphaned: 'late',
  paused: 'paused',
};

/** How a lane does: its colour wherever it is drawn. */
export const moodOf = lane => (lane.is_paused ? 'paused' : lane.refused_lately > 0 ? 'wrong'
  : moods[lane.state] === 'well' && lane.lag_seconds > 60 ? 'late' : moods[lane.state] ?? 'plain');

/** Lanes that have no endpoint. A host spools for `@writers` until a writer names the destination's endpoints. */
const placeholders = new Map([['@unrouted', 'Unrouted'], ['@writers', 'No endpoint yet'], ['@broker', 'The broker']]);

/** The endpoint without what the tenant's name repeats. */
export const endpointOf = lane => placeholders.get(lane.endpoint) ?? lane.endpoint.replace(/^@/, '').split('#')[0];

/** A lane on which an agent hands over to the cluster's writers. */
export const isOfBroker = lane => lane.endpoint === '@broker';

/**
 * Whether the lane gets no new data, because the full backlog of another endpoint blocks their common sources.
 * @typedef {{ id: string, node: string, destination: string, tenant: string, blocked_sources: string[] }} FedLane
 * @param {FedLane} lane
 * @param {FedLane[]} blocking the lanes that block sources
 */
export const isStarved = (lane, blocking) => blocking.some(other => other.id !== lane.id
  && other.node === lane.node && other.destination === lane.destination && other.tenant === lane.tenant);

/** Given, or a part of the endpoint's name. */
export const tenantOf = ({ tenant, endpoint }) => tenant || endpoint.split('#')[1] || '';

/**
 * Keeps each row in the place where it first appeared, so that nobody presses a button of the wrong row.
 * @template T
 * @param {T[]} rows new ones are appended in this order
 * @param {(row: T) => string} keyOf
 * @returns {T[]}
 */
export function useStableOrder(rows, keyOf) {
  const places = useRef(new Map());
  const placeOf = row => places.current.get(keyOf(row)) ?? places.current.size;
  const ordered = rows.toSorted((one, other) => placeOf(one) - placeOf(other));
  places.current = new Map(ordered.map((row, place) => [keyOf(row), place]));
  return ordered;
}

/**
 * Rows of facts; on a phone each row stands as a card, unless it is so short that it fits.
 * @param columns [title, row => cell, 'number' | 'wide' | 'act' | undefined]; what is undefined or false is left out
 */
export function Table({ columns, rows, keyOf, label, above, below, isShort }) {
  const shown = columns.filter(Boolean);
  return html`
    <table class=${isShort ? 'short' : 'cards'} aria-label=${label}>
      <thead><tr>${shown.map(([title, , kind]) => html`
        <th key=${title} scope="col" class=${kind}><span>${title}</span></th>`)}</tr></thead>
      ${rows.map(row => {
        const more = below?.(row);
        const heading = above?.(row);
        return html`
          <tbody key=${keyOf(row)}>
            ${heading && html`<tr class="above"><td colspan=${shown.length}>${heading}</td></tr>`}
            <tr>${shown.map(([title, cell, kind]) => html`
              <td key=${title} class=${kind} data-name=${title}>${cell(row)}</td>`)}</tr>
            ${more && html`<tr class="below"><td colspan=${shown.length}>${more}</td></tr>`}
          </tbody>`;
      })}
    </table>`;
}
