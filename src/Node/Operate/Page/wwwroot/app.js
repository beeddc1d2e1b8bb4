// The frame: which screen is shown, the way to the others, the token, and what came of actions.
import { setReaderTenant, useAnswer } from './api.js';
import { ScreenLinks, isFleet } from './navigation.js';
import { Failure, href } from './parts.js';
import { html, render, useEffect, useLayoutEffect, useRef, useState } from './preact.js';
import { Alerts } from './screens/alerts.js';
import { Cluster } from './screens/cluster.js';
import { Components } from './screens/components.js';
import { Configuration } from './screens/configuration.js';
import { DeadLetters } from './screens/deadletters.js';
import { Flow } from './screens/flow.js';
import { LabelCounts } from './screens/labels.js';
import { Lanes } from './screens/lanes.js';
import { LogsViews } from './screens/logs-views.js';
import { Rollouts } from './screens/rollouts.js';
import { FindService } from './screens/services-finder.js';
import { Services } from './screens/services.js';
import { Tail } from './screens/tail.js';
import { Tenants } from './screens/tenants.js';
import { XRay } from './screens/xray.js';
import {
  getToken, hasClusterToken, isOpenBehindProxy, isStranger, isTokenAssigned, setRole, signIn, signOut,
} from './session.js';
import { StaleWarning } from './stale.js';

const screens = [
  { id: 'flow', title: 'Overview', Screen: Flow },
  { id: 'logs', title: 'Logs', Screen: LogsViews },
  { id: 'errors', title: 'Errors', Screen: LogsViews, path: ['logs', 'errors'] },
  { id: 'services', title: 'Services', Screen: Services },
  { id: 'alerts', title: 'Alerts', Screen: Alerts },
  { id: 'tail', title: 'Tail', Screen: Tail },
  { id: 'components', title: 'Components', Screen: Components, group: 'Pipeline' },
  { id: 'xray', title: 'X-ray', Screen: XRay, group: 'Pipeline' },
  { id: 'labels', title: 'Labels', Screen: LabelCounts, group: 'Pipeline' },
  { id: 'configuration', title: 'Configuration', Screen: Configuration, group: 'Pipeline' },
  { id: 'lanes', title: 'Lanes', Screen: Lanes, group: 'Delivery' },
  { id: 'tenants', title: 'Tenants', Screen: Tenants, group: 'Delivery' },
  { id: 'deadletters', title: 'Dead letters', Screen: DeadLetters, group: 'Delivery' },
  { id: 'cluster', title: 'Cluster', Screen: Cluster, group: 'Fleet' },
  { id: 'rollouts', title: 'Rollouts', Screen: Rollouts, group: 'Fleet' },
];

// A reader token does not open the routes of a single node, and one with tenants opens only their logs.
const nodeScreens = ['xray', 'components', 'configuration', 'rollouts'];
const tenantScreens = ['logs', 'errors', 'services', 'tail', 'alerts', 'labels'];

const icon = new URL('icon.svg', import.meta.url).href;

// What problems of the overview link to.
const aliases = { nodes: 'cluster', spool: 'cluster', shards: 'cluster' };

