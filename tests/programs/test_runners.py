#!/usr/bin/env python3
"""From a search to a verified fix with real test runners, by the commands that Octo prints.

usage: test_runners.py BUILD [CASE...]

Jest comes from BUILD/jest, where `npm install --prefix` has put it.
"""
import os
import re
import shutil
import sys
import unittest

from scenario import BUILD, HERE, TOOLS, Case, execute

MANUAL = HERE.parent.parent / "docs/programs/existing-tests.md"
SEARCH = "octo-sim --seeds 1..200 --"
STALLS = "octo-sim --seeds 1..6 --"  # A search goes on after a failure that needs a stall.
CARGO_RUNNER = "CARGO_TARGET_X86_64_UNKNOWN_LINUX_GNU_RUNNER"
SECONDS = 1200

GO = {
    "go.mod": "module example.com/shop\n\ngo 1.27\n",
    "other/other_test.go": 'package other\n\nimport "testing"\n\nfunc TestOther(t *testing.T) {}\n',
    "other/stock/stock_test.go": 'package stock\n\nimport "testing"\n\nfunc TestNamesake(t *testing.T) {}\n',
    "stock/stock.go": """package stock

import "sync"

type Stock struct {
	lock sync.Mutex
	left int
}

func (s *Stock) Left() int { s.lock.Lock(); defer s.lock.Unlock(); return s.left }
func (s *Stock) put(n int) { s.lock.Lock(); defer s.lock.Unlock(); s.left = n }
func (s *Stock) Sell()     { s.put(s.Left() - 1) }
""",
    "stock/stock_test.go": """//go:build shop

package stock

import "testing"

func TestSell(t *testing.T) {
	s, done := &Stock{left: 2}, make(chan bool)
	for range 2 {
		go func() { s.Sell(); done <- true }()
	}
	<-done
	<-done
	if s.Left() != 0 {
		t.Fatal("a sale is lost")
	}
}

func TestNothing(t *testing.T) {}
"""}

PACKAGE = ('[package]\nname = "{}"\nversion = "0.1.0"\nedition = "2024"\nrust-version = "1.100"\n'
           '[features]\nshop = []\n[lib]\ndoctest = false\n')
CARGO = {
    ".gitignore": "target\n",
    "Cargo.toml": '[workspace]\nmembers = ["other", "stock"]\nresolver = "3"\n',
    "other/Cargo.toml": PACKAGE.format("other"),
    "other/src/lib.rs": "#[test]\nfn other() {}\n",
    "stock/Cargo.toml": PACKAGE.format("stock"),
    "stock/src/main.rs": "fn main() {}\n#[test]\nfn namesake() {}\n",
    "stock/src/lib.rs": """use std::{sync::Mutex, thread};

pub fn sell(left: &Mutex<i32>) {
    let seen = *left.lock().unwrap(); thread::yield_now(); *left.lock().unwrap() = seen - 1;
}

#[cfg(feature = "shop")]
#[test]
fn sells() {
    let left = Mutex::new(2);
    thread::scope(|scope| {
        scope.spawn(|| sell(&left));
        scope.spawn(|| sell(&left));
    });
    assert_eq!(*left.lock().unwrap(), 0);
}
"""}

PYTEST = {
    "lease.py": """import time


def holds():
    granted = time.monotonic()
    for _ in range(20):
        time.sleep(0.01)
        if time.monotonic() - granted > 0.03:
            return False
        granted = time.monotonic()
    return True
""",
    "test_lease.py": "import lease\n\n\ndef test_holds():\n    assert lease.holds()\n"}

JEST = {
    "package.json": '{"engines": {"node": ">=26"}, "jest": {"transform": {}}}\n',
    "lease.js": """module.exports = async () => {
  for (let i = 0, granted = Date.now(); i < 40; i++, granted = Date.now()) {
    await new Promise(wake => setTimeout(wake, 10));
    if (Date.now() - granted > 30) return false;
  }
  return true;
};
""",
    "lease.test.js": "test('holds', async () => expect(await require('./lease')()).toBe(true));\n"}

