#!/usr/bin/env python3
"""tools/check --changed selects what a change can affect, and --soak takes stages in turn until its time is over.

The full suite runs each test in the builds that it needs, and lists its most expensive parts.
"""
import contextlib
import fnmatch
import io
import os
import select
import sys
import threading
import unittest

from harness import ROOT, WAIT_SECONDS, FolderCase, execute, wait_for

sys.path.insert(0, str(ROOT / "tools/checks"))
import main
import stages
from builds import BUILDS, TIMES_WRAPPER, Test, without_times
from changes import TABLE, Selection, changed_since
from journal import Journal, Sources
from report import DEADLINE, Check, Report
from rotation import Rotation
from scope import Scope

SOURCES = Sources(ROOT, stages.source_files())
TESTS = [Test(name, frozenset([suite]), (), ("python3", script)) for name, suite, script in (
    ("raft", "unit", ""), ("headers", "lint", "tools/lint/headers.py"), ("metrics", "cli", "tests/cli/test_metrics.py"),
    ("programs-dns", "cli", "tests/programs/test_dns.py"), ("programs-pairs", "cli", "tests/programs/test_pairs.py"))]
ALWAYS = {"lint", "python", "builds"}
FULL = {stage.__name__ for stage in stages.FULL}
ALL = {test.name for test in TESTS}


def selected(*paths):
    selection = Selection(list(paths), SOURCES)
    return selection.stages(), {test.name for test in selection.tests(TESTS)}


class Changed(FolderCase):
    def test_a_page_selects_the_manual_and_the_tests_that_read_it(self):
        self.assertEqual(selected("docs/glossary.md"), (ALWAYS | {"docs"}, set()))
        self.assertIn("metrics", selected("docs/kernel/monitoring.md")[1])

    def test_each_folder_spares_the_tests_of_the_other_and_both_select_all(self):
        raft, programs = "kernel/raft/commit.c", "sim/programs/linux/model.c"
        self.assertEqual(selected(raft), (FULL - {"bugs"}, ALL - {"programs-dns"}))
        self.assertEqual(selected(programs), (ALWAYS | {"hashes", "docs"}, ALL - {"metrics"}))
        self.assertEqual(selected(raft, programs), (FULL - {"bugs"}, ALL))

    def test_the_simulator_spares_real_nodes_unless_they_use_that_part(self):
        self.assertEqual(selected("sim/world/world.c"), (FULL - {"bugs", "sweep"}, ALL - {"metrics"}))
        self.assertEqual(selected("sim/min/cuts.c"), (ALWAYS | {"plans", "docs"}, ALL - {"metrics"}))
        self.assertEqual(selected("sim/history/main.c")[1], ALL)

    def test_a_script_selects_the_tests_that_use_it(self):
        self.assertEqual(selected("tests/programs/test_dns.py"), (ALWAYS, {"programs-dns"}))
        self.assertEqual(selected("tests/cli/harness.py")[1], ALL - {"raft", "headers"})
        self.assertEqual(selected("tests/cli/deleted.py")[1], ALL)

    def test_an_unknown_path_selects_all_but_the_hunts(self):
        for path in "new/file.c", "sim/programs.c", "meson.build", "a name":
            self.assertEqual(selected(path), (FULL - {"bugs"}, ALL))

    def test_hashes_and_oracles_select_planted_bugs(self):
        self.assertIn("bugs", selected("tests/golden/hashes.txt")[0])
        for path in "oracle/oracle.h", "sim/faults/exempt.h":
            self.assertEqual(selected(path)[0], FULL | {"catches"})

    def test_the_table_names_files_that_exist_and_no_long_stage(self):
        for paths, names, _ in TABLE:
            self.assertLessEqual(set(names.split()), FULL | {"catches"})
            for pattern in paths.split():
                self.assertTrue(fnmatch.filter(SOURCES.states, f"{pattern}*"), pattern)

    def test_the_full_suite_has_the_checks_of_its_two_parts(self):
        """Otherwise --resume would repeat some after CI."""
        def checks(short, remaining, repeats=False):
            scope = Scope(None, short, remaining, quick=False, repeats=repeats)
            scope.sim = lambda *_: "octo-sim"
            stages.seeds(scope)
            return [check.identity() for check in scope.postponed]

        self.assertCountEqual(checks(True, True), checks(True, False) + checks(False, True))
        self.assertLess(set(checks(True, True)), set(checks(True, True, repeats=True)))

    def test_commits_edits_moves_and_new_files_are_changes(self):
        def shell(script):
            execute("sh", "-ec", script, cwd=self.home, status=0, variables={"GIT_CONFIG_GLOBAL": os.devnull})

        shell("git init -b main; git config user.name a; git config user.email a@example.org; mkdir a; echo 1 >a/old;"
              "touch edited; git add .; git commit -m first; git checkout -b work; git mv a/old a/new; git commit -m move")
        for commit, why in ("", "nothing has changed since HEAD"), ("none", "not a commit"), ("--all", "not a commit"):
            self.assertRaisesRegex(ValueError, why, changed_since, self.home, commit)
        shell("echo >edited; touch 'a/b c' check.log")
        self.assertEqual(changed_since(self.home, ""), ["a/b c", "edited"])
        shell("git branch --set-upstream-to main")
        for commit in "", "HEAD~":
            self.assertEqual(changed_since(self.home, commit), ["a/b c", "a/new", "a/old", "edited"])


