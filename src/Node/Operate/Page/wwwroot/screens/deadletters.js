// What endpoints have rejected: why, an example, when Weir tries it again, and a resend.
import { ask, get, post, useAnswer } from '../api.js';
import { ago, bytes, count, many, moment, nanoseconds } from '../format.js';
import { Message } from '../message.js';
import { Act, Empty, Failure, Title, Waiting, endpointOf, href, tenantOf, useStableOrder } from '../parts.js';
import { html, useState } from '../preact.js';

const perRequest = 1000;
const sampleEntries = 5;

/** All letters, with what the node could not say. */
async function read(path, options) {
  const answer = await ask(path, options);
  return { letters: await answer.json(), missing: answer.headers.get('Weir-Missing') };
}

/** The endpoint's message, without the stream, the times and the counts that differ from one push to the next. */
const causeOf = ({ detail }) =>
  detail.split('\n')[0].replace(/^\d+ errors like: /, '').replace(/\{.*\}|\{.*/, '').replace(/\d+/g, '0');

/** Letters that were refused for one reason, of one endpoint and tenant. */
function groupsOf(letters) {
  const groups = new Map();
  for (const letter of letters) {
    const key = [letter.endpoint, letter.tenant, letter.reason, causeOf(letter), !letter.next_step].join('\n');
    const group = groups.get(key) ?? { key, newest: letter, next: letter, letters: [], entries: 0, bytes: 0 };
    group.letters.push(letter);
    group.entries += letter.entries;
    group.bytes += letter.line_bytes;
    if (letter.at > group.newest.at) group.newest = letter;
    if (letter.next_attempt_at < group.next.next_attempt_at) group.next = letter;
    groups.set(key, group);
  }
  return [...groups.values()].sort((a, b) => b.entries - a.entries);
}

/** Asks every node that keeps some of them, in turns of what a request takes. */
async function steer(letters, verb) {
  let done = 0;
  for (const node of new Set(letters.map(letter => letter.node))) {
    const ids = letters.filter(letter => letter.node === node).map(letter => letter.id);
    for (let at = 0; at < ids.length; at += perRequest) {
      const answer = await post(`/api/v1/deadletters/${verb}`, { ids: ids.slice(at, at + perRequest), node });
      const { resent, discarded } = await answer.json();
      done += resent ?? discarded;
    }
  }
  return done;
}

/**
 * Resends the letters beyond the listed ones too. All are listed first, so that none that is rejected again is resent.
 * @returns {Promise<string>} what to say of it
 */
async function resendAll() {
  let page = await read(`/api/v1/deadletters?limit=${perRequest}`);
  let { letters, missing } = page;
  while (page.letters.length >= perRequest) {
    page = await read(`/api/v1/deadletters?limit=${perRequest}&after=${page.letters.at(-1).id}`);
    letters = letters.concat(page.letters);
    missing ??= page.missing;
  }
  const sent = `${many(await steer(letters, 'resend'), 'push', 'pushes')} sent again.`;
  if (missing) throw new Error(`${sent} Others may remain: ${missing}`);
  return sent;
}

/**
 * @typedef {{ id: number, node: string, entries: number, reason: string, tenant: string }} Letter
 * @typedef {{ timestamp: string, stream: string, line: string, metadata?: string, cut_bytes?: number }} Entry
 */

/**
 * A page of a letter's entries. Many letters are more requests than the node takes at once.
 * @param {Letter} letter
 * @param {number} from entries to pass over
 * @returns {Promise<{ entries: Entry[], omitted: number, from: number }>}
 */
async function pageOf(letter, from) {
  while (true) {
    try {
      return await get(`/api/v1/deadletters/${letter.id}?node=${encodeURIComponent(letter.node)}&from=${from}`);
    } catch (failure) {
      if (failure.status !== 429) throw failure;
      await new Promise(resume => setTimeout(resume, 1000));
    }
  }
}

/**
 * All entries of a letter, up to the first page that its node does not give.
 * @param {Letter} letter
 * @returns {Promise<Entry[]>}
 */
async function entriesOf(letter) {
  let entries = [];
  while (true) {
    const page = await pageOf(letter, entries.length);
    if (page.from !== entries.length) return entries;
    entries = entries.concat(page.entries);
    if (page.omitted === 0) return entries;
  }
}

/**
 * Saves the entries as a file, an entry a line. It throws where the file does not have all of them whole.
 * @param {Letter[]} letters
 * @returns {Promise<string>} what to say of it
 */
async function save(letters) {
  const lines = [];
  let [missing, cut] = [0, 0];
  for (const letter of letters) {
    const entries = await entriesOf(letter);
    missing += Math.max(0, letter.entries - entries.length);
    cut += entries.filter(entry => entry.cut_bytes > 0).length;
    for (const entry of entries)
      lines.push(`${JSON.stringify({ ...entry, reason: letter.reason, tenant: letter.tenant })}\n`);
  }
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob(lines, { type: 'application/x-ndjson' }));
  link.download = 'dead-letters.ndjson';
  link.click();
  URL.revokeObjectURL(link.href);
  const saved = `${many(lines.length, 'entry', 'entries')} saved to dead-letters.ndjson.`;
  if (missing + cut === 0) return saved;
  throw new Error([
    `The export is not complete. ${saved}`,
    missing > 0 && `${count(missing)} more cannot be read, because they are damaged.`,
    cut > 0 && `${many(cut, 'line is', 'lines are')} cut at 1 MiB.`,
  ].filter(Boolean).join(' '));
}

