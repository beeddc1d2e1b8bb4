// Asks the node's API.
import { useEffect, useRef, useState } from './preact.js';
import { getToken, hasClusterToken, isTokenAssigned, root } from './session.js';
import { setStale } from './stale.js';

// Milliseconds. A broken connection can stay silent instead of failing.
const overdueMin = 15_000;
const answerMax = 120_000;
export const retryAfter = 3000;
const silenceMax = 20_000; // a tail has a comment every 5 s

const ownTokenPath = '/api/v1/tokens/self';

/** An answer that is no success. `status` is 0 when the node did not answer. */
export class Refusal extends Error {
  constructor(status, text) {
    super(text);
    this.status = status;
  }
}

/** Whether the node or its proxy is down, so that the same request may succeed later. */
export const isTemporary = failure => failure?.status === 0 || failure?.status >= 502;

/** The failure, for a request that is repeated. */
export const announceRetry = failure =>
  (failure?.status === 0 ? new Refusal(0, `${failure.message} Retrying.`) : failure);

/** The user is signed in to the fleet, but the route belongs to one node. */
class NodeTokenNeeded extends Refusal {
  constructor() {
    super(403, 'This screen needs the token of this node, because an operator token covers only the screens of the '
      + `fleet.${isTokenAssigned ? '' : ' To enter that token, sign out.'}`);
  }
}

let readerTenant = '';

/** A reader that is limited to tenants sees one at a time. Requests that name no tenant get this one. */
export function setReaderTenant(tenant) {
  readerTenant = tenant;
}

/** Screens change the parameter `turn` to repeat a request. The API has no such parameter, so it is not sent. */
function locate(path) {
  const [route, search] = path.split(/\?(.*)/s);
  const parameters = new URLSearchParams(search);
  parameters.delete('turn');
  if (readerTenant && !parameters.has('tenant') && route !== ownTokenPath) parameters.set('tenant', readerTenant);
  const query = `${parameters}`;
  return root.origin + root.pathname + route.slice(1) + (query && `?${query}`);
}

/** Asks and gives the response; a refusal is thrown with the text that the node gave. */
export async function ask(path, { method = 'GET', json, text, signal } = {}) {
  const headers = { 'X-Weir-Token': getToken() }; // Authorization may hold the password of a proxy
  if (json !== undefined) headers['Content-Type'] = 'application/json';
  const body = json === undefined ? text : JSON.stringify(json);
  let answer;
  try {
    answer = await fetch(locate(path), { method, headers, body, signal, cache: 'no-store', redirect: 'manual' });
  } catch (failure) {
    if (signal?.aborted && signal.reason.name !== 'TimeoutError') throw failure;
    throw new Refusal(0, 'The node is unreachable. It may be stopped, or the network is down.');
  }
  if (answer.ok) return answer;
  throw await readRefusal(answer, path);
}

/**
 * Weir explains a refusal in text. A proxy sends a page, a redirect to its login, or nothing.
 * @param {Response} answer
 * @param {string} path
 */
async function readRefusal(answer, path) {
  const { status, headers } = answer;
  const isPage = headers.get('Content-Type')?.startsWith('text/html');
  const message = isPage ? '' : (await answer.text()).trim();
  const isGenerated = headers.get('X-Weir-Token-Source') === 'generated';
  if (isGenerated || (message && headers.get('WWW-Authenticate')?.endsWith(' realm="weir"'))) {
    // Every node of a fleet passes this route to a writer, so a challenge there means that the token opens nothing.
    if (hasClusterToken() && path !== ownTokenPath) return new NodeTokenNeeded();
    const detail = { message, isGenerated, command: decodeURIComponent(headers.get('X-Weir-Token-Command') ?? '') };
    if (!isTokenAssigned) dispatchEvent(new CustomEvent('weir-locked', { detail }));
    return new Refusal(401, message);
  }
  if (status === 401 || answer.type === 'opaqueredirect')
    return new Refusal(401, 'The proxy in front of Weir requires you to sign in. Reload the page.');
  if (!message && status >= 502) return new Refusal(status, `The proxy cannot reach the node (status ${status}).`);
  return new Refusal(status, message || (isPage ? `The proxy answered with status ${status}.` : `status ${status}`));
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
    let answeredAt = 0;
    let took = 0;
    const refresh = async () => {
      clearTimeout(timer);
      if (document.hidden) return;
      const began = performance.now();
      dueAt = Infinity;
      timer = setTimeout(() => setStale(stop, answeredAt), Math.max(overdueMin, 3 * took));
      let next;
      try {
        const signal = AbortSignal.any?.([stop.signal, AbortSignal.timeout(answerMax)]) ?? stop.signal;
        next = { path, data: await read(path, { signal }), failure: null };
        answeredAt = Date.now();
        took = performance.now() - began;
      } catch (failure) {
        next = { path, failure: announceRetry(failure) };
      }
      if (stop.signal.aborted) return;
      setStale(stop, next.failure ? answeredAt : 0);
      setState(before => ({ data: before.path === path ? before.data : null, ...next }));
      clearTimeout(timer);
      if (next.failure instanceof NodeTokenNeeded) return; // the node would log each further attempt
      const usual = Math.max(seconds * 1000, next.failure ? 0 : took * 10);
      const pause = isTemporary(next.failure) ? Math.min(usual, retryAfter) : usual;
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
      setStale(stop, 0);
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', resume);
    };
  }, [path, seconds]);
  const isCurrent = state.path === path;
  return {
    data: isCurrent ? state.data : null, failure: isCurrent ? state.failure : null, refresh: () => again.current(),
  };
}

/** Server-sent events, until the signal. Calls `got(name, data)` for each, and `heard()` for any data. */
export async function follow(path, got, signal, heard = () => {}) {
  const connection = new AbortController();
  const close = () => connection.abort();
  signal.addEventListener('abort', close);
  let watchdog = setTimeout(close, silenceMax);
  try {
    const { body } = await ask(path, { signal: connection.signal });
    const reader = body.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = ''; ;) {
      const { done, value } = await reader.read();
      if (done) throw new Refusal(0, 'The node ended the connection.');
      clearTimeout(watchdog);
      watchdog = setTimeout(close, silenceMax);
      heard();
      const events = (rest + value).split('\n\n');
      rest = events.pop();
      for (const event of events) {
        const [, name, data] = /^event: (.*)\ndata: (.*)$/s.exec(event) ?? [];
        if (name) got(name, JSON.parse(data));
      }
    }
  } finally {
    close();
    clearTimeout(watchdog);
    signal.removeEventListener('abort', close);
  }
}
