#!/usr/bin/env python3
"""Runs examples/engines/sqlite.c until the power has failed so often, and fails at the first alarm.

usage: sqlite_power_losses.py PROGRAM LOSSES [FIRST-SEED]
"""
import collections
import json
import os
import pathlib
import subprocess
import sys

SCENARIO = pathlib.Path(__file__).resolve().parent.parent / "examples/engines/sqlite-power.yaml"
BATCH = 25


def main():
    program, wanted = sys.argv[1], int(sys.argv[2])
    first = int(sys.argv[3]) if sys.argv[3:] else 1
    faults, runs = collections.Counter(), 0
    while faults["crash-at-io"] < wanted:
        seeds = f"{first + runs}..{first + runs + BATCH - 1}"
        done = subprocess.run([program, "--scenario", SCENARIO, "--seeds", seeds, "--json"],
                              stdout=subprocess.PIPE, text=True)
        lines = [json.loads(line) for line in done.stdout.splitlines()]
        if done.returncode != 0 or lines[-1]["ok"] != BATCH or lines[-1]["faults"]["crash-at-io"] == 0:
            sys.exit("\n".join([f"{line['why']}\n{line['replay']}" for line in lines if line.get("why")] +
                               [f"after {runs} runs: exit status {done.returncode}"]))
        faults.update(lines[-1]["faults"])
        runs += BATCH
    seconds = os.times().children_user + os.times().children_system
    print(f"{faults['crash-at-io']} power losses in {runs} runs without an alarm, "
          f"{runs / seconds:.0f} runs and {faults['crash-at-io'] / seconds:.0f} power losses per CPU second")
    print(", ".join(f"{name} {count}" for name, count in faults.items() if count > 0))


if __name__ == "__main__":
    main()
