"""Failed units are reported, and routine operations are not, also across a reboot. See ../test.sh."""
import json
import os
import re
import subprocess
import urllib.request

from trial import BOOT, check, end, lines, reboot, run, wait, write

NODE = "http://127.0.0.1:12345"
UNITS = "/etc/systemd/system"
MESSAGES = "/root/messages"

SERVER = "ExecStart=/bin/sleep infinity"
JVM = "ExecStart=/bin/sh -c 'trap \"exit 143\" TERM; sleep infinity & wait'"
BROKEN = "ExecStart=/bin/sh -c 'test -e /root/fixed && exit; echo ERROR no database; echo bye; sleep 2; exit 3'"

RECEIVER = f"""
from http.server import BaseHTTPRequestHandler, HTTPServer
class Receiver(BaseHTTPRequestHandler):
    def do_POST(self):
        with open("{MESSAGES}", "ab") as file:
            file.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\\n")
        self.send_response(204)
        self.end_headers()
HTTPServer(("127.0.0.1", 4510), Receiver).serve_forever()
"""


def define(name, *settings):
    write(f"{UNITS}/{name}.service", "\n".join(["[Install]", "WantedBy=multi-user.target", "[Service]", *settings, ""]))


def shell(command):
    return subprocess.run(command, shell=True, capture_output=True).returncode


def systemctl(*commands):
    for command in commands:
        run("systemctl", *command.split())


def get(path):
    with urllib.request.urlopen(f"{NODE}/api/v1/{path}", timeout=30) as answer:
        return json.load(answer)


def get_unit(alert):
    return alert["labels"]["service"].removesuffix(".service")


def list_troubles():
    rows = get("services/status?brief=true")["services"]
    return {row["name"].removesuffix(".service"): row["trouble"] for row in rows if row["trouble"]}


def list_findings():
    return sorted((get_unit(alert), alert["name"]) for alert in get("alerts")["alerts"] if alert["name"].startswith("Unit"))


def list_sent(status="firing"):
    alerts = [alert for line in open(MESSAGES) for alert in json.loads(line)["alerts"] if alert["status"] == status]
    return {get_unit(alert) for alert in alerts if alert["labels"]["alertname"].startswith("Unit")}


def get_condition(name):
    return get(f"services/status?brief=true&check=true&name={name}")["services"][0]["containers"][0]["condition"]


def list_greener():
    """The units that Weir calls fine, although neither they nor their socket are active."""
    greener = []
    for unit in json.loads(run("systemctl", "list-units", "--all", "--type=service", "--output=json")):
        name = unit["unit"]
        if unit["active"] == "active" or not os.path.exists(f"{UNITS}/{re.sub('@.*', '@.service', name)}"):
            continue
        rows = get(f"services/status?brief=true&name={name}")["services"]
        fine = {"up"} if unit["active"] == "inactive" else {"up", "finished"}
        is_fine = any(instance["condition"] in fine for row in rows for instance in row["containers"])
        if is_fine and shell(f"systemctl is-active {name} {name.replace('.service', '.socket')}") != 0:
            greener.append(name)
    return greener


def expect(name, read, expected):
    is_good = wait(lambda: read() == expected, every=1) is not None
    check(name, is_good, "" if is_good else str(read()))
    is_greener = wait(lambda: not list_greener(), every=1) is None
    check("  and Weir is not greener than systemctl", not is_greener, str(list_greener()) if is_greener else "")


def await_watch():
    check("the units are watched", wait(lambda: shell("weir services receiver --check") == 0, every=1) is not None)


def install(package):
    write(MESSAGES, "")
    run("dpkg", "-i", package)
    run("sed", "-i", '/^[a-z.]* "containers" {/,/^}/d', "/etc/weir/config.alloy")
    with open("/etc/weir/config.alloy", "a") as file:
        file.write('alerting {\nhost_checks { }\nreceiver {\nname = "trial"\ntype = "webhook"\n'
                   'url = "http://127.0.0.1:4510/"\ngroup_interval = "1s"\n}\n}\n')
    systemctl("restart weir")


def define_units():
    write("/root/receiver.py", RECEIVER)
    define("receiver", "ExecStart=/usr/bin/python3 /root/receiver.py")
    define("web", SERVER, "ExecReload=/bin/true")
    for name in ["manual", "stopped"]:
        define(name, SERVER)
    for name in ["jvm", "jvm-unseen", "jvm-enabled"]:
        define(name, JVM)
    define("stubborn", "ExecStart=/bin/sh -c 'trap \"\" TERM; sleep infinity'", "TimeoutStopSec=1")
    define("worker", "ExecStart=/bin/sleep 3", "Restart=always")
    define("skipped", SERVER, "ExecCondition=/bin/false")
    define("echo@", "ExecStart=/bin/false")
    write(f"{UNITS}/echo.socket", "[Socket]\nListenStream=127.0.0.1:4511\nAccept=yes\n")
    for name in ["earlier", "backup", "database@", "removed"]:
        define(name, "Type=oneshot", BROKEN)
    write(f"{UNITS}/backup.timer", "[Timer]\nOnActiveSec=1d\n[Install]\nWantedBy=timers.target\n")
    define("loop", BROKEN, "Restart=always", "RestartSec=2")
    define("limited", "ExecStart=/bin/false", "Restart=always", "[Unit]", "StartLimitIntervalSec=60")
    for name in ["shop", "at-boot"]:
        define(name, SERVER, "[Unit]", "Requires=database@main.service", "After=database@main.service",
               "Before=weir.service")
    systemctl("enable --now receiver web jvm-enabled backup.timer", "enable shop")
    shell("systemctl start earlier")


