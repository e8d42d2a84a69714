"""Runs commands as checks, and counts their results."""
# Reads: tools/checks/
import collections
import concurrent.futures
import contextlib
import dataclasses
import os
import pathlib
import queue
import random
import re
import shlex
import signal
import subprocess
import threading
import time
from collections.abc import Iterable, Mapping

from inputs import Check, Command
from journal import Journal

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
CORES = len(os.sched_getaffinity(0))
OUTPUT_MAX = 20000  # characters shown of a failed check
STATUS_SKIPPED = 77
# tests/run.py prints this line for each test case that is skipped.
SKIPPED_CASE = re.compile(r"^skipped case (\S+): (.*)$", re.M)
# The simulator prints this line for each seed that fails.
REPLAY = re.compile(r"^ *replay +(\S.*)$", re.M)
COSTS_SHOWN = 10
GRACE_SECONDS = 2  # for a command to clean up after each signal

# Runs a command with the CPU time that nothing else wants. It needs a session of its own: Linux first divides the time
# among sessions (see "autogroup" in sched(7)), and Meson gives each test one.
AT_IDLE_PRIORITY = ["sh", "-c", 'echo 19 2>/dev/null >/proc/self/autogroup; exec chrt --idle 0 "$@"', "sh"]
IDLE_SESSIONS: set[int] = set()


@dataclasses.dataclass
class Done:
    returncode: int
    stdout: str
    cpu_seconds: float | None = None  # with the descendants that were waited for; unknown under a deadline


class TimeIsOver(Exception):
    """The deadline has stopped a command, or kept it from starting. That command has no result."""


class Deadline:
    at: float | None = None  # on the monotonic clock

    def set(self, seconds: float) -> None:
        self.at = time.monotonic() + seconds

    def has_passed(self) -> bool:
        return self.at is not None and time.monotonic() >= self.at

    def order(self, checks: Iterable[Check]) -> list[Check]:
        """Shuffles checks if there is a deadline, so that it does not always cut off the same ones."""
        listed = list(checks)
        return listed if self.at is None else random.sample(listed, len(listed))

    def finish(self, process: subprocess.Popen[str]) -> Done:
        """Waits for a process that leads a session. Python cleans up after SIGINT, and Meson after SIGTERM."""
        while not self.has_passed():
            with contextlib.suppress(subprocess.TimeoutExpired):
                output = process.communicate(timeout=0.2)[0]
                return Done(process.returncode, output)
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGKILL:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, number)
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(GRACE_SECONDS)
        raise TimeIsOver


DEADLINE = Deadline()


def finish(process: subprocess.Popen[str]) -> Done:
    assert process.stdout is not None
    output = process.stdout.read()
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    return Done(process.returncode, output, usage.ru_utime + usage.ru_stime)


def run(command: Command, environment: Mapping[str, str] | None = None, idle: bool = False,
        stoppable: bool = True) -> Done:
    """Runs a command at the top of the checkout. Its output is captured, and a missing program is status 127."""
    if DEADLINE.has_passed():
        raise TimeIsOver
    limited = stoppable and DEADLINE.at is not None
    try:
        process = subprocess.Popen([*AT_IDLE_PRIORITY * idle, *command], cwd=ROOT, text=True, errors="replace",
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                   env={**os.environ, **(environment or {})}, start_new_session=idle or limited)
    except FileNotFoundError as error:
        return Done(127, str(error))
    if idle:
        IDLE_SESSIONS.add(process.pid)
    with process:
        done = DEADLINE.finish(process) if limited else finish(process)
    IDLE_SESSIONS.discard(process.pid)
    return done


def end_idle_commands() -> None:
    """Ends the commands that run at idle priority, which an interrupt from the terminal does not reach."""
    for session in list(IDLE_SESSIONS):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(session, signal.SIGKILL)


