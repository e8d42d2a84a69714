"""Decides whether a failure has the symptom of a bug's report. README.md describes the key `match`."""
import re
from collections.abc import Callable

from catalog import Problem, Table

VERDICT_KEYS = ("property", "signature", "why")
KEYS = (*VERDICT_KEYS, "faults", "output", "unless")


def as_list(value: object) -> list[object]:
    return value if isinstance(value, list) else [value]


class Symptom:
    def __init__(self, match: object) -> None:
        self.alternatives = [Alternative(table) for table in as_list(match)]
        if not self.alternatives:
            raise Problem("its 'match' has an empty list")

    def is_shown(self, run: Table, output: Callable[[], str]) -> bool:
        """`run` is from octo-sim --json. `output` repeats the run, so it is called only if the answer depends on it."""
        return run["verdict"] == "broken" and any(part.fits(run, output) for part in self.alternatives)


class Alternative:
    def __init__(self, table: object) -> None:
        if not isinstance(table, dict) or not table.keys() - {"unless"} or table.keys() - set(KEYS):
            raise Problem(f"it needs a table 'match' with patterns, whose keys are among {', '.join(KEYS)}")
        self.unless = Symptom(table["unless"]) if "unless" in table else None
        self.patterns: dict[str, list[re.Pattern[str]]] = {key: [] for key in KEYS}
        for key in table.keys() - {"unless"}:
            for pattern in as_list(table[key]) or [None]:
                if not isinstance(pattern, str):
                    raise Problem(f"'match.{key}' must be a string or a list of strings")
                try:
                    self.patterns[key].append(re.compile(pattern, re.MULTILINE))
                except re.error as error:
                    raise Problem(f"'match.{key}' is no regular expression: {error}") from error

    def fits(self, run: Table, output: Callable[[], str]) -> bool:
        faults = [kind for kind, count in run["faults"].items() if count] or ["none"]
        return (all(pattern.search(run[key]) for key in VERDICT_KEYS for pattern in self.patterns[key]) and
                all(any(map(pattern.fullmatch, faults)) for pattern in self.patterns["faults"]) and
                all(pattern.search(output()) for pattern in self.patterns["output"]) and
                not (self.unless and self.unless.is_shown(run, output)))
