"""Components that read from Kafka, from Kubernetes or from the kernel, and probes."""
import http.server
import json
import re
import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path

from inputs import LOKI_WRITE, REMOTE_WRITE, create_logfmt, create_text
from metrics import export
from rig import Case, Rig

# Takes the path of a request. Returns the body, and whether the response stays open as a watch does.
Answer = Callable[[str], tuple[str, bool]]


def read_kafka(rig: Rig, size: int) -> float:
    # librdkafka's mock cluster runs inside a client, which prints the broker's address.
    cluster = rig.enter_context(subprocess.Popen(
        ["kcat", "-C", "-b", "unused", "-t", "logs", "-o", "end", "-X", "test.mock.num.brokers=1"],
        stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True))
    rig.callback(cluster.kill)
    broker = next(found[0] for line in cluster.stderr if (found := re.search(r"127\.0\.0\.1:\d+", line)))

    def produce(count: int) -> None:
        lines = "".join(f"{create_logfmt(rig.random)}\n" for _ in range(count))
        subprocess.run(["kcat", "-P", "-b", broker, "-t", "logs"], input=lines, text=True, check=True)

    produce(1)
    rig.start(LOKI_WRITE + f"""loki.source.kafka "in" {{
          brokers    = ["{broker}"]
          topics     = ["logs"]
          labels     = {{ job = "app" }}
          forward_to = [loki.write.out.receiver]
        }}""")
    rig.wait_for_delivery()  # joining the group takes seconds
    rig.settle()
    rig.endpoint.received = 0
    return rig.measure(lambda: (produce(size), rig.wait_for_delivery()))


def start_api(rig: Rig, answer: Answer) -> tuple[str, threading.Event]:
    """Returns the `client` block for a stand-in for the API server, and the event that lets it answer."""
    begun = threading.Event()
    ended = threading.Event()

    class Api(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            begun.wait()
            body, stays_open = answer(self.path)
            self.send_response(200)
            self.end_headers()
            self.wfile.write(body.encode())
            if stays_open:
                ended.wait()

        def log_message(self, *_: object) -> None:
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Api)
    server.socket.listen(1024)
    server.handle_error = lambda *_: None  # the node is killed with its connections open
    threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
    for end in (server.server_close, server.shutdown, ended.set, begun.set):
        rig.callback(end)
    return f'client {{ api_server = "http://127.0.0.1:{server.server_port}" }}', begun


def read_api(rig: Rig, component: str, body: str, answer: Answer) -> float:
    client, begun = start_api(rig, answer)
    rig.start(LOKI_WRITE + f'{component} "in" {{\n{client}\n{body}\nforward_to = [loki.write.out.receiver]\n}}')
    return rig.measure(lambda: (begun.set(), rig.wait_for_delivery()))


def read_pods(rig: Rig, size: int) -> float:
    now = time.strftime("%FT%T", time.gmtime())
    log = "".join(f"{now}.{number:09}Z {create_logfmt(rig.random)}\n" for number in range(200))
    status = {"phase": "Running", "containerStatuses": [{"name": "app", "state": {"running": {}}}]}
    pod = json.dumps({"metadata": {"uid": "u"}, "spec": {}, "status": status})
    targets = (
        f'{{ __pod_namespace__ = "shop", __pod_name__ = "p{number}", __pod_uid__ = "u", __pod_container_name__ = "app" }},'
        for number in range(size))
    return read_api(rig, "loki.source.kubernetes", f'targets = [{"".join(targets)}]',
                    lambda path: (log, True) if "/log" in path else (pod, False))


def read_events(rig: Rig, size: int) -> float:
    events = [{
        "metadata": {"name": f"e{number}", "namespace": "shop", "uid": f"u{number}", "resourceVersion": f"{number + 2}"},
        "involvedObject": {"kind": "Pod", "name": f"p{number % 100}", "namespace": "shop"}, "type": "Normal",
        "reason": "Pulled", "message": create_text(rig.random), "lastTimestamp": time.strftime("%FT%TZ", time.gmtime()),
    } for number in range(size)]
    watch = "".join(f'{json.dumps({"type": "ADDED", "object": event})}\n' for event in events)
    empty = json.dumps({"metadata": {"resourceVersion": "1"}, "items": []})
    return read_api(rig, "loki.source.kubernetes_events", "", lambda path: (watch, True) if "watch=" in path else (empty, False))


def probe(rig: Rig, size: int) -> float:
    """Returns the CPU seconds of one round of probes."""
    interval = 5
    targets = (f'{{ name = "t{number}", address = "http://ENDPOINT/{rig.random.getrandbits(40):x}" }},' for number in range(size))
    rig.write("config.alloy", REMOTE_WRITE + f"""prometheus.exporter.blackbox "it" {{
          config  = "{{modules: {{http_2xx: {{prober: http}}}}}}"
          targets = [{"".join(targets)}]
        }}
        prometheus.scrape "it" {{
          targets         = prometheus.exporter.blackbox.it.targets
          scrape_interval = "{interval}s"
          scrape_timeout  = "{interval}s"
          forward_to      = [prometheus.remote_write.out.receiver]
        }}""")
    rig.launch("run", "config.alloy", "--storage.path=storage", f"--server.http.listen-addr={rig.admin}")
    rig.wait_for_delivery()
    time.sleep(interval)
    return rig.measure(lambda: time.sleep(interval), 0)


def export_cgroups(rig: Rig, size: int) -> float:
    root = Path("/sys/fs/cgroup")
    is_unified = (root / "cgroup.controllers").exists()
    for hierarchy in [root] if is_unified else [root / "memory", root / "cpuacct"]:
        for number in range(size):
            group = hierarchy / f"weir-width-{rig.port}-{number}"
            group.mkdir()
            rig.callback(group.rmdir)
    return export(rig, 'prometheus.exporter.cadvisor "it" { }')


CASES = [
    Case("loki.source.kafka", "line", 5000, read_kafka),
    Case("loki.source.kubernetes", "pod", 20, read_pods),
    Case("loki.source.kubernetes_events", "event", 2000, read_events),
    Case("prometheus.exporter.blackbox", "probe", 30, probe),
    Case("prometheus.exporter.cadvisor", "cgroup", 30, export_cgroups),
]
