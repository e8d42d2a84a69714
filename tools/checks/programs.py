"""The long stages that run unmodified programs. They need the packages of `tools/install --long`."""
import pathlib
import re
import shutil
import sys

from builds import RELEASE, earlier
from report import ROOT, Check, Command, run
from scope import Scope, Stage

FOLDERS = "sim/programs/", "tests/programs/", "examples/programs/"  # Only runs of programs use these.
EXAMPLES = ROOT / "examples/programs"


def spans(first: int, last: int, step: int) -> list[str]:
    """Divides a range of seeds, so that an interruption loses little."""
    return [f"{begin}..{min(begin + step - 1, last)}" for begin in range(first, last + 1, step)]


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
    installed = scope.report.check(Check(f"installing {made.name}", command, prepares=True))
    if installed:
        stamp.write_text(words)
    return installed


def copy_examples(scope: Scope) -> tuple[pathlib.Path, set[str]]:
    """Copies the examples into the build, and adds the older releases that they upgrade from.

    Returns the copy, and the names of the scenarios that lack their release. That has been reported.
    """
    folder, lacking = RELEASE.folder / "copy/examples/programs", set()
    shutil.copytree(EXAMPLES, folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("installed", "old-*"))
    if not install(scope, folder / "old-etcd", from_conda_forge(folder / "old-etcd", "etcd=3.3")):
        lacking |= {"etcd-upgrade", "etcd-rollback"}
    if old := earlier(scope.report, "2c0fe5b", "tools/octod", "tools/octoctl"):
        (folder / "old-octod").mkdir(exist_ok=True)
        for name in "octod", "octoctl":
            shutil.copy(old / "tools" / name, folder / "old-octod")
    else:
        lacking.add("octod-upgrade")
    return folder, lacking


def programs(scope: Scope) -> None:
    """200 pairs of runs of examples and languages, 300 seeds of etcd and octod, workloads, minimizing, power losses"""
    RELEASE.make(scope.report, "tools/octo-sim", "tools/octo-min", "tools/octod", "tools/octoctl")
    pairs, last = (3, 5) if scope.quick else (200, 300)
    script = [sys.executable, "tests/run.py", "tests/programs/test_pairs.py", str(RELEASE.folder)]
    scope.report.in_parallel(
        [Check(f"programs: {case}, seeds {span}", [*script, span, case], show=True, one_core=True)
         for case, step in (("Examples", 10), ("Stores", 50), ("Compiled", 50), ("Serializable", 50))
         for span in spans(1, pairs, step)] +
        [Check(f"programs: {case}", [*script, "1..1", case], show=True) for case in ("Minimized", "Findings")] +
        [Check("programs: power losses", [*script, f"1..{pairs // 10 or 1}", "Power"], show=True, one_core=True),
         Check("programs: dead peers on the real Linux",
               [*script[:2], "tests/programs/test_network.py", script[-1], "Native"]),
         Check("programs: endless allocation, and Go's race detector",
               [*script[:2], "tests/programs/test_sanitizers.py", script[-1], "Long"], may_skip=True),
         Check("programs: workloads", [*script, f"1..{pairs // 10 or 1}", "Workloads"], show=True, one_core=True),
         Check("programs: bugs in the shim", [*script[:2], "tests/programs/test_shim_bugs.py", script[-1], "Hunt"],
               show=True)] +
        [Check(f"programs: seeds {span} of etcd and octod",
               [*script, span, "Examples.test_etcd", "Examples.test_octod"], show=True, one_core=True)
         for span in spans(pairs + 1, last, 20)])


def threads(scope: Scope) -> None:
    """threads that wait by computing; races and deadlocks in five languages, beside native reruns"""
    RELEASE.make(scope.report, "tools/octo-sim", "tests/thread-loops", "tests/thread-races")
    cases = [("loops", "Long"), ("threads", "Classic"), ("threads", "Go"), ("threads", "Published")]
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


