"""OpenTelemetry's processors, connectors and exporters. The size is the number of records in one request."""
import random
import time
from functools import partial

from inputs import LOKI_WRITE, PROTOBUF, REMOTE_WRITE, create_json, encode_bytes, encode_fixed, encode_number
from rig import Case, Rig

RECORDS = 500
REQUESTS = 6
OTLP_WRITE = 'otelcol.exporter.otlphttp "out" {\n client {\n endpoint = "http://ENDPOINT"\n compression = "none"\n }\n}\n'
OUT = "[otelcol.exporter.otlphttp.out.input]"


def encode_attribute(field: int, name: str, value: str) -> bytes:
    return encode_bytes(field, encode_bytes(1, name), encode_bytes(2, encode_bytes(1, value)))


def encode_log(chance: random.Random, number: int) -> bytes:
    return (encode_fixed(1, time.time_ns()) + encode_number(2, chance.choice([5, 9, 9, 17]))
            + encode_bytes(5, encode_bytes(1, create_json(chance))) + encode_attribute(6, "user", f"u{number}"))


def encode_span(chance: random.Random, number: int) -> bytes:
    now = time.time_ns()
    return (encode_bytes(1, chance.randbytes(16)) + encode_bytes(2, chance.randbytes(8))
            + encode_bytes(5, f"GET /orders/{number // 10}") + encode_number(6, chance.choice([2, 3]))
            + encode_fixed(7, now - chance.randrange(10**9)) + encode_fixed(8, now)
            + encode_attribute(9, "user", f"u{number}") + encode_attribute(9, "peer.service", f"db{number % 7}"))


def encode_metric(chance: random.Random, number: int, temporality: int) -> bytes:
    now = time.time_ns()
    point = (encode_fixed(2, now - 1000) + encode_fixed(3, now) + encode_fixed(4, chance.random())
             + encode_attribute(7, "user", f"u{number}"))
    total = encode_bytes(1, point) + encode_number(2, temporality) + encode_number(3, 1)
    return encode_bytes(1, f"orders_{number % 20}") + encode_bytes(7, total)


ENCODERS = {
    "logs": encode_log, "traces": encode_span,
    "metrics": partial(encode_metric, temporality=2), "deltas": partial(encode_metric, temporality=1),
}


def run(name: str, body: str, kind: str, rig: Rig, size: int) -> float:
    signal = "metrics" if kind == "deltas" else kind
    rig.start(OTLP_WRITE + LOKI_WRITE + REMOTE_WRITE + f"""{name} "it" {{
          {body}
        }}
        otelcol.receiver.otlp "in" {{
          http {{ endpoint = "127.0.0.1:PORT" }}
          output {{ {signal} = [{name}.it.input] }}
        }}""")
    resource = encode_bytes(1, encode_attribute(1, "service.name", "shop"), encode_attribute(1, "host.name", "web-1"))
    requests = [
        encode_bytes(1, resource, encode_bytes(2, *(encode_bytes(2, ENCODERS[kind](rig.random, number))
                                                    for number in range(size))))
        for _ in range(REQUESTS)]
    return rig.push(f"/v1/{signal}", requests, PROTOBUF)


def create(name: str, kind: str, body: str = "", output: str = "") -> Case:
    if not name.startswith("exporter"):
        body += f"\noutput {{ {output or kind} = {OUT} }}"
    return Case(f"otelcol.{name}", "record", RECORDS, partial(run, f"otelcol.{name}", body, kind))


CASES = [
    create("processor.attributes", "logs", 'action {\n key = "user"\n action = "hash"\n}'),
    create("processor.batch", "logs"),
    create("processor.deltatocumulative", "deltas", output="metrics"),
    create("processor.discovery", "traces", 'targets = [{ __address__ = "127.0.0.1", team = "shop" }]'),
    create("processor.filter", "logs", 'logs { log_record = ["severity_number < SEVERITY_NUMBER_INFO"] }'),
    create("processor.memory_limiter", "logs", 'check_interval = "1s"\nlimit = "1GiB"'),
    create("processor.probabilistic_sampler", "traces", "sampling_percentage = 50"),
    create("processor.resourcedetection", "logs", 'detectors = ["env", "system"]'),
    create("processor.tail_sampling", "traces", """decision_wait = "1s"
        policy {
          name = "slow"
          type = "latency"
          latency { threshold_ms = 500 }
        }"""),
    create("processor.transform", "logs", """log_statements {
          context    = "log"
          statements = [`merge_maps(attributes, ParseJSON(body), "upsert")`, `replace_pattern(body, "u\\\\d+", "u*")`]
        }"""),
    create("connector.host_info", "traces", 'host_identifiers = ["host.name"]\nmetrics_flush_interval = "1s"', "metrics"),
    create("connector.servicegraph", "traces", 'metrics_flush_interval = "1s"\nstore { ttl = "1s" }', "metrics"),
    create("connector.spanlogs", "traces", "spans = true", "logs"),
    create("connector.spanmetrics", "traces", """metrics_flush_interval = "1s"
        aggregation_temporality = "DELTA"
        histogram {
          explicit { }
        }""", "metrics"),
    create("exporter.loki", "logs", "forward_to = [loki.write.out.receiver]"),
    create("exporter.prometheus", "metrics", "forward_to = [prometheus.remote_write.out.receiver]"),
]
