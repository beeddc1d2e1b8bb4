// The links to the screens, in groups.
import { href } from './parts.js';
import { html } from './preact.js';

/** @typedef {{ id: string, title: string, group?: string }} Screen */

/**
 * @param {{ members: { roles: string[] }[], broker: unknown, writer_cluster?: unknown, page?: { nodes: number } }}
 *   cluster a standalone node is its only member, and has both roles
 */
export const isFleet = ({ members, broker, writer_cluster: writers, page }) =>
  Boolean(broker || writers) || (page?.nodes ?? members.length) > 1 || members[0]?.roles.length === 1;

/** @param {Screen[]} screens */
const listGroups = screens => [...new Set(screens.map(one => one.group))];

/** @param {{ screens: Screen[], current: string, close: () => void }} props */
export const ScreenLinks = ({ screens, current, close }) => listGroups(screens).map(group => html`
  <div key=${group} role=${group && 'group'} aria-label=${group}>
    ${group && html`<span aria-hidden="true">${group}</span>`}
    ${screens.filter(one => one.group === group).map(({ id, title }) => html`
      <a key=${id} href=${href(id)} aria-current=${id === current ? 'page' : undefined} onClick=${close}>${title}</a>`)}
  </div>`);
