#!/usr/bin/env python3
"""The section `vary`: which values a seed gets, where they arrive, and how failures are traced to them.

Usage: test_vary.py BUILD [TEST...]
"""
import json
import unittest

from scenario import Case


class Values(Case):
    def test_every_command_gets_them(self):
        say = 'printf "%s|%s|%s\\n" "$TTL" "$FLAGS" "$TZ"'
        self.scenario(more="vary:\n  TTL: [8, 30]\n  FLAGS:\n    - \"-a 'b' # 100% $(c) \"\n    - ''\n  TZ: [Asia/Tokyo]\n",
                      **{"setup-once": f"{say} > once", "setup": f"cat once; {say}", "node": f"{say}; exec sleep 9",
                         "ready": say, "check": say})
        for seed, line in (16, "8|-a 'b' # 100% $(c) |Asia/Tokyo\n"), (17, "30||Asia/Tokyo\n"):
            self.assertEqual(self.output("n1", seed=seed), 3 * line)
            self.assertEqual((self.folder / "kept/c1.log").read_text(), 2 * line)

    def test_setup_once_runs_for_each_combination(self):
        self.scenario(more="vary:\n  A: [1, 2]\n", check="true",
                      **{"setup-once": "echo $A > once", "node": 'test "$(cat once)" = $A && exec sleep 9'})
        self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", "16..17", status=0)

    def test_a_plan_holds_them(self):
        self.scenario(more="vary:\n  A: ['x # 5% ', y]\n", check='test "$A" = y')
        run = self.run_seed("--record", "plan")
        plan = (self.folder / "plan").read_text()
        self.assertIn("\nvary A=x %23 5%25%20\n", plan)
        (self.folder / "test.yaml").unlink()

        def replay(text, status):
            (self.folder / "plan").write_text(text)
            return self.tool("octo-sim", "--replay", "plan", "--json", status=status)

        self.assertEqual(json.loads(replay(plan, 1).stdout)["hash"], run["hash"])
        replay(plan.replace("\nseed 1\n", "\nseed 17\n"), 1)
        replay(plan.replace("vary A=x %23 5%25%20", "vary A=y"), 0)
        self.assertRegex(replay(plan.replace("vary A=x", "vary A=z"), 2).stderr, r"\d+.*vary wants NAME=VALUE")

    def test_mistakes_are_reported_with_their_line(self):
        many = ", ".join(map(str, range(33)))
        for text, line, message in [
                ("vary:\n  A-B: [1]", 2, "'A-B' is no name of an environment variable"),
                ("vary:\n  1A: [1]", 2, "'1A' is no name"),
                ("vary:\n  '': [1]", 2, "'' is no name"),
                ("vary:\n  A=B: [1]", 2, "'A=B' is no name"),
                ("vary:\n  OCTO_NODE: [1]", 2, "the names that begin with OCTO_ are reserved"),
                ("vary:\n  ANTITHESIS_OUTPUT_DIR: [a]", 2, "Octo sets it"),
                ("vary:\n  A: []", 2, "'A' needs at least one value"),
                ("vary:\n  A: []\n  B: [1]", 2, "'A' needs at least one value"),
                ("vary:\n  A:", 2, "'A' needs a list of values"),
                ("vary:\n  A: 1, 2", 2, "'A' needs a list of values"),
                ("vary:\n  A: [1, [2]]", 2, "a list's item is a text, not a list"),
                ("vary:\n  A:\n    - b: 1", 3, "a list's item is a text"),
                ("vary:\n  A:\n    b: 1", 3, "'vary' holds lists of values"),
                ("vary:\n  A:\n    - 1\n    - 1", 4, "'A' has the value '1' twice"),
                ("vary:\n  A: [1]\n  A: [2]", 3, "'A' is given twice"),
                ('vary:\n  A: ["a\\nb"]', 2, "one line of text"),
                (f"vary:\n  A: [{'x' * 160}]", 2, "at most 159 bytes"),
                (f"vary:\n  A: [{many}]", 2, "more than 32 values"),
                ("vary:" + "".join(f"\n  A{n}: [1]" for n in range(17)), 18, "at most 16 variables"),
                ("vary: [1, 2]", 1, "needs lines such as"),
                ("vary: 1", 1, "a section")]:
            with self.subTest(text):
                self.scenario(more=text + "\n", check="true")
                error = self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr
                self.assertIn(f"test.yaml:{9 + line}: ", error)
                self.assertIn(message, error)
        (self.folder / "test.yaml").write_text("name: a\nsummary: b\nvary:\n  A: [1]\n")
        self.assertIn("test.yaml:4: the section 'vary' needs 'host: programs'",
                      self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr)


if __name__ == "__main__":
    unittest.main()
