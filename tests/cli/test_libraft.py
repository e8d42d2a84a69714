#!/usr/bin/env python3
"""Finds the defects of libraft 0.15.0 that docs/findings.md lists.

usage: test_libraft.py LIBRAFT [Short | Long]

Short replays a minimized plan of each defect. Long searches for each from seed 1, and minimizes it.
"""
# Reads: examples/engines/ tests/engines/
import functools
import json
import re
import resource
import tempfile
import unittest

from harness import ROOT, execute, take_paths

PROGRAM, = take_paths(1)
TRANSFERS = ["--scenario", "examples/engines/libraft-transfers.yaml"]
DEFECTS = {
    "stale-suffix": "durable-ack: # commits entry # of term #, which # of # voters have on disk",
    "no-receiver": "always: a message has a receiver",
    "configuration-rollback": "<configurationDecode",
    "freed-send-request": "always: a send request lives until its callback",
    "repeated-append": "<refsDecr",
    "no-leader": "liveness: there is no leader",
    "older-term": "leader-completeness: # leads term # without entry #",
    "two-leaders": "election-safety: # and # are both leaders of term #",
}
CPU_SECONDS = 60
RUNS_PER_CPU_SECOND = 467
run = functools.partial(execute, PROGRAM, cwd=ROOT)


def cpu_seconds():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def failures(*words):
    """Returns the first seed of each signature."""
    runs = map(json.loads, run(*words, "--keep-going", "--json").stdout.splitlines())
    return {run["signature"]: run["seed"] for run in reversed(list(runs)) if run.get("signature")}


class Short(unittest.TestCase):
    def test_plans_show_the_defects(self):
        for name, signature in DEFECTS.items():
            with self.subTest(name):
                done = run("--replay", f"tests/engines/libraft/{name}.plan", "--strict", "--json")
                self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
                self.assertIn(signature, json.loads(done.stdout)["signature"])
                self.assertNotIn("the plan expects", done.stderr)

    def test_seeds_find_the_frequent_ones(self):
        found = " ".join(failures("--seeds", "1..300"))
        for name in ("stale-suffix", "freed-send-request"):
            self.assertIn(DEFECTS[name], found)

    def test_runs_are_deterministic(self):
        done = run("--seeds", "1..4", "--check-determinism", "--keep-going")
        self.assertRegex(done.stdout, r"runs that differed +0\n")


class Long(unittest.TestCase):
    def minimize(self, name, found, *words):
        seeds = [seed for signature, seed in found.items() if DEFECTS[name] in signature]
        self.assertTrue(seeds, f"{name} is not among {found}")
        with tempfile.TemporaryDirectory() as folder:
            done = run("min", *words, "--seed", min(seeds), "--for", 120, "-o", f"{folder}/plan")
            print(f"==== {name}, seed {min(seeds)}\n{done.stdout}", flush=True)
            self.assertEqual(done.returncode, 0, done.stderr)
            before, after = map(int, re.search(r"lines +(\d+) +(\d+)", done.stdout).groups())
            self.assertLess(4 * after, before)
            self.assertIn(DEFECTS[name], json.loads(run("--replay", f"{folder}/plan", "--json").stdout)["signature"])

    def test_default_seeds(self):
        runs, began = CPU_SECONDS * RUNS_PER_CPU_SECOND, cpu_seconds()
        found = failures("--seeds", f"1..{runs}")
        spent = cpu_seconds() - began
        print(f"{runs} runs in {spent:.1f} CPU s: {runs / spent:.0f} a second\n{json.dumps(found, indent=1)}")
        for name in DEFECTS.keys() - {"two-leaders"}:
            with self.subTest(name):
                self.minimize(name, found)
        self.assertLessEqual(spent, CPU_SECONDS)

    def test_transfers(self):
        self.minimize("two-leaders", failures(*TRANSFERS), *TRANSFERS)


if __name__ == "__main__":
    unittest.main()
