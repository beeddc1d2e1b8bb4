"""The service as a writer of a fleet, and then as a host: runs as root on a host that may be changed. See ../test.sh."""
import json
import os
import re
import subprocess
import urllib.request

import disks
from trial import NODE_LOGS, census, check, end, lines, problems, run, wait

SERVICE = "http://127.0.0.1:12345"
OTHER = "127.0.0.1:23345"
LINES = 1000

SOURCE = """
loki.source.file "load" {
  targets    = [{__path__ = "/var/log/%s.log", job = "%s"}]
  forward_to = [loki.write.default.receiver]
}

loki.write "default" { }
"""


def configure(path, job):
    """Writes a host's configuration, and the lines that it reads."""
    with open(path, "w") as configuration:
        configuration.write(SOURCE % (job, job))
    with open(f"/var/log/{job}.log", "w") as log:
        log.writelines(f"number={number}\n" for number in range(LINES))


def start(name, *arguments, weir="weir", **variables):
    """A second node beside the service. Like one on another machine, it does not see later mounts."""
    with open(f"{NODE_LOGS}/{name}.log", "w") as log:
        return subprocess.Popen(
            ["unshare", "--mount", weir, "cluster", *arguments, f"--storage.path=/root/{name}",
             f"--server.http.listen-addr={OTHER}", f"--cluster.node-name={name}"],
            env={**os.environ, **variables}, stdout=subprocess.DEVNULL, stderr=log)


def await_writer(name, address):
    """A writer has a token long before it accepts hosts. On a busy machine, a join would give up first."""
    check(f"{name} is ready", wait(lambda: urllib.request.urlopen(f"{address}/-/ready")) is not None)


def program():
    return os.readlink(f"/proc/{run('systemctl', 'show', '--value', '-p', 'MainPID', 'weir').strip()}/exe")


run("dpkg", "-i", "/root/weir.deb")
alone = subprocess.run(["weir", "cluster", "create"], capture_output=True, text=True)
check("without weir-writer it says what to install", alone.returncode == 1 and "weir-writer" in alone.stderr)

run("dpkg", "-i", "/root/weir-writer.deb")
token = re.search(r"weir1-\S+", run("weir", "cluster", "create"))[0]
check("the service is a writer", program() == "/usr/lib/weir-writer/weir")
await_writer("the service", SERVICE)
configure("/root/host.alloy", "to-service")
host = start("host", "join", token, "/root/host.alloy")
census("a host sends to the service", LINES, SERVICE, "to-service")
run("dpkg", "-i", "/root/weir-writer.deb")
listed = wait(lambda: "enrolled" in run("weir", "cluster", "hosts"))  # once it has read its database
check("an upgrade of the writer keeps its hosts", listed is not None)
host.terminate()
host.wait()
run("weir", "cluster", "leave", "--force")
run("cp", "-r", "/usr/lib/weir-writer", "/root/elsewhere")  # the writer of another machine
run("dpkg", "--purge", "weir-writer", "weir")  # with any backlog for the cluster that it has left
run("dpkg", "-i", "/root/weir.deb")

writer = start("writer", "create", weir="/root/elsewhere/weir", **disks.WRITER_VARIABLES)
await_writer("the other writer", f"http://{OTHER}")
run("weir", "cluster", "join", run("weir", "cluster", "token", "--storage.path=/root/writer").strip())
check("the service is a host", program() == "/usr/lib/weir/weir")
check("the packaged configuration sends to the writer", wait(lambda: lines(f"http://{OTHER}", "journal")) is not None)
check("its endpoint is no problem on a host", wait(lambda: "loki.write" not in json.dumps(problems())) is not None)
configure("/etc/weir/config.alloy", "from-service")
run("systemctl", "reload", "weir")
census("the service sends to a writer", LINES, f"http://{OTHER}", "from-service")
disks.check_small_file_system(f"http://{OTHER}")
writer.terminate()
writer.wait()
run("dpkg", "--purge", "weir")
end()
