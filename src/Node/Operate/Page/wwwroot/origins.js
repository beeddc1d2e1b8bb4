// The prefix of a line: its service, and what tells it from the other replicas, files and hosts of that service.
import { showControls } from './ansi.js';
import { fileAndHostOf, nameOf } from './lines.js';
import { html, useMemo } from './preact.js';
import { scopeOf } from './scopes.js';

/** @typedef {import('./screens/logs-model.js').Line} Line */

/** @param {Line} line */
const fullNameOf = line => `${scopeOf(line)}/${nameOf(line)}`;

/** @type {(line: Line) => string} the replicas of a workload differ in the end of their pod's name */
const replicaOf = line => (line.pod && line.pod !== line.display_name ? line.pod.split('-').at(-1) : '');

/**
 * A file's name, or the part of a container's name after the service: 2 for shop-api-2.
 * @param {string} source
 * @param {string} name
 */
function shortenSource(source, name) {
  if (source.includes('/')) return source.split('/').at(-1);
  const at = source.lastIndexOf(name);
  return (at >= 0 && /^[-_.](.+)/.exec(source.slice(at + name.length))?.[1]) || source;
}

/**
 * @param {Line[]} lines
 * @returns {Set<string>} the names that are only a job, or have more than one pod, container or file among the lines
 */
function findAmbiguous(lines) {
  const [sources, ambiguous] = [new Map(), new Set()];
  for (const line of lines.filter(one => one.source || one.pod)) {
    const name = fullNameOf(line);
    const source = `${line.pod} ${line.source}`;
    if ((sources.get(name) ?? source) !== source || fileAndHostOf(line).length > 0) ambiguous.add(name);
    sources.set(name, source);
  }
  return ambiguous;
}

/**
 * @param {Line[]} lines
 * @returns {(line: Line) => boolean} whether the name of its service does not say where it was written
 */
export function useAmbiguity(lines) {
  const ambiguous = useMemo(() => findAmbiguous(lines), [lines]);
  return line => ambiguous.size > 0 && ambiguous.has(fullNameOf(line));
}

/** @param {{ line: Line, showsNode?: boolean, showsSource?: boolean, prefix?: string }} props */
export function Origin({ line, showsNode, showsSource, prefix = '' }) {
  const [file, host] = fileAndHostOf(line);
  const name = file ? showControls(file) : nameOf(line);
  const node = host ?? (showsNode && (line.node_name ?? line.labels.host));
  const source = line.pod ? [replicaOf(line), line.source].filter(part => part && part !== name).join(' ')
    : shortenSource(line.source ?? '', name);
  const details = [showsSource && source, node].filter(one => one && one !== name);
  return html`
    <span class="origin"
      title=${[prefix + nameOf(line), line.pod, line.source, line.node_name].filter(Boolean).join(' · ')}>
      <b>${!file && prefix}${name}</b>${details.map(detail => html`<span>${showControls(detail)}</span>`)}</span>`;
}
