"""Measures one bug: the search, the check of the fixed release, and the rest of the loop. Keeps each step's result."""
import dataclasses
import json
import pathlib
import shutil
from collections.abc import Callable

import meter
from cache import Cache, digest, locked
from catalog import Bug, Problem, Table
from flaky import subject_make
from install import install
from subject import Search, Subject, failure_text
from symptom import Symptom

METHOD = 1  # Raise this when stored results no longer mean the same.
CHECK_FACTOR = 10     # The fixed release gets so many times the CPU time of the find,
CHECK_FLOOR = 1 / 6   # but at least this share of the budget, and at most all of it.
LOOP_FACTOR = 10      # The minimizer and each --verify get so many budgets.
RULE_SHARE = 0.5      # The minimizer gets this share of the budget for a find that has to fit `minimized`,
RULE_FINDS = 4        # and a search ends when so many have not fitted.
KNOWN_ROUNDS = 4      # of --verify, each of which may show another defect


@dataclasses.dataclass(frozen=True)
class Settings:
    build: pathlib.Path
    cache: Cache
    first_seed: int
    seconds: float | None  # of CPU time for each search, in place of the budget of its kind
    loop: bool

    def budget(self, bug: Bug) -> float:
        return float(self.seconds or bug.seconds)


@dataclasses.dataclass
class Score:
    folder: pathlib.Path
    search: Search
    found: bool = False
    verified: bool = False
    loop_seconds: float = 0.0
    notes: list[str] = dataclasses.field(default_factory=list)
    defects: list[str] = dataclasses.field(default_factory=list)  # of Octo itself


def run_text(run: Table) -> str:
    return f"{'the sweep of ' * run['sweep']}seed {run['seed']}, hash {run['hash']}: {run['property']}: {run['why']}"


def step(path: pathlib.Path, make: Callable[[], Table | None]) -> Table:
    """Returns the result that is stored in `path`, which is made first if there is none."""
    if not path.exists():
        path.with_suffix(".new").write_text(json.dumps(make() or {}, indent=1) + "\n")
        path.with_suffix(".new").replace(path)
    return dict(json.loads(path.read_text()))


