// The stage that drops or samples one pattern, with its measured effect. Nothing is applied from here.
import { showControls } from '../ansi.js';
import { BuiltInHint } from '../built-in.js';
import { bytes, duration, many, share } from '../format.js';
import { Failure } from '../parts.js';
import { html, useRef, useState } from '../preact.js';
import { copy } from './labels.js';
import { parametersOf } from './logs-model.js';
import { partialOf, useOnce } from './patterns-model.js';

const actions = [['0', 'Drop all'], ['0.01', 'Keep 1 %'], ['0.1', 'Keep 10 %'], ['0.5', 'Keep 50 %']];
const day = 86_400;
const anyPlace = { advice: 'Add the stage at the end of the last loki.process that these lines pass.' };

/** @param {{ measured: import('./patterns-model.js').Stage }} props */
function Measured({ measured: { stage, reason, effect, also_matches: others, warnings, basis, places } }) {
  const block = useRef();
  return html`
    <p><b>${`Saves ${many(effect.saved_lines, 'line')} and ${bytes(effect.saved_bytes)}`}</b>
      ${` in ${duration(basis.seconds)}${basis.is_estimate ? ' (estimate)' : ''}: `}
      ${`${share(effect.saved_bytes / Math.max(1, effect.bytes))} of the volume, `}
      ${`about ${bytes(effect.saved_bytes / basis.seconds * day)} a day.`}
      ${warnings.length === 0 && ' It matched no errors and no other pattern.'}</p>
    <${Failure} failure=${partialOf(basis)} />
    <${Failure} failure=${warnings.length > 0 && { message: warnings.join('\n') }} />
    ${others.length > 0 && html`
      <ul aria-label="Also matches">${others.map(other => html`
        <li key=${other.id}>
          ${many(other.lines, 'line')}: <code>${showControls(other.template)}</code></li>`)}</ul>`}
    <pre class="block" ref=${block}>${stage}</pre>
    <p><button type="button" onClick=${() => copy(block.current)}>Copy the stage</button></p>
    ${(places?.length ? places : [anyPlace]).map(({ advice }) => html`<p key=${advice} class="why">${advice}</p>`)}
    <${BuiltInHint} />
    <p class="why">After a reload, the ledger counts the dropped lines as <code>${reason}</code>.</p>`;
}

/** @param {{ pattern: import('./patterns-model.js').Pattern, asked: Record<string, string> }} props */
export function PatternStage({ pattern: { id, expression }, asked }) {
  const [keep, setKeep] = useState('0');
  const { data, failure } = useOnce(`/api/v1/logs/patterns/stage?${parametersOf({ ...asked, id, expression, keep })}`);
  return html`
    <div class="reduction">
      <p><select aria-label="Action" value=${keep} onChange=${event => setKeep(event.target.value)}>
        ${actions.map(([value, text]) => html`<option key=${value} value=${value}>${text}</option>`)}</select></p>
      <${Failure} failure=${failure} />
      ${data ? html`<${Measured} measured=${data} />` : !failure && html`<p class="waiting">Running the stage …</p>`}
    </div>`;
}
