"""The stages of tools/check.

A stage has a short part, which tools/check runs by default with the release build alone, and a remaining part, which
--full adds. The two parts never repeat each other's work. --only and --long add repetitions to the remaining part:
more seeds of the kernel, and more tests with sanitizers.

The stages of --full give their checks to `Scope.run` or `Scope.postpone`, which build only what the due checks need.

Stages do not run tests with time bounds, or plain simulations, themselves. They leave both to `run_postponed`.
"""
# Reads: tools/checks/
import collections
import concurrent.futures
import dataclasses
import os
import pathlib
import re
import shutil
import sys
import threading
from collections.abc import Iterable, Iterator

import programs
from builds import BUILDS, CLANG_PLAIN, DEBIAN_13, FORMATTER, LONG_BUILDS, LTO, RELEASE, SANITIZE, Build, Test, earlier
from inputs import Check, Command
from report import CORES, DEADLINE, ROOT, end_idle_commands, run
from scope import Scope, Stage
from tree import Tree

# Python that is older than the type check.
UNTYPED = {"tools/lint/headers.py", "tools/lint/kernel_purity.py", "tools/octo-bugs", "tools/octo-min-table"}
LINTERS = "tools/checks/linters.txt"
# Python that runs inside the simulator has Debian's interpreter and modules, so Debian's mypy checks it.
GUESTS = "examples", "bench/real-bugs/"
KNOWN_SEEDS = "tests/bugs/known-seeds.txt"
# A cluster is upgraded node by node from this release only.
PREVIOUS = "0d957e6"
# Nodes of these are refused: the first in the handshake, and the second, which is 0.7.0, after a question.
REFUSED = ("f426765", "1d27f10")
# For each cluster size, the short suite runs the seeds up to the first, --full to the second, and repetitions to the third.
DEFAULT_SEEDS = 20, 100, 300
# With each of these, --full runs 10 seeds, the repetitions 50, and the stage `soak` 50 new ones.
HARSH = ("--faults disk", *(f"--faults disk --io-errors {rate}" for rate in (5, 15, 25)), "--crash-cycles 5",
         "--unbounded")
UPDATE_ADVICE = "If simulated runs have changed on purpose, run tools/check --update."
# What decides whether a planted bug is caught, other than the runs themselves.
CATCHERS = ("tests/bugs/", "tools/bugs/", "oracle/", "sim/octo/server/checks/", "sim/octo/strict/", "sim/octo/checks.c",
            "sim/faults/exempt.*", "sim/faults/cases.*", "sim/faults/doubts.*", "tests/drills/")
# The programs that pages of the manual run, and the pages that run no unmodified programs.
MANUAL_NEEDS = re.compile(r"tools/octo[\w-]*|examples/[\w-]+")
LINKED_PAGES = "docs/kernel/", "docs/linked/", "docs/internals/"
SHARES = 3  # of the planted bugs, which changes of the kernel or the simulator hunt in turn
HUNTS = 40  # parts of the long hunt, at each of which a run can be resumed
TIMED_JOBS = CORES + 1  # tests of real processes mostly wait


def tree(scope: Scope) -> Tree:
    return scope.report.journal.inputs.tree


def scripts(scope: Scope, suffix: str, interpreter: bytes) -> list[str]:
    """Source files with this suffix, or with this interpreter in their first line."""
    return [name for name in tree(scope).stamps if name.endswith(suffix) or
            re.match(b"#!.*" + interpreter, tree(scope).content(name)[:80])]


def simulator(scope: Scope, build: Build = RELEASE) -> pathlib.Path:
    return build.path(scope.report, "tools/octo-sim")


def known_failures() -> Iterator[list[str]]:
    for line in (ROOT / "seeds/open.txt").read_text().splitlines():
        if line and not line.startswith("#"):
            yield line.split(maxsplit=4)


def scenario_names() -> list[str]:
    return sorted(path.stem for path in (ROOT / "scenarios").glob("*.yaml"))


