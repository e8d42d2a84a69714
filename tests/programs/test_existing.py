#!/usr/bin/env python3
"""`octo-sim -- COMMAND`: existing tests, their names, stalls and secrets. Scripts print what the runners print."""
import datetime
import json
import os
import re
import shutil
import subprocess
import sys
import unittest

from scenario import TOOLS, Case, execute

GO = """=== RUN   TestJoin
    join_test.go:9: starting
--- PASS: TestJoin (0.00s)
=== RUN   TestExpiry2
=== RUN   TestExpiry2/short
    store_test.go:41: got 1,
        want 2
    store_test.go:50: closing
--- FAIL: TestExpiry2 (0.03s)
    --- FAIL: TestExpiry2/short (0.03s)
FAIL"""

# A passing test prints this.
QUOTED = "--- FAIL: TestQuoted (0.00s)\n1..1\nnot ok 1 - quoted"

SUBTESTS = """SUBFAILED[a part] (i=1) t.py::test_a - assert 0
FAILED t.py::test_a - contains 1 failed subtest
SUBFAILED(i=1) t.py::C::test_b - AssertionError: 1 != 0
PASSED t.py::C::test_b
=== 3 failed, 1 passed in 0.48s ==="""

NODE = QUOTED + """
▶ store
  ✔ sound (7.5ms)
  ✖ joins (2 x) (4.6ms)
  ▶ inner
    ✖ expires (0.4ms)
  ✖ inner (1.0ms)
  ✖ later (0.1ms) # TODO
✖ store (12.8ms)
ℹ tests 4
ℹ pass 1
ℹ fail 2
ℹ cancelled 0
ℹ duration_ms 24.2

✖ failing tests:

test at a.test.js:4:3
✖ joins (2 x) (4.6ms)
  AssertionError: 1 == 2

test at a.test.js:5:3
✖ expires (0.4ms)
  Error: gone"""

JEST = """  console.log
    --- FAIL: TestQuoted (0.00s)
    ● a › b

FAIL ./a.test.js (5.124 s)
  ✓ top (29 ms)
  store
    ✓ sound
    inner
      ✕ joins (1 ms)

  ● store › inner › joins

    expect(received).toEqual(expected)

FAIL ./b.test.js
  ● Test suite failed to run

    SyntaxError: no

Tests:       1 failed, 2 passed, 3 total
Ran all test suites."""

VITEST = f""" RUN  v2.1.9 /a
stdout | a.test.js > store > sound
{QUOTED}
 ✓ a.test.js > store > sound 2ms
 FAIL  b.test.js [ b.test.js ]
Error: no
 FAIL  a.test.js > store > joins
AssertionError: 1 is not 2
      Tests  1 failed | 1 passed (2)"""

CTEST = """Test project /a
1: --- FAIL: TestQuoted (0.00s)
1/3 Test #1: sound ............   Passed    0.02 sec
2/3 Test #2: joins twice ......***Failed    0.01 sec
wrong sum
3/3 Test #3: dies .............***Exception: SegFault  0.05 sec
33% tests passed, 2 tests failed out of 3"""

MAVEN = f"""[INFO]  T E S T S
{QUOTED}
[ERROR] Tests run: 2, Failures: 1, Errors: 0, Skipped: 0, Time elapsed: 0.7 s <<< FAILURE! -- in org.ex.ATest
[ERROR] org.ex.ATest.joins -- Time elapsed: 0 s <<< FAILURE!
java.lang.AssertionError: 1 < 2
[ERROR] Tests run: 2, Failures: 1, Errors: 0, Skipped: 0"""

GRADLE = """> Task :test
ATest > joins() FAILED
    java.lang.AssertionError at ATest.java:5
2 tests completed, 1 failed
> Task :test FAILED
BUILD FAILED in 9s"""

REPORT = """<?xml version="1.0"?><!-- <a> --><testsuite name="org.ex.ATest">
<testcase name="joins" classname="org.ex.ATest"><failure message="1 &lt; 2 >&#10;3">at</failure></testcase>
<testcase classname='org.ex.ATest' name='sound'><system-out><![CDATA[<failure/>]]></system-out></testcase>
<testcase name="later" classname="org.ex.ATest"><skipped/></testcase></testsuite>"""

DOC_TESTS = """running 4 tests
test src/lib.rs - open (line 20) ... ok
test src/lib.rs - add (line 4) - should panic ... FAILED
test src/lib.rs - close (line 30) - compile ... ok
test src/lib.rs - add (line 1) ... FAILED

failures:

---- src/lib.rs - add (line 1) stdout ----

thread 'src/lib.rs - add (line 1)' (7) panicked at src/lib.rs:6:1:
it is late

test result: FAILED. 2 passed; 2 failed; 0 ignored; 0 measured; 0 filtered out; finished in 0.16s"""

FORMATS = [
    (GO, {"TestExpiry2/short": "store_test.go:41: got 1, want 2"}),
    ("--- FAIL: TestA (0.03s)\n    a_test.go:4: \n        \tError Trace:\t/a/a_test.go:4\n        \tError:      \tNot equal\n"
     "        \tTest:       \tTestA\n--- FAIL: TestB (0.00s)\npanic: boom [recovered]\n\tpanic: boom",
     {"TestA": "a_test.go:4: Error: Not equal", "TestB": "panic: boom"}),
    ("=== RUN   TestA\n=== RUN   TestB\npanic: closed channel\n\ngoroutine 7 [running]:\ncreated by p.TestA in goroutine 6",
     {"TestA": "panic: closed channel"}),
    ("running 2 tests\ntest a::one ... ok\ntest a::two ... FAILED\n\nfailures:\n\n---- a::two stdout ----\n\n"
     "thread 'a::two' (7) panicked at src/a.rs:3:5:\nit is late\nnote: run with `RUST_BACKTRACE=1`\n\nfailures:\n    a::two\n\n"
     "test result: FAILED. 1 passed; 1 failed; 0 ignored; 0 measured; 0 filtered out",
     {"a::two": "panicked at src/a.rs:3:5: it is late"}),
    ("____ TestC.test_long ____\n>   assert x\nE   assert 3 == 4\n\nFAILED t.py::test_p[a - 1] - assert [1] - 2\n"
     "FAILED t.py::TestC::test_long\n=== 2 failed, 1 passed in 0.02s ===",
     {"t.py::test_p[a - 1]": "assert [1] - 2", "t.py::TestC::test_long": "assert 3 == 4"}),
    ("FAIL: test_new (m.C.test_new)\n----------\nTraceback (most recent call last):\n  File x\nAssertionError: 1 != 2\n\n"
     "==========\nERROR: test_old (m.C)\n----------\nTraceback (most recent call last):\n  File x\nOSError: gone\n\n"
     "----------\nRan 2 tests in 0.001s\n\nFAILED (failures=1, errors=1)",
     {"m.C.test_new": "AssertionError: 1 != 2", "m.C.test_old": "OSError: gone"}),
    ("[ RUN      ] S.T\na.cc:7: Failure\nValue of: done\n[  FAILED  ] S.T (0 ms)\n[  FAILED  ] 1 test, listed below:\n"
     "[  FAILED  ] S.T", {"S.T": "a.cc:7: Failure Value of: done"}),
    ("1..3\nok 1 - starts\nnot ok 2 - stops; twice\n#   got: 1\n#   expected: 2\nnot ok 3 - later # TODO",
     {"stops, twice": "got: 1 expected: 2"}),
    ("=== RUN   TestA\n    " + "a" * 400 + ".go:3: x\n    a.go:4: got 1\n--- FAIL: TestA (0.00s)", {"TestA": "a.go:4: got 1"}),
    ("--- FAIL: TestP (0.00s)\n    --- FAIL: TestP/a (0.00s)\n        p.go:3: got 1\n    p.go:9: leak\nFAIL",
     {"TestP/a": "p.go:3: got 1", "TestP": "p.go:9: leak"}),
    ("=== test session starts ===\n____ test_a ____\nE   assert 0\n=== short test summary info ===\nSKIPPED [1] t.py:3: no\n"
     "=== 1 failed, 1 skipped in 0.02s ===", {"test_a": "assert 0"}),
    (SUBTESTS, {"t.py::test_a": "assert 0", "t.py::C::test_b": "AssertionError: 1 != 0"}),
    (NODE, {"store > joins (2 x)": "AssertionError: 1 == 2", "store > inner > expires": "Error: gone"}),
    (JEST, {"a.test.js > store > inner > joins": "expect(received).toEqual(expected)", "b.test.js": "SyntaxError: no"}),
    (VITEST, {"b.test.js": "Error: no", "a.test.js > store > joins": "AssertionError: 1 is not 2"}),
    (CTEST, {"joins twice": "Failed", "dies": "Exception: SegFault"}),
    (CTEST.replace("wrong sum", "[ RUN      ] S.T\n[  FAILED  ] S.T (0 ms)"), {"S.T": "", "dies": "Exception: SegFault"}),
    (CTEST.replace("joins twice", "S.T").replace("wrong sum", "[ RUN      ] S.T\na.cc:7: Failure\n[  FAILED  ] S.T (0 ms)"),
     {"S.T": "a.cc:7: Failure", "dies": "Exception: SegFault"}),
    (MAVEN, {"org.ex.ATest.joins": "java.lang.AssertionError: 1 < 2"}),
    (GRADLE, {"ATest > joins()": "java.lang.AssertionError at ATest.java:5"}),
    ("\x16=== RUN   TestA\n    a.go:3: Error: only a log\n\x0f    a.go:4: it is off\n        by 1\x0e\n\x0f    a.go:5: and so on\x0e\n"
     "    a.go:6: got a connection\n\x16--- FAIL: TestA (0.00s)", {"TestA": "a.go:4: it is off by 1"}),
    ("✖ overflows (2.7ms) # EXPECTED FAILURE\n✔ known (0.4ms) # EXPECTED FAILURE\nℹ pass 1\nℹ fail 1\nℹ duration_ms 9\n"
     "✖ failing tests:\n✖ overflows (2.7ms) # EXPECTED FAILURE\n  'test was expected to fail but passed'",
     {"overflows": "'test was expected to fail but passed'"}),
    (DOC_TESTS, {"src/lib.rs - add": "panicked at src/lib.rs:6:1: it is late"}),
    ("running 1 test\nError: Gap\ntest opens ... FAILED\n\nfailures:", {"opens": "Error: Gap"}),
    ("running 2 tests\nError: a log\ntest a ... ok\ntest opens ... FAILED", {"opens": ""}),
    ("running 1 test\ntest opens ... Error: Gap\nFAILED\n\nfailures:", {"opens": "Error: Gap"}),
    ("something else\nis wrong", None),
]

