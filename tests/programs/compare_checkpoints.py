#!/usr/bin/env python3
"""Runs seeds of a scenario with and without checkpoints, compares their hashes, and prints the ratio of CPU times.

usage: compare_checkpoints.py BUILD SCENARIO [FIRST..]LAST [--all]

The runs without checkpoints look for loops that spin after 1 ms, which must not change them. --all is for measurements:
it leaves out that probe and the memory hashes, which cost time. The two kinds of runs take turns after 16 seeds.
Exit status 77: the scenario's programs are not installed.
"""
import json
import pathlib
import re
import resource
import subprocess
import sys

GROUP = 16
MISSING = "status 127|not found|No such file|No module named"


def cpu_seconds():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def run(command, first, last, *words):
    """Returns the runs and their CPU time. A checkpoint that fails writes a note."""
    before = cpu_seconds()
    done = subprocess.run([*command, "--seeds", f"{first}..{last}", *words], capture_output=True, text=True)
    runs = [json.loads(line) for line in done.stdout.splitlines()[:-1]]
    if "checkpoint" in done.stderr or len(runs) != last - first + 1:
        sys.exit(f"exit status {done.returncode}: {done.stderr}")
    return runs, cpu_seconds() - before


def main():
    build, scenario = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2])
    begin, _, end = sys.argv[3].rpartition("..")
    seeds = range(int(begin or 1), int(end) + 1)
    measures = sys.argv[4:] == ["--all"]
    command = [build / "tools/octo-sim", "--scenario", scenario, "--keep-going", "--json"]
    command += [] if measures else ["--memory-hash"]
    probe = [] if measures else ["env", "OCTO_PROBE_MICROSECONDS=1000"]
    costs, failed = [0.0, 0.0], 0
    for first in seeds[::GROUP]:
        last = min(first + GROUP - 1, seeds[-1])
        copies, with_them = run(command, first, last)
        if not copies[0]["crashes"] and re.search(MISSING, copies[0]["why"] or ""):
            print(f"{scenario.stem}: {copies[0]['why']}")
            sys.exit(77)
        if all(copy["verdict"] == "undecided" for copy in copies):
            sys.exit(f"{scenario.stem}: no run is decided: {copies[0]['why']}\nreplay {copies[0]['replay']}")
        wholes, without = run(probe + command, first, last, "--no-checkpoints")
        costs = [costs[0] + with_them, costs[1] + without]
        failed += sum(whole["verdict"] != "ok" for whole in wholes)
        for copy, whole in zip(copies, wholes):
            for key in "hash", "memory_hash", "verdict", "why", "events", "faults":
                if copy[key] != whole[key]:
                    sys.exit(f"{scenario.stem}, seed {copy['seed']}: {key} is {copy[key]}, but from the start {whole[key]}")
    print(f"{scenario.stem}: {len(seeds)} seeds are equal, and {failed} of them fail; {costs[0]:.1f} s of CPU, and "
          f"{costs[1]:.1f} s without checkpoints: {costs[1] / costs[0]:.2f} times")


if __name__ == "__main__":
    main()
