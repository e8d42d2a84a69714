"""The long stages that run unmodified programs. They need the packages of `tools/install --long`."""
import pathlib
import re
import shutil
import sys

from builds import CLANG_PLAIN, RELEASE, earlier
from inputs import Check, Command
from report import CORES, ROOT, run
from scope import Scope, Stage

EXAMPLES = ROOT / "examples/programs"
SHIPPED = ROOT / "tests/programs/shipped"
REAL_BUGS_SEEDS = 4096  # more than one search of that benchmark uses


def test(name: str, *words: str) -> Command:
    return [sys.executable, "tests/run.py", f"tests/programs/test_{name}.py", RELEASE.folder, *words]


def from_conda_forge(folder: pathlib.Path, *packages: str) -> Command:
    return ["env", "micromamba", "create", "--quiet", "--yes", "--prefix", folder, "--override-channels", "--channel",
            "conda-forge", *packages]


def install(scope: Scope, made: pathlib.Path, command: Command) -> bool:
    """Runs a command that makes a file or folder, unless it has done so before. What an interruption left is removed."""
    stamp, words = made.with_name(f"{made.name}.command"), " ".join(map(str, command))
    if made.exists() and stamp.exists() and stamp.read_text() == words:
        return True
    stamp.unlink(missing_ok=True)
    run(["rm", "-rf", "--one-file-system", made])  # mmdebstrap mounts /dev and /proc there.
    installed = scope.report.check(Check(f"installing {made.name}", command, installs=True))
    if installed:
        stamp.write_text(words)
    return installed


def copy_examples(scope: Scope) -> tuple[pathlib.Path, set[str]]:
    """Copies the examples into the build, and adds the older releases that they upgrade from.

    Returns the copy, and the names of the scenarios that lack their release. That has been reported.
    """
    folder, lacking = RELEASE.folder / "copy/examples/programs", set()
    shutil.copytree(EXAMPLES, folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("installed", "old-*"))
    etcd, octod = folder / "etcd/features/old-etcd", folder / "octod/features/old-octod"
    if not install(scope, etcd, from_conda_forge(etcd, "etcd=3.3")):
        lacking |= {"etcd-upgrade", "etcd-rollback"}
    if old := earlier(scope.report, "0d957e6", "tools/octod", "tools/octoctl"):
        octod.mkdir(exist_ok=True)
        for name in "octod", "octoctl":
            shutil.copy(old / "tools" / name, octod)
    else:
        lacking.add("octod-upgrade")
    return folder, lacking


def programs(scope: Scope) -> None:
    """new seeds of etcd, octod and PostgreSQL pass; workloads, minimizing, power losses"""
    RELEASE.make(scope.report, "tools/octo-sim", "tools/octo-min", "tools/octod", "tools/octoctl", "tests/store",
                 "tests/client", "tests/snapshots", "tests/workloads")
    count, parts = (2, 1) if scope.quick else (16, 12)
    examples = [("Minimized", "1..1"), ("Findings", "1..1"),
                *((case, scope.new_seeds(count)) for case in ["Power", "Workloads", *["Serializable"] * parts])]
    scope.report.in_parallel(
        [Check("programs: dead peers on the real Linux", test("network", "Native")),
         Check("programs: a correct store, with many seeds", test("stores", "Long")),
         Check("programs: the tests of --init, with many seeds", test("first", "Long")),
         Check("programs: a correct replicated store, with many seeds", test("replicas", "Long")),
         Check("programs: seven mistakes are listed, and their fixes verified", test("findings_gate", "Seven")),
         Check("programs: four shards list seven mistakes, and changes are checked", test("findings_team", "Nights")),
         Check("programs: a correct client, with many seeds", test("recovery", "Long")),
         Check("programs: a correct pool with concurrent callers, with many seeds", test("callers_invoke", "Long")),
         Check("programs: PostgreSQL from an image", test("entries", "PostgreSQL")),
         Check("programs: bugs in the shim", test("shim_bugs", "Hunt"), show=True),
         Check("programs: endless allocation, and Go's race detector", test("sanitizers", "Long"), may_skip=True)] +
        [Check(f"programs: {case}, seeds {seeds}", test("pairs", seeds, case)) for case, seeds in examples] +
        [scope.search(count, f"--scenario examples/programs/{name}/features/{name}.yaml")
         for name in ("etcd", "octod") * parts])


