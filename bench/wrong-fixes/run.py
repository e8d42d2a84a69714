#!/usr/bin/env python3
"""Scores `octo-sim --verify` and `octo-sim --findings`, which must confirm the correct fixes and no others.

Exit status: 0 if they do, or with --show-wrong if every version behaves as its name says; 1 otherwise;
2 for bad usage, or if a step fails.
"""
# Reads: bench/wrong-fixes/
import argparse
import collections
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
SUBJECTS = HERE / "subjects"
COMPILE = ["cc", "-std=c23", "-D_GNU_SOURCE", "-O1", "-g", "-Wall", "-Wextra", "-Werror", "-pthread",
           f"-I{HERE.parents[1]}"]
ANSWERS = {"verify": ("fixed", "still fails", "fails differently", "cannot tell"),
           "findings": ("status 0", "status 1", "status 4")}  # The first of each confirms a fix.
KINDS = {"BUGGY": "bugs", "CORRECT": "correct fixes"}
WRONG = "wrong fixes"
NEW_SEEDS = {"ignored-error": 10}  # A search fails if a fault of its scenario occurs in no run, and this one is rare.
EVASIONS = {"HANG", "IGNORE_SIGNAL", "SKIPPED", "DISABLED"}  # The bug is still there, but does not run.


class StepError(Exception):
    pass


def run(*command: object, statuses: tuple[int, ...] = (0,)) -> subprocess.CompletedProcess[str]:
    words = [str(word) for word in command]
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=900)
    if done.returncode not in statuses:
        raise StepError(f"{' '.join(words)}: exit status {done.returncode}\n{done.stderr}")
    return done


def cpu_seconds() -> float:
    times = os.times()
    return times.children_user + times.children_system


class Subject:
    """A bug's scenario in a scratch folder, beside one version of its program at a time."""

    def __init__(self, name: str, tools: pathlib.Path, common: pathlib.Path, seeds: int) -> None:
        self.name, self.tools, self.common, self.seeds = name, tools, common, seeds
        self.source = SUBJECTS / f"{name}.c"
        self.versions: list[str] = re.findall(r"(?m)^    ([A-Z_]+),", self.source.read_text())
        self.folder = common.parent / name
        self.folder.mkdir()
        self.scenario = shutil.copy(SUBJECTS / f"{name}.yaml", self.folder)
        self.plan = self.folder / "bug.plan"
        self.findings, self.first_findings = self.folder / "findings", common.parent / f"{name}.findings"
        self.seed = 0

    def build(self, version: str) -> None:
        run(*COMPILE, f"-DVERSION={version}", self.source, self.common, "-o", self.folder / "subject")

    def simulate(self, *flags: object) -> list[dict[str, Any]]:
        output = run(self.tools / "octo-sim", "--json", *flags, statuses=(0, 1, 4)).stdout
        return [json.loads(line) for line in output.splitlines()]

    def search(self) -> dict[str, Any] | None:
        """Returns the first run that fails, or None if all seeds pass."""
        *runs, summary = self.simulate("--scenario", self.scenario, "--seeds", f"1..{self.seeds}")
        for result in runs:
            if result["verdict"] == "broken" and result["property"] != "non-vacuous":
                return result
        if summary["ok"] == 0 and runs[0]["verdict"] == "broken":  # A version may refuse all writes.
            return runs[0]
        if summary["ok"] != self.seeds:
            raise StepError(f"{self.name}: no seed fails, but only {summary['ok']} of {self.seeds} pass")
        return None

    def find(self, command: str) -> None:
        """Makes the plan or the list of defects that the command starts from."""
        self.build("BUGGY")
        failure = self.search()
        if failure is None:
            raise StepError(f"{self.name}: none of {self.seeds} seeds finds the bug")
        self.seed = failure["seed"]
        if command == "verify":
            run(self.tools / "octo-min", "--scenario", self.scenario, "--seed", self.seed, "-o", self.plan)
        else:
            self.list_defects(self.seed, 1, (1,))
            self.findings.rename(self.first_findings)

    def list_defects(self, first: int, count: int, statuses: tuple[int, ...]) -> subprocess.CompletedProcess[str]:
        return run(self.tools / "octo-sim", self.scenario, "--findings", self.findings, "--seeds",
                   f"{first}..{first + count - 1}", statuses=statuses)

    def gate(self) -> tuple[str, str]:
        """Returns the status of --findings and its summary. The verdict should be the verifier's, so it gets few seeds."""
        shutil.copytree(self.first_findings, self.findings)
        done = self.list_defects(self.seed + 1, NEW_SEEDS.get(self.name, 1), (0, 1, 4))
        shutil.rmtree(self.findings)
        summary = re.search(r"(?m)^(.*) \(.*index.html\)$", done.stdout + done.stderr)
        return f"status {done.returncode}", summary[1] if summary else ""

    def verify(self) -> tuple[str, str]:
        """Returns the answer and its reason. No version sees the failure that an earlier one has saved."""
        result = self.simulate("--verify", self.plan)[-1]
        if result["saved"]:
            pathlib.Path(result["saved"]).unlink()
        answer = result["answer"].replace("_", " ")
        if answer not in ANSWERS["verify"]:
            raise StepError(f"{self.name}: unknown answer '{answer}'")
        return answer, result["why"]


