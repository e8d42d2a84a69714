#!/usr/bin/env python3
"""Scores a build of Octo on real, fixed bugs of public projects. README.md in this folder has the rules.

The exit status is 1 if something could not be installed or run, or if fewer bugs are found than --at-least demands.
It is 2 for bad usage.
"""
import argparse
import dataclasses
import functools
import math
import os
import pathlib
import re
import shlex
import signal
import sys
import tempfile
import textwrap
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

from cache import Cache, default_folder, locked
from catalog import FLAKY, NEWEST, Bug, Problem, bugs_read
from flaky import baselines, subject_make
from install import install
from score import Measurement, Score, Settings, judged
from subject import LAST_SEED, RUN_SECONDS
from symptom import Symptom
from times import WAYS, timed

Result = TypeVar("Result")
Report = tuple[bool, list[str]]  # whether all went well, and the lines to print


def change_read(word: str) -> tuple[str, str]:
    if not (match := re.fullmatch(r"([a-z-]+)=(.+)", word)):
        raise argparse.ArgumentTypeError(f"'{word}' is not of the form KEY=VALUE")
    return match[1], match[2]


def arguments() -> tuple[argparse.Namespace, list[Bug]]:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     allow_abbrev=False)
    add, mode = parser.add_argument, parser.add_mutually_exclusive_group().add_argument
    add("build", type=pathlib.Path, nargs="?", metavar="BUILD", help="a folder with tools/octo-sim and tools/octo-min")
    mode("--loop", action="store_true", help="also minimize each find, and verify it with the bug and with the fix")
    mode("--times", choices=WAYS,
         help="only search the buggy release until it shows the cause, with octo-sim's --keep-going or its --findings")
    mode("--install", action="store_true", help="only install both releases; needs no BUILD")
    mode("--try", action="store_true", dest="tries", help="only run one seed without faults on both releases")
    mode("--aimed", action="store_true", help="only replay the plans KIND/aimed/NAME.plan on both releases")
    mode("--newest", action="store_true", help="only search the newest release of each project, and list its failures")
    mode("--findings", action="store_true", help="only replay the plans KIND/findings/NAME-*.plan on the newest release")
    mode("--baselines", action="store_true",
         help="only search the flaky tests in two other ways: as the `check` of a scenario, and by native reruns")
    add("--only", action="append", metavar="NAME|KIND", help="this bug or this kind; may be repeated")
    add("--set-aside", action="store_true",
        help="score the set-aside bugs instead, and print only their total; --only then takes only kinds")
    add("--set", type=change_read, action="append", default=[], dest="changes", metavar="KEY=VALUE",
        help="give each scenario this key of the section `programs`, as in disk-errors=off; may be repeated")
    add("--first-seed", type=int, default=1, metavar="N", help="default: 1")
    add("--seconds", type=float, metavar="S",
        help="the CPU time for each search; default: 300 for maintenance, 120 for replicated, servers and unseen, else 60")
    add("--at-least", type=int, default=0, metavar="N", help="fail if fewer bugs are found")
    add("--jobs", type=int, default=1, metavar="N", help="so many bugs at a time; default: 1")
    add("--cache", type=pathlib.Path, default=default_folder(), metavar="FOLDER", help="default: %(default)s")
    add("--bugs", type=pathlib.Path, default=pathlib.Path(__file__).parent, metavar="FOLDER",
        help="take the kinds from this folder, such as that of another checkout")
    options = parser.parse_args()
    if not options.install:
        if options.build is None:
            parser.error("give the folder of a build")
        for tool in "octo-sim", "octo-min":
            if not os.access(options.build / "tools" / tool, os.X_OK):
                parser.error(f"{options.build}/tools/{tool} is missing")
        options.build = options.build.resolve()
    is_time = options.seconds is None or 0 < options.seconds < math.inf
    if not 0 <= options.first_seed <= LAST_SEED or not is_time or options.jobs < 1:
        parser.error("--first-seed must be a seed, and --seconds and --jobs must be positive")
    modes = {installed: options.install, tried: options.tries, aimed: options.aimed, compared: options.baselines,
             newest: options.newest, findings: options.findings}
    options.work = next((work for work, is_chosen in modes.items() if is_chosen), None)
    if options.set_aside and (options.work or options.times):
        parser.error("--set-aside gives only the total score, and takes no other mode than --loop")
    if any(options.cache.resolve().is_relative_to(folder) for folder in ("/var/tmp", "/dev/shm")):
        parser.error("simulated programs cannot see a cache in /var/tmp or /dev/shm")
    try:
        return options, bugs_choose(options, bugs_read(options.bugs.resolve()))
    except Problem as problem:
        parser.error(str(problem))


