#!/usr/bin/env python3
"""Measures the CPU time from a failing seed to its finished entry of --findings, for one build or for two in turns.

The clock stops when the entry has its needs, its story and its rate. README.md describes the failures.
"""
import argparse
import dataclasses
import hashlib
import importlib
import json
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import tomllib
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "real-bugs"))
meter = importlib.import_module("meter")

HALVES = "tuning", "set-aside"
BUDGET_SECONDS = 1800  # for one command
ROW = re.compile(r" *\d+  .*  fails \d+ of \d+ +\d+ runs?")


@dataclasses.dataclass(frozen=True)
class Failure:
    name: str
    half: str
    scenario: str
    prepare: str
    seed: int
    signature: str
    faults: str


@dataclasses.dataclass(frozen=True)
class Entry:
    faults: int
    needs: str
    failed: int
    tries: int

    def __str__(self) -> str:
        rate = f"{self.failed} of {self.tries}" if self.tries else "no rate"
        return f"{self.faults:6}  {rate:<8}  {self.needs}"


@dataclasses.dataclass(frozen=True)
class Result:
    injected: dict[str, int]  # by the seed
    seconds: float
    entries: list[Entry]  # There are several if minimizing has led to another cause. The first is the seed's own.

    def is_finished(self) -> bool:
        return bool(self.entries) and all(entry.tries for entry in self.entries)


def failures_read() -> list[Failure]:
    """The first failure of each system is for tuning, and the second is set aside."""
    systems = tomllib.loads((HERE / "failures.toml").read_text())
    return [Failure(f"{system}-{row['name']}", half, f"{system}.yaml", row["prepare"], row["seed"], row["signature"],
                    row["faults"])
            for system, rows in systems.items() for half, row in zip(HALVES, rows, strict=True)]


def entries_read(folder: pathlib.Path) -> list[Entry]:
    entries = []
    for text in (folder / "state.txt").read_text().split("\n\n"):
        record = {key: value for key, _, value in (line.partition(" ") for line in text.splitlines())}
        if "defect" in record:
            places = re.findall(r"(?m)^places? (.+?),?$", text)
            tries = int(record["tries"]) if record["has-story"] == "1" else 0
            entries.append(Entry(int(record["fault-count"]), "; ".join([record["faults"] or "no fault", *places]),
                                 int(record["failed"]), tries))
    return entries


class Side:
    """A build, with the file that keeps its results."""

    def __init__(self, name: str, build: pathlib.Path, file: pathlib.Path | None) -> None:
        self.name, self.simulator, self.file = name, build.resolve() / "tools/octo-sim", file
        if not self.simulator.exists():
            raise SystemExit(f"{build} has no tools/octo-sim")
        self.digest = hashlib.sha256(self.simulator.read_bytes())
        self.saved: dict[str, Any] = json.loads(file.read_text()) if file and file.exists() else {}

    def key(self, failure: Failure) -> str:
        digest = self.digest.copy()
        digest.update(repr(failure).encode() + (HERE / failure.scenario).read_bytes())
        return digest.hexdigest()[:16]

    def recall(self, failure: Failure) -> Result | None:
        saved = self.saved.get(failure.name)
        if saved is None or saved["key"] != self.key(failure):
            return None
        return Result(saved["injected"], saved["seconds"], [Entry(**entry) for entry in saved["entries"]])

    def save(self, failure: Failure, result: Result) -> None:
        self.saved[failure.name] = {"key": self.key(failure)} | dataclasses.asdict(result)
        if self.file:
            self.file.write_text(json.dumps(self.saved, indent=1) + "\n")

    def command(self, failure: Failure, folder: pathlib.Path, *flags: object) -> Any:
        seeds = f"{failure.seed}..{failure.seed}"
        return meter.Command([self.simulator, "--scenario", folder / "octo.yaml", "--seeds", seeds, "--jobs", 1, *flags],
                             folder, BUDGET_SECONDS)

    def check(self, failure: Failure, folder: pathlib.Path) -> dict[str, int]:
        """Returns the faults of the seed, which must have its recorded failure. `--known` saves the confirming runs."""
        with tempfile.NamedTemporaryFile("w") as known:
            print("*", file=known, flush=True)
            with self.command(failure, folder, "--json", "--known", known.name) as command:
                runs = [run for _, line in command if "verdict" in (run := json.loads(line))]
        if not runs:
            raise SystemExit(f"{failure.name}: {self.simulator} makes no run\n{command.errors}")
        injected = {kind: count for kind, count in sorted(runs[0]["faults"].items()) if count}
        faults = ", ".join(injected)
        if (runs[0]["signature"], faults) != (failure.signature, failure.faults):
            raise SystemExit(f"{failure.name}: with {self.simulator}, the seed is not the recorded one:\n"
                             f"signature = {json.dumps(runs[0]['signature'])}\nfaults = {json.dumps(faults)}")
        return injected

    def measure(self, failure: Failure, folder: pathlib.Path) -> Result:
        """Octo saves its state before it prints the row of an entry."""
        injected, findings = self.check(failure, folder), folder.parent / self.name
        with self.command(failure, folder, "--findings", findings) as command:
            for seconds, line in command:
                if ROW.fullmatch(line) and (result := Result(injected, seconds, entries_read(findings))).is_finished():
                    return result
        if command.status not in (1, meter.STOPPED):
            raise SystemExit(f"{failure.name}: {self.simulator} ends with status {command.status}\n{command.errors}")
        return Result(injected, command.seconds, entries_read(findings))


