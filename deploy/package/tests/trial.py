"""What the trials of a host share."""
import collections
import glob
import json
import os
import re
import subprocess
import sys
import time
import urllib.parse
import urllib.request

PATIENCE = 180  # seconds; on a busy machine, the start of a writer takes a minute
PAGE = 5000  # lines of an answer
NODE_LOGS = "/root"  # the folder with the logs of nodes that are not services, as NAME.log
BOOT = int(os.environ.get("BOOT", "1"))  # 2 after the first reboot()

failures = []


def show_log():
    for path in glob.glob(f"{NODE_LOGS}/*.log"):
        subprocess.run(["tail", "--verbose", "--lines=20", path])
    print(subprocess.run(
        ["journalctl", "--no-pager", "-n", "60", "-o", "cat"], capture_output=True, text=True).stdout)


def check(name, is_good, detail=""):
    print(f"{'ok  ' if is_good else 'FAIL'}  {name}{': ' if detail else ''}{detail}", flush=True)
    if not is_good:
        if not failures:
            show_log()
        failures.append(name)


def run(*command):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode:
        print(done.stdout)
        check(" ".join(command), False, f"exit code {done.returncode}")
    return done.stdout


def attempt(*command):
    """Returns the exit code and the output of a command that may fail."""
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return done.returncode, done.stdout


def check_refusal(name, part, *command):
    """Expects a command to fail, and to print this text. Returns its output."""
    code, said = attempt(*command)
    is_refused = code != 0 and part in said
    check(name, is_refused, "" if is_refused else said)
    return said


def follow_remedies(said):
    """Runs the `sudo …` commands in a message."""
    for command in dict.fromkeys(re.findall(r"`(sudo [^`]+)`", said)):
        run("sh", "-c", command.replace("sudo ", ""))


def write(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w") as file:
        file.write(text)


def problems():
    """The problems and notes that `weir status` prints for the service."""
    with urllib.request.urlopen("http://127.0.0.1:12345/api/v1/overview", timeout=PATIENCE) as answer:
        status = json.load(answer)
    return status["problems"] + (status.get("notes") or [])


def lines(node, job, selector="", token=None):
    """Every line that the store has of a job, a page after the other."""
    start, found = 0, []
    while True:
        query = urllib.parse.urlencode({
            "query": '{job="%s"%s}' % (job, selector), "limit": PAGE, "direction": "forward", "start": start,
            "end": time.time_ns() + 10**9})
        request = urllib.request.Request(
            f"{node}/loki/api/v1/query_range?{query}", headers={"Authorization": f"Bearer {token}"} if token else {})
        with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
            streams = json.load(answer)["data"]["result"]
        page = sorted((int(at), line) for stream in streams for at, line, *_ in stream["values"])
        found += [line for _, line in page]
        if len(page) < PAGE:
            return found
        start = page[-1][0] + 1


def wait(condition, every=0.1):
    """Returns how long it took, or None."""
    began = time.monotonic()
    while time.monotonic() - began < PATIENCE:
        try:
            if condition():
                return time.monotonic() - began
        except (OSError, ValueError):
            pass  # it starts
        time.sleep(every)
    return None


def census(name, expected, node, job):
    """Expects each number from 0 on once."""
    numbers = lambda: collections.Counter(int(re.search(r"number=(\d+)", line)[1]) for line in lines(node, job))
    wait(lambda: len(numbers()) >= expected)
    found = numbers()
    lost, doubled = expected - len(found), sum(found.values()) - len(found)
    check(name, lost == doubled == 0, f"{expected} lines, {lost} lost, {doubled} doubled")


def reboot():
    """Ends the script. Unless a check has failed, test.sh reboots the container and runs the script again."""
    sys.exit(1 if failures else 75)


def end():
    sys.exit(1 if failures else 0)
