"""Host checks under the unit, for fleet.py: the service is a host, and its writer notifies."""
import http.server
import json
import os
import threading
import urllib.request

from trial import PATIENCE, check, run, wait

SMALL, HIDDEN = "/srv/small", "/tmp/hidden"
PORT = 9093
WRITER_VARIABLES = {
    "WEIR_NOTIFY_ON": "host", "WEIR_NOTIFY_URL": f"http://127.0.0.1:{PORT}", "WEIR_NOTIFY_TYPE": "webhook"}

messages = []


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        alerts = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["alerts"]
        messages.extend(alert["status"] for alert in alerts if alert["labels"].get("mount") == SMALL)
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


def fill(percent):
    """The service looks once a minute, and when it starts."""
    with open(f"{SMALL}/filler", "wb") as filler:
        filler.write(bytes(percent << 16))
    run("systemctl", "restart", "weir")


def check_small_file_system(writer):
    """The writer must have a mount namespace of its own, or it would find the file system itself."""
    def read(field):
        with urllib.request.urlopen(f"{writer}/api/v1/alerts", timeout=PATIENCE) as answer:
            return json.load(answer)[field]

    threading.Thread(target=http.server.HTTPServer(("127.0.0.1", PORT), Receiver).serve_forever, daemon=True).start()
    for folder in SMALL, HIDDEN:
        os.makedirs(folder)
        run("mount", "-t", "tmpfs", "-o", f"size={100 << 16}", "small", folder)

    fill(95)
    check("a full file system is sent, although the service sees it read-only", wait(lambda: messages) is not None)
    hidden = [part["reason"] for part in read("unchecked") if part["subject"] == HIDDEN]
    check("a mount behind PrivateTmp is listed as not checked", any("PrivateTmp" in reason for reason in hidden))
    fill(85)
    check("it stays a finding at 85 %", wait(lambda: "85 % full" in json.dumps(read("alerts"))) is not None)
    fill(5)
    wait(lambda: "resolved" in messages)
    check("it is one message each way across restarts", messages == ["firing", "resolved"], ", ".join(messages))