def lint(scope: Scope) -> None:
    """clang-format and shellcheck; then gofmt and go vet, if Go is installed"""
    names = list(tree(scope).stamps)
    if scope.short:
        sources = [name for name in names if name.endswith((".c", ".h"))]
        # The samples of releases must not change.
        shell = [name for name in scripts(scope, ".sh", b"sh") if not name.startswith("tests/released/")]
        scope.report.in_parallel([
            Check("clang-format", ["tools/lint/format.py", FORMATTER, *sources], exact=True,
                  inputs=["*.clang-format", "tools/lint/older-format.txt"]),
            Check("shellcheck", ["shellcheck", *shell], exact=True)])
    if scope.remaining and shutil.which("go") is not None:
        scope.report.in_parallel([
            Check("gofmt", ["sh", "-c", '! gofmt -l "$@" 2>&1 | grep .',
                            "sh", *(name for name in names if name.endswith(".go"))], exact=True),
            Check("go vet", ["env", "-C", "bench/raft-store", "CGO_ENABLED=0", "sh", "-c",
                             "go vet -trimpath -tags logging,slow_start ."], exact=True)])


def python(scope: Scope) -> None:
    """pyflakes; then mypy for everything but tests"""
    names, linters = scripts(scope, ".py", b"python3"), ROOT / "build-check-linters"
    if not scope.report.only_lists and not scope.report.check(Check("installing the linters", installs=True, command=[
            "sh", "-c", 'cmp -s "$2" "$1/installed" || { "$0" -m venv --clear "$1" && "$1/bin/pip" install --quiet -r "$2" && '
                        'cp "$2" "$1/installed"; }', sys.executable, linters, LINTERS])):
        return
    if scope.short:
        scope.run(Check("pyflakes", [linters / "bin/pyflakes", *names], inputs=[LINTERS], exact=True))
    if scope.remaining:
        # Debian 13's mypy wants narrower codes in `type: ignore`, which that of Debian 12 does not know.
        debians: Command = ["/usr/bin/mypy", *["--no-warn-unused-ignores"] * DEBIAN_13]
        # One folder at a time: modules in different folders may have the same name, and then share a file of the cache.
        typed: dict[str, list[str]] = {}
        for name in names:
            if name not in UNTYPED and not name.startswith("tests/"):
                typed.setdefault(os.path.dirname(name), []).append(name)
        scope.run(*(Check(f"types of {folder}/", [*(debians if folder.startswith(GUESTS) else [linters / "bin/mypy"]),
                                                  "--strict", "--scripts-are-modules", *files],
                          inputs=[f"{folder}/*.py", "tests/cli/harness.py", LINTERS], exact=True, part="mypy")
                    for folder, files in typed.items()))


def tests_to_run(scope: Scope, build: Build, tests: list[Test]) -> list[Test]:
    return [test for test in tests
            if (build.in_full_suite(test) or scope.repeats and build.in_repetitions(test)) and
            (scope.short if build is RELEASE and "short" in test.suites else scope.remaining)]


def tests_to_repeat(scope: Scope, known: list[Test]) -> list[Test]:
    """The gate runs each test of programs. One that has passed with sanitizers and the same inputs is repeated in the
    release build, which takes about a third of the time."""
    journal = scope.report.journal
    passed = {test.name for test in SANITIZE.tests(scope.report) if "gate" in test.suites and journal.is_good(test.check)}
    tests = [test for test in known if test.name in passed and not RELEASE.in_full_suite(test)]
    journal.seen.update(test.check.name for test in tests)
    return tests if journal.is_gate else []


def tidy_by_folder(build: Build, test: Test) -> list[Check]:
    """Splits the test that runs clang-tidy, so that a change repeats it only for the folders that it reaches."""
    objects: dict[str, list[pathlib.Path]] = {}
    listing = run([*test.check.command, "--list"])
    for source, made in map(str.split, listing.stdout.splitlines() if listing.returncode == 0 else ()):
        objects.setdefault(os.path.dirname(source), []).append(build.folder / made)
    return [Check(f"{test.check.name} of {folder}/", [*test.check.command, f"--folder={folder}"], exact=True, may_skip=True,
                  inputs=[*made, "*.clang-tidy"], part=test.name) for folder, made in objects.items()] or [test.check]


