"""Runs octo-sim --findings, which prints nothing until it ends, and prints a line of JSON whenever its list changes.

usage: watch.py FOLDER COMMAND...

A line has the counts of runs, and the entries. An entry comes with the text of its plan when that is its first, and
when the minimizer has finished a task. The plans in between are too many to replay.
"""
import contextlib
import json
import pathlib
import re
import select
import subprocess
import sys

from catalog import Table
from meter import pidfd_open

POLL_SECONDS = 0.25
STORY = "\n# What happens:"  # ends the plan of a finished task


def list_read(folder: pathlib.Path) -> Table:
    """docs/internals/formats.md describes state.txt."""
    head, *records = (dict(re.findall(r"(?m)^([a-z-]+) ?(.*)", record))
                      for record in (folder / "state.txt").read_text(errors="replace").split("\n\n"))
    entries = [{"name": record["folder"], "signature": record["signature"], "runs": int("".join(re.findall(r"\bruns=(\d+)", record.get("latest", ""))) or 0),
                "plan": record["has-plan"] == "1" and (folder / record["folder"] / "failure.plan").read_text()}
               for record in records if "defect" in record]
    return {"runs": int(head["runs"]), "undecided": int(head["undecided"]), "entries": entries}


def watch(folder: pathlib.Path, words: list[str]) -> int:
    child = subprocess.Popen(words, stdout=subprocess.DEVNULL)
    ending, has_ended, before = pidfd_open(child.pid), False, ""
    told: set[tuple[str, str]] = set()
    while not has_ended:
        has_ended = bool(select.select([ending], [], [], POLL_SECONDS)[0])
        with contextlib.suppress(FileNotFoundError):  # There is no list yet, or an entry has just joined another one.
            state = list_read(folder)
            for entry in state["entries"]:
                if plan := entry["plan"]:
                    stage = entry["name"], plan.partition(STORY)[2]
                    entry["plan"] = stage not in told and plan
                    told |= {stage, (entry["name"], "")}
            if (line := json.dumps(state)) != before:
                print(before := line, flush=True)
    return child.wait() if child.wait() >= 0 else 128 - child.wait()


if __name__ == "__main__":
    sys.exit(watch(pathlib.Path(sys.argv[1]), sys.argv[2:]))
