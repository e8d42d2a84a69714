"""Remembers in which order the long stages last began, and with which seeds."""
import pathlib
import random
import re

from scope import Stage

SEEDS_APART = 100_000  # More than a stage uses, and a whole number of start groups.


class Rotation:
    """A file with a line "STAGE SEED-BASE" for each stage. The most recent one is last."""

    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        lines = re.findall(r"(?m)^(\w+) (\d+)\n", path.read_text() if path.exists() else "")
        self.bases = {name: int(base) for name, base in lines}

    def least_recent(self, stages: list[Stage]) -> Stage:
        places = {name: place for place, name in enumerate(self.bases)}
        return min(stages, key=lambda stage: places.get(stage.__name__, -1))

    def begin(self, stage: Stage, resume: bool) -> int:
        """Returns the number after which the stage's seeds begin. Only a resumed stage gets the same one again."""
        last = self.bases.pop(stage.__name__, 0)
        self.bases[stage.__name__] = last if resume and last else random.randrange(1, 10_000_000) * SEEDS_APART
        self.path.write_text("".join(f"{name} {base}\n" for name, base in self.bases.items()))
        return self.bases[stage.__name__]
