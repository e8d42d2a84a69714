"""Runs the default seeds on one mutant, within limits of CPU time and memory."""
import json
import math
import os
import resource
import select
import signal
import subprocess
import threading
from dataclasses import dataclass
from pathlib import Path

from .build import Bad

LAST_SEED = 10 ** 9
POLL_SECONDS = 0.05
LINE_BYTES = 1 << 20
MARGIN = 4  # After a hang or excess memory, the clean program must pass within this fraction of the limit.
CLEAN_FAILURES_MAX = 20
FROM_OUTSIDE = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGKILL)


@dataclass(frozen=True)
class Limits:
    cpu_seconds: float  # for all seeds
    hang_seconds: float  # for one seed
    memory_mib: float  # resident


@dataclass
class Outcome:
    seed: int  # the seed that failed, or else the first one that did not finish
    seconds: float = 0.0  # of CPU time
    caught_by: str | None = None  # a property, "crash", "hang" or "memory"
    why: str = ""


def usage(pid: int) -> tuple[float, float, bool]:
    """The CPU seconds and resident MiB of a process, and whether it sleeps."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return ((int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK"),
            int(fields[21]) * resource.getpagesize() / 2 ** 20, fields[0] == "S")


def read_line(line: bytes, outcome: Outcome) -> None:
    text = line.decode(errors="replace")
    try:
        result = json.loads(text)
    except ValueError:
        result = None
    if not isinstance(result, dict):
        outcome.why = text[:300]  # It may explain a crash.
    elif result.get("verdict") == "broken":
        outcome.caught_by, outcome.why = str(result.get("property")), str(result.get("why"))
    elif "verdict" in result:
        outcome.seed, outcome.why = outcome.seed + 1, ""


class Hunter:
    def __init__(self, clean: Path, limits: Limits) -> None:
        self.clean, self.limits = clean, limits
        self.cancelled = threading.Event()

    def watch(self, pid: int, pipe: int, limits: Limits, outcome: Outcome) -> bool:
        """Follows a simulator until it fails or reaches a limit. Returns True if it exits before that."""
        pending, seed_began, asleep = b"", 0.0, 0.0
        while outcome.caught_by is None:
            if self.cancelled.is_set():
                raise InterruptedError("the hunt was cancelled")
            seed = outcome.seed
            readable = select.select([pipe], [], [], POLL_SECONDS)[0]
            if readable:
                data = os.read(pipe, 1 << 16)
                if not data:
                    return True
                *lines, pending = (pending[-LINE_BYTES:] + data).split(b"\n")
                for line in lines:
                    read_line(line, outcome)
                    if outcome.caught_by is not None:
                        return False
            seconds, memory_mib, sleeps = usage(pid)
            if outcome.seed != seed:
                seed_began, asleep = seconds, 0.0
            elif sleeps and not readable:
                asleep += POLL_SECONDS
            if seconds >= limits.cpu_seconds:
                break
            if memory_mib > limits.memory_mib:
                outcome.caught_by, outcome.why = "memory", f"it uses more than {limits.memory_mib:g} MiB"
            elif seconds - seed_began + asleep > limits.hang_seconds:
                outcome.caught_by, outcome.why = "hang", f"one seed takes more than {limits.hang_seconds:g} s"
        return False

    def run(self, program: Path, first: int, last: int, limits: Limits) -> Outcome:
        """Runs seeds in one process. Line buffering tells which seed it was in when it died."""
        outcome, exited = Outcome(first), False
        backstop = math.ceil(limits.cpu_seconds) + 10  # ends the simulator even if this process is killed
        command = ["prlimit", "--core=0", f"--cpu={backstop}", "stdbuf", "-oL",
                   str(program), "--seeds", f"{first}..{last}", "--json"]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as process:
            assert process.stdout is not None
            try:
                exited = self.watch(process.pid, process.stdout.fileno(), limits, outcome)
            finally:
                if not exited:
                    os.kill(process.pid, signal.SIGKILL)  # Popen.kill might reap it, and lose its CPU time.
                _, status, used = os.wait4(process.pid, 0)
                code = process.returncode = os.waitstatus_to_exitcode(status)
        outcome.seconds = used.ru_utime + used.ru_stime
        if exited and outcome.seed <= last:
            cause = signal.strsignal(-code) if code < 0 else f"exit status {code}"
            outcome.caught_by, outcome.why = "crash", f"{cause} {outcome.why}".strip()
            if -code in FROM_OUTSIDE or code in (126, 127):
                raise OSError(f"{program} was stopped from outside, or could not start: {outcome.why}")
        return outcome

    def clean_passes(self, failure: Outcome) -> bool:
        seconds = self.limits.hang_seconds / (MARGIN if failure.caught_by == "hang" else 1)
        memory_mib = self.limits.memory_mib / (MARGIN if failure.caught_by == "memory" else 1)
        control = self.run(self.clean, failure.seed, failure.seed, Limits(seconds, seconds, memory_mib))
        return control.caught_by is None and control.seed > failure.seed

    def hunt(self, program: Path) -> tuple[Outcome, list[int]]:
        """Returns the first catch or the end of the hunt, and the seeds that the clean program failed too."""
        limits, seed, spent = self.limits, 1, 0.0
        clean_failures: list[int] = []
        while spent < limits.cpu_seconds:
            outcome = self.run(program, seed, LAST_SEED,
                               Limits(limits.cpu_seconds - spent, limits.hang_seconds, limits.memory_mib))
            seed, spent = outcome.seed, spent + outcome.seconds
            if outcome.caught_by is None or spent > limits.cpu_seconds:
                break
            if outcome.caught_by != "non-vacuous":  # A run that tested too little has found no bug.
                if self.clean_passes(outcome):
                    return Outcome(seed, round(spent, 4), outcome.caught_by, outcome.why), clean_failures
                clean_failures.append(seed)
            if len(clean_failures) == CLEAN_FAILURES_MAX:
                raise Bad(f"{self.clean} fails {CLEAN_FAILURES_MAX} of the seeds 1..{seed} without a mutant, or "
                          f"the limits are too low; the last failure was {outcome.caught_by}: {outcome.why}")
            seed += 1
        return Outcome(seed, limits.cpu_seconds), clean_failures