class Builds(unittest.TestCase):
    def test_the_builds_of_a_test(self):
        def builds(suites, short, remaining, repeats=False):
            scope, test = Scope(None, short, remaining, False, repeats=repeats), Test("a", frozenset(suites.split()), ())
            return " ".join(build.name for build in (BUILDS if remaining else BUILDS[:1])
                            if stages.tests_to_run(scope, build, [test]))

        both = "release sanitize"
        for suites, short, remaining, changed in (
                ("unit short", "release", "", both), ("cli", "", "release", both), ("cli slow", "", "release", "release"),
                ("lint", "", "release", "release"), ("a-new-kind", "", "release", "release"),
                ("fuzz sanitized", "", "sanitize", "sanitize"), ("cli short sanitized", "release", "sanitize", both),
                ("cli sanitized unsanitized", "", both, both),
                ("golden short", "release", "sanitize clang-plain", f"{both} clang-plain")):
            with self.subTest(suites):
                self.assertEqual(builds(suites, True, False), short)
                self.assertEqual(builds(suites, False, True), remaining)
                self.assertEqual(builds(suites, True, True, repeats=True), changed)


class Costs(FolderCase):
    COMPUTES = [sys.executable, "-c", "import time\nwhile time.process_time() < 0.2: pass"]

    def setUp(self):
        self.report = Report(False, Journal(self.home / "journal", Sources(self.home, []), False))

    def test_checks_of_a_part_add_up_their_cpu_time_and_that_of_their_children(self):
        with contextlib.redirect_stdout(io.StringIO()):
            self.report.in_parallel([Check("waits", ["sleep", "0.5"]), Check("a", self.COMPUTES, part="computes"),
                                     Check("b", ["sh", "-c", '"$@"; true', "sh", *self.COMPUTES], part="computes")])
        self.assertGreaterEqual(self.report.costs["CPU", "computes"], 0.4)
        self.assertLess(self.report.costs["CPU", "waits"], 0.2)

    def test_the_ten_most_expensive_parts_are_listed(self):
        for seconds in range(12):
            self.report.spent(f"part-{seconds}", None if seconds == 5 else seconds, seconds)
        with contextlib.redirect_stdout(io.StringIO()) as output:
            self.report.print_costs()
        self.assertEqual([line.split() for line in output.getvalue().splitlines()[1:]],
                         [[str(n), "s", "elapsed" if n == 5 else "CPU", f"part-{n}"] for n in range(11, 1, -1)])

    def test_the_wrapper_keeps_the_status_and_the_errors_of_a_test(self):
        done = execute(*TIMES_WRAPPER, "sh", "-c", '"$@"; echo no server >&2; exit 77', "sh", *self.COMPUTES, status=77)
        errors, seconds = without_times(done.stderr)
        self.assertEqual(errors, "no server\n")
        self.assertGreater(seconds, 0.15)
        self.assertEqual(without_times("stopped\n"), ("stopped\n", None))