def operate():
    systemctl("start manual stopped jvm jvm-unseen stubborn worker skipped echo.socket")
    shell("systemd-run --unit=once --wait /bin/false")
    shell("bash -c ': < /dev/tcp/127.0.0.1/4511'")
    shell("su - root -c true; systemctl start user@0; systemctl stop user@0")
    systemctl("restart web jvm-enabled", "reload web", "stop stopped jvm stubborn", "daemon-reload")
    systemctl("stop weir.service", "stop jvm-unseen", "start weir")
    run("dpkg", "-i", "/root/weir-next.deb")
    await_watch()
    systemctl("daemon-reexec")
    await_watch()
    check("systemd shows the stopped units as failed", shell("systemctl is-failed jvm") == 0)
    expect("routine operations are no trouble", list_troubles, {"earlier": "failed"})


def break_units():
    shell("systemctl start backup shop loop limited removed")
    failed = ["backup", "database@main", "removed", "shop"]
    findings = sorted([(name, "UnitFailed") for name in failed] + [("limited", "UnitCrashing"), ("loop", "UnitCrashing")])
    expect("each broken unit has one finding", list_findings, findings)
    expect("they are sent, and no others", list_sent, {name for name, _ in findings})
    examples = {get_unit(alert): alert["example"] for alert in get("alerts")["alerts"] if "service" in alert["labels"]}
    check("a finding quotes the last error", examples.get("backup") == "ERROR no database", str(examples))
    own = lines(NODE, "journal", ',unit="backup.service"')
    check("its lines and systemd's arrive once",
          [sum(text in line for line in own) for text in ["no database", "Failed with result"]] == [1, 1])
    check("a connection adds no stream", not lines(NODE, "journal", ',unit=~"echo@.*"'))
    codes = [shell(f"weir services {name} --check") for name in ["web", "backup", "loop", "stopped", ""]]
    check("only named units are checked", codes == [0, 1, 1, 1, 2], str(codes))

    shell("systemctl start backup")
    os.remove(f"{UNITS}/removed.service")
    systemctl("stop loop", "reset-failed limited earlier database@main", "disable shop")
    expect("a stop, a reset and a removal resolve", list_findings, [("backup", "UnitFailed")])
    expect("and that is sent", lambda: list_sent("resolved"), {name for name, _ in findings} - {"backup"})
    write(MESSAGES, "")
    systemctl("enable at-boot")


def define_related_units():
    define("cluster", "Type=oneshot", "ExecStart=/bin/true", "RemainAfterExit=yes", "[Unit]", "Wants=cluster@main.service")
    define("cluster@", SERVER, "[Unit]", "PartOf=cluster.service")
    define("queue", JVM, "[Install]", "Alias=broker.service")
    define("bound", SERVER, "[Unit]", "BindsTo=queue.service", "After=queue.service")
    define("above", SERVER, "[Unit]", "Requires=bound.service", "After=bound.service")
    define("idle", SERVER)
    write(f"{UNITS}/idle.socket", "[Socket]\nListenStream=127.0.0.1:4512\nExecStartPre=/bin/test ! -e /root/taken\n")
    define("recycled", SERVER, "RuntimeMaxSec=4", "Restart=always")
    define("overdue", SERVER, "RuntimeMaxSec=1")
    define("ended", "ExecStart=/bin/sleep 1")
    define("missing", "ExecStart=/srv/gunicorn")
    define("waiting", "ExecStart=/bin/sh -c 'test -e /root/deployed && exec sleep infinity'", "Restart=always", "RestartSec=1h")
    define("draining", SERVER, "ExecStop=/bin/sleep 2")


def judge_outcomes():
    """Most of these units never read "failed"."""
    define_related_units()
    write(MESSAGES, "")
    systemctl("enable --now queue bound above cluster", "start idle.socket recycled ended waiting draining")
    systemctl("restart queue draining", "stop queue")
    expect("a planned stop of a dependency is no trouble", lambda: list_troubles().keys() - {"manual"}, {"waiting"})
    systemctl("start above")
    conditions = {"cluster": "up", "broker": "up", "idle": "up", "ended": "ended", "worker": "unknown"}
    systemctl("start worker")
    expect("parts, aliases and sockets count", lambda: {name: get_condition(name) for name in conditions}, conditions)

    write("/root/taken", "")
    shell("systemctl kill -s KILL queue cluster@main; systemctl restart idle.socket overdue missing")
    failed = {"above", "bound", "cluster@main", "idle", "missing", "overdue", "queue"}
    expect("each unit that does not work is sent", lambda: list_sent() - {"waiting"}, failed)
    expect("and so is a long wait for a restart", list_sent, failed | {"waiting"})
    check("a missing program is named", "/srv/gunicorn" in open(MESSAGES).read())
    check("a unit fails the check with its part", shell("weir services cluster --check") == 1)

    os.rename("/root/taken", "/root/deployed")
    systemctl("restart queue cluster idle.socket waiting", "reset-failed missing overdue")
    expect("a bound unit stays down", list_findings, [(name, "UnitFailed") for name in ["above", "bound", "waiting"]])
    check("the fix of a crash passes the check", shell("weir services waiting --check") == 0)
    systemctl("start above", "stop waiting recycled worker")
    expect("a start and a stop resolve", list_findings, [])


