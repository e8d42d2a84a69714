"""The builds, and the Meson tests that run in each."""
# Reads: tools/checks/
import concurrent.futures
import dataclasses
import json
import os
import pathlib
import platform
import re
import shlex
import time
from collections.abc import Sequence

from inputs import Check
from report import CORES, ROOT, SKIPPED_CASE, Report, run

DEBIAN_13 = platform.freedesktop_os_release().get("VERSION_CODENAME") == "trixie"
CLANG, FORMATTER = "clang-22", "clang-format-22"
# The only skip that --fail-on-skip accepts starts with these words. It must be in the build with sanitizers, and of a
# test that the release build runs too.
SANITIZER_SKIP = "a sanitizer "
# Meson knows only the elapsed time of a test. This wrapper ends the test's standard error with the CPU times of the
# shell and of its children.
TIMES_WRAPPER = ["sh", "-c", '"$@"; status=$?; times >&2; exit $status', "sh"]
TIMES = re.compile(r"\d+m[\d.]+s \d+m[\d.]+s\n(\d+)m([\d.]+)s (\d+)m([\d.]+)s\n\Z")


def without_times(text: str) -> tuple[str, float | None]:
    """Splits the standard error of TIMES_WRAPPER into that of the test, and its CPU seconds if it was not stopped."""
    times = TIMES.search(text)
    if times is None:
        return text, None
    return text[:times.start()], 60 * (int(times[1]) + int(times[3])) + float(times[2]) + float(times[4])


@dataclasses.dataclass(frozen=True)
class Test:
    name: str
    suites: frozenset[str]
    check: Check
    alone: bool = False  # Meson runs no other test beside it


@dataclasses.dataclass
class Build:
    name: str
    compiler: str
    options: list[str]
    suites: set[str]  # the tests that the full suite runs in this build
    long_suites: set[str] = dataclasses.field(default_factory=set)  # the tests that --long adds
    repeated_suites: set[str] = dataclasses.field(default_factory=set)  # those that the repetitions add, unless "slow"
    also_made: str = ""  # a target whose parts the full suite compiles for their warnings, even if no test needs them
    configured: bool = False
    made: set[str] = dataclasses.field(default_factory=set)  # targets that this process brought up to date

    @property
    def folder(self) -> pathlib.Path:
        return ROOT / f"build-check-{self.name}"

    def in_full_suite(self, test: Test) -> bool:
        if self is RELEASE:
            return "sanitized" not in test.suites or bool(test.suites & self.suites)
        return bool(test.suites & self.suites)

    def in_repetitions(self, test: Test) -> bool:
        return bool(test.suites & self.repeated_suites) and "slow" not in test.suites

    def configure(self, report: Report) -> None:
        if self.configured:
            return
        began = time.monotonic()
        if not (self.folder / "build.ninja").exists():
            done = run(["meson", "setup", self.folder, "--werror", *self.options], {"CC": self.compiler})
        else:
            done = run(["ninja", "-C", self.folder, "build.ninja"])
        report.spent(f"{self.name}: the build", done.cpu_seconds, time.monotonic() - began)
        if done.returncode != 0:
            report.result(f"configure {self.name}", False, done.stdout)
            raise BuildFailed(self.name)
        self.configured = True

    def make(self, report: Report, *targets: str) -> None:
        """Brings targets up to date, so that no stage runs a stale program."""
        missing = sorted(set(targets) - self.made)
        if not missing or "all" in self.made:
            return
        self.configure(report)
        what = ", ".join(missing) if len(missing) < 3 else f"{len(missing)} targets"
        print(f"        building {self.name}: {what}", flush=True)
        if not report.check(Check(f"{self.name}: {what} built without warnings",
                                  ["ninja", "-C", self.folder, "-j", str(CORES + 1), *missing], prepares=True,
                                  part=f"{self.name}: the build")):
            raise BuildFailed(self.name)
        self.made.update(missing)

    def program(self, report: Report, target: str) -> pathlib.Path:
        self.make(report, target)
        return self.folder / target

    def path(self, report: Report, target: str = "") -> pathlib.Path:
        """Where a target will be. `Scope.due` builds it, if a check that names it has to run."""
        self.configure(report)
        return self.folder / target

    def tests(self, report: Report) -> list[Test]:
        self.configure(report)
        info = self.folder / "meson-info"
        files = {target["id"]: str(pathlib.Path(target["filename"][0]).relative_to(self.folder))
                 for target in json.loads((info / "intro-targets.json").read_text())}
        tests = []
        for test in json.loads((info / "intro-tests.json").read_text()):
            suites = frozenset(suite.partition(":")[2] for suite in test["suite"])
            # A test runs in the build folder, and names built files from there.
            command = [os.path.normpath(self.folder / word) if "/" in word and " " not in word else word
                       for word in test["cmd"]]
            needs = [self.folder / files[name] for name in test["depends"]]
            check = Check(f"{self.name}: {test['name']}", command, needs=needs, linked="linked" in suites,
                          inputs=[f"{name}={value}" for name, value in sorted(test["env"].items())
                                  if name != "LD_LIBRARY_PATH"],
                          always="gate" in suites and ("short" not in suites if self is RELEASE else "timed" in suites))
            tests.append(Test(test["name"], suites, check, not test["is_parallel"]))
        return tests

    def leftovers(self, report: Report, target: str, tests: Sequence[Test]) -> list[Check]:
        """Checks that compile the parts of a target that these tests do not need."""
        steps = report.journal.inputs.graph(self.folder).steps
        linked = {name for step in steps.values() if step is not steps.get(target) for name in step.inputs
                  if name.endswith(".a")}
        needed = {path for test in tests for path in test.check.needs}
        return [Check(f"{self.name}: {name} is built without warnings", ["test", "-e", self.folder / name])
                for name in steps[target].inputs
                if self.folder / name not in needed and name not in linked and not name.startswith("meson-")] if target else []

    def run_untimed_tests(self, report: Report, tests: Sequence[Test], group: str) -> None:
        """Some tests run alone only to spare the timed ones. They get a lane of their own here, so no core is idle."""
        untimed = [test for test in tests if "timed" not in test.suites]
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            lane = pool.submit(self.run_tests, report, [test for test in untimed if test.alone], f"{group}-serial", 1)
            self.run_tests(report, [test for test in untimed if not test.alone], group, CORES)
            lane.result()

    def run_tests(self, report: Report, tests: Sequence[Test], group: str, jobs: int) -> None:
        """Runs tests that are built. Their log is meson-logs/GROUP-sh.txt, after the wrapper."""
        checks = {test.check.name: test.check for test in tests if not report.passed_before(test.check)}
        names = [test.name for test in tests if test.check.name in checks]
        if not names:
            return
        also_in_release = {test.name for test in tests if RELEASE.in_full_suite(test)}
        log = self.folder / "meson-logs" / f"{group}-{TIMES_WRAPPER[0]}.json"
        log.unlink(missing_ok=True)
        done = run(["meson", "test", "-C", self.folder, "--no-rebuild", "--logbase", group, "--num-processes",
                    str(jobs), "--wrapper", shlex.join(TIMES_WRAPPER), *names])
        results = [json.loads(line) for line in log.read_text().splitlines()] if log.exists() else []
        if len(results) != len(names):
            report.result(f"{self.name}: {len(results)} of {len(names)} tests ran", False, done.stdout)
        for test in results:
            name = f"{self.name}: {test['name'].split(' / ')[-1]}"
            errors, cpu_seconds = without_times(test.get("stderr", ""))
            output = test.get("stdout", "") + errors
            report.spent(name, cpu_seconds, test["duration"])
            if test["result"] == "SKIP":
                report.skip(name, output.strip().rpartition("\n")[2] or "no reason given")
                continue
            report.result(f"{name} ({test['duration']:.0f} s)", test["result"] == "OK",
                          f"{output}{test['result']}, exit status {test['returncode']}")
            skipped = False
            for case, reason in SKIPPED_CASE.findall(output):
                expected = (self is SANITIZE and reason.startswith(SANITIZER_SKIP) and
                            test["name"].split(" / ")[-1] in also_in_release)
                report.skip(f"{name}: {case}", reason, expected)
                skipped |= not expected
            report.record(checks[name], test["result"] == "OK", skipped)


