"""The stages of tools/check.

A stage has a short part, which tools/check runs by default with the release build alone, and a remaining part, which
--full adds. The two parts never repeat each other's work. --changed and --only add repetitions to the remaining part:
more seeds of the kernel, and more tests with sanitizers.

Stages do not run tests with time bounds, or plain simulations, themselves. They leave both to `run_postponed`.
"""
import collections
import concurrent.futures
import os
import pathlib
import shutil
import sys
import threading
from collections.abc import Iterable, Iterator

import programs
from builds import BUILDS, CLANG_PLAIN, DEBIAN_13, LLVM, LONG_BUILDS, LTO, RELEASE, SANITIZE, Build, Test, earlier
from report import CORES, DEADLINE, ROOT, Check, Command, end_idle_commands, run
from scope import Scope, Stage

# Python that is older than the type check.
UNTYPED = {"sim/scenario/embed.py", "tools/lint/headers.py", "tools/lint/kernel_purity.py", "tools/octo-bugs",
           "tools/octo-min-table"}
KNOWN_SEEDS = "tests/bugs/known-seeds.txt"
PREVIOUS = ("d4d2257", "f426765", "2c0fe5b", "caebf15", "8219142")  # the releases from which a cluster is upgraded
# Each tests/cluster/test_previous_NAME.py runs beside all of them, except these, which test what one of them lacks.
PREVIOUS_ONLY = dict.fromkeys(("commands", "digests", "sessions", "upgrade"), "d4d2257") | {"moves": "8219142"}
# For each cluster size, the short suite runs the seeds up to the first, --full to the second, and --changed to the third.
DEFAULT_SEEDS = 20, 100, 300
# With each of these, --full runs 10 seeds, --changed 50, and --long 50 new ones.
HARSH = ("--faults disk", *(f"--faults disk --io-errors {rate}" for rate in (5, 15, 25)), "--crash-cycles 5",
         "--unbounded")
UPDATE_ADVICE = "If simulated runs have changed on purpose, run tools/check --update."
HUNTS = 40  # parts of the long hunt, at each of which a run can be resumed
TIMED_JOBS = CORES + 1  # tests of real processes mostly wait


def source_files() -> list[str]:
    """The files that Git tracks, or, in an unpacked archive, all files outside the build folders."""
    tracked = run(["git", "ls-files"])
    if tracked.returncode == 0 and tracked.stdout:
        return [name for name in tracked.stdout.splitlines() if (ROOT / name).is_file()]
    names = []
    for folder, folders, files in os.walk(ROOT):
        folders[:] = [name for name in folders if not name.startswith("build-")]
        if folder == str(ROOT):
            folders[:] = [name for name in folders if name == ".ci" or not name.startswith((".", "build"))]
        names += [os.path.relpath(os.path.join(folder, name), ROOT) for name in files]
    return sorted(names)


def scripts(suffix: str, interpreter: bytes) -> list[str]:
    """Source files with this suffix, or with this interpreter in their first line."""
    def first_line(name: str) -> bytes:
        with open(ROOT / name, "rb") as file:
            return file.readline(80)
    return [name for name in source_files() if name.endswith(suffix) or
            (line := first_line(name)).startswith(b"#!") and interpreter in line]


def known_failures() -> Iterator[list[str]]:
    for line in (ROOT / "seeds/open.txt").read_text().splitlines():
        if line and not line.startswith("#"):
            yield line.split(maxsplit=4)


def scenario_names(scope: Scope) -> list[str]:
    return [line.split()[0] for line in run([scope.sim(), "--list-scenarios"]).stdout.splitlines()]


def lint(scope: Scope) -> None:
    """clang-format and shellcheck; then gofmt and go vet, if Go is installed"""
    if scope.short:
        sources = [name for name in source_files() if name.endswith((".c", ".h"))]
        # The samples of releases must not change.
        shell = [name for name in scripts(".sh", b"sh") if not name.startswith("tests/released/")]
        scope.report.in_parallel([Check("clang-format", ["tools/lint/format.py", f"clang-format-{LLVM}", *sources]),
                                  Check("shellcheck", ["shellcheck", *shell])])
    if scope.remaining and shutil.which("go") is not None:
        scope.report.in_parallel([
            Check("gofmt", ["sh", "-c", '! gofmt -l "$@" 2>&1 | grep .',
                            "sh", *(name for name in source_files() if name.endswith(".go"))]),
            Check("go vet", ["env", "-C", "bench/raft-store", "CGO_ENABLED=0", "go", "vet", "-trimpath", "-tags",
                             "logging,slow_start", "."])])


