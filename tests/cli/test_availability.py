#!/usr/bin/env python3
"""Tests the claim of availability of a user's engine.

usage: test_availability.py QUORUM_ENGINE RAFT RAFT_WITHOUT_CHECK_QUORUM
"""
import json
import re
import unittest

from harness import ROOT, FolderCase, execute, take_paths

QUORUM, RAFT, BROKEN_RAFT = take_paths(3)
BITS = {name.lower().replace("_", "-"): 1 << int(bit)
        for name, bit in re.findall(r"P\((\w+), (\d+)\)", (ROOT / "sim/engine.h").read_text())}
CLAIM = {"WITHIN_MS": 300, "FAULTS": sum(BITS.values())}
LATE = "availability: a client gets no answer in time although a majority of the nodes is sound"


class Availability(FolderCase):
    def run_it(self, words, status, program=QUORUM, **variables):
        variables = {name: str(value) for name, value in {**CLAIM, **variables}.items() if value is not None}
        return execute(program, *words.split(), cwd=self.home, variables=variables, status=status)

    def runs(self, words, status, **how):
        lines = map(json.loads, self.run_it(words + " --json --keep-going", status, **how).stdout.splitlines())
        return [line for line in lines if "summary" not in line]

    def scenario(self, text):
        (self.home / "s.yaml").write_text("name: s\nsummary: s\nmix: none\n" + text)
        return "--scenario s.yaml"

    def test_each_fault_stops_only_an_engine_that_needs_all_nodes(self):
        self.assertEqual(len(BITS), 11)
        for fault, bit in BITS.items():
            with self.subTest(fault):
                words = self.scenario(f"faults:\n  {fault}: on\nclients:\n  timeout: 50ms\n") + " --seeds 1..8"
                for run in self.runs(words, 0, FAULTS=bit):
                    self.assertEqual({kind for kind, count in run["faults"].items() if count} - {"disk-no-space"}, {fault})
                    self.assertGreater(run["availability"]["requests"], 0)
                if fault != "clock-runs-away":
                    signatures = {run["signature"] for run in self.runs(words, 1, FAULTS=bit, NEEDS_ALL=1)}
                    self.assertEqual(signatures - {None}, {f"{LATE}, beside {fault}"})

    def test_only_claimed_faults_are_drawn(self):
        for claim, kinds in [({"FAULTS": BITS["node-mute"]}, {"node-mute"}), ({"FAULTS": 0}, set()),
                             ({"WITHIN_MS": None}, set())]:
            runs = self.runs("--seeds 1..20", 0, **claim)
            self.assertEqual({kind for run in runs for kind, count in run["faults"].items() if count}, kinds)

    def test_the_time_decides_and_not_the_patience_of_clients(self):
        words = "faults:\n  node-cut-off: on\nclients:\n  timeout: 100ms\n"
        self.runs(self.scenario(words) + " --seeds 1..4", 1, REPLY_MS=900)
        self.runs(self.scenario(words + "engine:\n  availability: 1s\n") + " --seeds 1..4", 0, REPLY_MS=900)

    def test_an_exit_without_a_fault_is_no_excuse(self):
        runs = self.runs(self.scenario("faults:\n  node-cut-off: on\n") + " --seeds 1..4", 1, EXITS=1)
        self.assertEqual({run["property"] for run in runs}, {"availability"})

    def test_the_majority_is_that_of_the_voters(self):
        self.runs(self.scenario("nodes: 7\nfaults:\n  node-cut-off: on\n") + " --seeds 1..10", 0, VOTERS=0b1110)

    def test_the_check_can_be_turned_off(self):
        words = self.scenario("faults:\n  node-deaf: on\noracles:\n  availability: off\n") + " --seeds 1..3 --counters"
        self.assertRegex(self.run_it(words, 0, NEEDS_ALL=1).stdout, r"node-deaf +3\n(.*\n)* +availability +octo_engine_")

    def test_small_clusters_are_not_judged(self):
        self.assertRegex(self.run_it("--nodes 3", 0).stdout, r"checks that were on: .*availability\n")
        self.assertRegex(self.run_it("--nodes 2 --counters", 0).stdout, r"\n +availability +octo_engine_availability, and three nodes\n")

    def test_bad_input(self):
        for claim, error in [({"WITHIN_MS": 99}, "from 100 ms to 10 minutes"), ({"FAULTS": 1 << 11}, "enum octo_permanent"),
                             ({"NODES_MAX": 2}, "at least 3"), ({"NO_REQUEST": 1}, "needs `request`")]:
            self.assertIn(error, self.run_it("", 2, **claim).stderr)
        for text, claim, error in [("faults:\n  node-deaf: on\n", {"FAULTS": 2}, "does not claim to survive node-deaf"),
                                   ("nodes: 2\nfaults:\n  node-deaf: on\n", {}, "at least three nodes"),
                                   ("engine:\n  availability: 1ms\n", {}, "100ms"),
                                   ("engine:\n  availability: 1s\n", {"WITHIN_MS": None}, "unknown key")]:
            self.assertIn(error, self.run_it(self.scenario(text), 2, **claim).stderr)

    def test_determinism(self):
        for fault in "clock-runs-away", "node-deaf":
            self.run_it(self.scenario(f"faults:\n  {fault}: on\n") + " --seeds 1..2 --check-determinism", 0)

    def test_raft_needs_check_quorum(self):
        self.run_it("--seeds 1..40", 0, program=RAFT)
        failed = [run for run in self.runs("--seeds 1..60", 1, program=BROKEN_RAFT) if run["signature"]]
        self.assertEqual({run["property"] for run in failed}, {"availability"})
        seed = next(run["seed"] for run in failed if run["signature"] == f"{LATE}, beside node-deaf")
        story = self.run_it(f"min --seed {seed} --same-seed --for 0 --jobs 1 -o p.plan", 0, program=BROKEN_RAFT).stdout
        self.assertRegex(story, r"Faults that it needs: permanent-fault\n(.*\n)*  Failure: .* (n\d) can send but not receive.*\n"
                                r"(.*\n)*.* \2 stops receiving messages.*\n(.*\n)*.* \2 leads term")
        self.run_it("--replay p.plan --strict", 1, program=BROKEN_RAFT)
        self.run_it("--replay p.plan", 0, program=RAFT)
        farm = self.run_it(f"farm --seeds {seed}..{seed} --jobs 1 --db f.db", 1, program=BROKEN_RAFT)
        self.assertIn("node-deaf", farm.stdout)


if __name__ == "__main__":
    unittest.main()
