"""Processes, ports and waits for the tests and benchmarks that run real programs, and their time limits.

A time limit only ends a test that hangs. It is long enough for a busy host and for sanitizers, and a test that passes
never waits for it. The bounds that the product promises are in tests/cluster/bounds.py.
"""
import contextlib
import fcntl
import functools
import os
import pathlib
import random
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.request
from collections.abc import Callable, Iterable
from typing import Any, TypeVar

WAIT_SECONDS = 120  # for a condition, a reply, or the end of a process or thread
WORK_SECONDS = 1800  # for a program that simulates, compiles or moves gigabytes

ROOT = pathlib.Path(__file__).resolve().parents[2]
CRASHES = (signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV)
RESERVED: set[int] = set()  # The locks of one process do not exclude each other.
Value = TypeVar("Value")


def take_paths(count: int) -> list[str]:
    """Removes the first arguments from the command line and makes them absolute. unittest gets the others."""
    if len(sys.argv) <= count:
        print(sys.modules["__main__"].__doc__)
        sys.exit(2)
    return [os.path.abspath(sys.argv.pop(1)) for _ in range(count)]


def wait_for(condition: Callable[[], Value], what: str, seconds: float = WAIT_SECONDS,
             retry: tuple[type[Exception], ...] = (), logs: Callable[[], str] = str) -> Value:
    """Returns the first true value of condition(). The exceptions in `retry` count as false."""
    began, last = time.monotonic(), ""
    while True:
        try:
            if value := condition():
                return value
        except retry as error:
            last = f"; the last error was {error!r}"
        waited = time.monotonic() - began
        if waited > seconds:
            raise AssertionError(f"not within {seconds} s: {what}{last}\n{logs()}")
        time.sleep(min(0.005 + waited / 10, 0.02))


def join_all(threads: Iterable[threading.Thread]) -> None:
    for thread in threads:
        thread.join(WAIT_SECONDS)
        assert not thread.is_alive(), "a client was not answered"


@functools.cache
def port_locks() -> int:
    return os.open(f"/tmp/octo-test-ports.{os.getuid()}", os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)


def free_ports(count: int) -> range:
    """Reserves free ports in a row. They are below the ports that the system gives to outgoing connections. A lock on
    one byte for each port keeps other tests away, also while a node is down."""
    locks = port_locks()
    while True:
        first = random.randrange(10000, 32768 - count)
        ports = range(first, first + count)
        if RESERVED.isdisjoint(ports):
            with contextlib.suppress(OSError):
                fcntl.lockf(locks, fcntl.LOCK_EX | fcntl.LOCK_NB, count, first)
                for port in ports:
                    with socket.socket() as probe:
                        probe.bind(("127.0.0.1", port))
                RESERVED.update(ports)
                return ports


def connect(port: int, host: str = "127.0.0.1") -> socket.socket:
    return socket.create_connection((host, port), WAIT_SECONDS)


def http_open(port: int, path: str = "/metrics") -> Any:
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    return direct.open(f"http://127.0.0.1:{port}{path}", timeout=WAIT_SECONDS)


def execute(*words: object, status: int | None = None, variables: dict[str, str] | None = None,
            **options: Any) -> subprocess.CompletedProcess[Any]:
    """Runs a program and captures its output as text. Fails if `status` is given and the exit status differs.
    `variables` are added to the environment, and `options` are those of subprocess.run."""
    defaults: dict[str, Any] = {
        "stdin": subprocess.DEVNULL if options.get("input") is None else None, "stdout": subprocess.PIPE,
        "stderr": subprocess.PIPE, "text": True, "env": os.environ | (variables or {}), "timeout": WORK_SECONDS}
    done = subprocess.run(list(map(str, words)), **defaults | options)
    assert status in (None, done.returncode), (
        f"{' '.join(done.args)} exits with {done.returncode}, not {status}:\n" +
        "".join(str(text)[-8000:] for text in (done.stdout, done.stderr) if text))
    return done


class Process(subprocess.Popen[str]):
    """A program in the background, which `with` kills at its end. The arguments are those of `execute`. Standard input
    and output are pipes by default. If `stdout` or `stderr` is a path, the output is appended to that file."""

    def __init__(self, *words: object, variables: dict[str, str] | None = None, **options: Any) -> None:
        self.log = options.get("stderr")
        defaults: dict[str, Any] = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True,
                                    "env": os.environ | (variables or {})}
        with contextlib.ExitStack() as files:
            for name in ("stdout", "stderr"):
                if isinstance(options.get(name), pathlib.Path):
                    options[name] = files.enter_context(open(options[name], "ab"))
            super().__init__(list(map(str, words)), **defaults | options)

    def __exit__(self, *_: object) -> None:
        self.end()

    def wait(self, timeout: float | None = WAIT_SECONDS) -> int:
        return super().wait(timeout)

    def communicate(self, input: str | None = None, timeout: float | None = WAIT_SECONDS) -> tuple[str, str]:
        return super().communicate(input, timeout)

    def tell(self, line: str) -> None:
        assert self.stdin is not None
        print(line, file=self.stdin, flush=True)

    def ask(self, line: str) -> str:
        """Returns the next line of the output, or "" if the program has ended."""
        assert self.stdout is not None
        self.tell(line)
        return self.stdout.readline().removesuffix("\n")

    def pause(self) -> None:
        """Returns when all threads have stopped. SIGCONT resumes them."""
        self.send_signal(signal.SIGSTOP)
        os.waitpid(self.pid, os.WUNTRACED)

    def end(self, number: int = signal.SIGKILL) -> int:
        """Sends a signal, or none for 0, closes the standard input, and returns the exit status.

        A cluster survives the loss of one node, so a failed assertion or a sanitizer's report in that node fails a
        test only through the check here."""
        self.send_signal(number)
        self.communicate()
        log = self.log.read_text(errors="replace")[-3000:] if isinstance(self.log, pathlib.Path) else ""
        assert -self.returncode not in CRASHES, f"{self.args!r}: {signal.Signals(-self.returncode).name}\n{log}"
        return int(self.returncode)


class FolderCase(unittest.TestCase):
    @functools.cached_property
    def home(self) -> pathlib.Path:
        """An empty folder that is removed after the test."""
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="octo-"))).resolve()

    def spawn(self, *words: object, **options: Any) -> Process:
        """Starts a program in that folder, and kills it after the test."""
        return self.enterContext(Process(*words, cwd=self.home, **options))
