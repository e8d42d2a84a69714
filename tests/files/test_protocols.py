#!/usr/bin/env python3
"""Wrong protocols fail under the profiles that allow it, with a story that names the sync. Correct ones pass.

usage: test_protocols.py FILE_PROTOCOLS [CASE]...

A failure is minimized under one of its profiles, or with OCTO_ALL_STORIES=1 under each.
"""
import json
import os
import pathlib
import re
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "cli"))
from harness import FolderCase, execute, take_paths  # noqa: E402

PROGRAM, = take_paths(1)
ALL = ("posix", "sqlite", "atomic-sectors", "ext4", "xfs", "btrfs", "prefix")
UNORDERED, UNSAFE_FILES = ALL[:-1], ALL[:3]
CORRECT = ("replace", "log", "dsync", "shadow", "table", "snapshot", "undo")


def data(path):
    return rf"the write of \d+ bytes at \d+ of ({path}), because \1 was not synced before"


def name(change):
    return rf"loses the {change}, because its directory was not synced before"


# The protocol, the sync that it omits, the profiles under which that is wrong, and the story.
WRONG = (
    ("replace", "file", UNORDERED, data("state") + r" its rename at [\d.]+ ms"),
    ("replace", "directory", ALL, name("(rename of new to state|creation of new)") + r" the promise at [\d.]+ ms"),
    ("log", "file", ALL, data("log") + " the promise"),
    ("log", "directory", UNSAFE_FILES, name("creation of log") + " the promise"),
    ("dsync", "file", ALL, data("log") + " the promise"),
    ("shadow", "barrier", UNORDERED, data("db") + " the write of 512 bytes"),
    ("shadow", "file", ALL, data("db") + " the promise"),
    ("table", "file", ALL, data(r"table\d") + " the promise"),
    ("table", "directory", UNSAFE_FILES, name(r"creation of table\d") + " the promise"),
    ("snapshot", "inner", UNSAFE_FILES, name(r"creation of tmp\d/data")),
    ("snapshot", "directory", ALL, name(r"(rename|creation) of [^,]+")),
    ("undo", "journal", UNORDERED, data("journal")),
    ("undo", "directory", UNSAFE_FILES, name("creation of journal")),
    ("undo", "file", UNORDERED, data("db")),
    ("undo", "commit", ALL, name("deletion of journal") + " the promise"),
)
POWER = "name: power\nsummary: power\nmix: none\nfaults:\n  crash-at-io: 4%\nschedule:\n  down: 2ms\n"


class Protocols(FolderCase):
    def setUp(self):
        (self.home / "power.yaml").write_text(POWER)

    def sim(self, variables, *words, status=0):
        return execute(PROGRAM, *words, stderr=subprocess.STDOUT, cwd=self.home, variables=variables,
                       status=status).stdout

    def runs(self, variables, *words, status=0):
        return [json.loads(line) for line in self.sim(variables, *words, "--json", status=status).splitlines()]

    def failing_seed(self, variables, *words):
        runs = self.runs(variables, "--seeds", "1..1000", *words, status=1)
        return str(next(run["seed"] for run in runs if run.get("verdict") == "broken"))

    def minimized(self, variables, *words):
        """Returns the report and the plan, which must replay."""
        report = self.sim(variables, "min", *words, "--same-seed", "--jobs", "1", "--for", "0", "-o", "a.plan")
        self.sim(variables, "--replay", "a.plan", "--strict", status=1)
        return report, (self.home / "a.plan").read_text()

    def survives(self, variables, profile, power_losses):
        for first in range(1, 10000, 10):
            power_losses -= self.runs(variables, "--scenario", "./power.yaml", "--file-system", profile,
                                      "--seeds", f"{first}..{first + 9}")[-1]["faults"]["crash-at-io"]
            if power_losses <= 0:
                return
        self.fail("the power hardly ever fails")

    def test_correct_protocols_survive(self):
        for protocol in CORRECT:
            for profile in ALL:
                with self.subTest(protocol=protocol, profile=profile):
                    self.survives({"PROTOCOL": protocol}, profile, 10000 if profile == "posix" else 1000)

    def test_wrong_protocols_fail_by_default_and_name_their_sync(self):
        for number, (protocol, omitted, profiles, story) in enumerate(WRONG):
            variables = {"PROTOCOL": protocol, "OMIT": omitted}
            for profile in ALL:
                with self.subTest(protocol=protocol, omitted=omitted, profile=profile):
                    if profile not in profiles:
                        self.survives(variables, profile, 500)
                        continue
                    words = ("--file-system", profile)
                    seed = self.failing_seed(variables, *words)
                    if profile != profiles[number % len(profiles)] and os.environ.get("OCTO_ALL_STORIES") != "1":
                        continue
                    report, plan = self.minimized(variables, "--seed", seed, *words)
                    self.assertRegex(report, story)
                    self.assertEqual(len(re.findall(r"^crash", plan, re.M)), 1, plan)
                    self.assertLessEqual(len(re.findall(r"^file-lost", plan, re.M)), 2, plan)

    def test_any_draws_a_real_file_system_and_min_keeps_it(self):
        variables, words = {"PROTOCOL": "log", "OMIT": "directory"}, ("--file-system", "any")
        self.assertIn("simulated file systems: ext4, xfs, btrfs\n", self.sim(variables, "--seeds", "1..30", *words))
        variables["OMIT"] = "file"
        seed = self.failing_seed(variables, *words)
        drawn = re.search(r"file systems: (\w+)\n", self.sim(variables, "--seed", seed, *words, status=1))[1]
        self.assertIn(f"\nfile-system {drawn}\n", self.minimized(variables, "--seed", seed, *words)[1])

    def test_default_faults_aim_at_unlinks_and_acknowledgements(self):
        plans = ""
        for seed in range(1, 31):
            self.sim({"PROTOCOL": "table"}, "--seed", str(seed), "--record", "a.plan")
            plans += (self.home / "a.plan").read_text()
        counts = {what: len(re.findall(rf"^crash-at-io .* what={what} ", plans, re.M))
                  for what in ("unlink", "ack", "dirsync")}
        self.assertGreater(counts["ack"], 0)
        self.assertGreater(counts["unlink"], 1.5 * counts["dirsync"])

    def test_sectors_rot_only_if_that_is_claimed(self):
        for claim, fault, words in (("bit-rot", "disk-rot", "rot"),
                                    ("bad-sectors", "disk-unreadable", "become unreadable")):
            variables = {"PROTOCOL": "replace", "CLAIM": claim}
            report, plan = self.minimized(variables, "--seed", self.failing_seed(variables))
            self.assertIn(f"has the sector at 0 of state {words}", report)
            self.assertRegex(plan, rf"(?m)^damage by=n1 path=state .*fault={fault}")
            variables["TOLERANT"] = "1"
            self.assertGreater(self.runs(variables, "--seeds", "1..40", "--nodes", "3")[-1]["faults"][fault], 0)
            self.sim(variables, "--seeds", "1..2", "--faults", "all", "--check-determinism")
        faults = self.runs({"PROTOCOL": "replace"}, "--seeds", "1..10", "--faults", "all")[-1]["faults"]
        self.assertEqual(faults["disk-rot"] + faults["disk-unreadable"], 0)


if __name__ == "__main__":
    unittest.main()