def python(scope: Scope) -> None:
    """pyflakes; then mypy for everything but tests"""
    names = scripts(".py", b"python3")
    if scope.short:
        scope.report.check(Check("pyflakes", ["pyflakes3", *names]))
    if scope.remaining:
        # Debian 13's mypy wants narrower codes in `type: ignore`, which that of Debian 12 does not know.
        lenient = ["--no-warn-unused-ignores"] if DEBIAN_13 else []
        # One folder at a time: modules in different folders may have the same name, and then share a file of the cache.
        typed: dict[str, list[str]] = {}
        for name in names:
            if name not in UNTYPED and not name.startswith("tests/"):
                typed.setdefault(os.path.dirname(name), []).append(name)
        for folder, files in typed.items():
            scope.report.check(Check(f"types of {folder}/", ["mypy", "--strict", "--scripts-are-modules", *lenient, *files],
                                     part="mypy"))


def tests_to_run(scope: Scope, build: Build, tests: list[Test]) -> list[Test]:
    return [test for test in scope.select(tests)
            if (build.in_full_suite(test) or scope.repeats and build.repeats_for_change(test)) and
            (scope.short if build is RELEASE and "short" in test.suites else scope.remaining)]


def builds(scope: Scope) -> None:
    """what the tests of each build need, without warnings, then those tests"""
    for build in BUILDS if scope.remaining else [RELEASE]:
        tests = tests_to_run(scope, build, build.tests(scope.report))
        if scope.remaining and tests:
            build.make(scope.report, *(["all"] if scope.repeats else build.also_made))
        build.make(scope.report, *(target for test in tests for target in test.targets))
        tidy = [test for test in tests if "tidy" in test.suites]
        scope.postponed += [Check(f"{build.name}: {test.name}", test.command, may_skip=True) for test in tidy]
        build.run_untimed_tests(scope.report, [test for test in tests if test not in tidy], "untimed")
        scope.timed.append((build, [test for test in tests if "timed" in test.suites]))


def compare_hashes(scope: Scope, others: Iterable[Build]) -> None:
    scope.report.in_parallel([Check(f"{build.name}: the trace hashes of the release build",
                                    [sys.executable, "tests/golden/hashes.py", scope.sim(), scope.sim(build)])
                              for build in others])


def hashes(scope: Scope) -> None:
    """the release build has the stored trace hashes, and the other builds agree with it"""
    if scope.short:
        scope.report.check(Check("stored trace hashes", [sys.executable, "tests/golden/hashes.py", scope.sim()],
                                 advice=UPDATE_ADVICE))
    if scope.remaining:
        compare_hashes(scope, (build for build in BUILDS if build is not RELEASE))


def determinism(scope: Scope) -> None:
    """runs repeat and replay exactly"""
    if scope.remaining:
        seeds = 25 if scope.repeats and not scope.quick else 5
        scope.postponed += [
            Check(f"determinism of {seeds} seeds, {nodes} nodes",
                  [scope.sim(), "--seeds", f"1..{seeds}", "--nodes", nodes, "--ops", "300", "-q",
                   "--check-determinism"]) for nodes in "753"]


def seeds(scope: Scope) -> None:
    """default seeds, damaged disks, and the known failures"""
    sim = scope.sim()
    short, full, repeated = DEFAULT_SEEDS
    repeats = scope.remaining and scope.repeats and not scope.quick
    spans = ([f"{full + 1}..{repeated}"] * repeats + [f"{short + 1}..{full}"] * scope.remaining +
             [f"1..{short}"] * scope.short)
    checks = [Check(f"seeds {span}, {nodes} nodes", [sim, "--seeds", span, "--nodes", nodes], show=scope.remaining,
                    part="default seeds") for span in spans for nodes in "753"]
    if scope.remaining:
        sanitized = scope.sim(SANITIZE)
        checks += [Check("20 seeds, 5 nodes, with sanitizers", [sanitized, "--seeds", "1..20", "--nodes", "5", "-q"]),
                   Check("10 seeds, 3 nodes, damaged disks, with sanitizers",
                         [sanitized, "--seeds", "1..10", "--nodes", "3", "-q", "--faults", "disk"])]
        checks += [Check(f"seeds {span}, 5 nodes, {flags}", [sim, "--seeds", span, "--nodes", "5", "-q", *flags.split()],
                         part="seeds with harsh faults") for span in ["11..50"] * repeats + ["1..10"] for flags in HARSH]
        checks += [Check(f"known failure: seed {seed}, {flags}: {cause}",
                         [sim, "--seed", seed, "--nodes", nodes, "--ops", ops, *flags.split(",")], status=1,
                         advice="If it no longer fails, explain why and keep it as a plan.")
                   for seed, nodes, ops, flags, cause in known_failures()]
    scope.postponed += checks