def builds(scope: Scope) -> None:
    """what the tests of each build need, without warnings, then those tests"""
    for build in BUILDS if scope.remaining else [RELEASE]:
        known = build.tests(scope.report)
        chosen = tests_to_run(scope, build, known)
        if build is RELEASE and scope.remaining:
            chosen += tests_to_repeat(scope, known)
        tests = [test for test in chosen if "tidy" not in test.suites]
        leftovers = build.leftovers(scope.report, "all" if scope.repeats else build.also_made,
                                    [test for test in known if build.in_full_suite(test)]) if scope.remaining else []
        scope.due([*leftovers, *(test.check for test in tests)])  # Ninja is fastest if it gets all targets at once.
        scope.run(*leftovers)
        scope.postpone(check for test in chosen if "tidy" in test.suites for check in tidy_by_folder(build, test))
        build.run_untimed_tests(scope.report, tests, "untimed")
        scope.timed.append((build, [test for test in tests if "timed" in test.suites]))


def compare_hashes(scope: Scope, others: Iterable[Build]) -> None:
    scope.report.in_parallel(scope.due(
        Check(f"{build.name}: the trace hashes of the release build",
              [sys.executable, "tests/golden/hashes.py", simulator(scope), simulator(scope, build)], linked=True)
        for build in others))


def hashes(scope: Scope) -> None:
    """the release build has the stored trace hashes, and the other builds agree with it"""
    if scope.short:
        scope.run(Check("stored trace hashes", [sys.executable, "tests/golden/hashes.py", simulator(scope)],
                        advice=UPDATE_ADVICE, linked=True))
    if scope.remaining:
        compare_hashes(scope, (build for build in BUILDS if build is not RELEASE))


def determinism(scope: Scope) -> None:
    """runs repeat and replay exactly"""
    if scope.remaining:
        seeds = 25 if scope.repeats and not scope.quick else 5
        scope.postpone(Check(f"determinism of {seeds} seeds, {nodes} nodes",
                             [simulator(scope), "--seeds", f"1..{seeds}", "--nodes", nodes, "--ops", "300", "-q",
                              "--strict", "--check-determinism"], linked=True) for nodes in "753")


def seeds(scope: Scope) -> None:
    """default seeds, damaged disks, and the known failures; none may be late or break a prediction"""
    sim = simulator(scope)
    short, full, repeated = DEFAULT_SEEDS
    repeats = scope.remaining and scope.repeats and not scope.quick
    spans = ([f"{full + 1}..{repeated}"] * repeats + [f"{short + 1}..{full}"] * scope.remaining +
             [f"1..{short}"] * scope.short)
    checks = [Check(f"seeds {span}, {nodes} nodes", [sim, "--seeds", span, "--nodes", nodes, "--strict"], show=scope.remaining,
                    part="default seeds") for span in spans for nodes in "753"]
    if scope.remaining:
        sanitized = simulator(scope, SANITIZE)
        checks += [Check("20 seeds, 5 nodes, with sanitizers", [sanitized, "--seeds", "1..20", "--nodes", "5", "-q", "--strict"],
                         always=True),
                   Check("10 seeds, 3 nodes, damaged disks, with sanitizers",
                         [sanitized, "--seeds", "1..10", "--nodes", "3", "-q", "--strict", "--faults", "disk"])]
        checks += [Check(f"seeds {span}, 5 nodes, {flags}",
                         [sim, "--seeds", span, "--nodes", "5", "-q", "--strict", *flags.split()],
                         part="seeds with harsh faults") for span in ["11..50"] * repeats + ["1..10"] for flags in HARSH]
        checks += [Check(f"known failure: seed {seed}, {flags}: {cause}",
                         [sim, "--seed", seed, "--nodes", nodes, "--ops", ops, *flags.split(",")], status=1,
                         advice="If it no longer fails, explain why and keep it as a plan.")
                   for seed, nodes, ops, flags, cause in known_failures()]
    scope.postpone(dataclasses.replace(check, linked=True) for check in checks)


