#!/usr/bin/env python3
"""tools/check leaves out exactly the checks that have passed with the same inputs.

usage: test_check_inputs.py BUILD [unittest's arguments]
"""
# Reads: *.py *meson.build
import contextlib
import io
import os
import pathlib
import re
import shutil
import sys
import unittest
from unittest import mock

from harness import ROOT, FolderCase, execute, take_paths

sys.path.insert(0, str(ROOT / "tools/checks"))
import versions
from builds import Build
from graph import portable
from inputs import Check, Inputs
from journal import Journal
from report import Report
from scripts import declared
from stages import CATCHERS
from tree import RECORD, Tree, source_files


class Checkout(FolderCase):
    def write(self, files):
        for name, text in files.items():
            (self.home / name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / name).write_text(text)

    def inputs(self, top=None):
        return Inputs(Tree(top or self.home, source_files(top or self.home)))


class Remembering(Checkout):
    def setUp(self):
        self.write({"source": "1", RECORD: ""})

    def check(self, name, then="true", **options):
        return Check(name, ["sh", "-c", f"cd {self.home}; echo {name} >>build-ran; {then}"], inputs=["source"], **options)

    def ran(self, *checks, fail_on_skip=False, **modes):
        (self.home / "build-ran").write_text("")
        self.journal = Journal(self.inputs(), self.home / "build-journal", self.home / RECORD)
        vars(self.journal).update({"remembers": True, "renews": True} | modes)
        self.report = Report(fail_on_skip, self.journal)
        with contextlib.redirect_stdout(io.StringIO()):
            for check in checks:
                self.report.check(check)
            self.status = self.report.close()
        return (self.home / "build-ran").read_text().split()

    def recorded(self):
        return re.findall(r"(?m)^\w{16} (.*)", (self.home / RECORD).read_text())

    def test_only_a_complete_pass_is_remembered_and_a_new_clone_knows_it(self):
        checks = [self.check("good"), self.check("bad", "false"), self.check("skipped", "exit 77", may_skip=True),
                  self.check("partial", "echo skipped case A.test_b: no server"), self.check("build", prepares=True)]
        self.assertEqual(self.ran(*checks), ["good", "bad", "skipped", "partial", "build"])
        self.assertEqual(self.recorded(), ["good"])
        (self.home / "build-journal").unlink()
        self.assertEqual(self.ran(*checks, self.check("new")), ["bad", "skipped", "partial", "build", "new"])
        self.assertEqual(self.report.skipped[-1], "partial: A.test_b: no server")
        self.ran(checks[3], fail_on_skip=True)
        self.assertEqual(self.report.failed, ["partial: A.test_b"])

    def test_what_is_left_out_is_not_counted_as_passed_and_a_run_of_nothing_fails(self):
        self.ran(self.check("good"))
        self.assertEqual((self.ran(self.check("good")), self.report.passed, self.status), ([], 0, 0))
        self.assertEqual((self.ran(), self.status), ([], 1))

    def test_the_full_suite_ignores_the_record_and_the_gate_does_for_some_checks(self):
        checks = self.check("usual"), self.check("always", always=True)
        self.ran(*checks)
        self.assertEqual(self.ran(*checks), [])
        self.assertEqual(self.ran(*checks, is_gate=True), ["always"])
        self.assertEqual(self.ran(*checks, remembers=False), ["usual", "always"])

    def test_the_record_takes_over_a_pass_of_the_short_suite_and_forgets_checks_that_are_gone(self):
        self.ran(self.check("short"), renews=False)
        self.assertEqual(self.recorded(), [])
        self.assertEqual(self.ran(self.check("short"), self.check("gone")), ["gone"])
        self.ran(self.check("short"))
        self.journal.forget_unseen()
        self.assertEqual(self.recorded(), ["short"])

    def test_a_later_failure_cancels_a_pass(self):
        for renews in False, True:
            flaky = self.check(f"flaky-{renews}", f"mkdir build-{renews}")
            self.ran(flaky)
            self.ran(flaky, remembers=False, renews=renews)
            self.assertEqual(flaky.name in self.recorded(), not renews)
            self.assertEqual(self.ran(flaky), [flaky.name])

    def test_a_pass_after_a_failure_is_not_recorded_until_an_input_changes(self):
        flaky = self.check("flaky", "test -e build-once || ! touch build-once")
        for status in 1, 0, 0:
            self.assertEqual((self.ran(flaky), self.status, self.recorded()), (["flaky"], status, []))
        self.write({"source": "2"})
        self.assertEqual((self.ran(flaky), self.recorded()), (["flaky"], ["flaky"]))

    def test_a_pass_after_a_skip_is_recorded(self):
        partial = self.check("partial", "test -e build-once || echo skipped case A.test_b: no server; touch build-once")
        self.ran(partial)
        self.assertEqual((self.ran(partial), self.recorded()), (["partial"], ["partial"]))

    def test_each_change_gives_the_next_check_its_turn_and_a_failure_keeps_it(self):
        checks = [self.check(name, "! grep -q bad source") for name in "abc"]
        turns = []
        for source in "1", "1", "2", "bad", "3", "3", "4":
            self.write({"source": source})
            self.ran()
            turn = self.journal.turn_among(checks)
            turns.append("".join(self.ran(turn)))
            self.journal.end_turn(turn, checks)
            (self.home / "build-journal").unlink()
        self.assertEqual((turns, self.recorded()), (["a", "", "b", "c", "c", "", "a"], ["a"]))

    def test_contents_modes_commands_variables_and_versions_count_and_times_do_not(self):
        check, source = self.check("seeds"), self.home / "source"
        self.ran(check)
        os.utime(source, (1, 1))
        self.assertEqual(self.ran(check), [])
        self.assertEqual(self.ran(self.check("seeds", "true 1..300")), ["seeds"])
        for change in lambda: source.write_text("2"), lambda: source.chmod(0o755):
            change()
            self.assertEqual(self.ran(check), ["seeds"])
        for other in mock.patch.dict(os.environ, FAMILIES="tcp"), mock.patch("versions.common", return_value=["gcc 99"]):
            with other:
                self.assertEqual(self.ran(check), ["seeds"])

    def test_a_pass_is_not_remembered_if_an_input_was_edited_meanwhile(self):
        check = self.check("edits", "echo 22 >source")
        self.ran(check)
        self.write({"source": "1"})
        self.assertEqual(self.ran(check), ["edits"])

    def test_torn_lines_and_conflicts_are_dropped(self):
        checks = self.check("first"), self.check("second")
        self.ran(*checks, renews=False)
        self.write({"build-journal": (self.home / "build-journal").read_text()[:-1], RECORD: "<<<<<<< HEAD\n=======\n"})
        self.assertEqual(self.ran(*checks), ["second"])
        self.assertEqual((self.ran(*checks), self.recorded()), ([], ["first", "second"]))


