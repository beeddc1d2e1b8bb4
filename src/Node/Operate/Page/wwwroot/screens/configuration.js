// The configuration in force, how the one on disk differs, and what is wrong with it.
import { ask, useAnswer } from '../api.js';
import { BuiltInHint } from '../built-in.js';
import { ago, many, moment } from '../format.js';
import { Act, Failure, State, Title, Waiting, href } from '../parts.js';
import { html } from '../preact.js';

const builtIn = 'built-in configuration'; // the API's name for it, in place of a file
const comparedMax = 4_000_000; // pairs of lines: more are shown as replaced at once

/** Lines as { text, kind: same | gone | new, number on disk }. */
export function compare(before, now) {
  let start = 0;
  while (start < before.length && start < now.length && before[start] === now[start]) start++;
  let end = 0;
  while (end < before.length - start && end < now.length - start && before.at(-1 - end) === now.at(-1 - end)) end++;
  const [old, fresh] = [before.slice(start, before.length - end), now.slice(start, now.length - end)];
  const lines = now.slice(0, start).map(text => ({ text, kind: 'same' }));
  // The longest lines in common from each place on.
  const common = Array.from({ length: old.length + 1 }, () => new Uint32Array(fresh.length + 1));
  if (old.length * fresh.length <= comparedMax) {
    for (let i = old.length - 1; i >= 0; i--)
      for (let j = fresh.length - 1; j >= 0; j--)
        common[i][j] = old[i] === fresh[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1]);
  }
  for (let i = 0, j = 0; i < old.length || j < fresh.length;) {
    if (i < old.length && j < fresh.length && old[i] === fresh[j] && common[i][j] > 0) {
      lines.push({ text: fresh[j++], kind: 'same' });
      i++;
    } else if (i < old.length && (j === fresh.length || common[i + 1][j] >= common[i][j + 1])) {
      lines.push({ text: old[i++], kind: 'gone' });
    } else lines.push({ text: fresh[j++], kind: 'new' });
  }
  lines.push(...now.slice(now.length - end).map(text => ({ text, kind: 'same' })));
  let number = 0;
  for (const line of lines) if (line.kind !== 'gone') line.number = ++number;
  return lines;
}

const linesOf = text => (text ?? '').replace(/\n$/, '').split('\n');

const placeOf = ({ file, line, column }) => `${file}:${line}:${column}`;

const Finding = ({ finding }) => html`
  <p id=${placeOf(finding)} tabindex="-1" class=${`finding ${finding.severity}`}>
    ${finding.cause}${finding.remedy && html`<small>${finding.remedy}</small>`}
  </p>`;

/** Leads to each mistake: a long file has them far apart. */
const Mistakes = ({ errors }) => html`
  <ol class="mistakes">${errors.map(finding => html`
    <li key=${placeOf(finding) + finding.cause}>
      <button type="button" class="link" onClick=${() => document.getElementById(placeOf(finding)).focus()}>
        ${finding.file}, line ${finding.line}</button> ${finding.cause}
    </li>`)}</ol>`;

function File({ file, findings }) {
  const lines = compare(linesOf(file.in_force ?? file.on_disk), linesOf(file.on_disk));
  const marks = { same: ' ', gone: '−', new: '+' };
  return html`
    <section aria-label=${file.name}>
      <h2>${file.name}</h2>
      ${file.on_disk === null && html`
        <p class="why wrong">The file no longer exists. The loaded configuration keeps running.</p>`}
      ${file.is_changed && file.in_force === file.on_disk && html`
        <p class="why">It differs only in credentials, which are not shown.</p>`}
      <div class="source" tabindex="0" role="region" aria-label="Text">${lines.map((line, index) => html`
        <div key=${index} class=${line.kind}>
          <span class="number">${line.number}</span><span class="mark">${marks[line.kind]}</span>
          <code>${line.text}</code>
        </div>
        ${line.number && findings.filter(finding => finding.line === line.number).map(finding => html`
          <${Finding} key=${finding.column + finding.cause} finding=${finding} />`)}`)}</div>
    </section>`;
}

/** Takes over what is on disk; where it has a mistake, the one in force stays. */
export async function reload() {
  try {
    await ask('/-/reload', { method: 'POST' });
  } catch (failure) {
    // The node draws each mistake below the first line, for a terminal.
    const [said, ...mistakes] = failure.message.split('\n');
    const hint = mistakes.length > 0 ? '. The Configuration screen shows why.' : '';
    throw new Error(said[0].toUpperCase() + said.slice(1).replace(/:$/, '') + hint);
  }
  return 'The configuration was reloaded.';
}

export function Configuration() {
  const { data, failure, refresh } = useAnswer('/api/v1/configuration', 3600);
  if (!data) return html`<${Waiting} failure=${failure} />`;
  const isChanged = data.files.some(file => file.is_changed);
  const errors = data.findings.filter(finding => finding.severity === 'error');
  const known = new Set(data.files.map(file => file.name));
  return html`
    <${Title} note=${`${data.file}, loaded ${moment(data.in_force_since)}, ${ago(data.in_force_since)}`}>
      Configuration<//>
    <${Failure} failure=${failure} />
    <p class="verdict">
      <${State} mood=${errors.length > 0 ? 'wrong' : isChanged ? 'late' : 'well'}>
        ${errors.length > 0 ? `The file on disk has ${many(errors.length, 'error')} and cannot be loaded.`
          : isChanged ? 'The file on disk has changed and is valid. Reload to use it.'
            : data.file === builtIn ? 'The built-in configuration is running.'
              : 'The running configuration is up to date.'}<//>
    </p>
    ${data.file === builtIn && html`<${BuiltInHint} />`}
    <${Mistakes} errors=${errors.filter(finding => finding.line && known.has(finding.file))} />
    <div class="tools">
      <${Act} run=${async () => { await refresh(); }}>Check again<//>
      <${Act} kind=${isChanged && errors.length === 0 ? 'primary' : ''} run=${() => reload().finally(refresh)}>
        Reload<//>
      <a class="button" href=${`${href('xray')}?stages=disk`}>Dry-run on a live line</a>
    </div>
    ${data.findings.filter(finding => !known.has(finding.file)).map(finding => html`
      <${Finding} key=${finding.cause} finding=${finding} />`)}
    ${data.files.map(file => html`
      <${File} key=${file.name} file=${file}
        findings=${data.findings.filter(finding => finding.file === file.name)} />`)}`;
}