function Sample({ letter }) {
  const { data, failure } = useAnswer(`/api/v1/deadletters/${letter.id}?node=${encodeURIComponent(letter.node)}`, 600);
  if (!data) return html`<${Waiting} failure=${failure} />`;
  return html`
    <ol class="lines">${data.entries.slice(0, sampleEntries).map((entry, index) => html`
      <li key=${index}><time>${entry.timestamp && moment(nanoseconds(entry.timestamp))}</time>
        <${Message} line=${entry} /></li>`)}</ol>
    ${data.fault && html`<p class="why">No more can be read: ${data.fault}.</p>`}
    <p class="why"><code>${data.entries[0]?.stream}</code></p>`;
}

function Group({ group, refresh }) {
  const [isOpen, setOpen] = useState(false);
  const { newest, letters } = group;
  const then = run => async () => {
    const text = await run();
    refresh();
    return text;
  };
  return html`
    <li>
      <h2>${many(group.entries, 'entry', 'entries')} <small>${bytes(group.bytes)} · last ${ago(newest.at)}</small></h2>
      <p class="cause">${newest.detail || newest.reason}</p>
      <p><small>${[
        `${endpointOf(newest)} answered ${newest.status_code || 'nothing'}`,
        tenantOf(newest) && `tenant ${tenantOf(newest)}`, newest.reason.replaceAll('_', ' '),
      ].filter(Boolean).join(' · ')}</small></p>
      <p class="why">${group.next.next_step ?? 'These entries wait until you resend or discard them'}.</p>
      <div class="actions start">
        <button type="button" aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>
          ${isOpen ? 'Hide the sample' : 'Show a sample'}</button>
        <${Act} run=${then(async () => `${many(await steer(letters, 'resend'), 'push', 'pushes')} sent again.`)}>
          Send again<//>
        <${Act} onlyReads run=${() => save(letters)}>Export<//>
        <${Act} kind="danger" run=${then(async () =>
          `${many(await steer(letters, 'discard'), 'push', 'pushes')} discarded.`)} ask=${{
          title: `Discard ${many(group.entries, 'entry', 'entries')}?`, verb: 'Discard',
          text: 'This permanently deletes them. Export them first if you may need them.',
        }}>Discard<//>
      </div>
      ${isOpen && html`<${Sample} letter=${newest} />`}
    </li>`;
}

export function DeadLetters() {
  const { data, failure, refresh } = useAnswer('/api/v1/deadletters?limit=1000', 10, read);
  const groups = useStableOrder(groupsOf(data?.letters ?? []), group => group.key);
  if (!data) return html`<${Waiting} failure=${failure} />`;
  return html`
    <${Title} note="Rejected data stays here until it is delivered or discarded.">Dead letters<//>
    <${Failure} failure=${failure} />
    ${data.missing && html`<${Failure} failure=${{ message: `The list is incomplete. ${data.missing}` }} />`}
    ${data.letters.length >= perRequest && html`
      <p class="why">The oldest ${count(data.letters.length)} pushes are shown. Resolve them to see more.</p>`}
    ${(groups.length > 1 || data.letters.length >= perRequest) && html`
      <p class="tools"><${Act} run=${() => resendAll().finally(refresh)} busy="Sending …">Send all again<//></p>`}
    ${groups.length === 0 ? html`
      <${Empty} title="No dead letters">
        The <a href=${href('flow')}>Overview</a> accounts for every line, including discarded ones.<//>`
      : html`
      <ol class="groups">${groups.map(group => html`
        <${Group} key=${group.key} group=${group} refresh=${refresh} />`)}</ol>`}`;
}
