#!/usr/bin/python3 -u
"""guide.py [STEP...]: follows docs/kubernetes.md, and then drains the writer's node."""
import time

from cluster import (CHART, WEBHOOK, WRITER, eventually, expect_healthy, expect_output, expect_stream, prepare_cluster,
                     read_notifications, run, run_steps, save_example, start_workload, wait_for_rollout)

RELEASE = f'weir {CHART} -n weir -f guide.yaml --set global.imageRegistry=docker.io/library --wait'
# Longer than a new problem waits before it is sent.
QUIET_SECONDS = 100


def install():
    start_workload()
    run('kubectl label namespace weir pod-security.kubernetes.io/enforce=privileged')
    save_example('kubernetes.md', 'validation:', 'guide.yaml')
    run(f'helm install {RELEASE}')
    eventually(expect_output, f'{WRITER} weir status', '4 nodes, 1 writer')
    expect_healthy()
    expect_stream({'namespace': 'shop', 'container': 'main', 'service_name': 'web'})


def get_notified():
    run(f'kubectl -n weir create secret generic notify --from-literal url={WEBHOOK}')
    save_example('kubernetes.md', 'notifyOn:', 'alerting.yaml')
    run(f'helm upgrade {RELEASE} -f alerting.yaml --set writers.alerting.type=webhook')
    expect_output(f'{WRITER} weir alerts test', 'WEIR_NOTIFY_URL')
    time.sleep(QUIET_SECONDS)
    run(f'{WRITER} weir status --check')
    assert len(read_notifications()) == 1, read_notifications()


def expect_messages_about(name):
    messages = [str(message['body']) for message in read_notifications()[1:]]
    assert messages and all(name in message for message in messages), messages


def break_a_workload():
    run('kubectl create namespace demo')
    run('kubectl -n demo create deployment cart --image=busybox:1 -- sh -c \'echo "ERROR cannot open cart.yml"; exit 1\'')
    eventually(expect_messages_about, 'cart')
    run('kubectl delete namespace demo')
    expect_healthy()
    expect_messages_about('cart')


def drain_the_writers_node():
    node = run('kubectl get pod weir-writer-0 -o jsonpath={.spec.nodeName}')
    run(f"kubectl drain {node} --ignore-daemonsets --pod-selector app.kubernetes.io/name=weir")
    wait_for_rollout()
    expect_healthy()


run_steps(prepare_cluster, install, get_notified, break_a_workload, drain_the_writers_node)