def scenarios(scope: Scope) -> None:
    """one seed of each scenario; for a change, three seeds, of which the first is repeated and replayed"""
    sim = scope.sim()
    names = scenario_names(scope)
    files = {path.stem for path in (ROOT / "scenarios").glob("*.yaml")}
    checks = []
    if scope.short:
        scope.report.result(f"all {len(files)} scenarios are built in", set(names) == files,
                            " ".join(sorted(set(names) ^ files)))
    if scope.remaining:
        checks += [Check(f"scenario {name}, seed 1" + ", repeated and replayed" * scope.repeats,
                         [sim, "--scenario", name, "--seed", "1", "-q", *["--check-determinism"] * scope.repeats],
                         part="scenarios") for name in names]
    if scope.remaining and scope.repeats:
        # Seed 1 is part of this run too, because some scenarios require sums over their first seeds.
        checks += [Check(f"scenario {name}, 3 seeds", [sim, "--scenario", name, "--seeds", "1..3", "-q"],
                         part="scenarios") for name in names]
    scope.postponed += checks


def sweep(scope: Scope) -> None:
    """every point at which a disk can fail, alternating between two configurations of the kernel"""
    if scope.remaining:
        scope.postponed.insert(0, Check("every point at which a disk can fail", show=True, command=[
            RELEASE.program(scope.report, "tools/octo-sweep"), "--split", *["--quick"] * scope.quick]))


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


def bugs(scope: Scope) -> None:
    """every planted bug applies, and a third of them are hunted and caught"""
    if scope.remaining:
        scope.sim()
        known = known_seeds()
        # The stage `seeds` runs the seeds of the control.
        scope.report.check(Check("a third of the planted bugs are caught", show=True, command=[
            "tools/octo-bugs", "--build", RELEASE.folder, "--starts", "1", "--known", known, "--share", "1/3",
            "--control", "0"]))
        if known.read_text() != (ROOT / KNOWN_SEEDS).read_text():
            print(f"        tools/check --update would refresh {KNOWN_SEEDS}, which saves time", flush=True)


def catches(scope: Scope) -> None:
    """the other two thirds of the planted bugs are caught"""
    if not scope.remaining:
        return
    scope.sim()
    for share in "2/3", "3/3":
        scope.report.check(Check(f"share {share} of the planted bugs is caught", show=True, command=[
            "tools/octo-bugs", "--build", RELEASE.folder, "--starts", "1", "--known", known_seeds(), "--share", share,
            "--control", "0"]))


def plans(scope: Scope) -> None:
    """kept plans fail with their bugs and pass without, and the minimizer makes a new one"""
    if scope.remaining:
        scope.sim()
        table = ["tools/octo-min-table", "--build", str(RELEASE.folder)]
        for folder in ("seeds", "tests/plans"):
            scope.report.check(Check(f"every plan of {folder}/ fails with its bug and passes without",
                                     [*table, "--check", folder], part="kept plans"))
        scope.report.check(Check("a failing seed becomes a plan", show=True, command=[
            *table, "--only", "grant-before-durable", "--count", "1", "--seconds", "30"]))


def docs(scope: Scope) -> None:
    """the commands in the manual print what it shows"""
    if scope.remaining:
        RELEASE.make(scope.report, "all")
        scope.report.check(Check("the manual's commands and links",
                                 [sys.executable, "tests/cli/test_docs.py", RELEASE.folder],
                                 advice=UPDATE_ADVICE))


