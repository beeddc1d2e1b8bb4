// The links to the screens, in groups.
import { href } from './parts.js';
import { html, useState } from './preact.js';

/** @typedef {{ id: string, title: string, group?: string, path?: string[] }} Screen */

/**
 * @param {{ members: { roles: string[] }[], broker: unknown, writer_cluster?: unknown, page?: { nodes: number } }}
 *   cluster a standalone node is its only member, and has both roles
 */
export const isFleet = ({ members, broker, writer_cluster: writers, page }) =>
  Boolean(broker || writers) || (page?.nodes ?? members.length) > 1 || members[0]?.roles.length === 1;

/** @typedef {{ screens: Screen[], current: string, troubled: string[], close: () => void }} Menu */

/** @param {Menu} props */
const Links = ({ screens, current, troubled, close }) => screens.map(({ id, title, path }) => html`
  <a key=${id} href=${href(...(path ?? [id]))} aria-current=${id === current ? 'page' : undefined} onClick=${close}>
    ${title}${troubled.includes(id) && html`<i role="img" aria-label="has a problem"></i>`}</a>`);

/**
 * The screens about Weir itself are folded, unless one of them is open or has a problem.
 * @param {Menu & { name: string }} props
 */
function Group({ name, ...menu }) {
  const isNeeded = name === 'Fleet' || menu.screens.some(({ id }) => id === menu.current || menu.troubled.includes(id));
  // Unfolding lasts. Folding lasts until the next screen or problem.
  const situation = `${menu.current} ${menu.troubled}`;
  const [choice, setChoice] = useState({ isOpen: false, situation: '' });
  const isOpen = choice.isOpen || (isNeeded && choice.situation !== situation);
  return html`
    <div role="group" aria-label=${name}>
      <button type="button" aria-expanded=${isOpen} onClick=${() => setChoice({ isOpen: !isOpen, situation })}>
        ${name}</button>
      ${isOpen && html`<${Links} ...${menu} />`}
    </div>`;
}

/** @param {Menu} props */
export const ScreenLinks = ({ screens, ...menu }) => [...new Set(screens.map(screen => screen.group))].map(name => {
  const own = screens.filter(screen => screen.group === name);
  return name ? html`<${Group} key=${name} name=${name} screens=${own} ...${menu} />`
    : html`<div key="main"><${Links} screens=${own} ...${menu} /></div>`;
});
