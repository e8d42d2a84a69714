#!/usr/bin/env python3
"""Tests what a broken prediction and a late run mean for each command.

usage: test_doubts.py PATH-TO-octo-doubtful-checks [unittest arguments]
"""
import json
import pathlib
import re
import unittest

from harness import FolderCase, execute, take_paths

SIM, = take_paths(1)
ROOT = pathlib.Path(__file__).resolve().parent.parent.parent

SCENARIO = "name: small\nhost: kernel\nnodes: 3\noperations: 30\nmix: none\n"
# A correct leader serves 200 clients one at a time, so the last ones are late.
CROWDED = """\
octo-plan 2
scenario crowded.yaml
| name: crowded
| mix: none
| clients:
|   count: 200
|   give-up: 600s
| faults:
|   node-late: on
| schedule:
|   stage-operations: 100%
host kernel
seed 3
nodes 3
ops 320
base seeded

setting what=append-entries value=1
setting what=inflight value=1
"""
SUSPICION = "steady-lead: a node leads {broken prediction}"


class Doubts(FolderCase):
    def setUp(self):
        (self.home / "small.yaml").write_text(SCENARIO)

    def tool(self, doubts, status, *words):
        return execute(SIM, *words, status=status, cwd=self.home, variables={"DOUBTS": doubts}).stdout

    def sim(self, doubts, status, *words):
        return self.tool(doubts, status, "--scenario", "small.yaml", *words)

    def farm(self, doubts, status, *words):
        return self.tool(doubts, status, "farm", "--scenario", "small.yaml", "--jobs", 1, *words)

    def seed(self, doubts, status, *words):
        return json.loads(self.sim(doubts, status, "--seed", 1, "--json", *words))

    def replay(self, doubts, status):
        return json.loads(self.tool(doubts, status, "--replay", "a.plan", "--json"))


class Runs(Doubts):
    def test_a_run_goes_on_after_a_broken_prediction(self):
        clean, run = self.seed("", 0), self.seed("prediction:1", 0)
        self.assertEqual((run["verdict"], run["signature"], run["hash"]), ("suspected", SUSPICION, clean["hash"]))
        self.assertLess(run["event"], run["events"] / 2)
        self.assertIn("warning   only a prediction is broken", self.sim("prediction:1", 0, "--seed", 1, "-q"))
        self.seed("prediction:1", 1, "--fail-on-warning")

    def test_a_promise_outweighs_earlier_doubts_also_in_its_plan(self):
        doubts = "late:1 prediction:1 promise:1"
        run = self.seed(doubts, 1, "--record", "a.plan")
        self.assertEqual((run["verdict"], run["property"]), ("broken", "durable-ack"))
        self.assertEqual(self.replay(doubts, 1)["hash"], run["hash"])
        self.tool(doubts, 0, "min", "a.plan", "-o", "a.plan")
        self.assertEqual(self.replay(doubts, 1)["property"], "durable-ack")

    def test_a_prediction_outweighs_lateness(self):
        run = self.seed("late:1 prediction:1", 0)
        self.assertEqual((run["signature"], run["late"]), (SUSPICION, "availability"))

    def test_a_seed_fails_only_beyond_four_times_the_bound(self):
        run = self.seed("late:1", 0, "--fail-on-warning")
        self.assertEqual((run["verdict"], run["late"]), ("ok", "availability"))
        self.assertIn("this run was late", self.sim("late:1", 0, "--seed", 1))
        self.assertEqual(self.seed("stuck:1", 1)["signature"], "availability: a client waits")

    def test_a_plan_fails_at_any_doubt(self):
        self.seed("", 0, "--record", "a.plan")
        self.assertEqual(self.replay("late:1", 1)["signature"], "availability: a client waits {late}")
        self.assertEqual(self.replay("prediction:1", 1)["verdict"], "broken")
        with open(self.home / "a.plan", "a") as plan:
            plan.write("marks stepped-down-quorum\n")
        self.assertEqual(self.replay("", 1)["property"], "non-vacuous")
        self.assertEqual(self.replay("late:1", 1)["property"], "availability")

    def test_a_plan_ends_at_the_doubt_that_it_expects(self):
        run = self.seed("prediction:1", 0, "--record", "a.plan")
        replay = self.replay("prediction:1", 1)
        self.assertEqual((replay["event"], replay["events"]), (run["event"], run["event"]))

    def test_strict_ends_a_seed_at_the_first_doubt(self):
        for doubts in "late:1 promise:1", "prediction:1 promise:1":
            run = self.seed(doubts, 1, "--strict")
            self.assertEqual((run["verdict"], run["event"]), ("broken", run["events"]))
            self.assertNotEqual(run["property"], "durable-ack")
            self.assertIn(" --strict ", run["replay"])

    def test_a_doubt_is_no_difference_between_runs(self):
        for doubts in "late:1", "prediction:1":
            self.assertTrue(self.seed(doubts, 0, "--check-determinism")["deterministic"])

    def test_the_verifier_judges_other_seeds_by_the_doubt_that_it_seeks(self):
        self.tool("late:*", 0, "--scenario", "small.yaml", "--seed", 1, "--record", "a.plan")
        self.tool("late:*", 0, "min", "a.plan", "-o", "late.plan")
        self.assertIn("still fails", self.tool("late:3", 1, "--verify", "late.plan"))
        self.seed("promise:*", 1, "--record", "a.plan")
        self.tool("promise:*", 0, "min", "a.plan", "-o", "lost.plan")
        self.assertIn("fixed", self.tool("prediction:3", 0, "--verify", "lost.plan"))

    def test_a_late_run_is_suspected_if_nothing_succeeds_until_its_permanent_faults_end(self):
        (self.home / "small.yaml").write_text(SCENARIO + "faults:\n  node-late: on\n")
        self.assertEqual(self.seed("late:1", 0)["verdict"], "ok")
        for earlier in "", "late:*", "slow:*":
            self.assertIn("availability: a client waits {broken prediction}",
                          self.sim(f"{earlier} unanswered:*", 1, "--seeds", "1..30", "--json"))

    def test_a_late_operation_that_succeeds_last_is_no_suspicion(self):
        (self.home / "a.plan").write_text(CROWDED)
        self.assertRegex(self.replay("", 1)["signature"], r"^availability: .* \{late\}$")

    def test_permanent_faults_stay_while_a_command_is_overdue(self):
        (self.home / "small.yaml").write_text(SCENARIO + "faults:\n  node-late: on\n")
        self.assertEqual(self.seed("hung:1", 1)["signature"], "liveness: the operator waits")

    def test_a_property_that_is_off_has_no_doubts(self):
        (self.home / "small.yaml").write_text(SCENARIO + "oracles:\n  steady-lead: off\n")
        self.assertEqual(self.seed("prediction:1", 0)["verdict"], "ok")


