#!/usr/bin/env python3
"""Tests what a farm needs night after night: new seeds, known failures, the folder of plans, and its summary.

usage: test_octo_farm_nights.py OCTO-FARM OWN-MACHINE BANK PRIMARY-BACKUP WRONG-ENGINE FOREIGN-FARM SIMULATOR...
       -- [unittest arguments]

SIMULATOR... are the other examples that are simulators.
"""
import contextlib
import json
import pathlib
import random
import re
import resource
import shutil
import sqlite3
import subprocess
import sys
import unittest
import xml.etree.ElementTree

from harness import FolderCase, execute

SPLIT = sys.argv.index("--")
FARM, OWN, BANK, ENGINE, WRONG_ENGINE, FOREIGN, *OTHERS = (pathlib.Path(word).resolve() for word in sys.argv[1:SPLIT])
RELEASED = pathlib.Path(__file__).resolve().parent.parent / "released"
TINY = "name: tiny\nsummary: A test\nnodes: 1\noperations: {}\nmix: none\n"
MONEY = "machine: money was made or lost"
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


class Case(FolderCase):
    def setUp(self):
        self.write("tiny.yaml", TINY.format(100))

    def write(self, name, text):
        (self.home / name).write_text(text)

    def read(self, name):
        return (self.home / name).read_text()

    def run_it(self, program, line, status=0, **variables):
        return execute(program, *line.split(), cwd=self.home, variables=variables, errors="replace",
                       stderr=subprocess.STDOUT, status=status).stdout

    def farm(self, line, status=0, program=FARM, **variables):
        return self.run_it(program, f"{'farm' * (program != FARM)} --scenario tiny.yaml --jobs 1 {line}", status,
                           **variables)

    def sql(self, name, statement, *values):
        with contextlib.closing(sqlite3.connect(self.home / name)) as db, db:
            return db.execute(statement, values).fetchall()

    def seeds(self, name):
        return [seed for seed, in self.sql(name, "SELECT seed FROM run ORDER BY seed")]

    def fail_seeds(self, name, signature, *seeds):
        for seed in seeds:
            self.sql(name, "UPDATE run SET verdict='broken', property='machine', signature=?, why=? WHERE seed=?",
                     signature, signature, seed)


