"""Runs the pods of a rendered chart as processes, beside a simulated API server and Loki.

It needs mount and network namespaces of its own, because it takes over /var/log, /run and fixed ports.
"""
import json
import os
import re
import ssl
import subprocess
import threading
import time
import urllib.parse
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from cluster import run

WEIR = os.environ['WEIR_BINARY']
WRITER = os.environ['WEIR_WRITER_BINARY']
ACCOUNT = Path('/run/secrets/kubernetes.io/serviceaccount')
SERVER = 'http://127.0.0.1:3100'
TOKEN = 'the-token-of-the-web-ui'
PORTS = {'writer': 12345, 'agent': 12355, 'events': 12365}
FIELDS = {'spec.nodeName': 'node-1', 'metadata.name': 'weir-0'}

pods = []
granted = {}  # the resources that a component may read, by the port of its API server


class Handler(BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'

    def log_message(self, *_):
        pass

    def answer(self, status, text=''):
        self.send_response(status)
        self.send_header('Content-Length', str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


class Destination(Handler):
    """Accepts every push, and is a scrape target."""

    def do_POST(self):
        self.rfile.read(int(self.headers['Content-Length']))
        self.answer(204)

    def do_GET(self):
        self.answer(200, 'orders_total 1\n')


class ApiServer(Handler):
    def do_GET(self):
        url = urllib.parse.urlparse(self.path)
        resource = url.path.split('/v1/')[-1].split('/')[0]
        if resource not in granted[self.server.server_port]:
            self.answer(403)
        elif 'watch=true' in url.query:
            self.send_response(200)
            self.end_headers()
            self.rfile.read()
        else:
            items = pods if resource == 'pods' else []
            self.answer(200, json.dumps({'metadata': {'resourceVersion': '1', 'uid': 'cluster'}, 'items': items}))


class Server(ThreadingHTTPServer):
    request_queue_size = 64

    def handle_error(self, *_):
        pass  # a pod that stops resets its connections


def start_node():
    assert os.getpid() == 1, 'run this with check.sh, which creates the namespaces'
    run('ip link set lo up && mount -t tmpfs none /var/log && mount -t tmpfs none /run')
    ACCOUNT.mkdir(parents=True)
    (ACCOUNT / 'token').write_text('token')
    run(f'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout /run/api.key -out {ACCOUNT}/ca.crt '
        '-subj /CN=api -addext subjectAltName=IP:127.0.0.1')
    run(f"'{WEIR}' cluster prepare /run/tokens --ephemeral --address 127.0.0.1")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(ACCOUNT / 'ca.crt', '/run/api.key')
    servers = [Server(('127.0.0.1', port - 1), ApiServer) for port in PORTS.values()]
    for server in servers:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
    for server in *servers, Server(('127.0.0.1', 3100), Destination):
        threading.Thread(target=server.serve_forever, daemon=True).start()


def add_pod(namespace, name, **metadata):
    """Adds a running pod whose container has two ports, and returns the path of its log."""
    pods.append({
        'metadata': {'namespace': namespace, 'name': name, 'uid': f'uid-{name}', **metadata},
        'spec': {'nodeName': 'node-1', 'containers': [{'name': 'web', 'ports': [{'containerPort': 80}, {'containerPort': 81}]}]},
        'status': {'phase': 'Running', 'podIP': '127.0.0.1', 'conditions': [{'type': 'Ready', 'status': 'True'}]},
    })
    suffix = metadata.get('annotations', {}).get('kubernetes.io/config.hash', f'uid-{name}')
    log = Path(f'/var/log/pods/{namespace}_{name}_{suffix}/web/0.log')
    log.parent.mkdir(parents=True)
    write_line(log, 'started')
    return log


def write_line(log, text):
    with log.open('a') as file:
        print(time.strftime('%FT%TZ', time.gmtime()), 'stdout F', text, file=file)


class Container:
    """A container of a workload or a hook. Its volumes are below `folder`, except those for /var/log, /run and /tmp."""

    def __init__(self, objects, workload, folder, index=0):
        pod = workload['spec']['template']['spec']
        self.spec = pod['containers'][index]
        self.component = workload['metadata']['labels']['app.kubernetes.io/component']
        self.port = PORTS.get(self.component, 0)
        self.folder = Path(folder, self.component)
        role = objects.get(('ClusterRole', f'weir-{self.component}.default'), {'rules': []})
        self.resources = {name for rule in role['rules'] for name in rule['resources'] if pod['automountServiceAccountToken']}
        volumes = {volume['name']: volume for volume in pod['volumes']}
        self.files = {f"{mount['mountPath']}/{name}": text for mount in self.spec['volumeMounts']
                      for name, text in self.list_files(objects, volumes.get(mount['name'], {})).items()}

    def list_files(self, objects, volume):
        if 'configMap' in volume:
            return objects['ConfigMap', volume['configMap']['name']]['data']
        if 'secret' in volume:
            return {'token': Path('/run/tokens', 'writers' if self.component == 'writer' else 'hosts', 'token').read_text()}
        return {source['secret']['items'][0]['path']: 'password' for source in volume.get('projected', {}).get('sources', [])}

    def localize(self, text):
        text = re.sub('/etc/weir|/var/lib/weir', lambda path: f'{self.folder}{path[0]}', text)
        text = re.sub(r'(\burl *= ")https?://[^/]+', rf'\1{SERVER}', text)
        text = re.sub('advertise-addr=.*', 'advertise-addr=127.0.0.1', text)
        return text.replace(':12345', f':{self.port}').replace('$(NODE_NAME)', FIELDS['spec.nodeName'])

    def create_environment(self):
        variables = {}
        for variable in self.spec['env']:
            field = variable.get('valueFrom', {}).get('fieldRef', {}).get('fieldPath')
            variables[variable['name']] = variable.get('value', FIELDS.get(field, 'secret'))
        if 'WEIR_NOTIFY_URL' in variables:
            variables |= {'WEIR_NOTIFY_URL': SERVER, 'WEIR_NOTIFY_TYPE': 'webhook'}
        api = {'KUBERNETES_SERVICE_HOST': '127.0.0.1', 'KUBERNETES_SERVICE_PORT': str(self.port - 1)}
        return os.environ | variables | (api if self.resources else {}) | {'WEIR_TOKEN': TOKEN}

    def __enter__(self):
        for name, text in self.files.items():
            path = Path(self.localize(name))
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch(0o600)
            path.write_text(self.localize(text))
        granted[self.port - 1] = self.resources
        binary = WRITER if 'weir-writer' in self.spec['image'] else WEIR
        with (self.folder / 'output').open('w') as output:
            self.process = subprocess.Popen([binary, *map(self.localize, self.spec['args'])],
                                            env=self.create_environment(), stdout=output, stderr=output)
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def stop(self):
        self.process.terminate()
        self.process.wait(60)

    def read_output(self):
        return (self.folder / 'output').read_text()

    def wait_for(self, route, is_expected):
        """Returns the first response of a route of the API that `is_expected` accepts."""
        request = urllib.request.Request(f'http://127.0.0.1:{self.port}/api/v1/{route}', headers={'Authorization': f'Bearer {TOKEN}'})
        deadline, response = time.monotonic() + 60, None
        while self.process.poll() is None and time.monotonic() < deadline:
            try:
                with urllib.request.urlopen(request, timeout=30) as body:
                    response = json.load(body)
                if is_expected(response):
                    return response
            except OSError as error:
                response = error
            time.sleep(0.2)
        raise AssertionError(f'{self.component}: unexpected {route}: {response}\n{self.read_output()}')
