"""Hunts one mutant with one kind of trials, of which it runs only those that reach the mutant's statement."""
import itertools
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from .build import Bad
from .difference import first_difference
from .probes import Place
from .process import Limits, Run, Runner
from .results import Outcome
from .survey import Reference, Survey
from .trials import Trial

MARGIN = 4  # After a hang or excess memory, the clean program must pass within this fraction of the limit.
CLEAN_FAILURES_MAX = 20
VACUOUS = "non-vacuous"  # A run that tested too little has found no bug.
START_SECONDS = 1.0  # This stands for the cost of any trial, so that the shortest ones do not always come first.


@dataclass(frozen=True)
class Quarry:
    place: Place
    program: Callable[[str], Path]  # links a target with the mutant, once
    explain: bool  # Find the first difference, if it is provoked and survives.


@dataclass(frozen=True)
class Hunt:
    """Its trials come in series: all default seeds, the seeds of one scenario, or one test."""
    name: str
    series: list[list[Trial]]
    surveyed: int  # The clean build is known for this many trials of each series.
    limits: Limits  # `cpu_seconds` is the budget of one mutant.
    runner: Runner
    survey: Survey
    clean: Callable[[str], Path]

    def clean_limits(self, trial: Trial) -> Limits:
        """A test may take the whole budget. The limit of a seed is independent of it, so that its run is reused."""
        seconds = self.limits.hang_seconds if trial.seed else self.limits.cpu_seconds
        return Limits(seconds, MARGIN * seconds, self.limits.memory_mib)

    def reference(self, trial: Trial) -> Reference:
        return self.survey.reference(trial, self.clean_limits(trial))

    def prepare(self) -> None:
        """Several series are ranked by their clean runs, which must therefore all be known."""
        if len(self.series) > 1:
            trials = [trial for series in self.series for trial in series[:self.surveyed]]
            self.survey.complete(self.name, trials, self.clean_limits(trials[0]))

    def order(self, place: Place) -> Iterator[tuple[Trial, Reference | None]]:
        """The series take turns. Those that cover the most of the mutant's file in the least time come first."""
        def relevance(series: list[Trial]) -> float:
            return sum(place.coverage(reference.reached) / (reference.run.seconds + START_SECONDS)
                       for reference in map(self.reference, series[:self.surveyed]))

        ranked = sorted(filter(relevance, self.series), key=relevance, reverse=True) if self.series[1:] else self.series
        for turn, trials in enumerate(itertools.zip_longest(*ranked)):
            for trial in filter(None, trials):
                yield trial, self.reference(trial) if turn < self.surveyed else None

    def attempt(self, trial: Trial, program: Path, seconds: float, reference: Reference | None) -> Run:
        """A seed is stopped after `seconds`. A test that has begun runs until it ends or hangs."""
        usual = reference.run.seconds + reference.run.asleep if reference and not trial.seed else 0
        hang_seconds = self.limits.hang_seconds + MARGIN * usual
        return trial.run(self.runner, program,
                         Limits(seconds if trial.seed else 2 * hang_seconds, hang_seconds, self.limits.memory_mib))

    def is_confirmed(self, trial: Trial, program: Path, failure: Run, reference: Reference | None) -> bool:
        """The clean program must pass. Some tests have time bounds, so a test must also fail twice."""
        if trial.seed:
            seconds = self.limits.hang_seconds / (MARGIN if failure.failure == "hang" else 1)
            memory_mib = self.limits.memory_mib / (MARGIN if failure.failure == "memory" else 1)
            control = trial.run(self.runner, self.clean(trial.target), Limits(seconds, seconds, memory_mib))
        else:
            control = self.attempt(trial, self.clean(trial.target), self.limits.cpu_seconds, reference)
        return control.failure is None and not control.stopped and (
            trial.seed != 0 or self.attempt(trial, program, self.limits.cpu_seconds, reference).failure is not None)

    def leave_out(self, outcome: Outcome, trial: Trial, run: Run) -> None:
        if run.failure != VACUOUS:
            outcome.left_out.append(str(trial))
        if len(outcome.left_out) == CLEAN_FAILURES_MAX:
            raise Bad(f"the clean build fails {CLEAN_FAILURES_MAX} runs of the hunt '{self.name}', or the limits are "
                      f"too low; the last was {trial}: {run.failure or 'out of time'} {run.why}")

    def pursue(self, quarry: Quarry) -> Outcome:
        """Ends with the first catch, with the budget, or with the trials."""
        outcome = Outcome()
        provoking: tuple[Trial, Run] | None = None
        for trial, reference in self.order(quarry.place):
            left = self.limits.cpu_seconds - outcome.seconds
            if left <= 0:
                break
            if reference and (reference.run.failure or reference.run.stopped):
                self.leave_out(outcome, trial, reference.run)
                continue
            if reference and (not quarry.place.is_reached(reference.reached) or
                              not trial.seed and reference.run.seconds > left):
                continue
            began = time.monotonic()
            program = quarry.program(trial.target)
            linking = 0 if trial.seed else time.monotonic() - began
            run = self.attempt(trial, program, left, reference)
            outcome.seconds = round(outcome.seconds + linking + run.seconds, 4)
            if run.stopped:
                outcome.runs = max(outcome.runs, 1)
                break
            outcome.runs += 1
            if run.failure not in (None, VACUOUS):
                if self.is_confirmed(trial, program, run, reference):
                    outcome.caught_by, outcome.where, outcome.why = run.failure, str(trial), run.why
                    return outcome
                self.leave_out(outcome, trial, run)
            elif reference and trial.seed:
                outcome.compared += 1
                if run.hash != reference.run.hash:
                    outcome.provoked = (outcome.provoked or 0) + 1
                    provoking = provoking or (trial, reference.run)
        if provoking and quarry.explain:
            trial, expected = provoking
            outcome.difference = first_difference(self.runner, (self.clean(trial.target), quarry.program(trial.target)),
                                                  trial, self.clean_limits(trial), expected)
        return outcome
