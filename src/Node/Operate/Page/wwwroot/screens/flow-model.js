// From what the nodes say to what the river shows.
import { get, useAnswer } from '../api.js';
import { count, duration, many } from '../format.js';
import { endpointOf, href, isOfBroker, isStarved, moodOf, tenantOf } from '../parts.js';
import {
  componentOf, describeRates, destinationOf, followSignal, inferEdges, isEnd, isSource, originsOf, outputsOf, signals,
} from './flow-signals.js';

const hostsMax = 6; // asked for their components, the busiest of a fleet
const placesMax = 9; // in a column; what is less is drawn as one

const healthMoods = { unhealthy: 'wrong', blocked: 'wrong', degraded: 'late' };

/** Components of some hosts; null until they are there. */
export function useDetails(cluster) {
  const ids = cluster?.members.filter(member => member.condition === 'alive' && member.components > 0)
    .slice(0, hostsMax).map(member => member.id).join(' ');
  const read = (path, options) => Promise.all(path.split(' ').map(id =>
    get(`/api/v1/nodes/${id}`, options).catch(() => null)));
  return useAnswer(ids || null, 30, read).data?.filter(node => node !== null) ?? null;
}

/** Where the entries of a component arrive, once for each way; `null` stands for another pipeline on the way. */
export function endsOf(id, components) {
  const names = new Map(components.map(component => [component.id, component]));
  return outputsOf({ components, edges: inferEdges(components) }).get(id)
    .flatMap(({ to }) => (isEnd(names.get(to)) ? [to] : [null, ...endsOf(to, components)]));
}

/**
 * The pipeline that a line came through, as far as its labels tell.
 * @returns undefined where there was none
 */
export function pipelineOf({ destination, filename }, components) {
  const source = components.find(({ status }) => Array.isArray(status) && status.some(file => file.path === filename));
  const leading = components.filter(({ id, name }) =>
    name === 'loki.process' && endsOf(id, components).includes(destination));
  return (source ? leading.find(({ id }) => source.references.includes(id)) : leading[0])?.id;
}

/** The links between the components of one node: data, and other exports such as targets. */
export function linksOf(node, rates) {
  const outputs = outputsOf(node);
  const flows = originsOf(node.components, outputs, key => rates.get(`${node.id} ${key}`)).flatMap(origin =>
    followSignal(origin, outputs)
      .map(link => ({ ...link, label: link.from === origin.id && describeRates([origin]) })));
  const { edges } = node;
  const others = node.components.flatMap(({ id, references }) => references
    .filter(other => outputs.has(other) && !edges.some(({ from, to }) => from === id && to === other))
    .map(other => ({ from: other, to: id })));
  return [...others, ...edges, ...flows].map(link => ({ value: 0, mood: 'well', ...link }));
}

/** The longest way from a place, `near` to `far` along the links, by its id. */
function lengthsOf(links, near, far) {
  const lengths = new Map();
  const lengthOf = id => {
    if (!lengths.has(id)) {
      lengths.set(id, 0); // a ring would not end
      lengths.set(id, Math.max(0, ...links.filter(link => link[near] === id).map(link => lengthOf(link[far]) + 1)));
    }
    return lengths.get(id);
  };
  return lengthOf;
}

/** Places in columns: each just to the left of what it gives to. */
export function columnsOf(components, links, placeOf) {
  const [before, behind] = [lengthsOf(links, 'to', 'from'), lengthsOf(links, 'from', 'to')];
  const last = Math.max(...components.map(({ id }) => before(id)));
  const columns = [];
  for (const component of components) {
    const { id } = component;
    const column = behind(id) > 0 || isEnd(component) ? last - behind(id) : before(id);
    (columns[column] ??= { title: '', places: [] }).places.push(placeOf(component));
  }
  return columns.filter(Boolean);
}