def scenarios(scope: Scope) -> None:
    """one seed of each scenario; the repetitions have three seeds, of which the first is repeated and replayed"""
    sim = simulator(scope)
    names = scenario_names()
    checks = []
    if scope.short:
        scope.run(Check("all scenarios are built in", linked=True, command=[
            "sh", "-c", 'test "$("$0" --list-scenarios | cut -d " " -f 1 | LC_ALL=C sort)" = "$1"', sim, "\n".join(names)]))
    if scope.remaining:
        checks += [Check(f"scenario {name}, seed 1" + ", repeated and replayed" * scope.repeats,
                         [sim, f"--scenario={name}", "--seed", "1", "-q", "--strict", *["--check-determinism"] * scope.repeats],
                         part="scenarios", linked=True) for name in names]
    if scope.remaining and scope.repeats:
        # Seed 1 is part of this run too, because some scenarios require sums over their first seeds.
        checks += [Check(f"scenario {name}, 3 seeds", [sim, f"--scenario={name}", "--seeds", "1..3", "-q", "--strict"],
                         part="scenarios", linked=True) for name in names]
    scope.postpone(checks)


def sweep(scope: Scope) -> None:
    """every point at which a disk can fail, alternating between two configurations of the kernel"""
    if scope.remaining:
        scope.postponed[:0] = scope.due([Check("every point at which a disk can fail", show=True, command=[
            RELEASE.path(scope.report, "tools/octo-sweep"), "--split", *["--quick"] * scope.quick])])


def sweeps(scope: Scope) -> None:
    """every point at which a disk can fail, under both configurations of the kernel"""
    scope.report.check(Check("every point at which a disk can fail, under both configurations", show=True, command=[
        RELEASE.program(scope.report, "tools/octo-sweep"), *["--quick"] * scope.quick]))


def piles(scope: Scope) -> None:
    """the large model of the rule that commits a pile of no-ops"""
    scope.report.check(Check("every state of the model of a pile of no-ops", command=[
        "env", f"OCTO_PILE_MODEL={'small' if scope.quick else 'large'}",
        RELEASE.program(scope.report, "tests/test_pile_model"), "--jobs", "1"]))


def known_seeds() -> pathlib.Path:
    """Returns a copy, because octo-bugs updates it."""
    return pathlib.Path(shutil.copyfile(ROOT / KNOWN_SEEDS, RELEASE.folder / "known-seeds.txt"))


def planted(scope: Scope, name: str, tool: str, *words: str | pathlib.Path, part: str = "") -> Check:
    """A check that builds simulators with planted bugs. Some bugs are caught by a unit test or another program."""
    texts = [tree(scope).text(path) for path in tree(scope).matching("tests/bugs/*.bug")]
    units = {f"tests/test_{unit}" for text in texts for unit in re.findall(r"(?m)^test: *(\w+)", text)}
    sources = {f"../{source}" for text in texts for source in re.findall(r"(?m)^program: *(\S+)", text)}
    folder = RELEASE.path(scope.report)
    others = {os.path.dirname(made).removesuffix(".p") for made, step in scope.report.journal.inputs.graph(folder).steps.items()
              if made.endswith(".o") and os.path.normpath(step.inputs[0]) in sources}
    return Check(name, [tool, "--build", folder, *words], show=not part, part=part, linked=True,
                 needs=[folder / target for target in ("tools/octo-sim", "tools/octo-min", *sorted(units | others))])


def hunt_of(scope: Scope, share: int) -> Check:
    """The stage `seeds` runs the seeds of the control."""
    check = planted(scope, f"share {share}/{SHARES} of the planted bugs is caught", "tools/octo-bugs", "--starts", "1",
                    "--known", RELEASE.folder / "known-seeds.txt", "--share", f"{share}/{SHARES}", "--control", "0")
    return dataclasses.replace(check, inputs=[KNOWN_SEEDS])


