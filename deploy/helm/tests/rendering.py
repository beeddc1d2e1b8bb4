"""Tests of the rendered chart. Run them with ../check.sh."""
import functools
import os
import re
import shutil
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

run_once = functools.cache(run)


def render(options, release='weir', values=None, chart=CHART):
    documents = yaml.load_all(run_once(f"helm template {release} '{chart}' {URL} {options}", values), yaml.CSafeLoader)
    return {(one['kind'], one['metadata']['name']): one for one in documents if one}


def render_notes(options, chart):
    """`helm template` omits the notes, and `helm install` needs a cluster. So a copy of the chart has them as a value."""
    with tempfile.TemporaryDirectory() as folder:
        copy = Path(shutil.copytree(chart, f'{folder}/weir'))
        (copy / 'templates/notes.yaml').write_text(
            'kind: Notes\nmetadata: {name: notes}\ntext: {{ include "weir/templates/NOTES.txt" . | toJson }}\n')
        return render(options, chart=copy)['Notes', 'notes']['text']


def pod_of(objects, kind):
    return next(one for (its, _), one in objects.items() if its == kind)['spec']['template']['spec']


def list_names(objects, kind):
    return {name for its, name in objects if its == kind}


def list_examples():
    """Yields the place and the text of each block of values in the chart's pages."""
    for page in 'kubernetes.md', 'coming-from/promtail-chart.md', 'reference/helm.md':
        text = (TESTS.parents[2] / 'docs' / page).read_text()
        blocks = list(re.finditer(r'```yaml\n(.*?)```', text, re.DOTALL))
        assert blocks, f'{page} has no example'
        for block in blocks:
            yield f'{page}:{len(text[:block.start(1)].splitlines())}', block[1]


