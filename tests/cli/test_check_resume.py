#!/usr/bin/env python3
"""tools/check --resume leaves out exactly the checks that have passed with the same sources."""
import contextlib
import io
import os
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools/checks"))
from journal import Journal, Sources
from programs import install
from report import Check, Report
from scope import Scope


class Resume(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.path = self.folder / "journal"
        self.source = self.folder / "source"
        self.source.write_text("1")

    def check(self, name, then="true", **options):
        return Check(name, ["sh", "-c", f"echo {name} >>{self.folder}/ran; {then}"], **options)

    def run_checks(self, *checks, resume=True):
        """Returns the checks that ran, and the number that count as passed."""
        (self.folder / "ran").write_text("")
        report = Report(False, Journal(self.path, Sources(self.folder, ["source"]), resume))
        with contextlib.redirect_stdout(io.StringIO()):
            for check in checks:
                report.check(check)
        return (self.folder / "ran").read_text().split(), report.passed

    def test_only_what_has_passed_is_left_out(self):
        checks = [self.check("good"), self.check("bad", "false"), self.check("skipped", "exit 77", may_skip=True),
                  self.check("build", prepares=True)]
        self.assertEqual(self.run_checks(*checks, resume=False), (["good", "bad", "skipped", "build"], 2))
        self.assertEqual(self.run_checks(*checks, self.check("new")), (["bad", "skipped", "build", "new"], 3))
        self.assertEqual(self.run_checks(checks[0], self.check("new")), ([], 2))
        self.assertEqual(self.run_checks(checks[0], resume=False), (["good"], 1))

    def test_a_skipped_case_is_counted_and_runs_again(self):
        partial = self.check("partial", "echo skipped case A.test_b: no server")
        for fail_on_skip in False, True:
            report = Report(fail_on_skip, Journal(self.path, Sources(self.folder, ["source"]), True))
            with contextlib.redirect_stdout(io.StringIO()):
                report.check(partial)
            self.assertEqual((report.failed, report.skipped),
                             (["partial: A.test_b"], []) if fail_on_skip else ([], ["partial: A.test_b: no server"]))

    def test_another_command_is_another_check(self):
        self.run_checks(self.check("seeds", "true 1..3"))
        self.assertEqual(self.run_checks(self.check("seeds", "true 1..300")), (["seeds"], 1))

    def test_a_later_failure_cancels_a_pass(self):
        flaky = self.check("flaky", f"mkdir {self.folder}/once")
        self.assertEqual(self.run_checks(flaky), (["flaky"], 1))
        self.assertEqual(self.run_checks(flaky, resume=False), (["flaky"], 0))
        self.assertEqual(self.run_checks(flaky), (["flaky"], 0))

    def test_a_changed_source_cancels_all(self):
        self.run_checks(self.check("good"))
        for change in lambda: self.source.write_text("2"), lambda: self.source.chmod(0o755):
            change()
            self.assertEqual(self.run_checks(self.check("good")), (["good"], 1))

    def test_a_page_or_a_test_cancels_only_the_long_checks_that_reach_it(self):
        files = {"source": "", "one.md": "", "other.md": "", "tests/a/helper.py": 'open("one.md")',
                 "tests/a/test_one.py": "import helper", "tests/a/test_two.py": "from test_one import Case"}
        checks = {"one": "python3 tests/a/test_one.py", "two": "python3 tests/a/test_two.py", "seeds": "octo-sim"}
        (self.folder / "tests/a").mkdir(parents=True)

        def journal(narrow):
            for name, text in files.items():
                (self.folder / name).write_text(text)
            made = Journal(self.path, Sources(self.folder, files), True)
            made.narrow = narrow
            return made

        for changed, narrow, kept in (("other.md", True, ["one", "two", "seeds"]), ("other.md", False, []),
                                      ("one.md", True, ["seeds"]), ("tests/a/test_one.py", True, ["seeds"]),
                                      ("tests/a/test_two.py", True, ["one", "seeds"]),
                                      ("tests/a/helper.py", True, []), ("source", True, [])):
            for command in checks.values():
                journal(narrow).record(command, True)
            files[changed] += "\n"
            self.assertEqual([name for name in checks if journal(narrow).has_passed(checks[name])], kept, changed)

    def test_a_check_depends_on_its_inputs_and_not_on_unused_folders(self):
        spares = {"tests/bugs/own.bug": False, "tests/bugs/other.bug": True, "tests/bugs/shim/any.bug": False,
                  "sim/programs/nodes.c": True, "sim/programs.c": False}
        check = Check("hunt", ["true"], inputs=["tests/bugs/own.bug"]).identity()
        for name in spares:
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).touch()

        def journal():
            made = Journal(self.path, Sources(self.folder, spares), True)
            made.narrow, made.unused = True, ("sim/programs/",)
            return made

        for name, spared in spares.items():
            journal().record(check, True)
            (self.folder / name).write_text("changed")
            self.assertEqual(journal().has_passed(check), spared, name)

    def test_an_installation_is_repeated_unless_the_same_command_has_finished(self):
        made = self.folder / "made"
        scope = Scope(Report(False, Journal(self.path, Sources(self.folder, []), True)), short=True, remaining=True,
                      quick=False)

        def installed(version):
            with contextlib.redirect_stdout(io.StringIO()):
                return install(scope, made, self.check(version, f"mkdir {made} && test -s {self.source}").command)

        self.source.write_text("")
        self.assertFalse(installed("1"))
        self.source.write_text("1")
        self.assertTrue(installed("1") and installed("1") and installed("2"))
        made.rmdir()
        self.assertTrue(installed("2"))
        self.assertEqual((self.folder / "ran").read_text().split(), ["1", "1", "2", "2"])

    def test_checks_that_use_one_core_get_different_ones(self):
        cores = os.sched_getaffinity(0)
        wait_for_all = f"until [ $(wc -l <{self.folder}/ran) = {len(cores)} ]; do sleep 0.01; done"
        check = self.check("$(grep Cpus_allowed_list /proc/self/status | cut -f 2)", wait_for_all, one_core=True)
        with contextlib.redirect_stdout(io.StringIO()):
            Report(False, Journal(self.path, Sources(self.folder, []), False)).in_parallel([check] * len(cores))
        self.assertCountEqual((self.folder / "ran").read_text().split(), map(str, cores))

    def test_a_torn_line_is_dropped(self):
        checks = self.check("first"), self.check("second")
        self.run_checks(*checks)
        self.path.write_text(self.path.read_text()[:-1])
        self.assertEqual(self.run_checks(*checks), (["second"], 2))
        self.assertEqual(self.run_checks(*checks), ([], 2))


if __name__ == "__main__":
    unittest.main()
