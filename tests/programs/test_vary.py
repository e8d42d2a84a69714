#!/usr/bin/env python3
"""The section `vary`: which values a seed gets, where they arrive, and how failures are traced to them.

The values follow from the number of a seed's group, as docs/programs/nothing-found.md states. No test here depends on a draw.

Usage: test_vary.py BUILD [TEST...]
"""
import json
import re
import sqlite3
import unittest

from scenario import Case


class Values(Case):
    def test_every_command_gets_them(self):
        say = 'printf "%s|%s|%s\\n" "$TTL" "$FLAGS" "$TZ"'
        vary = "vary:\n  TTL: [8, 30]\n  FLAGS:\n    - \"-a 'b' # 100% $(c) \"\n    - ''\n  TZ: [Asia/Tokyo]\n"
        self.scenario(more=vary, setup=f"cat once; {say}", node=f"{say}; exec sleep 9", ready=say, check=say,
                      **{"setup-once": f"{say} > once"})
        for seed, line in (16, "8|-a 'b' # 100% $(c) |Asia/Tokyo\n"), (17, "30||Asia/Tokyo\n"):
            self.assertEqual(self.output("n1", seed=seed), 3 * line)
            self.assertEqual((self.folder / "kept/c1.log").read_text(), 2 * line)

    def test_setup_once_runs_for_each_combination(self):
        self.scenario(more="vary:\n  A: [1, 2]\n", check="true",
                      **{"setup-once": "echo $A > once", "node": 'test "$(cat once)" = $A && exec sleep 9'})
        self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", "16..17", status=0)

    def test_each_value_meets_each_file_system(self):
        for size in 2, 4:
            self.scenario(more=f"faults:\n  power-loss: on\nvary:\n  A: {list(range(size))}\n", ready="true", check="true")
            pairs = set()
            for group in range(4 * size):
                run = self.run_seed("--until", 1, "--trace", "trace", seed=16 * group + 1)
                pairs.add((run["vary"]["A"], re.search(r"file-system=(\w+)", (self.folder / "trace").read_text())[1]))
            self.assertEqual(len(pairs), 3 * size)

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
        self.assertRegex(replay(plan.replace("vary A=x", "vary A=z"), 2).stderr, r"\d+.*vary needs NAME=VALUE")

    def test_mistakes_are_reported_with_their_line(self):
        many = ", ".join(map(str, range(33)))
        for text, line, message in [
                ("vary:\n  A-B: [1]", 2, "'A-B' is not a valid name for an environment variable"),
                ("vary:\n  1A: [1]", 2, "'1A' is not a valid name"),
                ("vary:\n  '': [1]", 2, "'' is not a valid name"),
                ("vary:\n  A=B: [1]", 2, "'A=B' is not a valid name"),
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


class Reports(Case):
    """The failure `big` needs the hostile value of SIZE, and `late` needs MODE=c."""
    HOSTILE = "<b>'); DROP TABLE run; --```"
    NEEDS = "failed only with SIZE='<b>'\\''); DROP TABLE run; --```'"

    def setUp(self):
        super().setUp()
        self.scenario(more=f"vary:\n  SIZE: [1, {json.dumps(self.HOSTILE)}]\n  MODE: [a, b, c]\n", time="100ms",
                      check='test "$SIZE" = 1 || echo octo: violated big; test $MODE != c || echo octo: violated late')

    def test_groups_take_all_values_early_and_all_combinations_in_the_end(self):
        sizes = {"A": 2, "B": 2, "C": 3}
        self.scenario(more="vary:\n" + "".join(f"  {name}: {list(range(size))}\n" for name, size in sizes.items()),
                      check="true", time="100ms")
        groups = [self.run_seed("--until", 1, seed=16 * group + 1 + group)["vary"] for group in range(12)]
        for name, size in sizes.items():
            self.assertEqual([values[name] for values in groups[:size]], [str(n) for n in range(size)])
        self.assertEqual(len({tuple(values.values()) for values in groups}), 12)

    def test_a_search(self):
        words = "octo-sim", "--scenario", "test.yaml", "--keep-going", "--seeds"
        text = self.tool(*words, "15..17", "--counters", status=1).stdout
        self.assertRegex(text, r"seed 17: broken.*\n  vary      SIZE='<b>.* MODE=b\n")
        self.assertRegex(text, r"always: big\n +SIZE=1: 0 of 2 runs failed\n.*: 1 of 1 run failed\n")
        self.assertIn("MODE=c: not run\n", text)
        self.assertNotIn("failed only with", text)
        self.assertIn(self.NEEDS + ", and with MODE=b\n", self.tool(*words, "11..22", status=1).stdout)
        *runs, sums = map(json.loads, self.tool(*words, "32..33", "--json", status=1).stdout.splitlines())
        self.assertEqual([run["vary"] for run in runs],
                         [{"SIZE": self.HOSTILE, "MODE": "b"}, {"SIZE": "1", "MODE": "c"}])
        self.assertEqual(sums["vary"]["MODE"]["c"], {"runs": 1, "failed": 1})
        self.assertEqual(sums["groups"]["always: big"]["vary"]["MODE"]["c"], {"runs": 1, "failed": 0})

    def test_a_farm(self):
        for shard in 0, 1:
            self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "15..34", "--shard", f"{shard + 1}/2", "--db",
                      f"{shard}.db", "--jobs", 1, status=1)
        self.tool("octo-farm", "merge", "all.db", "0.db", "1.db", status=0)
        text = self.tool("octo-farm", "report", "--html", "a.html", "--junit", "a.xml", "--markdown", "a.md",
                         "--ndjson", "a.json", "--counters", "all.db", status=1).stdout
        self.assertRegex(text, r"(?s)2 x always: late\n.*MODE=c: 2 of 2 runs failed\n")
        self.assertIn("failed only with MODE=b, and with SIZE='<b>", text)
        self.assertNotIn("failed only with MODE=c", text)
        self.assertIn("SIZE=1: 2 of 4 runs failed\n", text)
        *runs, sums = map(json.loads, (self.folder / "a.json").read_text().splitlines())
        self.assertEqual(runs[2]["vary"], {"SIZE": self.HOSTILE, "MODE": "b"})
        self.assertEqual(sums["groups"]["always: big"]["vary"]["SIZE"],
                         {"1": {"runs": 4, "failed": 0}, self.HOSTILE: {"runs": 16, "failed": 16}})
        self.assertRegex((self.folder / "a.md").read_text(), r"````text\nMODE=a: 0 of 2 runs failed\n")
        for name in "a.html", "a.xml":
            page = (self.folder / name).read_text()
            self.assertIn("SIZE=&#39;&lt;b&gt;", page)
            self.assertNotIn("<b>'", page)

    def test_a_database_of_an_earlier_release(self):
        self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "17..17", "--db", "old.db", status=1)
        database = sqlite3.connect(self.folder / "old.db")
        database.executescript("DROP TABLE vary; DROP TABLE variable; DROP TABLE assertion")
        database.close()
        self.tool("octo-farm", "merge", "new.db", "old.db", status=0)
        for name in "old.db", "new.db":
            done = self.tool("octo-farm", "report", "--ndjson", "a.json", "--html", "a.html", "--counters", name, status=1)
            self.assertIn("1 x always: big", done.stdout)
            self.assertNotIn("vary", done.stdout)

    def test_the_minimizer_names_the_values_that_matter(self):
        self.run_seed("--record", "plan", seed=17)
        text = self.tool("octo-min", "plan", "--jobs", 1, "--for", 600, "-o", "short", status=0).stdout
        self.assertRegex(text, r"Values that it needs: SIZE='<b>.*'\nIt also fails with: MODE=a, MODE=c\n"
                               r"It does not fail with: SIZE=1\n")
        self.tool("octo-sim", "--replay", "short", status=1)

    def test_a_rare_failure_rules_out_no_value_by_chance(self):
        self.scenario(more="vary:\n  ADDED: [0, 3]\n", time="100ms", check="test $((($(od -An -N1 -tu1 /dev/urandom) + ADDED) % 8)) != 0")
        seed = self.failing_run("always: .*")["seed"]
        text = self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "--jobs", 1, "-o", "short", status=0).stdout
        self.assertRegex(text, r"(It also fails with|It fails too seldom to rule out): ADDED=\d\n")
        self.assertNotIn("Values that it needs", text)


if __name__ == "__main__":
    unittest.main()
