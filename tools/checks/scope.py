"""What a stage of tools/check is given."""
import dataclasses
import math
import pathlib
from collections.abc import Callable

from builds import RELEASE, Build, Test
from report import Check, Report

START_GROUP = 16  # seeds; see docs/programs/checkpoints.md


@dataclasses.dataclass
class Scope:
    report: Report
    short: bool  # run the short part of each stage
    remaining: bool  # run the remaining part
    quick: bool  # with fewer seeds
    select: Callable[[list[Test]], list[Test]] = list  # the Meson tests that may run
    repeats: bool = False  # with the remaining part, run the repetitions that the full suite leaves to --changed
    seed_base: int = 0  # the new seeds of a long stage begin after this
    timed: list[tuple[Build, list[Test]]] = dataclasses.field(default_factory=list)
    postponed: list[Check] = dataclasses.field(default_factory=list)  # they only compute, and have no time bound

    def sim(self, build: Build = RELEASE) -> pathlib.Path:
        return build.program(self.report, "tools/octo-sim")

    def new_seeds(self, count: int) -> str:
        """A range that this stage has not used yet. It ends with a start group, whose last seed has a start of its own."""
        self.seed_base += math.ceil(count / START_GROUP) * START_GROUP
        return f"{self.seed_base - count + 1}..{self.seed_base}"

    def search(self, count: int, flags: str) -> Check:
        """So many new seeds pass with these flags of octo-sim."""
        seeds = self.new_seeds(count)
        return Check(f"seeds {seeds}, {flags}", [self.sim(), "--seeds", seeds, "-q", *flags.split()])


Stage = Callable[[Scope], None]
