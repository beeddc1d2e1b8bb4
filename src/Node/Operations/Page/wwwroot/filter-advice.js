// Completions for a filter that is being typed, and corrections for one that finds nothing.
import { isLogQl, listTerms, termOf } from './filter.js';

/**
 * @typedef {Map<string, Set<string>>} Vocabulary the known values of each label and field, the most frequent first
 * @typedef {{ text: string, filter: string, caret: number, isName: boolean }} Completion `filter` is the whole result
 * @typedef {{ filter: string, reason: string }} Correction `filter` is empty if the syntax has no equivalent
 */

const completionsMax = 8;

const termBeforeCaret = /(?:^|\s)-?((?:([A-Za-z_@][\w.-]*)(!=|[<>]=|[=<>]))?([^\s"`=<>!~]*))$/;
const quoted = /"(?:[^"\\]|\\.)*"|`[^`]*`/g;

/** The labels that say where a line was written, in the order in which people mean them. */
const origins = ['service', 'container', 'container_name', 'unit', 'pod', 'app', 'job', 'host'];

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

/**
 * @param {string} one
 * @param {string} other
 * @returns {string | null} one term that matches either; null if there is none
 */
function joinAlternatives(one, other) {
  const [left, right] = [one, other].map(term => /^([A-Za-z_@][\w.-]*=)?([^-"`=<>~][^"`=<>~]*)$/.exec(term));
  return left && right && (!right[1] || left[1] === right[1]) ? `${one}|${right[2]}` : null;
}

/**
 * Translates AND, OR and NOT, which a filter takes for words.
 * @param {string[]} terms
 * @param {boolean} ignoresCase
 * @returns {Correction | null}
 */
function correctOperators(terms, ignoresCase) {
  /** @type {string[]} */
  const result = [];
  for (let at = 0; at < terms.length; at++) {
    const [word, next] = [ignoresCase ? terms[at].toUpperCase() : terms[at], terms[at + 1]];
    if (word === 'OR' && next && result.length > 0) {
      const either = joinAlternatives(result.pop().replace(/^\((?!.*\))/, ''), terms[++at].replace(/(?<!\(.*)\)$/, ''));
      if (!either) return { filter: '', reason: 'There is no OR. Write a|b for words, or name=a|b for one field.' };
      result.push(either);
    } else if (terms[at] === 'NOT' && next) result.push(`-${terms[++at]}`);
    else if (word !== 'AND' || !next || at === 0) result.push(terms[at]);
  }
  return result.length === terms.length ? null
    : { filter: result.join(' '), reason: 'AND, OR and NOT are searched for as words.' };
}

/**
 * An operator in capitals is a mistake even when there are results, because it matches parts of words.
 * @param {string} filter
 */
export const findOperatorMistake = filter => (isLogQl(filter) ? null : correctOperators(listTerms(filter), false));

/**
 * @param {string} filter it has found nothing
 * @param {Vocabulary} vocabulary
 * @returns {Correction | null}
 */
export function correct(filter, vocabulary) {
  if (isLogQl(filter)) return null;
  const reasons = new Set();
  const terms = listTerms(filter).map(term => {
    const [, not, name, value] = /^(-?)([A-Za-z_@][\w.-]*):(.+)$/.exec(term) ?? [];
    if (!vocabulary.has(name)) return term;
    reasons.add('A field takes = instead of a colon.');
    return `${not}${name}=${value}`;
  });
  const operators = correctOperators(terms, true);
  if (operators?.filter === '') return operators;
  if (operators) reasons.add(operators.reason);
  const corrected = (operators ? listTerms(operators.filter) : terms).map(term => {
    const label = origins.find(name => vocabulary.get(name)?.has(term));
    if (label) reasons.add(`A word is searched for in the text of lines, and ${term} is a value of ${label}.`);
    return label ? termOf(label, term) : term;
  });
  return reasons.size > 0 ? { filter: corrected.join(' '), reason: [...reasons].join(' ') } : null;
}
