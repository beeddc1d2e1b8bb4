#!/usr/bin/python3 -u
"""workloads.py [STEP...]: each kind of trouble sends one message and one resolution, and routine sends none.

With WEIR_RECORDING=NAME, it also writes the changes of the shop's objects to that file in the cluster's folder.
RecordedClusterTests replays such a file.
"""
import atexit
import functools
import json
import os
import subprocess
import threading
import time

from cluster import (CLUSTER, TIMEOUT_SECONDS, WEBHOOK, WRITER, eventually, expect_output, install, list_pods,
                     prepare_cluster, read_notifications, run, run_steps, tag_image, wait_for_rollout)

SHOP = 'kubectl -n shop'
CANARY = 'canary-in-the-environment'
SERVE = 'echo listening; exec sleep inf'
TRACE = r'java.lang.IllegalStateException: no price list\n\tat shop.Cart.load(Cart.java:17)\n'
FINDINGS = {
    'cart': 'WorkloadCrashing', 'hog': 'WorkloadCrashing', 'pull': 'WorkloadStuck', 'secret': 'WorkloadStuck',
    'mount': 'WorkloadStuck', 'overdue': 'WorkloadStuck', 'search': 'WorkloadDown', 'backup': 'JobFailed',
}
# The namespace lab has the trouble that no container reports, and routine that looks alike. It takes 15 minutes.
LAB = 'kubectl -n lab'
LAB_FINDINGS = {'probed': 'WorkloadCrashing', 'evicted': 'WorkloadCrashing', 'rejected': 'WorkloadStuck',
                'replaced': 'WorkloadStuck', 'half': 'WorkloadStuck'}
UNREADY_BY_DESIGN = {'shop/worker', 'lab/standby'}


def template(name, script=SERVE, pod=(), **container):
    app = {'name': 'app', 'image': 'busybox:1', 'command': ['sh', '-c', script],
           'env': [{'name': 'PASSWORD', 'value': CANARY}], **container}
    return {'metadata': {'labels': {'app': name}}, 'spec': {'terminationGracePeriodSeconds': 1, 'containers': [app], **dict(pod)}}


def create(kind, name, kubectl=SHOP, **spec):
    group = 'batch/v1' if kind.endswith('Job') else 'apps/v1'
    run(f'{kubectl} apply -f -', json.dumps({'apiVersion': group, 'kind': kind, 'metadata': {'name': name}, 'spec': spec}))


def deploy(name, script=SERVE, kind='Deployment', spec=(), kubectl=SHOP, **settings):
    create(kind, name, kubectl, selector={'matchLabels': {'app': name}}, template=template(name, script, **settings), **dict(spec))


def deploy_server(name, before='', **settings):
    """Its pods are ready while they listen."""
    probe = {'tcpSocket': {'port': 80}, 'periodSeconds': 3, 'timeoutSeconds': 3}
    deploy(name, f'{before}httpd; {SERVE}', readinessProbe=probe, **settings)


def run_backup(name, script):
    job = {'backoffLimit': 0, 'template': template('backup', script, pod={'restartPolicy': 'Never'})}
    create('CronJob', 'backup', schedule='0 0 29 2 *', jobTemplate={'spec': job})
    run(f'{SHOP} create job {name} --from cronjob/backup')


def list_alerts(of_lab=False):
    alerts = [alert for message in read_notifications() for alert in json.loads(message['body'])['alerts']]
    return [alert for alert in alerts if (alert['labels'].get('namespace') == 'lab') == of_lab]


def list_announced(status, of_lab=False):
    """A message repeats the other open alerts of its name, so each alert counts once."""
    alerts = {(alert['labels'].get('service', ''), alert['labels']['alertname'], alert['startsAt'], alert['labels'].get('severity'))
              for alert in list_alerts(of_lab) if alert['status'] == status}
    return sorted(alert[:2] for alert in alerts)


def expect_announced(status, findings):
    assert list_announced(status) == sorted(findings.items()), f'{status}: {list_announced(status)}'


