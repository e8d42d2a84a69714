#!/usr/bin/env python3
"""The kind `clock-step`: what it moves, when seeds draw it, and its way through plans and reports.

usage: test_clock_steps.py BUILD [TEST...]
"""
import json
import re
import shutil
import unittest

from scenario import BUILD, Case

STEP = re.compile(r"(?m)^clock by=n(\d) time=([\d.]+)ms step=(-?[\d.]+)ms(?:.* aim=\"the (.*) of n(\d)\")?")
ABSENCE = re.compile(r"(?m)^(?:crash|pause) by=n(\d) time=([\d.]+)ms .*(?:down|for)=([\d.]+)ms")


class ClockSteps(Case):
    def write(self, variables="", mix="swarm", more="", **keys):
        shutil.copy(BUILD / "tests/wall-clock", self.folder)
        self.scenario(mix=mix, more=more, **{"nodes": 3, "node": f"{variables} exec $OCTO_FILES/wall-clock",
                                             "check": "true", "time": "8s", "survives": "clock-step", **keys})

    def replay(self, lines, *words, status=0):
        (self.folder / "plan").write_text(f"octo-plan 2\nscenario test.yaml\nseed 1\nrules 5\nquiet-ns 6000000000\n\n{lines}\n")
        return self.tool("octo-sim", "--replay", "plan", "--strict", *words, status=status)

    def log(self, computer):
        return (self.folder / "kept" / f"{computer}.log").read_text()

    def recorded(self, seed):
        run = self.run_seed("--record", "plan", seed=seed, status=0)
        return run, (self.folder / "plan").read_text()

    def test_only_the_wall_clock_of_that_node_moves_and_stays(self):
        self.write(mix="none", check="date +%s")
        self.replay("clock by=n1 time=2500ms step=259200s\nclock by=n1 time=3500ms step=-345600s\n"
                    "crash by=n2 time=2s fault=kill down=2s\nclock by=n2 time=3s step=-7200s", "--keep", "kept")
        start = int(re.search(r"starts at (\d+)", self.log("n3"))[1])
        self.assertEqual(re.findall("wall=.*", self.log("n1")),
                         ["wall=259202 monotonic=2 file=259202 absolute=1 relative=0",
                          "wall=-86397 monotonic=3 file=-86397 absolute=1 relative=0"])
        self.assertEqual(re.findall(r"starts at (\d+)", self.log("n2")), [str(start), str(start + 4 - 7200)])
        self.assertNotIn("wall=", self.log("n3"))
        self.assertIn(int(self.log("c1").split()[-1]) - start, range(100))

    def test_a_step_of_the_scenario_may_be_days(self):
        self.write(mix="none", more="steps:\n  - when n2 starts step clock of n1 by -72h\n")
        self.assertEqual(self.run_seed(status=0)["faults"]["clock-offset"], 1)

    def test_bad_lines_are_refused(self):
        self.write(mix="none")
        for line, why in (("clock time=1s step=1s", "needs by="), ("clock by=n1 time=1s", "needs step="),
                          ("clock by=n1 time=1s step=2592001s", "step"), ("clock by=n4 time=1s step=1s", "node")):
            self.assertIn(why, self.replay(line, status=2).stderr)
        far = "clock by=n1 time=3s step=-2592000s\n" * 13
        self.assertIn("off by more than a year", self.replay(far, status=5).stdout)

    def test_seeds_draw_each_sort_and_their_plans_replay(self):
        self.write(more="faults:\n  clock-step: on\n")

        def sorts(seed):
            run, plan = self.recorded(seed)
            steps = STEP.findall(plan)
            self.assertEqual(len(steps), run["probes"]["clock-step"])
            for node, time, step, aim, absent in steps:
                self.assertTrue(60e3 <= abs(float(step)) <= 4 * 86400e3, step)
                yield "back" if float(step) < 0 else "forward"
                yield "minutes" if abs(float(step)) < 3600e3 else "hours" if abs(float(step)) < 86400e3 else "days"
                yield "all" if sum(other[1] == time for other in steps) == 3 else "one"
                if aim in ("pause", "downtime", "coming restart"):
                    self.assertTrue(any(whom == absent and 0 < float(time) - float(begin) < float(length)
                                        for whom, begin, length in ABSENCE.findall(plan)), plan)
                    yield aim
            replay = self.tool("octo-sim", "--replay", "plan", "--strict", "--json", status=0)
            self.assertEqual(json.loads(replay.stdout)["hash"], run["hash"])

        self.assert_seeds_show({"back", "forward", "minutes", "hours", "days", "one", "all", "pause", "downtime",
                                "coming restart"}, sorts)

    def test_it_comes_only_on_request(self):
        for keys in {"survives": "link-slow"}, {"more": "faults:\n  clock-step: off\n"}:
            self.write(**keys)
            self.assertNotIn('"clock-step"', self.tool("octo-sim", "test.yaml", "--seeds", "1..8", "--json", status=0).stdout)

    def test_a_stated_offset_and_spared_nodes_limit_it(self):
        self.write(more="clock: {offset: 30s}\nfaults:\n  clock-step: 100%\nschedule:\n  fault-target: n1, n2\n")
        steps = [step for seed in (1, 2, 3) for step in STEP.findall(self.recorded(seed)[1])]
        self.assertEqual({step[0] for step in steps}, {"1", "2"})
        self.assertLessEqual(max(abs(float(step[2])) for step in steps), 30e3)

    def test_a_failure_is_reported_minimized_and_avoided(self):
        self.write("FRAGILE=1")
        seed = self.failing_run(".*time-goes-on.*")["seed"]
        self.assertIn("remove 'clock-step' from 'survives'", self.tool("octo-sim", "test.yaml", "--seed", seed, status=1).stdout)
        story = self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "--jobs", 1, "-o", "back.plan", status=0).stdout
        self.assertRegex(story, r"the wall clock of n\d jumps back by [\d.]+ (minutes|hours|days)")
        self.assertEqual(len(STEP.findall((self.folder / "back.plan").read_text())), 1)
        (self.folder / "known").write_text("avoid back.plan\n")
        done = self.tool("octo-sim", "test.yaml", "--seeds", "1..16", "--known", "known", status=0)
        self.assertRegex(done.stdout, "faults prevented")

    def test_a_calm_plan_has_no_fault_of_a_clock(self):
        """That also holds if the run has a start of its own."""
        self.write(mix="none", more="faults:\n  clock-offset: on\n")
        self.assertEqual(json.loads(self.replay("", "--json").stdout)["faults"]["clock-offset"], 0)


if __name__ == "__main__":
    unittest.main()
