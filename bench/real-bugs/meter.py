"""Runs a command within a budget of CPU time, which covers all its descendants.

Each command gets a supervisor: this file as a program. It adopts orphans, so that their time counts too. It copies each
line of the command's output behind the CPU seconds used by then, and ends with a line "SECONDS" of its own. When the
budget is used up or its standard input is closed, it stops all the processes.
"""
import contextlib
import ctypes
import os
import pathlib
import queue
import select
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator, Sequence

PR_SET_CHILD_SUBREAPER, SYS_PIDFD_OPEN = 36, 434
# A sample reads all of /proc, which is slow on a busy computer. So it is taken only for new output, or when the budget
# may be used up.
SAMPLE_SECONDS = 0.2, 30.0  # the least and the most time between two
POLL_SECONDS = 0.01, 0.25   # likewise for output; a whole search may be short,
POLL_SHARE = 0.01           # so the time is this share of the command's age
STALL_SECONDS = 600  # A command that uses no CPU time for so long hangs.
GRACE_SECONDS = 2    # from SIGTERM to SIGKILL
STOPPED, STALLED = 124, 125  # exit statuses of the supervisor


class Command:
    """Iterate over it inside `with`. After that, `seconds`, `status` and `errors` are final."""

    def __init__(self, words: Sequence[object], folder: pathlib.Path, budget: float) -> None:
        self.words = list(map(str, words))
        self.seconds, self.status, self.errors = 0.0, 0, ""
        self.log = tempfile.TemporaryFile("w+", errors="replace")
        self.supervisor = subprocess.Popen(
            [sys.executable, "-BS", pathlib.Path(__file__).resolve(), str(budget), *self.words], cwd=folder, text=True,
            errors="replace", stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.log, start_new_session=True,
            env=os.environ | {"OCTO_PROGRESS": "off", "OCTO_DATE": "2026-01-01"})
        # A caller that is busy with one line must not hold up the supervisor.
        self.lines: queue.SimpleQueue[tuple[float, str] | None] = queue.SimpleQueue()
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self) -> None:
        try:
            for line in self.supervisor.stdout or ():
                seconds, space, text = line.rstrip("\n").partition(" ")
                self.seconds = float(seconds)
                if space:
                    self.lines.put((self.seconds, text))
        finally:
            self.lines.put(None)

    def __enter__(self) -> "Command":
        return self

    def __iter__(self) -> Iterator[tuple[float, str]]:
        while (line := self.lines.get()) is not None:
            yield line

    def __exit__(self, *_: object) -> None:
        with self.supervisor, self.log:
            if self.supervisor.stdin:
                self.supervisor.stdin.close()
            self.reader.join()
            self.status = self.supervisor.wait()
            self.log.seek(0)
            self.errors = self.log.read().strip()


def pidfd_open(process: int) -> int:
    """A Python that was built for an old Linux lacks os.pidfd_open."""
    descriptor: int = ctypes.CDLL(None, use_errno=True).syscall(SYS_PIDFD_OPEN, process, 0)
    if descriptor < 0:
        raise OSError(ctypes.get_errno(), "pidfd_open")
    return descriptor


def descendants() -> dict[int, float]:
    """Returns the CPU seconds of each descendant, with those of the children that it has waited for."""
    children: dict[int, list[tuple[int, int]]] = {}
    for name in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError, IndexError), open(f"/proc/{name}/stat", "rb", buffering=0) as file:
            fields = file.read(1024).rpartition(b")")[2].split(None, 15)
            children.setdefault(int(fields[1]), []).append((int(name), sum(map(int, fields[11:15]))))
    found, parents = {}, [os.getpid()]
    while parents:
        for process, ticks in children.pop(parents.pop(), []):
            found[process] = ticks / os.sysconf("SC_CLK_TCK")
            parents.append(process)
    return found


def seconds_used() -> float:
    times = os.times()
    return times.children_user + times.children_system + sum(descendants().values())


def descendants_end() -> None:
    while processes := descendants():
        for process in processes:
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)
        with contextlib.suppress(ChildProcessError):
            os.wait()
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass


def within(limits: tuple[float, float], seconds: float) -> float:
    return min(max(seconds, limits[0]), limits[1])


def supervise(budget: float, words: list[str]) -> int:
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        raise OSError("cannot adopt orphans")
    output, copied = tempfile.TemporaryFile(), 0

    def relay() -> float:
        nonlocal copied
        text = os.pread(output.fileno(), os.fstat(output.fileno()).st_size - copied, copied)
        seconds = seconds_used()
        for line in text.split(b"\n")[:-1]:
            copied += len(line) + 1
            os.write(1, b"%.2f %s\n" % (seconds, line))
        return seconds

    child = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=output)
    used, size, cores = 0.0, 0, os.cpu_count() or 1
    started = sampled = progressed = time.monotonic()
    try:
        ending = pidfd_open(child.pid)
        while not select.select([0, ending], [], [], within(POLL_SECONDS, (time.monotonic() - started) * POLL_SHARE))[0]:
            is_due = time.monotonic() - sampled >= within(SAMPLE_SECONDS, (budget - used) / cores)
            if size == os.fstat(output.fileno()).st_size and not is_due:
                continue
            sampled, size = time.monotonic(), os.fstat(output.fileno()).st_size
            before, used = used, relay()
            progressed = time.monotonic() if used != before else progressed
            if used > budget or time.monotonic() - progressed > STALL_SECONDS:
                break
        if (status := child.poll()) is None:
            status = STALLED if time.monotonic() - progressed > STALL_SECONDS else STOPPED
            child.terminate()
            select.select([ending], [], [], GRACE_SECONDS)
    finally:
        descendants_end()
    os.write(1, b"%.2f\n" % relay())
    return status if status >= 0 else 128 - status


if __name__ == "__main__":
    sys.exit(supervise(float(sys.argv[1]), sys.argv[2:]))
