"""Runs one program within limits of CPU time and memory."""
import contextlib
import json
import math
import os
import resource
import select
import signal
import subprocess
import threading
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

POLL_SECONDS = 0.05
OUTPUT_BYTES = 1 << 20  # This much of the end of the output is kept.
WHY_LETTERS = 300
FROM_OUTSIDE = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGKILL)


@dataclass(frozen=True)
class Limits:
    cpu_seconds: float  # A run that is stopped after this time has not failed.
    hang_seconds: float  # of CPU time and sleep
    memory_mib: float  # resident


@dataclass
class Run:
    seconds: float = 0.0  # of CPU time
    asleep: float = 0.0
    stopped: bool = False  # It has reached Limits.cpu_seconds.
    failure: str | None = None  # a property, "crash", "hang", "memory" or "failure"
    why: str = ""
    hash: str | None = None  # This and the next come from a simulator's result.
    events: int = 0


def family(pid: int) -> list[int]:
    """A process and its descendants. Criterion runs each test in a child."""
    children: list[str] = []
    with contextlib.suppress(OSError):
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    return [pid, *(member for child in children for member in family(int(child)))]


def usage(pid: int) -> tuple[float, float, bool]:
    """The CPU seconds and resident MiB of a process and its descendants, and whether all of them sleep."""
    ticks, pages, sleep = 0, 0, True
    for member in family(pid):
        with contextlib.suppress(OSError):
            fields = Path(f"/proc/{member}/stat").read_text().rpartition(")")[2].split()
            ticks, pages = ticks + sum(map(int, fields[11:15])), pages + int(fields[21])
            sleep = sleep and fields[0] in "SZ"
    return ticks / os.sysconf("SC_CLK_TCK"), pages * resource.getpagesize() / 2 ** 20, sleep


def result_in(lines: list[str]) -> dict[str, Any] | None:
    for line in lines:
        with contextlib.suppress(ValueError):
            result = json.loads(line)
            if isinstance(result, dict) and "verdict" in result:
                return result
    return None


def judge(run: Run, lines: list[str], code: int, simulates: bool) -> None:
    """The status 1 of a simulator is no failure by itself, because a sum over its runs also causes it."""
    result = result_in(lines) if simulates else None
    if result is not None:
        run.hash, run.events = result.get("hash"), result.get("events", 0)
    if result is not None and result["verdict"] == "broken":
        run.failure, run.why = str(result.get("property")), str(result.get("why"))
    elif code < 0 or (result is None if simulates else code != 0):
        cause = signal.strsignal(-code) if code < 0 else f"exit status {code}"
        telling = next((line for line in lines if line.startswith("[FAIL]")), lines[-1] if lines else "")
        run.failure = "crash" if simulates or code < 0 else "failure"
        run.why = f"{cause} {telling[:WHY_LETTERS]}".strip()


class Runner:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.cancelled = threading.Event()

    def watch(self, pid: int, pipe: int, limits: Limits, run: Run) -> bytes | None:
        """Returns the output of a program, or None as soon as it reaches a limit."""
        output = b""
        while run.failure is None and not run.stopped:
            if self.cancelled.is_set():
                raise InterruptedError("the hunt was cancelled")
            readable = select.select([pipe], [], [], POLL_SECONDS)[0]
            if readable:
                data = os.read(pipe, 1 << 16)
                if not data:
                    return output
                output = output[-OUTPUT_BYTES:] + data
            run.seconds, memory_mib, sleeps = usage(pid)
            run.asleep += POLL_SECONDS if sleeps and not readable else 0
            if run.seconds >= limits.cpu_seconds:
                run.stopped = True
            elif memory_mib > limits.memory_mib:
                run.failure, run.why = "memory", f"it uses more than {limits.memory_mib:g} MiB"
            elif run.seconds + run.asleep > limits.hang_seconds:
                run.failure, run.why = "hang", f"one run takes more than {limits.hang_seconds:g} s"
        return None

    def run(self, command: Sequence[str | Path], limits: Limits, simulates: bool = True,
            variables: Mapping[str, str] | None = None) -> Run:
        """Runs one seed of a simulator with --json, or else a test."""
        run, output = Run(), None
        backstop = math.ceil(limits.cpu_seconds) + 10  # ends the program even if this process is killed
        with subprocess.Popen(["prlimit", "--core=0", f"--cpu={backstop}", *command], cwd=self.folder,
                              env={**os.environ, **(variables or {})}, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            assert process.stdout is not None
            try:
                output = self.watch(process.pid, process.stdout.fileno(), limits, run)
            finally:
                for member in family(process.pid) if output is None else []:
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(member, signal.SIGKILL)  # Popen.kill might reap it, and lose its CPU time.
                _, status, used = os.wait4(process.pid, 0)
                code = process.returncode = os.waitstatus_to_exitcode(status)
        run.seconds = max(run.seconds, used.ru_utime + used.ru_stime)
        if output is not None:
            judge(run, output.decode(errors="replace").splitlines(), code, simulates)
            if -code in FROM_OUTSIDE or code in (126, 127):
                raise OSError(f"{command[0]} was stopped from outside, or could not start: {run.why}")
        return run
