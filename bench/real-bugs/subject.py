"""Runs a build of Octo on one installed release: single runs, searches, the minimizer and --verify."""
import dataclasses
import functools
import json
import pathlib
import re
import shlex
import shutil
from collections.abc import Sequence

import meter
from catalog import SCENARIO, Problem, Table
from install import CALM
from symptom import Symptom

LAST_SEED = 2**64 - 1
RUN_SECONDS = 600  # of CPU time, for a single run outside a search
START_SEEDS = 3
SWEEP_SHARE = 0.5  # of the budget, at most
VERDICT_STATUSES = (0, 1, 4, meter.STOPPED)
USAGE_STATUS = 2
LINK = "files"
RUNS = "runs.jsonl"  # the runs of all searches of a release, each with the CPU seconds that its search had used


@dataclasses.dataclass
class Search:
    seconds: float = 0.0
    runs: int = 0
    find: Table | None = None  # the first run with the symptom
    others: dict[str, int] = dataclasses.field(default_factory=dict)  # failures without it, by signature
    replays: dict[str, str] = dataclasses.field(default_factory=dict)  # of the first of each
    undecided: int = 0
    defects: list[str] = dataclasses.field(default_factory=list)  # of Octo itself

    def other_count(self, signature: str, runs: int = 1) -> None:
        self.others[signature] = self.others.get(signature, 0) + runs

    def extend(self, later: "Search") -> None:
        """Adds a search that has gone on after this one's find, which thereby becomes another failure."""
        for signature, count in [*([(self.find["signature"], 1)] if self.find else []), *later.others.items()]:
            self.other_count(signature, count)
        self.seconds += later.seconds
        self.runs += later.runs
        self.find, self.replays = later.find, later.replays | self.replays
        self.undecided += later.undecided
        self.defects += later.defects


def failure_text(command: meter.Command) -> str:
    ending = {meter.STOPPED: "exceeds its CPU time", meter.STALLED: "hangs"}.get(
        command.status, f"exits with status {command.status}")
    return "\n".join([f"'{shlex.join(command.words)}' {ending}", *command.errors.splitlines()[-5:]])


def is_crash_test(scenario: str) -> bool:
    text = re.sub(r"(?m)(^|\s)#.*", "", scenario)
    return bool(re.search(r"\bworkload: *store\b", text) or
                re.search(r"\bcrash-at-io: *on\b", text) and re.search(r"\bcheck-node:", text))


def sweep_position(run: Table) -> int:
    """A sweep prints only the first run of a signature, but the name of that run's plan counts all runs so far."""
    return int(re.findall(r"\brun-(\d+)\.plan\b", run["replay"])[-1])


