#!/usr/bin/env python3
"""Each mistake of bench/raft-store shows in its plan, also after a harmless rebuild, and the correct store passes.

Usage: test_raft_store.py BUILD SEEDS [TEST...]

It needs Go, which fetches the store's modules.
"""
import json
import re
import sys
import unittest

from scenario import EXAMPLES, Case, execute, is_expected

SEEDS = sys.argv.pop(1)
STORE = EXAMPLES.parent.parent / "bench/raft-store"
PLANS = sorted(STORE.glob("plans/*.plan"))


class Store(Case):
    def compile(self, *words):
        execute(STORE / "compile", self.folder, *words, status=0, timeout=None)

    def replay(self, plan, status):
        return json.loads(self.tool("octo-sim", "--replay", plan, "--strict", "--json", status=status).stdout)


class Mistakes(Store):
    def test_the_source_the_plans_and_the_table_agree(self):
        source = "".join(path.read_text() for path in STORE.glob("*.go"))
        rows = re.findall(r"(?m)^\|[a-z ]+\| `([a-z-]+)` (†)?", (STORE / "README.md").read_text())
        self.assertCountEqual(re.findall(r'mistake [!=]= "(.*?)"', source), [plan.stem for plan in PLANS])
        self.assertCountEqual([name for name, _ in rows], [plan.stem for plan in PLANS])
        self.assertEqual([mark for _, mark in rows], 4 * ["", "", "†"] + 8 * [""])

    def test_each_plan_shows_its_mistake(self):
        for plan in PLANS:
            for variant in "plain", "logging", "slow-start", "flags":
                with self.subTest(f"{plan.stem}, {variant}"):
                    self.compile(plan.stem, variant)
                    signature = self.replay(plan, 1)["signature"]
                    self.assertTrue(is_expected(signature, re.search("(?m)^expect (.*)", plan.read_text())[1]), signature)


class Correct(Store):
    def test_it_passes_each_plan(self):
        self.compile()
        for plan in PLANS:
            with self.subTest(plan.stem):
                self.replay(plan, 0)

    def test_it_passes_seeds(self):
        self.compile()
        self.tool("octo-sim", "--scenario", "store.yaml", "--seeds", SEEDS, status=0, timeout=None)


if __name__ == "__main__":
    unittest.main()