class Searches(Doubts):
    def test_a_prediction_fails_a_search_if_it_recurs(self):
        for search in self.sim, self.farm:
            seeds = "--seeds", "1..6"
            self.assertIn("in 2 of the broken runs, only a prediction", search("prediction:2 other:4", 0, *seeds))
            search("prediction:2", 1, *seeds, "--fail-on-warning")
            search("prediction:2 prediction:4", 1, *seeds)
            search("prediction:2 promise:4", 1, *seeds)

    def test_a_listed_prediction_is_only_known(self):
        (self.home / "known").write_text("steady-lead: a node leads\n")
        for search in self.sim, self.farm:
            search("prediction:*", 0, "--seeds", "1..3", "--known", "known", "--fail-on-warning")

    def test_a_listed_failure_is_not_counted_as_late(self):
        (self.home / "known").write_text("availability: a client waits\n")
        for search in self.sim, self.farm:
            search("slow:* stuck:*", 0, "--seeds", "1..8", "--known", "known")

    def test_too_many_late_runs_fail_a_scenario(self):
        for search in self.sim, self.farm:
            search("late:2 late:3 late:5", 0, "--seeds", "1..8", "--fail-on-warning")
            self.assertRegex(search("late:2 late:3 late:5 late:6", 1, "--seeds", "1..8"),
                             r"late: 4 of [68] runs exceeded a time bound; --seed 2 --strict shows one")
        self.assertIn("late: ", self.sim("late:*", 1, "--findings", "list", "--seeds", "1..8"))

    def test_the_reports_of_a_farm_show_a_suspicion(self):
        text = self.farm("prediction:2", 0, "--seeds", "1..3", "--junit", "xml", "--sarif", "sarif", "--markdown", "md")
        self.assertIn(SUSPICION + " [suspected]", text)
        self.assertIn("### Suspicions", (self.home / "md").read_text())
        self.assertRegex((self.home / "xml").read_text(), r'<skipped[^>]*message="suspected: steady-lead')
        result, = json.loads((self.home / "sarif").read_text())["runs"][0]["results"]
        self.assertEqual((result["level"], result.get("suppressions", [])), ("warning", []))

    def test_a_prediction_recurs_if_another_seed_of_the_baseline_has_broken_it(self):
        doubts = "prediction:2 prediction:5"
        self.farm(doubts, 0, "--seeds", "1..3", "--db", "first.db")
        self.farm(doubts, 0, "--seeds", "1..3", "--baseline", "first.db")
        self.farm(doubts, 1, "--seeds", "4..6", "--baseline", "first.db")


