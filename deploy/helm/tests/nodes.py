#!/usr/bin/python3 -u
"""nodes.py [STEP...]: nodes are drained, rebooted, added and removed, first without writers and then with them."""
import time

from cluster import (CLUSTER, COUNTS, TIMEOUT_SECONDS, WRITER, eventually, expect_healthy, expect_output, install,
                     list_pods, loki_outage, prepare_cluster, run, run_steps, start_workload, upgrade, wait_for_rollout)


def find_node(pod_prefix):
    return next(pod['spec']['nodeName'] for pod in list_pods() if pod['metadata']['name'].startswith(pod_prefix))


def drain(node):
    run(f'kubectl drain {node} --ignore-daemonsets --delete-emptydir-data --timeout {TIMEOUT_SECONDS}s')
    wait_for_rollout()
    wait_for_rollout('shop')


def reboot(node):
    """Cuts the power during an outage: the backlog must survive, and no accepted push loses its answer."""
    with loki_outage():
        run(f'{CLUSTER} power-off {node}')
    booted_at = time.strftime('%FT%TZ', time.gmtime())
    run(f'{CLUSTER} boot {node}')
    eventually(expect_ready_since, node, booted_at)


def expect_ready_since(node, since):
    """The API server reports the pods of a dead node as ready, so this also checks when they started."""
    for pod in list_pods():
        if pod['spec']['nodeName'] == node:
            container = pod['status']['containerStatuses'][0]
            assert container['ready'] and container['state']['running']['startedAt'] >= since, container


def install_standalone():
    start_workload()
    install({'events': {'persistence': {'enabled': True}}})
    expect_healthy()


def drain_the_events_pod():
    node = find_node('weir-events')
    drain(node)
    expect_healthy()
    run(f'kubectl uncordon {node}')


def reboot_the_events_pod():
    reboot(find_node('weir-events'))
    expect_healthy()


def restart_the_api_server():
    run(f'{CLUSTER} restart-api 10')
    expect_healthy()


def add_writers():
    upgrade('writers.replicas=2,writers.dnsCacheSeconds=0')
    expect_healthy()


def reboot_a_writer():
    reboot(find_node('weir-writer-0'))
    expect_healthy()


def drain_a_writer():
    node = find_node('weir-writer-1')
    drain(node)
    expect_healthy()
    run(f'kubectl uncordon {node}')


def add_a_node():
    run(f'{CLUSTER} boot node3')
    eventually(run, f'grep ticker_node3 {COUNTS}')
    wait_for_rollout()
    expect_healthy()
    expect_output(f'{WRITER} weir cluster hosts', 'node3')


def remove_the_node():
    """Like an autoscaler: drains the node, stops the pods of DaemonSets, and deletes the machine."""
    drain('node3')
    run('kubectl taint node node3 removed=true:NoExecute')
    run(f'kubectl -n shop wait --for delete pods --field-selector spec.nodeName=node3 --timeout {TIMEOUT_SECONDS}s')
    expect_healthy()
    # The agent tolerates every taint, so it ends without a goodbye.
    run(f'{CLUSTER} power-off node3')
    run('kubectl delete node node3')
    run(f'kubectl wait --for delete pods --field-selector spec.nodeName=node3 --timeout {TIMEOUT_SECONDS}s')
    eventually(run, f"{WRITER} weir cluster hosts | grep 'node3 .* retired'")
    expect_healthy()


run_steps(prepare_cluster, install_standalone, drain_the_events_pod, reboot_the_events_pod, restart_the_api_server,
          add_writers, reboot_a_writer, drain_a_writer, add_a_node, remove_the_node)
