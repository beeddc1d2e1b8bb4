#!/usr/bin/python3 -u
"""lifecycle.py [STEP...]: the life of a release, while pods write numbered lines."""
import itertools
import json
import os
import re
import shutil
import time
from pathlib import Path

from cluster import (AGENT, CHART, COUNTS, LOKI, ROOT, TESTS, WRITER, apply, eventually, expect_each_once,
                     expect_healthy, expect_output, expect_stream, install, list_pods, prepare_cluster, read_counts,
                     read_streams, run, run_steps, start_workload, uninstall, upgrade, wait_for_rollout)

READ_KEY = 'kubectl get secret weir-writer-tokens -o jsonpath={.data}'
VALUES = {
    'loki': {'tenantLabel': 'namespace', 'otherTenants': 'send', 'tenantId': 'cluster',
             'tenants': {'shop': {'username': 'shop', 'secretName': 'shop', 'secretKey': 'password'}}},
    'events': {'persistence': {'enabled': True}},
    'networkPolicy': {'enabled': True},
}


def set_password(password):
    Path('password').write_text(password)
    apply('Secret', 'shop', stringData={'password': password})


def prepare_tokens(folder, writers):
    run(f'kubectl -n shop run {writers} --image built-weir:test --command sleep inf')
    eventually(run, f'kubectl -n shop wait --for condition=Ready pod/{writers}')
    weir = f'kubectl -n shop exec {writers} --'
    run(f'{weir} weir cluster prepare /tmp/{writers} ' + ' '.join(f'--address {writers}-{n}.{writers}.weir.svc' for n in (0, 1)))
    for name in 'writers/token', 'writers/operator-token', 'hosts/token':
        Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
        Path(folder, name).write_text(run(f'{weir} cat /tmp/{writers}/{name}'))


def install_standalone():
    Path('dns-cache').write_text('30')
    set_password('first')
    install(VALUES)
    start_workload()
    run(f'kubectl apply -f {TESTS}/busy-pod.yaml')
    eventually(run, f'grep steady {COUNTS}')
    expect_healthy()
    expect_stream({'namespace': 'shop', 'pod': 'app', 'container': 'steady', 'node': 'node1', 'stream': 'stdout'}, 'shop')


def change_values_and_password_without_a_restart():
    before = [pod['metadata']['uid'] for pod in list_pods()]
    set_password('second')
    upgrade('loki.externalLabels.cluster=changed')
    eventually(expect_stream, {'cluster': 'changed'}, 'shop')
    expect_healthy()
    assert before == [pod['metadata']['uid'] for pod in list_pods()]


def add_writers():
    upgrade('writers.replicas=2')
    Path('shared/written/burst').touch()
    eventually(run, f'grep burst {COUNTS}')
    expect_healthy()
    expect_output(f'{WRITER} weir cluster hosts', 'node1')
    assert 'No such file' in run(f'{AGENT} ls /etc/weir-credentials', fails=True)


def roll_writers_with_cached_dns():
    key, began = run(READ_KEY), time.time()
    upgrade('writers.podAnnotations.rolled=once')
    expect_healthy()
    assert run(READ_KEY) == key
    assert 'accessible to other users' not in run('kubectl logs --tail -1 -l app.kubernetes.io/component=writer')
    times = [began] + [stream['at'] for stream in read_streams('shop') if stream['at'] > began]
    print(f'  longest pause in delivery: {max(b - a for a, b in itertools.pairwise(times)):.1f} s')


def reinstall():
    key = run(READ_KEY)
    uninstall()
    Path('dns-cache').write_text('0')  # shortens the remaining steps
    install(VALUES, 'writers.replicas=2,writers.dnsCacheSeconds=0')
    expect_healthy()
    assert run(READ_KEY) == key


def upgrade_images():
    upgrade('image.tag=next')
    expect_healthy()
    status = run(f'{WRITER} weir status')
    assert not re.search(r'(pods/weir_|pod weir/)weir-', status), status


def scale_writers():
    upgrade('writers.replicas=3')
    eventually(expect_output, f'{WRITER} weir nodes', 'weir-writer-2')
    expect_healthy()
    upgrade('writers.replicas=2')
    eventually(run, f'{WRITER} weir cluster forget weir-writer-2')
    expect_healthy()


