"""Runs a project's own test as `octo-sim -- COMMAND`, and in the two ways that this is compared with."""
import pathlib
import shlex
import shutil
import tempfile
from collections.abc import Sequence

import meter
from catalog import Bug, Problem, Table
from install import COMMAND
from subject import Subject, failure_text
from symptom import Symptom

SEEDS = 40
RERUN_SECONDS, RERUN_CPU_SECONDS = 60, 15  # at most
# Prints the number of each failed run, and keeps its output under that number.
RERUN_SCRIPT = """n=0
while n=$((n + 1)); do
    "$@" >log 2>&1 || { mv log $n.log; echo $n; }
    echo $n >>runs
done"""


def command_read(installed: pathlib.Path) -> list[str]:
    return [word.replace("$OCTO_FILES", str(installed)) for word in shlex.split((installed / COMMAND).read_text())]


class CommandSubject(Subject):
    """The command names the files of its release, so --verify is given it again."""
    most_seeds = SEEDS
    scenario_words = []

    def __init__(self, build: pathlib.Path, installed: pathlib.Path, folder: pathlib.Path) -> None:
        super().__init__(build, installed, folder)
        self.test_words = ["--", *command_read(installed)]

    def command(self, tool: str, words: Sequence[object], budget: float) -> meter.Command:
        is_recorded = tool == "octo-min" or "--replay" in words
        return super().command(tool, words if is_recorded else [*words, *self.test_words], budget)

    def calm_words(self, seed: int) -> list[object]:
        return ["--seed", seed, "--stall", 0]

    def calm_command(self, seed: int) -> list[object]:
        return [self.tools / "octo-sim", *self.calm_words(seed), *self.test_words]

    def repeat_words(self, run: Table) -> list[str]:
        return ["--seed", str(run["seed"])]


class CheckSubject(Subject):
    most_seeds = SEEDS


def subject_make(bug: Bug, build: pathlib.Path, installed: pathlib.Path, folder: pathlib.Path) -> Subject:
    return (CommandSubject if bug.is_flaky else Subject)(build, installed, folder)


def outcome_text(is_found: bool, runs: int, others: int, seconds: float) -> str:
    return f"{'found' if is_found else 'missed'}, {seconds:.2f} CPU seconds, {runs} runs, {others} other failures"


def reruns(symptom: Symptom, installed: pathlib.Path, folder: pathlib.Path, budget: float) -> str:
    """Runs the test on the host until it has the symptom. It may write to its files, so it gets a copy of them."""
    words = command_read(pathlib.Path(shutil.copytree(installed, folder / "copy", symlinks=True)))
    others = 0
    with meter.Command(["timeout", RERUN_SECONDS, "sh", "-c", RERUN_SCRIPT, "sh", *words], folder,
                       min(budget, RERUN_CPU_SECONDS)) as command:
        for seconds, run in command:
            output = (folder / f"{run}.log").read_text(errors="replace")
            if symptom.is_shown({"verdict": "broken", "faults": {}}, lambda: output):
                return outcome_text(True, int(run), others, seconds)
            others += 1
    if command.status != meter.STOPPED:  # That is also the status of `timeout`.
        raise Problem(failure_text(command))
    runs = len((folder / "runs").read_text().split()) if (folder / "runs").exists() else 0
    return outcome_text(False, runs, others, command.seconds)


def baselines(bug: Bug, build: pathlib.Path, installed: pathlib.Path, first_seed: int, budget: float) -> list[str]:
    """Neither way has to name the test, so only the patterns of the output count."""
    match = bug.entry.get("match")
    if not isinstance(match, dict) or "output" not in match:
        raise Problem("its 'match' must be one table with the key 'output'")
    symptom = Symptom({"output": match["output"]})
    with tempfile.TemporaryDirectory() as name:
        search = CheckSubject(build, installed, pathlib.Path(name, "check")).search(symptom, first_seed, budget)
        if search.defects:
            raise Problem("\n".join(search.defects))
        check = outcome_text(bool(search.find), search.runs, sum(search.others.values()), search.seconds)
        return [f"as a check: {check}", f"native reruns: {reruns(symptom, installed, pathlib.Path(name), budget)}"]
