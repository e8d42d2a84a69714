"""Hunts one mutant with a timed farm, as a nightly job would meet it: with all scenarios, and their default shares."""
import contextlib
import math
import sqlite3
import subprocess
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from .hunt import VACUOUS, Quarry
from .process import Limits, Runner
from .results import Outcome
from .trials import Trial

PROGRAM = "tools/octo-farm.c"
POLL_SECONDS = 0.25
RUNS = "SELECT scenario, seed, verdict, property, why, wall_ns FROM run ORDER BY ended_ms, wall_ns DESC"


@dataclass(frozen=True)
class FarmHunt:
    farm: str  # the two programs, as Ninja calls them
    simulator: str
    limits: Limits
    runner: Runner
    clean: Callable[[str], Path]

    def prepare(self) -> None:
        """A farm needs no survey, because it also makes the runs that cannot reach a mutant."""

    def passes_clean(self, trial: Trial) -> bool:
        seconds = self.limits.hang_seconds
        run = trial.run(self.runner, self.clean(self.simulator), Limits(seconds, seconds, self.limits.memory_mib))
        return run.failure is None and not run.stopped

    def outcome_of(self, database: Path, left_out: list[str]) -> Outcome:
        """The time is that of the runs up to the first catch, as the farm has measured it."""
        outcome = Outcome(provoked=None, left_out=left_out)
        with contextlib.closing(sqlite3.connect(f"{database.as_uri()}?mode=ro", uri=True)) as connection:
            runs = connection.execute(RUNS).fetchall()
        for scenario, seed, verdict, broken, why, wall_ns in runs:
            outcome.seconds = round(outcome.seconds + wall_ns / 1e9, 4)
            outcome.runs += 1
            trial = Trial(self.simulator, ("--scenario", scenario), seed, scenario)
            if verdict in ("ok", "undecided") or broken == VACUOUS or str(trial) in left_out:
                continue
            if self.passes_clean(trial):
                outcome.caught_by, outcome.where, outcome.why = broken or verdict, str(trial), why or ""
                break
            left_out.append(str(trial))
        return outcome

    def pursue(self, quarry: Quarry) -> Outcome:
        left_out: list[str] = []
        with tempfile.TemporaryDirectory() as folder:
            database = Path(folder) / "farm.db"
            command = [str(word) for word in (
                quarry.program(self.farm), "--quiet", "--jobs", 1, "--db", database,
                "--for", f"{math.ceil(self.limits.cpu_seconds)}s", "--budget", math.ceil(self.limits.hang_seconds),
                "--memory", math.ceil(self.limits.memory_mib))]
            with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as farm:
                try:
                    while farm.poll() is None:
                        time.sleep(POLL_SECONDS)
                        if self.runner.cancelled.is_set():
                            raise InterruptedError("the hunt was cancelled")
                        with contextlib.suppress(sqlite3.OperationalError):  # The farm has not committed yet.
                            if (outcome := self.outcome_of(database, left_out)).caught_by:
                                return outcome
                finally:
                    farm.kill()  # Its worker ends with it.
            try:
                return self.outcome_of(database, left_out)
            except sqlite3.OperationalError as error:
                raise OSError(f"the farm exited with status {farm.returncode}, and left no results: {error}") from error
