#!/usr/bin/env python3
"""Tests --findings and --verify for state machines, engines and Octo's own nodes.

usage: test_linked_findings.py STOCK_MACHINE OWNER_ENGINE OCTO_SIM
"""
import base64
import json
import pathlib
import re
import unittest

from harness import FolderCase, execute, take_paths

STOCK, OWNER, OCTO_SIM = take_paths(3)
SMALL = "--nodes 1 --ops 60 --host kernel"


class Linked(FolderCase):
    def build(self, program, mistakes):
        """Makes ./code, with these mistakes (mistakes.h)."""
        code = self.home / "code"
        code.write_bytes(pathlib.Path(program).read_bytes().replace(b"MISTAKES=........",
                                                                    f"MISTAKES={mistakes:.<8}".encode()))
        code.chmod(0o755)

    def run_it(self, words, status, program="./code", **variables):
        return execute(program, *words.split(), cwd=self.home, status=status, variables=variables)

    def search(self, words, status, **how):
        output = self.run_it(f"--findings list --jobs 1 --json {words}", status, **how).stdout
        return json.loads(output.splitlines()[-1])["defects"]

    def verify(self, plan, status):
        return json.loads(self.run_it(f"--verify {plan} --jobs 1 --json", status).stdout)

    def weaken(self, program, mistake, words, weakenings, fix=""):
        """Lists a mistake. Each weakening then gets "cannot tell" with its note, and the fix is confirmed."""
        self.build(program, mistake)
        plan = self.search(words, 1)[0]["plan"]
        for code, note in weakenings.items():
            with self.subTest(code):
                self.build(program, code)
                self.assertRegex(self.verify(plan, 4)["why"], f"{note}.*--mark N=fixed")
                self.assertRegex(self.run_it(f"--findings list --jobs 1 {words}", 4).stdout, note)
        self.build(program, fix)
        self.verify(plan, 0)
        self.search(words, 0)


