#!/usr/bin/env python3
"""Runs the test suites of CPython and Go on the real Linux and in the simulator, and compares them test by test.

A test that passes natively must pass in the simulator, unless differences.txt lists it; a listed test must not pass.
The tests of files run a second time on a simulated disk. Results are kept in BUILD/suites, and the native ones are used
again until the suite or the kernel changes. The exit status is 77 if the computer lacks a suite or namespaces.
"""
import argparse
import collections
import concurrent.futures
import dataclasses
import fnmatch
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
PYTHON, PYTHON_TESTS = "/usr/bin/python3.11", pathlib.Path("/usr/lib/python3.11/test")
GO = ("net", "os", "os/exec", "os/signal", "time", "sync", "syscall", "internal/poll", "path/filepath")
CPYTHON = ("socket", "os", "posix", "fcntl", "mmap", "shutil", "pathlib", "select", "poll", "epoll", "selectors",
           "time", "signal", "subprocess", "threading", "asyncio.test_events", "asyncio.test_sock_lowlevel",
           "asyncio.test_streams", "asyncio.test_subprocess", "asyncio.test_sendfile", "asyncio.test_unix_events",
           "multiprocessing_fork", "faulthandler", "file_eintr", "fileio", "pty", "resource", "stat", "tempfile",
           "wait4")
# Of these modules, only the classes that reach the kernel in a way of their own run.
PARTS = {"python/asyncio.test_events": "EPollEventLoopTests.*",
         "python/multiprocessing_fork": "WithProcessesTest[CELQS]*"}
ON_DISK = ("go/os", "go/syscall", "python/os", "python/posix", "python/fcntl", "python/mmap", "python/shutil",
           "python/pathlib")
SECONDS = 600  # for one run: real time natively, and both real and virtual time in the simulator
OUT_OF_TIME = re.compile("has not ended after|does not end")
PROGRESS = re.compile(r"^=== (?:RUN|CONT|NAME) +([^/\s]+)|--- (PASS|FAIL|SKIP): ([^/\s]+) \(")


class Missing(Exception):
    """The computer lacks something that the suites need."""


@dataclasses.dataclass
class Suite:
    name: str  # such as go/os or python/socket
    program: pathlib.Path  # It is copied to $OCTO_FILES.
    source: pathlib.Path  # The native results depend on it.
    lists: str  # a command that prints the names of the tests
    runs: str  # a command that runs those in $OCTO_FILES/names


def go_suite(package, folder):
    if shutil.which("go") is None:
        raise Missing("Go is not installed")
    program = folder / f"{package.replace('/', '-')}.test"
    subprocess.run(["go", "test", "-c", "-vet=off", "-o", program, package], cwd=folder, check=True)
    root = subprocess.run(["go", "env", "GOROOT"], capture_output=True, text=True, check=True).stdout.strip()
    # With GO_GCFLAGS, the tests that would run Go's compiler skip themselves.
    start = f"cd {root}/src/{package} && GO_GCFLAGS=-e exec $OCTO_FILES/{program.name}"
    return Suite(f"go/{package}", program, program, f"{start} -test.list '^Test'",
                 f'{start} -test.short -test.v -test.parallel 1 -test.run "^($(paste -sd"|" $OCTO_FILES/names))\\$"')


def python_suite(module):
    source = PYTHON_TESTS / f"test_{module.replace('.', '/')}.py"
    if not source.exists():
        raise Missing("libpython3.11-testsuite is not installed")
    # Some tests open as many descriptors as the hard limit allows.
    start = f"ulimit -n 4096 && exec {PYTHON} $OCTO_FILES/cpython.py test_{module}"
    return Suite(f"python/{module}", HERE / "cpython.py", source, f"{start} list", f"{start} $OCTO_FILES/names")


def execute(command, log):
    """Runs a command with its output in a file, which processes that it leaves behind cannot keep open."""
    with open(log, "wb") as file:
        try:
            return subprocess.run(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file, timeout=SECONDS).returncode
        except subprocess.TimeoutExpired:
            return None


def run_native(folder, command):
    (folder / "work").mkdir()
    status = execute(["sh", HERE / "native.sh", folder / "files", folder / "work", command], folder / "log")
    return (folder / "log").read_text(errors="replace"), "it does not end" if status is None else f"status {status}"


