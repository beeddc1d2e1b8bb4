"""Lets a service of Promtail run Weir and Promtail again, while lines come. See ../test.sh."""
import glob
import os
import shutil
import subprocess
import threading

from trial import census, check, end, lines, run, wait, write

ROUNDS = int(os.environ.get("ROUNDS", "3"))
LOKI = "http://127.0.0.1:3100"

CONFIGURATION = """
server: {%(server)s}
positions: {filename: "%(positions)s"}
clients: [{url: "%(loki)s/loki/api/v1/push"}]
scrape_configs:
  - job_name: app
    static_configs:
      - labels: {job: "%(name)s", __path__: "/var/log/%(name)s.log"}
"""

START = "ExecStart=/usr/bin/promtail -config.file /etc/promtail/%N.yml"

# Valid units in the forms that people write.
UNITS = {
    "spaces": "  ExecStart = /usr/bin/promtail -config.file=/etc/promtail/%N.yml -log.format=json",
    "shell": "ExecStart=/bin/sh -c 'exec /usr/bin/promtail -config.file=\"/etc/promtail/$$(echo %N).yml\"'",
    "child": "ExecStart=/bin/sh -c '/usr/bin/promtail -config.file=/etc/promtail/%N.yml; echo ended'",
    "comment": START + " \\\n# -log.level=debug \\\n  -file-watch.min_poll_frequency=100ms",
    "quotes": "Environment=A=b\n" + START + ' "-client.external-labels=a=${A} c,host=%H"',
}


class Service:
    """A Promtail service and its log file. Within `with`, numbered lines are written all the time."""

    def __init__(self, name, unit=START, positions=None, server="disable: true", jobs=""):
        self.name, self.written, self._stop = name, 0, threading.Event()
        self.drop_in = f"/etc/systemd/system/{name}.service.d/weir.conf"
        self.positions = positions or f"/var/lib/promtail/{name}.yaml"
        write(f"/var/log/{name}.log", "")
        write(f"/etc/promtail/{name}.yml",
              CONFIGURATION % dict(name=name, server=server, positions=self.positions, loki=LOKI) + jobs)
        write(f"/etc/systemd/system/{name}.service", f"[Service]\nUser=promtail\nTimeoutSec=60\n{unit}\n")
        run("systemctl", "daemon-reload")
        run("systemctl", "start", name)

    def __enter__(self):
        self._thread = threading.Thread(target=self._write)
        self._thread.start()
        self.flows()
        return self

    def __exit__(self, *_):
        self._stop.set()
        self._thread.join()

    def _write(self):
        while not self._stop.wait(0.01):
            self.add(1)

    def add(self, count):
        with open(f"/var/log/{self.name}.log", "a") as log:
            log.writelines(f"number={self.written + index}\n" for index in range(count))
        self.written += count

    def flows(self):
        """Waits until all that is written by now has arrived."""
        last = f"number={max(self.written - 1, 0)}"
        if wait(lambda: last in lines(LOKI, self.name)) is None:
            check(f"{self.name} delivers", False)

    def do(self, *commands):
        for command in commands:
            run(*command.split(), self.name)

    def switch(self, *commands):
        for command in commands:
            self.do(command)
            self.flows()

    def refuses(self, command):
        """Returns the error, or "" if the command succeeded."""
        done = subprocess.run(["weir", command, self.name], capture_output=True, text=True)
        return done.stderr if done.returncode == 1 else ""

    def crash(self):
        self.do("systemctl kill --kill-who=main -s KILL")
        wait(lambda: subprocess.run(["systemctl", "is-failed", "--quiet", self.name]).returncode == 0)

    def finish(self, title):
        self.add(1)
        census(title, self.written, LOKI, self.name)
        self.do("systemctl stop")


def start_loki():
    run("systemd-run", "--unit=store", "--service-type=notify", "weir", "run", "/root/loki.alloy", "--store.enabled",
        "--storage.path=/var/tmp/loki", "--server.http.listen-addr=127.0.0.1:3100")


def take_turns(service):
    with service:
        service.switch(*ROUNDS * ["weir takeover", "weir giveback"])
    write("/etc/promtail/promtail.yml", "clients: 7\n")
    check("a configuration with a mistake changes nothing",
          service.refuses("takeover") and not os.path.exists(service.drop_in))
    service.finish(f"{ROUNDS} times to Weir and back")


