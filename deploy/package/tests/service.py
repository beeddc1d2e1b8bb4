"""What a Debian host sees of the package: runs as root on one that may be changed. See ../test.sh."""
import os
import re
import socket
import subprocess
import threading
import time
import urllib.request

from trial import PATIENCE, census, check, end, lines, run, wait

NODE = "http://127.0.0.1:12345"
SYSLOG_PORT = 51893
CONNECTIONS = 1000
EXPOSURE_MAX = 4.0  # of systemd-analyze security

CONFIGURATION = """
loki.source.file "load" {
  targets    = [{__path__ = "/var/log/load.log", job = "files"}]
  forward_to = [loki.write.default.receiver]
}

loki.source.syslog "load" {
  listener {
    address = "127.0.0.1:%d"
    labels  = {job = "syslog"}
  }
  forward_to = [loki.write.default.receiver]
}

prometheus.exporter.unix "host" {
  enable_collectors = ["processes", "tcpstat"]
}

prometheus.exporter.process "host" {
  matcher { cmdline = [".+"] }
}

prometheus.exporter.cadvisor "host" { }

loki.write "default" {
  endpoint {
    url = "http://127.0.0.1:12345/loki/api/v1/push"
  }
}
""" % SYSLOG_PORT

def files():
    """All files that are no other program's business."""
    noise = re.compile(r"^/(proc|sys|dev|run|tmp|root|var/(log|cache|tmp|lib/(dpkg|apt|systemd)))(/|$)|__pycache__")
    found = set()
    for folder, folders, names in os.walk("/"):
        folders[:] = [name for name in folders if not noise.search(os.path.join(folder, name))]
        found.update(os.path.join(folder, name) for name in folders + names)
    return found


class Load:
    """Numbered lines into a file, and by many connections, until it is told to stop."""

    def __init__(self):
        self.written, self.sent, self.refused = 0, 0, 0
        self._stop = threading.Event()
        self._lock = threading.Lock()
        self._threads = [threading.Thread(target=self._write)]
        self._threads += [threading.Thread(target=self._connect) for _ in range(20)]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        wait(lambda: self.sent + self.refused >= CONNECTIONS)
        self._stop.set()
        for thread in self._threads:
            thread.join()

    def _write(self):
        with open("/var/log/load.log", "a", buffering=1) as log:
            while not self._stop.is_set():
                log.write(f"number={self.written}\n")
                self.written += 1
                time.sleep(0.001)

    def _connect(self):
        while not self._stop.is_set():
            try:
                with socket.create_connection(("127.0.0.1", SYSLOG_PORT), timeout=PATIENCE) as connection:
                    with self._lock:
                        number, self.sent = self.sent, self.sent + 1
                    text = f"<13>1 2026-01-01T00:00:00Z host load - - - number={number}"
                    connection.sendall(f"{len(text)} {text}".encode())
                    connection.shutdown(socket.SHUT_WR)
                    connection.recv(1)  # until Weir has read it and closes
            except OSError as error:
                print("connection:", error)
                with self._lock:
                    self.refused += 1
            time.sleep(0.1)


before = files()
check("no .NET is here", subprocess.run(["which", "dotnet"], capture_output=True).returncode != 0)
began = time.monotonic()
run("dpkg", "-i", "/root/weir.deb")
installed = time.monotonic()
first = wait(lambda: lines(NODE, "journal"))
check("it is installed and delivers its first line", first is not None,
      f"installed in {installed - began:.1f} s, first line after {first or PATIENCE:.1f} s")
check("the unit is sound", run("systemd-analyze", "verify", "--man=no", "weir.service", "weir.socket") == "")
exposure = re.search(r"level for weir.service: ([\d.]+)", run("systemd-analyze", "security", "--no-pager", "weir.service"))
check("the unit may do little", float(exposure[1]) < EXPOSURE_MAX, f"exposure {exposure[1]}")

with open("/etc/weir/config.alloy", "w") as configuration:
    configuration.write(CONFIGURATION)
os.makedirs("/etc/systemd/system/weir.socket.d", exist_ok=True)
with open("/etc/systemd/system/weir.socket.d/syslog.conf", "w") as sockets:
    sockets.write(f"[Socket]\nListenStream=127.0.0.1:{SYSLOG_PORT}\n")
open("/var/log/load.log", "w").close()
run("systemctl", "daemon-reload")
run("systemctl", "stop", "weir.service", "weir.socket")
run("systemctl", "start", "weir.socket", "weir.service")
with Load() as load:
    time.sleep(1)
    began = time.monotonic()
    run("dpkg", "-i", "/root/weir-next.deb")
    took = time.monotonic() - began
check("an upgrade refuses nobody", load.refused == 0, f"{load.sent} connections, {load.refused} refused, {took:.1f} s")
census("an upgrade under load: the file", load.written, NODE, "files")
census("an upgrade under load: syslog", load.sent, NODE, "syslog")
for exporter, metric in [("unix", "node_timex_sync_status"), ("process", 'groupname="systemd"'), ("cadvisor", "container_last_seen")]:
    url = f"{NODE}/api/v0/component/prometheus.exporter.{exporter}.host/metrics"
    check(f"the {exporter} exporter works in the sandbox",
          wait(lambda: metric in urllib.request.urlopen(url, timeout=PATIENCE).read().decode()) is not None)

run("rm", "-r", "/etc/systemd/system/weir.socket.d", "/var/log/load.log")
run("dpkg", "--purge", "weir")
left = sorted(files() - before)
check("a purge leaves nothing", not left, " ".join(left[:20]))
check("the user is gone", "weir" not in open("/etc/passwd").read())
end()
