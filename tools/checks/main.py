"""Runs the project's checks, and first installs the Debian packages that they need.

By default it makes one build and runs the short part of each stage: format checks, the checks of
purity and the binary interface, most unit tests, golden tests, tests of unmodified programs, one
real cluster, stored trace hashes and 60 seeds.

--changed runs the part of --full that a change can affect, by the table in tools/checks/changes.py.
It adds repetitions: more seeds and crash points of the kernel, and its tests with sanitizers. It
begins with the short parts, and stops after the first stage that fails.
--soak gives its time to the long stages, the least recently begun first, with new seeds. It then
stops what is running, except for an installation.

An interrupted or failed run goes on with --resume. The checks that have passed are listed in
build-check-journal.txt, which is valid in any checkout. After a change to a source file they run
again. A change to a page of the manual, a test script, a planted bug or the simulation of programs
spares the long checks that do not use it.

At the end come the ten most expensive parts, and commands that repeat the failures.
The last line is "N passed, N failed, N skipped". The exit status is 0 if nothing failed, 1 if
something did, and 2 for bad usage. Builds are kept in build-check-* and reused.
"""
import argparse
import contextlib
import os
import re
import signal
import subprocess
import sys

import programs
import stages
from builds import BuildFailed
from changes import Selection, changed_since, new_files
from journal import Journal, Sources
from report import DEADLINE, ROOT, Report, TimeIsOver
from rotation import Rotation
from scope import Scope, Stage

STAGES = {stage.__name__: stage for stage in stages.FULL + stages.CHANGED_ONLY + stages.LONG}


def seconds(text: str) -> int:
    if not re.fullmatch(r"[1-9][0-9]{0,5}[smh]", text):
        raise argparse.ArgumentTypeError(f"needs a time such as 90s, 15m or 8h, not '{text}'")
    return int(text[:-1]) * {"s": 1, "m": 60, "h": 3600}[text[-1]]


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="tools/check", description=__doc__, allow_abbrev=False,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="stages:\n" + "\n".join(f"  {name:<13}{stage.__doc__}" for name, stage in STAGES.items()))
    extent = parser.add_mutually_exclusive_group()
    extent.add_argument("--full", action="store_true",
                        help="every test, in one of three builds; more seeds, kept plans, planted bugs")
    extent.add_argument("--remaining", action="store_true", help="only what --full adds to the default")
    extent.add_argument("--long", action="store_true",
                        help="--full, and the long stages: " + ", ".join(stage.__name__ for stage in stages.LONG))
    extent.add_argument("--changed", nargs="?", const="", metavar="COMMIT",
                        help="what the changes since COMMIT can affect; by default those that the upstream branch "
                             "lacks, or else HEAD")
    extent.add_argument("--soak", type=seconds, metavar="TIME", help="long stages for so long, as in 15m or 8h")
    extent.add_argument("--update", action="store_true",
                        help="refresh all golden data: hashes, traces, diagrams, the manual's output, known seeds")
    parser.add_argument("--quick", action="store_true", help="fewer seeds and crash points in each stage")
    parser.add_argument("--only", choices=STAGES, metavar="STAGE", action="append",
                        help="all of this stage, with the repetitions of --changed; may be given again")
    parser.add_argument("--resume", action="store_true", help="leave out what has passed with these sources")
    parser.add_argument("--fail-on-skip", action="store_true", help="count an unexpected skip as a failure")
    parser.add_argument("--list", action="store_true", help="list the stages; with --changed, those that it would run")
    options = parser.parse_args()
    if options.resume and (options.update or options.soak):
        parser.error("--update and --soak cannot be resumed")
    if options.soak and any(STAGES[name] not in stages.LONG for name in options.only or []):
        parser.error("--soak runs only the long stages")
    if options.changed is not None:
        if options.only:
            parser.error("--changed and --only both select stages; give one of them")
        try:
            options.changed = changed_since(ROOT, options.changed)
        except ValueError as error:
            parser.error(str(error))
    return options


def clocks() -> tuple[float, float]:
    """The elapsed time and the CPU time of all finished commands, in seconds."""
    times = os.times()
    return times.elapsed, times.children_user + times.children_system


def duration(began: tuple[float, float]) -> str:
    elapsed, cpu = (round(now - then) for now, then in zip(clocks(), began))
    return f"{elapsed // 60} min {elapsed % 60} s ({cpu} s of CPU time)"


