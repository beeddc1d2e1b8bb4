"""What an administrator changes first: the address, the token, a syslog port, and a typo. See ../test.sh."""
import socket
import subprocess
import urllib.error
import urllib.request

from trial import attempt, check, end, lines, run, wait, write

NODE = "http://127.0.0.1:12345"
TOKEN = "0123456789abcdef"
FAILED_STARTS = 8  # systemd's default limit is 5

SYSLOG = """
loki.source.syslog "udp" {
  listener {
    address  = "0.0.0.0:514"
    protocol = "udp"
    labels   = {job = "syslog"}
  }
  forward_to = [loki.write.default.receiver]
}
"""

# What a service prints, and the level that it gets. <4> is a priority that the service has chosen.
LEVELS = {
    "ERROR db is down": "error",
    'level=warn msg="ERROR in a message"': "warning",
    '{"level":"debug"}': "debug",
    "12:00:00 [crit] out of files": "crit",
    "fatal: no such branch": "crit",
    "finished without an error": "info",
    "ERRORS=0": "info",
    "NOTICE: ready": "notice",
    "fail: Shop.Login[1]": "error",
    "opened /var/log/ERROR/a.log": "info",
    "<4>ERROR with a priority": "warning",
}


def show(unit, name):
    return run("systemctl", "show", "--value", "-p", name, unit).strip()


def restart(options="", token=""):
    write("/etc/weir/environment", f"WEIR_OPTIONS=--store.enabled {options}\nWEIR_TOKEN={token}\n")
    run("systemctl", "restart", "weir")


def send(text):
    socket.socket(type=socket.SOCK_DGRAM).sendto(f"<13>1 - host app - - - {text}".encode(), ("127.0.0.1", 514))


def delivers(name, node=NODE, token=None):
    """A datagram to port 514 arrives in the store."""
    send(name)
    check(name, wait(lambda: name in lines(node, "syslog", token=token)) is not None)


def status_of(url):
    try:
        return urllib.request.urlopen(url, data=b"{}", timeout=10).status
    except urllib.error.HTTPError as refused:
        return refused.code


run("dpkg", "-i", "/root/weir.deb")
packaged = open("/etc/weir/config.alloy").read()
write("/root/lines", "".join(f"{line}\n" for line in LEVELS))
run("systemd-run", "--wait", "cat", "/root/lines")
for line, level in LEVELS.items():
    check(f"{line} has the level {level}",
          wait(lambda: line.removeprefix("<4>") in lines(NODE, "journal", f',level="{level}"')) is not None)

for tag, priority, line, level in [
        ("dump", "notice", "ERROR no archive", "error"), ("dump-20260131", "notice", "dumped", "notice"),
        ("dump", "warning", "ERROR as a warning", "warning")]:
    run("logger", "-t", tag, "-p", f"user.{priority}", line)
    check(f"through logger, {line} has its tag and the level {level}",
          wait(lambda: line in lines(NODE, "journal", f',syslog_identifier="dump",level="{level}"')) is not None)

write("/etc/weir/environment", "WEIR_OPTIONS=--store.enabled\nexport PASSWORD=plum7kettle\nWEIR_NOTIFI_ON=host\n")
code, said = attempt("weir", "validate")
check("validate rejects a line with export, and hides it", code == 1 and "environment:2:" in said and "plum" not in said)
check("it names a misspelt variable", "WEIR_NOTIFI_ON" in said)
write("/etc/weir/environment", "WEIR_OPTIONS=--store.enabled\n")
check("the packaged settings are all used", "[variable." not in attempt("weir", "status")[1])

write("/etc/systemd/system/weir.socket.d/syslog.conf", "[Socket]\nListenDatagram=514\n")
write("/etc/weir/config.alloy", packaged + SYSLOG + "typo {")
run("systemctl", "daemon-reload")
run("systemctl", "stop", "weir.service", "weir.socket")
subprocess.run(["systemctl", "start", "weir"], capture_output=True)
send("during the failed starts")
check("it keeps trying to start", wait(lambda: int(show("weir", "NRestarts")) >= FAILED_STARTS, every=0.5) is not None)
write("/etc/weir/config.alloy", packaged + SYSLOG)
check("it comes back by itself, with the datagram that waited",
      wait(lambda: "during the failed starts" in lines(NODE, "syslog")) is not None)

write("/etc/weir/environment", "WEIR_TOKEN=short\n")
subprocess.run(["systemctl", "restart", "weir"], capture_output=True)
restart(token=TOKEN)
delivers("with a token, it pushes to its own store", token=TOKEN)
check("other loopback clients need the token", status_of(f"{NODE}/loki/api/v1/push") == 401)
check("its own errors have the level error",
      wait(lambda: lines(NODE, "journal", ',unit="weir.service",level="error"', TOKEN)) is not None)

# 127.0.0.2 is an address that weir.socket does not hold.
restart("--server.http.listen-addr=0.0.0.0:12345", TOKEN)
delivers("it listens on all addresses", "http://127.0.0.2:12345", TOKEN)
run("systemctl", "restart", "weir")
delivers("and after a restart", "http://127.0.0.2:12345", TOKEN)
killed = show("weir", "MainPID")
run("systemctl", "kill", "--signal=KILL", "weir")
wait(lambda: show("weir", "MainPID") not in (killed, "0") and show("weir", "ActiveState") == "active")
delivers("and after a crash", "http://127.0.0.2:12345", TOKEN)

restart("--server.http.listen-addr=127.0.0.1:9999")
delivers("it listens on another port", "http://127.0.0.1:9999")
check("weir status still finds it", '"members"' in run("timeout", "30", "weir", "status", "--json"))

run("rm", "-r", "/etc/systemd/system/weir.socket.d")
run("dpkg", "--purge", "weir")
end()