def bugs_choose(options: argparse.Namespace, bugs: list[Bug]) -> list[Bug]:
    if not (options.install or options.tries or options.newest or options.findings):
        bugs = [bug for bug in bugs if bug.is_set_aside == options.set_aside]
    for word in options.only or []:
        if options.set_aside and not any(word == bug.folder.name for bug in bugs):
            raise Problem(f"--only {word}: with --set-aside, this must be a kind that has set-aside bugs")
        if not any(word in (bug.name, bug.folder.name) for bug in bugs):
            raise Problem(f"--only {word}: no bug or kind has this name, or it is set aside")
    chosen = [bug for bug in bugs if not options.only or {bug.name, bug.folder.name} & set(options.only)]
    if options.aimed:
        chosen = [bug for bug in chosen if aimed_plan(bug).exists() or bug.name in (options.only or [])]
    if options.baselines:
        chosen = [bug for bug in chosen if bug.is_flaky]
    if options.times:
        chosen = [bug for bug in chosen if not bug.is_flaky]
    if options.newest or options.findings:
        chosen = [bug for bug in chosen if NEWEST in bug.entry and (options.newest or finding_plans(bug))]
    if not chosen:
        raise Problem("there are no such bugs" + " with an aimed plan" * options.aimed +
                      " among the flaky tests" * options.baselines + " with a newest release" * options.newest +
                      " with a finding" * options.findings + " with a scenario" * bool(options.times))
    return [dataclasses.replace(bug, changes=tuple(options.changes)) for bug in chosen]


def each(bugs: list[Bug], jobs: int, work: Callable[[Bug], Result]) -> Iterator[tuple[Bug, Result | Problem]]:
    def attempt(bug: Bug) -> Result | Problem:
        try:
            return work(bug)
        except Problem as problem:
            return problem
        except OSError as error:
            return Problem(str(error))
    with ThreadPoolExecutor(jobs) as pool:
        yield from zip(bugs, pool.map(attempt, bugs))


def show(heading: str, lines: list[str]) -> None:
    print("\n".join([heading, *(textwrap.indent(line, "    ") for line in lines)]), flush=True)


def installed(settings: Settings, bug: Bug) -> Report:
    return True, [f"{release} {bug.entry[release]}: {install(settings.cache, bug, release)}" for release in bug.releases]


def tried(settings: Settings, bug: Bug) -> Report:
    passed, lines = True, []
    for release in bug.releases:
        folder = install(settings.cache, bug, release)
        with tempfile.TemporaryDirectory() as scratch:
            subject = subject_make(bug, settings.build, folder, pathlib.Path(scratch))
            with subject.command("octo-sim", subject.calm_words(settings.first_seed), RUN_SECONDS) as command:
                report = [line for _, line in command]
            by_hand = subject.calm_command(settings.first_seed)
        passed &= command.status == 0
        lines += [f"{release} {bug.entry[release]}, {command.seconds:.1f} CPU seconds: {folder}",
                  *(f"  {line}" for line in [shlex.join(map(str, by_hand)), *report, *command.errors.splitlines()])]
    return passed, lines


def aimed(settings: Settings, bug: Bug) -> Report:
    """The plan has to show the symptom in the buggy release. The result of the fixed one is for the reader."""
    symptom, shown, lines = Symptom(bug.entry.get("match")), [], []
    for release in bug.releases:
        with tempfile.TemporaryDirectory() as scratch:
            subject = subject_make(bug, settings.build, install(settings.cache, bug, release), pathlib.Path(scratch))
            run = judged(subject, symptom, "--replay", subject.plan_adopt(aimed_plan(bug)))
        shown.append(run["shown"])
        lines.append(f"{release}: {'the symptom' if run['shown'] else 'no symptom'}: {run['why'] or run['verdict']}")
    return shown[0], lines


def compared(settings: Settings, bug: Bug) -> Report:
    return True, baselines(bug, settings.build, install(settings.cache, bug, "buggy"), settings.first_seed,
                           settings.budget(bug))


def newest(settings: Settings, bug: Bug) -> Report:
    """No failure is expected, so none ends the search."""
    folder = settings.cache.folder / NEWEST / bug.name
    with locked(folder):
        subject = subject_make(bug, settings.build, install(settings.cache, bug, NEWEST), folder)
        subject.start_check(None)
        search = subject.search(Symptom({"property": "(?!)"}), settings.first_seed, settings.budget(bug))
    lines = [f"{bug.entry[NEWEST]}, {search.runs} runs, {search.undecided} undecided: {folder}"]
    for signature, count in search.others.items():
        lines += [f"runs {count}: {signature}", f"  {search.replays[signature]}"]
    return not search.defects, lines + search.defects


