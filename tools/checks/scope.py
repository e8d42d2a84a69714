"""What a stage of tools/check is given."""
import dataclasses
import math
import pathlib
from collections.abc import Callable, Iterable

from builds import ALL_BUILDS, RELEASE, Build, Test
from inputs import Check
from report import Report

START_GROUP = 16  # seeds; see docs/programs/speed.md


@dataclasses.dataclass
class Scope:
    report: Report
    short: bool  # run the short part of each stage
    remaining: bool  # run the remaining part
    quick: bool  # with fewer seeds
    repeats: bool = False  # with the remaining part, run the repetitions that the full suite leaves out
    seed_base: int = 0  # the new seeds of a long stage begin after this
    timed: list[tuple[Build, list[Test]]] = dataclasses.field(default_factory=list)
    postponed: list[Check] = dataclasses.field(default_factory=list)  # they only compute, and have no time bound

    def sim(self, build: Build = RELEASE) -> pathlib.Path:
        return build.program(self.report, "tools/octo-sim")

    def due(self, checks: Iterable[Check]) -> list[Check]:
        """Returns the checks that have to run, and builds what they need."""
        due = [check for check in checks if not self.report.passed_before(check)]
        needs = [self.report.journal.inputs.targets(check) for check in due]
        for build in ALL_BUILDS:
            build.make(self.report, *(target for targets in needs for target in targets.get(build.folder, ())))
        return due

    def run(self, *checks: Check) -> None:
        """Runs those that are due, one after the other."""
        for check in self.due(checks):
            self.report.check(check)

    def postpone(self, checks: Iterable[Check]) -> None:
        self.postponed += self.due(checks)

    def new_seeds(self, count: int) -> str:
        """A range that this stage has not used yet. It ends with a start group, whose last seed has a start of its own."""
        self.seed_base += math.ceil(count / START_GROUP) * START_GROUP
        return f"{self.seed_base - count + 1}..{self.seed_base}"

    def search(self, count: int, flags: str) -> Check:
        """So many new seeds pass with these flags of octo-sim."""
        seeds = self.new_seeds(count)
        return Check(f"seeds {seeds}, {flags}", [self.sim(), "--seeds", seeds, "-q", "--fail-on-warning", *flags.split()])


Stage = Callable[[Scope], None]
