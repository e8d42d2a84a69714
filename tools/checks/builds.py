"""The builds, and the Meson tests that run in each."""
import concurrent.futures
import dataclasses
import json
import os
import pathlib
import platform
from collections.abc import Sequence

from report import CORES, ROOT, SKIPPED_CASE, Check, Report, run

DEBIAN_13 = platform.freedesktop_os_release().get("VERSION_CODENAME") == "trixie"
LLVM = 17 if DEBIAN_13 else 14  # as tools/install chooses it
# The only skip that --fail-on-skip accepts starts with these words. It must be in the build with sanitizers, and of a
# test that the release build runs too.
SANITIZER_SKIP = "a sanitizer "


@dataclasses.dataclass(frozen=True)
class Test:
    name: str
    suites: frozenset[str]
    targets: tuple[str, ...]  # what Ninja must build for it
    command: tuple[str, ...] = ()  # with paths from the top of the checkout
    alone: bool = False  # Meson runs no other test beside it


@dataclasses.dataclass
class Build:
    name: str
    compiler: str
    options: list[str]
    suites: set[str]  # the tests that the full suite runs in this build
    long_suites: set[str] = dataclasses.field(default_factory=set)  # the tests that --long adds
    made: set[str] = dataclasses.field(default_factory=set)  # targets that this process brought up to date

    @property
    def folder(self) -> pathlib.Path:
        return ROOT / f"build-check-{self.name}"

    def in_full_suite(self, test: Test) -> bool:
        return bool(test.suites & self.suites) and not ("slow" in test.suites and "slow" in self.long_suites)

    def configure(self, report: Report) -> None:
        if not (self.folder / "build.ninja").exists():
            done = run(["meson", "setup", self.folder, "--werror", *self.options], {"CC": self.compiler})
        else:
            done = run(["ninja", "-C", self.folder, "build.ninja"])
        if done.returncode != 0:
            report.result(f"configure {self.name}", False, done.stdout)
            raise BuildFailed(self.name)

    def make(self, report: Report, *targets: str) -> None:
        """Brings targets up to date, so that no stage runs a stale program."""
        missing = sorted(set(targets) - self.made)
        if not missing or "all" in self.made:
            return
        self.configure(report)
        what = ", ".join(missing) if len(missing) < 3 else f"{len(missing)} targets"
        print(f"        building {self.name}: {what}", flush=True)
        if not report.check(Check(f"{self.name}: {what} built without warnings",
                                  ["ninja", "-C", self.folder, "-j", str(CORES + 1), *missing], prepares=True)):
            raise BuildFailed(self.name)
        self.made.update(missing)

    def program(self, report: Report, target: str) -> pathlib.Path:
        self.make(report, target)
        return self.folder / target

    def tests(self, report: Report) -> list[Test]:
        self.configure(report)
        info = self.folder / "meson-info"
        files = {target["id"]: str(pathlib.Path(target["filename"][0]).relative_to(self.folder))
                 for target in json.loads((info / "intro-targets.json").read_text())}
        return [Test(test["name"], frozenset(suite.partition(":")[2] for suite in test["suite"]),
                     tuple(files[name] for name in test["depends"]),
                     tuple(os.path.normpath(word).removeprefix(f"{ROOT}/") for word in test["cmd"]),
                     not test["is_parallel"])
                for test in json.loads((info / "intro-tests.json").read_text())]

    def run_untimed_tests(self, report: Report, tests: Sequence[Test], group: str) -> None:
        """Some tests run alone only to spare the timed ones. They get a lane of their own here, so no core is idle."""
        untimed = [test for test in tests if "timed" not in test.suites]
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            lane = pool.submit(self.run_tests, report, [test for test in untimed if test.alone], f"{group}-serial", 1)
            self.run_tests(report, [test for test in untimed if not test.alone], group, CORES)
            lane.result()

    def run_tests(self, report: Report, tests: Sequence[Test], group: str, jobs: int) -> None:
        """Runs tests that are built. Their log is meson-logs/GROUP.txt."""
        names = [test.name for test in tests if not report.passed_before(f"{self.name}: {test.name}")]
        if not names:
            return
        also_in_release = {test.name for test in tests if test.suites & RELEASE.suites}
        log = self.folder / "meson-logs" / f"{group}.json"
        log.unlink(missing_ok=True)
        done = run(["meson", "test", "-C", self.folder, "--no-rebuild", "--logbase", group, "--num-processes",
                    str(jobs), *names])
        results = [json.loads(line) for line in log.read_text().splitlines()] if log.exists() else []
        if len(results) != len(names):
            report.result(f"{self.name}: {len(results)} of {len(names)} tests ran", False, done.stdout)
        for test in results:
            name = f"{self.name}: {test['name'].split(' / ')[-1]}"
            output = test.get("stdout", "") + test.get("stderr", "")
            if test["result"] == "SKIP":
                report.skip(name, output.strip().rpartition("\n")[2] or "no reason given")
                continue
            report.result(f"{name} ({test['duration']:.0f} s)", test["result"] == "OK",
                          f"{output}{test['result']}, exit status {test['returncode']}")
            complete = test["result"] == "OK"
            for case, reason in SKIPPED_CASE.findall(output):
                expected = (self is SANITIZE and reason.startswith(SANITIZER_SKIP) and
                            test["name"].split(" / ")[-1] in also_in_release)
                report.skip(f"{name}: {case}", reason, expected)
                complete &= expected
            report.journal.record(name, complete)


