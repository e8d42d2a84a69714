#!/usr/bin/env python3
"""The stages of tools/check run each test in the builds that it needs, and list their most expensive parts.

--soak takes stages in turn until its time is over.
"""
# Reads: tools/check
import contextlib
import io
import os
import select
import sys
import threading
import unittest
from unittest import mock

from harness import ROOT, WAIT_SECONDS, FolderCase, execute, wait_for

sys.path.insert(0, str(ROOT / "tools/checks"))
import main
import stages
from builds import BUILDS, TIMES_WRAPPER, Test, without_times
from inputs import Check, Inputs
from journal import Journal
from programs import install
from report import DEADLINE, Report
from rotation import Rotation
from scope import Scope
from tree import Tree


def report_in(folder):
    return Report(False, Journal(Inputs(Tree(folder, [])), folder / "journal"))


class Builds(unittest.TestCase):
    def test_the_builds_of_a_test(self):
        def builds(suites, short, remaining, repeats=False):
            scope, test = Scope(None, short, remaining, False, repeats=repeats), Test("a", frozenset(suites.split()), None)
            return " ".join(build.name for build in (BUILDS if remaining else BUILDS[:1])
                            if stages.tests_to_run(scope, build, [test]))

        both = "release sanitize"
        for suites, short, remaining, repeated in (
                ("unit short", "release", "", both), ("cli", "", "release", both), ("cli slow", "", "release", "release"),
                ("lint", "", "release", "release"), ("a-new-kind", "", "release", "release"),
                ("fuzz sanitized", "", "sanitize", "sanitize"), ("cli short sanitized", "release", "sanitize", both),
                ("cli sanitized unsanitized", "", both, both),
                ("golden short", "release", "sanitize clang-plain", f"{both} clang-plain")):
            with self.subTest(suites):
                self.assertEqual(builds(suites, True, False), short)
                self.assertEqual(builds(suites, False, True), remaining)
                self.assertEqual(builds(suites, True, True, repeats=True), repeated)

    def test_the_full_suite_has_the_seeds_of_its_two_parts(self):
        """Otherwise the gate would repeat those of the short suite."""
        def checks(short, remaining, repeats=False):
            scope = Scope(None, short, remaining, quick=False, repeats=repeats)
            scope.due = list
            with mock.patch("stages.simulator", return_value="octo-sim"):
                stages.seeds(scope)
            return list(map(repr, scope.postponed))

        self.assertCountEqual([text.replace("show=True", "show=False") for text in checks(True, True)],
                              [text.replace("show=True", "show=False") for text in checks(True, False) + checks(False, True)])
        self.assertLess(set(checks(True, True)), set(checks(True, True, repeats=True)))


class Commands(FolderCase):
    def check(self, name, then="true", **options):
        return Check(name, ["sh", "-c", f"echo {name} >>{self.home}/ran; {then}"], **options)

    def test_an_installation_is_repeated_unless_the_same_command_has_finished(self):
        made, source = self.home / "made", self.home / "source"
        scope = Scope(report_in(self.home), short=True, remaining=True, quick=False)

        def installed(version):
            with contextlib.redirect_stdout(io.StringIO()):
                return install(scope, made, self.check(version, f"mkdir {made} && test -s {source}").command)

        source.write_text("")
        self.assertFalse(installed("1"))
        source.write_text("1")
        self.assertTrue(installed("1") and installed("1") and installed("2"))
        made.rmdir()
        self.assertTrue(installed("2"))
        self.assertEqual((self.home / "ran").read_text().split(), ["1", "1", "2", "2"])

    def test_checks_that_use_one_core_get_different_ones(self):
        cores = os.sched_getaffinity(0)
        wait_for_all = f"until [ $(wc -l <{self.home}/ran) = {len(cores)} ]; do sleep 0.01; done"
        check = self.check("$(grep Cpus_allowed_list /proc/self/status | cut -f 2)", wait_for_all, one_core=True)
        with contextlib.redirect_stdout(io.StringIO()):
            report_in(self.home).in_parallel([check] * len(cores))
        self.assertCountEqual((self.home / "ran").read_text().split(), map(str, cores))


class Costs(FolderCase):
    COMPUTES = [sys.executable, "-c", "import time\nwhile time.process_time() < 0.2: pass"]

    def setUp(self):
        self.report = report_in(self.home)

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
        report = report_in(self.home)
        DEADLINE.set(WAIT_SECONDS)
        with contextlib.redirect_stdout(io.StringIO()) as output:
            main.soak(list(chosen), Scope(report, True, True, False), Rotation(self.home / "rotation"))
            return report.close(), output.getvalue()

    def end_after(self, name):
        """Ends the time once a file exists, and then creates the file `over`."""
        home = self.home  # Two threads that are the first to ask for it would each get a folder.

        def end():
            wait_for((home / name).exists, name)
            DEADLINE.set(0)
            (home / "over").touch()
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
        self.assertNotIn("passed", (self.home / "journal").read_text())

    def test_the_deadline_waits_for_an_installation(self):
        self.end_after("started")
        self.soak(self.stage("a", "touch started; until [ -e over ]; do sleep 0.01; done; sleep 0.5; touch done",
                             installs=True))
        self.assertTrue((self.home / "done").exists())

    def test_bad_usage(self):
        for words in "--soak 15", "--soak 0s", "--soak 1m --resume", "--soak 1m --only lint", "--gate --only lint":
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
            ran, report = [], report_in(self.home)
            with contextlib.redirect_stdout(io.StringIO()):
                main.changed([stage("first"), stage("second")], Scope(report, True, True, False))
                self.assertEqual((ran, report.close()), (parts[:failing], int(failing <= len(parts))))


if __name__ == "__main__":
    unittest.main()