class Subject:
    """Commands run in `folder`, so that nothing is written to the installation. They reach that through a link with the
    same name for every release, which makes a plan run the release in whose folder it is replayed."""

    most_seeds = LAST_SEED + 1  # of a search
    scenario_words = ["--scenario", f"{LINK}/{SCENARIO}"]

    def __init__(self, build: pathlib.Path, installed: pathlib.Path, folder: pathlib.Path) -> None:
        self.tools, self.folder = build / "tools", folder
        folder.mkdir(parents=True, exist_ok=True)
        (folder / LINK).unlink(missing_ok=True)
        (folder / LINK).symlink_to(installed)

    def command(self, tool: str, words: Sequence[object], budget: float) -> meter.Command:
        return meter.Command([self.tools / tool, *words], self.folder, budget)

    def result(self, tool: str, words: Sequence[object], budget: float) -> tuple[Table | None, meter.Command]:
        """Returns the first object of the tool's JSON, or None if there is none within the budget."""
        with self.command(tool, [*words, "--json"], budget) as command:
            lines = [line for _, line in command]
        return (json.loads(lines[0]) if lines and command.status != meter.STOPPED else None), command

    def run(self, *words: object) -> Table:
        run, command = self.result("octo-sim", words, RUN_SECONDS)
        if run is None or "verdict" not in run:
            raise Problem(failure_text(command))
        return run

    def inspect(self, *words: object) -> tuple[Table, str]:
        """Makes one run, and also returns all that its programs print. Leaves last.plan and last.log."""
        kept = self.folder / "kept"
        shutil.rmtree(kept, ignore_errors=True)
        run = self.run(*words, "--keep", kept.name, "--record", "last.plan")
        output = "".join(path.read_text(errors="replace") + "\f\n" for path in sorted(kept.glob("*.log")))
        shutil.rmtree(kept, ignore_errors=True)
        (self.folder / "last.log").write_text(output)
        return run, output

    def last_keep(self) -> None:
        for suffix in "plan", "log":
            (self.folder / f"last.{suffix}").replace(self.folder / f"find.{suffix}")

    def calm_words(self, seed: int) -> list[object]:
        return ["--scenario", f"{LINK}/{CALM}", "--seed", seed, "--faults", "none"]

    def calm_command(self, seed: int) -> list[object]:
        """Returns the run without faults as a command that works in any folder."""
        return [self.tools / "octo-sim", "--scenario", (self.folder / LINK).resolve() / CALM, *self.calm_words(seed)[2:]]

    def repeat_words(self, run: Table) -> list[str]:
        return shlex.split(run["replay"])[1:]

    def start_check(self, symptom: Symptom | None) -> None:
        """A test works if one of a few runs without faults passes. A race may show `symptom` in those instead."""
        for seed in range(1, START_SEEDS + 1):
            run, output = self.inspect(*self.calm_words(seed))
            if run["verdict"] == "ok" or (symptom and symptom.is_shown(run, lambda: output)):
                return
        raise Problem(f"the {self.folder.name} release does not pass without faults: {run['why']}")

    def search(self, symptom: Symptom, first_seed: int, budget: float, may_sweep: bool = True) -> Search:
        """Ends at the first failure with the symptom, and leaves it as find.plan and find.log."""
        search, seed, last = Search(), first_seed, min(first_seed + self.most_seeds - 1, LAST_SEED)
        if may_sweep and is_crash_test((self.folder / LINK / SCENARIO).read_text()):
            shutil.rmtree(self.folder / "sweep", ignore_errors=True)
            self.runs_judge(search, symptom, ["--seed", seed, "--sweep", "sweep"], budget * SWEEP_SHARE)
        while search.find is None and search.seconds < budget and seed <= last:
            before = search.runs
            self.runs_judge(search, symptom, ["--seeds", f"{seed}..{last}"], budget - search.seconds)
            seed += search.runs - before + 1  # If time is left, the simulator has failed in a seed, which is skipped.
        return search

    def runs_judge(self, search: Search, symptom: Symptom, words: list[object], budget: float) -> None:
        sweeps = "--sweep" in words
        with self.command("octo-sim", [*self.scenario_words, *words, "--keep-going", "--json"], budget) as command:
            for seconds, line in command:
                run = json.loads(line)
                if run.get("summary"):
                    if sweeps:
                        search.runs, search.undecided = run["runs"], run["undecided"]
                elif seconds <= budget:
                    search.runs = sweep_position(run) if sweeps else search.runs + 1
                    with open(self.folder / RUNS, "a") as runs:
                        print(json.dumps(run | {"search_seconds": round(search.seconds + seconds, 2)}), file=runs)
                    if self.is_find(search, symptom, run):
                        search.find = run | {"sweep": sweeps}
                        search.seconds += seconds
                        return
        search.seconds += budget if command.status == meter.STOPPED else min(command.seconds, budget)
        if command.status == meter.STALLED or (command.status == USAGE_STATUS and not sweeps):
            raise Problem(failure_text(command))
        if command.status not in VERDICT_STATUSES:
            search.defects.append(failure_text(command))

    def is_find(self, search: Search, symptom: Symptom, run: Table) -> bool:
        repeat = functools.cache(lambda: self.inspect(*self.repeat_words(run)))
        if symptom.is_shown(run, lambda: repeat()[1]):
            if symptom.is_shown(repeat()[0], lambda: repeat()[1]):
                self.last_keep()
                return True
            search.defects.append(f"a failure with the symptom does not repeat: {run['replay']}")
        elif run["verdict"] == "broken":
            search.other_count(run["signature"])
            search.replays.setdefault(run["signature"], shlex.join(["octo-sim", *self.repeat_words(run)]))
        search.undecided += run["verdict"] == "undecided"
        return False

    def plan_adopt(self, plan: pathlib.Path) -> str:
        """Copies a plan that was made anywhere, so that it runs this release. Returns the name of the copy."""
        text = re.sub(r"(?m)^(folder|input) .*\n", "", plan.read_text())
        name = f"adopted-{plan.name}"
        (self.folder / name).write_text(re.sub(r"(?m)^scenario .*", f"scenario {LINK}/{SCENARIO}", text))
        return name