class ChartTests(unittest.TestCase):
    def test_an_unseen_pod_is_read_unless_its_labels_could_exclude_it(self):
        def rule(text):
            return f'agents: {{podLogs: {{extraRelabelConfigs: [{{{text}}}]}}}}'

        for values, expected in [
            ('{}', ['true']),
            ('agents: {podLogs: {excludeNamespaces: [a], labels: {team: team}}}', ['true']),
            ('agents: {podLogs: {excludeAnnotations: {logs: "false"}}}', ['false']),
            ('loki: {tenantLabel: namespace}', ['true']),
            ('loki: {tenantLabel: app}', ['false']),
            ("agents: {extraStages: 'stage.decolorize { }'}", ['true']),
            ("agents: {extraStages: 'stage.match { }'}", ['false']),
            (rule('action: drop, source_labels: [container], regex: proxy'), ['true']),
            (rule('action: drop, source_labels: [app], regex: vault'), ['false']),
            (rule('source_labels: [app], target_label: team'), ['true']),
            (rule('source_labels: [app], target_label: __tenant_id__'), ['false']),
        ]:
            objects = render('--set agents.preset=promtail -f -', values=values)
            self.assertEqual(expected, re.findall(r'read_unknown += (true|false)', str(objects))[:1], values)

    def test_the_workload_becomes_the_service_name_except_with_the_preset(self):
        names = {
            'cart-6d4cf56db6-x7k2p': 'cart', 'db-0': 'db', 'node-exporter-x7k2p': 'node-exporter', 'toolbox': None,
            'backup-28912345-x7k2p': 'backup', 'etcd-node1': 'etcd', 'cache-redis': None, 'build-12-bcdfg-hjklm-npqrs': 'build',
        }
        option = '--set agents.podLogs.workloadAsServiceName'
        for options in '--set agents.preset=promtail', f'{option}=false':
            self.assertNotIn('service_name', str(render(options)))
        for options in '', '--set agents.podLogs.labels.team=team', f'--set agents.preset=promtail {option}=true':
            objects = render(options)
            text = ''.join(one['data']['config.alloy'] for one in objects.values() if one['kind'] == 'ConfigMap')
            [(start, end)] = re.findall(r'regex += "(.*)" \+ sys.env\("NODE_NAME"\) \+ "(.*)"\n +target_label += "service_name"', text)
            matches = {pod: re.fullmatch(f'{start}node1{end}', pod) for pod in names}
            self.assertEqual(names, {pod: match and match[1] for pod, match in matches.items()})

    def test_a_copied_app_label_still_names_the_service_by_default(self):
        for options, resets in [
            ('labels.app=app', 1), ('labels.team=team', 0), ('labels.app=app,agents.podLogs.workloadAsServiceName=true', 0),
        ]:
            objects = render(f'--set agents.podLogs.{options}')
            text = ''.join(one['data']['config.alloy'] for one in objects.values() if one['kind'] == 'ConfigMap')
            self.assertEqual(resets, len(re.findall(r'target_label += "service_name"\n +replacement += ""', text)), options)

    def test_pods_with_a_persistent_volume_do_not_block_a_drain_and_keep_a_writable_tmp(self):
        for options, blocking in ('', ['Deployment']), ('--set events.persistence.enabled=true', []):
            pods = {kind: pod_of(render(f'{FLEET} {options}'), kind) for kind in ('StatefulSet', 'Deployment')}
            self.assertEqual(blocking, [kind for kind, pod in pods.items() if 'emptyDir' in str(pod['volumes'])])
            for pod in pods.values():
                self.assertIn('/tmp', [mount['mountPath'] for mount in pod['containers'][0]['volumeMounts']])
                self.assertTrue(pod['containers'][0]['securityContext']['readOnlyRootFilesystem'])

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
            ('agents.preset=alloy', 'preset'), ('store.copy=3days', 'copy'), ('ingress.enabled=true', 'writers.replicas'),
            ('ingress.enabled=true,writers.replicas=1', 'ingress.host'), ('agents.serviceAccount.create=false', 'name'),
            ('events.alerting.type=slack,writers.replicas=1', 'writers.alerting'),
            ('agents.podLogs.enabled=false,agents.podLogs.labels.a=b', 'agents.extraConfig'),
            ('agents.updateStrategy.rollingUpdate.maxSurge=1', 'maxUnavailable'),
        ]:
            self.assertIn(name, run(f"helm template '{CHART}' {URL} --set {value}", fails=True))

    def test_only_writers_get_the_key_and_the_credentials_of_a_fleet(self):
        objects = render(f'{ALL} {FLEET}')
        for text in 'weir-writer-tokens', 'weir-credentials', 'http://loki':
            owners = {one['metadata']['labels']['app.kubernetes.io/component'] for one in objects.values() if text in str(one)}
            self.assertEqual({'writer'}, owners - {'tokens'})

    def test_only_writers_get_the_alerting_settings_and_weir_loads_their_rules(self):
        objects = render(f"""{FLEET} --set-json 'writers.alerting={{"urlSecret": {{"name": "chat", "key": "url"}},
            "extraConfig": "example_lines = false", "notifyOn": ["problems", "errors"],
            "ruleGroups": [{{"name": "a", "rules": [{{"alert": "Broken", "expr": "sum("}}]}}]}}'""")
        self.assertEqual(
            [{'name': 'NOTIFY_URL_SECRET', 'valueFrom': {'secretKeyRef': {'name': 'chat', 'key': 'url', 'optional': True}}},
             {'name': 'WEIR_NOTIFY_URL', 'value': '$(NOTIFY_URL_SECRET)'}],
            [variable for variable in pod_of(objects, 'StatefulSet')['containers'][0]['env'] if 'URL' in variable['name']])
        self.assertIn({'name': 'WEIR_NOTIFY_ON', 'value': 'problems,errors'},
                      pod_of(objects, 'StatefulSet')['containers'][0]['env'])
        self.assertNotIn('WEIR_NOTIFY', str(pod_of(objects, 'DaemonSet')))
        [files] = [one['data'] for one in objects.values() if 'example_lines' in str(one)]
        with tempfile.TemporaryDirectory() as folder:
            for name, text in files.items():
                Path(folder, name).write_text(text.replace('/etc/weir', folder))
            self.assertIn('rule Broken', run(f"'{WEIR}' validate '{folder}/config.alloy'", fails=True))

    def test_only_agents_avoid_virtual_nodes_and_they_keep_their_own_affinity(self):
        required = 'requiredDuringSchedulingIgnoredDuringExecution'
        virtual = ['eks.amazonaws.com/compute-type', 'type']
        terms = [{'matchExpressions': [{'key': key, 'operator': 'Exists'}]} for key in 'ab']
        for affinity, expected in [
            ({}, [virtual]),
            ({'podAffinity': {required: []}}, [virtual]),
            ({'nodeAffinity': {required: {'nodeSelectorTerms': terms}}}, [['a', *virtual], ['b', *virtual]]),
        ]:
            objects = render('-f -', values=yaml.dump({'agents': {'affinity': affinity}}))
            found = pod_of(objects, 'DaemonSet')['affinity']
            self.assertEqual(expected, [[rule['key'] for rule in term['matchExpressions']]
                                        for term in found['nodeAffinity'][required]['nodeSelectorTerms']])
            self.assertLessEqual(affinity.keys(), found.keys())
            self.assertNotIn('affinity', pod_of(objects, 'Deployment'))

    def test_the_pods_of_both_hooks_get_their_annotations(self):
        objects = render(f'{FLEET},validation.enabled=true,hooks.podAnnotations.inject=disabled')
        for name in 'weir-tokens', 'weir-validate':
            self.assertEqual({'inject': 'disabled'}, objects['Job', name]['spec']['template']['metadata']['annotations'])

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

    def test_the_output_is_the_same_each_time(self):
        command = f"helm template '{CHART}' {URL} {ALL} {FLEET},validation.enabled=true"
        self.assertEqual(1, len({run(command) for _ in range(3)}))

    def test_reused_values_work_like_the_defaults_without_the_watcher(self):
        with tempfile.TemporaryDirectory() as folder:
            reused = shutil.copytree(CHART, f'{folder}/weir')
            shutil.copy(TESTS / 'released-values.yaml', f'{reused}/values.yaml')
            self.assertEqual({'weir-agent-standalone', 'weir-events-standalone'}, list_names(render('', chart=reused), 'ConfigMap'))
            for options in '', ALL, f'{FLEET},agents.preset=promtail,store.copy=1d,validation.enabled=true,ingress.enabled=true,ingress.host=a':
                self.assertEqual(render(f'{options} --set events.workloads.enabled=false'), render(options, chart=reused))

    def test_the_notes_warn_of_settings_without_effect(self):
        workloads = '--set events.alerting.notifyOn={workloads}'
        of_writers = f'{FLEET},writers.alerting.notifyOn={{workloads}}'
        with tempfile.TemporaryDirectory() as folder:
            reused = shutil.copytree(CHART, f'{folder}/weir')
            shutil.copy(TESTS / 'released-values.yaml', f'{reused}/values.yaml')
            for chart, options, expected in [
                (CHART, f'{workloads},store.maxBytes=1Gi', []),
                (CHART, f'{workloads},events.workloads.enabled=false', ['events.alerting.notifyOn']),
                (CHART, f'{of_writers},events.enabled=false', ['writers.alerting.notifyOn']),
                (reused, of_writers, ['writers.alerting.notifyOn']),
                (CHART, '--set store.maxBytes=5GiB', ['store.maxBytes']),
                (CHART, '--set store.maxBytes=5GiB,store.copy=3d', []),
            ]:
                notes = render_notes(options, chart)
                self.assertEqual(expected, re.findall(r'WARNING: (\S+)', notes), options)

    def test_the_watcher_and_its_permissions_come_and_go_together(self):
        for value, is_on in ('events.workloads.enabled=true', True), ('events.workloads.enabled=false', False):
            objects = render(f'--set {value}')
            self.assertEqual(is_on, 'agents = "default/weir-agent"' in str(objects))
            self.assertEqual(is_on, len(objects['ClusterRole', 'weir-events.default']['rules']) > 1)
            self.assertEqual(is_on, ('ConfigMap', 'weir-events-standalone') not in objects)

    def test_the_watcher_has_the_same_permissions_with_kustomize(self):
        _, role, _ = yaml.safe_load_all((CHART / '../../kubernetes/agents/workloads/roles.yaml').read_text())
        self.assertEqual(role['rules'], render('')['ClusterRole', 'weir-events.default']['rules'])

    def test_a_configuration_is_renamed_only_if_running_pods_could_not_use_it(self):
        for value, is_renamed in [
            ('agents.preset=promtail', True), ('agents.podLogs.labels.a=b', True), ('agents.dockerRoot=/docker', True),
            ('agents.extraEnv[0].name=A', True), ('loki.auth.secretName=a,loki.auth.secretKey=b', True),
            ('agents.detect=true,agents.podLogs.excludeNamespaces[0]=a,loki.externalLabels.a=b', False),
        ]:
            objects = render(f"--set '{value}'")
            name = pod_of(objects, 'DaemonSet')['volumes'][0]['configMap']['name']
            self.assertIn(name, list_names(objects, 'ConfigMap'))
            self.assertEqual(is_renamed, name != 'weir-agent-standalone', value)

    def test_agents_use_the_api_only_on_request_and_only_for_their_node(self):
        self.assertFalse(pod_of(render("--set 'agents.podLogs.excludeNamespaces={a}'"), 'DaemonSet')['automountServiceAccountToken'])
        self.assertIn('"spec.nodeName=" + sys.env("NODE_NAME")', str(render('--set agents.preset=promtail')))

    def test_the_hook_has_no_secret_and_no_file_of_a_node(self):
        job = render(f'{ALL} {FLEET},validation.enabled=true')['Job', 'weir-validate']
        self.assertNotRegex(str(job), 'secret|hostPath|serviceAccountName')

    def test_a_registry_is_added_only_to_a_repository_without_one(self):
        digest = 'sha256:' + '0' * 64
        for repository, prefix in ('weir', 'm.example/'), ('team/we.ir', 'm.example/'), ('a.example/weir', ''), ('a:5000/weir', ''), ('localhost/weir', ''):
            objects = render(f'{FLEET},global.imageRegistry=m.example,image.repository={repository},image.tag=t,image.digest={digest}')
            self.assertEqual(f'{prefix}{repository}:t@{digest}', pod_of(objects, 'DaemonSet')['containers'][0]['image'])
            self.assertEqual('m.example/weir-writer:t', pod_of(objects, 'StatefulSet')['containers'][0]['image'])

    def test_numeric_names_keep_their_digits(self):
        values = 'loki: {tenantId: 7654321, auth: {username: 1234567, secretName: a, secretKey: b}}'
        for options in '', '--set loki.tenantId=7654321,loki.auth.username=1234567':
            self.assertRegex(str(render(f'-f - {options}', values=values)), 'tenant_id = "7654321".*username += "1234567"')

    def test_the_usual_values_reach_their_objects(self):
        objects = render(f'{ALL} --set fullnameOverride=logs,events.serviceAccount.create=false,events.serviceAccount.name=own')
        agent = pod_of(objects, 'DaemonSet')['containers'][0]
        self.assertEqual({'collector'}, list_names(objects, 'ServiceAccount'))
        self.assertEqual('own', objects['ClusterRoleBinding', 'logs-events.default']['subjects'][0]['name'])
        self.assertEqual({'weir-object', 'weir-text'}, list_names(objects, 'Secret'))
        self.assertEqual({'type': 'OnDelete'}, objects['DaemonSet', 'logs-agent']['spec']['updateStrategy'])
        self.assertEqual([{'secretRef': {'name': 'variables'}}], agent['envFrom'])
        self.assertEqual(['--store.max-bytes=2GiB', '--store.copy=1d'], [flag for flag in agent['args'] if '--store.' in flag])
        self.assertIn({'name': 'syslog', 'containerPort': 1514, 'protocol': 'UDP', 'hostPort': 514}, agent['ports'])
        self.assertEqual([{'name': 'syslog', 'port': 1514, 'protocol': 'UDP'}], objects['Service', 'logs-agent']['spec']['ports'])
        self.assertIn({'ports': [{'port': 1514, 'protocol': 'UDP'}]}, objects['NetworkPolicy', 'logs']['spec']['ingress'])
        self.assertIn(('DaemonSet', 'weir-logs-agent'), render('--set nameOverride=logs'))

    def test_behind_an_ingress_the_metrics_need_the_token_too(self):
        for is_on in True, False:
            objects = render(f'{FLEET},serviceMonitor.enabled=true,ingress.host=a,ingress.enabled={is_on}')
            self.assertIn('WEIR_TOKEN', str(pod_of(objects, 'StatefulSet')))
            self.assertEqual(is_on, 'metrics-public' not in str(pod_of(objects, 'StatefulSet')))
            self.assertEqual(is_on, 'operator-token' in str(objects['ServiceMonitor', 'weir']))

    def test_the_longest_release_name_fits_the_labels_of_a_stateful_set(self):
        self.assertEqual([52], [len(name) for kind, name in render(FLEET, 'x' * 53) if kind == 'StatefulSet'])

    def test_the_chart_has_the_version_of_the_binary(self):
        chart = yaml.safe_load((CHART / 'Chart.yaml').read_text())
        self.assertEqual(chart['version'], chart['appVersion'])
        self.assertIn(chart['version'], run(f"'{WEIR}' --version"))


if __name__ == '__main__':
    unittest.main()
