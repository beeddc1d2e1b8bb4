// The frame: which screen is shown, the way to the others, the token, and what came of actions.
import { hasToken, keepToken, useAnswer } from './api.js';
import { Failure, href } from './parts.js';
import { html, render, useEffect, useState } from './preact.js';
import { Cluster } from './screens/cluster.js';
import { Components } from './screens/components.js';
import { Configuration } from './screens/configuration.js';
import { DeadLetters } from './screens/deadletters.js';
import { Flow } from './screens/flow.js';
import { LabelCounts } from './screens/labels.js';
import { Lanes } from './screens/lanes.js';
import { Logs } from './screens/logs.js';
import { Tail } from './screens/tail.js';
import { Tenants } from './screens/tenants.js';
import { XRay } from './screens/xray.js';

const screens = [
  ['flow', 'Flow', Flow],
  ['logs', 'Logs', Logs],
  ['tail', 'Tail', Tail],
  ['xray', 'X-ray', XRay],
  ['components', 'Components', Components],
  ['lanes', 'Lanes', Lanes],
  ['tenants', 'Tenants', Tenants],
  ['cluster', 'Cluster', Cluster],
  ['deadletters', 'Dead letters', DeadLetters],
  ['labels', 'Labels', LabelCounts],
  ['configuration', 'Configuration', Configuration],
];

const icon = new URL('icon.svg', import.meta.url).href;

// What problems of the overview link to.
const aliases = { nodes: 'cluster', spool: 'cluster', shards: 'cluster' };

/** The screen's name and what of it is meant, from the part of the address behind the #. */
function useRoute() {
  const read = () => {
    const [path, query] = location.hash.replace(/^#\/?/, '').split('?');
    const [name, ...rest] = path.split('/').map(decodeURIComponent);
    return { name, path: rest, query: new URLSearchParams(query) };
  };
  const [route, setRoute] = useState(read);
  useEffect(() => {
    const follow = ({ oldURL, newURL }) => {
      setRoute(read());
      if (oldURL.split('?')[0] === newURL.split('?')[0]) return; // the same screen shows something else
      scrollTo(0, 0);
      // Whoever reads with the keyboard or by ear goes on in the new screen.
      requestAnimationFrame(() => document.querySelector('h1')?.focus());
    };
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  return route;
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

/** @param reason what the node said */
function Locked({ reason, unlock }) {
  const hint = hasToken() ? 'The node does not take this token.' : /has no token/.test(reason) ? reason : null;
  const submit = event => {
    event.preventDefault();
    keepToken(event.target.elements.token.value.trim());
    unlock();
  };
  return html`
    <main class="locked">
      <form onSubmit=${submit}>
        <h1>This node asks for its token</h1>
        <p>It is in the file that <code>--server.http.token-file</code> names. This tab forgets it when it is
          closed.</p>
        <label>Token <input name="token" type="password" autocomplete="off" required autofocus /></label>
        <button class="primary">Open</button>
        <${Failure} failure=${hint && { message: hint }} />
      </form>
    </main>`;
}

function Frame() {
  const { name, path, query } = useRoute();
  const [isOpen, setOpen] = useState(false);
  const { data: cluster } = useAnswer('/api/v1/cluster', 10);
  const [id, title, Screen] = screens.find(([known]) => known === (aliases[name] ?? name)) ?? screens[0];
  const own = cluster?.members.find(member => member.id === cluster.node);
  useEffect(() => { document.title = `${title} · ${own?.name ?? 'Weir'}`; }, [title, own?.name]);
  return html`
    <a class="skip" href="#content" onClick=${event => {
      event.preventDefault();
      document.querySelector('h1')?.focus();
    }}>Skip to the content</a>
    <aside class=${isOpen ? 'open' : ''}>
      <a class="brand" href=${href('flow')}><img src=${icon} alt="" width="26" height="26" />Weir</a>
      <button type="button" class="menu" aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>${title}</button>
      <nav aria-label="Screens">${screens.map(([to, text]) => html`
        <a key=${to} href=${href(to)} aria-current=${to === id ? 'page' : undefined} onClick=${() => setOpen(false)}>
          ${text}</a>`)}</nav>
      ${own && html`<p class="node">${own.name}<br />Weir ${own.version}</p>`}
    </aside>
    <main id="content"><${Screen} key=${id} path=${path} query=${query} cluster=${cluster} /></main>`;
}

function App() {
  const [reason, setReason] = useState(null);
  useEffect(() => {
    const lock = ({ detail }) => setReason(detail);
    addEventListener('weir-locked', lock);
    return () => removeEventListener('weir-locked', lock);
  }, []);
  return html`
    ${reason === null ? html`<${Frame} />` : html`<${Locked} reason=${reason} unlock=${() => setReason(null)} />`}
    <${Notices} />`;
}

render(html`<${App} />`, document.body);