class Seeds(Case):
    """An hour is never used up here: each farm ends with its range."""

    def test_each_night_goes_on_where_all_earlier_ones_ended(self):
        self.farm("--seeds 3..5 --db 1.db")
        self.farm("--for 1h --seeds 0..7 --db 2.db --baseline 1.db")
        self.assertEqual(self.seeds("2.db"), [0, 1, 2, 6, 7])
        report = self.farm("--for 1h --seeds 1..9 --db 3.db --baseline 2.db")
        self.assertEqual(self.seeds("3.db"), [8, 9])
        for text in report, self.run_it(FARM, "report 3.db"):
            self.assertIn("covered 10 distinct seeds, 2 of them new", text)
        self.farm("--for 1s --db 4.db --baseline 3.db")
        self.assertEqual(self.seeds("4.db")[0], 10)

    def test_a_fixed_range_is_run_whole(self):
        self.farm("--seeds 1..3 --db 1.db")
        self.assertIn("covered 4 distinct seeds, 1 of them new", self.farm("--seeds 1..4 --db 2.db --baseline 1.db"))
        self.assertEqual(self.seeds("2.db"), [1, 2, 3, 4])

    def test_shards_fill_the_gaps_of_any_earlier_shards(self):
        self.farm("--seeds 1..30 --db all.db")
        chance = random.Random(1)
        for shards in (1, 2, 3, 7):
            tried = set()
            for name in "a.db", "b.db":
                shutil.copy(self.home / "all.db", self.home / name)
                self.sql(name, f"DELETE FROM run WHERE seed IN {tuple(chance.sample(range(1, 31), 18))}")
                tried.update(self.seeds(name))
            names = [f"{shard}-of-{shards}.db" for shard in range(1, shards + 1)]
            for shard, name in enumerate(names, 1):
                self.farm(f"--for 1h --seeds 2..35 --shard {shard}/{shards} --db {name} --baseline a.db --baseline b.db")
            self.assertEqual(sorted(seed for name in names for seed in self.seeds(name)),
                             sorted(set(range(2, 36)) - tried))
            self.run_it(FARM, f"merge {shards}.db {' '.join(names)}")
            self.assertIn(f"covered {len(tried | set(range(2, 36)))} distinct", self.run_it(FARM, f"report {shards}.db"))

    def test_the_largest_seeds(self):
        last = 2 ** 63 - 1
        self.farm(f"--seeds {last - 1}..{last} --db 1.db")
        self.assertIn("covered 3 distinct", self.farm(f"--for 1h --seeds {last - 2}..{last} --db 2.db --baseline 1.db"))
        self.assertEqual(self.seeds("2.db"), [last - 2])

    def test_a_failure_waits_until_it_is_repeated(self):
        self.farm("--seeds 1..4 --db 1.db")
        self.fail_seeds("1.db", "old", 2)
        self.assertIn("old [unconfirmed]", self.farm("--for 1h --seeds 1..6 --shard 1/2 --db 2.db --baseline 1.db"))
        self.assertIn("old [fixed]", self.farm("--for 1h --seeds 7..8 --db 3.db --baseline 2.db"))
        self.assertEqual(self.seeds("3.db"), [2, 7, 8])
        self.assertNotIn("old [", self.farm("--for 1h --seeds 9..9 --db 4.db --baseline 3.db"))

    def test_a_frequent_known_failure_leaves_time_for_new_seeds(self):
        self.write("known", MONEY)
        self.farm("--seeds 1..20 --db 1.db", 1, BANK, BANK_BUG="1")
        self.farm("--for 1h --seeds 1..25 --db 2.db --baseline 1.db --known known", 0, BANK, BANK_BUG="1")
        self.assertEqual(self.seeds("2.db"), [1, 2, 21, 22, 23, 24, 25])  # a worker holds two runs
        self.farm("--for 1h --seeds 1..25 --db 3.db --baseline 2.db --known known", 0, BANK)
        self.assertEqual(self.seeds("3.db"), [seed for seed, in self.sql(
            "2.db", "SELECT seed FROM pending UNION SELECT seed FROM run WHERE verdict='broken'")])
        self.assertGreater(len(self.seeds("3.db")), 20)

    def test_databases_of_earlier_releases_are_baselines(self):
        for release, scenario, seed in ("1b6dbea", "partition-leader", 9), ("d4d2257", "lease-reads", 5), \
                ("f426765", "lease-reads", 5):
            shutil.copyfile(RELEASED / release / "farm.db", self.home / "old.db")
            self.run_it(FARM, f"--scenario {scenario} --for 1h --seeds 1..{seed} --baseline old.db --db {release}.db")
            self.assertEqual(self.seeds(f"{release}.db"), [seed])
            self.run_it(FARM, "report --markdown a --junit b --html c --ndjson d old.db")
            self.run_it(FARM, f"merge {release}-merged.db old.db")
            self.assertEqual((self.home / "old.db").read_bytes(), (RELEASED / release / "farm.db").read_bytes())


