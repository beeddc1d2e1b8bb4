// Completions for a filter that is being typed.
import { isLogQl, termOf } from './filter.js';

/**
 * @typedef {Map<string, Set<string>>} Vocabulary the known values of each label and field, the most frequent first
 * @typedef {{ text: string, filter: string, caret: number, isName: boolean }} Completion `filter` is the whole result
 */

const completionsMax = 8;

const termBeforeCaret = /(?:^|\s)-?((?:([A-Za-z_@][\w.-]*)(!=|[<>]=|[=<>]))?([^\s"`=<>!~]*))$/;
const quoted = /"(?:[^"\\]|\\.)*"|`[^`]*`/g;

/**
 * @param {Iterable<string>} texts
 * @param {string} typed
 * @returns {string[]} those that begin with it, then those that contain it
 */
function findMatches(texts, typed) {
  const position = (/** @type {string} */ text) => text.toLowerCase().indexOf(typed.toLowerCase());
  return [...texts].filter(text => position(text) >= 0)
    .sort((one, other) => Math.sign(position(one)) - Math.sign(position(other)));
}

/**
 * @param {string} filter
 * @param {number} caret
 * @param {Vocabulary} vocabulary
 * @returns {Completion[]}
 */
export function complete(filter, caret, vocabulary) {
  const [before, after] = [filter.slice(0, caret), filter.slice(caret)];
  const [, term, name, sign, typed] = termBeforeCaret.exec(before) ?? [];
  if (!term || isLogQl(filter) || /^\S/.test(after) || /["`]/.test(before.replace(quoted, ''))) return [];
  /** @type {(text: string, isName: boolean) => Completion} */
  const replace = (text, isName) => {
    const start = before.slice(0, -term.length) + text;
    return { text, filter: start + after, caret: start.length, isName };
  };
  /** @type {(field: string, operator: string, value: string) => Completion} */
  const replaceValue = (field, operator, value) => replace(termOf(field, value).replace('=', operator), false);
  const found = name
    ? findMatches(vocabulary.get(name) ?? [], typed).map(value => replaceValue(name, sign, value))
    : [
      ...[...vocabulary.keys()].filter(known => known.toLowerCase().startsWith(typed.toLowerCase()))
        .map(known => replace(`${known}=`, true)),
      ...findMatches(typed.length > 1 ? vocabulary.get('service') ?? [] : [], typed)
        .map(value => replaceValue('service', '=', value)),
    ];
  return found.filter(one => one.filter !== filter).slice(0, completionsMax);
}