class BuildFailed(Exception):
    """The failure has been reported. Later stages would only repeat it."""


# The full suite runs a test once, in the release build, or with sanitizers if it is in the suite "sanitized". Only
# these run in more than one build:
# - A "sanitized" test that is also "short", because the short suite has no sanitizers to find memory errors with.
# - One that is also "unsanitized", because it has cases for each kind of build.
# - The "golden" tests, because their results must not depend on the compiler or its flags.
#
# -march=native shows that trace hashes do not depend on vector instructions either. Tests run this build under
# valgrind, which cannot execute AVX-512.
NATIVE = "-march=native" + (" -mno-avx512f" if platform.machine() == "x86_64" else "")
# Link-time optimization would cost more than it saves in the simulations.
RELEASE = Build("release", "gcc", ["--buildtype=release", f"-Dc_args={NATIVE}"], {"short", "unsanitized"},
                long_suites={"cli", "fuzz", "unit"}, also_made="all")
# xxHash would read each word through the sanitizer's memcpy. Its direct loads are checked too, and are much faster.
SANITIZE = Build("sanitize", "gcc",
                 ["--buildtype=plain", "-Doptimization=1",
                  "-Dc_args=-g1 -finline-small-functions -DXXH_FORCE_MEMORY_ACCESS=1",
                  "-Db_sanitize=address,undefined", "-Db_lundef=false"],
                 {"sanitized", "golden"}, long_suites={"unit", "cli"}, repeated_suites={"unit", "cli"})
# Another compiler and no optimization. Clang's warnings do not depend on optimization. Nobody installs the programs of
# tests and benchmarks, so they meet those warnings only in the repetitions.
CLANG_PLAIN = Build("clang-plain", CLANG, ["--buildtype=plain", "-Doptimization=0"], {"golden", "tidy"},
                    also_made="programs")
BUILDS = (RELEASE, SANITIZE, CLANG_PLAIN)
LONG_BUILDS = (Build("plain", "gcc", ["--buildtype=plain", "-Doptimization=0"], set(), {"golden"}),
               Build("clang", CLANG, ["--buildtype=plain", "-Doptimization=2"], set(), {"golden", "unit"}))
# Every program with link-time optimization, and the archives as they are then installed; also only for --long.
LTO = Build("lto", "gcc", ["--buildtype=release", "-Db_lto=true", "-Db_lto_threads=2"], set(), {"installation"})
ALL_BUILDS = (*BUILDS, *LONG_BUILDS, LTO)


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
        # Those releases were written for Debian's compiler, and their Meson files need its Python.
        run(["meson", "setup", folder, source, "--buildtype=plain", "-Doptimization=1", "-Dtests=false"],
            {"PATH": "/usr/bin:/bin", "CC": "/usr/bin/gcc"})
    built = report.check(Check(f"{release} is built", ["ninja", "-C", folder, *targets], prepares=True))
    return folder if built else None