class Scripts(Checkout):
    DATA = {"docs/a.md", "docs/b.md", "docs/c/d.txt", "tests/x/data", "examples/e/f/a.yaml", "examples/e/client"}
    HARNESS = 'import pathlib\nROOT = pathlib.Path(__file__).resolve().parents[2]\n'

    def files(self, text, name="tests/x/test.py"):
        self.write(dict.fromkeys(self.DATA, "") | {name: text, "tests/y/harness.py": self.HARNESS})
        return self.inputs().digest(Check("a", [self.home / name])).files & self.DATA

    def test_a_script_reads_the_paths_that_it_derives_from_its_own(self):
        pages = {"docs/a.md", "docs/b.md"}
        for text, files in (
                ("print('docs/a.md')", set()),
                ("open(ROOT / 'docs' / 'a.md')", {"docs/a.md"}),
                ("DOCS = ROOT / 'docs'\ndef page(name): return DOCS / f'{name}.md'", pages),
                ("for page in (ROOT / 'docs').glob('*.md'): print(page.relative_to(ROOT))", pages),
                ("found = ROOT.rglob('*.txt')", {"docs/c/d.txt"}),
                ("copytree(ROOT / 'docs')", pages | {"docs/c/d.txt"}),
                ("import harness\nopen(harness.ROOT / 'docs/b.md')", {"docs/b.md"}),
                ("Path(__file__).with_name('data').read_text()", {"tests/x/data"}),
                ("class A:\n    PAGE = ROOT / 'docs/a.md'\n    def read(self): open(self.PAGE)", {"docs/a.md"}),
                ("def read():\n    page = DOCS / 'a.md'\n    open(page)\nDOCS = ROOT / 'docs'", {"docs/a.md"}),
                ("sys.path.append(str(ROOT / 'docs'))", set()),
                ("run(ROOT / 'examples/e/f/a.yaml')", {"examples/e/f/a.yaml", "examples/e/client"}),
                ("# Reads: docs/a.md\nrun(cwd=ROOT); open(ROOT / 'docs/b.md')", pages)):
            with self.subTest(text):
                self.assertEqual(self.files(f"from harness import ROOT\n{text}\n"), files)

    def test_a_script_that_is_not_understood_reads_everything(self):
        for text in ("run(cwd=ROOT)", "open(ROOT / name)", "open(f'{ROOT}/docs/a.md')", "self.top = ROOT",
                     "os.path.dirname(__file__)", "def broken(", "def top(): return ROOT"):
            with self.subTest(text):
                self.assertEqual(self.files(f"from harness import ROOT\n{text}\n"), self.DATA)
        self.assertEqual(self.files("#!/bin/sh\ntrue\n", "tests/x/test.sh"), self.DATA)

    def test_imports_count_with_what_they_read(self):
        self.write({"tests/z/pack/part.py": "from harness import ROOT\nopen(ROOT / 'docs/a.md')"})
        self.assertEqual(self.files("from pack import part"), {"docs/a.md"})

    def test_only_the_names_of_listed_files_count(self):
        def digest(files):
            self.write(files)
            return self.inputs().digest(Check("a", ["test.py"])).value
        first = digest({"test.py": "# Lists: docs/\n", "docs/a.md": ""})
        self.assertEqual(digest({"docs/a.md": "new"}), first)
        self.assertNotEqual(digest({"docs/b.md": ""}), first)

    @unittest.skipUnless(shutil.which("dpkg-query"), "this is not Debian")
    def test_a_package_counts_for_the_scripts_that_name_its_programs(self):
        def names(*words):
            return {version.split()[0] for version in versions.used_by(set(words))}
        self.assertIn("libcriterion-dev", names())
        self.assertEqual(names("strace", "jsonschema") - names(), {"strace", "python3-jsonschema"})


