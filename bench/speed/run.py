#!/usr/bin/env python3
"""Compares the CPU time of default seeds of the examples between two builds, each with the examples of its checkout.

The sides take turns, and each turn has the first seeds of another start group. A seed that meets a defect counts as
known, and may end early. So the table also has the gains for each virtual second and for each operation, and what the
seeds have done. With --new-failures no failure is known, so the time includes the runs that confirm failures.

Turns are kept in NEW/bench-speed.ndjson. They are not made again until their simulator or example changes.
"""
import argparse
import collections
import dataclasses
import hashlib
import json
import os
import pathlib
import statistics
import subprocess
import tempfile
from typing import Any

SEEDS = {"valkey": 8, "etcd": 8, "zookeeper": 8, "kafka": 2, "mongodb": 2, "patroni": 2}  # in one turn
SLOW = ("kafka", "mongodb", "patroni")
GROUP = 16  # These seeds share a start.
GAINS = "%.2f per seed, %.2f per virtual second, and %.2f per operation"
KEPT = ("seed", "verdict", "signature", "hash", "virtual_ns", "acked", "failed", "unknown", "restarts", "faults", "vary")

Run = dict[str, Any]
Turn = dict[str, Any]


def examples_of(build: pathlib.Path) -> pathlib.Path:
    info = json.loads((build / "meson-info/meson-info.json").read_text())
    return pathlib.Path(info["directories"]["source"]) / "examples/programs"


def cpu_seconds() -> float:
    return os.times().children_user + os.times().children_system


@dataclasses.dataclass(frozen=True)
class Side:
    name: str
    build: pathlib.Path
    examples: pathlib.Path

    def digest(self, system: str) -> str:
        files = [self.build / "tools/octo-sim", *sorted((self.examples / system).iterdir())]
        return hashlib.sha256(b"".join(path.read_bytes() for path in files if path.is_file())).hexdigest()[:16]

    def simulate(self, system: str, *flags: str) -> Turn:
        subprocess.run([self.examples / "install", system], check=True)
        scenario = self.examples / system / f"{system}.yaml"
        command = [str(self.build / "tools/octo-sim"), "--scenario", str(scenario), "--json", *flags]
        begin = cpu_seconds()
        ended = subprocess.run(command, capture_output=True, text=True)
        seconds = round(cpu_seconds() - begin, 2)
        runs = [{key: run[key] for key in KEPT} | {"repeated": "repeats" in run}
                for run in map(json.loads, ended.stdout.splitlines()) if "verdict" in run]
        if ended.returncode not in (0, 1, 4) or not any(run["acked"] for run in runs):
            raise SystemExit(f"{' '.join(command)}: status {ended.returncode}, or no operation succeeds\n{ended.stderr}")
        return {"seconds": seconds, "runs": runs}


def turn_get(log: pathlib.Path, side: Side, system: str, seeds: str, new_failures: bool) -> Turn:
    key = [system, seeds, new_failures, side.digest(system)]
    kept: list[Turn] = list(map(json.loads, log.read_text().splitlines() if log.exists() else []))
    for turn in kept:
        if turn["key"] == key:
            return turn
    with tempfile.NamedTemporaryFile("w") as known:
        print("*", file=known, flush=True)
        flags = [] if new_failures else ["--known", known.name]
        turn = {"key": key} | side.simulate(system, "--seeds", seeds, "--keep-going", *flags)
    with log.open("a") as file:
        print(json.dumps(turn), file=file)
    return turn


class Sums:
    def __init__(self, turns: list[Turn]) -> None:
        self.turns: list[float] = [turn["seconds"] for turn in turns]
        self.runs: list[Run] = [run for turn in turns for run in turn["runs"]]
        self.virtual = self.total("virtual_ns") / 1e9
        self.operations = self.total("acked", "failed", "unknown")
        self.kinds = collections.Counter(kind for run in self.runs for kind, count in run["faults"].items() if count)

    def total(self, *keys: str) -> int:
        return sum(int(run[key]) for run in self.runs for key in keys)

    def gains(self, old: "Sums") -> tuple[float, ...]:
        """Returns the gains for a seed, a virtual second and an operation."""
        ratio = sum(old.turns) / sum(self.turns)
        shares = len(self.runs) / len(old.runs), self.virtual / old.virtual, self.operations / old.operations
        return tuple(ratio * share for share in shares)


