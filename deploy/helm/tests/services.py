#!/usr/bin/python3
"""The test cluster's DNS server, a gateway in front of its Loki, and a webhook receiver. Runs in the cluster's folder.

Files in that folder change their behavior:
  dns-cache     the seconds for which DNS answers are cached
  password      the password of the tenant shop
  loki-is-down  the gateway answers 503 while this file exists
  loki-port     Loki's port on the control plane
"""
import base64
import http.client
import http.server
import json
import ssl
import time
import urllib.request
from pathlib import Path

import dnslib.server
import snappy

CONTROL_PLANE = '10.97.0.1'


def read_setting(name):
    return Path(name).read_text().strip() if Path(name).exists() else ''


def record(name, **fields):
    with open(name, 'ab', buffering=0) as file:
        file.write(json.dumps({'at': time.time(), **fields}).encode() + b'\n')


class Resolver:
    """Resolves Services, and the pods of headless ones. Every name in the namespace loki leads to Gateway."""

    def __init__(self):
        self.cache = {}
        self.tls = ssl.create_default_context(cafile='ca.crt')

    def resolve(self, request, _):
        name = str(request.q.qname).lower()
        cached_at, addresses = self.cache.get(name, (0, []))
        if time.time() - cached_at > int(read_setting('dns-cache') or 0):
            try:
                addresses = self.find(name)
                self.cache[name] = time.time(), addresses
            except OSError:
                pass  # CoreDNS also keeps its last answer while the API server is down.
        reply = request.reply()
        if not addresses:
            reply.header.rcode = dnslib.RCODE.NXDOMAIN
        elif request.q.qtype == dnslib.QTYPE.A:
            reply.add_answer(*(dnslib.RR(request.q.qname, rdata=dnslib.A(address)) for address in addresses))
        return reply

    def find(self, name):
        match name.split('.'):
            case [_, 'loki', 'svc', 'cluster', 'local', '']:
                return [CONTROL_PLANE]
            case [service, namespace, 'svc', 'cluster', 'local', '']:
                services = self.list(f'api/v1/namespaces/{namespace}/services?fieldSelector=metadata.name={service}')
                addresses = [item['spec']['clusterIP'] for item in services]
                return self.find_pods(namespace, service) if addresses == ['None'] else addresses
            case [pod, service, namespace, 'svc', 'cluster', 'local', '']:
                return self.find_pods(namespace, service, pod)
        return []

    def find_pods(self, namespace, service, pod=None):
        slices = self.list(f'apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices'
                           f'?labelSelector=kubernetes.io/service-name={service}')
        return [endpoint['addresses'][0] for item in slices for endpoint in item['endpoints'] or []
                if endpoint['conditions']['ready'] and pod in (None, endpoint.get('hostname'))]

    def list(self, path):
        request = urllib.request.Request(f'https://{CONTROL_PLANE}/{path}', headers={'Authorization': 'Bearer test'})
        with urllib.request.urlopen(request, context=self.tls, timeout=4) as response:
            return json.load(response)['items']


def read_varint(data, offset):
    value = shift = 0
    while data[offset] & 0x80:
        value |= (data[offset] & 0x7f) << shift
        shift += 7
        offset += 1
    return value | data[offset] << shift, offset + 1


def read_field(message, number):
    """Yields the values of one length-delimited protobuf field. A push has no fields of fixed width."""
    offset = 0
    while offset < len(message):
        tag, offset = read_varint(message, offset)
        length, offset = read_varint(message, offset)
        if tag & 7 == 2:
            if tag >> 3 == number:
                yield message[offset:offset + length]
            offset += length


def read_text(message, number):
    return next(read_field(message, number), b'').decode(errors='replace')


class Gateway(http.server.BaseHTTPRequestHandler):
    """Records every accepted push, because a query to Loki would hide duplicates."""

    protocol_version = 'HTTP/1.1'

    def serve(self):
        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        if self.path.startswith('/notify'):
            record('notifications.jsonl', path=self.path, body=body.decode())
            return self.respond(200, b'ok')
        if Path('loki-is-down').exists():
            return self.respond(503, b'Loki is down')
        tenant = self.headers.get('X-Scope-OrgID', 'none')
        expected = 'Basic ' + base64.b64encode(f'shop:{read_setting("password")}'.encode()).decode()
        if self.headers.get('Authorization') != (expected if tenant == 'shop' else None):
            return self.respond(401, b'wrong credentials')
        status, answer = self.ask_loki(body)
        if status == 204 and body and 'protobuf' in self.headers.get('Content-Type', ''):
            for stream in read_field(snappy.uncompress(body), 1):
                record('received.jsonl', tenant=tenant, sender=self.headers['User-Agent'], labels=read_text(stream, 1),
                       lines=[read_text(entry, 2) for entry in read_field(stream, 2)])
        return self.respond(status, answer)

    do_GET = do_POST = serve

    def ask_loki(self, body):
        loki = http.client.HTTPConnection('127.0.0.1', int(read_setting('loki-port')))
        loki.request(self.command, self.path, body, {**self.headers, 'Host': 'localhost'})
        response = loki.getresponse()
        return response.status, response.read()

    def respond(self, status, body):
        self.send_response(status)
        self.send_header('Content-Length', len(body))
        self.end_headers()
        self.wfile.write(body)


dnslib.server.DNSServer(Resolver(), CONTROL_PLANE).start_thread()
http.server.ThreadingHTTPServer((CONTROL_PLANE, 80), Gateway).serve_forever()
