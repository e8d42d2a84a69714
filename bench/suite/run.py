#!/usr/bin/env python3
"""Searches the distributed systems of examples/programs, and prints the figures of docs/findings.md.

A case is the name of a folder there, or an entry of published.toml, which is a folder with a few edits. It is copied
to BUILD/suite/CASE, and its seeds are run in order until it has had its CPU time. The search of a folder goes around
its known defects, and that for a published fault ends when it is found. BUILD/suite/CASE.ndjson keeps the results, so
a search goes on where it stopped, unless its files have changed.
"""
import argparse
import fnmatch
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import tomllib
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
EXAMPLES = HERE.parent.parent / "examples/programs"
FINDINGS = EXAMPLES / "findings/clusters"
GROUP = 16  # These seeds share a start.
SAFE_SECONDS, PUBLISHED_SECONDS = 1800, 900
GUESSED_RUN_SECONDS = 45

Case = dict[str, Any]
Batch = dict[str, Any]  # One command: the digest of the files, its CPU seconds, and its runs.


def cases_read() -> dict[str, Case]:
    folders = sorted(path.stem for path in EXAMPLES.glob("*/*.yaml")
                     if path.stem == path.parent.name and "# Needs from " in path.read_text())
    return tomllib.loads((HERE / "published.toml").read_text()) | {name: {"folder": name} for name in folders}


def files_of(case: Case) -> dict[str, str]:
    """Returns the text files of a folder with the case's edits, and without any second scenario."""
    files = {path.name: path.read_text() for path in sorted((EXAMPLES / case["folder"]).iterdir())
             if path.is_file() and path.suffix != ".gz" and (path.suffix != ".yaml" or path.stem == case["folder"])}
    if "client" in case:
        files["client.py"] = (HERE / case["client"]).read_text()
    for old, new in case.get("edits", []):
        if sum(text.count(old) for text in files.values()) != 1:
            raise SystemExit(f"{old!r} does not occur exactly once in the folder {case['folder']}")
        files = {name: text.replace(old, new) for name, text in files.items()}
    return files


def defects_of(name: str) -> str:
    """Returns the text of a folder's file for --known, with absolute paths."""
    path = FINDINGS / f"{name}.known"
    return path.read_text().replace("\navoid ", f"\navoid {FINDINGS}/") if path.exists() else ""


def cpu_seconds() -> float:
    return os.times().children_user + os.times().children_system


class Search:
    def __init__(self, build: pathlib.Path, name: str, case: Case) -> None:
        self.build, self.name, self.case, self.files = build, name, case, files_of(case)
        self.folder = build / "suite" / name
        self.log = self.folder.with_suffix(".ndjson")
        self.digest = hashlib.sha256(json.dumps([self.files, defects_of(name)]).encode()).hexdigest()[:16]
        lines = self.log.read_text().splitlines() if self.log.exists() else []
        self.batches: list[Batch] = [batch for batch in map(json.loads, lines) if batch["files"] == self.digest]

    def seconds(self) -> float:
        return float(sum(batch["seconds"] for batch in self.batches))

    def runs(self) -> list[dict[str, Any]]:
        return [run for batch in self.batches for run in batch["runs"]]

    def failures(self) -> dict[str, dict[str, Any]]:
        """A batch ends with the first run of a signature, so that has the CPU time of all batches up to there."""
        found: dict[str, dict[str, Any]] = {}
        seconds = 0.0
        for batch in self.batches:
            seconds += batch["seconds"]
            for run in batch["runs"]:
                if run["verdict"] != "ok":
                    first = {"seconds": seconds, "seeds": []}
                    found.setdefault(run["signature"] or run["verdict"], first)["seeds"].append(run["seed"])
        return found

    def is_found(self) -> bool:
        return any(fnmatch.filter(self.failures(), pattern) for pattern in self.case.get("signatures", []))

    def batch_run(self, limit: float, first: int) -> None:
        done = max([first - 1, *(run["seed"] for run in self.runs())])
        cost = self.seconds() / len(self.runs()) if self.batches else GUESSED_RUN_SECONDS
        count = min(GROUP - done % GROUP, 1 + int((limit - self.seconds()) / cost))
        known = self.folder.with_suffix(".known")
        known.write_text(defects_of(self.name) + "".join(f"{signature}\n" for signature in self.failures()))
        command = [str(self.build / "tools/octo-sim"), "--scenario", str(self.folder / f"{self.case['folder']}.yaml"),
                   "--seeds", f"{done + 1}..{done + count}", "--known", str(known), "--json"]
        begin = cpu_seconds()
        ended = subprocess.run(command, capture_output=True, text=True)
        runs = [{key: run[key] for key in ("seed", "verdict", "signature", "why", "build", "nodes", "unread_nodes")}
                for run in map(json.loads, ended.stdout.splitlines()) if "verdict" in run]
        if not runs:
            raise SystemExit(f"{' '.join(command)}: no run has a verdict\n{ended.stderr}")
        self.batches.append({"files": self.digest, "seconds": round(cpu_seconds() - begin, 1), "runs": runs})
        with self.log.open("a") as log:
            print(json.dumps(self.batches[-1]), file=log)

    def run(self, limit: float, first: int) -> None:
        if self.seconds() >= limit or self.is_found():
            return
        shutil.copytree(EXAMPLES / self.case["folder"], self.folder, dirs_exist_ok=True,
                        ignore=shutil.ignore_patterns("installed", "*.yaml"))
        for name, text in self.files.items():
            (self.folder / name).write_text(text)
        subprocess.run([EXAMPLES / "install", self.folder], check=True)
        while self.seconds() < limit and not self.is_found():
            self.batch_run(limit, first)

    def report(self) -> None:
        outcome = "" if "signatures" not in self.case else ", found" if self.is_found() else ", not found"
        print(f"{self.name}: {len(self.runs())} runs, {self.seconds():.0f} CPU s{outcome}", flush=True)
        if unread := sum(len(run.get("unread_nodes", ())) == run.get("nodes") for run in self.runs()):
            print(f"    {unread} runs have no final reads", flush=True)
        for signature, first in self.failures().items():
            seeds = ", ".join(map(str, first["seeds"][:8]))
            print(f"    after {first['seconds']:.0f} s: {signature} ({len(first['seeds'])} runs: {seeds})", flush=True)


def main() -> None:
    cases = cases_read()
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("names", nargs="*", metavar="case", help=f"default: {', '.join(cases)}")
    parser.add_argument("--seconds", type=float, help=f"CPU time of each case in all; 0 only reports (default: "
                        f"{PUBLISHED_SECONDS} for a published fault, and {SAFE_SECONDS} for a folder)")
    parser.add_argument("--first", type=int, default=1, help="the lowest seed, to add to a search made elsewhere")
    arguments = parser.parse_intermixed_args()
    if unknown := [name for name in arguments.names if name not in cases]:
        parser.error(f"there is no case '{unknown[0]}'")
    for name in arguments.names or cases:
        search = Search(arguments.build.resolve(), name, cases[name])
        default = PUBLISHED_SECONDS if "signatures" in cases[name] else SAFE_SECONDS
        search.run(default if arguments.seconds is None else arguments.seconds, arguments.first)
        search.report()


if __name__ == "__main__":
    main()
