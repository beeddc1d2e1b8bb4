"""Commands and checks for the trials, which run under `cluster.sh FOLDER run`."""
import collections
import contextlib
import itertools
import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path

TESTS = Path(__file__).resolve().parent
ROOT = TESTS.parents[2]
CHART = TESTS.parent / 'weir'
CLUSTER = f'{TESTS}/cluster.sh .'
LOKI = 'http://loki-gateway.loki.svc/loki/api/v1/push'
WEBHOOK = 'http://webhook.loki.svc/notify'
AGENT = 'kubectl exec daemonset/weir-agent --'
WRITER = 'kubectl exec weir-writer-0 --'
TIMEOUT_SECONDS = 300
COUNTS = Path('shared/written/counts')


def run(command, stdin=None, fails=False):
    result = subprocess.run(command, shell=True, input=stdin, capture_output=True, text=True)
    assert (result.returncode != 0) == fails, f'{command}: exit code {result.returncode}\n{result.stdout}{result.stderr}'
    return result.stdout + result.stderr if fails else result.stdout


def run_steps(*steps):
    """Runs the steps that the command line names, or all."""
    by_name = {step.__name__: step for step in steps}
    for name in sys.argv[1:] or by_name:
        print(time.strftime('%T'), name)
        by_name[name]()
    print(time.strftime('%T'), 'passed')


def eventually(check, *arguments, seconds=TIMEOUT_SECONDS):
    deadline = time.monotonic() + seconds
    for attempt in itertools.count(1):
        try:
            return check(*arguments)
        except AssertionError as failure:
            if time.monotonic() > deadline:
                raise
            if attempt == 15:
                print(f'  still waiting: {str(failure)[:500]}')
            time.sleep(3)


def expect_output(command, text):
    output = run(command)
    assert text in output, f'{command}: expected {text!r} in\n{output}'


def apply(kind, name, **fields):
    run('kubectl apply -f -', json.dumps({'apiVersion': 'v1', 'kind': kind, 'metadata': {'name': name}, **fields}))


def prepare_cluster():
    """Imports the images under the chart's default names, starts Loki, and creates volumes and the namespaces weir and shop."""
    for archive in Path(os.environ['WEIR_IMAGES']).glob('*.tar'):
        run(f'{CLUSTER} images import {archive}')
    version = re.search(r'appVersion: (\S+)', (CHART / 'Chart.yaml').read_text())[1]
    tag_image('built-weir:test', f'weir:{version}', 'weir:next')
    tag_image('built-writer:test', f'weir-writer:{version}', 'weir-writer:next')
    tag_image('busybox:test', 'busybox:1', 'busybox:2')
    # Unlike hostPath volumes, local volumes are subject to fsGroup. All nodes see these, as they would a network disk.
    node = {'matchExpressions': [{'key': 'kubernetes.io/hostname', 'operator': 'Exists'}]}
    for number in range(12):
        os.makedirs(f'shared/volumes/{number}', exist_ok=True)
        apply('PersistentVolume', f'local-{number}', spec={
            'capacity': {'storage': '100Gi'}, 'accessModes': ['ReadWriteOnce'],
            'local': {'path': f'/var/lib/shared/volumes/{number}'}, 'nodeAffinity': {'required': {'nodeSelectorTerms': [node]}}})
    apply('Namespace', 'weir')
    apply('Namespace', 'shop')
    eventually(run, 'kubectl -n shop get serviceaccount default')
    if not Path('loki-port').exists():
        start_loki()


def start_loki():
    """Weir's embedded store stands in for Loki. It runs on the control plane, where it outlives every node."""
    run(f'{CLUSTER} enter node1 sh -e', '''
        mkdir /run/image
        ctr images mount docker.io/library/built-weir:test /run/image
        cp -r /run/image/usr/lib/weir loki
        ctr images unmount /run/image''')
    Path('loki/config.alloy').write_text('logging { }')
    run(f'{CLUSTER} enter control setsid --fork loki/weir run loki/config.alloy --store.enabled --storage.path=/var/lib/loki '
        '--server.http.listen-addr=127.0.0.1:3101 > control/logs/loki 2>&1')
    eventually(run, 'loki/weir health --addr 127.0.0.1:3101')
    Path('loki-port').write_text('3101')


def tag_image(*names):
    run(f'{CLUSTER} images tag --force ' + ' '.join(f'docker.io/library/{name}' for name in names))


def save_example(page, text, name):
    examples = re.findall(r'```yaml\n(.*?)```', (ROOT / 'docs' / page).read_text(), re.DOTALL)
    Path(name).write_text(next(example for example in examples if text in example))


def start_workload():
    run(f'kubectl apply -f {TESTS}/workload.yaml')
    wait_for_rollout('shop')
    for node in 'node1', 'node2':
        eventually(run, f'grep ticker_{node} {COUNTS}')


def install(values, settings='', chart=CHART):
    run(f"helm install weir {chart} -f - --set 'loki.url={LOKI},{settings}'", json.dumps(values))
    wait_for_rollout()


def upgrade(settings, chart=CHART):
    run(f"helm upgrade weir {chart} --reuse-values --set '{settings}'")
    wait_for_rollout()