class Builds(Checkout):
    PROJECT = "project('p', 'c')\nexecutable('one', 'a/one.c', link_with: static_library('part', {}))\n" \
              "executable('two', 'a/two.c', c_args: [{}])\n"

    def digests(self, files, top=None):
        self.write(files)
        top = top or self.home
        execute("meson", "setup", *["--reconfigure"] * (top / "build").exists(), "build", cwd=top, status=0)
        inputs = self.inputs(top)
        return {name: inputs.digest(Check("a", [top / "build" / name])).value for name in ("one", "two", "")}

    def test_a_program_depends_on_its_sources_headers_and_flags_in_any_checkout(self):
        before = self.digests({"meson.build": self.PROJECT.format("'part.c'", ""), "part.c": '#include "a/near.h"\n',
                               "a/near.h": '#if 0\n#  include <far.h>\n#endif\n', "far.h": "", "a/one.c": "", "a/two.c": ""})
        clone = self.home / "build-clone/elsewhere"
        shutil.copytree(self.home, clone, ignore=shutil.ignore_patterns("build*"))
        self.assertEqual(self.digests({}, clone), before)
        for files, changed in (({"far.h": "\n"}, "one"),
                               ({"new.c": "", "meson.build": self.PROJECT.format("'part.c', 'new.c'", "")}, "one"),
                               ({"meson.build": self.PROJECT.format("'part.c', 'new.c'", "'-DA'")}, "two")):
            after = self.digests(files)
            self.assertEqual({name for name in after if after[name] != before[name]}, {changed, ""}, files)
            before = after

    def test_a_program_depends_on_what_meson_itself_reads_and_writes(self):
        def project(version):
            return (f"project('p', 'c')\nconfigure_file(output: 'version.h', configuration: {{'VERSION': {version}}})\n"
                    "copy = [find_program('cp'), files('text')]\nrun_command(copy, '/dev/null', check: true)\n"
                    "executable('one', custom_target(output: 'one.c', command: [copy, '@OUTPUT@']))\n"
                    "executable('two', 'two.c')\n")
        first = self.digests({"meson.build": project(1), "text": "", "two.c": "#include <version.h>\n"})
        second = self.digests({"text": "\n"})
        self.assertEqual((second["one"] == first["one"], second["two"]), (False, first["two"]))
        self.assertNotEqual(self.digests({"meson.build": project(2)})["two"], first["two"])

    def test_the_path_of_a_checkout_may_occur_inside_other_paths(self):
        others = "tools/octo-sim ../octo/a.c sim/octo /usr/share/doc/octo/docs /octopus"
        self.assertEqual(portable(f"/octo/a.c -I/octo -I/octo/b x=/octo/c {others} /octo", pathlib.Path("/octo")),
                         f"a.c -I. -Ib x=c {others} .")