/** Draws the small ones of a column as one place. */
function fold(column, links, id, what) {
  if (column.length <= placesMax) return column;
  const [volume, totals] = [new Map(), new Map()];
  for (const { signal, value } of links) totals.set(signal, (totals.get(signal) ?? 0) + value);
  for (const { from, to, signal, value } of links)
    for (const end of [from, to]) volume.set(end, (volume.get(end) ?? 0) + value / (totals.get(signal) || 1));
  const weight = place => (place.mood === 'wrong' ? 1e15 : 0) + (volume.get(place.id) ?? 0);
  const sorted = [...column].sort((a, b) => weight(b) - weight(a));
  const rest = new Set(sorted.splice(placesMax - 1).map(place => place.id));
  for (const link of links) {
    if (rest.has(link.from)) link.from = id;
    if (rest.has(link.to)) link.to = id;
  }
  return [...sorted, { id, label: `${rest.size} more ${what}`, note: 'smaller', href: '#/components', mood: 'well' }];
}

/** An empty lane without an endpoint is only a leftover. */
const isShown = lane => !isOfBroker(lane)
  && (lane.backlog_bytes > 0 || (lane.state !== 'orphaned' && lane.endpoint !== '@writers'));

/** The queues through which agents hand over to writers; null where no broker is between them. */
function placeOfShards(cluster, destination) {
  const shards = cluster.shards.filter(one => one.destination === destination);
  if (shards.length === 0) return null;
  const waiting = shards.reduce((total, shard) => total + shard.ready, 0);
  const isOwned = shards.every(shard => shard.owner);
  const writers = cluster.members.filter(member => shards.some(shard => shard.owner === member.id));
  const label = cluster.broker ? destination.split('.').at(-1)
    : writers.length === 1 ? writers[0].name : many(writers.length, 'writer');
  return {
    id: `shards ${destination}`, label, title: `Shards of ${destination}`,
    note: !isOwned ? 'no writer' : waiting > 0 ? `${many(waiting, 'push', 'pushes')} waiting`
      : many(shards.length, 'shard'),
    mood: isOwned ? 'well' : 'wrong', href: href('shards'),
  };
}

/**
 * Names each endpoint as briefly as possible, so that no two lanes of one tenant look alike.
 * @typedef {{ id: string, destination: string, endpoint: string, tenant: string }} NamedLane
 * @param {{ lanes: NamedLane[], members: { address: string }[] }} cluster
 * @returns {Map<string, string>} by the id of a lane
 */
function nameEndpoints({ lanes, members }) {
  const own = new Set(members.map(member => member.address));
  const hostOf = lane => endpointOf(lane).split('/')[0];
  const forms = [
    lane => (own.has(hostOf(lane)) ? 'Embedded store' : hostOf(lane)),
    lane => `${lane.destination.split('.').at(-1)}: ${hostOf(lane)}`,
    lane => `${lane.destination}: ${lane.endpoint}`,
  ];
  const names = new Map();
  let open = [...new Map(lanes.map(lane => [lane.id, lane])).values()];
  for (const form of forms) {
    const keyOf = lane => `${tenantOf(lane)} ${form(lane)}`;
    const uses = new Map();
    for (const lane of open) {
      names.set(lane.id, form(lane));
      uses.set(keyOf(lane), (uses.get(keyOf(lane)) ?? 0) + 1);
    }
    open = open.filter(lane => uses.get(keyOf(lane)) > 1);
  }
  return names;
}

/**
 * The `match` or `unmatched` of a lane's endpoint, from the nodes that have the endpoint.
 * @param {{ destination: string, endpoint: string }} lane
 * @param {{ components: { id: string, arguments?: Record<string, any> }[] }[]} details
 * @returns {string} '' if it has neither
 */
