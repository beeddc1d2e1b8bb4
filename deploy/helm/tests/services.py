#!/usr/bin/python3
"""The test cluster's DNS server, and a gateway in front of its Loki. Runs in the node's state folder."""
import base64
import http.client
import http.server
import json
import re
import ssl
import time
import urllib.request
from pathlib import Path

import dnslib.server
import snappy

GATEWAY = '10.96.0.80'


class Resolver:
    """Resolves the pods of headless services. Caches answers for the seconds in the file dns-cache."""

    def __init__(self):
        self.cache = {}
        self.tls = ssl.create_default_context(cafile='ca.crt')

    def resolve(self, request, _):
        name = str(request.q.qname).lower()
        if name not in self.cache or time.monotonic() - self.cache[name][0] > int(Path('dns-cache').read_text()):
            self.cache[name] = time.monotonic(), self.find(name)
        address = self.cache[name][1]
        reply = request.reply()
        if address is None:
            reply.header.rcode = dnslib.RCODE.NXDOMAIN
        elif request.q.qtype == dnslib.QTYPE.A:
            reply.add_answer(dnslib.RR(request.q.qname, rdata=dnslib.A(address)))
        return reply

    def find(self, name):
        match name.split('.'):
            case [_, 'loki', 'svc', 'cluster', 'local', '']:
                return GATEWAY
            case [pod, service, namespace, 'svc', 'cluster', 'local', '']:
                request = urllib.request.Request(
                    f'https://10.96.0.1/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices'
                    f'?labelSelector=kubernetes.io/service-name={service}', headers={'Authorization': 'Bearer test'})
                with urllib.request.urlopen(request, context=self.tls) as response:
                    endpoints = [one for item in json.load(response)['items'] for one in item['endpoints'] or []]
                return next((one['addresses'][0] for one in endpoints
                             if one.get('hostname') == pod and one['conditions']['ready']), None)
        return None


class Gateway(http.server.BaseHTTPRequestHandler):
    """Checks the password of the tenant shop, and records numbered lines, because a query would hide duplicates."""

    protocol_version = 'HTTP/1.1'

    def forward(self):
        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        tenant = self.headers.get('X-Scope-OrgID', 'none')
        expected = 'Basic ' + base64.b64encode(b'shop:' + Path('password').read_bytes()).decode()
        if self.headers.get('Authorization') != (expected if tenant == 'shop' else None):
            return self.respond(401, b'wrong credentials')
        loki = http.client.HTTPConnection('127.0.0.1', 3100)
        loki.request(self.command, self.path, body, {**self.headers, 'Host': 'localhost'})
        response = loki.getresponse()
        if self.path.endswith('/push') and response.status == 204:
            lines = re.findall(rb'<(\w+:\d+)>', snappy.uncompress(body))
            with open(f'received-{tenant}', 'ab', buffering=0) as received:
                received.write(b' '.join([b'%f' % time.monotonic(), *lines]) + b'\n')
        return self.respond(response.status, response.read())

    do_GET = do_POST = forward

    def respond(self, status, body):
        self.send_response(status)
        self.send_header('Content-Length', len(body))
        self.end_headers()
        self.wfile.write(body)


dnslib.server.DNSServer(Resolver(), '10.96.0.10').start_thread()
http.server.ThreadingHTTPServer((GATEWAY, 80), Gateway).serve_forever()
