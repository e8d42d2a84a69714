#!/usr/bin/env python3
"""The folders of examples/programs are readable, general and valid, and so are the published faults of bench/suite.

Usage: test_suite.py BUILD [TEST...]

Only Plans runs servers, which must have been installed. It is left out unless it is named.
"""
# Reads: examples/programs/
import json
import re
import shutil
import sys
import unittest

from scenario import EXAMPLES, HERE, Case, execute, is_expected

SUITE = EXAMPLES.parent.parent / "bench/suite"
sys.path.append(str(SUITE))
from run import cases_read, files_of  # noqa: E402

CASES = cases_read()
FOLDERS = sorted({case["folder"] for case in CASES.values()})
REPORTS = sorted(path.parent for path in (EXAMPLES / "findings/reports").glob("*/failure.plan"))
PLANS = {path.stem: path for path in (EXAMPLES / "findings/clusters").glob("*.plan")} | {
    folder.name: folder / "failure.plan" for folder in REPORTS}


class Suite(Case):
    def test_no_line_is_too_long(self):
        self.assertGreaterEqual(len(FOLDERS), 5)
        for name in FOLDERS:
            with self.subTest(name):
                lines = [line for text in files_of(CASES[name]).values() for line in text.splitlines()]
                self.assertLessEqual(max(map(len, lines)), 120)

    def test_each_folder_has_a_workload_actions_and_thresholds(self):
        for name in FOLDERS:
            for line in "# Needs from ", "  workload: ", "actions:", "vary:":
                with self.subTest(name):
                    self.assertRegex(files_of(CASES[name])[f"{name}.yaml"], f"(?m)^{line}")

    def test_each_case_is_valid_and_has_no_step_schedule_or_rate(self):
        for name, case in CASES.items():
            with self.subTest(name):
                text = files_of(case)[f"{case['folder']}.yaml"]
                self.assertNotRegex(text, r"(?m)^(steps|schedule):|^  [a-z-]+: [\d.]+%")
                # Unlike the other commands, this one would run to its end before the first event.
                text = re.sub(r"(?m)^( +)setup-once:.*\n(?:\1 .*\n|\n)*", "", text)
                (self.folder / "test.yaml").write_text(text)
                self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--until", 1, status=0)

    def test_each_scenario_has_its_files_beside_it(self):
        installed = re.compile("installed/|old-|nats-server")
        named = [(path, name) for path in EXAMPLES.rglob("*.yaml") if "installed" not in path.parts
                 for name in re.findall(r"\$OCTO_FILES/([\w./-]+)", path.read_text()) if not installed.match(name)]
        self.assertGreater(len(named), 80)
        self.assertEqual([(path, name) for path, name in named if not (path.parent / name).exists()], [])

    def test_the_readme_names_each_folder(self):
        text = (EXAMPLES / "README.md").read_text()
        self.assertEqual([path.name for path in EXAMPLES.iterdir() if path.is_dir() and path.name != "__pycache__" and
                          not re.search(f"`{path.name}[/`]", text)], [])

    def test_each_report_is_finished_and_listed(self):
        listed = (EXAMPLES / "findings/reports/README.md").read_text()
        self.assertGreater(len(REPORTS), 3)
        for folder in REPORTS:
            with self.subTest(folder.name):
                self.assertNotIn("TO ADD", (folder / "report.md").read_text())
                self.assertIn(f"({folder.name}/report.md)", listed)

    def test_install_refuses_a_folder_that_names_no_needs(self):
        self.assertIn("has a line '# Needs from", execute(EXAMPLES / "install", self.folder, status=2).stderr)


class Plans(Case):
    def shows_its_defect(self, plan):
        done = self.tool("octo-sim", "--replay", plan, "--json", "--keep", self.folder / "kept", status=1,
                         cwd=EXAMPLES.parent.parent)
        run, text = json.loads(done.stdout), plan.read_text()
        self.assertFalse(run["stale"], done.stderr)
        self.assertTrue(is_expected(run["signature"], re.search("(?m)^expect (.*)", text)[1]), run["signature"])
        place, words = re.search("# (The report|A log) has: (.*)", text).groups()
        if place == "A log":
            self.assertTrue(any(words.encode() in log.read_bytes() for log in self.folder.glob("kept/*.log")), words)
        else:
            self.assertIn(words, run["why"])

    def test_tarantool_empty_log(self):
        shutil.copytree(SUITE.parent / "search", self.folder, dirs_exist_ok=True)
        shutil.copy(HERE / "shipped/tarantool/client.lua", self.folder)
        run = json.loads(self.tool("octo-sim", "--replay", "tarantool-empty-log.plan", "--json", status=1).stdout)
        self.assertEqual(run["signature"], "consistency: lost")


for name, path in PLANS.items():
    setattr(Plans, f"test_{name.replace('-', '_')}", lambda self, plan=path: self.shows_its_defect(plan))

if __name__ == "__main__":
    unittest.main(defaultTest="Suite")
