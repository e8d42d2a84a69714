"""What the targets of a configured build are made from. Nothing has to be compiled to find that."""
import dataclasses
import functools
import hashlib
import os
import pathlib
import re
from collections.abc import Iterable

from scripts import declared
from tree import Tree

BLOCK = re.compile(r"(?m)^(build|rule) (.*)\n((?: .*\n)*)")
INCLUDE = re.compile(rb'(?m)^[ \t]*#[ \t]*include[ \t]*(?:["<]([^">\n]+)[">])?')
EMBED = re.compile(r'(?m)^#embed "([^"\n]+)"')
COMPILED = ".c", ".h", ".cpp", ".def"
# The system's headers include these, and the compiler prefers a file of that name in a folder of the project.
STANDARD = [b"errno.h", b"features.h", b"limits.h", b"signal.h", b"stdint.h", b"string.h", b"time.h"]


def portable(text: str, root: pathlib.Path) -> str:
    """The same in every checkout, wherever it and Python are."""
    def relative(match: re.Match[str]) -> str:
        """A checkout at /octo is no part of tools/octo-sim or share/doc/octo/, but it is a part of -I/octo."""
        before = text[max(match.start() - 3, 0):match.start()]
        if re.search(r"[\w.+-]\Z", before) and not re.search(r"(?<![\w.])-[A-Z]\Z", before):
            return match[0]
        return "" if match[0].endswith("/") else "."

    inside = re.sub(re.escape(str(root)) + r"(?:/|(?![\w.+-]))", relative, text)
    return re.sub(r"/[^\s'\"]*/python3[\d.]*\b", "python3", inside)


def paths_of(text: str) -> list[str]:
    return [re.sub(r"\$(.)", r"\1", word) for word in re.findall(r"(?:\$.|[^\s$|])+", text)]


@dataclasses.dataclass
class Step:
    recipe: str  # its outputs, inputs, command and flags
    inputs: list[str]  # from the build folder


@dataclasses.dataclass
class Sources:
    recipes: set[str] = dataclasses.field(default_factory=set)  # digests
    compiled: set[str] = dataclasses.field(default_factory=set)  # sources and headers
    others: set[str] = dataclasses.field(default_factory=set)  # generators and their data


class Includes:
    """Follows each #include, whatever conditions surround it."""

    def __init__(self, tree: Tree) -> None:
        self.tree = tree

    @functools.cache
    def direct(self, name: str) -> frozenset[str]:
        """The builds search only folders above a file. An #include of a macro could be any file."""
        headers = INCLUDE.findall(self.tree.content(name))
        if b"" in headers:
            return self.tree.matching(".")
        folders = [str(folder) for folder in pathlib.PurePath(name).parents]
        return frozenset(path for header in headers + STANDARD for folder in folders
                         if (path := os.path.normpath(f"{folder}/{header.decode(errors='replace')}")) in self.tree)

    def closure(self, names: Iterable[str]) -> set[str]:
        found, new = set(), set(names)
        while new:
            found |= new
            new = {header for name in new if name.endswith(COMPILED) for header in self.direct(name)} - found
        return found


class Graph:
    """The steps of FOLDER/build.ninja. A meson.build is no input: only the steps that it yields are."""

    def __init__(self, includes: Includes, folder: pathlib.Path) -> None:
        self.includes, self.tree, self.folder = includes, includes.tree, folder
        self.steps: dict[str, Step] = {}
        rules = {"phony": ""}
        text = portable((folder / "build.ninja").read_text(), self.tree.root).replace("$\n", "")
        for kind, head, variables in BLOCK.findall(text):
            if kind == "rule":
                rules[head] = variables
                continue
            outputs, rest = re.split(r"(?<!\$): ", head, maxsplit=1)
            rule, *inputs = paths_of(rest)
            if rule == "phony" and not inputs:
                continue  # Meson lists the files that it has read in this way. They are sources.
            step = Step(hashlib.sha256(f"{head}{rules[rule]}{variables}".encode()).hexdigest(), inputs)
            self.steps.update(dict.fromkeys(paths_of(outputs), step))
        self.commands = " ".join(rules.values())

    @functools.cache
    def source_at(self, path: str) -> str | None:
        """The name of a source file. `portable` has made absolute paths relative to the top of the checkout."""
        if not path.startswith("../") and (self.folder / path).exists():
            return None
        name = os.path.normpath(os.path.relpath(self.folder / path, self.tree.root) if path.startswith("../") else path)
        return name if name in self.tree else None

    @functools.cache
    def configured(self, path: str) -> str:
        """A digest of a file that Meson itself has written. The versions of packages stand for the system's files."""
        file = self.folder / path
        if os.path.isabs(path) or not file.is_file():
            return path
        return hashlib.sha256(portable(file.read_text(errors="replace"), self.tree.root).encode()).hexdigest()

    @functools.cache
    def sources(self, targets: frozenset[str], unused: tuple[str, ...] = ()) -> Sources:
        """What these targets are made from, without the steps whose outputs begin with one of `unused`."""
        found, seen, waiting = Sources(), set(targets), list(targets)
        while waiting:
            path = waiting.pop()
            if step := self.steps.get(path):
                found.recipes.add(step.recipe)
                new = {word for word in step.inputs if word not in seen and not word.startswith(unused)}
                seen |= new
                waiting += new
            elif name := self.source_at(path):
                (found.compiled if name.endswith(COMPILED) else found.others).add(name)
            else:
                found.recipes.add(self.configured(path))
                if path.endswith(".c") and (self.folder / path).is_file():
                    found.others.update(self.embedded((self.folder / path).read_text(), "."))
        found.compiled = self.includes.closure(found.compiled)
        if found.compiled:  # No step names the headers that Meson has written, such as that of the version.
            found.recipes.update(self.configured(header.name) for header in self.folder.glob("*.h"))
        for name in found.compiled:
            found.others.update(self.read_by(name), self.embedded(self.tree.text(name), os.path.dirname(name)))
        return found

    @functools.cache
    def embedded(self, source: str, folder: str) -> list[str]:
        """The files that the text of a C file in that folder of the checkout names in #embed."""
        return [os.path.relpath(self.tree.root / folder / name, self.tree.root) for name in EMBED.findall(source)]

    @functools.cache
    def read_by(self, name: str) -> list[str]:
        """A test in C can find the checkout through __FILE__, and then says what it reads, as a script does."""
        if not name.startswith("tests/") or b"(__FILE__" not in self.tree.content(name):
            return []
        return declared(self.tree.text(name), "Reads") or ["."]
