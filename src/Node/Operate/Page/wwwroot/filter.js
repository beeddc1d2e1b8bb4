// The filter language, as far as the page needs it: to add a term, and to mark what was found. The node judges it.

const terms = /(-?)(?:(\.?[A-Za-z_@][\w.-]*)(!=|!~|=~|=|[<>]=?(?=[\d-])))?("(?:[^"\\]|\\.)*"|`[^`]*`|\S+)/g;
const lineFilters = /\|=\s*("(?:[^"\\]|\\.)*"|`[^`]*`)/g;
// Scripts without spaces between words have a word boundary at every character, as in TextPattern.cs.
const ofWord = String.raw`(?![\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u2e80-\u9fff\uac00-\ufaff])[\p{L}\p{Nd}_]`;

export const examples = 'timeout  "a phrase"  -health  service=api  error|fatal  status>=500';

/** @param {string} filter */
export const isLogQl = filter => filter.trimStart().startsWith('{');

/** @param {string} text */
const unquote = text => (text.startsWith('"') ? text.slice(1, -1).replace(/\\(["\\])/g, '$1')
  : text.startsWith('`') ? text.slice(1, -1) : text);

/** @param {string} text */
export const escape = text => text.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');

/**
 * @param {string} name
 * @param {string} value
 * @returns {string} the term that asks for a label, or for a level
 */
export const termOf = (name, value) =>
  `${name}=${/^[^\s"`~*|]+$/.test(value) ? value : `"${value.replace(/["\\]/g, '\\$&')}"`}`;

/**
 * @param {string} filter
 * @param {string} name
 * @param {string} value
 */
function partOf(filter, name, value) {
  if (!isLogQl(filter)) return termOf(name, value);
  return `| ${name === 'level' ? 'detected_level' : name.replace(/\W/g, '_')}=${JSON.stringify(value)}`;
}

/** @param {string} filter */
const partsOf = filter => filter.match(isLogQl(filter) ? /\| \w+="(?:[^"\\]|\\.)*"/g : terms) ?? [];

/**
 * @param {string} filter
 * @param {string} name
 * @param {string} value
 */
export const hasLabel = (filter, name, value) => partsOf(filter).some(part => part === partOf(filter, name, value));

/** @param {string} filter */
export const selectsUnknownLevel = filter => hasLabel(filter, 'level', 'unknown');

/**
 * @param {string} filter
 * @param {string} name
 * @param {string} value
 * @returns {string} the filter with this label, or without it where it has it
 */
export function toggleLabel(filter, name, value) {
  const part = partOf(filter, name, value);
  if (!hasLabel(filter, name, value)) return `${filter.trim()} ${part}`.trim();
  return isLogQl(filter) ? filter.replace(part, '').trim() : partsOf(filter).filter(one => one !== part).join(' ');
}

/**
 * @param {string} filter
 * @param {string} name
 * @param {string} value
 * @returns {string} the filter, narrowed to the lines that lack this value
 */
export function excludeLabel(filter, name, value) {
  const rest = hasLabel(filter, name, value) ? toggleLabel(filter, name, value) : filter.trim();
  return `${rest} ${partOf(filter, name, value).replace('=', '!=')}`.trim();
}

/** @type {(filter: string, label: string) => string[]} the values of the terms LABEL=VALUE */
export const listValues = (filter, label) => (isLogQl(filter) ? [] : [...filter.matchAll(terms)])
  .filter(([, not, name, sign]) => !not && name === label && sign === '=').map(([, , , , text]) => unquote(text));

/**
 * @param {string} filter
 * @param {(name: string, value: string) => string | undefined} replace gives other terms for a term NAME=VALUE
 */
export const replaceLabels = (filter, replace) => (isLogQl(filter) ? filter : filter.replace(terms,
  (term, not, name, sign, text) => (!not && sign === '=' && replace(name, unquote(text))) || term));

/**
 * @param {string} filter
 * @param {boolean} contains words also match inside longer words
 * @returns {RegExp | null} the text to highlight in lines, as its only group
 */
export function marksOf(filter, contains) {
  /** @param {string} text */
  const whole = text => (new RegExp(`^${ofWord}`, 'u').test(text) ? `(?<!${ofWord}(?<!\\\\[nrt]))` : '') + escape(text)
    + (new RegExp(`${ofWord}$`, 'u').test(text) ? `(?!${ofWord})` : '');
  /** @param {string} word */
  const ofAlternative = word => (contains || word.includes('*') ? word.split('*').map(escape) : whole(word));
  /** @param {string[]} term */
  const ofTerm = ([, not, name, sign, text]) => {
    if (not || sign?.startsWith('!') || name === 'level') return [];
    if (!name) return unquote(text) === text ? text.split('|').flatMap(ofAlternative) : escape(unquote(text));
    const value = sign === '=' && !/[*|]/.test(text) ? escape(unquote(text)) : String.raw`[^\s",}]+`;
    return `${whole(name.split('.').at(-1))}(?:=|": ?)"?${value}`;
  };
  const sought = isLogQl(filter)
    ? [...filter.matchAll(lineFilters)].map(([, text]) => escape(unquote(text)))
    : [...filter.matchAll(terms)].flatMap(ofTerm);
  const pattern = sought.filter(Boolean).sort((one, other) => other.length - one.length).join('|');
  return pattern ? new RegExp(`(${pattern})`, isLogQl(filter) ? 'u' : 'iu') : null;
}