def threads(scope: Scope) -> None:
    """threads that wait by computing; races and deadlocks in five languages, beside native reruns"""
    RELEASE.make(scope.report, "tools/octo-sim", "tests/thread-loops", "tests/thread-races")
    cases = [("loops", "Long"), ("threads", "Classic"), ("threads", "Go"), ("threads", "LostUpdate"),
             ("threads", "Published")]
    scope.report.in_parallel(Check(f"threads: {name}, {case}", show=True, command=[
        sys.executable, "tests/run.py", f"tests/programs/test_{name}.py", RELEASE.folder, case])
        for name, case in (cases[2:3] if scope.quick else cases))


def suites(scope: Scope) -> None:
    """the tests of CPython and Go that pass on the real Linux also pass in the simulator, in memory and on its disk"""
    scope.sim()
    scope.report.in_parallel(Check(f"outside suites: {name}", show=True, may_skip=True, command=[
        sys.executable, "tests/programs/suites/compare.py", RELEASE.folder, "--jobs", "1", pattern])
        for name, pattern in (("CPython", "python/fcntl" if scope.quick else "python/*"),
                              ("Go", "go/syscall" if scope.quick else "go/*")))


def runners(scope: Scope) -> None:
    """with Go, Cargo, pytest, Jest and CTest, the printed commands lead from a search to a fix in another clone"""
    RELEASE.make(scope.report, "tools/octo-sim", "tools/octo-min", "tools/octo-farm")
    cases, jest = ["CTest", "Go"], RELEASE.folder / "jest"
    if not scope.quick:
        cases += ["Cargo", "Pytest"]
        cases += ["Jest"] * install(scope, jest, ["npm", "install", "--no-audit", "--prefix", jest, "jest@30.5.2"])
    scope.report.in_parallel(Check(f"runners: {case}", test("runners", case)) for case in cases)


def installed_servers(scope: Scope) -> dict[str, pathlib.Path]:
    """Installs the servers of tests/programs/shipped. Returns each scenario by its name."""
    return {path.stem: path for path in sorted(SHIPPED.glob("*/*.yaml"))
            if scope.report.check(Check(f"installing {path.stem}", [SHIPPED / "install", path.stem], installs=True))}


def servers(scope: Scope) -> None:
    """servers of Debian and conda-forge, as they are shipped, pass kills and partitions"""
    scope.sim()
    scope.report.in_parallel([Check(f"servers: {name}", show=True, command=[
        sys.executable, SHIPPED / "check.py", RELEASE.folder, "--first", str(scope.seed_base + 1), "--seeds",
        "1" if scope.quick else "3", name]) for name in installed_servers(scope)])


def defects(scope: Scope) -> None:
    """each plan of a server's defect still shows it"""
    scope.sim()
    plans = sorted(path.stem for path in ROOT.glob("examples/programs/findings/clusters/*.plan"))
    plans += sorted(path.parent.name for path in ROOT.glob("examples/programs/findings/reports/*/failure.plan"))
    if scope.report.check(Check("defects: installing the systems", installs=True, command=[
            "examples/programs/install", *sorted({name.partition("-")[0] for name in plans})])):
        if scope.report.check(Check("defects: installing Tarantool", [SHIPPED / "install", "tarantool"], installs=True)):
            plans.append("tarantool-empty-log")
        scope.report.in_parallel(Check(f"defects: {name}", [
            sys.executable, "tests/run.py", "tests/programs/test_suite.py", RELEASE.folder,
            f"Plans.test_{name.replace('-', '_')}"]) for name in plans)


def store(scope: Scope) -> None:
    """each mistake of bench/raft-store shows in its plan, also after harmless rebuilds; the correct store passes"""
    scope.sim()
    seeds = scope.new_seeds(8 if scope.quick else 200)
    scope.report.in_parallel([Check("store: the mistakes", test("raft_store", seeds, "Mistakes")),
                              Check(f"store: the correct build, seeds {seeds}", test("raft_store", seeds, "Correct"))])