class Measurement:
    def __init__(self, settings: Settings, bug: Bug) -> None:
        self.settings, self.bug, self.symptom = settings, bug, Symptom(bug.entry.get("match"))
        self.rule = Symptom(bug.entry["minimized"], "minimized") if "minimized" in bug.entry else None
        self.budget = settings.budget(bug)
        self.explanations = bug.entry.get("told-apart", {})
        if not isinstance(self.explanations, dict):
            raise Problem("'told-apart' must be a table from trace hashes to explanations")
        self.installed = [install(settings.cache, bug, release) for release in bug.releases]
        key = digest(METHOD, [settings.build / "tools" / tool for tool in ("octo-sim", "octo-min")], bug.entry["match"],
                     [folder.parent.name for folder in self.installed], settings.first_seed, self.budget)
        self.folder = settings.cache.folder / ("set-aside" if bug.is_set_aside else "results") / f"{bug.name}-{key}"

    def step(self, name: str, make: Callable[[], Table | None]) -> Table:
        return step(self.folder / f"{name}.json", make)

    def search(self, subject: Subject, budget: float) -> Search:
        name = f"search-{subject.folder.name}{'-short' * (budget < self.budget)}"
        return Search(**self.step(name, lambda: dataclasses.asdict(
            subject.search(self.symptom, self.settings.first_seed, budget))))

    def score(self) -> Score:
        with locked(self.folder):
            buggy, *others = (subject_make(self.bug, self.settings.build, installed, self.folder / release)
                              for release, installed in zip(self.bug.releases, self.installed))
            fixed = others[0] if others else None
            self.step("start-buggy", lambda: buggy.start_check(self.symptom))
            for other in others:
                self.step("start-fixed", lambda: other.start_check(None))
            score = Score(self.folder, self.search(buggy, self.budget))
            if self.rule:
                self.count_by_plan(score, self.rule, buggy, fixed)
            elif fixed:
                self.count_by_search(score, fixed)
            score.defects += score.search.defects
            if score.found and score.search.find and self.settings.loop and fixed:
                self.loop(score, score.search.find, buggy, fixed)
            return score

    def count_by_search(self, score: Score, fixed: Subject) -> None:
        if find := score.search.find:
            score.notes.append(run_text(find))
            seconds = max(self.budget * CHECK_FLOOR, score.search.seconds * CHECK_FACTOR)
            check = self.search(fixed, min(self.budget, seconds))
            check.find = check.find or self.find_repeat(find, fixed)
            score.found = self.is_lacking(score, find, check)

    def count_by_plan(self, score: Score, rule: Symptom, buggy: Subject, fixed: Subject | None) -> None:
        """The search goes on after a find that has another cause."""
        search = score.search
        for number in range(1, RULE_FINDS + 1):
            if not (find := search.find):
                return
            score.notes.append(run_text(find))
            score.found = self.has_cause(score, f"find-{number}", rule, buggy, fixed)
            if score.found or number == RULE_FINDS:
                return
            seed = int(find["seed"]) + (not find["sweep"])
            search.extend(Search(**self.step(f"search-buggy-{number + 1}", lambda: dataclasses.asdict(
                buggy.search(self.symptom, seed, self.budget - search.seconds, may_sweep=False)))))

    def has_cause(self, score: Score, name: str, rule: Symptom, buggy: Subject, fixed: Subject | None) -> bool:
        """Minimizes the latest find, and checks the rule on the run of that plan."""
        plan = self.folder / f"{name}.plan"

        def minimize() -> Table:
            shutil.copy(buggy.folder / "find.plan", plan)  # The minimizer replaces it with each better one.
            _, command = buggy.result("octo-min", ["find.plan", "--same-seed", "-o", f"../{plan.name}"],
                                      self.budget * RULE_SHARE)
            return {"failure": None if command.status in (0, meter.STOPPED) else failure_text(command)}

        def fits(subject: Subject) -> bool:
            step = f"{name}-{subject.folder.name}"
            log = self.folder / f"{step}.log"

            def replay() -> Table:
                run, output = subject.inspect("--replay", f"../{plan.name}")
                log.write_text(output)
                return run
            run = self.step(step, replay) | {"plan": plan.read_text()}
            return self.symptom.is_shown(run, log.read_text) and rule.is_shown(run, log.read_text)

        if failure := self.step(f"{name}-minimize", minimize)["failure"]:
            score.defects.append(failure)
        if not fits(buggy):
            score.notes.append(f"{plan.name}, its minimized plan, does not show the cause")
            return False
        if fixed and fits(fixed):
            score.notes.append(f"{plan.name}, its minimized plan, gives the fixed release the symptom too")
            return False
        score.notes.append(f"{plan.name}, its minimized plan, shows the cause" +
                           ", and the fixed release lacks the symptom with it" * bool(fixed))
        return True

    def find_repeat(self, find: Table, fixed: Subject) -> Table | None:
        """Returns the find's run on the fixed release, if it has the symptom. A slower search may not get that far."""
        words = ["--replay", "../buggy/find.plan"] if find["sweep"] else fixed.repeat_words(find)
        run = self.step("find-fixed", lambda: judged(fixed, self.symptom, *words))
        return run | {"sweep": find["sweep"]} if run["shown"] else None

    def is_lacking(self, score: Score, find: Table, fixed: Search) -> bool:
        """Says whether a search of the fixed release has shown that it lacks the bug."""
        score.defects += [text for text in fixed.defects if text not in score.defects]
        explanation = self.explanations.get(find["hash"])
        decided = fixed.runs - fixed.undecided
        if fixed.find:
            notes = [f"the fixed release has the symptom too: {run_text(fixed.find)}"]
            notes += [f"told apart: {explanation}"] if explanation else []
        elif decided:
            notes = [f"the fixed release lacks the symptom in {decided} runs"]
        else:
            notes = ["no run of the fixed release has reached a verdict in time"]
        score.notes += [note for note in notes if note not in score.notes]
        return bool(explanation if fixed.find else decided)

    def tool(self, score: Score, name: str, subject: Subject, tool: str, *words: object) -> Table:
        """Returns the tool's JSON, which is empty if it has given none in time."""
        def make() -> Table:
            result, command = subject.result(tool, words, self.budget * LOOP_FACTOR)
            return {"seconds": command.seconds, "result": result or {}, "stopped": command.status == meter.STOPPED,
                    "failure": None if result else failure_text(command)}
        step = self.step(name, make)
        score.loop_seconds += step["seconds"]
        if step["stopped"]:
            score.notes.append(f"{name}: no answer within {self.budget * LOOP_FACTOR:g} CPU seconds")
        elif step["failure"]:
            score.defects.append(step["failure"])
        return dict(step["result"])

    def answers(self, score: Score, subject: Subject, answer: str, known: list[str]) -> bool:
        """Lists each other failure that ends --verify as known, and tries again, as a user would."""
        for attempt in range(KNOWN_ROUNDS):
            name = f"verify-{subject.folder.name}" + f"-{attempt}" * (attempt > 0)
            (subject.folder / "others.known").write_text("".join(f"{entry}\n" for entry in known))
            result = self.tool(score, name, subject, "octo-sim", "--verify", "../minimized.plan", "--record",
                               "verify.plan", "--known", "others.known")
            if result and result["answer"] != answer:
                score.notes.append(f"{name}: {result['answer'].replace('_', ' ')}: {result['why']}")
            if result.get("answer") != "fails_differently":
                break
            known = [*known, result["signature"]]
        return result.get("answer") == answer

    def loop(self, score: Score, find: Table, buggy: Subject, fixed: Subject) -> None:
        if not self.tool(score, "minimize", buggy, "octo-min", "find.plan", "-o", "../minimized.plan"):
            return
        if not self.step("minimized", lambda: judged(buggy, self.symptom, "--replay", "../minimized.plan"))["shown"]:
            score.notes.append("the minimized plan has lost the symptom")
            return
        fails = self.answers(score, buggy, "still_fails", [])
        search = self.search(fixed, self.budget)
        score.loop_seconds += search.seconds
        lacks = self.is_lacking(score, find, search)
        # Another defect may have the find's signature. A try of the plan that fails so is then `known`, and not `fixed`.
        score.verified = self.answers(score, fixed, "fixed", list(search.others)) and fails and lacks


def judged(subject: Subject, symptom: Symptom, *words: object) -> Table:
    run, output = subject.inspect(*words)
    return run | {"shown": symptom.is_shown(run, lambda: output)}
