#!/usr/bin/env python3
"""Properties of the injector, over random scenarios and random plans for a correct program.

usage: [CASES=FIRST..LAST] test_random_faults.py BUILD [TEST...]
"""
import json
import os
import random
import re
import unittest

from scenario import Case

FIRST, LAST = map(int, os.environ.get("CASES", "1..24").split(".."))
# It starts no other program, because that is most of the cost of a run.
NODE = "echo opening; echo a > f$$.tmp; echo $$ >> log; echo serving; read line </dev/ptmx"
# Each kind needs this many nodes.
KINDS = {"kill": 1, "power-loss": 1, "pause": 1, "terminate": 1, "disk-slow": 1, "partition-clients": 1,
         "partition-symmetric": 2, "partition-one-way": 2, "partition-flapping": 2, "partition-bridge": 3,
         "majority-crash": 3, "disk-wipe": 3, "crash-at-io": 1, "disk-rot": 1, "upgrade": 1, "note": 1}
PLACED = list(KINDS)[:11]
SCHEDULES = ["down: 30s", "cut: 5s", "pause: 20s", "window: 300ms", "window: 10s", "crash-rate: 90%", "crash-count: 2",
             "crash-target: same", "crash-target: turn", "crash-target: n1", "partition-target: same", "from: 0s", "to: 2s"]
TRIGGERS = ["when any node prints serving", "before {node} creates *.tmp", "when {node} creates log", "when {node} exits",
            "3ms after any node starts for the 2nd time", 'when {node} prints "no such line"', "before any node creates f*"]
VERBS = ["stop {node}", "stop {node} for {length}", "power off {node}", "power off {node} for {length}", "start", "heal",
         "start {node}", "restart {node}", "terminate {node} for {length}", "pause {node} for {length}", "upgrade {node}",
         "cut {node} from the others for {length}", "slow disk of {node}", "step clock of {node} by 5s", "roll back all"]
LINES = ["crash by={node} fault=kill down={length}", "crash by={node} fault=power-loss down={length}",
         "crash by={node} fault=terminate down={length} majority=yes", "pause by={node} for={length}",
         'partition cut={node}/clients for={length} leader=n1 aim="n1 starts"',
         "partition fault=partition-flapping cut={node}>clients for={length}", "crash by={node} fault=kill down=1s again=1ms",
         "damage by={node} fault=disk-full for={length}", "damage by={node} fault=disk-slow for={length}",
         "damage by={node} fault=disk-wipe down={length}", "damage by={node} to=n1 fault=disk-swap down=1s other-down=1s",
         "damage by={node} fault=disk-rot path=data how=truncate", "damage by={node} fault=disk-rot-double file=main.1 how=old",
         "damage by={node} fault=disk-unreadable path=data sector=99999999999", 'action name="note" node={node}',
         'action name="other"', "release by={node} how=upgrade", "client-fault by=c1 how=kill for={length}"]


class Scenario:
    def __init__(self, number, triggers=True):
        self.dice = dice = random.Random(number)
        self.seed, self.nodes = dice.randrange(1, 10**6), dice.choice([1, 1, 2, 3, 3, 4])
        self.kinds = [kind for kind, least in KINDS.items() if least <= self.nodes and dice.random() < 0.25]
        self.kinds += ["rollback"] * ("upgrade" in self.kinds and dice.random() < 0.5)
        self.mix = dice.choice(["none", "swarm", "all"])
        self.spared = self.nodes == 4 and dice.random() < 0.5
        schedule = dict(line.split(": ") for line in dice.sample(SCHEDULES, dice.randrange(3) * (self.mix != "none")))
        self.targeted = "crash-target" in schedule
        if self.spared:
            schedule["fault-target"] = "n1, n2, n3"
        self.steps = [self.step(triggers) for _ in range(dice.choice([0, 0, 1, 2, 5]))]
        self.most_pauses = dice.choice([None, 1 + sum("pause" in step for step in self.steps)])
        sections = {"faults": [f"{kind}: on" for kind in self.kinds], "steps": [f"- {step}" for step in self.steps],
                    "schedule": [f"{key}: {value}" for key, value in schedule.items()], "actions": ["note: echo noted"],
                    "require": [f"pause: ..{self.most_pauses}"] * bool(self.most_pauses),
                    "programs": [f"node: {NODE}", "check: 'true'", "time: 3s"] +
                    dice.choice([[], ["ready: 'true'"], ["ready: 'true'", "setup: echo 0 > data"]])}
        self.text = f"name: test\nsummary: a test\nedition: 1\nnodes: {self.nodes}\nmix: {self.mix}\n" + "".join(
            f"{name}:\n" + "".join(f"  {line}\n" for line in lines) for name, lines in sections.items() if lines)

    def fill(self, forms, *others):
        """Round times make faults meet in one instant."""
        nodes = [f"n{node + 1}" for node in range(self.nodes)]
        return self.dice.choice(forms).format(node=self.dice.choice([*nodes, *others]),
                                              length=self.dice.choice(["100ms", "500ms", "1s"]))

    def step(self, triggers):
        if triggers and self.dice.random() < 0.5:
            return f"{self.fill(TRIGGERS)} {self.fill(VERBS, 'it', 'it')}"
        return f"at {500 * self.dice.randrange(5)}ms {self.fill(VERBS)}"