def prepare(failure: Failure, folder: pathlib.Path) -> None:
    folder.mkdir(parents=True)
    variables = {"EXAMPLES": str(HERE.parent.parent / "examples/programs"), "BENCH": str(HERE.parent)}
    if subprocess.run(["sh", "-ec", failure.prepare], cwd=folder, env=os.environ | variables).returncode != 0:
        raise SystemExit(f"{failure.name}: its programs cannot be prepared")
    shutil.copy(HERE / failure.scenario, folder / "octo.yaml")


def turn_take(failure: Failure, sides: list[Side], work: pathlib.Path) -> dict[str, Result]:
    results = {side.name: result for side in sides if (result := side.recall(failure))}
    due, folder = [side for side in sides if side.name not in results], work / failure.name / "programs"
    if due:
        prepare(failure, folder)
    for side in due:
        results[side.name] = side.measure(failure, folder)
        side.save(failure, results[side.name])
    return results


def rows_print(failure: Failure, results: dict[str, Result]) -> None:
    for name, result in sorted(results.items(), reverse=True):
        ratio = f"{results['old'].seconds / result.seconds:.2f}" if name == "new" and "old" in results else ""
        head = f"{failure.name:<30}{failure.half:<11}{name:<5}{result.seconds:7.1f}{ratio:>7}"
        print(head + f"\n{'':{len(head)}}".join(f"  {entry}" for entry in result.entries), flush=True)


def remarks_of(old: Result, new: Result) -> list[str]:
    if not old.is_finished() or not new.is_finished():
        return ["no rate, so it is not in the mean"]
    before, after = old.entries[0], new.entries[0]
    return [remark for remark, holds in (("the builds inject different faults", old.injected != new.injected),
                                         ("more faults are left", after.faults > before.faults),
                                         ("a lower rate", after.failed * before.tries < before.failed * after.tries))
            if holds]


def half_print(half: str, turns: dict[str, dict[str, Result]]) -> None:
    pairs = [(turn["old"], turn["new"]) for turn in turns.values() if all(map(Result.is_finished, turn.values()))]
    print(f"\n{half}: both builds have finished {len(pairs)} of {len(turns)} failures")
    if pairs:
        mean = statistics.geometric_mean(old.seconds / new.seconds for old, new in pairs)
        before, after = (sum(result.entries[0].faults for result in side) for side in zip(*pairs))
        print(f"  {mean:.2f} times as fast in the geometric mean; faults left: {after}, in place of {before}")
    for name, turn in turns.items():
        for remark in remarks_of(turn["old"], turn["new"]):
            print(f"  {name}: {remark}")


def main() -> None:
    failures = failures_read()
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=pathlib.Path, nargs="?", help="the build folder to compare with")
    parser.add_argument("new", type=pathlib.Path, help="a build folder with the same options")
    parser.add_argument("--only", nargs="+", choices=[*HALVES, *(failure.name for failure in failures)], default=HALVES,
                        metavar="NAME", help=f"{', '.join(HALVES)}, or a failure such as {failures[0].name}")
    for side in "old", "new":
        parser.add_argument(f"--{side}-results", type=pathlib.Path, metavar="FILE",
                            help=f"keep the results of the {side} build there, and reuse them until it changes")
    parser.add_argument("--keep", type=pathlib.Path, metavar="FOLDER", help="leave programs and findings in this new folder")
    given = parser.parse_args()
    if given.keep and given.keep.exists():
        parser.error(f"{given.keep} exists")
    if given.old_results and (not given.old or given.old_results == given.new_results):
        parser.error("--old-results needs an old build, and a file of its own")
    sides = [Side("old", given.old, given.old_results)] if given.old else []
    sides.append(Side("new", given.new, given.new_results))
    halves: dict[str, dict[str, dict[str, Result]]] = {}
    print(f"{'failure':<30}{'half':<11}build  CPU s  ratio  faults  rate      needs", flush=True)
    with tempfile.TemporaryDirectory() as scratch:
        for failure in (failure for failure in failures if {failure.name, failure.half} & set(given.only)):
            turns = halves.setdefault(failure.half, {})
            turns[failure.name] = turn_take(failure, sides[::-1] if len(turns) % 2 else sides,
                                            (given.keep or pathlib.Path(scratch)).resolve())
            rows_print(failure, turns[failure.name])
    for half, turns in halves.items() if given.old else ():
        half_print(half, turns)


if __name__ == "__main__":
    main()
