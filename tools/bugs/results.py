"""The file of results, and the file of arguments that survivors are harmless."""
import json
import os
import re
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any, get_origin, get_type_hints

from .build import Bad
from .trials import SEEDS

FORMAT = 2


@dataclass(frozen=True)
class Settings:
    """What must be equal for a hunt to be resumed."""
    seed: int
    under: list[str]
    program: str  # a digest of the clean simulator and the sources
    compiler: str
    cpu_seconds: float
    hang_seconds: float
    memory_mib: int
    seeds: int = 0  # A farm and format 1 have no such limit, and also make the runs that cannot reach a mutant.
    farm: bool = False  # A timed farm takes the place of the default seeds.


@dataclass
class Outcome:
    """What one kind of hunt has found."""
    seconds: float = 0.0  # of CPU time
    runs: int = 0  # Only runs that reach the mutant's statement are made.
    compared: int = 0  # runs that passed, and whose clean trace hash is known
    provoked: int | None = 0  # those with another hash; format 1 does not say
    caught_by: str | None = None  # a property, "crash", "hang", "memory", or "failure" for a test
    where: str = ""  # the seed or test that caught it
    why: str = ""
    difference: list[str] = field(default_factory=list)  # of the first run that provoked a survivor
    left_out: list[str] = field(default_factory=list)  # runs that the clean build does not pass


@dataclass(frozen=True)
class Result:
    id: str
    rule: str
    file: str
    line: int
    function: str
    diff: str
    hunts: dict[str, Outcome]  # It always has the default seeds.

    def is_caught(self) -> bool:
        return any(outcome.caught_by for outcome in self.hunts.values())


def check_types(record: Any) -> None:
    for name, hint in get_type_hints(type(record)).items():
        kind = (int, float) if hint is float else get_origin(hint) if get_origin(hint) in (list, dict) else hint
        if not isinstance(getattr(record, name), kind):
            raise ValueError(f"'{name}' has the wrong type")


@dataclass
class Results:
    settings: Settings
    planned: int = 0
    mutants: dict[str, Result] = field(default_factory=dict)
    replaced: dict[str, str] = field(default_factory=dict)  # the reason for each ID
    budgets: dict[str, str] = field(default_factory=dict)  # of each hunt beside the default seeds, in their order
    every_hunt: bool = False  # A catch does not spare a mutant the other hunts.

    def next_hunt(self, name: str) -> str | None:
        """The hunt that a mutant still needs, if any."""
        result = self.mutants.get(name)
        if result is None:
            return SEEDS
        wanted = self.budgets if self.every_hunt or not result.is_caught() else {}
        return next((hunt for hunt in wanted if hunt not in result.hunts), None)

    def finished(self) -> int:
        return sum(self.next_hunt(name) is None for name in self.mutants)

    def write(self, path: Path) -> None:
        """Replaces the file atomically."""
        temporary = path.with_name(f"{path.name}.{os.getpid()}.tmp")
        try:
            with temporary.open("w") as file:
                print(json.dumps({"format": FORMAT, **asdict(self)}, indent=1), file=file, flush=True)
                os.fsync(file.fileno())
            temporary.replace(path)
        except OSError as error:
            raise Bad(f"cannot write {path}: {error.strerror}") from error


def read_text(path: Path) -> str:
    try:
        return path.read_text(errors="replace")
    except OSError as error:
        raise Bad(f"cannot read {path}: {error.strerror}") from error


def result_of(data: dict[str, Any], form: int) -> Result:
    if form == FORMAT:
        hunts = {name: Outcome(**outcome) for name, outcome in data.pop("hunts").items()}
    else:
        seed, caught_by = data.pop("seed"), data.pop("caught_by")
        hunts = {SEEDS: Outcome(data.pop("seconds"), seed if caught_by else seed - 1, 0, None, caught_by,
                                f"seed {seed}" if caught_by else "", data.pop("why"), [],
                                [f"seed {other}" for other in data.pop("clean_failures")])}
    if SEEDS not in hunts:
        raise ValueError("a mutant lacks the default seeds")
    return Result(**data, hunts=hunts)


def read_results(path: Path) -> Results:
    try:
        data = json.loads(read_text(path))
        if data["format"] not in (1, FORMAT):
            raise ValueError(f"its format is {data['format']}, not {FORMAT}")
        results = Results(Settings(**data["settings"]), data["planned"],
                          {name: result_of(result, data["format"]) for name, result in data["mutants"].items()},
                          data["replaced"], data.get("budgets", {}), data.get("every_hunt", False))
        for record in (results, results.settings, *results.mutants.values(),
                       *(outcome for result in results.mutants.values() for outcome in result.hunts.values())):
            check_types(record)
        return results
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        raise Bad(f"{path} is not a file of results: {error}") from error


def resume(path: Path | None, settings: Settings, budgets: dict[str, str]) -> Results:
    """Hunts may be added to those of the file."""
    results = read_results(path) if path is not None and path.exists() else Results(settings)
    for name, value in asdict(results.settings).items():
        if value != getattr(settings, name):
            raise Bad(f"{path} cannot be resumed: its {name} is {value}, not {getattr(settings, name)}")
    for name, budget in results.budgets.items():
        if budget != budgets.get(name):
            raise Bad(f"{path} cannot be resumed without its hunt '{name}', which has {budget}")
    results.budgets = budgets
    return results


def read_harmless(path: Path) -> dict[str, str]:
    """Returns the label and the argument for each ID."""
    labels: dict[str, str] = {}
    arguments: dict[str, list[str]] = {}
    name = None
    for number, line in enumerate(read_text(path).splitlines(), 1):
        if not line.strip() or line.startswith("#"):
            continue
        head = re.fullmatch(r"([0-9a-f]{12}) \S+ ((?:model|human)-labelled)", line.rstrip())
        if head and head[1] not in labels:
            name = head[1]
            labels[name], arguments[name] = head[2], []
        elif line[0].isspace() and name is not None:
            arguments[name].append(line.strip())
        else:
            raise Bad(f"{path}:{number}: expected 'ID FILE model-labelled' with a new ID, or an indented argument")
    for name, lines in arguments.items():
        if not lines:
            raise Bad(f"{path}: {name} has no argument")
    return {name: f"{labels[name]}: {' '.join(lines)}" for name, lines in arguments.items()}
