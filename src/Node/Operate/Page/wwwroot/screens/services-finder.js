// Ctrl-K: opens a service from a part of its name, or of a container's.
import { showControls } from '../ansi.js';
import { useAnswer } from '../api.js';
import { Waiting, href } from '../parts.js';
import { html, useLayoutEffect, useRef, useState } from '../preact.js';
import { ServiceState, findName, idOfService, servicesPath } from './services-table.js';

const matchesShown = 10;
const namesEvery = 60; // seconds

/** @param {{ close: () => void }} props */
function Finder({ close }) {
  /** @type {{ data: import('./services-table.js').ServiceList | null, failure: Error | null }} */
  const { data, failure } = useAnswer(`${servicesPath}?brief=true`, namesEvery);
  const [text, setText] = useState('');
  const [place, setPlace] = useState(0);
  const dialog = useRef();
  useLayoutEffect(() => dialog.current.showModal(), []);
  const rank = (/** @type {string} */ name) =>
    [name === text, name.startsWith(text), name.includes(text), true].indexOf(true);
  const matches = (data?.services ?? []).filter(service => findName(service, text))
    .sort((one, other) => rank(one.name) - rank(other.name)).slice(0, matchesShown);
  /** @param {import('./services-table.js').Service} service */
  const open = service => {
    dialog.current.close();
    location.hash = href('services', idOfService(service));
  };
  /** @param {KeyboardEvent} event */
  const press = event => {
    const step = { ArrowDown: 1, ArrowUp: matches.length - 1 }[event.key];
    if (!matches[place] || (step === undefined && event.key !== 'Enter')) return;
    event.preventDefault();
    if (step === undefined) open(matches[place]);
    else setPlace((place + step) % matches.length);
  };
  /** @param {{ target: HTMLInputElement }} event */
  const type = ({ target }) => {
    setText(target.value);
    setPlace(0);
  };
  return html`
    <dialog class="finder" ref=${dialog} aria-label="Find a service" onClose=${close}
      onClick=${(/** @type {Event} */ event) => event.target === dialog.current && dialog.current.close()}>
      <input role="combobox" aria-label="Service or container" placeholder="Service or container" spellcheck=${false}
        aria-expanded="true" aria-controls="matches" aria-activedescendant=${matches[place] && `match-${place}`}
        value=${text} onInput=${type} onKeyDown=${press} />
      <ul id="matches" role="listbox" aria-label="Matches">${matches.map((service, index) => html`
        <li key=${idOfService(service)} id=${`match-${index}`} role="option" aria-selected=${index === place}
          onClick=${() => open(service)}>
          <b>${showControls(idOfService(service))}</b>
          <small>${findName(service, text) !== service.name && showControls(findName(service, text))}</small>
          <${ServiceState} ...${service} /></li>`)}</ul>
      ${data ? matches.length === 0 && html`<p class="why">Nothing matches.</p>`
        : html`<${Waiting} failure=${failure} />`}
    </dialog>`;
}

export function FindService() {
  const [isOpen, setOpen] = useState(false);
  useLayoutEffect(() => {
    /** @param {KeyboardEvent} event */
    const press = event => {
      if (event.key !== 'k' || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      setOpen(true);
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  }, []);
  return html`
    <button type="button" class="find" aria-keyshortcuts="Control+K Meta+K" onClick=${() => setOpen(true)}>
      <span>Find<span> service</span></span><kbd>Ctrl K</kbd></button>
    ${isOpen && html`<${Finder} close=${() => setOpen(false)} />`}`;
}
