// Tells services of the same name apart by their scope, a Compose project or a namespace.
import { showControls } from './ansi.js';
import { useAnswer } from './api.js';
import { useMemo } from './preact.js';

/** @typedef {{ service: string, scope?: string, display_name?: string }} Scoped a line or a kind of error */

const listEvery = 600; // seconds

/** @type {(item: Scoped) => string} empty for none */
export const scopeOf = item => item.scope ?? '';

/**
 * @param {Scoped[]} items
 * @param {{ name: string, project?: string }[]} services
 * @returns {(item: Scoped) => string} gives "SCOPE/" if several scopes use the name, and otherwise nothing
 */
export function createPrefixes(items, services) {
  /** @type {Map<string, Set<string>>} */
  const scopes = new Map();
  const nameOf = (/** @type {Scoped} */ item) => item.display_name ?? item.service;
  for (const item of [...items, ...services.map(({ name, project }) => ({ service: name, scope: project }))]) {
    const scope = scopeOf(item);
    if (scope) scopes.set(nameOf(item), (scopes.get(nameOf(item)) ?? new Set()).add(scope));
  }
  return item => (scopes.get(nameOf(item))?.size > 1 && scopeOf(item) ? `${showControls(scopeOf(item))}/` : '');
}

/**
 * Asks for the list of services too, because a namesake need not be among the items.
 * @param {Scoped[]} items
 */
export function usePrefixes(items) {
  const { data } = useAnswer(items.some(scopeOf) ? '/api/v1/services/status?brief=true' : null, listEvery);
  return useMemo(() => createPrefixes(items, data?.services ?? []), [items, data]);
}
