#!/usr/bin/env python3
"""Makes the plans in examples/programs/findings/ current again, after Octo or their programs have changed.

usage: findings.py BUILD [--minutes N] [NAME]...

A plan is current if it shows its failure, all of its lines match, and no input has changed. Any other is replaced by a
minimized run with the same signature and file system: the old plan's own run, one near it, or else one of the seeds.
The search for a finding ends after N minutes of CPU time (default 60). Exit status 1: some plan is still stale.

Read the stories of the new plans. A run from the seeds may have the same signature for another cause.
"""
import argparse
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
FOLDER = ROOT / "examples/programs/findings"
TRIES = 10
BATCH = 10


def cpu_minutes():
    return sum(os.times()[2:4]) / 60


class Finding:
    def __init__(self, tools, path, scratch):
        self.tools, self.path, self.found = tools, path, scratch / "found.plan"
        self.expect, self.scenario, self.seed = (re.search(rf"(?m)^{key} (.*)", path.read_text())[1]
                                                 for key in ("expect", "scenario", "seed"))
        self.profile = re.search(rf"\| `{path.stem}` \| `(\w+)` \|", (ROOT / "docs/findings.md").read_text())[1]

    def sim(self, *words):
        """Returns the JSON objects, and the notes."""
        done = subprocess.run([self.tools / "octo-sim", "--json", *map(str, words)], cwd=ROOT, capture_output=True,
                              text=True)
        if done.returncode in (2, 3):
            sys.exit(done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()], done.stderr

    def is_shown(self, run):
        """A plan of release 0.6.0 or earlier expects a signature without the description in braces."""
        signature = run.get("signature") or ""
        return self.expect in (signature, signature.partition(" {")[0])

    def replay(self):
        """Returns whether the plan shows its failure, and whether it is current."""
        (run,), notes = self.sim("--replay", self.path, "--record", self.found)
        shows = self.is_shown(run)
        return shows, shows and not run["stale"] and "since the plan was made" not in notes

    def search(self, minutes):
        """Records a run with the failure, and returns where it was found."""
        end = cpu_minutes() + minutes
        if self.sim("--replay", self.path, "--near", TRIES, "--record", self.found)[0][0]["showed"]:
            return "near the old plan"
        flags = "--scenario", self.scenario, "--file-system", self.profile
        batches = (f"{first}..{first + BATCH - 1}" for first in itertools.count(1, BATCH))
        for seeds in itertools.takewhile(lambda _: cpu_minutes() < end,
                                         itertools.chain([f"{self.seed}..{self.seed}"], batches)):
            for run in self.sim(*flags, "--seeds", seeds, "--keep-going")[0]:
                if self.is_shown(run):
                    self.sim(*flags, "--seed", run["seed"], "--record", self.found)
                    return f"in seed {run['seed']}"
        return None

    def renew(self, minutes):
        shows, current = self.replay()
        if current:
            return "current"
        where = "in the old plan" if shows else self.search(minutes)
        if where is None:
            return None
        subprocess.run([self.tools / "octo-min", self.found, "-o", self.found, "--for", "0", "--jobs", "1", "-q"],
                       cwd=ROOT, check=True)
        self.path.write_text(re.sub(r"(?m)^folder .*\n", "", self.found.read_text()))
        return f"found {where}, and minimized" if self.replay()[1] else None


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--minutes", type=float, default=60)
    parser.add_argument("names", nargs="*")
    arguments = parser.parse_intermixed_args()
    stale = False
    for path in [FOLDER / f"{name}.plan" for name in arguments.names] or sorted(FOLDER.glob("*.plan")):
        began = cpu_minutes()
        with tempfile.TemporaryDirectory() as scratch:
            result = Finding(arguments.build.resolve() / "tools", path, pathlib.Path(scratch)).renew(arguments.minutes)
        print(f"{path.stem}: {result or 'STALE'} ({60 * (cpu_minutes() - began):.0f} s of CPU time)", flush=True)
        stale |= result is None
    return int(stale)


if __name__ == "__main__":
    sys.exit(main())