class Known(Case):
    def reports(self, flags, status):
        text = self.run_it(FARM, f"report {flags} --markdown md --junit xml --html html --ndjson json a.db", status)
        return text, json.loads(self.read("json").splitlines()[-1]), xml.etree.ElementTree.parse(self.home / "xml")

    def test_every_report_has_known_failures_and_unused_entries(self):
        self.farm("--seeds 1..4 --db a.db")
        self.fail_seeds("a.db", "one [thing]", 1, 2)
        shutil.copy(self.home / "a.db", self.home / "earlier.db")
        self.fail_seeds("a.db", "another", 3)
        self.write("known", "\ufeff  one [thing] \r\n# a comment\r\rgone*\nan*")
        text, summary, junit = self.reports("--known known", 0)
        self.assertTrue(text.startswith("known:4: unused, because no run failed like this: gone*\n"), text)
        self.assertIn("2 x one [thing] [known]", text)
        self.assertEqual((summary["known"], summary["unused_known"]), (3, {"4": "gone*"}))
        self.assertEqual([element.get("message") for element in junit.iter("skipped")],
                         ["gone*", *["known failure: one [thing]"] * 2, "known failure: another"])
        self.assertEqual(junit.getroot().get("failures"), "0")
        self.assertRegex(self.read("html"), r"(?s)All failures are known.*unused known failure:</strong> gone\*")
        self.assertRegex(self.read("md"), r"(?s)passed.*### Known failures.*`another`.*line 4: `gone\*`")
        self.assertEqual(self.run_it(FARM, "report -q --known known a.db").count("\n"), 1)

        self.write("known", "# nothing\n")
        _, summary, junit = self.reports("--known known --baseline earlier.db", 1)
        self.assertEqual([(name, group["status"]) for name, group in summary["groups"].items()],
                         [("another", "new"), ("one [thing]", "open")])
        self.assertEqual(junit.getroot().get("failures"), "3")

    def test_bad_input_is_refused_before_the_first_run(self):
        self.write("known", "x")
        self.write("binary", "a\0b")
        for flags, message in (("--known absent", "cannot read"), ("--known binary", "text file"),
                               ("--known known --markdown known", "of its own"), ("--plans known", "Not a directory"),
                               ("--known known --known known", "one file"), ("--plans a/b", "cannot write plans")):
            self.assertIn(message, self.farm(f"--seeds 1..1 --db a.db {flags}", 2))
        self.assertEqual((self.read("known"), (self.home / "a.db").exists()), ("x", False))

    def test_arbitrary_files_of_entries(self):
        self.farm("--seeds 1..1 --db a.db")
        self.fail_seeds("a.db", "machine: x at <f+0x10>", 1)
        chance = random.Random(2)
        pieces = [b"\n", b"\r", b" ", b"#", b"[", b"]", b"\\", b"?", b"\xff", b" at <", b"+0x", b"1f", b"x" * 400]
        for _ in range(20):
            noise = b"".join(chance.choices(pieces, k=chance.randrange(60)))
            (self.home / "known").write_bytes(noise + b"\nmachine: x at <f+0x2c>")
            self.reports("--known known", 0)

    def test_a_crash_has_one_signature_everywhere(self):
        report = self.farm("--seeds 1..2 --plans plans", 1, OWN, OWN_FAULT="abort")
        signature = re.search(r"2 x (.*)", report)[1]
        self.assertRegex(signature, r"machine: the machine crashes \(abort\) in apply")
        self.write("known", signature)
        self.farm("--seeds 1..2 --known known", 0, OWN, OWN_FAULT="abort")
        self.farm("--seeds 1..2 --known known", 1, OWN, OWN_FAULT="exit")
        self.run_it(OWN, "--scenario tiny.yaml --seeds 1..2 --known known", OWN_FAULT="abort")
        self.assertIn("1 known", self.run_it(OWN, "--replay plans --known known", OWN_FAULT="abort"))
        self.assertIn("1 passed", self.run_it(OWN, "--replay plans --strict"))
        self.assertIn("known:1: unused", self.run_it(OWN, "--scenario tiny.yaml --seeds 1..2 --known known"))

    def test_a_loop_has_the_signature_of_the_simulator(self):
        self.assertIn("1 x machine: the machine does not return from apply",
                      self.farm("--seeds 1..1 --budget 4", 1, OWN, OWN_FAULT="hang", OCTO_CALLBACK_LIMIT="100ms"))