def uninstall():
    run('helm uninstall weir')
    run(f'kubectl wait --for delete pods --all --timeout {TIMEOUT_SECONDS}s')


def list_pods():
    selector = 'app.kubernetes.io/name=weir,app.kubernetes.io/component in (agent, events, writer)'
    return json.loads(run(f"kubectl get pods -l '{selector}' -o json"))['items']


def wait_for_rollout(namespace='weir'):
    run(f'kubectl -n {namespace} rollout status daemonset,deployment,statefulset --timeout {TIMEOUT_SECONDS}s')


@contextlib.contextmanager
def loki_outage():
    """Starts the block when the agents have a backlog and no push is in flight."""
    Path('loki-is-down').touch()
    try:
        time.sleep(5)
        yield
    finally:
        Path('loki-is-down').unlink()


def read_records(name):
    # The last line can be incomplete.
    return [json.loads(line) for line in Path(name).read_text().split('\n')[:-1]] if Path(name).exists() else []


def read_notifications():
    """Returns the time (at), path and body of each request to WEBHOOK."""
    return read_records('notifications.jsonl')


def read_streams(tenant=None):
    """Returns the time (at), tenant, sender, labels and lines of each stream in each push that Loki has accepted."""
    return [{**stream, 'labels': dict(re.findall(r'(\w+)="((?:\\.|[^"])*)"', stream['labels']))}
            for stream in read_records('received.jsonl') if tenant in (None, stream['tenant'])]


def find_numbered_lines(stream):
    # The JSON of an OTLP record escapes the brackets.
    return re.findall(r'(?:<|\\u003c)(\w+:\d+)(?:>|\\u003e)', ''.join(stream['lines']))


def expect_stream(labels, tenant=None):
    assert any(labels.items() <= stream['labels'].items() for stream in read_streams(tenant)), f'no stream has {labels}'


def read_counts():
    return {series: int(last) for series, last in map(str.split, COUNTS.read_text().splitlines())}


def expect_each_once(lines, tenant=None):
    def count_complete():
        received = collections.Counter(line for stream in read_streams(tenant) for line in find_numbered_lines(stream))
        missing = [line for line in lines if line not in received]
        assert not missing, f'{len(missing)} lines are missing, from {missing[0]} to {missing[-1]}'
        return received

    duplicated = [line for line, count in eventually(count_complete).items() if count > 1]
    assert not duplicated, f'{len(duplicated)} lines are duplicated, from {duplicated[0]} to {duplicated[-1]}'


def expect_delivery():
    """Creates an event, then checks every event and line that was written so far."""
    counts = read_counts()
    number = counts['event'] = counts.get('event', 0) + 1
    apply('Event', f'event-{number}', message=f'<event:{number}>', lastTimestamp=time.strftime('%FT%TZ', time.gmtime()),
          involvedObject={'kind': 'Pod', 'name': 'test', 'namespace': 'weir'})
    with COUNTS.open('a') as file:
        file.write(f'event {number}\n')
    lines = [f'{series}:{n}' for series, last in counts.items() for n in range(1, last + 1)]
    expect_each_once(lines)
    print(f'  {len(lines)} lines, each once; peak memory: {", ".join(map(check_limits, list_pods()))}')


def expect_healthy(tolerated=()):
    """Checks delivery, and the status of a writer, which answers for the fleet, or else of every pod."""
    expect_delivery()
    pods = [pod['metadata']['name'] for pod in list_pods() if 'deletionTimestamp' not in pod['metadata']]
    for pod in ['weir-writer-0'] if 'weir-writer-0' in pods else pods:
        eventually(expect_no_problem, pod, tolerated)


def expect_no_problem(pod, tolerated):
    result = subprocess.run(f'kubectl exec {pod} -- weir status --check', shell=True, capture_output=True, text=True)
    codes = set(re.findall(r'\[(\w+\.\w+)\]$', result.stdout, re.MULTILINE))
    assert result.returncode == 0 or (codes and codes <= set(tolerated)), f'{pod}: {result.stdout}{result.stderr}'


def check_limits(pod):
    """Returns the peak resident memory. A cgroup's own figure omits program pages that another one read first."""
    name, container = pod['metadata']['name'], pod['status']['containerStatuses'][0]
    # After a reboot, containerd does not know why a container ended.
    was_rebooted = container['lastState'].get('terminated', {}).get('reason') == 'Unknown'
    assert container['restartCount'] == 0 or was_rebooted, f'{name} has restarted: {container["lastState"]}'
    if 'deletionTimestamp' in pod['metadata']:
        return f'{name} is stopping'
    node_group = re.search('/sys/fs/cgroup/memory/.*', Path(pod['spec']['nodeName'], 'cgroups').read_text())[0]
    group = next(Path(node_group).rglob(container['containerID'].split('/')[-1]))
    process = (group / 'cgroup.procs').read_text().split()[0]
    peak = int(re.search(r'VmHWM:\s*(\d+)', Path(f'/proc/{process}/status').read_text())[1]) >> 10
    limit = int((group / 'memory.limit_in_bytes').read_text()) >> 20
    assert peak < limit <= 1024, f'{name} has used {peak} of {limit} MiB'
    return f'{name} {peak}/{limit} MiB'
