#!/usr/bin/env python3
"""Measures the CPU time to the first failure of each scenario in this folder (docs/measurements.md).

The baseline has `aim: off` and no checkpoints. Each trial tries consecutive seeds until one fails, or until it has used
its limit, at which a miss is counted. Trials are kept in BUILD/bench-search/trials.json, and are not made again; with
a higher limit, the misses go on.

It needs Debian's redis-server and tarantool, and micromamba to install Valkey.
"""
import argparse
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import zlib
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
GROUP = 16  # These seeds share a start.
MODES = ("baseline", "default")
SET_ASIDE = "# Set aside"
NOT_INSTALLED = "exits with status 127"

Trial = dict[str, Any]


def folder_prepare(build: pathlib.Path) -> pathlib.Path:
    folder = build / "bench-search/scenarios"
    shutil.copytree(HERE, folder, dirs_exist_ok=True)
    shutil.copy(HERE.parent.parent / "tests/programs/shipped/tarantool/client.lua", folder)
    for path in HERE.glob("*.yaml"):
        text = path.read_text().replace("\nprograms:\n", "\nprograms:\n  aim: off\n")
        (folder / f"{path.stem}.baseline").write_text(text)
    if not (folder / "valkey").exists():
        subprocess.run(["micromamba", "create", "--quiet", "--yes", "--prefix", folder / "valkey",
                        "--override-channels", "--channel", "conda-forge", "valkey-server=9"], check=True)
    return folder


def cpu_seconds() -> float:
    return os.times().children_user + os.times().children_system


def trial_continue(trial: Trial, command: list[str], folder: pathlib.Path, first: int, limit: float) -> None:
    """Runs the rest of a start group, or as much of it as fits the limit."""
    seeds, begin = trial["seeds"], cpu_seconds()
    fit = int(seeds * limit / trial["seconds"]) - seeds + 1 if seeds else GROUP
    last = first + seeds + min(fit, GROUP - seeds % GROUP) - 1
    done = subprocess.run([*command, "--json", "--seeds", f"{first + seeds}..{last}"],
                          cwd=folder, stdout=subprocess.PIPE, text=True)
    runs = [run for run in map(json.loads, done.stdout.splitlines()) if "verdict" in run]
    if done.returncode not in (0, 1) or runs[-1]["property"] == "non-vacuous" or NOT_INSTALLED in str(runs[-1]["why"]):
        raise SystemExit(f"{' '.join(done.args)}: no verdict about the programs: {runs[-1]['why'] if runs else ''}")
    trial.update(seconds=trial["seconds"] + cpu_seconds() - begin, seeds=seeds + len(runs), why=runs[-1]["why"])


def limited(trial: Trial, limit: float) -> Trial:
    if trial["seconds"] < limit:
        return trial
    return {"seconds": limit, "seeds": int(trial["seeds"] * limit / trial["seconds"]), "why": None}


def mean(trials: list[Trial], key: str) -> float:
    return statistics.geometric_mean(trial[key] for trial in trials)


def report(results: dict[str, dict[str, list[Trial]]]) -> None:
    print("| Scenario | Baseline: seeds | CPU s | Default: seeds | CPU s | Ratio |\n|---|---:|---:|---:|---:|---:|")
    ratios: dict[bool, list[float]] = {False: [], True: []}
    for name, modes in results.items():
        aside = SET_ASIDE in (HERE / f"{name}.yaml").read_text()
        ratios[aside].append(mean(modes["default"], "seconds") / mean(modes["baseline"], "seconds"))
        cells = [", ".join(f"{'' if trial['why'] else '>'}{trial['seeds']}" for trial in modes[mode]) +
                 f" | {mean(modes[mode], 'seconds'):.1f}" for mode in MODES]
        print(f"| `{name}`{' (set aside)' * aside} | {' | '.join(cells)} | {ratios[aside][-1]:.2f} |")
    parts = {"the others": ratios[False], "set aside": ratios[True], "all": ratios[False] + ratios[True]}
    for title, part in parts.items():
        if part:
            print(f"| {title}: geometric mean | | | | | {statistics.geometric_mean(part):.2f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("names", nargs="*", default=sorted(path.stem for path in HERE.glob("*.yaml")))
    parser.add_argument("--trials", type=int, default=3)
    parser.add_argument("--limit", type=float, default=300, help="CPU seconds for each trial")
    parser.add_argument("--only", choices=MODES, action="append", help="make only these trials, and print no table")
    arguments = parser.parse_intermixed_args()
    folder = folder_prepare(arguments.build.resolve())
    cache = folder.parent / "trials.json"
    kept = json.loads(cache.read_text()) if cache.exists() else {}
    for name in arguments.names:
        for mode in arguments.only or MODES:
            command = [str(arguments.build.resolve() / "tools/octo-sim"), "--scenario"]
            path = folder / name
            command += [f"{path}.yaml"] if mode == "default" else [f"{path}.baseline", "--no-checkpoints"]
            trials = kept.setdefault(name, {}).setdefault(mode, [])
            trials += [{"seconds": 0, "seeds": 0, "why": None} for _ in range(arguments.trials - len(trials))]
            for number, trial in enumerate(trials[:arguments.trials]):
                # A seed draws similar faults in every scenario, so each trial has seeds of its own.
                first = 1 + GROUP * zlib.crc32(f"{name} {number}".encode())
                while not trial["why"] and trial["seconds"] < arguments.limit:
                    trial_continue(trial, command, folder.parent, first, arguments.limit)
                    cache.write_text(json.dumps(kept, indent=1))
                print(f"{name}, {mode}: {trial['seeds']} seeds, {trial['seconds']:.1f} s: {trial['why']}", flush=True)
    if not arguments.only:
        report({name: {mode: [limited(trial, arguments.limit) for trial in kept[name][mode][:arguments.trials]]
                       for mode in MODES} for name in arguments.names})


if __name__ == "__main__":
    main()
