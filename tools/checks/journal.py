"""Remembers the checks that have passed, so that an interrupted run can be resumed."""
import hashlib
import os
import pathlib
import re
from collections.abc import Iterable

# The builds do not use these files, so they affect only the checks and scripts that name them.
LOCAL = "*.md", "tests/*/test_*.py", "tests/cluster/*.py", "tests/bugs/*.bug"


class Sources:
    """The source files below `root`, as they are when this is created."""

    def __init__(self, root: pathlib.Path, names: Iterable[str]) -> None:
        self.states: dict[str, str] = {}
        self.mentions: dict[str, set[str]] = {}  # For each script, the base names of the files that it may use.
        for name in sorted(names):
            content = (root / name).read_bytes()
            self.states[name] = f"{name}\0{os.access(root / name, os.X_OK)}\0{hashlib.sha256(content).hexdigest()}"
            if name.endswith(".py") or content.startswith(b"#!"):
                text = content.decode(errors="replace")
                modules = re.findall(r"(?m)^\s*(?:from|import) (\w+)", text)
                self.mentions[name] = {*re.findall(r"[\w.-]+\.(?:md|py|sh)\b", text), *(f"{one}.py" for one in modules)}
        self.local = {name for name in self.states if any(map(pathlib.PurePath(name).match, LOCAL))}

    def reached(self, words: Iterable[str]) -> set[str]:
        """The files among these words, those that they name or import, and so on."""
        reached: set[str] = set()
        new = self.states.keys() & words
        while new:
            reached |= new
            mentioned = {base for name in new for base in self.mentions.get(name, ())}
            new = {name for name in self.states if os.path.basename(name) in mentioned} - reached
        return reached

    def digest(self, command: Iterable[str] | None = None, unused: tuple[str, ...] = ()) -> str:
        """A digest of the files that can affect a command, or else of all, outside the `unused` folders."""
        apart = set() if command is None else self.local - self.reached(command)
        states = (state for name, state in self.states.items() if name not in apart and not name.startswith(unused))
        return hashlib.sha256("\n".join(states).encode()).hexdigest()[:16]


class Journal:
    """A file in which each line says that a check passed or failed, and has the digest of its sources."""

    def __init__(self, path: pathlib.Path, sources: Sources, resume: bool) -> None:
        self.path, self.sources, self.resume = path, sources, resume
        self.narrow = False  # If this is set, a check depends only on the local files that its command reaches.
        self.unused: tuple[str, ...] = ()  # No check depends on these folders.
        # The piece after the last newline is empty, or a line that was not written whole.
        lines = (path.read_text() if path.exists() else "").split("\n")[:-1]
        self.results = {check: result for result, _, check in (line.partition(": ") for line in lines) if check}
        path.write_text("".join(f"{result}: {check}\n" for check, result in self.results.items()))

    def digest(self, check: str) -> str:
        return self.sources.digest(check.split() if self.narrow else None, self.unused)

    def has_passed(self, check: str) -> bool:
        return self.resume and self.results.get(check) == f"passed {self.digest(check)}"

    def record(self, check: str, good: bool) -> None:
        with self.path.open("a") as file:
            file.write(f"{'passed' if good else 'failed'} {self.digest(check)}: {check}\n")
