// Draws what flows from left to right: as wide as it is much, in the colour of how it does.
import { html, useLayoutEffect, useRef, useState } from './preact.js';

const gap = 10;
const placeMin = 46; // two lines of text
const lineHeight = 16;
const placeMax = 190;
const flowHeightMax = 140; // of the widest column, without gaps
const bandMin = 1.5;
const columnMin = 175;

/** The width of an element, as it changes. */
export function useWidth() {
  const element = useRef();
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const follow = new ResizeObserver(([entry]) => setWidth(Math.round(entry.contentRect.width)));
    follow.observe(element.current);
    return () => follow.disconnect();
  }, []);
  return [element, width];
}

const sum = (links, of) => links.reduce((total, link) => total + of(link), 0);

/** Leaves a column out: what went through it goes past it. */
function bridge(links, places) {
  const gone = new Set(places.map(place => place.id));
  const kept = links.filter(link => !gone.has(link.from) && !gone.has(link.to));
  for (const id of gone) {
    const into = links.filter(link => link.to === id);
    for (const next of links.filter(one => one.from === id)) {
      const same = into.filter(link => link.signal === next.signal);
      const feeding = same.length > 0 ? same : into; // a connector changes the signal
      const all = sum(feeding, link => link.value) || 1;
      for (const link of feeding) kept.push({ ...next, from: link.from, value: next.value * link.value / all });
    }
  }
  return kept;
}

/** Links between the same places as one. */
function merge(links) {
  const merged = new Map();
  for (const link of links) {
    const key = `${link.from} ${link.to} ${link.signal}`;
    merged.set(key, { ...link, key, value: link.value + (merged.get(key)?.value ?? 0) });
  }
  return [...merged.values()];
}

/** Leaves out what a narrow screen has no room for: what stands aside, from the left. */
function fit(columns, links, width) {
  const shown = columns.filter(column => column.places.length > 0);
  while (shown.length > 2 && shown.length * columnMin > width) {
    const at = shown.findIndex(column => column.isAside);
    if (at < 0) break;
    links = bridge(links, shown[at].places);
    shown.splice(at, 1);
  }
  return route(shown, merge(links));
}

/** Splits links into segments between adjacent columns. A link gets an empty slot in each column that it skips. */
function route(columns, links) {
  const routed = columns.map(column => ({ ...column, places: [...column.places] }));
  const indexes = new Map(columns.flatMap((column, index) => column.places.map(({ id }) => [id, index])));
  const bands = links.filter(link => indexes.get(link.from) < indexes.get(link.to)).map(link => {
    const stops = [link.from];
    for (let index = indexes.get(link.from) + 1; index < indexes.get(link.to); index++) {
      stops.push(`${link.key} ${index}`);
      routed[index].places.push({ id: stops.at(-1), isSlot: true });
    }
    return { ...link, segments: stops.map((from, at) => ({ ...link, from, to: stops[at + 1] ?? link.to })) };
  });
  return [untangle(routed, bands.flatMap(band => band.segments)), bands];
}

/** The outline of a band. It bends only between columns, and unlike a wide stroke it cannot bulge into them. */
function outlineOf({ segments }, places) {
  const points = segments.flatMap(({ from, to, y1, y2 }) =>
    [[places.get(from).x + places.get(from).width, y1], [places.get(to).x, y2]]);
  const edge = (along, offset) => along.map(([x, y], at) => {
    if (at === 0) return `${x} ${y + offset}`;
    const middle = (along[at - 1][0] + x) / 2;
    return `C${middle} ${along[at - 1][1] + offset} ${middle} ${y + offset} ${x} ${y + offset}`;
  }).join('');
  return `M${edge(points, -segments[0].width / 2)}L${edge(points.toReversed(), segments[0].width / 2)}Z`;
}

const signalsOf = links => [...new Set(links.map(link => link.signal))].filter(Boolean).sort();

/** Puts places beside those that they take from, so that fewer links cross. Nothing jumps as flows change. */
function untangle(columns, links) {
  const heights = new Map();
  return columns.map(column => {
    const mean = ({ id }, index) => {
      const from = links.filter(link => link.to === id && heights.has(link.from)).map(link => heights.get(link.from));
      return from.length > 0 ? sum(from, height => height) / from.length : (index + .5) / column.places.length;
    };
    const places = column.places.map((place, index) => ({ place, height: mean(place, index) }))
      .sort((a, b) => a.height - b.height).map(({ place }) => place);
    places.forEach(({ id }, index) => heights.set(id, (index + .5) / places.length));
    return { ...column, places };
  });
}

