// From what the nodes say to what the river shows.
import { get, useAnswer } from '../api.js';
import { count, duration, many, rate } from '../format.js';
import { endpointOf, href, isOfBroker, isStarved, moodOf, tenantOf } from '../parts.js';
import { useRef } from '../preact.js';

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

/**
 * Bytes per second by source and node, from the ledger's growth between two answers. Until there are two of them, the
 * mean of all its hours: enough to draw with, and nothing to write down.
 */
export function useRates(ledger) {
  const memory = useRef({ ledger: null, at: 0, rates: new Map() });
  const { current } = memory;
  if (ledger && ledger !== current.ledger) {
    const now = performance.now();
    const seconds = (new Date(ledger.until) - new Date(ledger.since)) / 1000;
    if (!current.ledger)
      for (const row of ledger.rows) current.rates.set(`${row.node} ${row.key}`, row.read.bytes / seconds);
    current.rates.areMeasured = current.ledger !== null;
    const before = new Map(current.ledger?.rows.map(row => [`${row.node} ${row.key}`, row.read.bytes]));
    for (const row of ledger.rows) {
      const id = `${row.node} ${row.key}`;
      const grown = row.read.bytes - before.get(id);
      if (grown >= 0) current.rates.set(id, grown * 1000 / (now - current.at)); // less: an hour has left the window
    }
    Object.assign(current, { ledger, at: now });
  }
  return current.rates;
}

const isEnd = ({ name }) => /write$|echo$/.test(name);

/** Where the entries of each component go, by id: to receivers that lead to a destination. */
function waysOf(components) {
  const names = new Map(components.map(component => [component.id, component]));
  const receiversOf = id => names.get(id).references.filter(to => names.get(to)?.exports?.receiver !== undefined);
  // A loki.relabel that is used for its rules alone has a receiver too, and sends nothing anywhere.
  const known = new Map();
  const leads = id => {
    if (!known.has(id)) known.set(id, isEnd(names.get(id)) || receiversOf(id).some(leads));
    return known.get(id);
  };
  return new Map(components.map(({ id }) => [id, receiversOf(id).filter(leads)]));
}