class Properties(Case):
    def each(self, check):
        for number in range(FIRST, LAST + 1):
            scenario = Scenario(number)
            (self.folder / "test.yaml").write_text(scenario.text)
            with self.subTest(f"CASES={number}..{number}, seed {scenario.seed}\n{scenario.text}"):
                check(scenario)

    def replays(self, run):
        again = json.loads(self.tool("octo-sim", "--replay", "recorded", "--json", "--strict", status=0).stdout)
        self.assertEqual((again["hash"], again["faults"]), (run["hash"], run["faults"]))
        return (self.folder / "recorded").read_text()

    def test_scenarios(self):
        self.each(self.check_seed)

    def check_seed(self, scenario):
        run = self.run_seed("--record", "recorded", "--trace", "trace", seed=scenario.seed)
        self.assertEqual(run["verdict"], "ok", run["why"])
        plan, trace = self.replays(run), (self.folder / "trace").read_text()
        reported = " ".join([*run["missed_steps"], *run["missed_triggers"]])
        effects = {"kill": "fault +kill|down ", "restart": "fault +kill|down ", "power-loss": "fault +power-loss|down ",
                   "terminate": "fault +terminate|down ", "pause": "fault +pause", "cut": "fault +partition",
                   "slow-disk": "fault +disk-slow", "step-clock": "fault +clock-offset", "upgrade": "release "}
        for number in range(1, len(scenario.steps) + 1):
            if f"step {number} (" not in reported:
                line = re.search(rf"(?m)^step \w+={number} how=(\S+) nodes=(\w+)(?:.*# at (\d+)\.(\d+))?", plan)
                self.assertTrue(line, f"step {number} is neither in the plan nor in the report")
                if line[1] in effects and line[3] and re.search(rf"(?m)^ *\d+ +0\.000 {line[2]} .* boot ", trace):
                    self.assertRegex(trace, rf" {int(line[3] + line[4])}\.\d+ {line[2]} .* ({effects[line[1]]})")
        if not scenario.steps and not scenario.targeted and not run["faults"].get("crash-at-io"):
            self.assertEqual([kind for kind in run["missed_faults"] if kind in PLACED], [])
        if scenario.spared:
            self.assertNotRegex(plan, r"(?m)^(crash|crash-at-io|pause|damage|release) by=n4")
        damaged = set(re.findall(r"(?m)^damage by=(n\d).*fault=disk-(?:wipe|rot)", plan))
        self.assertLessEqual(len(damaged), 1)

    def test_plans(self):
        self.each(self.check_plan)

    def check_plan(self, scenario):
        lines = [f"{scenario.fill(LINES)} time={1000 + 100 * scenario.dice.randrange(8)}ms\n"
                 for _ in range(scenario.dice.randrange(1, 7))]
        (self.folder / "written").write_text(f"octo-plan 2\nscenario test.yaml\nseed {scenario.seed}\nbase calm\n"
                                             f"rules {scenario.dice.choice('123')}\nquiet-ns 3000000000\n{''.join(lines)}")
        run = json.loads(self.tool("octo-sim", "--replay", "written", "--json", "--record", "recorded", status=0).stdout)
        injected = (self.folder / "recorded").read_text().count(" time=")
        self.assertTrue(injected == len(lines) or run["stale"], lines)


if __name__ == "__main__":
    unittest.main()