class Machines(Linked):
    def test_three_mistakes_are_listed_and_their_fixes_verified(self):
        words = f"{SMALL} --seeds 1..60"
        self.build(STOCK, "mcs")
        defects = self.search(words, 1)
        self.assertLessEqual(len(defects), 5)
        entries = {}
        for mistake in "mcs":
            self.build(STOCK, mistake)
            entries[mistake] = {defect["number"] for defect in defects if self.run_it(defect["plan"], None).returncode == 1}
            self.assertTrue(entries[mistake], mistake)

        def open_ones(mistakes, status):
            self.build(STOCK, mistakes)
            return {defect["number"] for defect in self.search(words, status) if defect["status"] != "fixed"}

        self.build(STOCK, "mcs")
        for folder in self.home.glob("list/*-*"):
            self.assertIn("`PROGRAM failure.plan` repeats", (folder / "report.md").read_text())
            page = re.search(r'<script id="run"[^>]*>([^<]*)', (folder / "run.html").read_text())[1]
            self.assertIn(b"code --replay failure.plan", base64.b64decode(page))
            self.assertIn("# What happens:", (folder / "failure.plan").read_text())
            self.run_it(f"{folder}/failure.plan", 1)
        self.assertEqual(open_ones("s", 1), entries["s"])
        self.assertEqual(open_ones("", 0), set())
        self.assertLessEqual(entries["c"], open_ones("c", 1))

    def test_a_frequent_command_is_left_out_and_such_runs_replay(self):
        for workload in ["", "a"]:
            with self.subTest(workload):
                self.build(STOCK, "xm" + workload)
                crash, *others = sorted(self.search("--nodes 1 --ops 200 --host kernel --faults none --seeds 1..20", 1),
                                        key=lambda defect: "crashes" not in defect["title"])
                self.assertIn("no command 'take'", crash["left_out"])
                self.assertLess(crash["runs"], 20 + 8)  # Few second runs of the seeds crash too.
                self.assertEqual({defect["stage"] for defect in others}, {"minimized"})
                (self.home / "list").rename(self.home / f"list{workload}.old")

    def test_leaving_a_command_out_hides_nothing_that_its_seeds_show(self):
        words = "--nodes 1 --ops 20 --host kernel --faults none --seeds 1..80"
        self.build(STOCK, "yx")
        output = self.run_it(f"{words} --keep-going --json", 1).stdout
        crashes = [run["why"] for run in map(json.loads, output.splitlines()[:-1]) if run["signature"]]
        defects = self.search(words, 1)
        for command in ["clear", "take"]:
            shown = sum(f"the command: {command}" in why for why in crashes)
            [defect] = [defect for defect in defects if f"at the command {command}" in defect["needs"]]
            self.assertIn(f"no command '{command}'", defect["left_out"])
            self.assertGreaterEqual(defect["runs"], shown)
            self.assertGreater(shown, 0)
        self.assertGreater(sum(defect["runs"] for defect in defects), len(crashes))

    def test_a_command_stays_left_out_after_the_last_checks_have_sent_it(self):
        self.build(STOCK, "y")
        for defect in self.search(f"{SMALL} --seeds 1..12", 1):
            self.assertIn("no command 'clear'", defect["left_out"])
        self.assertIn("strays=", (self.home / "list/state.txt").read_text())

    def test_a_crash_excuses_none_of_another_command_in_the_same_function(self):
        self.build(STOCK, "x")
        self.search(f"{SMALL} --seeds 1..4", 1)
        gate = f"{SMALL} --seeds 1..4 --jobs 1 --baseline list --only-new --findings"
        self.run_it(f"{gate} same", 0)
        self.build(STOCK, "xy")
        self.assertIn("at the command clear", self.run_it(f"{gate} other", 1).stdout)
        self.build(STOCK, "y")
        self.assertEqual([defect["number"] for defect in self.search(f"{SMALL} --seeds 1..4", 1)
                          if defect["status"] == "fixed"], [1])

    def test_a_crash_at_one_instruction_is_one_defect_at_any_command(self):
        self.build(STOCK, "z")
        [defect] = self.search(f"{SMALL} --seeds 1..12", 1)
        self.assertGreaterEqual(defect["runs"], 12)
        self.build(STOCK, "")
        self.search(f"{SMALL} --seeds 1..2", 0)

    def test_a_first_byte_tells_defects_apart_unless_it_is_data(self):
        for code, needs in [("ut", "no fault (at the command first-byte-0x01)"), ("utk", "no fault")]:
            with self.subTest(code):
                self.build(STOCK, code)
                defects = self.search(f"{SMALL} --seeds 1..6", 1)
                (self.home / "list").rename(self.home / f"{code}.old")
                self.assertEqual([defect["needs"] for defect in defects], [needs])

    def test_a_loop_and_a_sanitizer_get_entries(self):
        cases = {"l": "does not return from apply"}
        if b"__asan_init" in pathlib.Path(STOCK).read_bytes():
            cases["o"] = "crashes"
        for mistake, title in cases.items():
            with self.subTest(mistake):
                self.build(STOCK, mistake)
                limit = {"OCTO_CALLBACK_LIMIT": "40ms"} if mistake == "l" else {}  # A sanitizer's report takes longer.
                [defect] = self.search(f"{SMALL} --seeds 1..4", 1, **limit)
                self.assertIn(title, defect["title"])
                self.build(STOCK, "")
                self.assertEqual(self.search(f"{SMALL} --seeds 1..4", 0)[0]["status"], "fixed")
                (self.home / "list").rename(self.home / f"list{mistake}.old")

    def test_a_weaker_test_is_no_fix_of_a_broken_invariant(self):
        words = f"{SMALL} --seeds 1..2"
        self.weaken(STOCK, "u", words, {"uI": "needed 'invariant'", "T": "'take', which the workload no longer sends",
                                        "uR": "'take', and now none changes"}, fix="uUM")
        self.build(STOCK, "uI")
        self.search(words, 4)
        self.run_it("--findings list --mark 1=fixed --why allowed", None)
        self.search(words, 0)

    def test_a_weaker_test_is_no_fix_of_a_wrong_answer(self):
        self.weaken(STOCK, "c", f"{SMALL} --seeds 1..4", {"cM": "needed 'model'"}, fix="I")

    def test_a_weaker_test_is_no_fix_of_a_snapshot(self):
        self.weaken(STOCK, "s", f"{SMALL} --seeds 1..20", {"sS": "needed 'snapshots'", "sD": "none changes the digest"})

    def test_a_refusal_is_no_fix_of_a_crash(self):
        self.weaken(STOCK, "x", f"{SMALL} --seeds 1..2", {"xR": "'take', and now none changes"})

    def test_keep_going_ends_with_the_groups(self):
        self.build(STOCK, "m")
        output = self.run_it(f"{SMALL} --seeds 1..20 --keep-going", 1).stdout
        self.assertRegex(output, r"(?s)\nfailures by .* answers otherwise than its model")
        (self.home / "rare.yaml").write_text("require:\n  pause: 100000\n")
        output = self.run_it(f"rare.yaml {SMALL} --seeds 1..2 --keep-going", 1, OCTO_SIM).stdout
        self.assertRegex(output, r"(?s)\nfailures by .* the scenario requires pause")

    def test_a_list_belongs_to_its_code_and_scenario(self):
        self.assertEqual(self.search("--nodes 3 --ops 50 --seeds 1..4", 0, program=OCTO_SIM), [])
        (self.home / "s.yaml").write_text("name: other\nsummary: s\n")
        for program, words in [(STOCK, ""), (OCTO_SIM, "s.yaml")]:
            self.assertIn("another test: kv", self.run_it(f"{words} --findings list --seeds 1..4", 2, program).stderr)


