// What waits for each endpoint and tenant, why, and how to steer it.
import { post, useAnswer } from '../api.js';
import { bytes, count, duration, many, rate, share } from '../format.js';
import {
  Act, Bar, Empty, Failure, Incomplete, Search, State, Table, Title, Waiting, endpointOf, href, isOfBroker, isStarved,
  moodOf, tenantOf, useStableOrder,
} from '../parts.js';
import { html, useEffect, useState } from '../preact.js';

const order = ['wrong', 'late', 'paused', 'plain', 'well'];

const words = {
  idle: 'Up to date', sending: 'Sending', throttled: 'Rate limited', retrying: 'Retrying',
  misconfigured: 'Misconfigured', orphaned: 'No endpoint', paused: 'Paused',
};

function NextTry({ at }) {
  const left = () => Math.max(0, Math.ceil((new Date(at) - Date.now()) / 1000));
  const [seconds, setSeconds] = useState(left);
  useEffect(() => {
    setSeconds(left());
    const timer = setInterval(() => setSeconds(left()), 1000);
    return () => clearInterval(timer);
  }, [at]);
  return seconds > 0 ? ` Next retry in ${duration(seconds)}.` : ' Retrying now.';
}

const steer = (lane, verb, text) => async () => {
  const { unreached_writers: unreached } = await (await post(`/api/v1/lanes/${lane.id}/${verb}`)).json();
  if (!unreached?.length) return text;
  throw new Error([text, ...unreached.map(writer =>
    `The writer ${writer} is unreachable, and keeps the lane's former state until it reaches another one.`)].join(' '));
};

async function retry(lane) {
  const { nodes, errors } = await (await post(`/api/v1/lanes/${lane.id}/retry`)).json();
  if (errors.length > 0) throw new Error(errors.join('\n'));
  if (nodes.length === 0) return 'Nothing to retry: the lane is sending now, or has no backlog.';
  return `${nodes.join(', ')}: retrying now.`;
}

async function discard(lane) {
  for (let entries = 0; ;) {
    const answer = await (await post(`/api/v1/lanes/${lane.id}/discard`)).json();
    entries += answer.discarded_entries;
    const text = `${many(entries, 'entry', 'entries')} discarded.`;
    if (answer.errors.length > 0) throw new Error([text, ...answer.errors].join('\n'));
    if (!answer.has_more) return text;
  }
}

/** A lane has the same id on all nodes, and a discard deletes the backlog of each. */
function describeDiscard(lane, lanes) {
  const parts = lanes.filter(part => part.id === lane.id && part.backlog_bytes > 0);
  const total = parts.reduce((sum, part) => sum + part.backlog_bytes, 0);
  const nodes = new Set(parts.map(part => part.node)).size;
  const tenant = tenantOf(lane) ? `of the tenant ${tenantOf(lane)}` : 'without a tenant';
  return `The backlog ${tenant} for ${endpointOf(lane)} will be permanently deleted: ${bytes(total)} on `
    + `${many(nodes, 'node')}.`;
}

/** Waits for an endpoint that no node has any more. */
const isLeftOver = lane => lane.state === 'orphaned' && lane.backlog_bytes > 0;

const waitsToTry = new Set(['throttled', 'retrying', 'misconfigured']);

/**
 * What an operator can do with a lane.
 * @param lanes those of all nodes
 */