def findings(settings: Settings, bug: Bug) -> Report:
    """Each plan has to fail as its header `expect` says."""
    folder, passed = settings.cache.folder / NEWEST / bug.name, True
    lines = [f"{bug.entry[NEWEST]}: {folder}"]
    with locked(folder):
        subject = subject_make(bug, settings.build, install(settings.cache, bug, NEWEST), folder)
        for plan in finding_plans(bug):
            run = subject.run("--replay", subject.plan_adopt(plan))
            forms = run["signature"], str(run["signature"]).partition(" {")[0]  # A plan may lack the description.
            passed &= any(f"expect {form}" in plan.read_text().splitlines() for form in forms)
            lines.append(f"{plan.name}: {run['why'] or run['verdict']}")
    return passed, lines


def finding_plans(bug: Bug) -> list[pathlib.Path]:
    return sorted(bug.folder.glob(f"findings/{bug.name}-*.plan"))


def aimed_plan(bug: Bug) -> pathlib.Path:
    return bug.folder / "aimed" / f"{bug.name}.plan"


def reports_print(bugs: list[Bug], jobs: int, work: Callable[[Bug], Report]) -> bool:
    failed = 0
    for bug, report in each(bugs, jobs, work):
        passed, lines = (False, [str(report)]) if isinstance(report, Problem) else report
        show(f"{bug.name}: {'ok' if passed else 'error'}", lines)
        failed += not passed
    print(f"{len(bugs) - failed} ok, {failed} failed")
    return failed == 0


def score_print(bug: Bug, score: Score, loop: bool) -> None:
    search = score.search
    outcome = "found" if score.found else "not counted" if search.find else "missed"
    if score.found and loop:
        outcome += ", verified" if score.verified else ", not verified"
    elif not score.found and "cause" in bug.entry:
        outcome += f" (recorded cause: {bug.entry['cause']})"
    others = [f"other failure, runs {count}: {signature}" for signature, count in search.others.items()]
    show(f"{bug.name}: {outcome}, {search.seconds:.{1 + bug.is_flaky}f} CPU seconds", [
        *score.notes, *others, *(f"error: {text}" for text in score.defects),
        f"{search.runs} runs, {search.undecided} undecided: {score.folder}"])


def total_text(title: str, results: list[Score | Problem], loop: bool) -> str:
    scores = [result for result in results if isinstance(result, Score)]
    errors = len(results) - sum(not score.defects for score in scores)
    text = f"{title}: found {sum(score.found for score in scores)} of {len(results)}"
    text += f", verified {sum(score.verified for score in scores)}" * loop
    text += f", {sum(score.search.seconds for score in scores):.0f} CPU seconds of search"
    text += f" and {sum(score.loop_seconds for score in scores):.0f} in the loop" * loop
    return text + f"; {errors} with errors" * (errors > 0)


def scores_print(bugs: list[Bug], options: argparse.Namespace, settings: Settings) -> bool:
    def score(bug: Bug) -> Score:
        return timed(settings, bug, options.times) if options.times else Measurement(settings, bug).score()

    kinds: dict[str, list[Score | Problem]] = {}
    for bug, result in each(bugs, options.jobs, score):
        kinds.setdefault(bug.folder.name, []).append(result)
        if options.set_aside:
            continue
        if isinstance(result, Problem):
            show(f"{bug.name}: error", [str(result)])
        else:
            score_print(bug, result, settings.loop)
    flaky = kinds.pop(FLAKY, [])
    if len(kinds) > 1 and not options.set_aside:
        for kind, results in kinds.items():
            print(total_text(kind, results, settings.loop))
    results = [result for results in kinds.values() for result in results]
    for title, part in ("set aside" if options.set_aside else "open bugs", results), ("flaky tests", flaky):
        if part:
            print(total_text(title, part, settings.loop))
    results += flaky
    sound = [result for result in results if isinstance(result, Score) and not result.defects]
    return len(sound) == len(results) and sum(score.found for score in sound) >= options.at_least


def main() -> bool:
    for number in signal.SIGINT, signal.SIGPIPE:  # The supervisors stop their commands, and finished steps are stored.
        signal.signal(number, signal.SIG_DFL)
    options, bugs = arguments()
    settings = Settings(options.build, Cache(options.cache), options.first_seed, options.seconds, options.loop)
    if options.work:
        return reports_print(bugs, options.jobs, functools.partial(options.work, settings))
    return scores_print(bugs, options, settings)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
