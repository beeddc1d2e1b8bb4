// Stands in for Docker, with Compose services whose lines and events carry any time that the caller gives.
import { createHash } from 'node:crypto';
import { createServer } from 'node:http';

const hashOf = text => createHash('sha256').update(text).digest('hex');
const formatTime = time => (time ? new Date(time).toISOString().replace('Z', '000000Z') : '0001-01-01T00:00:00Z');

/** A line as the engine sends it: the stream, the length, the time and the text. */
function frameOf({ time, text }) {
  const body = Buffer.from(`${formatTime(time)} ${text}\n`);
  const header = Buffer.from([1, 0, 0, 0, 0, 0, 0, 0]);
  header.writeUInt32BE(body.length, 4);
  return Buffer.concat([header, body]);
}

const stateOf = container => (container.exitCode === null ? 'running' : 'exited');

const summarize = container => ({
  Id: container.id, Names: [`/${container.name}`], Image: container.image, ImageID: hashOf(container.image),
  Created: Math.floor(container.createdAt / 1000), Labels: container.labels, State: stateOf(container),
  Status: container.exitCode === null ? 'Up' : `Exited (${container.exitCode}) 1 minute ago`,
  HostConfig: { NetworkMode: 'none' }, Ports: [], NetworkSettings: { Networks: { none: {} } },
});

const inspect = container => ({
  Name: `/${container.name}`, Created: formatTime(container.createdAt), Image: hashOf(container.image),
  Config: { Image: container.image },
  State: {
    Status: stateOf(container), Running: container.exitCode === null,
    StartedAt: formatTime(container.startedAt), FinishedAt: formatTime(container.finishedAt),
  },
  HostConfig: { LogConfig: { Type: 'json-file', Config: {} }, RestartPolicy: { Name: 'on-failure' } },
});

export class Engine {
  #containers = new Map(); // by PROJECT/SERVICE
  #events = [];
  #listeners = new Set();

  constructor(socket) {
    createServer((request, response) => this.#answer(request, response)).listen(socket).unref();
  }

  /** Creates and starts the container of a service, in place of the one that it had. */
  deploy(path, image, time) {
    if (this.#containers.has(path)) {
      this.#announce(path, 'kill', time - 1200, { signal: '15' });
      this.exit(path, 0, time - 1000);
      this.#announce(path, 'stop', time - 900);
      this.#announce(path, 'destroy', time - 800);
    }
    const [project, service] = path.split('/');
    this.#containers.set(path, {
      id: hashOf(path + image), name: `${project}-${service}-1`, image, createdAt: time, lines: [], readers: new Set(),
      labels: { 'com.docker.compose.project': project, 'com.docker.compose.service': service },
    });
    this.start(path, time);
  }

  start(path, time) {
    Object.assign(this.#containers.get(path), { exitCode: null, startedAt: time });
    this.#announce(path, 'start', time);
  }

  exit(path, exitCode, time) {
    const container = Object.assign(this.#containers.get(path), { exitCode, finishedAt: time });
    for (const reader of container.readers) reader.end();
    container.readers.clear();
    this.#announce(path, 'die', time, { exitCode: `${exitCode}` });
  }

  /** A container that has exited writes nothing. */
  log(path, text, time) {
    const container = this.#containers.get(path);
    if (container.exitCode !== null) return;
    for (const part of text.split('\n')) {
      const line = { time: Math.max(time, (container.lines.at(-1)?.time ?? 0) + 1), text: part };
      container.lines.push(line);
      for (const reader of container.readers) reader.write(frameOf(line));
    }
  }

  #announce(path, action, time, attributes = {}) {
    const { id, name, image, labels } = this.#containers.get(path);
    const text = `${JSON.stringify({
      Type: 'container', Action: action, timeNano: time * 1e6,
      Actor: { ID: id, Attributes: { name, image, ...labels, ...attributes } },
    })}\n`;
    this.#events.push({ time, text });
    for (const listener of this.#listeners) listener.write(text);
  }

  #answer(request, response) {
    const { pathname, searchParams: query } = new URL(request.url, 'http://engine');
    const [, resource, id, part] = pathname.split('/');
    const since = Number(query.get('since')) * 1000;
    const all = [...this.#containers.values()];
    const container = all.find(known => known.id === id);
    const send = value => response.end(JSON.stringify(value));
    const follow = followers => {
      followers.add(response);
      response.on('close', () => followers.delete(response)).flushHeaders();
    };
    response.setHeader('Api-Version', '1.45').setHeader('Content-Type', 'application/json');
    if (resource === 'events') {
      for (const event of this.#events.filter(({ time }) => since > 0 && time >= since)) response.write(event.text);
      follow(this.#listeners);
    } else if (resource !== 'containers') {
      send(resource === 'networks' ? [] : { ServerVersion: '26.1' });
    } else if (id === 'json') {
      const wanted = JSON.parse(query.get('filters') ?? '{}').id;
      send(all.filter(known => !wanted || known.id in wanted).map(summarize));
    } else if (!container) {
      response.writeHead(404).end('{"message":"No such container"}');
    } else if (part === 'logs') {
      const lines = container.lines.slice(-Number(query.get('tail')) || 0).filter(({ time }) => time >= since);
      response.write(Buffer.concat(lines.map(frameOf)));
      if (query.get('follow') === '1' && container.exitCode === null) follow(container.readers);
      else response.end();
    } else {
      send(part === 'stats' ? { memory_stats: { usage: 180e6 } } : inspect(container));
    }
  }
}
