// The filter field with its completions.
import { showControls } from '../ansi.js';
import { get } from '../api.js';
import { complete } from '../filter-advice.js';
import { examples } from '../filter.js';
import { html, useEffect, useLayoutEffect, useMemo, useRef, useState } from '../preact.js';
import { topValues } from './logs-fields.js';
import { levels } from './logs-histogram.js';
import { parametersOf } from './logs-model.js';

/**
 * @typedef {import('../filter-advice.js').Vocabulary} Vocabulary
 * @typedef {import('./logs-model.js').Line} Line
 */

const sampledLines = 300;

/**
 * The labels of the time range, and the fields of its newest lines, whatever the filter is. Spools are skipped,
 * because they have no index. Without an answer there are only fewer completions.
 * @param {import('./logs-model.js').Wanted} wanted
 * @param {Line[]} [loaded] the lines on the screen
 * @returns {{ vocabulary: Vocabulary, load: () => void }} nothing is requested before `load`
 */
export function useVocabulary({ since, until, node, tenant }, loaded) {
  const [isNeeded, setNeeded] = useState(false);
  const [labels, setLabels] = useState([]);
  const [sample, setSample] = useState([]);
  const range = `${parametersOf({ since, until, node, tenant, spool: 'false' })}`;
  useEffect(() => {
    if (!isNeeded) return undefined;
    const stop = new AbortController();
    get(`/api/v1/logs/counts?${range}`, stop).then(counts => setLabels(counts.labels))
      .then(() => get(`/api/v1/logs?${range}&limit=${sampledLines}`, stop)).then(found => setSample(found.lines))
      .catch(() => {});
    return () => stop.abort();
  }, [isNeeded, range]);
  const vocabulary = useMemo(() => {
    const known = new Map([['service', new Set()], ['level', new Set(levels)]]);
    /** @type {(name: string, value: string) => void} */
    const add = (name, value) => {
      if (name === 'level' || name === 'detected_level') return;
      const short = name === 'service_name' ? 'service' : name;
      known.set(short, (known.get(short) ?? new Set()).add(value));
    };
    for (const { name, value } of labels) add(name, value);
    const lines = isNeeded ? [...sample, ...loaded ?? []] : [];
    for (const line of lines) Object.entries(line.labels).forEach(([name, value]) => add(name, value));
    for (const { name, values } of topValues(lines, true)) values.forEach(([value]) => add(name, value));
    return known;
  }, [isNeeded, labels, sample, loaded]);
  return { vocabulary, load: () => setNeeded(true) };
}

/**
 * A combobox. Enter searches for the typed text unless the arrow keys have chosen a completion.
 * @param {{ value: string, set: (value: string) => void, known: ReturnType<typeof useVocabulary>,
 *   placeholder?: string }} props
 */
export function FilterField({ value, set, known, placeholder = examples }) {
  const input = useRef();
  const [caret, setCaret] = useState(-1); // -1: the list is closed
  const [active, setActive] = useState(-1);
  const nextCaret = useRef(-1);
  const completions = caret < 0 ? [] : complete(value, caret, known.vocabulary);
  const isOpen = completions.length > 0;
  useLayoutEffect(() => {
    if (nextCaret.current >= 0) input.current.setSelectionRange(nextCaret.current, nextCaret.current);
    nextCaret.current = -1;
  });
  useLayoutEffect(() => {
    /** @param {KeyboardEvent} event */
    const focus = event => {
      if (event.key !== '/' || event.target instanceof HTMLInputElement) return;
      event.preventDefault();
      input.current.focus();
      input.current.select();
    };
    addEventListener('keydown', focus);
    return () => removeEventListener('keydown', focus);
  }, []);
  /** @param {number} at */
  const openAt = at => {
    setCaret(at);
    setActive(-1);
  };
  /** @param {import('../filter-advice.js').Completion} completion */
  const accept = completion => {
    nextCaret.current = completion.caret;
    set(completion.filter);
    openAt(completion.isName ? completion.caret : -1);
  };
  /** @param {KeyboardEvent} event */
  const onKey = event => {
    if (event.isComposing) return;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (isOpen && step) setActive(step > 0 ? (active + 1) % completions.length : Math.max(-1, active - 1));
    else if (completions[active] && (event.key === 'Enter' || event.key === 'Tab')) accept(completions[active]);
    else if (step > 0) /** @type {HTMLElement} */ (document.querySelector('.found, .kinds a'))?.focus();
    else {
      if (isOpen && event.key === 'Escape') event.stopPropagation();
      if (/^(Enter|Escape|Arrow.*|Home|End)$/.test(event.key)) openAt(-1);
      return;
    }
    event.preventDefault();
  };
  return html`
    <div class="filter grow">
      <input class="text" ref=${input} value=${value} role="combobox" aria-label="Filter" aria-keyshortcuts="/"
        aria-autocomplete="list" aria-expanded=${isOpen} aria-controls=${isOpen ? 'completions' : undefined}
        aria-activedescendant=${completions[active] && `completion-${active}`} spellcheck="false" autocomplete="off"
        autocapitalize="off" placeholder=${placeholder} onKeyDown=${onKey} onBlur=${() => openAt(-1)}
        onFocus=${known.load} onInput=${({ target }) => {
          set(target.value);
          openAt(target.selectionStart);
        }} />
      ${isOpen && html`
        <ul id="completions" role="listbox" aria-label="Suggestions" onMouseDown=${event => event.preventDefault()}>
          ${completions.map((one, index) => html`
            <li key=${one.text} id=${`completion-${index}`} class="text" role="option" aria-selected=${index === active}
              onClick=${() => accept(one)}>${showControls(one.text)}</li>`)}</ul>`}
    </div>`;
}
