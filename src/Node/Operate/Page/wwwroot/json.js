// JSON of log lines, shown as it was written. JSON.parse would round an id of 19 digits.

/** A number that JavaScript would write in another way. */
export class Digits {
  /** @param {string} text */
  constructor(text) {
    this.text = text;
  }

  toString() {
    return this.text;
  }
}

const tokens = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;

/**
 * The object that a line holds as JSON; null where it is something else.
 * @param {string} text
 * @returns {Record<string, unknown> | null}
 */
export function objectOf(text) {
  if (!text.startsWith('{')) return null;
  try {
    const object = JSON.parse(text);
    // Such numbers travel through the parser as the value of a key that the line does not have.
    let key = 'digits';
    while (JSON.stringify(object).includes(key)) key += key;
    const marked = text.replace(tokens, token =>
      (token.startsWith('"') || String(Number(token)) === token ? token : `{"${key}":"${token}"}`));
    return marked === text ? object : JSON.parse(marked, (_, value) => (value?.[key] ? new Digits(value[key]) : value));
  } catch {
    return null; // cut, or only alike
  }
}

/**
 * @param {unknown} value
 * @returns {boolean} whether it is an object or an array
 */
export const isNested = value => value !== null && typeof value === 'object' && !(value instanceof Digits);

/**
 * A text as it is, all else as JSON.
 * @param {unknown} value
 * @returns {string}
 */
export function textOf(value) {
  if (!isNested(value)) return String(value);
  const inner = child => (typeof child === 'string' ? JSON.stringify(child) : textOf(child));
  return Array.isArray(value) ? `[${value.map(inner)}]`
    : `{${Object.entries(value).map(([name, child]) => `${inner(name)}:${inner(child)}`)}}`;
}
