#!/usr/bin/env python3
"""Scenarios and plans as people save and move them: read alike, or refused with the line and the mend.

usage: test_saved_files.py OCTO_SIM
"""
import re
import unittest

from harness import FolderCase, execute, take_paths

OCTO_SIM, = take_paths(1)
SCENARIO = """# Nachts
name: two-rooms
summary: "Zwei Räume: schlechte Leitung"
nodes: 3
operations: 60
mix: none
faults:
  power-loss: on
  message-lost: 2.5%
schedule:
  window: 0.5s
  down: 500 ms
steps:
  - at 1s restart n2
"""


class Files(FolderCase):
    def sim(self, *words, folder=None):
        return execute(OCTO_SIM, *words, cwd=folder or self.home)

    def hash_of(self, done):
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
        return re.search(r"trace hash +(\w+)", done.stdout).group(1)

    def run_of(self, data):
        (self.home / "mine.yaml").write_bytes(data)
        return self.sim("--scenario", "./mine.yaml", "--seed", "5")

    def test_scenarios(self):
        usual = self.hash_of(self.run_of(SCENARIO.encode()))
        for name, data in {
                "byte-order mark": SCENARIO.encode("utf-8-sig"),
                "UTF-16": SCENARIO.encode("utf-16"),
                "UTF-16, the other way": b"\xfe\xff" + SCENARIO.encode("utf-16-be"),
                "carriage returns": SCENARIO.replace("\n", "\r\n").encode(),
                "tabs": SCENARIO.replace("\n  ", "\n\t").encode(),
                "a tab here, blanks there": SCENARIO.replace("  power", "\tpower").encode(),
                "a blank too many": SCENARIO.replace("  message", "   message").encode()}.items():
            with self.subTest(name):
                self.assertEqual(self.hash_of(self.run_of(data)), usual)

    def test_scenarios_that_cannot_be_read(self):
        for data, expected in (
                (SCENARIO.encode("latin-1"), "mine.yaml:3: this is not UTF-8 text: save the file as UTF-8"),
                (SCENARIO.replace("name: two", "name: @two").encode(), "mine.yaml:2: this is not YAML"),
                (SCENARIO.replace("name: two-rooms", "name: two: rooms").encode(), "mine.yaml:2: this is not YAML"),
                (SCENARIO.replace("500 ms", "0,5s").encode(), "mine.yaml:12: 'down' needs a time (ns, us, ms, s, m")):
            done = self.run_of(data)
            self.assertEqual(done.returncode, 2)
            self.assertIn(expected, done.stderr)

    def test_plans_move(self):
        """A plan holds the scenario that it was made with."""
        (self.home / "mine.yaml").write_text(SCENARIO)
        (self.home / "else").mkdir()
        made = self.hash_of(self.sim("--scenario", "./mine.yaml", "--seed", "5", "--record", "else/run.plan"))
        (self.home / "mine.yaml").unlink()
        text = (self.home / "else/run.plan").read_text()
        self.assertIn("scenario ./mine.yaml\n| name: two-rooms\n", text)
        self.assertEqual(self.hash_of(self.sim("--replay", "run.plan", folder=self.home / "else")), made)
        for name, data in {"byte-order mark": text.encode("utf-8-sig"), "UTF-16": text.encode("utf-16"),
                           "UTF-16, the other way": b"\xfe\xff" + text.encode("utf-16-be"),
                           "line ends of Windows": text.replace("\n", "\r\n").encode(),
                           "carriage returns alone": text.replace("\n", "\r").encode()}.items():
            with self.subTest(name):
                (self.home / "saved.plan").write_bytes(data)
                self.assertEqual(self.hash_of(self.sim("--replay", "saved.plan")), made)
        again = self.sim("--replay", "else/run.plan", "--record", "again.plan")
        self.assertEqual(self.hash_of(again), made)
        self.assertEqual((self.home / "again.plan").read_text(), text)

    def test_plans_that_only_name_their_scenario(self):
        (self.home / "else").mkdir()
        (self.home / "else/mine.yaml").write_text(SCENARIO)
        plan = self.home / "else/run.plan"
        plan.write_text("octo-plan 1\nscenario ./mine.yaml\nseed 5\nbase seeded\n")
        self.assertEqual(self.hash_of(self.sim("--replay", "else/run.plan")), self.hash_of(self.run_of(SCENARIO.encode())))
        (self.home / "else/mine.yaml").unlink()
        (self.home / "mine.yaml").unlink()
        done = self.sim("--replay", "else/run.plan")
        self.assertEqual(done.returncode, 2)
        self.assertIn("run.plan:2: there is no scenario './mine.yaml', neither here nor beside the plan", done.stderr)
        plan.write_text("octo-plan 1\nseed 5\n| name: x\n")
        self.assertIn("run.plan:3: lines with '|' must directly follow 'scenario'", self.sim("--replay", plan).stderr)
        plan.write_text("octo-plan 1\nscenario ./mine.yaml\n| name: x\n| nodes: 99\nseed 5\n")
        self.assertIn("run.plan:2: ./mine.yaml:2: 'nodes' needs", self.sim("--replay", plan).stderr)

    def test_plan_of_another_machine(self):
        (self.home / "run.plan").write_text("octo-plan 1\nmachine lease\nseed 5\n")
        done = self.sim("--replay", "run.plan")
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("the plan is for the state machine 'lease', and this program has 'kv'", done.stderr)


if __name__ == "__main__":
    unittest.main()