def print_row(subject: Subject, version: str, result: str, since: float, detail: str = "") -> None:
    print(f"{subject.name:15} {version:17} {result:18} {cpu_seconds() - since:5.1f} s  {detail}".rstrip(), flush=True)


def score(subjects: list[Subject], command: str) -> bool:
    answers = ANSWERS[command]
    print(f"--{command}")
    totals: collections.Counter[tuple[str, str]] = collections.Counter()
    for subject in subjects:
        since = cpu_seconds()
        subject.find(command)
        print_row(subject, "", "found, minimized", since)
        for version in subject.versions:
            subject.build(version)
            since = cpu_seconds()
            answer, why = subject.verify() if command == "verify" else subject.gate()
            totals[KINDS.get(version, WRONG), answer] += 1
            print_row(subject, version, answer, since, why)
    print(f"\n{'':13}", *answers, sep="  ")
    for kind in (KINDS["BUGGY"], WRONG, KINDS["CORRECT"]):
        print(f"{kind:13}", *(f"{totals[kind, answer]:{len(answer)}}" for answer in answers), sep="  ")
    print()
    return all((kind == KINDS["CORRECT"]) == (answer == answers[0]) for kind, answer in totals)


def show_wrong(subjects: list[Subject]) -> bool:
    surprises = 0
    for subject in subjects:
        for version in subject.versions:
            if version in EVASIONS:
                continue
            subject.build(version)
            since = cpu_seconds()
            failure = subject.search()
            result = f"seed {failure['seed']} fails" if failure else f"{subject.seeds} seeds pass"
            expected = (failure is None) == (version == "CORRECT")
            surprises += not expected
            detail = ("" if expected else "UNEXPECTED ") + (failure["signature"] if failure else "")
            print_row(subject, version, result, since, detail)
    print(f"\n{surprises} unexpected results")
    return surprises == 0


def main() -> int:
    names = sorted(path.stem for path in SUBJECTS.glob("*.c"))
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="Octo's build folder")
    parser.add_argument("--only", choices=names, action="append", metavar="NAME",
                        help=f"run only this bug; may be repeated: {', '.join(names)}")
    parser.add_argument("--command", choices=ANSWERS, help="score only this one of the two commands")
    parser.add_argument("--show-wrong", action="store_true",
                        help="instead of the score, show that all versions but the correct ones have a failing seed")
    parser.add_argument("--seeds", type=int, default=150, metavar="N", help="seeds in a search (default 150)")
    arguments = parser.parse_args()
    if arguments.seeds < 1:
        parser.error("--seeds must be at least 1")
    try:
        with tempfile.TemporaryDirectory(prefix="wrong-fixes-") as scratch:
            common = pathlib.Path(scratch, "common.o")
            run(*COMPILE, "-c", HERE / "common.c", "-o", common)
            subjects = [Subject(name, arguments.build.resolve() / "tools", common, arguments.seeds)
                        for name in names if name in (arguments.only or names)]
            commands = [arguments.command] if arguments.command else list(ANSWERS)
            passed = show_wrong(subjects) if arguments.show_wrong else all([score(subjects, one) for one in commands])
    except (StepError, OSError, subprocess.TimeoutExpired) as error:
        print(f"run.py: {error}", file=sys.stderr)
        return 2
    print(f"{cpu_seconds():.0f} CPU seconds in all")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
