#!/usr/bin/env python3
"""Tests the report of the pairs that never met.

usage: test_octo_farm_pairs.py PATH-TO-octo-farm PATH-TO-octo-sim [unittest arguments]
"""
import contextlib
import json
import shutil
import sqlite3
import unittest

from harness import ROOT, FolderCase, execute, take_paths

FARM, SIM = take_paths(2)
SCRIPT = """name: script
summary: A test
nodes: 5
operations: 100
mix: none
clients:
  duration: 8s
steps:
"""
SWARM = ["--scenario", "swarm", "--scenario", "servers", "--seeds", "1..4"]


def gaps(report):
    """For each pair that never met, the expected and the actual number of runs with both."""
    rows = [line.split() for line in report.splitlines() if not line.startswith("#")]
    return {(a, b): (float(expected), int(both)) for expected, both, a, b in rows}


class Pairs(FolderCase):
    def farm(self, *words, status=0):
        done = execute(FARM, *words, cwd=self.home, status=status)
        return done.stderr if status else done.stdout

    def pairs(self, *words):
        return self.farm("--jobs", "1", "-q", "--pairs", "-", *words)

    def scripted(self, *steps, flags=()):
        (self.home / "script.yaml").write_text(SCRIPT + "".join(f"  - {step}\n" for step in steps))
        return self.pairs("--scenario", "./script.yaml", "--seeds", "1..1", *flags)

    def sql(self, name, statement):
        with contextlib.closing(sqlite3.connect(self.home / name)) as db, db:
            db.execute(statement)

    def test_distance(self):
        for at_ms, gap in ((2010, None), (2499, None), (2500, (1, 1)), (4000, (1, 1))):
            with self.subTest(at_ms):
                report = self.scripted("at 2s kill n1", f"at {at_ms}ms power off n2", "at 5s start")
                self.assertEqual(gaps(report).get(("fault:power-loss", "fault:kill")), gap)
                self.assertNotIn("never occurred: fault:power-loss\n", report)
                self.assertIn("never occurred: fault:pause\n", report)
                self.assertNotIn("feature:bare-kernels", str(gaps(report)))

    def test_lasting_faults(self):
        for step, fault in (("pause n2", "pause"), ("cut n2 from n3", "partition-symmetric"),
                            ("fill the disk of n2", "disk-full")):
            for seconds, meets in ((1, False), (3, True)):
                with self.subTest(step, seconds=seconds):
                    found = gaps(self.scripted(f"at 1s {step} for {seconds}s", "at 3s restart n1"))
                    self.assertEqual({"fault:kill", f"fault:{fault}"} not in map(set, found), meets)

    def test_overlapping_shards_equal_one_farm(self):
        whole = self.pairs(*SWARM)
        expected, both = gaps(whole)["feature:bare-kernels", "feature:redis-clients"]
        self.assertTrue(expected > 0 and both == 0)
        for shard in "12":
            self.assertIn(f"shard {shard}/2", self.pairs(*SWARM, "--shard", f"{shard}/2", "--db", shard))
        self.farm("merge", "all", "2", "1", "2")
        self.assertEqual(self.farm("report", "-q", "--pairs", "-", "all"), whole)

    def test_runs_are_unchanged(self):
        runs = ["--scenario", "servers", "--seeds", "1..3"]
        outputs = (self.farm(*runs, "--jobs", "1", "-q", "--ndjson", "-"),
                   execute(SIM, *runs, "--json").stdout)
        sampled, plain = ([json.loads(line)["hash"] for line in text.splitlines()[:3]] for text in outputs)
        self.assertEqual(sampled, plain)

    def test_released_databases(self):
        for release in ("1b6dbea", "d4d2257"):
            with self.subTest(release):
                sample = ROOT / "tests/released" / release
                shutil.copyfile(sample / "farm.db", self.home / release)
                self.assertEqual(self.farm("report", release), (sample / "farm.report.txt").read_text())
                self.farm("merge", f"{release}-merged", release)
                for name in (release, f"{release}-merged"):
                    self.assertIn("did not record pairs", self.farm("report", "-q", "--pairs", "-", name))
                self.assertEqual(self.scripted("at 1s restart n1", flags=["--db", release, "--mended"]),
                                 self.scripted("at 1s restart n1"))

    def test_another_build_discards_the_pairs(self):
        self.scripted("at 1s restart n1", "at 1s pause n2 for 1s", flags=["--db", "db"])
        self.sql("db", "UPDATE meta SET value='other' WHERE key='build'")
        report = self.scripted("at 1s restart n1", "at 3s pause n2 for 1s", flags=["--db", "db", "--mended"])
        self.assertIn(("fault:kill", "fault:pause"), gaps(report))

    def test_damage(self):
        for name, statement in (("a", "INSERT INTO pair VALUES(1, 100000)"), ("b", "DELETE FROM run_features")):
            self.scripted("at 1s restart n1", flags=["--db", name])
            self.sql(name, statement)
            self.assertIn("is damaged", self.farm("report", "-q", "--pairs", "-", name, status=3))


if __name__ == "__main__":
    unittest.main()