def example(scope: Scope) -> None:
    """the example state machine"""
    if scope.remaining:
        scope.report.check(Check("the example state machine", [
            RELEASE.program(scope.report, "examples/counter"), "--seed", "7", "--nodes", "3", "--ops", "200"]))


def bench(scope: Scope) -> None:
    """the simulator's benchmark"""
    if scope.remaining:
        scope.report.check(Check("benchmark", show=True, command=[
            RELEASE.program(scope.report, "bench/octo-bench"), "--runs", "50"]))


def matrix(scope: Scope) -> None:
    """three more builds, their trace hashes, and tests in the builds where --full does not repeat them"""
    LTO.make(scope.report, "programs")
    for build in (*BUILDS, *LONG_BUILDS):
        build.make(scope.report, "all")
    compare_hashes(scope, (LTO, *LONG_BUILDS))
    for build in (*BUILDS, LTO, *LONG_BUILDS):
        tests = [test for test in build.tests(scope.report)
                 if test.suites & build.long_suites and not build.in_full_suite(test)]
        build.make(scope.report, *(target for test in tests for target in test.targets))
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
    """12,000 new default seeds, and 50 new seeds of each scenario"""
    step, count = (3, 3) if scope.quick else (250, 50)
    scope.report.in_parallel(
        [scope.search(step, f"--nodes {nodes}") for nodes in "753" * 3 + "5" * 39] +
        [scope.search(count, flags) for flags in HARSH] +
        [scope.search(count, f"--scenario {name}") for name in scenario_names(scope)])


def hunts(scope: Scope) -> None:
    """every planted bug is caught from three starting points"""
    scope.sim()
    known = known_seeds()
    planted = sorted(ROOT.glob("tests/bugs/*.bug"))
    base = 0 if DEADLINE.at is None else scope.seed_base  # Only a soak gives up the time that known seeds save.
    starts = ",".join(str(base + start) for start in (1, 1001, 2001))
    checks = []
    for part in range(HUNTS):
        paths = planted[part::HUNTS]
        checks.append(Check(f"planted bugs are caught, part {part + 1} of {HUNTS}", show=True, inputs=paths, command=[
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


def beside(scope: Scope, release: str) -> None:
    folder = earlier(scope.report, release)
    if folder is None:
        return
    RELEASE.make(scope.report, "all")
    tests = [[str(path.relative_to(ROOT))] for path in sorted(ROOT.glob("tests/cluster/test_previous_*.py"))
             if PREVIOUS_ONLY.get(path.stem.removeprefix("test_previous_"), release) == release]
    for script, *cases in [*tests, ["tests/cluster/test_members.py", "Members.test_rolling_upgrade"]]:
        scope.report.check(Check(f"beside {release}: {script}", [
            "env", f"OCTO_PREVIOUS={folder}", sys.executable, "tests/run.py", script, RELEASE.folder, *cases]))


def previous(scope: Scope) -> None:
    """real clusters with nodes of each previous release, which is built from the history"""
    for release in PREVIOUS:
        beside(scope, release)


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
    """the farm's recipes for GNU parallel and Slurm, each with a killed shard, and a project's night on Slurm"""
    RELEASE.make(scope.report, "all")
    scope.report.check(Check("farm recipes", ["tests/farm-recipes.sh", RELEASE.folder], show=True, may_skip=True))


def project(scope: Scope) -> None:
    """six nights of examples/project, against the Debian packages and as a Meson subproject; its workflows' linters"""
    linters = RELEASE.folder / "linters"
    programs.install(scope, linters, programs.from_conda_forge(linters, "actionlint", "check-jsonschema"))
    for name in ("Package", "Subproject", "Workflows"):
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


FULL: list[Stage] = [lint, python, builds, hashes, determinism, seeds, scenarios, sweep, plans, bugs, docs, example,
                     bench]
# Only --changed selects this stage. `hunts` includes it.
CHANGED_ONLY: list[Stage] = [catches]
LONG: list[Stage] = [soak, *programs.STAGES, hunts, matrix, analyzer, sweeps, previous, libraft, quic, clients, sqlite,
                     recipes, project, aarch64, cluster, gigabytes, files, piles]
# These long stages neither simulate programs nor check that the code for that compiles.
WITHOUT_PROGRAMS: list[Stage] = [soak, hunts, sweeps, previous, libraft, quic, clients, sqlite, cluster, gigabytes, files,
                                 piles]
