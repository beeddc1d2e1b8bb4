"""Upgrades the package of the last release, with an unchanged and a changed configuration. See ../test.sh."""
from trial import census, check, end, lines, run, wait, write

NODE = "http://127.0.0.1:12345"
CONFIGURATION = "/etc/weir/config.alloy"
LINES = 1000

FILE = """
loki.source.file "load" {
  targets    = [{__path__ = "/var/log/upgrade.log", job = "files"}]
  forward_to = [loki.write.default.receiver]
}
"""


def print_numbers(name, first):
    """Writes numbered lines to the journal, and appends them to the file."""
    write("/root/numbers", "".join(f"{name} number={number}\n" for number in range(first, first + LINES)))
    run("systemd-run", "--wait", "cat", "/root/numbers")
    run("sh", "-c", "cat /root/numbers >> /var/log/upgrade.log")


def journal(name):
    return [line for line in lines(NODE, "journal") if line.startswith(f"{name} number=")]


for name, added in [("unchanged", ""), ("changed", FILE)]:
    write("/var/log/upgrade.log", "")
    run("dpkg", "-i", "/root/weir-former.deb")
    former = open(CONFIGURATION).read() + added
    if added:
        write(CONFIGURATION, former)
        run("sh", "-c", "echo EDITED=1 >> /etc/weir/environment")
        run("systemctl", "reload", "weir")
    print_numbers(name, 0)
    check(f"{name}: the last release delivers", wait(lambda: len(journal(name)) >= LINES) is not None)

    before = run("systemctl", "show", "-p", "MainPID", "weir")
    run("sh", "-c", "dpkg -i /root/weir.deb < /dev/null")  # fails if dpkg asks a question
    check(f"{name}: the service has restarted", run("systemctl", "show", "-p", "MainPID", "weir") != before)
    check(f"{name}: the configuration is kept", open(CONFIGURATION).read() == former)
    check(f"{name}: the service starts the enabled socket", "weir.socket" in run("systemctl", "show", "-p", "Wants", "weir"))
    print_numbers(name, LINES)
    wait(lambda: len(set(journal(name))) == 2 * LINES)
    found = journal(name)
    check(f"{name}: each line of the journal arrives once", len(found) == len(set(found)) == 2 * LINES, f"{len(found)} lines")
    if added:
        census(f"{name}: each line of the file arrives once", 2 * LINES, NODE, "files")
    run("dpkg", "--purge", "weir")

run("dpkg", "-i", "/root/weir-former.deb")
run("systemctl", "stop", "weir.service")
run("systemctl", "disable", "--now", "weir.socket")
run("dpkg", "-i", "/root/weir.deb")
check("a disabled socket stays closed", run("systemctl", "show", "--value", "-p", "ActiveState", "weir.socket").strip() == "inactive")
check("the service runs without it", wait(lambda: lines(NODE, "journal")) is not None)
run("dpkg", "--purge", "weir")
run("rm", "/var/log/upgrade.log")
end()
