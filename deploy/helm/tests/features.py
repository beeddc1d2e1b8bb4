#!/usr/bin/python3 -u
"""features.py [STEP...]: the manual's installation, with its search, listeners, validation hook and Promtail's labels."""
import json
import re
import time
from pathlib import Path

from cluster import (CHART, COUNTS, eventually, expect_each_once, expect_healthy, expect_output, expect_stream,
                     find_numbered_lines, list_pods, prepare_cluster, read_streams, run, run_steps, save_example,
                     start_workload, upgrade)

CLIENT = 'kubectl -n shop exec -i daemonset/ticker --'
LISTENERS = 'weir-agent.weir.svc'
WEB_UI = 'http://weir-ui.weir.svc:12345'


def start_static_pod():
    """The log folder of a static pod has a hash in the place of the UID. Such a pod cannot mount a ConfigMap."""
    spec = json.loads(run('kubectl -n shop get daemonset ticker -o jsonpath={.spec.template.spec}'))
    container = spec['containers'][0]
    container['command'] = ['sh', '-c', run('kubectl -n shop get configmap count -o jsonpath={.data.count}')]
    for entries in container['volumeMounts'], spec['volumes']:
        entries[:] = [entry for entry in entries if entry['name'] == 'written']
    metadata = {'name': 'static', 'namespace': 'shop', 'labels': {'component': 'etcd'}}
    Path('node2/var/lib/kubelet/manifests/static.json').write_text(
        json.dumps({'apiVersion': 'v1', 'kind': 'Pod', 'metadata': metadata, 'spec': spec}))
    eventually(run, f'grep static_node2 {COUNTS}')


def install_the_manuals_values():
    start_workload()
    start_static_pod()
    save_example('kubernetes.md', 'validation:', 'guide.yaml')
    save_example('reference/helm.md', 'extraPorts:', 'listeners.yaml')
    run(f'helm install weir {CHART} -f guide.yaml -f listeners.yaml --set global.imageRegistry=docker.io/library --wait')
    expect_healthy()


def search_both_nodes_on_one_page():
    token = run(re.search('kubectl .* get secret .*', run('helm get notes weir'))[0]).strip()
    search = f"{CLIENT} wget -q -O - '{WEB_UI}/api/v1/logs?filter=served'"
    for node in 'node1', 'node2':
        eventually(expect_output, f"{search} --header 'Authorization: Bearer {token}'", f'ticker_{node}')
    assert '401' in run(search, fails=True)


def post(path, body):
    run(f"{CLIENT} wget -q -O - --header 'Content-Type: application/json' --post-data '{json.dumps(body)}' http://{LISTENERS}{path}")


def send_to_the_listeners():
    # kube-proxy picks an agent at random for each connection.
    numbers = range(1, 7)
    for number in numbers:
        record = {'timeUnixNano': str(time.time_ns()), 'body': {'stringValue': f'<otlp:{number}>'}}
        post(':4318/v1/logs', {'resourceLogs': [{'scopeLogs': [{'logRecords': [record]}]}]})
        entry = [str(time.time_ns()), f'<push:{number}>']
        post(':3500/loki/api/v1/push', {'streams': [{'stream': {'job': 'push'}, 'values': [entry]}]})
        run(f'{CLIENT} nc {LISTENERS} 1514', f'<14>1 - router app - - - <syslog:{number}>\n')
    expect_each_once([f'{series}:{number}' for series in ('otlp', 'push', 'syslog') for number in numbers])


def describe_release():
    objects = json.loads(run('kubectl get configmaps,secrets,daemonsets,deployments,statefulsets '
                             '-l owner!=helm,app.kubernetes.io/component!=validate -o json'))['items']
    return [item.get('data') or item['spec'] for item in objects] + [pod['metadata']['uid'] for pod in list_pods()]


def reject_typing_errors():
    before = describe_release()
    for values in ({'agents': {'extraStages': 'stage.drop { mistyped = "x" }'}},
                   {'loki': {'extraEndpointConfig': 'mistyped = "1s"'}}):
        output = run(f'helm upgrade weir {CHART} --reuse-values -f - --set image.tag=next', json.dumps(values), fails=True)
        assert 'mistyped' in output, output
        expect_output('kubectl logs job/weir-validate --all-containers', 'mistyped')
        assert describe_release() == before
    expect_healthy()


def change_preset(preset, node_label):
    # The old pods stay for several of the kubelet's syncs, as most do during the rollout in a large cluster.
    run(f'helm upgrade weir {CHART} --reuse-values --set agents.preset={preset},agents.updateStrategy.type=OnDelete')
    time.sleep(20)
    expect_healthy()
    upgrade('agents.updateStrategy.type=RollingUpdate')
    time.sleep(3)
    expect_healthy()
    latest = {stream['labels']['pod']: stream['labels'] for stream in read_streams()
              if stream['labels'].get('namespace') == 'shop' and find_numbered_lines(stream)}
    assert all(labels.keys() & {'node', 'node_name'} == {node_label} for labels in latest.values()), latest


def turn_the_preset_on():
    change_preset('promtail', 'node_name')
    expect_stream({'app': 'web', 'job': 'shop/web', 'instance': 'prod', 'component': 'backend', 'container': 'main'})
    expect_stream({'pod': 'static-node2', 'component': 'etcd', 'node_name': 'node2'})


def turn_the_preset_off():
    change_preset('', 'node')


run_steps(prepare_cluster, install_the_manuals_values, search_both_nodes_on_one_page, send_to_the_listeners,
          reject_typing_errors, turn_the_preset_on, turn_the_preset_off)