class Soak(FolderCase):
    def setUp(self):
        self.addCleanup(setattr, DEADLINE, "at", None)
        self.begun = []

    def stage(self, name, script="true", **options):
        def stage(scope):
            self.begun.append((name, scope.new_seeds(3)))
            if len(self.begun) == self.last:
                DEADLINE.set(0)
            scope.report.in_parallel([Check(name, ["sh", "-c", f"cd {self.home}; {script}"], **options)])
        stage.__name__ = name
        return stage

    def soak(self, *chosen, last=None):
        """The time is over when stage number `last` begins. Returns the exit status and the output."""
        self.last = last
        report = Report(False, Journal(self.home / "journal", Sources(self.home, []), False))
        DEADLINE.set(WAIT_SECONDS)
        with contextlib.redirect_stdout(io.StringIO()) as output:
            main.soak(list(chosen), Scope(report, True, True, False), Rotation(self.home / "rotation"))
            return report.close(), output.getvalue()

    def end_after(self, name):
        """Ends the time once a file exists, and then creates the file `over`."""
        def end():
            wait_for((self.home / name).exists, name)
            DEADLINE.set(0)
            (self.home / "over").touch()
        thread = threading.Thread(target=end)
        thread.start()
        self.addCleanup(thread.join)

    def test_the_next_soak_goes_on_with_the_least_recent_stage_and_new_seeds(self):
        chosen = [self.stage(name) for name in "abc"]
        status, output = self.soak(*chosen, last=2)
        self.assertEqual(status, 0)
        self.assertRegex(output, r"== a took \d+ min .*\n== b was stopped after .*\n1 passed, 0 failed")
        self.soak(*chosen, last=6)
        names, seeds = zip(*self.begun)
        self.assertEqual("".join(names), "abcabc")
        self.assertGreater(len(set(seeds)), 3)

    def test_a_resumed_stage_has_its_seeds_again(self):
        first = Rotation(self.home / "rotation").begin(stages.soak, resume=True)
        self.assertEqual(Rotation(self.home / "rotation").begin(stages.soak, resume=True), first)

    def test_new_seeds_do_not_overlap_and_end_with_a_start_group(self):
        scope = Scope(None, True, True, False, seed_base=160)
        self.assertEqual([scope.new_seeds(count) for count in (3, 16, 17)], ["174..176", "177..192", "208..224"])

    def test_failures_come_last_with_their_commands(self):
        status, output = self.soak(self.stage("a", "echo '  replay    octo-sim --seed 7'; false"), self.stage("b", "false"))
        self.assertEqual(status, 1)
        self.assertRegex(output, "repeat  octo-sim --seed 7\nrepeat  sh -c '.*false'\n0 passed, 2 failed, 0 skipped\n$")

    def test_the_deadline_ends_a_command_and_its_children_and_that_is_no_pass(self):
        os.mkfifo(self.home / "pipe")
        pipe = os.open(self.home / "pipe", os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, pipe)
        self.end_after("started")
        status, output = self.soak(self.stage("build", prepares=True), self.stage(
            "a", "exec >pipe; trap 'exit 0' INT; (trap '' INT TERM; touch started; exec sleep 999) & wait"))
        self.assertEqual(status, 1)
        self.assertIn("No check has finished", output)
        self.assertTrue(select.select([pipe], [], [], WAIT_SECONDS)[0], "a child still holds the pipe")
        self.assertNotIn("sleep", (self.home / "journal").read_text())

    def test_the_deadline_waits_for_an_installation(self):
        self.end_after("started")
        self.soak(self.stage("a", "touch started; until [ -e over ]; do sleep 0.01; done; sleep 0.5; touch done",
                             installs=True))
        self.assertTrue((self.home / "done").exists())

    def test_bad_usage(self):
        for words in "--soak 15", "--soak 0s", "--soak 1m --resume", "--soak 1m --only lint", "--changed --only lint":
            self.assertIn("error: ", execute(ROOT / "tools/check", *words.split(), status=2).stderr)


class Order(FolderCase):
    def test_a_change_gets_the_short_parts_first_and_stops_at_a_failure(self):
        parts = [("first", "short"), ("second", "short"), ("first", "remaining"), ("second", "remaining")]

        def stage(name):
            def run(scope):
                ran.append((name, "short" * scope.short + "remaining" * scope.remaining))
                scope.report.result(name, len(ran) != failing)
            return run
        for failing in range(1, 6):
            ran, report = [], Report(False, Journal(self.home / "journal", Sources(self.home, []), False))
            with contextlib.redirect_stdout(io.StringIO()):
                main.changed([stage("first"), stage("second")], Scope(report, True, True, False))
                self.assertEqual((ran, report.close()), (parts[:failing], int(failing <= len(parts))))


if __name__ == "__main__":
    unittest.main()
