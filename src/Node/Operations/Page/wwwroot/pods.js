// The namespace and the workload of a line, by the rules of PodLabels.cs, PodNames.cs and ServiceName.cs.

/** @typedef {{ service: string, labels?: Record<string, string>, fields?: Record<string, string> }} Labelled */

const dockerName = /[/_.]|-.+-\d+$/;
const podSuffix = /-(?:[^-.aeiouy]{6,10}-[^-]{5}|[^-.aeiouy]{5}|\d+)$/;
const cutSuffix = /(?:-[0-9bcdf]{1,10})?[^-.aeiouy]{5}$/;
const runSuffix = /(?:(?:-\d+)?(?:-[^-.aeiouy]{5}){3}|-(?:[^-.aeiouy]{5}|\d{10})(?:-.+)?-\d{6,10})$/;
const taskSuffix = /-[a-z0-9]{8}$/;
const words = ['consumer', 'database', 'debugger', 'exporter', 'frontend', 'importer', 'keycloak', 'launcher',
  'listener', 'migrator', 'netshoot', 'operator', 'postgres', 'producer', 'rabbitmq', 'receiver', 'registry'];
const cutLength = 63;
const applicationLabels = ['service', 'app', 'application', 'app_name', 'name', 'app_kubernetes_io_name'];

/** @param {Record<string, string>} labels */
export const projectOf = labels => labels.compose_project ?? labels.com_docker_compose_project ?? labels.project;

/** @type {(labels: Record<string, string>) => string | undefined} only for the lines of pods */
export function namespaceOf(labels) {
  const isOfDocker = (projectOf(labels) && !labels.service_namespace) || dockerName.test(labels.container ?? '');
  return labels.pod || (labels.container && !isOfDocker) ? labels.namespace : undefined;
}

/** @type {(line: Labelled) => string | undefined} */
export const podOf = ({ labels = {}, fields }) => namespaceOf(labels) && (labels.pod ?? fields?.pod);

/** @type {(line: Labelled) => string | undefined} only if nothing but its container names the line's service */
export function workloadOf(line) {
  const { service, labels } = line;
  const pod = podOf(line);
  if (!pod || service !== labels.container || applicationLabels.some(name => labels[name])) return undefined;
  const ofNode = `-${labels.node_name ?? labels.node ?? ''}`;
  if (pod.endsWith(ofNode)) return pod.slice(0, -ofNode.length);
  if (runSuffix.test(pod)) return pod.replace(runSuffix, '');
  if (podSuffix.test(pod)) return pod.replace(podSuffix, '');
  if (taskSuffix.test(pod) && !words.some(word => pod.endsWith(word))) return pod.replace(taskSuffix, '');
  return pod.length === cutLength && cutSuffix.test(pod) ? pod.replace(cutSuffix, '') : undefined;
}