/** Gives places and links their coordinates. */
function layOut(columns, links, width) {
  const places = new Map(columns.flatMap(column => column.places)
    .map(place => [place.id, { ...place, in: [], out: [] }]));
  for (const link of links) {
    places.get(link.from).out.push(link);
    places.get(link.to).in.push(link);
  }
  // Each signal has its own scale, because a scrape has thousands of samples.
  const totals = new Map(signalsOf(links).map(signal => [signal, Math.max(...columns.map(column =>
    sum(column.places.flatMap(({ id }) => places.get(id).out), link => (link.signal === signal ? link.value : 0))))]));
  const flowHeight = Math.min(flowHeightMax, placeMin * Math.max(...columns.map(column => column.places.length)));
  for (const link of links)
    link.width = Math.max(bandMin, link.value / totals.get(link.signal) * flowHeight / totals.size || 0);
  const last = columns.length - 1;
  const placeWidth = Math.min(placeMax, width / (columns.length + (columns.length - 1) / 2));
  let height = 0;
  columns.forEach((column, index) => {
    let top = 0;
    for (const { id } of column.places) {
      const place = places.get(id);
      place.x = last === 0 ? 0 : index * (width - placeWidth) / last;
      place.y = top;
      const textHeight = place.isSlot ? 0 : placeMin + lineHeight * (place.note.split('\n').length - 1);
      place.height = Math.max(textHeight, sum(place.in, link => link.width), sum(place.out, link => link.width));
      place.width = placeWidth;
      top += place.height + gap;
    }
    height = Math.max(height, top - gap);
  });
  for (const place of places.values()) {
    const order = end => (a, b) => places.get(a[end]).y - places.get(b[end]).y;
    let at = place.y + (place.height - sum(place.out, link => link.width)) / 2;
    for (const link of place.out.sort(order('to'))) {
      link.y1 = at + link.width / 2;
      at += link.width;
    }
    at = place.y + (place.height - sum(place.in, link => link.width)) / 2;
    for (const link of place.in.sort(order('from'))) {
      link.y2 = at + link.width / 2;
      at += link.width;
    }
  }
  return { places, height };
}

/** All that is upstream and downstream of a place. */
function reachOf(id, links) {
  const reached = new Set([id]);
  for (const [near, far] of [['from', 'to'], ['to', 'from']]) {
    const next = [id];
    while (next.length > 0) {
      const place = next.pop();
      for (const link of links) {
        if (link[near] !== place || reached.has(link[far])) continue;
        reached.add(link[far]);
        next.push(link[far]);
      }
    }
  }
  return reached;
}

/**
 * @param columns { title, places, isAside }; places are { id, label, note, href, mood }
 * @param links { from, to, signal, value, mood, label }
 */
export function River({ columns, links }) {
  const [element, width] = useWidth();
  const [hot, setHot] = useState(null);
  const [shown, drawn] = fit(columns, links, width);
  const { places, height } = layOut(shown, drawn.flatMap(band => band.segments), width);
  const reached = hot !== null && places.has(hot) ? reachOf(hot, drawn) : null;
  const isFaint = (...ids) => (reached && !ids.every(id => reached.has(id)) ? 'faint' : '');
  const labelled = drawn.filter(band => band.label).map(band => ({ ...band.segments[0], to: band.to }));
  const head = shown.map(column => html`
    <span key=${column.title} style=${{ left: `${places.get(column.places[0].id).x}px` }}>${column.title}</span>`);
  return html`
    <div class="river" ref=${element}>
      ${width > 0 && html`
        ${shown.some(column => column.title) && html`<div class="river-titles" aria-hidden="true">${head}</div>`}
        <svg width=${width} height=${height} role="group" aria-label="Data flow from sources to destinations">
          ${drawn.map(link => html`
            <path key=${link.key} class=${`flow ${link.signal ?? ''} ${link.mood} ${isFaint(link.from, link.to)}`}
              data-from=${link.from} data-to=${link.to} d=${outlineOf(link, places)} />`)}
          ${labelled.map(({ key, from, to, label, y1, width: thick }) => html`
            <text key=${key} class=${isFaint(from, to)} x=${places.get(from).x + places.get(from).width + 8}
              y=${thick > 16 ? y1 + 4 : y1 - thick / 2 - 5}>${label}</text>`)}
          ${[...places.values()].filter(place => !place.isSlot).map(place => html`
            <a key=${place.id} href=${place.href} class=${`place ${place.mood} ${isFaint(place.id)}`}
              onMouseEnter=${() => setHot(place.id)} onMouseLeave=${() => setHot(null)}
              onFocus=${() => setHot(place.id)} onBlur=${() => setHot(null)}>
              <title>${[place.title ?? place.label, place.note].join('\n')}</title>
              <foreignObject x=${place.x} y=${place.y} width=${place.width} height=${place.height}>
                <div><b>${place.label}</b><small>${place.note}</small></div>
              </foreignObject>
            </a>`)}
        </svg>
        ${signalsOf(drawn).length > 1 && html`
          <p class="river-key">${signalsOf(drawn).map(signal => html`<span><i class=${signal}></i>${signal}</span>`)}
            <span>Each signal has its own scale.</span></p>`}`}
    </div>`;
}
