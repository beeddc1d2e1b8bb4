// One kind of error: when and where it occurs, and its latest entry with the whole stack trace.
import { removeSequences, showControls } from '../ansi.js';
import { copyText } from '../field-table.js';
import { parseJson, parseLogfmt } from '../fields.js';
import { isLogQl } from '../filter.js';
import { ago, count, exactly, many, moment, nanoseconds, withLocalTimes } from '../format.js';
import { idOf } from '../identity.js';
import { isNested, textOf } from '../json.js';
import { marked } from '../message.js';
import { Empty, Failure, Labels, Waiting, href } from '../parts.js';
import { html, useRef } from '../preact.js';
import { usePrefixes } from '../scopes.js';
import { FirstOccurrence, linkToMoment, useOnset } from './errors-first.js';
import { errorsPathOf, wantedErrorsOf, withinScope } from './errors-model.js';
import { SilenceButton } from './errors-silence.js';
import { Change } from './errors.js';
import { placeOf } from './logs-line.js';
import { parametersOf } from './logs-model.js';
import { LogsTabs } from './logs-tabs.js';
import { partialOf, useOnce } from './patterns-model.js';
import { Trend } from './patterns.js';

/** @typedef {import('./errors-model.js').Kind} Kind */

const hostsShown = 8;

/** @type {(value: unknown, path: string[]) => string[][]} */
const listFields = (value, path) => (isNested(value)
  ? Object.entries(value).flatMap(([name, child]) => listFields(child, [...path, name]))
  : [[path.join('.'), textOf(value)]]);

/**
 * A trace in a JSON field, a logfmt value or metadata is printed with its line breaks, below the other fields.
 * @param {import('./logs-model.js').Line} entry
 */
export function unfold(entry) {
  const text = removeSequences(entry.line);
  const isTrace = (/** @type {string[]} */ [, value]) => value.includes('\n');
  const fields = listFields(parseJson({ ...entry, line: text }) ?? parseLogfmt(text) ?? {}, []);
  const head = fields.some(isTrace) ? fields.filter(one => !isTrace(one)).map(one => one.join('=')).join(' ')
    : entry.line;
  const traces = [...fields, ...Object.entries(entry.fields ?? {})].filter(isTrace);
  return [head, ...traces.map(([name, value]) => `${name}:\n${value}`)].join('\n\n');
}

/** @param {{ kind: Kind, prefix: string, since: string }} props */
function Facts({ kind, prefix, since }) {
  const hosts = kind.hosts ?? [];
  const range = /^\d+[a-z]+$/.test(since) ? ` in the last ${since}` : since && ' in the range';
  return html`
    <dl class="facts">
      <div><dt>Service</dt>
        <dd>${prefix}${showControls(kind.service)}${kind.tenant && `, tenant ${kind.tenant}`}</dd></div>
      <div><dt>Entries${range}</dt><dd>${count(kind.count)} <${Trend} trend=${kind.trend} /></dd></div>
      <div><dt>Last seen</dt><dd title=${exactly(kind.last_ms)}>${ago(kind.last_ms)}</dd></div>
      <div><dt>First stored</dt><dd title=${exactly(kind.first_ms)}>
        <a href=${linkToMoment(kind.first_ms, kind.tenant)}>${moment(kind.first_ms)}</a></dd></div>
      ${hosts.length > 0 && html`
        <div><dt>${many(hosts.length, 'host')}</dt><dd>${hosts.slice(0, hostsShown)
          .map(host => `${showControls(host.name)} (${count(host.count)})`).join(', ')}
          ${hosts.length > hostsShown && ', …'}</dd></div>`}
    </dl>`;
}

/** @param {{ kind: Kind, prefix: string, wanted: import('./logs-model.js').Wanted }} props */
function Details({ kind, prefix, wanted: { filter: typed, contains, since, until, node } }) {
  const { entry } = kind;
  const filter = withinScope(`${typed} error_kind=${kind.id}`, kind);
  const search = { filter, tenant: kind.tenant, node, ...kind.count > 0 && { since, until } };
  const text = entry && unfold(entry);
  const { data: onset, failure } = useOnset({ ...search, contains });
  /** @param {Record<string, string>} [more] */
  const linkTo = more => `${href('logs')}?${parametersOf({ ...search, whole: contains ? '' : 'on', ...more })}`;
  const opened = onset && { order: 'oldest', line: idOf(onset.first), ...placeOf(onset.first) };
  const article = useRef();
  const showOnset = () => {
    const section = article.current.querySelector('.onset');
    section.focus({ preventScroll: true });
    section.scrollIntoView();
  };
  return html`
    <article class="kind" ref=${article}>
      <h2><${Change} change=${kind.written_ms ? 'old' : kind.change} />${showControls(kind.title)}</h2>
      ${kind.deploy && html`<p class="deploy">${showControls(kind.deploy)}</p>`}
      <${Facts} kind=${kind} prefix=${prefix} since=${since} />
      <p class="tools">
        <a class="button" href=${linkTo()}>Show all entries</a>
        ${onset && html`
          <button type="button" onClick=${showOnset}>Show how it began</button>
          <a class="button" href=${linkTo(opened)}>Show the context</a>`}
        ${entry && html`
          <button type="button" onClick=${() => copyText(removeSequences(text))}>Copy</button>`}
        <${SilenceButton} kind=${kind} />
      </p>
      ${entry && html`
        <h3>Latest entry <small>${[exactly(nanoseconds(entry.timestamp)), entry.node_name, entry.source]
          .filter(Boolean).map(showControls).join(' · ')}</small></h3>
        <pre class="block">${marked(text, null)}</pre>
        ${entry.cut_bytes > 0 && html`<p class="why">${count(entry.cut_bytes)} more bytes are not shown.</p>`}
        <${Labels} labels=${entry.labels} />`}
      <${Failure} failure=${failure} />
      ${onset && html`<${FirstOccurrence} onset=${onset} isEarliest=${!kind.count || !kind.previous_count} />`}
    </article>`;
}

/** @param {{ id: string, query: URLSearchParams }} props */
export function ErrorKind({ id, query }) {
  const wanted = wantedErrorsOf(query);
  const filter = isLogQl(wanted.filter) ? '' : wanted.filter; // LogQL cannot be combined with a kind
  /** @type {{ data?: import('./errors-model.js').KindList, failure?: Error }} */
  const { data, failure } = useOnce(errorsPathOf({ ...wanted, filter, id }));
  const kinds = data?.errors ?? [];
  const prefixOf = usePrefixes(kinds);
  const ofScope = kinds.filter(kind =>
    kind.scope === query.get('scope') && kind.service === (query.get('name') ?? kind.service));
  return html`
    <div class="logs errors">
      <${LogsTabs} query=${query} current="Errors" />
      <p class="why"><a href=${`${href('logs', 'errors')}?${query}`}>← All errors</a></p>
      ${data ? html`<${Failure} failure=${partialOf(data.basis)} />` : html`<${Waiting} failure=${failure} />`}
      ${(ofScope.length > 0 ? ofScope : kinds).map(kind => html`
        <${Details} key=${`${kind.tenant} ${kind.scope} ${kind.service}`} kind=${kind} prefix=${prefixOf(kind)}
          wanted=${{ ...wanted, filter }} />`)}
      ${data?.errors.length === 0 && html`
        <${Empty} title="No stored entry has this kind">
          Its entries may have left the embedded store, or come from a node that stores no lines.
          ${' '}${withLocalTimes(data.basis.notes.join(' '))}<//>`}
    </div>`;
}
