"""Runs every source, exporter and destination as root and then under the shipped unit, and compares what arrives.

`weir status` must name each difference, with a drop-in that removes it. See ../test.sh."""
import collections
import glob
import json
import os
import re
import shutil
import socket
import subprocess
import urllib.request

import standins
from standins import ADDRESS, DOCKER, arrived
from trial import check, end, run, wait, write

# Components and blocks that only transform data, and so need nothing of the host. A service has no standard input.
EXEMPT = re.compile(
    r"stage\..*|otelcol\.(processor|connector|auth|storage)\..*|.*\.(relabel|enrich)|loki\.(process|secretfilter)"
    r"|import\.string|loki\.source\.stdin|[^.]*")

DROP_IN = "/usr/share/weir/systemd/%s.conf"
LOKI = "forward_to = [loki.write.t.receiver]"
KUBERNETES = f'client {{ api_server = "http://{ADDRESS}" }}'
PLAINTEXT = "tls { insecure = true }"
TARGET = f'[{{__address__ = "{ADDRESS}"}}]'

# name: the component, and after a slash the variant. Lines of a row contain <name>; its samples have the label row.
# text: its configuration, in which NAME is the name and ID a label. feed: sends it data.
# drop_in: what it needs under the unit. fault: the code of the problem that names the drop-in.
# varies: its metric names depend on what has happened so far.
# may_work: whether it needs the drop-in depends on the machine.
Row = collections.namedtuple(
    "Row", "name text feed drop_in fault varies may_work", defaults=(None, None, None, False, False))


def block(name, body):
    return f'{name.split("/")[0]} "ID" {{\n{body}\n}}\n'


def scrape(targets, label='"NAME"'):
    return f"""discovery.relabel "ID" {{
        targets = {targets}
        rule {{\ntarget_label = "row"\nreplacement = {label}\n}}
    }}
    prometheus.scrape "ID" {{
        targets = discovery.relabel.ID.output
        scrape_interval = "2s"
        scrape_timeout = "2s"
        forward_to = [prometheus.remote_write.t.receiver]
    }}\n"""


def source(name, body, feed=None, **more):
    """Lines get their marker from a stage, because several sources read the same stand-in."""
    return Row(name, block(name, f"{body}\nforward_to = [loki.process.ID.receiver]") + f"""loki.process "ID" {{
        stage.static_labels {{ values = {{row = "<NAME>"}} }}
        {LOKI}
    }}\n""", feed, **more)


def scraped(name, body, **more):
    return Row(name, block(name, body) + scrape(f"{name.split('/')[0]}.ID.targets"), **more)


def value(name, body, export):
    return Row(name, block(name, body) + scrape(TARGET, export.replace("@", f"{name}.ID")))


def operator(name):
    return Row(name, block(name, f"{KUBERNETES}\nforward_to = [prometheus.remote_write.t.receiver]"))


def exporter(name, body):
    """An OTLP destination, with a file of its own as the source."""
    return Row(name, block(name, body) + file_log("NAME", f"{name}.ID.input"), lambda: log(name))


def file_log(name, output):
    return f"""otelcol.receiver.filelog "ID" {{
        include = ["/var/log/rows/{name}.log"]
        start_at = "beginning"
        output {{ logs = [{output}] }}
    }}\n"""


def probe(prober, address, **more):
    return scraped(f"prometheus.exporter.blackbox/{prober}", f"""
        config = "{{modules: {{m: {{prober: {prober}, timeout: 1s, {prober}: {{preferred_ip_protocol: ip4}}}}}}}}"
        target {{\nname = "t"\naddress = "{address}"\nmodule = "m"\n}}""", **more)


def listen(port):
    return f'http {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}'


def log(name, folder="/var/log/rows"):
    with open(f"{folder}/{name}.log", "a") as file:
        file.write(f"<{name}>\n")


def post(port, path, body, **headers):
    body = body if isinstance(body, bytes) else json.dumps(body).encode()
    headers = {"Content-Type": "application/json", **{name.replace("_", "-"): text for name, text in headers.items()}}
    return lambda: urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{port}{path}", body, headers), timeout=5)