LEASE = """#include <stdio.h>
#include <time.h>
#include <unistd.h>
static long now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}
int main(void)
{
    for (long i = 0, last = now_ms(); i < 60; i++, last = now_ms()) {
        usleep(10000);
        if (now_ms() - last > LEASE_MS)
            return puts("--- FAIL: TestLease (0.00s)\\n    lease_test.go:7: it has expired"), 1;
    }
    puts("--- PASS: TestLease (0.00s)");
}
"""

# The parent watches its child's heartbeat. Neither a pause of both nor a stall of one of two THREADS stops that.
PROCESSES = """#include <pthread.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>
static volatile int *missed;
static void beat(void) { *missed = 0; }
static void *work(void *unused)
{
    for (;; usleep(2000))
        beat();
}
int main(void)
{
    pthread_t thread;
    missed = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    *missed = -1000;
    if (fork() == 0) {
        if (THREADS == 2)
            pthread_create(&thread, 0, work, 0);
        work(0);
    }
    for (int i = 0; i < 40; i++, usleep(2000)) {
        if (++*missed > PATIENCE)
            return puts("--- FAIL: TestChild (0.00s)"), 1;
    }
    puts("--- PASS: TestChild (0.00s)");
}
"""

# The reader has no system call and no atomic instruction between its look at the flag and its read.
CLOSING = """#include <pthread.h>
#include <stdio.h>
#include <unistd.h>
static int ends[2], wakes[2];
static volatile int stops;
static void *reader(void *unused)
{
    char byte;
    write(wakes[1], "", 1);
    for (volatile int i = 0; i < 1000; i++) {
    }
    return !stops && read(ends[0], &byte, 1) < 0 ? ends : unused;
}
int main(void)
{
    pthread_t thread;
    void *failed;
    pipe(ends), pipe(wakes);
    pthread_create(&thread, 0, reader, 0);
    read(wakes[0], &failed, 1);
    stops = 1;
    close(ends[1]), close(ends[0]);
    pthread_join(thread, &failed);
    return failed != 0;
}
"""

SPINNER = """#include <pthread.h>
#include <unistd.h>
static volatile int asked, answered;
static void *spin(void *unused)
{
    for (;;)
        answered = asked;
}
int main(void)
{
    pthread_t thread;
    pthread_create(&thread, 0, spin, 0);
    sleep(30);
    asked = 1;
    usleep(50000);
    return !answered;
}
"""

# The child inherits the name, and its crash puts that into the report.
NAMED = """#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
static char name[16], seen[16];
static void *child(void *unused)
{
    prctl(PR_GET_NAME, seen);
    if (strcmp(seen, name) == 0)
        abort();
    return unused;
}
int main(void)
{
    pthread_t thread;
    snprintf(name, sizeof name, "db-%s", getenv("API_TOKEN"));
    prctl(PR_SET_NAME, name);
    pthread_create(&thread, 0, child, 0);
    pthread_join(thread, 0);
}
"""


