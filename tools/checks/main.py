"""Runs the project's checks, and first installs the Debian packages that they need.

By default it makes one build and runs the short part of each stage: format checks, the checks of
purity and the binary interface, most unit tests, golden tests, tests of unmodified programs, one
real cluster, stored trace hashes and 60 seeds.

A pass is remembered by a digest of the check's inputs: its command, scripts and data, the sources
and flags of the programs that it runs, and the versions of its tools. --changed, --gate and
--resume leave out the checks that have passed with the same digest, and never failed with it. All
results go to build-check-journal.txt. --changed, --gate and --full also renew .ci/passed.txt; commit that file.

--soak gives its time to the long stages, the least recently begun first, with new seeds. It then
stops what is running, except for an installation.

At the end come the ten most expensive parts, and commands that repeat the failures.
The last line is "N passed, N failed, N skipped". The exit status is 0 if nothing failed, 1 if
something did, and 2 for bad usage. Builds are kept in build-check-* and reused.
"""
# Reads: tools/checks/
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
from inputs import Inputs
from journal import Journal
from report import DEADLINE, ROOT, Report, TimeIsOver
from rotation import Rotation
from scope import Scope, Stage
from tree import RECORD, Tree, source_files

STAGES = {stage.__name__: stage for stage in stages.FULL + stages.LONG}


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
    extent.add_argument("--changed", action="store_true",
                        help="the checks of --full whose inputs have changed since they last passed; the short ones "
                             "come first, and a stage that fails ends the run")
    extent.add_argument("--gate", action="store_true",
                        help="those checks, and some that always run: the samples of releases, the tests of programs, "
                             "seeds with sanitizers and a few real nodes. .ci/run runs the default and then this")
    extent.add_argument("--full", action="store_true",
                        help="every test, in one of three builds; more seeds, kept plans, planted bugs")
    extent.add_argument("--long", action="store_true", help="--full with its repetitions, and the long stages: " +
                        ", ".join(stage.__name__ for stage in stages.LONG))
    extent.add_argument("--soak", type=seconds, metavar="TIME", help="long stages for so long, as in 15m or 8h")
    extent.add_argument("--update", action="store_true",
                        help="refresh all golden data: hashes, traces, diagrams, the manual's output, known seeds")
    parser.add_argument("--quick", action="store_true", help="fewer seeds and crash points in each stage")
    parser.add_argument("--only", choices=STAGES, metavar="STAGE", action="append",
                        help="all of this stage, with its repetitions; may be given again")
    parser.add_argument("--resume", action="store_true", help="leave out what has passed with the same inputs")
    parser.add_argument("--fail-on-skip", action="store_true", help="count an unexpected skip as a failure")
    parser.add_argument("--list", action="store_true", help="list the stages; with --changed or --gate, the checks that would run")
    options = parser.parse_args()
    if options.resume and (options.update or options.soak):
        parser.error("--update and --soak cannot be resumed")
    if options.soak and any(STAGES[name] not in stages.LONG for name in options.only or []):
        parser.error("--soak runs only the long stages")
    if options.only and (options.changed or options.gate):
        parser.error("--only selects stages, and --changed and --gate select checks; give one of them")
    return options


def clocks() -> tuple[float, float]:
    """The elapsed time and the CPU time of all finished commands, in seconds."""
    times = os.times()
    return times.elapsed, times.children_user + times.children_system


def duration(began: tuple[float, float]) -> str:
    elapsed, cpu = (round(now - then) for now, then in zip(clocks(), began))
    return f"{elapsed // 60} min {elapsed % 60} s ({cpu} s of CPU time)"


def run_stage(stage: Stage, scope: Scope) -> None:
    began, before = clocks(), scope.report.count()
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
        part = Scope(scope.report, short, not short, scope.quick)
        for stage in *chosen, stages.run_postponed:
            run_stage(stage, part)
            if scope.report.failed:
                print("stopped after the first stage that failed")
                return


def chosen_stages(options: argparse.Namespace) -> list[Stage]:
    if options.update:
        return [stages.update]
    return [STAGES[name] for name in options.only or []] or (
        stages.LONG if options.soak else stages.FULL + stages.LONG * options.long)


def main() -> int:
    options = arguments()
    selects = options.changed or options.gate
    if options.list and not selects:
        print("\n".join(STAGES))
        return 0
    began = clocks()
    chosen = chosen_stages(options)
    if options.soak:
        DEADLINE.set(options.soak)
        for number in signal.SIGINT, signal.SIGTERM:  # These do not reach the commands, which have their own sessions.
            signal.signal(number, lambda *_: DEADLINE.set(0))
    journal = Journal(Inputs(Tree(ROOT, source_files(ROOT))), ROOT / "build-check-journal.txt", ROOT / RECORD)
    journal.remembers, journal.is_gate = selects or options.resume, options.gate
    journal.renews = (selects or options.full) and not (options.only or options.quick or options.list)
    rotation = Rotation(ROOT / "build-check-rotation.txt")
    scope = Scope(Report(options.fail_on_skip, journal, only_lists=options.list), short=True, quick=options.quick,
                  remaining=any((selects, options.full, options.long, options.only, options.soak)),
                  repeats=bool(options.long or options.only))
    packages = ("--long" if {stages.recipes, stages.aarch64, *programs.STAGES} & set(chosen) else
                "--full" if scope.remaining or options.update else "--check")
    flags = ["--packages", "git", "mmdebstrap"] if chosen == [programs.bare] else [packages]
    if subprocess.run([ROOT / "tools/install", *flags]).returncode != 0:
        return 1
    try:
        if options.list:
            for stage in chosen:
                stage(scope)
            return 0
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
    if not scope.report.failed:
        journal.forget_unseen()
    print(f"== all stages took {duration(began)}")
    scope.report.print_costs()
    return scope.report.close()


if __name__ == "__main__":
    sys.exit(main())
