"""Starts the documented examples, and tests what the chart's pod sources deliver. Run it with ../check.sh."""
import contextlib
import json
import socket
import tempfile
import time
import unittest
import urllib.request
from pathlib import Path

import yaml

from cluster import run
from rendering import CHART, FLEET, list_examples, render
from simulation import Container, add_pod, start_node, write_line

JOURNAL_WRITER = Path('/lib/systemd/systemd-journal-remote')
logs = {}


def setUpModule():
    start_node()
    logs['cart'] = add_pod('shop', 'cart', annotations={'prometheus.io/scrape': 'true', 'prometheus.io/port': '3100'}, labels={
        'app.kubernetes.io/name': 'basket', 'app': 'other', 'app.kubernetes.io/instance': 'eu', 'example.com/team': 'sales'})
    logs['mail'] = add_pod('shop', 'mail', annotations={'example.com/logs': 'false'}, ownerReferences=[
        {'apiVersion': 'apps/v1', 'kind': 'ReplicaSet', 'name': 'mailer-6d4cf56db6', 'uid': '1', 'controller': True}])
    logs['etcd'] = add_pod('kube-system', 'etcd', annotations={'kubernetes.io/config.hash': 'f00d'}, labels={'component': 'db'})
    if JOURNAL_WRITER.exists():
        run(f'mkdir /var/log/journal && {JOURNAL_WRITER} -o /var/log/journal/node.journal -',
            f'__REALTIME_TIMESTAMP={time.time_ns() // 1000}\n__MONOTONIC_TIMESTAMP=1\n_BOOT_ID={"1" * 32}\n'
            '_SYSTEMD_UNIT=kubelet.service\nMESSAGE=booted\n\n')


def post(port, path, body):
    request = urllib.request.Request(f'http://127.0.0.1:{port}/{path}', json.dumps(body).encode(), {'Content-Type': 'application/json'})
    urllib.request.urlopen(request, timeout=30).close()


def combine(first, second, key=None):
    if isinstance(first, dict):
        return first | {name: combine(first.get(name), value, name) for name, value in second.items()}
    return first + second if first and (isinstance(first, list) or key == 'extraConfig') else second


