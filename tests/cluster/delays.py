"""How long the clients of octo-load waited for replies.

With --rate, octo-load's own latencies count from the time at which an operation was due. If a busy host serves fewer
operations per second than the rate, they grow without limit although every reply is prompt. The bounds in bounds.py
are about outages, so these functions use the history, which has the time at which each operation was sent.
"""
import json
import pathlib
import sys
import time
import typing

SUCCESSES_LEAST = 1000  # `check` wants more than these
UNSUCCESSFUL = ("?", "failed")


class Wait(typing.NamedTuple):
    seconds: float
    began: float  # on the monotonic clock
    what: str


class TooLong(AssertionError):
    def __init__(self, wait: Wait, bound: float, report: str) -> None:
        def as_logged(moment: float) -> str:
            return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() - time.monotonic() + moment))
        super().__init__(f"a wait of {wait.seconds:.3f} s from {as_logged(wait.began)}, and the bound is {bound} s: "
                         f"{wait.what[:200]}\n{report}")
        self.until = as_logged(wait.began + wait.seconds + 2)  # for diagnosis.py


def flags(bound: float, history: pathlib.Path) -> list[str]:
    """The flags that octo-load needs for `check`. Its clients must not give up before the bound."""
    return ["--timeout", f"{int(2000 * bound)}ms", "--history", str(history)]


def longest(lines: typing.Iterable[str]) -> Wait:
    """The longest wait in a history: for one operation, or from one successful operation to the next."""
    waits = []
    ended = succeeded = 0
    for line in filter(lambda line: line[0].isdigit(), lines):
        _, sent, returned, *_, answer = line.split()
        # An indeterminate operation has no return time, but the lines are in the order in which operations ended.
        ended = max(ended, int(sent if returned == "-" else returned))
        waits.append((ended - int(sent), int(sent), line.rstrip()))
        if answer not in UNSUCCESSFUL:
            waits.append((ended - (succeeded or ended), succeeded, "no operation succeeded"))
            succeeded = ended
    waits.append((ended - (succeeded or ended), succeeded, "no operation succeeded until the end"))
    length, began, what = max(waits)
    return Wait(length / 1e9, began / 1e9, what)


def enough(history: pathlib.Path) -> bool:
    """Whether a load that still runs has done enough for `check`. On a fast host the faults end before that."""
    lines = history.read_text(encoding="ascii").split("\n")[:-1]  # The last one may be incomplete.
    return sum(line[:1].isdigit() and line.split()[-1] not in UNSUCCESSFUL for line in lines) > SUCCESSES_LEAST


def check(report: str, history: pathlib.Path, bound: float) -> None:
    """Fails if a client waited for `bound` seconds or longer. `report` is the output of octo-load."""
    with open(history, encoding="ascii") as lines:
        wait = longest(lines)
    totals = json.loads(report)
    print(f"{totals['ok']} operations, the longest wait was {wait.seconds * 1000:.0f} ms; the load was at most "
          f"{totals['max_us'] / 1000:.0f} ms behind its schedule", file=sys.stderr)
    assert totals["ok"] > SUCCESSES_LEAST, report
    if wait.seconds >= bound:
        raise TooLong(wait, bound, report)