class Project(FolderCase):
    """The inputs of the project's own tests."""

    @classmethod
    def setUpClass(cls):
        cls.inputs = Inputs(Tree(ROOT, source_files(ROOT)))
        with mock.patch.object(Build, "folder", BUILD):
            tests = Build("this", "cc", [], set(), configured=True).tests(None)
        cls.tests = [(test, cls.inputs.digest(test.check).files) for test in tests if not test.suites & {"tidy", "analyzer"}]

    def selected(self, name):
        self.assertIn(name, self.inputs.tree)
        return {test.name for test, files in self.tests if name in files}

    def test_a_page_selects_only_the_tests_that_read_it(self):
        """A test that fails here may read any file. A line `# Reads:` in its script says which ones it does."""
        self.assertEqual(self.selected("docs/measurements.md"), set())
        self.assertEqual(self.selected("docs/kernel/monitoring.md"), {"metrics", "running"})

    def test_the_engine_of_programs_spares_real_nodes_and_the_kernel_does_not(self):
        nodes = {test.name for test, _ in self.tests if "cluster" in test.suites} | {"octod", "backup", "libocto"}
        self.assertEqual(self.selected("sim/programs/engine.c") & (nodes | {"programs-dns"}), {"programs-dns"})
        self.assertLess(nodes | {"raft"}, self.selected("kernel/base.h"))

    def test_data_selects_its_tests(self):
        for name, test in (("tests/released/8219142/farm.db", "released"), ("tests/histories/VERDICTS", "history"),
                           ("tests/golden/figure-8.trace", "golden"), ("scenarios/chaos.yaml", "world"),
                           ("tools/sdk/meson.build", "headers"),
                           ("tests/run.py", "octod"), ("sim/view/page/style.css", "view-page")):
            self.assertIn(test, self.selected(name))

    def test_the_paths_that_are_named_by_hand_exist(self):
        """After a rename, such a path would stand for nothing."""
        tree = self.inputs.tree
        scripts = (tree.matching("*.py") | {"tools/octo-bugs"}) - {"tools/checks/scripts.py"}
        paths = [path for name in scripts for kind in ("Reads", "Lists") for path in declared(tree.text(name), kind)]
        self.assertEqual([path for path in (*paths, *CATCHERS) if not tree.matching(path)], [])

    def test_the_compiler_has_read_no_other_headers_than_were_found(self):
        graph, compared = self.inputs.graph(BUILD), 0
        for block in execute("ninja", "-C", BUILD, "-t", "deps", status=0).stdout.split("\n\n"):
            head, *paths = block.split("\n    ")
            made = head.partition(": ")[0]
            if made in graph.steps and head.endswith("(VALID)"):
                read = {graph.source_at(path) for path in paths if path.startswith("../")} - {None}
                if graph.source_at(graph.steps[made].inputs[0]):  # Generated code has only the headers of its library.
                    found = graph.sources(frozenset([made]))
                    self.assertLessEqual(read, found.compiled | found.others, made)
                    compared += 1
        self.assertGreater(compared, 500)


if __name__ == "__main__":
    BUILD = pathlib.Path(*take_paths(1))
    unittest.main()
