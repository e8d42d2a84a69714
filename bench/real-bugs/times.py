"""Measures the CPU time until a search of the buggy release shows a bug's cause. README.md has the rules."""
import dataclasses
import json
import math
import pathlib
import shutil
import sys

import meter
from cache import digest, locked
from catalog import REPLAY_FIXED, Bug, Problem, Table
from install import install
from score import METHOD, Score, Settings, judged, run_text, step
from subject import LAST_SEED, RUNS, VERDICT_STATUSES, Search, Subject, failure_text
from symptom import Symptom

PLAIN, FINDINGS = WAYS = "plain", "findings"
WALL_FACTOR = 10  # --for is wall time. It gets so many budgets, so that the meter ends the search.


class TimedSubject(Subject):
    """The buggy release. A failure with the symptom may have to pass a replay on the fixed one."""

    def __init__(self, settings: Settings, bug: Bug, installed: pathlib.Path, folder: pathlib.Path) -> None:
        super().__init__(settings.build, installed, folder)
        self.settings, self.bug = settings, bug
        self.notes: list[str] = []

    def is_find(self, search: Search, symptom: Symptom, run: Table) -> bool:
        if not super().is_find(search, symptom, run):
            return False
        if not (has_cause := self.has_cause(symptom, run)):
            search.other_count(run["signature"])
        return has_cause

    def has_cause(self, symptom: Symptom, run: Table) -> bool:
        """Judges find.plan, whose run has the symptom. Renames it if it does not count."""
        self.notes.append(run_text(run | {"sweep": False}))
        if not self.bug.entry.get(REPLAY_FIXED):
            return True
        installed = install(self.settings.cache, self.bug, "fixed")
        fixed = Subject(self.settings.build, installed, self.folder.parent / "fixed")
        control = judged(fixed, symptom, "--replay", fixed.plan_adopt(self.folder / "find.plan"))
        lacks = not control["shown"] and control["verdict"] != "undecided"
        outcome = "lacks the symptom" if lacks else "has the symptom too" if control["shown"] else "has no verdict"
        self.notes.append(f"  with its plan, the fixed release {outcome}: {control['why'] or control['verdict']}")
        if not lacks:
            for suffix in "plan", "log":
                (self.folder / f"find.{suffix}").replace(self.folder / f"rejected-{run['hash']}.{suffix}")
        return lacks

    def findings_search(self, symptom: Symptom, first_seed: int, budget: float) -> Search:
        """Ends at the first plan in the folder of --findings that shows the cause."""
        search = Search()
        words = [sys.executable, "-BS", pathlib.Path(__file__).resolve().with_name("watch.py"), FINDINGS,
                 self.tools / "octo-sim", *self.scenario_words, "--findings", FINDINGS, "--jobs", 1, "--json",
                 "--for", f"{math.ceil(budget * WALL_FACTOR)}s"]
        if first_seed != 1:
            words += ["--seeds", f"{first_seed}..{LAST_SEED}"]
        with meter.Command(words, self.folder, budget) as command:
            for seconds, line in command:
                if seconds > budget:
                    break
                state = json.loads(line)
                search.runs, search.undecided, search.seconds = state["runs"], state["undecided"], seconds
                search.others = {}
                for entry in state["entries"]:
                    if search.find or not self.entry_judge(search, symptom, entry):
                        search.other_count(entry["signature"], entry["runs"])
                if search.find:
                    return search
        search.seconds = budget if command.status == meter.STOPPED else min(command.seconds, budget)
        if command.status not in VERDICT_STATUSES:
            raise Problem(failure_text(command))
        return search

    def entry_judge(self, search: Search, symptom: Symptom, entry: Table) -> bool:
        if not entry["plan"] or not symptom.admits(entry["signature"]):
            return False
        (self.folder / "entry.plan").write_text(entry["plan"])
        run = judged(self, symptom, "--replay", self.plan_adopt(self.folder / "entry.plan"))
        with open(self.folder / RUNS, "a") as runs:
            print(json.dumps(run | {"entry": entry["name"], "search_seconds": search.seconds}), file=runs)
        if run["verdict"] != "broken":
            search.defects.append(f"the plan of the entry {entry['name']} does not fail")
        if run["shown"]:
            self.last_keep()
            search.find = run if self.has_cause(symptom, run) else None
        return search.find is not None


def timed(settings: Settings, bug: Bug, way: str) -> Score:
    symptom, budget = Symptom(bug.entry.get("match")), settings.budget(bug)
    installed = install(settings.cache, bug, "buggy")
    key = digest(METHOD, settings.build / "tools/octo-sim", bug.entry["match"], installed.parent.name,
                 bug.entry.get(REPLAY_FIXED) and bug.entry["fixed"], settings.first_seed, budget)
    folder = settings.cache.folder / "times" / f"{bug.name}-{way}-{key}"

    def search() -> Table:
        shutil.rmtree(folder, ignore_errors=True)  # --findings would continue an interrupted search.
        subject = TimedSubject(settings, bug, installed, folder / "buggy")
        aim = symptom, settings.first_seed, budget
        result = subject.search(*aim) if way == PLAIN else subject.findings_search(*aim)
        return {"search": dataclasses.asdict(result), "notes": subject.notes}

    with locked(folder):
        stored = step(folder / "search.json", search)
    result = Search(**stored["search"])
    return Score(folder, result, found=result.find is not None, notes=stored["notes"], defects=result.defects)
