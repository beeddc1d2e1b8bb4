"""Finishes a takeover, purges the old package and reboots, with every line counted. See ../test.sh."""
import contextlib
import os
import shutil
import socket
import threading

from trial import (
    BOOT, attempt, census, check, check_refusal, end, follow_remedies, lines, reboot, run, wait, write)

LOKI = "http://127.0.0.1:3100"
LOG = "/var/log/app.log"
SECRET = "0123456789abcdef"

# The store demands the secret only once Weir sends, because the stand-in for Promtail has no credentials.
STORE = """http {
  auth {
    basic {
      username = "shop"
      password = "%s"
    }
    filter { paths = ["/loki/api/v1/push"] }
  }
}
""" % SECRET

PROMTAIL = """
server: {http_listen_port: 9080, grpc_listen_port: 0}
positions: {filename: "/tmp/positions.yaml"}
clients:
  - url: "http://127.0.0.1:3100/loki/api/v1/push"
    basic_auth: {username: "${LOKI_USER}", password_file: /etc/promtail/password}
    backoff_config: {max_period: 1s}
scrape_configs:
  - job_name: app
    static_configs: [{labels: {job: "app", __path__: "/var/log/app.log"}}]
  - job_name: syslog
    syslog: {listen_address: "127.0.0.1:514", labels: {job: syslog}}
"""

PROMTAIL_UNIT = """[Service]
User=promtail
SupplementaryGroups=www-data
AmbientCapabilities=CAP_NET_BIND_SERVICE
EnvironmentFile=/etc/default/promtail
ExecStart=/usr/bin/promtail -config.file /etc/promtail/config.yml -config.expand-env "-client.external-labels=site=a b"
[Install]
WantedBy=multi-user.target
"""

ALLOY = """
import.file "sources" { filename = "/etc/alloy/modules" }
sources.app "default" { to = loki.write.default.receiver }
local.file "user" { filename = sys.env("USER_FILE") }
loki.source.file "quiet" {
  targets    = [{__path__ = "/var/log/quiet.log", job = "quiet"}]
  forward_to = [loki.write.default.receiver]
}
loki.write "default" {
  endpoint {
    url = "http://127.0.0.1:3100/loki/api/v1/push"
    basic_auth {
      username      = local.file.user.content
      password_file = sys.env("CREDENTIALS_DIRECTORY") + "/password"
    }
  }
}
"""

MODULE = """declare "app" {
  argument "to" { }
  loki.source.file "app" {
    targets    = [{__path__ = "/var/log/app.log", job = "alloy"}]
    forward_to = [argument.to.value]
  }
}
"""


def count():
    return len(open(LOG).readlines())


@contextlib.contextmanager
def writing():
    def append():
        with open(LOG, "a", buffering=1) as log:
            number = count()
            while not stop.wait(0.05):
                log.write(f"number={number}\n")
                number += 1

    stop = threading.Event()
    thread = threading.Thread(target=append, daemon=True)
    thread.start()
    yield
    stop.set()
    thread.join()


def delivers(name, job="app"):
    with open(LOG, "a") as log:
        log.write(f"number={count()}\n")
    census(name, count(), LOKI, job)


def start_store():
    run("systemd-run", "--unit=store", "--service-type=notify", "weir", "run", "/root/store.alloy", "--store.enabled",
        "--storage.path=/var/lib/store", "--server.http.listen-addr=127.0.0.1:3100")


def install_promtail():
    run("adduser", "--system", "--group", "--no-create-home", "--quiet", "promtail")
    files = {
        "DEBIAN/control": "Package: promtail\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: test\n",
        "DEBIAN/conffiles": "/etc/promtail/config.yml\n/etc/promtail/password\n/etc/default/promtail\n",
        "etc/promtail/config.yml": PROMTAIL,
        "etc/promtail/password": SECRET,
        "etc/default/promtail": "LOKI_USER=shop\n",
        "etc/systemd/system/promtail.service": PROMTAIL_UNIT,
    }
    for name, text in files.items():
        write(f"/root/package/{name}", text)
    run("install", "-D", "/root/promtail", "/root/package/usr/bin/promtail")
    run("dpkg-deb", "-Znone", "--build", "/root/package")
    run("dpkg", "-i", "/root/package.deb")
    run("systemctl", "enable", "--now", "promtail")


