// The last lines that were read, on the first screen.
import { follow } from '../api.js';
import { createJoiner } from '../entries.js';
import { moment, nanoseconds } from '../format.js';
import { Message, prepend, tailOf } from '../lines.js';
import { Origin, useAmbiguity } from '../origins.js';
import { html, useEffect, useState } from '../preact.js';
import { usePrefixes } from '../scopes.js';

const linesShown = 5;
const linesPerLook = 40;
const lookAgainAfter = 10_000; // milliseconds

/**
 * A few lines as they are read, then nothing for a while: enough to see that it lives, and cheap for the node.
 * @returns the last ones, newest first
 */
export function useLastLines() {
  const [seen, setSeen] = useState([]);
  useEffect(() => {
    let look = new AbortController();
    let timer = 0;
    const begin = async () => {
      look.abort();
      clearTimeout(timer);
      if (document.hidden) return;
      const mine = look = new AbortController();
      const got = [];
      const join = createJoiner(); // the last frame of a stack trace says nothing
      const show = () => {
        if (got.length === 0) return;
        const fresh = join(got.splice(0));
        setSeen(before => prepend({ lines: before, removed: 0 }, fresh, linesShown).lines);
      };
      const painter = setInterval(show, 250);
      let lines = 0;
      try {
        await follow(`${tailOf('{}', linesPerLook)}&entries=true`, (name, line) => {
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

export function LastLines({ lines }) {
  const prefixOf = usePrefixes(lines);
  const isAmbiguous = useAmbiguity(lines);
  return html`
    <section aria-labelledby="lines">
      <h2 id="lines">Latest lines</h2>
      ${lines.length === 0 ? html`<p class="waiting">No new lines since you opened this page.</p>` : html`
        <ol class="lines">${lines.map(line => html`
          <li key=${line}>
            <time>${moment(nanoseconds(line.timestamp))}</time>
            <${Origin} line=${line} prefix=${prefixOf(line)} showsSource=${Boolean(line.pod) || isAmbiguous(line)} />
            <${Message} line=${line} frames=${line.rest} />
          </li>`)}</ol>`}
    </section>`;
}
