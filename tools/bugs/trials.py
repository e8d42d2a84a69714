"""The runs with which a mutant can be hunted: seeds, scenarios, unit tests and the replays of fuzz corpora."""
import json
import os
from dataclasses import dataclass
from pathlib import Path

from .build import PROGRAM, Bad, MesonBuild, tool
from .process import Limits, Run, Runner

SEEDS, SCENARIOS, TESTS, FUZZ = "seeds", "scenarios", "tests", "fuzz"
HUNTS = (SEEDS, TESTS, FUZZ, SCENARIOS)  # The usual order: tests are cheaper than scenarios.
SUITES = {TESTS: "unit", FUZZ: "fuzz"}  # of Meson


@dataclass(frozen=True)
class Trial:
    target: str  # the program, as Ninja calls it
    words: tuple[str, ...] = ()  # its arguments, apart from the seed
    seed: int = 0  # A test has none.
    name: str = ""  # of a scenario or test
    variables: tuple[tuple[str, str], ...] = ()

    def __str__(self) -> str:
        return f"{self.name} seed {self.seed}".lstrip() if self.seed else self.name

    def run(self, runner: Runner, program: Path, limits: Limits, **variables: str) -> Run:
        seed = ("--seeds", f"{self.seed}..{self.seed}", "--json", "--strict") if self.seed else ()
        return runner.run([program, *seed, *self.words], limits, self.seed != 0, {**dict(self.variables), **variables})


def scenarios(build: MesonBuild) -> list[list[Trial]]:
    """The seeds of each built-in scenario."""
    lines = tool([build.clean_program(), "--list-scenarios", "--json"], build.meson, "the scenarios cannot be listed")
    return [[Trial(build.target(PROGRAM), ("--scenario", one["scenario"]), seed, one["scenario"])
             for seed in range(1, one["seeds"] + 1)] for one in map(json.loads, lines.splitlines())]


def tests(build: MesonBuild, hunt: str) -> list[Trial]:
    """The tests of a suite that are programs of the build, without those that have a sanitizer of their own."""
    trials = []
    for test in json.loads((build.meson / "meson-info/intro-tests.json").read_text()):
        target = os.path.relpath(test["cmd"][0], build.meson)
        if (any(suite.partition(":")[2] == SUITES[hunt] for suite in test["suite"]) and
                target in build.commands and "-fsanitize=" not in build.commands[target]):
            words = ("--fail-fast", "--jobs=1") if hunt == TESTS else ()
            trials.append(Trial(target, (*test["cmd"][1:], *words), 0, test["name"], tuple(test["env"].items())))
    if not trials:
        raise Bad(f"{build.meson} has no tests in the suite '{SUITES[hunt]}'")
    return trials
