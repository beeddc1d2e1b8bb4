// Kinds of errors, as /api/v1/logs/errors groups them.
import { href } from '../parts.js';
import { parametersOf, wantedOf } from './logs-model.js';

/**
 * @typedef {{ id: string, service: string, tenant: string, title: string, level: string, count: number,
 *   previous_count: number, trend: number[], first_ms: number, last_ms: number, change: string, silence?: string,
 *   began_ms?: number, written_ms?: number, host?: string, file?: string, hosts?: { name: string, count: number }[],
 *   entry?: import('./logs-model.js').Line, deploy?: string, scope?: string, scope_filter?: string }} Kind
 * @typedef {{ errors: Kind[], count: number, kinds: number, from_ms: number, step_ms: number,
 *   stored_from_ms: number | null, unstored_nodes?: number,
 *   basis: import('./patterns-model.js').Basis }} KindList
 */

const epoch = '1970-01-01T00:00:00Z';

/**
 * The default range is a day. "All time" has no value, so the URL holds it as `all`.
 * @param {URLSearchParams} query
 */
export const wantedErrorsOf = query =>
  ({ ...wantedOf(query), since: query.get('since') || (query.has('all') ? '' : '24h') });

/** @param {Record<string, string | number>} parameters */
export const errorsPathOf = parameters =>
  `/api/v1/logs/errors?${parametersOf({ ...parameters, since: parameters.since || epoch })}`;

/**
 * @param {Kind} kind
 * @param {Record<string, string>} search the parameters of the list that the link is in
 */
export const linkToKind = ({ id, tenant, scope, service }, search) => `${href('logs', 'errors', id)}?${parametersOf({
  ...search, tenant: tenant || search.tenant, scope, name: scope && service,
})}`;

/** @type {(term: string, kind: Kind) => string} */
export const withinScope = (term, kind) => `${term} ${kind.scope_filter ?? ''}`.trim();