class Plans(Case):
    def plans(self):
        return sorted((self.home / "plans").rglob("*.plan"))

    def test_a_group_gets_a_plan_unless_one_fails_like_it(self):
        self.farm("--seeds 1..3 --plans plans", 1, BANK, BANK_BUG="1")
        plan, = self.plans()
        self.assertIn("\nscenario ./tiny.yaml\n", plan.read_text())
        (self.home / "plans/old").mkdir()
        plan = plan.rename(self.home / "plans/old/renamed.plan")
        self.assertIn("regression test: plans/old/renamed.plan",
                      self.farm("--seeds 4..6 --plans plans", 1, BANK, BANK_BUG="1"))
        self.assertEqual(self.plans(), [plan])
        # This plan expects the signature, but is of an earlier bug, and passes.
        plan.write_text(re.sub(r"(?m)^op .*", "op by=c0 bytes=030000000000000000000000000000", plan.read_text()))
        self.farm("--seeds 4..6 --plans plans", 1, BANK, BANK_BUG="1")
        self.assertEqual(len(self.plans()), 2)
        self.write("known", "machine: *")
        self.farm("--seeds 1..3 --plans plans --known known", 0, BANK, BANK_BUG="3")
        self.assertEqual(len(self.plans()), 2)

    def test_a_folder_tells_its_plans_apart(self):
        (self.home / "plans").mkdir()
        self.assertIn("0 plans", self.run_it(BANK, "--replay plans"))
        self.run_it(BANK, "min --scenario tiny.yaml --seed 1 -o plans/a.plan", BANK_BUG="1")
        self.write("plans/b.plan", re.sub(r"(?m)^op .*", "op by=c0 bytes=030000000000000000000000000000 result=00",
                                          self.read("plans/a.plan")))
        self.write("plans/notes.txt", "no plan")
        self.assertRegex(self.run_it(BANK, "--replay plans"),
                         r"(?s)passed +plans/a.plan\nstale +plans/b.plan\n.*result is now.*2 plans: 1 passed, 0 failed, 1 stale")
        self.run_it(BANK, "--replay plans --strict", 5)
        lines = self.run_it(BANK, "--replay plans --strict --json", 1, BANK_BUG="1").splitlines()
        self.assertEqual([(line.get("result"), line.get("signature")) for line in map(json.loads, lines)],
                         [("failed", MONEY), ("stale", None), (None, None)])
        self.write("plans/0.plan", "nonsense")
        self.assertIn("3 plans: 1 passed, 0 failed, 1 stale, 1 invalid", self.run_it(BANK, "--replay plans", 2))
        self.assertIn("3 invalid", self.run_it(OWN, "--replay plans", 2))
        self.assertIn("one plan", self.run_it(BANK, "--replay plans --trace -", 2))

    def test_an_engine(self):
        report = self.run_it(ENGINE, "farm --seeds 1..1000 --jobs 1 --plans plans --markdown -", 1)
        self.assertIn("What happens:", report)
        self.write("known", "\n".join(re.findall(r"failure  (.*)", self.run_it(ENGINE, "--replay plans", 1))))
        self.run_it(ENGINE, "--replay plans --known known --strict")
        self.run_it(ENGINE, "farm --seeds 1..1000 --jobs 1 --known known")