CTEST = {
    ".gitignore": "build\n",
    "CMakeLists.txt": "cmake_minimum_required(VERSION 4.4)\nproject(shop C)\nenable_testing()\n"
                      "add_executable(stock stock.c)\ntarget_link_libraries(stock pthread)\nadd_test(sells stock)\n",
    "stock.c": """#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>
static atomic_int left = 2;
static void *sell(void *unused)
{
    int seen = left; getppid(); left = seen - 1;
    return unused;
}
int main(void)
{
    pthread_t first, second;
    pthread_create(&first, 0, sell, 0);
    pthread_create(&second, 0, sell, 0);
    pthread_join(first, 0);
    pthread_join(second, 0);
    return left != 0;
}
"""}


class Journey(Case):
    build = "true"  # what a user runs after a change, if the runner does not compile

    def shell(self, command, status=0):
        """Returns all that a command prints in the current clone."""
        done = execute("sh", "-ec", f"exec 2>&1\n{command}", cwd=self.folder, timeout=SECONDS, variables={
            "PATH": f"{TOOLS}:{os.environ['PATH']}", "OCTO_CACHE": str(self.cache),
            "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"})
        if "programs cannot be simulated here" in done.stdout:
            self.skipTest(done.stdout.strip())
        self.assertEqual(done.returncode, status, f"{command}\n{done.stdout}")
        return done.stdout

    def edit(self, name, old, new):
        text = (self.folder / name).read_text()
        self.assertIn(old, text)
        (self.folder / name).write_text(text.replace(old, new))
        self.shell(self.build)

    def begin(self, files, *programs):
        for program in "git", *programs:
            self.needs(program)
        self.folder, self.cache = self.home / "first", self.home / "cache"
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)
        self.shell(f"git init -q\n{self.build}")

    def clone(self):
        """Commits everything, and goes on as on another computer: at another path, with an empty cache."""
        self.shell("git add . && git -c user.name=Ada -c user.email=ada@example.org commit -qm 'Keep a plan'\n"
                   "git clone -q . ../elsewhere/second")
        self.folder, self.cache = self.home / "elsewhere/second", self.home / "elsewhere/cache"
        self.shell(self.build)

    def follow(self, search, fix, status=1):
        """Searches, minimizes, clones and fixes. Returns the printed command that verifies, and the plan."""
        report = self.shell(search, status)
        printed = dict(re.findall(r"(?m)^  (replay|minimize|verify) +(.*)$", report))
        self.assertEqual(len(printed), 3, report)
        self.shell(printed["replay"], 1)
        self.shell(printed["minimize"])
        plan, = self.folder.glob("*.plan")
        lines = [line for line in plan.read_text().splitlines() if not line.startswith("#")]  # A story quotes the output.
        self.assertEqual([line for line in lines if str(self.home) in line], [])
        self.clone()
        first, self.folder = self.folder, plan.parent
        self.edit(*fix)  # A plan that led back to the first checkout would now say "fixed".
        self.folder = first
        report = self.shell(printed["verify"], 1)
        self.assertIn(": still fails: ", report)
        self.shell(re.search(r"(?m)^  replay +(.*)$", report)[1], 1)
        self.edit(*fix)
        self.assertIn(": fixed: ", self.shell(printed["verify"]))
        return printed["verify"], self.folder / plan.name

    def packages(self, verify, plan, runner, rename, failed):
        """Under its runner, the plan is for one of three binaries, and there its test has to exist."""
        refusal = self.shell(f"{verify} --no-search -- {runner}", 2)
        advice = re.search(r"(?m)(go test -exec|CARGO_TARGET).*$", refusal)[0]
        report = self.shell(advice)
        self.assertEqual(sorted(re.findall(rf"{plan.name}: (\w+):", report)), ["fixed", "skipped", "skipped"], report)
        self.edit(*rename)
        self.assertIn(": cannot tell: ", self.shell(advice, failed))
        self.assertIn(": cannot tell: ", self.shell(verify, 4))
        self.edit(rename[0], rename[2], "(")
        self.assertRegex(self.shell(verify, 4), rf"cannot build the test: .*{os.path.basename(rename[0])}:\d+:\d+")


