"""Makes small changes by rule in kernel/ and server/, and hunts each with the default seeds (docs/internals/mutants.md).

A survivor is "provoked" if a run has another trace hash than the clean build's: a check is missing, and the report
shows the first event that differs. If it is "never provoked" or "never reached", a workload is missing. Only runs
that reach a mutant's statement are made. The clean build's runs are kept in DIR/bugs for later hunts.

exit status: 0 every mutant is caught or argued to be harmless; 1 another one survived; 2 bad usage or input;
3 the harness failed, or the hunt is incomplete
"""
# Reads: kernel/ server/
import argparse
import concurrent.futures
import functools
import itertools
import os
import re
import signal
import sys
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path

from . import farm, report, trials
from .build import PLANTED, PROGRAM, ROOT, Bad, MesonBuild, tool
from .hunt import Hunt, Quarry
from .process import Limits, Runner
from .programs import Programs
from .results import Result, Results, Settings, read_harmless, read_results, resume
from .rules import Mutant, mutants_of, sample
from .survey import Survey
from .trials import FUZZ, HUNTS, SCENARIOS, SEEDS, SUITES, TESTS, Trial


def is_wanted(words: list[str]) -> bool:
    return any(word.partition("=")[0] in ("--generate", "--mutant", "--report") for word in words)


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"needs a whole number above 0, not '{text}'")
    return int(text)


def seconds(text: str) -> float:
    if not re.fullmatch(r"\d{1,6}(\.\d+)?", text) or float(text) == 0:
        raise argparse.ArgumentTypeError(f"needs seconds above 0 and below a million, not '{text}'")
    return float(text)


def hunt_names(text: str) -> list[str]:
    names = list(HUNTS[1:]) if text == "all" else text.split(",")
    if not set(names) <= set(HUNTS[1:]):
        raise argparse.ArgumentTypeError(f"needs all, or some of {','.join(HUNTS[1:])}, not '{text}'")
    return names