class Report:
    """Prints one line for each result. Its methods may be called from any thread."""

    def __init__(self, fail_on_skip: bool, journal: Journal, only_lists: bool = False) -> None:
        self.only_lists = only_lists  # Print the names of the checks that are due, and run none.
        self.listed: set[str] = set()
        self.fail_on_skip = fail_on_skip
        self.journal = journal
        self.passed = 0
        self.prepared = 0  # Of the passed checks, so many only built or installed something.
        self.left_out: set[str] = set()  # These have passed before, with the same inputs.
        self.repeats: list[str] = []  # The commands that repeat the failures.
        self.failed: list[str] = []
        self.skipped: list[str] = []
        self.costs: dict[tuple[str, str], float] = collections.defaultdict(float)  # seconds, by clock and part
        self.lock = threading.Lock()

    def count(self) -> int:
        return self.passed + len(self.failed) + len(self.skipped)

    def result(self, name: str, good: bool, output: str = "") -> None:
        with self.lock:
            print(f"{'ok     ' if good else 'FAILED '} {name}", flush=True)
            if good:
                self.passed += 1
            else:
                self.failed.append(name)
                print(output[-OUTPUT_MAX:], flush=True)

    def skip(self, name: str, reason: str, expected: bool = False) -> None:
        if self.fail_on_skip and not expected:
            self.result(name, False, f"unexpected skip: {reason}")
            return
        with self.lock:
            self.skipped.append(f"{name}: {reason}")
            print(f"skipped {name}: {reason}", flush=True)

    def spent(self, part: str, cpu_seconds: float | None, elapsed_seconds: float) -> None:
        with self.lock:
            if cpu_seconds is None:
                self.costs["elapsed", part] += elapsed_seconds
            else:
                self.costs["CPU", part] += cpu_seconds

    def print_costs(self) -> None:
        if self.costs:
            print("== the most expensive parts")
        for (clock, part), seconds in sorted(self.costs.items(), key=lambda cost: -cost[1])[:COSTS_SHOWN]:
            print(f"{seconds:7.0f} s {clock:<7}  {part}")

    def record(self, check: Check, passed: bool, skipped: bool) -> None:
        self.journal.record(check, passed, skipped)
        if self.journal.is_flaky(check):
            print(f"        {check.name} has also failed with these inputs, so its pass is not recorded", flush=True)

    def passed_before(self, check: Check) -> bool:
        known = self.journal.has_passed(check)
        with self.lock:
            if known:
                self.left_out.add(check.name)
            elif self.only_lists and check.name not in self.listed:
                self.listed.add(check.name)
                print(check.name, flush=True)
        return known or self.only_lists

    def check(self, check: Check, idle: bool = False, prefix: Command = ()) -> bool:
        prepares = check.prepares or check.installs
        if not prepares and self.passed_before(check):
            return True
        began = time.monotonic()
        done = run([*prefix, *check.command], idle=idle, stoppable=not check.installs)
        self.spent(check.part or check.name, done.cpu_seconds, time.monotonic() - began)
        if check.may_skip and done.returncode == STATUS_SKIPPED:
            self.skip(check.name, done.stdout.strip())
            return False
        good = done.returncode == check.status
        skipped = SKIPPED_CASE.findall(done.stdout)
        for case, reason in skipped:
            self.skip(f"{check.name}: {case}", reason)
        if not prepares:
            self.record(check, good, bool(skipped))
        self.result(f"{check.name} ({time.monotonic() - began:.0f} s)", good,
                    f"{done.stdout}exit status {done.returncode}\n{check.advice}")
        with self.lock:
            self.prepared += good and prepares
            if not good:
                self.repeats += REPLAY.findall(done.stdout) or [shlex.join(map(str, check.command))]
        if good and check.show:
            print(done.stdout, flush=True)
        return good

    def in_parallel(self, checks: Iterable[Check]) -> None:
        """Runs one check on each core at a time, in the order given. Put the long ones first."""
        free: queue.SimpleQueue[int] = queue.SimpleQueue()
        for core in os.sched_getaffinity(0):
            free.put(core)

        def on_free_core(check: Check) -> None:
            core = free.get()
            try:
                self.check(check, prefix=["taskset", "--cpu-list", str(core)] if check.one_core else [])
            finally:
                free.put(core)

        with concurrent.futures.ThreadPoolExecutor(CORES) as pool:
            list(pool.map(on_free_core, DEADLINE.order(checks)))

    def close(self) -> int:
        """Prints the summary and returns the exit status. A run that checked nothing fails."""
        for name in self.skipped:
            print(f"skipped {name}")
        for name in self.failed:
            print(f"FAILED  {name}")
        for command in self.repeats:
            print(f"repeat  {command}")
        if self.left_out:
            print(f"{len(self.left_out)} checks were left out, because they have passed with the same inputs")
        print(f"{self.passed} passed, {len(self.failed)} failed, {len(self.skipped)} skipped", flush=True)
        return 1 if self.failed or not (self.passed or self.left_out) else 0
