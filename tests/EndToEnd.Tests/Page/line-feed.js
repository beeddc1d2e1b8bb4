// Plays a node's tail and search inside the page, from a seed, and knows what became of each line.
const { document } = globalThis;
const sentPerBurstMax = 450;

let [state, hasStore, tail, isHidden] = [0, false, null, false];
const written = [];
const unsentAt = [];

/** @type {(bound: number) => number} */
function random(bound) {
  state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0;
  return (state >>> 8) % bound;
}

/** @param {string} text */
const send = text => tail?.enqueue(new TextEncoder().encode(text));

/** @type {(text: string, replica: number, age?: number) => object} timestamps have whole seconds */
function createLine(text, replica, age = 0) {
  const timestamp = `${Math.floor(Date.now() / 1000) - age}000000000`;
  return {
    timestamp, line: text, node: `node-${replica % 2}`, tenant: '', service: 'api', level: 'info',
    labels: { service: 'api', replica: `${replica >> 1}` },
    entry: `${timestamp} ${replica} ${text.length} ${text.slice(-9)}`,
  };
}

/** @type {(lines: object[], destinations: string[]) => void} */
function write(lines, destinations) {
  written.push(...lines);
  if (!tail) unsentAt.push(...lines.map(() => Date.now()));
  const events = destinations.flatMap(destination => lines.slice(0, sentPerBurstMax).map(line => {
    const cut = { line: line.line.slice(0, 2000), cut_bytes: Math.max(0, line.line.length - 2000) };
    return `event: line\ndata: ${JSON.stringify({ ...line, ...cut, destination })}\n\n`;
  }));
  const lost = lines.length - sentPerBurstMax;
  if (lost > 0) events.push(`event: lost\ndata: {"lines":${lost}}\n\n`);
  send(events.join(''));
}

/** @type {(length: number, create: (index: number) => object) => object[]} */
const repeat = (length, create) => Array.from({ length }, (_, index) => create(index));

/** @param {boolean} hides */
function setHidden(hides) {
  isHidden = hides;
  document.dispatchEvent(new Event('visibilitychange'));
}

/** @param {string} name */
const findButton = name => [...document.querySelectorAll('button')].find(one => one.textContent.trim() === name);

const steps = [
  () => write(repeat(1 + random(6), () => createLine('healthy', random(4))), ['main', 'archive']),
  () => write(repeat(3, index => createLine(`${'x'.repeat(1500 + 1000 * random(2))} ${index}`, 0)), ['main']),
  () => write([createLine('late', random(4), 1 + random(600))], ['main', 'archive']),
  () => write(repeat(hasStore ? 20 : 380 + random(150), index => createLine(`burst ${index % 50}`, 0)), ['main']),
  () => {
    tail?.error(new Error('the connection is broken'));
    tail = null;
  },
  () => setHidden(!isHidden && random(2) === 0),
  () => (findButton('Freeze') ?? findButton('Resume'))?.click(),
];

/** @param {AbortSignal} signal */
const openTail = signal => new ReadableStream({
  start(controller) {
    tail = controller;
    signal.addEventListener('abort', () => {
      if (tail === controller) tail = null;
      controller.error(signal.reason);
    });
    send(': lines follow\n\n');
  },
});

function search() {
  const stored = written.map((line, index) =>
    ({ ...line, entry: `${index}`, labels: { ...line.labels, service_name: 'api' } }));
  const lines = hasStore ? stored.reverse().sort((one, other) => other.timestamp - one.timestamp) : [];
  return { lines, has_more: false, searched: { nodes: 1, stores: Number(hasStore), missing: [] } };
}

const fetchOthers = globalThis.fetch;
globalThis.fetch = async (url, options) => {
  if (url.includes('/api/v1/tail?')) return new Response(openTail(options.signal));
  const isSearch = url.includes('/api/v1/logs?') && !url.includes('weir_event');
  return isSearch ? Response.json(search()) : fetchOthers(url, options);
};
Object.defineProperty(document, 'hidden', { get: () => isHidden });

/** @type {(selector: string, pattern: RegExp) => number} */
const readNumber = (selector, pattern) =>
  Number(pattern.exec(document.querySelector(selector)?.textContent ?? '')?.[1].replaceAll(',', '') ?? 0);

globalThis.feed = {
  /** @type {(seed: number, stores: boolean) => void} */
  start(seed, stores) {
    state = seed;
    hasStore = stores;
  },
  isConnected: () => tail !== null,
  step() {
    send(': no lines\n\n');
    steps[random(steps.length)]();
  },
  resume() {
    setHidden(false);
    findButton('Resume')?.click();
  },
  /** @returns {number[]} the lines that were written, the rows, and the lines that the screen says it lacks */
  count() {
    const times = [...document.querySelectorAll('.gaps time')].map(time => Date.parse(time.dateTime));
    const inGaps = unsentAt.filter(at => times.some((from, i) => i % 2 === 0 && from <= at && at <= times[i + 1]));
    const listed = document.querySelector('.found .row')?.ariaSetSize;
    const rows = Number(listed ?? document.querySelectorAll('.line').length);
    const counted = readNumber('.lost', /([\d,]+) line/) + readNumber('.removed', /([\d,]+) older/)
      + readNumber('.summary', /([\d,]+) more came/);
    return [written.length, rows, counted + inGaps.length];
  },
};