def share_a_folder():
    """All of them run Weir at once, with one positions folder and their servers disabled."""
    services = [Service(name, unit) for name, unit in UNITS.items()]
    for command in "weir takeover", "weir giveback":
        for service in services:
            service.add(100)
            service.flows()
            service.do(command)
    for service in services:
        service.finish(f"a unit with {service.name}")


def use_temporary_positions(name, setting, positions):
    with Service(name, f"{START}\n{setting}", positions) as service:
        service.switch("weir takeover", "systemctl restart", "weir giveback", "weir takeover")
        service.crash()
        service.switch("weir giveback")
    check(f"{setting}: the spool is in a state directory", glob.glob(f"/var/lib/weir-{name}/*/spool/spool.db"))
    service.finish(f"{setting} with {positions}")


def give_back_a_backlog():
    service = Service("backlog", positions="/tmp/positions.yaml")
    service.add(100)
    service.flows()
    service.do("weir takeover")
    run("systemctl", "stop", "store")
    service.add(100)
    service.do("systemctl stop")
    check("a stopped service with a backlog is not given back",
          "100 undelivered lines remain" in service.refuses("giveback") and os.path.exists(service.drop_in))
    service.crash()
    run("find", "/tmp", "-mindepth", "1", "-user", "promtail", "-delete")  # as a reboot does
    start_loki()
    service.do("weir giveback")
    service.finish("a crash with a backlog, an emptied /tmp, then giveback")


def take_over_during_an_outage():
    service = Service("outage", server="http_listen_port: 9081, grpc_listen_port: 0")
    service.add(1)
    service.flows()
    run("systemctl", "stop", "store")
    before = run("systemctl", "show", "-p", "MainPID", "outage")
    check("an endpoint that is down prevents a takeover", "127.0.0.1:3100" in service.refuses("takeover"))
    check("that changes nothing",
          run("systemctl", "show", "-p", "MainPID", "outage") == before and not os.path.exists(service.drop_in))
    # The line is written after the switch, so that Promtail has none to lose.
    adding = threading.Thread(target=lambda: wait(lambda: os.path.isdir("/var/lib/promtail/weir-outage.yaml")) and service.add(1))
    adding.start()
    check("a forced takeover warns of it", "Warning: the endpoint" in run("weir", "takeover", "--force", "outage"))
    adding.join()
    start_loki()
    service.finish("a takeover during an outage")


def survive_a_failed_start():
    with Service("failing", START + "\nRestart=on-failure") as service:
        write("/var/lib/promtail/weir-failing.yaml", "a file in place of the storage folder")
        check("a Weir that does not start is rolled back", "original binary again" in service.refuses("takeover"))
        service.flows()
    service.finish("a failed takeover")


def give_back_the_journal():
    service = Service("cursor", START + "\nSupplementaryGroups=systemd-journal",
                      jobs="  - {job_name: systemd-journal, journal: {labels: {job: journal}}}\n")
    service.add(1)
    service.flows()
    service.do("weir takeover")
    wait(lambda: lines(LOKI, "journal"))
    service.do("weir giveback")
    with open(service.positions) as file:
        text = file.read()
    check("the journal's cursor has its job's name", "cursor-systemd-journal" in text and "systemd_journal" not in text)
    service.do("systemctl stop")


run("adduser", "--system", "--group", "--home", "/var/lib/promtail", "--quiet", "promtail")
shutil.copy("/root/promtail", "/usr/bin/promtail")
os.chmod("/usr/bin/promtail", 0o755)
first = Service("promtail", START + "\nRestart=on-failure", "/var/lib/promtail/positions.yaml",
                "http_listen_port: 9080, grpc_listen_port: 0")
said = run("dpkg", "-i", "/root/weir.deb")
check("a new Weir does not start beside Promtail", "weir takeover promtail" in said
      and subprocess.run(["systemctl", "is-active", "--quiet", "weir"]).returncode != 0)
write("/root/loki.alloy", 'loki.echo "nothing" { }\n')
start_loki()

take_turns(first)
share_a_folder()
use_temporary_positions("hidden", "PrivateTmp=yes", "/tmp/positions.yaml")
use_temporary_positions("runtime", "RuntimeDirectory=promtail", "/run/promtail/positions.yaml")
give_back_a_backlog()
take_over_during_an_outage()
survive_a_failed_start()
give_back_the_journal()
run("systemctl", "stop", "store")
end()