class ExampleTests(unittest.TestCase):
    maxDiff = None

    def test_every_example_starts_without_a_problem(self):
        # A start costs seconds, so the examples that fit together share a release.
        releases = {}
        for place, text in list_examples():
            with self.subTest(place):
                render('-f -', values=text)
                if 'loki.source.journal' in text and not JOURNAL_WRITER.exists():
                    self.skipTest(f'needs {JOURNAL_WRITER}')
                values = yaml.safe_load(text)
                name = 'fleet' if 'writers' in values else 'own source' if 'loki.source.file' in text else 'standalone'
                releases[name] = combine(releases.get(name), values)
        for name, values in releases.items():
            with self.subTest(name), tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as running:
                objects = render('--set store.copy=1d -f -', values=yaml.dump(values))
                kinds = ['DaemonSet'] if name == 'own source' else ['StatefulSet', 'DaemonSet', 'Deployment']
                containers = [running.enter_context(Container(objects, workload, folder))
                              for workload in objects.values() if workload['kind'] in kinds]
                for container in containers:
                    self.expect_health(container)
                    self.expect_data(container)

    def expect_data(self, container):
        configuration = str(container.files)
        if 'prometheus.scrape' in configuration:
            # The first scrape can take a minute.
            container.wait_for('components/prometheus.scrape.annotated', lambda scrape: '127.0.0.1:3100/metrics' in str(scrape['status']))
        if 'loki.source.journal' in configuration:
            container.wait_for('logs?tenant=platform&filter=unit=kubelet.service', lambda found: found['lines'])
        if 'otelcol.receiver.otlp' in configuration:
            post(4318, 'v1/logs', {'resourceLogs': [{'scopeLogs': [{'logRecords': [{'body': {'stringValue': 'received'}}]}]}]})
            post(3500, 'loki/api/v1/push', {'streams': [{'stream': {'job': 'push'}, 'values': [[str(time.time_ns()), 'received']]}]})
            with socket.create_connection(('127.0.0.1', 1514)) as syslog:
                syslog.sendall(b'<14>1 - router app - - - received\n')
            container.wait_for('logs?tenant=platform&filter=received', lambda found: len(found['lines']) == 3)

    def expect_health(self, container):
        container.wait_for('components', lambda components: {component['health']['state'] for component in components} == {'healthy'})
        if container.component == 'agent':
            container.wait_for('overview', lambda overview: overview['lines'] and overview['lines']['total']['delivered'])
        container.wait_for('overview', lambda overview: not overview['problems'])
        container.wait_for('overview', lambda overview: "'variable." not in str(overview['notes']))

    def test_the_lines_of_a_writer_get_the_external_labels_and_their_tenant_without_a_warning(self):
        objects = render(f'{FLEET} -f -', values='''
            store: {copy: 1d}
            loki: {externalLabels: {cluster: a$1, job: none}, tenantLabel: team, tenantId: 7}
            writers:
              extraConfig: |
                loki.source.file "own" {
                  targets    = [{__path__ = "%s", job = "own", team = "sales"}, {__path__ = "%s"}]
                  forward_to = [loki.write.default.receiver]
                }''' % (logs['cart'], logs['mail']))
        with tempfile.TemporaryDirectory() as folder, Container(objects, objects['StatefulSet', 'weir-writer'], folder) as writer:
            for tenant, job in ('sales', 'own'), ('7', 'none'):
                lines = writer.wait_for(f'logs?tenant={tenant}', lambda found: found['lines'])['lines']
                self.assertEqual({('a$1', job)}, {(line['labels']['cluster'], line['labels']['job']) for line in lines})
            self.expect_health(writer)

    def test_the_watcher_of_the_kustomize_files_needs_no_destination(self):
        objects = render('')
        with tempfile.TemporaryDirectory() as folder:
            watcher = Container(objects, objects['Deployment', 'weir-events'], folder)
            watcher.files['/etc/weir/config.alloy'] = (CHART / '../../kubernetes/agents/workloads/config.alloy').read_text()
            with watcher:
                self.expect_health(watcher)

    def test_the_hook_rejects_a_typing_error_but_not_a_missing_secret(self):
        objects = render(f'{FLEET} -f -', values='''
            validation: {enabled: true}
            loki: {auth: {secretName: loki, secretKey: token}}
            agents: {preset: promtail}
            events: {extraConfig: 'logging { levl = "info" }'}''')
        for index, code in enumerate([0, 1, 0]):
            with tempfile.TemporaryDirectory() as folder, Container(objects, objects['Job', 'weir-validate'], folder, index) as hook:
                self.assertEqual(code, hook.process.wait(60), hook.read_output())

    def test_each_pod_source_has_its_labels_and_continues_where_the_last_one_stopped(self):
        Path('/run/promtail').mkdir()
        positions = Path('/run/promtail/positions.yaml')
        positions.write_text('positions:\n' + ''.join(f'  {log}: "{log.stat().st_size}"\n' for log in logs.values()))
        self.addCleanup(positions.unlink)
        promtail = {
            'cart': {'app': 'basket', 'job': 'shop/basket', 'instance': 'eu'},
            'mail': {'app': 'mailer', 'job': 'shop/mailer'},
            'etcd': {'app': 'etcd', 'job': 'kube-system/etcd', 'component': 'db'},
        }
        promtail = {pod: labels | {'node_name': 'node-1', 'filename': str(logs[pod])} for pod, labels in promtail.items()}
        node = {'node': 'node-1'}
        steps = [
            ('{preset: promtail}', promtail),
            ('{}', dict.fromkeys(logs, node)),
            ('{podLogs: {excludeNamespaces: [kube-system, sho]}}', {'cart': node, 'mail': node}),
            ('''{podLogs: {excludeNamespaces: [kube-system], excludeAnnotations: {example.com/logs: false},
                labels: {team: example.com/team}, extraRelabelConfigs: [{target_label: zone, replacement: 1234567}]}}''',
             {'cart': node | {'team': 'sales', 'zone': '1234567'}}),
        ]
        expected = []
        with tempfile.TemporaryDirectory() as folder:
            for number, (values, streams) in enumerate(steps):
                for log in logs.values():
                    write_line(log, f'step {number}')
                for pod, labels in streams.items():
                    common = {'namespace': 'kube-system' if pod == 'etcd' else 'shop', 'pod': pod, 'container': 'web', 'stream': 'stdout'}
                    expected.append((f'step {number}', common | labels))
                objects = render('--set store.copy=1d -f -', values=f'agents: {values}')
                with Container(objects, objects['DaemonSet', 'weir-agent'], folder) as agent:
                    found = agent.wait_for('logs?spool=false', lambda found: len(found['lines']) >= len(expected))
                    for line in found['lines']:
                        line['labels'].pop('service_name', None)  # the store adds it, as Loki does
                    self.assertCountEqual(expected, [(line['line'], line['labels']) for line in found['lines']])
                    agent.stop()


unittest.main()
