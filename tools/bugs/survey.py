"""What the clean build does in each run: its trace hash, and the statements that it reaches.

Runs are made when they are first needed. A file in the build folder keeps them until the build changes.
"""
import base64
import collections
import concurrent.futures
import contextlib
import json
import sys
import tempfile
import threading
import zlib
from dataclasses import asdict, dataclass
from pathlib import Path

from .probes import VARIABLE
from .process import Limits, Run, Runner
from .programs import Programs
from .rules import digest
from .trials import Trial


@dataclass(frozen=True)
class Reference:
    run: Run
    reached: bytes


class Survey:
    def __init__(self, programs: Programs, runner: Runner, jobs: int) -> None:
        self.programs, self.runner, self.jobs = programs, runner, jobs
        self.path = programs.build.folder / f"survey-{digest(programs.identity(), programs.layout.positions)}.jsonl"
        self.known: dict[str, Reference] = {}
        self.lock = threading.Lock()  # protects the file and `locks`
        self.locks: dict[str, threading.Lock] = collections.defaultdict(threading.Lock)
        for other in set(self.path.parent.glob("survey-*.jsonl")) - {self.path}:
            other.unlink()
        for line in self.path.read_bytes().splitlines() if self.path.exists() else []:
            with contextlib.suppress(ValueError, TypeError, zlib.error):  # A run whose line is torn is made again.
                key, run, reached = json.loads(line)
                self.known[key] = Reference(Run(**run), zlib.decompress(base64.b64decode(reached)))

    def key(self, trial: Trial, limits: Limits) -> str:
        return digest(repr(trial), limits, self.programs.version(trial.target))

    def make(self, trial: Trial, limits: Limits) -> Reference:
        with tempfile.NamedTemporaryFile(dir=self.programs.scratch) as file:
            file.truncate(self.programs.layout.size)
            run = trial.run(self.runner, self.programs.probed(trial.target), limits, **{VARIABLE: file.name})
            return Reference(run, Path(file.name).read_bytes())

    def reference(self, trial: Trial, limits: Limits) -> Reference:
        key = self.key(trial, limits)
        with self.lock:
            lock = self.locks[key]
        with lock:
            if key not in self.known:
                made = self.known[key] = self.make(trial, limits)
                line = json.dumps([key, asdict(made.run), base64.b64encode(zlib.compress(made.reached)).decode()])
                if made.run.failure is None or made.run.hash is not None:  # Other failures may come from the load.
                    with self.lock, self.path.open("a") as file:
                        file.write(f"\n{line}")
            return self.known[key]

    def complete(self, what: str, trials: list[Trial], limits: Limits) -> None:
        """Makes the missing runs in parallel."""
        missing = [trial for trial in trials if self.key(trial, limits) not in self.known]
        if missing:
            print(f"octo-bugs: making {len(missing)} clean runs for the hunt '{what}'", file=sys.stderr)
        with concurrent.futures.ThreadPoolExecutor(self.jobs) as pool:
            list(pool.map(lambda trial: self.reference(trial, limits), missing))