/** Where the entries of a component arrive, once for each way; `null` stands for another pipeline on the way. */
export function endsOf(id, components) {
  const ways = waysOf(components);
  const names = new Map(components.map(component => [component.id, component]));
  return ways.get(id).flatMap(to => (isEnd(names.get(to)) ? [to] : [null, ...endsOf(to, components)]));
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

/**
 * All that hangs together, from what gives to what takes.
 * @param rateOf bytes per second that a source reads
 */
export function linksOf(components, rateOf) {
  const ways = waysOf(components);
  const sent = new Map(); // to each receiver
  const spread = (id, value) => {
    sent.set(id, (sent.get(id) ?? 0) + value);
    for (const to of ways.get(id)) spread(to, value);
  };
  for (const { id } of components) if (rateOf(id) > 0) spread(id, rateOf(id));
  return components.flatMap(({ id, references }) => references.filter(other => ways.has(other)).map(other => {
    if (!ways.get(id).includes(other)) return { from: other, to: id, value: 0, mood: 'well' };
    // What a pipeline makes of it is not measured.
    const label = rateOf(id) >= 1 ? rate(rateOf(id)) : '';
    return { from: id, to: other, value: sent.get(id) ?? 0, mood: 'well', label };
  }));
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
  const volume = new Map();
  for (const link of links)
    for (const end of [link.from, link.to]) volume.set(end, (volume.get(end) ?? 0) + link.value);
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
  return {
    id: `shards ${destination}`, label: destination.split('.').at(-1), title: `Shards of ${destination}`,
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
    lane => (own.has(hostOf(lane)) ? 'Built-in store' : hostOf(lane)),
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

function placesOfLanes(cluster, destination, endpoints) {
  const lanes = new Map();
  for (const lane of cluster.lanes.filter(one => one.destination === destination && isShown(one)))
    lanes.set(lane.id, [...lanes.get(lane.id) ?? [], lane]);
  if (lanes.size === 0) {
    return [{
      id: destination, label: destination.split('.').at(-1), note: 'nothing sent yet', mood: 'plain', share: 1,
      href: href('components', destination),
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
      label: endpoints.get(id), note: [tenantOf(parts[0]), state].filter(Boolean).join(' · '),
      share: all > 0 ? Math.max(sent / all, 0.01) : 1 / lanes.size,
    };
  });
}

/**
 * Adds up the files of a source over all nodes. Returns '' if no node reports a number.
 * @typedef {{ id: string, health: { state: string, message: string } }} Instance
 * @param {Instance[]} instances the source on each node that was queried
 * @param {number} nodes how many nodes run the source
 */
function countFiles(instances, nodes) {
  const counts = instances.flatMap(({ health }) => /^([\d,]+) files?$/.exec(health.message)?.[1] ?? []);
  if (counts.length === 0) return '';
  const total = counts.reduce((sum, text) => sum + Number(text.replaceAll(',', '')), 0);
  return counts.length < nodes ? `${count(total)}+ files` : many(total, 'file');
}

/** Hosts, sources, pipelines and lanes with what flows between them. */
export function riverOf(cluster, details, rates) {
  const names = new Map(details.flatMap(node => node.components).map(component => [component.id, component]));
  const ways = waysOf([...names.values()]);
  const endpoints = nameEndpoints(cluster);
  const ends = new Map([...names.values()].filter(isEnd).map(({ id }) => [id, placesOfLanes(cluster, id, endpoints)]));
  const shards = new Map([...ends.keys()].map(id => [id, placeOfShards(cluster, id)]).filter(([, place]) => place));
  const fed = new Set([...ways.values()].flat());
  const links = new Map();
  const depths = new Map();
  const add = (from, to, value, mood) => {
    const key = `${from} ${to}`;
    const link = links.get(key) ?? { from, to, value: 0, mood };
    link.value += value;
    links.set(key, link);
  };
  // What a component sends, it sends to each of its receivers.
  const spread = (id, value, depth) => {
    for (const to of ways.get(id)) {
      const queue = shards.get(to);
      if (queue) add(id, queue.id, value, queue.mood);
      for (const lane of ends.get(to) ?? []) add(queue?.id ?? id, lane.id, value * lane.share, lane.mood);
      if (ends.has(to)) continue;
      add(id, to, value, 'well');
      depths.set(to, Math.max(depths.get(to) ?? 0, depth));
      spread(to, value, depth + 1);
    }
  };
  const sources = new Map();
  const hosts = [];
  const feeding = [...names.keys()].filter(id => !fed.has(id) && ways.get(id).length > 0);
  const asked = new Map(details.map(node => [node.id, new Set(node.components.map(component => component.id))]));
  const isKnown = rates.areMeasured;
  for (const member of [...cluster.members].sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))) {
    // Of the others, the ledger tells which sources they have.
    const own = feeding.filter(id => asked.get(member.id)?.has(id) ?? rates.has(`${member.id} ${id}`));
    if (own.length === 0) continue;
    let total = 0;
    for (const id of own) {
      const value = rates.get(`${member.id} ${id}`) ?? 0;
      total += value;
      sources.set(id, (sources.get(id) ?? 0) + value);
      add(member.id, id, value, 'well');
    }
    hosts.push({
      id: member.id, label: member.name, note: isKnown ? rate(total) : '', mood: 'well',
      href: href('cluster', member.id),
    });
  }
  for (const [id, value] of sources) spread(id, value, 0);
  const instancesOf = id => details.flatMap(node => node.components.filter(component => component.id === id));
  const filesOf = id => countFiles(instancesOf(id), [...links.values()].filter(link => link.to === id).length);
  const placeOf = (id, note) => ({
    id, note, label: names.get(id).id.split('.').slice(-1)[0], title: id, href: href('components', id),
    mood: ['wrong', 'late'].find(mood => instancesOf(id).some(one => healthMoods[one.health.state] === mood)) ?? 'well',
  });
  const kind = id => names.get(id).name.replace(/^(loki|prometheus)\.(source\.)?/, '');
  const noteOf = (id, value) =>
    [kind(id), isKnown && value >= 1 ? rate(value) : filesOf(id)].filter(Boolean).join(' · ');
  const stages = [];
  for (const [id, depth] of depths) (stages[depth] ??= []).push(placeOf(id, kind(id)));
  const all = [...links.values()];
  // Several modules can send to the same lane.
  const lanes = [...new Map([...ends.values()].flat().map(lane => [lane.id, lane])).values()]
    .filter(lane => all.some(link => link.to === lane.id));
  return {
    links: all,
    columns: [
      { title: 'Hosts', places: fold(hosts, all, '+hosts', 'hosts'), isAside: true },
      {
        title: 'Sources',
        places: fold([...sources].map(([id, value]) => placeOf(id, noteOf(id, value))), all, '+sources', 'sources'),
      },
      ...stages.map((places, depth) => ({
        title: depth === 0 ? 'Pipelines' : '', places: fold(places, all, `+stages${depth}`, 'pipelines'), isAside: true,
      })),
      {
        title: cluster.broker ? 'Broker' : 'Writers', isAside: true,
        places: fold([...shards.values()], all, '+shards', 'queues'),
      },
      { title: 'Destinations', places: fold(lanes, all, '+lanes', 'destinations') },
    ],
  };
}
