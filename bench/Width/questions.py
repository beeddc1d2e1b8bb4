"""Commands and routes of the API. The size is the number of services, each with a file, or of blocks in a file."""
import json
import time
import urllib.error
import urllib.parse

from inputs import LOKI_WRITE, create_logfmt
from rig import Case, Rig

LINES_PER_SERVICE = 100

COMMANDS = [
    "status", "nodes", "lanes", "tenants", "services", "ledger", "ledger --by service", "deadletters", "alerts",
    "errors", "patterns", "logs timeout", "logs level=error -C 3 --limit 1000", "support",
]

QUERIES = [
    'sum by (service) (count_over_time({job="app"}[1h]))',
    'sum(avg_over_time({job="app"} | logfmt took | unwrap took [1h]))',
    'quantile_over_time(0.9, {job="app"} | logfmt took | unwrap took [1h]) by (job)',
]

# These wait for live data, or query the endpoint, whose stand-in stores nothing.
WAITING_ROUTES = {"/api/v1/tail", "/api/v1/series", "/api/v1/audit"}


def start_services(rig: Rig, size: int) -> None:
    for number in range(size):
        rig.write(f"app-{number}.log", "".join(f"{create_logfmt(rig.random)}\n" for _ in range(LINES_PER_SERVICE)))
    targets = (f'{{ __path__ = "FOLDER/app-{number}.log", job = "app", service = "app-{number}" }},' for number in range(size))
    rig.start(LOKI_WRITE + f"""loki.source.file "apps" {{
          targets    = [{"".join(targets)}]
          forward_to = [loki.write.out.receiver]
        }}""", "--store.copy=1d", "--store.enabled")
    rig.settle()
    rig.require_delivery()


def list_routes(rig: Rig) -> list[str]:
    """Lists the routes that can be read without a parameter, from the API's own description."""
    paths = json.loads(rig.ask("/api/v1/openapi.json"))["paths"]
    return [path for path, methods in paths.items() if "get" in methods and path not in WAITING_ROUTES
            and not any(parameter.get("required") for parameter in methods["get"].get("parameters", []))]


def ask_all(rig: Rig, size: int) -> dict[str, float]:
    start_services(rig, size)
    rows = {}
    for command in COMMANDS:
        before = rig.read_cpu()
        own = rig.call(*command.split(), f"--addr={rig.admin}", exit_codes=(0, 1))
        rows[f"weir {command}"] = own + rig.read_cpu() - before
    for path in [*list_routes(rig), "/metrics"]:
        try:
            rows[f"GET {path}"] = rig.measure(lambda: rig.ask(path), 0)
        except urllib.error.HTTPError as refusal:
            if refusal.code not in (404, 409):  # a route of writers, or of weir serve-config
                raise
    now = int(time.time())
    for query in QUERIES:
        parameters = urllib.parse.urlencode({"query": query, "start": now - 600, "end": now + 600, "step": 5})
        name = query.replace("|", r"\|")
        rows[f"`{name}`"] = rig.measure(lambda: rig.ask(f"/loki/api/v1/query_range?{parameters}"), 0)
    return rows


def check_files(rig: Rig, size: int) -> dict[str, float]:
    jobs = [{"job_name": f"app-{number}",
             "static_configs": [{"labels": {"job": f"app-{number}", "__path__": f"FOLDER/app-{number}.log"}}],
             "pipeline_stages": [{"regex": {"expression": f"^(?P<level>\\w+) {rig.random.getrandbits(32):x}"}}]}
            for number in range(size)]
    rig.write("promtail.yaml", json.dumps({
        "clients": [{"url": "http://ENDPOINT/loki/api/v1/push"}], "scrape_configs": jobs}, indent=1))
    rows = {"weir convert": rig.call("convert", "--source-format=promtail", "--output=config.alloy", "promtail.yaml")}
    for command in ("validate", "fmt", "doctor"):
        rows[f"weir {command}"] = rig.call(command, "config.alloy", exit_codes=(0, 1))
    return rows


CASES = [
    Case("commands and routes of a node", "service", 100, ask_all),
    Case("commands for files", "job", 100, check_files),
]