def send(kind, port, data):
    def feed():
        with socket.socket(type=kind) as client:
            client.connect(("127.0.0.1", port))
            client.sendall(data)
    return feed


def read_echoes():
    """loki.echo and its like write to Weir's own log."""
    for row in re.findall(r"<([a-z.]+\.(?:echo|debug))>", own_log()):
        arrived[row].add("line")


def own_log():
    return open("/root/outside.log").read() if is_outside else run("journalctl", "-u", "weir", "-o", "cat", "--since", began)


SYSLOG = b"<13>1 2026-01-01T00:00:00Z host app - - - a line\n"
HEROKU = b"<190>1 2026-01-01T00:00:00Z host app web.1 - a line\n"
OTLP_LOG = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "<otelcol.receiver.otlp>"}}]}]}]}
TO_OTLP = "otelcol.exporter.otlphttp.t.input"

TABLE = [
    Row("loki.write", f'loki.write "t" {{\nendpoint {{\nurl = "http://{ADDRESS}/push"\nbatch_wait = "100ms"\n}}\n}}\n'
        + block("loki.source.file", f'targets = [{{__path__ = "/var/log/rows/NAME.log"}}]\n{LOKI}'),
        lambda: log("loki.write")),
    Row("prometheus.remote_write", f"""prometheus.remote_write "t" {{
        endpoint {{\nurl = "http://{ADDRESS}/write"\nqueue_config {{ batch_send_deadline = "200ms" }}\n}}
    }}\n""" + scrape(TARGET)),
    Row("otelcol.exporter.otlphttp", f'otelcol.exporter.otlphttp "t" {{\nclient {{ endpoint = "http://{ADDRESS}" }}\n}}\n'
        + file_log("NAME", TO_OTLP), lambda: log("otelcol.exporter.otlphttp")),
    # These two send to the receiver below.
    exporter("otelcol.exporter.otlp", f'client {{\nendpoint = "127.0.0.1:4317"\n{PLAINTEXT}\n}}'),
    exporter("otelcol.exporter.loadbalancing", f"""resolver {{\nstatic {{ hostnames = ["127.0.0.1:4317"] }}\n}}
        protocol {{\notlp {{\nclient {{\n{PLAINTEXT}\n}}\n}}\n}}"""),
    exporter("otelcol.exporter.loki", LOKI),
    exporter("otelcol.exporter.debug", 'verbosity = "detailed"'),
    Row("loki.echo", block("loki.echo", "") + block(
        "loki.source.file", 'targets = [{__path__ = "/var/log/rows/NAME.log"}]\nforward_to = [loki.echo.ID.receiver]'),
        lambda: log("loki.echo")),
    Row("prometheus.echo", block("prometheus.echo", "") + scrape(TARGET, '"<NAME>"').replace(
        "prometheus.remote_write.t", "prometheus.echo.ID")),
    Row("otelcol.receiver.prometheus", block(
        "otelcol.receiver.prometheus", "output { metrics = [otelcol.exporter.prometheus.t.input] }")
        + scrape(TARGET).replace("prometheus.remote_write.t", "otelcol.receiver.prometheus.ID")),
    Row("otelcol.exporter.prometheus",
        'otelcol.exporter.prometheus "t" { forward_to = [prometheus.remote_write.t.receiver] }\n'
        + scrape(TARGET).replace("prometheus.remote_write.t", "otelcol.receiver.prometheus.otelcol_receiver_prometheus")),
    Row("otelcol.receiver.otlp", block("otelcol.receiver.otlp", f"""grpc {{ endpoint = "127.0.0.1:4317" }}
        http {{ endpoint = "127.0.0.1:4318" }}\noutput {{ logs = [{TO_OTLP}] }}"""), post(4318, "/v1/logs", OTLP_LOG)),
    Row("otelcol.receiver.filelog", file_log("NAME", TO_OTLP), lambda: log("otelcol.receiver.filelog")),
    Row("otelcol.receiver.loki", block("otelcol.receiver.loki", f"output {{ logs = [{TO_OTLP}] }}") + block(
        "loki.source.file",
        'targets = [{__path__ = "/var/log/rows/NAME.log"}]\nforward_to = [otelcol.receiver.loki.ID.receiver]'),
        lambda: log("otelcol.receiver.loki")),
    Row("faro.receiver", block("faro.receiver", """extra_log_labels = {job = "faro"}
        server { listen_port = 4001 }\noutput { logs = [loki.write.t.receiver] }"""),
        post(4001, "/collect", {"logs": [{"message": "<faro.receiver>", "level": "info", "timestamp": standins.now()}]})),
    Row("local.file_match", block(
        "local.file_match", 'path_targets = [{__path__ = "/var/log/**/NAME.log"}]\nsync_period = "1s"')
        + block("loki.source.file", f"targets = local.file_match.ID.targets\n{LOKI}"), lambda: log("local.file_match")),

    source("loki.source.file", 'targets = [{__path__ = "/var/log/rows/file.log"}]', lambda: log("file")),
    source("loki.source.file/tmp", 'targets = [{__path__ = "/tmp/file.log"}]', lambda: log("file", "/tmp"),
           drop_in="host-tmp", fault="file.hidden"),
    source("loki.source.journal", 'matches = "SYSLOG_IDENTIFIER=row"', lambda: run("systemd-cat", "-t", "row", "echo", "x")),
    source("loki.source.syslog/tcp", 'listener { address = "127.0.0.1:4002" }', send(socket.SOCK_STREAM, 4002, SYSLOG)),
    source("loki.source.syslog/udp", 'listener {\naddress = "127.0.0.1:4002"\nprotocol = "udp"\n}',
           send(socket.SOCK_DGRAM, 4002, SYSLOG)),
    source("loki.source.syslog/low", 'listener { address = "127.0.0.1:514" }', send(socket.SOCK_STREAM, 514, SYSLOG),
           drop_in="low-ports", fault="listener.port_denied"),
    source("loki.source.api/low", listen(80), post(80, "/loki/api/v1/raw", b"a line\n"),
           drop_in="low-ports", fault="listener.port_denied"),
    source("loki.source.gelf", 'listen_address = "127.0.0.1:4003"',
           send(socket.SOCK_DGRAM, 4003, b'{"version": "1.1", "host": "h", "short_message": "a line"}')),
    source("loki.source.api", listen(4004), lambda: post(4004, "/loki/api/v1/raw", b"a line\n")()),
    source("loki.source.heroku", listen(4005), post(4005, "/heroku/api/v1/drain", b"%d %s" % (len(HEROKU), HEROKU))),
    source("loki.source.awsfirehose", listen(4006), post(
        4006, "/awsfirehose/api/v1/push", {"requestId": "1", "timestamp": 1, "records": [{"data": "YSBsaW5l"}]},
        X_Amz_Firehose_Request_Id="1")),
    source("loki.source.kafka", 'brokers = ["BROKER"]\ntopics = ["logs"]\ngroup_id = sys.env("RUN")'),
    source("loki.source.docker", f'host = "unix://{DOCKER}"\ntargets = discovery.docker.discovery_docker.targets'),
    source("loki.source.kubernetes", f"{KUBERNETES}\ntargets = discovery.kubernetes.discovery_kubernetes.targets"),
    source("loki.source.kubernetes_events", KUBERNETES),
    source("loki.source.podlogs", KUBERNETES),

    Row("prometheus.scrape", scrape(TARGET)),
    Row("prometheus.receive_http", block(
        "prometheus.receive_http", f"{listen(4007)}\nforward_to = [prometheus.remote_write.t.receiver]")
        + block("prometheus.remote_write", """endpoint {\nurl = "http://127.0.0.1:4007/api/v1/metrics/write"
            queue_config { batch_send_deadline = "200ms" }\n}""")
        + scrape(TARGET).replace("remote_write.t", "remote_write.ID")),
    *(operator(f"prometheus.operator.{kind}") for kind in ["podmonitors", "servicemonitors", "probes", "scrapeconfigs"]),
    scraped("prometheus.exporter.unix", 'enable_collectors = ["processes", "systemd"]'),
    # The sizes of file systems whose mount points only root can open.
    scraped("prometheus.exporter.cadvisor", "", drop_in="read-all", fault="exporter.collector_denied", may_work=True),
    scraped("prometheus.exporter.cadvisor/process", 'enabled_metrics = ["process"]',
            drop_in="processes", fault="exporter.processes_denied"),
    scraped("prometheus.exporter.unix/textfile",
            'set_collectors = ["textfile"]\ntextfile { directory = "/etc/rows/private" }',
            drop_in="read-all", fault="exporter.collector_denied"),
    scraped("prometheus.exporter.self", "", varies=True),
    scraped("prometheus.exporter.static", 'text = "stand_in 1\\n"'),
    scraped("prometheus.exporter.process", 'matcher { comm = ["kcat"] }',
            drop_in="processes", fault="exporter.processes_denied"),
    probe("http", f"http://{ADDRESS}/metrics"),
    probe("tcp", ADDRESS),
    probe("icmp", "127.0.0.1", drop_in="icmp", fault="exporter.icmp_denied"),

    scraped("discovery.dns", f'names = ["web.test."]\ntype = "A"\nport = {standins.PORT}'),
    scraped("discovery.docker", f'host = "unix://{DOCKER}"\nport = {standins.PORT}'),
    scraped("discovery.file", 'files = ["/etc/rows/targets.json"]'),
    scraped("discovery.http", f'url = "http://{ADDRESS}/targets"'),
    scraped("discovery.kubernetes", f'role = "pod"\napi_server = "http://{ADDRESS}"'),
    Row("discovery.process", block("discovery.process", "") + f"""discovery.relabel "kcat" {{
        targets = discovery.process.ID.targets
        rule {{\nsource_labels = ["__meta_process_exe"]\nregex = ".*/kcat"\naction = "keep"\n}}
        rule {{\ntarget_label = "__address__"\nreplacement = "{ADDRESS}"\n}}
    }}\n""" + scrape("discovery.relabel.kcat.output"), drop_in="processes", fault="exporter.processes_denied"),
    value("local.file", 'filename = "/etc/rows/name"', "@.content"),
    value("remote.http", f'url = "http://{ADDRESS}/text"', "@.content"),
    value("remote.kubernetes.configmap", f'namespace = "default"\nname = "row"\n{KUBERNETES}', '@.data["name"]'),
    value("remote.kubernetes.secret", f'namespace = "default"\nname = "row"\n{KUBERNETES}',
          'convert.nonsensitive(@.data["name"])'),
    Row("import.file", block("import.file", 'filename = "/etc/rows/module.alloy"') + 'ID.row "t" { }\n'
        + scrape(TARGET, "ID.row.t.name")),
    Row("import.http", block("import.http", f'url = "http://{ADDRESS}/module"') + 'ID.row "t" { }\n'
        + scrape(TARGET, "ID.row.t.name")),
]