class Existing(Case):
    def setUp(self):
        self.folder = self.home / "project"
        self.folder.mkdir()
        self.cache = self.home / "cache"

    def sim(self, *words, name="octo-sim", env={}, **how):
        return self.tool(name, *words, env={"OCTO_CACHE": str(self.cache), **env}, **how)

    def suite(self, text, status=1, name="suite"):
        """Writes a program that prints a text, and returns the words that run it."""
        (self.folder / f"{name}.txt").write_text(text + "\n")
        (self.folder / name).write_text(f'#!/bin/sh\ncat "$0.txt"\nexit {status}\n')
        (self.folder / name).chmod(0o755)
        return "--", f"./{name}"

    def search(self, *words, **how):
        """Returns the runs, and the summary."""
        *runs, summary = map(json.loads, self.sim("--json", *words, **how).stdout.splitlines())
        return runs, summary

    def known(self, *entries):
        (self.home / "known").write_text("".join(entry + "\n" for entry in entries))
        return "--known", self.home / "known"

    def test_folder_environment_and_output(self):
        (self.folder / "data").write_text("old\n")
        script = 'pwd; cat data; echo new >data; cat data; touch made /etc/made; echo "$MINE|$SSH_AUTH_SOCK|$1"; cat'
        done = self.sim("--seeds", "1..3", "--", "sh", "-c", script, "sh", "a '#'\n\"b", status=0,
                        env={"MINE": "yes", "SSH_AUTH_SOCK": "agent"})
        self.assertEqual(done.stdout, f"{self.folder.resolve()}\nold\nnew\nyes||a '#'\n\"b\n")
        self.assertRegex(done.stderr, r"^The output of seed 3:\nseeds 1\.\.3: 3 runs, 3 ok[^\n]*\n$")
        self.assertEqual({path.name: path.read_text() for path in self.folder.iterdir()}, {"data": "old\n"})

    def test_printed_scenario_is_the_same_run(self):
        words = self.suite(GO)
        (self.home / "same.yaml").write_text(self.sim("--print-scenario", *words, status=0).stdout)
        runs = [json.loads(self.sim("--seed", 3, "--json", *rest, status=1).stdout) for rest in (words, ["../same.yaml"])]
        self.assertEqual(runs[0]["hash"], runs[1]["hash"])
        self.sim("--seed", 3, "--check-determinism", *words, status=1)

    def test_refusals(self):
        for words, message in [(["--", "go", "test"], "go test -exec"), (["--", "cargo", "test"], "_RUNNER="),
                               (["--", "./absent"], "cannot start"), (["--stall", "0"], "after --"),
                               (["--stall", "11s", "--", "true"], "up to 10s"), (["--nodes", 2, "--", "true"], "one node"),
                               (["--scenario", "swarm", "--", "true"], "takes the place")]:
            self.assertIn(message, self.sim(*words, status=2).stderr)
        (self.folder / "broken").write_text("#!/no/interpreter\n")
        (self.folder / "broken").chmod(0o755)
        self.assertIn("cannot start", self.sim("--", "./broken", status=2).stderr)
        (self.folder / "a.yaml").write_text("programs:\n  test: true\n  check: true\n")
        self.assertIn("cannot be combined with 'check'", self.sim("a.yaml", status=2).stderr)

    def test_forgotten_dashes(self):
        self.suite("")
        for name, *words in (("octo-sim", "--seeds", "1..3", "sh", "suite"), ("octo-sim", "sh", "-x"), ("octo-sim", "sh"),
                             ("octo-sim", "./suite"), ("octo-min", "--seed", 1, "sh", "suite"), ("octo-min", "--seed", 1, "sh"),
                             ("octo-farm", "--seeds", "1..3", "sh", "suite")):
            self.assertRegex(self.sim(*words, name=name, status=2).stderr, "to run '(sh|./suite)' as a test, put -- before it")
        (self.folder / "a.yaml").write_text("nonsense: 1\n")
        (self.folder / "a.yaml").chmod(0o755)
        self.assertNotIn("put --", self.sim("./a.yaml", status=2).stderr)

    def test_standard_input(self):
        (self.folder / "tests.sh").write_text("false\n")
        for name, *words in (("octo-sim",), ("octo-min", "--seed", 1), ("octo-farm", "--seeds", "1..1")):
            with open(self.folder / "tests.sh") as file:
                self.assertIn("standard input", self.sim(*words, "--", "sh", name=name, stdin=file, status=2).stderr)
        (idle, writer), (master, terminal) = os.pipe(), os.openpty()
        for descriptor in (idle, writer, master, terminal):
            self.addCleanup(os.close, descriptor)
        os.write(master, b"typed ahead\n")
        for descriptor in (idle, terminal):
            done = self.sim("--seed", 1, "--", "cat", stdin=descriptor, status=0)
            self.assertEqual((done.stdout, "standard input is still open" in done.stderr), ("", descriptor == idle))
        self.sim("--seeds", "2..2", "--known", "/dev/stdin", *self.suite(GO), input="test: *\n", status=0)
        # This input arrives once the run has begun, and the unread output keeps it from ending before that.
        late = self.spawn("env", f"OCTO_CACHE={self.cache}", TOOLS / "octo-sim", "--seed", 1, "--", "seq", 100000,
                          stdin=idle, stderr=subprocess.STDOUT)
        late.stdout.readline()
        os.write(writer, b"false\n")
        self.assertIn("standard input", late.stdout.read())
        self.assertEqual(late.wait(), 2)

    def test_date(self):
        def tomorrow():
            return f"{datetime.datetime.now(datetime.timezone.utc).date() + datetime.timedelta(days=1)} 00:00\n"

        words = "--", "sh", "-c", "date -u '+%F %R'; exit 1"
        before = tomorrow()
        self.assertIn(self.sim("--seed", 2, *words, env={"OCTO_DATE": ""}, status=1).stdout, (before, tomorrow()))
        stated, other = "2031-05-06 00:00\n", {"OCTO_DATE": "2040-01-01"}
        self.assertEqual(self.sim("--seed", 2, *words, env={"OCTO_DATE": "2031-05-06"}, status=1).stdout, stated)
        run = self.sim("--seed", 2, "--date", "2031-05-06", "--json", "--record", "../a.plan", "--pack", "../a.bundle", *words,
                       env=other, status=1)
        for saved in ("../a.plan", "../a.bundle"):
            self.assertEqual(self.sim(saved, env=other, status=1).stdout, stated)
        self.assertEqual(execute("sh", "-c", json.loads(run.stdout)["replay"], cwd=self.folder, variables=other).stdout, stated)
        for day in ("2031-05-06", "2026-01-01"):
            for today in (day, "2040-01-01"):  # The second resumes the first.
                farm = self.sim("--seeds", "2..2", "--jobs", 1, "--db", f"../{day}.db", *words, name="octo-farm",
                                env={"OCTO_DATE": today}, status=1)
                self.assertIn(f"{day} 00:00", farm.stdout)
        again = "--tries", 1, "--jobs", 1, *words
        self.assertIn(stated.strip(), self.sim("--verify", "../a.plan", *again, env=other, status=1).stdout)
        self.assertIn("1999-12-31 00:00", self.sim("--verify", "../a.plan", "--date", "1999-12-31", *again, status=1).stdout)
        plan = self.home / "a.plan"
        plan.write_text(re.sub(r"(?m)^\| +date: .*\n", "", plan.read_text()))
        self.assertEqual(self.sim(plan, env=other, status=1).stdout, "2026-01-01 00:00\n")
        self.assertIn("2026-01-01 00:00", self.sim("--verify", plan, *again, env=other, status=1).stdout)
        for bad in ("2031-02-30", "2031-5-6", "1979-12-31", "2200-01-01", "2031-05-06x", "today"):
            self.assertIn("a date from", self.sim("--date", bad, "--", "true", status=2).stderr)
        self.assertIn("OCTO_DATE needs", self.sim("--", "true", env={"OCTO_DATE": "x"}, status=2).stderr)

    def test_date_of_a_scenario(self):
        check = "test $(date -u +%Y) -ge 2030 || { echo certificate is not yet valid; exit 1; }"
        self.scenario(check=check)
        self.assertIn("the simulated date is 2026-01-01, and the key 'date'", self.sim("test.yaml", "--seed", 1, status=1).stdout)
        self.scenario(check=check, date="2031-05-06")
        self.sim("test.yaml", "--seed", 1, status=0)
        self.scenario(check="exit 1")
        self.assertNotIn("simulated date", self.sim("test.yaml", "--seed", 1, status=1).stdout)
        self.scenario(check=check, date="soon")
        self.assertIn("a date from", self.sim("test.yaml", status=2).stderr)

    def test_limit(self):
        self.assertRegex(self.sim("--limit", "2s", "--", "sleep", "5", status=1).stderr, r"--limit(.|\n)*thread \d+ of sleep on n1 waits in \w*nanosleep")

    def test_formats(self):
        for text, failed in FORMATS:
            run = json.loads(self.sim("--seed", 1, "--json", *self.suite(text), status=1).stdout)
            self.assertEqual(run.get("failed_tests"), failed)
            self.assertEqual(run["signature"], f"test: {next(iter(failed))}" if failed else
                             "always: the test on # exits with status #: is wrong")

    def reporting(self, text, report, status):
        (self.folder / "report").write_text(report)
        self.suite(text, status)
        return "--", "sh", "-c", "mkdir -p out/a; cp report out/a/TEST-a.xml; ./suite"

    def test_reports(self):
        (self.folder / "TEST-stale.xml").write_text(REPORT.replace("joins", "stale"))
        for text, failed in ((MAVEN, None), (GRADLE, None), ("no names", None), ("--- FAIL: TestA (0.00s)", {"TestA": ""})):
            run = json.loads(self.sim("--seed", 1, "--json", *self.reporting(text, REPORT, 1), status=1).stdout)
            self.assertEqual(run["failed_tests"], failed or {"org.ex.ATest.joins": "1 < 2 > 3"})
        self.sim("--seeds", "2..2", *self.known("test: org.ex.ATest.joins"), *self.reporting(GRADLE, REPORT, 1), status=0)
        self.sim("--seed", 1, *self.reporting("a fixture", REPORT, 0), status=0)
        other = self.sim("--seed", 1, "--json", *self.reporting("x", f"<other>{REPORT}</other>", 1), status=1)
        self.assertNotIn("failed_tests", json.loads(other.stdout))
        self.sim("--seed", 2, "-q", "-o", "../bug.plan", *self.reporting(GRADLE, REPORT, 1), name="octo-min", status=0)
        for element, status in (("", 0), ("<skipped/>", 4)):
            fixed = self.reporting("BUILD SUCCESSFUL in 1s", re.sub("<failure m.*</failure>", element, REPORT), 0)
            self.sim("--verify", "../bug.plan", "--no-search", "--jobs", 1, *fixed, status=status)

    def test_damaged_reports(self):
        known = self.known("test: org.ex.ATest.joins")
        start = REPORT[:REPORT.index("<testcase classname")]
        raw = "\n" + REPORT.replace('"1.0"', '"1.0" encoding="utf8"').replace(">at<", ">\x1b[31mat<")
        raw = raw.replace("<skipped/>", "<skipped>&#27;[0m &#x1B; &#0; &#55357;&#56832; \uffff</skipped>")
        laughs = "".join(f'<!ENTITY e{i + 1} "{f"&e{i};" * 10}">' for i in range(12))
        for report, status in ((raw, 0), (start, 1), (start + "<a>" * 1000 + "</a>" * 1000 + "</testsuite>", 1),
                               (REPORT.replace("<!-- <a> -->", f'<!DOCTYPE a [<!ENTITY e0 "a">{laughs}]>')
                                .replace(">at<", ">&e12;<"), 1)):
            self.sim("--seeds", "2..2", *known, *self.reporting("no names", report, 1), status=status)
        self.sim("--seed", 1, *self.reporting("no names", start, 0), status=0)
        self.sim("--seeds", "2..2", *self.known("test: TestA"), *self.reporting("--- FAIL: TestA (0.00s)\nFAIL", start, 1),
                 status=0)

    def test_launchers_name_passed_tests(self):
        for text, name in ((NODE, "store > sound"), (JEST, "a.test.js > store > sound"), (CTEST, "sound"),
                           (VITEST, "a.test.js > store > sound")):
            self.sim("--seed", 2, "-q", "-o", "../bug.plan", *self.suite(f"not ok 1 - {name}"), name="octo-min", status=0)
            others = self.known("test: *joins*", "test: *expires", "test: b.test.js", "test: dies")
            self.sim("--verify", "../bug.plan", "--no-search", "--jobs", 1, *others, *self.suite(text), status=0)

    def test_only_a_test_that_runs_and_passes_shows_a_fix(self):
        for name, text, status in (("src/lib.rs - open", DOC_TESTS, 0), ("src/lib.rs - close", DOC_TESTS, 4),
                                   ("src/lib.rs - open", DOC_TESTS.replace("close (line 30) - compile ... ok", "open (line 30) ... ignored"), 4),
                                   ("a", "1..2\nok 1 - a # EXPECTED FAILURE\nnot ok 2 - src/lib.rs - add", 4)):
            self.sim("--seed", 2, "-q", "-o", "../bug.plan", *self.suite(f"not ok 1 - {name}"), name="octo-min", status=0)
            self.sim("--verify", "../bug.plan", "--no-search", "--jobs", 1, *self.known("test: src/lib.rs - add"),
                     *self.suite(text), status=status)

    def test_the_environment_does_not_silence_jest(self):
        self.sim("--seed", 1, "--", "sh", "-c", 'test "$AI_AGENT$REPL_ID$MINE" = yes',
                 env={"AI_AGENT": "1", "REPL_ID": "2", "MINE": "yes"}, status=0)

    def test_output_of_a_passing_test(self):
        for before, after in (("=== RUN   TestA", "--- PASS: TestA (0.00s)\n--- FAIL: a (0.00s)\nFAIL"),
                              ("=== test session starts ===", "FAILED t.py::a\n=== 1 failed, 1 passed in 0.1s ==="),
                              ("=== test session starts ===\n=== PASSES ===\nFAILED t.py::b\n1 failed in 0.1s",
                               "=== short test summary info ===\nFAILED t.py::a\n=== 1 failed, 1 passed in 0.1s ==="),
                              ("[ RUN      ] S.A\n[  FAILED  ] S.Quoted (0 ms)",
                               "[       OK ] S.A (0 ms)\n[  FAILED  ] S.B (0 ms)\n[  PASSED  ] 1 test."),
                              ("running 2 tests", "test a ... FAILED\ntest result: FAILED. 1 passed; 1 failed")):
            self.sim("--seeds", "2..2", *self.known("test: a", "test: t.py::a", "test: S.B"),
                     *self.suite(f"{before}\n{QUOTED}\n{after}"), status=0)
        self.sim("--seed", 1, *self.suite(f"=== test session starts ===\n{QUOTED}\n=== 1 passed in 0.1s ===", 0), status=0)
        after_another = f"--- FAIL: TestB (0.00s)\nFAIL\n=== test session starts ===\n{SUBTESTS}"
        self.sim("--seeds", "2..2", *self.known("test: t.py::*"), *self.suite(after_another), status=1)
        self.sim("--seeds", "2..2", *self.known("test: t.py::*"), *self.suite(SUBTESTS), status=0)
        for before, status in (("--- FAIL: TestB (0.00s)\nFAIL", 1), ("FAILED t.py::a\n1 failed in 0.1s", 1), ("", 0)):
            self.sim("--seeds", "2..2", *self.known("test: store > *"), *self.suite(f"{before}\n{NODE}"), status=status)

    def test_the_command_tells_whose_output_it_is(self):
        header = "=== short test summary info ==="
        quoted = f"{QUOTED}\n{header}\nFAILED x.py::b - no\nERROR y.py\n1 failed in 0.1s\n.F\n{header}\nPASSED t.py::b\n"
        self.sim("--seed", 1, *self.suite(quoted + "1 passed in 0.1s", 0, "pytest"), "-q", "-s", status=0)
        failing = self.suite(quoted + "FAILED t.py::a - x\n1 failed, 1 passed in 0.1s", 1, "pytest")
        self.assertEqual(json.loads(self.sim("--seed", 1, "--json", *failing, status=1).stdout)["failed_tests"], {"t.py::a": "x"})
        self.sim("--seeds", "2..2", *self.known("test: t.py::a"), *failing, status=0)
        uncounted = self.suite(quoted + "FAILED t.py::a - x\n2 failed in 0.1s", 1, "pytest")
        self.sim("--seeds", "2..2", *self.known("test: t.py::a"), *uncounted, status=1)
        self.sim("--seed", 1, *self.suite("1..1\nnot ok 1 - a", 0, "pytest"), status=1)
        late = f"Ran 1 test in 0.1s\n\nOK\n{QUOTED}\nFAIL: test_a (t.C)\nFAILED (failures=1)"
        self.sim("--seed", 1, *self.suite(late, 0, "python3"), "-m", "unittest", status=0)
        go = f"=== RUN   TestA\nFAIL\n{QUOTED}\n--- PASS: TestA (0.00s)\nPASS"
        self.sim("--seed", 1, *self.suite(go, 0), "-test.paniconexit0", status=0)
        self.sim("--seed", 1, *self.suite(GO, 0), "-test.paniconexit0", status=1)

    def test_a_filter_of_node_that_matches_nothing(self):
        flag, counts = "--test-name-pattern=x", "\nℹ pass 1\nℹ fail 0\nℹ duration_ms 9"
        idle = "✔ test/a.test.mjs (4.5ms)" + counts
        for text, flags, status in ((idle, [flag], 4), (idle, [], 0), (f"> node --test {flag}\n{idle}", [], 4),
                                    ("TAP version 13\n1..0\nok 1 - a.test.js\n1..1", [flag], 4),
                                    ("✔ reads a.js (1ms)" + counts, [flag], 0),
                                    ("▶ a.js\n  ✔ x (1ms)\n✔ a.js (2ms)" + counts, [flag], 0)):
            self.sim("--seed", 1, *self.suite(text, 0), *flags, status=status)

    def test_closing_words_are_refused(self):
        start = "always: the test on # exits with status #: "
        for entry in (start + "Ran all test suites.", start + "  }", start + "Errors while running CTest; faults none",
                      start + "[ERROR] -> [Help #]", start + "# actionable tasks: # executed", start + "FAIL",
                      start + "==== # failed, # passed in #.# ====", "*Ran all test suites*"):
            self.assertIn("known:1: these are a test runner's closing words",
                          self.sim("--seeds", "2..2", *self.known(entry), "--", "true", status=2).stderr)
        self.sim("--seeds", "2..2", *self.known(start + "is wrong"), *self.suite("is wrong"), status=0)

    def test_added_flags(self):
        for name, given, passed in (("pytest", "-x", "-vrfEp -x"), ("pytest", "-rs a", "-rs -vrsfEp a"),
                                    ("pytest", "-xq", "-rfEp -xq"),
                                    ("pytest", "-ra -vr N -- -rb", "-ra -vr N -rNfEp -- -rb"), ("jest", "a", "--verbose a"),
                                    ("vitest", "run", "--reporter=verbose run"), ("vitest", "--reporter=tap", "--reporter=tap")):
            (self.folder / name).write_text('#!/bin/sh\necho "$@"\n')
            (self.folder / name).chmod(0o755)
            self.assertEqual(self.sim("--seed", 1, "--", f"./{name}", *given.split(), status=0).stdout, passed + "\n")

    def test_output_overrules_status_0(self):
        for text in ("1..1\nnot ok 1 - a", "1..2 # two\nok\nnot ok", "TAP version 13\nnot ok - a", "1..2\nok 1",
                     "1..1\nBail out!", GO, "FAILED t.py::a - x\n== 1 failed in 0.02s =="):
            self.sim("--seed", 1, *self.suite(text, 0), status=1)
        for text in ("1..2\nok\nnot ok 2 # Todo", GO + "\n--- PASS: TestQuotes (0.00s)\nPASS", "1..5", "9 ok, 0 failed in 1.5s"):
            self.sim("--seed", 1, *self.suite(text, 0), status=0)

    def test_no_test_is_not_ok(self):
        for text, status in [("testing: warning: no tests to run\nPASS", 0), ("--- SKIP: TestA (0.00s)\nPASS", 0),
                             ("test result: ok. 0 passed; 0 failed; 0 ignored", 0), ("== 3 deselected in 0.01s ==", 5),
                             ("Ran 0 tests in 0.000s\n\nOK", 0), ("[  PASSED  ] 0 tests.", 0), ("1..0", 0),
                             ("ℹ tests 0\nℹ pass 0\nℹ fail 0", 0), ("No tests found, exiting with code 1", 1),
                             ("PASS ./a.js\nTests:       2 skipped, 2 total", 0), ("Test project /a\nNo tests were found!!!", 8),
                             ("No test files found, exiting with code 1", 1), ("[INFO] No tests to run.", 0),
                             ("1/1 Test #7: a ....***Skipped   0.01 sec\n100% tests passed, 0 tests failed out of 1", 0),
                             ("> Task :test UP-TO-DATE", 0), ("> No tests found for given includes: [a]", 1)]:
            self.assertIn("no test ran", self.sim(*self.suite(text, status), status=4).stderr)
        self.assertIn("no test ran", self.sim(*self.suite("1..0", 0), "-test.paniconexit0", status=0).stderr)
        self.assertEqual(len(self.search(*self.suite("a: test", 0), "--list", status=0)[0]), 1)

    def test_known_has_to_cover_every_test(self):
        words = self.suite("--- FAIL: TestA (0.00s)\n--- FAIL: TestB (0.00s)\nFAIL")
        runs, _ = self.search("--seeds", "2..2", *self.known("test: TestA"), *words, status=1)
        self.assertEqual(runs[0]["signature"], "test: TestB")
        again = execute("sh", "-c", runs[0]["replay"] + " --json", cwd=self.folder)
        self.assertEqual(json.loads(again.stdout)["signature"], "test: TestB")
        for given in ([runs[0]["plan"]], ["--seed", 2, *self.known("test: TestA"), *words]):
            done = self.sim("--json", *given, name="octo-min", status=0)
            self.assertEqual(json.loads(done.stdout)["signature"], "test: TestB")
        for name, jobs in (("octo-sim", 2), ("octo-farm", 1)):
            self.sim("--seeds", "1..2", "--jobs", jobs, *self.known("test: TestA"), *words, name=name, status=1)
            self.sim("--seeds", "1..2", "--jobs", jobs, *self.known("test: Test[AB]"), *words, name=name, status=0)
        for text in ("--- FAIL: TestA (0.00s)\npanic: elsewhere", "1..2\nnot ok 1 - TestA",
                     "test TestA ... FAILED\ntest a.rs - f (line 3) ... FAILED\ntest result: FAILED. 0 passed; 2 failed",
                     "FAILED t.py::TestA - x\n== 1 failed, 1 error in 0.02s ==",
                     "FAIL: TestA (m.C)\nERROR: runTest (m.D)\nRan 2 tests in 0.001s\nFAILED (failures=1, errors=1)",
                     "[  FAILED  ] S.TestA\n[  FAILED  ] U: SetUpTestSuite or TearDownTestSuite"):
            self.sim("--seeds", "2..2", *self.known("test: *TestA"), *self.suite(text), status=1)
        many = "".join(f"=== RUN   TestP/{i}\n    p.go:5: fine\n" for i in range(99))
        passes = "".join(f"    --- PASS: TestP/{i} (0.00s)\n" for i in range(98))
        for parent, status in (("    p.go:2: leak\n=== PAUSE TestP\n=== CONT  TestP\n", 1), ("", 0)):
            text = f"=== RUN   TestP\n{parent}{many}--- FAIL: TestP (0.00s)\n{passes}    --- FAIL: TestP/98 (0.00s)\nFAIL"
            self.sim("--seeds", "2..2", *self.known("test: TestP/98"), *self.suite(text), status=status)
        panic = ("--- FAIL: TestP (0.00s)\n    --- FAIL: TestP/a (0.00s)\npanic: boom [recovered]\n\tpanic: boom\n\n"
                 "goroutine 6 [running]:\npanic({0x4f, 0x54})\n\t/go/src/runtime/panic.go:884 +0x212\n")
        for frame, status in (("p.TestP(0x0?)", 1), ("p.TestP.func1(0x0?)", 0)):
            self.sim("--seeds", "2..2", *self.known("test: TestP/a"), *self.suite(panic + frame, 2), status=status)
        subtests = "FAIL: TestA (m.C) (i=1)\nFAIL: TestA (m.C) (i=2)\nRan 1 test in 0.001s\nFAILED (failures=2)"
        self.sim("--seeds", "2..2", *self.known("test: *TestA"), *self.suite(subtests), status=0)

    def test_check_is_named_by_its_test_unless_a_plan_expects_the_command(self):
        self.suite(GO)
        self.scenario(check="$OCTO_FILES/suite")
        self.assertEqual(self.run_seed("--record", self.home / "a.plan")["signature"], "test: TestExpiry2/short")
        old = "always: the command 'check' on # exits with status #: FAIL"
        for entry, status in (old, 1), (old + "; scenario test", 1), ("test: TestExpiry2/*", 0):
            self.sim("test.yaml", "--seeds", "1..1", *self.known(entry), status=status)
        plan = self.home / "a.plan"
        plan.write_text(re.sub("(?m)^expect .*", "expect " + old, plan.read_text()))
        self.assertEqual(json.loads(self.sim(plan, "--json", status=1).stdout)["signature"], old)

    def test_fixed_needs_the_test_to_pass(self):
        def answer(text):
            return json.loads(self.sim("--verify", "../bug.plan", "--no-search", "--json", *self.suite(text, 0, "new")).stdout)["answer"]

        self.sim("--seed", 2, "-q", "-o", "../bug.plan", *self.suite("--- FAIL: TestA (0.00s)"), name="octo-min", status=0)
        self.assertEqual(answer("--- PASS: TestA (0.00s)\nPASS"), "fixed")
        for text in ("--- SKIP: TestA (0.00s)\n--- PASS: TestB (0.00s)\nPASS", "PASS",
                     "--- FAIL: TestA (0.00s)\nFAIL\n--- PASS: TestA (0.00s)\nPASS", "1..2\nok 1 - TestA # Skip\nok 2"):
            self.assertEqual(answer(text), "cannot_tell")
        quiet = self.suite("FAIL: test_a (m.C.test_a)\nRan 2 tests in 0.001s\n\nFAILED (failures=1)")
        self.sim("--seed", 2, "-q", "-o", "../bug.plan", *quiet, name="octo-min", status=0)
        self.assertEqual(answer("test_a (m.C.test_a) ... ok\nRan 1 test in 0.001s\n\nOK"), "fixed")
        self.assertEqual(answer("Ran 2 tests in 0.001s\n\nOK"), "cannot_tell")

    def answer(self, *words):
        return json.loads(self.sim("--verify", "../bug.plan", "--no-search", "--json", "--jobs", 1, *words).stdout)["answer"]

    def test_fixed_in_a_large_suite(self):
        others = "".join(f"ok {n} - case {n}\n" for n in range(1, 5000))
        self.sim("--seed", 2, "-q", "-o", "../bug.plan", *self.suite("not ok 1 - last"), name="octo-min", status=0)
        for name, survived in ("last", 1), ("renamed", 0):
            self.suite(f"{others}ok 5000 - {name}", 0)
            done = self.sim("--verify", "../bug.plan", "--tries", 1, "--json", status=4)
            self.assertEqual(json.loads(done.stdout)["survived"], survived)

    def test_a_test_that_hung_has_to_end(self):
        for begins, endings in (("no name", {"done": "fixed"}),
                                ("=== RUN   TestA", {"--- PASS: TestA (0.00s)\nPASS": "fixed",
                                                     "--- SKIP: TestA (0.00s)\n--- PASS: TestB (0.00s)\nPASS": "cannot_tell"})):
            words = self.suite(begins, "$(sleep 1000)")
            self.sim("--seed", 2, "-q", "--limit", "1s", "-o", "../bug.plan", *words, name="octo-min", status=0)
            self.assertEqual(self.answer(), "still_fails")
            for ending, answer in endings.items():
                self.suite(f"{begins}\n{ending}", 0)
                self.assertEqual(self.answer(), answer)
        self.suite("--- FAIL: TestA (0.00s)")
        self.assertRegex(self.sim("--verify", "../bug.plan", status=1).stdout, "fails differently.*\n  failure +test: TestA")

    def test_a_test_that_hung_may_not_be_skipped(self):
        """Each runner has the start of its output, and then the rest for a fix and for a skip."""
        for begins, passes, skips in (
                ("test_a (m.C.test_a) ... ok\ntest_b (m.C.test_b) ... ", "ok", "skipped 'hangs'"),
                ("test a ... ok\ntest b ... ", "ok", "ignored"),
                ("test a has been running for over 60 seconds\ntest b has been running for over 60 seconds\ntest a ... ok\n",
                 "test b ... ok", "test b ... ignored"),
                ("t.py::test_a PASSED\nt.py::test_b ", "PASSED", "SKIPPED"),
                ("    Start 1: a\n    Start 2: b\n    Start 3: c\n1/3 Test #1: a ....   Passed    0.00 sec\n"
                 "2/3 Test #3: c ....***Skipped   0.00 sec\n",
                 "3/3 Test #2: b ....   Passed    0.00 sec", "3/3 Test #2: b ....***Skipped   0.00 sec")):
            with self.subTest(begins):
                (self.folder / "suite").write_text(f"printf %s '{begins}'; . ./rest")
                (self.folder / "rest").write_text("sleep 1000")
                self.sim("--seed", 2, "-q", "--limit", "1s", "-o", "../bug.plan", "--", "sh", "suite", name="octo-min", status=0)
                for rest, answer in (passes, "fixed"), (skips, "cannot_tell"):
                    (self.folder / "rest").write_text(f'echo "{rest}"')
                    self.assertEqual(self.answer(), answer)

    def test_a_test_that_hung_without_a_name_may_not_be_skipped(self):
        begins = "1..3\nok 1 - a # SKIP\nok 2 - b"
        self.sim("--seed", 2, "-q", "--limit", "1s", "-o", "../bug.plan", *self.suite(begins, "$(sleep 1000)"), name="octo-min", status=0)
        for ending, answer in (("ok 3 - c", "fixed"), ("ok 3 - c # SKIP", "cannot_tell"),
                               ("ok 3 - c\n2 passed, 1 deselected in 0.1s", "cannot_tell")):
            self.suite(f"{begins}\n{ending}", 0)
            self.assertEqual(self.answer(), answer)

    def test_quiet_flags_are_left_out(self):
        for folder in "deps", "build/a/1f/out", "build/out":
            (self.folder / folder).mkdir(parents=True)
        for name, given, passed in (("deps/a-1f", "b --quiet", "b"), ("deps/a-1f", "--format terse terse", "terse"),
                                    ("build/a/1f/out/a-1f", "b --quiet", "b"), ("build/out/a-1f", "-q", "-q"),
                                    ("deps/a-1f", "--list --format terse", "--list --format terse"), ("ctest", "-Q -j2", "-j2"),
                                    ("a", "-q --gtest_brief=1", "-q"), ("pytest", "--no-summary", "-vrfEp"),
                                    ("vitest", "--reporter dot", "--reporter=verbose"), ("jest", "--verbose=false", "--verbose")):
            (self.folder / name).write_text('#!/bin/sh\necho "$@"\n')
            (self.folder / name).chmod(0o755)
            self.assertEqual(self.sim("--seed", 1, "--", f"./{name}", *given.split(), status=0).stdout, passed + "\n")

    def test_a_released_plan_may_have_a_quiet_flag(self):
        self.sim("--seed", 2, "-q", "-o", "../bug.plan", *self.suite("[  FAILED  ] S.T"), "--placeholder", name="octo-min", status=0)
        plan = self.home / "bug.plan"
        plan.write_text(plan.read_text().replace("--placeholder", "--gtest_brief=1"))
        (self.folder / "suite").write_text('#!/bin/sh\n[ $# = 0 ] && echo "[       OK ] S.T (0 ms)"\necho "[  PASSED  ] 1 test."\n')
        self.assertEqual(self.answer(), "fixed")

    def ctest(self, *flags, **tests):
        """Each test is a script, and may have properties after a `|`. Returns the words that run them."""
        self.needs("ctest")
        with open(self.folder / "CTestTestfile.cmake", "w") as file:
            for name, test in tests.items():
                script, _, properties = test.partition("|")
                print(f'add_test({name} sh -c "{script}")\nset_tests_properties({name} PROPERTIES {properties or "LABELS a"})', file=file)
        return "--", "ctest", *flags

    def failed_tests(self, *words):
        return json.loads(self.sim("--seed", 1, "--stall", 0, "--json", *words, status=1).stdout)["failed_tests"]

    def test_each_ending_in_ctest_has_a_name(self):
        endings = {"exits": ("exit 1", "Failed"), "aborts": ("kill -ABRT $$", "Subprocess aborted"),
                   "killed": ("kill -KILL $$", "Subprocess killed"), "bus": ("kill -BUS $$", "Bus error"),
                   "pipe": ("kill -PIPE $$", "SIGPIPE"), "segv": ("kill -SEGV $$", "Exception: SegFault"),
                   "slow": ("exec sleep 9|TIMEOUT 1", "Timeout"), "inverted": (":|WILL_FAIL 1", "Failed"),
                   "unready": (":|REQUIRED_FILES absent", "Not Run"),
                   "silent": (':|PASS_REGULAR_EXPRESSION "a;b"', "Failed Required regular expression not found. Regex=[a"),
                   "noisy": ("echo a|FAIL_REGULAR_EXPRESSION a", "Failed Error regular expression found in output. Regex=[a]")}
        tests = {"sound": ":", "skipped": "exit 3|SKIP_RETURN_CODE 3", "off": "exit 1|DISABLED 1",
                 **{name: test for name, (test, _) in endings.items()}}
        for flags in [], ["-Q", "--repeat", "until-pass:2"]:
            words = self.ctest(*flags, **tests)
            self.assertEqual(self.failed_tests(*words), {name: message for name, (_, message) in endings.items()})
        self.sim("--seeds", "2..2", "--stall", 0, *self.known(*(f"test: {name}" for name in endings)), *words, status=0)

    def test_repeats_of_ctest(self):
        first, second = "test -e a && exit; : >a; exit 1", "test -e b && kill -ABRT $$; : >b"
        self.assertEqual(list(self.failed_tests(*self.ctest("--repeat", "until-fail:3", sound=":", second=second))), ["second"])
        slow = "test -e a && exit; : >a; exec sleep 9|TIMEOUT 1"
        for mode, flaky in ("until-pass:2", first), ("after-timeout:2", slow):
            words = self.ctest("--repeat", mode, flaky=flaky, broken="exit 1")
            self.assertEqual(list(self.failed_tests(*words)), ["broken"])
        self.sim("--seeds", "2..2", "--stall", 0, *self.known("test: broken"), *words, status=0)
        self.sim("--seed", 2, "-q", "-o", "../bug.plan", *self.ctest("--repeat", "until-pass:2", flaky="exit 1"),
                 name="octo-min", status=0)
        for flaky, answer in (first, "cannot_tell"), (":", "fixed"):
            self.ctest(flaky=flaky)
            self.assertEqual(self.answer(), answer)

    def test_a_test_within_a_program_of_ctest_is_fixed(self):
        for flags, name, fails, passes in (([], "outer", "echo --- FAIL: inner '(0.00s)'", ":"),
                                           (["--output-on-failure"], "inner", "echo not ok 1 - inner", "echo ok 1 - inner")):
            self.sim("--seed", 2, "-q", "-o", "../bug.plan", *self.ctest(*flags, outer=fails + "; exit 1"), name="octo-min", status=0)
            self.assertIn(f"\nexpect test: {name}\n", (self.home / "bug.plan").read_text())
            self.assertEqual(self.answer(), "still_fails")
            self.ctest(outer=passes)
            self.assertEqual(self.answer(), "fixed")
        self.ctest(outer="echo ok 1 - other")
        self.assertEqual(self.answer(), "cannot_tell")

    def test_the_schedule_is_cleared_only_if_other_seeds_fail(self):
        """Chance decides, and neither preemptions nor stalls have a part in it."""
        words = "--", "sh", "-c", "read id </proc/sys/kernel/random/uuid; case $id in [0-7]*) exit 1; esac"
        for seed in self.seeds_until("a failure"):
            done = self.sim("--seeds", f"{seed}..{seed}", *words)
            if done.returncode == 1:
                break
        self.assertNotIn("not the cause", done.stderr)
        self.assertRegex(self.sim("--seeds", "1..1", "--", "false", status=1).stderr, "fails in 10 seeds.*not the cause")

    def test_plan_follows_its_project(self):
        first = self.folder = self.home / "it's: #1"
        (first / ".git").mkdir(parents=True)
        self.suite("--- FAIL: TestA (0.00s)")
        self.sim("--seed", 2, "-q", "-o", "bug.plan", "--", first / "suite", name="octo-min", status=0)
        self.assertNotIn(str(self.home), (first / "bug.plan").read_text())
        self.sim("--seed", 2, "--pack", "bug.bundle", "--", first / "suite", status=1)
        shutil.copytree(first, self.home / "copy")
        self.suite("--- PASS: TestA (0.00s)\nPASS", 0)
        self.sim("--verify", "bug.plan", "--no-search", status=0)
        self.assertIn(f"runs in {self.home}/copy", self.sim("--verify", "../copy/bug.plan", status=1).stderr)
        self.folder = self.home / "copy"
        self.sim("--verify", "bug.bundle", status=1)
        self.assertIn(f"path has changed to {self.folder}", self.sim("bug.plan", status=1).stderr)
        shutil.rmtree(first)
        (self.folder / ".git").rmdir()
        self.sim("--verify", "bug.plan", status=1)

    def test_verify_takes_the_tools_of_this_computer(self):
        self.suite("--- FAIL: TestA (0.00s)")
        self.sim("--seed", 2, "-q", "-o", "bug.plan", "--", "suite", name="octo-min", env={"PATH": f"{self.folder}:/bin"}, status=0)
        project, self.folder = self.folder, self.home / "tools"
        self.folder.mkdir()
        self.suite("--- PASS: TestA (0.00s)\nPASS", 0)
        for words, status in (["--verify", "bug.plan", "--no-search"], 0), (["bug.plan"], 1):
            self.sim(*words, cwd=project, env={"PATH": f"{self.folder}:/bin"}, status=status)

    def test_verify_repeats_only_a_known_build(self):
        self.sim("--seed", 2, "-q", "-o", "bug.plan", *self.suite("--- FAIL: TestA (0.00s)"), "-test.paniconexit0",
                 name="octo-min", env={"GOFLAGS": "-race"}, status=0)
        plan = self.folder / "bug.plan"
        self.assertIn(f"go test -exec 'octo-sim --verify {plan} --'", self.sim("--verify", "bug.plan", status=4).stdout)
        text = plan.read_text()
        for build in "true .", "go -toolexec=true .", "cargo --config=a.toml src/lib.rs", "go":
            plan.write_text(text.replace("|   test-user", f"|   test-build: {build}\n|   test-user"))
            self.assertIn("repeats no such build", self.sim("--verify", "bug.plan", env={"GOFLAGS": "-race"}, status=4).stdout)
        self.assertIn("GOFLAGS, which is not set", self.sim("--verify", "bug.plan", status=4).stdout)

    def test_replay_names_what_has_changed(self):
        (self.folder / "cases").mkdir()
        (self.folder / "limit").write_text("0\n")
        script = 'test -e local.conf || test "$(ls cases | wc -l)" != "$(cat limit)"'
        plan = self.search("--seeds", "2..2", "--", "sh", "-c", script, status=1)[0][0]["plan"]
        self.assertNotIn("changed", self.sim(plan, cwd=self.home, status=1).stderr)
        for name, named in ("cases/new", "cases"), ("local.conf", ""), ("limit", "limit"):
            (self.folder / name).write_text("")
            self.assertRegex(self.sim(plan, status=0).stderr, f"warning: .*; {re.escape(str(self.folder / named))} has changed"
                                                              f".*\n  next +.*octo-sim --verify {re.escape(plan)}\n")
            (self.folder / name).unlink()

    def built(self, name, source, *flags):
        self.needs("cc")
        (self.folder / "test.c").write_text(source)
        self.assertEqual(execute("cc", "-pthread", *flags, "-o", name, "test.c", cwd=self.folder).returncode, 0)
        return "--", f"./{name}"

    def lease(self, name, ms):
        return self.built(name, LEASE, f"-DLEASE_MS={ms}")

    def test_one_process_is_stalled(self):
        for threads in (2, 1):
            words = self.built("racy", PROCESSES, f"-DTHREADS={threads}", "-DPATIENCE=10")
            _, summary = self.search("--seeds", "1..15", *words, status=1)
            story = self.sim(summary["tests"]["test: TestChild"]["plan"], "-o", "../bug.plan", name="octo-min", status=0).stdout
            self.assertRegex(story, r"fails if one process is stalled for \d+ ms in \w")
        self.sim("--seeds", "1..9", "--stall", 0, *words, status=0)
        self.assertIn("still fails", self.sim("--verify", "../bug.plan", "--jobs", 1, *words, status=1).stdout)
        fixed = self.built("fixed", PROCESSES, "-DTHREADS=1", "-DPATIENCE=100")
        self.sim("--verify", "../bug.plan", "--no-search", "--jobs", 1, *fixed, status=0)

    def test_preemption_before_a_system_call(self):
        runs, _ = self.search("--seeds", "1..30", "--stall", 0, *self.built("closing", CLOSING), status=1)
        with open(runs[-1]["plan"]) as plan:
            self.assertIn("what=syscall", plan.read())
        again = json.loads(self.sim(runs[-1]["plan"], "--json", "--strict", status=1).stdout)
        self.assertEqual(again["hash"], runs[-1]["hash"])
        self.assertRegex(self.sim(runs[-1]["plan"], status=1).stderr,
                         r"seed \d+: broken: .+ fails\n  why .*\n(.*\n)*  faults    \d+ delays? of (a thread|threads)\n"
                         r" +a (thread|process) was delayed in \w+( \(\d+ times\))?\n")

    def test_endless_spin_is_cheap(self):
        run = json.loads(self.sim("--seed", 1, "--json", *self.built("spin", "int main(void) { for (;;); }"), status=1).stdout)
        self.assertEqual(run["property"], "liveness")
        self.assertLess(run["events"], 4000)  # One every 20 ms would be 180,000.

    def test_spinning_thread_reacts_in_time(self):
        self.sim("--seed", 1, "--stall", 0, *self.built("spinner", SPINNER), status=0)

    def test_stalls_do_not_add_up(self):
        source = LEASE.replace("usleep(10000);", "for (int k = 0; k < 10; k++) usleep(1000);")
        self.sim("--seeds", "1..12", *self.built("steps", source, "-DLEASE_MS=125"), status=0)

    def test_stalls(self):
        words = self.lease("lease", 50)
        runs, summary = self.search("--seeds", "1..9", *words, status=1)
        finding = summary["tests"]["test: TestLease"]
        self.assertEqual(len(runs), 9)
        self.assertTrue(40e6 <= finding["stall_ns"] <= 100e6, finding)
        self.assertRegex(self.sim("--seeds", "1..9", *words, status=1).stderr,
                         r"only with a stall.*a bug in the code.*--stall 0.*\nseed \d: TestLease fails .* with stalls of \d+ ms\n.*it has expired")
        for limit in ("0", "15ms"):
            self.sim("--seeds", "1..9", "--stall", limit, *words, status=0)
        story = self.sim(finding["plan"], "-o", "../bug.plan", name="octo-min", status=0).stdout
        self.assertTrue(40 <= int(re.search(r"fails if stalled for (\d+) ms", story)[1]) <= 55, story)
        self.assertIn("still fails", self.sim("--verify", "../bug.plan", "--jobs", 1, *words, status=1).stdout)
        self.sim("--verify", "../bug.plan", "--no-search", "--jobs", 1, *self.lease("long", 500), status=0)

    def test_pauses_replay(self):
        words = self.lease("lease", 20)
        for seed in (1, 3, 4):
            run = json.loads(self.sim("--seed", seed, "--json", "--record", "../a.plan", *words).stdout)
            self.assertGreater(run["faults"]["pause"], 0)
            again = json.loads(self.sim("../a.plan", "--json", "--strict").stdout)
            self.assertEqual((again["hash"], again["stale"]), (run["hash"], None))

    def test_faults_that_miss_the_check(self):
        self.lease("lease", 50)
        self.scenario(check="exec $OCTO_FILES/lease", time="3s", more="faults: {pause: on}\n")
        self.assertIn("never reach 'check'", self.sim("test.yaml", "--seeds", "1..3", "--fail-on-warning", status=1).stdout)

    def test_temporary_binary_is_kept(self):
        built = self.folder / "go-build1"
        built.mkdir()
        for status in (0, 1):
            (built / "a.test").write_text(f"#!/bin/sh\nexit {status}\n")
            (built / "a.test").chmod(0o755)
            runs, _ = self.search("--seeds", "1..1", "--", built / "a.test", status=status)
            self.assertEqual(len(list(self.cache.glob("tests/*/a.test"))), status)
        (built / "a.test").unlink()
        self.sim(runs[0]["plan"], "--strict", status=1)

    def test_secrets(self):
        secret = {"API_TOKEN": "hunter2-4711"}
        (self.folder / ".env").write_text("A=1\n")
        words = "--", "sh", "-c", '. ./.env; test -e "/etc/$API_TOKEN"; echo "${#API_TOKEN}$OTHER"; exit 1'
        packed = self.sim("--seed", 1, "--record", "../a.plan", "--pack", "../a.bundle", "--pack-secrets", "--calls", "--trace", "../trace",
                          *words, env=secret, status=1)
        self.assertIn("/etc/[secret]", (self.home / "trace").read_text())
        self.sim("../a.plan", "-o", "../short.plan", name="octo-min", env=secret, status=0)
        self.assertRegex(packed.stderr, r"bytes .*/project/\.env\n(.|\n)*leaves out .*API_TOKEN")
        self.sim("--seeds", "1..1", "--jobs", 1, "--db", "../farm.db", *words, name="octo-farm", env=secret, status=1)
        for path in self.home.rglob("*"):
            self.assertFalse(path.is_file() and b"hunter2" in path.read_bytes(), path)
        for saved in ("../a.plan", "../a.bundle"):
            same = self.sim(saved, env={**secret, "OTHER": "x"}, status=1)
            self.assertEqual(same.stdout, "12\n")
            self.assertNotIn("differs", same.stderr)
            other = self.sim(saved, status=1)
            self.assertEqual(other.stdout, "0\n")
            self.assertRegex(other.stderr, "differs from the recorded one.*not set: API_TOKEN")

    def test_secret_in_a_thread_name_is_masked(self):
        script = 'for name in plain "db-$API_TOKEN"; do printf "$name" >/proc/self/comm; cat /proc/$$/task/$$/comm; done'
        done = self.sim("--seed", 1, "--", "sh", "-c", script, env={"API_TOKEN": "hunter2-4711"}, status=0)
        self.assertEqual(done.stdout, "plain\ndb-hunter2-4711\n")
        words = self.built("named", NAMED)
        for value, shown in (("hunter2-4711-and-more", "(db-************)"), ("s3cr3t", "(db-******)")):
            self.assertIn(shown, self.sim("--seed", 1, *words, env={"API_TOKEN": value}, status=1).stderr)

    def test_real_unittest(self):
        (self.folder / "test_a.py").write_text("import socket, unittest\nclass A(unittest.TestCase):\n"
                                               "    def test_ok(self): pass\n"
                                               "    def test_db(self): socket.create_connection(('127.0.0.1', 5432))\n")
        done = self.sim("--seeds", "2..2", "--", os.path.realpath(sys.executable), "-m", "unittest", status=1)
        self.assertRegex(done.stderr, r"test_a.A.test_db fails.*\n  ConnectionRefusedError(.|\n)*asked 127.0.0.1:5432 in vain"
                                      r"(.|\n)*the schedule is not the cause")
        self.assertIn("test_ok", done.stdout)


if __name__ == "__main__":
    unittest.main()
