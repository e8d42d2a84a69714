"""Finds the source files that a script may read, without running it.

A Python script can find the checkout only through `__file__`. This module follows the paths that derive from it, through
names, imports, `/` and the methods of `pathlib`. Whatever else a script does with such a path counts as reading all that
is below it, and a part that is only known at run time counts as `*`. So a script that is not understood depends on the
whole checkout, as does a shell script.

Two comments tell what cannot be found in that way. Each has paths from the top of the checkout:

    # Reads: PATH...   the script reads these. That replaces "the whole checkout", and adds to anything else.
    # Lists: PATH...   it depends on the names of these files, and not on their contents.
"""
import ast
import dataclasses
import functools
import os
import re
import sys
from collections.abc import Iterable, Iterator, Sequence

from tree import Tree

DECLARATION = re.compile(r"(?m)^ *(?:#|/\*) (Reads|Lists): (.*?)(?: \*/)?$")
EVERYTHING = frozenset([".", "*"])
SAME_PATH = "resolve", "absolute"
# A scenario or a plan may name other files of its example or sample.
NAMES_OTHERS = ".yaml", ".plan"


@dataclasses.dataclass
class Uses:
    files: set[str] = dataclasses.field(default_factory=set)
    listed: set[str] = dataclasses.field(default_factory=set)  # files of which only the names matter


def declared(text: str, kind: str) -> list[str]:
    return [path for word, paths in DECLARATION.findall(text) if word == kind for path in paths.split()]


def piece(node: ast.expr) -> str:
    """The pattern for an operand of `/`."""
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        return node.value.replace("**/", "")
    return "".join(map(piece, node.values)) if isinstance(node, ast.JoinedStr) else "*"


def join(*parts: str) -> str:
    return re.sub(r"\*(/?\*)+", "*", os.path.normpath(os.path.join(*parts)))


class Script:
    """One Python file. A path is a pattern from the top of the checkout."""

    def __init__(self, scripts: "Scripts", name: str) -> None:
        self.scripts, self.name = scripts, name
        self.imports: set[str] = set()
        self.modules: dict[str, list[str]] = {}  # for the name of an imported module, the files that it may be
        self.variables: dict[str, set[str]] = {}  # for a name in any scope, the paths that it may hold
        self.paths: set[str] = set()

    def read(self) -> None:
        try:
            module = ast.parse(self.scripts.tree.content(self.name))
        except (SyntaxError, ValueError):
            self.paths.add(".")
            return
        assignments = []
        for node in ast.walk(module):
            if isinstance(node, (ast.Import, ast.ImportFrom)):
                self.add_import(node)
            elif isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Name):
                assignments.append((node.lineno, node.targets[0].id, node.value))
        # Twice, because a function may use a name that is defined below it.
        for _, name, value in sorted(assignments, key=lambda assignment: assignment[0]) * 2:
            if paths := self.value(value):
                self.variables.setdefault(name, set()).update(paths)
        self.paths.update(self.used(module))

    def add_import(self, node: ast.Import | ast.ImportFrom) -> None:
        package = node.module or "" if isinstance(node, ast.ImportFrom) else ""
        sources = self.scripts.module_files(self.name, package)
        self.imports.update(sources)
        for alias in node.names:
            own = alias.asname or alias.name
            self.modules[own] = self.scripts.module_files(self.name, f"{package}.{alias.name}")
            self.imports.update(self.modules[own])
            for source in sources:
                for name, paths in list(self.scripts.script(source).variables.items()):
                    if alias.name in (name, "*"):
                        self.variables.setdefault(name if alias.name == "*" else own, set()).update(paths)

    def value(self, node: ast.AST) -> set[str]:
        """The paths in the checkout that an expression may have as its value."""
        match node:
            case ast.Name(id=name):
                return self.variables.get(name, set())
            case ast.BinOp(left=left, op=ast.Div(), right=right):
                return {join(path, piece(right)) for path in self.value(left)}
            case ast.Attribute(value=inner, attr="parent"):
                return {join(path, "..") for path in self.value(inner)}
            case ast.Attribute(value=ast.Name(id=module), attr=name) if module in self.modules:
                return {path for source in self.modules[module] for path in self.scripts.script(source).variables.get(name, ())}
            case ast.Subscript(value=ast.Attribute(value=inner, attr="parents"), slice=ast.Constant(value=int(level))):
                return {join(path, *[".."] * (level + 1)) for path in self.value(inner)}
            case ast.Call(func=ast.Attribute(attr="Path") | ast.Name(id="Path"), args=[only]):
                return {self.name} if isinstance(only, ast.Name) and only.id == "__file__" else self.value(only)
            case ast.Call(func=ast.Attribute(value=inner, attr=method), args=[]) if method in SAME_PATH:
                return self.value(inner)
            case ast.Call(func=ast.Attribute(value=inner, attr="with_name" | "glob" | "rglob" as method), args=[only]):
                between = {"with_name": "..", "glob": ".", "rglob": "*"}[method]
                return {join(path, between, piece(only)) for path in self.value(inner)}
        return set()

    def used(self, node: ast.AST) -> Iterator[str]:
        """The paths that the code does something with, other than to make further paths or to find modules."""
        match node:
            case ast.Assign(targets=[ast.Name()], value=value) if self.value(value) and "glob" not in ast.dump(value):
                return
            case ast.Assign(targets=[target]) | ast.Call(func=target) if ast.unparse(target).startswith("sys.path"):
                return
            case ast.Call(func=ast.Attribute(value=inner, attr="relative_to")):
                yield from self.used(inner)
                return
            case ast.Name(ctx=ast.Store()):
                return
            case ast.ClassDef(body=body):  # Attributes are not followed.
                yield from (path for part in body if isinstance(part, ast.Assign) for path in self.value(part.value))
            case ast.Name(id="__file__"):
                yield "."
        if paths := self.value(node):
            yield from paths
        else:
            for child in ast.iter_child_nodes(node):
                yield from self.used(child)