def servers(scope: Scope) -> None:
    """servers of Debian and conda-forge, as they are shipped, pass kills and partitions, and their runs repeat"""
    scope.sim()
    folder = ROOT / "tests/programs/shipped"
    examples = [] if scope.quick else ["galera", "kafka", "mongodb", "patroni"]
    installed = [name for name in sorted(path.stem for path in folder.glob("*/*.yaml")) + examples
                 if scope.report.check(Check(f"servers: installing {name}", [folder / "install", name], prepares=True))]
    scope.report.in_parallel(Check(f"servers: {name}", show=True, command=[
        sys.executable, folder / "check.py", RELEASE.folder, "--seeds", "1" if scope.quick else "3", name])
        for name in installed)


def defects(scope: Scope) -> None:
    """each plan of a distributed system's defect still shows it"""
    scope.sim()
    plans = sorted(path.stem for path in ROOT.glob("examples/programs/findings/clusters/*.plan"))
    if scope.report.check(Check("defects: installing the systems", prepares=True, command=[
            "examples/programs/install", *sorted({name.partition("-")[0] for name in plans})])):
        scope.report.in_parallel(Check(f"defects: {name}", [
            sys.executable, "tests/run.py", "tests/programs/test_suite.py", RELEASE.folder,
            f"Plans.test_{name.replace('-', '_')}"]) for name in plans)


def bundles(scope: Scope) -> None:
    """findings and failing examples replay from their bundles in a bare Debian, and a server runs from such a root"""
    scope.sim()
    cases = ["Examples.test_redis_everysec", "Findings.test_lmdb_creation", "Server"] if scope.quick else []
    scope.report.check(Check("bundles: replays as another user, in a root that has only Octo", show=True, may_skip=True,
                             command=[sys.executable, "tests/run.py", "tests/programs/test_travel.py", RELEASE.folder,
                                      *cases]))


def operations(scope: Scope) -> None:
    """roles, actions, upgrades and paused clients: Patroni, etcd, Redis and octod fail as documented, controls pass"""
    RELEASE.make(scope.report, "tools/octo-sim", "tools/octo-min", "tools/octod", "tools/octoctl")
    folder, lacking = copy_examples(scope)
    cases = [name.replace("-", "_") for name in ("patroni", "etcd-watch", "lease", "etcd-upgrade", "octod-upgrade")
             if name not in lacking]
    scope.report.in_parallel(Check(f"operations: {case}", show=True, command=[
        sys.executable, "tests/run.py", "tests/programs/test_operations.py", RELEASE.folder, folder,
        "3" if scope.quick else "16", f"Operations.test_{case}"]) for case in cases)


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


def installed_examples(scope: Scope) -> dict[str, pathlib.Path]:
    """Installs what the examples need. Returns each scenario by its path in examples/programs."""
    folder, lacking = copy_examples(scope)
    root = folder.parents[1] / "build-root"
    nats, = re.findall(r"go install (\S+)", (folder / "nats.yaml").read_text())
    suite = sorted(EXAMPLES.glob("*/*.yaml"))
    install(scope, root, ["mmdebstrap", "--variant=essential", "--include=redis-server", "bookworm", root])
    install(scope, folder / "nats-server", ["env", f"GOBIN={folder}", "go", "install", nats])
    scope.report.check(Check("installing the suite", [EXAMPLES / "install", *(path.stem for path in suite)], prepares=True))
    return {**{str(path.relative_to(EXAMPLES)): path for path in suite},
            **{path.name: folder / path.name for path in sorted(EXAMPLES.glob("*.yaml")) if path.stem not in lacking}}


def checkpoints(scope: Scope) -> None:
    """trace and memory hashes of the examples are equal with and without checkpoints"""
    RELEASE.make(scope.report, "tools/octo-sim", "tools/octod", "tools/octoctl")
    scenarios = ({name: EXAMPLES / name for name in ("postgres.yaml", "redis-log.yaml")} if scope.quick else
                 installed_examples(scope))
    scope.report.in_parallel(Check(f"checkpoints: {name}", show=True, one_core=True, command=[
        sys.executable, "tests/programs/compare_checkpoints.py", RELEASE.folder, path, "3" if scope.quick else "20"])
        for name, path in scenarios.items())


STAGES: list[Stage] = [
    programs,
    checkpoints,
    threads,
    suites,
    servers,
    defects,
    bundles,
    operations,
    assertions,
    damage,
]
