"""Commands and checks for lifecycle.py."""
import collections
import json
import re
import subprocess
import time
import urllib.parse
import urllib.request
from pathlib import Path

PATIENCE_SECONDS = 150
COUNTS = Path('/var/lib/written/counts')


def run(command, stdin=None, fails=False):
    result = subprocess.run(command, shell=True, input=stdin, capture_output=True, text=True)
    assert (result.returncode != 0) == fails, f'{command}: exit code {result.returncode}\n{result.stdout}{result.stderr}'
    return result.stdout + result.stderr if fails else result.stdout


def eventually(check, *arguments):
    deadline = time.monotonic() + PATIENCE_SECONDS
    while True:
        try:
            return check(*arguments)
        except AssertionError:
            if time.monotonic() > deadline:
                raise
            time.sleep(1)


def expect_output(command, text):
    output = run(command)
    assert text in output, f'{command}: expected {text!r} in\n{output}'


def apply(kind, name, **fields):
    run('kubectl apply -f -', json.dumps({'apiVersion': 'v1', 'kind': kind, 'metadata': {'name': name}, **fields}))


def list_pods():
    return json.loads(run('kubectl get pods -l app.kubernetes.io/name=weir -o json'))['items']


def wait_for_rollout():
    run(f'kubectl rollout status daemonset,deployment,statefulset --timeout {PATIENCE_SECONDS}s')


def wait_for_no_pods():
    run(f'kubectl wait --for delete pods --all --timeout {PATIENCE_SECONDS}s')


def expect_stream(tenant, selector):
    query = urllib.parse.urlencode({'query': selector, 'limit': 1})
    request = urllib.request.Request(f'http://127.0.0.1:3100/loki/api/v1/query_range?{query}', headers={'X-Scope-OrgID': tenant})
    with urllib.request.urlopen(request) as response:
        assert json.load(response)['data']['result'], f'no stream matches {selector}'


def read_pushes(tenant):
    """Returns the time and the numbered lines of each push."""
    path = Path(f'received-{tenant}')
    records = path.read_text().split('\n')[:-1] if path.exists() else []
    return [(float(words[0]), words[1:]) for words in map(str.split, records)]


def read_counts():
    return {series: int(last) for series, last in map(str.split, COUNTS.read_text().splitlines())}


def expect_each_once(lines, *tenants):
    def count_complete():
        received = collections.Counter(line for tenant in tenants for _, push in read_pushes(tenant) for line in push)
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
    expect_each_once(lines, 'shop', 'weir')
    print(f'  {len(lines)} lines, each once; peak memory: {", ".join(map(check_limits, list_pods()))}')


def check_limits(pod):
    """Returns the peak resident memory. A cgroup's own figure omits program pages that another one read first."""
    name, container = pod['metadata']['name'], pod['status']['containerStatuses'][0]
    assert container['restartCount'] == 0, f'{name} has restarted: {container["lastState"]}'
    if 'deletionTimestamp' in pod['metadata']:
        return f'{name} is stopping'
    group = next(Path('/sys/fs/cgroup/memory/kubepods').rglob(container['containerID'].split('/')[-1]))
    process = (group / 'cgroup.procs').read_text().split()[0]
    peak = int(re.search(r'VmHWM:\s*(\d+)', Path(f'/proc/{process}/status').read_text())[1]) >> 10
    limit = int((group / 'memory.limit_in_bytes').read_text()) >> 20
    assert peak < limit <= 1024, f'{name} has used {peak} of {limit} MiB'
    return f'{name} {peak}/{limit} MiB'
