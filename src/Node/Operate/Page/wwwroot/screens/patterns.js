// The Patterns tab of Logs: which messages make up the volume.
import { showControls } from '../ansi.js';
import { bytes, count, duration, many, share } from '../format.js';
import { Bar, Empty, Failure, href } from '../parts.js';
import { html, useState } from '../preact.js';
import { useVocabulary } from './logs-filter.js';
import { parametersOf, wantedOf } from './logs-model.js';
import { LogsTabs } from './logs-tabs.js';
import { Ask } from './logs.js';
import { filterOf, partialOf, useOnce } from './patterns-model.js';
import { PatternStage } from './patterns-stage.js';

const limit = 100;
const epoch = '1970-01-01T00:00:00Z';
const moods = { warn: 'late', error: 'wrong', critical: 'wrong', fatal: 'wrong' };

/** @param {number} perSecond */
function lineRate(perSecond) {
  if (perSecond >= 1) return `${count(perSecond)}/s`;
  if (perSecond * 60 >= 1) return `${count(perSecond * 60)}/min`;
  return perSecond * 3600 >= 1 ? `${count(perSecond * 3600)}/h` : '< 1/h';
}

/** @param {{ trend: number[] }} props */
export function Trend({ trend }) {
  const most = Math.max(1, ...trend);
  return trend.length > 0 && html`
    <svg viewBox=${`0 0 ${trend.length} 1`} preserveAspectRatio="none" role="img"
      aria-label=${`Lines over time: ${trend.join(', ')}`}>
      ${trend.map((lines, i) => html`<rect key=${i} x=${i} y=${1 - lines / most} width=".8" height="1" />`)}
    </svg>`;
}

/** @param {{ pattern: import('./patterns-model.js').Pattern, asked: Record<string, string>, link: string }} props */
function Row({ pattern, asked, link }) {
  const [isOpen, setOpen] = useState(false);
  const parts = showControls(pattern.template.trim() || '(empty line)').split(/(<\*>)/);
  return html`
    <li>
      <div class="measures">
        <b><${Bar} part=${pattern.share} />${share(pattern.share)}</b>
        <span>${bytes(pattern.bytes)}</span>
        <span>${many(pattern.lines, 'line')}, ${lineRate(pattern.lines_per_second)}</span>
        <${Trend} trend=${pattern.trend} />
        ${pattern.level !== 'unknown' && html`<span class=${moods[pattern.level]}>${pattern.level}</span>`}
        ${pattern.change && html`<strong>${pattern.change}</strong>`}
        <small>${pattern.services.join(', ')}</small>
        <button type="button" aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>Drop or sample</button>
      </div>
      <a class="template text" href=${link} title="Show the lines">
        ${parts.map((part, i) => (i % 2 ? html`<var>${part}</var>` : part))}</a>
      <code class=${isOpen ? 'example' : 'example short'}>${showControls(pattern.example)}</code>
      ${isOpen && html`<${PatternStage} pattern=${pattern} asked=${asked} />`}
    </li>`;
}

/** @param {{ query: URLSearchParams }} props */
export function Patterns({ query }) {
  const [turn, setTurn] = useState(0);
  const wanted = { ...wantedOf(query), since: query.get('since') || (query.has('all') ? '' : '1h') };
  const known = useVocabulary(wanted);
  const asked = { ...wanted, since: wanted.since || epoch };
  /** @type {{ data?: import('./patterns-model.js').PatternList, failure?: Error }} */
  const { data, failure } = useOnce(`/api/v1/logs/patterns?${parametersOf({ ...asked, limit, turn })}`);
  /** @param {Record<string, string>} change */
  const go = change => {
    const all = (change.since ?? wanted.since) ? '' : 'on';
    location.hash = `${href('logs', 'patterns')}?${parametersOf({ ...Object.fromEntries(query), ...change, all })}`;
  };
  /** @param {import('./patterns-model.js').Pattern} pattern */
  const linkOf = pattern => `${href('logs')}?${parametersOf({
    ...wanted, contains: '', filter: filterOf(pattern, wanted.filter), follow: data.basis.is_estimate ? 'on' : '',
  })}`;
  return html`
    <div class="logs patterns">
      <${LogsTabs} query=${query} current="Patterns" />
      <${Ask} wanted=${wanted} go=${go} again=${() => setTurn(turn + 1)} known=${known} />
      <${Failure} failure=${failure ?? (data && partialOf(data.basis))} />
      <div class="summary">
        <p aria-live="polite">${data ? `${many(data.lines, 'line')}, ${bytes(data.bytes)} in `
          + `${duration(data.basis.seconds)}. ${data.basis.notes.join(' ')}` : !failure && 'Grouping …'}</p>
        ${['node', 'tenant'].filter(name => wanted[name]).map(name => html`
          <button key=${name} type="button" class="link" onClick=${() => go({ [name]: '' })}>All ${name}s</button>`)}
      </div>
      ${data?.lines === 0 && html`<${Empty} title="No line matches">Try a longer period or another filter.<//>`}
      ${data?.lines > 0 && html`
        <ol aria-label="Patterns">
          ${data.patterns.map(one => html`<${Row} key=${one.id} pattern=${one} asked=${asked} link=${linkOf(one)} />`)}
          ${data.other.lines > 0 && html`
            <li class="measures"><b><${Bar} part=${data.other.share} />${share(data.other.share)}</b>
              <span>${bytes(data.other.bytes)}</span><span>${many(data.other.lines, 'line')}</span>other</li>`}
        </ol>`}
    </div>`;
}
