// Log lines as they come from the live tail, and what can be read off them.
import { showControls } from './ansi.js';
import { Refusal, follow } from './api.js';
import { createJoiner } from './entries.js';
import { moment } from './format.js';
import { html, useEffect, useRef, useState } from './preact.js';

export { Message } from './message.js';

const copiesWithin = 200; // lines among which another destination's copy is looked for

const reconnectAfter = 2000; // milliseconds
const gapsMax = 3;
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
 * Puts lines before others, newest first. A line comes once for each destination, and is one line here.
 * @param fresh oldest first
 */
export function prepend(lines, fresh, most) {
  const all = [...lines];
  const keyOf = line => `${line.timestamp} ${line.node} ${line.line}`;
  const known = new Map(all.slice(0, copiesWithin).map(line => [keyOf(line), line]));
  for (const line of fresh) {
    const same = known.get(keyOf(line));
    if (same) same.destinations.add(line.destination);
    else if (!line.destinations) { // an entry that has grown is listed already
      line.destinations = new Set([line.destination]);
      known.set(keyOf(line), line);
      all.unshift(line);
    }
  }
  return all.slice(0, most);
}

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
 * @param {{ contains?: boolean, entries?: boolean }} options `contains`: words also match inside longer words.
 *   `entries`: `got` takes whole entries, and takes an entry again when it has grown
 * @returns {{ lost: number, refused: string[], note: string, failure: Refusal | null, gaps: Gap[] }}
 */
export function useTail(selector, perSecond, isOn, got, { contains = false, entries = false } = {}) {
  const [state, setState] = useState({ lost: 0, refused: [], note: '', failure: null, gaps: [] });
  const heardAt = useRef(0);
  const take = useRef();
  const isVisible = useVisible();
  take.current = got;
  useEffect(() => {
    heardAt.current = 0;
    setState({ lost: 0, refused: [], note: '', failure: null, gaps: [] });
  }, [selector, isOn, contains, entries]);
  useEffect(() => {
    if (!isOn || !isVisible) return undefined;
    const stop = new AbortController();
    const join = entries ? createJoiner() : lines => lines;
    let waiting = [];
    let lost = 0;
    const timer = setInterval(() => {
      if (waiting.length > 0) take.current(join(waiting));
      waiting = [];
      if (lost > 0) setState(before => ({ ...before, lost: before.lost + lost }));
      lost = 0;
    }, refreshEvery);
    let retry = 0;
    let isOpen = false;
    const noteHeard = () => {
      const gap = heardAt.current > 0 ? [{ from: heardAt.current, to: Date.now() }] : [];
      heardAt.current = Date.now();
      if (isOpen) return;
      isOpen = true;
      setState(before => (
        { ...before, refused: [], note: '', failure: null, gaps: [...before.gaps, ...gap].slice(-gapsMax) }));
    };
    const path = `${tailOf(selector, perSecond)}&contains=${contains}&entries=${entries}`;
    const connect = () => follow(path, (name, data) => {
      if (name === 'line') waiting.push(data);
      else if (name === 'lost') lost += data.lines;
      else if (name === 'note') setState(before => ({ ...before, note: data.text }));
      else if (name === 'refused') setState(before => ({ ...before, refused: [...before.refused, data.reason] }));
    }, stop.signal, noteHeard).catch(cause => {
      if (stop.signal.aborted) return;
      isOpen = false;
      heardAt.current ||= Date.now();
      const isFinal = cause.status >= 400 && cause.status < 500;
      const reason = cause.status ? cause.message : 'The connection to the node is broken.';
      setState(before => ({ ...before, failure: isFinal ? cause : new Refusal(0, `${reason} Reconnecting …`) }));
      if (!isFinal) retry = setTimeout(connect, reconnectAfter);
    });
    connect();
    return () => {
      stop.abort();
      clearInterval(timer);
      clearTimeout(retry);
    };
  }, [selector, isOn, isVisible, contains, entries]);
  return state;
}

/**
 * @typedef {{ from: number, to: number }} Gap a time without a tail: it was broken, or its tab was hidden
 * @param {{ gaps: Gap[] }} props
 */
export const Gaps = ({ gaps }) => gaps.length > 0 && html`
  <p class="why gaps">The live view was interrupted, so it may lack the lines from${' '}
    ${gaps.map(({ from, to }) => `${moment(from)} to ${moment(to)}`).join(', and from ')}.</p>`;