class Scripts:
    def __init__(self, tree: Tree) -> None:
        self.tree = tree
        self.parsed: dict[str, Script] = {}
        self.python = [name for name in tree.stamps if name.endswith(".py")]

    def script(self, name: str) -> Script:
        if name not in self.parsed:
            self.parsed[name] = Script(self, name)  # first, because imports may form a circle
            self.parsed[name].read()
        return self.parsed[name]

    def module_files(self, importer: str, module: str) -> list[str]:
        """The module beside the importing script, or else each of that name, because the script may extend sys.path."""
        path = module.strip(".").replace(".", "/")
        endings = f"/{path}.py", f"/{path}/__init__.py"
        beside = [name for ending in endings if (name := (os.path.dirname(importer) + ending).lstrip("/")) in self.tree]
        if beside or path.partition("/")[0] in sys.stdlib_module_names:
            return beside
        return [name for name in self.python if name.endswith(endings)]

    def is_python(self, name: str) -> bool:
        return name.endswith(".py") or bool(re.match(rb"#!.*python", self.tree.content(name)[:80]))

    @functools.cache
    def direct(self, name: str) -> frozenset[str]:
        """The paths that one file leads to."""
        if name.endswith(NAMES_OTHERS):
            return frozenset(["/".join(name.split("/")[:-1][:2]) or name])
        paths = self.script(name).paths | self.script(name).imports if self.is_python(name) else set()
        reads = declared(self.tree.text(name), "Reads")
        return frozenset([*(paths - EVERYTHING if reads else paths), *reads])

    def reached(self, paths: Iterable[str], runs: Sequence[str] = ()) -> Uses:
        """The files at these paths, and all that the scripts among them lead to. `runs` are files that are executed."""
        uses, seen = Uses(), set()
        says = {name for name in runs if declared(self.tree.text(name), "Reads")}
        waiting = [*runs, *(path for path in paths if path not in EVERYTHING or not says)]
        if any(self.tree.content(name).startswith(b"#!") and not self.is_python(name) for name in set(runs) - says):
            waiting.append(".")
        while waiting:
            path = os.path.normpath(waiting.pop())
            if path not in seen:
                seen.add(path)
                uses.files |= self.tree.matching(path)
                if path in self.tree:  # The other files in a folder are only data.
                    waiting += self.direct(path)
                    uses.listed.update(*map(self.tree.matching, declared(self.tree.text(path), "Lists")))
        return uses
