"""Makes small changes by rule in kernel/ and server/, and hunts each with the default seeds (docs/measurements.md).

exit status: 0 every mutant is caught or argued to be harmless; 1 another one survived; 2 bad usage or input;
3 the harness failed, or the hunt is incomplete
"""
import argparse
import concurrent.futures
import itertools
import os
import re
import signal
import sys
import tempfile
import threading
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path

from . import report
from .build import PLANTED, PROGRAM, ROOT, Bad, MesonBuild
from .hunt import Hunter, Limits
from .programs import Programs
from .results import Result, Results, Settings, read_harmless, read_results, resume
from .rules import Mutant, mutants_of, sample


def is_wanted(words: list[str]) -> bool:
    return any(word.partition("=")[0] in ("--generate", "--mutant", "--report") for word in words)


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"wants a whole number above 0, not '{text}'")
    return int(text)


def seconds(text: str) -> float:
    if not re.fullmatch(r"\d{1,6}(\.\d+)?", text) or float(text) == 0:
        raise argparse.ArgumentTypeError(f"wants seconds above 0 and below a million, not '{text}'")
    return float(text)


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
    add("--cpu", metavar="SECONDS", type=seconds, default=30.0, help="CPU time for each mutant (default 30)")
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


def hunt_all(options: argparse.Namespace, programs: Programs, results: Results, mutants: Iterator[Mutant]) -> None:
    hunter = Hunter(programs.clean, Limits(options.cpu, options.hang, options.memory))
    lock = threading.Lock()  # protects `mutants` and `results`

    def save() -> None:
        if options.results:
            results.write(options.results)

    def work() -> None:
        while not hunter.cancelled.is_set():
            with lock:
                mutant = next((mutant for mutant in mutants if mutant.id not in results.mutants), None)
            if mutant is None:
                return
            program = programs.link(mutant, programs.build.folder if options.mutant else programs.scratch)
            outcome, clean_failures = hunter.hunt(program)
            result = Result(mutant.id, mutant.rule, mutant.file, mutant.line(), mutant.function, mutant.diff(),
                            clean_failures=clean_failures, **asdict(outcome))
            with lock:
                results.mutants[mutant.id] = result
                save()
                print(f"[{len(results.mutants)}/{results.planned}] {report.title(result)} {report.verdict(result)}",
                      file=sys.stderr)
                if options.mutant:
                    print(f"its simulator is {program}", file=sys.stderr)
                else:
                    program.unlink()

    save()
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        try:
            workers = [pool.submit(work) for _ in range(min(options.jobs, results.planned))]
            for worker in concurrent.futures.as_completed(workers):
                worker.result()
        finally:
            hunter.cancelled.set()
    if len(results.mutants) < results.planned:
        print(f"octo-bugs: there are only {len(results.mutants)} usable mutants", file=sys.stderr)
        results.planned = len(results.mutants)
        save()


def generate(options: argparse.Namespace) -> Results:
    if not (options.source / PROGRAM).is_file():
        raise Bad(f"{options.source} is not a checkout of Octo")
    build = MesonBuild(options.build or options.source / "build", options.cc, options.source)
    build.prepare({PROGRAM})
    build.folder.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="mutants-", dir=build.folder) as scratch:
        programs = Programs(build, Path(scratch))
        results = resume(options.results, Settings(options.seed, sorted(options.under or PLANTED), programs.identity(),
                                                   programs.compiler(), options.cpu, options.hang, options.memory))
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
    if len(results.mutants) < results.planned:
        return 3
    return int(any(not result.caught_by and name not in harmless for name, result in results.mutants.items()))