def define_timers(program, calendar):
    for name, command, schedule in ("report", program, "*:*:0/5"), ("export", "/bin/true", calendar):
        define(name, "Type=oneshot", f"ExecStart={command}")
        write(f"{UNITS}/{name}.timer", f"[Timer]\nOnCalendar={schedule}\nAccuracySec=1\n[Install]\nWantedBy=timers.target\n")
    systemctl("daemon-reload")


def break_timers():
    define_timers("/bin/true", "yearly")
    systemctl("enable --now report.timer export.timer", "start report export")
    define_timers("./report.sh", "dayly")
    expect("a job that its timer cannot start is found", list_findings, [("export", "UnitFailed"), ("report", "UnitFailed")])
    define_timers("/bin/true", "yearly")
    systemctl("restart report.timer export.timer")
    expect("and the repair resolves", list_findings, [])


def get_cause(name):
    return get(f"services/status?brief=true&check=true&name={name}")["services"][0]["containers"][0]["cause"]


def list_absent():
    return list_troubles().keys() & {"typo", "cycle", "killed", "boot-task", "archive.mount"}


def break_next_boot():
    for name in ["typo", "cycle", "killed"]:
        define(name, SERVER)
    define("boot-task", "Type=idle", "ExecStart=/bin/true")
    systemctl("enable --now typo cycle killed boot-task")
    check("the new servers are seen", wait(lambda: shell("weir services killed --check") == 0, every=1) is not None)
    define("typo", SERVER.replace("ExecStart", "ExecStar"))
    define("cycle", SERVER, "[Unit]", "After=multi-user.target", "Before=multi-user.target")


def judge_absences():
    """systemd shows these servers as inactive. Their findings take 15 minutes, so only the list is tested."""
    write(f"{UNITS}/archive.mount", "[Mount]\nWhat=tmpfs\nWhere=/archive\nType=tmpfs\nOptions=typo\n")
    shell("systemctl start archive.mount; kill $(systemctl show -p MainPID --value killed)")
    expect("units that are left down are listed", list_absent, {"typo", "cycle", "killed", "archive.mount"})
    causes = {"typo": "bad-setting", "cycle": "ordering cycle", "killed": "signal 15"}
    check("each has its cause", all(cause in get_cause(name) for name, cause in causes.items()))
    expect("a failed mount is sent", lambda: "archive.mount" in list_sent(), True)

    define("typo", SERVER)
    define("cycle", SERVER)
    write(f"{UNITS}/archive.mount", "[Mount]\nWhat=tmpfs\nWhere=/archive\nType=tmpfs\n")
    systemctl("daemon-reload", "start typo cycle archive.mount", "stop killed")
    expect("a start and a stop end the trouble", list_absent, set())
    expect("and the mount resolves", lambda: "archive.mount" in list_sent("resolved"), True)


def recover():
    await_watch()
    failed = ["at-boot", "backup", "database@main"]
    expect("a job stays failed, and failures of the boot are found", list_findings, [(name, "UnitFailed") for name in failed])
    check("the reboot has sent nothing else", list_sent() <= set(failed) and not list_sent("resolved"))
    rows = get("services/status?name=manual")["services"]
    check("a disabled unit is missed", rows[0]["containers"][0]["condition"] == "has_not_come_back")
    write("/root/fixed", "")
    systemctl("start backup at-boot")
    expect("a success resolves", list_findings, [])
    check("a finished job passes its check", shell("weir services backup --check") == 0)
    os.remove("/root/fixed")
    own = lines(NODE, "journal", ',unit="backup.service"')
    check("the lines of both failed runs are stored once", own.count("ERROR no database") == 2)


def upgrade():
    run("dpkg", "--purge", "weir")
    shell("systemctl start earlier")
    install("/root/weir-former.deb")
    run("dpkg", "-i", "/root/weir.deb")
    await_watch()
    shell("systemctl start backup")
    expect("after an upgrade, an earlier failure is no finding", list_findings, [("backup", "UnitFailed")])
    expect("but it is listed", list_troubles, {"earlier": "failed", "backup": "failed"})
    expect("a new failure is sent", list_sent, {"backup"})


if BOOT == 1:
    define_units()
    install("/root/weir.deb")
    await_watch()
    operate()
    break_units()
    break_next_boot()
    reboot()
recover()
judge_absences()
judge_outcomes()
break_timers()
if os.path.exists("/root/weir-former.deb"):
    upgrade()
end()