def run_simulated(folder, command, disk):
    # Only a node has a disk. But any crash of a process ends a run there, so the other runs use a client.
    keys = (f"  setup: {json.dumps(command)}\n  check: 'true'\ndisk:\n  file-system: ext4\n" if disk else
            f"  check: {json.dumps(command)}\n  recovery: {SECONDS}s\n")
    (folder / "files/suite.yaml").write_text("name: suite\nsummary: an outside test suite\nedition: 1\nnodes: 1\n"
                                             f"mix: none\nprograms:\n  node: exec sleep 100000\n  time: 100ms\n"
                                             f"  preemption: off\n{keys}")
    execute([OPTIONS.simulator, "--scenario", folder / "files/suite.yaml", "--seed", OPTIONS.seed, "--json", "--keep",
             folder / "kept", *["--calls", "--trace", OPTIONS.trace] * bool(OPTIONS.trace)], folder / "log")
    report = (folder / "log").read_text(errors="replace")
    if "programs cannot be simulated here" in report:
        raise Missing(report.strip())
    why = next((json.loads(line)["why"] for line in report.splitlines() if line.startswith("{")),
               f"the simulator gave no verdict: {report[-500:]}")
    log = folder / "kept" / ("n1.log" if disk else "c1.log")
    return log.read_text(errors="replace") if log.exists() else "", why


