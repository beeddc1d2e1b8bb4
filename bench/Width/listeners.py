"""Sources that listen for lines. The size is the number of lines in one request."""
import base64
import json
import socket
import time
from collections.abc import Callable
from functools import partial

from inputs import JSON, LOKI_WRITE, PROTOBUF, create_logfmt, encode_bytes, encode_number, wrap_snappy
from rig import Case, Rig, pick_port

LINES = 500
REQUESTS = 6
HTTP = 'http {\n listen_address = "127.0.0.1"\n listen_port = PORT\n}\nforward_to = [loki.write.out.receiver]\n'

Encode = Callable[[list[str]], bytes]


def encode_json(lines: list[str]) -> bytes:
    now = time.time_ns()
    streams = [{"stream": {"app": f"a{first}"}, "values": [[str(now), line] for line in lines[first:first + 10]]}
               for first in range(0, len(lines), 10)]
    return json.dumps({"streams": streams}).encode()


def encode_protobuf(lines: list[str]) -> bytes:
    now = encode_bytes(1, encode_number(1, int(time.time())))
    return wrap_snappy(b"".join(
        encode_bytes(1, encode_bytes(1, f'{{app="a{first}"}}'),
                     *(encode_bytes(2, now, encode_bytes(2, line)) for line in lines[first:first + 10]))
        for first in range(0, len(lines), 10)))


def encode_logplex(lines: list[str]) -> bytes:
    messages = (f"<190>1 2026-01-02T03:04:05.000000+00:00 host app web.1 - {line}\n" for line in lines)
    return "".join(f"{len(message)} {message}" for message in messages).encode()


def encode_firehose(lines: list[str]) -> bytes:
    records = [{"data": base64.b64encode(line.encode()).decode()} for line in lines]
    return json.dumps({"requestId": "1", "timestamp": time.time_ns() // 10**6, "records": records}).encode()


def encode_faro(lines: list[str]) -> bytes:
    logs = [{"message": line, "level": "info", "timestamp": "2026-01-02T03:04:05Z"} for line in lines]
    return json.dumps({"logs": logs, "meta": {"app": {"name": "shop"}}}).encode()


def start_promtail(rig: Rig, section: str) -> None:
    server = {"http_listen_address": "127.0.0.1", "http_listen_port": rig.port,
              "grpc_listen_address": "127.0.0.1", "grpc_listen_port": pick_port()}
    rig.write("promtail.yaml", json.dumps({
        "server": {"disable": True}, "positions": {"filename": "positions.yaml"},
        "clients": [{"url": "http://ENDPOINT/loki/api/v1/push"}],
        "scrape_configs": [{"job_name": "app", section: {"server": server, "labels": {"job": "app"}}}],
    }))
    rig.launch("-config.file=promtail.yaml")
    rig.wait_for(lambda: socket.create_connection(("127.0.0.1", rig.port)).close())


def run(component: str, section: str, path: str, encode: Encode, headers: dict[str, str], rig: Rig, size: int) -> float:
    if rig.program.is_promtail:
        start_promtail(rig, section)
    else:
        rig.start(LOKI_WRITE + component)
    path = path.replace("PROGRAM", "promtail" if rig.program.is_promtail else "loki")
    return rig.push(path, [encode([create_logfmt(rig.random) for _ in range(size)]) for _ in range(REQUESTS)], headers)


def run_gelf(rig: Rig, size: int) -> float:
    rig.start(LOKI_WRITE + """loki.source.gelf "in" {
          listen_address = "127.0.0.1:PORT"
          forward_to     = [loki.write.out.receiver]
        }""")
    messages = [json.dumps({"version": "1.1", "host": "web", "short_message": create_logfmt(rig.random)}).encode()
                for _ in range(size)]

    def send() -> None:
        with socket.socket(type=socket.SOCK_DGRAM) as sender:
            for number, message in enumerate(messages):
                sender.sendto(message, ("127.0.0.1", rig.port))
                if number % 50 == 0:
                    time.sleep(0.002)  # a longer burst would overflow the socket's buffer

    seconds = rig.measure(send)
    rig.require_delivery()
    return seconds


def create(name: str, section: str, path: str, encode: Encode, headers: dict[str, str], body: str = HTTP) -> Case:
    component = f'{name.split()[0]} "in" {{\n{body}}}\n'
    return Case(name, "line", LINES, partial(run, component, section, path, encode, headers), has_peer=bool(section))


CASES = [
    create("loki.source.api with JSON", "loki_push_api", "/loki/api/v1/push", encode_json, JSON),
    create("loki.source.api with protobuf", "loki_push_api", "/loki/api/v1/push", encode_protobuf, PROTOBUF),
    create("loki.source.api with text", "loki_push_api", "/PROGRAM/api/v1/raw",
           lambda lines: "\n".join(lines).encode(), {"Content-Type": "text/plain"}),
    create("loki.source.heroku", "heroku_drain", "/heroku/api/v1/drain", encode_logplex,
           {"Content-Type": "application/logplex-1"}),
    create("loki.source.awsfirehose", "", "/awsfirehose/api/v1/push", encode_firehose, JSON),
    create("faro.receiver", "", "/collect", encode_faro, JSON, """server {
          listen_address = "127.0.0.1"
          listen_port    = PORT
        }
        output { logs = [loki.write.out.receiver] }
        """),
    Case("loki.source.gelf", "line", 2000, run_gelf),
]
