"""Provokes faults whose remedy is a shell command, and runs it as printed: in a unit that Weir has taken over, and then
in the packaged service. See ../test.sh."""
import collections
import glob
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import urllib.request

import standins
from trial import attempt, check, check_refusal, end, follow_remedies, problems, run, wait, write

NODE = "http://127.0.0.1:12345"
UNITS = "/etc/systemd/system"
JOURNAL = "/var/log/other-journal"
CAP_SYS_NICE = 1 << 23

Way = collections.namedtuple("Way", "unit configuration storage")
TAKEN_OVER = Way("alloy", "/etc/alloy/config.alloy", "/var/lib/alloy/data-alloy/weir")
PACKAGE = Way("weir", "/etc/weir/config.alloy", "/var/lib/weir")

# Like Alloy's own unit, it does not limit the bounding set.
ALLOY = """[Service]
User=alloy
WorkingDirectory=/var/lib/alloy
ExecStart=/usr/bin/alloy run /etc/alloy/config.alloy
Restart=always
PrivateTmp=yes
AmbientCapabilities=CAP_SYS_NICE
"""

BASE = """
loki.echo "out" { }
prometheus.echo "out" { }
loki.source.journal "units" {
  matches    = "SYSLOG_IDENTIFIER=none"
  forward_to = [loki.echo.out.receiver]
}
"""


def source(kind, body):
    return f'loki.source.{kind} "t" {{\n{body}\nforward_to = [loki.echo.out.receiver]\n}}\n'


def exporter(kind, body):
    return f"""prometheus.exporter.{kind} "t" {{\n{body}\n}}
        prometheus.scrape "t" {{
          targets = prometheus.exporter.{kind}.t.targets
          scrape_interval = "1s"
          scrape_timeout = "1s"
          forward_to = [prometheus.echo.out.receiver]
        }}\n"""


def files(pattern):
    return source("file", f'targets = [{{__path__ = "{pattern}"}}]\nfile_match {{ enabled = true }}')


# Groups come first, because the last capabilities would also end their faults.
FAULTS = {
    "docker.socket_denied": f'discovery.docker "t" {{ host = "unix://{standins.DOCKER}" }}\n',
    "journal.denied": source("journal", f'path = "{JOURNAL}"'),
    "file.folder_unreadable": files("/srv/shop/*.log"),
    "file.denied": files("/srv/app.log"),
    "file.hidden": source("file", 'targets = [{__path__ = "/tmp/app.log"}]'),
    "listener.port_denied": source("syslog", 'listener { address = "127.0.0.1:514" }'),
    "exporter.icmp_denied": exporter("blackbox", """config = "{modules: {m: {prober: icmp, timeout: 1s}}}"
        target {\nname = "t"\naddress = "127.0.0.1"\nmodule = "m"\n}"""),
    "exporter.collector_denied": exporter("unix", 'set_collectors = ["textfile"]\ntextfile { directory = "/etc/private" }'),
    "exporter.processes_denied": exporter("process", 'matcher { comm = ["systemd"] }'),
}


def show(unit, name):
    return run("systemctl", "show", "--value", "-p", name, unit).strip()


def find_remedy(code):
    return next((problem["remedy"] for problem in problems() if problem["code"] == code), None)


def await_remedy(code):
    check(f"{code} is reported", wait(lambda: find_remedy(code), every=0.5) is not None)
    return find_remedy(code) or ""


def is_healthy():
    return attempt("weir", "status", "--check")[0] == 0


def configure(way, text):
    write(way.configuration, BASE + text)
    run("weir", "reload")


def prepare():
    for group in "engine", "other-journal", "shop", "app":
        run("addgroup", "--system", "--quiet", group)
    standins.start()
    shutil.chown(standins.DOCKER, group="engine")
    os.chmod(standins.DOCKER, 0o660)
    run("journalctl", "--sync")
    run("sh", "-c", f"install -D -m 640 -g other-journal -t {JOURNAL} /*/log/journal/*/system.journal")
    write("/tmp/app.log", "a line\n")
    for path in "/srv/shop/a.log", "/srv/app.log", *(f"/srv/many/{number}.log" for number in range(300)):
        write(path, "a line\n")
    run("sh", "-c", "chgrp shop /srv/shop && chmod 750 /srv/shop && chgrp app /srv/app.log && chmod 640 /srv/app.log")
    write("/etc/private/a.prom", "private 1\n")
    os.chmod("/etc/private", 0o700)


def grant_privileges(way):
    for code, text in FAULTS.items():
        configure(way, text)
        remedy = await_remedy(code)
        # systemd refuses a sixth start within ten seconds, which only a script can reach.
        run("systemctl", "reset-failed", way.unit)
        started = show(way.unit, "InvocationID")
        follow_remedies(remedy)
        check(f"{way.unit}: its remedy restarts this unit", show(way.unit, "InvocationID") != started)
        if code.startswith("exporter."):
            check(f"{way.unit}: the exporter runs", wait(lambda: has_scraped(way), every=0.5) is not None)
        check(f"{way.unit}: {code} has ended", wait(is_healthy, every=1) is not None and not find_remedy(code))
    configure(way, "")


