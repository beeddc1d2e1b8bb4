"""Runs one program against an endpoint that accepts everything, and reads its CPU time."""
import contextlib
import http.server
import os
import random
import socket
import subprocess
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

# A node is at rest when it has used less than this share of a core for longer than its batches wait.
RESTING_CORES = 0.01
RESTING_SECONDS = 1.3


@dataclass(frozen=True)
class Program:
    path: str
    is_promtail: bool = False


@dataclass(frozen=True)
class Case:
    """`run` gets a rig and a size. It returns CPU seconds, or those of several rows by their names."""
    name: str
    unit: str
    size: int
    run: Callable[["Rig", int], float | dict[str, float]]
    has_peer: bool = False


class Endpoint(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        self.server.received += len(self.rfile.read(int(self.headers["Content-Length"])))
        self.respond(200 if self.path.startswith("/v1/") else 204, b"", "application/x-protobuf")

    def do_GET(self) -> None:
        self.respond(200, self.server.page, self.server.page_type)

    def respond(self, status: int, body: bytes, media_type: str) -> None:
        self.send_response(status)
        self.send_header("Content-Type", media_type)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


def pick_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


class Rig(contextlib.ExitStack):
    """In the texts that it writes, ENDPOINT stands for the endpoint's address, and PORT for a listener's port."""

    def __init__(self, program: Program, seed: int):
        super().__init__()
        self.program = program
        self.random = random.Random(seed)
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.port = pick_port()
        self.admin = f"127.0.0.1:{pick_port()}"
        self.process: subprocess.Popen[bytes] | None = None
        self.endpoint = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Endpoint)
        self.endpoint.socket.listen(1024)
        self.endpoint.handle_error = lambda *_: None  # a program is killed with its connections open
        self.endpoint.received = 0
        self.serve(b"", "text/plain; version=0.0.4")
        threading.Thread(target=self.endpoint.serve_forever, args=[0.05], daemon=True).start()
        self.callback(self.endpoint.server_close)
        self.callback(self.endpoint.shutdown)

    def serve(self, page: bytes, media_type: str) -> None:
        self.endpoint.page = page
        self.endpoint.page_type = media_type

    def write(self, name: str, text: str) -> None:
        text = text.replace("ENDPOINT", f"127.0.0.1:{self.endpoint.server_port}").replace("PORT", str(self.port))
        (self.folder / f"{name}.part").write_text(text.replace("FOLDER", str(self.folder)))
        os.replace(self.folder / f"{name}.part", self.folder / name)

    def call(self, *arguments: str, stdin: str = os.devnull, exit_codes: tuple[int, ...] = (0,)) -> float:
        """Runs the program to its end, and returns its CPU seconds."""
        with open(self.folder / stdin) as lines, open(self.folder / "call.log", "w") as log:
            child = subprocess.Popen(
                [self.program.path, *arguments], cwd=self.folder, stdin=lines, stdout=subprocess.DEVNULL, stderr=log)
            _, status, used = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
        if child.returncode not in exit_codes:
            raise RuntimeError(f"{arguments[0]} failed: {(self.folder / 'call.log').read_text()[-300:]}")
        return used.ru_utime + used.ru_stime

    def start(self, configuration: str, *flags: str) -> None:
        self.write("config.alloy", configuration)
        self.launch("run", "config.alloy", "--storage.path=storage", f"--server.http.listen-addr={self.admin}",
                    "--stability.level=experimental", *flags)
        self.wait_for(lambda: self.ask("/-/ready"))
        self.settle(0.3)

    def launch(self, *arguments: str) -> None:
        log = self.enter_context(open(self.folder / "node.log", "w"))
        self.process = subprocess.Popen([self.program.path, *arguments], cwd=self.folder, stdout=log, stderr=log)
        self.callback(self.process.wait)
        self.callback(self.process.kill)

    def wait_for(self, attempt: Callable[[], object]) -> None:
        for _ in range(1200):
            if self.process.poll() is not None:
                break
            with contextlib.suppress(OSError):
                attempt()
                return
            time.sleep(0.05)
        raise RuntimeError(f"it did not start: {(self.folder / 'node.log').read_text()[-300:]}")

    def ask(self, path: str, body: bytes | None = None, headers: dict[str, str] | None = None, port: int = 0) -> bytes:
        address = f"127.0.0.1:{port}" if port else self.admin
        request = urllib.request.Request(f"http://{address}{path}", body, headers or {})
        with urllib.request.urlopen(request, timeout=120) as answer:
            return answer.read()

    def push(self, path: str, bodies: list[bytes], headers: dict[str, str]) -> float:
        """Returns the CPU seconds for the requests and their delivery. The first request only warms the program up."""
        self.ask(path, bodies[0], headers, self.port)
        self.settle()
        seconds = self.measure(lambda: [self.ask(path, body, headers, self.port) for body in bodies[1:]])
        self.require_delivery()
        return seconds / (len(bodies) - 1)

    def measure(self, action: Callable[[], object], resting: float = RESTING_SECONDS) -> float:
        before = self.read_cpu()
        action()
        self.settle(resting)
        return self.read_cpu() - before

    def wait_for_delivery(self) -> None:
        deadline = time.monotonic() + 60
        while self.endpoint.received == 0 and time.monotonic() < deadline:
            time.sleep(0.05)
        self.require_delivery()

    def require_delivery(self) -> None:
        if self.endpoint.received == 0:
            raise RuntimeError(f"nothing was delivered: {(self.folder / 'node.log').read_text()[-300:]}")

    def read_cpu(self) -> float:
        # The id of another process's CPU clock, as clock_getcpuclockid computes it. /proc counts only in steps of 10 ms.
        return time.clock_gettime(~self.process.pid << 3 | 2)

    def settle(self, resting: float = RESTING_SECONDS) -> None:
        before = -1.0
        for _ in range(200):
            now = self.read_cpu()
            if resting == 0 or now - before < RESTING_CORES * resting:
                return
            before = now
            time.sleep(resting)
        raise RuntimeError("it did not come to rest")