def real_bugs(scope: Scope) -> None:
    """the tests of bench/real-bugs install and run, and their finds repeat; prints the score of the open bugs"""
    scope.sim()
    seeds = scope.new_seeds(REAL_BUGS_SEEDS)
    scope.report.check(Check(f"real bugs, from seed {seeds.partition('..')[0]}", show=True, command=[
        "bench/real-bugs/run.py", RELEASE.folder, "--first-seed", seeds.partition("..")[0], "--jobs", str(CORES),
        *["--seconds", "10"] * scope.quick]))


def bundles(scope: Scope) -> None:
    """findings and failing examples replay from their bundles in a bare Debian, and a server runs from such a root"""
    scope.sim()
    cases = ["Examples.test_redis_everysec", "Findings.test_lmdb_creation", "Server"] if scope.quick else []
    scope.report.check(Check("bundles: replays as another user, in a root that has only Octo", show=True, may_skip=True,
                             command=[sys.executable, "tests/run.py", "tests/programs/test_travel.py", RELEASE.folder,
                                      *cases]))


def guest(scope: Scope) -> None:
    """new seeds have equal hashes in an emulated computer with an older kernel, whose limits are named"""
    # The emulator lacks instructions that the release build may use.
    CLANG_PLAIN.make(scope.report, "tools/octo-sim", "tools/octo-min", *(
        f"tests/{name}" for name in ("without", "linux-calls", "linux-hosts", "thread-loops", "copied")))
    seeds = scope.new_seeds(2 if scope.quick else 4)
    scope.report.check(Check(f"a guest with an older kernel, seeds {seeds}", show=True, command=[
        sys.executable, "tests/run.py", "tests/programs/test_guest.py", CLANG_PLAIN.folder, seeds]))


def download(scope: Scope) -> None:
    """the archive and the wheel of tools/release, and the jobs of examples/project, work in bare Debians 12 and 13"""
    RELEASE.make(scope.report, "tools/octo-sim", "tests/without")
    folder = RELEASE.folder / "download"
    shutil.rmtree(folder, ignore_errors=True)
    if scope.report.check(Check("tools/release", ["tools/release", *["--quick"] * scope.quick, folder], prepares=True)):
        scope.report.check(Check("the archive and the wheel in bare roots", test("download", str(folder))))


def bare(scope: Scope) -> None:
    """the README's two commands pass in a clone of the last commit, in a bare Debian 12; needs root"""
    scope.report.check(Check("tools/start and tools/check in a bare Debian 12", show=True, may_skip=True,
                             command=["tests/bare.sh", ROOT / "build-check-bare"]))


def operations(scope: Scope) -> None:
    """roles, actions, upgrades and paused clients: Patroni, etcd, Redis and octod fail as documented, controls pass"""
    RELEASE.make(scope.report, "tools/octo-sim", "tools/octo-min", "tools/octod", "tools/octoctl")
    folder, lacking = copy_examples(scope)
    cases = [name.replace("-", "_") for name in ("patroni", "etcd-watch", "lease", "etcd-upgrade", "octod-upgrade")
             if name not in lacking]
    scope.report.in_parallel(Check(f"operations: {case}", show=True, command=[
        sys.executable, "tests/run.py", "tests/programs/test_operations.py", RELEASE.folder, folder,
        "3" if scope.quick else "16", f"Operations.test_{case}"]) for case in cases)


def clusters(scope: Scope) -> None:
    """the template of a cluster raises no false alarm with octod and a current etcd"""
    RELEASE.make(scope.report, "tools/octo-sim", "tools/octod", "tools/octoctl")
    cases = ["octod"]
    if not scope.quick:
        cases += ["etcd"] * scope.report.check(Check("installing etcd", [EXAMPLES / "install", "etcd-cluster"], installs=True))
    scope.report.in_parallel(Check(f"clusters: {case}", test("replicas", f"Examples.test_{case}")) for case in cases)


def assertions(scope: Scope) -> None:
    """assertions that are written with old and new releases of Antithesis's SDKs for Python and Go are judged"""
    scope.sim()
    scope.report.check(Check("assertions: the real SDKs", [
        sys.executable, "tests/run.py", "tests/programs/test_assertions.py", RELEASE.folder, "RealSdks"]))


def damage(scope: Scope) -> None:
    """NATS JetStream loses records after damage to the block or snapshot files of one node, and not without it"""
    scope.sim()
    scope.report.check(Check("damage: NATS", [
        sys.executable, "tests/run.py", "tests/programs/test_damage.py", RELEASE.folder, "Nats"]))