def has_scraped(way):
    """An exporter reports its faults only after a scrape."""
    return "scrape_duration_seconds" in run("journalctl", f"_SYSTEMD_INVOCATION_ID={show(way.unit, 'InvocationID')}")


def correct_a_variable(way):
    write("/etc/weir/environment", "WEIR_NOTIFY_TYPE=webhook\n")
    run("systemctl", "restart", "weir")
    remedy = await_remedy("variable.incomplete")
    write("/etc/weir/environment", "")
    follow_remedies(remedy)
    check(f"{way.unit}: its remedy applies the file", not find_remedy("variable.incomplete"))


def raise_open_files(way):
    drop_in = f"{UNITS}/{way.unit}.service.d/override.conf"
    write(drop_in, "[Service]\nLimitNOFILE=256\n")
    run("sh", "-c", f"systemctl daemon-reload && systemctl restart {way.unit}")
    configure(way, files("/srv/many/*.log"))
    *lines, edit, restart = re.findall(r"`([^`]+)`", await_remedy("file.no_descriptors"))
    # This is what `systemctl edit` does. The command itself needs a terminal.
    check(f"{way.unit}: its remedy edits this unit", edit == f"sudo systemctl edit {way.unit}")
    write(drop_in, "\n".join([*lines, ""]))
    run("systemctl", "daemon-reload")
    follow_remedies(f"`{restart}`")
    check(f"{way.unit}: all files are read", wait(lambda: count_open_logs(way) == 300, every=0.5) is not None)
    os.remove(drop_in)
    run("systemctl", "daemon-reload")
    configure(way, "")


def count_open_logs(way):
    descriptors = glob.glob(f"/proc/{show(way.unit, 'MainPID')}/fd/*")
    return len({path for path in map(os.readlink, descriptors) if re.fullmatch(r"/srv/many/\d+\.log", path)})


def leave_a_broker(way):
    run("install", "-m", "600", "-o", way.unit, "/dev/null", f"{way.storage}/spool/handovers.db-wal")
    run("install", "-m", "600", "-o", way.unit, "/dev/null", f"{way.storage}/spool/epochs")
    run("systemctl", "restart", way.unit)
    follow_remedies(await_remedy("broker.abandoned").partition("on this node")[2])
    check(f"{way.unit}: broker.abandoned has ended", wait(lambda: not find_remedy("broker.abandoned")) is not None)
    check(f"{way.unit}: its files are gone", not glob.glob(f"{way.storage}/spool/handovers.db*"))


def restore_as_root(way):
    """Alloy's storage path is relative to its working directory."""
    drop_in = f"{UNITS}/{way.unit}.service.d/override.conf"
    write(drop_in, "[Service]\nRestart=no\n")
    run("sh", "-c", f"systemctl daemon-reload && systemctl stop weir.socket {way.unit}")
    run("chown", "-R", "root", f"{way.storage}/spool")
    attempt("systemctl", "start", way.unit)
    said = check_refusal(f"{way.unit}: the status names the owner of the spool", "chown", "weir", "status")
    os.remove(drop_in)
    restart, _, log = said.partition("\n")
    follow_remedies(log + restart)
    check(f"{way.unit}: its remedy lets the unit start", is_healthy())


def crash(way):
    for _ in range(3):
        killed = show(way.unit, "MainPID")
        run("systemctl", "kill", "--signal=KILL", way.unit)
        wait(lambda: show(way.unit, "MainPID") not in (killed, "0") and show(way.unit, "ActiveState") == "active")
    command = re.search(r"`sudo (journalctl [^`]+)`", await_remedy("node.crash_loop"))[1]
    check(f"{way.unit}: its remedy shows the exits", run("sh", "-c", command).count("status=9/KILL") >= 3)


def fail_to_start(way):
    """The fix is an edit of the unit, which needs a daemon-reload."""
    drop_in = f"{UNITS}/{way.unit}.service.d/override.conf"
    write(drop_in, "[Service]\nRestart=no\nEnvironment=WEIR_TOKEN=short\n")
    run("systemctl", "daemon-reload")
    attempt("systemctl", "restart", way.unit)
    said = check_refusal(f"{way.unit}: the status names a failed start", f"{way.unit}.service has failed", "weir", "status")
    os.remove(drop_in)
    follow_remedies(said.partition("\n")[0])
    check(f"{way.unit}: its remedy starts the corrected unit", is_healthy())