/** @param {string} part of the address, which may have a % that begins no escape */
function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** The screen's name and what of it is meant, from the part of the address behind the #. */
function useRoute() {
  const read = () => {
    const [path, query] = location.hash.replace(/^#\/?/, '').replace(/^errors\b/, 'logs/errors').split(/\?(.*)/);
    const [name, ...rest] = path.split('/').map(decode);
    return { name, path: rest, query: new URLSearchParams(query) };
  };
  const [route, setRoute] = useState(read);
  useLayoutEffect(() => {
    const follow = () => setRoute(read());
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  return route;
}

/**
 * Starts each new screen at its heading, for users of the keyboard or a screen reader. This is part of the render:
 * a frame later, the user may already be typing in a field.
 * @param {string} address the screen's address, without the query
 */
function useHeadingFocus(address) {
  const previous = useRef(address);
  useLayoutEffect(() => {
    if (previous.current === address) return;
    previous.current = address;
    scrollTo(0, 0);
    document.querySelector('h1')?.focus();
  }, [address]);
}

/** @type {(isAllowed: boolean) => string[]} the ids of the screens that Weir's problems link to */
function useTroubledScreens(isAllowed) {
  const { data } = useAnswer(isAllowed ? '/api/v1/overview' : null, 10);
  const names = (data?.problems ?? []).map(({ link }) => link.split(/[/?]/)[0]);
  return [...new Set(names.map(name => aliases[name] ?? name))].sort();
}

function Notices() {
  const [notice, setNotice] = useState(null);
  useEffect(() => {
    let timer = 0;
    const show = ({ detail }) => {
      clearTimeout(timer);
      setNotice(detail);
      if (!detail.isWrong) timer = setTimeout(() => setNotice(null), 6000);
    };
    addEventListener('weir-notice', show);
    return () => removeEventListener('weir-notice', show);
  }, []);
  return html`<div class="notices" role="status">${notice && html`
    <p class=${notice.isWrong ? 'wrong' : ''}>${notice.text}
      <button type="button" aria-label="Close" onClick=${() => setNotice(null)}>×</button></p>`}</div>`;
}

/**
 * A node without a configured token accepts the one that it writes for local commands. In the place of Alloy or
 * Promtail, it also keeps one in its storage.
 * @param {{command: string}} props the command that prints the stored token; empty if there is none
 */
function GeneratedToken({ command }) {
  if (command) {
    return html`
      <p>No token is configured, so Weir has generated one. It stays valid across restarts. This command prints it:</p>
      <p><code>${command}</code></p>
      ${/^(docker|podman) exec /.test(command) && html`
        <p>If Weir shares the network of another container, the id can be that container's.
          ${' '}Then use the name of Weir's container instead.</p>`}
      <p>To use your own, start the node with <code>WEIR_TOKEN</code> or <code>--server.http.token-file</code>.</p>`;
  }
  return html`
    <p>No token is configured. A node that listens on all addresses generates one at each start.
      With Docker Compose, this command prints it:</p>
    <p><code>docker compose exec weir sh -c 'grep -h . /dev/shm/weir-*.token'</code></p>
    <p>For a permanent token, start the node with <code>WEIR_TOKEN</code> or <code>--server.http.token-file</code>.</p>`;
}

const Logo = () => html`<img src=${icon} alt="" width="26" height="26" />Weir`;

const SignOut = () => getToken() && html`<button type="button" class="sign-out" onClick=${signOut}>Sign out</button>`;

const OpenAccess = () => isOpenBehindProxy && html`
  <p class="open-access" role="note">Weir itself does not restrict access: whoever passes this proxy can read the logs
    ${' '}and control the node. To require a token, start it with <code>--server.http.token-file</code>.</p>`;

/** @param reason what the node said */
function Locked({ reason, unlock }) {
  const hint = hasClusterToken() ? reason.message : getToken() ? 'The node rejected this token.' : null;
  const field = useRef();
  useLayoutEffect(() => field.current.focus(), []); // autofocus works only once in a page
  const submit = event => {
    event.preventDefault();
    const { token, stays } = event.target.elements;
    signIn(token.value.trim(), stays.checked);
    unlock();
  };
  return html`
    <main class="locked">
      <p class="brand"><${Logo} /></p>
      <form onSubmit=${submit}>
        <h1>This node requires a token</h1>
        ${isStranger && html`<p>Only the administrators of its host need none, and only without a reverse proxy.</p>`}
        ${reason.isGenerated ? html`<${GeneratedToken} command=${reason.command} />`
          : html`<p>Enter the token from <code>WEIR_TOKEN</code> or <code>--server.http.token-file</code>.</p>`}
        <p>In a fleet, an operator or reader token works too.</p>
        <label>Token <input name="token" type="password" autocomplete="off" required ref=${field}
          pattern="[ -~]+" title="A token has only ASCII characters." /></label>
        <label class="stays"><input name="stays" type="checkbox" /> Stay signed in</label>
        <button class="primary">Open</button>
        <${Failure} failure=${hint && { message: hint }} />
        <${SignOut} />
      </form>
    </main>`;
}

/** @param token role and tenants of the cluster token; null without one */
function Frame({ token }) {
  const { name, path, query } = useRoute();
  useHeadingFocus(href(name, ...path));
  const [isOpen, setOpen] = useState(false);
  const tenants = token?.tenants ?? [];
  const [chosen, setChosen] = useState(sessionStorage.getItem('weir-tenant'));
  const tenant = [query.get('tenant'), chosen].find(one => tenants.includes(one)) ?? tenants[0] ?? '';
  setReaderTenant(tenant);
  setRole(token?.role ?? '');
  const allowed = screens.filter(one =>
    tenant ? tenantScreens.includes(one.id) : token?.role !== 'reader' || !nodeScreens.includes(one.id));
  const wanted = name === 'logs' && path[0] === 'errors' ? 'errors' : aliases[name] ?? name;
  const { id, title, Screen } = allowed.find(one => one.id === wanted) ?? allowed[0];
  // The Cluster screen reads its own pages, so the frame needs only this node there.
  const { data: cluster } = useAnswer(
    tenant ? null : `/api/v1/cluster${id === 'cluster' ? '?limit=1&node=self' : ''}`, 10);
  const [hasFleet, setFleet] = useState(false); // outlasts the gap between two answers
  useEffect(() => { if (cluster) setFleet(isFleet(cluster)); }, [cluster]);
  const listed = allowed.filter(one => one.group !== 'Fleet' || hasFleet || one.id === id);
  const troubled = useTroubledScreens(!tenant);
  const choose = ({ target }) => {
    sessionStorage.setItem('weir-tenant', target.value);
    setChosen(target.value);
    location.hash = href(id);
  };
  const own = cluster?.members.find(member => member.id === cluster.node);
  useEffect(() => { document.title = `${title} · ${own?.name ?? 'Weir'}`; }, [title, own?.name]);
  return html`
    <a class="skip" href="#content" onClick=${event => {
      event.preventDefault();
      document.querySelector('h1')?.focus();
    }}>Skip to the content</a>
    <aside class=${isOpen ? 'open' : ''}>
      <a class="brand" href=${href('flow')}><${Logo} /></a>
      <${FindService} />
      <button type="button" class="menu" aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>${title}</button>
      <nav aria-label="Screens">
        <${ScreenLinks} screens=${listed} current=${id} troubled=${troubled} close=${() => setOpen(false)} />
        ${tenant && html`<select aria-label="Tenant" value=${tenant} onChange=${choose}>
          ${tenants.map(one => html`<option key=${one} value=${one}>Tenant ${one}</option>`)}</select>`}
        <${SignOut} /></nav>
      ${own && html`<p class="node">${own.name}<br />Weir ${own.version}</p>`}
    </aside>
    <main id="content">
      <${OpenAccess} />
      <${StaleWarning} />
      <${Screen} key=${`${id} ${tenant}`} path=${path} query=${query} cluster=${cluster} token=${token} />
    </main>`;
}

/** Finds out what a cluster token may see before any screen asks for it. */
function Session({ lock }) {
  const { data, failure } = useAnswer(hasClusterToken() ? '/api/v1/tokens/self' : null, 30);
  // A stranger gets a reduced overview, which the screens cannot show. This request leads to the login page first.
  const access = useAnswer(isStranger && !hasClusterToken() ? '/api/v1/cluster?limit=1&node=self' : null, 30);
  const isRejected = failure?.status === 403;
  useEffect(() => { if (isRejected && !isTokenAssigned) lock(failure); }, [failure]);
  if (isRejected && isTokenAssigned) {
    return html`<main class="locked"><p class="brand"><${Logo} /></p>
      <h1>No access</h1><p>The proxy has no valid token for your account.</p>
      <${Failure} failure=${failure} /></main>`;
  }
  const isWaiting = hasClusterToken() ? !data && !failure
    : isStranger && !access.data && (!access.failure || access.failure.status === 401);
  return isWaiting ? null : html`<${Frame} token=${data} />`;
}

function App() {
  const [reason, setReason] = useState(null);
  useEffect(() => {
    const lock = ({ detail }) => setReason(detail);
    addEventListener('weir-locked', lock);
    return () => removeEventListener('weir-locked', lock);
  }, []);
  return html`
    ${reason === null ? html`<${Session} lock=${setReason} />`
      : html`<${Locked} reason=${reason} unlock=${() => setReason(null)} />`}
    <${Notices} />`;
}

document.body.replaceChildren();
render(html`<${App} />`, document.body);