function routeOf(lane, details) {
  const address = lane.endpoint.split('#')[0];
  /** @type {{ name?: string, url?: string, match?: string, unmatched?: boolean } | undefined} */
  const endpoint = details.flatMap(node => node.components)
    .filter(({ id }) => id.split('/').at(-1) === lane.destination.split('/').at(-1))
    .flatMap(component => component.arguments?.endpoint ?? [])
    .find(({ name, url }) => (name ? name === lane.endpoint : url?.includes(address)));
  return endpoint?.match ?? (endpoint?.unmatched ? 'unmatched' : '');
}

function placesOfLanes(cluster, destination, endpoints, details) {
  const lanes = new Map();
  for (const lane of cluster.lanes.filter(one => one.destination === destination && isShown(one)))
    lanes.set(lane.id, [...lanes.get(lane.id) ?? [], lane]);
  if (lanes.size === 0) {
    return [{
      id: destination, label: destination.split('.').at(-1), note: 'nothing sent yet', mood: 'plain', share: 1,
      href: href('components', componentOf(destination)),
    }];
  }
  const blocking = cluster.lanes.filter(lane => lane.blocked_sources?.length > 0);
  const all = [...lanes.values()].flat().reduce((total, lane) => total + lane.bytes_per_second, 0);
  return [...lanes].map(([id, parts]) => {
    const lag = Math.max(...parts.map(lane => lane.lag_seconds));
    const isBlocked = parts.some(lane => isStarved(lane, blocking));
    const moods = [...parts.map(moodOf), isBlocked && 'late'];
    const mood = ['wrong', 'paused', 'late'].find(one => moods.includes(one)) ?? 'well';
    const refused = parts.reduce((total, lane) => total + lane.refused_lately, 0);
    const sent = parts.reduce((total, lane) => total + lane.bytes_per_second, 0);
    const state = mood === 'paused' ? 'paused' : refused > 0 ? `${count(refused)} rejected`
      : lag > 10 || mood === 'wrong' ? `${duration(lag)} behind` : isBlocked ? 'sources blocked' : 'up to date';
    return {
      id, mood, href: href('lanes', id), title: `${destination} ${endpointOf(parts[0])} ${parts[0].tenant}`,
      label: endpoints.get(id),
      note: `${[tenantOf(parts[0]), state].filter(Boolean).join(' · ')}\n${routeOf(parts[0], details)}`.trim(),
      share: all > 0 ? Math.max(sent / all, 0.01) : 1 / lanes.size,
    };
  });
}

/**
 * Adds up the files of a source over all nodes. Returns '' if no node reports a number.
 * @typedef {{ id: string, status: { path?: string, problem?: string }[] | null }} Instance
 * @param {Instance[]} instances the source on each node that was queried
 * @param {number} nodes how many nodes run the source
 */
function countFiles(instances, nodes) {
  const counts = instances.filter(({ status }) => status?.[0]?.path)
    .map(({ status }) => status.filter(file => !file.problem).length);
  if (counts.length === 0) return '';
  const total = counts.reduce((sum, files) => sum + files, 0);
  return counts.length < nodes ? `${count(total)}+ files` : many(total, 'file');
}

/** Where the signals of each host start, and the edges that they pass in that host's configuration. */
function traceHosts(cluster, details, rates) {
  const graphs = details.map(node => ({ ...node, outputs: outputsOf(node) }));
  return cluster.members.toSorted((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })).map(member => {
    const own = graphs.find(({ id }) => id === member.id);
    const rateOf = key => rates.get(`${member.id} ${key}`);
    // For a host that was not queried, the ledger tells which sources it has.
    const origins = new Map((own ? [own] : graphs).flatMap(({ components, outputs }) =>
      originsOf(components, outputs, rateOf).map(origin => [`${origin.id} ${origin.signal}`, { ...origin, outputs }]))
      .filter(([key]) => own || rateOf(key)));
    return { ...member, origins: [...origins.values()] };
  });
}

