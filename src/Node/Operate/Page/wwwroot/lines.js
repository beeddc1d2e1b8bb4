// Log lines as they come from the live tail, and what can be read off them.
import { showControls } from './ansi.js';
import { Refusal, follow } from './api.js';
import { createJoiner } from './entries.js';
import { moment } from './format.js';
import { findNew, skipGrown } from './identity.js';
import { html, useEffect, useRef, useState } from './preact.js';

export { Message } from './message.js';

const reconnectAfter = 2000; // milliseconds
const gapsMax = 3; // older ones are joined
const refusalsMax = 20;
const refreshEvery = 250; // milliseconds: as often as an eye follows

const levels = { fatal: 'wrong', critical: 'wrong', error: 'wrong', warn: 'late' };

export const moodOfLevel = level => levels[level] ?? 'plain';

/** The service, as the node names it; where there is none, the file or any label says more. */
export function nameOf({ service, display_name: name = service, file = '', labels }) {
  if (name !== 'unknown_service') return showControls(name);
  return showControls(file.split('/').at(-1) || (Object.values(labels).find(value => value !== name) ?? ''));
}

/**
 * Where the service is only a job, such as varlogs.
 * @param {import('./screens/logs-model.js').Line} line
 * @returns {string[]} the name of the file and the host; empty for any other line
 */
export const fileAndHostOf = ({ service, file, host, node_name: node }) =>
  (file && service !== 'unknown_service' ? [file.split('/').at(-1), host ?? node].filter(Boolean) : []);

/**
 * Puts the lines of a tail before others, newest first, and counts the rows that no longer fit.
 * @param {{ lines: object[], removed: number }} list
 * @param fresh oldest first
 */
export function prepend({ lines, removed }, fresh, most) {
  const all = [...findNew(lines, skipGrown(fresh)).added.reverse(), ...lines];
  return { lines: all.slice(0, most), removed: removed + Math.max(0, all.length - most) };
}

/** @type {(gaps: Gap[], gap: Gap) => Gap[]} */
function addGap(gaps, gap) {
  const [first, second, ...others] = gaps;
  return gaps.length < gapsMax ? [...gaps, gap] : [{ from: first.from, to: second.to }, ...others, gap];
}

const nothingMissed = { lost: 0, refused: [], note: '', failure: null, gaps: [] };

/** Whether somebody looks at this tab. */
function useVisible() {
  const [isVisible, setVisible] = useState(!document.hidden);
  useEffect(() => {
    const follow = () => setVisible(!document.hidden);
    document.addEventListener('visibilitychange', follow);
    return () => document.removeEventListener('visibilitychange', follow);
  }, []);
  return isVisible;
}

/** @param perSecond lines that each node sends at most: what nobody could read costs it nothing */
export const tailOf = (selector, perSecond) =>
  `/api/v1/tail?selector=${encodeURIComponent(selector)}&lines_per_second=${perSecond}`;

/**
 * Follows a selector while `isOn` and somebody looks, and reconnects.
 * @param perSecond lines of each node at most
 * @param got takes all lines since the last call, oldest first
 * @param {{ contains?: boolean, entries?: boolean, list?: unknown }} options `contains`: words also match inside
 *   longer words. `entries`: `got` takes whole entries, and takes an entry again when it has grown. `list`: another
 *   value says that the caller has emptied its list. Until then, all that the list lacks stays on record
 * @returns {{ lost: number, refused: string[], note: string, failure: Refusal | null, gaps: Gap[],
 *   closeGaps: (isFilled: (gap: Gap) => boolean) => void }}
 */
export function useTail(selector, perSecond, isOn, got, { contains = false, entries = false, list = selector } = {}) {
  const [state, setState] = useState(nothingMissed);
  const heardAt = useRef(0);
  const current = useRef();
  const isVisible = useVisible();
  current.current = { got, list };
  useEffect(() => {
    heardAt.current = 0;
    setState(nothingMissed);
  }, [list]);
  useEffect(() => {
    if (!isOn || !isVisible) return undefined;
    const stop = new AbortController();
    const join = entries ? createJoiner() : lines => lines;
    const change = make => setState(before => ({ ...before, ...make(before) }));
    let waiting = [];
    let lost = 0;
    const flush = () => {
      if (current.current.list !== list) return;
      if (waiting.length > 0) current.current.got(join(waiting));
      waiting = [];
      const lines = lost;
      if (lines > 0) change(before => ({ lost: before.lost + lines }));
      lost = 0;
    };
    const timer = setInterval(flush, refreshEvery);
    let retry = 0;
    let isOpen = false;
    const noteHeard = () => {
      const gap = { from: heardAt.current, to: Date.now() };
      heardAt.current = gap.to;
      if (isOpen) return;
      isOpen = true;
      change(({ gaps }) => ({ note: '', failure: null, gaps: gap.from > 0 ? addGap(gaps, gap) : gaps }));
    };
    const noteRefusal = ({ node_name: node, reason }) => change(({ refused }) => (
      { refused: [...new Set([...refused, `Lines of ${node} may be missing: ${reason}`])].slice(0, refusalsMax) }));
    const path = `${tailOf(selector, perSecond)}&contains=${contains}&entries=${entries}`;
    const connect = () => follow(path, (name, data) => {
      if (name === 'line') waiting.push(data);
      else if (name === 'lost') lost += data.lines;
      else if (name === 'note') change(() => ({ note: data.text }));
      else if (name === 'refused') noteRefusal(data);
    }, stop.signal, noteHeard).catch(cause => {
      if (stop.signal.aborted) return;
      isOpen = false;
      const isFinal = cause.status >= 400 && cause.status < 500;
      const reason = cause.status ? cause.message : 'The connection to the node is broken.';
      change(() => ({ failure: isFinal ? cause : new Refusal(0, `${reason} Reconnecting …`) }));
      heardAt.current ||= Date.now();
      if (!isFinal) retry = setTimeout(connect, reconnectAfter);
    });
    connect();
    return () => {
      stop.abort();
      flush();
      if (current.current.list === list) heardAt.current ||= Date.now(); // it was hidden before the node answered
      clearInterval(timer);
      clearTimeout(retry);
    };
  }, [selector, isOn, isVisible, contains, entries, list]);
  const closeGaps = isFilled => setState(before => ({ ...before, gaps: before.gaps.filter(gap => !isFilled(gap)) }));
  return { ...state, failure: isOn ? state.failure : null, closeGaps };
}

const Time = ({ at }) => html`<time datetime=${new Date(at).toISOString()}>${moment(at)}</time>`;

/**
 * @typedef {{ from: number, to: number }} Gap a time without a tail: it was broken, or its tab was hidden
 * @param {{ gaps: Gap[] }} props
 */
export const Gaps = ({ gaps }) => gaps.length > 0 && html`
  <p class="why gaps">The live view was interrupted, so it may lack the lines from${' '}
    ${gaps.map(({ from, to }, index) => html`
      ${index > 0 && ', and from '}<${Time} at=${from} /> to <${Time} at=${to} />`)}.</p>`;