def bugs(scope: Scope) -> None:
    """planted bugs are caught: all when a bug, an oracle or a drill has changed, and otherwise the next third"""
    if not scope.remaining:
        return
    journal = scope.report.journal
    hunts = [hunt_of(scope, share) for share in range(1, SHARES + 1)]
    turn = journal.turn_among(hunts)
    known = known_seeds()
    scope.run(turn)
    for hunt in hunts:
        # Only a pass is kept under this narrower digest, because the cause of a failure may be outside it.
        catch = dataclasses.replace(hunt, name=f"{hunt.name} by these oracles", needs=(), inputs=CATCHERS, exact=True)
        if journal.has_passed(catch):
            continue
        if hunt is not turn:
            scope.run(hunt)
        if journal.is_good(hunt) and not scope.report.only_lists:
            journal.record(catch, True)
    journal.end_turn(turn, hunts)
    if known.read_text() != (ROOT / KNOWN_SEEDS).read_text():
        print(f"        tools/check --update would refresh {KNOWN_SEEDS}, which saves time", flush=True)


def plans(scope: Scope) -> None:
    """kept plans fail with their bugs and pass without, and the minimizer makes a new one"""
    if scope.remaining:
        table = "tools/octo-min-table"
        scope.run(*(planted(scope, f"every plan of {folder}/ fails with its bug and passes without", table, "--check",
                            folder, part="kept plans") for folder in ("seeds", "tests/plans")),
                  planted(scope, "a failing seed becomes a plan", table, "--only", "grant-before-durable", "--count", "1",
                          "--seconds", "30"))


def docs(scope: Scope) -> None:
    """the links of the manual lead somewhere, and its commands print what it shows"""
    if not scope.remaining:
        return
    folder = RELEASE.path(scope.report)
    needs = [folder / name for name in scope.report.journal.inputs.graph(folder).steps if MANUAL_NEEDS.fullmatch(name)]
    test = [sys.executable, "tests/cli/test_docs.py"]
    pages = [name for name in sorted(tree(scope).matching("*.md")) if name.startswith("docs/") or "/" not in name]
    # That script can read any page, so each check names what it reads. The commands of a page name its tools.
    tools = "tests/cli/harness.py", "scenarios/", "examples/programs/etcd/"
    planter = "tools/octo-bugs", "tools/bugs/", "tests/bugs/*.bug"
    checks = [Check("the links of the manual", [*test, "--links", *pages], exact=True,
                    inputs=[" ".join(tree(scope).stamps), "*.md"]),
              Check("each --help", [*test, folder, "--help-texts"], needs=needs, inputs=["docs/*.scd"], exact=True)]
    for page in pages:
        text = tree(scope).text(page)
        if re.search(r"(?m)^\$ |^<!-- [a-z ]+: \S+ -->", text):
            checks.append(Check(f"the commands of {page}", [*test, folder, page], needs=needs, exact=True,
                                inputs=[*tools, *planter * ("<!-- kernel bug:" in text),
                                        *re.findall(r"<!-- (?:tested by|needs): (\S+)", text),
                                        *re.findall(r"(?m)^\$ .*", text)],
                                advice=UPDATE_ADVICE, linked=page.startswith(LINKED_PAGES), part="the manual"))
    scope.report.in_parallel(scope.due(checks))


def example(scope: Scope) -> None:
    """the example state machine"""
    if scope.remaining:
        scope.run(Check("the example state machine", [
            RELEASE.path(scope.report, "examples/counter"), "--seed", "7", "--nodes", "3", "--ops", "200"]))


def bench(scope: Scope) -> None:
    """the simulator's benchmark"""
    if scope.remaining:
        scope.run(Check("benchmark", [RELEASE.path(scope.report, "bench/octo-bench"), "--runs", "50"], show=True))


