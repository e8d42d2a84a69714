"""Decides whether a failure has the symptom of a bug's report. README.md describes the keys `match` and `minimized`."""
import re
from collections.abc import Callable

from catalog import Problem, Table

VERDICT_KEYS = ("property", "signature", "why")
KEYS = {"match": (*VERDICT_KEYS, "faults", "output", "unless"),
        "minimized": (*VERDICT_KEYS, "faults", "output", "plan", "unless")}


def as_list(value: object) -> list[object]:
    return value if isinstance(value, list) else [value]


class Symptom:
    def __init__(self, match: object, name: str = "match") -> None:
        self.alternatives = [Alternative(table, name) for table in as_list(match)]
        if not self.alternatives:
            raise Problem(f"its '{name}' has an empty list")

    def is_shown(self, run: Table, output: Callable[[], str]) -> bool:
        """`run` is from octo-sim --json. `output` repeats the run, so it is called only if the answer depends on it.
        For `minimized`, the run also has the member `plan`, with the text of its plan."""
        return run["verdict"] == "broken" and any(part.fits(run, output) for part in self.alternatives)

    def admits(self, signature: str) -> bool:
        """Says whether a failure with this signature, which begins with its property, can have the symptom."""
        known = {"signature": signature, "property": signature.partition(":")[0]}
        return any(all(pattern.search(text) for key, text in known.items() for pattern in part.patterns[key])
                   for part in self.alternatives)


class Alternative:
    def __init__(self, table: object, name: str) -> None:
        keys = KEYS[name]
        if not isinstance(table, dict) or not table.keys() - {"unless"} or table.keys() - set(keys):
            raise Problem(f"it needs a table '{name}' with patterns, whose keys are among {', '.join(keys)}")
        self.unless = Symptom(table["unless"], name) if "unless" in table else None
        self.patterns: dict[str, list[re.Pattern[str]]] = {key: [] for key in KEYS["minimized"]}
        for key in table.keys() - {"unless"}:
            for pattern in as_list(table[key]) or [None]:
                if not isinstance(pattern, str):
                    raise Problem(f"'{name}.{key}' must be a string or a list of strings")
                try:
                    self.patterns[key].append(re.compile(pattern, re.MULTILINE))
                except re.error as error:
                    raise Problem(f"'{name}.{key}' is no regular expression: {error}") from error

    def fits(self, run: Table, output: Callable[[], str]) -> bool:
        faults = [kind for kind, count in run["faults"].items() if count] or ["none"]
        return (all(pattern.search(run[key]) for key in (*VERDICT_KEYS, "plan") for pattern in self.patterns[key]) and
                all(any(map(pattern.fullmatch, faults)) for pattern in self.patterns["faults"]) and
                all(pattern.search(output()) for pattern in self.patterns["output"]) and
                not (self.unless and self.unless.is_shown(run, output)))
