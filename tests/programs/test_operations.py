#!/usr/bin/env python3
"""The examples of docs/programs/clusters.md fail as they say, and their controls pass.

usage: test_operations.py BUILD FOLDER SEEDS [CASE]...

FOLDER has a copy of examples/programs, with the older releases in old-etcd and old-octod; the stage `operations` of
tools/check makes it. Each control runs at least SEEDS seeds. A failure is searched for until it shows.
"""
import collections
import json
import pathlib
import re
import sys
import unittest

from published import published_write
from scenario import Case, example

FOLDER, SEEDS = pathlib.Path(sys.argv.pop(1)).resolve(), int(sys.argv.pop(1))
SEARCHED = 128  # A search ends at its first failure.
# The anomaly of patroni-unreplicated.plan. The checker reports it only if no acknowledged element is lost.
UNACKNOWLEDGED = r"^lost; \d+ was read, but the last final read lacks it"


def keeps_commits(run):
    return run["verdict"] == "ok" or re.search(UNACKNOWLEDGED, run["why"])


class Operations(Case):
    def search(self, name, last, status, *words):
        done = self.tool("octo-sim", "--scenario", example(f"{name}.yaml", FOLDER), "--seeds", f"1..{last}", "--json", *words,
                         status=status, timeout=None)
        return [run for run in map(json.loads, done.stdout.splitlines()) if not run.get("summary")]

    def fails(self, name, signature):
        run = self.search(name, SEARCHED, 1)[-1]
        self.assertRegex(run["signature"], signature)
        print(f"{name}: seed {run['seed']}: {run['signature']}", flush=True)
        return run

    def passes(self, name, *probes, least=1):
        """More seeds follow until each probe has been counted `least` times in some run."""
        runs = self.search(name, SEEDS, 0)
        while not all(any(run["probes"].get(probe, 0) >= least for run in runs) for probe in probes):
            self.assertLess(len(runs), SEARCHED, f"{name} does not reach {probes}")
            runs.append(self.run_seed(scenario=example(f"{name}.yaml", FOLDER), seed=len(runs) + 1))
        self.assertEqual({run["verdict"] for run in runs}, {"ok"})
        counts = sum((collections.Counter(run["probes"]) for run in runs), collections.Counter())
        print(f"{name}: {len(runs)} seeds pass, with {dict(counts)}", flush=True)
        return runs

    def test_patroni(self):
        published_write("patroni-async", FOLDER)
        for seed in self.seeds_until("a lost commit", SEARCHED):
            run = self.run_seed(scenario=FOLDER / "patroni-async/patroni.yaml", seed=seed, timeout=None)
            if not keeps_commits(run):
                break
        self.assertRegex(run["why"], r"^lost; \d+ was acknowledged", f"seed {seed}")
        # This control is about failovers. The bootstrap has a defect of its own (docs/findings.md).
        (FOLDER / "patroni/control.yaml").write_text(
            (FOLDER / "patroni/patroni.yaml").read_text() + "schedule:\n  from: 2s\n")
        runs = self.search("patroni/control", SEEDS, None, "--keep-going")
        self.assertEqual(len(runs), SEEDS)
        for seed in self.seeds_until("a switchover in a run that passes", SEARCHED):
            if seed > SEEDS:
                runs.append(self.run_seed(scenario=FOLDER / "patroni/control.yaml", seed=seed, timeout=None))
            if runs[seed - 1]["verdict"] == "ok" and runs[seed - 1]["probes"].get("action-switchover"):
                break
        print("patroni/control:", dict(collections.Counter(run["verdict"] for run in runs)), flush=True)
        # If a commit is lost, first look for the defects patroni-stale-leader and patroni-replica.
        self.assertEqual([(run["seed"], run["why"]) for run in runs if not keeps_commits(run)], [])
        self.assertGreaterEqual(2 * sum(run["verdict"] == "ok" for run in runs), len(runs))

    def test_etcd_watch(self):
        self.fails("etcd-watch", "^consistency: (lost|skipped)$")
        self.passes("etcd-watch-puts", "action-add-member", "action-remove-member",
                    "action-compact", "action-defragment")

    def test_lease(self):
        self.fails("redis-lease", "^consistency: two-holders$")
        self.passes("redis-lease-fencing", "client-pause")

    def test_etcd_upgrade(self):
        self.assertIn("cluster cannot be downgraded", self.fails("etcd-rollback", "^crash: ")["why"])
        self.passes("etcd-upgrade", "upgrade", least=3)

    def test_octod_upgrade(self):
        runs = self.passes("octod-upgrade", "upgrade", least=3)
        seed = next(run["seed"] for run in runs if run["probes"].get("upgrade") == 3)
        self.run_seed("--keep", "kept", scenario=example("octod-upgrade.yaml", FOLDER), seed=seed)
        for log in (self.folder / "kept").glob("n?.log"):
            versions = re.findall(r"^octod (\d\S+)", log.read_text(), re.M)
            self.assertEqual(versions[0], "0.3.0")
            self.assertNotEqual(versions[-1], "0.3.0")


if __name__ == "__main__":
    unittest.main()
