"""Stand-ins for the servers that the components of sandbox.py talk to, and a record of what arrives at them."""
import collections
import gzip
import http.server
import json
import os
import re
import socket
import socketserver
import struct
import threading
import time

PORT = 9100  # scrape target, Kubernetes API, Loki, Prometheus and OTLP
ADDRESS = f"127.0.0.1:{PORT}"
DOCKER = "/run/docker-stand-in.sock"

# By the name of a row: its marker if a line has arrived, or the names of its metrics.
arrived = collections.defaultdict(set)


def varint(data, at):
    value = shift = 0
    while data[at] & 128:
        value, shift, at = value | (data[at] & 127) << shift, shift + 7, at + 1
    return value | data[at] << shift, at + 1


def unsnappy(data):
    out, at = bytearray(), varint(data, 0)[1]
    while at < len(data):
        tag, at = data[at], at + 1
        kind, length = tag & 3, (tag >> 2) + 1
        if kind == 0:
            if length > 60:
                length, at = int.from_bytes(data[at:at + length - 60], "little") + 1, at + length - 60
            out += data[at:at + length]
            at += length
            continue
        size = (1, 2, 4)[kind - 1]
        back, at = int.from_bytes(data[at:at + size], "little"), at + size
        if kind == 1:
            length, back = (tag >> 2 & 7) + 4, back | tag >> 5 << 8
        out += (out[-back:][:length] * (length // back + 1))[:length]
    return bytes(out)


def fields(message):
    """The values of a protobuf message, by field number."""
    found, at = collections.defaultdict(list), 0
    while at < len(message):
        key, at = varint(message, at)
        if key & 7 == 0:
            value, at = varint(message, at)
        else:
            length, at = varint(message, at) if key & 7 == 2 else (8 if key & 7 == 1 else 4, at)
            value, at = message[at:at + length], at + length
        found[key >> 3].append(value)
    return found


def record_samples(request):
    for series in map(fields, fields(request)[1]):
        labels = {label[1][0].decode(): b"".join(label[2]).decode() for label in map(fields, series[1])}
        name = labels["__name__"]
        values = {struct.unpack("d", (sample[1] or [bytes(8)])[0])[0] for sample in map(fields, series[2])}
        if name == "up" or name.startswith("scrape_") or (name.endswith("_success") and 1 not in values):
            continue
        detail = labels.get("collector") or labels.get("groupname")
        arrived[labels.get("row")].add(f"{name}/{detail}" if detail else name)


def kubernetes_object(name, **content):
    return {"metadata": {"name": name, "namespace": "default", "uid": name, "resourceVersion": "1",
                         "labels": {"app": "web"}}, **content}


def monitor(row, **spec):
    relabel = [{"targetLabel": "row", "replacement": row}]
    endpoint = [{"port": "http", "interval": "2s", "scrapeTimeout": "2s", "relabelings": relabel}]
    return kubernetes_object(row.split(".")[-1], spec={
        "selector": {}, "endpoints": endpoint, "podMetricsEndpoints": endpoint, "relabelings": relabel,
        "interval": "2s", "scrapeInterval": "2s", "scrapeTimeout": "2s", **spec})


def kubernetes_lists():
    ports = [{"name": "http", "port": PORT, "containerPort": PORT, "protocol": "TCP"}]
    running = {"name": "web", "containerID": "containerd://1", "state": {"running": {"startedAt": now()}}}
    probed = {"static": ["web"], "labels": {"row": "prometheus.operator.probes"}}
    return {
        "namespaces": [kubernetes_object("default")],
        "pods": [kubernetes_object("web", spec={"containers": [{"name": "web", "ports": ports}]}, status={
            "podIP": "127.0.0.1", "phase": "Running", "containerStatuses": [running]})],
        "services": [kubernetes_object("web", spec={"ports": ports})],
        "endpoints": [kubernetes_object("web", subsets=[{"addresses": [{"ip": "127.0.0.1"}], "ports": ports}])],
        "events": [kubernetes_object("event", involvedObject={"kind": "Pod", "name": "web"}, lastTimestamp=now(),
                                     message="<loki.source.kubernetes_events>")],
        "podlogs": [kubernetes_object("logs", spec={"selector": {}})],
        "podmonitors": [monitor("prometheus.operator.podmonitors")],
        "servicemonitors": [monitor("prometheus.operator.servicemonitors")],
        "probes": [monitor("prometheus.operator.probes", prober={"url": ADDRESS, "path": "/metrics"},
                           targets={"staticConfig": probed})],
        "scrapeconfigs": [monitor("prometheus.operator.scrapeconfigs", staticConfigs=[{"targets": [ADDRESS]}])],
    }


def now():
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


CONTAINER = {"Id": "c" * 64, "Names": ["/web"], "Name": "/web", "Labels": {}, "Ports": [],
             "HostConfig": {"NetworkMode": "bridge"},
             "NetworkSettings": {"Networks": {"bridge": {"IPAddress": "127.0.0.1", "NetworkID": "n"}}}}
PAGES = {
    "/metrics": "stand_in 1\n",
    "/text": "remote.http",
    "/module": 'declare "row" {\n export "name" { value = "import.http" }\n}\n',
    "/targets": [{"targets": [ADDRESS]}],
    "/configmaps/row": kubernetes_object("row", data={"name": "remote.kubernetes.configmap"}),
    "/secrets/row": kubernetes_object("row", data={"name": "cmVtb3RlLmt1YmVybmV0ZXMuc2VjcmV0"}),
    "/_ping": "OK",
    "/version": {"ApiVersion": "1.43", "major": "1", "minor": "30"},
    "/networks": [],
    "/containers/json": [{**CONTAINER, "State": "running"}],
    "c/json": {**CONTAINER, "State": {"Running": True, "Status": "running"}, "Config": {"Tty": True}},
}


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def answer(self, content, status=200, stays_open=False):
        self.send_response(status)
        self.send_header("Content-Type", "text/plain" if isinstance(content, str) else "application/json")
        self.send_header("Api-Version", "1.43")
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write((content if isinstance(content, str) else json.dumps(content)).encode())
        if stays_open:
            self.rfile.read(1)

    def do_GET(self):
        path, _, query = self.path.partition("?")
        page = next((page for end, page in PAGES.items() if path.endswith(end)), None)
        if page is not None:
            self.answer(page)
        elif path.endswith(("/log", "/logs")):
            self.answer(f"{now()} a line\n", stays_open=True)
        elif "watch=" in query or not path.startswith("/api"):
            self.answer("", stays_open=True)
        elif path.endswith("/pods/web"):
            self.answer(kubernetes_lists()["pods"][0])
        else:
            self.answer({"metadata": {"resourceVersion": "1"}, "items": kubernetes_lists().get(path.split("/")[-1], [])})

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        body = gzip.decompress(body) if self.headers["Content-Encoding"] == "gzip" else unsnappy(body)
        if self.path == "/write":
            record_samples(body)
        for row in re.findall(rb"<([a-z]+\.[a-z_./]+)>", body):
            arrived[row.decode()].add("line")
        self.answer("", 204 if self.path in ("/write", "/push") else 200)


class DnsHandler(socketserver.BaseRequestHandler):
    def handle(self):
        query, server = self.request
        question = query[12:query.index(0, 12) + 5]
        record = struct.pack("!HHHIH", 0xC00C, 1, 1, 60, 4) + socket.inet_aton("127.0.0.1")
        server.sendto(query[:2] + struct.pack("!5H", 0x8180, 1, 1, 0, 0) + question + record, self.client_address)


def start():
    socketserver.TCPServer.request_queue_size = 128
    servers = [socketserver.ThreadingTCPServer(("127.0.0.1", PORT), Handler),
               socketserver.ThreadingUnixStreamServer(DOCKER, Handler),
               socketserver.ThreadingUDPServer(("127.0.0.1", 53), DnsHandler)]
    os.chmod(DOCKER, 0o666)
    for server in servers:
        server.daemon_threads, server.handle_error = True, lambda *_: None  # clients hang up when they stop
        threading.Thread(target=server.serve_forever, daemon=True).start()
