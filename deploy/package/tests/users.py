"""Who may use the service on loopback without a token, in the packaged unit and after a takeover. See ../test.sh."""
import os
import re
import shutil

from trial import attempt, check, check_refusal, end, lines, run, wait, write

NODE = "http://127.0.0.1:12345"
LINE = "COMMAND=/usr/bin/passwd payroll"
GET = """
import sys, urllib.request, urllib.error
try:
    print(urllib.request.urlopen(urllib.request.Request(sys.argv[1], headers=dict(zip(sys.argv[2::2], sys.argv[3::2])))).status)
except urllib.error.HTTPError as refusal:
    print(refusal.code)
"""

# A sandbox without netlink and /proc/net, the usual places to learn a socket's owner.
HARDENED = "RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6\nProtectProc=invisible\nProcSubset=pid\n"


def as_user(user, *command):
    return ("runuser", "-u", user, "--", *command)


def status(user, url, *headers):
    return run(*as_user(user, "python3", "-c", GET, url, *headers)).strip()


def check_users(place, node, own_user):
    api = f"{node}/api/v1/components"
    for user in "root", own_user, "reader", "ana", "member":
        check(f"{place}: {user} needs no token", status(user, api) == "200")
    check(f"{place}: another user does", status("shop", api) == "401")
    check(f"{place}: so does a proxy of root", status("root", api, "X-Forwarded-For", "192.0.2.1") == "401")
    for path in "/", "/-/ready", "/metrics", "/api/v1/overview":
        check(f"{place}: everybody may get {path}", status("shop", node + path) == "200")
    said = check_refusal(f"{place}: the refusal names sudo", "with sudo", *as_user("shop", "weir", "lanes"))
    token = run("sh", "-c", re.search(r"`sudo ([^`]+)`", said)[1]).strip()
    check(f"{place}: its command prints a valid token", status("shop", api, "Authorization", f"Bearer {token}") == "200")
    return token


def use_the_package():
    run("logger", "-p", "authpriv.notice", "-t", "sudo", LINE)
    check("the line is collected", wait(lambda: any(LINE in line for line in lines(NODE, "journal"))) is not None)
    token = check_users("the package", NODE, "weir")
    check("an administrator reads the line", LINE in run(*as_user("reader", "weir", "logs", "payroll")))
    check("another user does not", LINE not in attempt(*as_user("shop", "weir", "logs", "payroll"))[1])
    for command in "status --check", "health", "reload":
        code, said = attempt(*as_user("shop", "weir", *command.split()))
        check(f"but can run weir {command}", code == 0, said if code else "")

    run("systemctl", "restart", "weir")
    check("the token outlasts a restart", any(LINE in line for line in lines(NODE, "journal", token=token))
          and status("shop", f"{NODE}/api/v1/components", "Authorization", f"Bearer {token}") == "200")
    run("usermod", "-aG", "adm", "shop")
    check("a new member of a group needs no restart", status("shop", f"{NODE}/api/v1/components") == "200")
    run("gpasswd", "-d", "shop", "adm")
    check("nor does a former one", status("shop", f"{NODE}/api/v1/components") == "401")


def take_over_a_hardened_unit():
    run("systemctl", "disable", "--now", "weir.socket", "weir.service")
    run("adduser", "--system", "--group", "--home", "/var/lib/promtail", "--quiet", "promtail")
    shutil.copy("/root/promtail", "/usr/bin/promtail")
    os.chmod("/usr/bin/promtail", 0o755)
    write("/root/loki.alloy", 'loki.echo "nothing" { }\n')
    run("systemd-run", "--unit=store", "--service-type=notify", "weir", "run", "/root/loki.alloy", "--store.enabled",
        "--storage.path=/var/tmp/loki", "--server.http.listen-addr=127.0.0.1:3100")
    write("/var/log/app.log", "a line\n")
    write("/etc/promtail/config.yml", """
server: {http_listen_address: 127.0.0.1, http_listen_port: 9080, grpc_listen_port: 0}
positions: {filename: "/var/lib/promtail/positions.yaml"}
clients: [{url: "http://127.0.0.1:3100/loki/api/v1/push"}]
scrape_configs: [{job_name: app, static_configs: [{labels: {job: "app", __path__: "/var/log/app.log"}}]}]
""")
    write("/etc/systemd/system/promtail.service",
          f"[Service]\nUser=promtail\nExecStart=/usr/bin/promtail -config.file /etc/promtail/config.yml\n{HARDENED}")
    run("systemctl", "daemon-reload")
    run("systemctl", "start", "promtail")
    run("weir", "takeover", "promtail")
    check_users("a takeover", "http://127.0.0.1:9080", "promtail")


run("dpkg", "-i", "/root/weir.deb")
for name, groups in ("shop", ""), ("reader", "systemd-journal"), ("ana", "sudo"), ("member", "weir"):
    run("useradd", "--system", "--groups", groups, name)
use_the_package()
take_over_a_hardened_unit()
end()