def find_unit_remedy(name):
    with urllib.request.urlopen(f"{NODE}/api/v1/alerts", timeout=30) as answer:
        alerts = json.load(answer)["alerts"]
    return next((alert["annotations"]["remedy"] for alert in alerts if alert["labels"].get("service") == name), None)


def fix_other_units():
    def define(program, options):
        write(f"{UNITS}/shop.service", f"[Service]\nExecStart={program}\n")
        write("/etc/fstab", f"tmpfs /archive tmpfs {options} 0 0\n")

    names = ["shop.service", "archive.mount"]
    define("/bin/false", "typo")
    run("systemctl", "daemon-reload")
    attempt("systemctl", "start", *names)
    check("a failed service and a failed mount are found", wait(lambda: all(map(find_unit_remedy, names)), every=1) is not None)
    for name in names:
        define("/bin/false", "typo")
        run("systemctl", "daemon-reload")
        define("/bin/sleep infinity", "defaults")
        follow_remedies(find_unit_remedy(name).partition("To dismiss")[0])
        check(f"the remedy for {name} applies an edit", show(name, "ActiveState") == "active")
    run("systemctl", "stop", *names)


def take_over():
    """The stand-in for Alloy is a shell. Its first argument, "run", is the script that it runs."""
    run("adduser", "--system", "--group", "--home", "/var/lib/alloy", "--quiet", "alloy")
    run("adduser", "--quiet", "alloy", "systemd-journal")
    shutil.copy("/bin/dash", "/usr/bin/alloy")
    write("/var/lib/alloy/run", "python3 -m http.server -b 127.0.0.1 12345\n")
    write(TAKEN_OVER.configuration, BASE)
    write(f"{UNITS}/alloy.service", ALLOY)
    run("systemctl", "start", "alloy")
    run("dpkg", "-i", "/root/weir.deb")
    follow_remedies(check_refusal("beside Alloy, the status names the takeover", "takeover alloy", "weir", "status"))


def give_back():
    with open(f"/proc/{show('alloy', 'MainPID')}/status") as status:
        ambient = int(re.search(r"CapAmb:\s*(\w+)", status.read())[1], 16)
    check("the unit has kept its own capability", ambient & CAP_SYS_NICE)
    shutil.copytree(f"{UNITS}/alloy.service.d", f"{UNITS}/weir.service.d", ignore=shutil.ignore_patterns("weir.*"))
    run("sh", "-c", "systemctl daemon-reload && systemctl restart weir")
    check("neither a remedy nor a drop-in has started a second Weir", show("weir", "ExecMainPID") == "0")
    shutil.rmtree(f"{UNITS}/weir.service.d")
    run("weir", "giveback", "alloy")
    wait(lambda: socket.create_connection(("127.0.0.1", 12345)))
    said = check_refusal("after the giveback, the status names Alloy", "alloy.service", "weir", "status")
    check("and advises no second collector", "systemctl" not in said, "" if "systemctl" not in said else said)
    give_back_to_a_broken_alloy()
    run("systemctl", "stop", "alloy")


def give_back_to_a_broken_alloy():
    run("weir", "takeover", "alloy")
    os.rename("/var/lib/alloy/run", "/var/lib/alloy/aside")
    check_refusal("a giveback fails if Alloy ends at once", "does not keep running", "weir", "giveback", "alloy")
    wait(lambda: show("alloy", "ActiveState") == "failed")
    said = check_refusal("the status then names Alloy", "alloy.service has failed", "weir", "status")
    os.rename("/var/lib/alloy/aside", "/var/lib/alloy/run")
    follow_remedies(said.partition("\n")[0])
    check("its remedy starts Alloy, and no Weir", show("alloy", "SubState") == "running" and show("weir", "ExecMainPID") == "0")


def start_on_a_taken_port():
    write(PACKAGE.configuration, BASE)
    other = subprocess.Popen([sys.executable, "-m", "http.server", "-b", "127.0.0.1", "12345"], stderr=subprocess.DEVNULL)
    wait(lambda: socket.create_connection(("127.0.0.1", 12345)))
    attempt("systemctl", "enable", "--now", "weir")
    said = check_refusal("the status says that the port is taken", "in use by another program",
                         "runuser", "-u", "nobody", "weir", "status")
    other.terminate()
    other.wait()
    follow_remedies(said.partition("\n")[0])
    check("its remedy starts the service and the socket", show("weir", "ActiveState") == show("weir.socket", "ActiveState") == "active")


def provoke_faults(way):
    grant_privileges(way)
    correct_a_variable(way)
    raise_open_files(way)
    leave_a_broker(way)
    crash(way)
    fail_to_start(way)
    restore_as_root(way)


prepare()
take_over()
provoke_faults(TAKEN_OVER)
give_back()
start_on_a_taken_port()
provoke_faults(PACKAGE)
fix_other_units()
end()