def matrix(scope: Scope) -> None:
    """three more builds, their trace hashes, and tests in the builds where --full does not repeat them"""
    LTO.make(scope.report, "programs")
    for build in (*BUILDS, *LONG_BUILDS):
        build.make(scope.report, "all")
    compare_hashes(scope, (LTO, *LONG_BUILDS))
    for build in (*BUILDS, LTO, *LONG_BUILDS):
        tests = [test for test in build.tests(scope.report)
                 if test.suites & build.long_suites and not build.in_full_suite(test)]
        scope.due(test.check for test in tests)
        build.run_untimed_tests(scope.report, tests, "matrix")
        build.run_tests(scope.report, [test for test in tests if "timed" in test.suites], "matrix-timed", TIMED_JOBS)


def analyzer(scope: Scope) -> None:
    """clang-tidy's static analyzer"""
    CLANG_PLAIN.make(scope.report, "all")
    tests = [test for test in CLANG_PLAIN.tests(scope.report) if "analyzer" in test.suites]
    if not tests:
        scope.report.result("the static analyzer", False, f"{CLANG_PLAIN.folder.name} has no test of the suite analyzer")
    CLANG_PLAIN.run_tests(scope.report, tests, "analyzer", 1)


def soak(scope: Scope) -> None:
    """12,000 new default seeds, 1,000 of each drill, and 50 of each scenario"""
    step, count = (3, 3) if scope.quick else (250, 50)
    drills = scope.new_seeds(4 * step)
    scope.report.in_parallel(
        [Check(f"{path.stem}, seeds {drills}",
               ["env", f"OCTO_DRILL_SEEDS={drills}", RELEASE.program(scope.report, f"tests/{path.stem}"), "--jobs", "1"])
         for path in sorted(ROOT.glob("tests/unit/test_drills_*.c"))] +
        [scope.search(step, f"--nodes {nodes}") for nodes in "753" * 3 + "5" * 39] +
        [scope.search(count, flags) for flags in HARSH] +
        [scope.search(count, f"--scenario {name}") for name in scenario_names()])


def hunts(scope: Scope) -> None:
    """every planted bug is caught from three starting points"""
    scope.sim()
    known = known_seeds()
    files = sorted(ROOT.glob("tests/bugs/*.bug"))
    base = 0 if DEADLINE.at is None else scope.seed_base  # Only a soak gives up the time that known seeds save.
    starts = ",".join(str(base + start) for start in (1, 1001, 2001))
    checks = []
    for part in range(HUNTS):
        paths = files[part::HUNTS]
        checks.append(Check(f"planted bugs are caught, part {part + 1} of {HUNTS}", show=True, command=[
            "tools/octo-bugs", "--build", RELEASE.folder, "--starts", starts, "--known", known,
            *(f"--only={path.stem}" for path in paths), *["--control", "0"] * (part > 0)]))
    for check in DEADLINE.order(checks):
        scope.report.check(check)


def cluster(scope: Scope) -> None:
    """real clusters under faults for half an hour, also with sanitizers, and leaks"""
    runs = ((RELEASE, "suite.py", "--seconds 1200 --pairs 0.5"), (SANITIZE, "suite.py", "--seconds 400 --pairs 0.5"),
            (RELEASE, "test_by_name.py", "Long"), (RELEASE, "leaks.py", "--requests 1000000 --connections 10000"))
    for build, script, flags in runs:
        build.make(scope.report, "all")
        scope.report.check(Check(f"real clusters, {build.name}: {script} {flags}", show=True, command=[
            sys.executable, "tests/run.py", f"tests/cluster/{script}", build.folder, *flags.split()]))


def gigabytes(scope: Scope) -> None:
    """a real node with 16 GiB of state, and backups above 4 GiB; needs 21 GiB of memory and 50 GiB of disk space"""
    if os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") < 21 << 30:
        scope.report.skip("gigabytes of state", "this host has less than 21 GiB of memory")
        return
    RELEASE.make(scope.report, "all")
    scope.report.check(Check("gigabytes of state", [
        sys.executable, "tests/run.py", "tests/cluster/gigabytes.py", RELEASE.folder]))


