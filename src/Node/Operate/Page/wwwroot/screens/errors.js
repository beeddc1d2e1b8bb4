// The Errors tab of Logs: each kind of error once, with new and growing ones first.
import { showControls } from '../ansi.js';
import { ago, count, many, moment, withLocalTimes } from '../format.js';
import { Empty, Failure, Prose, href } from '../parts.js';
import { html, useState } from '../preact.js';
import { usePrefixes } from '../scopes.js';
import { errorsPathOf, linkToKind, wantedErrorsOf } from './errors-model.js';
import { Advice, useAdvice } from './logs-advice.js';
import { useVocabulary } from './logs-filter.js';
import { parametersOf } from './logs-model.js';
import { LogsTabs } from './logs-tabs.js';
import { Ask } from './logs.js';
import { partialOf, useOnce } from './patterns-model.js';
import { Trend } from './patterns.js';

const limit = 200;

/** @param {{ change: string }} props */
export const Change = ({ change }) => change && html`<span class=${`change ${change}`}>${change}</span>`;

/**
 * A job such as varlogs does not say where to look.
 * @param {{ kind: import('./errors-model.js').Kind }} props
 */
export const Place = ({ kind: { host, file } }) => file && html`
  <small class="file">${showControls(`${file} on ${host}`)}</small>`;

/** @param {{ kind: import('./errors-model.js').Kind }} props */
export const AfterDeploy = ({ kind: { deploy } }) => deploy && html`
  <small class="deploy">${showControls(deploy)}</small>`;

/** @param {{ kind: import('./errors-model.js').Kind, prefix: string, link: string }} props */
const Row = ({ kind, prefix, link }) => html`
  <li>
    <b class="service">${prefix}<wbr />${showControls(kind.service)}
      ${kind.tenant && html` <small>${kind.tenant}</small>`}</b>
    <span class="what"><${Change} change=${kind.written_ms ? 'old' : kind.change} />
      <a href=${link}>${showControls(kind.title)}</a>
      <${Place} kind=${kind} /><${AfterDeploy} kind=${kind} /></span>
    <${Trend} trend=${kind.trend} />
    <b class="number" title=${many(kind.count, 'entry', 'entries')}>${count(kind.count)}</b>
    <small class="seen"><span title=${moment(kind.last_ms)}>last ${ago(kind.last_ms)}</span>
      ${' '}<span>${kind.written_ms ? 'written' : 'first'} ${moment(kind.written_ms ?? kind.first_ms)}</span></small>
  </li>`;

/** @param {{ label: string, kinds: import('./errors-model.js').Kind[], query: URLSearchParams }} props */
export function Kinds({ label, kinds, query }) {
  const prefixOf = usePrefixes(kinds);
  return kinds.length > 0 && html`
    <ol class="kinds" aria-label=${label}>${kinds.map(kind => html`
      <${Row} key=${`${kind.tenant} ${kind.scope} ${kind.service} ${kind.id}`} kind=${kind} prefix=${prefixOf(kind)}
        link=${linkToKind(kind, Object.fromEntries(query))} />`)}</ol>`;
}

/** @param {import('./errors-model.js').KindList} list */
function describe({ errors, count: entries, kinds, basis }) {
  const shown = errors.length < kinds ? ` The first ${count(errors.length)} are listed.` : '';
  return [kinds > 0 && `${many(entries, 'error')} of ${many(kinds, 'kind')}.${shown}`, ...basis.notes]
    .filter(Boolean).map(withLocalTimes).join(' ');
}

/** @param {{ query: URLSearchParams }} props */
export function Errors({ query }) {
  const [turn, setTurn] = useState(0);
  const wanted = wantedErrorsOf(query);
  const known = useVocabulary(wanted);
  /** @type {{ data?: import('./errors-model.js').KindList, failure?: Error }} */
  const { data, failure } = useOnce(errorsPathOf({ ...wanted, limit, turn }));
  const silenced = data?.errors.filter(kind => kind.silence) ?? [];
  const partial = data && partialOf(data.basis);
  const advice = useAdvice(wanted, { lines: [], isBusy: data?.kinds !== 0 });
  /** @param {Record<string, string>} change */
  const go = change => {
    const all = (change.since ?? wanted.since) ? '' : 'on';
    location.hash = `${href('logs', 'errors')}?${parametersOf({ ...Object.fromEntries(query), ...change, all })}`;
  };
  return html`
    <div class="logs errors">
      <${LogsTabs} query=${query} current="Errors" />
      <${Ask} wanted=${wanted} go=${go} again=${() => setTurn(turn + 1)} known=${known} />
      <${Failure} failure=${failure ?? partial} />
      <div class="summary">
        <p aria-live="polite" aria-busy=${(!data && !failure) || undefined}>
          ${data ? html`<${Prose} text=${describe(data)} />` : !failure && 'Grouping …'}</p>
        ${['node', 'tenant'].filter(name => wanted[name]).map(name => html`
          <button key=${name} type="button" class="link" onClick=${() => go({ [name]: '' })}>All ${name}s</button>`)}
      </div>
      ${data?.kinds === 0 && html`
        <${Empty} title=${partial ? 'No errors on the nodes that answered' : 'No errors found'}>
          <${Advice} advice=${advice} query=${query} go=${go} />
          Entries with the level error, critical or fatal are grouped here.<//>`}
      <${Kinds} label="Kinds of errors" kinds=${data?.errors.filter(kind => !kind.silence) ?? []} query=${query} />
      ${silenced.length > 0 && html`
        <details class="silenced"><summary>${many(silenced.length, 'silenced kind')}</summary>
          <${Kinds} label="Silenced kinds" kinds=${silenced} query=${query} /></details>`}
    </div>`;
}