def take_over_promtail():
    run("install", "-m", "640", "-g", "www-data", "/dev/null", LOG)
    install_promtail()
    run("dpkg", "-i", "/root/weir.deb")
    write("/root/store.alloy", "logging { }\n")
    start_store()
    delivers("Promtail delivers")
    run("weir", "takeover", "promtail")
    write("/root/store.alloy", STORE)
    run("systemctl", "restart", "store")
    check("root gets the status", attempt("weir", "status", "--check")[0] == 0)
    check("weir validate checks Promtail's file", "/etc/promtail/config.yml is valid" in run("weir", "validate"))


def finish_promtail():
    finish = "weir", "takeover", "promtail", "--finish"
    with writing():
        follow_remedies(check_refusal("an unreadable log stops the move", "usermod -aG www-data weir", *finish))
        run("dpkg", "--remove", "promtail")
        check("a missing unit file is reported",
              wait(lambda: "node.unit_missing" in attempt("weir", "status", "--check")[1], every=2) is not None)
        said = check_refusal("a port that is denied undoes the move", "low-ports.conf", *finish)
        check("nothing of it is left", sorted(os.listdir("/etc/weir")) == ["config.alloy", "environment"]
              and not os.listdir("/var/lib/weir") and attempt("systemctl", "is-enabled", "weir")[0] != 0)
    delivers("the old unit goes on")

    follow_remedies(said)
    run("systemctl", "stop", "store")
    with writing():
        run(*finish)
    start_store()
    delivers("the backlog has moved too")
    check("other users cannot read the password",
          attempt("runuser", "-u", "nobody", "--", "grep", "-qrs", SECRET, "/etc/weir", "/etc/systemd")[0] != 0)
    run("dpkg", "--purge", "promtail")
    run("deluser", "--quiet", "promtail")
    run("rm", "-rf", "/var/lib/weir-promtail", "/tmp/positions.yaml")
    delivers("after the purge")


def finish_alloy():
    """Begins with a unit as `weir takeover alloy` leaves it, on a host where weir.service has run before."""
    run("dpkg", "-i", "/root/weir.deb")
    os.chmod(LOG, 0o644)
    run("adduser", "--system", "--group", "--home", "/var/lib/alloy", "--quiet", "alloy")
    write("/etc/alloy/config.alloy", ALLOY)
    write("/etc/alloy/modules/app.alloy", MODULE)
    write("/srv/secrets/user", "shop")
    os.chmod("/srv/secrets/user", 0o600)
    write("/root/password", SECRET)
    write("/var/log/quiet.log", "sent by Alloy\n")
    write("/var/lib/alloy/data/loki.source.file.quiet/positions.yml", 'positions:\n  /var/log/quiet.log: "14"\n')
    run("chown", "-R", "alloy:", "/var/lib/alloy", "/srv/secrets")
    write("/etc/systemd/system/alloy.service", "[Service]\nUser=alloy\nWorkingDirectory=/var/lib/alloy\nPrivateTmp=yes\n"
          "Environment=USER_FILE=/srv/secrets/user\nLoadCredential=password:/root/password\nExecStart=sleep 600\n")
    write("/etc/systemd/system/alloy.service.d/weir.conf", "[Service]\nType=notify\nExecStart=\n"
          "ExecStart=/usr/lib/weir/weir alloy run --storage.path=/var/lib/alloy/data /etc/alloy/config.alloy\n")
    check_refusal("a running weir.service is not replaced", "systemctl stop", "weir", "takeover", "alloy", "--finish")
    run("systemctl", "stop", "weir.socket", "weir")
    start_store()
    run("systemctl", "start", "alloy")
    delivers("Alloy's unit delivers", "alloy")
    with writing():
        run("weir", "takeover", "alloy", "--finish")
    run("systemctl", "restart", "alloy")
    check("the old unit no longer starts", attempt("systemctl", "is-active", "alloy")[0] != 0)
    for folder in "/etc/alloy", "/var/lib/alloy", "/srv/secrets":
        shutil.rmtree(folder)
    run("dpkg", "-i", "/root/weir-next.deb")
    delivers("after Alloy's purge and an upgrade", "alloy")
    check("a quiet file is not read again", not lines(LOKI, "quiet"))


if BOOT == 1:
    take_over_promtail()
    finish_promtail()
    reboot()

start_store()
delivers("after the reboot")
check("the flags still apply", f"number={count() - 1}" in lines(LOKI, "app", ',site="a b"'))
with socket.create_connection(("127.0.0.1", 514)) as sender:
    sender.sendall(b"<13>1 - host app - - - number=0\n")
census("the listener works", 1, LOKI, "syslog")
check("weir validate checks the copy", "/etc/weir/promtail/config.yml is valid" in run("weir", "validate"))
run("weir", "status", "--check")
run("systemctl", "stop", "store")
run("dpkg", "--purge", "weir")
finish_alloy()
end()
