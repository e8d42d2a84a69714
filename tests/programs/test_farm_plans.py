#!/usr/bin/env python3
"""octo-farm --plans for programs (docs/searching.md): one plan for each defect, its progress, and the reports that name them."""
import html
import json
import os
import re
import shlex
import signal
import subprocess
import unittest

from scenario import TOOLS, Case

# The node promises each file before it syncs it, in a random order, and the check has one message for all of them.
NODE = """[ -e began ] && exec sleep 1000
for name in began {0}; do : >$name; done; sync
for name in $(shuf -e {0}); do echo x >>$name; echo $name; sleep 0.01; sync; done
exec sleep 1000"""
CHECK = "while read name; do [ -s $name ] || { echo '<b>lost'; exit 1; }; done"
FAULTS = "edition: 2\nfaults:\n  crash-at-io: on\n  power-loss: on\n"
FARM = ["--scenario", "test.yaml", "--jobs", "1", "--plans", "plans"]
PROGRESS = {"OCTO_PROGRESS": "1h"}  # The farm names its steps, but prints nothing that depends on the clock.


class Plans(Case):
    def system(self, *files):
        self.scenario(node=NODE.format(" ".join(files)), more=FAULTS, time="100ms", **{"check-node": CHECK})

    def farm(self, *words, status=1, **how):
        return self.tool("octo-farm", *FARM, "--seeds", "1..96", "--db", "db", *words, status=status, env=PROGRESS, **how)

    def plans(self):
        """Maps the path of each plan to the file that it loses."""
        return {f"plans/{plan.name}": re.search(r"(?:loses|tears|zero|garbage).* (alpha|beta|gamma|delta)\b", plan.read_text())[1]
                for plan in self.folder.glob("plans/*.plan")}

    def test_each_defect_has_one_plan_in_every_report(self):
        self.system("alpha", "beta")
        done = self.farm("--html", "html", "--markdown", "md", "--junit", "xml", "--ndjson", "json")
        plans = self.plans()
        self.assertEqual(sorted(plans.values()), ["alpha", "beta"])
        named = re.findall(r"regression test: (.*)", done.stdout)
        self.assertCountEqual(named, plans)
        group, = json.loads((self.folder / "json").read_text().splitlines()[-1])["groups"].values()
        self.assertCountEqual(group["regression_tests"], named)
        self.assertEqual(group["regression_test"], group["regression_tests"][0])
        page, summary, junit = ((self.folder / name).read_text() for name in ("html", "md", "xml"))
        self.assertNotIn("<b>lost", page)
        for path in plans:
            fault = re.search(r"Fault at.*", (self.folder / path).read_text())[0]
            for report in html.unescape(page), summary:
                self.assertIn(path, report)
                self.assertIn(fault, report)
            self.assertIn(f"regression test of its group: {path}", junit)
        command = shlex.split(html.unescape(re.search(r"look at the plan</dt><dd><code[^>]*>(.*?)</code>", page)[1]))
        self.tool(*command, status=1)
        self.assertIn("</html>", (self.folder / "plan-1.html").read_text())
        self.assertRegex(done.stderr, r"(?s)examining the failures of test\n.*wrote plans/.*wrote plans/")
        self.assertCountEqual(re.findall(r"\n  \d+ x always: .*\n.*\n.*\n    needs .*lost write of (\w+)", done.stdout),
                              ["alpha", "beta"])

        # The folder's plans explain all runs. One that is missing comes back, also from the database alone.
        again = self.farm()
        self.assertEqual(self.plans(), plans)
        self.assertNotIn("wrote", again.stderr)
        self.assertCountEqual(re.findall(r"regression test: (.*)", again.stdout), plans)
        (self.folder / named[1]).unlink()
        quiet = self.tool("octo-farm", "report", "--quiet", "--plans", "plans", "db", status=1)
        self.assertEqual((sorted(self.plans().values()), quiet.stderr), (["alpha", "beta"], ""))

    def test_a_signature_has_as_many_as_it_has_defects(self):
        self.system("alpha", "beta", "gamma", "delta")
        self.farm()
        plans = self.plans()
        self.assertEqual((len(plans), len(set(plans.values()))), (4, 4))
        self.farm()
        self.assertEqual(self.plans(), plans)

    def test_a_known_signature_has_none(self):
        self.system("alpha", "beta")
        (self.folder / "known").write_text("always: *\n")
        self.assertNotIn("examining", self.farm("--known", "known", status=0).stderr)
        self.assertEqual(self.plans(), {})

    def test_a_line_avoid_excuses_only_its_own_defect(self):
        self.system("alpha")
        self.farm()
        (self.folder / "known").write_text("avoid {}\n".format(*self.plans()))
        words = "octo-farm", "--scenario", "test.yaml", "--seeds", "1..48", "--jobs", 1, "--known", "known"
        self.assertIn("[known]", self.tool(*words, status=0).stdout)
        self.system("alpha", "beta")
        self.assertRegex(self.tool(*words, "--db", "both", status=1).stdout, r"\[new\]\n.*\n.*\n    needs .*of beta")
        self.tool("octo-farm", "report", "--known", "known", "both", status=1)

    def test_findings_is_the_list_of_the_simulator(self):
        self.system("alpha")
        self.assertIn("found: 1 defect in 96 runs", self.farm("--findings", "found", "--ndjson", "json").stdout)
        self.assertEqual(list(self.plans().values()), ["alpha"])
        *runs, _ = map(json.loads, (self.folder / "json").read_text().splitlines())
        self.assertEqual({bool(run["left_out"]) for run in runs}, {False, True})
        self.assertEqual([bool(run["left_out"]) for run in runs], ["left something out" in run["replay"] for run in runs])
        self.assertIn("its findings is 'yes'", self.farm(status=2).stderr)
        done = self.tool("octo-sim", "test.yaml", "--findings", "found", "--seeds", "97..97", "--jobs", 1, "--json", status=1)
        self.assertEqual([one["stage"] for one in json.loads(done.stdout)["defects"]], ["minimized"])

    def test_each_scenario_has_its_own_list(self):
        self.scenario(node="exec sleep 1000", check="true", time="100ms")
        (self.folder / "good.yaml").write_text((self.folder / "test.yaml").read_text().replace("name: test", "name: good"))
        self.scenario(node="echo fatal: it has no wheels; exit 1", check="true", time="100ms")
        self.tool("octo-farm", "--scenario", "test.yaml", "--scenario", "good.yaml", "--seeds", "1..2", "--jobs", 2,
                  "--findings", "found", "--db", "db", status=1)
        self.assertEqual([path.parts[-3] for path in self.folder.glob("found/*/*/failure.plan")], ["test"])
        empty = "octo-farm", "--scenario", "test.yaml", "--seeds", "1..1", "--shard", "2/2"
        self.tool(*empty, status=0)
        self.tool(*empty, "--findings", "found/test", status=1)  # An open entry counts without any run.
        self.tool("octo-sim", "good.yaml", "--findings", "found/good", "--seeds", "3..3", status=0)
        self.assertIn("found/test: 1 defect", self.tool("octo-farm", "report", "--findings", "found", "db", status=1).stdout)

    def test_an_interrupt_leaves_no_unfinished_plan(self):
        """Each run takes so long that the signal comes first."""
        self.scenario(node="dd if=/dev/zero of=/dev/null bs=1 count=20000; echo octo: violated x y", check="true")
        with subprocess.Popen([TOOLS / "octo-farm", *FARM, "--seeds", "1..1"], cwd=self.folder, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=os.environ | PROGRESS) as farm:
            next(line for line in farm.stderr if "examining the failures" in line)
            farm.send_signal(signal.SIGINT)
            self.assertIn("not minimized: the farm was interrupted", farm.stdout.read())
        self.assertEqual((farm.returncode, self.plans()), (1, {}))


if __name__ == "__main__":
    unittest.main()