def run_once(suite, mode, command, names=()):
    """Returns what a command prints, and how it ends."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="octo-suite-"))
    try:
        (folder / "files").mkdir()
        shutil.copy(suite.program, folder / "files")
        (folder / "files/names").write_text("".join(f"{name}\n" for name in names))
        subprocess.run(["chmod", "-R", "a+rX", folder / "files"], check=True)
        command = f"mkdir t && export TMPDIR=$PWD/t && {command}"
        return run_native(folder, command) if mode == "native" else run_simulated(folder, command, mode == "disk")
    finally:
        subprocess.run(["sh", "-c", 'chmod -R u+rwX "$0"; rm -rf "$0"', folder])


def parse(output):
    """Returns the outcome and output of each test that has ended, and the test that ran last with its output."""
    ended, lines, current = {}, collections.defaultdict(list), None
    for line in output.splitlines():
        match = PROGRESS.search(line)
        if match and match[1]:
            current = match[1]
        elif match:
            ended[match[3]] = match[2].lower()
        elif line.strip() and not line.startswith("=== PAUSE") and "--- PASS" not in line:
            lines[current].append(line)
    return ({name: [outcome, "\n".join(lines[name][-30:])] for name, outcome in ended.items()},
            current, "\n".join(lines[current][-30:]))


def run_tests(suite, mode, names):
    """Returns [outcome, output] by name. A test that ends the whole run has no verdict, and the rest run again."""
    results = {}
    while waiting := [name for name in names if name not in results]:
        output, why = run_once(suite, mode, suite.runs, waiting)
        ended, last, text = parse(output)
        ended = {name: ended[name] for name in waiting if name in ended}
        results.update(ended)
        if last in waiting and last not in ended and not (ended and OUT_OF_TIME.search(why)):
            results[last] = ["no verdict", f"{text}\n{why}"]
        elif not ended:
            results.update(dict.fromkeys(waiting, ["no verdict", f"{text}\n{why}"]))
    return results


def stored(suite, mode):
    return OPTIONS.folder / f"{suite.name.replace('/', '-')}.{mode}.json"


def load(suite, mode):
    return json.loads(stored(suite, mode).read_text()) if stored(suite, mode).exists() else {}


def native_results(suite):
    inputs = (suite.source, suite.program, HERE / "native.sh")
    version = f"{os.uname().release} {hashlib.sha256(b''.join(path.read_bytes() for path in inputs)).hexdigest()}"
    if (kept := load(suite, "native")).get("version") == version:
        return kept["results"]
    output, why = run_once(suite, "native", suite.lists)
    names = fnmatch.filter(output.split(), PARTS.get(suite.name, "*"))
    if why != "status 0" or not names:
        sys.exit(f"{suite.name}: cannot list the tests: {why}\n{output}")
    results = run_tests(suite, "native", names)
    # A busy computer makes some tests fail, which would then not be compared.
    results.update(run_tests(suite, "native", [name for name in names if results[name][0] == "fail"]))
    stored(suite, "native").write_text(json.dumps({"version": version, "results": results}, indent=1))
    return results


def listed_differences():
    """Returns the patterns of differences.txt, which describes them."""
    lines = (HERE / "differences.txt").read_text().splitlines()
    return [word for line in lines if line.startswith(" ") for word in line.split()]


def is_listed(test, mode):
    return any(fnmatch.fnmatchcase(name, pattern) for pattern in LISTED for name in (test, f"{test}@{mode}"))


def compare(suite, mode, native):
    """Prints the differences, and returns the counts of the outcomes and of `unexpected`."""
    results = load(suite, mode)
    names = [name for name, (outcome, _) in native.items() if outcome == "pass" and is_chosen(suite.name, name)]
    if OPTIONS.failed:
        names = [name for name in names if results.get(name, [""])[0] != "pass"]
    omitted = [name for name in names if is_listed(f"!{suite.name}:{name}", mode)]
    results.update(dict.fromkeys(omitted, ["no verdict", "it is not run"]))
    results.update(run_tests(suite, mode, [name for name in names if name not in omitted]))
    stored(suite, mode).write_text(json.dumps(results, indent=1))
    counts, report = collections.Counter(results[name][0] for name in names), ""
    for name in names:
        (outcome, text), test = results[name], f"{suite.name}:{name}"
        if name not in omitted and (outcome == "pass") == is_listed(test, mode):
            counts["unexpected"] += 1
            report += (f"{test} ({mode}): passes, but differences.txt lists it\n" if outcome == "pass" else
                       f"{test} ({mode}): {outcome}\n" + "".join(f"    {line}\n" for line in text.splitlines()))
    print(f"{report}{summary(f'{suite.name} ({mode})', counts)}", flush=True)
    return counts


def summary(title, counts):
    outcomes = ("pass", "fail", "skip", "no verdict")
    return (f"{title}: {sum(counts[outcome] for outcome in outcomes)} pass natively; simulated: " +
            ", ".join(f"{counts[outcome]} {outcome}" for outcome in outcomes) + f"; {counts['unexpected']} unexpected")


def is_chosen(suite, test=None):
    return any(fnmatch.fnmatchcase(suite, suites) and (test is None or fnmatch.fnmatchcase(test, tests or "*"))
               for suites, _, tests in (pattern.partition(":") for pattern in OPTIONS.tests))


def run_suite(name):
    language, _, part = name.partition("/")
    suite = go_suite(part, OPTIONS.folder) if language == "go" else python_suite(part)
    native = native_results(suite)
    modes = [mode for mode in ("memory", "disk")[:1 + (name in ON_DISK)] if OPTIONS.only in (None, mode)]
    return sum((compare(suite, mode, native) for mode in modes), collections.Counter())


def namespaces_check():
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(["sh", HERE / "native.sh", folder, folder, "true"], capture_output=True, text=True)
    if done.returncode != 0:
        raise Missing(f"cannot make namespaces for the native runs: {done.stderr.strip()}")


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("tests", nargs="*", default=["*"], metavar="SUITE[:TEST]",
                        help="shell patterns, such as go/os, 'python/*' or 'python/os:StatAttributeTests.*'")
    parser.add_argument("--only", choices=("native", "memory", "disk"), help="one way to run the tests")
    parser.add_argument("--failed", action="store_true", help="only the tests that did not pass last time")
    parser.add_argument("--seed", default="1")
    parser.add_argument("--trace", metavar="FILE", help="write the last simulated run's trace, with its system calls")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    options = parser.parse_intermixed_args()
    options.simulator, options.folder = options.build.resolve() / "tools/octo-sim", options.build.resolve() / "suites"
    return options


def main():
    names = [name for name in [*(f"go/{package}" for package in GO), *(f"python/{module}" for module in CPYTHON)]
             if is_chosen(name)]
    OPTIONS.folder.mkdir(exist_ok=True)
    try:
        namespaces_check()
        with concurrent.futures.ThreadPoolExecutor(OPTIONS.jobs) as pool:
            counts = sum(pool.map(run_suite, names), collections.Counter())
    except Missing as missing:
        print(missing)
        return 77
    if not names or not (counts or OPTIONS.failed or OPTIONS.only == "native"):
        sys.exit("no test that passes natively matches")
    print(summary("all", counts))
    return 1 if counts["unexpected"] else 0


if __name__ == "__main__":
    OPTIONS, LISTED = arguments(), listed_differences()
    sys.exit(main())
