// Asks the node's API. The token stays in this tab: it is sent in a header, and never stands in a URL.
import { useEffect, useRef, useState } from './preact.js';

const tokenKey = 'weir-token';

/** An answer that is no success. `status` is 0 when the node did not answer. */
export class Refusal extends Error {
  constructor(status, text) {
    super(text);
    this.status = status;
  }
}

export function keepToken(token) {
  if (token) sessionStorage.setItem(tokenKey, token);
  else sessionStorage.removeItem(tokenKey);
}

export const hasToken = () => sessionStorage.getItem(tokenKey) !== null;

/** Whether the token is an operator or reader token of the cluster, rather than the node's own. */
export const hasClusterToken = () => /^weir-(operator|reader)-/.test(sessionStorage.getItem(tokenKey) ?? '');

let readerTenant = '';

/** A reader that is limited to tenants sees one at a time. Requests that name no tenant get this one. */
export function setReaderTenant(tenant) {
  readerTenant = tenant;
}

function withTenant(path) {
  if (!readerTenant || /[?&]tenant=/.test(path)) return path;
  return `${path}${path.includes('?') ? '&' : '?'}tenant=${encodeURIComponent(readerTenant)}`;
}

/** Asks and gives the response; a refusal is thrown with the text that the node gave. */
export async function ask(path, { method = 'GET', json, text, signal } = {}) {
  const headers = {};
  const token = sessionStorage.getItem(tokenKey);
  if (token) headers.Authorization = `Bearer ${token}`;
  if (json !== undefined) headers['Content-Type'] = 'application/json';
  const body = json === undefined ? text : JSON.stringify(json);
  let answer;
  try {
    answer = await fetch(withTenant(path), { method, headers, body, signal, cache: 'no-store' });
  } catch (failure) {
    if (signal?.aborted) throw failure;
    throw new Refusal(0, 'The node is unreachable. It may be stopped, or the network is down. Retrying.');
  }
  if (answer.ok) return answer;
  const refusal = new Refusal(answer.status, (await answer.text()).trim() || `status ${answer.status}`);
  const detail = { message: refusal.message, isGenerated: answer.headers.get('X-Weir-Token-Source') === 'generated' };
  if (answer.status === 401) dispatchEvent(new CustomEvent('weir-locked', { detail }));
  throw refusal;
}

export const get = async (path, options) => (await ask(path, options)).json();

export const post = (path, json) => ask(path, { method: 'POST', json });

/**
 * The newest answer of a path (null: ask nothing), asked again every so many seconds while somebody looks.
 * A failure leaves the answer before it in place. An answer that takes long is asked for less often.
 */
export function useAnswer(path, seconds = 3, read = get) {
  const [state, setState] = useState({ path: null, data: null, failure: null });
  const again = useRef(() => {});
  useEffect(() => {
    if (path === null) return undefined;
    const stop = new AbortController();
    let timer = 0;
    let dueAt = 0; // Infinity while a request runs
    const refresh = async () => {
      clearTimeout(timer);
      if (document.hidden) return;
      const began = performance.now();
      dueAt = Infinity;
      let next;
      try {
        next = { path, data: await read(path, { signal: stop.signal }), failure: null };
      } catch (failure) {
        if (stop.signal.aborted) return;
        next = { path, failure };
      }
      if (stop.signal.aborted) return;
      setState(before => ({ data: before.path === path ? before.data : null, ...next }));
      clearTimeout(timer);
      const pause = Math.max(seconds * 1000, (performance.now() - began) * 10);
      dueAt = Date.now() + pause;
      timer = setTimeout(refresh, pause);
    };
    // A return to the tab repeats no request that is still running or fresh, because some scan the store.
    const resume = () => {
      if (dueAt === Infinity) return;
      clearTimeout(timer);
      timer = setTimeout(refresh, Math.max(0, dueAt - Date.now()));
    };
    again.current = refresh;
    document.addEventListener('visibilitychange', resume);
    refresh();
    return () => {
      stop.abort();
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', resume);
    };
  }, [path, seconds]);
  const isCurrent = state.path === path;
  return {
    data: isCurrent ? state.data : null, failure: isCurrent ? state.failure : null, refresh: () => again.current(),
  };
}

/** Server-sent events of a path, until the signal. Calls `got(name, data)` for each. */
export async function follow(path, got, signal) {
  const reader = (await ask(path, { signal })).body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  while (true) {
    const { done, value } = await reader.read();
    if (done) throw new Refusal(0, 'The node ended the connection.');
    const events = (rest + value).split('\n\n');
    rest = events.pop();
    for (const event of events) {
      const [, name, data] = /^event: (.*)\ndata: (.*)$/s.exec(event) ?? [];
      if (name) got(name, JSON.parse(data));
    }
  }
}
