"""Follows the guide for notifications after a takeover, and then runs a second Weir on purpose. See ../test.sh."""
import http.server
import os
import shutil
import threading

from trial import attempt, check, check_refusal, end, run, wait, write

ENVIRONMENT = "/etc/weir/environment"
DROP_INS = "/etc/systemd/system/promtail.service.d"

PROMTAIL = """
server: {http_listen_port: 9080, grpc_listen_port: 0}
positions: {filename: "/tmp/positions.yaml"}
clients: [{url: "http://127.0.0.1:3100/loki/api/v1/push"}]
scrape_configs: [{job_name: app, static_configs: [{labels: {job: "app", __path__: "/var/log/app.log"}}]}]
"""


class Receiver(http.server.BaseHTTPRequestHandler):
    """Stands in for Loki and for a webhook."""
    paths = []
    push_status = 204

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.paths.append(self.path)
        is_invalid = all(byte & 128 for byte in body)  # the doctor's test, which a real Loki rejects
        self.send_response(200 if not self.path.endswith("/push") else 400 if is_invalid else self.push_status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


def is_active(unit):
    return attempt("systemctl", "is-active", unit)[0] == 0


def set_receiver(path):
    write(ENVIRONMENT, f"WEIR_OPTIONS=--store.enabled\nWEIR_NOTIFY_URL=http://127.0.0.1:3100{path}\nWEIR_NOTIFY_TYPE=webhook\n")


def notifies(name, path):
    run("systemctl", "restart", "weir")
    run("weir", "alerts", "test")
    check(name, path in Receiver.paths)


def check_warning(name, part, *command):
    said = run(*command)
    is_good = part in said and "plum" not in said
    check(name, is_good, "" if is_good else said)


def take_over():
    run("adduser", "--system", "--group", "--no-create-home", "--quiet", "promtail")
    shutil.copy("/root/promtail", "/usr/bin/promtail")
    run("chmod", "755", "/usr/bin/promtail")
    write("/var/log/app.log", "first\n")
    write("/etc/promtail/config.yml", PROMTAIL)
    write("/etc/systemd/system/promtail.service",
          "[Service]\nUser=promtail\nExecStart=/usr/bin/promtail -config.file /etc/promtail/config.yml\n")
    run("systemctl", "start", "promtail")
    wait(lambda: Receiver.paths)
    run("dpkg", "-i", "/root/weir.deb")
    run("weir", "takeover", "promtail")


def follow_the_guide():
    set_receiver("/plum1")
    check_warning("validate names a file that is not read yet", "systemctl restart weir", "weir", "validate")
    notifies("the guide's steps notify", "/plum1")
    check("they start no second Weir", not is_active("weir") and is_active("promtail"))
    check("no setting is left unused", "warning" not in run("weir", "reload"))
    set_receiver("/plum2")
    check_warning("reload names a changed variable", "WEIR_NOTIFY_URL has changed", "weir", "reload")
    check_warning("without root, validate names the file", f"{ENVIRONMENT} has changed",
                  "runuser", "-u", "nobody", "--", "weir", "validate")
    notifies("the steps can be repeated", "/plum2")


def join_too_early():
    run("weir", "cluster", "prepare", "/root/tokens", "--address", "127.0.0.1:12346")
    with open("/root/tokens/hosts/token") as token:
        check_refusal("a join does not enrol the idle weir.service", "--finish", "weir", "cluster", "join", token.read().strip())
    check("it leaves no membership", not os.path.exists("/var/lib/weir/cluster/membership"))


def take_over_again():
    """Returns what the takeover prints."""
    run("weir", "giveback", "promtail")
    check("a giveback leaves no variables", not os.listdir(DROP_INS))
    return run("weir", "takeover", "promtail")


def read_variables():
    process = run("systemctl", "show", "--value", "-p", "MainPID", "promtail").strip()
    with open(f"/proc/{process}/environ") as variables:
        return variables.read()


def keep_notifications():
    set_receiver("/plum4")
    with open(ENVIRONMENT, "a") as file:
        file.write("PASSWORD=plum\n")
    said = take_over_again()
    run("weir", "alerts", "test")
    check("a second takeover notifies", "/plum4" in Receiver.paths)
    check("it names another variable, and does not apply it",
          "PASSWORD" in said and "plum" not in said and "PASSWORD" not in read_variables())
    set_receiver("/plum5")
    check_refusal("a test fails while the webhook is replaced but not applied", "WEIR_NOTIFY_URL", "weir", "alerts", "test")
    check_refusal("so does the doctor", "WEIR_NOTIFY_URL", "weir", "doctor")
    run("systemctl", "restart", "promtail")
    run("weir", "alerts", "test")
    check("a restart of the old unit applies it", "/plum5" in Receiver.paths)
    check("other users cannot read the URL",
          "plum" not in attempt("runuser", "-u", "nobody", "--", "sh", "-c", f"cat {DROP_INS}/*; systemctl show promtail")[1])
    write(ENVIRONMENT, "WEIR_OPTIONS=--store.enabled\nPASSWORD=plum\n")
    run("systemctl", "restart", "weir")
    check("it deletes the copy", not os.path.exists(f"{DROP_INS}/weir.env"))
    check("a restart applies the whole file, also a removal", "PASSWORD" in read_variables() and "WEIR_NOTIFY" not in read_variables())
    set_receiver("/plum2")


def keep_a_second_weir():
    """It is not enabled, and has only a drop-in."""
    write("/etc/systemd/system/weir.service.d/limits.conf", "[Service]\nNice=1\n")
    run("systemctl", "enable", "--now", "weir")
    run("systemctl", "disable", "weir")
    run("systemctl", "stop", "weir.socket")
    said = take_over_again()
    check("a takeover leaves the file of a running weir.service alone",
          "WEIR_NOTIFY_URL" in said and "WEIR_NOTIFY" not in read_variables())
    run("systemctl", "restart", "weir")
    check("and that service stays after a restart", is_active("weir") and "WEIR_NOTIFY" not in read_variables())
    os.remove("/etc/systemd/system/weir.service.d/limits.conf")
    run("systemctl", "daemon-reload")


def run_both():
    run("systemctl", "enable", "--now", "weir")
    check_warning("a command names the other Weir", "promtail.service (--addr 127.0.0.1:9080)", "weir", "status", "--check")
    Receiver.push_status = 401
    with open("/var/log/app.log", "a") as log:
        log.write("second\n")
    wait(lambda: attempt("weir", "status", "--check", "--addr", "127.0.0.1:9080")[0] == 1, every=2)
    check_refusal("its problem fails the check", "endpoint.unauthorized", "weir", "status", "--check")
    check("--addr checks one node", attempt("weir", "status", "--check", "--addr", "127.0.0.1:12345")[0] == 0)
    Receiver.push_status = 204
    run("systemctl", "disable", "weir")
    run("systemctl", "stop", "weir.socket")
    run("dpkg", "-i", "/root/weir-next.deb")
    check("an upgrade keeps both running", is_active("weir") and is_active("promtail"))
    run("systemctl", "restart", "weir")
    check("a restart ends a second Weir that is not in use", not is_active("weir") and is_active("promtail"))


def finish():
    run("weir", "takeover", "promtail", "--finish")
    set_receiver("/plum3")
    notifies("after --finish, the file still applies", "/plum3")
    write("/etc/systemd/system/weir.service.d/override.conf", "[Service]\nEnvironment=WEIR_NOTIFY_URL=http://plum/\n")
    run("systemctl", "daemon-reload")
    check_warning("validate names a drop-in that loses", "WEIR_NOTIFY_URL in the Environment=", "weir", "validate")


threading.Thread(target=http.server.ThreadingHTTPServer(("127.0.0.1", 3100), Receiver).serve_forever, daemon=True).start()
take_over()
follow_the_guide()
join_too_early()
keep_notifications()
keep_a_second_weir()
run_both()
finish()
end()
