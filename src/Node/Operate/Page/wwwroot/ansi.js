// Turns ANSI sequences into CSS classes from a fixed list. Log text can never supply markup, a link or a style, and
// cannot hide itself: backgrounds and "conceal" are ignored, and every colour maps to a readable one of the theme.
/* eslint-disable no-control-regex */

/** @typedef {{ text: string, style: string }} Run */

// The same sequences as in PlainText.cs.
const sequences =
  /(?:\x1b|\\u001[bB]|\\x1b|#033)(?:\[([0-?]*)([A-Za-z])|\(B)|\x1b\][^\x07\x1b]{0,2047}(?:\x07|\x1b\\)/g;
const controls = /[\x00-\x08\x0b-\x1f]/g;

/**
 * Makes control characters visible. Bidirectional ones, which would reorder the text, become escapes.
 * @param {string} text
 */
export const showControls = text => text
  .replace(controls, control => String.fromCharCode(0x2400 + control.charCodeAt(0)))
  .replace(/\p{Bidi_Control}/gu, control => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** @param {string} text */
export const removeSequences = text => text.replace(sequences, '');

// By the bits red, green and blue. Black and white are the normal text colour.
const colours = ['', 'ansi-red', 'ansi-green', 'ansi-yellow', 'ansi-blue', 'ansi-magenta', 'ansi-cyan', ''];

/** @param {number[]} rgb */
const nearest = rgb =>
  colours[rgb.reduce((bits, part, at) => bits | (Number(part > Math.max(...rgb) / 2) << at), 0)];

/** @param {number} index in the palette of 256 colours */
const ofPalette = index => (index < 16 ? colours[index % 8]
  : index < 232 ? nearest([36, 6, 1].map(unit => Math.floor((index - 16) / unit) % 6)) : 'soft');

/**
 * @param {{ colour: string, weight: string }} style is changed
 * @param {number[]} codes
 */
function apply(style, codes) {
  for (let at = 0; at < codes.length; at++) {
    const code = codes[at];
    if (code === 0 || code === 39) style.colour = '';
    if (code === 0 || code === 22) style.weight = '';
    else if (code === 1) style.weight = 'ansi-bold';
    else if (code === 2) style.weight = 'soft';
    else if (code === 90) style.colour = 'soft';
    else if ((code >= 30 && code <= 37) || (code > 90 && code <= 97)) style.colour = colours[code % 10];
    else if (code === 38 || code === 48) {
      const isIndexed = codes[at + 1] === 5;
      if (code === 38) style.colour = isIndexed ? ofPalette(codes[at + 2]) : nearest(codes.slice(at + 2, at + 5));
      at += isIndexed ? 2 : 4;
    }
  }
}

/**
 * @param {string} text
 * @returns {Run[]} other control characters become visible symbols
 */
export function runsOf(text) {
  const style = { colour: '', weight: '' };
  const parts = text.replace(/\r(?=\n|$)/g, '').split(sequences);
  const runs = [];
  for (let at = 0; at < parts.length; at += 3) {
    const shown = showControls(parts[at]);
    if (shown) runs.push({ text: shown, style: `${style.colour} ${style.weight}`.trim() });
    if (parts[at + 2] === 'm') apply(style, parts[at + 1].split(/[;:]+/).map(Number));
  }
  return runs;
}

/** @param {Run[]} runs */
export const joinRuns = runs => runs.map(run => run.text).join('');

/** @param {string} text */
export const stripAnsi = text => joinRuns(runsOf(text));
