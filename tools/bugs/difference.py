"""Finds the first event in which a mutant's run differs from the clean one."""
import bisect
import itertools
import tempfile
from collections.abc import Iterator
from pathlib import Path

from .process import Limits, Run, Runner
from .trials import Trial

END = "(the trace has ended)"


def lines_from(path: Path, event: int) -> Iterator[str]:
    def is_earlier(line: str) -> bool:
        number = line.lstrip().partition(" ")[0]
        return not number.isdecimal() or int(number) < event

    with path.open(errors="replace") as file:
        yield from (line.rstrip() for line in itertools.dropwhile(is_earlier, file))


def differing_lines(clean: Path, mutant: Path, event: int) -> list[str]:
    """The hash covers bytes and deadlines that a trace does not show, so the lines may differ later, or never.
    Earlier differences are those of a server's log, which the hash does not cover."""
    begins = f"event:  {next(lines_from(clean, event), END)}"
    for old, new in itertools.zip_longest(lines_from(clean, event - 1), lines_from(mutant, event - 1), fillvalue=END):
        if old != new:
            return [begins, f"clean:  {old}", f"mutant: {new}"]
    return [begins, "no trace line differs, only bytes or a deadline"]


def first_difference(runner: Runner, programs: tuple[Path, Path], trial: Trial, limits: Limits,
                     expected: Run) -> list[str]:
    """Describes it in a few lines. `programs` are the clean one and the mutant; `expected` is the survey's run."""
    def run(program: Path, *words: str | Path) -> Run:
        return runner.run([program, "--seed", str(trial.seed), "--json", *trial.words, *words], limits)

    def differs(event: int) -> bool:
        old, new = (run(program, "--until", str(event)) for program in programs)
        return old.hash != new.hash

    with tempfile.TemporaryDirectory(dir=programs[1].parent) as folder:
        traces = (Path(folder) / "clean.trace", Path(folder) / "mutant.trace")
        for trace in traces:
            trace.touch()
        old, new = (run(program, "--trace", trace) for program, trace in zip(programs, traces))
        if old.hash not in (None, expected.hash):
            raise OSError(f"{programs[0]} has two hashes for {trial}: with probes, and with a trace")
        if old.hash == new.hash:
            return [f"{trial} differed once, but not when it was repeated"]
        event = bisect.bisect_left(range(1, max(old.events, new.events) + 1), True, key=differs) + 1
        return [f"{trial} first differs in event {event}", *differing_lines(*traces, event)]