def arguments(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="octo-bugs", allow_abbrev=False, description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_mutually_exclusive_group(required=True).add_argument
    add("--generate", metavar="N", type=positive, help="hunt a sample of N mutants")
    add("--mutant", metavar="ID", action="append", help="hunt this mutant, and keep its program; may be repeated")
    add("--report", metavar="FILE", type=Path, help="report on stored results")
    add = parser.add_argument
    add("--seed", metavar="S", type=int, default=1, help="selects the sample (default 1)")
    add("--under", metavar="PREFIX", action="append", help="only files such as kernel/raft/; may be repeated")
    add("--list", action="store_true", help="print the mutants as diffs, and do not hunt them")
    add("--results", metavar="FILE", type=Path, help="store the results as JSON, and resume if FILE exists")
    add("--baseline", metavar="FILE", type=Path, help="compare with these earlier results")
    add("--harmless", metavar="FILE", type=Path, default=ROOT / "tests/bugs/harmless-mutants.txt",
        help="arguments that survivors are harmless (default tests/bugs/harmless-mutants.txt)")
    add("--with", dest="hunts", metavar="HUNT,...", type=hunt_names, default=[],
        help=f"hunt the survivors further, in this order; all is {','.join(HUNTS[1:])}; may be added on resuming")
    add("--every-hunt", action="store_true", help="give the mutants that are already caught to those hunts too")
    add("--farm", action="store_true",
        help="hunt with the defaults of octo-farm --for, in place of the default seeds and with their CPU time")
    add("--seeds", metavar="N", type=positive, default=1000, help="use the default seeds 1..N (default 1000)")
    add("--cpu", metavar="SECONDS", type=seconds, default=30.0,
        help="CPU time of the default seeds for each mutant (default 30)")
    for hunt, what, cpu in ((TESTS, "unit tests", 20.0), (FUZZ, "fuzz corpora", 5.0), (SCENARIOS, "scenarios", 20.0)):
        add(f"--{hunt}-cpu", metavar="SECONDS", type=seconds, default=cpu,
            help=f"likewise for the {what} (default {cpu:g})")
    add("--scenario-seeds", metavar="N", type=positive, default=10,
        help="a mutant gets the scenarios that reach it within their first N seeds (default 10)")
    add("--hang", metavar="SECONDS", type=seconds, default=10.0, help="CPU time for one seed (default 10)")
    add("--memory", metavar="MIB", type=positive, default=2048, help="resident memory of a simulator (default 2048)")
    add("--source", metavar="DIR", type=Path, default=ROOT, help="the checkout to test (default: this one)")
    add("--build", metavar="DIR", type=Path,
        help="works in DIR/bugs, and reuses an optimized Meson build in DIR (default: build in the checkout)")
    add("--cc", metavar="COMPILER", default=os.environ.get("CC"), help="default $CC, that of the build, or gcc")
    add("--jobs", metavar="N", type=positive, default=len(os.sched_getaffinity(0)),
        help="mutants that are hunted at a time (default: one per CPU)")
    options = parser.parse_args(words)
    if options.results and (options.list or not options.generate):
        parser.error("--results needs --generate, without --list")
    if options.list and (options.report or options.baseline):
        parser.error("--list excludes --report and --baseline")
    if options.hunts and (options.list or options.report):
        parser.error("--with excludes --list and --report")
    if options.farm and (options.hunts or options.list or options.report):
        parser.error("--farm excludes --with, --list and --report")
    if options.every_hunt and not options.hunts:
        parser.error("--every-hunt needs --with")
    return options


def select(options: argparse.Namespace, programs: Programs, results: Results) -> Iterator[Mutant]:
    """Yields the wanted mutants. It compiles each one that has no result yet."""
    def is_usable(mutant: Mutant) -> bool:
        if mutant.id not in results.mutants and mutant.id not in results.replaced:
            defect = programs.defect(mutant)
            if defect is not None:
                results.replaced[mutant.id] = defect
        return mutant.id not in results.replaced

    prefixes = tuple(results.settings.under)
    mutants = {mutant.id: mutant for file, text in programs.sources.items() if file.startswith(prefixes)
               for mutant in mutants_of(file, text)}
    for prefix in options.under or []:
        if not any(mutant.file.startswith(prefix) for mutant in mutants.values()):
            raise Bad(f"there are no mutants under '{prefix}'")
    if options.generate:
        return itertools.islice(sample(mutants.values(), options.seed, is_usable), min(options.generate, len(mutants)))
    for name in options.mutant:
        if name not in mutants:
            raise Bad(f"no mutant has the ID '{name}'; its statement may have changed")
        if not is_usable(mutants[name]):
            raise Bad(f"the mutant {name} {results.replaced[name]}")
    return (mutants[name] for name in dict.fromkeys(options.mutant))


def budget(options: argparse.Namespace, hunt: str) -> float:
    return float(options.cpu if hunt == SEEDS else getattr(options, f"{hunt}_cpu"))


def budget_text(options: argparse.Namespace, hunt: str) -> str:
    reach = f" in those that reach it within {options.scenario_seeds} seeds" if hunt == SCENARIOS else ""
    return f"{budget(options, hunt):g} CPU s for each mutant{reach}"


def make_hunts(options: argparse.Namespace, programs: Programs, runner: Runner) -> dict[str, Hunt | farm.FarmHunt]:
    build = programs.build
    if options.farm:
        return {SEEDS: farm.FarmHunt(build.target(farm.PROGRAM), build.target(PROGRAM),
                                     Limits(options.cpu, options.hang, options.memory), runner, programs.clean_target)}
    series = {SEEDS: [[Trial(build.target(PROGRAM), seed=seed) for seed in range(1, options.seeds + 1)]]}
    for name in options.hunts:
        series[name] = trials.scenarios(build) if name == SCENARIOS else [[test] for test in trials.tests(build, name)]
    tool(["ninja", f"-j{options.jobs}", *{one[0].target for some in series.values() for one in some}], build.meson,
         "the clean programs do not build")
    programs.probe(options.jobs)
    survey = Survey(programs, runner, options.jobs)
    return {name: Hunt(name, series[name], options.scenario_seeds if name == SCENARIOS else options.seeds,
                       Limits(budget(options, name), options.hang, options.memory), runner, survey,
                       programs.clean_target) for name in series}


def hunt_all(options: argparse.Namespace, programs: Programs, results: Results, mutants: Iterator[Mutant]) -> None:
    runner = Runner(programs.build.meson)
    hunts = make_hunts(options, programs, runner)
    simulator = programs.build.target(PROGRAM)
    lock = threading.Lock()  # protects `mutants` and `results`

    def save() -> None:
        if options.results:
            results.write(options.results)

    def pursue(mutant: Mutant, folder: Path) -> None:
        @functools.cache
        def program(target: str) -> Path:
            kept = options.mutant and target == simulator
            return programs.link(mutant, target, programs.build.folder if kept else folder)

        result = results.mutants.get(mutant.id) or Result(mutant.id, mutant.rule, mutant.file, mutant.line(),
                                                          mutant.function, mutant.diff(), {})
        while (name := results.next_hunt(mutant.id)) is not None:
            explain = not any(outcome.caught_by or outcome.difference for outcome in result.hunts.values())
            outcome = hunts[name].pursue(Quarry(programs.layout.place(mutant), program, explain))
            with lock:
                result.hunts[name] = outcome
                results.mutants[mutant.id] = result
                save()
        kept = f"\nits simulator is {program(simulator)}" if options.mutant else ""
        with lock:
            print(f"[{results.finished()}/{results.planned}] {report.title(result)} {report.verdicts(result)}{kept}",
                  file=sys.stderr)

    def work() -> None:
        while not runner.cancelled.is_set():
            with lock:
                mutant = next((mutant for mutant in mutants if results.next_hunt(mutant.id)), None)
            if mutant is None:
                return
            with tempfile.TemporaryDirectory(dir=programs.scratch) as folder:
                pursue(mutant, Path(folder))

    save()
    for hunt in hunts.values():
        hunt.prepare()
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        try:
            workers = [pool.submit(work) for _ in range(min(options.jobs, results.planned))]
            for worker in concurrent.futures.as_completed(workers):
                worker.result()
        finally:
            runner.cancelled.set()
    if len(results.mutants) < results.planned:
        print(f"octo-bugs: there are only {len(results.mutants)} usable mutants", file=sys.stderr)
        results.planned = len(results.mutants)
        save()


def generate(options: argparse.Namespace) -> Results:
    if not (options.source / PROGRAM).is_file():
        raise Bad(f"{options.source} is not a checkout of Octo")
    build = MesonBuild(options.build or options.source / "build", options.cc, options.source)
    # A build that has one unit test has all tests.
    tests = sorted(options.source.glob("tests/unit/test_*.c"))[:1] if SUITES.keys() & options.hunts else []
    build.prepare({PROGRAM, *[farm.PROGRAM] * options.farm,
                   *(str(test.relative_to(options.source)) for test in tests)})
    build.folder.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="mutants-", dir=build.folder) as scratch:
        programs = Programs(build, Path(scratch))
        settings = Settings(options.seed, sorted(options.under or PLANTED), programs.identity(), programs.compiler(),
                            options.cpu, options.hang, options.memory, 0 if options.farm else options.seeds, options.farm)
        results = resume(options.results, settings, {hunt: budget_text(options, hunt) for hunt in options.hunts})
        results.every_hunt = results.every_hunt or options.every_hunt
        wanted = options.generate or len(set(options.mutant))
        if wanted < results.planned:
            raise Bad(f"{options.results} has a sample of {results.planned}, which cannot shrink; --report prints it")
        results.planned = wanted
        mutants = select(options, programs, results)
        if options.list:
            for mutant in mutants:
                print(f"{mutant.id} {mutant.file}:{mutant.line()} ({mutant.rule})\n{mutant.diff()}", flush=True)
        else:
            hunt_all(options, programs, results, mutants)
    return results


def main(words: list[str]) -> int:
    options = arguments(words)
    harmless = read_harmless(options.harmless)
    baseline = read_results(options.baseline) if options.baseline else None
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        results = read_results(options.report) if options.report else generate(options)
    except KeyboardInterrupt:
        print(f"octo-bugs: interrupted{'; the same command resumes' if options.results else ''}", file=sys.stderr)
        return 3
    if options.list:
        return 0
    print(*report.report(results, harmless), *(report.comparison(results, baseline) if baseline else []), sep="\n")
    if results.finished() < results.planned:
        return 3
    return int(any(not result.is_caught() and name not in harmless for name, result in results.mutants.items()))