def report(system: str, sides: dict[str, Sums]) -> None:
    print(f"{system:<14}  gain  per virtual s  per operation  seeds  not ok  virtual s  operations/s  restarts"
          "  kinds of fault  CPU s")
    for name, sums in sides.items():
        by_seed, by_time, by_operation = sums.gains(sides["old"])
        print(f"  {name:<12}{by_seed:6.2f}{by_time:15.2f}{by_operation:15.2f}{len(sums.runs):7}"
              f"{sum(run['verdict'] != 'ok' for run in sums.runs):8}{sums.virtual:11.0f}"
              f"{sums.operations / sums.virtual:14.1f}{sums.total('restarts'):10}"
              f"{len(sums.kinds):16}  {' + '.join(f'{seconds:.1f}' for seconds in sums.turns)}")
    for name, other in ("old", "new"), ("new", "old"):
        if only := sides[name].kinds.keys() - sides[other].kinds.keys():
            print(f"  faults only in {name}: {', '.join(sorted(only))}")
        for run in sides[name].runs:
            if run["verdict"] != "ok":
                print(f"  {name}, seed {run['seed']}{', repeated' * run['repeated']}: {run['signature'] or run['verdict']}")
    equal = sum(old["hash"] == new["hash"] for old, new in zip(sides["old"].runs, sides["new"].runs))
    print(f"  {equal} seeds have the same hash on both sides")
    if "old example" in sides:
        print("  the example's edits gain", GAINS % sides["new"].gains(sides["old example"]))
    print(flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=pathlib.Path, help="a build folder")
    parser.add_argument("new", type=pathlib.Path, help="another, with the same options")
    parser.add_argument("--only", nargs="+", choices=SEEDS, default=list(SEEDS), metavar="SYSTEM", help=", ".join(SEEDS))
    parser.add_argument("--turns", type=int, choices=range(1, 100), default=2, metavar="N", help="default: 2")
    parser.add_argument("--seeds", type=int, choices=range(1, GROUP + 1), metavar="N",
                        help=f"in a turn (default: 8, but 2 for {', '.join(SLOW)})")
    parser.add_argument("--edits", action="store_true", help="also run the old examples in the new simulator")
    parser.add_argument("--new-failures", action="store_true", help="run without --known")
    given = parser.parse_args()
    for build in given.old, given.new:
        if not (build / "tools/octo-sim").exists():
            parser.error(f"{build} has no tools/octo-sim")
    sides = [Side("old", given.old, examples_of(given.old)), Side("new", given.new, examples_of(given.new))]
    if given.edits:
        sides.append(Side("old example", given.new, examples_of(given.old)))
    gains = {}
    log = given.new / "bench-speed.ndjson"
    for system in given.only:
        turns: dict[str, list[Turn]] = {side.name: [] for side in sides}
        for number in range(given.turns):
            seeds = f"{number * GROUP + 1}..{number * GROUP + (given.seeds or SEEDS[system])}"
            for side in sides[::-1] if number % 2 else sides:
                turns[side.name].append(turn_get(log, side, system, seeds, given.new_failures))
        sums = {name: Sums(made) for name, made in turns.items()}
        report(system, sums)
        gains[system] = sums["new"].gains(sums["old"])
    if gains.keys() >= set(SLOW):
        means = map(statistics.geometric_mean, zip(*(gains[system] for system in SLOW)))
        print(f"geometric mean of {', '.join(SLOW)}:", GAINS % tuple(means))


if __name__ == "__main__":
    main()