def label_of(row):
    return re.sub(r"\W", "_", row.name)


def observe(is_complete):
    """Feeds the rows until is_complete accepts what has arrived. Returns that, by row."""
    def snapshot():
        return {row.name: {"any"} if row.varies and arrived[row.name] else set(arrived[row.name]) for row in TABLE}

    def feed():
        for row in TABLE:
            try:
                if row.feed and not arrived[row.name]:
                    row.feed()
            except OSError:
                pass  # it does not listen yet
        read_echoes()
        return is_complete(snapshot())

    wait(feed, every=0.5)
    return snapshot()


def status():
    return subprocess.run(["weir", "status"], capture_output=True, text=True).stdout


def find_remedy(row):
    """The command that `weir status` prints below the row's component and code."""
    printed = re.search(rf"\.{label_of(row)}\b.* \[{re.escape(row.fault)}\]\n.*\n  → .*`(sudo [^`]+)`", status())
    return printed and printed[1]


run("dpkg", "-i", "/root/weir.deb")
run("systemctl", "stop", "weir.service", "weir.socket")
components = {os.path.basename(page)[:-3] for page in glob.glob("/usr/share/doc/weir/reference/components/*.md")}
missing = {name for name in components if not EXEMPT.fullmatch(name)} - {row.name.split("/")[0] for row in TABLE}
check("the table has every component", "loki.write" in components and not missing, " ".join(sorted(missing)))