def run_stage(stage: Stage, scope: Scope) -> None:
    journal, began, before = scope.report.journal, clocks(), scope.report.count()
    # The checks of the other stages search the tree, or leave it to Meson which script they run.
    journal.narrow = stage in stages.LONG and stage is not stages.matrix
    journal.unused = programs.FOLDERS if stage in stages.WITHOUT_PROGRAMS else ()
    name = "timed tests and postponed checks" if stage is stages.run_postponed else stage.__name__
    waiting = len(scope.postponed)
    try:
        stage(scope)
    except TimeIsOver:
        print(f"== {name} was stopped after {duration(began)}; its unfinished checks have no result", flush=True)
        raise
    left = len(scope.postponed) - waiting
    if left or scope.report.count() > before:
        print(f"== {name} took {duration(began)}" + f", and left {left} of its checks for later" * (left > 0), flush=True)


def soak(chosen: list[Stage], scope: Scope, rotation: Rotation) -> None:
    """Runs stages in turn until the deadline. A stage that has failed, or has checked nothing, is not repeated."""
    report = scope.report
    with contextlib.suppress(TimeIsOver):
        while chosen and not DEADLINE.has_passed():
            stage = rotation.least_recent(chosen)
            failed, checked = len(report.failed), report.passed - report.prepared
            scope.seed_base = rotation.begin(stage, resume=False)
            run_stage(stage, scope)
            if len(report.failed) > failed or report.passed - report.prepared == checked:
                chosen = [other for other in chosen if other is not stage]
    if report.passed == report.prepared and not report.failed:
        report.result("the soak", False, "No check has finished in that time.")


def changed(chosen: list[Stage], scope: Scope) -> None:
    """Runs the short parts of the stages before the others, and stops after the first stage that fails."""
    for short in True, False:
        part = Scope(scope.report, short, not short, scope.quick, scope.select, scope.repeats)
        for stage in *chosen, stages.run_postponed:
            run_stage(stage, part)
            if scope.report.failed:
                print("stopped after the first stage that failed")
                return


def chosen_stages(options: argparse.Namespace, selection: Selection) -> list[Stage]:
    if options.changed:
        return [stage for name, stage in STAGES.items() if name in selection.stages()]
    if options.update:
        return [stages.update]
    return [STAGES[name] for name in options.only or []] or (
        stages.LONG if options.soak else stages.FULL + stages.LONG * options.long)


def main() -> int:
    options = arguments()
    if options.list and not options.changed:
        print("\n".join(STAGES))
        return 0
    began = clocks()
    sources = Sources(ROOT, stages.source_files() + new_files(ROOT))
    selection = Selection(options.changed or [], sources)
    chosen = chosen_stages(options, selection)
    if options.changed:
        print("stages:", *(stage.__name__ for stage in chosen))
        print("tests of `builds`:", "; ".join([*selection.test_patterns(), "those that name a changed file"]), flush=True)
        if options.list:
            return 0
    if options.soak:
        DEADLINE.set(options.soak)
        for number in signal.SIGINT, signal.SIGTERM:  # These do not reach the commands, which have their own sessions.
            signal.signal(number, lambda *_: DEADLINE.set(0))
    journal = Journal(ROOT / "build-check-journal.txt", sources, options.resume)
    rotation = Rotation(ROOT / "build-check-rotation.txt")
    scope = Scope(Report(options.fail_on_skip, journal), short=not options.remaining, quick=options.quick,
                  remaining=any((options.full, options.remaining, options.long, options.only, options.changed,
                                 options.soak)), repeats=bool(options.changed or options.only))
    if options.changed:
        scope.select = selection.tests
    packages = ("--long" if {stages.recipes, stages.aarch64, *programs.STAGES} & set(chosen) else
                "--full" if scope.remaining or options.update else "--check")
    if subprocess.run([ROOT / "tools/install", packages]).returncode != 0:
        return 1
    try:
        if options.soak:
            soak(chosen, scope, rotation)
        elif options.changed:
            changed(chosen, scope)
        else:
            for stage in *(stage for stage in chosen if stage not in stages.LONG), stages.run_postponed:
                run_stage(stage, scope)
            for stage in (stage for stage in chosen if stage in stages.LONG):
                scope.seed_base = rotation.begin(stage, options.resume)
                run_stage(stage, scope)
    except BuildFailed as failure:
        print(f"stopped, because the build '{failure}' failed")
    print(f"== all stages took {duration(began)}")
    scope.report.print_costs()
    return scope.report.close()


if __name__ == "__main__":
    sys.exit(main())