def beside(scope: Scope, release: str, *runs: list[str]) -> None:
    folder = earlier(scope.report, release, "tools/octod", "tools/octoctl")
    if folder is None:
        return
    RELEASE.make(scope.report, "all")
    for script, *cases in runs:
        scope.report.check(Check(f"beside {release}: {script}", [
            "env", f"OCTO_PREVIOUS={folder}", sys.executable, "tests/run.py", f"tests/cluster/{script}", RELEASE.folder,
            *cases]))


def previous(scope: Scope) -> None:
    """real clusters with nodes of earlier releases, which are built from the history"""
    beside(scope, PREVIOUS, ["test_previous_rolling.py"], ["test_previous_quic.py"],
           ["test_members.py", "Members.test_rolling_upgrade"],
           ["test_directories.py", "Directories.test_a_cluster_is_protected_after_an_upgrade_under_load"])
    for release in REFUSED:
        beside(scope, release, ["test_previous_refused.py"])


def quic(scope: Scope) -> None:
    """QUIC: 2,000 new seeds, real clusters under faults, and a peer that is built on quic-go"""
    step = 5 if scope.quick else 250
    names = ["quic"] * 4 + ["quic-datagrams", "quic-mixed"] * 2
    scope.report.in_parallel([scope.search(step, f"--scenario {name}") for name in names])
    RELEASE.make(scope.report, "all")
    runs = [["suite.py", "--transport", "quic", "--seconds", "300", "--pairs", "0.5"]]
    if shutil.which("go") is None:
        scope.report.skip("the peer on quic-go", "Go is not installed; tests/cluster/quic_go/go.mod has the version")
    else:
        runs.append(["test_quic_interop.py"])
    for script, *flags in runs:
        scope.report.check(Check(f"over QUIC: {script}", show=True, command=[
            sys.executable, "tests/run.py", f"tests/cluster/{script}", RELEASE.folder, *flags]))


def clients(scope: Scope) -> None:
    """Redis libraries in five languages through kills and partitions; installs them with pip, npm, go, mvn and cargo"""
    RELEASE.make(scope.report, "tools/octod", "tools/octoctl")
    tools = RELEASE.folder / "tools"
    scope.report.check(Check("client libraries", show=True, command=[
        sys.executable, "tests/run.py", "tests/clients/test_failover.py", tools / "octod", tools / "octoctl",
        "--libraries", ROOT / "build-check-clients"]))


def libraft(scope: Scope) -> None:
    """the adapter finds and minimizes the known defects of libraft, and each has its own signatures"""
    RELEASE.make(scope.report, "examples/libraft")
    scope.report.check(Check("the defects of libraft", show=True, command=[
        sys.executable, "tests/run.py", "tests/cli/test_libraft.py", RELEASE.folder / "examples/libraft", "Long"]))
    scope.report.check(Check("the signatures and plans of those defects", show=True, command=[
        sys.executable, "tests/engines/libraft_defects.py", RELEASE.folder / "examples/libraft"]))


def sqlite(scope: Scope) -> None:
    """SQLite survives 100,000 power losses"""
    scope.report.check(Check("SQLite under power losses", show=True, command=[
        sys.executable, "tests/sqlite_power_losses.py", RELEASE.program(scope.report, "examples/sqlite"),
        "2000" if scope.quick else "100000", str(scope.seed_base + 1)]))


def files(scope: Scope) -> None:
    """real file systems leave only states that their profiles have, and every story names its sync"""
    states = RELEASE.program(scope.report, "tests/litmus-states")
    for kind in ("ext4", "xfs", "btrfs"):
        scope.report.check(Check(f"litmus programs on {kind}", show=True, may_skip=True, command=[
            sys.executable, "tests/files/real.py", states, kind, "--trials", "2" if scope.quick else "16"]))
    if not scope.quick:
        scope.report.check(Check("the age of lost changes", show=True, may_skip=True, command=[
            sys.executable, "tests/files/write_back.py", "ext4", "xfs", "btrfs"]))
    scope.report.check(Check("stories of wrong protocols", command=[
        "env", "OCTO_ALL_STORIES=1", sys.executable, "tests/files/test_protocols.py",
        RELEASE.program(scope.report, "tests/file-protocols")]))