class Reports(Case):
    def test_a_users_text_stays_text_in_markdown(self):
        self.farm("--seeds 1..2 --db a.db")
        nasty = "EVIL ``` ` <b>[x](y) |\r# EVIL\n````\n<script>EVIL`"
        self.fail_seeds("a.db", nasty, 1)
        self.fail_seeds("a.db", "k" + nasty, 2)
        self.sql("a.db", "UPDATE run SET replay=?", nasty)
        self.sql("a.db", "UPDATE meta SET value=? WHERE key='machine'", nasty)
        self.write("known", "k*\n`EVIL` <i>")
        self.run_it(FARM, "report --known known --markdown md a.db", 1)
        text = (self.home / "md").read_bytes().decode()
        self.assertNotIn("\r", text)
        self.assertGreater(text.count("EVIL"), 10)
        # As in CommonMark, a block ends at a fence that is at least as long, and a span at one of the same length.
        text = re.sub(r"(?ms)^(`{3,})text\n.*?^ {0,3}\1`* *$", "", text)
        text = re.sub(r"(?<!`)(`+)(?!`).*?(?<!`)\1(?!`)", "", text)
        self.assertNotRegex(text, "EVIL|`|<")

    def test_what_never_happened_is_at_the_top(self):
        self.write("tiny.yaml", TINY.format(8))
        lines = self.run_it(OWN, "--scenario tiny.yaml --seeds 1..2", OWN_FAULT="alone").splitlines()
        self.assertRegex(lines[1], "^  probes never hit: .*never-at-all$")
        # Some short runs ask for a refund, and never get one.
        never = "commands that never succeeded: .*takes"
        seed = next(seed for seed in range(1, 200)
                    if re.search(never, self.run_it(BANK, f"--scenario tiny.yaml --seeds {seed}..{seed}")))
        report = self.farm(f"--seeds {seed}..{seed} --shard 1/1 --db a.db --junit xml --html html --ndjson json", 0, BANK)
        self.assertRegex(report.splitlines()[0], never)
        self.assertIn("takes", xml.etree.ElementTree.parse(self.home / "xml").getroot()[0].find(".//skipped").text)
        self.assertIn("takes", self.read("html").partition("<main>")[0].partition("<header>")[2])
        self.assertIn("takes", json.loads(self.read("json").splitlines()[-1])["never_succeeded"])
        self.write("tiny.yaml", TINY.format(200))
        self.assertNotIn("never succeeded", self.run_it(BANK, "--scenario tiny.yaml --seeds 1..10"))
        self.assertNotIn("never succeeded", self.farm("--seeds 1..10", 0, BANK))

    def gaps(self, program, words, **variables):
        line = f"--scenario tiny.yaml --findings list --jobs 1 --json {words}"
        return "\n".join(json.loads(self.run_it(program, line, **variables).splitlines()[-1])["not_tested"])

    def test_a_list_of_linked_code_says_what_it_has_not_tested(self):
        self.write("tiny.yaml", TINY.format(8))
        self.assertRegex(self.gaps(OWN, "--seeds 1..2", OWN_FAULT="alone"), "(?m)^probes that the latest search never hit: .*never-at-all")
        shutil.rmtree(self.home / "list")
        never = "commands that never succeeded in the latest search: .*takes"
        seed = next(seed for seed in range(1, 200) if re.search(never, self.gaps(BANK, f"--seeds {seed}..{seed}")))
        self.farm(f"--seeds {seed}..{seed} --findings farmed", 0, BANK)
        self.assertRegex(self.read("farmed/index.html"), never)
        self.write("tiny.yaml", TINY.format(200))
        gaps = self.gaps(BANK, "--seeds 201..210")
        self.assertNotIn("never succeeded", gaps)
        self.assertIn("faults that the scenario does not state", gaps)

    def test_what_an_engine_never_did(self):
        self.assertTrue(json.loads(self.run_it(ENGINE, "--seeds 1..3 --json").splitlines()[-1])["commands"]["get"])
        self.assertNotIn("never succeeded", self.run_it(ENGINE, "farm --seeds 1..3"))
        self.assertRegex(self.run_it(WRONG_ENGINE, "farm --seeds 1..2", 1, WRONG="refuses", CLIENTS="1"),
                         r"\Aprobes never hit: .*\ncommands that never succeeded: \w+")
        self.run_it(FOREIGN, "farm --seeds 1..1 --db a.db", MISTAKE="files")
        self.run_it(FOREIGN, "farm merge b.db a.db")
        report = self.run_it(FOREIGN, "farm report --markdown md --junit xml --html html --ndjson json b.db")
        for text in report, *map(self.read, ("md", "xml", "html", "json")):
            self.assertRegex(text, "(?s)warning.*nodes reach the real disk")

    def test_a_crash_in_text_fails_no_run(self):
        for fault in "exit", "abort":
            self.assertIn("2 ok", self.run_it(OWN, "--scenario tiny.yaml --seeds 1..2", OWN_FAULT=fault, OWN_IN="'text'"))
            self.farm("--seeds 1..2", 0, OWN, OWN_FAULT=fault, OWN_IN="'text'")
            self.gaps(OWN, "--seeds 1..2", OWN_FAULT=fault, OWN_IN="'text'")

    def test_every_example_has_min_and_farm(self):
        for program in BANK, ENGINE, *OTHERS:
            with self.subTest(program.name):
                self.assertIn("usage: ", self.run_it(program, "min --help"))
                self.assertIn(f"{program.name} farm", self.run_it(program, "farm --help"))
                self.assertIn("unexpected argument", self.run_it(program, "frm", 2))
        self.assertEqual([path.name for path in self.home.iterdir()], ["tiny.yaml"], "no node has started")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[SPLIT + 1:]])
