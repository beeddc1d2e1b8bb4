"""Stages and other components for lines. They read standard input, and the size is the number of lines."""
import json
import random
from collections.abc import Callable
from functools import partial

from inputs import LOKI_WRITE, create_json, create_logfmt, create_text
from rig import Case, Rig

CreateLine = Callable[[random.Random], str]

LINES = 15000
LONG_WORDS = 280  # about 2 KB
LOGFMT = {"logfmt": {"mapping": {"level": "", "user": "", "path": "", "took": "", "trace_id": ""}}}


def create_order(chance: random.Random) -> str:
    items = [{"sku": f"s{chance.randrange(999)}", "price": chance.randrange(10)} for _ in range(4)]
    return json.dumps({"msg": create_text(chance, 20), "order": {"items": items}})


def create_long(chance: random.Random) -> str:
    return create_logfmt(chance, LONG_WORDS)


def create_event(chance: random.Random) -> str:
    message = f"Logon.\r\n\r\nSubject:\r\n\tAccount Name:\tu{chance.randrange(10**6)}\r\nType: {chance.randrange(9)}"
    return json.dumps({"message": message})


def write_input(rig: Rig, create: CreateLine, size: int) -> None:
    (rig.folder / "none.log").write_text(f"{create(rig.random)}\n")
    (rig.folder / "all.log").write_text("".join(f"{create(rig.random)}\n" for _ in range(size + 1)))


def run_promtail(stages: list[object], create: CreateLine, rig: Rig, size: int) -> float:
    write_input(rig, create, size)
    rig.write("promtail.yaml", json.dumps({
        "server": {"disable": True}, "positions": {"filename": "positions.yaml"},
        "clients": [{"url": "http://ENDPOINT/loki/api/v1/push"}],
        "scrape_configs": [{"job_name": "app", "static_configs": [{"labels": {"job": "app"}}], "pipeline_stages": stages}],
    }))
    command = [*([] if rig.program.is_promtail else ["promtail"]), "-stdin", "-config.file=promtail.yaml"]
    return subtract_start(rig, command)


def run_alloy(component: str, create: CreateLine, rig: Rig, size: int) -> float:
    write_input(rig, create, size)
    receiver = component.split()[0] + ".it.receiver"
    rig.write("config.alloy", LOKI_WRITE + component + f"""
        loki.source.stdin "in" {{
          labels     = {{ job = "app" }}
          forward_to = [{receiver}]
        }}""")
    command = ["run", "config.alloy", "--storage.path=storage", f"--server.http.listen-addr={rig.admin}",
               "--stability.level=experimental"]
    return subtract_start(rig, command)


def subtract_start(rig: Rig, command: list[str]) -> float:
    start = min(rig.call(*command, stdin="none.log") for _ in range(2))
    seconds = rig.call(*command, stdin="all.log") - start
    if rig.endpoint.received == 0:
        raise RuntimeError("nothing was delivered")
    return seconds


def of_promtail(name: str, *stages: object, create: CreateLine = create_logfmt) -> Case:
    return Case(name, "line", LINES // 5 if create is create_long else LINES, partial(run_promtail, list(stages), create),
                has_peer=True)


def of_alloy(name: str, kind: str, body: str, create: CreateLine = create_logfmt) -> Case:
    component = f'{kind} "it" {{\n{body}\nforward_to = [loki.write.out.receiver]\n}}\n'
    return Case(name, "line", LINES, partial(run_alloy, component, create))


def of_stage(name: str, body: str, create: CreateLine = create_logfmt, before: str = "") -> Case:
    return of_alloy(name, "loki.process", f"{before}\n{name} {{\n{body}\n}}", create)


CASES = [
    of_promtail("loki.source.stdin"),
    of_promtail("stage.logfmt", LOGFMT),
    of_promtail("stage.regex", {"regex": {"expression": r"level=(?P<level>\w+) .* user=(?P<user>\w+)"}}),
    of_promtail("stage.regex with .* on 2 KB",
                {"regex": {"expression": r"^(?P<head>.*) user=(?P<user>\w+) (?P<tail>.*)$"}}, create=create_long),
    of_promtail("stage.replace", {"replace": {"expression": r"ip=(\d+\.\d+\.\d+\.\d+)", "replace": "***"}}),
    of_promtail("stage.json with a filter",
                {"json": {"expressions": {"dear": "length(order.items[?price > `5`])"}}}, create=create_order),
    of_promtail("stage.template", LOGFMT, {"template": {"source": "level", "template": "{{ ToUpper .Value }}"}}),
    of_promtail("stage.output", {"json": {"expressions": {"msg": ""}}}, {"output": {"source": "msg"}}, create=create_json),
    of_promtail("stage.drop", {"drop": {"expression": "level=debug"}}),
    of_promtail("stage.match", {"match": {"selector": '{job="app"} |= "error"', "stages": [LOGFMT]}}),
    of_promtail("stage.label_drop of passing labels", LOGFMT,
                {"labels": {"level": "", "user": "", "path": ""}}, {"labeldrop": ["user", "path"]}),
    of_promtail("stage.label_keep", LOGFMT, {"labels": {"level": "", "user": ""}}, {"labelallow": ["job", "level"]}),
    of_promtail("stage.static_labels", {"static_labels": {"env": "live"}}),
    of_promtail("stage.pack", LOGFMT, {"labels": {"user": ""}}, {"pack": {"labels": ["user"]}}),
    of_promtail("stage.tenant", LOGFMT, {"tenant": {"source": "level"}}),
    of_promtail("stage.metrics", LOGFMT,
                {"metrics": {"took": {"type": "Histogram", "source": "took", "config": {"buckets": [0.1, 0.5, 1]}}}}),
    of_promtail("stage.sampling", {"sampling": {"rate": 0.9}}),
    of_promtail("stage.limit", {"limit": {"rate": 10**8, "burst": 10**8, "drop": True}}),
    of_promtail("stage.decolorize", {"decolorize": {}},
                create=lambda chance: f"\x1b[32minfo\x1b[0m {create_text(chance, 25)}"),
    of_promtail("stage.eventlogmessage", {"json": {"expressions": {"message": ""}}},
                {"eventlogmessage": {"source": "message", "overwrite_existing": True}}, create=create_event),
    of_stage("stage.windowsevent", 'source = "message"', create_event, 'stage.json { expressions = { message = "" } }'),
    of_stage("stage.pattern", 'pattern = "level=<level> msg=<_> user=<user> <_>"'),
    of_stage("stage.luhn", ""),
    of_stage("stage.truncate", 'rule { limit = "100B" }'),
    of_stage("stage.split_json", "", lambda chance: f"[{create_json(chance, 3)},{create_json(chance, 3)}]"),
    of_stage("stage.structured_metadata_drop", 'values = ["user"]', before="""
        stage.logfmt { mapping = { user = "", trace_id = "" } }
        stage.structured_metadata { values = { user = "", trace_id = "" } }"""),
    of_alloy("loki.secretfilter", "loki.secretfilter", ""),
    of_alloy("loki.relabel", "loki.relabel", 'rule {\n target_label = "env"\n replacement = "live"\n}'),
    of_alloy("loki.enrich", "loki.enrich", 'targets = [{ job = "app", team = "shop" }]\ntarget_match_label = "job"'),
]
