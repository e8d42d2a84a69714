"""What a stage of tools/check is given."""
import dataclasses
import pathlib
from collections.abc import Callable

from builds import RELEASE, Build, Test
from report import Check, Report


@dataclasses.dataclass
class Scope:
    report: Report
    short: bool  # run the short part of each stage
    remaining: bool  # run the remaining part
    quick: bool  # with fewer seeds
    timed: list[tuple[Build, list[Test]]] = dataclasses.field(default_factory=list)
    simulations: list[Check] = dataclasses.field(default_factory=list)  # each uses one core, and has no time bound

    def sim(self, build: Build = RELEASE) -> pathlib.Path:
        return build.program(self.report, "tools/octo-sim")


Stage = Callable[[Scope], None]