standins.start()
os.makedirs("/var/log/rows")
write("/etc/resolv.conf", "nameserver 127.0.0.1\n")
write("/etc/rows/name", "local.file")
write("/etc/rows/private/a.prom", "private 1\n")
os.chmod("/etc/rows/private", 0o700)
write("/etc/rows/targets.json", json.dumps(standins.PAGES["/targets"]))
write("/etc/rows/module.alloy", standins.PAGES["/module"].replace("import.http", "import.file"))
# kcat hosts the mock broker of librdkafka, and ignores the address that it is given.
kafka = subprocess.Popen(["kcat", "-C", "-b", "127.0.0.1:0", "-X", "test.mock.num.brokers=1", "-t", "idle"],
                         stderr=subprocess.PIPE, text=True)
broker = next(found[1] for line in kafka.stderr if (found := re.search(r"replaced with ([0-9.:]+)", line)))
subprocess.run(["kcat", "-P", "-b", broker, "-t", "logs"], input=b"a line\n", check=True)
write("/etc/weir/config.alloy", "".join(
    re.sub(r"\bID\b", label_of(row), row.text).replace("NAME", row.name).replace("BROKER", broker) for row in TABLE))
OPTIONS = "--stability.level=experimental"

is_outside = True
with open("/root/outside.log", "w") as output:
    outside = subprocess.Popen(["weir", "run", "/etc/weir/config.alloy", "--storage.path=/root/outside", OPTIONS],
                               env={**os.environ, "RUN": "outside"}, stderr=output)