def refuse_to_replace_a_lost_key():
    run('kubectl delete secret weir-writer-tokens')
    assert 'restore it' in run(f'helm upgrade weir {CHART} --reuse-values', fails=True)


def reinstall_with_another_key_in_existing_secrets():
    prepare_tokens('tokens', 'weir-writer')
    for role in 'writers', 'hosts':
        run(f'kubectl create secret generic {role} --from-file tokens/{role}')
    uninstall()
    run('kubectl delete pvc -l app.kubernetes.io/component=writer')
    install(VALUES, 'writers.replicas=2,writers.dnsCacheSeconds=0,fleet.existingSecrets.writers=writers,fleet.existingSecrets.hosts=hosts')
    for host in 'node1', 'node2', 'weir-events':
        eventually(expect_output, f'{WRITER} weir nodes', host)
    eventually(expect_output, f'{WRITER} weir status', 'weir lanes move')
    eventually(move_backlog, WRITER)
    expect_healthy()


def move_backlog(node):
    """Applies the remedy of `weir status` for data that was queued for a former fleet."""
    for remedy in set(re.findall(r'weir lanes move [0-9a-f]{16}', run(f'{node} weir status'))):
        run(f'{node} {remedy}')
    run(f'{node} weir status --check')


def remove_writers():
    upgrade('fleet.bypass=true')
    upgrade('writers.replicas=0')
    expect_healthy()
    assert all(stream['tenant'] == stream['labels'].get('namespace', 'cluster') for stream in read_streams())
    assert list(Path('node1/var/log/pods').glob('shop_app_*/steady/*.gz')), 'the log was not rotated'
    assert sum(series.startswith('crash') for series in read_counts()) > 3, 'there was no crash loop'
    uninstall()


def apply_kustomize_fleet_then_agents():
    shutil.copytree(ROOT / 'deploy/kubernetes', 'kustomize', ignore=shutil.ignore_patterns('tokens'))
    prepare_tokens('kustomize/fleet/tokens', 'weir-cluster')
    first = None
    for variant in 'fleet', 'agents':
        run(f'kubectl apply -k kustomize/{variant}')
        wait_for_rollout()
        if variant == 'agents':
            run('kubectl delete statefulset weir-cluster --cascade=foreground')
        last = read_counts()['steady'] + 50
        first = first or last - 50
        expect_each_once([f'steady:{n}' for n in range(first, last)], 'none')
    run('kubectl delete daemonset weir-agent')


def reload_in_alloys_chart():
    chart = os.environ.get('WEIR_ALLOY_CHART')
    if not chart:
        print('  skipped: WEIR_ALLOY_CHART is not set')
        return

    def deploy(job):
        configuration = f'''
            loki.source.kubernetes_events "all" {{
              job_name   = "{job}"
              forward_to = [loki.write.default.receiver]
              clustering {{ enabled = true }}
            }}
            loki.write "default" {{
              tenant_id = "alloy"
              endpoint {{ url = "{LOKI}" }}
            }}'''
        image = {'registry': 'docker.io', 'tag': 'test', 'digest': ''}
        run(f'helm upgrade --install alloy {chart} -f -', json.dumps({
            'image': {**image, 'repository': 'library/built-alloy'},
            'configReloader': {'image': {**image, 'repository': 'library/reloader'}},
            'alloy': {'clustering': {'enabled': True}, 'configMap': {'content': configuration}}}))
        wait_for_rollout()
        return run('kubectl get pods -l app.kubernetes.io/name=alloy -o name')

    pod = deploy('before')
    eventually(expect_stream, {'job': 'before'}, 'alloy')
    assert deploy('after') == pod
    eventually(expect_output, 'kubectl logs daemonset/alloy', 'configuration reloaded')
    run('kubectl run event --image busybox:test')
    eventually(expect_stream, {'job': 'after'}, 'alloy')
    eventually(expect_output, 'kubectl exec daemonset/alloy -- weir status', 'sends duplicates')


run_steps(
    prepare_cluster, install_standalone, change_values_and_password_without_a_restart, add_writers,
    roll_writers_with_cached_dns, reinstall, upgrade_images, scale_writers, refuse_to_replace_a_lost_key,
    reinstall_with_another_key_in_existing_secrets, remove_writers, apply_kustomize_fleet_then_agents,
    reload_in_alloys_chart)