class Lists(Doubts):
    def entry(self, output):
        entry, = json.loads(output.splitlines()[-1])["defects"]
        return entry

    def search(self, doubts, status, folder, seeds, *words):
        return self.entry(self.sim(doubts, status, "--findings", folder, "--seeds", seeds, "--json", *words))

    def test_a_suspicion_has_an_entry_with_a_plan_until_it_recurs(self):
        doubts = "prediction:2 prediction:8"
        entry = self.search(doubts, 0, "list", "1..3")
        self.assertEqual((entry["status"], entry["runs"]), ("suspected", 1))
        self.assertIn("a node leads", self.tool(doubts, 1, "--replay", entry["plan"]))
        self.assertEqual(self.search(doubts, 1, "list", "1..6", "--fail-on-warning")["status"], "suspected")
        entry = self.search(doubts, 1, "change", "1..9", "--baseline", "list", "--only-new")
        self.assertEqual((entry["status"], entry["runs"]), ("open", 2))

    def test_the_same_seed_is_no_recurrence(self):
        for _ in range(2):
            self.assertEqual(self.search("prediction:2", 0, "list", "1..3")["runs"], 1)
        self.assertEqual(self.search("prediction:2", 0, "change", "1..3", "--baseline", "list", "--only-new")["runs"], 1)

    def test_a_shard_that_is_often_late_fails_its_merge(self):
        for shard, doubts, status in (1, "late:*", 1), (2, "", 0):
            self.sim(doubts, status, "--findings", f"shard-{shard}", "--shard", f"{shard}/2", "--seeds", "1..12")
        self.tool("", 1, "--findings", "all", "--merge", "shard-1", "shard-2")

    def test_suspicions_of_two_shards_recur_in_their_merge(self):
        doubts = "prediction:2 prediction:5"
        self.search(doubts, 0, "one", "1..3")
        self.search(doubts, 0, "two", "4..6")
        self.assertEqual(self.entry(self.tool("", 0, "--findings", "all", "--json", "--merge", "one"))["status"], "suspected")
        self.tool("", 1, "--findings", "all", "--fail-on-warning", "--merge", "one")
        self.assertEqual(self.entry(self.tool("", 1, "--findings", "all", "--json", "--merge", "two"))["status"], "open")

    def test_a_farm_keeps_a_suspicion_in_its_list(self):
        doubts = "prediction:2 prediction:5"
        self.assertIn("1 suspected", self.farm(doubts, 0, "--seeds", "1..3", "--findings", "list"))
        self.assertNotIn("suspected", self.farm(doubts, 1, "--seeds", "4..6", "--findings", "list"))

    def test_a_mark_opens_a_suspicion(self):
        self.search("prediction:2", 0, "list", "1..3")
        self.tool("", 0, "--findings", "list", "--mark", "1=open")
        self.assertEqual(self.search("prediction:2", 1, "list", "1..4")["status"], "open")


class Manual(unittest.TestCase):
    def test_the_manual_has_the_kind_of_each_check(self):
        kinds = re.findall(r'C\(\w+, "([\w-]+)", (\w+)\)', (ROOT / "sim/faults/cases.h").read_text())
        rows = re.findall(r"(?m)^\| (promise|time bound|prediction|rate) \| (.*?) \|",
                          (ROOT / "docs/simulator.md").read_text())
        shown = [(name, kind.upper().replace(" ", "_")) for kind, names in rows for name in re.findall("`(.*?)`", names)]
        self.assertCountEqual(shown, {(re.sub("^strict-.*", "strict-*", name), kind) for name, kind in kinds})


if __name__ == "__main__":
    unittest.main()