class Go(Journey):
    def test_journey(self):
        self.begin(GO, "go")
        verify, plan = self.follow(f"go test -tags shop -exec '{SEARCH}' ./stock",
                                   ("stock/stock.go", "s.put(s.Left() - 1)", "s.lock.Lock(); s.left--; s.lock.Unlock()"))
        self.packages(verify, plan, "go test -v -tags shop ./...", ("stock/stock_test.go", "TestSell", "TestOffer"), 1)

    def test_farm_is_the_runner(self):
        self.begin(GO, "go")
        command = re.search(r"`(go test [^`]*octo-farm[^`]*)`", MANUAL.read_text())[1]
        report = self.shell(command.replace("--for 1m", "--seeds 1..160") + " -tags shop", 1)
        self.assertEqual(sorted(re.findall(r"(?m)^(ok|FAIL)\s+example", report)), ["FAIL", "ok", "ok"], report)
        self.clone()
        self.assertIn(": still fails: ", self.shell("octo-sim --verify plans", 1))


class Cargo(Journey):
    def test_journey(self):
        self.begin(CARGO, "cargo")
        verify, plan = self.follow(f"{CARGO_RUNNER}='{SEARCH}' cargo test --features shop",
                                   ("stock/src/lib.rs", "let seen = *left.lock().unwrap(); thread::yield_now(); *left.lock().unwrap() = seen - 1;",
                                    "thread::yield_now(); *left.lock().unwrap() -= 1;"))
        self.packages(verify, plan, "cargo test --features shop", ("stock/src/lib.rs", "sells", "offers"), 4)

    def test_one_quiet_target(self):
        """Another test of the package does not compile, and the second that is selected is in another package."""
        self.begin({**CARGO, "stock/src/lib.rs": "pub fn warns() { let unused = 1; }\n",
                    "stock/tests/sales-desk.rs": "#[test]\nfn sells() { assert!(false); }\n",
                    "stock/tests/foreign.rs": 'compile_error!("needs another platform");\n',
                    "other/tests/second.rs": "#[test]\nfn second() {}\n"}, "cargo")
        report = self.shell(f"{CARGO_RUNNER}='octo-sim --seeds 1..1 --' cargo test -q --test second --test sales-desk", 1)
        self.shell(re.search(r"(?m)^  minimize +(.*)$", report)[1])
        verify = re.search(r"(?m)^  verify +(.*)$", report)[1] + " --no-search"
        self.edit("stock/tests/sales-desk.rs", "false", "true")
        self.assertIn(": fixed: ", self.shell(verify))
        self.edit("stock/tests/sales-desk.rs", "true", "absent")
        self.assertRegex(self.shell(f"CARGO_TERM_COLOR=always {verify}", 4),
                         r"cannot build the test: error\[E0425\]: .*`absent`.* --> stock/tests/sales-desk.rs:2")


class Pytest(Journey):
    def test_journey(self):
        self.begin(PYTEST)
        if execute(sys.executable, "-c", "import pytest").returncode:
            self.skipTest("pytest is not installed")
        self.follow(f"{STALLS} {sys.executable} -m pytest", ("lease.py", "0.03", "3"))


class Jest(Journey):
    def test_journey(self):
        self.begin(JEST, "node")
        jest = (BUILD / "jest").resolve() / "node_modules/.bin/jest"
        if not jest.exists():
            self.skipTest(f"{jest} is not installed")
        self.follow(f"{STALLS} {jest}", ("lease.js", "> 30", "> 3000"))


class CTest(Journey):
    build = "cmake -S . -B build -G Ninja && cmake --build build"
    fix = "stock.c", "int seen = left; getppid(); left = seen - 1;", "getppid(); left--;"

    def test_journey(self):
        self.begin(CTEST, "cc", "cmake", "ninja")
        self.follow(f"{SEARCH} ctest --test-dir build", self.fix)

    def test_workflow_of_the_manual(self):
        steps = re.search(r"(?s)\n## In CI\n.*?```sh\n(.*?)```", MANUAL.read_text())[1]
        self.assertIn("--for 5m", steps)
        self.begin(CTEST, "cc", "cmake", "ninja")
        self.shell(steps.replace("--for 5m", "--seeds 1..160"), 1)
        self.assertTrue(list(self.folder.glob("plans/*.plan")))
        self.clone()
        shutil.rmtree(self.home / "first")
        self.assertIn(": still fails: ", self.shell(steps, 1))
        self.edit(*self.fix)
        self.assertIn(": fixed: ", self.shell(steps.replace("--for 5m", "--for 2s")))


if __name__ == "__main__":
    unittest.main()
