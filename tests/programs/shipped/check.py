#!/usr/bin/env python3
"""Servers as they are shipped pass seeds of kills and partitions.

usage: check.py BUILD [--first SEED] [--seeds N] [NAME]...

NAME is a folder beside this file; the default is all of them. First run `install NAME` in this folder.
"""
import argparse
import json
import os
import pathlib
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
NAMES = sorted(path.parent.name for path in HERE.glob("*/*.yaml"))


def simulate(sim, name, first, seeds):
    """Returns the JSON object of each run."""
    scenario = HERE / name / f"{name}.yaml"
    done = subprocess.run([sim, "--scenario", scenario, "--seeds", f"{first}..{first + seeds - 1}", "--keep-going",
                           "--memory-hash", "--json"], stdout=subprocess.PIPE, text=True)
    runs = [json.loads(line) for line in done.stdout.splitlines()[:-1]]
    if len(runs) != seeds:
        sys.exit(f"{name}: octo-sim exits with status {done.returncode} after {len(runs)} runs")
    return runs


def problems(runs):
    for kind in "kill", "partition":  # A single run may miss one by chance.
        if not any(count for run in runs for fault, count in run["faults"].items() if fault.startswith(kind)):
            yield f"no seed has a {kind}"
    for run in runs:
        if run["verdict"] != "ok":
            yield f"seed {run['seed']} is {run['verdict']}: {run['why']}\nreplay {run['replay']}"
        if run["isolated_nodes"]:
            yield f"seed {run['seed']} has nodes that joined no cluster"


def cpu_seconds():
    return os.times().children_user + os.times().children_system


def check(sim, name, first, seeds):
    began = cpu_seconds()
    runs = simulate(sim, name, first, seeds)
    cost = (cpu_seconds() - began) / len(runs)
    found = list(problems(runs))
    for line in found or [f"{seeds} seeds pass; {cost:.1f} s of CPU time for a run"]:
        print(f"{name}: {line}", flush=True)
    return not found


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--first", type=int, default=1)
    parser.add_argument("--seeds", type=int, default=3)
    parser.add_argument("names", nargs="*", metavar="NAME")
    options = parser.parse_intermixed_args()
    results = [check(options.build / "tools/octo-sim", name, options.first, options.seeds)
               for name in options.names or NAMES]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
