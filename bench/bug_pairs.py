#!/usr/bin/env python3
"""Plants the kernel's bugs in pairs, and counts the pairs for which --findings lists both.

It draws from the bugs of tests/bugs/ that need no special flags, and passes over those that fail none of the seeds
alone. A failing seed or an entry belongs to a bug if the program with only that bug fails it with the same signature.

exit status: 0 both are listed in nine of ten pairs whose seeds show both; 1 otherwise
"""
import argparse
import concurrent.futures
import copy
import json
import random
import runpy
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

BUGS = runpy.run_path(str(Path(__file__).resolve().parent.parent / "tools/octo-bugs"))
SPECIAL = {"nodes", "ops", "faults", "flags", "plan", "program", "test"}
FLAGS = ["--nodes", "5", "--host", "kernel"]
SAMPLES = 3  # So many seeds of each signature are traced to a bug.


def run(program: Path, *words: object) -> list[dict[str, Any]]:
    done = subprocess.run([program, "--json", *map(str, words)], text=True, capture_output=True)
    return [json.loads(line) for line in done.stdout.splitlines()]


def repeats(program: Path, signature: str, *words: object) -> bool:
    return any(line.get("signature") == signature for line in run(program, *words))


def draw(build: Any, options: argparse.Namespace) -> Iterator[Any]:
    bugs = [bug for bug in BUGS["load"](None) if bug.head.get("host") == "kernel" and not SPECIAL & bug.head.keys()]
    random.Random(options.seed).shuffle(bugs)
    for bug in bugs:
        if any(line.get("signature") for line in run(build.bug_program(bug), *FLAGS, "--seeds", options.seeds)):
            yield bug
        else:
            print(f"{bug.name}: fails none of the seeds", flush=True)


def judge(build: Any, options: argparse.Namespace, pair: tuple[Any, Any]) -> tuple[bool, bool]:
    """Returns whether the seeds show both bugs, and whether both are listed."""
    both = copy.copy(pair[0])
    both.name, both.changes = "+".join(bug.name for bug in pair), pair[0].changes + pair[1].changes
    try:
        program = build.bug_program(both)
    except BUGS["Bad"]:
        print(f"{both.name}: cannot be planted together", flush=True)
        return False, False
    alone = [build.bug_program(bug) for bug in pair]
    seeds: dict[str, list[int]] = {}
    for line in run(program, *FLAGS, "--seeds", options.seeds, "--keep-going"):
        if line.get("signature"):
            seeds.setdefault(line["signature"], []).append(line["seed"])
    shown = [any(repeats(one, signature, *FLAGS, "--seed", seed)
                 for signature, failing in seeds.items() for seed in failing[:SAMPLES]) for one in alone]
    with tempfile.TemporaryDirectory() as folder:
        limit = ["--for", options.time] if options.time else []
        summary = run(program, *FLAGS, "--seeds", options.seeds, *limit, "--jobs", 1, "--findings", folder)[-1]
        listed = [any(repeats(one, defect["signature"], "--replay", defect["plan"])
                      for defect in summary["defects"] if defect["plan"]) for one in alone]
    print(f"{both.name}: the seeds show {sum(shown)}, and {len(summary['defects'])} entries in {summary['runs']} runs "
          f"list {sum(listed)}", flush=True)
    return all(shown), all(listed)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path, help="a build folder, which is used as it is")
    parser.add_argument("--seed", type=int, default=1, help="of the choice of bugs")
    parser.add_argument("--pairs", type=int, default=10)
    parser.add_argument("--seeds", default="1..300", metavar="A..B")
    parser.add_argument("--time", help="a limit for each --findings; without one, the result does not depend on the load")
    parser.add_argument("--jobs", type=int, default=1)
    options = parser.parse_args()
    build = BUGS["Build"](options.build)
    build.read_commands()
    bugs = draw(build, options)
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        futures = [pool.submit(judge, build, options, (next(bugs), next(bugs))) for _ in range(options.pairs)]
        results = [future.result() for future in futures]
    shown = [listed for is_shown, listed in results if is_shown]
    print(f"both are listed in {sum(shown)} of {len(shown)} pairs whose seeds show both, "
          f"and in {sum(listed for _, listed in results)} of all {len(results)}")
    return 0 if shown and 10 * sum(shown) >= 9 * len(shown) else 1


if __name__ == "__main__":
    sys.exit(main())
