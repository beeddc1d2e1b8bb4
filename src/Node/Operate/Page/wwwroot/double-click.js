// The first click of a double click can move another button under the pointer, such as that of the next row.
import { useLayoutEffect, useState } from './preact.js';

const heldFor = 1000; // milliseconds after the action has ended, in which the screen shows its result
const jitterMax = 4; // pixels

/** @type {MouseEvent | null} */
let heldBy = null;

/** @param {MouseEvent | null} click */
function setHeld(click) {
  heldBy = click;
  dispatchEvent(new Event('weir-held'));
}

addEventListener('pointermove', ({ clientX, clientY }) => {
  if (heldBy && Math.hypot(clientX - heldBy.clientX, clientY - heldBy.clientY) > jitterMax) setHeld(null);
});
addEventListener('keydown', () => heldBy && setHeld(null));

/**
 * Disables all actions until the pointer moves, a key is pressed, or this action has been over for a second.
 * @param {MouseEvent} click
 * @param {Promise<void>} action
 */
export async function holdActions(click, action) {
  if (click.detail === 0) return; // from the keyboard
  setHeld(click);
  await action;
  setTimeout(() => heldBy === click && setHeld(null), heldFor);
}

/** @type {(click: MouseEvent) => boolean} a finger sends no pointermove between two taps */
export const isRepeated = ({ clientX, clientY, detail }) =>
  detail > 0 && heldBy !== null && Math.hypot(clientX - heldBy.clientX, clientY - heldBy.clientY) <= 5 * jitterMax;

/** @returns {boolean} whether actions are disabled */
export function useHeld() {
  const [isHeld, setIsHeld] = useState(heldBy !== null);
  useLayoutEffect(() => {
    const update = () => setIsHeld(heldBy !== null);
    addEventListener('weir-held', update);
    return () => removeEventListener('weir-held', update);
  }, []);
  return isHeld;
}
