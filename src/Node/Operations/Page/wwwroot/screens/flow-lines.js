// The lower part of the first screen: services, and the last lines that were read.
import { follow, useAnswer } from '../api.js';
import { count, hourOf, many, moment, nanoseconds, share } from '../format.js';
import { Message, nameOf, prepend, tailOf } from '../lines.js';
import { Bar, Table, href } from '../parts.js';
import { html, useEffect, useState } from '../preact.js';

const linesShown = 5;
const linesPerLook = 40; // with them a quiet service is seen beside a busy one
const lookAgainAfter = 10_000; // milliseconds
const servicesShown = 12;

const none = { lines: [], byName: new Map() };

/**
 * A few lines as they are read, then nothing for a while: enough to see that it lives, and cheap for the node.
 * @returns { lines: the last ones, newest first, byName: the last one of each service }
 */
export function useLastLines() {
  const [seen, setSeen] = useState(none);
  useEffect(() => {
    let look = new AbortController();
    let timer = 0;
    const begin = async () => {
      look.abort();
      clearTimeout(timer);
      if (document.hidden) return;
      const mine = look = new AbortController();
      const got = [];
      const show = () => {
        if (got.length === 0) return;
        const fresh = got.splice(0);
        setSeen(before => ({
          lines: prepend(before.lines, fresh, linesShown),
          byName: new Map([...before.byName, ...fresh.map(line => [nameOf(line), line])]),
        }));
      };
      const painter = setInterval(show, 250);
      let lines = 0;
      try {
        await follow(tailOf('{}', linesPerLook), (name, line) => {
          if (name !== 'line' || mine.signal.aborted) return;
          got.push(line);
          if (++lines >= linesPerLook) mine.abort();
        }, mine.signal);
      } catch {
        // Enough was seen, or the node went away: the next look tells.
      }
      clearInterval(painter);
      if (mine !== look) return;
      show();
      timer = setTimeout(begin, lookAgainAfter);
    };
    document.addEventListener('visibilitychange', begin);
    begin();
    return () => {
      document.removeEventListener('visibilitychange', begin);
      const last = look;
      look = null;
      last.abort();
      clearTimeout(timer);
    };
  }, []);
  return seen;
}

/** Lines that have the label of a service, in the live tail. */
const linkOf = ({ label, name }) =>
  `${href('tail')}?${new URLSearchParams({ selector: `{${label}=${JSON.stringify(name)}}` })}`;

/**
 * Services are counted less often than all lines, and after rules have dropped some. So they have shares, not totals.
 * @param {{ last: Map<string, object>, recent?: { since: string } | null }} props
 */
export function Services({ last, recent }) {
  const { data } = useAnswer('/api/v1/services', 30);
  if (!data?.services.length) return null;
  const most = data.services[0].lines;
  const all = data.services.reduce((total, { lines }) => total + lines, 0);
  const since = new Date(recent?.since) > new Date(data.since) ? recent.since : data.since;
  const columns = [
    ['Service', service => html`<a href=${linkOf(service)}><b>${service.name}</b></a>`, 'wide'],
    ['Of the lines kept', ({ lines }) => html`
      <span title=${many(lines, 'line')}><${Bar} part=${lines / most} />${share(lines / all)}</span>`, 'number'],
    ['Errors', ({ lines, errors }) => (errors === null ? '–'
      : html`<span class=${errors > 0 ? 'wrong' : ''}>${share(errors / lines)}</span>`), 'number'],
    ['Just read', ({ name }) => (last.has(name) ? html`<${Message} line=${last.get(name)} />` : '–'), 'cut'],
  ];
  const hidden = data.services.length - servicesShown;
  return html`
    <section aria-labelledby="services">
      <h2 id="services">Services since ${hourOf(since)}</h2>
      <${Table} label="Services" columns=${columns} rows=${data.services.slice(0, servicesShown)}
        keyOf=${({ name }) => name} />
      ${hidden + data.more > 0 && html`<p class="why">and ${count(hidden + data.more)} with fewer lines</p>`}
    </section>`;
}

export function LastLines({ lines }) {
  return html`
    <section aria-labelledby="lines">
      <h2 id="lines">Just read</h2>
      ${lines.length === 0 ? html`<p class="waiting">No line has come since you opened this page.</p>` : html`
        <ol class="lines">${lines.map(line => html`
          <li key=${line.timestamp + line.line}>
            <time>${moment(nanoseconds(line.timestamp))}</time>
            <b>${nameOf(line)}</b>
            <${Message} line=${line} />
          </li>`)}</ol>`}
    </section>`;
}
