// An entry is its first line, with the stored lines that continue it in `rest`. The nodes decide which lines those are.

/** @typedef {import('./screens/logs-model.js').Line} Line */

const openMax = 2000; // entries of a tail that may still get lines

const levels = ['unknown', 'trace', 'debug', 'info', 'warn', 'error', 'critical', 'fatal'];

/** @param {Line & { destination?: string }} line */
export const entryKeyOf = line => `${line.node} ${line.tenant} ${line.destination} ${line.entry}`;

/**
 * Groups lines by their entry, and remembers recent entries, because a tail may deliver one in several parts.
 * @returns {(lines: Line[]) => Line[]} returns the entries that are new or have grown
 */
export function createJoiner() {
  /** @type {Map<string, Line>} */
  const open = new Map();
  return lines => {
    const changed = new Set();
    for (const line of lines) {
      const key = entryKeyOf(line);
      const entry = line.entry && open.get(key);
      // Lines that are equal in time and text have one id, although each begins an entry.
      const continues = entry && (entry.timestamp !== line.timestamp || entry.line !== line.line);
      if (continues) {
        entry.rest.push(line);
        if (line.exception) entry.exception = line.exception; // a tail learns it only from the later lines
        const rank = levels.indexOf(entry.level);
        if (rank < levels.indexOf('warn') && levels.indexOf(line.level) > rank) entry.level = line.level;
      } else open.set(key, { ...line, rest: [] });
      changed.add(open.get(key));
      if (open.size > openMax) open.delete(open.keys().next().value);
    }
    return [...changed];
  };
}

/**
 * @param {Line} entry
 * @returns {Line[]} its stored lines, top down
 */
export const linesOf = ({ rest = [], ...first }) => [first, ...rest];

/** @type {(entries: Line[]) => Line[]} their matching lines, both newest first */
export const listMatches = entries =>
  entries.flatMap(entry => linesOf(entry).reverse()).filter(line => !line.is_context);

/** @param {Line} entry */
export const textOfEntry = entry => linesOf(entry).map(line => line.line).join('\n');

/** @param {Line} entry */
export const countCutBytes = entry => linesOf(entry).reduce((sum, line) => sum + (line.cut_bytes ?? 0), 0);
