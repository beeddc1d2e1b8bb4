"""Samples, targets and configurations, whose cost can depend on how many there are."""
import json
import subprocess
import time
from functools import partial

from inputs import LOKI_WRITE, PROTOBUF, REMOTE_WRITE, encode_bytes, encode_fixed, encode_number, wrap_snappy
from rig import Case, Rig

SERIES_PER_REQUEST = 2000
DROP_USER = 'rule {\n action = "labeldrop"\n regex = "user"\n}\n'


def encode_series(number: int, value: float) -> bytes:
    labels = {"__name__": f"orders_{number % 50}", "instance": f"web-{number // 1000}", "path": f"/p{number}", "user": "u"}
    return encode_bytes(
        1, *(encode_bytes(1, encode_bytes(1, name), encode_bytes(2, text)) for name, text in labels.items()),
        encode_bytes(2, encode_fixed(1, value), encode_number(2, time.time_ns() // 10**6)))


def receive_samples(kind: str, body: str, rig: Rig, size: int) -> float:
    rig.start(REMOTE_WRITE + f"""{kind} "it" {{
          {body}
          forward_to = [prometheus.remote_write.out.receiver]
        }}
        prometheus.receive_http "in" {{
          http {{
            listen_address = "127.0.0.1"
            listen_port    = PORT
          }}
          forward_to = [{kind}.it.receiver]
        }}""")

    def send() -> None:
        for first in range(0, size, SERIES_PER_REQUEST):
            series = (encode_series(number, rig.random.random()) for number in range(first, first + SERIES_PER_REQUEST))
            rig.ask("/api/v1/metrics/write", wrap_snappy(b"".join(series)), PROTOBUF, rig.port)

    rig.measure(send)  # the second round finds its series in the caches
    seconds = rig.measure(send)
    rig.require_delivery()
    return seconds


def change_target(rig: Rig, size: int) -> float:
    groups = [{"targets": [f"127.0.0.1:{1 + number}"], "labels": {"pod": f"p{rig.random.getrandbits(40):x}"}}
              for number in range(size)]
    rig.write("targets.json", json.dumps(groups))
    rig.start(f"""discovery.file "it" {{ files = ["FOLDER/targets.json"] }}
        discovery.relabel "it" {{
          targets = discovery.file.it.targets
          {DROP_USER}
        }}""")
    rig.settle()
    groups[rig.random.randrange(size)]["labels"]["pod"] = "changed"
    return rig.measure(lambda: rig.write("targets.json", json.dumps(groups)))


def reload_foreach(rig: Rig, size: int) -> float:
    items = [f"app-{rig.random.getrandbits(40):x}" for _ in range(size)]

    def describe() -> str:
        return LOKI_WRITE + f"""foreach "apps" {{
              collection = {json.dumps(items)}
              var        = "app"
              template {{
                loki.process "it" {{
                  stage.static_labels {{ values = {{ app = app }} }}
                  forward_to = [loki.write.out.receiver]
                }}
              }}
            }}"""

    rig.start(describe())
    items[size // 2] = "changed"
    rig.write("config.alloy", describe())
    return rig.measure(lambda: rig.ask("/-/reload", b""), 0.3)


def export(rig: Rig, component: str) -> float:
    """Returns the CPU seconds of one request for the page of an exporter."""
    rig.start(component)
    path = f"/api/v0/component/{component.split()[0]}.it/metrics"
    rig.ask(path)
    return rig.measure(lambda: [rig.ask(path) for _ in range(5)], 0) / 5


def export_processes(rig: Rig, size: int) -> float:
    for _ in range(size):
        process = subprocess.Popen(["sleep", "600"])
        rig.callback(process.wait)
        rig.callback(process.kill)
    return export(rig, 'prometheus.exporter.process "it" {\n matcher { comm = ["sleep"] }\n}')


def create_page(rig: Rig, size: int) -> str:
    return "".join(f'orders{{path="/p{number}"}} {rig.random.random()}\n' for number in range(size))


def export_text_files(rig: Rig, size: int) -> float:
    rig.write("orders.prom", create_page(rig, size))
    return export(rig, 'prometheus.exporter.unix "it" {\n textfile { directory = "FOLDER" }\n}')


def export_static(rig: Rig, size: int) -> float:
    return export(rig, f'prometheus.exporter.static "it" {{\n text = {json.dumps(create_page(rig, size))}\n}}')


CASES = [
    Case("prometheus.receive_http and prometheus.relabel", "series", 30_000,
         partial(receive_samples, "prometheus.relabel", DROP_USER)),
    Case("prometheus.enrich", "series", 30_000, partial(
        receive_samples, "prometheus.enrich",
        'targets = [{ instance = "web-1", team = "shop" }]\ntarget_match_label = "instance"')),
    Case("one changed target of discovery.file", "target", 1000, change_target),
    Case("one changed item of foreach", "item", 200, reload_foreach),
    Case("prometheus.exporter.process", "process", 50, export_processes),
    Case("prometheus.exporter.unix", "series", 1000, export_text_files),
    Case("prometheus.exporter.static", "series", 1000, export_static),
]
