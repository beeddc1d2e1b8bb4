"""Tests of the rendered chart. Run them with ../check.sh."""
import os
import tempfile
import unittest
from pathlib import Path

import yaml

from cluster import run

TESTS = Path(__file__).resolve().parent
CHART = TESTS.parent / 'weir'
WEIR = os.environ['WEIR_BINARY']
URL = '--set loki.url=http://loki/loki/api/v1/push'
ALL = f"-f '{TESTS}/all-values.yaml'"
FLEET = '--set writers.replicas=2'


def render(options, release='weir'):
    documents = yaml.safe_load_all(run(f"helm template {release} '{CHART}' {URL} {options}"))
    return {(one['kind'], one['metadata']['name']): one for one in documents if one}


def pod_of(objects, kind):
    return next(one for (its, _), one in objects.items() if its == kind)['spec']['template']['spec']


class ChartTests(unittest.TestCase):
    def test_the_chart_passes_lint_and_weir_accepts_its_configurations(self):
        for options in '', ALL, f'{ALL} {FLEET}':
            run(f"helm lint --strict '{CHART}' {URL} {options}")
            texts = [one['data']['config.alloy'] for one in render(options).values() if one['kind'] == 'ConfigMap']
            self.assertEqual(3 if FLEET in options else 2, len(texts))
            for text in texts:
                with self.subTest(text), tempfile.TemporaryDirectory() as folder:
                    Path(folder, 'config.alloy').write_text(text)
                    run(f"NODE_NAME=node '{WEIR}' validate '{folder}/config.alloy'")

    def test_invalid_values_are_named(self):
        for value, name in [
            ('loki.url=', 'loki.url'), ('loki.url=loki:3100', 'url'), ('writers.replica=2', 'replica'),
            ('writers.replicas=-1', 'replicas'), ('loki.tenants.shop.username=shop', 'secretName'),
            ('writers.alerting.type=slack', 'writers.replicas'),
            ('fleet.existingSecrets.writers=key', 'hosts'), ('agents.dockerRoot=docker', 'dockerRoot'),
            ('loki.tenants.shop.secretName=a,loki.tenants.shop.secretKey=b', 'loki.tenantLabel'),
        ]:
            self.assertIn(name, run(f"helm template '{CHART}' {URL} --set {value}", fails=True))

    def test_only_writers_get_the_key_and_the_credentials_of_a_fleet(self):
        objects = render(f'{ALL} {FLEET}')
        for text in 'weir-writer-tokens', 'weir-credentials', 'http://loki':
            names = {name for (_, name), one in objects.items() if text in str(one)}
            self.assertEqual({'weir-writer'}, names - {'weir-tokens'})

    def test_only_writers_get_the_alerting_settings_and_weir_loads_their_rules(self):
        objects = render(f"""{FLEET} --set-json 'writers.alerting={{"urlSecret": {{"name": "chat", "key": "url"}},
            "extraConfig": "example_lines = false", "notifyOn": ["problems", "errors"],
            "ruleGroups": [{{"name": "a", "rules": [{{"alert": "Broken", "expr": "sum("}}]}}]}}'""")
        self.assertIn({'name': 'WEIR_NOTIFY_URL', 'valueFrom': {'secretKeyRef': {'name': 'chat', 'key': 'url'}}},
                      pod_of(objects, 'StatefulSet')['containers'][0]['env'])
        self.assertIn({'name': 'WEIR_NOTIFY_ON', 'value': 'problems,errors'},
                      pod_of(objects, 'StatefulSet')['containers'][0]['env'])
        self.assertNotIn('WEIR_NOTIFY', str(pod_of(objects, 'DaemonSet')))
        [files] = [one['data'] for one in objects.values() if 'example_lines' in str(one)]
        with tempfile.TemporaryDirectory() as folder:
            for name, text in files.items():
                Path(folder, name).write_text(text.replace('/etc/weir', folder))
            self.assertIn('rule Broken', run(f"'{WEIR}' validate '{folder}/config.alloy'", fails=True))

    def test_existing_secrets_need_no_hook(self):
        self.assertIn('helm.sh/hook', str(render(FLEET)))
        self.assertNotIn('helm.sh/hook', str(render(f'{FLEET},fleet.existingSecrets.writers=a,fleet.existingSecrets.hosts=b')))

    def test_the_alerts_are_those_for_prometheus_without_the_disabled_one(self):
        groups = yaml.safe_load((CHART / 'files/alerts.yaml').read_text())['groups']
        self.assertEqual('WeirNodeSilent', groups[0]['rules'].pop(0)['alert'])
        self.assertEqual(groups, render(ALL)['PrometheusRule', 'weir']['spec']['groups'])

    def test_the_chart_has_no_links_and_a_current_copy_of_the_alerts(self):
        self.assertEqual([], [path for path in CHART.rglob('*') if path.is_symlink()])  # Flux omits them
        self.assertTrue((CHART / 'files/alerts.yaml').read_text() == (CHART / '../../prometheus/weir-alerts.yaml').read_text(),
                        'run: cp deploy/prometheus/weir-alerts.yaml deploy/helm/weir/files/alerts.yaml')

    def test_traces_are_joined_only_on_request(self):
        self.assertIn('stage.detect', str(render('--set agents.detect=true')))
        self.assertNotIn('stage.detect', str(render('')))

    def test_a_docker_root_is_mounted_at_its_own_path_and_selects_the_docker_format(self):
        objects = render('--set agents.dockerRoot=/data/docker/')
        pod, path = pod_of(objects, 'DaemonSet'), '/data/docker/containers'
        self.assertIn({'name': 'docker-logs', 'hostPath': {'path': path, 'type': 'Directory'}}, pod['volumes'])
        self.assertIn({'name': 'docker-logs', 'mountPath': path, 'readOnly': True}, pod['containers'][0]['volumeMounts'])
        self.assertIn('stage.docker', str(objects))
        self.assertNotIn('stage.cri', str(objects))
        self.assertIn('stage.cri', str(render('')))
        self.assertNotIn('docker', str(render('')))

    def test_a_field_of_a_security_context_replaces_or_removes_only_its_default(self):
        container = {'allowPrivilegeEscalation': False, 'readOnlyRootFilesystem': True, 'capabilities': {'drop': ['ALL']}}
        for name, kind, user in ('agents', 'DaemonSet', 0), ('events', 'Deployment', 1654), ('writers', 'StatefulSet', 1654):
            before = pod_of(render(FLEET), kind)
            after = pod_of(render(f'{FLEET},{name}.securityContext.readOnlyRootFilesystem=false,'
                                  f'{name}.podSecurityContext.runAsGroup=7,{name}.podSecurityContext.runAsUser=null'), kind)
            self.assertEqual(container, before['containers'][0]['securityContext'])
            self.assertEqual(user, before['securityContext'].pop('runAsUser'))
            self.assertEqual(before['securityContext'] | {'runAsGroup': 7}, after['securityContext'])
            for one in after['containers'] + after.get('initContainers', []):
                self.assertEqual(container | {'readOnlyRootFilesystem': False}, one['securityContext'])

    def test_the_longest_release_name_fits_the_labels_of_a_stateful_set(self):
        self.assertEqual([52], [len(name) for kind, name in render(FLEET, 'x' * 53) if kind == 'StatefulSet'])

    def test_the_chart_has_the_version_of_the_binary(self):
        chart = yaml.safe_load((CHART / 'Chart.yaml').read_text())
        self.assertEqual(chart['version'], chart['appVersion'])
        self.assertIn(chart['version'], run(f"'{WEIR}' --version"))


unittest.main()
