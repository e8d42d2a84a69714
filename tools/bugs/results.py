"""The file of results, and the file of arguments that survivors are harmless."""
import json
import os
import re
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any, get_origin, get_type_hints

from .build import Bad

FORMAT = 1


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


@dataclass(frozen=True)
class Result:
    id: str
    rule: str
    file: str
    line: int
    function: str
    diff: str
    seed: int  # This and the next three are those of hunt.Outcome. A survivor's time is the limit.
    seconds: float
    caught_by: str | None
    why: str
    clean_failures: list[int]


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


def read_results(path: Path) -> Results:
    try:
        data = json.loads(read_text(path))
        if data["format"] != FORMAT:
            raise ValueError(f"its format is {data['format']}, not {FORMAT}")
        results = Results(Settings(**data["settings"]), data["planned"],
                          {name: Result(**result) for name, result in data["mutants"].items()}, data["replaced"])
        for record in (results, results.settings, *results.mutants.values()):
            check_types(record)
        return results
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        raise Bad(f"{path} is not a file of results: {error}") from error


def resume(path: Path | None, settings: Settings) -> Results:
    if path is None or not path.exists():
        return Results(settings)
    results = read_results(path)
    for name, value in asdict(results.settings).items():
        if value != getattr(settings, name):
            raise Bad(f"{path} cannot be resumed: its {name} is {value}, not {getattr(settings, name)}")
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