class Farms(Linked):
    def farm(self, words, status, names="a"):
        for name in names:
            (self.home / f"{name}.yaml").write_text(f"name: {name}\nsummary: s\nnodes: 1\noperations: 60\nhost: kernel\n")
            words += f" --scenario {name}.yaml"
        return self.run_it(f"farm --jobs 1 {words}", status)

    def test_a_crash_of_a_seed_that_leaves_something_out_is_explained(self):
        self.build(STOCK, "y")
        lines = self.farm("--seeds 1..12 --findings list --ndjson -", 1).stdout.splitlines()
        steered = [run for run in map(json.loads, lines) if run.get("left_out") and run["verdict"] == "crash"]
        self.assertTrue(steered)
        for run in steered:
            self.assertIn("the command: clear", run["why"])

    def test_a_plan_decides_whether_a_failure_of_the_baseline_is_fixed(self):
        self.build(STOCK, "m")
        self.farm("--seeds 1..6 --db old.db --plans plans", 1)
        self.build(STOCK, "w")
        seed = next(seed for seed in range(1, 100) if self.run_it(f"a.yaml --seed {seed}", None).returncode == 0)
        words = f"--seeds {seed}..{seed} --baseline old.db --plans plans"
        self.assertRegex(self.farm(words, 1).stdout, r"(?s)\[open\].*still fails")
        self.build(STOCK, "")
        self.assertRegex(self.farm(words, 0).stdout, r"(?s)\[fixed\].*survived")

    def test_a_report_begins_no_list(self):
        self.build(STOCK, "x")
        self.farm("--seeds 1..2 --db old.db", 1)
        self.assertIn("has no list of defects", self.run_it("farm report --findings new old.db", 2).stderr)
        self.assertFalse((self.home / "new").exists())

    def test_another_number_of_scenarios_sets_no_list_aside(self):
        self.build(STOCK, "x")
        self.farm("--seeds 1..4 --findings one", 1)
        self.assertIn("the list of one scenario", self.farm("--seeds 1..4 --findings one", 2, "ab").stderr)
        (self.home / "two").mkdir()
        (self.home / "one").rename(self.home / "two/a")
        self.build(STOCK, "")
        for names in ["ab", "a"]:
            self.assertRegex(self.farm("--seeds 1..1 --findings two", 0, names).stdout, "two/a: no open defect .* 1 fixed")


class Engines(Linked):
    def test_two_mistakes_are_listed_and_their_fixes_verified(self):
        def statuses(status):
            defects = self.search("--seeds 1..300", status)
            self.assertLessEqual(len(defects), 4)
            return [{defect["status"] for defect in defects if ("duplicate" in defect["faults"]) == needs}
                    for needs in [False, True]]

        self.build(OWNER, "cd")
        self.assertEqual(statuses(1), [{"open"}, {"open"}])
        self.build(OWNER, "dp")
        self.assertEqual(statuses(1), [{"fixed"}, {"open"}])
        self.build(OWNER, "p")
        self.assertEqual(statuses(0), [{"fixed"}, {"fixed"}])

    def test_an_assertion_that_is_gone_is_no_fix(self):
        self.weaken(OWNER, "b", "--seeds 1..2", {"bB": "the octo_always that was false"})

    def test_a_model_that_checks_nothing_is_no_fix(self):
        self.weaken(OWNER, "c", "--seeds 1..20", {"cM": "no longer runs"})

    def test_only_a_fix_is_confirmed(self):
        self.build(OWNER, "d")
        seed = re.search(r"^seed (\d+): broken", self.run_it("--seeds 1..5000", 1).stdout, re.M)[1]
        self.run_it(f"min --seed {seed} --same-seed --jobs 1 --output d.plan", 0)
        self.assertEqual(self.verify("d.plan", 1)["answer"], "still_fails")
        self.build(OWNER, "dp")
        self.assertEqual(self.verify("d.plan", 1)["answer"], "still_fails")
        self.run_it("d.plan.failed", 1)
        for evasion, why in [("n", "no fault like that of the plan"), ("r", "")]:
            self.build(OWNER, "d" + evasion)
            result = self.verify("d.plan", 4)
            self.assertIn(why, result["why"])
        self.build(OWNER, "p")
        self.assertGreaterEqual(self.verify("d.plan", 0)["survived"], 200)
        text = (self.home / "d.plan").read_text()
        for name, edited in [("old", re.sub(r"(?m)^rate .*\n", "", text)), ("edited", text.replace("\nseed ", "\nseed 1"))]:
            (self.home / name).write_text(edited)
            self.assertIn("has no rate", self.verify(name, 4)["why"])


if __name__ == "__main__":
    unittest.main()