def recipes(scope: Scope) -> None:
    """the manual's recipes for GNU parallel and Slurm, each with a killed shard"""
    RELEASE.make(scope.report, "all")
    scope.report.check(Check("farm recipes", ["tests/farm-recipes.sh", RELEASE.folder], show=True, may_skip=True))


def project(scope: Scope) -> None:
    """the jobs of examples/project: with Redis, the Debian packages and a Meson subproject; its workflows' validators"""
    linters, validators = RELEASE.folder / "linters", RELEASE.folder / "validators"
    RELEASE.make(scope.report, "all")
    programs.install(scope, linters, programs.from_conda_forge(linters, "actionlint", "shellcheck"))
    programs.install(scope, validators, [
        "sh", "-c", '"$0" -m venv "$1" && "$1/bin/pip" install --quiet "check-jsonschema>=0.40" kubernetes-validate',
        sys.executable, validators])
    for name in ("Programs", "Package", "Subproject", "Workflows"):
        scope.report.check(Check(f"examples/project: {name}", show=True, command=[
            sys.executable, "tests/run.py", "tests/cli/test_project.py", RELEASE.folder, "meson", "cc", "--", name]))


def aarch64(scope: Scope) -> None:
    """an aarch64 build under qemu-user has the same trace hashes"""
    scope.sim()
    scope.report.check(Check("trace hashes on aarch64", ["tests/aarch64-hashes.sh", RELEASE.folder], show=True,
                             may_skip=True))


def update(scope: Scope) -> None:
    """Rewrites all golden data from the release build."""
    RELEASE.make(scope.report, "all")
    build = RELEASE.folder
    commands: dict[str, Command] = {
        "trace hashes": [sys.executable, "tests/golden/hashes.py", scope.sim(), "--update"],
        "hashes of the kept bundles": [sys.executable, "tests/programs/bundles/kept.py", build, "--update"],
        "golden traces": [sys.executable, "tests/golden/golden.py", build / "tests/octo-episodes", "tests/golden",
                          "--update"],
        "diagrams": ["env", "OCTO_VIEW_UPDATE=1", "meson", "test", "-C", build, "--no-rebuild", "--print-errorlogs",
                     "--suite", "view"],
        "output in the manual": [sys.executable, "tests/cli/test_docs.py", build, "--update"],
        "seeds that catch the planted bugs": ["tools/octo-bugs", "--build", build, "--starts", "1", "--known",
                                              KNOWN_SEEDS]}
    for name, command in commands.items():
        scope.report.check(Check(f"refreshed the {name}", command))
    print("        read the result of git diff before you commit it", flush=True)


def run_postponed(scope: Scope) -> None:
    """Runs the tests that have time bounds, now that the builds are done, and the postponed checks.

    Those tests wait for much of their time. Checks that start meanwhile run at idle priority.
    """
    waiting = collections.deque(scope.postponed)
    timed_over = threading.Event()

    def run_lane() -> None:
        while True:
            try:
                check = waiting.popleft()
            except IndexError:
                return
            scope.report.check(check, idle=not timed_over.is_set())

    if any(tests for _, tests in scope.timed):
        os.sync()  # or the tests' fsyncs would wait for the compilers' output
    else:
        timed_over.set()
    with concurrent.futures.ThreadPoolExecutor(CORES) as pool:
        try:
            lanes = [pool.submit(run_lane) for _ in range(CORES)]
            for build, tests in scope.timed:
                build.run_tests(scope.report, tests, "timed", TIMED_JOBS)
            timed_over.set()
            for lane in lanes:
                lane.result()
        finally:
            waiting.clear()
            end_idle_commands()


FULL: list[Stage] = [lint, python, builds, hashes, determinism, seeds, scenarios, sweep, plans, bugs, docs, example, bench]
LONG: list[Stage] = [soak, *programs.STAGES, hunts, matrix, analyzer, sweeps, previous, libraft, quic, clients, sqlite,
                     recipes, project, aarch64, cluster, gigabytes, files, piles]
