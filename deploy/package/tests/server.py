"""A server without Docker: commands find the service, and its storage moves to another disk. See ../test.sh."""
import os
import subprocess

from trial import BOOT, attempt, census, check, check_refusal, end, follow_remedies, reboot, run, wait, write

NODE = "http://127.0.0.1:12345"
CONFIGURATION = "/etc/weir/config.alloy"
FILE = """
loki.source.file "app" {
  targets    = [{__path__ = "/var/log/app.log", job = "app"}]
  forward_to = [loki.write.default.receiver]
}
"""


def delivers(name, total):
    with open("/var/log/app.log", "a") as log:
        log.writelines(f"number={number}\n" for number in range(total - 100, total))
    census(name, total, NODE, "app")


def is_stopped():
    return attempt("systemctl", "is-active", "weir")[1].strip() == "inactive"


def ask_the_service():
    for command in "status --check", "services", "doctor", "health":
        code, said = attempt("weir", *command.split())
        check(f"weir {command} succeeds without Docker", code == 0, said if code else "")

    write("/etc/weir/environment", "WEIR_OPTIONS=--store.enabled\nWEIR_TOKEN=0123456789abcdef\n")
    run("systemctl", "restart", "weir")
    check_refusal("other users need the token", "requires a token", "runuser", "-u", "nobody", "weir", "status")
    with open("/root/watched", "w") as output:
        watch = subprocess.Popen(["weir", "status", "--watch"], stdout=output)
    check("root does not", wait(lambda: os.path.getsize("/root/watched")) is not None)
    run("systemctl", "restart", "weir")
    size = os.path.getsize("/root/watched")
    check("nor after a restart", wait(lambda: os.path.getsize("/root/watched") > size) is not None)
    run("systemctl", "stop", "weir")
    check("a watch ends with the service", wait(lambda: watch.poll() is not None) is not None)
    for command in "status", "health", "logs --addr localhost:12345":
        check_refusal(f"weir {command} names the stopped service", "systemctl start", "weir", *command.split())
    check("no command has started it", is_stopped())

    packaged = open(CONFIGURATION).read()
    write(CONFIGURATION, packaged + 'loki.source.fiel "app" { }\n')
    attempt("systemctl", "start", "weir")
    check_refusal("weir status shows why it cannot start", "loki.source.fiel", "weir", "status")
    check_refusal("weir validate checks its file", "loki.source.fiel", "weir", "validate")
    write(CONFIGURATION, packaged + FILE)


def move_the_storage():
    write("/etc/weir/environment", "WEIR_OPTIONS=--store.enabled\n")
    run("systemctl", "restart", "weir")
    delivers("before the move", 100)
    run("mkdir", "/disk", "/data")
    run("mount", "--bind", "/disk", "/data")
    check_refusal("a folder with other files is refused", "not empty", "/usr/share/weir/move-storage", "/root")
    write("/etc/weir/environment", "WEIR_OPTIONS=--store.enabled --storage.path=/data\n")
    attempt("systemctl", "restart", "weir")
    said = check_refusal("a second --storage.path names the way", "move-storage", "weir", "status")
    follow_remedies(said.partition("\n")[2])
    check("the spool is on the disk", os.path.exists("/disk/spool/spool.db"))
    delivers("after the move", 200)


if BOOT == 1:
    run("dpkg", "-i", "/root/weir.deb")
    ask_the_service()
    move_the_storage()
    run("umount", "--lazy", "/data")
    run("chown", "weir", "/data")
    reboot()

check_refusal("without its disk, the service says so", "mount its disk", "weir", "status")
run("dpkg", "-i", "/root/weir-next.deb")
check("and starts no empty spool, also after an upgrade", not os.listdir("/data") and os.path.islink("/var/lib/weir"))
run("mount", "--bind", "/disk", "/data")
delivers("it starts when the disk is back", 300)
run("dpkg", "--purge", "weir")
run("dpkg", "-i", "/root/weir.deb")
check("it can be purged and installed again", attempt("weir", "health")[0] == 0)
end()
