"""A check, and the digest of all that can change its result.

The inputs of a check are:
- its command, and the variables of the environment that tests read,
- the source files that the command names, and what those lead to (scripts.py),
- the sources, headers and flags of the built files that it uses (graph.py), and
- the versions of its tools (versions.py).
"""
import dataclasses
import functools
import hashlib
import os
import pathlib
import re
from collections.abc import Iterable, Sequence

import versions
from graph import Graph, Includes, portable
from scripts import Scripts
from tree import Tree

Command = Sequence[str | pathlib.Path]

PROGRAMS_ENGINE = "sim/programs/"
VARIABLES = re.compile(r"OCTO_\w+|FAMILIES|CRITERION_\w+")  # These can select fewer cases.
WORD = re.compile(r"[\w+]+(?:[-.][\w+]+)*|\w+")


@dataclasses.dataclass
class Check:
    """A command that passes if it exits with `status`."""

    name: str
    command: Command
    status: int = 0
    show: bool = False  # print its output even if it passes
    may_skip: bool = False  # exit status 77 means that the system lacks something
    advice: str = ""  # printed if it fails
    prepares: bool = False  # later checks need what it builds, so it is never left out
    installs: bool = False  # like `prepares`, but a deadline waits for it, so that no package stays half installed
    one_core: bool = False  # it binds itself to its first allowed core, as `octo-sim --memory-hash` does
    part: str = ""  # the name under which its time is added to that of similar checks
    always: bool = False  # the gate runs it even if its inputs are unchanged
    # The built files that it uses, besides those in its command. If the command has a build folder, and this is empty,
    # it uses the whole build.
    needs: Sequence[pathlib.Path] = ()
    inputs: Command = ()  # further inputs: patterns of source files, targets that need not be built, or any text
    exact: bool = False  # it depends on the files that it names, but not on what they lead to, nor on a whole build
    linked: bool = False  # it simulates only linked code, so the engine of unmodified programs is no input


@dataclasses.dataclass
class Digest:
    value: str
    files: set[str]


class Inputs:
    def __init__(self, tree: Tree) -> None:
        self.tree = tree
        self.scripts = Scripts(tree)
        self.includes = Includes(tree)

    @functools.cache
    def graph(self, folder: pathlib.Path) -> Graph:
        """The build must have been configured, and must not be configured again."""
        return Graph(self.includes, folder)

    @functools.cache
    def build_of(self, path: pathlib.Path) -> pathlib.Path | None:
        if path == path.parent:
            return None
        return path if os.path.exists(path / "build.ninja") else self.build_of(path.parent)

    def built(self, words: Iterable[str | pathlib.Path]) -> dict[pathlib.Path, set[str]]:
        """For each build folder among these paths, the files in it. The folder itself is "."."""
        found: dict[pathlib.Path, set[str]] = {}
        for word in map(str, words):
            if word.startswith("/") and (folder := self.build_of(pathlib.Path(word))):
                found.setdefault(folder, set()).add(os.path.relpath(word, folder))
        return found

    def targets(self, check: Check) -> dict[pathlib.Path, set[str]]:
        """What must be built before the check runs."""
        whole = {"all"} if not check.needs and not check.exact else set()
        return {folder: paths & self.graph(folder).steps.keys() | (whole if "." in paths else set())
                for folder, paths in self.built([*check.command, *check.needs]).items()}

    @functools.cache
    def words(self, name: str) -> frozenset[str]:
        content = self.tree.content(name)
        if b"\0" in content[:1000] or name.endswith((".c", ".h")):
            return frozenset()
        words = WORD.findall(self.tree.text(name))
        return frozenset([*words, *(word.partition(".")[0] for word in words)])

    def digest(self, check: Check) -> Digest:
        line = [portable(str(word), self.tree.root) for word in (*check.command, *check.inputs)]
        facts = {repr((check.name, line, check.status)),
                 *(f"{name}={value}" for name, value in os.environ.items() if VARIABLES.fullmatch(name))}
        words = set(WORD.findall(" ".join(line)))
        paths = [os.path.normpath(word) for word in line if word and not re.search(r"\s", word)]
        compiled: set[str] = set()
        generated_from: set[str] = set()
        unbuilt, targets = self.built(check.inputs), self.targets(check)
        for folder, named in self.built([*check.command, *check.needs, *check.inputs]).items():
            graph = self.graph(folder)
            # A test may name a file that Meson has written, but its other files in the build are its own.
            configured = {path for path in named if path.endswith(".service")}
            sources = graph.sources(frozenset(targets.get(folder, set()) | unbuilt.get(folder, set()) | configured),
                                    (PROGRAMS_ENGINE,) * check.linked)
            facts |= sources.recipes
            compiled |= sources.compiled
            generated_from |= sources.others
            words.update(WORD.findall(graph.commands))
        if check.exact:
            files = {name for path in paths for name in self.tree.matching(path)}
        else:
            uses = self.scripts.reached(paths, [path for path in paths[:len(check.command)] if path in self.tree])
            files = uses.files
            facts.update(f"name {name}" for name in uses.listed)
            words.update(*map(self.words, files))
        # A generator takes its data as text, so a scenario among it leads nowhere.
        generators = {path for path in generated_from if path not in self.tree or self.scripts.is_python(path)}
        files |= compiled | generated_from - generators | self.scripts.reached(generators).files
        facts.update(map(self.tree.state, files), versions.used_by(words))
        return Digest(hashlib.sha256("\n".join(sorted(facts)).encode()).hexdigest()[:16], files)