expected = observe(lambda found: all(found.values()) or outside.poll() is not None)
outside.terminate()
outside.wait()
silent = [name for name, found in expected.items() if not found]
check(f"outside the sandbox, all {len(TABLE)} rows deliver", not silent, " ".join(silent))
if silent:
    print("".join(line for line in own_log().splitlines(True) if "level=info" not in line)[-6000:])
    end()

is_outside, began = False, f"@{run('date', '+%s').strip()}"
shutil.rmtree("/var/lib/weir")
write("/etc/weir/environment", f"WEIR_OPTIONS={OPTIONS}\nRUN=inside\n")
arrived.clear()
run("systemctl", "start", "weir")
found = observe(lambda found: all(expected[row.name] <= found[row.name] for row in TABLE if not row.drop_in))
remedies = collections.defaultdict(list)
for row in TABLE:
    if not row.drop_in:
        lacking = " ".join(sorted(expected[row.name] - found[row.name]))
        check(row.name, not lacking, lacking)
        continue
    wait(lambda: find_remedy(row) or (row.may_work and expected[row.name] <= arrived[row.name]), every=0.5)
    if remedy := find_remedy(row):
        check(f"{row.name}: {row.fault} names {row.drop_in}.conf", DROP_IN % row.drop_in in remedy)
        remedies[remedy].append(row)
    else:
        works = row.may_work and expected[row.name] <= arrived[row.name]
        check(row.name, works, "" if works else f"{row.fault} is not in:\n{status()}")
untried = set(glob.glob(DROP_IN % "*")) - {DROP_IN % row.drop_in for rows in remedies.values() for row in rows}
check("a remedy names each drop-in", not untried, " ".join(untried))

# Each remedy must work alone. The trial runs as root, and has no sudo.
for remedy, rows in remedies.items():
    run("rm", "-rf", "/etc/systemd/system/weir.service.d")
    run("sh", "-c", f'sudo() {{ "$@"; }}; {remedy}')
    arrived.clear()
    found = observe(lambda found: all(expected[row.name] <= found[row.name] for row in rows))
    for row in rows:
        lacking = " ".join(sorted(expected[row.name] - found[row.name]))
        check(f"{row.name}: works after the remedy", not lacking, lacking)
        check(f"{row.name}: {row.fault} is gone", wait(lambda: status() and not find_remedy(row), every=0.5) is not None)

kafka.terminate()
run("rm", "-rf", "/etc/systemd/system/weir.service.d")
run("dpkg", "--purge", "weir")
end()