def debugging(scope: Scope) -> None:
    """gdb runs Go, Rust and etcd backwards, delve reads a core file, and stuck programs show their stacks"""
    scope.sim()
    scope.report.in_parallel(Check(f"debugging: {case}", show=True, command=[
        sys.executable, "tests/run.py", "tests/programs/test_debugging.py", RELEASE.folder, case])
        for case in ("Languages", "Etcd"))
    scope.report.check(Check("debugging: stacks", [
        sys.executable, "tests/run.py", "tests/programs/test_stacks.py", RELEASE.folder, "Languages"]))


def coverage(scope: Scope) -> None:
    """--coverage of Go and Rust, with a JVM, with a rewound loop and under gdb"""
    scope.sim()
    RELEASE.make(scope.report, "tests/thread-loops")
    scope.report.check(Check("coverage: other languages", [
        sys.executable, "tests/run.py", "tests/programs/test_coverage.py", RELEASE.folder, "Long"]))


def compose(scope: Scope) -> None:
    """from their compose files, a worker gets stuck with Celery 5.2.7 and nginx keeps a stale address; their fixes pass"""
    scope.sim()
    if scope.report.check(Check("compose: building the images", [EXAMPLES / "install", "shop"], installs=True)):
        scope.report.check(Check("compose: the shop", [
            sys.executable, "tests/run.py", "tests/programs/test_shop.py", RELEASE.folder, "Shop"]))
    if scope.report.check(Check("compose: installing nginx", installs=True, command=from_conda_forge(
            RELEASE.folder / "compose-tools", "docker-compose", "nginx"))):
        scope.report.check(Check("compose: nginx and PostgreSQL", [
            sys.executable, "tests/run.py", "tests/programs/test_shop.py", RELEASE.folder, "Servers"]))


def installed_examples(scope: Scope) -> dict[str, pathlib.Path]:
    """Installs what the examples need. Returns each scenario by its path in examples/programs."""
    folder, lacking = copy_examples(scope)
    root = folder.parents[1] / "build-root"
    nats = folder / "nats/features"
    module, = re.findall(r"go install (\S+)", (nats / "nats.yaml").read_text())
    systems = {path.parent for path in EXAMPLES.glob("*/*.yaml") if "# Needs from " in path.read_text()}
    suite = sorted(path for system in systems for path in system.glob("*.yaml"))
    others = (path.relative_to(EXAMPLES) for pattern in ("*.yaml", "*/*.yaml", "*/features/*.yaml")
              for path in sorted(EXAMPLES.glob(pattern)) if path not in suite and path.stem not in lacking)
    install(scope, root, ["mmdebstrap", "--variant=essential", "--include=redis-server", "bookworm", root])
    install(scope, nats / "nats-server", ["env", f"GOBIN={nats}", "go", "install", module])
    for path in suite:
        scope.report.check(Check(f"installing {path.parent.name}", [EXAMPLES / "install", path.parent], installs=True))
    return {str(path.relative_to(EXAMPLES)): path for path in suite} | {str(path): folder / path for path in others}


def pairs(scope: Scope) -> None:
    """three new seeds of each example, server and language have equal hashes in two runs, and with checkpoints"""
    RELEASE.make(scope.report, "tools/octo-sim", "tools/octod", "tools/octoctl")
    seeds = scope.new_seeds(3)
    scenarios = ({name: EXAMPLES / name for name in ("sqlite.yaml", "redis/redis-log.yaml")} if scope.quick else
                 installed_servers(scope) | installed_examples(scope))
    commands: dict[str, Command] = {
        name: [sys.executable, "tests/programs/compare_checkpoints.py", RELEASE.folder, path, seeds]
        for name, path in scenarios.items()}
    commands |= {case: test("pairs", seeds, case) for case in ["Stores", *["Compiled"] * (not scope.quick)]}
    scope.report.in_parallel(Check(f"pairs: {name}, seeds {seeds}", command, show=True, one_core=True)
                             for name, command in commands.items())


STAGES: list[Stage] = [
    pairs,
    programs,
    threads,
    suites,
    runners,
    servers,
    defects,
    store,
    real_bugs,
    bundles,
    guest,
    download,
    bare,
    operations,
    clusters,
    assertions,
    damage,
    compose,
    debugging,
    coverage,
]
