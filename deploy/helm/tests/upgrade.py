#!/usr/bin/python3 -u
"""upgrade.py [STEP...]: upgrades from the last release's chart and image and rolls back, without writers and with them."""
import collections
import time

from cluster import (ROOT, expect_healthy, find_numbered_lines, install, list_pods, loki_outage, prepare_cluster,
                     read_streams, run, run_steps, start_workload, tag_image, upgrade, wait_for_rollout)

RELEASED_CHART = 'deploy/helm/weir'
VALUES = {
    'loki': {'externalLabels': {'cluster': 'test'}},
    'events': {'persistence': {'enabled': True}},
    'writers': {'dnsCacheSeconds': 0},
    'image': {'tag': 'released'},
}


def expect_same_streams(tag):
    # Lines that were written after the last pod became ready must take part.
    time.sleep(3)
    # After a rollout, the last release can report the last log lines of Weir's old pods as lost. That problem outlasts an upgrade.
    expect_healthy(tolerated=['loss.file_removed'])
    assert all(pod['spec']['containers'][0]['image'].endswith(f':{tag}') for pod in list_pods())
    label_sets = collections.defaultdict(set)
    for stream in read_streams():
        for line in find_numbered_lines(stream):
            label_sets[line.split(':')[0]].add((stream['tenant'], *sorted(stream['labels'].items())))
    changed = {series: labels for series, labels in label_sets.items() if len(labels) > 1}
    assert not changed, f'labels have changed: {changed}'


def read_permissions():
    return run('kubectl get clusterroles -l app.kubernetes.io/name=weir -o jsonpath={..rules}')


def upgrade_with_the_same_values():
    permissions = read_permissions()
    upgrade('image.tag=next')
    assert read_permissions() == permissions


def roll_back():
    run('helm rollback weir')
    wait_for_rollout()


def install_the_last_release():
    commit = (ROOT / 'tests/EndToEnd.Tests/Releases/last/commit').read_text().strip()
    run(f'git -C {ROOT} archive {commit} {RELEASED_CHART} | tar -x')
    tag_image('released-weir:test', 'weir:released', 'weir-writer:released')
    start_workload()
    install(VALUES, chart=RELEASED_CHART)
    expect_same_streams('released')


def upgrade_standalone_with_a_backlog():
    with loki_outage():
        upgrade_with_the_same_values()
    expect_same_streams('next')


def roll_back_standalone_with_a_backlog():
    with loki_outage():
        roll_back()
    expect_same_streams('released')


def add_writers_of_the_last_release():
    upgrade('writers.replicas=2', chart=RELEASED_CHART)
    expect_same_streams('released')


def upgrade_the_fleet():
    upgrade_with_the_same_values()
    expect_same_streams('next')


def roll_back_the_fleet():
    roll_back()
    expect_same_streams('released')


run_steps(prepare_cluster, install_the_last_release, upgrade_standalone_with_a_backlog, roll_back_standalone_with_a_backlog,
          add_writers_of_the_last_release, upgrade_the_fleet, roll_back_the_fleet)