def expect_check(arguments, code):
    expect_output(f'{WRITER} weir services {arguments} --check 2>&1; echo "exit $?"', f'exit {code}')


def list_unready():
    unready = set()
    for item in json.loads(run('kubectl get deployments,statefulsets,daemonsets,jobs -A -o json'))['items']:
        status = item['status']
        wanted = item['spec'].get('replicas', status.get('desiredNumberScheduled', 1))
        if status.get('readyReplicas', status.get('numberReady', status.get('succeeded', 0))) < wanted:
            unready.add('{namespace}/{name}'.format(**item['metadata']))
    return unready - UNREADY_BY_DESIGN


def expect_never_greener():
    before = list_unready()
    rows = json.loads(run(f'{WRITER} weir services --check --json || true'))['services']
    green = {f"{row['project']}/{row['name']}" for row in rows for instance in row['containers']
             if instance.get('workload_kind') and instance['condition'] in ('up', 'finished')}
    assert green, 'no workload is checked'
    assert not green & before & list_unready(), f'kubectl shows these as not ready: {green & before}'


def compared(step):
    @functools.wraps(step)
    def run_and_compare():
        step()
        eventually(expect_never_greener, seconds=20)
    return run_and_compare


def record_changes(path, output):
    while True:
        watch = subprocess.Popen(['kubectl', 'get', '--raw', f'{path}watch=true&resourceVersion=0'],
                                 stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        atexit.register(watch.kill)
        for line in watch.stdout:
            change = json.loads(line)
            if change['type'] == 'ERROR':
                break
            change['object']['metadata'].pop('managedFields', None)
            if change['object']['kind'] == 'Node':  # the rest describes the machine
                change['object']['status'] = {'conditions': change['object']['status']['conditions']}
            output.write((json.dumps({'at': int(time.time() * 1000), **change}) + '\n').encode())
        time.sleep(3)


def start_recording():
    if 'WEIR_RECORDING' not in os.environ:
        return
    output = open(os.environ['WEIR_RECORDING'], 'wb', buffering=0)
    paths = ['/api/v1/nodes?', '/api/v1/namespaces/shop/pods?', '/api/v1/namespaces/shop/events?fieldSelector=type%3DWarning&']
    paths += [f'/apis/apps/v1/namespaces/shop/{name}?' for name in ('deployments', 'replicasets', 'statefulsets', 'daemonsets')]
    paths += [f'/apis/batch/v1/namespaces/shop/{name}?' for name in ('jobs', 'cronjobs')]
    for path in paths:
        threading.Thread(target=record_changes, args=(path, output), daemon=True).start()


def install_with_a_receiver():
    tag_image('busybox:test', 'cart:41', 'cart:42')
    receiver = f'receiver {{\n name = "trial"\n type = "webhook"\n url = "{WEBHOOK}"\n group_interval = "1s"\n}}'
    alerting = {'notifyOn': ['problems', 'workloads'], 'extraConfig': receiver}
    install({'store': {'copy': '1d'}, 'writers': {'replicas': 1, 'dnsCacheSeconds': 0, 'alerting': alerting}})


def start_the_shop():
    deploy_server('web', spec={'replicas': 2})
    deploy_server('cart', image='cart:41')
    deploy_server('search')
    deploy_server('overdue')
    deploy('idle')
    deploy('db', kind='StatefulSet')
    deploy('exporter', kind='DaemonSet')
    wait_for_rollout('shop')
    eventually(expect_check, 'shop', 0)


def keep_scaling():
    """Adds a slow pod before the last one is ready, as a busy autoscaler does."""
    for replicas in [2, 3, 4, 5] * 4:
        subprocess.run(f'{LAB} scale deployment/scaled --replicas {replicas}', shell=True, capture_output=True)
        time.sleep(70)


def start_the_lab():
    run('kubectl create namespace lab')
    eventually(run, f'{LAB} get serviceaccount default')
    graceful = 'trap "exit 0" TERM; sleep inf & wait'
    deploy('probed', graceful, kubectl=LAB, livenessProbe={'tcpSocket': {'port': 80}, 'initialDelaySeconds': 60, 'periodSeconds': 3})
    deploy('evicted', f'dd if=/dev/zero of=/a/f bs=1M count=3; {graceful}', kubectl=LAB, volumeMounts=[{'name': 'a', 'mountPath': '/a'}],
           pod={'volumes': [{'name': 'a', 'emptyDir': {'sizeLimit': '1Mi'}}]})
    for name in 'half', 'standby':
        deploy_server(name, 'hostname | grep -q 0 && ', kind='StatefulSet', spec={'replicas': 2}, kubectl=LAB)
    run(f'{LAB} annotate statefulset standby weir/standby=true')
    for name, policy, account in ('rejected', 'Forbid', 'missing'), ('replaced', 'Replace', 'default'):
        job = {'template': template(name, 'exit 1', pod={'restartPolicy': 'OnFailure', 'serviceAccountName': account})}
        create('CronJob', name, LAB, schedule='* * * * *', concurrencyPolicy=policy, jobTemplate={'spec': job})
    sidecar = {'name': 'proxy', 'image': 'busybox:1', 'restartPolicy': 'Always'}
    create('Job', 'long', LAB, template=template('long', 'sleep 960', pod={'restartPolicy': 'Never', 'initContainers': [sidecar]}))
    deploy_server('scaled', 'sleep 80; ', kubectl=LAB)
    threading.Thread(target=keep_scaling, daemon=True).start()
    rolling = {'kind': 'StatefulSet', 'spec': {'replicas': 3}, 'kubectl': LAB}
    deploy_server('rolling', **rolling)
    run(f'{LAB} rollout status statefulset/rolling --timeout {TIMEOUT_SECONDS}s')
    deploy_server('rolling', 'sleep 310; ', **rolling)


def expect_lab_findings():
    assert set(list_announced('firing', of_lab=True)) == set(LAB_FINDINGS.items()), list_announced('firing', of_lab=True)


def judge_the_lab():
    run(f'{LAB} wait --for condition=Complete job/long --timeout 20m')
    eventually(expect_check, 'lab/rolling', 0)
    eventually(expect_lab_findings)
    # A webhook also gets the end of a warning that has become critical.
    assert {name for name, _ in list_announced('resolved', of_lab=True)} <= {'evicted'}
    for text in 'Liveness probe failed', 'Readiness probe failed', 'exceeds the limit', 'serviceaccount':
        assert text in str(list_alerts(of_lab=True)), f'no message has {text!r}'
    for name, code in ('half', 1), ('rejected', 1), ('replaced', 1), ('standby', 0), ('long', 0):
        expect_check(f'lab/{name}', code)
    assert 'crashed' not in run(f'{WRITER} weir services lab/long')


def close_the_lab():
    run(f'{LAB} delete deployments,statefulsets,cronjobs,jobs --all')


def do_routine():
    deploy('huge', spec={'progressDeadlineSeconds': 3600}, resources={'requests': {'cpu': '1000'}})
    deploy_server('slow', 'sleep 150; ')
    deploy('worker', 'sleep 65')
    attempts = {'restartPolicy': 'OnFailure', 'volumes': [{'name': 'attempts', 'emptyDir': {}}]}
    create('Job', 'retried', template=template('retried', 'echo >> /a/n; [ $(wc -l < /a/n) -gt 3 ]', pod=attempts,
                                               volumeMounts=[{'name': 'attempts', 'mountPath': '/a'}]))
    run(f'{SHOP} scale deployment/idle --replicas 0')
    run(f'{SHOP} rollout restart daemonset/exporter')
    run(f'{SHOP} set image deployment/web statefulset/db app=busybox:2')
    expect_check('shop/web --wait 45s', 0)
    expect_check('shop/slow', 2)


def break_workloads():
    deploy_server('cart', f'printf "{TRACE}"; exit 1; ', image='cart:42')
    expect_check('shop/cart --wait 2m', 1)
    deploy('hog', 'exec dd if=/dev/zero of=/dev/null bs=200M', resources={'limits': {'memory': '32Mi'}})
    deploy('pull', image='127.0.0.1:9/pull:1')
    deploy('secret', envFrom=[{'secretRef': {'name': 'late'}}])
    deploy('mount', pod={'volumes': [{'name': 'late', 'secret': {'secretName': 'late'}}]}, volumeMounts=[{'name': 'late', 'mountPath': '/a'}])
    deploy_server('overdue', 'sleep inf; ', spec={'progressDeadlineSeconds': 30})
    run(f'{SHOP} exec deployment/search -- killall httpd')
    run_backup('backup-first', 'echo "ERROR the bucket is full"; exit 3')
    eventually(expect_announced, 'firing', FINDINGS)
    messages = str(read_notifications())
    for text in 'from cart:41 to cart:42', 'no price list', 'OOMKilled', 'the bucket is full':
        assert text in messages, f'no message has {text!r}'


def disturb_the_watcher():
    alerts = len(list_alerts())
    run(f'{SHOP} delete job backup-first')
    run(f'{SHOP} delete pods -l app=hog')
    run(f'{CLUSTER} restart-api 10')
    eventually(expect_check, 'shop/web', 0)
    run('kubectl delete pods -l app.kubernetes.io/component=events')
    wait_for_rollout()
    eventually(expect_check, 'shop/web', 0)
    time.sleep(70)  # the watcher reviews every minute
    assert len(list_alerts()) == alerts, list_alerts()[alerts:]


def look_for_the_canary():
    for command in 'services --json', 'services shop/cart --json', 'alerts --json', 'status --json', f'logs {CANARY} 2> /dev/null':
        assert CANARY not in run(f'{WRITER} weir {command} || true'), command
    run(f'grep -rl {CANARY} notifications.jsonl received.jsonl shared/volumes node*/var/lib/weir-helm node*/var/log/pods/weir_* '
        'node*/var/lib/kubelet/pods/*/volumes/*empty-dir; [ $? = 1 ]')


def repair_workloads():
    run(f'{SHOP} create secret generic late')
    run(f'{SHOP} rollout undo deployment/cart deployment/overdue')
    expect_check('shop/cart --wait 20s', 0)
    deploy('hog')
    deploy('pull')
    run(f'{SHOP} exec deployment/search -- httpd')
    run_backup('backup-second', 'true')
    eventually(expect_announced, 'resolved', FINDINGS)
    expect_check('shop/retried', 0)


def drain_a_node():
    node = next(pod['spec']['nodeName'] for pod in list_pods() if pod['metadata']['name'].startswith('weir-events'))
    run(f'kubectl drain {node} --ignore-daemonsets --delete-emptydir-data --timeout {TIMEOUT_SECONDS}s')
    wait_for_rollout()
    run(f'kubectl uncordon {node}')


def delete_the_unschedulable_workload():
    findings = {**FINDINGS, 'huge': 'WorkloadStuck'}
    eventually(expect_announced, 'firing', findings, seconds=15 * 60)
    run(f'{SHOP} delete deployment huge')
    eventually(expect_announced, 'resolved', findings)
    expect_announced('firing', findings)


def break_an_agent():
    eventually(run, f'{WRITER} weir status --check')
    run('''kubectl patch daemonset weir-agent -p '{"spec": {"template": {"spec": {"containers": [{"name": "weir", "args": ["x"]}]}}}}' ''')
    eventually(expect_output, f'{WRITER} weir status', 'kubernetes.node_without_agent')
    print(run(f'{WRITER} weir status --check', fails=True))
    run('kubectl rollout undo daemonset/weir-agent')
    eventually(run, f'{WRITER} weir status --check')


run_steps(prepare_cluster, install_with_a_receiver, start_recording, *map(compared, [
    start_the_shop, start_the_lab, do_routine, break_workloads, disturb_the_watcher, look_for_the_canary, repair_workloads,
    judge_the_lab, close_the_lab, drain_a_node, delete_the_unschedulable_workload, break_an_agent]))
