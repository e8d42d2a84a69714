#!/usr/bin/env python3
"""Scores the search, octo-min and `octo-sim --verify` on the mistakes of the Raft store.

With --search, it gives the first of 64 seeds of store.yaml that fails with each mistake. With --cpu, it gives the CPU
seconds of all processes up to the first failure instead, however many seeds that takes. Otherwise,
for each mistake it records a failing run with many faults, minimizes that, and verifies the result after three harmless
rebuilds and after the fix. FOLDER keeps each plan and result, and a step whose file is there is not repeated.
A name that ends in .plan is a failure of another program, which is only minimized.
"""
import argparse
import importlib
import json
import pathlib
import re
import resource
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "real-bugs"))
meter = importlib.import_module("meter")

MISTAKES = ["log-not-synced", "rename-not-synced", "torn-tail-kept", "lease-never-expires", "read-before-barrier",
            "unknown-as-refused", "id-reused", "members-from-flags"]
SET_ASIDE = ["snapshot-not-isolated", "old-lease-ignored", "bootstrap-when-alone", "old-member-kept"]
NEWER = ["heartbeat-commits", "term-forgotten", "truncation-not-stored", "snapshot-in-place", "stale-snapshot-installed",
         "restore-merges", "sessions-not-saved", "transfer-not-aborted"]
REBUILDS = ["logging", "slow-start", "flags"]
ANSWERS = {0: "fixed", 1: "fails", 4: "cannot tell"}
FAULT = re.compile(r"(?m)^(?:crash|crash-at-io|partition|pause|damage|action|release|client-fault|step) (?!.* none$)")
SMALL = re.compile(r"(?m)^(?:message-\w+|connection-reset|preemption|clock|disk|file-kept|file-lost|file-fault|look-up) ")
NOISY_FAULTS = 6
PLAIN_SEEDS = 16
SEEDS = 64
LAST_SEED = 1000000


def cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Subject:
    def __init__(self, tools: pathlib.Path, folder: pathlib.Path, name: str, compiled: bool) -> None:
        self.tools, self.name, self.compiled = tools, name, compiled
        self.folder = folder / pathlib.Path(name).stem
        self.foreign = name.endswith(".plan")
        self.given = pathlib.Path(name).resolve() if self.foreign else self.folder / "given.plan"
        self.small = self.folder / "small.plan"
        self.programs = HERE.parent.parent if self.foreign else self.folder if compiled else self.folder / "programs"
        self.folder.mkdir(parents=True, exist_ok=True)

    def tool(self, name: str, *words: object) -> subprocess.CompletedProcess[str]:
        done = subprocess.run([self.tools / name, *map(str, words)], cwd=self.programs, capture_output=True, text=True)
        if done.returncode not in ANSWERS:
            sys.exit(f"{self.name}: {name} ended with {done.returncode}: {done.stderr}")
        return done

    def compile(self, mistake: str, rebuild: str = "plain") -> None:
        if not self.foreign and not self.compiled:
            subprocess.run([HERE / "compile", self.programs, mistake, rebuild], check=True)

    def fails(self, *words: object) -> bool:
        run = json.loads(self.tool("octo-sim", "--json", *words).stdout)
        return run["property"] not in (None, "non-vacuous")

    def search(self) -> list[str]:
        """Returns the first failing seed, and the property that it breaks."""
        self.compile(self.name)
        for seed in range(1, SEEDS + 1):
            done = self.tool("octo-sim", "--json", "--scenario", "./store.yaml", "--seed", seed)
            run = json.loads(done.stdout)
            if ANSWERS[done.returncode] == "cannot tell" or run["property"] == "non-vacuous":
                sys.exit(f"{self.name}: seed {seed} has no verdict about the store: {run['why']}")
            if run["property"] is not None:
                return [str(seed), run["property"]]
        return ["none", ""]

    def search_within(self, cap: float) -> list[str]:
        """Returns the CPU seconds up to the first failure, the number of finished runs, and the failure's signature."""
        self.compile(self.name)
        words = [self.tools / "octo-sim", "--json", "--scenario", "./store.yaml", "--seeds", f"1..{LAST_SEED}"]
        runs = 0
        with meter.Command(words, self.programs, cap) as command:
            for seconds, line in command:
                run = json.loads(line)
                if seconds > cap:
                    break
                if run.get("summary"):
                    continue
                runs += 1
                if run["verdict"] == "broken" and run["property"] != "non-vacuous":
                    return [f"{seconds:.1f}", str(runs), run["signature"]]
        if command.seconds < cap:
            sys.exit(f"{self.name}: the search ended with {command.status} after {runs} runs: {command.errors}")
        return [f"over {cap:g}", str(runs), ""]

    def record(self) -> None:
        """Takes a failing seed, or else mixes the mistake's plan with a seed's faults, and leaves out its waits."""
        mixed, recorded = self.folder / "mixed.plan", self.folder / "recorded.plan"
        plan = (HERE / "plans" / f"{self.name}.plan").read_text()
        for seed in range(1, PLAIN_SEEDS + 1):
            if (self.fails("--scenario", "./store.yaml", "--seed", seed, "--record", recorded)
                    and len(FAULT.findall(recorded.read_text())) >= NOISY_FAULTS):
                recorded.rename(self.given)
                return
        for seed in range(1, SEEDS + 1):
            mixed.write_text(re.sub(r"(?m)^seed .*", f"seed {seed}", plan).replace("base calm", "base seeded"))
            if not self.fails("--replay", mixed, "--record", recorded):
                continue
            text = re.sub(r'(?m)^wait .*\n', "", recorded.read_text())
            recorded.write_text(text)
            if len(FAULT.findall(text)) >= NOISY_FAULTS and self.fails("--replay", recorded):
                recorded.rename(self.given)
                return
        sys.exit(f"{self.name}: none of {SEEDS} seeds fails with its plan")

    def minimize(self) -> list[str]:
        self.compile(self.name)
        if not self.given.exists():
            self.record()
        began = cpu_seconds()
        if not self.fails("--replay", self.given):
            sys.exit(f"{self.given} does not fail")
        replayed = cpu_seconds()
        done = self.tool("octo-min", self.given, "-o", self.small, "--for", "1h")
        runs = (cpu_seconds() - replayed) / (replayed - began)
        (self.folder / "min.log").write_text(done.stderr + done.stdout)
        given, small = self.given.read_text(), self.small.read_text()
        counts = [f"{len(kind.findall(given))} to {len(kind.findall(small))}" for kind in (FAULT, SMALL)]
        return [*counts, f"{runs:.0f}", "".join(re.findall(r"(?m)^rate (\S+)", small))]

    def verify(self) -> list[str]:
        answers = []
        for mistake, rebuild in [(self.name, rebuild) for rebuild in REBUILDS] + [("correct", "plain")]:
            self.compile(mistake, rebuild)
            done = self.tool("octo-sim", "--verify", self.small)
            (self.folder / f"{rebuild}.log").write_text(done.stderr + done.stdout)
            answers.append("fails differently" if "fails differently" in done.stdout else ANSWERS[done.returncode])
        self.compile(self.name)
        return answers

    def row(self, verifies: bool) -> list[str]:
        cells = [self.folder.name]
        for step in [self.minimize, self.verify] if verifies and not self.foreign else [self.minimize]:
            kept = self.folder / f"{step.__name__}.json"
            if not kept.exists():
                kept.write_text(json.dumps(step()))
            cells += json.loads(kept.read_text())
        return cells


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("names", nargs="*", help="default: the eight that Octo is tuned on; in a search, all")
    parser.add_argument("--search", action="store_true", help="only search")
    parser.add_argument("--cpu", type=float, metavar="SECONDS", help="only search, for at most this CPU time for each name")
    parser.add_argument("--compiled", action="store_true", help="search with the programs that are in FOLDER/NAME")
    parser.add_argument("--no-verify", action="store_true", help="only minimize")
    arguments = parser.parse_args()
    searches = arguments.search or arguments.cpu is not None
    if arguments.cpu is not None and not arguments.cpu > 0:
        parser.error("--cpu needs a positive number")
    if arguments.compiled and not searches:
        parser.error("--compiled needs --search or --cpu")
    names = arguments.names or MISTAKES + (SET_ASIDE + NEWER if searches else [])
    for name in names:
        if arguments.compiled and not (arguments.folder / name / "store").exists():
            parser.error(f"{arguments.folder / name} has no compiled store")
    columns = ["Failure", "Faults", "Small lines", "Cost in runs", "Rate", *REBUILDS, "the fix"]
    if arguments.cpu:
        columns = ["Mistake", "CPU seconds", "Runs", "Failure"]
    elif arguments.search:
        columns = ["Mistake", "First failing seed", "Property"]
    print("| " + " | ".join(columns) + " |\n" + "|---" * len(columns) + "|")
    for name in names:
        subject = Subject(arguments.build.resolve() / "tools", arguments.folder.resolve(), name, arguments.compiled)
        if searches:
            label = name + (" (set aside)" if name in SET_ASIDE else "")
            cells = [label, *(subject.search_within(arguments.cpu) if arguments.cpu else subject.search())]
        else:
            cells = subject.row(not arguments.no_verify)
        print("| " + " | ".join(cells) + " |", flush=True)


if __name__ == "__main__":
    main()
