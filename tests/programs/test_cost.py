#!/usr/bin/env python3
"""--cost books CPU time and stops where they arise, and changes no run. Usage: test_cost.py BUILD [TEST...]"""
import json
import resource
import unittest

from scenario import Case

COMPUTE = "perl -e '1 for 1..20e6'"
LISTEN = "perl -e 'socket S, 2, 1, 0; listen S, 1'"
IDLE = "exec sleep 1000"


class Cost(Case):
    def cost(self, *words, status=0):
        lines = self.tool("octo-sim", "--cost", "--json", *words, status=status).stdout.splitlines()
        cost = json.loads(lines[-1])["cost"]
        return cost | {"run": json.loads(lines[0])} | {row["command"]: row for row in cost["commands"]}

    def seed(self, *words):
        return self.cost("--scenario", "test.yaml", "--seed", 1, *words)

    def test_time_before_listen_is_the_start(self):
        self.scenario(node=f"{COMPUTE}; {LISTEN}; {IDLE}", check="true")
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        cost = self.seed()
        spent = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before
        self.assertGreater(cost["node"]["start_ns"], 3 * cost["node"]["work_ns"])
        self.assertEqual(cost["threads"][0]["program"], "perl")
        self.assertIn("starting nodes", " ".join(cost["remedies"]))
        self.assertTrue(spent / 4 < cost["cpu_ns"] / 1e9 <= spent, (spent, cost))
        self.assertGreater(cost["rest_ns"], 0)

    def test_time_after_listen_or_without_one_is_work(self):
        for node in f"{LISTEN}; {COMPUTE}; {IDLE}", f"{COMPUTE}; {IDLE}":
            self.scenario(node=node, check="true")
            cost = self.seed()
            self.assertGreater(cost["node"]["work_ns"], 3 * cost["node"]["start_ns"])
            self.assertNotIn("starting nodes", " ".join(cost["remedies"]))

    def test_a_hot_site_is_counted_and_no_hash_changes(self):
        self.scenario(node=f"dd if=/dev/zero of=/dev/null ibs=3000 obs=1 count=1 status=none; {IDLE}", check="true")
        plain = self.run_seed("--memory-hash", "--record", "run.plan")
        for cost in self.seed("--memory-hash"), self.cost("--replay", "run.plan", "--memory-hash"):
            site = cost["sites"][0]
            self.assertEqual((site["program"], site["stop"], site["stops"]), ("dd", "write", 3000))
            for key in "hash", "memory_hash":
                self.assertEqual(cost["run"][key], plain[key])
        text = self.tool("octo-sim", "--replay", "run.plan", "--cost", status=0).stdout
        self.assertRegex(text, r"% +3000  dd: write in \w*write \(libc")
        self.assertRegex(text, r"remedy: \d+ % of the stops are reads and writes")

    def test_a_range_counts_what_its_seeds_share_once(self):
        self.scenario(ready="for i in 1 2 3 4 5 6 7 8; do sleep 0; done", check="true", **{"setup-once": "true"})
        for words, nodes in ([], 1), (["--no-checkpoints"], 3):
            cost = self.cost("--scenario", "test.yaml", "--seeds", "1..3", *words)
            self.assertEqual([cost[name]["starts"] for name in ("setup-once", "node", "check")], [1, nodes, 3])

    def test_a_client_starts_until_it_reads_an_operation(self):
        answer = json.dumps({"type": "fail"})
        self.scenario(workload="set", clients=1, invoke=f"{COMPUTE}; while read op; do echo '{answer}'; done")
        text = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--until", "500ms", "--cost").stdout
        self.assertIn("real: the first on its computer", text)
        self.assertIn("of the time goes to starting clients", text)

    def test_confirming_a_failure_has_its_own_row(self):
        self.scenario(check=f"{COMPUTE}; false")
        cost = self.cost("--scenario", "test.yaml", "--seeds", "1..1", status=1)
        self.assertEqual(cost["check"]["starts"], 1)
        self.assertIn("--known", " ".join(cost["remedies"]))

    def test_it_is_only_for_programs(self):
        self.assertIn("--cost is for scenarios with", self.tool("octo-sim", "--cost", status=2).stderr)


if __name__ == "__main__":
    unittest.main()