export const LaneActions = ({ lane, lanes, refresh }) => {
  const then = run => () => run().finally(refresh);
  return html`
    ${!lane.is_paused && waitsToTry.has(lane.state) && html`<${Act} run=${then(() => retry(lane))}>Retry now<//>`}
    ${lane.is_paused
      ? html`<${Act} run=${then(steer(lane, 'resume', 'The lane is resumed.'))}>Resume<//>`
      : html`<${Act} run=${then(steer(lane, 'pause', 'The lane is paused. Its lines wait until you resume it.'))}>
          Pause<//>`}
    ${isLeftOver(lane) && html`
      <${Act} kind="danger" run=${then(() => discard(lane))} ask=${{
        title: 'Discard the backlog?', verb: 'Discard', text: describeDiscard(lane, lanes),
      }}>Discard<//>`}`;
};

const Why = ({ lane }) => (isLeftOver(lane) ? html`
  <p class="why">This endpoint is no longer configured. Restore it, discard the backlog, or run
    ${' '}<code>weir lanes move ${lane.id}</code>.</p>`
  : html`
  <p class=${moodOf(lane) === 'wrong' ? 'why wrong' : 'why'}>
    ${lane.last_error}.${lane.next_attempt_at && !lane.is_paused && html`<${NextTry} at=${lane.next_attempt_at} />`}
    ${lane.blocked_sources?.length > 0 && ` Its backlog is full and blocks ${lane.blocked_sources.join(', ')}.`}
    ${lane.dropped_entries > 0 && ` Dropped from its backlog: ${many(lane.dropped_entries, 'entry', 'entries')}.`}
    ${lane.refused_lately > 0 && html`
      ${' '}<a href=${href('deadletters')}>${many(lane.refused_lately, 'entry', 'entries')} refused lately</a>`}
  </p>`);

const keyOf = lane => `${lane.id} ${lane.node} ${lane.partition}`;

const worstFirst = (a, b) => order.indexOf(moodOf(a)) - order.indexOf(moodOf(b)) || b.backlog_bytes - a.backlog_bytes;

/** @returns {[string, string]} the mood and the text */
function stateOf(lane, blocking) {
  if (moodOf(lane) === 'well' && isStarved(lane, blocking)) return ['late', 'Sources blocked by another lane'];
  if (lane.is_paused) return ['paused', words.paused];
  return [moodOf(lane), lane.refused_lately > 0 ? 'Entries rejected' : words[lane.state]];
}

export function Lanes({ path: [wanted] }) {
  const { data: cluster, failure, refresh } = useAnswer('/api/v1/cluster', 3);
  const [search, setSearch] = useState('');
  const lanes = useStableOrder(cluster?.lanes.toSorted(worstFirst) ?? [], keyOf);
  if (!cluster) return html`<${Waiting} failure=${failure} />`;
  const members = new Map(cluster.members.map(member => [member.id, member]));
  const blocking = lanes.filter(lane => lane.blocked_sources?.length > 0);
  const nodeOf = lane => members.get(lane.node)?.name ?? lane.node;
  const textOf = lane => [
    lane.endpoint, endpointOf(lane), tenantOf(lane) && `tenant ${tenantOf(lane)}`, lane.destination, nodeOf(lane),
    lane.state, stateOf(lane, blocking)[1], lane.last_error,
  ].join(' ').toLowerCase();
  const words = search.toLowerCase().split(' ');
  const found = lanes.filter(lane => (wanted ? lane.id === wanted : words.every(word => textOf(lane).includes(word))));
  const columns = [
    ['Destination', lane => html`
      <b>${endpointOf(lane)}</b>
      <small>${tenantOf(lane) && `tenant ${tenantOf(lane)} · `}${lane.destination}${
        isOfBroker(lane) && ', on to its writers'}</small>`, 'wide'],
    members.size > 1 && ['Node', nodeOf],
    ['State', lane => {
      const [mood, text] = stateOf(lane, blocking);
      return html`<${State} mood=${mood}>${text}<//>`;
    }],
    ['Waiting', lane => {
      const budget = members.get(lane.node)?.spool?.bytes_max;
      const part = budget ? lane.backlog_bytes / budget : 0;
      return html`${bytes(lane.backlog_bytes)}
        ${part >= 0.005 && html`
          <small><${Bar} part=${part} mood=${moodOf(lane)} />${share(part)} of the disk budget</small>`}`;
    }, 'number'],
    ['Oldest', lane => (lane.backlog_bytes > 0 ? duration(lane.lag_seconds) : '–'), 'number'],
    ['Rate', lane => (lane.bytes_per_second >= 1 ? rate(lane.bytes_per_second) : '–'), 'number'],
    ['Actions', lane => html`<${LaneActions} lane=${lane} lanes=${lanes} refresh=${refresh} />`, 'act'],
  ];
  return html`
    <${Title} note="A lane is the queue for one endpoint and tenant. Each lane retries independently.">Lanes<//>
    <${Failure} failure=${failure} />
    <${Incomplete} missing=${cluster.missing} />
    ${wanted ? html`<p class="tools"><a href=${href('lanes')}>Show all ${count(cluster.lanes.length)} lanes</a></p>`
      : cluster.lanes.length > 5 && html`
        <div class="tools"><${Search} value=${search} set=${setSearch} label="Endpoint, tenant or state" /></div>`}
    ${found.length > 0 ? html`
      <${Table} label="Lanes" columns=${columns} rows=${found} keyOf=${keyOf}
        below=${lane => (lane.last_error || isLeftOver(lane)) && html`<${Why} lane=${lane} />`} />`
      : cluster.lanes.length > 0 ? html`
        <${Empty} title=${wanted ? 'No such lane' : 'No lane matches'}>
          ${wanted && 'It may have nothing to send any more.'}<//>` : !cluster.missing?.length && html`
        <${Empty} title="Nothing has been sent yet">A lane appears with the first line for an endpoint. Check under
          ${' '}<a href=${href('components')}>Components</a> that a source finds its files.<//>`}`;
}
