"""Runs the project's checks, and first installs the Debian packages that they need.

By default it makes one build and runs the short part of each stage: format and type checks, the
checks of purity, layers and the binary interface, unit and golden tests, fuzz corpora, samples of
earlier releases, one real cluster, stored trace hashes, 300 seeds, one seed of each scenario, and
the kept plans.

An interrupted or failed run goes on with --resume. The checks that have passed are listed in
build-check-journal.txt, which is valid in any checkout. After a change to a source file they run
again. A change to a page of the manual, a test script, a planted bug or the simulation of programs
spares the long checks that do not use it.

The last line is "N passed, N failed, N skipped". The exit status is 0 if nothing failed, 1 if
something did, and 2 for bad usage. Builds are kept in build-check-* and reused.
"""
import argparse
import os
import subprocess
import sys

import programs
import stages
from builds import BuildFailed
from journal import Journal, Sources
from report import ROOT, Report
from scope import Scope, Stage

STAGES = {stage.__name__: stage for stage in stages.FULL + stages.LONG}


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="tools/check", description=__doc__, allow_abbrev=False,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="stages:\n" + "\n".join(f"  {name:<13}{stage.__doc__}" for name, stage in STAGES.items()))
    extent = parser.add_mutually_exclusive_group()
    extent.add_argument("--full", action="store_true",
                        help="three builds with all their tests, thousands of seeds, planted bugs")
    extent.add_argument("--remaining", action="store_true", help="only what --full adds to the default")
    extent.add_argument("--long", action="store_true",
                        help="--full, and the long stages: " + ", ".join(stage.__name__ for stage in stages.LONG))
    extent.add_argument("--update", action="store_true",
                        help="refresh all golden data: hashes, traces, diagrams, the manual's output, known seeds")
    parser.add_argument("--quick", action="store_true", help="fewer seeds and crash points in each stage")
    parser.add_argument("--only", choices=STAGES, metavar="STAGE", action="append",
                        help="all of this stage and nothing else; may be repeated")
    parser.add_argument("--resume", action="store_true", help="leave out what has passed with these sources")
    parser.add_argument("--fail-on-skip", action="store_true", help="count an unexpected skip as a failure")
    parser.add_argument("--list", action="store_true", help="list the stages")
    options = parser.parse_args()
    if options.resume and options.update:
        parser.error("--update cannot be resumed")
    return options


def clocks() -> tuple[float, float]:
    """The elapsed time and the CPU time of all finished commands, in seconds."""
    times = os.times()
    return times.elapsed, times.children_user + times.children_system


def duration(began: tuple[float, float]) -> str:
    elapsed, cpu = (round(now - then) for now, then in zip(clocks(), began))
    return f"{elapsed // 60} min {elapsed % 60} s ({cpu} s of CPU time)"


def main() -> int:
    options = arguments()
    if options.list:
        print("\n".join(STAGES))
        return 0
    began = clocks()
    chosen = [STAGES[name] for name in options.only or []] or stages.FULL + stages.LONG * options.long
    journal = Journal(ROOT / "build-check-journal.txt", Sources(ROOT, stages.source_files()), options.resume)
    scope = Scope(Report(options.fail_on_skip, journal), short=not options.remaining, quick=options.quick,
                  remaining=options.full or options.remaining or options.long or bool(options.only))
    packages = ("--long" if {stages.recipes, stages.aarch64, *programs.STAGES} & set(chosen) else
                "--full" if scope.remaining or options.update else "--check")
    if subprocess.run([ROOT / "tools/install", packages]).returncode != 0:
        return 1
    order: list[Stage] = [*(stage for stage in chosen if stage in stages.FULL), stages.run_postponed,
                          *(stage for stage in chosen if stage in stages.LONG)]
    if options.update:
        order = [stages.update]
    try:
        for stage in order:
            stage_began, before = clocks(), scope.report.count()
            # The checks of the other stages search the tree, or leave it to Meson which script they run.
            journal.narrow = stage in stages.LONG and stage is not stages.matrix
            journal.unused = programs.FOLDERS if stage in stages.WITHOUT_PROGRAMS else ()
            stage(scope)
            if scope.report.count() > before:
                name = "timed tests and simulations" if stage is stages.run_postponed else stage.__name__
                print(f"== {name} took {duration(stage_began)}", flush=True)
    except BuildFailed as failure:
        print(f"stopped, because the build '{failure}' failed")
    print(f"== all stages took {duration(began)}")
    return scope.report.close()


if __name__ == "__main__":
    sys.exit(main())