/** Hosts, sources, pipelines and lanes with what flows between them. */
export function riverOf(cluster, details, rates) {
  const names = new Map(details.flatMap(node => node.components).map(component => [component.id, component]));
  const endpoints = nameEndpoints(cluster);
  const [links, ends, shards, sources, pipelines, hosts] = [new Map(), new Map(), new Map(), new Map(), new Set(), []];
  const add = (from, to, signal, value, mood = 'well') => {
    const key = `${from} ${to} ${signal}`;
    links.set(key, { from, to, signal, mood, value: value + (links.get(key)?.value ?? 0) });
  };
  const addEdge = ({ from, to, signal, value }) => {
    for (const id of [from, to]) if (!isSource(names.get(id)) && !isEnd(names.get(id))) pipelines.add(id);
    if (!isEnd(names.get(to))) return add(from, to, signal, value);
    const destination = destinationOf(names.get(to), signal);
    if (!ends.has(destination)) {
      ends.set(destination, placesOfLanes(cluster, destination, endpoints, details));
      shards.set(destination, placeOfShards(cluster, destination));
    }
    const queue = shards.get(destination);
    if (queue) add(from, queue.id, signal, value, queue.mood);
    for (const lane of ends.get(destination)) add(queue?.id ?? from, lane.id, signal, value * lane.share, lane.mood);
  };
  for (const { id, name, origins } of traceHosts(cluster, details, rates)) {
    origins.sort((a, b) => signals.indexOf(a.signal) - signals.indexOf(b.signal));
    const read = origins.filter(origin => isSource(names.get(origin.id)));
    for (const origin of read) {
      if (!sources.has(origin.id)) sources.set(origin.id, []);
      sources.get(origin.id).push(origin);
      add(id, origin.id, origin.signal, origin.value);
    }
    origins.flatMap(origin => followSignal(origin, origin.outputs)).forEach(addEdge);
    if (read.length > 0)
      hosts.push({ id, label: name, note: describeRates(read), mood: 'well', href: href('cluster', id) });
  }
  const instancesOf = id => details.flatMap(node => node.components.filter(component => component.id === id));
  const placeOf = (id, note) => ({
    id, note, label: names.get(id).id.split('.').slice(-1)[0], title: id, href: href('components', id),
    mood: ['wrong', 'late'].find(mood => instancesOf(id).some(one => healthMoods[one.health.state] === mood)) ?? 'well',
  });
  const kind = id => names.get(id).name.replace(/^(loki|prometheus|otelcol)\.(source\.|receiver\.|processor\.)?/, '');
  const noteOf = (id, origins) => [
    [kind(id), countFiles(instancesOf(id), origins.length)].filter(Boolean).join(' · '), describeRates(origins),
  ].join('\n').trim();
  const all = [...links.values()];
  const depthOf = lengthsOf(all.filter(link => pipelines.has(link.from)), 'to', 'from');
  const stages = [];
  for (const id of pipelines) (stages[depthOf(id)] ??= []).push(placeOf(id, kind(id)));
  // Several modules can send to the same lane.
  const lanes = [...new Map([...ends.values()].flat().map(lane => [lane.id, lane])).values()];
  return {
    links: all,
    columns: [
      { title: 'Hosts', places: fold(hosts, all, '+hosts', 'hosts'), isAside: true },
      {
        title: 'Sources',
        places: fold([...sources].map(([id, read]) => placeOf(id, noteOf(id, read))), all, '+sources', 'sources'),
      },
      ...stages.filter(Boolean).map((places, depth) => ({
        title: depth === 0 ? 'Pipelines' : '', places: fold(places, all, `+stages${depth}`, 'pipelines'), isAside: true,
      })),
      {
        title: cluster.broker ? 'Broker' : 'Writers', isAside: true,
        places: fold([...shards.values()].filter(Boolean), all, '+shards', 'queues'),
      },
      { title: 'Destinations', places: fold(lanes, all, '+lanes', 'destinations') },
    ],
  };
}
