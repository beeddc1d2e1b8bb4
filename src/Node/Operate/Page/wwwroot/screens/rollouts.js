// The configuration of managed hosts: the latest rollout, each host's revision, the history and the diffs.
import { ask, useAnswer } from '../api.js';
import { ago, many, moment } from '../format.js';
import { Bar, Empty, Failure, Search, State, Table, Title, Waiting } from '../parts.js';
import { html, useState } from '../preact.js';

/**
 * @typedef {{ time: string, is_paused: boolean, author: string }} Pause
 * @typedef {{ number: number, time: string, action: string, revision: string, previous_revision: string,
 *   author: string, state: string, reason: string, is_paused?: boolean, pauses?: Pause[] }} Rollout
 * @typedef {{ id: string, name: string, state: string, revision: string, file: string, detail: string,
 *   remedy?: string }} Host
 */

const listedMax = 50;

/** @type {Record<string, [string, string]>} the text and mood of each state of a rollout or a host */
const states = {
  running: ['Running', 'late'], complete: ['Complete', 'well'], rolled_back: ['Rolled back', 'wrong'],
  failed: ['Failed', 'wrong'], trial: ['On trial', 'late'], pending: ['Pending', 'plain'],
  offline: ['Offline', 'paused'], current: ['Current', 'well'], unmanaged: ['Unmanaged', 'plain'],
  unknown: ['Unknown', 'late'], paused: ['Paused', 'paused'], declined: ['Declined', 'late'],
};

/** @param {string} revision */
const shorten = revision => revision.slice(0, 12) || 'local';

/** @param {{ state: string }} subject */
const showState = ({ state }) => html`<${State} mood=${states[state][1]}>${states[state][0]}<//>`;

/** @param {Rollout} rollout */
const getState = rollout => (rollout.is_paused ? 'paused' : rollout.state);

/** @param {Pause} pause */
const describePause = ({ time, is_paused: isPaused, author }) =>
  `${isPaused ? 'Paused' : 'Resumed'} ${author ? `by ${author}` : 'after the canary'}, ${moment(time)}.`;

/** @param {Rollout} rollout */
function showEvents(rollout) {
  const text = [...(rollout.pauses ?? []).map(describePause), rollout.reason].join(' ').trim();
  return text && html`<p class="why">${text}</p>`;
}

/** @param {string} path */
const readText = async (path, options) => (await ask(path, options)).text();

/** @param {{ rollout: Rollout, counts: Record<string, number> }} props */
function Progress({ rollout, counts }) {
  const { current = 0, trial = 0, pending = 0, failed = 0, declined = 0 } = counts;
  const online = current + trial + pending + failed + declined;
  const [text, mood] = states[getState(rollout)];
  const target = rollout.state === 'rolled_back' ? rollout.previous_revision : rollout.revision;
  return html`
    <p class="verdict"><${State} mood=${mood}>Rollout ${rollout.number}: ${text.toLowerCase()}<//></p>
    ${rollout.reason && html`<p class="why wrong">${rollout.reason}</p>`}
    ${rollout.is_paused && html`<p class="why">
      Continue it with <code>weir config resume</code>, or cancel it with <code>weir config rollback</code>.</p>`}
    <p><${Bar} part=${online > 0 ? current / online : 0} />
      ${` ${current} of ${many(online, 'online managed host')} updated to `}<code>${shorten(target)}</code>
      ${trial > 0 && `, ${trial} on trial`}${failed > 0 && `, ${failed} failed`}
      ${declined > 0 && `, ${declined} declined`}</p>`;
}

/** @param {{ number: number }} props */
function Diff({ number }) {
  const { data, failure } = useAnswer(`/api/v1/config/history/${number}`, 3600, readText);
  const kindOf = (/** @type {string} */ line) =>
    (/^\+(?!\+\+ )/.test(line) ? 'new' : /^-(?!-- )/.test(line) ? 'gone' : '');
  return html`
    <h2>Changes in rollout ${number}</h2>
    ${data === null ? html`<${Waiting} failure=${failure} />` : html`
      <div class="source" tabindex="0" role="region" aria-label="Diff">
        ${(data.trimEnd() || 'No file changed.').split('\n').map((line, index) => html`
          <div key=${index} class=${kindOf(line)}><span class="mark"></span><code>${line}</code></div>`)}
      </div>`}`;
}

/** @param {{ total: number }} props */
function Hosts({ total }) {
  const [name, setName] = useState('');
  const { data } = useAnswer(`/api/v1/config?limit=${listedMax}&host=${encodeURIComponent(name)}`, 2);
  return html`
    <h2>Hosts</h2>
    ${total > listedMax && html`
      <div class="tools"><${Search} value=${name} set=${setName} label="Find a host" /></div>
      <p class="why">Showing up to ${listedMax} of ${many(total, 'host')}, failed and unfinished ones first.</p>`}
    <${Table} label="Hosts" rows=${data?.hosts ?? []} keyOf=${(/** @type {Host} */ host) => host.id} columns=${[
      ['Host', host => host.name],
      ['State', showState],
      ['Revision', host => html`<code>${shorten(host.revision)}</code>`],
      ['File', host => host.file],
      ['Detail', host => (host.remedy ? `${host.detail}; ${host.remedy}` : host.detail), 'wide'],
    ]} />`;
}

/** @param {{ choose: (number: number) => void }} props */
function History({ choose }) {
  const { data } = useAnswer('/api/v1/config/history');
  return html`
    <h2>History</h2>
    <${Table} label="History" rows=${data ?? []} keyOf=${(/** @type {Rollout} */ one) => one.number} columns=${[
      ['Rollout', one => html`
        <button type="button" class="link" onClick=${() => choose(one.number)}>${one.number}: ${one.action}</button>`],
      ['Started', one => html`<span title=${moment(one.time)}>${ago(one.time)}</span>`],
      ['Revision', one => html`<code>${shorten(one.revision)}</code>`],
      ['Author', one => one.author],
      ['Outcome', one => showState({ state: getState(one) })],
    ]} below=${showEvents} />`;
}

export function Rollouts() {
  const [chosen, choose] = useState(0);
  const { data, failure } = useAnswer('/api/v1/config?limit=0', 2);
  const title = html`<${Title} note="The configuration of managed hosts">Rollouts<//>`;
  if (failure?.status === 409) {
    return html`${title}<${Empty} title="Rollouts need a fleet">
      Open the web UI of a writer to see which configuration its hosts run.<//>`;
  }
  if (!data) return html`<${Waiting} failure=${failure} />`;
  const total = Object.values(data.counts).reduce((sum, count) => sum + count, 0);
  return html`
    ${title}
    <${Failure} failure=${failure} />
    ${data.rollout ? html`<${Progress} rollout=${data.rollout} counts=${data.counts} />` : html`
      <${Empty} title="No revision has been applied yet">
        Join hosts with <code>--cluster.managed</code>, then run <code>weir config apply FOLDER</code>.<//>`}
    ${total > 0 && html`<section><${Hosts} total=${total} /></section>`}
    ${data.rollout && html`
      <section><${History} choose=${choose} /></section>
      <section><${Diff} number=${chosen || data.rollout.number} /></section>`}`;
}