class BuildFailed(Exception):
    """The failure has been reported. Later stages would only repeat it."""


# A test of the suite "cli" runs with sanitizers, which check more. The release build repeats it only if it is also in
# the suite "short" or "unsanitized". Likewise, unit tests run in two builds, and in a third only with --long. A test of
# the suite "slow" runs in the release build, and with sanitizers only with --long.
#
# -march=native shows that trace hashes do not depend on vector instructions either. Tests run this build under
# valgrind, which cannot execute AVX-512.
NATIVE = "-march=native" + (" -mno-avx512f" if platform.machine() == "x86_64" else "")
RELEASE = Build("release", "gcc",
                ["--buildtype=release", "-Db_lto=true", "-Db_lto_threads=2", "-Dlto_all=false",
                 f"-Dc_args={NATIVE}"],
                {"short", "unsanitized", "slow", "unit", "golden", "view", "lint", "fuzz", "bench", "cluster"}, {"cli"})
# xxHash would read each word through the sanitizer's memcpy. Its direct loads are checked too, and are much faster.
SANITIZE = Build("sanitize", "gcc",
                 ["--buildtype=plain", "-Doptimization=1",
                  "-Dc_args=-g1 -finline-small-functions -DXXH_FORCE_MEMORY_ACCESS=1",
                  "-Db_sanitize=address,undefined", "-Db_lundef=false"],
                 {"unit", "golden", "cli", "lint", "fuzz"}, {"slow"})
# Another compiler and no optimization. Clang's warnings do not depend on optimization.
CLANG_PLAIN = Build("clang-plain", f"clang-{LLVM}", ["--buildtype=plain", "-Doptimization=0"], {"golden", "tidy"})
BUILDS = (RELEASE, SANITIZE, CLANG_PLAIN)
LONG_BUILDS = (Build("plain", "gcc", ["--buildtype=plain", "-Doptimization=0"], set(), {"golden"}),
               Build("clang", f"clang-{LLVM}", ["--buildtype=plain", "-Doptimization=2"], set(), {"golden", "unit"}))
# Every program with link-time optimization, also only for --long.
LTO = Build("lto", "gcc", ["--buildtype=release", "-Db_lto=true", "-Db_lto_threads=2", "-Dtests=false"], set())


def earlier(report: Report, release: str, *targets: str) -> pathlib.Path | None:
    """Builds targets of a release from the history, or all of it. Returns the build folder, unless that fails."""
    place = ROOT / f"build-check-{release}"
    folder, source = place / "build", place / "source"
    if run(["git", "cat-file", "-e", release]).returncode != 0:
        report.skip(f"release {release}", "this checkout lacks that commit")
        return None
    if not (folder / "build.ninja").exists():
        source.mkdir(parents=True, exist_ok=True)
        run(["git", "archive", "--output", place / "source.tar", release])
        run(["tar", "-xf", place / "source.tar", "-C", source])
        run(["meson", "setup", folder, source, "--buildtype=plain", "-Doptimization=1", "-Dtests=false"])
    built = report.check(Check(f"{release} is built", ["ninja", "-C", folder, *targets], prepares=True))
    return folder if built else None
